package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file is about starts without data: when they are safe, where they belong in a plan, and how
// the server joins the cluster.
//
// A log server may start without its records only once no open segment
// names it. An empty member lets Restate end a segment below records that a replica or a snapshot
// still has, whatever the other members hold. docs/contributing/absent-nodes.md has the
// measurements, from Restate 1.7.12 and 1.8.1.

// emptyStartIsSafe requires that no open segment may name one of Args.Nodes.
var emptyStartIsSafe = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.logsThatMayName(args.Nodes...)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List { return model.moveLogsOff(args.Nodes) },
	instead:   func(model *model, args message.Args) actions.Action { return model.forbidEmptyStart(args.Nodes...) },
}

// forbidEmptyStart returns the action that takes the place of the empty start of ids. It also names
// the other members whose disks are lost, because each is as tempting a way to end an outage.
func (m *model) forbidEmptyStart(ids ...cluster.NodeID) actions.Action {
	members := m.membersOfOpenSegments(lists.SortedUnion(ids, m.lostDisks))
	return forbidShortSeal(message.Nodes(members...).Format(emptyStartProhibition), m.logsThatMayName(members...))
}

const emptyStartProhibition = "Do not start {any} with an empty disk, " +
	"and do not set {its|their} storage state to provisioning."

// membersOfOpenSegments returns those of ids that are registered, and that an open segment may name.
func (m *model) membersOfOpenSegments(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		return !m.status.IsAbsent(id) && len(m.logsThatMayName(id)) > 0
	})
}

// noLogIsStuck requires that no open segment is left that needs a lost disk to find its tail. No
// trim ends that state, and a restart may end the last process that knows the records.
var noLogIsStuck = &precondition{
	holds:     func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.stuckLogs()) == 0) },
	establish: func(model *model, _ message.Args) actions.List { return model.moveNow(model.stuckLogs()) },
	instead:   func(model *model, _ message.Args) actions.Action { return model.forbidEmptyStart() },
}

// stuckLogs returns, in ascending order, the logs for which noLogIsStuck fails.
func (m *model) stuckLogs() (logs []cluster.LogID) {
	lost := m.membersOfOpenSegments(m.lostDisks)
	for _, open := range m.unsealableSegments() {
		if lists.Overlap(open.Placement.Nodeset, lost) && !m.sealed.includes(open.Log) {
			logs = append(logs, open.Log)
		}
	}
	return logs
}

// logsThatMayName returns, in ascending order, the logs whose open segments may have one of ids in
// their nodesets. It skips the nodes that a step has already allowed to start empty.
func (m *model) logsThatMayName(ids ...cluster.NodeID) []cluster.LogID {
	ids = lists.Without(ids, m.mayStartEmpty)
	return lists.Filter(allLogs(m.capture()), func(log cluster.LogID) bool {
		return slices.ContainsFunc(ids, func(id cluster.NodeID) bool { return m.mayName(log, id) })
	})
}

// mayName reports whether the open segment of log may have the node id in its nodeset. Restate
// selects a read-write node even while it is down, and opens segments by itself, so for such a node
// only a move after its change of state counts.
func (m *model) mayName(log cluster.LogID, id cluster.NodeID) bool {
	if m.mayBeSelected(id) {
		hasMovedSinceDrain := lists.HasSorted(m.drained, id) && lists.HasSorted(m.movedLogs, log) &&
			m.sealed.includes(log)
		return !hasMovedSinceDrain
	}
	captured := m.status.LatestSegment(log).Placement
	return captured != nil && slices.Contains(captured.Nodeset, id) && !m.sealed.includes(log)
}

// wasSelectable reports whether Restate could select a node for a new nodeset in the capture.
func (m *model) wasSelectable(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	return node != nil && node.IsNodesetCandidate()
}

// mayBeSelected is wasSelectable, and also true of a node that makes itself read-write at its empty
// start.
func (m *model) mayBeSelected(id cluster.NodeID) bool {
	return m.wasSelectable(id) || lists.HasSorted(m.mayStartEmpty, id)
}

