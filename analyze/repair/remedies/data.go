package remedies

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// ProtectDataActions returns the actions after which a new replica of each given partition can be
// built, or that preserve what is left of its data. ids must be in ascending order.
//
// A running replica that has the missing records can create a snapshot. So can a drained worker
// after it has been reactivated. That is not done while a replica of any partition is parked, which
// means stopped because it is ahead of its log: see OldStateObstacle. If the records are only in a
// parked replica, or in a former replica on another worker, the actions merely preserve those
// disks.
func ProtectDataActions(facts *sim.ClusterEvidence, ids ...cluster.PartitionID) actions.List {
	var needs protectionNeeds
	for _, id := range ids {
		needs.add(facts, id)
	}
	preserve := message.Args{Nodes: lists.SortedUnion(needs.disksToKeep), Partitions: needs.onlyOnDisks}
	remains := actions.NoKnownRepair.UnlessEmpty(message.Partitions(needs.unrepairable...))
	if len(needs.stranded) > 0 {
		remains = append(remains, KeepLastCopiesAction(facts))
	}
	if needs.isRecallHarmful {
		remains = append(remains, actions.NoKnownRepair.Described(OldStateObstacle))
	}
	return slices.Concat(
		actions.PreservePartitionStores.UnlessEmpty(preserve),
		actions.RecallDrainedWorker.UnlessEmpty(message.Nodes(lists.SortedUnion(needs.workersToRecall)...)),
		WrongSnapshotActions(facts, needs.snapshotAhead),
		actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(needs.snapshotMissing...)),
		remains,
	)
}

// WrongSnapshotActions returns the action that ends the use of the snapshots of the given partitions,
// which have records that their logs lack. It returns nil if no partitions are given.
func WrongSnapshotActions(facts *sim.ClusterEvidence, ids []cluster.PartitionID) actions.List {
	if len(ids) > 0 && facts.Durability.CanReplaceSnapshots() {
		return actions.List{actions.ReplaceSnapshots.For(message.Partitions(ids...))}
	}
	return actions.AbandonSnapshots.UnlessEmpty(message.Partitions(ids...))
}

// KeepLastCopiesAction returns the action that takes the place of any repair which would stop a node
// in durability.Partition.LastCopies. It forbids the restart of these nodes.
func KeepLastCopiesAction(facts *sim.ClusterEvidence) actions.Action {
	var args message.Args
	for _, partition := range facts.Durability.Partitions() {
		if holders := partition.LastCopies(); len(holders) > 0 {
			args.Nodes, args.Partitions = lists.SortedUnion(args.Nodes, holders), append(args.Partitions, partition.ID)
		}
	}
	return actions.Action{
		Kind: actions.NoKnownRepair, Args: args, Risk: actions.RiskRestart,
		Do: args.Expand("The last acknowledged writes of {partition} are only on {nodes}."),
		Warning: message.Nodes(args.Nodes...).Format("Keep {nodes} running, and keep {its disk|their disks}. " +
			"After a restart, these replicas would not start again."),
	}
}

// flushLostRecords returns the flush for the partitions that need one because their logs have lost
// records (see durability.Partition.NeedsFlush). While a start is unsafe, preserveCluster applies
// instead.
func flushLostRecords(status *health.Status) actions.List {
	facts := status.Evidence()
	if !status.Has(health.RecordsLost) || status.Has(health.StartUnsafe) || status.MayHaveForeignData() ||
		!facts.Release().MayHave(cluster.NodeTables) {
		return nil
	}
	return actions.FlushReplicas.UnlessEmpty(message.Partitions(
		facts.Durability.PartitionsWhere((*durability.Partition).NeedsFlush)...))
}

// OldStateObstacle explains to the operator why no drained worker may be reactivated while a
// replica is ahead of its log.
const OldStateObstacle = "Do not reactivate a drained worker while a replica is ahead of its log: " +
	"the worker would serve that partition without the acknowledged writes that the log has lost."

// ForeignDataActions returns the action that stops the nodes which are known to have the data of
// another cluster. If nodes are only suspected of that, it returns the action that compares their
// data directories. It returns nil if there is no sign of foreign data.
func ForeignDataActions(status *health.Status) actions.List {
	if status.Has(health.MixedDisks) && !status.Has(health.ForeignDisks) {
		return actions.List{actions.CompareDataDirs.For(message.Nodes(status.NodesWith(health.MixedDisks)...))}
	}
	return actions.StopForeignNodes.UnlessEmpty(message.Nodes(status.NodesWith(health.ForeignDisks)...))
}

