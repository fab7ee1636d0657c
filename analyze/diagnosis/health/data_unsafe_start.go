package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file decides the condition StartUnsafe. The start of a node loses acknowledged writes in two
// ways (measured with Restate 1.7.12 and 1.8.1):
//
//   - It leads to the seal of an open segment, and no proof shows that the seal finds the true end.
//     See Status.ExposedLogs.
//   - An absent id returns at generation 1. Once it reaches the generation that an open segment
//     names as its sequencer, it begins that segment anew.
//
// docs/contributing/absent-nodes.md has the measurements.

// addUnsafeStart adds SequencerNeeded and StartUnsafe, each at most once. If both causes of the latter
// apply, it names the missing members, because their disks decide which recovery is possible.
func (a *assessor) addUnsafeStart() {
	// A seal of these logs by their members alone may miss acknowledged records. A running sequencer
	// still knows the true tail.
	var withSequencer, withoutSequencer []cluster.LogID
	for _, log := range a.status.ExposedLogs() {
		if a.isSequencerWriting(log) {
			withSequencer = append(withSequencer, log)
		} else {
			withoutSequencer = append(withoutSequencer, log)
		}
	}
	a.status.addIfAny(a.status.dependenceOnSequencers(withSequencer))

	unsafeStart := a.findUnsafeSeals(withoutSequencer)
	if len(unsafeStart.Logs) == 0 {
		unsafeStart = a.findReusableGenerations()
	}
	a.status.addIfAny(unsafeStart)
}

// findUnsafeSeals returns StartUnsafe for the logs whose seal may lose writes, with the members that
// they miss. withUnknownTail has, in ascending order, the logs whose tail no running node may know.
func (a *assessor) findUnsafeSeals(withUnknownTail []cluster.LogID) Condition {
	var logs []cluster.LogID
	missing := nodeSet{}
	isExcluded := cluster.OncePerNode(a.status.isExcluded)
	for log, open := range a.status.openSegments {
		excluded := a.withAbsentSequencer(lists.Filter(open.Placement.Nodeset, isExcluded), open)
		if lists.HasSorted(withUnknownTail, log) || len(excluded) > 0 && a.needsExcludedNode(log, open) {
			logs = append(logs, log)
			for _, id := range slices.Concat(excluded, a.status.membersBreakingOverlap(open)) {
				missing[id] = true
			}
		}
	}
	return Condition{Kind: StartUnsafe, Cause: causeMemberMissing, Nodes: sortedIDs(missing), Logs: logs}
}

// findReusableGenerations returns StartUnsafe for the logs whose sequencer has a generation that its
// node can reach a second time, with those nodes.
func (a *assessor) findReusableGenerations() Condition {
	var logs []cluster.LogID
	sequencers := nodeSet{}
	for log, open := range a.status.openSegments {
		if a.isBelowGeneration(open.Sequencer) {
			logs = append(logs, log)
			sequencers[open.Sequencer.ID] = true
		}
	}
	return Condition{Kind: StartUnsafe, Cause: causeGenerationSetBack, Nodes: sortedIDs(sequencers), Logs: logs}
}

// openSegments iterates over the logs that end in a replicated segment, with that segment.
func (st *Status) openSegments(yield func(cluster.LogID, *snapshots.Segment) bool) {
	for log := range st.evidence.Capture.EffectiveMetadata().Logs.All() {
		if open := st.LatestSegment(log.ID); open.Placement != nil && !yield(log.ID, open) {
			return
		}
	}
}

// withAbsentSequencer appends the sequencer of an open segment to excluded if that node is absent
// and has records of any segment, because an operator may bring it back.
func (a *assessor) withAbsentSequencer(excluded []cluster.NodeID, open *snapshots.Segment) []cluster.NodeID {
	if id := open.Sequencer.ID; a.status.IsAbsent(id) && a.copies.lost.nodes[id] {
		excluded = append(excluded, id)
	}
	return excluded
}

// ExcludedMembers returns, in ascending order, the absent and disabled nodes that leave segments
// under-replicated, and the other members whose records a seal of the CoveredLogs may miss.
func (st *Status) ExcludedMembers() []cluster.NodeID {
	ids := lists.Filter(st.NodesWith(UnderReplicated), st.isExcluded)
	for _, log := range st.CoveredLogs() {
		ids = append(ids, st.membersBreakingOverlap(st.LatestSegment(log))...)
	}
	return lists.SortedUnion(ids)
}

// OpenOnExcludedNodes returns the logs whose open segments have an absent or disabled member, and
// those members. Both lists are in ascending order. The cluster must have been assessed.
func (st *Status) OpenOnExcludedNodes() (logs []cluster.LogID, members []cluster.NodeID) {
	for log, open := range st.openSegments {
		if excluded := lists.Filter(open.Placement.Nodeset, st.isExcluded); len(excluded) > 0 {
			logs = append(logs, log)
			members = append(members, excluded...)
		}
	}
	return logs, lists.SortedUnion(members)
}

