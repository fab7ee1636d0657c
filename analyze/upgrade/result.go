package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// AsResult returns the report in the form of a check result, for the formats that CI systems read.
// Blockers and unknowns are errors, so that only "go" passes. Checks that lack evidence are notes.
// Call Locate first.
func (r *Report) AsResult() *analyze.Result {
	result := &analyze.Result{
		Name: r.Capture, ClusterName: r.ClusterName, CapturedAt: r.checked.CapturedAt, Health: r.checked.Health,
		Inventory: r.checked.Inventory, Snapshot: r.checked.Snapshot, Findings: []lint.Finding{},
	}
	outcomes := map[string]analyze.Outcome{upgradeBlockedID: {Rule: upgradeBlockedID, Severity: lint.Error, State: analyze.Passed}}
	occurrences := make(map[string]int)
	add := func(reasons []Reason, severity lint.Severity, label string) {
		for _, reason := range reasons {
			f := lint.Finding{
				Rule: reason.Check, Severity: severity, Title: label + strings.TrimSuffix(reason.Message, "."),
				Subject:  lint.Subject{Document: string(gateCategory), Part: cmp.Or(reason.GateID, reason.Check)},
				Observed: reason.Observed, Steps: reason.Steps,
			}
			if reason.Missing != "" {
				f.Observed = "missing: " + reason.Missing
			}
			if len(reason.Locations) > 0 {
				f.Pos = reason.Locations[0]
			}
			f.Fingerprint = f.Rule + "@" + f.Subject.Key()
			if occurrences[f.Fingerprint]++; occurrences[f.Fingerprint] > 1 {
				f.Fingerprint += fmt.Sprint("#", occurrences[f.Fingerprint])
			}
			result.Findings = append(result.Findings, f)
			o := outcomes[f.Rule]
			outcomes[f.Rule] = analyze.Outcome{
				Rule:     f.Rule,
				Severity: max(o.Severity, severity),
				State:    analyze.Found,
				Findings: o.Findings + 1,
			}
		}
	}
	add(r.Blockers, lint.Error, "no-go: ")
	add(r.Unknown, lint.Error, "unknown: ")
	add(r.Warnings, lint.Warning, "")
	add(r.Undecided, lint.Note, "not checked: ")
	for _, rule := range slices.Sorted(maps.Keys(outcomes)) {
		result.Outcomes = append(result.Outcomes, outcomes[rule])
	}
	result.Problems = analyze.GroupProblems(result.Findings)
	return result
}
