package sim

import (
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// In the export, N1 was elected, and the replicas are on N1 and N2.
func TestFreezeInExport_Decisions(t *testing.T) {
	election := given.Epoch(func(e *snapshots.Epoch) { e.LeadershipFreeze = &snapshots.Freeze{} })
	placement := given.Epoch(func(e *snapshots.Epoch) { e.PlacementFreeze = &snapshots.Freeze{} })
	restarted := given.Capture(func(c *evidence.Capture) { c.Nodes.Get(1).Generation.Generation++ })
	replicas := func(ids ...cluster.NodeID) given.Fact {
		return given.Epoch(func(e *snapshots.Epoch) { e.Current.ReplicaSet = ids })
	}
	noWorker := func(ids ...int) given.Fact { return given.LacksRole(cluster.RoleWorker, ids...) }
	for _, test := range []struct {
		name   string
		fact   given.Fact
		isDown bool
	}{
		{"frozen election", election, false},
		{"restarted leader", restarted, false},
		{"frozen election, restarted leader", given.All(election, restarted), true},
		{"frozen election, leader without a replica", given.All(election, replicas(2, 3)), true},
		{"frozen placement", placement, false},
		{"no replica on a worker", noWorker(1, 2), false},
		{"frozen placement, one worker", given.All(placement, noWorker(1)), false},
		{"frozen placement, no worker", given.All(placement, noWorker(1, 2)), true},
		{"frozen placement, no worker but the sequencer", given.All(placement, noWorker(1, 2), given.Sequencer(3)), true},
		{"frozen placement, only worker removed", given.All(placement, noWorker(1), given.Removed(2)), true},
		{"frozen placement, moving to a worker", given.All(placement, noWorker(1, 2), given.PendingReplicas(3)), false},
		{"frozen placement, moving to no worker", given.All(placement, noWorker(1, 2, 3), given.PendingReplicas(3)), true},
		{"frozen placement, no replica", given.All(placement, replicas()), true},
	} {
		t.Run(test.name, func(t *testing.T) {
			e := NewEvidence(given.Cluster(t, test.fact, given.OnlyMetadata))
			got := e.Scenarios().Availability(Part{Kind: PartitionPart}).Unanimous
			if (got == No) != test.isDown {
				t.Errorf("the availability is %v, want an outage: %t", got, test.isDown)
			}
		})
	}
}
