package health

import (
	"maps"
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A FaultTolerance says which node failures a cluster survives.
type FaultTolerance string

// The values of FaultTolerance.
const (
	// ToleratesAnyNode means that the cluster stays available, and that all needed records
	// stay readable, if any single node fails. If the replication spreads copies over zones or
	// regions, the cluster also stays available without any one of those.
	ToleratesAnyNode FaultTolerance = "any-one-node"
	// ToleratesNone means that the capture shows an outage, data at risk, a forbidden restart, or
	// a node, zone or region whose failure causes an outage or leaves needed records unreadable.
	ToleratesNone FaultTolerance = "none"
	// TolerancePending means that the cluster is available, but is still recovering from a restart or
	// has spares that are behind (see SparesBehind). A later capture may give another result.
	TolerancePending FaultTolerance = "pending"
	ToleranceUnknown FaultTolerance = "unknown"
)

// ObservedFaultTolerance returns st.FaultTolerance, except that ToleratesAnyNode becomes
// ToleranceUnknown unless the capture observed that the nodes are up.
func (st *Status) ObservedFaultTolerance() FaultTolerance {
	if st.FaultTolerance == ToleratesAnyNode && st.Basis != Observed {
		return ToleranceUnknown
	}
	return st.FaultTolerance
}

// WithRestartForbidden returns a copy of the status whose fault tolerance is ToleratesNone. The
// caller uses it if a rule forbids the restart of a running node, because that node may not return
// from a failure. If SettledTolerance is not ToleratesAnyNode, it returns st itself. It never
// modifies st.
func (st *Status) WithRestartForbidden() *Status {
	if st.SettledTolerance != ToleratesAnyNode {
		return st
	}
	lowered := *st
	lowered.FaultTolerance, lowered.SettledTolerance = ToleratesNone, ToleratesNone
	lowered.Conditions = lists.Filter(st.Conditions, func(c Condition) bool { return c.Kind != FaultTolerant })
	lowered.addAllAvailable()
	lowered.wordConditions()
	return &lowered
}

// faultTolerance returns the value for Status.SettledTolerance. A cluster is fault-tolerant only if
// Decide allows each single node to stop. Unlike a restart, a failure can be permanent and can hit
// a whole zone. So all needed records must also stay readable, and the cluster must survive the
// loss of a zone or region if its replication spreads copies over those.
func (a *assessor) faultTolerance() FaultTolerance {
	status := a.status
	answers := a.answersForStoppingEachNode()
	showsNoWeakness := len(status.Unresponsive)+len(status.Impaired) == 0 && status.Metadata.State != NoRedundancy
	// a node can seem critical only because the rows of the others are lost
	mayBeDueToLostRows := status.LacksEvidence(ClaimFaultTolerant) && showsNoWeakness
	isLossUnproven := status.service() == ServiceUnknown || mayBeDueToLostRows
	switch {
	case answers[Wait]:
		return TolerancePending
	case status.Decide(sim.Loss{}, StopContext{}).Answer == No: // no node may stop, even if nothing depends on it
		return ToleratesNone
	case status.Has(TooFewLogServers), answers[No] && !isLossUnproven:
		return ToleratesNone
	case isLossUnproven, answers[Undecided],
		status.Has(PossiblyWiped), status.Has(OnlyDataDirs), a.isPlacementUnobserved():
		return ToleranceUnknown
	}
	// Both checks run, because each adds its own condition.
	readable := a.keepsRecordsReadable()
	survives := a.survivesAtReplicationScope()
	return toleranceByAnswer[min(readable, survives)]
}

// presentTolerance returns the value for Status.FaultTolerance: TolerancePending if a spare is
// behind, and SettledTolerance otherwise. As in the gates, a spare that is behind takes precedence
// over a lack of redundancy, which remains visible in SettledTolerance.
func (st *Status) presentTolerance() FaultTolerance {
	if st.Has(SparesBehind) {
		return TolerancePending
	}
	return st.SettledTolerance
}

// answersForStoppingEachNode calls Status.Decide for the stop of each node that is up, and returns
// the set of answers. It ignores an answer with the obstacle MissingEvidence, unless evidence for
// ClaimFaultTolerant is missing too.
func (a *assessor) answersForStoppingEachNode() map[Answer]bool {
	status := a.status
	answers := make(map[Answer]bool)
	for _, id := range a.upNodes(anyNode) {
		context := StopContext{NeededDeadNodes: status.DeadNodesNeededWithout(&a.budget, id)}
		decision := status.Decide(status.LossWithout(&a.budget, id), context)
		if decision.Obstacle != MissingEvidence || status.LacksEvidence(ClaimFaultTolerant) {
			answers[decision.Answer] = true
		}
	}
	return answers
}

// keepsRecordsReadable reports whether all needed records stay readable without any one node. If
// not, it adds that as a condition.
func (a *assessor) keepsRecordsReadable() sim.Tristate {
	readable := a.status.readsAfterAnyFailure()
	switch readable {
	case sim.No:
		a.status.add(Condition{Kind: SoleCopies})
	case sim.Unknown:
		a.status.add(Condition{Kind: SoleCopies, Cause: causeUncertain})
	}
	return readable
}

var toleranceByAnswer = [...]FaultTolerance{
	sim.No: ToleratesNone, sim.Unknown: ToleranceUnknown, sim.Yes: ToleratesAnyNode,
}

// isPlacementUnobserved reports whether the capture does not show which replicas could take over.
func (a *assessor) isPlacementUnobserved() bool {
	lacksProcessors := a.status.Basis == Observed && !a.hasProcessorRows()
	return a.hasUnknownPlacement() || lacksProcessors
}

// addRedundancy adds the conditions that state what one more node failure would do, such as
// FaultTolerant or CriticalNodes. It adds none while the cluster may have an outage, or while a
// defect of the metadata store forbids restarts anyway.
func (a *assessor) addRedundancy() {
	status := a.status
	service := status.service()
	isProbablyDown := service == ServiceAvailable && status.Has(OnlyDataDirs)
	if status.Has(StoreDefective) || !service.isServing() || isProbablyDown {
		return
	}
	critical := status.CriticalNodes()
	switch {
	case status.FaultTolerance == ToleratesAnyNode:
		status.add(Condition{Kind: FaultTolerant, Name: a.criticalZone()})
	case len(critical) == 0:
		isUnobserved := status.FaultTolerance == ToleranceUnknown && a.isPlacementUnobserved()
		if isUnobserved && !status.LacksEvidence(ClaimFaultTolerant) {
			status.add(Condition{Kind: ClaimsUnknown, Cause: causePartitionsUnobserved})
		}
	case len(a.evidence.NodeStates) == 1 && len(status.Impaired) == 0:
		status.add(Condition{Kind: SingleNode, Nodes: critical})
	default:
		critical = lists.SortedUnion(critical, a.nodesCriticalAtEnd())
		status.add(Condition{Kind: CriticalNodes, Cause: a.causeOfCriticalNodes(critical), Nodes: critical})
		a.addSinglePointsOfFailure(service)
	}
	if status.RedundancyIncomplete {
		status.add(Condition{Kind: ClaimsUnknown, Cause: causeTooLarge})
	}
}

func (a *assessor) causeOfCriticalNodes(critical []cluster.NodeID) Cause {
	causesOutage := func(id cluster.NodeID) bool { return a.status.LossWithout(&a.budget, id).IsCertain() }
	switch {
	case !lists.All(critical, causesOutage):
		return causeUncertain
	case len(critical) == len(a.upNodes(anyNode)):
		return causeAllNodes
	}
	return ""
}

// addSinglePointsOfFailure adds the reasons why nodes are critical, where no fault explains it.
func (a *assessor) addSinglePointsOfFailure(service Service) {
	status := a.status
	if len(a.evidence.NodeStates) == 1 || status.MustWait() {
		return
	}
	voters := a.evidence.NodesWhere(func(n *sim.Node) bool { return a.evidence.IsVoter(n.ID) })
	if len(voters) == 1 && status.IsCritical(voters[0]) {
		status.add(Condition{Kind: SinglePointOfFailure, Cause: causeOnlyMetadataServer, Nodes: voters})
	}
	if service == ServiceAvailable && len(voters) == 2 && status.Metadata.State == NoRedundancy {
		status.add(Condition{Kind: SinglePointOfFailure, Cause: causeTwoVoters, Nodes: voters})
	}
	if ingress := a.upNodesWithRole(cluster.RoleHTTPIngress); len(ingress) == 1 && status.IsCritical(ingress[0]) {
		status.add(Condition{Kind: SinglePointOfFailure, Cause: causeOnlyIngress, Nodes: ingress})
	}
	if service == ServiceAvailable && !status.Has(SinglePointOfFailure) {
		status.addIfAny(Condition{Kind: SinglePointOfFailure, Partitions: status.Partitions.NoRedundancy})
	}
}

// addScope adds the conditions that state what the capture does not show: ClaimsUnknown,
// ExternalStoreAssumed and LivenessUnknown, where they apply. It then calls addAllAvailable.
func (a *assessor) addScope() {
	status := a.status
	if status.service().isServing() {
		unproven := slices.DeleteFunc(a.upNodes(anyNode), status.IsCritical)
		isDataUnproven := status.Data == DataUnknown && status.LacksEvidence(ClaimDataSafe)
		isToleranceUnproven := status.LacksEvidence(ClaimFaultTolerant) && len(unproven) > 0
		if isDataUnproven || isToleranceUnproven {
			status.add(Condition{Kind: ClaimsUnknown, Cause: causeLostEvidence, Nodes: unproven})
		}
	}
	if a.capture.MetadataStore.IsAssumed {
		status.add(Condition{Kind: ExternalStoreAssumed})
	}
	if status.Basis == MetadataOnly {
		status.add(Condition{Kind: LivenessUnknown})
	}
	status.addAllAvailable()
}

// addAllAvailable adds the condition AllAvailable if the headline would otherwise be empty, unless
// the nodes are only assumed to be up.
func (st *Status) addAllAvailable() {
	if st.Basis != MetadataOnly && !slices.ContainsFunc(st.Conditions, st.hasSentence) {
		st.add(Condition{Kind: AllAvailable})
	}
}

// CriticalDomains are the zones, or the regions, whose loss would cause an outage although the
// replication spreads copies over several of them.
type CriticalDomains struct {
	Scope cluster.Scope
	// Locations are the critical domains, in ascending order.
	Locations []cluster.Location
	// Total is the number of domains in which nodes are up. Needed is the fewest with which any
	// placement of nodes survives the loss of one.
	Total, Needed int
}

// minDomainsForQuorum is the smallest number of zones or regions over which the voters of the
// metadata store must be spread, so that a majority survives the loss of any one.
const minDomainsForQuorum = 3

// survivesAtReplicationScope reports whether the cluster stays available after the loss of any one
// zone, and of any one region. It tests zones only if the replication of logs or partitions spreads
// copies over several zones, and likewise regions. Unless the result is Yes, it adds the condition
// CriticalDomain.
func (a *assessor) survivesAtReplicationScope() sim.Tristate {
	status := a.status
	for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
		if !a.spreadsCopiesOver(scope) {
			continue
		}
		domains := a.upNodesByDomain(scope)
		switch critical, doubtful := a.simulateDomains(domains); {
		case len(critical) > 0:
			logCopies, _ := a.capture.Logs.ReplicatedProvider().Replication.Factor(scope)
			needed := max(logCopies, 1) + 1 // one domain for each copy, and one to lose
			if status.Metadata.Members > 0 {
				needed = max(needed, minDomainsForQuorum)
			}
			found := &CriticalDomains{Scope: scope, Locations: critical, Total: len(domains), Needed: needed}
			status.add(Condition{Kind: CriticalDomain, Name: nameDomains(scope, critical), Domains: found})
			return sim.No
		case len(doubtful) > 0:
			status.add(Condition{Kind: CriticalDomain, Cause: causeUncertain, Name: nameDomains(scope, doubtful)})
			return sim.Unknown
		}
	}
	return sim.Yes
}

