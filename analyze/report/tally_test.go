package report

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// partlySuppressed returns a warning about log 0, with a suppressed note about log 1.
func partlySuppressed() lint.Finding {
	f := lint.Finding{Rule: "rule", Title: "Title"}
	f.SetAffected(lint.NewSet(lint.LogUnit, lint.Range{Severity: lint.Warning},
		lint.Range{First: 1, Last: 1, Severity: lint.Note, Suppressed: &lint.Suppression{}}))
	return f
}

func TestTally_CountsProblems(t *testing.T) {
	note, severe := lint.Finding{Severity: lint.Note}, lint.Finding{Severity: lint.Error}
	for _, test := range []struct {
		findings         []lint.Finding
		counts, grouping string
	}{
		{nil, "no findings", ""},
		{[]lint.Finding{severe, note}, "1 error, 1 note (1 not shown)", ""},
		{[]lint.Finding{severe, {Severity: lint.Warning}}, "1 error", "grouped from 2 findings"},
		{[]lint.Finding{{Suppressed: &lint.Suppression{}}}, "1 suppressed finding", ""},
		{[]lint.Finding{partlySuppressed()}, "1 warning · 1 partly suppressed finding", ""},
	} {
		var tally Tally
		tally.Add(&analyze.Result{Findings: test.findings, Problems: analyze.GroupProblems(test.findings)})
		assertText(t, tally.FormatFindings(lint.Warning).String(), test.counts)
		assertText(t, tally.FormatGrouping(), test.grouping)
	}
}

func TestTally_RemembersUnreadInput(t *testing.T) {
	var damaged, unchecked Tally
	damaged.Add(&analyze.Result{Gaps: []analyze.ListedGap{{Damaged: true}}})
	unchecked.Add(&analyze.Result{Coverage: analyze.Coverage{Unchecked: new(analyze.Unchecked)}})
	for _, tally := range []Tally{damaged, unchecked, {Failures: []analyze.CaptureFailure{{}}}} {
		tally.Add(new(analyze.Result))
		assertText(t, tally.FormatFindings(0).String(), "no findings in what could be read")
	}
}

func TestTally_SumsRuleStatesOfCaptures(t *testing.T) {
	var tally Tally
	for _, want := range []string{"2 rules: 1 passed, 1 with findings", "4 checks: 2 passed, 2 with findings"} {
		tally.Add(&analyze.Result{RuleResults: []analyze.RuleResult{{State: analyze.Found}, {State: analyze.Passed}}})
		assertText(t, tally.FormatRuleStates(), want)
	}
}
