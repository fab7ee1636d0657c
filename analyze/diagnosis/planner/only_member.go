package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This file has the steps for records that no running log server has, as in the first segments of a
// cluster that has grown from one node. While their member is down, the replicas are saved. If it is
// still registered and has lost them, the segments are dropped. Whether a trim would delete them
// depends on what the trimming node remembers, which no capture shows: see
// docs/contributing/absent-nodes.md.

const onlyInMemoryReason = "The running replicas have some old records only in memory, and a crash would lose them."

// replicasAreSaved requires that the plan has ended health.CannotReplay, unless an outage has to end
// first. Measured with Restate 1.8.1: the replicas of a node that joined before the snapshot never
// caught up.
var replicasAreSaved = establishedBy("No step saves the records that only the running replicas have.",
	func(model *model, _ message.Args) actions.List {
		if model.hasOutage() || areReplicasSaved(model, message.Args{}) {
			return nil
		}
		return remedies.SaveReplicasActions(model.status)
	})

func areReplicasSaved(model *model, _ message.Args) bool {
	return model.hasDone(actions.SnapshotReplicas, actions.FlushReplicas) ||
		model.snapshotted.includes(model.status.Find(health.CannotReplay).Partitions...)
}

// varySaveReplicas says when the step is needless, unless the disks of Args.Nodes are gone.
func varySaveReplicas(_ *definition, model *model, args *message.Args) message.Message {
	if lists.IsSubset(args.Nodes, model.lostDisks) {
		return nil
	}
	return message.Nodes(args.Nodes...).Expand("This is needless if {nodes} {is|are} back, or about to return.")
}

// snapshotsIfDisksAreLost is the effect of a snapshot that the operator may otherwise skip.
func snapshotsIfDisksAreLost(model *model, args message.Args) {
	if lists.IsSubset(args.Nodes, model.lostDisks) {
		createsSnapshots(model, args)
	}
}

// lostSegmentsAreDropped requires that no segment of Args.Logs is left whose only member is
// registered and has lost it. An empty list means all logs.
var lostSegmentsAreDropped = establishedBy("No step deletes the segments whose only member has lost them.",
	func(model *model, args message.Args) actions.List {
		var drop message.Args
		for _, p := range model.status.Evidence().Durability.Partitions() {
			if p.Log == nil || !selects(args.Logs, p.Log.ID) {
				continue
			}
			if members := model.lostOnlyMembers(p.Log); len(members) > 0 {
				drop.Nodes, drop.Logs = append(drop.Nodes, members...), append(drop.Logs, p.Log.ID)
			}
		}
		drop.Nodes, drop.Logs = lists.SortedUnion(drop.Nodes), lists.SortedUnion(drop.Logs)
		return actions.DropLostSegments.UnlessEmpty(drop)
	})

// lostOnlyMembers returns, with repeats, the registered nodes that are alone in the nodeset of a
// segment of log, and do not have its records. It skips the segments that a step has deleted.
func (m *model) lostOnlyMembers(log *snapshots.Log) (ids []cluster.NodeID) {
	for i := range log.Segments {
		segment := &log.Segments[i]
		if !durability.HasOneMember(segment.Placement) || m.trimmed.includes(log.ID) || m.isDropped(log.ID, segment.Placement) {
			continue
		}
		member := m.status.Evidence().Durability.Members(segment)[0]
		// A gap in the records of an only member cannot be the trace of a downtime.
		lacksRecords := member.IsLost() || member.Defect == cluster.ShortTail || member.Defect == cluster.NoRecords
		isLost := lacksRecords && !lists.HasSorted(m.restoredDisks, member.Node) ||
			lists.HasSorted(m.lostDisks, member.Node) || lists.HasSorted(m.mayStartEmpty, member.Node)
		if isLost && member.Class == cluster.Registered {
			ids = append(ids, member.Node)
		}
	}
	return ids
}

// replicasHaveLostRecords requires that a full capture shows no outage, and an active replica of
// the partition of each of Args.Logs. Only such a replica can create a snapshot that covers the
// segments.
var replicasHaveLostRecords = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		facts := model.status.Evidence()
		hasReplica := func(log cluster.LogID) bool {
			return remedies.HasActiveReplica(facts, facts.Durability.Partition(facts.PartitionOfLog(log)))
		}
		return yesIf(model.status.IsFullCapture() && !model.hasOutage() && lists.All(args.Logs, hasReplica))
	},
	instead: func(model *model, args message.Args) actions.Action {
		if !model.status.IsFullCapture() {
			return actions.Action{Kind: actions.CheckFullCapture}
		}
		return actions.Action{Kind: actions.CaptureAgain, Do: args.Expand("Do not give up the segments of {log names} " +
			"that only {nodes} had: the capture does not show that all partitions serve from an active replica. " +
			"Look for the old {disk|disks} of {nodes}, and capture again after the other steps.")}
	},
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

// openSegmentsHaveMoved requires that no open segment of Args.Logs may name one of Args.Nodes, which
// the script of the drop refuses. A node that is out of service keeps its storage state.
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

// resumeAfterDrop returns the action for the nodes that openSegmentsHaveMoved has made read-only.
func resumeAfterDrop(model *model, args message.Args) actions.List {
	return actions.UndoDrainForDrop.UnlessEmpty(message.Nodes(lists.Filter(args.Nodes, func(id cluster.NodeID) bool {
		return model.mayBeSelected(id) && !model.isDown(id) && !slices.Contains(model.leaving, id)
	})...))
}

// dropsSegments is the effect of the drop. A log then counts as trimmed, unless another of its
// segments names a node that lacks its copies or is leaving.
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

// isDropped reports whether a step has dropped the segments of log that have placement.
func (m *model) isDropped(log cluster.LogID, placement *snapshots.Placement) bool {
	return lists.HasSorted(m.droppedLogs, log) && lists.Overlap(placement.Nodeset, m.droppedMembers)
}

// segmentsWithoutWriteQuorum returns those of the captured cluster that no step has dropped.
func (m *model) segmentsWithoutWriteQuorum() []health.LogPlacement {
	return lists.Filter(m.status.SegmentsWithoutWriteQuorum(), func(segment health.LogPlacement) bool {
		return !m.isDropped(segment.Log, segment.Placement)
	})
}
