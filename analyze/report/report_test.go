package report

import (
	"testing"

	"restate-lint/analyze"
)

func TestNewContent_ListsRulesThatMayHaveMissedProblems(t *testing.T) {
	for _, test := range []struct {
		name string
		rule analyze.RuleResult
		want int
	}{
		{"passed", analyze.RuleResult{State: analyze.Passed}, 0},
		{"undecided", analyze.RuleResult{State: analyze.Undecided}, 1},
		{"crashed", analyze.RuleResult{State: analyze.Crashed}, 1},
		{"findings", analyze.RuleResult{State: analyze.Found, Findings: 1}, 0},
		{"findings in incomplete input", analyze.RuleResult{State: analyze.Found, Findings: 1, Incomplete: true}, 1},
		{"not applicable", analyze.RuleResult{State: analyze.NotApplicable, Incomplete: true}, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			result := &analyze.Result{RuleResults: []analyze.RuleResult{test.rule}}
			if got := len(NewContent(result, nil).Unchecked); got != test.want {
				t.Errorf("NewContent() lists %d unchecked rules, want %d", got, test.want)
			}
		})
	}
}
