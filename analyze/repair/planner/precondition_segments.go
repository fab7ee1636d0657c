package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file has the preconditions for sealing and trimming segments that have lost members.

// trimHasWriteQuorums guards the trim of Args.Logs. It fails if one of their segments has no write
// quorum, and has a member that can still be brought back, or members in too few locations. It does
// not fail for a segment whose missing members are all absent: the trim is tried, and ifTrimFails
// plans what follows.
var trimHasWriteQuorums = quorumPrecondition("{Log names} cannot be trimmed, because a segment has no write quorum.",
	(*model).segmentsWithoutWriteQuorum,
	(*model).trimAwaitsMember)

// trimAwaitsMember is the quorumTest for a segment that has no write quorum, and has a member that
// can still return, to service or to its former location.
func (m *model) trimAwaitsMember(scenario *sim.Scenario, segment health.LogPlacement, restored []cluster.NodeID) bool {
	if scenario.HasWriteQuorum(segment.Placement) != sim.No {
		return false
	}
	return segment.LacksLocations || slices.ContainsFunc(segment.Placement.Nodeset, func(id cluster.NodeID) bool {
		canReturn := m.remedyFor(id) != noRemedy && !m.nodes().Member(id).State.HoldsNoData()
		return canReturn && !slices.Contains(restored, id)
	})
}

// logsCanBeSealed requires that the open segment of each of Args.Logs can be sealed and its tail
// found. A failed seal stops a log that was working: see [sim.LogOutlook].
var logsCanBeSealed = quorumPrecondition(
	"{Log names} must not be reconfigured, because too few members respond to seal the open segment.",
	(*model).unsealableSegments, (*model).cannotSeal)

// sealCanFinish guards every step that begins a seal (see definition.beginsSeal). It is like
// logsCanBeSealed, but ignores the logs that are not known to accept writes, because a failed seal
// cannot harm a log that has already stopped.
var sealCanFinish = quorumPrecondition(
	"No step may change a nodeset or move a leader, "+
		"because too few members respond to seal the open segment of {log names}.",
	(*model).unsealableSegments,
	func(model *model, s *sim.Scenario, segment health.LogPlacement, restored []cluster.NodeID) bool {
		return model.cannotSeal(s, segment, restored) && s.LogWritable(segment.Log) == sim.Yes
	})

// sealGuards returns the forms of sealCanFinish that suit the action, which begins a seal.
func (d *definition) sealGuards() []*precondition {
	switch {
	case d.takesDown == restartsNodes:
		return requires(sealCanFollowRestart)
	case d.changesPlacement:
		listsPartitions := func(_ *model, args message.Args) bool { return len(args.Partitions) > 0 }
		return requires(sealCanFinish.unless(listsPartitions), logsOfPartitionsCanBeSealed)
	}
	return requires(sealCanFinish)
}

// logsOfPartitionsCanBeSealed requires that the logs of Args.Partitions can be sealed, because a
// new leader has to seal its log. That holds even for a log that has stopped already. It ignores
// all other logs, so that a step may still end the outage of one partition while the log of another
// cannot be sealed.
var logsOfPartitionsCanBeSealed = logsCanBeSealed.unless(func(model *model, args message.Args) bool {
	blocked := retire.PartitionsOf(model.capture().Snapshot, logsCanBeSealed.blockedLogs(model, args))
	return !lists.Overlap(args.Partitions, blocked)
})

// sealCanFollowRestart is sealCanFinish for a step that restarts Args.Nodes, or any node if that
// list is empty. It also holds if none of them is a worker, so that no leader moves. And it holds if
// the step repairs a faulty member of an open segment, because the seal may need that very repair.
var sealCanFollowRestart = sealCanFinish.unless(func(model *model, args message.Args) bool {
	isWorker := func(id cluster.NodeID) bool { return model.nodes().Get(id).HasRole(cluster.RoleWorker) }
	isFaulty := func(id cluster.NodeID) bool { return model.status.IsUnresponsive(id) || model.status.IsImpaired(id) }
	missing := lists.Filter(health.MembersOf(model.unsealableSegments()), isFaulty)
	return len(args.Nodes) > 0 && !slices.ContainsFunc(args.Nodes, isWorker) ||
		lists.Overlap(slices.Concat(args.Nodes, args.OtherNodes), missing)
})

