package golden

import (
	"crypto/sha256"
	"errors"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
)

// A current report keeps its whole capture in memory. This file lets a caller with many captures drop
// each report, and get it back from a second check when it is needed.

// ErrChanged means that two checks of one capture gave different reports.
var ErrChanged = errors.New("the capture or its golden file changed during this run; run it again")

// Unload drops the changes and both reports of c, which must have a Difference. Until Reload is called,
// c.Difference has only IsNewReport, Dir, and the name, the cluster and the versions of Current.
func (b *Batch) Unload(c *Comparison) {
	d, content := c.Difference, b.files[c.Capture]
	if content == nil || !d.IsNewReport { // only the file of a new report has nothing else in it
		content = d.Current.Encode()
	}
	cluster := analyze.FactTable{analyze.WholeCluster: d.Current.Facts[analyze.WholeCluster]}
	c.Difference = &Difference{
		Current:     &Golden{Capture: c.Capture, State: &statediff.State{Facts: cluster, Versions: d.Current.Versions}},
		IsNewReport: d.IsNewReport, Difference: &statediff.Difference{Dir: d.Dir},
		rolledBack: d.rolledBack, sincePrevious: d.sincePrevious, digest: sha256.Sum256(content),
	}
}

// IsUnloaded reports whether Batch.Unload has dropped the reports of d, which may be nil.
func (d *Difference) IsUnloaded() bool { return d != nil && d.digest != [sha256.Size]byte{} }

// Reload undoes Batch.Unload. again is the result of checking and comparing the same capture once more.
// Reload returns ErrChanged unless again has the report that was unloaded, because whatever the caller
// has concluded from the first report may not hold for another one. Any other error means that the
// source positions of the changes could not be read.
func (c *Comparison) Reload(again *Comparison) error {
	if !again.CanAccept() || again.IsNewReport != c.IsNewReport || sha256.Sum256(again.Current.Encode()) != c.digest {
		return ErrChanged
	}
	again.rolledBack, again.sincePrevious = c.rolledBack, c.sincePrevious
	err := again.applyLineage()
	again.Dir, c.Difference = c.Dir, again.Difference
	return err
}

// Condense frees most of the findings of a new report, once the caller has printed them. It keeps the
// Summary, and one finding for each combination of the properties that decide the last lines of the
// output, such as the severity. That finding loses its Evidence. Call Detach first.
func (d *Difference) Condense() {
	type sort struct {
		severity                                     lint.Severity
		isSuppressed, hasRemediation, isPossibleLoss bool
	}
	sorts := lists.GroupBy(d.Findings, func(c statediff.FindingChange) sort {
		return sort{c.Severity, c.Suppressed, c.HasRemediation(), IsNewPossibleLoss(c)}
	})
	d.withheldSummary = d.Summary()
	d.Findings = lists.Map(sorts, func(alike []statediff.FindingChange) statediff.FindingChange {
		alike[0].Finding.Evidence = nil
		return alike[0]
	})
}
