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

// OverdueSnapshot returns the status of the partition's leader if Restate should have created a
// newer snapshot by now, with the number of records that no snapshot covers. It returns nil and 0
// if snapshots are up to date or the capture is inconclusive.
func (e *ClusterEvidence) OverdueSnapshot(
	id cluster.PartitionID,
) (leader *evidence.ProcessorStatus, records cluster.LSN) {
	leader = e.LeaderStatus(id)
	interval := cluster.LSN(min(e.Capture.Live.MinUintSetting(evidence.SettingSnapshotIntervalRecords), 1<<32))
	pause, readable := e.Capture.Live.MaxDurationSetting(evidence.SettingSnapshotIntervalTime)
	isScheduled := interval != 0 || pause != 0
	if leader == nil || !isScheduled || !readable {
		return nil, 0
	}
	if isWithin(e.Capture.Observations.Uptime(leader.Node.ID), snapshotGracePeriod) {
		return nil, 0
	}
	// The archived LSN is that of the oldest retained snapshot, while the leader's durable LSN
	// belongs to a newer one. The allowed lag therefore grows with the number of retained
	// snapshots.
	retained := cluster.LSN(min(max(e.Capture.Live.MinUintSetting(evidence.SettingSnapshotsRetained), 1), 1<<20))
	newest := leader.ArchivedLSN
	last := leader.DurableLSN
	maxLag := interval * (retained + 1)
	latest := e.Capture.Repository.Get(id)
	if latest != nil {
		newest = max(newest, latest.MinAppliedLSN)
		maxLag = 2 * interval
	}
	// Both the record interval and the time interval must elapse, and only the repository has the
	// creation time of a snapshot.
	if pause > 0 {
		isDated := latest != nil && !latest.CreatedAt.IsZero()
		if !isDated || e.Capture.Live.Time.Sub(latest.CreatedAt) < 3*pause+time.Minute {
			return nil, 0
		}
		last = leader.LastAppliedLSN
	}
	if leader.MayBeUploadingSnapshot() {
		maxLag += maxRecordsPastInterval
	}
	const maxIdleRecords = 10 // records that even an idle partition may accumulate
	if newest == cluster.InvalidLSN || last <= newest+max(maxLag, maxIdleRecords) {
		return nil, 0
	}
	return leader, last - newest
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
