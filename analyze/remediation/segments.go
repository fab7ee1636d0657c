package remediation

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file has the preconditions for sealing and trimming segments that have lost members.

// trimHasWriteQuorums requires a write quorum in each segment of Args.Logs, or else all members that
// can still return. A segment that lacks only absent members is left to ifTrimFails.
var trimHasWriteQuorums = quorumPrecondition("{Log names} cannot be trimmed, because a segment has no write quorum.",
	func(m *model) []health.LogPlacement { return m.status.SegmentsWithoutWriteQuorum() },
	func(m *model, s *sim.Scenario, segment health.LogPlacement, restored []cluster.NodeID) bool {
		canReturn := func(id cluster.NodeID) bool {
			return m.remedyFor(id) != noRemedy && !m.nodes().Member(id).State.HoldsNoData() && !slices.Contains(restored, id)
		}
		return s.HasWriteQuorum(segment.Placement) == sim.No && slices.ContainsFunc(segment.Placement.Nodeset, canReturn)
	})

const sealObstacle = "{Log names} must not be reconfigured, because too few members are left to seal the open segment."

// logsCanBeSealed requires that the open segment of each of Args.Logs can be sealed and its tail
// found. A failed seal stops a log that was working: see [sim.LogOutlook].
var logsCanBeSealed = quorumPrecondition(sealObstacle, (*model).unsealableSegments, (*model).cannotSeal)

// writableLogsCanBeSealed is logsCanBeSealed for a change of the log configuration, after which Restate
// seals all logs by itself. That cannot harm a log that has already stopped.
var writableLogsCanBeSealed = quorumPrecondition(sealObstacle, (*model).unsealableSegments,
	func(m *model, s *sim.Scenario, segment health.LogPlacement, restored []cluster.NodeID) bool {
		return m.cannotSeal(s, segment, restored) && s.LogWritable(segment.Log) == sim.Yes
	})

// membersAreObserved requires that the answer of logsCanBeSealed rests on known nodesets, whose
// members were seen running.
var membersAreObserved = &precondition{
	holds: func(m *model, args message.Args) sim.Tristate {
		if !m.isAssessed() || m.status.Basis == health.MetadataOnly || slices.ContainsFunc(args.Logs, func(id cluster.LogID) bool {
			tail := m.status.Evidence().TailSegment(id)
			return tail.Kind == snapshots.UnknownKind || tail.IsUndecodable()
		}) {
			return sim.Unknown
		}
		return sim.Yes
	},
	check: actions.MembersAreUp,
}

// sealPreconditions are those of every step that runs `logs reconfigure`.
var sealPreconditions = requires(metadataIsWritable, localLogsAreInPlace, logsAreComplete, logsCanBeSealed, membersAreObserved, segmentCanBePlaced)

func (m *model) cannotSeal(s *sim.Scenario, segment health.LogPlacement, _ []cluster.NodeID) bool {
	return !has(m.movedLogs, segment.Log) && s.LogOutlook(segment.Log).Reconfigure != sim.Yes
}

// unsealableSegments returns, by ascending log, the open segments that may lack the members for a
// seal in the capture.
func (m *model) unsealableSegments() []health.LogPlacement {
	if m.unsealable != nil || !m.isAssessed() {
		return m.unsealable
	}
	m.unsealable = []health.LogPlacement{}
	for log := range m.snapshot().EffectiveMetadata().Logs.All() {
		placement := m.status.Evidence().TailSegment(log.ID).Placement
		if placement != nil && slices.ContainsFunc(m.status.Scenarios, func(s *sim.Scenario) bool { return s.LacksMembers(log.ID) }) {
			m.unsealable = append(m.unsealable, health.LogPlacement{Log: log.ID, Placement: placement, IsOpen: true})
		}
	}
	return m.unsealable
}

// logsPrecondition returns the precondition that none of Args.Logs is among the logs that failing
// returns, in ascending order. An empty Args.Logs means all logs.
func logsPrecondition(obstacle message.Template, failing func(*model) []cluster.LogID) *precondition {
	blocked := func(m *model, args message.Args) []cluster.LogID {
		return filter(failing(m), func(id cluster.LogID) bool { return len(args.Logs) == 0 || has(args.Logs, id) })
	}
	return &precondition{
		holds: func(m *model, args message.Args) sim.Tristate { return yesIf(len(blocked(m, args)) == 0) },
		obstacle: func(m *model, args message.Args) message.Message {
			return message.Logs(blocked(m, args)...).Format(obstacle)
		},
		blockedLogs: blocked,
	}
}

