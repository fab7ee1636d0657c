package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// inferUnobservedLinks completes e.links, which records for each pair of nodes whether one can
// connect to the other. Where the capture has no current, direct observation of a pair, it infers
// the answer from other observations, if they allow that.
func (e *ClusterEvidence) inferUnobservedLinks() {
	signals := e.observed.nodes
	for to := range e.links {
		targetMissed := e.isMissedOnlyByUnknownPeer(to)
		for from := range e.links {
			forward := &e.links[from][to]
			// the node that produced the status output is among the nodes that it reached
			mayBeUnknownPeer := signals[from].reachedByUnknownPeer && !e.NodeStates[from].Flaky
			mayBeBroken := forward.canConnect == Unknown && forward.considersAlive != Yes
			switch {
			case from == to, e.observationsMayPredateStart(from, to):
				*forward = link{Yes, Yes}
			case e.observed.unexplainedLinks[nodePair{from, to}]:
				forward.canConnect = min(forward.canConnect, Unknown)
			// the source listed all peers that it cannot reach
			case signals[from].reportedPeers && forward.canConnect != No:
				forward.canConnect = Yes
			case targetMissed && mayBeUnknownPeer && mayBeBroken:
				forward.canConnect = No
			}
		}
	}
}

// isMissedOnlyByUnknownPeer reports whether some peer failed to reach the running node at index i,
// and the capture does not show which peer that was. It returns false if an identified peer failed
// too. It also returns false if another observation, likewise from an unidentified peer, shows a
// working connection.
func (e *ClusterEvidence) isMissedOnlyByUnknownPeer(i int) bool {
	signals := &e.observed.nodes[i]
	isMissed := signals.unreachableFromUnknownPeer && !signals.reachedByUnknownPeer
	return isMissed && e.NodeStates[i].Running == Yes && !e.isUnreachedByPeer(i)
}

// observationsMayPredateStart reports whether the view that the nodes at indexes i and j have of
// each other may be outdated, and should be ignored. That is the case if one of them has just
// started, and no connection between them failed during the capture.
func (e *ClusterEvidence) observationsMayPredateStart(i, j int) bool {
	eitherJustStarted := e.NodeStates[i].recentlyStarted || e.NodeStates[j].recentlyStarted
	failed := e.observed.failedLinks
	return eitherJustStarted && !failed[nodePair{i, j}] && !failed[nodePair{j, i}]
}

// seesLivePeer reports whether the node at index observer considers any other node alive.
func (e *ClusterEvidence) seesLivePeer(observer int) bool {
	for peer, forward := range e.links[observer] {
		if peer != observer && forward.considersAlive == Yes {
			return true
		}
	}
	return false
}

// dropTransientVerdicts corrects e.links where one node, the observer, considers a peer dead only
// because a process paused for a moment. It records that the observer considers the peer alive.
//
// The peer must show no other symptom. The observer can connect to it, no request to it failed, its
// clock shows no offset, and it served a read later in the capture. In addition, one of these
// observations must contradict the observer:
//   - The observer itself considered the peer alive at another time during the capture.
//   - The observer considered all its peers dead, but the end of the capture shows both nodes as
//     alive. Clock skew does not explain that, because a node with a skewed clock considers its
//     peers alive.
func (e *ClusterEvidence) dropTransientVerdicts() {
	servedRead := e.nodesThatServedReads()
	isAliveAtEnd := func(i int) bool {
		last := e.Capture.Live.Node(e.NodeStates[i].ID)
		return last != nil && last.State.IsRunning()
	}
	for observer, outgoing := range e.links {
		var responsive []int // the peers without a symptom that the observer considers dead
		for peer, forward := range outgoing {
			node := &e.NodeStates[peer]
			deadButReachable := forward == link{canConnect: Yes, considersAlive: No}
			if deadButReachable && node.FailureReason == "" && servedRead[node.ID] && !e.mayHaveClockOffset(node.ID) {
				responsive = append(responsive, peer)
			}
		}
		// with a single such peer, the fault may as well be in that node
		wasPaused := !e.seesLivePeer(observer) && len(responsive) > 1 && isAliveAtEnd(observer)
		for _, peer := range responsive {
			explainedByPause := wasPaused && isAliveAtEnd(peer)
			if explainedByPause || e.observed.seenAlive[nodePair{observer, peer}] {
				outgoing[peer].considersAlive = Yes
			}
		}
	}
}

// propagateGossip infers which nodes are considered dead by the nodes that the capture did not
// query. Nodes that consider each other alive share their views through gossip. So if a queried
// node considers a target dead, its live peers are assumed to agree.
//
// There is one exception. If two nodes each consider no peer alive, both may merely be slow, so
// their views of each other become Unknown.
func (e *ClusterEvidence) propagateGossip() {
	seesNoPeer := make([]bool, len(e.links))
	for observer := range e.links {
		seesNoPeer[observer] = !e.seesLivePeer(observer)
	}
	var verdicts []nodePair // collected first, so that a copied verdict is not copied again
	for observer, outgoing := range e.links {
		for target := range outgoing {
			if outgoing[target].considersAlive != No {
				continue
			}
			if seesNoPeer[observer] && seesNoPeer[target] {
				outgoing[target].considersAlive = Unknown
			} else {
				verdicts = append(verdicts, nodePair{observer, target})
			}
		}
	}
	for _, pair := range verdicts {
		e.shareDeadVerdict(pair.from, pair.to)
	}
}

