package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file implements the three ways to get rid of old segments: a trim, a trim with a stand-in
// for an absent node, and a drop. It begins with the text of the step that trims logs.

// varyTrim names the logs unless all are trimmed, says when to stop, and warns of missing copies.
func varyTrim(entry *definition, model *model, args *message.Args) message.Message {
	if len(args.Logs) > 0 && len(args.Logs) < model.capture().Logs.Len() {
		entry.do = "Create snapshots and trim {log names}, while clients send requests."
	}
	addLeftDownWarning(entry, model)
	if slices.ContainsFunc(model.status.NodesWith(health.UnderReplicated), model.status.IsAbsent) {
		entry.reason = "Only a trim deletes the segments that name an absent node."
	} else if len(model.mayStartEmpty) > 0 || model.status.Has(health.UnderReplicated) {
		entry.reason = "Restate does not replace missing copies. After the trim, nothing needs those records."
	}
	if len(model.returningFirst) > 0 {
		entry.do += " Do this even if a report looks healthy by now."
	}
	entry.followUp = adviseRepeatingTrim(model, args.Logs)
	if !model.hasDone(actions.ConfigureSnapshots, actions.TrimLogs) {
		entry.followUp = entry.followUp.Append(message.New(seeSnapshotGuide))
	}
	return varyTrimmingNode(entry, model, args)
}

// varyTrimmingNode adds --single-address to a trim command, so that every attempt goes through the
// same admin node. It does nothing if there is only one admin node, or if the release lacks the
// option. It returns a sentence if the operator has to fill in the address, and otherwise nil.
//
// A node trims a segment only up to the tail that it has in memory, and its first attempt starts
// the search for that tail. Measured with Restate 1.7.12 and 1.8.1: one trim sufficed on 1 of 8
// clusters, and two trims through one node on 7 of 7.
func varyTrimmingNode(entry *definition, model *model, args *message.Args) message.Message {
	admins := model.nodes().Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleAdmin) })
	if len(admins) == 1 || !model.capture().Release().MayHave(cluster.SingleAddressOption) {
		return nil
	}
	entry.command = actions.WithoutAddressVariable + entry.command + " --single-address {}"
	if args.Text = model.route().admin; args.Text == anyHost {
		return message.New(replaceHostInstruction)
	}
	return nil
}

// adviseRepeatingTrim returns the sentence that tells the operator how often to repeat the trim of
// the given logs. An empty list means all logs.
func adviseRepeatingTrim(model *model, logs []cluster.LogID) message.Message {
	const repeatUntil = "Repeat the same command until "
	switch {
	case len(model.blockedSegments(logs)) > 0:
		return message.New("Run the same command once more. The trim may fail, " +
			"because some segments have no write quorum.")
	// The operator cannot rely on a finding here. For example, the finding about outdated segments
	// disappears after a snapshot, even if the trim deletes nothing.
	case model.mayTrimLackFinding(), slices.Contains(model.endedRules, lint.RuleSegmentReplicationOutdated):
		return message.New(repeatUntil + "`" + describeLogsCommand +
			"` lists only the last segment of each trimmed log.")
	case len(model.endedRules) > 0:
		return message.New(repeatUntil+"{} gone from a new report.",
			wording.ListWithVerb(model.endedRules, "is", "are"))
	}
	return message.New(repeatUntil + "a new report no longer has this step.")
}

// mayTrimLackFinding reports whether a later report may contain no finding for segments that still
// need to be trimmed. That can happen with an emptied or damaged log server, because a report
// cannot detect all segments that such a server lacks. It can also happen after a drain, which
// causes no finding.
func (m *model) mayTrimLackFinding() bool {
	stores := &m.status.Evidence().Durability.LogStores
	return len(m.mayStartEmpty)+len(m.drained)+len(stores.Damaged)+len(stores.PossiblyEmptied) > 0
}

