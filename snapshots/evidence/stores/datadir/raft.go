package datadir

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/stores"
)

// readMetadataServers replays the databases of the metadata servers and combines them into one
// store. recordCounts is the number of log records that each node has ever stored, by node
// directory.
func readMetadataServers(dirs []dbDir, recordCounts map[string]uint64) *stores.Store {
	slices.SortFunc(dirs, func(a, b dbDir) int { return cmp.Compare(a.name, b.name) })
	replicas := lists.Map(dirs, readReplica)
	raft := &stores.RaftState{SourceMember: chooseSourceReplica(replicas, recordCounts)}
	source := replicas[raft.SourceMember]
	store := &stores.Store{
		Kind:            stores.MetadataServer,
		Name:            source.Directory,
		Format:          dirs[raft.SourceMember].describeFormat(),
		Raft:            raft,
		SupersededCount: source.store.SupersededCount,
		History:         source.store.History,
		Deleted:         source.store.Deleted,
	}
	for _, member := range replicas {
		raft.Members = append(raft.Members, member.Member)
		store.ReadErrors = append(store.ReadErrors, member.store.ReadErrors...)
		store.Size += member.Size
	}
	for _, key := range slices.Sorted(maps.Keys(source.values)) {
		store.Values = append(store.Values, source.values[key])
	}
	sameCluster := slices.DeleteFunc(slices.Clone(replicas), source.isFromOtherCluster)
	computeCommitIndex(raft, source, sameCluster)
	raft.Conflicts = findConflicts(source, replicas)
	return store
}

// findConflicts returns a conflict for each of replicas that diverges from source.
func findConflicts(source *replica, replicas []*replica) (conflicts []stores.Conflict) {
	for i, other := range replicas {
		if other == source {
			continue
		}
		if source.isFromOtherCluster(other) {
			conflicts = append(conflicts, stores.Conflict{Member: i, OtherCluster: true})
		} else if conflict, differ := findConflict(source, other); differ {
			conflict.Member = i
			conflicts = append(conflicts, conflict)
		}
	}
	return conflicts
}

// chooseSourceReplica returns the index of the replica whose values to use. If the replicas belong
// to several clusters, it prefers a cluster with a schema registry, then the one with the most log
// records, then the one with the most servers. This order ranks an empty cluster that was
// provisioned under the same name last, however many servers it has. Within a cluster, the most
// up-to-date log wins.
func chooseSourceReplica(replicas []*replica, recordCounts map[string]uint64) (source int) {
	for i, member := range replicas {
		candidate := scoreCluster(member, replicas, recordCounts)
		best := scoreCluster(replicas[source], replicas, recordCounts)
		order := cmp.Or(
			cmp.Compare(min(candidate.registryBytes, 1), min(best.registryBytes, 1)), // only its presence counts
			cmp.Compare(candidate.records, best.records),
			cmp.Compare(candidate.servers, best.servers),
			member.LastEntry.Compare(replicas[source].LastEntry),
		)
		if order > 0 {
			source = i
		}
	}
	return source
}

// A clusterScore measures a cluster: the most log records and the largest schema registry of any of
// its nodes, and the number of its metadata servers.
type clusterScore struct{ records, registryBytes, servers uint64 }

// scoreCluster returns the score of the cluster to which member, one of replicas, belongs.
func scoreCluster(member *replica, replicas []*replica, recordCounts map[string]uint64) (score clusterScore) {
	// an empty replica has joined no cluster, and would match all of them
	if len(member.values) == 0 {
		return score
	}
	for _, other := range replicas {
		if !member.isFromOtherCluster(other) {
			score.records = max(score.records, recordCounts[path.Dir(other.Directory)])
			score.registryBytes = max(score.registryBytes, uint64(len(other.values["schema_registry"].Payload)))
			score.servers++
		}
	}
	return score
}

