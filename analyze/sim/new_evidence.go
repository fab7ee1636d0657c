package sim

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// NewEvidence infers the state of the nodes, links, logs and partitions from the capture s. If s
// has no nodes configuration, the evidence has no nodes.
func NewEvidence(s *evidence.Capture) *ClusterEvidence { return inferEvidence(s, inferences) }

// inferEvidence returns the evidence that the given inferences derive from the capture s.
func inferEvidence(s *evidence.Capture, steps []inference) *ClusterEvidence {
	effective := s.EffectiveMetadata()
	e := &ClusterEvidence{
		Capture: s, EffectiveNodes: effective.Nodes, release: s.Release(), logCount: effective.Logs.Len(),
		quorums: make(map[*snapshots.Placement]*nodesetQuorum), reportedProcessors: make(map[cluster.NodeID]bool),
		uncertainLinks: make(map[[2]int]linkDoubt), sequencerInBackoff: make(map[cluster.LogID]bool),
		reportedLoglets: make(map[cluster.NodeID]bool),
	}
	if e.EffectiveNodes == nil {
		e.EffectiveNodes = new(snapshots.NodesConfiguration)
	}
	for _, node := range e.EffectiveNodes.Registered(func(*snapshots.Node) bool { return true }) {
		e.indexByID.Set(node.ID, len(e.NodeStates)+1)
		e.NodeStates = append(e.NodeStates, Node{Node: node, Releases: s.ReleaseOf(node), Running: Yes})
	}
	e.findVoters()
	e.Durability = durability.New(s, func(id cluster.PartitionID, node cluster.NodeID) bool {
		late, known := IsReplicaStartOverdue(s, id, node)
		return !late || !known
	})
	for _, step := range steps {
		step.apply(e)
	}
	e.selector, e.roster = e.newNodesetSelector(), e.newRoster()
	if s.Live != nil {
		for i := range s.Live.Processors {
			e.reportedProcessors[s.Live.Processors[i].Node.ID] = true
		}
		for i := range s.Live.Loglets {
			e.reportedLoglets[s.Live.Loglets[i].Node.ID] = true
		}
	}
	for log := range effective.Logs.All() {
		e.logs.Set(log.ID, e.newLogState(log))
	}
	if effective.Partitions == nil {
		// The closure binds e, so the result is the same for the copies that a repair modifies.
		e.partitionOfBareLog = func(id cluster.LogID) *PartitionState {
			return e.newPartitionState(cluster.PartitionID(id), e.logState(id))
		}
		return e
	}
	for partition := range effective.Partitions.All() {
		e.EffectivePartitions = append(e.EffectivePartitions, *partition)
		log := e.logState(partition.Log)
		log.partitionID = partition.ID
		e.partitionStates.Set(partition.ID, e.newPartitionState(partition.ID, log))
	}
	e.applyProgress()
	e.doubtSealedSegments()
	return e
}

// findVoters decides which nodes count toward the metadata quorum. The list of the metadata servers
// is exact, and can include removed nodes. Without it, the state member proves a vote only together
// with the role: see snapshots.Node.IsMetadataMember.
func (e *ClusterEvidence) findVoters() {
	s := e.Capture
	listed := s.Observations.MetadataMembers()
	if len(listed) > 0 && !s.MetadataStore.IsExternal {
		e.metadataMembers = listed
		return
	}
	for _, node := range e.EffectiveNodes.Registered((*snapshots.Node).IsMetadataMember) {
		if node.HasRole(cluster.RoleMetadataServer) {
			e.metadataMembers = append(e.metadataMembers, node.ID)
		} else {
			e.possibleVoters = append(e.possibleVoters, node.ID)
		}
	}
	if len(e.metadataMembers) == 0 { // a replicated store has some members
		e.metadataMembers, e.possibleVoters = e.possibleVoters, nil
		return
	}
	e.maxPossibleVoters = len(e.possibleVoters)
	// `restatectl metadata get` needs a quorum, so the members with the role were a majority.
	isExported := s.Document(documents.NodesConfig) != nil && !s.Origin.HasStore
	if isExported {
		e.maxPossibleVoters = min(e.maxPossibleVoters, len(e.metadataMembers)-1)
	}
}

func (e *ClusterEvidence) newLogState(log *snapshots.Log) *logState {
	state := &logState{Log: log, partitionID: cluster.PartitionID(log.ID), sealedOn: e.Capture.Live.NodesWithSealedTail(log)}
	state.trimPoint, state.sequencerRuns = durability.TrimPoint(log), e.sequencerRuns(state.tail())
	sequencer := e.Node(state.tail().Sequencer.ID)
	sequencerIsNoLogServer := sequencer != nil && len(sequencer.Roles) > 0 && !sequencer.HasRole(cluster.RoleLogServer)
	inBackoff := e.Capture.Live.SequencerInBackoff(log, sequencerIsNoLogServer, func(has func(cluster.NodeID) bool) bool {
		quorum := e.quorumOf(log.Tail().Placement)
		return quorum == nil || quorum.WriteQuorum(func(m cluster.Member) bool { return has(m.Node) || e.mayHoldUnreportedRecords(m.Node) })
	})
	if inBackoff {
		e.sequencerInBackoff[log.ID] = true
	}
	return state
}

// mayHoldUnreportedRecords reports whether a node is running but could not be queried. The
// sequencer may still reach such a node, so it may hold records that the capture does not show.
func (e *ClusterEvidence) mayHoldUnreportedRecords(id cluster.NodeID) bool {
	if e.mayLackRows(documents.LiveLoglets, id) {
		return true
	}
	i := e.nodeIndex(id)
	return i >= 0 && i < len(e.aliveByGossipOnly) && e.aliveByGossipOnly[i] && e.NodeStates[i].Running == Yes && !e.reportedProcessors[id]
}

// inferRoleStates determines for each node whether it votes in the metadata
// store, reaches an external metadata store, and accepts records.
func (e *ClusterEvidence) inferRoleStates() {
	reportedMembers := e.Capture.Observations.MetadataMembers()
	// During a metadata migration, all nodes run without their other roles.
	hasLogServers := slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.HasRole(cluster.RoleLogServer) })
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		member := node.IsMetadataMember() && (len(reportedMembers) == 0 || slices.Contains(reportedMembers, node.ID))
		node.Voting = tristateOf(!node.Starting && member && node.HasRole(cluster.RoleMetadataServer) &&
			!e.Capture.Observations.IsStandby(node.ID) && !e.Capture.Observations.IsUnprovisioned(node.ID))
		if e.Capture.Observations.IsMetadataServerUnresponsive(node.ID) || e.Capture.Observations.HasUnparsedStatus(node.ID) {
			node.Voting = min(node.Voting, Unknown)
		}
		if node.Voting == Unknown {
			e.doubts = addReason(e.doubts, ruleRoleState, node.ID)
		}
		node.MetadataStoreUnreachable = e.Capture.MetadataStore.IsExternal &&
			slices.Contains(e.Capture.Record.NodesWithoutStoreAccess(), node.ID)
		node.LacksLogServerRole = hasLogServers && len(node.Roles) > 0 && !node.HasRole(cluster.RoleLogServer)
		node.AcceptsRecords = !node.Starting && !e.Capture.Live.RejectsWrites(node.ID) && !node.LacksLogServerRole
	}
}
