package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// This file recognizes faults of a node's identity and age. Their symptoms resemble those of a
// network partition or of clock skew, so they are ruled out first.

// markUnjoinedServers finds the dead nodes that share an address at which a server responds that it
// is not ready. One process cannot be several nodes, so its responses prove none of them running.
// Seen with Restate 1.8.1, after a server was restarted under a name without a data directory.
func (e *ClusterEvidence) markUnjoinedServers() {
	deadByAddress := make(map[text.Untrusted][]*Node)
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		if live := e.Capture.Live.Node(node.ID); live != nil && live.State == evidence.Dead && node.Address != "" {
			deadByAddress[node.Address] = append(deadByAddress[node.Address], node)
		}
	}
	for _, nodes := range deadByAddress {
		for _, node := range nodes {
			node.AddressHeldByUnjoinedServer = len(nodes) > 1 && e.respondedNotReady(node.ID)
		}
	}
}

// respondedNotReady reports whether the server at the address of a node responded that it does not
// serve requests yet.
func (e *ClusterEvidence) respondedNotReady(id cluster.NodeID) bool {
	return slices.ContainsFunc(e.Capture.Observations.ForTarget(id), func(o evidence.Observation) bool {
		return o.Reason == evidence.NotReady
	})
}

// markRestartedNodes sets Node.Restarted.
func (e *ClusterEvidence) markRestartedNodes() {
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		var first, last uint32 // the generations at both ends of the capture
		for _, observation := range e.Capture.Observations.ForTarget(node.ID) {
			switch {
			case observation.AtCaptureEnd:
				last = max(last, observation.Target.Generation)
			case !observation.Direct:
				first = max(first, observation.Target.Generation)
			}
			// Only the node itself is sure to know its generation: a peer's view may be outdated.
			if observation.FromOwnAddress && observation.State.IsRunning() {
				last = max(last, node.Generation.Generation)
			}
		}
		node.Restarted = first > 0 && last > first
	}
}

// concernsPreviousProcess reports whether a failed request is explained by a restart of its target:
// the node restarted during the capture, or the request hit a process that was exiting and whose
// successor is starting. Such a failure is no evidence of a broken link. The target must be a
// registered node.
func (e *ClusterEvidence) concernsPreviousProcess(observation *evidence.Observation) bool {
	node := e.Node(observation.Target.ID)
	switch observation.Reason {
	case evidence.ShutDown:
		return node.Restarted || e.respondedNotReady(node.ID) || e.isNewProcessDeadInOwnView(node)
	case evidence.ConnectionRefused, evidence.ConnectionClosed:
		return node.Restarted || e.isNewProcessDeadInOwnView(node)
	}
	return node.Restarted
}

// isDeadInOwnView reports whether the server that responds at the given node's address considers
// that very node dead, as a process does right after its start.
func (e *ClusterEvidence) isDeadInOwnView(id cluster.NodeID) bool {
	return slices.ContainsFunc(e.Capture.Observations.ForTarget(id), func(o evidence.Observation) bool {
		return o.FromOwnAddress && o.State == evidence.Dead
	})
}

// isNewProcessDeadInOwnView reports whether the node has evidently just started. That requires that
// its current generation considers itself dead (see isDeadInOwnView), and a second sign of a start:
// the server responded that it is not ready, or a peer still knows only the previous process.
func (e *ClusterEvidence) isNewProcessDeadInOwnView(node *Node) bool {
	observations := e.Capture.Observations.ForTarget(node.ID)
	isCurrentOwnView := func(o evidence.Observation) bool {
		return o.FromOwnAddress && o.State == evidence.Dead && !node.hasOutlived(o.Target.Generation)
	}
	showsStart := func(o evidence.Observation) bool {
		return o.Reason == evidence.NotReady || node.hasOutlived(o.Target.Generation) ||
			node.hasOutlived(o.EndedGeneration)
	}
	return slices.ContainsFunc(observations, isCurrentOwnView) && slices.ContainsFunc(observations, showsStart)
}

// markJustStartedNodes marks the nodes that consider themselves dead as starting. That was seen
// with Restate 1.7.12 and 1.8.1 one second after a start. A node with clock skew, in contrast,
// considers itself alive.
//
// Replaced nodes are skipped. If a peer cannot connect to a node, the node's address may lead to
// another server. Such a node is therefore marked only if the start explains the failed connections,
// and there is a second sign of its start, or the node served reads.
func (e *ClusterEvidence) markJustStartedNodes() {
	servedReads := e.nodesThatServedReads()
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		showsStart := e.isNewProcessDeadInOwnView(node) || servedReads[node.ID]
		startExplainsFailures := showsStart && !e.hasFailedLinkTo(i)
		isOwnView := startExplainsFailures || !e.isUnreachedByPeer(i)
		if e.isDeadInOwnView(node.ID) && isOwnView && !node.replaced {
			node.ConsidersItselfDead = true
			node.Starting = true
			node.recentlyStarted = true
		}
	}
}

