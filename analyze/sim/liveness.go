package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// gossipSettleTime is how long after a node's start its peers may still report stale observations
// of it.
const gossipSettleTime = 15 * time.Second

// markReplacedNodes finds the dead nodes whose address now belongs to a live node, as happens when
// a server is renamed, or to an unjoined server. Responses from that address describe the new
// server. The table of nodes may be missing or may lag, so a node also counts as live if it
// returned rows of its own, and as dead if it did not and some peer considers it dead.
func (e *ClusterEvidence) markReplacedNodes() {
	consideredDead := make(map[cluster.NodeID]bool)
	for i := range e.Capture.Observations {
		if observation := &e.Capture.Observations[i]; observation.State == evidence.Dead {
			consideredDead[observation.Target.ID] = true
		}
	}
	hasOwnRows := make(map[cluster.NodeID]bool)
	for _, id := range e.nodesWithOwnRows() {
		hasOwnRows[id] = true
	}
	var dead []*Node
	living := make(map[text.Untrusted]bool)
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		switch now := e.Capture.Live.Node(node.ID); {
		case node.Address == "":
		case hasOwnRows[node.ID]:
			living[node.Address] = true
		case consideredDead[node.ID], now != nil && now.State == evidence.Dead:
			dead = append(dead, node)
		case now != nil && now.State.IsRunning():
			living[node.Address] = true
		}
	}
	for _, node := range dead {
		node.replaced = living[node.Address] || node.AddressHeldByUnjoinedServer
	}
}

// inferRunningNodes decides for each node whether it is running.
func (e *ClusterEvidence) inferRunningNodes() {
	singleHost := !slices.ContainsFunc(e.NodeStates, func(n Node) bool { return !n.HasLoopbackAddress() })
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		e.inferNodeLiveness(node, e.observed.nodes[i], singleHost)
		if node.Running == Unknown {
			e.doubts = addReason(e.doubts, ruleUnresponsiveNode, node.ID)
		}
	}
}

// inferNodeLiveness decides whether a node is running. An unresponsive node may be dead or behind a
// network partition. It counts as down only after a refused connection, a graceful shutdown, a
// request that timed out on an open connection, or the loss of its storage, or if singleHost rules
// out a network partition.
func (e *ClusterEvidence) inferNodeLiveness(node *Node, signals nodeSignals, singleHost bool) {
	unreached := e.isUnreachedByPeer(e.nodeIndex(node.ID))
	// If a peer cannot reach the node, restatectl queried that peer or ran next to it.
	clientFailed := signals.clientConnectFailed && !(unreached && signals.responded)
	unknownPeerFailed := signals.unreachableFromUnknownPeer && !unreached
	storageLost := node.StorageState.HasLostData()
	isMissed := clientFailed && e.isMissedByEveryProbe(node.ID)
	// A server exits when it enters data-loss. An operator sets gone, also on a node that runs.
	dead := signals.reportedDown || node.StorageState.AwaitsRepair() || isMissed
	live := e.Capture.Live.Node(node.ID)
	if e.HasLivenessData && live != nil && live.State != "" && !node.hasOutlived(live.Generation) {
		// gossip may still arrive from a node that accepts no connections
		dead = live.State == evidence.Dead
	}
	provenDown := storageLost || singleHost || node.FailureReason == evidence.ConnectionRefused ||
		node.FailureReason == evidence.ShutDown || node.FailureReason == evidence.TimedOut
	requestFailed := clientFailed || unknownPeerFailed
	switch {
	case node.replaced:
		node.Running = No
	case node.recentlyStarted:
		node.UnexplainedFailure = node.UnexplainedFailure && node.Starting
	case signals.responded:
		flakyForPeer := unknownPeerFailed && signals.reachedByUnknownPeer
		flakyForClient := clientFailed && e.Capture.Record.IsMetadataStoreSlow()
		node.Flaky = flakyForPeer || flakyForClient
		node.UnreachableFromClient = clientFailed
		e.hasFlakyNode = e.hasFlakyNode || flakyForPeer
	case dead && provenDown:
		node.Running = No
	case dead:
		node.Running = Unknown
	case !unreached && requestFailed:
		node.Flaky = unknownPeerFailed || e.Capture.Record.IsMetadataStoreSlow()
		node.UnreachableFromClient = clientFailed
	}
}

// hasOutlived reports whether generation is known, and older than that of the node.
func (n *Node) hasOutlived(generation uint32) bool {
	return generation != 0 && generation < n.Generation.Generation
}

