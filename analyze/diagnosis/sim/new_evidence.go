package sim

import (
	"slices"

	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// NewEvidence infers the state of the nodes, links, logs and partitions from the capture. If
// capture has no nodes configuration, the evidence has no nodes.
func NewEvidence(capture *evidence.Capture) *ClusterEvidence {
	return inferEvidence(capture, inferences)
}

// inferEvidence returns the evidence that the given inferences derive from the capture.
func inferEvidence(capture *evidence.Capture, steps []inference) *ClusterEvidence {
	effective := capture.EffectiveMetadata()
	inferred := &ClusterEvidence{
		Capture:            capture,
		EffectiveNodes:     effective.Nodes,
		AwaitingLogs:       partitionsAwaitingLogs(capture),
		release:            capture.Release(),
		logCount:           effective.Logs.Len(),
		quorums:            make(map[*snapshots.Placement]*nodesetQuorum),
		uncertainLinks:     make(map[nodePair]linkDoubt),
		sequencerInBackoff: make(map[cluster.LogID]bool),
		reported:           findReporters(capture.Live),
	}
	if inferred.EffectiveNodes == nil {
		inferred.EffectiveNodes = new(snapshots.NodesConfiguration)
	}
	for _, node := range inferred.EffectiveNodes.Registered(func(*snapshots.Node) bool { return true }) {
		inferred.indexByID.Set(node.ID, len(inferred.NodeStates)+1)
		state := Node{Node: node, Releases: capture.ReleaseOf(node), Running: Yes}
		inferred.NodeStates = append(inferred.NodeStates, state)
	}
	inferred.voters = findVoters(capture, inferred.EffectiveNodes)
	mayStillStart := func(id cluster.PartitionID, node cluster.NodeID) bool {
		late, known := IsReplicaStartOverdue(capture, id, node)
		return !late || !known
	}
	inferred.Durability = durability.New(capture, mayStillStart)
	for _, step := range steps {
		step.apply(inferred)
	}
	inferred.selector = inferred.newNodesetSelector()
	inferred.roster = inferred.newRoster()
	inferred.inferLogsAndPartitions()
	return inferred
}

// reporters are the nodes that have rows in the results of the live queries, by table.
type reporters struct{ processors, loglets, settings map[cluster.NodeID]bool }

// findReporters returns the nodes that have rows in live, which may be nil.
func findReporters(live *evidence.LiveState) reporters {
	if live == nil {
		return reporters{}
	}
	found := reporters{make(map[cluster.NodeID]bool), make(map[cluster.NodeID]bool), make(map[cluster.NodeID]bool)}
	for i := range live.Processors {
		found.processors[live.Processors[i].Node.ID] = true
	}
	for i := range live.Loglets {
		found.loglets[live.Loglets[i].Node.ID] = true
	}
	for i := range live.Settings {
		found.settings[live.Settings[i].Node] = true
	}
	return found
}

// inferLogsAndPartitions sets the states of all logs and partitions. Those of the nodes and links
// must be final.
func (e *ClusterEvidence) inferLogsAndPartitions() {
	effective := e.Capture.EffectiveMetadata()
	for log := range effective.Logs.All() {
		state := e.newLogState(log)
		e.logs.Set(log.ID, state)
		if e.showsSequencerInBackoff(state) {
			e.sequencerInBackoff[log.ID] = true
		}
	}
	if effective.Partitions == nil {
		// The closure binds e, so the result is the same for the copies that a repair modifies.
		e.partitionOfBareLog = func(id cluster.LogID) *PartitionState {
			return e.newPartitionState(cluster.PartitionID(id), e.logState(id))
		}
		return
	}
	for partition := range effective.Partitions.All() {
		e.EffectivePartitions = append(e.EffectivePartitions, *partition)
		log := e.logState(partition.Log)
		log.partitionID = partition.ID
		e.partitionStates.Set(partition.ID, e.newPartitionState(partition.ID, log))
	}
	e.applyProgress()
	e.doubtSealedSegments()
}

// A voterSet has the nodes that count toward the quorum of the metadata store.
type voterSet struct {
	members []cluster.NodeID
	// possible are the other nodes that may count. At most maxPossible of them do.
	possible    []cluster.NodeID
	maxPossible int
}

// findVoters decides which of nodes count toward the metadata quorum. The list of the metadata
// servers is exact, and can include removed nodes. Without it, the state member proves a vote only
// together with the role: see snapshots.Node.IsMetadataMember.
func findVoters(capture *evidence.Capture, nodes *snapshots.NodesConfiguration) (voters voterSet) {
	listed := capture.Observations.MetadataMembers()
	if len(listed) > 0 && !capture.MetadataStore.IsExternal {
		return voterSet{members: listed}
	}
	for _, node := range nodes.Registered((*snapshots.Node).IsMetadataMember) {
		if node.HasRole(cluster.RoleMetadataServer) {
			voters.members = append(voters.members, node.ID)
		} else {
			voters.possible = append(voters.possible, node.ID)
		}
	}
	if len(voters.members) == 0 { // a replicated store has some members
		return voterSet{members: voters.possible}
	}
	voters.maxPossible = len(voters.possible)
	// `restatectl metadata get` needs a quorum, so the members with the role were a majority.
	isExported := capture.Document(documents.NodesConfig) != nil && !capture.Origin.HasStore
	if isExported {
		voters.maxPossible = min(voters.maxPossible, len(voters.members)-1)
	}
	return voters
}

func (e *ClusterEvidence) newLogState(log *snapshots.Log) *logState {
	state := &logState{
		Log:         log,
		partitionID: cluster.PartitionID(log.ID),
		sealedOn:    e.Capture.Live.NodesWithSealedTail(log),
		trimPoint:   durability.TrimPoint(log),
	}
	state.sequencerRuns = e.sequencerRuns(state.tail())
	return state
}

// showsSequencerInBackoff reports whether the rows of the log servers show that the sequencer of
// log waits to retry an append. Log servers that could not be queried may have the record.
func (e *ClusterEvidence) showsSequencerInBackoff(log *logState) bool {
	sequencer := e.Node(log.tail().Sequencer.ID)
	sequencerIsNoLogServer := sequencer != nil && sequencer.LacksRole(cluster.RoleLogServer)
	mayBeCommitted := func(hasRecord func(cluster.NodeID) bool) bool {
		mayHaveRecord := func(m cluster.Member) bool { return hasRecord(m.Node) || e.mayHoldUnreportedRecords(m.Node) }
		quorum := e.quorumOf(log.Tail().Placement)
		return quorum == nil || quorum.WriteQuorum(mayHaveRecord)
	}
	return e.Capture.Live.SequencerInBackoff(log.Log, sequencerIsNoLogServer, mayBeCommitted)
}

// mayHoldUnreportedRecords reports whether a node is running but could not be queried. The
// sequencer may still reach such a node, so it may hold records that the capture does not show.
func (e *ClusterEvidence) mayHoldUnreportedRecords(id cluster.NodeID) bool {
	if e.mayLackRows(documents.LiveLoglets, id) {
		return true
	}
	i := e.nodeIndex(id)
	aliveByGossipOnly := i >= 0 && i < len(e.aliveByGossipOnly) && e.aliveByGossipOnly[i]
	return aliveByGossipOnly && e.NodeStates[i].Running == Yes && !e.reported.processors[id]
}

// inferRoleStates determines for each node whether it votes in the metadata
// store, reaches an external metadata store, and accepts records.
func (e *ClusterEvidence) inferRoleStates() {
	reportedMembers := e.Capture.Observations.MetadataMembers()
	syncing, stalled := e.Capture.Progress.Backlogs()
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		node.Voting = e.inferVoting(node, reportedMembers)
		if node.Voting == Unknown {
			e.doubts = addReason(e.doubts, ruleRoleState, node.ID)
		}
		node.MetadataStoreUnreachable = e.Capture.MetadataStore.IsExternal &&
			slices.Contains(e.Capture.Record.NodesWithoutStoreAccess(), node.ID)
		node.Syncing, node.Stalled = syncing[node.ID], stalled[node.ID]
		storesNothing := node.Stalled || node.LacksRole(cluster.RoleLogServer) || e.Capture.Live.RejectsWrites(node.ID)
		node.AcceptsRecords = !node.Starting && !storesNothing
	}
}

// inferVoting returns the value of Node.Voting. reportedMembers are the members that the metadata
// servers list, and is empty if the capture has no such list.
func (e *ClusterEvidence) inferVoting(node *Node, reportedMembers []cluster.NodeID) Tristate {
	observations := e.Capture.Observations
	mayBeListed := len(reportedMembers) == 0 || slices.Contains(reportedMembers, node.ID)
	isMemberByList := node.HasUnreadMemberState() && e.IsVoter(node.ID)
	isMember := mayBeListed && (node.IsMetadataMember() || isMemberByList) && node.HasRole(cluster.RoleMetadataServer)
	switch {
	case !isMember, node.Starting, observations.IsStandby(node.ID), observations.IsUnprovisioned(node.ID):
		return No
	case observations.IsMetadataServerUnresponsive(node.ID), observations.HasUnparsedStatus(node.ID):
		return Unknown
	}
	return Yes
}
