package logs

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/evidence"
)

func TestLogNotWritable_PermanentSealIsErrorWithoutRepair(t *testing.T) {
	for name, test := range map[string]struct {
		permanent bool
		want      lint.Severity
	}{
		"temporary": {false, lint.Warning},
		"permanent": {true, lint.Error},
	} {
		t.Run(name, func(t *testing.T) {
			seal := func(s *evidence.Capture) { s.Logs.Get(1).Seal.Permanent = test.permanent }
			findings := ruletest.FindingsWithChange(t, LogNotWritable, "snapshot-unusable/ahead", seal)
			if len(findings) != 1 {
				t.Fatalf("the rule reports %d findings, want 1: %+v", len(findings), findings)
			}
			finding := findings[0]
			if finding.Severity != test.want {
				t.Errorf("the finding has the severity %v, want %v", finding.Severity, test.want)
			}
			if got := ruletest.HasAction(finding, actions.NoKnownRepair); got != test.permanent {
				t.Errorf("the finding has the action %s: %t, want %t", actions.NoKnownRepair, got, test.permanent)
			}
		})
	}
}
