package remediation

import (
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// endCrashLoop returns the remedy for the error that each node logged, or else the general advice.
func (p *triage) endCrashLoop(c *health.Condition) actions.List {
	list, unexplained := ExitErrorActions(p.status, c.Nodes)
	return append(list, actions.DiagnoseCrashLoop.UnlessEmpty(message.Nodes(unexplained...))...)
}

func (p *triage) restoreNetwork(c *health.Condition) actions.List {
	return actions.List{actions.RestoreNetwork.For(message.Args{Nodes: c.Nodes, Groups: p.status.Components})}
}

// rejoinMetadataStore returns the action for members on standby. They rejoin one at a time, and only
// while the others form a quorum.
func (p *triage) rejoinMetadataStore(c *health.Condition) actions.List {
	if store := p.status.Metadata; store.State == health.Unavailable || len(c.Nodes) > store.Members-store.Quorum {
		return nil
	}
	return actions.List{actions.RejoinMetadataStore.For(message.Nodes(c.Nodes[0]))}
}

// repairUnreachableNodes returns the actions for nodes to which peers cannot connect: one for all
// nodes whose address contains an unexpanded placeholder, and the general advice for the others.
func (p *triage) repairUnreachableNodes(c *health.Condition) (list actions.List) {
	var unexpanded, unexplained []cluster.NodeID
	var placeholders []string
	for _, id := range c.Nodes {
		placeholder := serverconfig.PlaceholderPattern.FindString(string(p.node(id).Address))
		if placeholder == "" {
			unexplained = append(unexplained, id)
			continue
		}
		unexpanded, placeholders = append(unexpanded, id), append(placeholders, serverconfig.FormatPlaceholder(placeholder))
	}
	slices.Sort(placeholders)
	list = actions.FixAddressPlaceholder.UnlessEmpty(message.Args{Nodes: unexpanded, Text: wording.JoinAnd(slices.Compact(placeholders))})
	return append(list, actions.FixNodeReachability.UnlessEmpty(message.Args{Nodes: unexplained, OtherNodes: c.BrokenLink()})...)
}

// redirectRequests returns the actions that keep client requests away from broken links. Restate
// sends a request directly to the leader of its partition, never through a third node.
// The ingress reads of the capture decide as far as they go, and otherwise the broken links do.
func (p *triage) redirectRequests(*health.Condition) actions.List {
	hanging := p.status.HangingIngresses()
	var working []cluster.NodeID
	for _, ingress := range p.status.Ingresses {
		// The leaders that a minority reaches may be outdated, and a flaky node may fail next time.
		if id := ingress.Node; ingress.ReachesAllLeaders && p.status.IsUp(id) && !p.evidence.IsInMinority(id) &&
			!p.evidence.Node(id).Flaky {
			working = append(working, id)
		}
	}
	ingresses := p.nodesWhere(func(n *sim.Node) bool { return p.status.IsUp(n.ID) && n.HasRole(cluster.RoleHTTPIngress) })
	minority, majority := split(ingresses, p.evidence.IsInMinority)
	switch {
	case len(hanging) > 0 && len(working) > 0:
		return actions.List{actions.UseWorkingIngresses.For(message.Args{Nodes: working, OtherNodes: hanging})}
	case len(hanging) > 0:
		if routes := p.describeRoutes(); routes != "" {
			return actions.List{actions.ExpectTimeouts.For(message.Args{Text: routes})}
		}
		return nil
	case len(working) > 0 && len(working) == len(majority):
		return actions.StopRequests.UnlessEmpty(message.Nodes(minority...))
	}
	return p.redirectByLinks(filter(ingresses, func(id cluster.NodeID) bool { return !p.status.IsImpaired(id) }))
}

// redirectByLinks returns the actions that follow from the broken links alone. ingresses are the
// nodes with an ingress that are up and not impaired.
func (p *triage) redirectByLinks(ingresses []cluster.NodeID) (list actions.List) {
	if len(ingresses) == 0 {
		return nil
	}
	partitioned := p.status.NodesWith(health.FaultPartitioned)
	if len(partitioned) > 0 && !p.status.HasOutageIn(p.status.Scenarios.Without(partitioned...)) {
		// the others lead all partitions
		list = append(list, actions.StopRequests.For(message.Nodes(partitioned...)))
	}
	unreachable := filter(p.status.NodesWith(health.FaultUnreachable), func(id cluster.NodeID) bool {
		return !p.evidence.Node(id).Flaky
	})
	if len(unreachable) == 0 {
		return list
	}
	peers := p.status.UnreachablePeers(unreachable[0])
	if len(peers) == 0 {
		return append(list, actions.StopRequests.For(message.Nodes(unreachable[0])))
	}
	unaffected := filter(ingresses, func(id cluster.NodeID) bool {
		return !slices.ContainsFunc(unreachable, func(end cluster.NodeID) bool {
			return slices.Contains(p.status.UnreachablePeers(end), id)
		})
	})
	args := message.Args{Nodes: unaffected, OtherNodes: []cluster.NodeID{unreachable[0], peers[0]}}
	return append(list, actions.RedirectRequests.For(args))
}

// maxRoutes is the number of groups of partitions that describeRoutes names.
const maxRoutes = 5

// describeRoutes returns which partitions responded through which ingresses, such as "partitions 0,
// 3 through N1 and N4; partition 1 through N2", or "" if none did. It omits unavailable partitions,
// and the ingresses of a minority if others got a response too.
func (p *triage) describeRoutes() string {
	var routes []string
	partitions := make(map[string][]cluster.PartitionID)
	for _, partition := range p.evidence.EffectivePartitions {
		var nodes []cluster.NodeID
		for _, read := range p.evidence.IngressReads(partition.ID) {
			if read.Result == evidence.ReadResponded {
				nodes = append(nodes, read.Node)
			}
		}
		if len(nodes) == 0 || p.status.Partitions.State(partition.ID) == health.Unavailable {
			continue
		}
		if _, majority := split(nodes, p.evidence.IsInMinority); len(majority) > 0 {
			nodes = majority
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

// restoreMissingNodes returns the actions for all nodes that are down, not only those of c: which of
// them to start first is one decision.
func (p *triage) restoreMissingNodes(c *health.Condition) actions.List {
	if offline := message.Nodes(c.Nodes...); !p.status.IsAssessed() {
		return actions.List{actions.ProbeNodes.For(offline), actions.StartIfExited.For(offline), {Kind: actions.CopyDataDirs}}
	}
	return slices.Concat(p.handleUnstartableNodes(), p.startNodes(), p.resumeProcedures())
}

// handleUnstartableNodes returns the actions for missing nodes that cannot simply be started: those
// with a disabled log server or the volume of another node, and those whose server runs under another name.
func (p *triage) handleUnstartableNodes() (list actions.List) {
	switch disabled := p.missing.disabled; {
	case len(disabled) == 0:
	case p.status.Service == health.Outage:
		list = actions.List{actions.EnableLogServerReads.For(message.Nodes(disabled...)), recreateAction(disabled)}
	default:
		list = actions.RemoveDisabledNode.UnlessEmpty(message.Nodes(disabled...))
	}
	if len(p.missing.renamed) > 0 {
		original := p.node(p.missing.renamed[0])
		list = append(list, RenameActions(original, p.status.RenamedNode(original))...)
	}
	list = append(list, actions.ReplaceRetainedVolume.UnlessEmpty(message.Nodes(p.missing.onRetainedVolume...))...)
	list = append(list, actions.RemoveOutdatedNode.UnlessEmpty(message.Nodes(p.missing.outdated...))...)
	return append(list, actions.RemoveLeftoverNode.UnlessEmpty(message.Nodes(p.missing.leftover...))...)
}

// startNodes returns the actions that start the missing nodes that still have their data, and the
// fallback in case they do not start.
func (p *triage) startNodes() actions.List {
	startable := p.missing.startable
	if len(startable) == 0 {
		return nil
	}
	exited, list := prepareStart(p.status, startable)
	startOrder := p.startOrder(exited)
	if len(startOrder.OtherNodes) > 0 {
		list = append(list, actions.AddMetadataAddresses.For(startOrder))
	}
	// An earlier plan has allowed these nodes to start empty, so that is what remains if their disks are gone.
	unprovisioned := filter(startable, func(id cluster.NodeID) bool { return isUnprovisionedLogServer(p.node(id)) })
	mayStartEmpty := membersAmong(p.status, unprovisioned)
	if len(mayStartEmpty) > 0 && !p.awaitsMetadataQuorum() {
		return slices.Concat(list, actions.StartNodes.UnlessEmpty(startOrder), emptyDiskActions(p.status, mayStartEmpty))
	}
	if p.status.Service != health.Outage {
		list = append(list, actions.StartNodes.UnlessEmpty(startOrder)...)
		slices.SortFunc(list, func(a, b actions.Action) int { return rankOf(&a) - rankOf(&b) })
		list[0].KeepRunning = p.nodesToKeepRunning()
		return append(list, actions.ReplaceLostNode.UnlessEmpty(message.Nodes(excluding(startable, p.unneeded)...))...)
	}
	// startOrder.OtherNodes may be unable to join alone.
	if sufficient := filter(startOrder.Nodes, p.endsOutageAlone); len(sufficient) > 0 {
		args := message.Nodes(sufficient...)
		// of the nodes that share an address, only one can run
		if slices.ContainsFunc(startable, func(id cluster.NodeID) bool { return !p.evidence.Node(id).AddressHeldByUnjoinedServer }) {
			args.OtherNodes = exited
		}
		return slices.Concat(list, actions.StartAnyNode.UnlessEmpty(args), p.handlePermanentLoss(sufficient))
	}
	return slices.Concat(list, actions.StartNodes.UnlessEmpty(startOrder), p.handlePermanentLoss(startable))
}

// startOrder returns the arguments of StartNodes. If some node is configured with only one metadata
// address, the metadata servers start first (Nodes) and the rest afterwards (OtherNodes).
func (p *triage) startOrder(nodes []cluster.NodeID) message.Args {
	hasSingleAddress := func(s *evidence.Setting) bool { return len(s.StringList()) == 1 }
	if slices.ContainsFunc(p.snapshot.Live.SettingsOf(evidence.SettingMetadataAddresses), hasSingleAddress) {
		members, others := split(nodes, func(id cluster.NodeID) bool { return p.node(id).IsMetadataMember() })
		if len(members) > 0 && len(others) > 0 {
			return message.Args{Nodes: members, OtherNodes: others}
		}
	}
	return message.Nodes(nodes...)
}

// maxStartCandidates is the largest number of missing nodes for which the planner simulates
// starting each one alone.
const maxStartCandidates = 6

// endsOutageAlone reports whether starting only this one of several missing nodes ends the outage.
// It is always false during a network partition, and if the outcome is unknown or rests on lost
// evidence.
func (p *triage) endsOutageAlone(id cluster.NodeID) bool {
	candidates, scenarios := len(p.missing.startable), p.status.Scenarios
	lacksEvidence := slices.ContainsFunc(p.status.LostEvidenceFor(health.ClaimFaultTolerant), func(lost health.LostEvidence) bool {
		return !lost.IsExplainedByFault()
	})
	if lacksEvidence || candidates < 2 || candidates > maxStartCandidates || scenarios.HasNetworkPartition() ||
		!p.isOutageOverIn(scenarios.AfterRepair(&lint.Repair{Nodes: []cluster.NodeID{id}})) {
		return false
	}
	// If the node's failure is only assumed, the cluster in which it never failed must work too.
	stillDown := filter(p.status.Unresponsive, func(other cluster.NodeID) bool {
		return other != id && p.evidence.Node(other).Running == sim.Yes
	})
	return p.evidence.Node(id).Running != sim.Yes || p.isOutageOverIn(p.evidence.Scenarios().Without(stillDown...))
}

// isOutageOverIn reports whether the metadata store and all logs and partitions are available in
// every one of the scenarios.
func (p *triage) isOutageOverIn(scenarios sim.Scenarios) bool {
	return sim.Yes == scenarios.Worst(func(s *sim.Scenario) sim.Tristate {
		available := s.HasMetadataQuorum()
		for log := range p.snapshot.EffectiveMetadata().Logs.All() {
			available = min(available, s.LogWritable(log.ID))
		}
		for i := range p.evidence.EffectivePartitions {
			available = min(available, s.PartitionAvailable(p.evidence.EffectivePartitions[i].ID))
		}
		return available
	})
}

// handlePermanentLoss returns the actions that make stopped logs writable if the missing nodes are
// permanently lost. If too few members of an open segment are left to find its tail, one of candidates
// has to return with an empty disk. Otherwise a new segment can use a new node. Without a metadata
// quorum nothing can be reconfigured, and the operator can only keep the data.
func (p *triage) handlePermanentLoss(candidates []cluster.NodeID) actions.List {
	if p.status.Metadata.State == health.Unavailable {
		return actionsOf(actions.CopyDataDirs)
	}
	for _, log := range union(p.status.Logs.Unavailable, p.status.Logs.Unknown) {
		placement := p.evidence.TailSegment(log).Placement
		findsTail := func(s *sim.Scenario) bool { return !s.LogOutlook(log).LacksMembers() }
		if placement == nil || slices.ContainsFunc(p.status.Scenarios, findsTail) {
			continue
		}
		if members := filter(candidates, func(id cluster.NodeID) bool { return slices.Contains(placement.Nodeset, id) }); len(members) > 0 {
			return actions.List{recreateAction(members)}
		}
	}
	// With writable logs, a partition may still wait for records whose other copies are missing.
	if len(p.status.Logs.Unavailable) == 0 && !p.status.Has(health.UnderReplicated) {
		return nil
	}
	return actions.List{actions.ReplaceLostNode.For(message.Nodes(p.missing.startable...))}
}

// nodesToKeepRunning returns the nodes whose failure would or might cause an outage. If the cluster
// is too large to simulate every failure, the result is all nodes that are up.
func (p *triage) nodesToKeepRunning() []cluster.NodeID {
	return p.nodesWhere(func(n *sim.Node) bool {
		return p.status.IsCritical(n.ID) || p.status.RedundancyIncomplete && p.status.IsUp(n.ID)
	})
}

// isUnprovisionedLogServer reports whether node, which may be nil, has a log server of which Restate
// expects no records.
func isUnprovisionedLogServer(node *snapshots.Node) bool {
	return node != nil && node.HasRole(cluster.RoleLogServer) && node.StorageState.IsProvisioning()
}
