package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file has the fixed procedure for sealed segments that cannot be trimmed without an absent
// node whose disk is gone. A stand-in, which is an empty log server with that id, confirms the trim
// and is then removed. See docs/contributing/absent-nodes.md for the measurements.

// stuckTrimGuideCommand prints the procedure for segments that not even a stand-in frees.
const stuckTrimGuideCommand = guideCommand + "/if-the-trim-is-stuck"

// standInProcedure returns the steps that follow SnapshotForStandIn, which has their preconditions.
// Any log may select a stand-in for a new segment, so they apply to all logs.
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

// blockedSegments returns the placements in logs that have no write quorum, even with the nodes
// restored. An empty list means all logs.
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

// ifTrimFails returns the action that follows the trim of Args.Logs if one of their segments has no
// write quorum. It returns nil otherwise, and during an outage, which no stand-in ends.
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

// varyDropSegments names the nodes whose replicas wait for records of Args.Logs that only the
// absent members have. Until the drop, their partitions depend on the other replicas.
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

// clusterServes requires that the capture shows the partitions at work, and that no step has had to
// bring back a node. A result that the plan only assumes does not justify an empty member.
var clusterServes = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		isServing := model.status.Service == health.ServiceAvailable || model.status.Service == health.Degraded
		return yesIf(isServing && len(model.repaired) == 0 && len(model.unsteadyLogServers(nil)) == 0)
	},
	obstacle: says("If the trim keeps failing, it needs a stand-in for {nodes}: an empty server with the same id. " +
		"For that, a capture must show that all partitions and log servers work."),
	mayPass: true,
}

// onlyOldSegmentsRemain requires that no open segment names Args.Nodes, that a plain trim was tried
// on every log that does, and that all logs can move off a stand-in afterwards.
var onlyOldSegmentsRemain = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		open := model.logsWithOpenSegment(func(segment *snapshots.Segment) bool {
			return lists.HasSorted(args.Nodes, segment.Sequencer.ID) ||
				lists.Overlap(segment.Placement.Nodeset, args.Nodes)
		})
		canMove := definitionOf(actions.MoveLogWrites).firstFailed(model, message.Args{}) == nil
		return yesIf(len(open) == 0 && !model.mayHoldRecords(args.Nodes...) && canMove)
	},
	obstacle: says("If the trim keeps failing, do not start an empty server as {any}: " +
		"not every log can get a new segment and a snapshot first."),
}