// spreadsCopiesOver reports whether the replication of logs or of partitions requires several
// domains at the given scope.
func (a *assessor) spreadsCopiesOver(scope cluster.Scope) bool {
	logCopies, _ := a.capture.Logs.ReplicatedProvider().Replication.Factor(scope)
	replicas := 0
	if table := a.capture.EffectiveMetadata().Partitions; table != nil {
		replicas, _ = table.Replication.Factor(scope)
	}
	return max(logCopies, replicas) > 1
}

// nameDomains returns a phrase such as "zone eu.a or eu.b".
func nameDomains(scope cluster.Scope, domains []cluster.Location) string {
	return scope.String() + " " + wording.JoinOr(domains)
}

// criticalZone returns the first zone whose loss would cause an outage in a fault-tolerant cluster.
// It returns "" if there is none, if the cluster has only one zone, or if the caller assumed
// failures.
func (a *assessor) criticalZone() string {
	if a.spreadsCopiesOver(cluster.ZoneScope) {
		return "" // survivesAtReplicationScope has found none
	}
	if zones := a.upNodesByDomain(cluster.ZoneScope); len(zones) > 1 && !a.status.hasAssumedFailures {
		if critical, _ := a.simulateDomains(zones); len(critical) > 0 {
			return critical[0].String()
		}
	}
	return ""
}

// upNodesByDomain returns the nodes that are up in each zone or region.
func (a *assessor) upNodesByDomain(scope cluster.Scope) map[cluster.Location][]cluster.NodeID {
	domains := make(map[cluster.Location][]cluster.NodeID)
	for _, id := range a.upNodes(anyNode) {
		if domain, located := a.evidence.Node(id).Location.Domain(scope); located {
			domains[domain] = append(domains[domain], id)
		}
	}
	return domains
}

// simulateDomains returns, in ascending order, the domains whose loss would cause an outage, and
// the others whose loss could.
func (a *assessor) simulateDomains(
	domains map[cluster.Location][]cluster.NodeID,
) (critical, doubtful []cluster.Location) {
	for _, domain := range slices.SortedFunc(maps.Keys(domains), cluster.Location.Compare) {
		if loss := a.status.simulator.LossWithoutDomain(&a.budget, domains[domain]...); loss.IsCertain() {
			critical = append(critical, domain)
		} else if loss.Uncertain {
			doubtful = append(doubtful, domain)
		}
	}
	return critical, doubtful
}
