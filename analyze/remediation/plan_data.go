package remediation

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// AddProtectData selects the actions that make the given partitions rebuildable, or that preserve
// what is left of their data. ids must be in ascending order.
func (set ActionSet) AddProtectData(e *sim.Evidence, ids ...cluster.PartitionID) {
	set.addTasks(protectDataTasks(e, ids))
}

// ProtectsData reports whether the action is one of those that AddProtectData selects.
func (id ActionID) ProtectsData() bool {
	i, known := catalogIndex[id]
	return known && catalog[i].phase == phaseSnapshotBeforeRestart
}

// atRiskPartitions returns the partitions in status.DataRisks, in ascending order.
func atRiskPartitions(status *health.Status) (ids []cluster.PartitionID) {
	for _, risk := range status.DataRisks {
		ids = append(ids, risk.Partition)
	}
	return ids
}

// protectDataTasks returns the tasks of AddProtectData. A running replica that has the records can
// create a snapshot, once all workers share a repository. So can a drained worker after it has been
// recalled. Records that are only in a parked or another former replica can merely be preserved.
func protectDataTasks(e *sim.Evidence, ids []cluster.PartitionID) []task {
	var needSnapshot, abandoned []cluster.PartitionID
	var preserve message.Args
	var drained []cluster.NodeID
	for _, id := range ids {
		p := e.Durability.Partition(id)
		gap := p.LastGap()
		isUncovered := gap != nil && gap.Covered != durability.Yes
		isStranded := isUncovered && len(gap.Holders) == 0 && len(e.Snapshot.Live.ProcessorsOf(id)) > 0
		if p.SnapshotAheadOfLog {
			abandoned = append(abandoned, id)
		}
		var recalled []cluster.NodeID
		if isStranded {
			recalled = filter(gap.PossibleHolders, func(id cluster.NodeID) bool {
				return e.Node(id) != nil && e.Node(id).WorkerState.IsDraining()
			})
			drained = append(drained, recalled...)
		}
		if isUncovered && (!isStranded || len(recalled) > 0) {
			needSnapshot = append(needSnapshot, id)
		}
		if keep := p.DisksToKeep(); len(keep) > 0 && (isStranded || len(p.AheadOfLog) > 0) {
			preserve.Nodes, preserve.Partitions = append(preserve.Nodes, keep...), append(preserve.Partitions, id)
		}
	}
	preserve.Nodes = sortedUnique(preserve.Nodes)
	tasks := slices.Concat(
		taskIfAny(PreservePartitionStores, preserve),
		taskIfAny(RecallDrainedWorker, message.Nodes(sortedUnique(drained)...)),
		taskIfAny(AbandonSnapshots, message.Partitions(abandoned...)),
		taskIfAny(CreateMissingSnapshots, message.Partitions(needSnapshot...)),
	)
	if len(needSnapshot) > 0 && !e.Durability.Destinations.AreShared() {
		tasks = append(tasks, task{id: ShareSnapshotRepository})
	}
	return tasks
}
