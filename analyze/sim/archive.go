package sim

import (
	"maps"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A node without data starts a partition from its newest snapshot and the rest of the log, or from the whole log where it was never trimmed.

// startable says whether a node without data can start a partition. It leaves out whether some log servers are missing.
func (e *Evidence) startable(partition *snapshots.Partition) Tristate {
	if e.TrimPoint(partition.Log) == 0 {
		return Yes
	}
	return min(e.SnapshotCoversTrimPoint(partition), e.repository(partition.ID))
}

// repository says whether the snapshots of a partition can be read. If it does not answer, they stand still.
func (e *Evidence) repository(id cluster.PartitionID) Tristate {
	leader := e.Leading(id)
	if late, _ := e.Overdue(id); late != nil {
		return No
	}
	if e.Snapshot.Repository.Get(id) != nil || leader != nil && e.Snapshot.Live.Number(snapshots.SnapshotInterval) > 0 && leader.ArchivedLSN > 0 {
		return Yes
	}
	return Unknown
}

// due is how long a node that has just started may need for the snapshots that became due while it was down.
const due = 2 * time.Minute

// Overdue returns the leader of a partition if Restate would have made a new snapshot by now, and how many records wait for one. It is nil where
// snapshots are made, and where nobody can tell.
func (e *Evidence) Overdue(id cluster.PartitionID) (leader *snapshots.ProcessorStatus, records cluster.LSN) {
	leader = e.Leading(id)
	interval := cluster.LSN(min(e.Snapshot.Live.Number(snapshots.SnapshotInterval), 1<<32))
	pause, readable := e.Snapshot.Live.Duration(snapshots.SnapshotPause)
	if leader == nil || interval == 0 && pause == 0 || !readable {
		return nil, 0
	}
	if uptime := e.Snapshot.Observations.Uptime(leader.Node.ID); uptime > 0 && uptime < due {
		return nil, 0
	}
	// Nodes know the oldest snapshot that is kept. What is on the disk of the leader was written for a newer one.
	kept := cluster.LSN(min(max(e.Snapshot.Live.Number(snapshots.SnapshotsRetained), 1), 1<<20))
	newest := leader.ArchivedLSN
	last := leader.Durable
	most := interval * (kept + 1)
	latest := e.Snapshot.Repository.Get(id)
	if latest != nil {
		newest, most = max(newest, latest.MinAppliedLSN), 2*interval
	}
	if pause > 0 { // both have to pass, and only the snapshot says when it was made
		if latest == nil || latest.CreatedAt.IsZero() || e.Snapshot.Live.At.Sub(latest.CreatedAt) < 3*pause+time.Minute {
			return nil, 0
		}
		last = leader.LastAppliedLSN
	}
	const few = 10 // records that an idle partition may have
	if newest == cluster.InvalidLSN || last <= newest+max(most, few) {
		return nil, 0
	}
	return leader, last - newest
}

// Leading is what the leader of a partition said; nil where there is none.
func (e *Evidence) Leading(id cluster.PartitionID) *snapshots.ProcessorStatus {
	at, said := e.Place(id), e.Snapshot.Live.ProcessorsOf(id)
	for i := range said {
		if said[i].Node.ID == at.Leader {
			return &said[i]
		}
	}
	return nil
}

// keepsOne reports whether all nodes keep only the newest snapshot of a partition. The oldest one is the newest then.
func (e *Evidence) keepsOne() bool {
	said := e.Snapshot.Live.SettingsOf(snapshots.SnapshotsRetained)
	return len(said) > 0 && !slices.ContainsFunc(said, func(s *snapshots.Setting) bool { return s.Value != "1" })
}

// SnapshotCoversTrimPoint says whether the newest snapshot of a partition holds all records that its log lost. The tables know the oldest snapshot that is kept,
// and its leader alone knows it. A newer one reaches to what is on the leader's disk at most.
func (e *Evidence) SnapshotCoversTrimPoint(partition *snapshots.Partition) Tristate {
	trimmed := e.TrimPoint(partition.Log)
	if latest := e.Snapshot.Repository.Get(partition.ID); trimmed == 0 || latest != nil {
		return answer(trimmed == 0 || latest.MinAppliedLSN >= trimmed && e.Snapshot.Flaw(latest) == "")
	}
	if e.Snapshot.Captured(documents.SnapshotRepository) && !e.Snapshot.Repository.Holds(partition.ID) {
		return No
	}
	switch leader := e.Leading(partition.ID); {
	case leader == nil || leader.ArchivedLSN == cluster.InvalidLSN:
		return Unknown
	case leader.ArchivedLSN >= trimmed:
		return Yes
	case slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.Runs != Yes }): // it may have made a newer one
	case leader.Durable < trimmed || e.keepsOne():
		return No
	}
	return Unknown
}

// unarchived are the placements of older segments with records that no snapshot of a partition has. A node without data has to read them.
func (e *Evidence) unarchived(id cluster.PartitionID, log *logFacts) (old []*snapshots.Placement) {
	if len(log.Segments) < 2 {
		return nil
	}
	archived := log.trimmed
	if latest := e.Snapshot.Repository.Get(id); latest != nil {
		archived = max(archived, latest.MinAppliedLSN)
	}
	for _, processor := range e.Snapshot.Live.ProcessorsOf(id) {
		archived = max(archived, processor.ArchivedLSN)
	}
	for i := range log.Segments[:len(log.Segments)-1] {
		segment, end := &log.Segments[i], log.Segments[i+1].BaseLSN
		if segment.Placement != nil && segment.BaseLSN < end && archived+1 < end && !slices.Contains(old, segment.Placement) {
			old = append(old, segment.Placement)
		}
	}
	return old
}

// Sources are the nodes that a partition reads its old records from, if it has lost all its replicas.
func (e *Evidence) Sources(partition *snapshots.Partition) []cluster.NodeID {
	nodes := make(map[cluster.NodeID]bool)
	for i := range e.log(partition.Log).Segments {
		if placement := e.log(partition.Log).Segments[i].Placement; e.quorum(placement) != nil {
			for _, id := range placement.Nodeset {
				nodes[id] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(nodes))
}
