package health

import (
	"slices"

	"restate-lint/analyze/sim"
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
	// ToleratesNone means that the capture shows an outage, data at risk, or a node, zone or
	// region whose failure causes an outage or leaves needed records unreadable.
	ToleratesNone FaultTolerance = "none"
	// TolerancePending means that the cluster is available and still recovering from a restart. No
	// node should stop until a later capture has another answer. Status.Awaited has the reasons.
	TolerancePending FaultTolerance = "pending"
	ToleranceUnknown FaultTolerance = "unknown"
)

// ObservedFaultTolerance is like FaultTolerance, but is unknown where that only assumes that the
// nodes are up.
func (st *Status) ObservedFaultTolerance() FaultTolerance {
	if st.FaultTolerance == ToleratesAnyNode && st.Basis != Observed {
		return ToleranceUnknown
	}
	return st.FaultTolerance
}

// catchingUpReplicas returns the partitions that have at most one active replica and are about to
// get another, and the nodes of those replicas. Measured with Restate 1.8.1: a partition whose
// spare was 10,000 records behind was silent for 3.6 s after its leader stopped, the others for 0.7 s.
func (a *assessor) catchingUpReplicas() (nodes []cluster.NodeID, partitions []cluster.PartitionID) {
	if a.status.hasAssumedFailures || a.status.service() == Outage {
		return nil, nil
	}
	for i := range a.evidence.EffectivePartitions {
		id := a.evidence.EffectivePartitions[i].ID
		active, catchingUp := a.evidence.ReplicaProgress(id)
		active, catchingUp = filter(active, a.status.IsUp), slices.DeleteFunc(catchingUp, a.isDownOrImpaired)
		if len(active) < 2 && len(catchingUp) > 0 && len(active)+len(catchingUp) > 1 {
			nodes, partitions = append(nodes, catchingUp...), append(partitions, id)
		}
	}
	return sortedUnique(nodes), partitions
}

