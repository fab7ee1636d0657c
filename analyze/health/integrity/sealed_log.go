package integrity

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/repository"
)

// LogSealedBefore checks whether a partition's latest snapshot is newer than its log. It returns
// that log if its chain ends with a seal marker, and the snapshot includes records beyond the
// sealed end. Otherwise it returns nil.
func LogSealedBefore(capture *evidence.Capture, latest *repository.LatestSnapshot) *snapshots.Log {
	id := cluster.LogID(latest.Partition) // by default, log and partition have the same id
	if partition := capture.Partitions.Get(latest.Partition); partition != nil {
		id = partition.Log
	}
	log := capture.Logs.Get(id)
	isSealed := log != nil && log.Tail() != nil && log.Tail().Kind == snapshots.SealMarker
	if !isSealed || latest.MinAppliedLSN < log.Tail().BaseLSN {
		return nil
	}
	return log
}
