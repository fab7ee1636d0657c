package sim

import "restate-lint/snapshots/evidence"

// markDepartedNodes finds the nodes that stopped responding during the capture, or just before it.
// A capture takes seconds, so such a node has both responses and failures, like a running node
// behind a broken link. Its responses are outdated, and do not show that it still runs.
func (e *ClusterEvidence) markDepartedNodes() {
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		node.departed = !node.Restarted && !node.Starting && e.departureSignsOf(i).showDeparture()
	}
}

// departureSigns are the observations that suggest that a node has stopped. Each one alone has
// another explanation.
type departureSigns struct {
	refusedClient    bool // also at a wrong advertised address
	reportedShutDown bool // also for a reused generation
	deadAtEnd        bool // also behind a network partition, or with clock skew
	// lostByPeer is true if a peer reached the node at first, and failed to do so later. Timeouts and
	// closed connections do not count: they are the symptoms of a hung node and of packet loss.
	lostByPeer bool
	// connectFailed is true if some attempt to connect to the node failed at once.
	connectFailed bool
}

func (signs departureSigns) showDeparture() bool {
	isGoneForPeers := signs.reportedShutDown || signs.deadAtEnd
	if signs.lostByPeer {
		return isGoneForPeers || signs.connectFailed
	}
	return signs.refusedClient && isGoneForPeers
}

// departureSignsOf returns the signs for the node at index i.
func (e *ClusterEvidence) departureSignsOf(i int) departureSigns {
	node := &e.NodeStates[i]
	last := e.Capture.Live.Node(node.ID)
	signs := departureSigns{
		reportedShutDown: e.observed.nodes[i].reportedShutDown,
		deadAtEnd:        last != nil && last.State == evidence.Dead && !node.hasOutlived(last.Generation),
	}
	failedProbe, failedLater := make(map[int]bool), make(map[int]bool) // by index of the observer
	for _, observation := range e.Capture.Observations.ForTarget(node.ID) {
		reason := observation.Reason
		isRefused := reason == evidence.ConnectionRefused
		signs.connectFailed = signs.connectFailed || isRefused || reason == evidence.ConnectFailed
		switch observer := e.nodeIndex(observation.Observer); {
		case observation.FromClient:
			signs.refusedClient = signs.refusedClient || isRefused
		case reason == "", observer < 0:
		case !observation.IsFromTableQuery():
			failedProbe[observer] = true
		case !reason.IsTimeout() && reason != evidence.ConnectionClosed:
			failedLater[observer] = true
		}
	}
	for peer := range failedLater {
		if e.observed.nodes[peer].reportedPeers && !failedProbe[peer] {
			signs.lostByPeer = true
		}
	}
	return signs
}