// hasFailedLinkTo reports whether e.observed.failedLinks contains a link from any peer to the node
// at index i of NodeStates.
func (e *ClusterEvidence) hasFailedLinkTo(i int) bool {
	for peer := range e.links {
		if e.observed.failedLinks[nodePair{peer, i}] {
			return true
		}
	}
	return false
}

// markReusedGenerations finds the running nodes that their peers refuse because the peers have
// recorded the shutdown of the same generation. It sets Node.RefusedAsShutDown,
// Node.GenerationReused and Node.AwaitsStore. Seen with Restate 1.8.1: a removed node that returns
// with force-node-id is back at generation 1, and its peers consider it dead until it restarts.
//
// Two other situations look similar. The first is a node that shut down during the capture. Unlike
// a returned node, it still considered a peer alive that the cluster accepts. Returned nodes accept
// only each other (Restate 1.7.12).
//
// The second is a new process that cannot read the metadata store, from which it gets its
// generation. Until it has read the store, its peers report a shutdown too, but that of the
// previous process.
func (e *ClusterEvidence) markReusedGenerations() {
	for i := range e.links {
		node := &e.NodeStates[i]
		observations := e.Capture.Observations.ForTarget(node.ID)
		isRunning := slices.ContainsFunc(observations, node.isShownRunningBy)
		deadForPeer := slices.ContainsFunc(observations, func(o evidence.Observation) bool {
			return o.Target.Generation == node.Generation.Generation && o.State == evidence.Dead
		})
		node.RefusedAsShutDown = isRunning && e.observed.nodes[i].reportedShutDown && !node.departed
		isRejected := deadForPeer && node.RefusedAsShutDown && !e.seesAcceptedPeer(i)
		if isRejected && !node.recentlyStarted {
			node.AwaitsStore = e.MayAwaitStore(node.ID)
			node.GenerationReused = !node.AwaitsStore
		}
	}
}

// MayAwaitStore reports whether the given node may be unable to join the cluster because it cannot
// read the metadata store. That is the case if reading the store failed through this node but
// succeeded through another, and no node considers this node alive.
//
// Seen with Restate 1.8.1 and a wrong metadata-client.addresses: such a node appears to be starting
// if it has the admin role. Without that role, it appears isolated, unless its previous process
// shut down gracefully.
func (e *ClusterEvidence) MayAwaitStore(id cluster.NodeID) bool {
	showsJoined := func(o evidence.Observation) bool { return !o.FromClient && o.State == evidence.Alive }
	return e.Capture.Record.StoreFailedThrough(id) &&
		!slices.ContainsFunc(e.Capture.Observations.ForTarget(id), showsJoined)
}

// seesAcceptedPeer reports whether the node at the given index of NodeStates considers at least one
// accepted peer alive. A peer is accepted if no node has recorded its shutdown.
func (e *ClusterEvidence) seesAcceptedPeer(observer int) bool {
	for peer, forward := range e.links[observer] {
		if peer != observer && forward.considersAlive == Yes && !e.observed.nodes[peer].reportedShutDown {
			return true
		}
	}
	return false
}

// isShownRunningBy reports whether the given observation of the node shows that it is running. That
// is so if the node's current generation considers itself alive. Only admin nodes report that, so
// for any other node it is enough that it responded to restatectl.
func (n *Node) isShownRunningBy(observation evidence.Observation) bool {
	isCurrent := observation.Target.Generation == n.Generation.Generation
	if isCurrent && observation.Observer == n.ID && observation.State == evidence.Alive {
		return true
	}
	reachedByClient := observation.FromClient && observation.Direct && observation.State != evidence.Offline
	return reachedByClient && !n.HasRole(cluster.RoleAdmin)
}

// A crash loop is suspected if a node has at least crashLoopMinRestarts more generations than its
// peers, and its processes seem to have lived for less than crashLoopMaxUptime on average.
// Generations have no timestamps, so the restarts are assumed to have happened within the uptime of
// the peers. That underestimates the period if the peers have restarted too, or have replaced older
// nodes.
const (
	crashLoopMinRestarts = 5
	crashLoopMaxUptime   = time.Minute
)