// The next functions implement the fixed procedure for sealed segments that cannot be trimmed
// without an absent node whose disk is gone. A stand-in, which is an empty log server with the id
// of that node, confirms the trim and is then removed. See docs/contributing/absent-nodes.md for
// the measurements.

// stuckTrimGuideCommand prints the procedure for segments that cannot be trimmed even with a
// stand-in.
const stuckTrimGuideCommand = guideCommand + "/if-the-trim-is-stuck"

// standInProcedure returns the actions that trim the logs with a stand-in, a temporary empty log
// server with the id of an absent node. They follow the step SnapshotForStandIn, whose
// preconditions guard the whole procedure. They apply to all logs, because any log may select the
// stand-in for a new segment.
func standInProcedure(model *model, args message.Args) actions.List {
	return actions.List{
		actions.StartStandIn.For(args),
		actions.TrimWithStandIn.For(args),
		actions.DrainStandIn.For(args),
		actions.MoveOffStandIn.For(message.Args{Nodes: args.Nodes, Logs: allLogs(model.capture())}),
		actions.TrimAfterStandIn.For(args),
		actions.RemoveStandIn.For(args),
	}
}

// blockedSegments returns the segments of the given logs that have no write quorum, even if the
// nodes in restored are brought back. An empty list of logs means all logs.
func (m *model) blockedSegments(logs []cluster.LogID, restored ...cluster.NodeID) []health.LogPlacement {
	segments := m.segmentsWithoutWriteQuorum()
	if len(segments) == 0 {
		return nil
	}
	scenarios := m.logScenarios(restored...)
	return lists.Filter(segments, func(segment health.LogPlacement) bool {
		hasQuorum := func(s *sim.Scenario) sim.Tristate { return s.HasWriteQuorum(segment.Placement) }
		return selects(logs, segment.Log) && scenarios.Worst(hasQuorum) == sim.No
	})
}

// ifTrimFails returns the action to take if the trim of Args.Logs keeps failing because a segment
// has no write quorum. Depending on the capture, that action asks for a full capture, starts the
// procedure with a stand-in, drops the segments, or states that no repair is known.
//
// It returns nil if all segments have a write quorum. It also returns nil during an outage, because
// a stand-in would not end the outage.
func ifTrimFails(model *model, args message.Args) actions.List {
	blocked := model.blockedSegments(args.Logs)
	members := health.MembersOf(blocked)
	absent := lists.Filter(members, model.status.IsAbsent)
	switch {
	case len(members) == 0 || model.hasOutage():
		return nil
	case !model.status.IsFullCapture():
		return actions.Of(actions.CheckFullCapture)
	case len(model.blockedSegments(args.Logs, absent...)) > 0:
		return actions.List{actions.NoKnownRepair.Described(
			"If the trim keeps failing, the old segments stay: " +
				"a registered node has the id that a stand-in would need.")}
	case slices.ContainsFunc(model.segmentsOn(absent), model.hasNoSurvivingRecord):
		logs := lists.Map(blocked, func(segment health.LogPlacement) cluster.LogID { return segment.Log })
		return actions.List{actions.DropSegments.For(message.Args{Nodes: absent, Logs: lists.SortedUnion(logs)})}
	}
	return actions.List{actions.SnapshotForStandIn.For(message.Nodes(absent...))}
}

// varyDropSegments mentions the nodes whose replicas wait for records of Args.Logs that only the
// missing members have. If there are any, it also adds the warning about nodes that must keep
// running, because until the drop these partitions depend on their other replicas.
func varyDropSegments(entry *definition, model *model, args *message.Args) message.Message {
	facts := model.status.Evidence()
	var waiting []cluster.NodeID
	for _, log := range args.Logs {
		for _, replica := range model.capture().Live.ProcessorsOf(facts.PartitionOfLog(log)) {
			if facts.AwaitsMissingRecords(&replica) {
				waiting = append(waiting, replica.Node.ID)
			}
		}
	}
	if len(waiting) == 0 {
		return nil
	}
	entry.warnKeepRunning = true
	return message.Nodes(lists.SortedUnion(waiting)...).Format(
		"The replicas on {nodes} that wait in these segments then load the snapshot.")
}

