package sim

import (
	"maps"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// AfterRepair returns copies of the scenarios in which repair has been carried out.
func (ss Scenarios) AfterRepair(repair *lint.Repair) Scenarios {
	return lists.Map(ss, func(s *Scenario) *Scenario { return s.afterRepair(repair) })
}

func (s *Scenario) afterRepair(requested *lint.Repair) *Scenario {
	repair := new(*requested)
	repair.Nodes = slices.Concat(requested.Nodes, requested.Members)
	evidence := *s.evidence
	next := *s
	next.evidence = &evidence
	next.running = slices.Clone(s.running)
	// changing a replication setting moves no leader
	mayMoveLeaders := repair.MetadataQuorum || len(repair.Nodes)+len(repair.Logs)+len(repair.Unfrozen) > 0
	next.unmodified = s.unmodified && !mayMoveLeaders
	next.repair = *repair
	if len(repair.Nodes) > 0 {
		next.restoreNodes(repair.Nodes)
	}
	if len(repair.Voters) > 0 {
		next.voting = slices.Clone(next.voting)
		for i := range evidence.NodeStates {
			next.voting[i] = next.voting[i] || slices.Contains(repair.Voters, evidence.NodeStates[i].ID)
		}
	}
	if len(repair.Undrained) > 0 {
		evidence.undrain(repair.Undrained)
	}
	evidence.sequencerInBackoff = maps.Clone(s.evidence.sequencerInBackoff)
	evidence.partitionStates = s.evidence.partitionStates.Clone()
	maps.DeleteFunc(evidence.sequencerInBackoff, func(id cluster.LogID, _ bool) bool {
		placement := s.evidence.TailSegment(id).Placement
		regainsMember := placement != nil && lists.Overlap(placement.Nodeset, repair.Nodes)
		return regainsMember || slices.Contains(repair.Logs, id)
	})
	for i := range s.evidence.EffectivePartitions {
		partition := &s.evidence.EffectivePartitions[i]
		isAffected := s.mayEndOutage(requested, partition)
		evidence.partitionStates.Set(partition.ID, s.partitionAfterRepair(partition, repair, isAffected))
	}
	next.computeComponents()
	return &next
}

// restoreNodes makes the given nodes running, healthy and fully connected, and adds those that are
// not registered. It modifies s.evidence, which must be a private copy.
func (s *Scenario) restoreNodes(ids []cluster.NodeID) {
	nodes := slices.Clone(s.evidence.NodeStates)
	index := s.evidence.indexByID.Clone()
	s.voting = slices.Clone(s.voting)
	var entries []*snapshots.Node
	for _, id := range ids {
		entry := s.evidence.restoredEntry(id)
		if entry.LacksRole(cluster.RoleLogServer) {
			entry.Roles = append(slices.Clip(entry.Roles), cluster.RoleLogServer)
		}
		entries = append(entries, entry)
		i := index.Get(id) - 1
		if i < 0 {
			i = len(nodes)
			index.Set(id, i+1)
			nodes = append(nodes, Node{})
			s.running = append(s.running, false)
			s.voting = append(s.voting, false)
		}
		votes := entry.IsMetadataMember() && entry.HasRole(cluster.RoleMetadataServer)
		// Restoring a voter that was not known to run may make the store respond again: that voter may
		// have been the leader, or may be needed because another voter has stalled.
		s.metadataUnresponsive = s.metadataUnresponsive && (!votes || nodes[i].Running == Yes)
		nodes[i] = Node{Node: entry, Running: Yes, AcceptsRecords: true, Voting: tristateOf(votes)}
		s.running[i] = true
		s.voting[i] = votes
	}
	s.evidence.NodeStates = nodes
	s.evidence.indexByID = index
	s.restoreLinks(ids)
	s.evidence.replaceEntries(entries)
}

// undrain sets the storage state of the given nodes to read-write, and their worker state to
// active. It ignores nodes that are not registered. It modifies e, which must be a private copy.
func (e *ClusterEvidence) undrain(ids []cluster.NodeID) {
	e.NodeStates = slices.Clone(e.NodeStates)
	var entries []*snapshots.Node
	for _, id := range ids {
		if node := e.Node(id); node != nil {
			node.Node = e.restoredEntry(id)
			entries = append(entries, node.Node)
		}
	}
	e.replaceEntries(entries)
}

// replaceEntries adds the given entries to e.EffectiveNodes, replacing those with the same ids. It
// then resets the fields of e that are derived from the nodes configuration.
func (e *ClusterEvidence) replaceEntries(entries []*snapshots.Node) {
	e.EffectiveNodes = e.EffectiveNodes.WithNodes(entries...)
	e.quorums = make(map[*snapshots.Placement]*nodesetQuorum)
	e.selector = e.newNodesetSelector()
	e.roster = e.newRoster()
}

// restoredEntry returns the entry in the nodes configuration of node id once it is back in service.
func (e *ClusterEvidence) restoredEntry(id cluster.NodeID) *snapshots.Node {
	entry := snapshots.Node{ID: id, Roles: []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker}}
	// A tombstone has no location. The node is assumed to return in a failure domain of its own.
	entry.Location = cluster.Location{Region: id.String(), Zone: id.String()}
	if known := e.EffectiveNodes.Get(id); known != nil && !known.Removed && !known.Unreadable {
		entry = *known
	}
	entry.StorageState = cluster.StorageReadWrite
	entry.WorkerState = cluster.WorkerActive
	return &entry
}

