package durability

import (
	"slices"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// maxStartSpread is the largest difference between the uptimes of nodes that count as started
// together.
const maxStartSpread = 5 * time.Second

// ShowsRepositoryInUse reports whether existing snapshots or trims prove that the workers really
// use the snapshot destination in their settings. The setting alone is no proof. Measured with
// Restate 1.7.12 and 1.8.1: the SQL table "config" shows an edited file within seconds, but a
// server opens its repository only when it starts.
func (m *Model) ShowsRepositoryInUse() bool {
	partitions := m.Partitions()
	wasTrimmedToSnapshot := func(p *Partition) bool { return p.Trimmed != nil && m.Mode != ReplicaSetOnly }
	hasSnapshot := func(p *Partition) bool { return p.SnapshotLSN > 0 || wasTrimmedToSnapshot(p) }
	if !slices.ContainsFunc(partitions, hasSnapshot) ||
		slices.ContainsFunc(partitions, (*Partition).HasUnlistedSnapshot) {
		return false
	}
	isUser := m.repositoryUsers()
	unproven := lists.Filter(m.Workers, func(id cluster.NodeID) bool { return !isUser[id] })
	if len(unproven) == 0 || lists.All(partitions, wasTrimmedToSnapshot) {
		return true
	}
	// Only leaders report snapshots, so a worker that leads nothing cannot prove that it uses the
	// repository. It may still need its restart if it has been running for longer than all workers
	// that report a snapshot.
	var longestUse time.Duration
	for id := range isUser {
		longestUse = max(longestUse, m.capture.Observations.Uptime(id))
	}
	mayHaveStartedEarlier := func(id cluster.NodeID) bool {
		uptime := m.capture.Observations.Uptime(id)
		return uptime == 0 || uptime > longestUse+maxStartSpread
	}
	return lists.All(partitions, hasSnapshot) && !slices.ContainsFunc(unproven, mayHaveStartedEarlier)
}

// repositoryUsers returns the set of nodes that are known to use the snapshot repository, because
// one of their replicas reports an archived LSN.
func (m *Model) repositoryUsers() map[cluster.NodeID]bool {
	users := make(map[cluster.NodeID]bool)
	for _, partition := range m.Partitions() {
		for i := range partition.processors {
			if replica := &partition.processors[i]; replica.ArchivedLSN > 0 {
				users[replica.Node.ID] = true
			}
		}
	}
	return users
}

// HasUnlistedSnapshot reports whether a replica reports a snapshot that the captured listing of the
// repository lacks, because the listing has only an older snapshot of the partition, or none. The
// capture script lists the repository last, so the snapshot cannot simply be newer than the
// listing. Either the script has listed another location, or the snapshot is not at the destination
// that the workers report.
func (p *Partition) HasUnlistedSnapshot() bool {
	archived := p.model.capture.Live.LatestArchived(p.ID)
	if latest := p.model.capture.Repository.Get(p.ID); latest != nil {
		return archived != nil && archived.ArchivedLSN > latest.MinAppliedLSN
	}
	return archived != nil && p.isAbsentFromRepository()
}

// MayHaveLostSnapshot reports whether the newest snapshot of the partition is defective, or its log
// was trimmed although no usable snapshot is known to cover the trimmed records. A trim that needs
// no snapshot does not count (see TrimmedByDesign).
func (p *Partition) MayHaveLostSnapshot() bool {
	isUncovered := p.Trimmed != nil && p.Trimmed.Covered != Yes && !p.TrimmedByDesign
	return isUncovered || p.hasDefectiveSnapshot()
}
