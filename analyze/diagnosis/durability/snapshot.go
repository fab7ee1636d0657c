package durability

import (
	"slices"
	"time"

	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// readSnapshot sets SnapshotLSN and SnapshotAheadOfLog. It requires Tail.
func (p *Partition) readSnapshot() {
	capture := p.model.capture
	latest := capture.Repository.Get(p.ID)
	archived := capture.Live.LatestArchived(p.ID)
	takenBeforeTail := slices.ContainsFunc(p.processors, p.isArchivedBeyondLog)
	switch {
	case latest != nil && integrity.FindSnapshotDefect(capture, latest) == "":
		p.SnapshotLSN = latest.MinAppliedLSN
		// The repository may have been captured later than the tables.
		hasTimestamps := capture.Live != nil && !latest.CreatedAt.IsZero()
		if hasTimestamps && capture.Live.Time.Sub(latest.CreatedAt) > maxClockDifference {
			takenBeforeTail = true
		}
	case latest == nil && archived != nil && !p.isAbsentFromRepository():
		p.SnapshotLSN = archived.ArchivedLSN
	}
	p.SnapshotAheadOfLog = p.SnapshotLSN > p.Tail && takenBeforeTail && p.isTailCurrent()
}

// In the seconds by which a status can be outdated, a log is assumed to at most double its length,
// within these bounds in records. A log that was idle for minIdleTime is assumed not to grow.
const (
	minUnseenRecords = 100
	maxUnseenRecords = 50_000
	minIdleTime      = 10 * time.Second
)

// isArchivedBeyondLog reports whether a replica knows of a snapshot beyond Tail that cannot simply
// be newer than the statuses from which Tail comes.
func (p *Partition) isArchivedBeyondLog(replica evidence.ProcessorStatus) bool {
	if replica.ArchivedLSN <= p.Tail {
		return false
	}
	isIdle := replica.IdleDuration >= minIdleTime && replica.LastAppliedLSN == p.Tail &&
		replica.SampledLSN == cluster.InvalidLSN
	maxGrowth := min(max(p.Tail, minUnseenRecords), maxUnseenRecords)
	return replica.EarlierArchivedLSN > p.Tail || isIdle || replica.ArchivedLSN-p.Tail > maxGrowth
}

// maxClockDifference is the margin for comparing timestamps that different nodes produced.
const maxClockDifference = time.Minute

// isTailCurrent reports whether Tail is the actual end of the log, because the node that sequences
// the open segment reported an active leader with its applied LSN.
func (p *Partition) isTailCurrent() bool {
	tail := p.Log.Tail()
	return slices.ContainsFunc(p.processors, func(replica evidence.ProcessorStatus) bool {
		isActiveLeader := replica.EffectiveMode == cluster.Leader && replica.ReplayStatus == cluster.ReplayActive
		isSequencer := tail.Placement == nil || tail.Sequencer.ID == replica.Node.ID
		return isActiveLeader && isSequencer && replica.LastAppliedLSN >= tail.BaseLSN
	})
}

// isAbsentFromRepository reports whether the whole repository was captured and has no file of the
// partition.
func (p *Partition) isAbsentFromRepository() bool {
	capture := p.model.capture
	return capture.IsFullyCaptured(documents.SnapshotRepository) && !capture.Repository.HasPartition(p.ID)
}

// snapshotCoversForAll reports whether every worker that can be given a new replica can read a
// usable snapshot that includes lsn.
func (p *Partition) snapshotCoversForAll(lsn cluster.LSN) Tristate {
	switch p.model.Destinations {
	case NoDestination:
		return No
	case DifferentEndpoints, PartlyUnknownDestinations:
		if slices.ContainsFunc(p.processors, p.isStuckStarting) {
			return No // the replica would have started from a snapshot that it can read
		}
		return min(p.snapshotCovers(lsn), Unknown)
	case DifferentDestinations:
		return p.snapshotCoversInEachDestination(lsn)
	}
	return p.snapshotCovers(lsn)
}

// snapshotCoversInEachDestination is snapshotCoversForAll for workers with different destinations.
func (p *Partition) snapshotCoversInEachDestination(lsn cluster.LSN) Tristate {
	active := p.model.activeDestinations
	activeWithSnapshot := 0
	for destination := range p.destinationsWithSnapshot(lsn) {
		if active[destination] {
			activeWithSnapshot++
		}
	}
	onlyDrainingWorkersDiffer := len(active) == 1 && !active[unsetDestination]
	switch {
	case activeWithSnapshot == len(active):
		return p.snapshotCovers(lsn)
	case onlyDrainingWorkersDiffer:
		return min(p.snapshotCovers(lsn), Unknown)
	}
	return No
}

// isStuckStarting reports whether a replica is still starting although it has had enough time.
func (p *Partition) isStuckStarting(replica evidence.ProcessorStatus) bool {
	return replica.ReplayStatus == cluster.ReplayStarting && replica.BrokenReason == "" && !p.opening[replica.Node.ID]
}

// isOutdated reports whether the status of a replica is older than the last trim: an active replica
// cannot be behind the trim point. Admin nodes cache statuses for seconds, but not trim points.
func (p *Partition) isOutdated(replica *evidence.ProcessorStatus) bool {
	return replica.ReplayStatus == cluster.ReplayActive && replica.LastAppliedLSN < TrimPoint(p.Log)
}

// hasDefectiveSnapshot reports whether the captured repository shows that the newest snapshot is
// missing, damaged or from another cluster.
func (p *Partition) hasDefectiveSnapshot() bool {
	latest := p.model.capture.Repository.Get(p.ID)
	return latest != nil && integrity.FindSnapshotDefect(p.model.capture, latest) != ""
}

// snapshotCoversFor reports whether one worker can read a usable snapshot that includes lsn.
func (p *Partition) snapshotCoversFor(node cluster.NodeID, lsn cluster.LSN) Tristate {
	destination, reported := p.model.destinationOf[node]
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
func (p *Partition) destinationsWithSnapshot(lsn cluster.LSN) map[string]bool {
	destinations := make(map[string]bool)
	for i := range p.processors {
		replica := &p.processors[i]
		destination := p.model.destinationOf[replica.Node.ID]
		if destination != unsetDestination && replica.ArchivedLSN >= lsn {
			destinations[destination] = true
		}
	}
	return destinations
}

// anySnapshotMayCover reports whether a snapshot that includes lsn may exist, even if not all
// workers can read it.
func (p *Partition) anySnapshotMayCover(lsn cluster.LSN) bool {
	switch p.model.Destinations {
	case NoDestination:
		return p.SnapshotLSN >= lsn
	case DifferentDestinations, DifferentEndpoints, PartlyUnknownDestinations:
		return true
	}
	return p.SnapshotLSN >= lsn || p.snapshotCovers(lsn) != No
}

// snapshotCovers reports whether the newest snapshot is usable and includes lsn, regardless of
// which workers can read it.
func (p *Partition) snapshotCovers(lsn cluster.LSN) Tristate {
	switch {
	case p.SnapshotAheadOfLog:
		return No
	case p.SnapshotLSN >= lsn:
		return Yes
	case p.model.capture.Repository.Get(p.ID) != nil, p.isAbsentFromRepository(), p.noLeaderCreatedSnapshot(lsn):
		return No
	}
	return Unknown
}

// noLeaderCreatedSnapshot reports whether the replicas prove that no snapshot includes lsn. Such a
// snapshot would have been created by a node that led the partition when the log had reached lsn,
// or later. The chain names these nodes as its sequencers. If each of them still has a replica, and
// no replica can have created the snapshot, it does not exist.
func (p *Partition) noLeaderCreatedSnapshot(lsn cluster.LSN) bool {
	areSnapshotsUnobserved := p.SnapshotLSN == 0 && p.model.Destinations == UnknownDestinations
	if len(p.processors) == 0 || areSnapshotsUnobserved {
		return false
	}
	mayBeCreator := func(replica evidence.ProcessorStatus) bool { return p.mayHaveCreatedSnapshot(&replica, lsn) }
	if slices.ContainsFunc(p.processors, mayBeCreator) || p.hasUnreportedReplica() {
		return false
	}
	if len(p.model.Workers) == 1 && p.model.capture.EffectiveMetadata().Nodes.MaxID() == 1 {
		return true // the cluster never had another node
	}
	return p.allSequencersHaveReplicas(lsn)
}

// allSequencersHaveReplicas reports whether the chain names the sequencers of the record lsn and of
// all later records, and each of these nodes reported a replica.
func (p *Partition) allSequencersHaveReplicas(lsn cluster.LSN) bool {
	for _, segment := range slices.Backward(p.Log.Segments) {
		sequencerHasReplica := segment.Placement != nil && p.processorOn(segment.Sequencer.ID) != nil
		if segment.Kind != snapshots.SealMarker && !sequencerHasReplica {
			return false
		}
		if segment.BaseLSN <= lsn {
			return true
		}
	}
	return false // the segment that contained lsn has left the chain
}

// hasUnreportedReplica reports whether a live member of the replica set has no row. It may know of
// a snapshot.
func (p *Partition) hasUnreportedReplica() bool {
	epoch := p.model.capture.Epoch(p.ID)
	if epoch == nil || epoch.Current == nil {
		return false
	}
	return slices.ContainsFunc(epoch.Current.ReplicaSet, func(id cluster.NodeID) bool {
		node := p.model.capture.Live.Node(id)
		return node != nil && node.State == evidence.Alive && p.processorOn(id) == nil
	})
}

// mayHaveCreatedSnapshot reports whether a replica may have created or imported a snapshot that
// includes lsn, although its archived LSN is lower. Both advance the replica's durable LSN. A
// replica that is stuck in the state starting would have started from such a snapshot.
func (p *Partition) mayHaveCreatedSnapshot(replica *evidence.ProcessorStatus, lsn cluster.LSN) bool {
	if replica.BrokenReason != "" || p.opening[replica.Node.ID] || p.isOutdated(replica) {
		return true // the replica reports no current LSNs
	}
	// Without a sample, the status may be older than the end of the upload and the trim after it.
	mayBeUnreported := replica.SampledLSN == cluster.InvalidLSN && replica.MayBeUploadingSnapshot()
	mayHaveNewerSnapshot := replica.ArchivedLSN == 0 || !p.model.retainsOneSnapshot || mayBeUnreported
	return replica.DurableLSN >= lsn && mayHaveNewerSnapshot
}