// quorumPrecondition returns the precondition that lacksQuorum is false, in every scenario, for those
// of the candidates that belong to Args.Logs. It is established by bringing back their members.
func quorumPrecondition(
	obstacle message.Template, candidates func(*model) []health.LogPlacement,
	lacksQuorum func(m *model, s *sim.Scenario, segment health.LogPlacement, restored []cluster.NodeID) bool,
) *precondition {
	blocked := func(m *model, among []cluster.LogID, restored ...cluster.NodeID) (logs []cluster.LogID, members []cluster.NodeID) {
		segments := candidates(m)
		if len(segments) == 0 {
			return nil, nil
		}
		scenarios := m.logScenarios(restored...)
		for _, segment := range segments {
			if (len(among) == 0 || has(among, segment.Log)) &&
				slices.ContainsFunc(scenarios, func(s *sim.Scenario) bool { return lacksQuorum(m, s, segment, restored) }) {
				logs, members = append(logs, segment.Log), append(members, segment.Placement.Nodeset...)
			}
		}
		return slices.Compact(logs), members
	}
	p := logsPrecondition(obstacle, func(m *model) []cluster.LogID {
		logs, _ := blocked(m, nil)
		return logs
	})
	p.establish = func(m *model, args message.Args) actions.List {
		_, members := blocked(m, args.Logs)
		return m.restoreEnough(sortedUnique(members), func(restored []cluster.NodeID) bool {
			logs, _ := blocked(m, args.Logs, restored...)
			return len(logs) == 0
		})
	}
	return p
}

// isFullCapture reports whether the input has the state of the replicas, or a capture tried to get it.
func isFullCapture(status *health.Status) bool {
	s := status.Evidence().Capture
	return status.Basis != health.MetadataOnly && (s.Record != nil || s.Live != nil && len(s.Live.Processors) > 0)
}

// logsAreComplete requires that no replica has applied records that one of Args.Logs lacks. New
// records would take their places, and a snapshot would hide the loss. The step is then left out for
// all its logs, because the others may have lost records too.
var logsAreComplete = logsPrecondition(
	"{Log names} must not be trimmed or get a new segment, because replicas have applied records that are missing there.",
	incompleteLogs).forAllLogs()

// incompleteLogs returns the logs that lack records which a replica has applied.
func incompleteLogs(m *model) []cluster.LogID {
	return m.logsWhere(func(p *durability.Partition) bool { return len(p.AheadOfLog) > 0 })
}

const localLogsObstacle = "Do not switch to replicated logs: that drops the records on the former node."

// localLogsAreInPlace requires that no partition has moved away from its local log. Measured with
// Restate 1.8.1: a local segment was sealed at the tail of the new leader's log, although the former
// leader's was longer.
var localLogsAreInPlace = &precondition{
	holds:    func(m *model, _ message.Args) sim.Tristate { return yesIf(!m.status.Has(health.LocalLogsLeft)) },
	obstacle: says(localLogsObstacle),
}

// forAllLogs returns a copy of p that lets no log go ahead if it fails for one.
func (p precondition) forAllLogs() *precondition {
	p.blockedLogs = nil
	return &p
}

// snapshotsCanCoverLogs requires that the partitions of Args.Logs can get past the records that only
// absent nodes had. Measured with Restate 1.8.1: otherwise no snapshot succeeds, however often it is tried.
var snapshotsCanCoverLogs = logsPrecondition("{Log names} cannot be trimmed, because no replica gets past the records of the absent nodes.",
	func(m *model) []cluster.LogID {
		if len(m.repaired) > 0 {
			return nil // a node that is back may have the records, or a replica
		}
		e := m.status.Evidence()
		return m.logsWhere(func(p *durability.Partition) bool { return waitsForAbsentNodes(e, p) })
	})

// onlyMembersHaveRecords requires that no sealed segment of Args.Logs has an emptied server as its only
// member. Measured with Restate 1.8.1: ten trims reported success, and such a segment stayed.
var onlyMembersHaveRecords = logsPrecondition("{Log names} cannot be trimmed, because no empty server can replace the only member of a segment.",
	func(m *model) []cluster.LogID {
		stores := &m.status.Evidence().Durability.LogStores
		if len(stores.Damaged)+len(m.mayStartEmpty) == 0 {
			return nil
		}
		return m.logsWhere(func(p *durability.Partition) bool {
			return slices.ContainsFunc(p.Log.Segments, func(s snapshots.Segment) bool {
				return s.Placement != nil && len(s.Placement.Nodeset) == 1 &&
					(has(m.mayStartEmpty, s.Placement.Nodeset[0]) || slices.Contains(stores.Damaged[s.Placement.Nodeset[0]], s.Loglet))
			})
		})
	})

// logsWhere returns, in ascending order, the captured logs of the partitions for which match is true.
func (m *model) logsWhere(match func(*durability.Partition) bool) (ids []cluster.LogID) {
	for _, p := range m.status.Evidence().Durability.Partitions() {
		if p.Log != nil && match(p) {
			ids = append(ids, p.Log.ID)
		}
	}
	return sortedUnique(ids)
}

