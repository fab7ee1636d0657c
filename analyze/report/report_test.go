package report

import (
	"testing"

	"restate-lint/analyze"
)

func TestNewContent_ListsRulesThatMayHaveMissedProblems(t *testing.T) {
	for _, test := range []struct {
		rule analyze.RuleResult
		want int
	}{
		{analyze.RuleResult{State: analyze.Passed}, 0},
		{analyze.RuleResult{State: analyze.Undecided}, 1},
		{analyze.RuleResult{State: analyze.Crashed}, 1},
		{analyze.RuleResult{State: analyze.Found, Findings: 1}, 0},
		{analyze.RuleResult{State: analyze.Found, Findings: 1, Incomplete: true}, 1},
		{analyze.RuleResult{State: analyze.NotApplicable, Incomplete: true}, 0},
	} {
		result := &analyze.Result{RuleResults: []analyze.RuleResult{test.rule}}
		if got := len(NewContent(result, nil).Unchecked); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
