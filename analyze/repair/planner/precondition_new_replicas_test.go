package planner

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

// lacksRecords is a log whose sealed segment has a write quorum of removed members.
var lacksRecords = given.All(given.SealedOn(1, 4, 5), given.Removed(4, 5))

func TestNewReplicasCanRead_Decisions(t *testing.T) {
	withoutRoles := given.All(given.SealedOn(1, 4, 5), given.LacksRole(cluster.RoleLogServer, 4, 5))
	afterSnapshot := afterAction(actions.CreateMissingSnapshots.For(message.Partitions(0)))
	checkPrecondition(t, newReplicasCanRead, message.Args{}, actions.CreateMissingSnapshots, []preconditionRow{
		{"two members removed", lacksRecords, nil, sim.No},
		{"one member removed", given.All(given.SealedOn(1, 4, 5), given.Removed(5)), nil, sim.Yes},
		{"two members removed, on an export", given.All(lacksRecords, given.OnlyMetadata), nil, sim.No},
		{"a snapshot covers the segment", given.All(lacksRecords, given.Snapshot(150)), nil, sim.Yes},
		{"a snapshot covers a part of the segment", given.All(lacksRecords, given.Snapshot(50)), nil, sim.No},
		{"after a snapshot", lacksRecords, afterSnapshot, sim.Yes},
		{"after a flush", lacksRecords, afterAction(actions.FlushReplicas.For(message.Partitions(0))), sim.No},
		{"after the return of an old disk", lacksRecords, afterStep(actions.StartRemovedNode, 4), sim.Yes},
		{"two members without the role", withoutRoles, nil, sim.No},
		{"after the return of the role", withoutRoles, afterStep(actions.AddLogServerRole, 4, 5), sim.Yes},
	})
	checkPrecondition(t, newReplicasCanRead, message.Partitions(1), "", []preconditionRow{
		{"only another partition lacks records", lacksRecords, nil, sim.Yes},
	})
	withoutTable := given.All(lacksRecords, given.OnlyMetadata, given.Without(given.TableFile, given.EpochFile))
	copies := func(n uint8) message.Args { return message.Args{Replication: cluster.Replication{Node: n}} }
	checkPrecondition(t, possibleReplicasCanRead, copies(2), actions.CreateMissingSnapshots, []preconditionRow{
		{"the partition replication is unknown", withoutTable, nil, sim.No},
		{"the partition replication is known", lacksRecords, nil, sim.Yes},
	})
	checkPrecondition(t, possibleReplicasCanRead, copies(1), "", []preconditionRow{
		{"one replica is never more", withoutTable, nil, sim.Yes},
	})
	checkPrecondition(t, newNodeCanRead, message.Args{}, actions.CreateMissingSnapshots, []preconditionRow{
		{"a new node", lacksRecords, nil, sim.No},
		{"a new node during an outage", given.All(lacksRecords, given.Down(2, 3)), nil, sim.Yes},
	})
}

func TestRaisesPartitionsLater_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change func(*model)
		copies uint8
		want   bool
	}{
		{"two members removed", lacksRecords, nil, 3, true},
		{"a snapshot covers the segment", given.All(lacksRecords, given.Snapshot(150)), nil, 3, true},
		{"the partition replication is unknown",
			given.All(lacksRecords, given.OnlyMetadata, given.Without(given.TableFile, given.EpochFile)), nil, 2, true},
		{"no member removed", given.SealedOn(1, 4, 5), nil, 3, false},
		{"the partitions have that replication", lacksRecords, nil, 2, false},
		{"the partitions have a higher one", lacksRecords, nil, 1, false},
		{"after the trim", lacksRecords, afterAction(actions.Action{Kind: actions.TrimLogs}), 3, false},
		{"after the return of the old disks", lacksRecords, afterStep(actions.StartRemovedNode, 4, 5), 3, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			replication := cluster.Replication{Node: row.copies}
			if got := modelOf(t, row.fact, row.change).raisesPartitionsLater(replication); got != row.want {
				t.Errorf("raisesPartitionsLater(%v) = %t, want %t", replication, got, row.want)
			}
		})
	}
}
