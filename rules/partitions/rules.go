package partitions

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	KeyRangesBroken,
	LogRecordsLost,
	NoPartitions,
	PartitionNotWorking,
	PartitionWithoutLog,
	PolicyFrozen,
	ReplicaNotReady,
	SnapshotAheadOfLog,
	SnapshotUnusable,
	TrimGap,
	TrimmedWithoutSnapshot,
}
