package logs

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/evidence"
)

func TestLogNotWritable_PermanentSealIsErrorWithoutRepair(t *testing.T) {
	for permanent, want := range map[bool]lint.Severity{false: lint.Warning, true: lint.Error} {
		got := ruletest.FindingsWithChange(t, LogNotWritable, "snapshot-unusable/ahead", func(s *evidence.Capture) {
			s.Logs.Get(1).Seal.Permanent = permanent
		})
		if len(got) != 1 || got[0].Severity != want || ruletest.HasAction(got[0], actions.NoKnownRepair) != permanent {
			t.Errorf("permanent %t: %+v", permanent, got)
		}
	}
}
