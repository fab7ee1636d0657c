package golden

import "restate-lint/analyze/statediff"

// Lineages compares each capture of a dated series with the previous one, and detects what Restate
// itself never does: a lower version of a stored document, a rewound log, a deleted segment, an
// edited segment or a reused node id. A comparison with the golden file can miss these, because
// routine activity does not rewrite the file. For example, the file may record version 5 while two
// captures have versions 9 and 7.
//
// The zero value is ready to use.
type Lineages struct {
	bySeries map[string]*lineage
}

type lineage struct {
	statediff.Lineage
	last datedName
	// checked is the state of the last capture that could be checked, or nil, and checkedName is the
	// name of that capture.
	checked     *statediff.State
	checkedName datedName
}

// Add compares the capture of c with the previous capture whose name differs only in its date. If a
// version in Restate's metadata store fell, or statediff.Difference.AltersHistory is true, Add
// updates c to report that. The exception is a change that was already accepted: Add leaves c
// unchanged if its golden file is newer than the previous capture.
//
// Call Add for each capture from the oldest to the newest, and before ApplyFilter. It ignores a
// capture that has no date, or is older than the last one added to its series. An error means that
// the source positions of the changes could not be read.
func (l *Lineages) Add(c *Comparison) error {
	name, isDated := parseDatedName(c.Capture)
	if !isDated || c.Difference == nil {
		return nil
	}
	series := l.of(name.series)
	previous := *series
	if name.time.Before(previous.last.time) {
		return nil
	}
	stamp := c.Current.Stamp()
	stamp.Capture = c.Capture
	continuity := series.Add(stamp)
	series.last = name
	if c.Unchecked == nil && (!continuity.IsOlder() || continuity.Has(statediff.OlderInStore)) {
		series.checked, series.checkedName = c.Current.State, name
	}
	baseline, _ := parseDatedName(c.Accepted.Capture)
	isAcceptedSince := func(earlier datedName) bool {
		return baseline.name == name.name || baseline.time.After(earlier.time)
	}
	if continuity.Has(statediff.OlderInStore) && !isAcceptedSince(previous.last) {
		c.rolledBack = continuity.OlderDocuments
	} else if previous.checked != nil && previous.checked != c.Current.State && !isAcceptedSince(previous.checkedName) {
		if d := differenceOf(&Golden{State: previous.checked}, c.Current); d.AltersHistory() {
			c.sincePrevious = d.Difference
		}
	}
	return c.applyLineage()
}

// applyLineage updates c to report what Lineages.Add has recorded in c.rolledBack and c.sincePrevious.
func (c *Comparison) applyLineage() (err error) {
	if !c.IsNewReport && (c.rolledBack != nil || c.sincePrevious != nil) {
		c.Difference, err = c.against(c.Accepted)
		c.decideState()
	}
	return err
}

func (l *Lineages) of(series string) *lineage {
	if l.bySeries == nil {
		l.bySeries = make(map[string]*lineage)
	}
	if l.bySeries[series] == nil {
		l.bySeries[series] = new(lineage)
	}
	return l.bySeries[series]
}
