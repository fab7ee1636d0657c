package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A link holds the observations that one node (the source) made of another (the target).
type link struct {
	canConnect     Tristate // whether the source can connect to the target
	considersAlive Tristate // whether the source considers the target alive
}

// A nodePair identifies a directed link by the indexes of its ends in ClusterEvidence.NodeStates.
type nodePair struct{ from, to int }

// A linkDoubt is the reason why the state of a link is unknown.
type linkDoubt struct {
	rule *ModelRule
	node int // index of the end of the link that is in doubt
}

// A linkMatrix holds the links between all nodes, indexed by source and then target. It is nil for
// clusters with more than maxNodesForLinkMatrix nodes.
type linkMatrix [][]link

// maxNodesForLinkMatrix is the size of the largest cluster for which all pairs of nodes are
// examined. Real clusters have some tens of nodes.
const maxNodesForLinkMatrix = 256

// isLinkBroken reports whether nodes i and j are both running and not flaky, and one cannot connect
// to the other. Between any other nodes, the fault is not attributed to the link.
func (e *ClusterEvidence) isLinkBroken(i, j int) Tristate {
	if i == j || !e.NodeStates[i].isStable() || !e.NodeStates[j].isStable() {
		return No
	}
	connectivity := min(e.connectivity[i][j], e.connectivity[j][i])
	if connectivity == Unknown {
		return Unknown
	}
	return tristateOf(connectivity == No)
}

// ConnectedGroups returns the running nodes, grouped by the network partitions between them,
// largest group first. Without a network partition there is one group. Callers must not modify
// the result.
func (e *ClusterEvidence) ConnectedGroups() [][]cluster.NodeID {
	if e.connectedGroups == nil {
		e.connectedGroups = e.findConnectedGroups()
	}
	return e.connectedGroups
}

func (e *ClusterEvidence) findConnectedGroups() (groups [][]cluster.NodeID) {
	runs := make([]bool, len(e.links))
	for i := range runs {
		runs[i] = e.NodeStates[i].Running == Yes
	}
	mayConnect := func(i, j int) bool { return e.connectivity[i][j] != No || e.connectivity[j][i] != No }
	for _, nodeMask := range connectedComponents(runs, mayConnect) {
		var group []cluster.NodeID
		for i := range nodeMask {
			if nodeMask[i] {
				group = append(group, e.NodeStates[i].ID)
			}
		}
		groups = append(groups, group)
	}
	slices.SortStableFunc(groups, e.CompareGroups)
	return groups
}

// CompareGroups orders groups of registered nodes by their claim to be the cluster: first by size,
// then by their metadata servers, then by the nodes that restatectl could reach, then by the nodes
// to which no peer failed to connect, each in descending order. It returns 0 if neither group has
// the better claim.
func (e *ClusterEvidence) CompareGroups(a, b []cluster.NodeID) int {
	claim := func(group []cluster.NodeID) []int {
		voters, reached, reachedByPeers := 0, 0, 0
		for _, id := range group {
			if e.IsVoter(id) {
				voters++
			}
			if !e.Node(id).UnreachableFromClient {
				reached++
			}
			if !e.isUnreachedByPeer(e.nodeIndex(id)) {
				reachedByPeers++
			}
		}
		return []int{len(group), voters, reached, reachedByPeers}
	}
	return slices.Compare(claim(b), claim(a))
}

// isUnreachedByPeer reports whether some peer failed to connect to the node at index i.
func (e *ClusterEvidence) isUnreachedByPeer(i int) bool {
	return slices.ContainsFunc(e.links, func(outgoing []link) bool { return outgoing[i].canConnect == No })
}

// UnreachablePeers returns the running nodes that have a broken link to or from the running node
// id. Peers with more broken links than id are omitted, because the fault is attributed to them.
// Callers must not modify the result.
func (e *ClusterEvidence) UnreachablePeers(id cluster.NodeID) []cluster.NodeID {
	if e.unreachablePeers == nil {
		e.unreachablePeers = e.findUnreachablePeers()
	}
	return e.unreachablePeers[id]
}

func (e *ClusterEvidence) findUnreachablePeers() map[cluster.NodeID][]cluster.NodeID {
	brokenLinks := make([]int, len(e.links)) // by node index
	for i := range e.links {
		for j := range e.links {
			broken := e.isLinkBroken(i, j)
			isSuspect := broken == Unknown && e.aliveByGossipOnly[i]
			if broken == Yes || isSuspect {
				brokenLinks[i]++
			}
		}
	}
	peers := make(map[cluster.NodeID][]cluster.NodeID)
	for i := range e.links {
		for j := range e.links {
			if id := e.NodeStates[i].ID; e.isLinkBroken(i, j) == Yes && brokenLinks[i] >= brokenLinks[j] {
				peers[id] = append(peers[id], e.NodeStates[j].ID)
			}
		}
	}
	return peers
}

// connectedComponents returns the connected components of the graph whose vertices are the indexes
// set in included and whose edges are defined by adjacent. Each component is a mask over the same
// indexes.
func connectedComponents(included []bool, adjacent func(a, b int) bool) (sets [][]bool) {
	unvisited := make([]int, 0, len(included))
	queue := make([]int, 0, len(included))
	for i := range included {
		if included[i] {
			unvisited = append(unvisited, i)
		}
	}
	for len(unvisited) > 0 {
		members := make([]bool, len(included))
		queue = append(queue, unvisited[0])
		unvisited = unvisited[1:]
		for len(queue) > 0 {
			vertex := queue[0]
			queue = queue[1:]
			members[vertex] = true
			remaining := unvisited[:0]
			for _, other := range unvisited {
				if adjacent(vertex, other) {
					queue = append(queue, other)
				} else {
					remaining = append(remaining, other)
				}
			}
			unvisited = remaining
		}
		sets = append(sets, members)
	}
	return sets
}

// isOutOfClientsReach reports whether restatectl failed to connect to a running node only because
// the machine that took the capture has no route to that node. If it returns false, the failure
// indicates a fault of the node or of its address.
func (e *ClusterEvidence) isOutOfClientsReach(node *Node, signals nodeSignals) bool {
	record := e.Capture.Record
	isRefused := node.FailureReason == evidence.ConnectionRefused
	switch {
	case node.Flaky, node.HasWrongAddress, e.Capture.RespondedAtOwnAddress(node.ID):
		return false
	case len(e.NodeStates) == 1: // there is no peer to confirm that the address works
		// A loopback address does not prove that restatectl ran on the node's host. It can also be a
		// forwarded port on a machine that has no route to that host.
		isRefusedOnOwnHost := record.UsesLoopback() && isRefused
		return !record.UsesSocket() && !isRefusedOnOwnHost
	case signals.responded:
		return true
	}
	// The only sign of life is gossip, which still reports a process as alive for a while after it has
	// exited or begun to hang.
	return node.FailureReason.IsConnectFailure() && !isRefused
}
