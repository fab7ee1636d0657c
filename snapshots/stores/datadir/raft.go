package datadir

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/stores"
)

// metadataServers combines the directories of one cluster's metadata servers. Written says how many records the nodes ever got, by their directories.
func metadataServers(dirs []directory, written map[string]uint64) *stores.Store {
	slices.SortFunc(dirs, func(a, b directory) int { return cmp.Compare(a.name, b.name) })
	replicas := make([]*replica, len(dirs))
	for i, dir := range dirs {
		replicas[i] = readReplica(dir)
	}
	r := &stores.Raft{Used: choose(replicas, written)}
	used := replicas[r.Used]
	store := &stores.Store{
		Kind: stores.MetadataServer, Name: used.Directory, Format: dirs[r.Used].format(), Raft: r,
		Older: used.store.Older, History: used.store.History, Deleted: used.store.Deleted,
	}
	for _, m := range replicas {
		r.Members = append(r.Members, m.Member)
		store.Problems = append(store.Problems, m.store.Problems...)
		store.Size += m.Size
	}
	for _, key := range slices.Sorted(maps.Keys(used.current)) {
		store.Values = append(store.Values, used.current[key])
	}
	settle(r, used, slices.DeleteFunc(slices.Clone(replicas), used.foreign))
	for i, other := range replicas {
		switch c, differ := conflict(used, other); {
		case i == r.Used:
		case used.foreign(other):
			r.Conflicts = append(r.Conflicts, stores.Conflict{Member: i, Foreign: true})
		case differ:
			c.Member = i
			r.Conflicts = append(r.Conflicts, c)
		}
	}
	return store
}

// choose returns the most advanced one of the cluster that has most. An empty one that took its name has no services and few records, however many
// servers it has. If that tells nothing, most servers count.
func choose(replicas []*replica, written map[string]uint64) (used int) {
	type wealth struct{ records, services, servers uint64 }
	of := func(m *replica) (w wealth) {
		if len(m.current) == 0 { // it has joined no cluster, and so is foreign to none
			return w
		}
		for _, other := range replicas {
			if !m.foreign(other) {
				w.records = max(w.records, written[path.Dir(other.Directory)])
				w.services = max(w.services, uint64(len(other.current["schema_registry"].Payload)))
				w.servers++
			}
		}
		return w
	}
	for i, m := range replicas {
		one, most := of(m), of(replicas[used])
		if cmp.Or(cmp.Compare(min(one.services, 1), min(most.services, 1)), cmp.Compare(one.records, most.records), cmp.Compare(one.servers, most.servers), m.Last.Compare(replicas[used].Last)) > 0 {
			used = i
		}
	}
	return used
}

// foreign reports whether another replica is of another cluster. Fingerprints tell, or names where there is none.
func (m *replica) foreign(other *replica) bool {
	if m.Fingerprint != 0 && other.Fingerprint != 0 {
		return m.Fingerprint != other.Fingerprint
	}
	return m.Cluster != "" && other.Cluster != "" && m.Cluster != other.Cluster
}

// settle finds out what is agreed upon among the replicas of one cluster.
func settle(r *stores.Raft, used *replica, replicas []*replica) {
	for _, m := range replicas {
		// What a member knows to be agreed upon is in the used log, unless they contradict each other.
		r.Committed = max(r.Committed, m.Snapshot.Index, min(m.Commit, m.Last.Index))
	}
	voters := used.Voters
	majority := cluster.Majority(len(voters))
	known := voterReplicas(replicas, voters)
	r.Committed = min(r.Committed, used.Last.Index)
	r.Settled = len(voters) > 0
	for index := used.Last.Index; index > r.Committed && len(voters) > 0; index-- {
		have := 0
		for _, m := range known {
			if m.has(used, index) {
				have++
			}
		}
		switch {
		case have >= majority: // and so for everything before
			r.Committed = index
			return
		case have+len(voters)-len(known) >= majority:
			r.Settled = false // the others may have it
		}
	}
}

// voterReplicas returns one replica of each voter that has one: the most advanced.
func voterReplicas(replicas []*replica, voters []uint64) []*replica {
	byNode := make(map[uint64]*replica)
	var anonymous []*replica
	for _, m := range replicas {
		if id := uint64(m.NodeID); id == 0 {
			anonymous = append(anonymous, m)
		} else if slices.Contains(voters, id) && (byNode[id] == nil || m.Last.Compare(byNode[id].Last) > 0) {
			byNode[id] = m
		}
	}
	known := append(slices.Collect(maps.Values(byNode)), anonymous...)
	return known[:min(len(known), len(voters))]
}

// has reports whether a replica has an entry of another one's log.
func (m *replica) has(used *replica, index uint64) bool {
	if m == used || index <= m.Snapshot.Index {
		return true
	}
	mine, ok := m.at(index)
	theirs, known := used.at(index)
	return ok && known && mine.term == theirs.term && mine.entry == theirs.entry
}

// conflict finds the first place at which another member contradicts the used one.
func conflict(used, other *replica) (c stores.Conflict, differ bool) {
	from := max(used.Snapshot.Index, other.Snapshot.Index)
	for index := from; index <= min(used.Last.Index, other.Last.Index); index++ {
		mine, ok := used.at(index)
		theirs, known := other.at(index)
		if !ok || !known {
			continue
		}
		sameEntry := mine.term == theirs.term && (mine.entry == theirs.entry || mine.snapshot || theirs.snapshot)
		if sameEntry && mine.state == theirs.state {
			continue
		}
		return stores.Conflict{
			Index: index, Terms: [2]uint64{mine.term, theirs.term},
			// One term has one leader, who proposes one entry for a place; and entries make the same state everywhere.
			Agreed: mine.term == theirs.term || index <= max(used.Snapshot.Index, used.Commit) && index <= max(other.Snapshot.Index, other.Commit),
		}, true
	}
	return stores.Conflict{}, false
}