// moveLogsOff returns the actions after which no open segment names one of ids. It returns nil if
// the logs cannot move without other steps, or if a read-write node may still have its disk.
func (m *model) moveLogsOff(ids []cluster.NodeID) actions.List {
	selectable := lists.Filter(lists.Without(ids, slices.Concat(m.drained, m.mayStartEmpty)), m.wasSelectable)
	move := m.moveNow(m.logsThatMayName(ids...))
	if move == nil || !lists.IsSubset(selectable, m.lostDisks) {
		return nil
	}
	return slices.Concat(actions.MarkDataLoss.UnlessEmpty(message.Nodes(selectable...)), move)
}

// varyCheckNodesets is the variant that has the operator confirm emptyStartIsSafe, unless an
// earlier step has done so.
func varyCheckNodesets(entry *definition, model *model, args *message.Args) message.Message {
	if !lists.IsSubset(args.Nodes, model.mayStartEmpty) {
		entry.addOwnCheck(checkNoNodesetHas("the empty disk"))
	}
	return nil
}

// varyCheckFullCapture is addLeftDownWarning, and forbids the empty starts that the step leaves to
// the next report.
func varyCheckFullCapture(entry *definition, model *model, _ *message.Args) message.Message {
	addLeftDownWarning(entry, model)
	members := model.membersOfOpenSegments(model.lostDisks)
	if len(members) == 0 {
		return nil
	}
	return message.Nodes(members...).Format(emptyStartProhibition + " See `" + lostDiskGuideCommand + "`.")
}

// rejoinActions returns the action that gives Args.Nodes their votes back once they run with an
// empty disk. Restate usually adds them to narrow nodesets by itself. Otherwise see widenNodesets.
func rejoinActions(model *model, args message.Args) actions.List {
	voters := lists.Filter(args.Nodes, func(id cluster.NodeID) bool {
		node := model.nodes().Get(id)
		if node == nil {
			return false
		}
		// a node that has already been removed from the store has to rejoin too
		canVote := node.HasRole(cluster.RoleMetadataServer) && model.status.Metadata.Members > 0
		return node.IsMetadataMember() || canVote
	})
	return actions.JoinMetadataStore.UnlessEmpty(message.Nodes(voters...))
}

// returnVotes is rejoinActions for those of Args.Nodes whose votes this plan has removed. Any other
// may be on its way out of the cluster.
func returnVotes(model *model, args message.Args) actions.List {
	return rejoinActions(model, message.Nodes(model.formerVoters(args.Nodes)...))
}

// absentMembers returns the absent nodes in the nodeset of placement, which may be nil.
func (m *model) absentMembers(placement *snapshots.Placement) []cluster.NodeID {
	if placement == nil {
		return nil
	}
	return lists.Filter(placement.Nodeset, m.status.IsAbsent)
}

// idsAreNoSequencers requires that no open segment names one of the absent Args.Nodes as its
// sequencer, so that they can return while workers run.
var idsAreNoSequencers = establishedBy(
	"{nodes} must not start while an open segment names {it|one of them} as its sequencer.",
	func(model *model, args message.Args) actions.List {
		isSequenced := func(open *snapshots.Segment) bool { return lists.HasSorted(args.Nodes, open.Sequencer.ID) }
		return actions.MoveLogWrites.UnlessEmpty(message.Logs(model.logsWithOpenSegment(isSequenced)...))
	})

// logsWithOpenSegment returns, in ascending order, the logs that no step has moved, and that end
// with a replicated segment for which match is true.
func (m *model) logsWithOpenSegment(match func(*snapshots.Segment) bool) []cluster.LogID {
	return lists.Filter(allLogs(m.capture()), func(id cluster.LogID) bool {
		tail := m.status.LatestSegment(id)
		return tail.Placement != nil && !lists.HasSorted(m.movedLogs, id) && match(tail)
	})
}

// The next functions decide whether a node that has lost its disk returns before or after the trim.
// The trim normally comes first, because a replica can stall on an old segment with an emptied
// member. But a trim may need restarts, for the snapshot destination, and the cluster may be unable
// to spare a second node. Measured on three nodes with Restate 1.7.12 and 1.8.1: each restart
// stopped all partitions before the return, and none once the node had its vote and was in the open
// nodesets again.

