package remedies

import (
	"net/netip"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

func (t *triage) restoreNetwork(fault *health.Condition) actions.List {
	return actions.List{actions.RestoreNetwork.For(message.Args{Nodes: fault.Nodes, Groups: t.status.Components})}
}

// rejoinMetadataStore returns the action that brings a metadata server on standby back into the
// metadata store. The servers must rejoin one at a time, so the action covers only the first node
// of fault. It returns nil unless the other members form a quorum.
func (t *triage) rejoinMetadataStore(fault *health.Condition) actions.List {
	store := t.status.Metadata
	if t.status.LacksQuorum() || len(fault.Nodes) > store.Members-store.Quorum {
		return nil
	}
	return actions.List{actions.RejoinMetadataStore.For(message.Nodes(fault.Nodes[0]))}
}

// repairUnreachableNodes returns the actions for nodes to which peers cannot connect: one for all
// nodes whose address contains an unexpanded placeholder, one for those that listen at another
// address, and the general advice for the others.
func (t *triage) repairUnreachableNodes(fault *health.Condition) (list actions.List) {
	var unexpanded, unexplained []cluster.NodeID
	var placeholders []string
	misaddressed, others := lists.Split(fault.Nodes, func(id cluster.NodeID) bool {
		return t.evidence.Node(id).HasWrongAddress
	})
	for _, id := range others {
		placeholder := serverconfig.FindPlaceholder(string(t.node(id).Address))
		if placeholder == "" {
			unexplained = append(unexplained, id)
			continue
		}
		unexpanded = append(unexpanded, id)
		placeholders = append(placeholders, serverconfig.FormatPlaceholder(placeholder))
	}
	addressArgs := message.Args{Nodes: unexpanded, Text: wording.JoinAnd(lists.SortedUnion(placeholders))}
	linkArgs := message.Args{Nodes: unexplained, OtherNodes: fault.BrokenLink()}
	list = actions.FixAddressPlaceholder.UnlessEmpty(addressArgs)
	list = append(list, actions.SetAdvertisedHost.UnlessEmpty(message.Nodes(misaddressed...))...)
	return append(list, actions.FixNodeReachability.UnlessEmpty(linkArgs)...)
}

// checkIPv6Addresses returns an action that asks the operator to check whether some nodes advertise
// an IPv6 address, but listen only on IPv4. A node that guesses its own address can make that
// mistake, and the capture then cannot reach the node to read its settings.
//
// A node of fault is suspected if it refuses connections at an IPv6 address, its release prefers
// IPv6, and the address on which it listens is unknown. The result is nil if no node is suspected.
// It is also nil unless some node advertises an IPv4 address, or is known to advertise a wrong
// address.
func (t *triage) checkIPv6Addresses(fault *health.Condition) actions.List {
	advertisedIP := func(node *sim.Node) netip.Addr {
		address, _ := cluster.ParseEndpoint(node.Address)
		return address.IP
	}
	suspects := lists.Filter(fault.Nodes, func(id cluster.NodeID) bool {
		node := t.evidence.Node(id)
		if node == nil || node.FailureReason != evidence.ConnectionRefused || !advertisedIP(node).Is6() {
			return false
		}
		_, isKnown := t.snapshot.BindingOf(node.Node)
		return !isKnown && node.Release.Has(cluster.PrefersIPv6)
	})
	usesIPv4 := func(peer *sim.Node) bool { return peer.HasWrongAddress || advertisedIP(peer).Is4() }
	if len(suspects) == 0 || len(t.evidence.NodesWhere(usesIPv4)) == 0 {
		return nil
	}
	return actions.List{{Kind: actions.Inspect, Do: message.Nodes(suspects...).Expand(
		"Check whether {nodes} {is|are} bound to IPv4, because {it advertises|they advertise} IPv6. " +
			"If so, {it needs|they need} advertised-host: capture again with --server-config for the steps.")}}
}

// redirectRequests returns the actions that tell the operator which nodes the clients should use,
// or avoid, while some nodes cannot connect to each other. The choice matters because the node that
// accepts a request forwards it directly to the leader of its partition, never through a third
// node.
//
// The advice is based on the test reads that the capture sent through each node. If those reads are
// inconclusive, it is based on the connections that are known to be broken.
func (t *triage) redirectRequests(*health.Condition) actions.List {
	hanging := t.status.HangingIngresses()
	working := t.workingIngresses()
	ingresses := t.evidence.NodesWhere(func(n *sim.Node) bool {
		return t.status.IsUp(n.ID) && n.HasRole(cluster.RoleHTTPIngress)
	})
	minority, majority := lists.Split(ingresses, t.evidence.IsInMinority)
	switch {
	case len(hanging) > 0 && len(working) > 0:
		return actions.List{actions.UseWorkingIngresses.For(message.Args{Nodes: working, OtherNodes: hanging})}
	case len(hanging) > 0:
		if routes := t.describeRoutes(); routes != "" {
			return actions.List{actions.ExpectTimeouts.For(message.Args{Text: routes})}
		}
		return nil
	case len(working) > 0 && len(working) == len(majority):
		return actions.StopRequests.UnlessEmpty(message.Nodes(minority...))
	}
	return t.redirectByLinks(lists.Filter(ingresses, func(id cluster.NodeID) bool { return !t.status.IsImpaired(id) }))
}

// workingIngresses returns the nodes to which clients can safely send requests: those that are up,
// and through which the capture's test reads reached every partition leader. It omits a node that
// responds only intermittently, or is on the minority side of a network partition.
func (t *triage) workingIngresses() (working []cluster.NodeID) {
	for _, ingress := range t.status.Ingresses {
		id := ingress.Node
		if !ingress.ReachesAllLeaders || !t.status.IsUp(id) {
			continue
		}
		// The leaders that a minority reaches may be outdated, and a flaky node may fail next time.
		if !t.evidence.IsInMinority(id) && !t.evidence.Node(id).Flaky {
			working = append(working, id)
		}
	}
	return working
}

// redirectByLinks returns the actions that direct clients away from nodes with broken connections
// to their peers. It is the fallback of redirectRequests, and does not use the capture's test
// reads. ingresses are the nodes that accept client requests, are up, and have no known fault.
func (t *triage) redirectByLinks(ingresses []cluster.NodeID) (list actions.List) {
	if len(ingresses) == 0 {
		return nil
	}
	partitioned := t.status.NodesWith(health.FaultPartitioned)
	if len(partitioned) > 0 && !t.status.HasOutageIn(t.status.Scenarios.Without(partitioned...)) {
		// the others lead all partitions
		list = append(list, actions.StopRequests.For(message.Nodes(partitioned...)))
	}
	unreachable := lists.Filter(t.status.NodesWith(health.FaultUnreachable), func(id cluster.NodeID) bool {
		return !t.evidence.Node(id).Flaky
	})
	if len(unreachable) == 0 {
		return list
	}
	peers := t.status.UnreachablePeers(unreachable[0])
	if len(peers) == 0 {
		return append(list, actions.StopRequests.For(message.Nodes(unreachable[0])))
	}
	unaffected := lists.Filter(ingresses, func(id cluster.NodeID) bool {
		return !slices.ContainsFunc(unreachable, func(end cluster.NodeID) bool {
			return slices.Contains(t.status.UnreachablePeers(end), id)
		})
	})
	args := message.Args{Nodes: unaffected, OtherNodes: []cluster.NodeID{unreachable[0], peers[0]}}
	return append(list, actions.RedirectRequests.For(args))
}

// maxRoutes limits the length of the text that describeRoutes returns. That text groups the
// partitions by the nodes through which they respond, and lists at most this many groups.
const maxRoutes = 5

// describeRoutes returns a text that tells the operator through which nodes each partition can be
// reached, such as "partitions 0, 3 through N1 and N4; partition 1 through N2". It omits
// unavailable partitions, and returns "" if no other partition responded to the capture's test
// reads.
func (t *triage) describeRoutes() string {
	var routes []string
	partitions := make(map[string][]cluster.PartitionID)
	for _, partition := range t.evidence.EffectivePartitions {
		nodes := t.ingressesReaching(partition.ID)
		if len(nodes) == 0 || t.status.Partitions.State(partition.ID) == health.Unavailable {
			continue
		}
		route := wording.JoinAnd(nodes)
		if partitions[route] == nil {
			routes = append(routes, route)
		}
		partitions[route] = append(partitions[route], partition.ID)
	}
	for i, route := range routes {
		routes[i] = wording.NounWithIDs("partition", partitions[route]) + " through " + route
	}
	if len(routes) > maxRoutes {
		routes = append(routes[:maxRoutes], "others through other nodes")
	}
	return strings.Join(routes, "; ")
}

// ingressesReaching returns the nodes through which partition id responded to a test read. It omits
// the nodes on the minority side of a network partition, unless they are the only ones.
func (t *triage) ingressesReaching(id cluster.PartitionID) (nodes []cluster.NodeID) {
	for _, read := range t.evidence.IngressReads(id) {
		if read.Result == evidence.ReadResponded {
			nodes = append(nodes, read.Node)
		}
	}
	if _, majority := lists.Split(nodes, t.evidence.IsInMinority); len(majority) > 0 {
		return majority
	}
	return nodes
}

// restoreMissingNodes returns the actions that bring back the nodes that are down. It covers all
// such nodes, and not only those that fault lists, because their starts have to be ordered
// together.
//
// If the capture was not sufficient to assess the cluster, it returns only general advice for the
// nodes of fault: probe them, start those that have exited, and copy the data directories.
func (t *triage) restoreMissingNodes(fault *health.Condition) actions.List {
	if !t.status.IsAssessed() {
		offline := message.Nodes(fault.Nodes...)
		return actions.List{
			actions.ProbeNodes.For(offline), actions.StartIfExited.For(offline), {Kind: actions.CopyDataDirs},
		}
	}
	return slices.Concat(t.handleUnstartableNodes(), t.startNodes(), t.resumeProcedures())
}

// handleUnstartableNodes returns the actions for missing nodes that cannot simply be started: those
// with a disabled log server, a wrong address or the volume of another node, and those at whose
// address another node runs.
func (t *triage) handleUnstartableNodes() (list actions.List) {
	switch disabled := t.missing.disabled; {
	case len(disabled) == 0:
	case t.status.Service == health.Outage:
		list = actions.List{
			actions.EnableLogServerReads.For(message.Nodes(disabled...)), recreateAction(disabled),
		}
	default:
		list = actions.RemoveDisabledNode.UnlessEmpty(message.Nodes(disabled...))
	}
	for _, id := range t.missing.displaced {
		list = append(list, TakenAddressActions(t.status, t.node(id))...)
	}
	list = append(list, actions.SetAdvertisedHost.UnlessEmpty(message.Nodes(t.missing.misaddressed...))...)
	list = append(list, actions.ReplaceRetainedVolume.UnlessEmpty(message.Nodes(t.missing.onRetainedVolume...))...)
	return append(list, actions.RemoveOutdatedNode.UnlessEmpty(message.Nodes(t.missing.outdated...))...)
}

// startNodes returns the actions that start the missing nodes that still have their data, and the
// fallback in case they do not start.
func (t *triage) startNodes() actions.List {
	startable := t.missing.startable
	if len(startable) == 0 {
		return nil
	}
	exited, list := prepareStart(t.status, startable)
	startOrder := t.startOrder(exited)
	if len(startOrder.OtherNodes) > 0 {
		list = append(list, actions.AddMetadataAddresses.For(startOrder))
	}
	startAll := actions.StartNodes.UnlessEmpty(startOrder)
	// An earlier plan has allowed these nodes to start empty, so that is what remains if their
	// disks are gone.
	unprovisioned := lists.Filter(startable, func(id cluster.NodeID) bool {
		return t.node(id).IsUnprovisionedLogServer()
	})
	mayStartEmpty := membersAmong(t.status, unprovisioned...)
	if len(mayStartEmpty) > 0 && !t.awaitsMetadataQuorum() {
		return slices.Concat(list, startAll, actions.StartEmpty.UnlessEmpty(message.Nodes(mayStartEmpty...)))
	}
	if t.status.Service == health.Outage {
		return slices.Concat(list, t.startNodesInOutage(exited, startOrder))
	}
	list = append(list, startAll...)
	slices.SortFunc(list, t.order)
	list[0].KeepRunning = t.nodesToKeepRunning() // the earliest step has the warning
	needed := lists.Without(startable, t.unneeded)
	return append(list, actions.ReplaceLostNode.UnlessEmpty(message.Nodes(needed...))...)
}

// startMembersForSeal returns the actions for health.CannotSeal, which start the nodes that are
// needed to seal the open segments. It starts such a node even if the operator has drained it, or
// has suppressed its finding. It returns nil during an outage, because startNodes then decides the
// order of all starts.
//
// A drained node may no longer have its disk, so the result also includes RecreateLostNode as a
// fallback for the drained nodes. The other nodes get their fallback from startNodes.
func (t *triage) startMembersForSeal(fault *health.Condition) actions.List {
	if t.status.Service == health.Outage {
		return nil
	}
	startable := lists.SortedUnion(t.missing.startable, t.missing.beingRemoved)
	members := lists.Filter(fault.Nodes, func(id cluster.NodeID) bool { return lists.HasSorted(startable, id) })
	drained := lists.Without(members, t.missing.startable)
	return append(StartActions(t.status, members...), actions.RecreateLostNode.UnlessEmpty(message.Nodes(drained...))...)
}

// startNodesInOutage returns the action that ends an outage by starting the nodes that are down,
// followed by a fallback in case those nodes are permanently lost. exited lists the nodes that need
// only a plain start, and startOrder gives their order (see the method startOrder).
//
// If starting a single node is enough to end the outage, the action asks for that start first.
// Otherwise it starts all the nodes in the given order.
func (t *triage) startNodesInOutage(exited []cluster.NodeID, startOrder message.Args) actions.List {
	startable := t.missing.startable
	// startOrder.OtherNodes may be unable to join alone.
	sufficient := lists.Filter(startOrder.Nodes, t.endsOutageAlone)
	if len(sufficient) == 0 {
		return slices.Concat(actions.StartNodes.UnlessEmpty(startOrder), t.handlePermanentLoss(startable))
	}
	args := message.Nodes(sufficient...)
	// of the nodes that share an address, only one can run
	isDisplaced := func(id cluster.NodeID) bool { return t.evidence.Node(id).AddressHeldByUnjoinedServer }
	if !lists.All(startable, isDisplaced) {
		args.OtherNodes = exited
	}
	return slices.Concat(actions.StartAnyNode.UnlessEmpty(args), t.handlePermanentLoss(sufficient))
}

// startOrder decides in which order the given nodes should start, and returns that order as the
// arguments of the action StartNodes: first Nodes, and then OtherNodes.
//
// Normally all nodes are in Nodes. But a node that is configured with only one metadata address
// cannot join while that server is down. If the cluster has such a node, only the members of the
// metadata store are in Nodes, and the rest start afterwards.
func (t *triage) startOrder(nodes []cluster.NodeID) message.Args {
	hasSingleAddress := func(s *evidence.Setting) bool { return len(s.StringList()) == 1 }
	if slices.ContainsFunc(t.snapshot.Live.SettingsOf(evidence.SettingMetadataAddresses), hasSingleAddress) {
		members, others := lists.Split(nodes, func(id cluster.NodeID) bool { return t.node(id).IsMetadataMember() })
		if len(members) > 0 && len(others) > 0 {
			return message.Args{Nodes: members, OtherNodes: others}
		}
	}
	return message.Nodes(nodes...)
}

// maxStartCandidates limits the cost of endsOutageAlone, which simulates the start of each node
// that is down. If more nodes than this could be started, it simulates none.
const maxStartCandidates = 6

// endsOutageAlone reports whether starting only the node id would end the outage, while the other
// missing nodes stay down. It answers by simulating that start.
//
// It returns false whenever the simulation is not conclusive: if its result is unknown, if there is
// a network partition, or if evidence is missing because a request of the capture failed for an
// unexplained reason. It also returns false, without simulating, if fewer than two or more than
// maxStartCandidates nodes can be started.
func (t *triage) endsOutageAlone(id cluster.NodeID) bool {
	if candidates := len(t.missing.startable); candidates < 2 || candidates > maxStartCandidates {
		return false
	}
	isUnexplained := func(lost health.LostEvidence) bool { return !lost.IsExplainedByFault() }
	lacksEvidence := slices.ContainsFunc(t.status.LostEvidenceFor(health.ClaimFaultTolerant), isUnexplained)
	if lacksEvidence || t.status.Scenarios.HasNetworkPartition() {
		return false
	}
	afterStart := t.status.Scenarios.AfterRepair(&lint.Repair{Nodes: []cluster.NodeID{id}})
	if !t.isOutageOverIn(afterStart) {
		return false
	}
	if t.evidence.Node(id).Running != sim.Yes {
		return true
	}
	// The node's failure is only assumed, so the cluster in which it never failed must work too.
	stillDown := lists.Filter(t.status.Unresponsive, func(other cluster.NodeID) bool {
		return other != id && t.evidence.Node(other).Running == sim.Yes
	})
	return t.isOutageOverIn(t.evidence.Scenarios().Without(stillDown...))
}

// isOutageOverIn reports whether the metadata store and all logs and partitions are available in
// every one of the scenarios.
func (t *triage) isOutageOverIn(scenarios sim.Scenarios) bool {
	return sim.Yes == scenarios.Worst(func(s *sim.Scenario) sim.Tristate {
		available := s.HasMetadataQuorum()
		for log := range t.snapshot.EffectiveMetadata().Logs.All() {
			available = min(available, s.LogWritable(log.ID))
		}
		for i := range t.evidence.EffectivePartitions {
			available = min(available, s.PartitionAvailable(t.evidence.EffectivePartitions[i].ID))
		}
		return available
	})
}

// handlePermanentLoss returns the actions that the operator takes during an outage if the nodes
// that are down turn out to be permanently lost. candidates are the nodes that the plan first tries
// to start. The actions depend on what is left of the cluster:
//   - Without a metadata quorum, nothing can be reconfigured. The operator can only copy the data
//     directories.
//   - If too few members of an open segment are left to find its last record, one of the candidates
//     has to return with an empty disk. The planner allows that only if a running sequencer can
//     first move the log to a new segment.
//   - Otherwise, new nodes replace the lost ones. If all logs are writable and no copies are
//     missing, that is not needed, and the result is nil.
func (t *triage) handlePermanentLoss(candidates []cluster.NodeID) actions.List {
	if t.status.LacksQuorum() {
		return actions.Of(actions.CopyDataDirs)
	}
	for _, log := range lists.SortedUnion(t.status.Logs.Unavailable, t.status.Logs.Unknown) {
		placement := t.evidence.TailSegment(log).Placement
		findsTail := func(s *sim.Scenario) bool { return !s.LogOutlook(log).LacksMembers() }
		if placement == nil || slices.ContainsFunc(t.status.ResponsiveView(), findsTail) {
			continue
		}
		isMember := func(id cluster.NodeID) bool { return slices.Contains(placement.Nodeset, id) }
		if members := lists.Filter(candidates, isMember); len(members) > 0 {
			return actions.List{recreateAction(members)}
		}
	}
	// With writable logs, a partition may still wait for records whose other copies are missing.
	if len(t.status.UnwritableLogs()) == 0 && !t.status.Has(health.UnderReplicated) {
		return nil
	}
	return actions.List{actions.ReplaceLostNode.For(message.Nodes(t.missing.startable...))}
}

// nodesToKeepRunning returns the nodes whose failure would or might cause an outage. If the cluster
// is too large to simulate every failure, the result is all nodes that are up.
func (t *triage) nodesToKeepRunning() []cluster.NodeID {
	return t.evidence.NodesWhere(func(n *sim.Node) bool {
		mayBeCritical := t.status.RedundancyIncomplete && t.status.IsUp(n.ID)
		return t.status.IsCritical(n.ID) || mayBeCritical
	})
}

func (t *triage) addLogServerRole(fault *health.Condition) actions.List {
	return AddLogServerRole(t.status, fault.Nodes...)
}

// AddLogServerRole returns the actions that give the log-server role to the given nodes. Those that
// only took the id of a log server get an action of their own. They must wait for a trim, and that
// trim may need the former log servers back.
func AddLogServerRole(status *health.Status, ids ...cluster.NodeID) actions.List {
	nodes := status.Evidence().EffectiveNodes
	newcomers := lists.Filter(ids, func(id cluster.NodeID) bool { return nodes.Member(id).WasNeverLogServer() })
	list := actions.AddLogServerRole.UnlessEmpty(message.Nodes(lists.Without(ids, newcomers)...))
	if len(newcomers) > 0 {
		args := message.Nodes(newcomers...)
		list = append(list, actions.Action{Kind: actions.AddLogServerRole, Args: args, HasTakenIDs: true})
	}
	return list
}
