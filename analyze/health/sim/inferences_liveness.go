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
