package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

// The cluster of five nodes survives the loss of N5. Beyond the limit of work, that is not
// simulated.
func TestLossWithout_WarnsOfUncertaintyBeyondTheLimitOfWork(t *testing.T) {
	for name, test := range map[string]struct {
		work int
		want string
	}{
		"within the limit": {0, ""},
		"beyond the limit": {1 << 30, "While the nodes are stopped, part of the cluster may be unavailable."},
	} {
		t.Run(name, func(t *testing.T) {
			capture := testcapture.ReadFile(t, testpath.Captures("health/network/five-whole.txtar"))
			m := capturedModel(health.Assess(capture))
			state := m.stateAfter(m.withRepaired([]cluster.NodeID{1}))
			m.budget.Reserve(m.status.Evidence(), test.work)
			interruption := m.interruption(state, actions.Downtime{Nodes: []cluster.NodeID{5}, Together: true})
			if got := describeJointly(interruption).String(); got != test.want {
				t.Errorf("the warning for a stop of N5 is %q, want %q", got, test.want)
			}
		})
	}
}

// N5 is down, and log 0 got a new segment. That does not keep partition 0 available while the other
// nodes are stopped.
func TestLossWithout_IncludesPartitionsOfMovedLogs(t *testing.T) {
	m := capturedModel(health.Assess(testcapture.ReadFile(t, testpath.Captures("health/network/five-whole.txtar")), 5))
	m.movedLogs = []cluster.LogID{0}
	if lost := m.lossWithout(m.stateAfter(m.progress), 1, 2, 3, 4); !slices.Contains(lost.Partitions, 0) {
		t.Errorf("lossWithout(N1 to N4) has the partitions %v, want partition 0 among them", lost.Partitions)
	}
}

// N1 has lost the only copy of the oldest records, for which the replicas on N4 wait. The plan has
// drained N1 and given all logs new segments. The expected values are those that whatif gave on the
// real cluster after these steps.
func TestLossWithout_CountsNoWaitingReplicaAfterMove(t *testing.T) {
	for id, want := range map[cluster.NodeID][]cluster.PartitionID{2: {1, 3}, 3: {0, 2}, 4: nil} {
		t.Run(id.String(), func(t *testing.T) {
			capture := testcapture.Open(t, "grown/lost-disk-without-repository/joined.tar.gz")
			m := capturedModel(health.Assess(capture))
			m.leftMetadata, m.drained = []cluster.NodeID{1}, []cluster.NodeID{1}
			m.movedLogs = []cluster.LogID{0, 1, 2, 3}
			if got := m.lossWithout(m.stateAfter(m.progress), id).Partitions; !slices.Equal(got, want) {
				t.Errorf("lossWithout(%v) has the partitions %v, want %v", id, got, want)
			}
		})
	}
}
