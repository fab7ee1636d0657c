package sim

import (
	"slices"

	"restate-lint/analyze/health/durability"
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
	inferred.preference = inferred.findPreference()
	inferred.selector = inferred.newNodesetSelector()
	inferred.roster = inferred.newRoster()
	inferred.inferLogsAndPartitions()
	return inferred
}

// reporters records which nodes have rows in each of three SQL tables of the live state: those of
// the partition processors, of the loglets, and of the settings.
type reporters struct{ processors, loglets, settings map[cluster.NodeID]bool }

// findReporters returns the nodes that have rows in the tables of the given live state, which may
// be nil.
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
	states := make([]logState, 0, effective.Logs.Len())
	for log := range effective.Logs.All() {
		if effective.Logs.Get(log.ID) != log {
			continue // a second entry for the id
		}
		states = append(states, e.newLogState(log))
		state := &states[len(states)-1]
		e.logs.Set(log.ID, state)
		if e.showsSequencerInBackoff(state, e.mayHoldUnreportedRecords) {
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
	e.doubtPendingAppends()
}

// A voterSet lists the voters: the nodes that count toward the quorum of the metadata store.
type voterSet struct {
	members []cluster.NodeID
	// possible lists further nodes that may or may not be voters. At most maxPossible of them are.
	possible    []cluster.NodeID
	maxPossible int
}

// findVoters determines which nodes count toward the metadata quorum. If the capture contains the
// list of members that the metadata servers report, that list is exact, and can include removed
// nodes.
//
// Otherwise findVoters uses the given nodes configuration. There, a node in the metadata server
// state "member" is certain to be a voter only if it also has the metadata-server role: see
// snapshots.Node.IsMetadataMember.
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
	if len(voters.members) == 0 { // a replicated store must have members, so the possible voters are taken as certain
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

func (e *ClusterEvidence) newLogState(log *snapshots.Log) logState {
	state := logState{
		Log:         log,
		partitionID: cluster.PartitionID(log.ID),
		sealedOn:    e.Capture.Live.NodesWithSealedTail(log),
		trimPoint:   durability.TrimPoint(log),
	}
	state.sequencerRuns = e.sequencerRuns(state.tail())
	return state
}

// showsSequencerInBackoff reports whether the rows of the log servers show that the sequencer of
// log waits to retry an append. The log servers for which assumeStored is true count as having the
// record, whatever their rows show.
func (e *ClusterEvidence) showsSequencerInBackoff(log *logState, assumeStored func(cluster.NodeID) bool) bool {
	sequencer := e.Node(log.tail().Sequencer.ID)
	sequencerIsNoLogServer := sequencer != nil && sequencer.LacksRole(cluster.RoleLogServer)
	mayBeCommitted := func(hasRecord func(cluster.NodeID) bool) bool {
		mayHaveRecord := func(m cluster.Member) bool { return hasRecord(m.Node) || assumeStored(m.Node) }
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
		node.AcceptsRecords = !node.Starting && !node.Stalled && !e.Capture.Live.RejectsWrites(node.ID)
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

// observed holds the observations of a capture by node and by link, indexed like
// ClusterEvidence.NodeStates. It is never modified after collectObservations has returned it:
// inferences write to ClusterEvidence.NodeStates and ClusterEvidence.links instead.
type observed struct {
	nodes []nodeSignals
	links linkMatrix
	// failedLinks are the directed links on which a connection failed during the capture, and
	// unexplainedLinks those on which a request failed for an unknown reason.
	failedLinks, unexplainedLinks map[nodePair]bool
	// seenAlive are the directed links whose source considered the target alive at least once.
	seenAlive  map[nodePair]bool
	anyRunning bool // some observation shows a node as alive
}

// nodeSignals collects the liveness signals that a capture contains for one node.
type nodeSignals struct {
	responded                  bool  // the node itself responded to a request
	reportedPeers              bool  // the node reported which peers it can reach
	reportedDown               bool  // a peer considers the node dead or could not connect
	clientConnectFailed        bool  // restatectl could not connect to the node
	reportedShutDown           bool  // a peer has recorded that the node shut down
	reachedByUnknownPeer       bool  // an unidentified peer reached the node
	unreachableFromUnknownPeer bool  // an unidentified peer could not reach the node
	starting                   bool  // the node responded that it is not ready
	recentlyStarted            bool  // the node is starting, or its uptime is short
	unexplainedFailure         bool  // a request to the node failed for an unknown reason
	droppedConnectionsFrom     []int // indexes of peers whose connection closed before the response
	// failureReason is the most specific reason why the node did not respond.
	failureReason evidence.FailureReason
}

// collectObservations groups the observations of the capture by node and by link. It skips the
// responses from the address of a replaced node, because they come from another server. It also
// skips the requests that failed to establish a TLS connection.
func (e *ClusterEvidence) collectObservations() *observed {
	collected := newObserved(len(e.NodeStates))
	isReplaced := func(i int) bool { return i >= 0 && e.NodeStates[i].replaced }
	for i := range e.NodeStates {
		collected.nodes[i].responded = e.hasOwnRows(e.NodeStates[i].ID)
	}
	for _, id := range e.Capture.Record.RelayingNodes() {
		if i := e.nodeIndex(id); i >= 0 && !isReplaced(i) {
			collected.nodes[i].responded = true
		}
	}
	for i := range e.Capture.Observations {
		observation := &e.Capture.Observations[i]
		observer := e.nodeIndex(observation.Observer)
		target := e.nodeIndex(observation.Target.ID)
		fromOtherServer := observation.State.IsRunning() && isReplaced(target)
		if target < 0 || isReplaced(observer) || fromOtherServer || observation.Reason.IsTLSFailure() {
			continue
		}
		collected.anyRunning = collected.anyRunning || observation.State.IsRunning()
		staleGeneration := e.NodeStates[target].hasOutlived(observation.Target.Generation)
		knownObserver := observer >= 0
		collected.nodes[target].add(observation, knownObserver, staleGeneration)
		if knownObserver && observer != target && collected.links != nil && !staleGeneration {
			collected.addToLink(observer, target, observation, e.showsLinkFailure(observation))
		}
	}
	return collected
}

// newObserved returns the record for a cluster of nodeCount nodes, with all links unknown.
func newObserved(nodeCount int) *observed {
	empty := &observed{
		nodes:            make([]nodeSignals, nodeCount),
		failedLinks:      make(map[nodePair]bool),
		unexplainedLinks: make(map[nodePair]bool),
		seenAlive:        make(map[nodePair]bool),
	}
	if nodeCount <= maxNodesForLinkMatrix {
		empty.links = make(linkMatrix, nodeCount)
		for i := range empty.links {
			empty.links[i] = slices.Repeat([]link{{Unknown, Unknown}}, nodeCount)
		}
	}
	return empty
}

// showsLinkFailure reports whether observation is a failed request that indicates a broken link. A
// request does not count if it was throttled or timed out, or if a restart of its target explains
// the failure.
func (e *ClusterEvidence) showsLinkFailure(observation *evidence.Observation) bool {
	requestFailed := observation.State == evidence.Offline && observation.Direct
	inconclusive := observation.Reason == evidence.Throttled || observation.Reason == evidence.TimedOut
	return requestFailed && !inconclusive && !e.concernsPreviousProcess(observation)
}

// addToLink records an observation that the node at index observer made of the one at index target.
func (o *observed) addToLink(observer, target int, observation *evidence.Observation, linkFailed bool) {
	pair := nodePair{observer, target}
	o.links[observer][target].applyObservation(observation)
	if !observation.Direct && observation.State.IsRunning() {
		o.seenAlive[pair] = true
	}
	if observation.Reason == evidence.UnknownReason {
		o.unexplainedLinks[pair] = true
	}
	signals := &o.nodes[target]
	if observation.Reason == evidence.ConnectionClosed && !slices.Contains(signals.droppedConnectionsFrom, observer) {
		signals.droppedConnectionsFrom = append(signals.droppedConnectionsFrom, observer)
	}
	if linkFailed {
		o.failedLinks[pair] = true
	}
}

// adoptObservations initializes the states of nodes and links with copies of what was observed.
func (e *ClusterEvidence) adoptObservations() {
	e.observed = e.collectObservations()
	e.HasLivenessData = e.observed.anyRunning
	for i, signals := range e.observed.nodes {
		node := &e.NodeStates[i]
		node.Starting = signals.starting
		node.HasWrongAddress = e.Capture.HasWrongGuess(node.Node)
		node.recentlyStarted = signals.recentlyStarted || node.Restarted
		node.UnexplainedFailure = signals.unexplainedFailure
		node.FailureReason = signals.failureReason
	}
	for _, outgoing := range e.observed.links {
		e.links = append(e.links, slices.Clone(outgoing))
	}
	for pair := range e.observed.unexplainedLinks {
		e.uncertainLinks[pair] = linkDoubt{ruleDirectObservation, pair.to}
	}
}

// hasOwnRows reports whether the given node contributed rows to the processor, loglet or settings
// tables. Only the node itself produces these rows, so they prove that it responded.
func (e *ClusterEvidence) hasOwnRows(id cluster.NodeID) bool {
	return e.reported.processors[id] || e.reported.loglets[id] || e.reported.settings[id]
}

// add records one observation of the node. knownObserver is whether a registered node made it, and
// staleGeneration whether it is of an earlier generation of the node.
func (signals *nodeSignals) add(observation *evidence.Observation, knownObserver, staleGeneration bool) {
	self := knownObserver && observation.Observer == observation.Target.ID
	signals.starting = signals.starting || observation.Reason == evidence.NotReady
	signals.unexplainedFailure = signals.unexplainedFailure || observation.Reason == evidence.UnknownReason
	if signals.starting || isWithin(observation.Uptime, gossipSettleTime) {
		signals.recentlyStarted = true
	}
	signals.reportedShutDown = signals.reportedShutDown || observation.Reason == evidence.ShutDown
	switch {
	case observation.MayBeOutdated():
	case observation.FromClient && observation.State == evidence.Offline:
		signals.clientConnectFailed = true
	case observation.FromClient && observation.State.IsRunning(), self && observation.State.IsRunning():
		signals.responded = true
		if self && observation.Direct {
			signals.reportedPeers = true
		}
	case observation.Direct && observation.State.IsRunning():
		signals.responded = true
		signals.reachedByUnknownPeer = signals.reachedByUnknownPeer || !knownObserver
	case staleGeneration: // the end of an earlier process shows nothing about the current one
	case observation.State == evidence.Dead:
		signals.reportedDown = true
	case observation.State == evidence.Offline && !knownObserver:
		signals.reportedDown = true
		signals.unreachableFromUnknownPeer = true
	}
	isCurrent := observation.FromClient || !staleGeneration
	if isCurrent && reasonSpecificity(observation.Reason) > reasonSpecificity(signals.failureReason) {
		signals.failureReason = observation.Reason
	}
}

// reasonSpecificity ranks failure reasons by how well they explain why a node did not respond.
// Repeated requests can fail for different reasons, and the highest rank is kept.
func reasonSpecificity(reason evidence.FailureReason) int {
	switch reason {
	case "":
		return 0
	case evidence.Throttled:
		return 1
	case evidence.ConnectionRefused, evidence.ShutDown: // the process has exited
		return 3
	}
	return 2
}

// applyObservation updates the link with an observation that its source made of its target.
func (l *link) applyObservation(observation *evidence.Observation) {
	switch {
	// the connection succeeded, so the fault is in the target, not the link
	case observation.Reason == evidence.TimedOut, observation.Reason == evidence.ConnectionClosed:
	case observation.State == evidence.Offline:
		l.canConnect = No
	case observation.Direct:
		if observation.State.IsRunning() && l.canConnect == Unknown {
			l.canConnect = Yes
		}
	case observation.State == evidence.Dead:
		l.considersAlive = No
	case observation.State.IsRunning() && l.considersAlive == Unknown:
		l.considersAlive = Yes
	}
}