// hasNoSurvivingRecord reports whether the capture shows that no remaining member has a record of a
// sealed segment. The trim of such a segment reports success and does nothing, so a stand-in could
// never be removed. A missing row shows nothing.
func (m *model) hasNoSurvivingRecord(segment noderefs.Segment) bool {
	rows := m.capture().Live.LogletWorkers(segment.Metadata())
	mayHaveRecord := func(id cluster.NodeID) bool {
		isEmpty := func(row *evidence.LogletWorker) bool { return row.Node.ID == id && row.LocalTail == 1 }
		return !m.nodes().Member(id).IsLost() && !lists.HasSorted(m.mayStartEmpty, id) &&
			!slices.ContainsFunc(rows, isEmpty)
	}
	return segment.State != noderefs.Open && !slices.ContainsFunc(segment.Metadata().Placement.Nodeset, mayHaveRecord)
}

// clusterServes guards the start of a stand-in, an empty log server with the id of an absent node.
// It requires that the captured cluster is available or merely degraded, and that no log server is
// starting or impaired. It also fails if an earlier step has had to bring back a node, because the
// plan only assumes that this step succeeds.
var clusterServes = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		isServing := model.status.Service == health.ServiceAvailable || model.status.Service == health.Degraded
		return yesIf(isServing && len(model.repaired) == 0 && len(model.unsteadyLogServers(nil)) == 0)
	},
	refusal: says("If the trim keeps failing, it needs a stand-in for {nodes}: an empty server with the same id. " +
		"For that, a capture must show that all partitions and log servers work."),
	mayPass: true,
}

// onlyOldSegmentsRemain guards the start of a stand-in for the absent nodes Args.Nodes. It requires
// that no open segment has one of them as a member or as its sequencer, and that a step has tried
// to trim every log whose records they may hold. All logs must also be able to get new segments, so
// that they can leave the stand-in afterwards.
var onlyOldSegmentsRemain = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		open := model.logsWithOpenSegment(func(segment *snapshots.Segment) bool {
			return lists.HasSorted(args.Nodes, segment.Sequencer.ID) ||
				lists.Overlap(segment.Placement.Nodeset, args.Nodes)
		})
		canMove := definitionOf(actions.MoveLogWrites).firstFailed(model, message.Args{}) == nil
		return yesIf(len(open) == 0 && !model.mayHoldRecords(args.Nodes...) && canMove)
	},
	refusal: says("If the trim keeps failing, do not start an empty server as {any}: " +
		"not every log can get a new segment and a snapshot first."),
}

// The rest of this file handles records that no running log server has, as in the first segments of
// a cluster that has grown from one node. While the only member of such a segment is down, the plan
// saves the state of the replicas. If the member is still registered but has lost the records, the
// plan drops the segments. Whether a trim would delete them depends on what the trimming node has
// in memory, which no capture shows: see docs/contributing/absent-nodes.md.

const (
	onlyInMemoryReason      = "The running replicas have some old records only in memory, and a crash would lose them."
	maybeOnlyInMemoryReason = "Some old records may be only in the memory of the replicas, and a crash would lose them."
	flushCommand            = "restatectl storage compact --database partition-store"
)

// replicasAreSaved requires that a snapshot or a flush has saved the records that running replicas
// have only in memory (see remedies.SaveReplicasActions). Measured with Restate 1.8.1: the replicas
// of a node that joined before the snapshot never caught up. The precondition also applies during an
// outage, because the running replicas keep their memory.
var replicasAreSaved = establishedBy("No step saves the records that only the running replicas have.",
	func(model *model, _ message.Args) actions.List {
		if areReplicasSaved(model, message.Args{}) {
			return nil
		}
		return remedies.SaveReplicasActions(model.status)
	})

