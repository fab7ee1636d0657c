package rules_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
)

func TestRules_ReportEveryKindOfFault(t *testing.T) {
	for _, kind := range health.Kinds() {
		if kind.IsFault() && !slices.ContainsFunc(rules.All(), func(r *lint.Rule) bool { return r.OnFault[kind] != nil }) {
			t.Errorf("no rule reports %s", kind)
		}
	}
}