// drainCanFollow is a precondition of two steps in the removal of a node: giving the logs new
// segments, and removing the node from the metadata cluster. It fails if the node still has to be
// drained, and sealCanFinish forbids that drain. Without the drain, both steps achieve nothing, and
// Restate may put a node that is down into a new nodeset.
var drainCanFollow = (&precondition{
	holds:     func(model *model, _ message.Args) sim.Tristate { return sealCanFinish.holds(model, message.Args{}) },
	establish: func(model *model, _ message.Args) actions.List { return sealCanFinish.remedy(model, message.Args{}) },
	refusal: func(model *model, _ message.Args) message.Message {
		return sealCanFinish.refusal(model, message.Args{})
	},
}).unless(func(model *model, _ message.Args) bool {
	return !slices.ContainsFunc(lists.Without(model.leaving, model.drained), model.mayBeSelected)
})

// unless returns a copy of p that also holds if isExempt returns true. p must never be unknown.
func (p precondition) unless(isExempt func(*model, message.Args) bool) *precondition {
	holds := p.holds
	p.holds = func(model *model, args message.Args) sim.Tristate {
		return yesIf(holds(model, args) == sim.Yes || isExempt(model, args))
	}
	return &p
}

// canSealNow reports whether all serving logs can be sealed in the captured cluster, without any
// start or repair. Otherwise no advice that lacks the precondition sealCanFinish may suggest a new
// node. A log counts as serving unless it is known to be unavailable, because during a network
// partition it may serve although it is not known to accept writes.
func (m *model) canSealNow() bool {
	captured := model{simulator: m.simulator}
	mayServe := func(id cluster.LogID) bool { return m.status.Logs.State(id) != health.Unavailable }
	return !m.status.Has(health.CannotSeal) &&
		!slices.ContainsFunc(logsCanBeSealed.blockedLogs(&captured, message.Args{}), mayServe)
}

// returnedMembersAreUp guards the step that spreads the logs over the log servers that have come
// back. Restate selects a read-write log server even while it is down.
var returnedMembersAreUp = establishedBy("The logs must not be spread over a log server that is down.",
	func(model *model, _ message.Args) actions.List {
		return remedies.StartActions(model.status, lists.Filter(model.mayStartEmpty, model.isDown)...)
	})

// membersAreObserved makes the operator check that the nodeset members are up, if the capture lacks
// the evidence for logsCanBeSealed. It is unknown if the cluster was not assessed, if the capture
// does not show which nodes run, or if the last nodeset of one of Args.Logs is unknown. It holds
// otherwise.
var membersAreObserved = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		hasUnknownNodeset := func(id cluster.LogID) bool {
			tail := model.status.Evidence().TailSegment(id)
			return tail.Kind == snapshots.UnknownKind || tail.IsUndecodable()
		}
		isObserved := model.isAssessed() && model.status.Basis != health.MetadataOnly
		if !isObserved || slices.ContainsFunc(args.Logs, hasUnknownNodeset) {
			return sim.Unknown
		}
		return sim.Yes
	},
	check: actions.MembersAreUp,
}

// sealPreconditions are those of every step that runs `logs reconfigure`.
var sealPreconditions = requires(metadataIsWritable, segmentsHaveRoom, localLogsAreInPlace, logsAreComplete,
	logsAreReplicated, logsCanBeSealed, membersAreObserved, segmentCanBePlaced, newSegmentsAreWritable,
	newSegmentsCanBeSealed)

