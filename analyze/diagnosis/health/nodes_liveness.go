package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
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

// ResponsiveView returns the scenarios that describe the cluster as its responsive nodes experience
// it: every unresponsive node is down. Warnings, prohibitions and plans must use this view instead
// of Scenarios, because it makes no difference to the other nodes whether a peer has stopped or is
// cut off.
//
// The two differ if a node neither responds nor refuses connections, for example because its host
// is switched off. No capture can prove that such a node has stopped, so Scenarios also contains a
// scenario in which the node runs behind a network partition. Use Scenarios only for a claim that
// needs this proof: that a node is down, or that the whole cluster has an outage.
//
// The result is nil if the cluster was not assessed.
func (l *Liveness) ResponsiveView() sim.Scenarios { return l.responsiveViewOf(l.Scenarios) }

// responsiveViewOf is like ResponsiveView, for scenarios that were derived from l.Scenarios.
func (l *Liveness) responsiveViewOf(scenarios sim.Scenarios) sim.Scenarios {
	if l.HasUnprovenStop() {
		return scenarios[:1] // the pessimistic scenario
	}
	return scenarios
}

// HasUnprovenStop reports whether some unresponsive node may be running behind a network partition.
// That is the case if the node's peers consider it dead, but its host did not refuse connections.
func (l *Liveness) HasUnprovenStop() bool {
	return slices.ContainsFunc(l.PossiblyRunning, func(id cluster.NodeID) bool {
		return l.evidence.Node(id).Running == sim.Unknown
	})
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

// IsUp reports whether a registered node is known to be running.
func (l *Liveness) IsUp(id cluster.NodeID) bool {
	return l.evidence.Node(id) != nil && !lists.HasSorted(l.Unresponsive, id)
}

// UnreachablePeers returns the nodes in the same component as id to which its direct link is
// broken, in either direction. It returns nil if the node is not up.
func (l *Liveness) UnreachablePeers(id cluster.NodeID) []cluster.NodeID {
	peers := l.evidence.UnreachablePeers(id)
	for _, component := range l.Components {
		if len(peers) > 0 && slices.Contains(component, id) {
			return lists.Filter(peers, func(other cluster.NodeID) bool { return slices.Contains(component, other) })
		}
	}
	return nil
}

// NodeAtAddressOf returns the node that is up at the address of node under another name, or nil
// if there is none. A capture does not show whether one server was renamed, or whether another has
// taken the address: containers swap addresses (measured with Restate 1.7.12 and 1.8.1).
func (l *Liveness) NodeAtAddressOf(node *snapshots.Node) *snapshots.Node {
	sameAddress := l.evidence.EffectiveNodes.Registered(func(n *snapshots.Node) bool {
		return n.Address != "" && n.Address == node.Address && n.Name != node.Name && l.IsUp(n.ID)
	})
	return cmp.Or(sameAddress...)
}

// isPossiblyRunning reports whether an unresponsive node may still be running: it may be behind a
// network partition or listen at another address, no peer reported it dead, or the connection
// attempt was throttled.
func (l *Liveness) isPossiblyRunning(node *sim.Node) bool {
	switch {
	case node.Running == sim.Yes, node.AddressHeldByOtherCluster:
		return false
	case node.Running == sim.Unknown, node.HasWrongAddress, l.evidence.Capture.Live.Node(node.ID) == nil:
		return true
	}
	return node.FailureReason == evidence.Throttled && l.NodeAtAddressOf(node.Node) == nil
}

// A capture takes seconds, and reads the table of nodes last. A node that is dead there may have
// answered every earlier request, so the scenarios count it as running. It may have stopped, or have
// paused, or have a wrong clock. That proves no outage, but no stop may rely on such a node. The
// same holds for a node that has announced its shutdown there.

// findDeadAtEnd returns the nodes that count as up, although the newest view has them as dead or
// as shutting down.
func (l *Liveness) findDeadAtEnd() []cluster.NodeID {
	return l.evidence.NodesWhere(func(n *sim.Node) bool {
		newest := l.evidence.Capture.Live.Node(n.ID)
		isDead := newest != nil && newest.State == evidence.Dead
		mayBeGone := isDead || l.isShuttingDown(n.ID)
		return l.evidence.HasLivenessData && mayBeGone && l.IsUp(n.ID)
	})
}

// isShuttingDown reports whether node id has announced its shutdown in the newest view.
func (l *Liveness) isShuttingDown(id cluster.NodeID) bool {
	newest := l.evidence.Capture.Live.Node(id)
	return newest != nil && newest.State == evidence.FailingOver
}

// possiblyStoppedNodes returns the nodes in service that are dead at the end of the capture, and for
// which no other condition explains that.
func (a *assessor) possiblyStoppedNodes() []cluster.NodeID {
	status := a.status
	if status.LacksEvidence(ClaimRestartable) {
		return nil // the failed requests already rule out a yes, and waiting may not help
	}
	explained := slices.Concat(status.Impaired, status.NodesWith(NodesStarting, NodesRestarted))
	return lists.Filter(status.deadAtEnd, func(id cluster.NodeID) bool {
		return status.IsInService(id) && !slices.Contains(explained, id)
	})
}

// nodesCriticalAtEnd returns the nodes whose loss may cause an outage if the possiblyStoppedNodes
// have stopped.
func (a *assessor) nodesCriticalAtEnd() []cluster.NodeID {
	if len(a.possiblyStoppedNodes()) == 0 {
		return nil
	}
	return lists.Filter(a.upNodes(anyNode), func(id cluster.NodeID) bool {
		return len(a.status.DeadNodesNeededWithout(&a.budget, id)) > 0
	})
}

// DeadNodesNeededWithout returns the other nodes that are dead in the newest view of the capture, if
// the cluster may need them while the nodes ids are down. Otherwise it returns nil.
func (st *Status) DeadNodesNeededWithout(budget *sim.Budget, ids ...cluster.NodeID) []cluster.NodeID {
	others := lists.Without(st.deadAtEnd, ids)
	if len(others) == 0 {
		return nil
	}
	if loss := st.LossWithout(budget, lists.SortedUnion(ids, others)...); loss.IsCertain() || loss.LeavesUnknown() {
		return others
	}
	return nil
}

// GroupBySharedAddress returns each group of two or more of nodes that have the same host and port.
// It omits addresses that do not parse, and Unix sockets, which are local to each machine.
func GroupBySharedAddress(nodes []*snapshots.Node) [][]*snapshots.Node {
	endpointOf := func(node *snapshots.Node) cluster.Endpoint {
		address, _ := cluster.ParseEndpoint(node.Address)
		address.Scheme = ""
		return address
	}
	return slices.DeleteFunc(lists.GroupBy(nodes, endpointOf), func(same []*snapshots.Node) bool {
		return len(same) < 2 || endpointOf(same[0]).Host == ""
	})
}

// findAddressSharers returns the value of Liveness.AddressSharers.
func (l *Liveness) findAddressSharers() []cluster.NodeID {
	if l.evidence.HasLivenessData {
		return nil
	}
	registered := l.evidence.EffectiveNodes.Registered(func(*snapshots.Node) bool { return true })
	return lists.SortedUnion(lists.Map(GroupBySharedAddress(registered), snapshots.NodeIDs)...)
}

// DescribeAddressSharers returns the sentences about AddressSharers, which must not be empty.
func (st *Status) DescribeAddressSharers() message.Message {
	return message.Nodes(st.AddressSharers...).Format("Not all nodes can be up: each of {nodes} shares its address " +
		"with another node. Ask again on a full capture, from `restate-lint capture`.")
}

func sayLivenessUnknown(status *Status, condition *Condition) message.Message {
	if len(condition.Nodes) > 0 {
		return status.DescribeAddressSharers()
	}
	return message.New("The capture does not show which nodes are running.")
}
