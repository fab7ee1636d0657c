package rules_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
)

func TestRules_ReportEveryKindOfFault(t *testing.T) {
	for _, kind := range health.Kinds() {
		reportsKind := func(r *lint.Rule) bool {
			checks, _ := r.WithModel.(diagnosis.Checks)
			return checks.OnFault[kind] != nil
		}
		needsRule := kind.IsFault() || kind.IsSuspected()
		if needsRule && !slices.ContainsFunc(rules.All(), reportsKind) {
			t.Errorf("no rule reports %s", kind)
		}
	}
}