// logsAreReplicated requires that none of Args.Logs still writes to a segment on a single node.
// Measured with restatectl 1.7.12: `logs reconfigure` fails there with "Missing nodeset".
var logsAreReplicated = logsPrecondition(
	"Only Restate can move {log names} to replicated segments. It does so within 20 s of the switch to "+
		"replicated logs, unless bifrost.disable-auto-improvement is set.",
	func(model *model) []cluster.LogID {
		return lists.Filter(allLogs(model.capture()), func(id cluster.LogID) bool {
			kind := model.status.LatestSegment(id).Kind
			return (kind == snapshots.Local || kind == snapshots.InMemory) && !model.sealed.includes(id)
		})
	}).untilNextCapture()

func (m *model) cannotSeal(s *sim.Scenario, segment health.LogPlacement, _ []cluster.NodeID) bool {
	return !lists.HasSorted(m.movedLogs, segment.Log) && s.LogOutlook(segment.Log).Reconfigure != sim.Yes
}

// unsealableSegments returns, by ascending log, the open segments that may lack the members for a
// seal in the capture.
func (m *model) unsealableSegments() []health.LogPlacement {
	if m.unsealable != nil || !m.isAssessed() {
		return m.unsealable
	}
	m.unsealable = []health.LogPlacement{}
	for log := range m.capture().EffectiveMetadata().Logs.All() {
		placement := m.status.Evidence().TailSegment(log.ID).Placement
		lacksMembers := func(s *sim.Scenario) bool { return s.LacksMembers(log.ID) }
		if placement != nil && slices.ContainsFunc(m.status.Scenarios, lacksMembers) {
			m.unsealable = append(m.unsealable, health.LogPlacement{Log: log.ID, Placement: placement, IsOpen: true})
		}
	}
	return m.unsealable
}

// logsPrecondition returns a precondition that fails if the function failing returns one of
// Args.Logs. That function must return its logs in ascending order. An empty Args.Logs means all
// logs.
func logsPrecondition(refusal message.Template, failing func(*model) []cluster.LogID) *precondition {
	blocked := func(model *model, args message.Args) []cluster.LogID {
		return lists.Filter(failing(model), func(id cluster.LogID) bool { return selects(args.Logs, id) })
	}
	return &precondition{
		holds: func(model *model, args message.Args) sim.Tristate { return yesIf(len(blocked(model, args)) == 0) },
		refusal: func(model *model, args message.Args) message.Message {
			return message.Logs(blocked(model, args)...).Format(refusal)
		},
		blockedLogs: blocked,
	}
}

// A quorumTest reports whether segment lacks a quorum in scenario. The parameter restored lists the
// nodes that the scenario assumes to have been brought back.
type quorumTest func(model *model, scenario *sim.Scenario, segment health.LogPlacement, restored []cluster.NodeID) bool

// quorumPrecondition returns a precondition that requires a quorum in some segments of Args.Logs.
// The function candidates returns the segments to test. The precondition fails if lacksQuorum is
// true for one of them in any scenario. It is established by bringing back members of these
// segments.
func quorumPrecondition(
	refusal message.Template, candidates func(*model) []health.LogPlacement, lacksQuorum quorumTest,
) *precondition {
	check := quorumCheck{candidates: candidates, lacksQuorum: lacksQuorum}
	quorum := logsPrecondition(refusal, check.failingLogs)
	quorum.establish = check.restoreMembers
	return quorum
}

// A quorumCheck applies lacksQuorum to the segments that candidates returns by ascending log.
type quorumCheck struct {
	candidates  func(*model) []health.LogPlacement
	lacksQuorum quorumTest
}

// failingSegments returns the candidate segments of the given logs that lack a quorum in some
// scenario, even if the nodes in restored are brought back. An empty list of logs means all logs.
func (c quorumCheck) failingSegments(
	model *model, logs []cluster.LogID, restored ...cluster.NodeID,
) []health.LogPlacement {
	segments := c.candidates(model)
	if len(segments) == 0 {
		return nil
	}
	scenarios := model.logScenarios(restored...)
	return lists.Filter(segments, func(segment health.LogPlacement) bool {
		failsIn := func(s *sim.Scenario) bool { return c.lacksQuorum(model, s, segment, restored) }
		return selects(logs, segment.Log) && slices.ContainsFunc(scenarios, failsIn)
	})
}

