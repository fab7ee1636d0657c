package sim

import (
	"maps"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// canBootstrap reports whether a node without local data can start partition. Such a node replays
// the whole log if the log was never trimmed, and otherwise needs a readable snapshot that covers
// the trim point. The availability of log servers is not considered.
func (e *Evidence) canBootstrap(partition *snapshots.Partition) Tristate {
	if e.TrimPoint(partition.Log) == 0 {
		return Yes
	}
	return min(e.SnapshotCoversTrimPoint(partition), e.snapshotsReadable(partition.ID))
}

// snapshotsReadable reports whether the snapshot repository can supply snapshots of a partition. An
// overdue snapshot counts as evidence that the repository is unresponsive.
func (e *Evidence) snapshotsReadable(id cluster.PartitionID) Tristate {
	leader := e.LeaderStatus(id)
	if late, _ := e.OverdueSnapshot(id); late != nil {
		return No
	}
	if e.Snapshot.Repository.Get(id) != nil ||
		leader != nil && e.Snapshot.Live.MinUintSetting(snapshots.SettingSnapshotIntervalRecords) > 0 && leader.ArchivedLSN > 0 {
		return Yes
	}
	return Unknown
}

// snapshotGracePeriod is how long a newly started node may take to create the snapshots that became
// due while it was down.
const snapshotGracePeriod = 2 * time.Minute

// OverdueSnapshot returns the status of the partition's leader if Restate should have created a
// newer snapshot by now, with the number of records that no snapshot covers. It returns nil and 0
// if snapshots are up to date or the capture is inconclusive.
func (e *Evidence) OverdueSnapshot(id cluster.PartitionID) (leader *snapshots.ProcessorStatus, records cluster.LSN) {
	leader = e.LeaderStatus(id)
	interval := cluster.LSN(min(e.Snapshot.Live.MinUintSetting(snapshots.SettingSnapshotIntervalRecords), 1<<32))
	pause, readable := e.Snapshot.Live.MaxDurationSetting(snapshots.SettingSnapshotIntervalTime)
	if leader == nil || interval == 0 && pause == 0 || !readable {
		return nil, 0
	}
	if uptime := e.Snapshot.Observations.Uptime(leader.Node.ID); uptime > 0 && uptime < snapshotGracePeriod {
		return nil, 0
	}
	// The archived LSN is that of the oldest retained snapshot, while the leader's durable LSN
	// belongs to a newer one. The allowed lag therefore grows with the number of retained
	// snapshots.
	retained := cluster.LSN(min(max(e.Snapshot.Live.MinUintSetting(snapshots.SettingSnapshotsRetained), 1), 1<<20))
	newest := leader.ArchivedLSN
	last := leader.DurableLSN
	maxLag := interval * (retained + 1)
	latest := e.Snapshot.Repository.Get(id)
	if latest != nil {
		newest, maxLag = max(newest, latest.MinAppliedLSN), 2*interval
	}
	// Both the record interval and the time interval must elapse, and only the repository has the
	// creation time of a snapshot.
	if pause > 0 {
		if latest == nil || latest.CreatedAt.IsZero() || e.Snapshot.Live.Time.Sub(latest.CreatedAt) < 3*pause+time.Minute {
			return nil, 0
		}
		last = leader.LastAppliedLSN
	}
	const maxIdleRecords = 10 // records that even an idle partition may accumulate
	if newest == cluster.InvalidLSN || last <= newest+max(maxLag, maxIdleRecords) {
		return nil, 0
	}
	return leader, last - newest
}

// LeaderStatus returns the processor status that the leader of a partition reported, or nil if no
// leader reported one.
func (e *Evidence) LeaderStatus(id cluster.PartitionID) *snapshots.ProcessorStatus {
	state, processors := e.PartitionState(id), e.Snapshot.Live.ProcessorsOf(id)
	for i := range processors {
		if processors[i].Node.ID == state.Leader {
			return &processors[i]
		}
	}
	return nil
}

// retainsOnlyLatestSnapshot reports whether all nodes are configured to retain one snapshot per
// partition, in which case the archived LSN is that of the latest snapshot.
func (e *Evidence) retainsOnlyLatestSnapshot() bool {
	settings := e.Snapshot.Live.SettingsOf(snapshots.SettingSnapshotsRetained)
	return len(settings) > 0 && !slices.ContainsFunc(settings, func(s *snapshots.Setting) bool { return s.Value != "1" })
}

// SnapshotCoversTrimPoint reports whether the latest snapshot of partition contains all records
// that were trimmed from its log. Without a capture of the repository, the LSN of the latest
// snapshot is bounded by the leader's archived LSN (the oldest retained snapshot) and its durable
// LSN; the result is Unknown if the trim point lies between the two.
func (e *Evidence) SnapshotCoversTrimPoint(partition *snapshots.Partition) Tristate {
	trimmed := e.TrimPoint(partition.Log)
	if latest := e.Snapshot.Repository.Get(partition.ID); trimmed == 0 || latest != nil {
		return tristateOf(trimmed == 0 || latest.MinAppliedLSN >= trimmed && e.Snapshot.SnapshotDefect(latest) == "")
	}
	if e.Snapshot.IsFullyCaptured(documents.SnapshotRepository) && !e.Snapshot.Repository.HasPartition(partition.ID) {
		return No
	}
	switch leader := e.LeaderStatus(partition.ID); {
	case leader == nil || leader.ArchivedLSN == cluster.InvalidLSN:
		return Unknown
	case leader.ArchivedLSN >= trimmed:
		return Yes
	// a node that is down may have created a newer snapshot
	case slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.Running != Yes }):
	case leader.DurableLSN < trimmed || e.retainsOnlyLatestSnapshot():
		return No
	}
	return Unknown
}

// unarchivedPlacements returns the placements of the sealed segments that hold records not covered
// by any snapshot of the partition. A new replica has to read these segments.
func (e *Evidence) unarchivedPlacements(id cluster.PartitionID, log *logState) (placements []*snapshots.Placement) {
	if len(log.Segments) < 2 {
		return nil
	}
	archived := log.trimPoint
	if latest := e.Snapshot.Repository.Get(id); latest != nil {
		archived = max(archived, latest.MinAppliedLSN)
	}
	for _, processor := range e.Snapshot.Live.ProcessorsOf(id) {
		archived = max(archived, processor.ArchivedLSN)
	}
	for i := range log.Segments[:len(log.Segments)-1] {
		segment, end := &log.Segments[i], log.Segments[i+1].BaseLSN
		if segment.Placement != nil && segment.BaseLSN < end && archived+1 < end && !slices.Contains(placements, segment.Placement) {
			placements = append(placements, segment.Placement)
		}
	}
	return placements
}

// SourceLogServers returns, in ascending order, the log servers in the nodesets of the partition's
// log. A partition that has lost all replicas replays its records from them.
func (e *Evidence) SourceLogServers(partition *snapshots.Partition) []cluster.NodeID {
	nodes := make(map[cluster.NodeID]bool)
	for i := range e.logState(partition.Log).Segments {
		if placement := e.logState(partition.Log).Segments[i].Placement; e.quorumOf(placement) != nil {
			for _, id := range placement.Nodeset {
				nodes[id] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(nodes))
}
