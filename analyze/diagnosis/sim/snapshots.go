package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// canStartReplicaIn reports whether a replica of partition can start in component c, on a worker
// without a partition store: the records that it needs exist, and the snapshot repository and the
// log servers can supply them.
func (s *Scenario) canStartReplicaIn(c *component, partition *snapshots.Partition) Tristate {
	start := s.evidence.Durability.Partition(partition.ID).StartOn(NoNode)
	possible := start.Possible
	if start.NeedsSnapshot {
		possible = min(possible, s.decide(ruleReplicaNeedsRepository, s.evidence.snapshotsReadable(partition.ID)))
	}
	// Once a member has lost its copies, an f-majority of the others need not have every record.
	for _, placement := range sealedPlacementsAfter(s.evidence.logState(partition.Log), start.ReplayAfter) {
		if placement.MemberCounts.Lost > 0 {
			possible = min(possible, s.decide(ruleReplicaNeedsLastCopy, Unknown))
			break
		}
	}
	return min(possible, s.logReadableIn(c, partition, start.ReplayAfter))
}

// snapshotsReadable reports whether the snapshot repository can supply snapshots of a partition. An
// overdue snapshot counts as evidence that the repository is unresponsive.
func (e *ClusterEvidence) snapshotsReadable(id cluster.PartitionID) Tristate {
	leader := e.LeaderStatus(id)
	if late, _ := e.OverdueSnapshot(id); late != nil {
		return No
	}
	// other nodes may have access
	if e.Capture.LoggedError((*serverlog.Message).IsRepositoryError) != nil {
		return Unknown
	}
	if e.Capture.Repository.Get(id) != nil {
		return Yes
	}
	hasArchived := leader != nil && leader.ArchivedLSN > 0
	if hasArchived && e.Capture.Live.MinUintSetting(evidence.SettingSnapshotIntervalRecords) > 0 {
		return Yes
	}
	return Unknown
}

// snapshotGracePeriod is how long a newly started node may take to create the snapshots that became
// due while it was down.
const snapshotGracePeriod = 2 * time.Minute

// maxRecordsPastInterval is how many records a partition may apply before Restate begins a snapshot
// that is due. On healthy clusters of Restate 1.8.1 with an interval of 60 records, snapshots were
// up to 500 records apart.
const maxRecordsPastInterval = 1000

// The snapshot settings are capped at these values, so that their product cannot overflow.
const (
	maxRecordInterval    = 1 << 32
	maxRetainedSnapshots = 1 << 20
)

// OverdueSnapshot returns the status of the partition's leader if Restate should have created a
// newer snapshot by now, with the number of records that no snapshot covers. It returns nil and 0
// if snapshots are up to date or the capture is inconclusive.
func (e *ClusterEvidence) OverdueSnapshot(
	id cluster.PartitionID,
) (leader *evidence.ProcessorStatus, records cluster.LSN) {
	leader = e.LeaderStatus(id)
	live := e.Capture.Live
	recordInterval := cluster.LSN(min(live.MinUintSetting(evidence.SettingSnapshotIntervalRecords), maxRecordInterval))
	timeInterval, readable := live.MaxDurationSetting(evidence.SettingSnapshotIntervalTime)
	isScheduled := recordInterval != 0 || timeInterval != 0
	if leader == nil || !isScheduled || !readable {
		return nil, 0
	}
	if isWithin(e.Capture.Observations.Uptime(leader.Node.ID), snapshotGracePeriod) {
		return nil, 0
	}
	reached := leader.DurableLSN
	if timeInterval > 0 { // both intervals must elapse
		if !e.isSnapshotLongDue(id, timeInterval) {
			return nil, 0
		}
		reached = leader.LastAppliedLSN
	}
	covered, maxLag := e.snapshotCoverage(leader, recordInterval)
	if covered == cluster.InvalidLSN || reached <= covered+maxLag {
		return nil, 0
	}
	return leader, reached - covered
}

// isSnapshotLongDue reports whether the latest snapshot of partition id is known to be several
// times as old as interval. Only the repository has the creation time of a snapshot.
func (e *ClusterEvidence) isSnapshotLongDue(id cluster.PartitionID, interval time.Duration) bool {
	latest := e.Capture.Repository.Get(id)
	isDated := latest != nil && !latest.CreatedAt.IsZero()
	return isDated && e.Capture.Live.Time.Sub(latest.CreatedAt) >= 3*interval+time.Minute
}

// snapshotCoverage returns the highest LSN that a snapshot of leader's partition is known to cover,
// and how far a healthy partition may be past it if a snapshot is due every interval records.
func (e *ClusterEvidence) snapshotCoverage(
	leader *evidence.ProcessorStatus, interval cluster.LSN,
) (covered, maxLag cluster.LSN) {
	if latest := e.Capture.Repository.Get(leader.Partition); latest != nil {
		covered = max(leader.ArchivedLSN, latest.MinAppliedLSN)
		maxLag = 2 * interval
	} else {
		// The archived LSN is that of the oldest retained snapshot, while the leader's durable LSN
		// belongs to a newer one. The allowed lag therefore grows with the number of retained
		// snapshots.
		retained := min(max(e.Capture.Live.MinUintSetting(evidence.SettingSnapshotsRetained), 1), maxRetainedSnapshots)
		covered = leader.ArchivedLSN
		maxLag = interval * cluster.LSN(retained+1)
	}
	if leader.MayBeUploadingSnapshot() {
		maxLag += maxRecordsPastInterval
	}
	const maxIdleRecords = 10 // records that even an idle partition may accumulate
	return covered, max(maxLag, maxIdleRecords)
}

// LeaderStatus returns the processor status that the leader of a partition reported, or nil if no
// leader reported one.
func (e *ClusterEvidence) LeaderStatus(id cluster.PartitionID) *evidence.ProcessorStatus {
	state := e.PartitionState(id)
	processors := e.Capture.Live.ProcessorsOf(id)
	for i := range processors {
		if processors[i].Node.ID == state.Leader {
			return &processors[i]
		}
	}
	return nil
}

// sealedPlacementsAfter returns the placements of the sealed segments of log that hold records
// after the LSN applied.
func sealedPlacementsAfter(log *logState, applied cluster.LSN) (placements []*snapshots.Placement) {
	if len(log.Segments) < 2 {
		return nil
	}
	for i := range log.Segments[:len(log.Segments)-1] {
		segment, end := &log.Segments[i], log.Segments[i+1].BaseLSN
		hasLaterRecords := segment.BaseLSN < end && applied < end-1
		if segment.Placement != nil && hasLaterRecords && !slices.Contains(placements, segment.Placement) {
			placements = append(placements, segment.Placement)
		}
	}
	return placements
}
