package sim

import (
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// If a capture has not sampled the followers, a lag counts only if it exceeds both of these limits.
// The age of a status explains a smaller one. Measured with Restate 1.7.12 and 1.8.1: 3 of 78
// captures of settled clusters exceeded the limits. A lag of a few large records does not.
const (
	maxUnsampledLag     = 1000            // in records
	maxUnsampledLagTime = 5 * time.Second // at the rate of the leader
)

// PaceOf returns whether the replica that reported processor keeps up with the leader of partition.
// The results are those of [evidence.Capture.PaceOf], but never evidence.PaceNotSampled. Where the
// samples do not decide, PaceOf compares the statuses in the table partition_state. A sample is
// most often lost under load, so evidence.PaceSampleLost then remains unless the table shows no lag
// at all.
func (e *ClusterEvidence) PaceOf(
	partition *snapshots.Partition, processor *evidence.ProcessorStatus,
) (pace evidence.Pace, lag cluster.LSN) {
	pace, lag = e.Capture.PaceOf(partition.ID, processor.Node.ID, e.isTrustedObserver)
	if pace != evidence.PaceNotSampled && pace != evidence.PaceSampleLost {
		return pace, lag
	}
	lag = max(e.leadingLSN(partition.ID), processor.LastAppliedLSN) - processor.LastAppliedLSN
	if lag > maxUnsampledLag && float64(lag) > maxUnsampledLagTime.Seconds()*e.LeaderProgress(partition).Rate {
		return evidence.PaceBehind, lag
	}
	if lag > 0 && pace == evidence.PaceSampleLost {
		return pace, 0
	}
	return evidence.PaceKeepsUp, 0
}

// leadingLSN returns the applied LSN in the status of the leader of partition id or, if the capture
// lacks that status, the highest of any replica.
func (e *ClusterEvidence) leadingLSN(id cluster.PartitionID) (lsn cluster.LSN) {
	if leader := e.LeaderStatus(id); leader != nil {
		return leader.LastAppliedLSN
	}
	for _, processor := range e.Capture.Live.ProcessorsOf(id) {
		lsn = max(lsn, processor.LastAppliedLSN)
	}
	return lsn
}

// HasJustStarted reports whether node id is known to have started too recently to run its replicas.
func (e *ClusterEvidence) HasJustStarted(id cluster.NodeID) bool {
	return isWithin(e.Capture.Observations.Uptime(id), gossipSettleTime)
}
