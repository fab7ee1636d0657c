package durability

import (
	"slices"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file recognizes a snapshot from before a restore when its LSN no longer gives it away, because
// the log has grown past it. Segments have no creation time. But a record is younger than the process
// that sequences its segment, and `restatectl status` prints the uptime of that process.

// isSnapshotAbandoned reports whether the newest snapshot, which ends at lsn, was made from other
// records than those of the log. No means that there is no proof. Unknown means that the proof
// depends on an uptime, or on the age of the replica set, that the capture lacks.
func (s *Sources) isSnapshotAbandoned(lsn cluster.LSN) (isAbandoned Tristate) {
	capture := s.model.capture
	if latest := capture.Repository.Get(s.ID); latest != nil {
		isAbandoned = s.isWrittenAfter(lsn, latest.CreatedAt)
	}
	// A snapshot flushes the store of the leader that creates it. If the replica set is older than the
	// record, that leader is still a member. The chain must agree, because a replica set has the time
	// at which it was planned, and the former members can lead until it takes over.
	members := lists.Map(s.processors, func(replica evidence.ProcessorStatus) cluster.NodeID { return replica.Node.ID })
	var placedAt time.Time
	if epoch := capture.Epoch(s.ID); epoch != nil && epoch.Current != nil {
		members, placedAt = epoch.Current.ReplicaSet, epoch.Current.ModifiedAt
	}
	hasNotFlushed := func(id cluster.NodeID) bool {
		replica := s.processorOn(id)
		return replica != nil && replica.ReportsDurableLSN && replica.LastAppliedLSN > lsn &&
			max(replica.DurableLSN, replica.SampledDurableLSN) < lsn
	}
	// The repository is listed last, so its snapshot may be newer than the statuses of the replicas.
	knowsSnapshot := func(replica evidence.ProcessorStatus) bool { return replica.ArchivedLSN >= lsn }
	predatesStatuses := s.isListedSnapshotOld() || slices.ContainsFunc(s.processors, knowsSnapshot)
	switch {
	case len(members) == 0 || !predatesStatuses || !lists.All(members, hasNotFlushed) || !s.allSequencersHaveReplicas(lsn):
		return isAbandoned
	case placedAt.IsZero(): // any restart may have followed the placement
		return max(isAbandoned, min(Unknown, s.isWrittenAfter(lsn, time.Unix(0, 0))))
	}
	return max(isAbandoned, s.isWrittenAfter(lsn, placedAt))
}

// isWrittenAfter reports whether the record at lsn was written after the given time, because the
// sequencer of its segment, or of an earlier one, started later. It is No for the zero time.
func (s *Sources) isWrittenAfter(lsn cluster.LSN, at time.Time) (isLater Tristate) {
	for i := range s.Log.Segments {
		if segment := &s.Log.Segments[i]; segment.BaseLSN <= lsn && !at.IsZero() {
			isLater = max(isLater, s.model.hasRestartedAfter(segment.Sequencer, at.Add(maxClockDifference)))
		}
	}
	return isLater
}

// hasRestartedAfter reports whether the given process is still running, and started after the given
// time. The first process of a node does not count: it follows no restore, and an old segment can
// name a former node with the same id.
func (m *Model) hasRestartedAfter(process cluster.GenerationalNodeID, at time.Time) Tristate {
	node := m.nodes.Get(process.ID)
	if process.Generation < 2 || node == nil || node.Generation != process {
		return No
	}
	// Each start changes the nodes configuration. That refutes an uptime which is too short, because
	// the machine was suspended, or because the status is older than the rest of the capture.
	if modified, isKnown := m.nodes.ModifiedAt.Time(); isKnown && modified.Before(at) {
		return No
	}
	for _, seen := range m.capture.Observations.ForTarget(process.ID) {
		if seen.Target == process && seen.Uptime > 0 && !seen.FromClient { // `nodes list` rounds
			if m.slowestClock.Add(-seen.Uptime).After(at) {
				return Yes
			}
			return No
		}
	}
	return Unknown
}

// findSlowestClock returns the time of the capture on the worker whose clock is furthest behind, or
// the zero time. Subtracting a node's uptime from it gives the earliest time at which that node
// started, on the clock of any worker.
func findSlowestClock(live *evidence.LiveState) (slowest time.Time) {
	if live == nil {
		return slowest
	}
	clocks := make(map[cluster.NodeID]time.Time)
	for i := range live.Processors {
		replica := &live.Processors[i]
		if replica.ReplayStatus == cluster.ReplayActive && replica.ReportTime.After(clocks[replica.Node.ID]) {
			clocks[replica.Node.ID] = replica.ReportTime
		}
	}
	for _, now := range clocks {
		if slowest.IsZero() || now.Before(slowest) {
			slowest = now
		}
	}
	return slowest
}

// CanReplaceSnapshots reports whether new snapshots would replace all those for which
// SnapshotAheadOfLog is true, in a repository that the workers share. Restate discards a new snapshot
// unless it ends after the newest one in the repository.
func (m *Model) CanReplaceSnapshots() bool {
	mayDiscard := func(p *Partition) bool {
		// Replicas report the oldest of several retained snapshots.
		isNewest := m.retainsOneSnapshot || m.capture.Repository.Get(p.ID) != nil
		isOutgrown := isNewest && p.SnapshotLSN < p.Tail
		return p.SnapshotLSN > p.Tail || p.SnapshotAheadOfLog && !isOutgrown
	}
	mayShare := m.Destinations == SharedDestination || m.Destinations == UnknownDestinations
	return mayShare && !slices.ContainsFunc(m.partitions, mayDiscard)
}
