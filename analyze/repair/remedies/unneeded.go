package remedies

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// UnusedDownNodes returns, in ascending order, the nodes that are down and unused. The capture must
// show that no log, no partition and no metadata quorum uses them. It returns nil during an outage.
func UnusedDownNodes(status *health.Status) []cluster.NodeID {
	facts := status.Evidence()
	hasReplicaSets := facts.Capture.IsFullyCaptured(documents.EpochMetadata)
	if len(status.Unresponsive) == 0 || status.Service == health.Outage || !hasReplicaSets {
		return nil
	}
	references := status.References().ForNodes(status.Unresponsive...)
	return lists.Filter(status.Unresponsive, func(id cluster.NodeID) bool {
		node := facts.Node(id)
		if node == nil || node.IsMetadataMember() || !references.IsComplete() {
			return false
		}
		mayHaveLocalLog := len(references.LocalSegments) > 0 && node.HasRole(cluster.RoleWorker)
		return !mayHaveLocalLog && !references.Lookup(id).IsInUse()
	})
}

// UnneededNodes returns those of UnusedDownNodes that the cluster can lose permanently. Without
// them, each of their roles still runs on another node, there are enough log servers and workers,
// every node can still find a metadata server, and every partition can be rebuilt. The operator may
// either start or remove these nodes.
func UnneededNodes(status *health.Status) []cluster.NodeID {
	facts := status.Evidence()
	unused := lists.Filter(UnusedDownNodes(status), func(id cluster.NodeID) bool {
		mayVote := slices.Contains(facts.PossibleVoters(), id)
		return !mayVote && !facts.Node(id).StorageState.IsActive() && !hasLastRole(status, facts.Node(id).Node)
	})
	if len(unused) == 0 {
		return nil
	}
	var unknowns analyze.UndecidedParts
	AddRemovalUnknowns(&unknowns, status)
	if len(unknowns) > 0 {
		return nil
	}
	for id, addresses := range lists.SortedEntries(facts.MetadataAddresses()) {
		isClient := !facts.Capture.Nodes.Get(id).HasRole(cluster.RoleMetadataServer)
		if isClient && addresses.LeadToServerWithout(unused...) == sim.No {
			unused = lists.Without(unused, addresses.Servers)
		}
	}
	logServerShortage, workerShortage := RemovalShortages(status, unused...)
	isNeeded := map[cluster.Role]bool{
		cluster.RoleLogServer: logServerShortage != nil,
		cluster.RoleWorker:    workerShortage != nil || mayNeedFormerReplica(status),
	}
	return lists.Filter(unused, func(id cluster.NodeID) bool {
		return !slices.ContainsFunc(facts.Node(id).Roles, func(role cluster.Role) bool { return isNeeded[role] })
	})
}

// mayNeedFormerReplica reports whether some partition may depend on the data that a former replica
// has left on its disk. That is assumed if the partition is not known to be rebuildable, or if one
// of its replicas on a running node is not active.
//
// An active replica already has the partition's state, so its lag is ignored here. Lag matters only
// when a command decides whether a change may go ahead, and it changes no finding.
func mayNeedFormerReplica(status *health.Status) bool {
	facts := status.Evidence()
	return slices.ContainsFunc(facts.Durability.Partitions(), func(p *durability.Partition) bool {
		isInactive := func(id cluster.NodeID) bool { return status.IsUp(id) && !p.IsActiveOn(id) }
		return p.CanRebuild() != sim.Yes || slices.ContainsFunc(facts.PartitionState(p.ID).Replicas, isInactive)
	})
}

// hasLastRole reports whether node has a role that no running node has.
func hasLastRole(status *health.Status, node *snapshots.Node) bool {
	return slices.ContainsFunc(node.Roles, func(role cluster.Role) bool {
		return !isAnyRunning(status, func(other *snapshots.Node) bool { return other.HasRole(role) })
	})
}

// isTooOldToReturn reports whether a running node is more than one minor release ahead of node.
// Restate 1.8.1 refused a data directory of 1.6.2, and the replica of a 1.6.2 node did not start
// beside it.
func isTooOldToReturn(status *health.Status, node *snapshots.Node) bool {
	return !node.Release.IsZero() && isAnyRunning(status, func(other *snapshots.Node) bool {
		return other.Release.Major == node.Release.Major && other.Release.Minor > node.Release.Minor+1
	})
}

func isAnyRunning(status *health.Status, match func(*snapshots.Node) bool) bool {
	return slices.ContainsFunc(snapshots.NodeIDs(status.Evidence().EffectiveNodes.Registered(match)), status.IsUp)
}
