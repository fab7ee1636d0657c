package statediff

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
)

// LocateAll is like Locate, but gives each finding about nodesets an example for every segment or
// log that it affects, so that a report can list them all.
func (d *Difference) LocateAll(before, after *analyze.Result) error {
	if err := d.Locate(after); err != nil {
		return err
	}
	var findings []*lint.Finding
	earlier := analyze.NewLocator(before.Snapshot, before.Model)
	later := analyze.NewLocator(after.Snapshot, after.Model)
	for _, c := range d.Findings {
		f, locator := c.Finding, later
		if c.IsGone() {
			locator = earlier
		}
		if f != nil && report.HasNodeset(f) {
			f.Evidence = slices.Concat(slices.Collect(locator.Examples(f, f.Elements())), f.OtherEvidence())
			findings = append(findings, f)
		}
	}
	_, err := analyze.ResolvePositions(analyze.FindingPositions(findings...))
	return err
}