func areReplicasSaved(model *model, _ message.Args) bool {
	unsaved := model.status.Find(health.CannotReplay).Partitions
	if model.status.Has(health.RecordsLost) {
		unsaved = lists.SortedUnion(unsaved, model.status.Evidence().Durability.PartitionsWhere((*durability.Partition).NeedsFlush))
	}
	return model.hasDone(actions.SnapshotReplicas, actions.FlushReplicas) || model.snapshotted.includes(unsaved...)
}

// lastCopiesKeepRunning returns the precondition that the step of d takes down no node whose replica
// has the only copy of acknowledged writes (see durability.Partition.LastCopies). A snapshot
// establishes it, if the replica is the leader and the workers already share a repository.
func (d *definition) lastCopiesKeepRunning() *precondition {
	atStake := func(model *model, args message.Args) []cluster.PartitionID {
		if !model.status.Has(health.RecordsLost) {
			return nil
		}
		downtime := d.downtime(model, args.Nodes)
		return model.status.Evidence().Durability.PartitionsWhere(func(p *durability.Partition) bool {
			stops := downtime.AnyNode && len(p.LastCopies()) > 0 || lists.Overlap(downtime.Nodes, p.LastCopies())
			return stops && (p.IsStranded() || !model.snapshotted.includes(p.ID))
		})
	}
	return &precondition{
		holds: func(model *model, args message.Args) sim.Tristate { return yesIf(len(atStake(model, args)) == 0) },
		establish: func(model *model, args message.Args) actions.List {
			if repositoryIsShared.holds(model, args) == sim.No { // setting one up takes restarts
				return nil
			}
			return actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(atStake(model, args)...))
		},
		instead: func(model *model, _ message.Args) actions.Action {
			return remedies.KeepLastCopiesAction(model.status.Evidence())
		},
	}
}

// lostSegmentsAreDropped requires that Args.Logs no longer contain a segment whose only member is
// still registered but has lost the records. It is established by a drop. An empty list means all
// logs.
var lostSegmentsAreDropped = establishedBy(undroppedRefusal, func(model *model, args message.Args) actions.List {
	return actions.DropLostSegments.UnlessEmpty(model.lostSegmentsOf(args.Logs))
})

// emptyStartFollowsDrop guards an empty start of Args.Nodes. It applies if one of them is the only
// member of a segment, and has lost that segment's records. It requires that such segments are
// first dropped from the log metadata. Otherwise the plan would give up the disk although the drop
// may turn out to be impossible.
//
// The drop need not come first during an outage in which each affected partition has an active
// replica, because the start may end the outage.
var emptyStartFollowsDrop = establishedBy(undroppedRefusal, func(model *model, args message.Args) actions.List {
	lost := model.lostSegmentsOf(nil)
	if !lists.Overlap(lost.Nodes, args.Nodes) || model.hasOutage() && model.hasActiveReplicas(lost.Logs) {
		return nil
	}
	return actions.List{actions.DropLostSegments.For(lost)}
})

const undroppedRefusal = "No step deletes the segments whose only member has lost them."

// lostSegmentsOf returns the arguments for the action DropLostSegments. Args.Logs are those of the
// given logs that have a segment whose only member has lost its records, and Args.Nodes are these
// members (see lostOnlyMembers). An empty list of logs means all logs.
func (m *model) lostSegmentsOf(logs []cluster.LogID) message.Args {
	var nodes []cluster.NodeID
	affected := m.logsWhere(func(p *durability.Partition) bool {
		if !selects(logs, p.Log.ID) {
			return false
		}
		members := m.lostOnlyMembers(p.Log)
		nodes = append(nodes, members...)
		return len(members) > 0
	})
	return message.Args{Nodes: lists.SortedUnion(nodes), Logs: affected}
}

