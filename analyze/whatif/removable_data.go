package whatif

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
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
	// inactive maps partitions to the members of their replica sets that are not active.
	inactive map[cluster.PartitionID][]cluster.NodeID
}

func newPartitionData(status *health.Status) partitionData {
	evidence := status.Evidence()
	canRebuild := func(want sim.Tristate) []cluster.PartitionID {
		return evidence.Durability.PartitionsWhere(func(p *durability.Partition) bool { return p.CanRebuild() == want })
	}
	data := partitionData{
		unrebuildable: canRebuild(sim.No),
		unproven:      canRebuild(sim.Unknown),
		inactive:      make(map[cluster.PartitionID][]cluster.NodeID),
	}
	if evidence.Capture.Live == nil || len(evidence.Capture.Live.Processors) == 0 {
		return data
	}
	for _, p := range evidence.Durability.Partitions() {
		for _, id := range evidence.PartitionState(p.ID).Replicas {
			// A dead replica is replaced anyway, and is no replacement itself. Lost rows leave the
			// removal undecided, not blocked.
			if node := evidence.Node(id); node != nil && node.Running != sim.No && !p.IsActiveOn(id) &&
				!status.LacksRowsOf(documents.LiveProcessors, id) {
				data.inactive[p.ID] = append(data.inactive[p.ID], id)
			}
		}
	}
	return data
}

// addDataBlockers adds the blockers that keep the partition stores of a worker in use.
func (r *removalChecker) addDataBlockers(blockers *blockerSummaries, node *snapshots.Node) {
	if !node.HasRole(cluster.RoleWorker) {
		return
	}
	blockers.addPartitions(BlockedByMissingSnapshot, r.data.unrebuildable,
		"the node may have the last copy: no new replica can be built of")
	blockers.addPartitions(BlockedByInactiveReplica, r.awaitedPartitions(node.ID),
		"a replica on another node is not active yet for")
}

// awaitedPartitions returns the partitions that have an inactive replica on a node other than
// leaving, in ascending order.
func (r *removalChecker) awaitedPartitions(leaving cluster.NodeID) (ids []cluster.PartitionID) {
	for id, nodes := range r.data.inactive {
		if slices.ContainsFunc(nodes, func(node cluster.NodeID) bool { return node != leaving }) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// recordMissingDataEvidence records what the capture lacks to show that the partition stores of the
// workers among ids are no longer needed.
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
	list := remediation.ProtectDataActions(r.status.Evidence(), unprotected...)
	return append(list, actions.AwaitActiveReplicas.UnlessEmpty(message.Partitions(r.awaitedPartitions(node.ID)...))...)
}