// LogsThatMayHideUnsafeStart returns, in ascending order, the logs for which a node that is down
// could make a start unsafe: the open segment is exposed, has an absent or disabled member, or has a
// sequencer whose generation can come again. A sealed segment does not count, because its chain
// records where it ends. The result is empty if the input has live state.
func (st *Status) LogsThatMayHideUnsafeStart() (logs []cluster.LogID) {
	if st.Basis != MetadataOnly || !st.IsAssessed() {
		return nil
	}
	isExcluded := cluster.OncePerNode(st.isExcluded)
	for log, open := range st.openSegments {
		node := st.evidence.EffectiveNodes.Get(open.Sequencer.ID)
		mayRepeat := node == nil || node.Removed || node.Generation.Generation < open.Sequencer.Generation
		if mayRepeat || slices.ContainsFunc(open.Placement.Nodeset, isExcluded) {
			logs = append(logs, log)
		}
	}
	return lists.SortedUnion(logs, st.CoveredLogs())
}

// isExcluded reports whether a node is absent, or is registered with the storage state disabled.
func (st *Status) isExcluded(id cluster.NodeID) bool {
	member := st.evidence.EffectiveNodes.Member(id)
	return member.Class.IsAbsent() || member.State.HoldsNoData()
}

// membersBreakingOverlap returns the members whose records a seal of an open segment may miss.
func (st *Status) membersBreakingOverlap(open *snapshots.Segment) []cluster.NodeID {
	return cluster.IDs(lists.Filter(st.evidence.Durability.Members(open), func(member cluster.Member) bool {
		return member.BreaksOverlap(open.Placement.Replication)
	}))
}

// needsExcludedNode reports whether an absent or disabled node may have to return while open, the
// last segment of log, is still open: for the only copy of a record, or to make a seal possible.
// The first node to return may then seal the segment alone, or repeat a generation. The segment
// must have such a node as a member or as its sequencer.
func (a *assessor) needsExcludedNode(log cluster.LogID, open *snapshots.Segment) bool {
	status := a.status
	switch {
	case !sim.HasKnownQuorums(open.Placement):
		return false
	case durability.MayHaveNoCopy(open, status.evidence.Durability.Members(open)):
		return true
	case a.isSequencerWriting(log):
		return false
	}
	mayNotRespond := a.hasOnlyDataDirs() || slices.ContainsFunc(open.Placement.Nodeset, status.IsImpaired) ||
		a.mayLackLogServer(open)
	canSeal := func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(log).Reconfigure }
	return mayNotRespond || status.Scenarios.Worst(canSeal) != sim.Yes
}

// isBelowGeneration reports whether live state or data directories show a registered node below
// the generation of sequencer. Exported documents cannot show that: a node that restarted between
// two exports looks the same.
func (a *assessor) isBelowGeneration(sequencer cluster.GenerationalNodeID) bool {
	node := a.evidence.EffectiveNodes.Get(sequencer.ID)
	showsOneMoment := a.evidence.HasLivenessData || a.hasOnlyDataDirs()
	if !showsOneMoment || node == nil || node.Removed {
		return false
	}
	hasReachedIt := func(seen evidence.Observation) bool {
		isCurrent := seen.AtCaptureEnd || seen.State.IsRunning()
		return isCurrent && seen.Target.Generation >= sequencer.Generation
	}
	registered := node.Generation.Generation // 0 if it is unreadable
	return registered > 0 && registered < sequencer.Generation &&
		!slices.ContainsFunc(a.capture.Observations.ForTarget(node.ID), hasReachedIt)
}

// LatestSegment returns the last segment of a log, and never nil. If the log moved on during the
// capture, either the stored metadata or the nodes' cached copy can have it.
func (st *Status) LatestSegment(id cluster.LogID) *snapshots.Segment {
	inUse := st.evidence.TailSegment(id)
	stored := st.evidence.Capture.Logs.Get(id)
	if stored != nil && stored.Tail() != nil && stored.Tail().Index > inUse.Index {
		return stored.Tail()
	}
	return inUse
}

// IsAbsent reports whether a node is removed or unknown in the effective nodes configuration.
// The cluster must have been assessed.
func (st *Status) IsAbsent(id cluster.NodeID) bool {
	return st.evidence.EffectiveNodes.Class(id).IsAbsent()
}

// The rest of this file applies cluster.MaySealShort to the open segments of a capture. A log for
// which it is true, or that has a member which may start empty, is called exposed: only the
// sequencer of its open segment is certain to know the tail.

