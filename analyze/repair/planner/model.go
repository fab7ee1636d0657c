package planner

import (
	"slices"
	"sync"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A model is the cluster at one point of a plan: the capture, and the effects of the steps so far.
// It is a value. Effects replace its lists, which are in ascending order, and never modify them.
type model struct {
	// endedRules are the rules whose findings should disappear after the step that is being built (see
	// run.rulesEndedBy).
	endedRules []string
	// neededStarts are the started nodes that the step being built depends on (see run.neededStarts).
	neededStarts []cluster.NodeID

	*simulator
	progress
	// faults returns the Goals of the captured status.
	faults func() []remedies.Goal
	// bans returns the restart bans in the captured cluster.
	bans func() health.RestartBans
	// route returns where the commands of the plan go.
	route func() route
	// showsRepositoryInUse caches durability.Model.ShowsRepositoryInUse.
	showsRepositoryInUse func() bool
	// actions are those of the steps so far.
	actions []actions.Kind
	// checked are the checks of the steps so far.
	checked []actions.Check
	// isOpenEnded is true after a step whose outcome the model cannot predict.
	isOpenEnded bool
	// earlyEnd is the zero value, unless the run tries to end the plan early (see Plan.shortenedIf).
	earlyEnd earlyEnd
	// hasRestarted is true after a step that restarts or stops nodes.
	hasRestarted bool

	destinations durability.Destinations
	// hasSetDestination is true after a step in which the operator enters a snapshot destination. The
	// field destinations then describes the intended result, which no capture has confirmed.
	hasSetDestination bool
	// snapshotted and trimmed are the partitions with a new snapshot, and the trimmed logs.
	snapshotted selection[cluster.PartitionID]
	trimmed     selection[cluster.LogID]
	// sealed are the logs whose open segment, as captured, a step is certain to have sealed. Unlike
	// movedLogs, this set is never reset.
	sealed selection[cluster.LogID]
	// droppedLogs are the logs from which a step has dropped all segments whose nodesets contain one
	// of droppedMembers.
	droppedLogs    []cluster.LogID
	droppedMembers []cluster.NodeID
	// freeLeaders and freePlacements are the partitions whose leader election, or placement, is no
	// longer frozen.
	freeLeaders, freePlacements []cluster.PartitionID
	// probed are the unresponsive nodes that the operator has checked for a running process.
	probed []cluster.NodeID
	// keptStopped are the nodes that the operator keeps from starting. inspected are the nodes whose
	// volumes the operator has inspected, and movedAside those whose old data directories were moved
	// aside.
	keptStopped, inspected, movedAside []cluster.NodeID
	// leftOtherCluster are the nodes for which the plan already has a step SetAsideOtherCluster.
	leftOtherCluster []cluster.NodeID
	// mayStartEmpty are the nodes that were allowed to start with an empty disk.
	mayStartEmpty []cluster.NodeID
	// returningFirst are the nodes whose empty start was placed before the trim, and not after it as
	// usual: see planReturnBeforeRestarts.
	returningFirst []cluster.NodeID
	// drainedWorkers are the workers that were told to give up their partitions.
	drainedWorkers []cluster.NodeID
	// logReplication is the default replication that a step has set, or zero.
	logReplication cluster.Replication
	// hasLogServers is true once a step has made the log servers sufficient for the log replication,
	// for example by adding servers or by lowering the replication. hasWorkers is the same for the
	// workers and the partition replication.
	hasLogServers, hasWorkers bool
	// disksInQuestion are the nodes whose old disks decide between the branches of the plan. Of
	// those, restoredDisks are in use again, and lostDisks are assumed to be gone.
	disksInQuestion, restoredDisks, lostDisks []cluster.NodeID

	// starts are the actions of the current stage that start nodes.
	starts actions.List
	// awaitedEmptyStarts are the nodes that the current stage is to start with empty disks.
	awaitedEmptyStarts []cluster.NodeID
	// leaving are the nodes whose removal the current stage prepares.
	leaving []cluster.NodeID
}

// A selection is a set of ids, or all ids. The zero value is empty.
type selection[ID ~uint32] struct {
	isAll bool
	ids   []ID
}

// with returns the selection with ids added. An empty list means all ids.
func (s selection[ID]) with(ids []ID) selection[ID] {
	return selection[ID]{s.isAll || len(ids) == 0, lists.SortedUnion(s.ids, ids)}
}

// includes reports whether the selection has all of ids. An empty list means all ids.
func (s selection[ID]) includes(ids ...ID) bool {
	if s.isAll {
		return true
	}
	return len(s.ids) > 0 && includes(s.ids, ids)
}

// capturedModel returns the model before the first step.
func capturedModel(status *health.Status) model {
	return model{
		simulator:    &simulator{status: status},
		faults:       sync.OnceValue(func() []remedies.Goal { return Goals(status) }),
		bans:         sync.OnceValue(func() health.RestartBans { return FindRestartBans(status, nil) }),
		route:        sync.OnceValue(func() route { return newRoute(status, nil) }),
		destinations: status.Evidence().Durability.Destinations,

		showsRepositoryInUse: sync.OnceValue(status.Evidence().Durability.ShowsRepositoryInUse),
	}
}

// expect prepares the model for the queued actions of a stage. It records which nodes these actions
// will start, start with empty disks, or remove, because the preconditions of other actions depend
// on that.
//
// It returns the queue without the starts of nodes that must stay down. These are the nodes in
// mustStayDown, and the nodes listed by a ban for which no repair is known.
func (m *model) expect(queue []queuedAction, mustStayDown ...cluster.NodeID) (allowed []queuedAction) {
	for _, p := range m.bans() {
		if p.Repairs.Has(actions.NoKnownRepair) {
			mustStayDown = append(mustStayDown, p.Nodes...)
		}
	}
	m.starts, m.awaitedEmptyStarts, m.leaving = nil, nil, nil
	for _, action := range queue {
		switch action.Kind {
		case actions.StartEmpty:
			m.awaitedEmptyStarts = action.Args.Nodes
		case actions.RecheckRemovable:
			if roles := action.Args.Roles; len(roles) == 0 || slices.Contains(roles, cluster.RoleLogServer) {
				m.leaving = action.Args.Nodes
			}
		}
		if definitionOf(action.Kind).isPartOfStart() {
			hadNodes := len(action.Args.Nodes) > 0
			action.Action = withoutStartOf(action.Action, mustStayDown)
			if hadNodes && len(action.Args.Nodes) == 0 {
				continue
			}
			m.starts = append(m.starts, action.Action)
		}
		allowed = append(allowed, action)
	}
	return allowed
}

// withoutStartOf returns a copy of start, an action of phaseStartNodes, that starts none of ids.
func withoutStartOf(start actions.Action, ids []cluster.NodeID) actions.Action {
	start.Args.Nodes = lists.Without(start.Args.Nodes, ids)
	if start.Kind == actions.StartNodes || start.Kind == actions.StartAnyNode { // these start both lists
		start.Args.OtherNodes = lists.Without(start.Args.OtherNodes, ids)
	}
	return start
}

// after returns the model once a step for the action has succeeded.
func (m model) after(action *actions.Action) model {
	entry := definitionOf(action.Kind)
	m.actions = append(slices.Clip(m.actions), entry.kind)
	m.hasRestarted = m.hasRestarted || entry.takesDown != noDowntime
	if entry.effect != nil {
		entry.effect(&m, action.Args)
	}
	return m
}

func (m *model) capture() *evidence.Capture { return m.status.Evidence().Capture }

func (m *model) nodes() *snapshots.NodesConfiguration { return m.capture().EffectiveMetadata().Nodes }

func (m *model) isAssessed() bool { return m.status.IsAssessed() }

// hasDone reports whether a step so far has one of the actions.
func (m *model) hasDone(kinds ...actions.Kind) bool {
	return slices.ContainsFunc(kinds, func(kind actions.Kind) bool { return slices.Contains(m.actions, kind) })
}

// hasCovered reports whether the steps so far have already achieved what action asks for. If the
// catalog entry has no isDone function to decide that, any earlier step of the same kind counts.
func (m *model) hasCovered(action *actions.Action) bool {
	if isDone := definitionOf(action.Kind).isDone; isDone != nil {
		return isDone(m, action.Args)
	}
	return m.hasDone(action.Kind)
}

// scenarios returns the simulation's scenarios for the cluster after the steps so far. They assume
// that the given nodes have been repaired too. The cluster must have been assessed.
func (m *model) scenarios(restored ...cluster.NodeID) sim.Scenarios {
	return m.stateAfter(m.withRepaired(restored)).scenarios
}

// logScenarios is scenarios for questions about log servers.
func (m *model) logScenarios(restored ...cluster.NodeID) sim.Scenarios {
	done := m.progress
	done.repaired = lists.SortedUnion(lists.Filter(m.repaired, m.isRestoredLogServer), restored)
	return m.stateAfter(done).scenarios
}

// isRestoredLogServer reports whether a step has brought the node id back so that it takes records.
// Starting a node, or repairing one of its faults, does not change its storage state.
func (m *model) isRestoredLogServer(id cluster.NodeID) bool {
	if !lists.HasSorted(m.repaired, id) {
		return false
	}
	node := m.nodes().Get(id)
	wasOutOfService := node != nil && node.StorageState.IsOutOfService()
	return !wasOutOfService || lists.HasSorted(m.mayStartEmpty, id) || lists.HasSorted(m.restoredDisks, id)
}

// An effect changes the model as a successful step with the given arguments changes the cluster.
type effect func(model *model, args message.Args)

// effects returns an effect that has all the given ones.
func effects(all ...effect) effect {
	return func(model *model, args message.Args) {
		for _, apply := range all {
			apply(model, args)
		}
	}
}

// leavesOutcomeOpen is the effect of a step that has the operator investigate, or that repairs
// something outside the model. The next capture shows its outcome.
func leavesOutcomeOpen(model *model, _ message.Args) { model.isOpenEnded = true }

// confirms is the effect of a step of which the model records only that it is done.
func confirms(*model, message.Args) {}

func probesNodes(model *model, args message.Args) {
	model.probed = lists.SortedUnion(model.probed, args.Nodes)
}

// restoresNodes makes Args.Nodes working members of the cluster, even if they are not registered.
func restoresNodes(model *model, args message.Args) { model.progress = model.withRepaired(args.Nodes) }

func restoresOtherNodes(model *model, args message.Args) {
	model.progress = model.withRepaired(args.OtherNodes)
}

// usesOldDisks records the nodes whose old disks a step of the branch DiskKept needs.
func usesOldDisks(model *model, args message.Args) {
	if len(args.OtherNodes) > 0 { // RestoreNodeName has the original entry there
		args.Nodes = args.OtherNodes
	}
	model.restoredDisks = lists.SortedUnion(model.restoredDisks, args.Nodes)
	restoresNodes(model, args)
}

func allowsEmptyDisks(model *model, args message.Args) {
	model.mayStartEmpty = lists.SortedUnion(model.mayStartEmpty, args.Nodes)
}

// recreatesNodes is the effect of starting Args.Nodes with empty disks. Afterwards the model treats
// them as working and not drained, because a log server makes itself read-write after such a start.
func recreatesNodes(model *model, args message.Args) {
	model.drained = lists.Without(model.drained, args.Nodes)
	allowsEmptyDisks(model, args)
	restoresNodes(model, args)
}

// replacesNodes is the effect of the step that replaces Args.Nodes by new nodes. If the plan
// assumes that one of their disks is lost, the cluster has enough log servers and workers
// afterwards. Otherwise the model stays unchanged, because the plan assumes that the old nodes have
// started.
func replacesNodes(model *model, args message.Args) {
	if lists.Overlap(args.Nodes, model.lostDisks) {
		model.hasLogServers, model.hasWorkers = true, true
	}
}

func leavesMetadataStore(model *model, args message.Args) {
	model.leftMetadata = lists.SortedUnion(model.leftMetadata, args.Nodes)
	model.joinedMetadata = lists.Without(model.joinedMetadata, args.Nodes)
}

func joinsMetadataStore(model *model, args message.Args) {
	model.leftMetadata = lists.Without(model.leftMetadata, args.Nodes)
	model.joinedMetadata = lists.SortedUnion(model.joinedMetadata, args.Nodes)
}

// drainsLogServers is the effect of draining the log servers Args.Nodes: Restate no longer selects
// them for new segments. The segments that are already open may still use them, so the model
// forgets which logs earlier steps have moved.
func drainsLogServers(model *model, args message.Args) {
	model.drained = lists.SortedUnion(model.drained, args.Nodes)
	model.movedLogs, model.widenedLogs = nil, nil
}

func undrainsLogServers(model *model, args message.Args) {
	model.drained = lists.Without(model.drained, args.Nodes)
}

func drainsWorkers(model *model, args message.Args) {
	model.drainedWorkers = lists.SortedUnion(model.drainedWorkers, args.Nodes)
}

// movesLogs is the effect of giving each of Args.Logs a new segment. These logs no longer count as
// trimmed, because each now has a sealed segment to trim. Other logs stay trimmed.
func movesLogs(model *model, args message.Args) {
	staysTrimmed := func(id cluster.LogID) bool {
		return model.trimmed.includes(id) && !selects(args.Logs, id)
	}
	model.trimmed = selection[cluster.LogID]{ids: lists.Filter(allLogs(model.capture()), staysTrimmed)}
	model.movedLogs = lists.SortedUnion(model.movedLogs, args.Logs)
	if model.hasLogServers || model.isPlacementCertain() {
		model.sealed = model.sealed.with(args.Logs)
	}
}

func widensNodesets(model *model, args message.Args) {
	model.widenedLogs = lists.SortedUnion(model.widenedLogs, args.Logs)
}

func matchesLogServers(model *model, _ message.Args) {
	model.hasLogServers = true
	model.movedLogs = nil
}

// changesLogReplication is the effect of setting the default log replication to Args.Replication.
// Measured with Restate 1.8.1: within seconds, the logs get new segments with that replication by
// themselves, unless bifrost.disable-auto-improvement is set.
func changesLogReplication(model *model, args message.Args) {
	blocked := logsCanBeSealed.blockedLogs(model, message.Args{})
	model.logReplication = args.Replication
	matchesLogServers(model, args)
	if len(model.capture().Live.EnabledSettings("bifrost.disable-auto-improvement")) > 0 {
		return
	}
	moving := lists.Filter(allLogs(model.capture()), func(id cluster.LogID) bool {
		placement := model.status.Evidence().TailSegment(id).Placement
		isOutdated := placement == nil || placement.Replication != args.Replication
		return isOutdated && !lists.HasSorted(blocked, id)
	})
	if len(moving) > 0 { // an empty list would mean all logs
		movesLogs(model, message.Logs(moving...))
	}
}

func matchesWorkers(model *model, _ message.Args) { model.hasWorkers = true }

func raisesReplication(model *model, args message.Args) {
	changesLogReplication(model, args)
	model.hasWorkers = model.hasWorkers || !model.lowersPartitionReplication(args.Replication)
}

func unfreezesLeaders(model *model, args message.Args) {
	model.freeLeaders = lists.SortedUnion(model.freeLeaders, args.Partitions)
}

func unfreezesPlacement(model *model, args message.Args) {
	model.freePlacements = lists.SortedUnion(model.freePlacements, args.Partitions)
}

func sharesRepository(model *model, _ message.Args) {
	model.destinations, model.hasSetDestination = durability.SharedDestination, true
}

func createsSnapshots(model *model, args message.Args) {
	model.snapshotted = model.snapshotted.with(args.Partitions)
}

func snapshotsAllPartitions(model *model, _ message.Args) {
	model.snapshotted = model.snapshotted.with(nil)
}

func trimsLogs(model *model, args message.Args) { model.trimmed = model.trimmed.with(args.Logs) }

// The next functions report whether the effect of an action already holds.

// areNodesCurrent reports whether the exported nodes configuration needs no recheck. That is true
// if the capture shows that no node knows a newer version, or if a step has already asked for a new
// export.
func areNodesCurrent(model *model, _ message.Args) bool {
	if model.hasDone(actions.RecaptureNodes) {
		return true
	}
	exported := model.capture().Document(documents.NodesConfig)
	newest := model.capture().Live.ReportedVersion(documents.NodesConfig)
	return exported != nil && newest != nil && newest.Version <= exported.Version
}

func haveLogServerRole(model *model, args message.Args) bool {
	wereDown := !slices.ContainsFunc(args.Nodes, model.status.IsUp) // the step that starts them adds the role
	return (wereDown || model.hasDone(actions.AddLogServerRole)) && areNodesRestored(model, args)
}

func areNodesProbed(model *model, args message.Args) bool {
	return lists.IsSubset(args.Nodes, model.probed)
}

func areNodesRestored(model *model, args message.Args) bool {
	return len(args.Nodes) > 0 && lists.IsSubset(slices.Concat(args.Nodes, args.OtherNodes), model.repaired)
}

func areNodesRecreated(model *model, args message.Args) bool {
	return areNodesRestored(model, args) && lists.IsSubset(args.Nodes, model.mayStartEmpty)
}

// haveLeftMetadataStore reports whether earlier steps have removed all of Args.Nodes from the
// metadata store. A node that has since rejoined with an empty disk still counts as removed.
func haveLeftMetadataStore(model *model, args message.Args) bool {
	rejoined := lists.Filter(model.joinedMetadata, func(id cluster.NodeID) bool {
		return lists.HasSorted(model.mayStartEmpty, id)
	})
	return lists.IsSubset(args.Nodes, lists.SortedUnion(model.leftMetadata, rejoined))
}

func haveJoinedMetadataStore(model *model, args message.Args) bool {
	return lists.IsSubset(args.Nodes, model.joinedMetadata)
}

func areLogsMoved(model *model, args message.Args) bool {
	return len(model.movedLogs) > 0 && includes(model.movedLogs, args.Logs)
}

func areLogsTrimmed(model *model, args message.Args) bool {
	return model.trimmed.includes(args.Logs...)
}

func areSnapshotsCreated(model *model, args message.Args) bool {
	total := model.status.Partitions.Total
	hasEveryPartition := total > 0 && len(model.snapshotted.ids) == total
	return hasEveryPartition || model.snapshotted.includes(args.Partitions...)
}

func isRepositoryShared(model *model, _ message.Args) bool {
	return model.destinations == durability.SharedDestination
}

func areLogServersMatched(model *model, _ message.Args) bool { return model.hasLogServers }

func areWorkersMatched(model *model, _ message.Args) bool { return model.hasWorkers }

// allLogs returns the logs of the effective metadata, in ascending order.
func allLogs(capture *evidence.Capture) (ids []cluster.LogID) {
	for log := range capture.EffectiveMetadata().Logs.All() {
		ids = append(ids, log.ID)
	}
	return ids
}

// includes reports whether the ascending list ids has all of part. An empty list means all ids.
func includes[ID ~uint32](ids, part []ID) bool {
	if len(ids) == 0 {
		return true
	}
	return len(part) > 0 && lists.All(part, func(id ID) bool { return lists.HasSorted(ids, id) })
}

// selects reports whether the ascending list ids has id. An empty list means all ids.
func selects[ID ~uint32](ids []ID, id ID) bool { return len(ids) == 0 || lists.HasSorted(ids, id) }
