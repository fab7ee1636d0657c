package partitions

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/ruletest"
)

func TestRules(t *testing.T) { ruletest.Run(t, Rules...) }

// onlyFinding returns the single element of findings, and fails the test for any other number.
func onlyFinding(t *testing.T, findings []lint.Finding) lint.Finding {
	t.Helper()
	if len(findings) != 1 {
		t.Fatalf("the rule reports %d findings, want 1: %+v", len(findings), findings)
	}
	return findings[0]
}
