package rules

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

// configurations are the current and the next one of a partition, as far as it has them.
func configurations(epoch *snapshots.Epoch) []*snapshots.PartitionConfiguration {
	return slices.DeleteFunc([]*snapshots.PartitionConfiguration{epoch.Current, epoch.Next}, func(c *snapshots.PartitionConfiguration) bool { return c == nil })
}

// appliedUpTo names the nodes whose processors had applied the records of a partition up to an LSN. said is false when no
// processor of the partition was captured.
func appliedUpTo(pass *Pass, id cluster.PartitionID, lsn cluster.LSN) (nodes []cluster.NodeID, said bool) {
	all := pass.Snapshot.Live.ProcessorsOf(id)
	return nodesOf(those(all, func(p snapshots.Processor) bool { return p.Applied >= lsn && p.Broken == "" })), len(all) > 0
}

func nodesOf(processors []snapshots.Processor) []cluster.NodeID {
	return mapped(processors, func(p snapshots.Processor) cluster.NodeID { return p.Node.ID })
}

// starting is true for a copy that has not begun to read its log.
func starting(p snapshots.Processor) bool { return p.ReplayStatus == cluster.ReplayStarting }

// isDown reports whether nobody answers for a partition.
func isDown(pass *Pass, id cluster.PartitionID) bool {
	return pass.Condition.Partitions.State(id) == condition.Stopped
}
