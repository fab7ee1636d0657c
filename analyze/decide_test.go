package analyze

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
)

func TestDecide_AppliesCriteria(t *testing.T) {
	for _, test := range []struct {
		finding  lint.Finding
		rule     RuleState
		criteria Criteria
		want     outcome.State
	}{
		{lint.Finding{Severity: lint.Error}, Found, Criteria{}, outcome.Failed},
		{lint.Finding{Severity: lint.Warning}, Found, Criteria{}, outcome.Passed},
		{lint.Finding{Severity: lint.Warning}, Found, Criteria{FailOn: lint.Warning}, outcome.Failed},
		{lint.Finding{Severity: lint.Error}, Found, Criteria{FailOn: lint.Error + 1}, outcome.Passed},
		{lint.Finding{Severity: lint.Error, Suppressed: &lint.Suppression{}}, Found, Criteria{}, outcome.Passed},
		{lint.Finding{Severity: lint.Error}, Crashed, Criteria{}, outcome.NotChecked},
		{lint.Finding{Severity: lint.Note}, Undecided, Criteria{}, outcome.Passed},
		{lint.Finding{Severity: lint.Note}, Undecided, Criteria{RequireComplete: true}, outcome.NotChecked},
		{lint.Finding{Severity: lint.Note}, Found, Criteria{RequireComplete: true}, outcome.Passed},
	} {
		result := Result{Findings: []lint.Finding{test.finding}, RuleResults: []RuleResult{{State: test.rule}}}
		result.Decide(test.criteria)
		if got := result.Outcome.State; got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestCaptureFailure_OutcomeHasCause(t *testing.T) {
	for _, test := range []struct {
		failure CaptureFailure
		want    outcome.Cause
	}{
		{CaptureFailure{}, outcome.Unreadable},
		{CaptureFailure{Cause: outcome.FailedExport}, outcome.FailedExport},
		{CaptureFailure{Cause: outcome.FailedExport, Crashed: true}, outcome.Crashed},
	} {
		if got := test.failure.Outcome().Cause; got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