// MissingLogAction is the action for a partition whose log is not in the log metadata. It forbids
// restarts, and makes the planner withhold every step that changes the cluster, other than to limit
// damage or to repair the metadata store. Measured with Restate 1.8.1: after a restart, such a
// partition stayed down, even after the edit of the partition table that had caused the fault was
// undone.
var MissingLogAction = actions.Action{
	Kind: actions.NoKnownRepair,
	Do:   message.New("The log metadata lacks the log of a partition."),
	Warning: message.New("Do not stop, start or restart any node until the metadata is repaired: " +
		"a worker that starts creates an empty log, and the partition then stays unavailable."),
	Risk:           actions.RiskRestart,
	ForbidsChanges: true,
}

// admitParkedReplicas returns the action that states that no repair is known for the records which
// only parked replicas have. A replica is parked if it has applied records that its log lacks.
func (t *triage) admitParkedReplicas(fault *health.Condition) actions.List {
	remains := message.Partitions(fault.Partitions...).Format("No step puts the missing writes of {partition} back.")
	return actions.List{{Kind: actions.NoKnownRepair, Do: remains}}
}

// protectionNeeds collects the arguments for ProtectDataActions. Nodes may be listed repeatedly.
type protectionNeeds struct {
	snapshotAhead   []cluster.PartitionID // the newest snapshot is newer than the log
	snapshotMissing []cluster.PartitionID // a new snapshot can cover the hole in the log
	unrepairable    []cluster.PartitionID
	stranded        []cluster.PartitionID // see durability.Partition.IsStranded
	onlyOnDisks     []cluster.PartitionID // some records may exist only on disksToKeep
	disksToKeep     []cluster.NodeID
	workersToRecall []cluster.NodeID
	isRecallHarmful bool // a drained worker may have the records, but must stay drained
}

// add records what the partition id needs.
func (n *protectionNeeds) add(facts *sim.ClusterEvidence, id cluster.PartitionID) {
	partition := facts.Durability.Partition(id)
	if partition.SnapshotAheadOfLog {
		n.snapshotAhead = append(n.snapshotAhead, id)
	}
	hole := partition.LastHole()
	isUncovered := hole != nil && hole.Covered != sim.Yes
	isInNoRunningReplica := isUncovered && len(hole.Holders) == 0 && len(facts.Capture.Live.ProcessorsOf(id)) > 0
	hasParkedReplica := len(partition.AheadOfLog) > 0
	if isInNoRunningReplica {
		switch drained := drainingWorkers(facts, hole.PossibleHolders); {
		case len(drained) > 0 && facts.Durability.HasParkedReplica:
			n.isRecallHarmful = true
		case len(drained) > 0:
			n.workersToRecall = append(n.workersToRecall, drained...)
			n.snapshotMissing = append(n.snapshotMissing, id)
		case partition.Safety() == durability.Lost, hasParkedReplica:
			n.unrepairable = append(n.unrepairable, id)
		}
	} else if partition.IsStranded() {
		n.stranded = append(n.stranded, id)
	} else if isUncovered || partition.MayLackRecords() && !WaitsForAbsentNodes(facts, partition) {
		n.snapshotMissing = append(n.snapshotMissing, id)
	}
	mayBeOnlyOnDisks := isInNoRunningReplica || hasParkedReplica
	if keep := partition.DisksToKeep(); len(keep) > 0 && mayBeOnlyOnDisks {
		n.disksToKeep = append(n.disksToKeep, keep...)
		n.onlyOnDisks = append(n.onlyOnDisks, id)
	}
}

// drainingWorkers returns those of ids that are registered with the worker state draining.
func drainingWorkers(facts *sim.ClusterEvidence, ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		return facts.Node(id) != nil && facts.Node(id).WorkerState.IsDraining()
	})
}

// saveRunningReplicas returns the action for partitions whose open segments lost all members. While
// such a log takes no writes, its leader can still create a snapshot (Restate 1.7.12 and 1.8.1).
func (t *triage) saveRunningReplicas(*health.Condition) actions.List {
	ids := t.evidence.Durability.PartitionsWhere(func(partition *durability.Partition) bool {
		isUnsaved := partition.OpenSegmentLost && partition.SnapshotLSN < partition.Tail
		return isUnsaved && t.evidence.LeaderStatus(partition.ID) != nil
	})
	return actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(ids...))
}