// restoreLinks makes all links of the nodes ids work. Like restoreNodes, it modifies s.evidence.
func (s *Scenario) restoreLinks(ids []cluster.NodeID) {
	if s.reachable == nil {
		return
	}
	nodes := s.evidence.NodeStates
	isRestored := func(i int) bool { return slices.Contains(ids, nodes[i].ID) }
	s.reachable = resetLinks(s.reachable, len(nodes), isRestored, true)
	s.brokenLinks = findBrokenLinks(s.reachable)
	s.evidence.links = resetLinks(s.evidence.links, len(nodes), isRestored, link{Yes, Yes})
	s.evidence.connectivity = resetLinks(s.evidence.connectivity, len(nodes), isRestored, Yes)
	if s.gossipOnly != nil {
		s.gossipOnly = resetLinks(s.gossipOnly, len(nodes), isRestored, false)
	}
}

// resetLinks returns a copy of matrix, grown to the given number of nodes, in which the rows and
// columns of the nodes selected by isReset are set to value.
func resetLinks[T any](matrix [][]T, nodes int, isReset func(int) bool, value T) [][]T {
	table := make([][]T, nodes)
	for i := range table {
		table[i] = slices.Repeat([]T{value}, nodes)
		for j := range table {
			if !isReset(i) && !isReset(j) {
				table[i][j] = matrix[i][j]
			}
		}
	}
	return table
}

// mayEndOutage reports whether the repair changes something on which the partition depends. If so,
// the repair may end an observed outage of the partition even if the model does not know its cause.
//
// Restoring a node on which the partition does not depend can only end an outage that the model
// itself predicts, such as one for lack of a spare log server.
func (s *Scenario) mayEndOutage(repair *lint.Repair, partition *snapshots.Partition) bool {
	if repair.MetadataQuorum || slices.Contains(repair.Logs, partition.Log) ||
		slices.Contains(repair.Unfrozen, partition.ID) {
		return true
	}
	isRunning := s.evidence.IsKnownToRun
	// The repair of a node that is running can help any partition, because a faulty process still
	// relays requests, gossips and elects leaders.
	if slices.ContainsFunc(repair.Nodes, isRunning) {
		return true
	}
	isNeeded := func(id cluster.NodeID) bool {
		return s.mayStoreNextRecords(id, partition) || !isRunning(id) && s.mayTakePartInLeading(id, partition)
	}
	return slices.ContainsFunc(repair.Nodes, isNeeded) || slices.ContainsFunc(repair.Members, isNeeded)
}

// mayStoreNextRecords reports whether the partition may need the given node as a log server. That
// is the case if the node is in the newest nodeset of the partition's log, or if a replica is stuck
// at a segment for lack of this node. If the segments of the log are not known, it is the case for
// every registered log server.
func (s *Scenario) mayStoreNextRecords(id cluster.NodeID, partition *snapshots.Partition) bool {
	isAwaited := func(replica *StrandedReplica) bool { return slices.Contains(replica.Absent, id) }
	if slices.ContainsFunc(s.evidence.PartitionState(partition.ID).Stranded, isAwaited) {
		return true
	}
	segments := s.evidence.logState(partition.Log).Segments
	for i := range slices.Backward(segments) {
		if segment := &segments[i]; segment.Kind != snapshots.SealMarker {
			return segment.Placement != nil && slices.Contains(segment.Placement.Nodeset, id)
		}
	}
	node := s.evidence.Node(id)
	return node != nil && !node.LacksRole(cluster.RoleLogServer)
}

// mayTakePartInLeading reports whether the partition may need the given node in order to have a
// working leader. That is the case if the node is the partition's leader, the sequencer of its log,
// or one of its replicas. It is also the case for a metadata voter if the store may lack the quorum
// to elect another leader. If the replica set is not known, every registered worker counts as a
// replica.
func (s *Scenario) mayTakePartInLeading(id cluster.NodeID, partition *snapshots.Partition) bool {
	state, node := s.evidence.PartitionState(partition.ID), s.evidence.Node(id)
	elected, _ := s.evidence.lastElectedLeader(partition.ID)
	switch {
	case id == state.Leader, id == elected, slices.Contains(state.Replicas, id):
		return true
	case id == s.evidence.TailSegment(partition.Log).Sequencer.ID:
		return true
	case s.evidence.IsVoter(id) && s.HasMetadataQuorum() != Yes:
		return true
	}
	return !state.ReplicasKnown && node != nil && !node.LacksRole(cluster.RoleWorker)
}

