package diagnosis_test

import (
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestChecker_RerunsOnlyRulesThatReadTheTarget(t *testing.T) {
	independentRuns := 0
	checker := diagnosis.NewChecker(evidence.NewReader("empty").Capture(), []*lint.Rule{
		{ID: "dependent", Severity: lint.Note, Run: func(pass *lint.Pass) {
			pass.Report(lint.Finding{Title: pass.Target().String()})
		}},
		{ID: "independent", Severity: lint.Note, Run: func(pass *lint.Pass) {
			independentRuns++
			pass.Report(lint.Finding{Title: "always"})
		}},
	}, analyze.Options{})
	for _, target := range []cluster.Release{{}, {Major: 1, Minor: 7}, {Major: 1, Minor: 8}} {
		got := titlesOf(checker.DiagnoseAndDecide(target, diagnosis.Criteria{}).Findings)
		if want := []string{target.String(), "always"}; !slices.Equal(got, want) {
			t.Errorf("Check(%v) reports %q, want %q", target, got, want)
		}
	}
	if independentRuns != 1 {
		t.Errorf("the independent rule ran %d times, want once", independentRuns)
	}
}
