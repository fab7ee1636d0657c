package sim

import (
	"net"
	"net/url"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// gossipSettleTime is how long after a node's start its peers may still report stale observations
// of it.
const gossipSettleTime = 15 * time.Second

// nodeSignals collects the liveness signals that a capture contains for one node.
type nodeSignals struct {
	responded                  bool  // the node itself responded to a request
	reportedPeers              bool  // the node reported which peers it can reach
	reportedDown               bool  // a peer considers the node dead or could not connect
	clientConnectFailed        bool  // restatectl could not connect to the node
	reachedByUnknownPeer       bool  // an unidentified peer reached the node
	unreachableFromUnknownPeer bool  // an unidentified peer could not reach the node
	droppedConnectionsFrom     []int // indexes of peers whose connection closed before the response
}

// inferLiveness derives from the observations which nodes are running and which can connect to
// which.
func (e *Evidence) inferLiveness() {
	signals := make([]nodeSignals, len(e.NodeStates))
	for _, id := range e.nodesWithOwnRows() {
		if i := e.nodeIndex(id); i >= 0 {
			signals[i].responded = true
		}
	}
	if len(e.NodeStates) <= maxNodesForLinkMatrix {
		e.links = make(linkMatrix, len(e.NodeStates))
		for i := range e.links {
			e.links[i] = slices.Repeat([]link{{Unknown, Unknown}}, len(e.NodeStates))
		}
	}
	e.markUnjoinedServers()
	replaced := e.replacedNodes()
	for _, id := range e.Snapshot.Manifest.RelayingNodes() {
		if i := e.nodeIndex(id); i >= 0 && !replaced[id] {
			signals[i].responded = true
		}
	}
	failedDuringCapture := make(map[[2]int]bool) // links that failed while the capture was taken
	for i := range e.Snapshot.Observations {
		observation := &e.Snapshot.Observations[i]
		target := e.nodeIndex(observation.Target.ID)
		if target < 0 || replaced[observation.Observer] || observation.State.IsRunning() && replaced[observation.Target.ID] {
			continue
		}
		e.HasLivenessData = e.HasLivenessData || observation.State.IsRunning()
		staleGeneration := observation.Target.Generation != 0 && observation.Target.Generation < e.NodeStates[target].Generation.Generation
		e.recordNodeObservation(&signals[target], target, observation, staleGeneration)
		observer := e.nodeIndex(observation.Observer)
		if observer >= 0 && observer != target && e.links != nil && !staleGeneration {
			e.links[observer][target].applyObservation(observation)
			if observation.Reason == snapshots.UnknownReason {
				e.uncertainLinks[[2]int{observer, target}] = true
			}
			if observation.Reason == snapshots.ConnectionClosed && !slices.Contains(signals[target].droppedConnectionsFrom, observer) {
				signals[target].droppedConnectionsFrom = append(signals[target].droppedConnectionsFrom, observer)
			}
			if observation.State == snapshots.Offline && observation.Direct &&
				observation.Reason != snapshots.Throttled && observation.Reason != snapshots.TimedOut {
				failedDuringCapture[[2]int{observer, target}] = failedDuringCapture[[2]int{observer, target}] ||
					!e.concernsPreviousProcess(observation)
			}
		}
	}
	e.markJustStartedNodes(replaced)
	e.markReusedGenerations()
	singleHost := !slices.ContainsFunc(e.NodeStates, func(n Node) bool { return !isLoopback(string(n.Address)) })
	for i := range e.NodeStates {
		e.inferNodeLiveness(&e.NodeStates[i], &signals[i], singleHost || replaced[e.NodeStates[i].ID])
	}
	e.markLossyNodes(signals)
	e.inferUnobservedLinks(signals, failedDuringCapture)
	e.propagateGossip()
	e.detectClockSkew()
	e.discountIsolatedViews()
	e.buildConnectivity()
}

// replacedNodes returns the dead nodes whose address now belongs to a live node, as happens when a
// server is renamed, or to an unjoined server. Responses from that address describe the new server.
func (e *Evidence) replacedNodes() map[cluster.NodeID]bool {
	var dead []*snapshots.Node
	living := make(map[text.Untrusted]bool)
	for i := range e.NodeStates {
		node := e.NodeStates[i].Node
		switch now := e.Snapshot.Live.Node(node.ID); {
		case now == nil || node.Address == "":
		case now.State.IsRunning():
			living[node.Address] = true
		case now.State == snapshots.Dead:
			dead = append(dead, node)
		}
	}
	ids := make(map[cluster.NodeID]bool)
	for _, node := range dead {
		if living[node.Address] || e.Node(node.ID).AddressHeldByUnjoinedServer {
			ids[node.ID] = true
		}
	}
	return ids
}

// nodesWithOwnRows returns the nodes that contributed rows to the processor, loglet or settings
// tables. Only a node itself produces these rows, so they prove that it responded.
func (e *Evidence) nodesWithOwnRows() (ids []cluster.NodeID) {
	if e.Snapshot.Live == nil {
		return nil
	}
	for i := range e.Snapshot.Live.Processors {
		ids = append(ids, e.Snapshot.Live.Processors[i].Node.ID)
	}
	for i := range e.Snapshot.Live.Loglets {
		ids = append(ids, e.Snapshot.Live.Loglets[i].Node.ID)
	}
	for i := range e.Snapshot.Live.Settings {
		ids = append(ids, e.Snapshot.Live.Settings[i].Node)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// recordNodeObservation adds one observation to the signals and state of the node at index target.
// staleGeneration means that the observation is of an earlier generation of the node.
func (e *Evidence) recordNodeObservation(signals *nodeSignals, target int, observation *snapshots.Observation, staleGeneration bool) {
	node := &e.NodeStates[target]
	knownObserver := e.nodeIndex(observation.Observer) >= 0
	self := knownObserver && observation.Observer == observation.Target.ID
	node.Starting = node.Starting || observation.Reason == snapshots.NotReady
	node.UnexplainedFailure = node.UnexplainedFailure || observation.Reason == snapshots.UnknownReason
	node.recentlyStarted = node.recentlyStarted || node.Starting || observation.Uptime > 0 && observation.Uptime < gossipSettleTime
	switch {
	case observation.FromClient && observation.State == snapshots.Offline:
		signals.clientConnectFailed = true
	case observation.FromClient && observation.State.IsRunning(), self && observation.State.IsRunning():
		signals.responded = true
		signals.reportedPeers = signals.reportedPeers || self && observation.Direct
	case observation.Direct && observation.State.IsRunning():
		signals.responded, signals.reachedByUnknownPeer = true, signals.reachedByUnknownPeer || !knownObserver
	case staleGeneration:
	case observation.State == snapshots.Dead:
		signals.reportedDown = true
	case observation.State == snapshots.Offline && !knownObserver:
		signals.reportedDown, signals.unreachableFromUnknownPeer = true, true
	}
	if (observation.FromClient || !staleGeneration) && reasonSpecificity(observation.Reason) > reasonSpecificity(node.FailureReason) {
		node.FailureReason = observation.Reason
	}
}

// reasonSpecificity ranks failure reasons by how well they explain why a node did not respond.
// Repeated requests can fail for different reasons, and the highest rank is kept.
func reasonSpecificity(reason snapshots.FailureReason) int {
	switch reason {
	case "":
		return 0
	case snapshots.Throttled:
		return 1
	case snapshots.ConnectionRefused, snapshots.ShutDown: // the process has exited
		return 3
	}
	return 2
}

// applyObservation updates the link with an observation that its source made of its target.
func (l *link) applyObservation(observation *snapshots.Observation) {
	switch {
	// the connection succeeded, so the fault is in the target, not the link
	case observation.Reason == snapshots.TimedOut, observation.Reason == snapshots.ConnectionClosed:
	case observation.State == snapshots.Offline:
		l.canConnect = No
	case observation.Direct:
		if observation.State.IsRunning() && l.canConnect == Unknown {
			l.canConnect = Yes
		}
	case observation.State == snapshots.Dead:
		l.considersAlive = No
	case observation.State.IsRunning() && l.considersAlive == Unknown:
		l.considersAlive = Yes
	}
}

// inferNodeLiveness decides whether a node is running. An unresponsive node may be dead or behind a
// network partition. It counts as down only after a refused connection, a graceful shutdown, a
// request that timed out on an open connection, or the loss of its storage, or if singleHost rules
// out a network partition.
func (e *Evidence) inferNodeLiveness(node *Node, signals *nodeSignals, singleHost bool) {
	unreached := slices.ContainsFunc(e.links, func(outgoing []link) bool { return outgoing[e.nodeIndex(node.ID)].canConnect == No })
	if unreached {
		// restatectl queried, or ran next to, a node that cannot reach this one
		signals.clientConnectFailed, signals.unreachableFromUnknownPeer = signals.clientConnectFailed && !signals.responded, false
	}
	storageLost := node.StorageState == cluster.StorageDataLoss || node.StorageState == cluster.StorageGone
	dead := signals.reportedDown || storageLost
	live := e.Snapshot.Live.Node(node.ID)
	if e.HasLivenessData && live != nil && live.State != "" && (live.Generation == 0 || live.Generation >= node.Generation.Generation) {
		// gossip may still arrive from a node that accepts no connections
		dead = live.State == snapshots.Dead
	}
	provenDown := node.FailureReason == snapshots.ConnectionRefused || node.FailureReason == snapshots.ShutDown ||
		node.FailureReason == snapshots.TimedOut
	switch {
	case node.recentlyStarted:
		node.UnexplainedFailure = node.UnexplainedFailure && node.Starting
	case signals.responded:
		node.Flaky, node.UnreachableFromClient = signals.unreachableFromUnknownPeer && signals.reachedByUnknownPeer ||
			signals.clientConnectFailed && e.Snapshot.Manifest.IsMetadataStoreSlow(), signals.clientConnectFailed
		e.hasFlakyNode = e.hasFlakyNode || signals.unreachableFromUnknownPeer && signals.reachedByUnknownPeer
	case dead && (storageLost || singleHost || provenDown):
		node.Running = No
	case dead:
		node.Running = Unknown
	case !unreached && (signals.clientConnectFailed || signals.unreachableFromUnknownPeer):
		node.Flaky = signals.unreachableFromUnknownPeer || e.Snapshot.Manifest.IsMetadataStoreSlow()
		node.UnreachableFromClient = signals.clientConnectFailed
	}
}

// markLossyNodes marks as flaky the running nodes to which the most peers' connections closed
// before the response. Measured with Restate 1.8.1: this is the only symptom of a node whose
// network drops large packets, and such a node adds no redundancy.
func (e *Evidence) markLossyNodes(signals []nodeSignals) {
	maxDropped := 1
	for i := range e.NodeStates {
		if e.NodeStates[i].Running == Yes && !e.NodeStates[i].recentlyStarted {
			maxDropped = max(maxDropped, len(signals[i].droppedConnectionsFrom))
		}
	}
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		node.Flaky = node.Flaky || node.Running == Yes && !node.recentlyStarted && len(signals[i].droppedConnectionsFrom) == maxDropped
	}
}

// inferUnobservedLinks fills in the links for which the capture has no current, direct observation.
func (e *Evidence) inferUnobservedLinks(signals []nodeSignals, failedDuringCapture map[[2]int]bool) {
	for i := range e.links {
		for j := range e.links {
			forward := &e.links[i][j]
			switch {
			case i == j:
				*forward = link{Yes, Yes}
			case (e.NodeStates[i].recentlyStarted || e.NodeStates[j].recentlyStarted) &&
				!failedDuringCapture[[2]int{i, j}] && !failedDuringCapture[[2]int{j, i}]:
				*forward = link{Yes, Yes} // the observations predate the node's start
			case e.uncertainLinks[[2]int{i, j}]:
				forward.canConnect = min(forward.canConnect, Unknown)
			// the source listed all peers that it cannot reach
			case signals[i].reportedPeers && forward.canConnect != No:
				forward.canConnect = Yes
			case forward.canConnect == Unknown && signals[j].unreachableFromUnknownPeer &&
				!signals[j].reachedByUnknownPeer && e.NodeStates[j].Running == Yes && signals[i].reachedByUnknownPeer &&
				!e.NodeStates[i].Flaky && forward.considersAlive != Yes:
				// the node that produced the status output is among the nodes that it reached
				forward.canConnect = No
			}
		}
	}
}

// propagateGossip copies "dead" verdicts to nodes that were not queried, because nodes that
// consider each other alive share their verdicts through gossip. If two nodes both see no live
// peer, their verdicts on each other are discarded: both may merely be slow.
func (e *Evidence) propagateGossip() {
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
		for peer, forward := range e.links[verdict[0]] {
			other := &e.links[peer][verdict[1]]
			if peer != verdict[1] && forward.considersAlive == Yes && *other == (link{Unknown, Unknown}) {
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
func (e *Evidence) detectClockSkew() {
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
		e.NodeStates[i].ClockOffsetSeen = known && ahead.Abs() >= time.Second || e.hasLoggedClockOffset(e.NodeStates[i].ID)
		if ahead > maxTolerableClockLead {
			continue
		}
		for j := range e.links {
			for _, pair := range [][2]int{{j, i}, {i, j}} {
				forward := &e.links[pair[0]][pair[1]]
				// j was not queried; its verdict was copied from peers
				inferredFromGossip := pair[1] == i && *forward == link{Unknown, No}
				if forward.canConnect != Yes && !inferredFromGossip || i == j {
					continue
				}
				forward.considersAlive = Yes
				if !known || ahead > maxHarmlessClockLead {
					forward.canConnect, e.uncertainLinks[pair] = Unknown, true
				}
			}
		}
	}
}

// discountIsolatedViews handles a node that gossip shows as isolated from every running peer,
// although connections succeed in both directions and there is no sign of clock skew. A short
// process pause looks the same, so its links are marked Unknown instead of broken.
func (e *Evidence) discountIsolatedViews() {
	for i := range e.links {
		var connected []int
		isolated := !e.NodeStates[i].ClockSkewed
		for j := range e.links {
			forward, reverse := e.links[i][j], e.links[j][i]
			isolated = isolated && (i == j || e.NodeStates[j].Running != Yes || forward.considersAlive == No ||
				reverse.considersAlive == No)
			if i != j && forward.canConnect == Yes && reverse.canConnect == Yes && !e.NodeStates[j].ClockSkewed {
				connected = append(connected, j)
			}
		}
		if !isolated {
			continue
		}
		for _, j := range connected {
			for _, pair := range [][2]int{{i, j}, {j, i}} {
				e.links[pair[0]][pair[1]], e.uncertainLinks[pair] = link{Unknown, Yes}, true
			}
		}
	}
}

// showsClockSkew reports whether all peers that can connect to node i consider it dead, while node
// i considers one of them alive or can connect to it. The second condition is waived for a node
// without the admin role, which does not report on its peers.
func (e *Evidence) showsClockSkew(i int) bool {
	dead, cannotReportPeers := false, len(e.NodeStates[i].Roles) > 0 && !e.NodeStates[i].HasRole(cluster.RoleAdmin)
	for j := range e.links {
		forward, reverse := e.links[j][i], e.links[i][j]
		if j != i && forward == (link{Yes, Yes}) {
			return false
		}
		dead = dead || forward == link{canConnect: Yes, considersAlive: No} &&
			(reverse.considersAlive == Yes || reverse.canConnect == Yes || cannotReportPeers)
	}
	return dead
}

// estimateClockLead returns how far the clock of a node is ahead of its peers. It compares the
// timestamps of processor statuses or, failing that, of the last loglet requests. known is false if
// either side has no timestamp.
func (e *Evidence) estimateClockLead(id cluster.NodeID) (lead time.Duration, known bool) {
	if e.Snapshot.Live == nil {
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
	for i := range e.Snapshot.Live.Processors {
		record(e.Snapshot.Live.Processors[i].Node.ID, e.Snapshot.Live.Processors[i].ReportTime)
	}
	if own.IsZero() || others.IsZero() {
		for i := range e.Snapshot.Live.Loglets {
			record(e.Snapshot.Live.Loglets[i].Node.ID, e.Snapshot.Live.Loglets[i].LastRequestTime)
		}
	}
	if own.IsZero() || others.IsZero() {
		return 0, false
	}
	return own.Sub(others), true
}

// isLoopback reports whether the host of the URL address is localhost or a loopback IP address.
func isLoopback(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// buildConnectivity computes the connectivity matrix and aliveByGossipOnly from the links.
func (e *Evidence) buildConnectivity() {
	e.connectivity, e.aliveByGossipOnly = make([][]Tristate, len(e.links)), make([]bool, len(e.links))
	hasBrokenLink := false
	for to := range e.links {
		hasBrokenLink = hasBrokenLink || slices.ContainsFunc(e.links, func(outgoing []link) bool { return outgoing[to].canConnect == No })
		e.aliveByGossipOnly[to] = slices.ContainsFunc(e.links, func(outgoing []link) bool {
			return outgoing[to].canConnect == No && outgoing[to].considersAlive != No
		})
	}
	for from := range e.links {
		e.connectivity[from] = make([]Tristate, len(e.links))
		for to := range e.links {
			e.connectivity[from][to] = e.inferConnectivity(from, to)
			// no broken link explains the failed request
			if !hasBrokenLink && from != to && e.NodeStates[to].UnexplainedFailure {
				e.connectivity[from][to] = min(e.connectivity[from][to], Unknown)
			}
		}
	}
}

// inferConnectivity reports whether node from can connect to node to. A link without observations
// is assumed to be broken if the reverse link is, since most network faults are symmetric.
func (e *Evidence) inferConnectivity(from, to int) Tristate {
	forward, reverse := e.links[from][to], e.links[to][from]
	switch {
	case from == to:
		return Yes
	// only one side considers the other dead, and no connection failed
	case forward == link{Unknown, No} && reverse.considersAlive == Yes && reverse.canConnect != No:
		return Unknown
	case forward.canConnect == No, forward.canConnect == Unknown &&
		(reverse.canConnect == No || forward.considersAlive == No), forward == link{Unknown, Unknown} && reverse == link{Unknown, No}:
		return No
	// if an unresponsive node runs at all, it is behind a network partition
	case (e.NodeStates[from].Running == Unknown) != (e.NodeStates[to].Running == Unknown):
		return No
	case e.NodeStates[from].Flaky, e.NodeStates[to].Flaky,
		forward.canConnect == Unknown && (e.aliveByGossipOnly[to] || e.uncertainLinks[[2]int{from, to}]):
		return Unknown
	}
	return Yes
}

// considersDead reports whether the failure detector of observer considers target dead.
func (e *Evidence) considersDead(observer, target cluster.NodeID) bool {
	i, j := e.nodeIndex(observer), e.nodeIndex(target)
	return e.links != nil && i >= 0 && j >= 0 && e.links[i][j].considersAlive == No
}
