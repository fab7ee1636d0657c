package sim

import (
	"maps"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// After are the same worlds after a repair.
func (ws Scenarios) After(repair *Repair) Scenarios {
	next := make(Scenarios, len(ws))
	for i, w := range ws {
		next[i] = w.after(repair)
	}
	return next
}

func (w *Scenario) after(repair *Repair) *Scenario {
	facts, next := *w.evidence, *w
	next.evidence = &facts
	next.runs = slices.Clone(w.runs)
	next.unmodified = w.unmodified && !repair.Majority && len(repair.Nodes)+len(repair.Logs)+len(repair.Unfrozen) == 0 // a replication moves no leader
	next.repair = *repair
	if len(repair.Nodes) > 0 {
		next.restoreNodes(repair.Nodes)
	}
	facts.waiting, facts.places = maps.Clone(w.evidence.waiting), maps.Clone(w.evidence.places)
	maps.DeleteFunc(facts.waiting, func(id cluster.LogID, _ bool) bool {
		placement := w.evidence.Tail(id).Placement
		return slices.Contains(repair.Logs, id) || placement != nil && slices.ContainsFunc(placement.Nodeset, func(id cluster.NodeID) bool { return slices.Contains(repair.Nodes, id) })
	})
	for i := range w.evidence.EffectivePartitions {
		partition := &w.evidence.EffectivePartitions[i]
		facts.places[partition.ID] = w.partitionAfterRepair(partition, repair)
	}
	next.split()
	return &next
}

// restoreNodes lets nodes run as they do when nothing is wrong with them.
func (w *Scenario) restoreNodes(ids []cluster.NodeID) {
	nodes, index := slices.Clone(w.evidence.NodeStates), maps.Clone(w.evidence.index)
	w.votes = slices.Clone(w.votes)
	var entries []*snapshots.Node
	for _, id := range ids {
		entry := snapshots.Node{ID: id, Roles: []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker}}
		if known := w.evidence.EffectiveNodes.Get(id); known != nil && !known.Removed && !known.Unreadable {
			entry = *known
		}
		entry.Storage, entry.Worker = cluster.StorageReadWrite, cluster.WorkerActive
		entries = append(entries, &entry)
		i, known := index[id]
		if !known {
			i = len(nodes)
			index[id] = i
			nodes = append(nodes, Node{})
			w.runs = append(w.runs, false)
			w.votes = append(w.votes, false)
		}
		votes := entry.IsMetadataMember() && entry.Has(cluster.RoleMetadataServer)
		nodes[i] = Node{Node: &entry, Runs: Yes, Stores: true, Votes: answer(votes)}
		w.runs[i] = true
		w.votes[i] = votes
	}
	back := func(i int) bool { return slices.Contains(ids, nodes[i].ID) }
	if w.reachable != nil {
		w.reachable = joined(w.reachable, len(nodes), back, true)
		w.evidence.links = joined(w.evidence.links, len(nodes), back, link{Yes, Yes})
		if w.gossipOnly != nil {
			w.gossipOnly = joined(w.gossipOnly, len(nodes), back, false)
		}
	}
	w.evidence.NodeStates, w.evidence.index = nodes, index
	w.evidence.EffectiveNodes, w.evidence.quorums = w.evidence.EffectiveNodes.With(entries...), make(map[*snapshots.Placement]*quorum)
}

// joined is a table of pairs in which the ways from and to some nodes are new.
func joined[T any](pairs [][]T, nodes int, renewed func(int) bool, way T) [][]T {
	table := make([][]T, nodes)
	for i := range table {
		table[i] = slices.Repeat([]T{way}, nodes)
		for j := range table {
			if !renewed(i) && !renewed(j) {
				table[i][j] = pairs[i][j]
			}
		}
	}
	return table
}

// partitionAfterRepair is where a partition runs after a repair, without what it waited for.
func (w *Scenario) partitionAfterRepair(partition *snapshots.Partition, repair *Repair) *PartitionState {
	at := *w.evidence.Place(partition.ID)
	if w.PartitionAvailable(partition.ID) != No { // behind a cut: who missed it did not see it
		at.Stalled, at.CannotStart = false, false
	}
	at.Stalled = at.Stalled && w.LogWritable(partition.Log) != No // else for its log
	leads := slices.ContainsFunc(w.sides, func(s component) bool { return s.has(w.evidence.at(at.Leader)) })
	if slices.Contains(repair.Unfrozen, partition.ID) {
		at.Stalled = at.Stalled && (leads || !at.Frozen)
		at.Frozen, at.PlacementFrozen = false, false
	}
	for _, id := range slices.Concat([]cluster.NodeID{at.Leader}, at.Replicas) {
		if slices.Contains(repair.Nodes, id) && (!leads || id == at.Leader) && w.evidence.Snapshot.ReadsSchema(w.evidence.release) {
			at.Leader, at.CannotStart = id, false // its copy was ready, or somebody would have missed it
			break
		}
	}
	return &at
}