// markLossyNodes marks as flaky the running nodes to which the most peers' connections closed
// before the response. Measured with Restate 1.8.1: this is the only symptom of a node whose
// network drops large packets, and such a node adds no redundancy. If one observer lost
// its connections to several peers, that observer is flaky instead.
func (e *ClusterEvidence) markLossyNodes() {
	signals := e.observed.nodes
	maxDropped := 1
	for i := range e.NodeStates {
		if e.NodeStates[i].isSettled() {
			maxDropped = max(maxDropped, len(signals[i].droppedConnectionsFrom))
		}
	}
	source := e.commonSourceOfDrops()
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		lossy := i == source
		if source < 0 {
			lossy = len(signals[i].droppedConnectionsFrom) == maxDropped
		}
		if lossy && node.isSettled() {
			node.Flaky = true
		}
	}
}

// commonSourceOfDrops returns the index of the node whose connections to several peers closed, if
// no connection between two other nodes did. Otherwise it returns -1. Blaming that node clears its
// peers, so it also returns -1 if no samples or reads would reveal a fault of those peers.
func (e *ClusterEvidence) commonSourceOfDrops() int {
	if e.Capture.Progress == nil {
		return -1
	}
	opened := make([]int, len(e.NodeStates))
	involved := make([]int, len(e.NodeStates))
	total := 0
	for target, signals := range e.observed.nodes {
		for _, source := range signals.droppedConnectionsFrom {
			opened[source]++
			involved[source]++
			involved[target]++
			total++
		}
	}
	for i := range opened {
		if opened[i] > 1 && involved[i] == total {
			return i
		}
	}
	return -1
}

// inferUnobservedLinks fills in the links for which the capture has no current, direct observation.
func (e *ClusterEvidence) inferUnobservedLinks() {
	signals := e.observed.nodes
	failedDuringCapture := e.observed.failedLinks
	// a failure that a known peer reported explains that of an unidentified one
	unknownPeerFailed := make([]bool, len(e.links))
	for j := range e.links {
		unknownPeerFailed[j] = signals[j].unreachableFromUnknownPeer && !e.isUnreachedByPeer(j)
	}
	for i := range e.links {
		for j := range e.links {
			forward := &e.links[i][j]
			eitherJustStarted := e.NodeStates[i].recentlyStarted || e.NodeStates[j].recentlyStarted
			// the node that produced the status output is among the nodes that it reached
			mayBeUnknownPeer := signals[i].reachedByUnknownPeer && !e.NodeStates[i].Flaky
			targetMissed := unknownPeerFailed[j] && !signals[j].reachedByUnknownPeer && e.NodeStates[j].Running == Yes
			switch {
			case i == j:
				*forward = link{Yes, Yes}
			case eitherJustStarted && !failedDuringCapture[[2]int{i, j}] && !failedDuringCapture[[2]int{j, i}]:
				*forward = link{Yes, Yes} // the observations predate the node's start
			case e.observed.unexplainedLinks[[2]int{i, j}]:
				forward.canConnect = min(forward.canConnect, Unknown)
			// the source listed all peers that it cannot reach
			case signals[i].reportedPeers && forward.canConnect != No:
				forward.canConnect = Yes
			case mayBeUnknownPeer && targetMissed && forward.canConnect == Unknown && forward.considersAlive != Yes:
				forward.canConnect = No
			}
		}
	}
}

// dropTransientVerdicts discards the "dead" verdicts that a short pause of a process explains.
// Nothing else may be wrong with the peer: no request to it failed, its clock shows no offset, and
// it served a read, which comes after all verdicts. Another view must also contradict the verdict:
//   - the observer considered the peer alive at the other end of the capture, or
//   - the observer considered all its peers dead, and the last view has both nodes as alive. Clock
//     skew looks different: the skewed node considers all its peers alive.
func (e *ClusterEvidence) dropTransientVerdicts() {
	servedRead := e.nodesThatServedReads()
	isAliveAtEnd := func(i int) bool {
		last := e.Capture.Live.Node(e.NodeStates[i].ID)
		return last != nil && last.State.IsRunning()
	}
	for observer, outgoing := range e.links {
		var responsive []int // the peers without a symptom that the observer considers dead
		seesLivePeer := false
		for peer, forward := range outgoing {
			node := &e.NodeStates[peer]
			if peer != observer && forward.considersAlive == Yes {
				seesLivePeer = true
			}
			deadButReachable := forward == link{canConnect: Yes, considersAlive: No}
			if deadButReachable && node.FailureReason == "" && servedRead[node.ID] && !e.showsClockOffset(node.ID) {
				responsive = append(responsive, peer)
			}
		}
		// with a single such peer, the fault may as well be in that node
		wasPaused := !seesLivePeer && len(responsive) > 1 && isAliveAtEnd(observer)
		for _, peer := range responsive {
			explainedByPause := wasPaused && isAliveAtEnd(peer)
			if explainedByPause || e.observed.seenAlive[[2]int{observer, peer}] {
				outgoing[peer].considersAlive = Yes
			}
		}
	}
}

