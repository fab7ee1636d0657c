package datadir

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/stores"
)

// readMetadataServers replays the databases of the metadata servers and combines them into one
// store. recordCounts is the number of log records that each node has ever stored, by node
// directory.
func readMetadataServers(dirs []dbDir, recordCounts map[string]uint64) *stores.Store {
	slices.SortFunc(dirs, func(a, b dbDir) int { return cmp.Compare(a.name, b.name) })
	replicas := make([]*replica, len(dirs))
	for i, dir := range dirs {
		replicas[i] = readReplica(dir)
	}
	r := &stores.RaftState{SourceMember: chooseSourceReplica(replicas, recordCounts)}
	source := replicas[r.SourceMember]
	store := &stores.Store{
		Kind: stores.MetadataServer, Name: source.Directory, Format: dirs[r.SourceMember].describeFormat(), Raft: r,
		SupersededCount: source.store.SupersededCount, History: source.store.History, Deleted: source.store.Deleted,
	}
	for _, m := range replicas {
		r.Members = append(r.Members, m.Member)
		store.ReadErrors = append(store.ReadErrors, m.store.ReadErrors...)
		store.Size += m.Size
	}
	for _, key := range slices.Sorted(maps.Keys(source.values)) {
		store.Values = append(store.Values, source.values[key])
	}
	computeCommitIndex(r, source, slices.DeleteFunc(slices.Clone(replicas), source.isFromOtherCluster))
	for i, other := range replicas {
		switch c, differ := findConflict(source, other); {
		case i == r.SourceMember:
		case source.isFromOtherCluster(other):
			r.Conflicts = append(r.Conflicts, stores.Conflict{Member: i, OtherCluster: true})
		case differ:
			c.Member = i
			r.Conflicts = append(r.Conflicts, c)
		}
	}
	return store
}

// chooseSourceReplica returns the index of the replica whose values to use. If the replicas belong
// to several clusters, it prefers a cluster with a schema registry, then the one with the most log
// records, then the one with the most servers. This order ranks an empty cluster that was
// provisioned under the same name last, however many servers it has. Within a cluster, the most
// up-to-date log wins.
func chooseSourceReplica(replicas []*replica, recordCounts map[string]uint64) (source int) {
	type clusterScore struct{ records, services, servers uint64 }
	scoreOf := func(m *replica) (score clusterScore) {
		// an empty replica has joined no cluster, and would match all of them
		if len(m.values) == 0 {
			return score
		}
		for _, other := range replicas {
			if !m.isFromOtherCluster(other) {
				score.records = max(score.records, recordCounts[path.Dir(other.Directory)])
				score.services = max(score.services, uint64(len(other.values["schema_registry"].Payload)))
				score.servers++
			}
		}
		return score
	}
	for i, m := range replicas {
		candidate, best := scoreOf(m), scoreOf(replicas[source])
		if cmp.Or(cmp.Compare(min(candidate.services, 1), min(best.services, 1)),
			cmp.Compare(candidate.records, best.records), cmp.Compare(candidate.servers, best.servers),
			m.LastEntry.Compare(replicas[source].LastEntry)) > 0 {
			source = i
		}
	}
	return source
}

// isFromOtherCluster reports whether m and other belong to different clusters. It compares
// fingerprints, or cluster names if either fingerprint is missing.
func (m *replica) isFromOtherCluster(other *replica) bool {
	if m.Fingerprint != 0 && other.Fingerprint != 0 {
		return m.Fingerprint != other.Fingerprint
	}
	return m.ClusterName != "" && other.ClusterName != "" && m.ClusterName != other.ClusterName
}

// computeCommitIndex sets r.CommitIndex and r.CommitIndexExact for the log of source. replicas are
// the members of the same cluster, including source.
func computeCommitIndex(r *stores.RaftState, source *replica, replicas []*replica) {
	for _, m := range replicas {
		// An entry that any member knows to be committed is in the source's log, unless the logs
		// conflict.
		r.CommitIndex = max(r.CommitIndex, m.Snapshot.Index, min(m.CommitIndex, m.LastEntry.Index))
	}
	voters := source.Voters
	majority := cluster.Majority(len(voters))
	known := voterReplicas(replicas, voters)
	r.CommitIndex = min(r.CommitIndex, source.LastEntry.Index)
	r.CommitIndexExact = len(voters) > 0
	for index := source.LastEntry.Index; index > r.CommitIndex && len(voters) > 0; index-- {
		replicated := 0
		for _, m := range known {
			if m.hasEntry(source, index) {
				replicated++
			}
		}
		switch {
		case replicated >= majority: // all earlier entries are then committed too
			r.CommitIndex = index
			return
		case replicated+len(voters)-len(known) >= majority:
			r.CommitIndexExact = false // the voters that were not read could complete a majority
		}
	}
}

// voterReplicas returns the most up-to-date replica of each voter. Replicas without a node id are
// assumed to be voters, up to the number of voters.
func voterReplicas(replicas []*replica, voters []uint64) []*replica {
	byNode := make(map[uint64]*replica)
	var anonymous []*replica
	for _, m := range replicas {
		if id := uint64(m.NodeID); id == 0 {
			anonymous = append(anonymous, m)
		} else if slices.Contains(voters, id) && (byNode[id] == nil || m.LastEntry.Compare(byNode[id].LastEntry) > 0) {
			byNode[id] = m
		}
	}
	known := append(slices.Collect(maps.Values(byNode)), anonymous...)
	return known[:min(len(known), len(voters))]
}

// hasEntry reports whether m has the same entry at index as source, or a snapshot that includes
// index.
func (m *replica) hasEntry(source *replica, index uint64) bool {
	if m == source || index <= m.Snapshot.Index {
		return true
	}
	mine, ok := m.digestAt(index)
	theirs, known := source.digestAt(index)
	return ok && known && mine.term == theirs.term && mine.entryHash == theirs.entryHash
}

// findConflict returns the first log index at which other differs from source in its entry or
// resulting state. differ is false if the logs match wherever they overlap.
func findConflict(source, other *replica) (c stores.Conflict, differ bool) {
	from := max(source.Snapshot.Index, other.Snapshot.Index)
	for index := from; index <= min(source.LastEntry.Index, other.LastEntry.Index); index++ {
		mine, ok := source.digestAt(index)
		theirs, known := other.digestAt(index)
		if !ok || !known {
			continue
		}
		sameEntry := mine.term == theirs.term && (mine.entryHash == theirs.entryHash || mine.compacted || theirs.compacted)
		if sameEntry && mine.stateHash == theirs.stateHash {
			continue
		}
		return stores.Conflict{
			Index: index, Terms: [2]uint64{mine.term, theirs.term},
			// In Raft, a term has one leader, which proposes one entry per index, and equal entries
			// produce equal state on every member.
			SafetyViolation: mine.term == theirs.term ||
				index <= max(source.Snapshot.Index, source.CommitIndex) && index <= max(other.Snapshot.Index, other.CommitIndex),
		}, true
	}
	return stores.Conflict{}, false
}
