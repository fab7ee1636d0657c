package nodes

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// N3 is down, and N1 is running.
func TestRoleStateMismatch_RestartCannotBringBackDisabledLogServer(t *testing.T) {
	for id, want := range map[cluster.NodeID]string{1: "cannot restart", 3: "cannot be brought back"} {
		t.Run(id.String(), func(t *testing.T) {
			disable := func(s *evidence.Capture) { s.Nodes.Get(id).StorageState = cluster.StorageDisabled }
			findings := ruletest.FindingsWithChange(t, RoleStateMismatch, "node-dead/one-of-three-down", disable)
			if len(findings) != 1 {
				t.Fatalf("the rule reports %d findings, want 1: %+v", len(findings), findings)
			}
			if !ruletest.HasText(findings, want) {
				t.Errorf("the finding lacks %q:\n%s", want, ruletest.FindingText(findings[0]))
			}
		})
	}
}
