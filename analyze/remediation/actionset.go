package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An ActionSet selects actions from the catalog, each with its arguments. Rules and commands use
// it to recommend steps, in any order, and have them sorted by phase.
type ActionSet map[ActionID]message.Args

// Steps returns the steps for the selected actions, in the order in which to do them. s provides
// node names, addresses and the release.
func (set ActionSet) Steps(s *snapshots.Snapshot) []Step {
	var tasks []task
	for id, args := range set {
		tasks = append(tasks, task{id, args})
	}
	return buildSteps(s, tasks, nil)
}

// StepsAfter returns the steps earlier, followed by those of the selected actions that earlier does
// not cover.
func (set ActionSet) StepsAfter(s *snapshots.Snapshot, earlier []Step) []Step {
	return slices.Concat(earlier, slices.DeleteFunc(set.Steps(s), func(later Step) bool {
		return slices.ContainsFunc(earlier, func(step Step) bool { return step.covers(later) })
	}))
}

// covers reports whether later would repeat or contradict s, which precedes it in a plan. Steps
// from the removal onwards, such as trims, may be needed again.
func (s Step) covers(later Step) bool {
	hasAllNodes := !slices.ContainsFunc(later.Args.Nodes, func(id cluster.NodeID) bool { return !slices.Contains(s.Args.Nodes, id) })
	switch later.Action {
	case AddMetadataMember:
		return s.Command.Equal(later.Command)
	case RecreateLostNode:
		return (s.Action == ReplaceLostNode || s.Action == RecreateLostNode) && hasAllNodes
	case StartNodes:
		return s.Action == StartNodes && hasAllNodes
	}
	return s.Action == later.Action &&
		(later.Action.ProtectsData() || catalog[catalogIndex[later.Action]].phase < phasePrepareRemoval && s.Equal(later))
}

// Add selects an action, unless args lists no node, log or partition.
func (set ActionSet) Add(id ActionID, args message.Args) { set.addTasks(taskIfAny(id, args)) }

// Merge adds the actions of other. An action that both sets select applies to the nodes, logs and
// partitions of both; an empty list of logs or partitions, which means all of them, prevails.
func (set ActionSet) Merge(other ActionSet) {
	for id, args := range other {
		if own, selected := set[id]; selected {
			args.Nodes = sortedUnique(slices.Concat(own.Nodes, args.Nodes))
			args.Logs, args.Partitions = unionOrAll(own.Logs, args.Logs), unionOrAll(own.Partitions, args.Partitions)
		}
		set[id] = args
	}
	if trim, selected := set[TrimLogs]; selected { // one trim is enough, with the stricter warning
		if _, stricter := set[TrimUnderReplicatedLogs]; stricter {
			delete(set, TrimLogs)
			set.Merge(ActionSet{TrimUnderReplicatedLogs: trim})
		}
	}
}

// unionOrAll returns the sorted union of two lists of ids, or nil if one of them is empty.
func unionOrAll[ID ~uint32](a, b []ID) []ID {
	if len(a) == 0 || len(b) == 0 {
		return nil
	}
	return sortedUnique(slices.Concat(a, b))
}

func (set ActionSet) addTasks(tasks []task) {
	for _, t := range tasks {
		set[t.id] = t.args
	}
}

// AddStart selects the actions that start unresponsive nodes. A node that may be running behind a
// network partition is probed first, and a hung process is killed. ids must be in ascending order.
func (set ActionSet) AddStart(d *Diagnosis, ids ...cluster.NodeID) {
	exited, preparations := prepareStart(d.Evidence(), ids)
	set.addTasks(preparations)
	set.Add(StartNodes, message.Nodes(exited...))
}