// faultTolerance decides Status.FaultTolerance. It requires that each node may stop. Unlike a
// restart, a failure can be permanent and can hit a whole zone, so it also requires that all needed
// records stay readable, and that the cluster survives at the scope of its replication.
func (a *assessor) faultTolerance() FaultTolerance {
	st := a.status
	answers := make(map[Answer]bool)
	for _, id := range a.upNodes(anyNode) {
		decision := st.Decide(st.LossWithout(&a.budget, id), Objections{})
		if decision.Obstacle != MissingEvidence || st.LacksEvidence(ClaimFaultTolerant) {
			answers[decision.Answer] = true
		}
	}
	// a node can seem critical only because the rows of the others are lost
	isLossUnproven := st.service() == ServiceUnknown ||
		st.LacksEvidence(ClaimFaultTolerant) && len(st.Unresponsive)+len(st.Impaired) == 0 && st.Metadata.State != NoRedundancy
	switch {
	case answers[Wait]:
		return TolerancePending
	case st.Decide(sim.Loss{}, Objections{}).Answer == No, st.Has(TooFewLogServers), answers[No] && !isLossUnproven:
		return ToleratesNone
	case isLossUnproven, answers[Undecided], st.Has(PossiblyWiped), st.Has(OnlyDataDirs), a.isPlacementUnobserved():
		return ToleranceUnknown
	}
	return toleranceByAnswer[min(a.keepsRecordsReadable(), a.survivesAtReplicationScope())]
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

var toleranceByAnswer = [...]FaultTolerance{sim.No: ToleratesNone, sim.Unknown: ToleranceUnknown, sim.Yes: ToleratesAnyNode}

// isPlacementUnobserved reports whether the capture does not show which replicas could take over.
func (a *assessor) isPlacementUnobserved() bool {
	return a.hasUnknownPlacement || a.status.Basis == Observed && (a.snapshot.Live == nil || len(a.snapshot.Live.Processors) == 0)
}

// addRedundancy adds the effect of one more node failure. That effect is of no interest while the
// cluster may have an outage, or while no node may restart anyway.
func (a *assessor) addRedundancy() {
	st, service := a.status, a.status.service()
	if st.Has(StoreDefective) || service != Degraded && (service != ServiceAvailable || st.Has(OnlyDataDirs)) {
		return
	}
	critical := Condition{Kind: CriticalNodes, Nodes: st.CriticalNodes()}
	switch {
	case st.FaultTolerance == ToleratesAnyNode:
		st.add(Condition{Kind: FaultTolerant, Name: a.criticalZone()})
	case len(critical.Nodes) == 0 && st.FaultTolerance == ToleranceUnknown && a.isPlacementUnobserved() &&
		!st.LacksEvidence(ClaimFaultTolerant):
		st.add(Condition{Kind: ClaimsUnknown, Cause: causePartitionsUnobserved})
	case len(critical.Nodes) == 0:
	case len(a.evidence.NodeStates) == 1 && len(st.Impaired) == 0:
		st.add(Condition{Kind: SingleNode, Nodes: critical.Nodes})
	default:
		if slices.ContainsFunc(critical.Nodes, func(id cluster.NodeID) bool { return !st.LossWithout(&a.budget, id).IsCertain() }) {
			critical.Cause = causeUncertain
		} else if len(critical.Nodes) == len(a.upNodes(anyNode)) {
			critical.Cause = causeAllNodes
		}
		st.add(critical)
		a.addSinglePointsOfFailure(service)
	}
	if st.RedundancyIncomplete {
		st.add(Condition{Kind: ClaimsUnknown, Cause: causeTooLarge})
	}
}

// addSinglePointsOfFailure adds the reasons why nodes are critical, where no fault explains it.
func (a *assessor) addSinglePointsOfFailure(service Service) {
	st := a.status
	if len(a.evidence.NodeStates) == 1 || st.MustWait() {
		return
	}
	voters := a.nodesWhere(func(n *sim.Node) bool { return a.evidence.IsVoter(n.ID) })
	if len(voters) == 1 && st.IsCritical(voters[0]) {
		st.add(Condition{Kind: SinglePointOfFailure, Cause: causeOnlyMetadataServer, Nodes: voters})
	}
	if service == ServiceAvailable && len(voters) == 2 && st.Metadata.State == NoRedundancy {
		st.add(Condition{Kind: SinglePointOfFailure, Cause: causeTwoVoters, Nodes: voters})
	}
	if ingress := a.upNodesWithRole(cluster.RoleHTTPIngress); len(ingress) == 1 && st.IsCritical(ingress[0]) {
		st.add(Condition{Kind: SinglePointOfFailure, Cause: causeOnlyIngress, Nodes: ingress})
	}
	if service == ServiceAvailable && !st.Has(SinglePointOfFailure) {
		st.addIfAny(Condition{Kind: SinglePointOfFailure, Partitions: st.Partitions.NoRedundancy})
	}
}

// addScope adds what the capture does not show about a cluster that may be available.
func (a *assessor) addScope() {
	st := a.status
	if service := st.service(); service == ServiceAvailable || service == Degraded {
		unproven := slices.DeleteFunc(a.upNodes(anyNode), st.IsCritical)
		if st.Data == DataUnknown && st.LacksEvidence(ClaimDataSafe) || st.LacksEvidence(ClaimFaultTolerant) && len(unproven) > 0 {
			st.add(Condition{Kind: ClaimsUnknown, Cause: causeLostEvidence, Nodes: unproven})
		}
	}
	if a.snapshot.MetadataStore.IsAssumed {
		st.add(Condition{Kind: ExternalStoreAssumed})
	}
	if st.Basis == MetadataOnly {
		st.add(Condition{Kind: LivenessUnknown})
	} else if !slices.ContainsFunc(st.Conditions, func(c Condition) bool { return c.Kind.traits().sentence != nil }) {
		st.add(Condition{Kind: AllAvailable})
	}
}
