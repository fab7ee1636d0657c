package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// newReplicasCanRead guards every step that gives partitions new replicas (see
// definition.createsReplicas). It requires that no log of Args.Partitions, or of any partition if that
// list is empty, may lack records that a new replica has to read. It is established by snapshots,
// whose own preconditions put the flush and the snapshot destination first.
var newReplicasCanRead = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.partitionsLackingRecords(args.Partitions)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List {
		return remedies.ProtectDataActions(model.status.Evidence(), model.partitionsLackingRecords(args.Partitions)...)
	},
	refusal: func(model *model, args message.Args) message.Message {
		return message.Partitions(model.partitionsLackingRecords(args.Partitions)...).Format(
			"{Partition} must not get a new replica before a snapshot, because {its log|their logs} may lack records.")
	},
	mayPass: true,
}

// newNodeCanRead is newReplicasCanRead for a step that adds a node. It also holds if waiting for the
// snapshots would protect no replica: during an outage, and while logs depend on their sequencers and
// may need the node for their new segments.
var newNodeCanRead = newReplicasCanRead.unless(func(model *model, _ message.Args) bool {
	return model.hasOutage() || len(model.coveredLogs()) > 0 && !model.isPlacementCertain()
})

// possibleReplicasCanRead is newReplicasCanRead for a step that is meant to lower the partition
// replication. If the capture lacks the current value, any value above 1 may raise it.
var possibleReplicasCanRead = newReplicasCanRead.unless(func(model *model, args message.Args) bool {
	return model.capture().Partitions != nil || args.Replication.Copies() <= 1
})

// newReplicaGuard returns the precondition that protects the new replicas which the action causes, or
// nil if it causes none. A new node counts, because it has the worker role by default. The stand-in,
// which a fixed procedure starts, lacks that role.
func (d *definition) newReplicaGuard() *precondition {
	switch {
	case d.createsReplicas:
		return newReplicasCanRead
	case d.starts == newServers && d.planned != inProcedure:
		return newNodeCanRead
	}
	return nil
}

// partitionsLackingRecords returns, in ascending order, those of the given partitions whose logs may
// lack records that a new replica needs, at this point of the plan. An empty list means all partitions.
func (m *model) partitionsLackingRecords(ids []cluster.PartitionID) []cluster.PartitionID {
	return m.status.Evidence().Durability.PartitionsWhere(func(p *durability.Partition) bool {
		return selects(ids, p.ID) && m.mayLackRecordsOf(p)
	})
}

// mayLackRecordsOf is durability.Partition.MayLackRecords after the steps so far, which may have
// created a snapshot, or have brought back a member with its old disk or its role.
func (m *model) mayLackRecordsOf(p *durability.Partition) bool {
	withRole := lists.Filter(m.status.AwaitingRole, func(id cluster.NodeID) bool { return lists.HasSorted(m.repaired, id) })
	return !m.snapshotted.includes(p.ID) && p.MayLackRecords(lists.SortedUnion(m.restoredDisks, withRole)...)
}

// raisesPartitionsLater reports whether a step that raises the replication to the given value must
// leave the partitions to a step after the trim. That is so while an untrimmed segment has a member
// that has lost its copies.
//
// A snapshot is not enough. Any restart can leave an old partition store on a worker. A new replica on
// that worker ignores the snapshot while the log is untrimmed, and can stall in the damaged segment.
func (m *model) raisesPartitionsLater(replication cluster.Replication) bool {
	table := m.capture().Partitions
	mayRaise := table == nil || table.Replication != replication && !m.lowersPartitionReplication(replication)
	return mayRaise && m.mayHoldRecords(lists.Without(m.status.NodesWith(health.UnderReplicated), m.restoredDisks)...)
}

// mayAddNodeNow reports whether newNodeCanRead holds in the captured cluster. It is for advice that
// is printed outside the numbered steps, which no precondition withholds.
func (m *model) mayAddNodeNow() bool {
	return newNodeCanRead.holds(&model{simulator: m.simulator}, message.Args{}) == sim.Yes
}
