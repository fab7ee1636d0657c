package rules

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/rules/internal/kit"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// partitionConfigurations returns the current and the next configuration in a partition's epoch
// metadata, omitting those that are nil.
func partitionConfigurations(epoch *snapshots.Epoch) []*snapshots.PartitionConfiguration {
	return slices.DeleteFunc([]*snapshots.PartitionConfiguration{epoch.Current, epoch.Next},
		func(c *snapshots.PartitionConfiguration) bool { return c == nil })
}

// nodesAppliedUpTo returns the nodes whose working replica of the partition has applied the log at
// least up to lsn. captured is false if the capture has no processor status for the partition.
func nodesAppliedUpTo(pass *diagnosis.Pass, id cluster.PartitionID, lsn cluster.LSN) (nodes []cluster.NodeID, captured bool) {
	all := pass.Snapshot.Live.ProcessorsOf(id)
	return processorNodeIDs(kit.Filter(all, func(p snapshots.ProcessorStatus) bool {
		return p.LastAppliedLSN >= lsn && p.BrokenReason == ""
	})), len(all) > 0
}

func processorNodeIDs(processors []snapshots.ProcessorStatus) []cluster.NodeID {
	return kit.MapSlice(processors, func(p snapshots.ProcessorStatus) cluster.NodeID { return p.Node.ID })
}

// isStarting reports whether the partition processor has not yet begun to read its log.
func isStarting(p snapshots.ProcessorStatus) bool { return p.ReplayStatus == cluster.ReplayStarting }

// isPartitionDown reports whether the health status considers the partition unavailable.
func isPartitionDown(pass *diagnosis.Pass, id cluster.PartitionID) bool {
	return pass.Health.Partitions.State(id) == health.Unavailable
}

// isAheadOfLog reports whether the partition processor has applied records that its log does not
// contain.
func isAheadOfLog(p snapshots.ProcessorStatus) bool { return p.IsAheadOfLog() }
