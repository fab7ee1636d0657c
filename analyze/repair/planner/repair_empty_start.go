package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file decides when an empty start is safe, where it belongs in a plan, and how the server
// joins the cluster.
//
// A log server may start without its records only once it is in the nodeset of no open segment.
// With an empty member, Restate can seal a segment before records that a replica or a snapshot
// still has, whatever the other members hold. docs/contributing/absent-nodes.md contains the
// measurements, from Restate 1.7.12 and 1.8.1.

// emptyStartIsSafe requires that none of Args.Nodes can be in the nodeset of an open segment (see
// mayName). It is established by moving the logs off these nodes. If that is impossible, the plan
// forbids the empty start.
var emptyStartIsSafe = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.logsThatMayName(args.Nodes...)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List { return model.moveLogsOff(args.Nodes) },
	instead:   func(model *model, args message.Args) actions.Action { return model.forbidEmptyStart(args.Nodes...) },
}

// forbidEmptyStart returns the action that forbids an empty start, for the plan to print instead of
// that start. It lists those of the given nodes that may be members of open segments. It also lists
// the other such members whose disks are lost, because an operator could just as well try them to
// end an outage.
func (m *model) forbidEmptyStart(ids ...cluster.NodeID) actions.Action {
	members := m.membersOfOpenSegments(lists.SortedUnion(ids, m.lostDisks))
	return forbidShortSeal(message.Nodes(members...).Format(emptyStartBan), m.logsThatMayName(members...))
}

const emptyStartBan = "Do not start {any} with an empty disk, " +
	"and do not set {its|their} storage state to provisioning."

// membersOfOpenSegments returns those of the given nodes that are registered, and may be in the
// nodeset of an open segment.
func (m *model) membersOfOpenSegments(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		return !m.status.IsAbsent(id) && len(m.logsThatMayName(id)) > 0
	})
}

// noLogIsStuck requires that no log needs a lost disk to seal its open segment (see stuckLogs). A
// trim cannot repair such a log, and a restart may stop the last process that knows its records.
var noLogIsStuck = &precondition{
	holds:     func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.stuckLogs()) == 0) },
	establish: func(model *model, _ message.Args) actions.List { return model.moveNow(model.stuckLogs()) },
	instead:   func(model *model, _ message.Args) actions.Action { return model.forbidEmptyStart() },
}

// stuckLogs returns, in ascending order, the logs whose open segments may lack the members for a
// seal, and have a registered member whose disk the plan assumes to be lost. It skips the logs that
// a step is certain to have sealed.
func (m *model) stuckLogs() (logs []cluster.LogID) {
	lost := m.membersOfOpenSegments(m.lostDisks)
	for _, open := range m.unsealableSegments() {
		if lists.Overlap(open.Placement.Nodeset, lost) && !m.sealed.includes(open.Log) {
			logs = append(logs, open.Log)
		}
	}
	return logs
}

// logsThatMayName returns, in ascending order, the logs whose open segments may have one of the
// given nodes in their nodesets. It ignores the nodes that a step has already allowed to start
// empty.
func (m *model) logsThatMayName(ids ...cluster.NodeID) []cluster.LogID {
	ids = lists.Without(ids, m.mayStartEmpty)
	return lists.Filter(allLogs(m.capture()), func(log cluster.LogID) bool {
		return slices.ContainsFunc(ids, func(id cluster.NodeID) bool { return m.mayName(log, id) })
	})
}

// mayName reports whether the node id may be in the nodeset of the open segment of log, at this
// point of the plan.
//
// Restate selects a read-write node even while it is down, and opens new segments by itself. For a
// node that can be selected, the result is therefore true until one step has drained the node and a
// later step is certain to have moved the log. For any other node, it is true if the captured
// nodeset contains the node, and no step is certain to have sealed that segment.
func (m *model) mayName(log cluster.LogID, id cluster.NodeID) bool {
	if m.mayBeSelected(id) {
		hasMovedSinceDrain := lists.HasSorted(m.drained, id) && lists.HasSorted(m.movedLogs, log) &&
			m.sealed.includes(log)
		return !hasMovedSinceDrain
	}
	captured := m.status.LatestSegment(log).Placement
	return captured != nil && slices.Contains(captured.Nodeset, id) && !m.sealed.includes(log)
}

// wasSelectable reports whether, in the captured cluster, Restate could select the node id for a
// new nodeset.
func (m *model) wasSelectable(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	return node != nil && node.IsNodesetCandidate()
}

// mayBeSelected reports whether Restate could select the node id for a new nodeset in the captured
// cluster, or a step has allowed its empty start, at which it makes itself read-write. It ignores
// the steps that drain the node.
func (m *model) mayBeSelected(id cluster.NodeID) bool {
	return m.wasSelectable(id) || lists.HasSorted(m.mayStartEmpty, id)
}