// OwnDiskActions returns the actions that come first if a snapshot and a trim may not be enough to
// repair the absence of nodes, because a segment has no write quorum or no copy of some records without
// them. The nodes start from their old disks. If those are gone, the repair depends on a full capture.
func OwnDiskActions(status *health.Status) actions.List {
	e := status.Evidence()
	var members []cluster.NodeID
	for _, segment := range status.SegmentsWithoutWriteQuorum() {
		if p := segment.Placement; p.MemberCounts.Lost > 0 &&
			!cluster.MayBeWriteQuorum(filter(e.EffectiveNodes.Members(p.Nodeset), cluster.Member.MayHaveCopies), p.Replication) {
			members = append(members, p.Nodeset...)
		}
	}
	for _, p := range e.Durability.Partitions() {
		members = append(members, soleHolders(e, p)...)
	}
	list := actions.StartRemovedNode.UnlessEmpty(message.Nodes(absentAmong(e, sortedUnique(members))...))
	if (len(list) > 0 || status.Has(health.LastCopiesMissing) || status.Has(health.RecordsLost)) && !isFullCapture(status) {
		list = append(list, actions.Action{Kind: actions.CheckFullCapture})
	}
	return list
}

// formerDisks returns the nodeset members that are absent, or whose ids other servers took, unless
// the plan has already asked whether their disks exist.
func (m *model) formerDisks() []cluster.NodeID {
	ids := filter(m.status.NodesWith(health.UnderReplicated), func(id cluster.NodeID) bool {
		return m.nodes().Class(id).IsAbsent() || m.hasTakenID(id)
	})
	return excluding(ids, m.disksInQuestion)
}

// soleHolders returns, with repeats, the absent nodes without which p may be unable to read a record.
// An active replica has all records of the sealed segments.
func soleHolders(e *sim.ClusterEvidence, p *durability.Partition) (ids []cluster.NodeID) {
	if len(e.Capture.Live.ProcessorsOf(p.ID)) > 0 && e.PartitionState(p.ID).IsStranded() {
		if absent := e.PartitionState(p.ID).Stranded[0].Absent; len(absentAmong(e, absent)) == len(absent) {
			ids = slices.Clone(absent)
		}
	}
	lostEnough := func(s snapshots.Segment) bool {
		return s.Placement != nil && s.Placement.MemberCounts.Lost >= s.Placement.Replication.Copies()
	}
	if p.Log == nil || !slices.ContainsFunc(p.Log.Segments, lostEnough) { // the usual case
		return ids
	}
	for i := range p.NeededSegments() {
		segment := &p.Log.Segments[i]
		if lostEnough(*segment) && (p.Log.IsOpen(i) || !hasActiveReplica(e, p)) &&
			durability.MayHaveNoCopy(segment, e.Durability.Members(segment)) {
			ids = append(ids, absentAmong(e, segment.Placement.Nodeset)...)
		}
	}
	return ids
}

// waitsForAbsentNodes reports whether p has replicas, none of which has caught up with a log whose
// records may be only on absent nodes.
func waitsForAbsentNodes(e *sim.ClusterEvidence, p *durability.Partition) bool {
	return len(e.Capture.Live.ProcessorsOf(p.ID)) > 0 && !hasActiveReplica(e, p) && len(soleHolders(e, p)) > 0
}

func hasActiveReplica(e *sim.ClusterEvidence, p *durability.Partition) bool {
	return slices.ContainsFunc(e.Capture.Live.ProcessorsOf(p.ID), func(r evidence.ProcessorStatus) bool { return p.IsActiveOn(r.Node.ID) })
}

func absentAmong(e *sim.ClusterEvidence, ids []cluster.NodeID) []cluster.NodeID {
	return filter(ids, func(id cluster.NodeID) bool { return e.EffectiveNodes.Class(id).IsAbsent() })
}

// takenIDsAreUnreferenced requires that no segment means an earlier log server with the id of one of
// Args.Nodes. The missing role is the only sign of that in the metadata.
var takenIDsAreUnreferenced = &precondition{
	holds: func(m *model, args message.Args) sim.Tristate {
		return yesIf(len(m.segmentsOn(filter(args.Nodes, m.hasTakenID))) == 0)
	},
	establish: func(m *model, args message.Args) actions.List {
		return retire.Segments(m.snapshot().Snapshot, m.segmentsOn(filter(args.Nodes, m.hasTakenID)))
	},
	obstacle: says("{nodes} must not get the log-server role until the logs are trimmed."),
}

func (m *model) hasTakenID(id cluster.NodeID) bool { return m.nodes().Member(id).WasNeverLogServer() }

// segmentsOn returns the segments with one of ids in their nodesets, of the logs that no step has trimmed.
func (m *model) segmentsOn(ids []cluster.NodeID) (segments noderefs.Segments) {
	index := noderefs.ForNodes(m.snapshot().Snapshot, ids...)
	for _, id := range ids {
		segments = append(segments, index.Lookup(id).Nodesets...)
	}
	return slices.DeleteFunc(segments, func(s noderefs.Segment) bool { return m.trimmed.includes(s.Log.ID) })
}