// suspectCrashLoops sets Node.RestartsOften for the nodes that may exit soon after each start. A
// single restart during the capture is not enough, because the previous process may have run for
// days.
func (e *ClusterEvidence) suspectCrashLoops() {
	uptime := make(map[cluster.NodeID]time.Duration)
	generationAtStart := make(map[cluster.NodeID]uint32)
	generationAtEnd := make(map[cluster.NodeID]uint32)
	for i := range e.Capture.Observations {
		observation := &e.Capture.Observations[i]
		id := observation.Target.ID
		uptime[id] = max(uptime[id], observation.Uptime)
		if observation.AtCaptureEnd {
			generationAtEnd[id] = max(generationAtEnd[id], observation.Target.Generation)
		} else {
			generationAtStart[id] = max(generationAtStart[id], observation.Target.Generation)
		}
	}
	for i := range e.Capture.Observations {
		observation := &e.Capture.Observations[i]
		id := observation.Target.ID
		generation := observation.Target.Generation
		wasSuperseded := generation > 0 && generation < generationAtEnd[id]
		restartedRepeatedly := generationAtEnd[id] > generationAtStart[id]+1
		exitedSoon := restartedRepeatedly || isWithin(observation.Uptime, crashLoopMaxUptime)
		if node := e.Node(id); node != nil && wasSuperseded && exitedSoon {
			node.RestartsOften = true
		}
	}
	e.suspectFrequentlyRestarted(uptime)
}

// suspectFrequentlyRestarted sets Node.RestartsOften for the nodes that went through many more
// generations than their peers in a short time. The argument maps each node to its longest observed
// uptime.
func (e *ClusterEvidence) suspectFrequentlyRestarted(uptime map[cluster.NodeID]time.Duration) {
	neverRestarted := func(n Node) bool { return n.Generation.Generation == 1 && uptime[n.ID] > 0 }
	if len(e.NodeStates) > maxNodesForLinkMatrix || !slices.ContainsFunc(e.NodeStates, neverRestarted) {
		return
	}
	generationAlone := e.generationsAlone()
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		// maxima over the running peers
		var peerGeneration uint32
		var peerUptime time.Duration
		for j := range e.NodeStates {
			if other := &e.NodeStates[j]; j != i && uptime[other.ID] > 0 {
				peerGeneration = max(peerGeneration, other.Generation.Generation)
				peerUptime = max(peerUptime, uptime[other.ID])
			}
		}
		extraRestarts := int(node.Generation.Generation) - int(max(peerGeneration, generationAlone[node.ID]))
		// a node that has run for longer than all its peers made its restarts before they started
		isYoung := uptime[node.ID] < min(peerUptime, crashLoopMaxUptime)
		restartsOften := extraRestarts >= crashLoopMinRestarts &&
			peerUptime/time.Duration(extraRestarts) < crashLoopMaxUptime
		if isYoung && restartsOften {
			node.RestartsOften = true
		}
	}
}

// generationsAlone returns, for each node, the highest generation at which it opened a segment with
// only itself in the nodeset. Restarts up to that generation may predate all other nodes.
func (e *ClusterEvidence) generationsAlone() map[cluster.NodeID]uint32 {
	generations := make(map[cluster.NodeID]uint32)
	for log := range e.Capture.EffectiveMetadata().Logs.All() {
		for i := range log.Segments {
			placement := log.Segments[i].Placement
			sequencer := log.Segments[i].Sequencer
			if placement != nil && len(placement.Nodeset) == 1 && placement.Nodeset[0] == sequencer.ID {
				generations[sequencer.ID] = max(generations[sequencer.ID], sequencer.Generation)
			}
		}
	}
	return generations
}

// markDepartedNodes sets Node.departed for the nodes that stopped responding during the capture, or
// just before it. A capture takes seconds, so it contains both responses and failed requests for
// such a node, just as for a running node behind a broken link. The responses of a departed node
// are outdated, and do not prove that it is still running.
func (e *ClusterEvidence) markDepartedNodes() {
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		node.departed = !node.Restarted && !node.Starting && e.departureSignsOf(i).showDeparture()
	}
}

// departureSigns are the observations that suggest that a node has stopped. No single sign is
// conclusive, because each can have another cause.
type departureSigns struct {
	refusedClient    bool // it refused restatectl; also happens at a wrong advertised address
	reportedShutDown bool // a peer recorded its shutdown; also happens with a reused generation
	deadAtEnd        bool // it was last considered dead; also happens with a network partition or clock skew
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

// departureSignsOf collects the signs that the node at index i of NodeStates has stopped.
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