// moveLogsOff returns the actions after which none of the given nodes is a member of an open
// segment. They mark the nodes that Restate could still select as data-loss, and then move the
// logs. The result is nil if a precondition of the move fails, or if a node that would have to be
// marked may still have its disk.
func (m *model) moveLogsOff(ids []cluster.NodeID) actions.List {
	selectable := lists.Filter(lists.Without(ids, slices.Concat(m.drained, m.mayStartEmpty)), m.wasSelectable)
	move := m.moveNow(m.logsThatMayName(ids...))
	if move == nil || !lists.IsSubset(selectable, m.lostDisks) {
		return nil
	}
	return slices.Concat(actions.MarkDataLoss.UnlessEmpty(message.Nodes(selectable...)), move)
}

// varyCheckNodesets makes the operator check, before an empty start, that no open segment has one
// of Args.Nodes as a member. That confirms emptyStartIsSafe on the real cluster. It omits the check
// if earlier steps have already allowed all these nodes to start empty, because those steps
// included it.
func varyCheckNodesets(entry *definition, model *model, args *message.Args) message.Message {
	if !lists.IsSubset(args.Nodes, model.mayStartEmpty) {
		entry.addOwnCheck(checkNoNodesetHas("the empty disk"))
	}
	return nil
}

// varyCheckFullCapture adds the warning of addLeftDownWarning. If nodes with lost disks may still
// be members of open segments, it also forbids their empty start, which is left to the next report.
func varyCheckFullCapture(entry *definition, model *model, _ *message.Args) message.Message {
	addLeftDownWarning(entry, model)
	members := model.membersOfOpenSegments(model.lostDisks)
	if len(members) == 0 {
		return nil
	}
	return message.Nodes(members...).Format(emptyStartBan + " See `" + lostDiskGuideCommand + "`.")
}

// rejoinActions returns the action that adds the metadata servers among Args.Nodes to the metadata
// store again, once they run with empty disks. It returns no action for the nodesets, because
// Restate usually adds these nodes to nodesets that are too small by itself. If it does not,
// widenNodesets in package remedies provides the action.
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

// returnVotes returns the action that adds Args.Nodes to the metadata store again, but only for the
// nodes that this plan has removed from the store. Any other node may be on its way out of the
// cluster.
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

// idsAreNoSequencers guards the return of the absent nodes Args.Nodes to a cluster whose workers
// are running. It requires that no open segment records one of them as its sequencer. It is
// established by giving those logs new segments.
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
// A return consists of the empty start, rejoining the metadata store, and rejoining the open
// nodesets.
//
// The trim normally comes first, because a replica can stall on an old segment with an emptied
// member. But a trim may need restarts to set the snapshot destination, and the cluster may be
// unable to spare a second node. Measured on three nodes with Restate 1.7.12 and 1.8.1: each
// restart stopped all partitions before the return, and none once the node had its vote and was in
// the open nodesets again.

// planReturnBeforeRestarts lets a node return to the cluster before the workers restart, if that
// reduces the downtime of the restarts. It applies if the first queued action needs restarts to set
// the snapshot destination. It then adds the steps for one queued action of the return (see
// precedesRestarts), and reports whether it did so.
//
// It changes nothing if a precondition of that action cannot be established yet, or if the queued
// trim would be withheld afterwards.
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

// canTrimAfterReturn reports whether the preconditions of the queued trim can be established. It is
// also true if no trim is queued. Without its trim, an early return would hide missing copies that
// the plan does not repair.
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

// precedesRestarts reports whether action is a part of a node's return that should be done before
// the workers restart. An empty start qualifies only if it reduces the downtime. Rejoining the
// metadata store or the nodesets always qualifies: a capture taken halfway through a return has
// only these parts left.
func (m *model) precedesRestarts(action *actions.Action) bool {
	if action.Kind == actions.StartEmpty {
		return m.returnShortensDowntime(action.Args.Nodes, remedies.ConfigureSnapshotsAction(m.status).Args.Nodes)
	}
	return action.Kind == actions.JoinMetadataStore || action.Kind == actions.UseAllLogServers
}

// returnShortensDowntime reports whether restarting the given workers causes downtime now, and
// would cause less once the nodes in ids have returned with empty disks. An empty list of workers
// means all nodes. The result is false if some records may have no copy left on the log servers,
// because a snapshot has to save those records first.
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