// planReturnBeforeRestarts adds the steps of a queued return ahead of the first queued action, if
// that action needs restarts whose downtime the return reduces. It reports whether it has changed
// the run. If a precondition of the return cannot be established yet, the order stays as it is.
func (r *run) planReturnBeforeRestarts() bool {
	if !r.model.needsRepositoryRestarts(r.queue[0].Kind) {
		return false
	}
	i := slices.IndexFunc(r.queue, func(action queuedAction) bool { return r.model.precedesRestarts(&action.Action) })
	if i < 0 || r.isForNextReport(&r.queue[0], fromQueue) {
		return false
	}
	attempt := r.clone()
	action := attempt.withdraw(r.queue[i].Action, nil)
	if action.Kind == actions.StartEmpty {
		attempt.model.returningFirst = action.Args.Nodes
	}
	if attempt.place(action, 0) != nil || !attempt.canTrimAfterReturn() {
		return false
	}
	*r = *attempt
	return true
}

// canTrimAfterReturn reports whether the queued trim, if there is one, will get a step. Otherwise
// an early return would hide missing copies that the plan does not repair.
func (r *run) canTrimAfterReturn() bool {
	i := slices.IndexFunc(r.queue, func(action queuedAction) bool { return action.Kind == actions.TrimLogs })
	return i < 0 || r.clone().place(r.queue[i], 0) == nil
}

// needsRepositoryRestarts reports whether an action of the given kind is known to need restarts
// that set the snapshot destination.
func (m *model) needsRepositoryRestarts(kind actions.Kind) bool {
	needsRepository := kind == actions.TrimLogs || kind == actions.CreateMissingSnapshots ||
		kind == actions.ConfigureSnapshots
	return needsRepository && repositoryIsShared.holds(m, message.Args{}) == sim.No
}

// precedesRestarts reports whether action is a part of a node's return that is worth doing before
// the workers restart. In a capture that was taken halfway, only the vote or the nodesets are left.
func (m *model) precedesRestarts(action *actions.Action) bool {
	if action.Kind == actions.StartEmpty {
		return m.returnShortensDowntime(action.Args.Nodes, remedies.ConfigureSnapshotsAction(m.status).Args.Nodes)
	}
	return action.Kind == actions.JoinMetadataStore || action.Kind == actions.UseAllLogServers
}

// returnShortensDowntime reports whether restarts of workers cause downtime, and cause less once
// the nodes ids have returned empty. An empty list of workers means all nodes. The result is false
// if some records may have no copy left on the log servers, because a snapshot has to save those
// first.
func (m *model) returnShortensDowntime(ids, workers []cluster.NodeID) bool {
	if len(ids) == 0 || !m.isAssessed() || m.mayLackRecords() {
		return false
	}
	now := m.stateAfter(m.progress)
	survivors := lists.Without(m.nodesTakenDown(now, restartOf(workers...)), ids)
	restarts := actions.Downtime{Nodes: survivors}
	if lost := m.interruption(now, restarts); !lost.Quorum && len(lost.Partitions) == 0 {
		return false
	}
	returned := m.after(new(actions.StartEmpty.For(message.Nodes(ids...))))
	for _, action := range slices.Concat(rejoinActions(m, message.Nodes(ids...)), returned.spreadOverReturnedNodes()) {
		returned = returned.after(&action)
	}
	return m.harm(m.stateAfter(returned.progress), restarts) < m.harm(now, restarts)
}

// mayLackRecords reports whether some needed records may have no copy left on the log servers.
func (m *model) mayLackRecords() bool {
	return m.status.Has(health.LastCopiesMissing) || len(m.status.DataRisks) > 0
}

// nodesetsHaveReturnedNodes requires that the logs use the log servers that have returned empty, if
// they need them for their redundancy. Restate adds such a node by itself, but not at once: in one
// run, an immediate restart stopped 2 of 6 partitions.
var nodesetsHaveReturnedNodes = establishedBy(
	"The steps that restart nodes are left out, because the logs do not use all log servers yet.",
	func(model *model, _ message.Args) actions.List { return model.spreadOverReturnedNodes() },
).untilNextCapture()