// ExposedLogs returns, in ascending order, the logs whose open segments can be sealed before an
// acknowledged record, unless their sequencers supply the tail. The nodes in removed count as
// removed from the nodes configuration. It returns nil if the cluster was not assessed, and omits
// the logs whose nodesets are unknown: see ShowsAllNodesets.
func (st *Status) ExposedLogs(removed ...cluster.NodeID) (ids []cluster.LogID) {
	if !st.IsAssessed() {
		return nil
	}
	var members []cluster.Member
	isExposed := func(open *snapshots.Segment) bool {
		members = st.membersAtSeal(open, removed, members)
		return exposesSeal(members, open.Placement.Replication)
	}
	if len(removed) == 0 { // otherwise the result depends on the ids of the members
		isExposed = durability.OncePerComposition(st.evidence.Durability, isExposed)
	}
	for log, open := range st.openSegments {
		if sim.HasKnownQuorums(open.Placement) && isExposed(open) { // other conditions report damaged input
			ids = append(ids, log)
		}
	}
	return ids
}

// exposesSeal reports whether an open segment with the given members is exposed. ExposedLogs relies
// on a result that depends on neither the ids nor the order of members.
func exposesSeal(members []cluster.Member, replication cluster.Replication) bool {
	// No proof covers an empty start: a replica or a snapshot can have records that no member has.
	return slices.ContainsFunc(members, cluster.Member.MayStartEmpty) || cluster.MaySealShort(members, replication)
}

// membersAtSeal returns the members of an open segment as a seal may find them, once the nodes in
// removed have been removed. It overwrites buffer, which may be nil. ExposedLogs requires that it
// uses the id of a member only to find it in removed.
func (st *Status) membersAtSeal(
	open *snapshots.Segment, removed []cluster.NodeID, buffer []cluster.Member,
) []cluster.Member {
	members := st.evidence.Durability.MembersInto(buffer, open)
	for i := range members {
		switch member := &members[i]; {
		case slices.Contains(removed, member.Node):
			*member = cluster.Member{Node: member.Node, Class: cluster.Removed}
		case member.State.HasLostData(): // the operator may still reattach its disk
			member.State, member.Defect = cluster.StorageReadWrite, 0
		}
	}
	return members
}

// ShowsAllNodesets answers whether a node that no known nodeset names is in none: all nodes and the
// nodesets of all segments were read, from the stored metadata or from the nodes' cached copy.
func (st *Status) ShowsAllNodesets() bool { return st.dataEvidence.allSegmentsRead }

// CoveredLogs returns, in ascending order, the exposed logs of the captured cluster whose
// sequencers are running. Each sequencer must keep running until its log has a new segment. Without
// live state, it is only assumed that no node has stopped since the export. The caller must not
// modify the result.
func (st *Status) CoveredLogs() []cluster.LogID { return st.Find(SequencerNeeded).Logs }

// dependenceOnSequencers returns the condition SequencerNeeded for logs, which must be some of
// CoveredLogs.
func (st *Status) dependenceOnSequencers(logs []cluster.LogID) Condition {
	return Condition{Kind: SequencerNeeded, Nodes: st.SequencersOf(logs), Logs: logs}
}

// SequencersOf returns, in ascending order, the nodes that sequence the open segments of logs.
func (st *Status) SequencersOf(logs []cluster.LogID) []cluster.NodeID {
	sequencerOf := func(id cluster.LogID) cluster.NodeID { return st.LatestSegment(id).Sequencer.ID }
	return lists.SortedUnion(lists.Map(logs, sequencerOf))
}

// isSequencerWriting reports whether the process that sequences the open segment of log is certain
// to take writes. Restate gets the tail from any sequencer that responds in time, and the writes
// are the evidence that this one does.
func (a *assessor) isSequencerWriting(log cluster.LogID) bool {
	status := a.status
	sequencer := status.LatestSegment(log).Sequencer
	node := status.evidence.EffectiveNodes.Get(sequencer.ID)
	if node == nil || node.Removed || a.hasOnlyDataDirs() || a.mayLackLogServer(status.LatestSegment(log)) {
		return false
	}
	registered := node.Generation.Generation // 0 if it is unreadable
	isSameProcess := registered > 0 && registered <= sequencer.Generation
	// Without live state, the operator confirms only that the nodes in service are up.
	isConfirmed := a.evidence.HasLivenessData || !node.StorageState.IsOutOfService()
	isDependable := isSameProcess && isConfirmed && status.IsUp(node.ID) && !status.IsImpaired(node.ID)
	isWritable := func(s *sim.Scenario) sim.Tristate { return s.LogWritable(log) }
	return isDependable && status.Scenarios.Worst(isWritable) == sim.Yes
}

// mayLackLogServer reports whether the scenarios count on a member of open whose log-server role is
// in doubt.
func (a *assessor) mayLackLogServer(open *snapshots.Segment) bool {
	return open.Placement != nil && slices.ContainsFunc(open.Placement.Nodeset, func(id cluster.NodeID) bool {
		node := a.evidence.EffectiveNodes.Get(id)
		return node.HasDoubtfulRole(cluster.RoleLogServer) && !node.StorageState.HoldsNoData()
	})
}