// partitionAfterRepair returns the state that the partition has after the repair. It is a copy of
// the current state, without the stalls and start failures that the repair resolves. isAffected
// must be the result of mayEndOutage.
func (s *Scenario) partitionAfterRepair(
	partition *snapshots.Partition, repair *lint.Repair, isAffected bool,
) *PartitionState {
	state := *s.evidence.PartitionState(partition.ID)
	state.releaseStranded(repair.Nodes)
	repairsLog := slices.Contains(repair.Logs, partition.Log)
	unfreezes := slices.Contains(repair.Unfrozen, partition.ID)
	// Discard the observed availability if the repair may change it. That includes a repair that adds
	// nodes, if the model predicts the outage and so can also decide whether those nodes end it.
	addsNodes := len(repair.Nodes)+len(repair.Undrained) > 0
	if isAffected || addsNodes && s.inferAvailability(partition) == No {
		state.observed = verdict{}
	}
	// the failure was reported from the other side of a network partition
	if s.PartitionAvailable(partition.ID) != No {
		state.Stalled, state.CannotStart = false, false
	}
	// a stall caused by an unwritable log ends with the log's repair
	mayRegainTail := isAffected && s.MayLackTail(partition.Log)
	state.Stalled = state.Stalled && s.LogWritable(partition.Log) != No && !mayRegainTail
	// Measured with Restate 1.8.1: a replica stays in starting until the tail of its log can be
	// found.
	if state.CannotStart && repairsLog && s.evidence.IsSequencerGone(partition.Log) &&
		s.LogOutlook(partition.Log).Seal == No {
		state.CannotStart = false
		state.StartingReplicas = nil
		state.OverdueReplicas = nil
	}
	leader := s.evidence.nodeIndex(state.Leader)
	leaderRuns := slices.ContainsFunc(s.components, func(c component) bool { return c.contains(leader) })
	if unfreezes {
		stalledByFreeze := !leaderRuns && state.LeadershipFrozen
		state.Stalled = state.Stalled && !stalledByFreeze
		state.LeadershipFrozen, state.PlacementFrozen = false, false
	}
	candidates := []cluster.NodeID{state.Leader}
	if !leaderRuns {
		candidates = append(candidates, state.Replicas...)
	}
	s.electRestoredReplica(&state, candidates, repair.Nodes)
	return &state
}

// electRestoredReplica sets state.Leader to the first of the candidates that is in the list
// restored, if there is one. That node's replica is assumed to have been ready before the node
// failed. The function does nothing if the cluster's release cannot read the schema registry,
// because no replica can start then.
func (s *Scenario) electRestoredReplica(state *PartitionState, candidates, restored []cluster.NodeID) {
	i := slices.IndexFunc(candidates, func(id cluster.NodeID) bool { return slices.Contains(restored, id) })
	if i < 0 || !s.evidence.Capture.CanReadSchema(s.evidence.release) {
		return
	}
	state.Leader = candidates[i]
	state.CannotStart = false
	state.awaitsLeader = false
	state.leaderCatchingUp = false
}

// WithVoters returns copies of the scenarios in which the given nodes are additional voting members
// of the metadata store. It ignores nodes that are not registered.
func (ss Scenarios) WithVoters(ids ...cluster.NodeID) Scenarios {
	return lists.Map(ss, func(s *Scenario) *Scenario {
		evidence := *s.evidence
		next := *s
		next.evidence = &evidence
		next.voting = slices.Clone(s.voting)
		for _, id := range ids {
			if i := evidence.nodeIndex(id); i >= 0 {
				next.voting[i] = true
				evidence.voters.members = lists.SortedUnion(evidence.voters.members, []cluster.NodeID{id})
			}
		}
		return next.without() // recomputes the components
	})
}

// WithWideNodesets returns copies of the scenarios in which the open segment of each of the given
// logs has every read-write log server as a member. In a large cluster, Restate may select fewer
// servers, so the result is suitable only for simulating the failure of one node.
func (ss Scenarios) WithWideNodesets(logs ...cluster.LogID) Scenarios {
	return lists.Map(ss, func(s *Scenario) *Scenario {
		evidence := *s.evidence
		evidence.logs = s.evidence.logs.Clone()
		candidates := evidence.EffectiveNodes.Registered((*snapshots.Node).IsNodesetCandidate)
		servers := lists.Map(candidates, func(node *snapshots.Node) cluster.NodeID { return node.ID })
		for _, id := range logs {
			if state := evidence.logState(id); state.tail().Placement != nil {
				evidence.logs.Set(id, state.withMembers(servers))
			}
		}
		next := *s
		next.evidence = &evidence
		return next.without() // recomputes the components
	})
}

// withMembers returns a copy of l in which the given nodes are added to the nodeset of the open
// segment. That segment must be replicated.
func (l logState) withMembers(ids []cluster.NodeID) *logState {
	placement := *l.tail().Placement
	placement.Nodeset = lists.SortedUnion(placement.Nodeset, ids)
	chain := *l.Log
	chain.Segments = slices.Clone(chain.Segments)
	chain.Tail().Placement = &placement
	l.Log = &chain
	return &l
}