// shareDeadVerdict records that the peers of observer also consider target dead. It does so for the
// peers that observer considers alive, and that have no observation of target themselves. Both
// arguments are node indexes.
func (e *ClusterEvidence) shareDeadVerdict(observer, target int) {
	for peer, toPeer := range e.links[observer] {
		peerToTarget := &e.links[peer][target]
		isUnobserved := *peerToTarget == link{Unknown, Unknown}
		if peer != target && toPeer.considersAlive == Yes && isUnobserved {
			peerToTarget.considersAlive = No
		}
	}
}

// discountIsolatedViews keeps a short pause of a process from being reported as a network
// partition. It looks for a node that gossip shows as isolated from every running peer, although
// connections succeed in both directions and there is no sign of clock skew. A pause would explain
// that, so it marks the links of such a node as Unknown instead of broken.
func (e *ClusterEvidence) discountIsolatedViews() {
	for i := range e.links {
		if e.NodeStates[i].ClockSkewed || !e.isIsolatedInGossip(i) {
			continue
		}
		for peer := range e.links {
			connectsBothWays := e.links[i][peer].canConnect == Yes && e.links[peer][i].canConnect == Yes
			if peer == i || !connectsBothWays || e.NodeStates[peer].ClockSkewed {
				continue
			}
			for _, pair := range []nodePair{{i, peer}, {peer, i}} {
				e.links[pair.from][pair.to] = link{canConnect: Unknown, considersAlive: Yes}
				e.uncertainLinks[pair] = linkDoubt{ruleIsolatedView, i}
			}
		}
	}
}

// isIsolatedInGossip reports whether gossip separates the node at index i from all running peers. A
// peer is separated from the node if either of the two considers the other dead.
func (e *ClusterEvidence) isIsolatedInGossip(i int) bool {
	for peer := range e.links {
		isRunningPeer := peer != i && e.NodeStates[peer].Running == Yes
		if isRunningPeer && e.links[i][peer].considersAlive != No && e.links[peer][i].considersAlive != No {
			return false
		}
	}
	return true
}

// buildConnectivity decides for each pair of nodes whether one can connect to the other, and stores
// the answers in e.connectivity. It also fills in e.aliveByGossipOnly and e.inMinority. All three
// are derived from the observations in e.links.
func (e *ClusterEvidence) buildConnectivity() {
	e.connectivity = make([][]Tristate, len(e.links))
	e.aliveByGossipOnly = make([]bool, len(e.links))
	hasBrokenLink := false
	for to := range e.links {
		hasBrokenLink = hasBrokenLink || e.isUnreachedByPeer(to)
		e.aliveByGossipOnly[to] = slices.ContainsFunc(e.links, func(outgoing []link) bool {
			return outgoing[to].canConnect == No && outgoing[to].considersAlive != No
		})
	}
	for from := range e.links {
		e.connectivity[from] = make([]Tristate, len(e.links))
		for to := range e.links {
			connects, doubt := e.inferConnectivity(from, to)
			// no broken link explains the failed request
			if connects == Yes && !hasBrokenLink && from != to && e.NodeStates[to].UnexplainedFailure {
				connects = Unknown
				doubt = linkDoubt{ruleDirectObservation, to}
			}
			e.connectivity[from][to] = connects
			if connects == Unknown {
				e.doubts = addReason(e.doubts, doubt.rule, e.NodeStates[doubt.node].ID)
			}
		}
	}
	e.markMinority()
}

// inferConnectivity reports whether the node at index from can connect to the node at index to. If
// that direction was not observed and the opposite direction is broken, the answer is No, because
// most network faults are symmetric. If the answer is Unknown, doubt gives the reason.
func (e *ClusterEvidence) inferConnectivity(from, to int) (connects Tristate, doubt linkDoubt) {
	forward, reverse := e.links[from][to], e.links[to][from]
	unobserved := link{canConnect: Unknown, considersAlive: Unknown}
	deadByGossipOnly := link{canConnect: Unknown, considersAlive: No}
	switch {
	case from == to:
		return Yes, doubt
	// only one side considers the other dead, and no connection failed
	case forward == deadByGossipOnly && reverse.considersAlive == Yes && reverse.canConnect != No:
		return Unknown, linkDoubt{ruleSharedGossip, to}
	case forward.canConnect == No,
		forward.canConnect == Unknown && reverse.canConnect == No,
		forward == deadByGossipOnly,
		forward == unobserved && reverse == deadByGossipOnly:
		return No, doubt
	// if an unresponsive node runs at all, it is behind a network partition
	case (e.NodeStates[from].Running == Unknown) != (e.NodeStates[to].Running == Unknown):
		return No, doubt
	case e.NodeStates[from].Flaky:
		return Unknown, linkDoubt{ruleLossyNode, from}
	case e.NodeStates[to].Flaky:
		return Unknown, linkDoubt{ruleLossyNode, to}
	case forward.canConnect == Unknown && e.uncertainLinks[nodePair{from, to}].rule != nil:
		return Unknown, e.uncertainLinks[nodePair{from, to}]
	case forward.canConnect == Unknown && e.aliveByGossipOnly[to]:
		return Unknown, linkDoubt{ruleSymmetricFault, to}
	}
	return Yes, doubt
}

// considersDead reports whether the failure detector of observer considers target dead.
func (e *ClusterEvidence) considersDead(observer, target cluster.NodeID) bool {
	i, j := e.nodeIndex(observer), e.nodeIndex(target)
	return e.links != nil && i >= 0 && j >= 0 && e.links[i][j].considersAlive == No
}
