package sim

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// In each row, all reads of the partition time out, and the model does not know why.
func TestAfterRepair_Decisions(t *testing.T) {
	returns := func(id cluster.NodeID) *lint.Repair { return &lint.Repair{Nodes: []cluster.NodeID{id}} }
	isMemberAgain := func(id cluster.NodeID) *lint.Repair { return &lint.Repair{Members: []cluster.NodeID{id}} }
	hasReplicaOnN5 := given.Epoch(func(e *snapshots.Epoch) { e.Current.ReplicaSet = []cluster.NodeID{1, 2, 5} })
	movedOffN1 := given.Nodesets([]int{1, 2, 3}, []int{2, 3, 4})
	disabledLeader := given.All(movedOffN1, given.Storage(cluster.StorageDisabled, 1))
	for _, row := range []struct {
		name       string
		fact       given.Fact
		repair     *lint.Repair
		mayBeEnded bool
	}{
		{"removed node is in no nodeset", given.Removed(5), isMemberAgain(5), false},
		{"removed node is in a sealed segment", given.All(given.SealedOn(1, 2, 5), given.Removed(5)),
			isMemberAgain(5), false},
		{"removed node is in the open segment", given.Removed(3), isMemberAgain(3), true},
		{"removed node is a replica", given.All(hasReplicaOnN5, given.Removed(5)), isMemberAgain(5), true},
		{"running leader is disabled in a sealed segment", disabledLeader, isMemberAgain(1), false},
		{"dead node has no part in the partition", given.Down(5), returns(5), false},
		{"dead node is a replica", given.All(hasReplicaOnN5, given.Down(5)), returns(5), true},
		{"dead node is in the open segment", given.Down(3), returns(3), true},
		{"dead node is needed for the metadata quorum", given.All(given.OpenSegment(cluster.Replication{Node: 2}, 1, 2),
			given.Down(3, 4, 5)), returns(5), true},
		{"leader is on standby in the metadata store", nil, &lint.Repair{Voters: []cluster.NodeID{1}}, false},
		{"running node is faulty", nil, returns(5), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			scenarios := NewEvidence(given.Cluster(t, row.fact, given.IngressTimesOut(1, 2, 3, 4))).Scenarios()
			isAvailable := func(s *Scenario) Tristate { return s.PartitionAvailable(0) }
			if got := scenarios.Unanimous(isAvailable); got != No {
				t.Fatalf("before the repair, PartitionAvailable(0) = %v, want No", got)
			}
			if got := scenarios.AfterRepair(row.repair).Unanimous(isAvailable); (got != No) != row.mayBeEnded {
				t.Errorf("after the repair, PartitionAvailable(0) = %v, want the outage ended: %t", got, row.mayBeEnded)
			}
		})
	}
}
