package rules

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// configurations are the current and the next one of a partition, as far as it has them.
func configurations(epoch *snapshots.Epoch) []*snapshots.PartitionConfiguration {
	return slices.DeleteFunc([]*snapshots.PartitionConfiguration{epoch.Current, epoch.Next}, func(c *snapshots.PartitionConfiguration) bool { return c == nil })
}

// appliedUpTo names the nodes whose processors had applied the records of a partition up to an LSN. said is false when no
// processor of the partition was captured.
func appliedUpTo(pass *lint.Pass, id cluster.PartitionID, lsn cluster.LSN) (nodes []cluster.NodeID, said bool) {
	all := pass.Snapshot.Live.ProcessorsOf(id)
	return nodesOf(those(all, func(p snapshots.ProcessorStatus) bool { return p.LastAppliedLSN >= lsn && p.Broken == "" })), len(all) > 0
}

func nodesOf(processors []snapshots.ProcessorStatus) []cluster.NodeID {
	return mapped(processors, func(p snapshots.ProcessorStatus) cluster.NodeID { return p.Node.ID })
}

// starting is true for a copy that has not begun to read its log.
func starting(p snapshots.ProcessorStatus) bool { return p.ReplayStatus == cluster.ReplayStarting }

// isDown reports whether nobody answers for a partition.
func isDown(pass *lint.Pass, id cluster.PartitionID) bool {
	return pass.Condition.Partitions.State(id) == health.Stopped
}