// propagateGossip copies "dead" verdicts to nodes that were not queried, because nodes that
// consider each other alive share their verdicts through gossip. If two nodes both see no live
// peer, their verdicts on each other are discarded: both may merely be slow.
func (e *ClusterEvidence) propagateGossip() {
	seesNoPeer := make([]bool, len(e.links))
	for observer, outgoing := range e.links {
		seesNoPeer[observer] = !slices.ContainsFunc(slices.Delete(slices.Clone(outgoing), observer, observer+1),
			func(forward link) bool { return forward.considersAlive == Yes })
	}
	var dead [][2]int // pairs of an observer and a node that it considers dead
	for observer, outgoing := range e.links {
		for target := range outgoing {
			if outgoing[target].considersAlive == No && seesNoPeer[observer] && seesNoPeer[target] {
				outgoing[target].considersAlive = Unknown
			} else if outgoing[target].considersAlive == No {
				dead = append(dead, [2]int{observer, target})
			}
		}
	}
	for _, verdict := range dead {
		observer, target := verdict[0], verdict[1]
		for peer, forward := range e.links[observer] {
			other := &e.links[peer][target]
			if peer != target && forward.considersAlive == Yes && *other == (link{Unknown, Unknown}) {
				other.considersAlive = No
			}
		}
	}
}

// Peers consider a node dead if its clock is ahead, but its log server keeps serving them: reliably
// up to maxHarmlessClockLead, and not beyond maxTolerableClockLead. Measured with Restate 1.8.1: 5
// s ahead and 10 minutes behind did no harm, 8 s ahead stopped some partitions once another node
// was down, and 40 s ahead stopped all.
const (
	maxHarmlessClockLead  = 6 * time.Second
	maxTolerableClockLead = 10 * time.Second
)

// detectClockSkew marks the nodes that peers can connect to but consider dead. Their links count as
// working if the clock lead is harmless, and as Unknown if the lead is borderline or cannot be
// estimated.
func (e *ClusterEvidence) detectClockSkew() {
	for i := range e.links {
		e.NodeStates[i].ClockSkewed = e.showsClockSkew(i)
	}
	for i := range e.links {
		if !e.NodeStates[i].ClockSkewed {
			continue
		}
		ahead, known := e.estimateClockLead(e.NodeStates[i].ID)
		if known && ahead >= time.Second {
			e.NodeStates[i].ClockLead = ahead
		}
		e.NodeStates[i].ClockOffsetSeen = e.showsClockOffset(e.NodeStates[i].ID)
		if ahead <= maxTolerableClockLead {
			e.restoreSkewedLinks(i, known && ahead <= maxHarmlessClockLead)
		}
	}
}

// restoreSkewedLinks discards the "dead" verdicts on the working links of the node at index skewed.
// Unless its clock lead is harmless, it leaves these links Unknown.
func (e *ClusterEvidence) restoreSkewedLinks(skewed int, harmless bool) {
	for peer := range e.links {
		if peer == skewed {
			continue
		}
		for _, pair := range [][2]int{{peer, skewed}, {skewed, peer}} {
			forward := &e.links[pair[0]][pair[1]]
			// the peer was not queried; its verdict was copied from others
			inferredFromGossip := pair[1] == skewed && *forward == link{Unknown, No}
			if forward.canConnect != Yes && !inferredFromGossip {
				continue
			}
			forward.considersAlive = Yes
			if !harmless {
				forward.canConnect = Unknown
				e.uncertainLinks[pair] = linkDoubt{ruleClockSkew, skewed}
			}
		}
	}
}

