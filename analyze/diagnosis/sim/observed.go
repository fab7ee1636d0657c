package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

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

// collectObservations sorts the observations of the capture by node and by link. It skips the
// responses from the address of a replaced node, which describe another server, and the requests
// that got no TLS connection.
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

// showsLinkFailure reports whether observation is a failed request that its target does not
// explain.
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

// hasOwnRows reports whether node id contributed rows to the processor, loglet or settings tables.
// Only a node itself produces these rows, so they prove that it responded.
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
