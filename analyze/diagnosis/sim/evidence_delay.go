package sim

import (
	"slices"
	"time"

	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A Delay is work that a healthy replica must finish before it can serve requests, and whose
// duration grows with the data. It decides whether to wait, and never whether a partition is
// available.
type Delay int

// The values of Delay.
const (
	// NoDelay means that the status of the replica fits none of the other values.
	NoDelay Delay = iota
	// MayBeDownloading means that the replica is starting. One that downloads a snapshot has the
	// same status as one that cannot read the repository (Restate 1.8.1).
	MayBeDownloading
	// Replaying means that the replica has a backlog, and is applying it.
	Replaying
	// Migrating means that the status of the replica fits the migration to vqueues.
	Migrating
	// Interrupted means that the status fits a delay, but the replica has logged an error.
	Interrupted
)

// DelayOf returns the work that explains why processor is not ready.
func (e *ClusterEvidence) DelayOf(processor *evidence.ProcessorStatus) Delay {
	delay := e.delayByStatus(processor)
	if delay != NoDelay && e.mayHaveLoggedError(processor) {
		return Interrupted
	}
	return delay
}

// mayHaveLoggedError reports whether the partition of processor has an unresolved error in the
// server log of its node, or in an excerpt that does not show its writer.
func (e *ClusterEvidence) mayHaveLoggedError(processor *evidence.ProcessorStatus) bool {
	logged := e.Capture.ProcessorError(processor.Partition, 0)
	if logged == nil {
		return false
	}
	return e.Capture.WriterOf(logged) == 0 || e.Capture.ProcessorError(processor.Partition, processor.Node.ID) != nil
}

// TakeoverDelay returns the work that keeps the leader or the next leader of partition id from
// serving requests, and the node of that replica. The delay is never MayBeDownloading. The node is
// NoNode if there is no delay.
func (e *ClusterEvidence) TakeoverDelay(id cluster.PartitionID) (Delay, cluster.NodeID) {
	processors := e.Capture.Live.ProcessorsOf(id)
	isElected := func(p evidence.ProcessorStatus) bool { return p.NewestMode() != cluster.Follower }
	// Before Restate 1.7.3, an elected replica reports that it follows until it leads.
	if slices.ContainsFunc(processors, isElected) {
		processors = lists.Filter(processors, isElected)
	}
	for i := range processors {
		delay := e.DelayOf(&processors[i])
		if delay != NoDelay && processors[i].ReplayStatus != cluster.ReplayStarting {
			return delay, processors[i].Node.ID
		}
	}
	return NoDelay, NoNode
}

// delayByStatus is DelayOf without the server logs. Measured in an upgrade from Restate 1.7.12 to
// 1.8.1: during the migration, the elected replica is becoming the leader, and the status of every
// replica stands still at the last record that it applied.
func (e *ClusterEvidence) delayByStatus(processor *evidence.ProcessorStatus) Delay {
	if e.isObstructed(processor) {
		return NoDelay
	}
	isCurrent := e.Capture.Live.Time.Sub(processor.ReportTime) < replicaStartTimeout
	// The replica was still advancing when its status stopped being updated.
	pausedInReplay := processor.NewestMode() != cluster.Leader && isAdvancing(processor) && !isCurrent
	fitsMigration := processor.NewestMode().IsBecomingLeader() || pausedInReplay
	switch {
	case processor.ReplayStatus == cluster.ReplayStarting:
		if e.Durability.Destinations != durability.NoDestination {
			return MayBeDownloading
		}
	case fitsMigration && e.isMigrationDue(processor):
		return Migrating
	case isCurrent && isAdvancing(processor) && e.isWorkingOffBacklog(processor):
		return Replaying
	}
	return NoDelay
}

// isObstructed reports whether the capture shows that waiting cannot help processor.
func (e *ClusterEvidence) isObstructed(processor *evidence.ProcessorStatus) bool {
	node := e.Node(processor.Node.ID)
	if node == nil || e.Capture.EffectiveMetadata().Partitions.Get(processor.Partition) == nil {
		return true
	}
	return node.Running != Yes || processor.BrokenReason != "" || e.IsHeadingForGap(processor) ||
		e.PartitionState(processor.Partition).StrandedOn(node.ID) != nil
}

// isMigrationDue reports whether processor has not migrated to vqueues, although its node enables
// them or another replica has migrated.
func (e *ClusterEvidence) isMigrationDue(processor *evidence.ProcessorStatus) bool {
	if !processor.ReportsFeatures || processor.UsesVqueues() {
		return false
	}
	node := e.Node(processor.Node.ID)
	isOfNode := func(s *evidence.Setting) bool { return s.Node == node.ID }
	return node.Releases.Has(cluster.VqueuesByDefault) ||
		slices.ContainsFunc(e.Capture.Live.EnabledSettings("experimental-enable-vqueues"), isOfNode) ||
		slices.ContainsFunc(e.Capture.Live.ProcessorsOf(processor.Partition), evidence.ProcessorStatus.UsesVqueues)
}

// isWorkingOffBacklog reports whether processor, which applied a record recently, has more to
// apply, and is not a leader that the samples show to have stopped since. A recent record alone is
// not enough, because every election appends one.
func (e *ClusterEvidence) isWorkingOffBacklog(processor *evidence.ProcessorStatus) bool {
	partition := e.Capture.EffectiveMetadata().Partitions.Get(processor.Partition)
	sampled := e.LeaderProgress(partition)
	if sampled.Leader == processor.Node.ID && sampled.Trend != evidence.Advancing {
		return false
	}
	_, hasWork := e.Capture.Live.Backlog(processor, e.logState(partition.Log).Log)
	return hasWork || processor.ReplayStatus == cluster.ReplayCatchingUp
}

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
