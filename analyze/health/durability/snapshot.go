package durability

import (
	"slices"
	"time"

	"restate-lint/analyze/health/integrity"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// findSnapshot returns the value of SnapshotLSN for a log that ends at tail, and whether that snapshot
// belongs to another history: see SnapshotAheadOfLog and IsSnapshotInDoubt.
func (s *Sources) findSnapshot(tail cluster.LSN) (lsn cluster.LSN, isAheadOfLog Tristate) {
	capture := s.model.capture
	latest := capture.Repository.Get(s.ID)
	archived := capture.Live.LatestArchived(s.ID)
	takenBeforeTail := slices.ContainsFunc(s.processors, func(replica evidence.ProcessorStatus) bool {
		return isArchivedBeyond(&replica, tail)
	})
	switch {
	case latest != nil && integrity.FindSnapshotDefect(capture, latest) == "":
		lsn = latest.MinAppliedLSN
		takenBeforeTail = takenBeforeTail || s.isListedSnapshotOld()
	case latest == nil && archived != nil && !s.isAbsentFromRepository():
		lsn = archived.ArchivedLSN
	}
	if lsn > tail && takenBeforeTail && s.isTailCurrent() {
		return lsn, Yes
	}
	return lsn, s.isSnapshotAbandoned(lsn)
}

// isListedSnapshotOld reports whether the newest snapshot in the captured repository was created
// before the tables were queried. The repository may have been captured later than the tables.
func (s *Sources) isListedSnapshotOld() bool {
	live, latest := s.model.capture.Live, s.model.capture.Repository.Get(s.ID)
	hasTimestamps := live != nil && latest != nil && !latest.CreatedAt.IsZero()
	return hasTimestamps && live.Time.Sub(latest.CreatedAt) > maxClockDifference
}

// The status of a replica can be some seconds old. These constants bound how much its log may have
// grown since. The log is assumed to have grown by at most its own length, clamped to between
// minUnseenRecords and maxUnseenRecords. A log that was idle for minIdleTime is assumed not to have
// grown.
const (
	minUnseenRecords = 100
	maxUnseenRecords = 50_000
	minIdleTime      = 10 * time.Second
)

// isArchivedBeyond reports whether a replica reports a snapshot that is really beyond the given
// tail of its log. The tail comes from statuses that can be seconds old, so a recent snapshot of a
// growing log does not count. The snapshot counts if it was reported before those statuses were
// produced, if the log is idle, or if it is further ahead than the log can have grown.
func isArchivedBeyond(replica *evidence.ProcessorStatus, tail cluster.LSN) bool {
	if replica.ArchivedLSN <= tail {
		return false
	}
	isIdle := replica.IdleDuration >= minIdleTime && replica.LastAppliedLSN == tail &&
		replica.SampledLSN == cluster.InvalidLSN
	maxGrowth := min(max(tail, minUnseenRecords), maxUnseenRecords)
	return replica.EarlierArchivedLSN > tail || isIdle || replica.ArchivedLSN-tail > maxGrowth
}

// maxClockDifference is the margin for comparing timestamps that different nodes produced.
const maxClockDifference = time.Minute

// isTailCurrent reports whether Tail is the actual end of the log, because the node that sequences
// the open segment reported an active leader with its applied LSN.
func (s *Sources) isTailCurrent() bool {
	tail := s.Log.Tail()
	return slices.ContainsFunc(s.processors, func(replica evidence.ProcessorStatus) bool {
		isActiveLeader := replica.EffectiveMode == cluster.Leader && replica.ReplayStatus == cluster.ReplayActive
		isSequencer := tail.Placement == nil || tail.Sequencer.ID == replica.Node.ID
		return isActiveLeader && isSequencer && replica.LastAppliedLSN >= tail.BaseLSN
	})
}

// isAbsentFromRepository reports whether the whole repository was captured and has no file of the
// partition.
func (s *Sources) isAbsentFromRepository() bool {
	capture := s.model.capture
	return capture.IsFullyCaptured(documents.SnapshotRepository) && !capture.Repository.HasPartition(s.ID)
}

// snapshotCoversForAll reports whether every worker that can be given a new replica can read a
// usable snapshot that includes lsn.
func (s *Sources) snapshotCoversForAll(lsn cluster.LSN) Tristate {
	switch s.model.Destinations {
	case NoDestination:
		return No
	case DifferentEndpoints, PartlyUnknownDestinations:
		if slices.ContainsFunc(s.processors, s.isStuckStarting) {
			return No // the replica would have started from a snapshot that it can read
		}
		return min(s.snapshotCovers(lsn), Unknown)
	case DifferentDestinations:
		return s.snapshotCoversInEachDestination(lsn)
	}
	return s.snapshotCovers(lsn)
}

// snapshotCoversInEachDestination is snapshotCoversForAll for workers with different destinations.
func (s *Sources) snapshotCoversInEachDestination(lsn cluster.LSN) Tristate {
	active := s.model.repositories.active
	activeWithSnapshot := 0
	for destination := range s.destinationsWithSnapshot(lsn) {
		if active[destination] {
			activeWithSnapshot++
		}
	}
	onlyDrainingWorkersDiffer := len(active) == 1 && !active[unsetDestination]
	switch {
	case activeWithSnapshot == len(active):
		return s.snapshotCovers(lsn)
	case onlyDrainingWorkersDiffer:
		return min(s.snapshotCovers(lsn), Unknown)
	}
	return No
}

// isStuckStarting reports whether a replica is still starting although it has had enough time.
func (s *Sources) isStuckStarting(replica evidence.ProcessorStatus) bool {
	return replica.ReplayStatus == cluster.ReplayStarting && replica.BrokenReason == "" && !s.opening[replica.Node.ID]
}

// isOutdated reports whether the status of a replica must be older than the last trim of its log.
// That is so if it shows an active replica behind the trim point, which is impossible. Admin nodes
// cache statuses for seconds, but do not cache trim points.
func (s *Sources) isOutdated(replica *evidence.ProcessorStatus) bool {
	return replica.ReplayStatus == cluster.ReplayActive && replica.LastAppliedLSN < TrimPoint(s.Log)
}

// hasDefectiveSnapshot reports whether the captured repository shows that the newest snapshot is
// missing, damaged or from another cluster.
func (p *Partition) hasDefectiveSnapshot() bool {
	latest := p.model.capture.Repository.Get(p.ID)
	return latest != nil && integrity.FindSnapshotDefect(p.model.capture, latest) != ""
}

// snapshotCoversFor reports whether one worker can read a usable snapshot that includes lsn.
func (p *Partition) snapshotCoversFor(node cluster.NodeID, lsn cluster.LSN) Tristate {
	destination, reported := p.model.repositories.destinationOf[node]
	switch {
	case reported && destination == unsetDestination:
		return No
	case p.model.Destinations != DifferentDestinations, !reported:
		return p.snapshotCoversForAll(lsn)
	case p.destinationsWithSnapshot(lsn)[destination]:
		return p.snapshotCovers(lsn)
	}
	return No
}

// destinationsWithSnapshot returns the destinations of the replicas that report a snapshot that
// includes lsn.
func (s *Sources) destinationsWithSnapshot(lsn cluster.LSN) map[string]bool {
	destinations := make(map[string]bool)
	for i := range s.processors {
		replica := &s.processors[i]
		destination := s.model.repositories.destinationOf[replica.Node.ID]
		if destination != unsetDestination && replica.ArchivedLSN >= lsn {
			destinations[destination] = true
		}
	}
	return destinations
}

// anySnapshotMayCover reports whether a snapshot that includes lsn may exist, even if not all
// workers can read it.
func (s *Sources) anySnapshotMayCover(lsn cluster.LSN) bool {
	switch s.model.Destinations {
	case NoDestination:
		return s.SnapshotLSN >= lsn
	case DifferentDestinations, DifferentEndpoints, PartlyUnknownDestinations:
		return true
	}
	return s.SnapshotLSN >= lsn || s.snapshotCovers(lsn) != No
}

// mayHaveUnseenSnapshot reports whether a snapshot may exist of which no replica knows. A replica
// that has lost its store has no durable LSN, whatever snapshots it created before, and it finds
// none of them if its destination is misspelt. Only the captured repository can rule that out.
func (s *Sources) mayHaveUnseenSnapshot() bool {
	hasNoStore := func(replica evidence.ProcessorStatus) bool { return replica.DurableLSN == cluster.InvalidLSN }
	isSeen := s.model.capture.Repository.Get(s.ID) != nil || s.isAbsentFromRepository()
	return s.model.Destinations != NoDestination && !isSeen && slices.ContainsFunc(s.processors, hasNoStore)
}

// snapshotCovers reports whether the newest snapshot is usable and includes lsn, regardless of
// which workers can read it.
func (s *Sources) snapshotCovers(lsn cluster.LSN) Tristate {
	switch {
	case s.SnapshotAheadOfLog:
		return No
	case s.SnapshotLSN >= lsn:
		return Yes
	case s.model.capture.Repository.Get(s.ID) != nil, s.isAbsentFromRepository(), s.noLeaderCreatedSnapshot(lsn):
		return No
	}
	return Unknown
}

// noLeaderCreatedSnapshot reports whether the replicas prove that no snapshot includes lsn. Such a
// snapshot would have been created by a node that led the partition when the log had reached lsn,
// or later. The chain names these nodes as its sequencers. If each of them still has a replica, and
// no replica can have created the snapshot, it does not exist.
func (s *Sources) noLeaderCreatedSnapshot(lsn cluster.LSN) bool {
	areSnapshotsUnobserved := s.SnapshotLSN == 0 && s.model.Destinations == UnknownDestinations
	if len(s.processors) == 0 || areSnapshotsUnobserved {
		return false
	}
	mayBeCreator := func(replica evidence.ProcessorStatus) bool { return s.mayHaveCreatedSnapshot(&replica, lsn) }
	if slices.ContainsFunc(s.processors, mayBeCreator) || s.hasUnreportedReplica() || s.mayFollowUnseenLeader() {
		return false
	}
	if len(s.model.Workers) == 1 && s.model.capture.EffectiveMetadata().Nodes.MaxID() == 1 {
		return true // the cluster never had another node
	}
	return s.allSequencersHaveReplicas(lsn)
}

// allSequencersHaveReplicas reports whether a replica of the partition was reported on every node
// that has been the sequencer of the partition's log, from the record at lsn onward. It returns
// false if one of these sequencers is unknown, for example because the segment that contained lsn
// is no longer in the log's chain.
func (s *Sources) allSequencersHaveReplicas(lsn cluster.LSN) bool {
	for _, segment := range slices.Backward(s.Log.Segments) {
		sequencerHasReplica := segment.Placement != nil && s.processorOn(segment.Sequencer.ID) != nil
		if segment.Kind != snapshots.SealMarker && !sequencerHasReplica {
			return false
		}
		if segment.BaseLSN <= lsn {
			return true
		}
	}
	return false // the segment that contained lsn has left the chain
}

// mayFollowUnseenLeader reports whether some replica is active, none is the leader, and a worker that
// does not count as alive reported no replica. That worker may be the leader, behind a network
// partition. The chain need not name it, because a new leader can write through the sequencer of the
// previous one (Restate 1.7.12).
func (s *Sources) mayFollowUnseenLeader() bool {
	isActive := func(replica evidence.ProcessorStatus) bool { return replica.ReplayStatus == cluster.ReplayActive }
	leads := func(replica evidence.ProcessorStatus) bool { return replica.EffectiveMode == cluster.Leader }
	isUnseen := func(id cluster.NodeID) bool {
		node := s.model.capture.Live.Node(id)
		return node != nil && node.State != evidence.Alive && s.processorOn(id) == nil
	}
	return slices.ContainsFunc(s.processors, isActive) && !slices.ContainsFunc(s.processors, leads) &&
		slices.ContainsFunc(s.model.Workers, isUnseen)
}

// hasUnreportedReplica reports whether a live member of the replica set did not report the status
// of its replica. That replica may know of a snapshot that the capture does not show.
func (s *Sources) hasUnreportedReplica() bool {
	epoch := s.model.capture.Epoch(s.ID)
	if epoch == nil || epoch.Current == nil {
		return false
	}
	return slices.ContainsFunc(epoch.Current.ReplicaSet, func(id cluster.NodeID) bool {
		node := s.model.capture.Live.Node(id)
		return node != nil && node.State == evidence.Alive && s.processorOn(id) == nil
	})
}

// mayHaveCreatedSnapshot reports whether a replica may have created or imported a snapshot that
// includes lsn, although its archived LSN is lower. Both advance the replica's durable LSN. A
// replica that is stuck in the state starting would have started from such a snapshot.
func (s *Sources) mayHaveCreatedSnapshot(replica *evidence.ProcessorStatus, lsn cluster.LSN) bool {
	if replica.BrokenReason != "" || s.opening[replica.Node.ID] || s.isOutdated(replica) {
		return true // the replica reports no current LSNs
	}
	// Without a sample, the status may be older than the end of the upload and the trim after it.
	mayBeUnreported := replica.SampledLSN == cluster.InvalidLSN && replica.MayBeUploadingSnapshot()
	mayHaveNewerSnapshot := replica.ArchivedLSN == 0 || !s.model.retainsOneSnapshot || mayBeUnreported
	return replica.DurableLSN >= lsn && mayHaveNewerSnapshot
}