// lostOnlyMembers returns, with repeats, the registered nodes that are alone in the nodeset of a
// segment of log, and do not have its records. It skips the segments that a step has deleted.
func (m *model) lostOnlyMembers(log *snapshots.Log) (ids []cluster.NodeID) {
	for i := range log.Segments {
		segment := &log.Segments[i]
		if !durability.HasOneMember(segment.Placement) || m.trimmed.includes(log.ID) || m.isDropped(log.ID, segment.Placement) {
			continue
		}
		member := m.status.Evidence().Durability.Members(segment)[0]
		// The only member of a segment acknowledged every record, so downtime cannot explain a gap in its
		// records.
		lacksRecords := member.IsLost() || member.Defect == cluster.ShortTail || member.Defect == cluster.NoRecords
		isLost := lacksRecords && !lists.HasSorted(m.restoredDisks, member.Node) ||
			lists.HasSorted(m.lostDisks, member.Node) || lists.HasSorted(m.mayStartEmpty, member.Node)
		if isLost && member.Class == cluster.Registered {
			ids = append(ids, member.Node)
		}
	}
	return ids
}

// replicasHaveLostRecords requires that the replicas still have the records of the segments that a
// step would drop from Args.Logs. A full capture must show no outage, and an active replica for the
// partition of each of these logs. Only such a replica can create a snapshot that covers the
// segments.
var replicasHaveLostRecords = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(model.status.IsFullCapture() && !model.hasOutage() && model.hasActiveReplicas(args.Logs))
	},
	instead: func(model *model, args message.Args) actions.Action {
		if !model.status.IsFullCapture() {
			return actions.Action{Kind: actions.CheckFullCapture}
		}
		return actions.Action{Kind: actions.CaptureAgain, Do: args.Expand("Do not give up the segments of {log names} " +
			"that only {nodes} had: the capture does not show that all partitions serve from an active replica. " +
			"Look for the old {disk|disks} of {nodes}, and then capture again. " + exceptionClause +
			"do not start {any} with an empty disk, and do not set {it|them} to provisioning. " +
			"See `" + lostDiskGuideCommand + "`.")}
	},
}

// hasActiveReplicas reports whether the partition of each of logs has an active replica.
func (m *model) hasActiveReplicas(logs []cluster.LogID) bool {
	facts := m.status.Evidence()
	return lists.All(logs, func(log cluster.LogID) bool {
		return remedies.HasActiveReplica(facts, facts.Durability.Partition(facts.PartitionOfLog(log)))
	})
}

// snapshotsAreCreated requires that a step has created snapshots of the partitions of Args.Logs.
var snapshotsAreCreated = establishedBy("No step creates snapshots that cover {log names}.",
	func(model *model, args message.Args) actions.List {
		partitions := message.Partitions(retire.PartitionsOf(model.capture().Snapshot, args.Logs)...)
		if areSnapshotsCreated(model, partitions) {
			return nil
		}
		return actions.List{actions.CreateMissingSnapshots.For(partitions)}
	})

// openSegmentsHaveMoved requires that none of Args.Nodes can be a member of an open segment of
// Args.Logs, because the script for the drop refuses such a segment. It is established by moving
// the logs. Before that, each node that Restate could select is made read-only, or marked as
// data-loss if it is down. A node that is out of service keeps its storage state.
var openSegmentsHaveMoved = establishedBy("{Log names} cannot be trimmed while an open segment may name {any}.",
	func(model *model, args message.Args) actions.List {
		open := lists.Filter(args.Logs, func(log cluster.LogID) bool {
			return slices.ContainsFunc(args.Nodes, func(id cluster.NodeID) bool { return model.mayName(log, id) })
		})
		selectable := lists.Filter(lists.Without(args.Nodes, model.drained), model.mayBeSelected)
		down, running := lists.Split(selectable, model.isDown)
		return slices.Concat(actions.MarkDataLoss.UnlessEmpty(message.Nodes(down...)),
			actions.DrainLogServer.UnlessEmpty(message.Nodes(running...)),
			actions.MoveLogWrites.UnlessEmpty(message.Logs(open...)))
	})

