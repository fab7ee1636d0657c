package upgrade

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
)

// Outcome returns the verdict as the outcome of the capture.
func (r *Report) Outcome() outcome.Outcome {
	answer := outcome.Pass()
	switch {
	case len(r.CrashedRules) > 0:
		answer = outcome.Unchecked(outcome.Crashed, "a rule crashed: "+r.CrashedRules[0])
	case r.Verdict == VerdictNoGo:
		answer = outcome.Fail("the change of release is blocked")
	case r.Verdict == VerdictUnknown:
		answer = outcome.Unchecked(outcome.Inconclusive, "the change of release is not known to be safe")
	}
	return outcome.Combine(answer, analyze.WhyClusterUnchecked(r.checked.Snapshot).Outcome())
}

// AsResult returns a check result with the findings of r, for the formats that CI systems read.
// Each title begins with the label of its class. Only the positions that Locate has resolved have
// line numbers.
func (r *Report) AsResult() *diagnosis.Result {
	result := &diagnosis.Result{Health: r.checked.Health, Verdict: r.checked.Verdict, Result: analyze.Result{
		Name: r.Capture, ClusterName: r.ClusterName, CapturedAt: r.checked.CapturedAt, Model: r.checked.Model,
		Inventory: r.checked.Inventory, Snapshot: r.checked.Snapshot, Findings: []lint.Finding{},
	}}
	result.Capture, result.Coverage.Unchecked = r.checked.Capture, r.checked.Coverage.Unchecked
	result.Outcome = r.Outcome()
	result.Decision = r.decision()
	outcomes := map[string]analyze.RuleResult{
		upgradeBlockedID: {Rule: upgradeBlockedID, Severity: lint.Error, State: analyze.Passed},
	}
	for _, f := range r.Findings {
		f.Title = classes[f.Class].label + strings.TrimSuffix(f.Title, ".")
		result.Findings = append(result.Findings, f.Finding)
		earlier := outcomes[f.Rule]
		outcomes[f.Rule] = analyze.RuleResult{
			Rule:     f.Rule,
			Severity: max(earlier.Severity, f.Severity),
			State:    analyze.Found,
			Findings: earlier.Findings + 1,
		}
	}
	for _, ruleResult := range lists.SortedEntries(outcomes) {
		result.RuleResults = append(result.RuleResults, ruleResult)
	}
	result.Problems = analyze.GroupProblems(result.Findings)
	return result
}

// decision returns the lines that CI formats print about the upgrade (see
// diagnosis.Result.Decision): the verdict, what not to do during the upgrade and, for a "go", what
// to do before it. The prohibitions that result from faults of the cluster are printed separately.
func (r *Report) decision() []string {
	lines := []string{upgradeVerdict(r).String() + describeProgress(r)}
	if r.Precautions != nil {
		lines = append(lines, report.MeanwhileLabel+" Until "+r.Precautions.Until+":")
		lines = append(lines, lists.Map(r.Precautions.Rules, func(rule page.Prose) string { return string(rule) })...)
	}
	before := r.preparations
	end := slices.IndexFunc(r.Steps, func(step actions.Step) bool { return !isSentence(step) })
	if before == nil && end > 0 {
		before = r.Steps[:end] // the plan begins with the backup
	}
	if len(before) > 0 && r.isUnblocked() {
		lines = append(lines, "Before: "+formatParagraph(before))
	}
	return lines
}
