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
		got := ruletest.FindingsWithChange(t, RoleStateMismatch, "node-dead/one-of-three-down", func(s *evidence.Capture) {
			s.Nodes.Get(id).StorageState = cluster.StorageDisabled
		})
		if len(got) != 1 || !ruletest.HasText(got, want) {
			t.Errorf("%v: want %q: %+v", id, want, got)
		}
	}
}