// failingLogs returns all logs with a segment that lacks a quorum, in ascending order.
func (c quorumCheck) failingLogs(model *model) (logs []cluster.LogID) {
	for _, segment := range c.failingSegments(model, nil) {
		logs = append(logs, segment.Log)
	}
	return slices.Compact(logs)
}

// restoreMembers returns the actions that bring back enough members for a quorum in all segments of
// Args.Logs, or nil if too few can return.
func (c quorumCheck) restoreMembers(model *model, args message.Args) actions.List {
	members := health.MembersOf(c.failingSegments(model, args.Logs))
	return model.restoreEnough(members, func(restored []cluster.NodeID) bool {
		return len(c.failingSegments(model, args.Logs, restored...)) == 0
	})
}

// logsAreComplete requires that no replica has applied records that one of Args.Logs lacks. New
// records would take their places, and a snapshot would hide the loss. The step is then left out
// for all its logs, because the others may have lost records too.
var logsAreComplete = logsPrecondition(
	"{Log names} must not be trimmed or get a new segment, "+
		"because replicas have applied records that are missing there.",
	incompleteLogs).forAllLogs()

// incompleteLogs returns the logs that lack records which a replica has applied.
func incompleteLogs(model *model) []cluster.LogID {
	return model.logsWhere(func(p *durability.Partition) bool { return len(p.AheadOfLog) > 0 || p.IsStranded() })
}

// localLogsAreInPlace requires that no partition has moved away from its local log. Measured with
// Restate 1.8.1: a local segment was sealed at the tail of the new leader's log, although the
// former leader's was longer.
var localLogsAreInPlace = &precondition{
	holds:   func(model *model, _ message.Args) sim.Tristate { return yesIf(!model.status.Has(health.LocalLogsLeft)) },
	refusal: says(remedies.LocalLogsObstacle),
}

// forAllLogs returns a copy of p that lets no log go ahead if it fails for one.
func (p precondition) forAllLogs() *precondition {
	p.blockedLogs = nil
	return &p
}

// snapshotsCanCoverLogs requires that no partition of Args.Logs is stuck waiting for records that
// may be only on absent nodes. Measured with Restate 1.8.1: no snapshot of such a partition
// succeeds, however often it is tried. The precondition holds once a step has brought back any
// node, because that node may have the records, or a replica.
var snapshotsCanCoverLogs = logsPrecondition(
	"{Log names} cannot be trimmed, because no replica gets past the records of the absent nodes.",
	func(model *model) []cluster.LogID {
		if len(model.repaired) > 0 {
			return nil // a node that is back may have the records, or a replica
		}
		facts := model.status.Evidence()
		return model.logsWhere(func(p *durability.Partition) bool { return remedies.WaitsForAbsentNodes(facts, p) })
	})

// replicasShowTheirData requires that no partition of Args.Logs may have records only in replicas
// that cannot report their state until the log is sealed (see
// durability.Partition.IsHiddenUntilSeal).
var replicasShowTheirData = logsPrecondition(
	"{Log names} must not be trimmed yet, because the replicas do not show which data they have.",
	func(model *model) []cluster.LogID { return model.logsWhere((*durability.Partition).IsHiddenUntilSeal) },
).untilNextCapture()

// untilNextCapture returns a copy of p with mayPass set. If the copy cannot be established, the
// plan asks for a new capture instead of stating that no repair is known.
func (p precondition) untilNextCapture() *precondition {
	p.mayPass = true
	return &p
}