// prepareStart returns those of the unresponsive nodes that can simply be started, and the tasks
// for nodes that logged a fatal error, or whose processes may be hung or running behind a network
// partition.
func prepareStart(e *sim.Evidence, ids []cluster.NodeID) (exited []cluster.NodeID, tasks []task) {
	tasks, ids = exitErrorTasks(e.Snapshot, ids)
	possiblyRunning, exited := split(ids, func(id cluster.NodeID) bool {
		node := e.Node(id)
		return node != nil && node.Running == sim.Unknown
	})
	timeouts := []snapshots.FailureReason{snapshots.TimedOut, snapshots.CaptureTimedOut, snapshots.Throttled}
	possiblyHung := filter(exited, func(id cluster.NodeID) bool {
		node := e.Node(id)
		return node != nil && node.Running == sim.No && slices.Contains(timeouts, node.FailureReason)
	})
	displaced := filter(exited, func(id cluster.NodeID) bool { return e.Node(id) != nil && e.Node(id).AddressHeldByUnjoinedServer })
	return exited, slices.Concat(
		tasks,
		taskIfAny(stopUnjoinedServer, message.Nodes(displaced...)),
		taskIfAny(KillHungProcess, message.Nodes(possiblyHung...)),
		taskIfAny(ProbeNodes, message.Nodes(possiblyRunning...)),
		taskIfAny(StartIfExited, message.Nodes(possiblyRunning...)),
	)
}

// AddTrim selects the actions that trim logs, including the configuration of a snapshot repository
// if there may be none. trim is TrimLogs or TrimUnderReplicatedLogs, and logs must be in ascending
// order. All logs are trimmed if logs is empty or the captured log metadata is incomplete.
func (set ActionSet) AddTrim(trim ActionID, s *snapshots.Snapshot, logs ...cluster.LogID) {
	set.addTasks(trimTasks(trim, s, logs))
}

// trimTasks returns the tasks of AddTrim.
func trimTasks(trim ActionID, s *snapshots.Snapshot, logs []cluster.LogID) []task {
	if !s.IsFullyCaptured(documents.BifrostConfig) {
		logs = nil
	}
	var partitions []cluster.PartitionID
	for _, log := range logs {
		partitions = append(partitions, s.Partitions.IDOfLog(log))
	}
	trimmed := message.Partitions(sortedUnique(partitions)...)
	tasks := []task{{trim, trimmed}, {RepeatTrim, trimmed}, {VerifyLogsTrimmed, message.Logs(logs...)}}
	destinations := s.Live.SettingsOf(snapshots.SettingSnapshotDestination)
	hasArchived := func(p snapshots.ProcessorStatus) bool { return p.ArchivedLSN > 0 }
	switch {
	case slices.ContainsFunc(destinations, (*snapshots.Setting).IsDisabled):
		return append(tasks, task{id: ConfigureSnapshots})
	case len(destinations) == 0 && (s.Live == nil || !slices.ContainsFunc(s.Live.Processors, hasArchived)):
		return append(tasks, task{id: ConfigureSnapshotsIfMissing})
	}
	return tasks
}

// AddEmptyDisk selects the actions that let a node that lost its data start with an empty disk:
// after the logs are trimmed, or before if trimming depends on the node. Repeated calls accumulate
// their nodes.
func (set ActionSet) AddEmptyDisk(d *Diagnosis, node *snapshots.Node) {
	for _, t := range emptyDiskTasks(&d.Status, []*snapshots.Node{node}) {
		set[t.id] = message.Nodes(slices.Concat(set[t.id].Nodes, t.args.Nodes)...)
	}
}

// emptyDiskTasks returns the tasks of AddEmptyDisk for several nodes.
func emptyDiskTasks(status *health.Status, nodes []*snapshots.Node) []task {
	allow, start, await, join := allowEmptyDiskAfterTrim, StartEmptyAfterTrim, AwaitWritableAfterTrim, JoinMetadataAfterTrim
	if status.DependsOnLostNodes() {
		allow, start, await, join = AllowEmptyDiskBeforeTrim, StartEmptyBeforeTrim, AwaitWritableBeforeTrim, joinMetadataBeforeTrim
	}
	where := func(match func(*snapshots.Node) bool) message.Args {
		return message.Nodes(nodeIDs(filter(nodes, match))...)
	}
	all := message.Nodes(nodeIDs(nodes)...)
	return slices.Concat(
		taskIfAny(allow, where(func(n *snapshots.Node) bool { return !n.StorageState.IsProvisioning() })),
		taskIfAny(start, all), taskIfAny(await, all),
		taskIfAny(RemoveMetadataMember, where((*snapshots.Node).IsMetadataMember)),
		// a node that has already been removed from the store has to rejoin too
		taskIfAny(join, where(func(n *snapshots.Node) bool {
			return n.IsMetadataMember() || n.HasRole(cluster.RoleMetadataServer) && status.Metadata.Members > 0
		})),
	)
}