// isFromOtherCluster reports whether r and other belong to different clusters. It compares
// fingerprints, or cluster names if either fingerprint is missing.
func (r *replica) isFromOtherCluster(other *replica) bool {
	if r.Fingerprint != 0 && other.Fingerprint != 0 {
		return r.Fingerprint != other.Fingerprint
	}
	return r.ClusterName != "" && other.ClusterName != "" && r.ClusterName != other.ClusterName
}

// computeCommitIndex sets raft.CommitIndex and raft.CommitIndexExact for the log of source.
// replicas are the members of the same cluster, including source.
func computeCommitIndex(raft *stores.RaftState, source *replica, replicas []*replica) {
	for _, member := range replicas {
		// An entry that any member knows to be committed is in the source's log, unless the logs
		// conflict.
		raft.CommitIndex = max(raft.CommitIndex, member.Snapshot.Index, min(member.CommitIndex, member.LastEntry.Index))
	}
	voters := source.Voters
	majority := cluster.Majority(len(voters))
	known := voterReplicas(replicas, voters)
	raft.CommitIndex = min(raft.CommitIndex, source.LastEntry.Index)
	raft.CommitIndexExact = len(voters) > 0
	for index := source.LastEntry.Index; index > raft.CommitIndex && len(voters) > 0; index-- {
		replicated := 0
		for _, member := range known {
			if member.hasEntry(source, index) {
				replicated++
			}
		}
		switch {
		case replicated >= majority: // all earlier entries are then committed too
			raft.CommitIndex = index
			return
		case replicated+len(voters)-len(known) >= majority:
			raft.CommitIndexExact = false // the voters that were not read could complete a majority
		}
	}
}

// voterReplicas returns the most up-to-date replica of each voter. Replicas without a node id are
// assumed to be voters, up to the number of voters.
func voterReplicas(replicas []*replica, voters []uint64) []*replica {
	byNode := make(map[uint64]*replica)
	var anonymous []*replica
	for _, member := range replicas {
		id := uint64(member.NodeID)
		isNewest := byNode[id] == nil || member.LastEntry.Compare(byNode[id].LastEntry) > 0
		if id == 0 {
			anonymous = append(anonymous, member)
		} else if isNewest && slices.Contains(voters, id) {
			byNode[id] = member
		}
	}
	known := append(slices.Collect(maps.Values(byNode)), anonymous...)
	return known[:min(len(known), len(voters))]
}

// hasEntry reports whether the Raft log of r contains the same entry as that of source at the given
// index. It is also true if the Raft snapshot of r covers that index.
func (r *replica) hasEntry(source *replica, index uint64) bool {
	if r == source || index <= r.Snapshot.Index {
		return true
	}
	mine, ok := r.digestAt(index)
	theirs, known := source.digestAt(index)
	return ok && known && mine.term == theirs.term && mine.entryHash == theirs.entryHash
}

// findConflict returns the first log index at which other differs from source in its entry or
// resulting state. differ is false if the logs match wherever they overlap.
func findConflict(source, other *replica) (conflict stores.Conflict, differ bool) {
	from := max(source.Snapshot.Index, other.Snapshot.Index)
	for index := from; index <= min(source.LastEntry.Index, other.LastEntry.Index); index++ {
		mine, ok := source.digestAt(index)
		theirs, known := other.digestAt(index)
		if !ok || !known {
			continue
		}
		sameContent := mine.entryHash == theirs.entryHash || mine.compacted || theirs.compacted
		if mine.term == theirs.term && sameContent && mine.stateHash == theirs.stateHash {
			continue
		}
		bothCommitted := index <= max(source.Snapshot.Index, source.CommitIndex) &&
			index <= max(other.Snapshot.Index, other.CommitIndex)
		return stores.Conflict{
			Index: index, Terms: [2]uint64{mine.term, theirs.term},
			// In Raft, a term has one leader, which proposes one entry per index, and equal entries
			// produce equal state on every member.
			SafetyViolation: mine.term == theirs.term || bothCommitted,
		}, true
	}
	return stores.Conflict{}, false
}
