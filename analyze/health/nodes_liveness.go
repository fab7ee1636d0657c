package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A Liveness describes which nodes are up, and how they are connected. Its lists of ids are in
// ascending order, unless stated otherwise.
type Liveness struct {
	// Unresponsive are the registered nodes that the capture shows as down or unreachable, and
	// those that the caller assumed to be down.
	Unresponsive []cluster.NodeID
	// PossiblyRunning are the unresponsive nodes for which nothing shows that the process exited.
	PossiblyRunning []cluster.NodeID
	// AddressSharers are the registered nodes that have the same address as another node. The list is
	// set only if the capture has no liveness data, so that all nodes are assumed to be up. Some of
	// these nodes must be unreachable, so no gate may rely on that assumption.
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
	// networkGroups is like Components, but omits each component in which all nodes are rejected by
	// their peers (see isRejected), because the network is not what separates it.
	networkGroups [][]cluster.NodeID
	// isEvenSplit is true if there is a network partition, and no evidence singles out one
	// component as the cluster from which the others are isolated.
	isEvenSplit bool
}

// findLiveness returns which nodes are up and how they are connected. The nodes in assumedDown are
// treated as failed, in addition to those that the capture shows as down.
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
// it: every unresponsive node is down. Warnings, bans and plans must use this view instead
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

// responsiveViewOf narrows the given scenarios to the view of the responsive nodes (see
// ResponsiveView). If an unresponsive node may be running behind a network partition, it keeps only
// the first, pessimistic scenario, and otherwise all. The scenarios must have been derived from
// l.Scenarios.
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

// findComponents groups the nodes that are up by network connectivity. It returns the values for
// the fields Components, networkGroups and isEvenSplit.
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

// isRejected reports whether peers refuse connections from the given registered node, because it
// reuses a generation or has not obtained one yet. Such a failed connection does not indicate a
// fault of the network or of the peer.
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

// NodeAtAddressOf returns a node that is up and has the same address as the given node, but another
// name. It returns nil if there is none. A capture does not show whether one server was renamed, or
// whether another server has taken the address: containers can swap addresses (measured with
// Restate 1.7.12 and 1.8.1).
func (l *Liveness) NodeAtAddressOf(node *snapshots.Node) *snapshots.Node {
	sameAddress := l.evidence.EffectiveNodes.Registered(func(n *snapshots.Node) bool {
		return n.Address != "" && n.Address == node.Address && n.Name != node.Name && l.IsUp(n.ID)
	})
	return cmp.Or(sameAddress...)
}

// isPossiblyRunning reports whether node is unresponsive, but its process may still be running.
// That is so if the node may be behind a network partition or listen at another address, if no peer
// reported it dead, or if the connection attempt was throttled and no other node is up at its
// address. It is false if a server of another cluster responds at that address.
func (l *Liveness) isPossiblyRunning(node *sim.Node) bool {
	switch {
	case node.Running == sim.Yes, node.AddressHeldByOtherCluster:
		return false
	case node.Running == sim.Unknown, node.HasWrongAddress, l.evidence.Capture.Live.Node(node.ID) == nil:
		return true
	}
	return node.FailureReason == evidence.Throttled && l.NodeAtAddressOf(node.Node) == nil
}

// A capture takes several seconds, and reads the table of nodes last. A node that this table lists
// as dead may have responded to every earlier request, so the scenarios count it as running. The
// node may have stopped or paused, or its clock may be skewed. That does not prove an outage, but a
// decision to stop other nodes must not rely on this node. The same holds for a node that the table
// lists as shutting down.

// findDeadAtEnd returns the nodes that count as up, although the table of nodes lists them as dead
// or shutting down at the end of the capture.
func (l *Liveness) findDeadAtEnd() []cluster.NodeID {
	return l.evidence.NodesWhere(func(n *sim.Node) bool {
		newest := l.evidence.Capture.Live.Node(n.ID)
		isDead := newest != nil && newest.State == evidence.Dead
		mayBeGone := isDead || l.isShuttingDown(n.ID)
		return l.evidence.HasLivenessData && mayBeGone && l.IsUp(n.ID)
	})
}

// isShuttingDown reports whether the node had announced its shutdown when the capture read the
// table of nodes.
func (l *Liveness) isShuttingDown(id cluster.NodeID) bool {
	newest := l.evidence.Capture.Live.Node(id)
	return newest != nil && newest.State == evidence.FailingOver
}

// possiblyStoppedNodes returns the nodes for the condition NodesDeadAtEnd: the nodes that the
// cluster depends on, and that were dead or shutting down at the end of the capture. It omits
// impaired, starting and restarted nodes, because other conditions explain their state.
func (a *assessor) possiblyStoppedNodes() []cluster.NodeID {
	status := a.status
	if status.LacksEvidence(ClaimRestartable) {
		// The failed requests already keep a gate from passing, and waiting may not help.
		return nil
	}
	explained := slices.Concat(status.Impaired, status.NodesWith(NodesStarting, NodesRestarted))
	return lists.Filter(status.deadAtEnd, func(id cluster.NodeID) bool {
		return status.IsInService(id) && !slices.Contains(explained, id)
	})
}

// nodesCriticalAtEnd returns the nodes that are up, and whose loss may cause an outage if the nodes
// that were dead at the end of the capture have really stopped. It returns nil if
// possiblyStoppedNodes finds none.
func (a *assessor) nodesCriticalAtEnd() []cluster.NodeID {
	if len(a.possiblyStoppedNodes()) == 0 {
		return nil
	}
	return lists.Filter(a.upNodes(anyNode), func(id cluster.NodeID) bool {
		return len(a.status.DeadNodesNeededWithout(&a.budget, id)) > 0
	})
}

// DeadNodesNeededWithout checks whether stopping the given nodes relies on other nodes that count
// as up, but were dead or shutting down at the end of the capture. It returns those other nodes if
// losing them together with the given nodes would, or might, cause an outage. Otherwise it returns
// nil.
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

// GroupBySharedAddress groups the given nodes by host and port, and returns the groups with at
// least two nodes. It ignores addresses that cannot be parsed, and Unix sockets, which are local to
// each machine.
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

// findAddressSharers returns the registered nodes that share their address with another node. It
// returns nil if the capture has liveness data.
func (l *Liveness) findAddressSharers() []cluster.NodeID {
	if l.evidence.HasLivenessData {
		return nil
	}
	registered := l.evidence.EffectiveNodes.Registered(func(*snapshots.Node) bool { return true })
	return lists.SortedUnion(lists.Map(GroupBySharedAddress(registered), snapshots.NodeIDs)...)
}

// DescribeAddressSharers returns a message that explains that the AddressSharers cannot all be up,
// and asks for a full capture. st.AddressSharers must not be empty.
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
