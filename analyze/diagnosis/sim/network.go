package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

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