func nodeIDs(nodes []*snapshots.Node) (ids []cluster.NodeID) {
	for _, node := range nodes {
		ids = append(ids, node.ID)
	}
	return ids
}

// RepairDocumentSteps returns the steps for a corrupt document in the metadata store, whose only
// valid version may be the copy cached by the running nodes.
func RepairDocumentSteps(s *snapshots.Snapshot, kind documents.Kind) []Step {
	return ActionSet{SaveCachedMetadata: {Document: kind}, RepairStoredDocument: {Document: kind}}.Steps(s)
}

// AddRename selects the actions for a server that runs as renamed at the address of original, which
// is down. A capture does not show whether the data of original still exists, so both cases get a
// step, unless the operator has already drained original.
func (set ActionSet) AddRename(original, renamed *snapshots.Node) {
	set.addTasks(renameTasks(original, renamed))
}

func renameTasks(original, renamed *snapshots.Node) []task {
	if original.Lifecycle() == snapshots.Drained {
		return []task{{ContinueRemoval, message.Nodes(original.ID)}}
	}
	args := message.Args{Nodes: []cluster.NodeID{renamed.ID}, OtherNodes: []cluster.NodeID{original.ID}, Text: original.Name.TOMLString()}
	return []task{{RestoreNodeName, args}, {RemoveReplacedNode, message.Nodes(original.ID)}}
}

// RemovalActions returns the actions that remove all references to a node, so that other nodes
// lead and run its partitions and no log segment depends on it. refs is the node's entry in index.
// copiesLost is true if the records on the node are lost or unreachable.
func RemovalActions(d *Diagnosis, index *noderefs.Index, refs *noderefs.NodeRefs, copiesLost bool) ActionSet {
	s, set := d.Evidence().Snapshot, make(ActionSet)
	replicas := sortedUnique(slices.Concat(refs.CurrentReplicaOf, refs.NextReplicaOf))
	frozenPlacements := filter(replicas, func(id cluster.PartitionID) bool { return s.Epoch(id).PlacementFreeze != nil })
	set.Add(UnpinLeader, message.Partitions(refs.PinnedLeaderOf...))
	set.Add(UnfreezeLeadership, message.Partitions(refs.FrozenLeaderOf...))
	set.Add(UnfreezePlacement, message.Partitions(frozenPlacements...))
	set.Add(MoveLogWrites, message.Logs(slices.Concat(refs.Nodesets, refs.SequencerOf).Filter(noderefs.Open).Logs()...))
	if len(replicas) > 0 {
		set[AwaitPartitionsMoved] = message.Nodes(refs.ID)
	}
	if logs := slices.Concat(refs.Nodesets, index.LocalSegments).Logs(); len(logs) > 0 {
		trim := TrimLogs
		if copiesLost {
			trim = TrimUnderReplicatedLogs
		}
		set.AddTrim(trim, s, logs...)
		if down := NodesBlockingTrim(s, d, logs); len(down) > 0 {
			set.AddStart(d, nodeIDs(down)...)
			set[RecreateLostNode] = recreateArgs(nodeIDs(down))
		}
	}
	return set
}

// NodesBlockingTrim returns the unresponsive nodes without which some of logs cannot be trimmed.
// It returns nil during an outage, because the steps that end the outage come first.
func NodesBlockingTrim(s *snapshots.Snapshot, d *Diagnosis, logs []cluster.LogID) []*snapshots.Node {
	if d.Service == health.Outage || len(d.UntrimmableLogs()) == 0 {
		return nil
	}
	isBlocked := func(log cluster.LogID) bool {
		return slices.Contains(logs, log) && slices.Contains(d.UntrimmableLogs(), log)
	}
	index := noderefs.ForNodes(s, d.Unresponsive...)
	return s.Nodes.Registered(func(n *snapshots.Node) bool {
		return slices.ContainsFunc(index.Lookup(n.ID).Nodesets.Logs(), isBlocked)
	})
}
