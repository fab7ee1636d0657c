package golden

import "restate-lint/analyze/statediff"

// Lineages finds the captures whose stored versions fell within a dated series. A golden file alone
// does not show that, because versions that rise do not rewrite it. The zero value is ready to use.
type Lineages struct {
	bySeries map[string]*lineage
}

type lineage struct {
	statediff.Lineage
	last datedName
}

// Add relates the capture of c to the one before it in its series. If the stored versions fell, and
// no golden file has been accepted since, c differs as if its golden file had the higher versions.
// Call Add before ApplyFilter. It ignores a capture whose date precedes that of the last one.
// An error means that the source positions of the changes could not be read.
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