// nodesetsHaveReturnedNodes requires that the open nodesets include the log servers that have
// returned with empty disks, if the nodesets would be smaller without them. Restate adds such a
// node by itself, but not at once: in one run, an immediate restart stopped 2 of 6 partitions. The
// precondition also holds if the logs cannot be reconfigured without other steps.
var nodesetsHaveReturnedNodes = establishedBy(
	"The steps that restart nodes are left out, because the logs do not use all log servers yet.",
	func(model *model, _ message.Args) actions.List { return model.spreadOverReturnedNodes() },
).untilNextCapture()

// spreadOverReturnedNodes returns the action that gives all logs new segments, so that their
// nodesets include the returnedMembers. It returns nil if there are no such members, if a step has
// already spread the logs, or if a precondition of the action fails.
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

// returnIsComplete makes the operator check that nodes have really rejoined the metadata store or
// the nodesets. It is unknown, and so becomes a check, if an earlier step has added nodes to
// either. It holds otherwise.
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

// addEarlyReturnReason explains, in the step that allows an empty start, why the nodes return
// before the trim. If some are workers, it also suggests setting their snapshot destination now. A
// supervisor starts them right after this step, so this is the last chance to save them a restart.
func addEarlyReturnReason(entry *definition, model *model) {
	entry.reason = "The workers must restart before the trim, and without {nodes} that would cause an outage."
	if len(model.workersAmong(model.returningFirst)) > 0 {
		entry.addOwnCheck(checkTemplate{
			text: "Optional, to save a restart later: if you already have a bucket, give {nodes} its URL as " +
				"worker.snapshots.destination. " + unusedPrefixInstruction + " Do not wait for a bucket." +
				message.Template(wording.If(!model.forbidsInterval(), " "+string(model.againstAutomaticTrims()))),
		})
	}
}

// The rest of this file makes a server that starts without data join the cluster. Measured with
// Restate 1.7.12 and 1.8.1: with auto-provision, which is on by default, such a server created a
// second cluster in half of its starts, even with its peers listed. Without the address of a
// running metadata server, it waited forever.

// joiningInPods refers to the guide to Kubernetes without the command that prints it, because a
// plan includes that command only once: see addKubernetesGuide.
const joiningInPods = "For pods, follow the guide to Kubernetes, and do not roll the running ones."

// joinInstruction returns the instruction that lets servers without data join the existing cluster:
// to turn off auto-provision, and to list a running metadata server. ids are registered nodes, and
// an empty list means a new server. The instruction omits a setting that the capture shows to be
// right on all the nodes, and omits the metadata server if the store is external. The result is nil
// if neither setting remains.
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

// addJoinInstruction appends the result of joinInstruction for the given nodes to the checks that
// precede step, unless that result is nil.
func (m *model) addJoinInstruction(step *actions.Step, ids []cluster.NodeID) {
	if text := m.joinInstruction(ids); text != nil {
		step.Preconditions = append(step.Preconditions, actions.Instruction{
			Text: text, Outcome: message.New(joiningInPods), IsLasting: len(ids) == 0, // "on any new node"
		})
	}
}

// addJoinChecks adds the joinInstruction to step if action may start servers without data: new
// servers, emptied nodes, or log servers that may use an empty directory. It skips the emptied
// nodes that an earlier step has allowed to start, because that step included the instruction.
func (d *definition) addJoinChecks(model *model, step *actions.Step, action *actions.Action) {
	var emptied []cluster.NodeID
	switch {
	case action.AddsNodes && d.planned == independently && !model.canSealNow(): // no precondition withholds such advice
		step.Do = message.New("Do not add a node while logs cannot be sealed. Repair that first, and check again.")
	case action.AddsNodes && d.planned == independently && !model.mayAddNodeNow():
		step.Do = message.New("Do not add a node while logs may lack records. Repair that first, and check again.")
	case d.starts.isNew(), action.AddsNodes:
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

// varyAttachOwnDisks adds what to do if the old disks are gone. The nodes may join without them if
// the other members have a metadata quorum, and nothing forbids an empty start. Otherwise the step
// states that no repair is known if most metadata servers have lost their disks. Measured with
// Restate 1.8.1: a node that joins without its disk marks itself as data-loss, and the next report
// contains the steps for a lost disk.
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

// mustNotJoinEmpty reports whether the node id must not start with an empty disk. That is the case
// if a safeguard or a stated ban forbids the start. It is also the case for a provisioning
// log server that a segment may need, because it would look like an intact member afterwards.
func (m *model) mustNotJoinEmpty(id cluster.NodeID) bool {
	isForbidden := m.isStartUnsafe() || m.mayHideOpenSegment() || slices.Contains(m.disksAtStake().owners, id) ||
		len(m.bans().Against(id).Stated()) > 0
	return isForbidden || m.nodes().Get(id).IsUnprovisionedLogServer() && !m.isUnusedLogServer(id)
}
