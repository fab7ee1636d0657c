package removable

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// partitionData classifies the partitions by what they need before a worker may leave. It applies
// to every worker, not only to the members of a replica set: a draining worker gives up its replica
// before the new one has started, and its store may then be the last usable copy. The lists are in
// ascending order.
type partitionData struct {
	// unrebuildable are the partitions of which no correct new replica can be built.
	unrebuildable []cluster.PartitionID
	// unproven are the partitions that need a snapshot which the capture does not show.
	unproven []cluster.PartitionID
}

func newPartitionData(status *health.Status) partitionData {
	evidence := status.Evidence()
	canRebuild := func(want sim.Tristate) []cluster.PartitionID {
		return evidence.Durability.PartitionsWhere(func(p *durability.Partition) bool { return p.CanRebuild() == want })
	}
	return partitionData{
		unrebuildable: canRebuild(sim.No),
		unproven:      canRebuild(sim.Unknown),
	}
}

// addDataBlockers adds blockers if node is a worker whose partition data may still be needed. That
// is so if no new replica of some partition can be built, or if a replica on another node has not
// caught up yet.
func (r *removalChecker) addDataBlockers(blockers *blockerSummaries, node *snapshots.Node) {
	if !node.HasRole(cluster.RoleWorker) {
		return
	}
	blockers.addPartitions(BlockedByMissingSnapshot, r.data.unrebuildable,
		"the node may have the last copy: no new replica can be built of")
	awaited := r.awaitedReplicas(node.ID)
	lag := wording.If(awaited.Lag > 0, " (up to "+awaited.DescribeLag()+")")
	blockers.addPartitions(BlockedByInactiveReplica, awaited.Partitions,
		"a replica on another node"+lag+" has not caught up yet for")
}

// awaitedReplicas returns a summary of the replicas on other nodes that must catch up before the
// leaving node can be drained.
func (r *removalChecker) awaitedReplicas(leaving cluster.NodeID) health.Condition {
	return health.AboutReplicas(health.SparesBehind, r.status.AwaitedSpares(health.Drain, leaving))
}

// recordMissingDataEvidence marks the removal as undecided if one of the given nodes is a worker,
// and some partition needs a snapshot that the capture does not show. The worker's own copy of that
// partition may then still be needed.
func (r *removalChecker) recordMissingDataEvidence(ids []cluster.NodeID) {
	if len(r.data.unproven) > 0 && r.anyNodeMatches(ids, isWorker) {
		r.undecided.Add("snapshots", "the capture does not show a snapshot from which to rebuild "+
			wording.NounWithIDs("partition", r.data.unproven), documents.SnapshotRepository)
	}
}

// dataActions returns what must be done before node leaves, if it is a worker.
func (r *removalChecker) dataActions(node *snapshots.Node) actions.List {
	if !node.HasRole(cluster.RoleWorker) {
		return nil
	}
	unprotected := slices.Concat(r.data.unrebuildable, r.data.unproven)
	slices.Sort(unprotected)
	list := remedies.ProtectDataActions(r.status.Evidence(), unprotected...)
	awaited := message.Partitions(r.awaitedReplicas(node.ID).Partitions...)
	return append(list, actions.AwaitActiveReplicas.UnlessEmpty(awaited)...)
}
