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

// markReplacedNodes sets Node.replaced for each dead node whose address now belongs to another
// server, so that responses from that address are not taken as signs of life. The other server can
// be a live node (as happens when a server is renamed), a server that has not joined the cluster,
// or a server of another cluster.
//
// The SQL table "nodes" normally says which nodes are dead, but it may be missing or outdated. So a
// node also counts as live if it reported its own replicas, loglets or settings. It counts as dead
// if it reported none of these, and some peer considers it dead.
func (e *ClusterEvidence) markReplacedNodes() {
	consideredDead := make(map[cluster.NodeID]bool)
	for i := range e.Capture.Observations {
		if observation := &e.Capture.Observations[i]; observation.State == evidence.Dead {
			consideredDead[observation.Target.ID] = true
		}
	}
	var dead []*Node
	living := make(map[text.Untrusted]bool)
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		switch now := e.Capture.Live.Node(node.ID); {
		case node.Address == "":
		case e.hasOwnRows(node.ID):
			living[node.Address] = true
		case consideredDead[node.ID], now != nil && now.State == evidence.Dead:
			dead = append(dead, node)
		case now != nil && now.State.IsRunning():
			living[node.Address] = true
		}
	}
	for _, node := range dead {
		node.AddressHeldByOtherCluster = e.Capture.Record.LeadsToOtherCluster(node.Address)
		node.replaced = living[node.Address] || node.AddressHeldByUnjoinedServer || node.AddressHeldByOtherCluster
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

// inferNodeLiveness sets node.Running from signals, which summarizes what the capture observed
// about the node. It also records whether the node responds only intermittently, and whether
// restatectl can reach it.
//
// A node that does not respond may have stopped, or may be behind a network partition, so Running
// normally becomes Unknown. It becomes No if there is evidence of a stop: a refused connection, a
// graceful shutdown, a timeout on an open connection, or the loss of the node's storage. That
// evidence is not needed if singleHost is true: all nodes then run on one machine, which rules out
// a network partition.
//
// Running also becomes No if another server has taken the node's address, or if the node is about
// to exit (see isFailingToStart).
func (e *ClusterEvidence) inferNodeLiveness(node *Node, signals nodeSignals, singleHost bool) {
	unreached := e.isUnreachedByPeer(e.nodeIndex(node.ID))
	// If a peer cannot reach the node, restatectl queried that peer or ran next to it.
	clientFailed := signals.clientConnectFailed && !(unreached && signals.responded)
	unknownPeerFailed := signals.unreachableFromUnknownPeer && !unreached
	dead := e.appearsDead(node, signals.reportedDown, clientFailed)
	storageLost := node.StorageState.HasLostData()
	provenDown := storageLost || singleHost || node.FailureReason == evidence.ConnectionRefused ||
		node.FailureReason == evidence.ShutDown || node.FailureReason == evidence.TimedOut
	requestFailed := clientFailed || unknownPeerFailed
	showsLife := signals.responded || node.Starting || !dead // a new generation alone is no sign of life
	switch {
	case e.isFailingToStart(node):
		node.Running, node.Starting = No, false
	case node.replaced, node.departed && provenDown:
		node.Running = No
	case node.departed:
		node.Running = Unknown
	case node.recentlyStarted && showsLife:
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
	node.ClientHasNoRoute = node.UnreachableFromClient && e.isOutOfClientsReach(node, signals)
}

// isFailingToStart reports whether the node has just started, and is certain to exit again. A log
// server in the storage state data-loss does that at every start, but responds for a moment first.
//
// The result is false if the node's log server reports loglets. Such a server was already running
// when an operator set the state.
func (e *ClusterEvidence) isFailingToStart(node *Node) bool {
	exitsAtStart := node.StorageState.AwaitsRepair() && node.HasRole(cluster.RoleLogServer)
	isNewProcess := node.Starting || node.recentlyStarted
	return exitsAtStart && isNewProcess && !e.Capture.HasRunningLogServer(node.ID)
}

// appearsDead reports whether the capture suggests that node is down. If the SQL table "nodes" has
// an up-to-date row for the node, that row decides. Otherwise any of these signs is enough:
//   - A peer reported the node as down (reportedDown).
//   - The node's storage state is data-loss.
//   - restatectl could not connect to the node (clientFailed). The other requests of the capture
//     got no response from it either, although some other node did respond.
func (e *ClusterEvidence) appearsDead(node *Node, reportedDown, clientFailed bool) bool {
	live := e.Capture.Live.Node(node.ID)
	hasCurrentRow := live != nil && live.State != "" && !node.hasOutlived(live.Generation)
	if e.HasLivenessData && hasCurrentRow {
		// gossip may still arrive from a node that accepts no connections
		return live.State == evidence.Dead
	}
	isMissed := clientFailed && e.isMissedByEveryProbe(node.ID)
	// A server exits when it enters data-loss. An operator sets gone, also on a node that runs.
	return reportedDown || node.StorageState.AwaitsRepair() || isMissed
}

// hasOutlived reports whether the node has restarted since it ran with the given generation. It
// returns false if generation is 0, which means unknown.
func (n *Node) hasOutlived(generation uint32) bool {
	return generation != 0 && generation < n.Generation.Generation
}

// markLossyNodes sets Node.Flaky for the nodes that seem to lose network packets. The evidence is a
// dropped connection: one that closed before the response arrived.
//
// It marks the node that dropped the connections of the most peers, or several nodes if there is a
// tie. But if all drops involve one node that lost its connections to several peers, it marks that
// node instead. It marks only nodes that are running and did not start recently.
//
// Measured with Restate 1.8.1: dropped connections are the only symptom of a node whose network
// drops large packets, and such a node adds no redundancy.
func (e *ClusterEvidence) markLossyNodes() {
	if source := e.commonSourceOfDrops(); source >= 0 {
		if node := &e.NodeStates[source]; node.isSettled() {
			node.Flaky = true
		}
		return
	}
	signals := e.observed.nodes
	maxDropped := 1 // so that a node without any is not marked
	for i := range e.NodeStates {
		if e.NodeStates[i].isSettled() {
			maxDropped = max(maxDropped, len(signals[i].droppedConnectionsFrom))
		}
	}
	for i := range e.NodeStates {
		if node := &e.NodeStates[i]; node.isSettled() && len(signals[i].droppedConnectionsFrom) == maxDropped {
			node.Flaky = true
		}
	}
}

// commonSourceOfDrops looks for a single node that explains all connections that closed before
// their response. That node must have lost its connections to several running peers, and must be
// one end of every such connection. The result is its index in NodeStates, or -1 if there is no
// such node.
//
// Blaming one node clears its peers, which is safe only if the capture could reveal their faults in
// another way. So the result is also -1 if the capture did not test whether the partitions process
// requests (see evidence.Progress).
func (e *ClusterEvidence) commonSourceOfDrops() int {
	if e.Capture.Progress == nil {
		return -1
	}
	opened := make([]int, len(e.NodeStates))
	involved := make([]int, len(e.NodeStates))
	total := 0
	for target, signals := range e.observed.nodes {
		if !e.NodeStates[target].isSettled() {
			continue // a proxy accepts connections for a node that is down, and then closes them
		}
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

// These constants limit how far the clock of a node may be ahead of its peers' clocks. The peers
// consider such a node dead, but can still use its log server. That works reliably up to
// maxHarmlessClockLead, and no longer works beyond maxTolerableClockLead.
//
// Measured with Restate 1.8.1: a clock that was 5 s ahead or 10 minutes behind did no harm. At 8 s
// ahead, some partitions stopped once another node was down. At 40 s ahead, all partitions stopped.
const (
	maxHarmlessClockLead  = 6 * time.Second
	maxTolerableClockLead = 10 * time.Second
)

// detectClockSkew sets Node.ClockSkewed for each node that its peers consider dead although they
// can connect to it, which is the symptom of a wrong clock. It then estimates how far that clock is
// ahead, and adjusts the links between the node and its peers:
//   - Up to maxHarmlessClockLead, the links count as working.
//   - Up to maxTolerableClockLead, or if there is no estimate, they count as Unknown.
//   - Beyond that, the peers still consider the node dead.
func (e *ClusterEvidence) detectClockSkew() {
	for i := range e.links {
		e.NodeStates[i].ClockSkewed = e.showsClockSkew(i)
	}
	for i := range e.links {
		node := &e.NodeStates[i]
		if !node.ClockSkewed {
			continue
		}
		lead, known := e.estimateClockLead(node.ID)
		if known && lead >= time.Second {
			node.ClockLead = lead
		}
		node.ClockOffsetSeen = e.showsClockOffset(node.ID)
		if lead <= maxTolerableClockLead {
			harmless := known && lead <= maxHarmlessClockLead
			e.restoreSkewedLinks(i, harmless)
		}
	}
}

// restoreSkewedLinks undoes the effect of a wrong clock on e.links. skewed is the index of the node
// with that clock. Wherever a connection to or from that node works, it records that the target of
// the connection is considered alive. If harmless is false, the skew may still disturb requests, so
// it also changes the state of the connection to Unknown.
func (e *ClusterEvidence) restoreSkewedLinks(skewed int, harmless bool) {
	for peer := range e.links {
		if peer == skewed {
			continue
		}
		for _, pair := range []nodePair{{peer, skewed}, {skewed, peer}} {
			forward := &e.links[pair.from][pair.to]
			// the peer was not queried; its verdict was copied from others
			inferredFromGossip := pair.to == skewed && *forward == link{canConnect: Unknown, considersAlive: No}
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

// showsClockSkew reports whether gossip suggests that the node at index i has a wrong clock. Two
// conditions must hold:
//   - Some peer can connect to the node but considers it dead, and no peer that can connect
//     considers it alive. A peer that has just started may consider it alive, because the view of
//     such a peer is only assumed (see inferUnobservedLinks).
//   - The node can connect to such a peer, or considers that peer alive. This is not required of a
//     node without the admin role, which does not report on its peers.
func (e *ClusterEvidence) showsClockSkew(i int) bool {
	deadForPeer := false
	cannotReportPeers := e.NodeStates[i].LacksRole(cluster.RoleAdmin)
	for peer := range e.links {
		incoming, outgoing := e.links[peer][i], e.links[i][peer]
		isWitness := peer != i && !e.NodeStates[peer].recentlyStarted
		if isWitness && incoming == (link{canConnect: Yes, considersAlive: Yes}) {
			return false
		}
		maySeePeer := outgoing.considersAlive == Yes || outgoing.canConnect == Yes || cannotReportPeers
		if maySeePeer && incoming == (link{canConnect: Yes, considersAlive: No}) {
			deadForPeer = true
		}
	}
	return deadForPeer
}

// mayHaveClockOffset reports whether timestamps or a server log suggest that the clock of the given
// node differs from those of its peers. That suspicion is enough to keep the cluster from being
// reported as healthy, but not to name clock skew as a cause: see showsClockOffset.
func (e *ClusterEvidence) mayHaveClockOffset(id cluster.NodeID) bool {
	lead, _ := e.estimateClockLead(id)
	return lead.Abs() >= time.Second || e.hasLoggedClockOffset(id)
}

// maxStatusDelay is how old the reported status of a partition's replica can be while the replica
// works normally. Measured with Restate 1.7.12 on a busy machine.
const maxStatusDelay = 4 * time.Second

// showsClockOffset reports whether there is firm evidence that the clock of the given node differs
// from those of its peers: either a server log, or timestamps that overload cannot explain.
//
// Measured with Restate 1.8.1: an overloaded node reports its status late, and considers its peers
// dead because it misses their gossip. A node with clock skew still considers them alive.
func (e *ClusterEvidence) showsClockOffset(id cluster.NodeID) bool {
	lead, isKnown := e.estimateClockLead(id)
	if e.hasLoggedClockOffset(id) || lead > maxTolerableClockLead {
		return true
	}
	if !isKnown || e.consideredAllPeersDead(id) {
		return false
	}
	// A status that is merely late makes the clock of its node seem behind, and those of the peers
	// ahead. A real offset affects every timestamp, so a second estimate from all timestamps must
	// agree.
	all := latestTimestamps{node: id}
	all.addStatuses(e.Capture.Live)
	all.addRequests(e.Capture.Live)
	isAhead := min(lead, all.lead()) >= time.Second
	isBehind := max(lead, all.lead()) < -maxStatusDelay
	return isAhead || isBehind
}

// consideredAllPeersDead reports whether the given node considered each of its running peers dead
// at some time during the capture.
func (e *ClusterEvidence) consideredAllPeersDead(id cluster.NodeID) bool {
	isDeadVerdict := func(o evidence.Observation) bool { return o.Observer == id && o.State == evidence.Dead }
	return !slices.ContainsFunc(e.NodeStates, func(peer Node) bool {
		isRunningPeer := peer.ID != id && peer.Running == Yes
		return isRunningPeer && !slices.ContainsFunc(e.Capture.Observations.ForTarget(peer.ID), isDeadVerdict)
	})
}

// estimateClockLead estimates how far the clock of node id is ahead of its peers' clocks. lead is
// negative if the clock is behind.
//
// It compares the newest timestamp from the node with the newest from any peer. It uses the times
// at which replicas reported their status or, if those are missing, the times at which log servers
// received their last requests. known is false if the node or its peers have no timestamp.
func (e *ClusterEvidence) estimateClockLead(id cluster.NodeID) (lead time.Duration, known bool) {
	live := e.Capture.Live
	if live == nil {
		return 0, false
	}
	latest := latestTimestamps{node: id}
	latest.addStatuses(live)
	if !latest.hasBoth() {
		latest.addRequests(live)
	}
	if !latest.hasBoth() {
		return 0, false
	}
	return latest.lead(), true
}

// latestTimestamps collects the two times that are compared to estimate the clock offset of a node:
// the latest timestamp that the node itself reported (own), and the latest from any peer (ofPeers).
type latestTimestamps struct {
	node         cluster.NodeID
	own, ofPeers time.Time
}

func (l *latestTimestamps) add(reporter cluster.NodeID, timestamp time.Time) {
	switch {
	case reporter == l.node && timestamp.After(l.own):
		l.own = timestamp
	case reporter != l.node && timestamp.After(l.ofPeers):
		l.ofPeers = timestamp
	}
}

func (l *latestTimestamps) addStatuses(live *evidence.LiveState) {
	for i := range live.Processors {
		l.add(live.Processors[i].Node.ID, live.Processors[i].ReportTime)
	}
}

func (l *latestTimestamps) addRequests(live *evidence.LiveState) {
	for i := range live.Loglets {
		l.add(live.Loglets[i].Node.ID, live.Loglets[i].LastRequestTime)
	}
}

func (l *latestTimestamps) lead() time.Duration { return l.own.Sub(l.ofPeers) }

func (l *latestTimestamps) hasBoth() bool { return !l.own.IsZero() && !l.ofPeers.IsZero() }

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