// discountIsolatedViews handles a node that gossip shows as isolated from every running peer,
// although connections succeed in both directions and there is no sign of clock skew. A short
// process pause looks the same, so its links are marked Unknown instead of broken.
func (e *ClusterEvidence) discountIsolatedViews() {
	for i := range e.links {
		var connected []int
		isolated := !e.NodeStates[i].ClockSkewed
		for j := range e.links {
			forward, reverse := e.links[i][j], e.links[j][i]
			isRunningPeer := i != j && e.NodeStates[j].Running == Yes
			if isRunningPeer && forward.considersAlive != No && reverse.considersAlive != No {
				isolated = false
			}
			if i != j && forward.canConnect == Yes && reverse.canConnect == Yes && !e.NodeStates[j].ClockSkewed {
				connected = append(connected, j)
			}
		}
		if !isolated {
			continue
		}
		for _, j := range connected {
			for _, pair := range [][2]int{{i, j}, {j, i}} {
				e.links[pair[0]][pair[1]] = link{Unknown, Yes}
				e.uncertainLinks[pair] = linkDoubt{ruleIsolatedView, i}
			}
		}
	}
}

// showsClockSkew reports whether all peers that can connect to node i consider it dead, while node
// i considers one of them alive or can connect to it. The second condition is waived for a node
// without the admin role, which does not report on its peers.
func (e *ClusterEvidence) showsClockSkew(i int) bool {
	dead := false
	cannotReportPeers := e.NodeStates[i].lacksRole(cluster.RoleAdmin)
	for j := range e.links {
		forward, reverse := e.links[j][i], e.links[i][j]
		if j != i && forward == (link{Yes, Yes}) {
			return false
		}
		maySeePeer := reverse.considersAlive == Yes || reverse.canConnect == Yes || cannotReportPeers
		if maySeePeer && forward == (link{canConnect: Yes, considersAlive: No}) {
			dead = true
		}
	}
	return dead
}

// showsClockOffset reports whether timestamps or a server log show that the clock of a node differs
// from those of its peers.
func (e *ClusterEvidence) showsClockOffset(id cluster.NodeID) bool {
	lead, known := e.estimateClockLead(id)
	timestampsDiffer := known && lead.Abs() >= time.Second
	return timestampsDiffer || e.hasLoggedClockOffset(id)
}

// estimateClockLead returns how far the clock of a node is ahead of its peers. It compares the
// timestamps of processor statuses or, failing that, of the last loglet requests. known is false if
// either side has no timestamp.
func (e *ClusterEvidence) estimateClockLead(id cluster.NodeID) (lead time.Duration, known bool) {
	if e.Capture.Live == nil {
		return 0, false
	}
	var own, others time.Time
	record := func(node cluster.NodeID, at time.Time) {
		latest := &others
		if node == id {
			latest = &own
		}
		if at.After(*latest) {
			*latest = at
		}
	}
	for i := range e.Capture.Live.Processors {
		record(e.Capture.Live.Processors[i].Node.ID, e.Capture.Live.Processors[i].ReportTime)
	}
	if own.IsZero() || others.IsZero() {
		for i := range e.Capture.Live.Loglets {
			record(e.Capture.Live.Loglets[i].Node.ID, e.Capture.Live.Loglets[i].LastRequestTime)
		}
	}
	if own.IsZero() || others.IsZero() {
		return 0, false
	}
	return own.Sub(others), true
}

// buildConnectivity computes the connectivity matrix and aliveByGossipOnly from the links.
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
}

// inferConnectivity reports whether node from can connect to node to. A link without observations
// is assumed to be broken if the reverse link is, since most network faults are symmetric. doubt is
// the reason if connects is Unknown.
func (e *ClusterEvidence) inferConnectivity(from, to int) (connects Tristate, doubt linkDoubt) {
	forward, reverse := e.links[from][to], e.links[to][from]
	switch {
	case from == to:
		return Yes, doubt
	// only one side considers the other dead, and no connection failed
	case forward == link{Unknown, No} && reverse.considersAlive == Yes && reverse.canConnect != No:
		return Unknown, linkDoubt{ruleSharedGossip, to}
	case forward.canConnect == No,
		forward.canConnect == Unknown && reverse.canConnect == No,
		forward == link{Unknown, No},
		forward == link{Unknown, Unknown} && reverse == link{Unknown, No}:
		return No, doubt
	// if an unresponsive node runs at all, it is behind a network partition
	case (e.NodeStates[from].Running == Unknown) != (e.NodeStates[to].Running == Unknown):
		return No, doubt
	case e.NodeStates[from].Flaky:
		return Unknown, linkDoubt{ruleLossyNode, from}
	case e.NodeStates[to].Flaky:
		return Unknown, linkDoubt{ruleLossyNode, to}
	case forward.canConnect == Unknown && e.uncertainLinks[[2]int{from, to}].rule != nil:
		return Unknown, e.uncertainLinks[[2]int{from, to}]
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