// SaveReplicasActions returns the action that writes to disk the records which running replicas
// have, or may have, only in memory (health.CannotReplay and health.RecordsLost). That is a
// snapshot, which also flushes the leader's store, if the workers share a repository or the release
// cannot flush. Otherwise it is a flush of all partition stores. No snapshot is created while a
// snapshot or a replica is ahead of its log, because it could hide a loss.
//
// While a start is unsafe, a mere doubt gets only the kind of snapshot that preserveCluster asks
// for, which the planner limits to the partitions with a running leader.
//
// The result is nil if there are no such records, or if neither action is possible. It is also nil
// while data may be foreign, because saving it would make it permanent.
func SaveReplicasActions(status *health.Status) actions.List {
	flush := flushLostRecords(status)
	if !status.Has(health.CannotReplay) || status.MayHaveForeignData() {
		return flush
	}
	facts, fault := status.Evidence(), status.Find(health.CannotReplay)
	args := message.Args{Nodes: fault.Nodes, Partitions: fault.Partitions}
	canFlush := facts.Release().MayHave(cluster.NodeTables)
	mayHideLoss := status.Has(health.SnapshotsAhead) || facts.Durability.HasParkedReplica
	isDoubt := len(fault.UncertainPartitions) == len(fault.Partitions)
	switch {
	case isDoubt && status.Has(health.StartUnsafe):
		if !mayHideLoss {
			return actions.List{actions.CreateMissingSnapshots.For(message.Partitions(fault.Partitions...))}
		}
	case len(flush) == 0 && !mayHideLoss && (facts.Durability.Destinations == durability.SharedDestination || !canFlush):
		return actions.List{actions.SnapshotReplicas.For(args)}
	case canFlush:
		return actions.List{actions.FlushReplicas.For(args)}
	}
	return nil
}

// preserveLocalLogs returns the actions for partitions that moved away from their local logs.
func (t *triage) preserveLocalLogs(fault *health.Condition) actions.List {
	nodes := t.evidence.Durability.Partition(fault.Partitions[0]).DisksToKeep()
	return actions.List{
		actions.PreservePartitionStores.For(message.Args{Nodes: nodes, Partitions: fault.Partitions}),
		actions.NoKnownRepair.Described(LocalLogsObstacle),
	}
}

// admitUnusableReplicas returns the action that states that no repair is known for some unavailable
// partitions of fault. Their logs lack records that no snapshot and no replica has, and no drained
// worker that may have these records can be reactivated.
//
// It returns nil if some node is down, impaired or starting, or if a request of the capture failed.
func (t *triage) admitUnusableReplicas(fault *health.Condition) actions.List {
	allNodesWork := len(t.status.Unresponsive)+len(t.status.Impaired) == 0 && !t.status.Has(health.NodesStarting)
	if !allNodesWork || len(t.status.LostEvidence) > 0 {
		return nil
	}
	unusable := lists.Filter(fault.Partitions, func(id cluster.PartitionID) bool {
		partition := t.evidence.Durability.Partition(id)
		gap := partition.LastHole()
		isUncovered := gap != nil && gap.Covered == sim.No && !partition.IsHiddenUntilSeal()
		return t.status.Partitions.State(id) == health.Unavailable && isUncovered &&
			len(gap.Holders) == 0 && len(drainingWorkers(t.evidence, gap.PossibleHolders)) == 0
	})
	return actions.NoKnownRepair.UnlessEmpty(message.Partitions(unusable...))
}

// LocalLogsObstacle explains to the operator why the cluster must not switch to replicated logs
// after a partition has moved away from the node that stores its local log.
const LocalLogsObstacle = "The logs must stay local, because no step moves their records off the former node."

// preserveCluster returns the actions for health.StartUnsafe: snapshots of the affected partitions,
// and PreserveAction. If the missing disks are gone, a running replica may have the only copy of
// the last records of its log. A partition gets no snapshot if its newest one is current. Nor does
// it get one if a replica is ahead of the log, because the snapshot would hide the loss.
func (t *triage) preserveCluster(fault *health.Condition) actions.List {
	unsaved := t.evidence.Durability.PartitionsWhere(func(partition *durability.Partition) bool {
		isAffected := partition.Log != nil && lists.HasSorted(fault.Logs, partition.Log.ID)
		wouldHideLoss := len(partition.AheadOfLog) > 0
		return isAffected && partition.SnapshotLSN < partition.Tail && !wouldHideLoss
	})
	return append(actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(unsaved...)), PreserveAction(t.status))
}

// PreserveAction returns the action PreserveCluster, which tells the operator to leave all nodes as
// they are. Its Args.Nodes are the nodes whose disks may still be needed although they look
// obsolete, such as those that are absent, are down or have lost their data.
func PreserveAction(status *health.Status) actions.Action {
	owners := status.NodesWith(health.StartUnsafe, health.UnderReplicated, health.NodesDown, health.NodesLostData)
	return actions.PreserveCluster.For(message.Nodes(owners...))
}
