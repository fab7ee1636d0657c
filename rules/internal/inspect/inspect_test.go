package inspect_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// passOn returns a pass over the named capture in the folder "exports".
func passOn(t *testing.T, name string) *diagnosis.Pass {
	t.Helper()
	capture := testcapture.Open(t, "exports/"+name)
	return &diagnosis.Pass{Pass: &lint.Pass{Snapshot: capture.Snapshot}, Capture: capture}
}

func TestNodesAppliedUpTo_CountsOnlyWorkingReplicasThatReachedTheLSN(t *testing.T) {
	pass := passOn(t, "snapshots-trim-1.7.12/3-trimmed-beyond-snapshot")
	replicas := pass.Capture.Live.ProcessorsOf(0)
	replicas[0].LastAppliedLSN = 50
	replicas[1].LastAppliedLSN = 90
	replicas[1].BrokenReason = "ahead_of_log"
	for lsn, want := range map[cluster.LSN][]cluster.NodeID{50: {replicas[0].Node.ID}, 51: nil} {
		got, isCaptured := inspect.NodesAppliedUpTo(pass, 0, lsn)
		if !isCaptured {
			t.Errorf("NodesAppliedUpTo(partition 0, LSN %d) has isCaptured = false, want true", lsn)
		}
		if !slices.Equal(got, want) {
			t.Errorf("NodesAppliedUpTo(partition 0, LSN %d) = %v, want %v", lsn, got, want)
		}
	}
	if _, isCaptured := inspect.NodesAppliedUpTo(pass, 999, 1); isCaptured {
		t.Error("NodesAppliedUpTo(a partition without a status) has isCaptured = true, want false")
	}
}

func TestIsPartitionReplicationUnsatisfiable_OnThreeWorkers(t *testing.T) {
	pass := passOn(t, "healthy-3node-1.7.12")
	for copies, want := range map[uint8]bool{0: false, 3: false, 4: true} {
		table := &snapshots.Partitions{Replication: cluster.Replication{Node: copies}}
		if got := inspect.IsPartitionReplicationUnsatisfiable(pass, table); got != want {
			t.Errorf("IsPartitionReplicationUnsatisfiable(%d replicas) = %t, want %t", copies, got, want)
		}
	}
}

func TestEffectOfMissingRole_CoversEveryNeededRole(t *testing.T) {
	for _, role := range cluster.NeededRoles(cluster.Exactly(cluster.Release{Major: 1, Minor: 8}), true) {
		if inspect.EffectOfMissingRole(role) == "" {
			t.Errorf("EffectOfMissingRole(%s) is empty, want a description", role)
		}
	}
}