// logsWhere returns, in ascending order, the captured logs of the partitions for which match is
// true.
func (m *model) logsWhere(match func(*durability.Partition) bool) (ids []cluster.LogID) {
	for _, p := range m.status.Evidence().Durability.Partitions() {
		if p.Log != nil && match(p) {
			ids = append(ids, p.Log.ID)
		}
	}
	return lists.SortedUnion(ids)
}

// takenIDsAreUnreferenced guards the step that gives Args.Nodes the log-server role. If one of them
// has taken the id of an earlier log server, it requires that no nodeset still contains that id.
// The missing role is the only sign of a taken id in the metadata.
var takenIDsAreUnreferenced = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		taken := lists.Filter(args.Nodes, model.hasTakenID)
		mayBeInUnseenNodeset := len(taken) > 0 && !model.status.ShowsAllNodesets()
		isReferenced := len(model.segmentsOn(taken)) > 0 || len(model.logsThatMayName(taken...)) > 0
		return yesIf(!isReferenced && !mayBeInUnseenNodeset)
	},
	establish: func(model *model, args message.Args) actions.List {
		return retire.Segments(model.capture().Snapshot, model.segmentsOn(lists.Filter(args.Nodes, model.hasTakenID)))
	},
	refusal: says("{nodes} must not get the log-server role until the logs are trimmed."),
}

func (m *model) hasTakenID(id cluster.NodeID) bool { return m.nodes().Member(id).WasNeverLogServer() }

// segmentsOn returns the segments with one of ids in their nodesets, of the logs that no step has
// trimmed.
func (m *model) segmentsOn(ids []cluster.NodeID) (segments noderefs.Segments) {
	index := m.status.References().ForNodes(ids...)
	for _, id := range ids {
		segments = append(segments, index.Lookup(id).Nodesets...)
	}
	return slices.DeleteFunc(segments, func(s noderefs.Segment) bool { return m.trimmed.includes(s.Log.ID) })
}

// logsOn returns the logs of segmentsOn(ids), in ascending order, without collecting their segments.
func (m *model) logsOn(ids []cluster.NodeID) []cluster.LogID {
	index := m.status.References().ForNodes(ids...)
	logs := lists.Map(ids, func(id cluster.NodeID) []cluster.LogID { return index.Lookup(id).Nodesets.Logs() })
	return slices.DeleteFunc(lists.SortedUnion(logs...), func(id cluster.LogID) bool { return m.trimmed.includes(id) })
}

// localSegmentsAreTrimmed requires that no log has a segment that only one node can read. Measured
// with Restate 1.6.2: partitions moved to a new worker as soon as it joined, and never caught up.
var localSegmentsAreTrimmed = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		logs := model.localSegments().Logs()
		return yesIf(len(logs) == 0 || model.trimmed.includes(logs...))
	},
	establish: func(model *model, _ message.Args) (list actions.List) {
		local := model.localSegments()
		isReplicated := model.capture().Logs.ReplicatedProvider().Replication.Copies() != 0
		if !isReplicated && !model.hasDone(actions.ReplicateLogs) {
			logServers := model.nodes().Candidates((*snapshots.Node).IsNodesetCandidate)
			list = actions.List{remedies.ReplicateLogsAction(len(logServers))}
		}
		return slices.Concat(list,
			actions.MoveLogWrites.UnlessEmpty(message.Logs(local.Filter(noderefs.Open).Logs()...)),
			logsAreTrimmed.establish(model, message.Logs(local.Logs()...)))
	},
	refusal: says("No worker may be added or drained, because other nodes cannot read the local log segments."),
}

func (m *model) localSegments() noderefs.Segments {
	return m.status.References().ForNodes().LocalSegments
}

// logsAreTrimmed requires that a step has trimmed Args.Logs.
var logsAreTrimmed = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate { return yesIf(areLogsTrimmed(model, args)) },
	establish: func(model *model, args message.Args) actions.List {
		return actions.List{retire.TrimAction(model.capture().Snapshot, args.Logs...)}
	},
	refusal: says("The logs cannot be trimmed."),
}