// spreadOverReturnedNodes returns the action that establishes nodesetsHaveReturnedNodes, or nil if
// it is not needed or would need other steps first.
func (m *model) spreadOverReturnedNodes() actions.List {
	if len(m.widenedLogs) > 0 || len(m.returnedMembers()) == 0 {
		return nil
	}
	logs := message.Logs(allLogs(m.capture())...)
	if definitionOf(actions.UseAllLogServers).firstFailed(m, logs) != nil {
		return nil
	}
	return actions.UseAllLogServers.UnlessEmpty(logs)
}

// returnedMembers returns the log servers that a step has started empty, and without which a new
// nodeset would be smaller. Restate selects each of them for every new segment.
func (m *model) returnedMembers() []cluster.NodeID {
	returned := lists.Filter(m.mayStartEmpty, m.isRestoredLogServer)
	if len(returned) == 0 {
		return nil
	}
	captured := snapshots.NodeIDs(m.nodes().Registered((*snapshots.Node).IsNodesetCandidate))
	servers := lists.Without(lists.SortedUnion(captured, returned), m.drained)
	provider := m.capture().Logs.ReplicatedProvider()
	sizeWithout := func(ids ...cluster.NodeID) int {
		candidates := m.nodes().Members(lists.Without(servers, ids))
		return cluster.SelectNodeset(candidates, provider.Replication, int(provider.TargetNodesetSize)).Size
	}
	return lists.Filter(returned, func(id cluster.NodeID) bool { return sizeWithout(id) < sizeWithout() })
}

// returnIsComplete requires that the steps which gave nodes their votes and their places in the
// nodesets have taken effect. Only the operator can see that.
var returnIsComplete = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		if model.hasDone(actions.JoinMetadataStore, actions.UseAllLogServers) {
			return sim.Unknown
		}
		return sim.Yes
	},
	check: actions.NodesHaveRejoined,
}

// describeRejoinChecks returns the items for the check actions.NodesHaveRejoined.
func (m *model) describeRejoinChecks() (list actions.Instructions) {
	add := func(text, command message.Template, nodes []cluster.NodeID) {
		list = append(list, checkTemplate{text: text, command: command}.expand(message.Nodes(nodes...)))
	}
	if len(m.joinedMetadata) > 0 {
		add("Wait until {nodes} {is|are} shown as Member.", statusCommand, m.joinedMetadata)
	}
	if members := m.returnedMembers(); len(members) > 0 {
		add("Wait until every nodeset has {nodes} again.", listLogsCommand, members)
	} else if len(m.widenedLogs) > 0 {
		add("Wait until every nodeset has more members than its replication needs.", listLogsCommand, nil)
	}
	if len(list) > 0 {
		list[len(list)-1].Outcome = message.New(
			"Until then, a restart can cause an outage. If a wait takes over a minute, check a new capture.")
	}
	return list
}

// addEarlyReturnReason adds the reason for the order to the step that lets nodes return before the
// trim. Under a supervisor that step is their start, so it is the last chance to save them a
// restart.
func addEarlyReturnReason(entry *definition, model *model) {
	entry.reason = "The workers must restart before the trim, and without {nodes} that would cause an outage."
	if len(model.workersAmong(model.returningFirst)) > 0 {
		entry.addOwnCheck(checkTemplate{
			text: "Optional, to save a restart later: if you already have a bucket, give {nodes} its URL as " +
				"worker.snapshots.destination. " + unusedPrefixInstruction + " Do not wait for a bucket." +
				message.Template(wording.If(!model.forbidsInterval(), " "+noIntervalYet)),
		})
	}
}

// The rest of this file makes a server that starts without data join the cluster. Measured with
// Restate 1.7.12 and 1.8.1: with auto-provision, which is on by default, such a server created a
// second cluster in half of its starts, even with its peers listed. Without the address of a
// running metadata server, it waited forever.

// joiningInPods has no command for the guide, because a plan prints that once: see
// addKubernetesGuide.
const joiningInPods = "For pods, follow the guide to Kubernetes, and do not roll the running ones."

