package partitions

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// forEachPartition returns a handler for a fault about the data of partitions. The handler calls
// the given function once for each partition that the fault lists.
func forEachPartition(report func(*diagnosis.Pass, *durability.Partition)) func(*diagnosis.Pass, *health.Condition) {
	return func(pass *diagnosis.Pass, fault *health.Condition) {
		for _, id := range fault.Partitions {
			report(pass, pass.Health.Evidence().Durability.Partition(id))
		}
	}
}

// partitionConfigurations returns the current and the next configuration in a partition's epoch
// metadata, omitting those that are nil.
func partitionConfigurations(epoch *snapshots.Epoch) []*snapshots.PartitionConfiguration {
	return slices.DeleteFunc([]*snapshots.PartitionConfiguration{epoch.Current, epoch.Next},
		func(c *snapshots.PartitionConfiguration) bool { return c == nil })
}

// isStarting reports whether the partition processor has not yet begun to read its log.
func isStarting(p evidence.ProcessorStatus) bool { return p.ReplayStatus == cluster.ReplayStarting }

// isPartitionDown reports whether the health status considers the partition unavailable.
func isPartitionDown(pass *diagnosis.Pass, id cluster.PartitionID) bool {
	return pass.Health.Partitions.State(id) == health.Unavailable
}
