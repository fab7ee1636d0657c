package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// A Liveness says which nodes are up, and how they are connected. Its lists of ids are in
// ascending order, unless stated otherwise.
type Liveness struct {
	// Unresponsive are the registered nodes that the capture shows as down or unreachable, and
	// those that the caller assumed to be down.
	Unresponsive []cluster.NodeID
	// PossiblyRunning are the unresponsive nodes for which nothing shows that the process exited.
	PossiblyRunning []cluster.NodeID
	// AddressSharers are the nodes that are only assumed to be up, and have the address of another
	// node. Some of them must be unreachable, so no gate may rely on that assumption.
	AddressSharers []cluster.NodeID `json:"-"`
	// Scenarios are the states of nodes and links that fit the evidence, with the failures that
	// the caller assumed.
	Scenarios sim.Scenarios
	// AssumedDown are the nodes that the caller assumed to have failed, in the caller's order.
	AssumedDown []cluster.NodeID
	// Components are the nodes that are up, grouped by network connectivity, the largest first.
	Components [][]cluster.NodeID

	evidence           *sim.ClusterEvidence
	deadAtEnd          []cluster.NodeID // the result of findDeadAtEnd
	hasAssumedFailures bool             // the caller assumed a running node to be down
	// networkGroups is Components without those that consist of rejected nodes.
	networkGroups [][]cluster.NodeID
	// isEvenSplit is true if there is a network partition, and no evidence singles out one
	// component as the cluster from which the others are isolated.
	isEvenSplit bool
}

// findLiveness returns the state of the nodes and links if the nodes assumedDown fail too.
func findLiveness(facts *sim.ClusterEvidence, assumedDown []cluster.NodeID) Liveness {
	isUnresponsive := func(n *sim.Node) bool { return n.Running != sim.Yes || slices.Contains(assumedDown, n.ID) }
	l := Liveness{
		Unresponsive:       append([]cluster.NodeID{}, facts.NodesWhere(isUnresponsive)...), // never nil
		Scenarios:          facts.Scenarios().Without(assumedDown...),
		AssumedDown:        assumedDown,
		evidence:           facts,
		hasAssumedFailures: slices.ContainsFunc(assumedDown, facts.IsKnownToRun),
	}
	l.PossiblyRunning = facts.NodesWhere(l.isPossiblyRunning)
	l.Components, l.networkGroups, l.isEvenSplit = l.findComponents()
	l.deadAtEnd = l.findDeadAtEnd()
	l.AddressSharers = l.findAddressSharers()
	return l
}

// findComponents groups the nodes that are up by network connectivity. The results are documented
// with the fields of the same names.
func (l *Liveness) findComponents() (components, networkGroups [][]cluster.NodeID, isEvenSplit bool) {
	hasUpNode := func(group []cluster.NodeID) bool { return slices.ContainsFunc(group, l.IsUp) }
	groups := lists.Filter(l.evidence.ConnectedGroups(), hasUpNode)
	for _, group := range groups {
		components = append(components, lists.Filter(group, l.IsUp))
	}
	groups = lists.Filter(groups, func(group []cluster.NodeID) bool { return !lists.All(group, l.isRejected) })
	for _, group := range groups {
		networkGroups = append(networkGroups, lists.Filter(group, l.IsUp))
	}
	return components, networkGroups, len(groups) > 1 && l.evidence.CompareGroups(groups[0], groups[1]) == 0
}

// isRejected reports whether peers refuse the connections of the registered node id because of its
// generation, or its lack of one. Such a failure shows no fault of the network, or of the peer.
func (l *Liveness) isRejected(id cluster.NodeID) bool {
	node := l.evidence.Node(id)
	return node.GenerationReused || node.AwaitsStore
}

// IsUnresponsive reports whether a registered node is down, unreachable, or assumed to be down.
func (l *Liveness) IsUnresponsive(id cluster.NodeID) bool { return slices.Contains(l.Unresponsive, id) }
