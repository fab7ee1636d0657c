package golden

import (
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/documents"
)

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
func (l *Lineages) Add(c *Comparison) {
	name, isDated := parseDatedName(c.Capture)
	if !isDated || c.Difference == nil {
		return
	}
	series := l.of(name.series)
	previous := series.last
	if name.time.Before(previous.time) {
		return
	}
	series.last = name
	stamp := c.Current.Stamp()
	stamp.Capture = c.Capture
	continuity := series.Add(stamp)
	if !continuity.Has(statediff.OlderInStore) {
		return
	}
	baseline, _ := parseDatedName(c.Accepted.Capture)
	if baseline.name == name.name || baseline.time.After(previous.time) {
		return
	}
	c.Difference = c.withFall(continuity.OlderDocuments)
	if c.ReadErr == nil {
		c.decideState()
	}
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

// withFall returns the difference that d becomes if the given documents fell within the series.
func (d *Difference) withFall(older []statediff.OlderDocument) *Difference {
	if d.IsNewReport {
		fallen := *d
		fallen.FellInSeries = true
		return &fallen
	}
	accepted := d.Accepted.clone()
	for _, document := range older {
		if document.Kind == documents.NodesConfig {
			accepted.Versions.Nodes = document.Before
		} else {
			accepted.Versions.Logs = document.Before
		}
	}
	fallen := compare(accepted, d.Current)
	fallen.FellInSeries = true
	fallen.Dir = d.Dir
	located := make(map[string]statediff.FindingChange) // the changes of d have their positions
	for _, change := range d.Findings {
		located[change.Key()] = change
	}
	for i, change := range fallen.Findings {
		if same := located[change.Key()]; same.Kind == change.Kind && !change.Kind.IsDisappearance() {
			fallen.Findings[i] = same
		}
	}
	return fallen
}