// joinInstruction returns the settings that let the registered nodes ids join the cluster without
// their data, or those for a new server if ids is empty. It omits a setting that the capture shows
// to be right on all of ids, and returns nil if both are.
func (m *model) joinInstruction(ids []cluster.NodeID) message.Message {
	isRightOnAll := func(isRight func(cluster.NodeID) bool) bool { return len(ids) > 0 && lists.All(ids, isRight) }
	addresses := m.status.Evidence().MetadataAddresses()
	mayProvision := !isRightOnAll(func(id cluster.NodeID) bool {
		setting := m.capture().Live.SettingOf(id, evidence.SettingAutoProvision)
		return setting != nil && setting.HasValue("false")
	})
	mayFindNoServer := !m.capture().MetadataStore.IsExternal && !isRightOnAll(func(id cluster.NodeID) bool {
		down := lists.Filter(addresses[id].Servers, m.isDown)
		return addresses[id].LeadToServerWithout(slices.Concat(ids, down, m.leftMetadata)...) == sim.Yes
	})
	var subject any = ids
	if len(ids) == 0 {
		subject = "any new node"
	}
	switch {
	case mayProvision && mayFindNoServer:
		return message.New("On {}, set auto-provision = false, and list a running metadata server in "+
			"metadata-client.addresses. Otherwise an empty node can create a second cluster, or never join.", subject)
	case mayProvision:
		return message.New("On {}, set auto-provision = false. "+
			"Otherwise an empty node can create a second cluster.", subject)
	case mayFindNoServer:
		return message.New("On {}, list a running metadata server in metadata-client.addresses. "+
			"Otherwise an empty node cannot join.", subject)
	}
	return nil
}

// addJoinInstruction adds the joinInstruction for ids to the checks before step, if there is one.
func (m *model) addJoinInstruction(step *actions.Step, ids []cluster.NodeID) {
	if text := m.joinInstruction(ids); text != nil {
		step.Preconditions = append(step.Preconditions, actions.Instruction{Text: text, Outcome: message.New(joiningInPods)})
	}
}

// addJoinChecks prepares the servers that the step for action may start without data, unless an
// earlier step has allowed that start, and so had the instruction.
func (d *definition) addJoinChecks(model *model, step *actions.Step, action *actions.Action) {
	var emptied []cluster.NodeID
	switch {
	case d.starts == newServers, action.AddsNodes:
		model.addJoinInstruction(step, nil)
	case d.starts == withoutData:
		emptied = lists.Without(action.Args.Nodes, model.mayStartEmpty)
	case d.kind == actions.StartNodes:
		emptied = model.mayUseEmptyDirectory(lists.SortedUnion(action.Args.Nodes, action.Args.OtherNodes))
	}
	if len(emptied) > 0 {
		model.addJoinInstruction(step, emptied)
	}
}

// varyAttachOwnDisks lets the nodes join without their disks, if the other members have a metadata
// quorum and nothing forbids an empty start. Measured with Restate 1.8.1: such a node then marks
// itself as data-loss, and the next report has the steps for a lost disk.
func varyAttachOwnDisks(entry *definition, model *model, args *message.Args) message.Message {
	hasQuorum := model.isAssessed() && model.status.Metadata.State != health.Unavailable &&
		model.status.Scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.Yes
	if !hasQuorum || slices.ContainsFunc(args.Nodes, model.mustNotJoinEmpty) {
		return message.New("If the disks of most metadata servers are lost, no repair is known.")
	}
	entry.followUp = args.Format("Only if the old disk of {any} is gone, let that node join without it, "+
		"and leave its storage state as it is.").Append(model.joinInstruction(args.Nodes),
		message.New("Restart the node, and check a new capture. "+joiningInPods))
	return nil
}

// mustNotJoinEmpty reports whether the report forbids to start the node id with an empty disk, or
// whether it would then pass for an intact member of its segments.
func (m *model) mustNotJoinEmpty(id cluster.NodeID) bool {
	isForbidden := m.isStartUnsafe() || m.mayHideOpenSegment() || slices.Contains(m.disksAtStake().owners, id) ||
		len(m.prohibitions().Against(id).Stated()) > 0
	return isForbidden || m.nodes().Get(id).IsUnprovisionedLogServer() && !m.isUnusedLogServer(id)
}
