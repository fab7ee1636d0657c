package remediation

import (
	"slices"
	"sync"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A model is the cluster at one point of a plan: the capture, and the effects of the steps so far.
// It is a value. Effects replace its lists, which are in ascending order, and never modify them.
type model struct {
	*simulator
	progress
	// faults returns the Goals of the captured status.
	faults func() []Goal
	// actions are those of the steps so far.
	actions []actions.Kind
	// checked are the checks of the steps so far.
	checked []actions.Check
	// isOpenEnded is true after a step whose outcome the model cannot predict.
	isOpenEnded bool
	// hasRestarted is true after a step that restarts running nodes.
	hasRestarted bool

	destinations durability.Destinations
	// snapshotted and trimmed are the partitions with a new snapshot, and the trimmed logs.
	snapshotted selection[cluster.PartitionID]
	trimmed     selection[cluster.LogID]
	// freeLeaders and freePlacements are the partitions whose leader election, or placement, is no
	// longer frozen.
	freeLeaders, freePlacements []cluster.PartitionID
	// probed are the unresponsive nodes that the operator has checked for a running process.
	probed []cluster.NodeID
	// mayStartEmpty are the nodes that were allowed to start with an empty disk.
	mayStartEmpty []cluster.NodeID
	// joinedMetadata are the nodes that were added to the metadata store.
	joinedMetadata []cluster.NodeID
	// drainedWorkers are the workers that were told to give up their partitions.
	drainedWorkers []cluster.NodeID
	// logReplication is the default replication that a step has set, or zero.
	logReplication cluster.Replication
	// hasLogServers and hasWorkers are true once a step has matched the number of nodes and the
	// replication of the logs, or of the partitions.
	hasLogServers, hasWorkers bool
	// disksInQuestion are the nodes whose old disks decide between the branches of the plan. Of those,
	// restoredDisks are in use again, and lostDisks are assumed to be gone.
	disksInQuestion, restoredDisks, lostDisks []cluster.NodeID

	// starts are the actions of the current stage that start nodes.
	starts actions.List
	// deadEnds are the actions so far that forbid restarts, and for which no repair is known.
	deadEnds actions.List
}

// A selection is a set of ids, or all ids. The zero value is empty.
type selection[ID ~uint32] struct {
	isAll bool
	ids   []ID
}

// with returns the selection with ids added. An empty list means all ids.
func (s selection[ID]) with(ids []ID) selection[ID] {
	return selection[ID]{s.isAll || len(ids) == 0, union(s.ids, ids)}
}

// includes reports whether the selection has all of ids. An empty list means all ids.
func (s selection[ID]) includes(ids ...ID) bool {
	return s.isAll || len(s.ids) > 0 && includes(s.ids, ids)
}

// capturedModel returns the model before the first step.
func capturedModel(status *health.Status) model {
	faults := sync.OnceValue(func() []Goal { return Goals(status) })
	return model{simulator: &simulator{status: status}, faults: faults, destinations: status.Evidence().Durability.Destinations}
}

// expect records those actions of a stage that the preconditions of its other actions depend on. It
// returns the queue without the starts of mustStayDown, and of nodes that an action forbids to start.
func (m *model) expect(queue []queuedAction, mustStayDown ...cluster.NodeID) (allowed []queuedAction) {
	for i := range queue {
		if action := &queue[i].Action; action.Kind == actions.NoKnownRepair && action.Risk == actions.RiskRestart {
			m.deadEnds = append(slices.Clip(m.deadEnds), *action)
		}
	}
	for _, action := range m.deadEnds {
		mustStayDown = append(mustStayDown, action.Args.Nodes...)
	}
	m.starts = nil
	for _, action := range queue {
		if nodes := action.Args.Nodes; definitionOf(action.Kind).phase == phaseStartNodes {
			action.Args.Nodes = excluding(nodes, mustStayDown)
			if len(action.Args.Nodes) == 0 && len(nodes) > 0 {
				continue
			}
			m.starts = append(m.starts, action.Action)
		}
		allowed = append(allowed, action)
	}
	return allowed
}

// after returns the model once a step for the action has succeeded.
func (m model) after(action *actions.Action) model {
	a := definitionOf(action.Kind)
	m.actions, m.hasRestarted = append(slices.Clip(m.actions), a.kind), m.hasRestarted || a.takesDown != 0
	if a.effect != nil {
		a.effect(&m, action.Args)
	}
	return m
}

func (m *model) snapshot() *evidence.Capture { return m.status.Evidence().Capture }

func (m *model) nodes() *snapshots.NodesConfiguration { return m.snapshot().EffectiveMetadata().Nodes }

func (m *model) isAssessed() bool { return m.status.IsAssessed() }

// hasDone reports whether a step so far has one of the actions.
func (m *model) hasDone(kinds ...actions.Kind) bool {
	return slices.ContainsFunc(kinds, func(kind actions.Kind) bool { return slices.Contains(m.actions, kind) })
}

// hasCovered reports whether the steps so far have covered an action. For an action whose result the model
// does not record, any step with that action counts.
func (m *model) hasCovered(action *actions.Action) bool {
	if isDone := definitionOf(action.Kind).isDone; isDone != nil {
		return isDone(m, action.Args)
	}
	return m.hasDone(action.Kind)
}

// scenarios returns the present scenarios, in which the nodes restored work too. The cluster must
// have been assessed.
func (m *model) scenarios(restored ...cluster.NodeID) sim.Scenarios {
	return m.stateAfter(m.withRepaired(restored)).scenarios
}

// logScenarios is scenarios for questions about log servers.
func (m *model) logScenarios(restored ...cluster.NodeID) sim.Scenarios {
	done := m.progress
	done.repaired = union(filter(m.repaired, m.isRestoredLogServer), restored)
	return m.stateAfter(done).scenarios
}

// isRestoredLogServer reports whether a step has brought the node id back so that it takes records.
// Starting a node, or repairing one of its faults, does not change its storage state.
func (m *model) isRestoredLogServer(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	return has(m.repaired, id) && (node == nil || !node.StorageState.IsOutOfService() || has(m.mayStartEmpty, id) || has(m.restoredDisks, id))
}

// An effect changes the model as a successful step with the given arguments changes the cluster.
type effect func(m *model, args message.Args)

// effects returns an effect that has all the given ones.
func effects(all ...effect) effect {
	return func(m *model, args message.Args) {
		for _, apply := range all {
			apply(m, args)
		}
	}
}

// leavesOutcomeOpen is the effect of a step that has the operator investigate, or that repairs
// something outside the model. The next capture shows its outcome.
func leavesOutcomeOpen(m *model, _ message.Args) { m.isOpenEnded = true }

// confirms is the effect of a step of which the model records only that it is done.
func confirms(*model, message.Args) {}

func probesNodes(m *model, args message.Args) { m.probed = union(m.probed, args.Nodes) }

// restoresNodes makes Args.Nodes working members of the cluster, even if they are not registered.
func restoresNodes(m *model, args message.Args) { m.progress = m.withRepaired(args.Nodes) }

func restoresOtherNodes(m *model, args message.Args) { m.progress = m.withRepaired(args.OtherNodes) }

// usesOldDisks records the nodes whose old disks a step of the branch DiskKept needs.
func usesOldDisks(m *model, args message.Args) {
	if len(args.OtherNodes) > 0 {
		args.Nodes = args.OtherNodes
	}
	m.restoredDisks = union(m.restoredDisks, args.Nodes)
	restoresNodes(m, args)
}

func allowsEmptyDisks(m *model, args message.Args) {
	m.mayStartEmpty = union(m.mayStartEmpty, args.Nodes)
}

func recreatesNodes(m *model, args message.Args) { effects(allowsEmptyDisks, restoresNodes)(m, args) }

// replacesNodes is the effect of new nodes in place of Args.Nodes, if their disks are gone. Otherwise
// the plan assumes that the old nodes have started.
func replacesNodes(m *model, args message.Args) {
	if intersect(args.Nodes, m.lostDisks) {
		m.hasLogServers, m.hasWorkers = true, true
	}
}

func leavesMetadataStore(m *model, args message.Args) {
	m.leftMetadata, m.joinedMetadata = union(m.leftMetadata, args.Nodes), excluding(m.joinedMetadata, args.Nodes)
}

func joinsMetadataStore(m *model, args message.Args) {
	m.leftMetadata, m.joinedMetadata = excluding(m.leftMetadata, args.Nodes), union(m.joinedMetadata, args.Nodes)
}

// drainsLogServers keeps later segments off Args.Nodes. Segments that are already open may be on them.
func drainsLogServers(m *model, args message.Args) {
	m.drained, m.movedLogs = union(m.drained, args.Nodes), nil
}

func drainsWorkers(m *model, args message.Args) {
	m.drainedWorkers = union(m.drainedWorkers, args.Nodes)
}

// movesLogs gives Args.Logs a new segment, which leaves a sealed one to trim. Other logs stay trimmed.
func movesLogs(m *model, args message.Args) {
	staysTrimmed := func(id cluster.LogID) bool {
		return m.trimmed.includes(id) && !includes(args.Logs, []cluster.LogID{id})
	}
	m.trimmed = selection[cluster.LogID]{ids: filter(allLogs(m.snapshot()), staysTrimmed)}
	m.movedLogs = union(m.movedLogs, args.Logs)
}

func matchesLogServers(m *model, _ message.Args) { m.hasLogServers, m.movedLogs = true, nil }

func setsLogReplication(m *model, args message.Args) {
	m.logReplication = args.Replication
	matchesLogServers(m, args)
}

// changesLogReplication is the effect of a new default, Args.Replication. Measured with Restate 1.8.1:
// the logs move to such segments by themselves within seconds, unless that is turned off.
func changesLogReplication(m *model, args message.Args) {
	blocked := logsCanBeSealed.blockedLogs(m, message.Args{})
	setsLogReplication(m, args)
	if len(m.snapshot().Live.EnabledSettings("bifrost.disable-auto-improvement")) > 0 {
		return
	}
	movesLogs(m, message.Logs(filter(allLogs(m.snapshot()), func(id cluster.LogID) bool {
		placement := m.status.Evidence().TailSegment(id).Placement
		return !has(blocked, id) && (placement == nil || placement.Replication != args.Replication)
	})...))
}

func matchesWorkers(m *model, _ message.Args) { m.hasWorkers = true }

func unfreezesLeaders(m *model, args message.Args) {
	m.freeLeaders = union(m.freeLeaders, args.Partitions)
}

func unfreezesPlacement(m *model, args message.Args) {
	m.freePlacements = union(m.freePlacements, args.Partitions)
}

func sharesRepository(m *model, _ message.Args) { m.destinations = durability.SharedDestination }

func createsSnapshots(m *model, args message.Args) {
	m.snapshotted = m.snapshotted.with(args.Partitions)
}

func snapshotsAllPartitions(m *model, _ message.Args) { m.snapshotted = m.snapshotted.with(nil) }

func trimsLogs(m *model, args message.Args) { m.trimmed = m.trimmed.with(args.Logs) }

// The next functions report whether the effect of an action already holds.

// areNodesCurrent reports whether the capture shows that no node has a newer nodes configuration
// than the exported one.
func areNodesCurrent(m *model, _ message.Args) bool {
	exported, newest := m.snapshot().Document(documents.NodesConfig), m.snapshot().Live.ReportedVersion(documents.NodesConfig)
	return exported != nil && newest != nil && newest.Version <= exported.Version
}

func haveLogServerRole(m *model, args message.Args) bool {
	return m.hasDone(actions.AddLogServerRole) && areNodesRestored(m, args)
}

func areNodesProbed(m *model, args message.Args) bool { return isSubset(args.Nodes, m.probed) }

func areNodesRestored(m *model, args message.Args) bool {
	return len(args.Nodes) > 0 && isSubset(slices.Concat(args.Nodes, args.OtherNodes), m.repaired)
}

func areNodesRecreated(m *model, args message.Args) bool {
	return areNodesRestored(m, args) && isSubset(args.Nodes, m.mayStartEmpty)
}

// haveLeftMetadataStore is also true of nodes that have since rejoined with an empty disk.
func haveLeftMetadataStore(m *model, args message.Args) bool {
	rejoined := filter(m.joinedMetadata, func(id cluster.NodeID) bool { return has(m.mayStartEmpty, id) })
	return isSubset(args.Nodes, union(m.leftMetadata, rejoined))
}

func haveJoinedMetadataStore(m *model, args message.Args) bool {
	return isSubset(args.Nodes, m.joinedMetadata)
}

func areLogsMoved(m *model, args message.Args) bool {
	return len(m.movedLogs) > 0 && includes(m.movedLogs, args.Logs)
}

func areLogsTrimmed(m *model, args message.Args) bool { return m.trimmed.includes(args.Logs...) }

func areSnapshotsCreated(m *model, args message.Args) bool {
	total := m.status.Partitions.Total
	return m.snapshotted.includes(args.Partitions...) || total > 0 && len(m.snapshotted.ids) == total
}

func isRepositoryShared(m *model, _ message.Args) bool {
	return m.destinations == durability.SharedDestination
}

func areLogServersMatched(m *model, _ message.Args) bool { return m.hasLogServers }

func areWorkersMatched(m *model, _ message.Args) bool { return m.hasWorkers }

// union returns the ids of both lists in ascending order, in a new slice.
func union[ID ~uint32](a, b []ID) []ID { return sortedUnique(slices.Concat(a, b)) }

// excluding returns the ids that are not in excluded, in a new slice.
func excluding(ids, excluded []cluster.NodeID) []cluster.NodeID {
	return filter(ids, func(id cluster.NodeID) bool { return !slices.Contains(excluded, id) })
}
