package rules_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
)

func TestRules_ReportEveryKindOfFaultOnce(t *testing.T) {
	for _, kind := range health.Kinds() {
		owners := slices.DeleteFunc(rules.All(), func(r *lint.Rule) bool { return r.OnFault[kind] == nil })
		if len(owners) > 1 || kind.IsFault() && len(owners) == 0 {
			t.Errorf("%d rules report %s", len(owners), kind)
		}
	}
}
