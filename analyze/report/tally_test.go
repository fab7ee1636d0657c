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
		name             string
		findings         []lint.Finding
		counts, grouping string
	}{
		{"nothing", nil, "no findings", ""},
		{"note below the minimum", []lint.Finding{severe, note}, "1 error, 1 note (1 not shown)", ""},
		{"two findings of one rule",
			[]lint.Finding{severe, {Severity: lint.Warning}}, "1 error", "grouped from 2 findings"},
		{"suppressed", []lint.Finding{{Suppressed: &lint.Suppression{}}}, "1 suppressed finding", ""},
		{"partly suppressed", []lint.Finding{partlySuppressed()}, "1 warning · 1 partly suppressed finding", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			var tally Tally
			tally.Add(&analyze.Result{Findings: test.findings, Problems: analyze.GroupProblems(test.findings)})
			if got := tally.FormatFindings(lint.Warning).String(); got != test.counts {
				t.Errorf("FormatFindings(warning) = %q, want %q", got, test.counts)
			}
			if got := tally.FormatGrouping(); got != test.grouping {
				t.Errorf("FormatGrouping() = %q, want %q", got, test.grouping)
			}
		})
	}
}

func TestTally_RemembersUnreadInput(t *testing.T) {
	var damaged, unchecked Tally
	damaged.Add(&analyze.Result{Gaps: []analyze.ListedGap{{Damaged: true}}})
	unchecked.Add(&analyze.Result{Coverage: analyze.Coverage{Unchecked: new(analyze.Unchecked)}})
	for name, tally := range map[string]Tally{
		"damaged document":  damaged,
		"unchecked capture": unchecked,
		"failed capture":    {Failures: []analyze.CaptureFailure{{}}},
	} {
		t.Run(name, func(t *testing.T) {
			tally.Add(new(analyze.Result)) // a later capture without any gap
			if got, want := tally.FormatFindings(0).String(), "no findings in what could be read"; got != want {
				t.Errorf("FormatFindings() = %q, want %q", got, want)
			}
		})
	}
}

func TestTally_SumsRuleStatesOfCaptures(t *testing.T) {
	result := &analyze.Result{RuleResults: []analyze.RuleResult{{State: analyze.Found}, {State: analyze.Passed}}}
	var tally Tally
	tally.Add(result)
	if got, want := tally.FormatRuleStates(), "2 rules: 1 passed, 1 with findings"; got != want {
		t.Errorf("FormatRuleStates() of one capture = %q, want %q", got, want)
	}
	tally.Add(result)
	if got, want := tally.FormatRuleStates(), "4 checks: 2 passed, 2 with findings"; got != want {
		t.Errorf("FormatRuleStates() of two captures = %q, want %q", got, want)
	}
}
