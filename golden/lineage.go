package golden

import "restate-lint/analyze/statediff"

// Lineages detects a rollback of the metadata within a dated series: a capture in which the version
// of a stored document is lower than in the previous capture. A comparison with the golden file can
// miss that, because the file is not rewritten when versions merely rise. For example, the file may
// record version 5 while two captures have versions 9 and 7.
//
// The zero value is ready to use.
type Lineages struct {
	bySeries map[string]*lineage
}

type lineage struct {
	statediff.Lineage
	last datedName
}

// Add checks the capture of c for a rollback. It compares the capture's document versions with
// those of the previous capture whose name differs only in its date. If a version in Restate's
// metadata store fell, Add updates c to report a difference, as if the golden file recorded the
// higher version. The exception is a rollback that was already accepted: Add leaves c unchanged if
// its golden file is newer than the previous capture.
//
// Call Add for each capture from the oldest to the newest, and before ApplyFilter. It ignores a
// capture that has no date, or is older than the last one added to its series. An error means that
// the source positions of the changes could not be read.
func (l *Lineages) Add(c *Comparison) (err error) {
	name, isDated := parseDatedName(c.Capture)
	if !isDated || c.Difference == nil {
		return nil
	}
	series := l.of(name.series)
	previous := series.last
	if name.time.Before(previous.time) {
		return nil
	}
	series.last = name
	stamp := c.Current.Stamp()
	stamp.Capture = c.Capture
	continuity := series.Add(stamp)
	if !continuity.Has(statediff.OlderInStore) {
		return nil
	}
	baseline, _ := parseDatedName(c.Accepted.Capture)
	if baseline.name == name.name || baseline.time.After(previous.time) {
		return nil
	}
	c.rolledBack = continuity.OlderDocuments
	if !c.IsNewReport {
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
