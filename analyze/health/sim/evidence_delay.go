package sim

import (
	"slices"
	"time"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A Delay is a kind of work that a healthy replica must finish before it can serve requests, such
// as replaying its log. The duration of that work grows with the amount of data. A Delay is used
// only to decide whether the operator should wait. It never affects whether a partition counts as
// available.
type Delay int

// The values of Delay.
const (
	// NoDelay means that the status of the replica fits none of the other values.
	NoDelay Delay = iota
	// MayBeDownloading means that the replica is starting, and may be downloading a snapshot. That is
	// not certain, because a replica that cannot read the snapshot repository has the same status
	// (Restate 1.8.1).
	MayBeDownloading
	// Replaying means that the replica has a backlog, and is applying it.
	Replaying
	// Migrating means that the status of the replica is consistent with a migration of its data to
	// virtual queues (vqueues).
	Migrating
	// Interrupted means that the status of the replica is consistent with one of the delays above, but
	// the replica has logged an error.
	Interrupted
)

// DelayOf returns the kind of work that explains why the replica with the given status is not
// ready, or NoDelay if no such work explains it.
func (e *ClusterEvidence) DelayOf(processor *evidence.ProcessorStatus) Delay {
	delay := e.delayByStatus(processor)
	if delay != NoDelay && e.mayHaveLoggedError(processor) {
		return Interrupted
	}
	return delay
}

// mayHaveLoggedError reports whether a server log contains an unresolved error that may come from
// the replica with the given status. The error must concern the replica's partition, and be logged
// either by the replica's node or by a node that cannot be identified.
func (e *ClusterEvidence) mayHaveLoggedError(processor *evidence.ProcessorStatus) bool {
	logged := e.Capture.ProcessorError(processor.Partition, 0)
	if logged == nil {
		return false
	}
	return e.Capture.WriterOf(logged) == 0 || e.Capture.ProcessorError(processor.Partition, processor.Node.ID) != nil
}

// TakeoverDelay returns the work that keeps the current or the next leader of the given partition
// from serving requests, and the node of that replica. The delay is never MayBeDownloading. If
// there is no delay, it returns NoDelay and NoNode.
func (e *ClusterEvidence) TakeoverDelay(id cluster.PartitionID) (Delay, cluster.NodeID) {
	processors := e.Capture.Live.ProcessorsOf(id)
	isElected := func(p evidence.ProcessorStatus) bool { return p.NewestMode() != cluster.Follower }
	// If no replica appears elected, all are examined: before Restate 1.7.3, an elected replica
	// reports itself as a follower until it has become the leader.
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

// delayByStatus returns the delay that the status of a replica suggests. Unlike DelayOf, it ignores
// the server logs.
//
// The signs of a migration were measured in an upgrade from Restate 1.7.12 to 1.8.1: the elected
// replica reports that it is becoming the leader, and the status of every replica stays at the last
// record that it applied.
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
	case fitsMigration && e.IsMigrationDue(processor):
		return Migrating
	case isCurrent && isAdvancing(processor) && e.isWorkingOffBacklog(processor):
		return Replaying
	}
	return NoDelay
}

// isObstructed reports whether waiting cannot help the replica with the given status. That is the
// case if its node is not known to run, its partition is not in the partition table, it reports
// itself as broken, or it cannot read the records that it needs.
func (e *ClusterEvidence) isObstructed(processor *evidence.ProcessorStatus) bool {
	node := e.Node(processor.Node.ID)
	if node == nil || e.Capture.EffectiveMetadata().Partitions.Get(processor.Partition) == nil {
		return true
	}
	return node.Running != Yes || processor.BrokenReason != "" || e.IsHeadingForGap(processor) ||
		e.PartitionState(processor.Partition).StrandedOn(node.ID) != nil
}

// IsMigrationDue reports whether the replica with the given status still has to migrate to virtual
// queues (vqueues): it does not use them yet, although its node enables them or another replica of
// the partition already uses them.
func (e *ClusterEvidence) IsMigrationDue(processor *evidence.ProcessorStatus) bool {
	if !processor.ReportsFeatures || processor.UsesVqueues() {
		return false
	}
	node := e.Node(processor.Node.ID)
	isOfNode := func(s *evidence.Setting) bool { return s.Node == node.ID }
	return node.Releases.Has(cluster.VqueuesByDefault) ||
		slices.ContainsFunc(e.Capture.Live.EnabledSettings("experimental-enable-vqueues"), isOfNode) ||
		slices.ContainsFunc(e.Capture.Live.ProcessorsOf(processor.Partition), evidence.ProcessorStatus.UsesVqueues)
}

// isWorkingOffBacklog reports whether a replica that has recently applied a record has more records
// to apply. The recent record alone does not prove a backlog, because every election appends a
// record. The result is false for a leader that is not advancing according to the progress samples.
func (e *ClusterEvidence) isWorkingOffBacklog(processor *evidence.ProcessorStatus) bool {
	partition := e.Capture.EffectiveMetadata().Partitions.Get(processor.Partition)
	sampled := e.LeaderProgress(partition)
	if sampled.Leader == processor.Node.ID && sampled.Trend != evidence.Advancing {
		return false
	}
	_, hasWork := e.Capture.Live.Backlog(processor, e.logState(partition.Log).Log)
	return hasWork || processor.ReplayStatus == cluster.ReplayCatchingUp
}

// If a capture has no progress samples of the followers (repeated queries of their positions in the
// log), a follower counts as lagging only if its lag exceeds both of these limits. A smaller lag
// can result merely from the age of the follower's status. Measured with Restate 1.7.12 and 1.8.1:
// 3 of 78 captures of settled clusters exceeded the limits. A lag of a few large records stays
// below them.
const (
	maxUnsampledLag     = 1000            // in records
	maxUnsampledLagTime = 5 * time.Second // converted to records at the rate at which the leader applies them
)

// PaceOf returns whether the replica with the given status keeps up with the leader of its
// partition and, if it is behind, by how many records. It returns the same values as
// [evidence.Capture.PaceOf], except that it never returns evidence.PaceNotSampled.
//
// If the progress samples are missing, PaceOf compares the applied LSNs in the SQL table
// partition_state instead. If a sample was lost, a small lag in that table still yields
// evidence.PaceSampleLost, because samples are most often lost under load. Only a lag of 0 then
// counts as keeping up.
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

// leadingLSN returns the last LSN that the leader of the given partition has applied. If the
// capture lacks the leader's status, it returns the highest applied LSN of any replica.
func (e *ClusterEvidence) leadingLSN(id cluster.PartitionID) (lsn cluster.LSN) {
	if leader := e.LeaderStatus(id); leader != nil {
		return leader.LastAppliedLSN
	}
	for _, processor := range e.Capture.Live.ProcessorsOf(id) {
		lsn = max(lsn, processor.LastAppliedLSN)
	}
	return lsn
}

// HasJustStarted reports whether the given node is known to have started so recently (within
// gossipSettleTime) that its replicas cannot be expected to run yet.
func (e *ClusterEvidence) HasJustStarted(id cluster.NodeID) bool {
	return isWithin(e.Capture.Observations.Uptime(id), gossipSettleTime)
}