// resumeAfterDrop returns the action that follows a drop of segments, and undoes the drain for
// openSegmentsHaveMoved: the running nodes that were made read-only become read-write again. It
// skips the nodes whose removal the plan prepares.
func resumeAfterDrop(model *model, args message.Args) actions.List {
	return actions.UndoDrainForDrop.UnlessEmpty(message.Nodes(lists.Filter(args.Nodes, func(id cluster.NodeID) bool {
		return model.mayBeSelected(id) && !model.isDown(id) && !slices.Contains(model.leaving, id)
	})...))
}

// dropsSegments is the effect of dropping the segments of Args.Logs that have one of Args.Nodes as
// a member. A log then counts as trimmed, unless one of its remaining segments has a member that
// lacks its copies or is leaving.
func dropsSegments(model *model, args message.Args) {
	model.droppedLogs = lists.SortedUnion(model.droppedLogs, args.Logs)
	model.droppedMembers = lists.SortedUnion(model.droppedMembers, args.Nodes)
	retiring := lists.SortedUnion(model.status.NodesWith(health.UnderReplicated, health.PossiblyWiped),
		model.missingMembers(), model.mayStartEmpty, model.drained, model.leaving)
	remaining := slices.DeleteFunc(model.segmentsOn(retiring), func(s noderefs.Segment) bool {
		return model.isDropped(s.Log.ID, s.Metadata().Placement)
	})
	model.trimmed.ids = lists.SortedUnion(model.trimmed.ids, lists.Without(args.Logs, remaining.Logs()))
	model.trimmed.isAll = model.trimmed.includes(allLogs(model.capture())...)
}

// isDropped reports whether a step has dropped the segments of the given log that have the given
// placement.
func (m *model) isDropped(log cluster.LogID, placement *snapshots.Placement) bool {
	return lists.HasSorted(m.droppedLogs, log) && lists.Overlap(placement.Nodeset, m.droppedMembers)
}

// segmentsWithoutWriteQuorum returns the segments that have no write quorum in the captured
// cluster, except for those that a step has dropped.
func (m *model) segmentsWithoutWriteQuorum() []health.LogPlacement {
	return lists.Filter(m.status.SegmentsWithoutWriteQuorum(), func(segment health.LogPlacement) bool {
		return !m.isDropped(segment.Log, segment.Placement)
	})
}

// varyUrgentSnapshot is like varyUrgentSave. If the release has the flush command, it also advises
// a flush of the partition stores in case a snapshot fails.
//
// The advice is needed because a capture cannot prove that a snapshot will succeed. The repository
// may refuse the snapshot. Also, a worker reports a snapshot destination once its configuration
// file has been edited, but does not use that destination until it restarts.
func varyUrgentSnapshot(entry *definition, model *model, args *message.Args) message.Message {
	if model.status.Evidence().Release().MayHave(cluster.NodeTables) {
		entry.followUp = message.New(`If a snapshot fails, for example with "not configured", ` +
			"flush the partition stores instead: `" + flushCommand + "`.")
	}
	return varyUrgentSave(entry, model, args)
}

// varyUrgentSave returns an extra sentence for the steps that write the state of running replicas
// to disk or to a snapshot. It says that the step is needless if Args.Nodes return soon. The result
// is nil if one of these nodes may have lost its records, or if starting a node is unsafe.
func varyUrgentSave(entry *definition, model *model, args *message.Args) message.Message {
	if len(model.status.Find(health.CannotReplay).UncertainPartitions) > 0 {
		entry.reason = maybeOnlyInMemoryReason
	}
	emptied := model.status.NodesWith(health.UnderReplicated, health.PossiblyWiped)
	if model.isStartUnsafe() || len(args.Nodes) == 0 || lists.Overlap(args.Nodes, emptied) {
		return nil
	}
	return args.Format("This is needless if you expect {nodes} back at any moment.")
}
