package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// assessData determines Status.Data, the snapshot coverage and the lost copies of records. It uses
// the stored log metadata, and falls back to the nodes' cached copy for a log that cannot be
// decoded.
func (a *assessor) assessData() {
	loss, st := &a.status.details.DataLoss, a.status
	st.Data = Safe
	wiped, possiblyWiped := a.snapshot.WipedLogServers()
	loss.PossiblyWiped = possiblyWiped
	lostNodes := make(nodeSet)
	if len(loss.PossiblyWiped)+len(a.missingDataDirs()) > 0 || !a.snapshot.IsFullyCaptured(documents.NodesConfig) ||
		!a.snapshot.IsFullyCaptured(documents.BifrostConfig) {
		st.worsenData(UndecidedData)
	}
	unreadable := func(log *snapshots.Log) bool {
		return slices.ContainsFunc(log.Segments, func(s snapshots.Segment) bool { return s.IsUndecodable() })
	}
	for log := range a.snapshot.Logs.All() {
		if used := a.snapshot.EffectiveMetadata().Logs.Get(log.ID); used != nil && unreadable(log) {
			log = used
		}
		if unreadable(log) {
			st.worsenData(UndecidedData)
		}
		a.assessLogCopies(log, wiped, lostNodes)
	}
	for _, partition := range a.evidence.EffectivePartitions {
		switch a.evidence.SnapshotCoversTrimPoint(&partition) {
		case sim.No:
			st.SnapshotCoverage.Missing = append(st.SnapshotCoverage.Missing, partition.ID)
			st.worsenData(AtRisk)
		case sim.Unknown:
			st.SnapshotCoverage.Unknown = append(st.SnapshotCoverage.Unknown, partition.ID)
			st.worsenData(UndecidedData)
		}
		if slices.ContainsFunc(a.snapshot.Live.ProcessorsOf(partition.ID), func(p snapshots.ProcessorStatus) bool {
			return p.BrokenReason == "ahead_of_log"
		}) {
			st.worsenData(AtRisk) // the processor applied records that the log has lost
		}
	}
	loss.Nodes = sortedIDs(lostNodes)
	slices.Sort(loss.OpenLogs)
	slices.Sort(st.untrimmable)
}

// worsenData sets Data to the given value, unless it is already worse.
func (st *Status) worsenData(to Data) {
	st.Data = dataBySeverity[max(slices.Index(dataBySeverity, st.Data), slices.Index(dataBySeverity, to))]
}

// assessLogCopies checks the untrimmed segments of a log for missing copies, and adds the nodes
// that lost copies to lostNodes. wiped maps log servers to the loglets that they lost without
// entering the storage state data-loss.
func (a *assessor) assessLogCopies(log *snapshots.Log, wiped map[cluster.NodeID][]cluster.LogletID, lostNodes nodeSet) {
	loss, st := &a.status.details.DataLoss, a.status
	trimmed, untrimmable := a.evidence.TrimPoint(log.ID), false
	for i, segment := range log.Segments {
		end := cluster.MaxLSN
		if i+1 < len(log.Segments) {
			end = log.Segments[i+1].BaseLSN
		}
		if segment.Placement == nil {
			continue
		}
		if !untrimmable && !log.IsOpen(i) && len(st.Unresponsive) > 0 &&
			a.status.details.Scenarios[0].CanSeal(segment.Placement) == sim.No {
			st.untrimmable, untrimmable = append(st.untrimmable, log.ID), true
		}
		if end <= segment.BaseLSN || end-1 <= trimmed {
			continue
		}
		lostCount, count := 0, segment.Placement.MemberCounts
		hasUnknownMembers := count.Unknown > 0
		if count.Lost > count.Unknown || len(wiped) > 0 {
			for _, id := range segment.Placement.Nodeset {
				if !a.hasCopies(id) || slices.Contains(wiped[id], segment.Loglet) {
					lostNodes[id] = true
					lostCount++
				}
			}
		}
		loss.HasUnknownMembers = loss.HasUnknownMembers || hasUnknownMembers
		if log.IsOpen(i) && (lostCount > 0 || hasUnknownMembers) {
			loss.OpenLogs = append(loss.OpenLogs, log.ID)
		}
		if lostCount == 0 {
			continue
		}
		if checker := a.evidence.QuorumChecker(segment.Placement); checker != nil && !st.dependsOnLostNodes {
			// a node that is only down can return
			st.dependsOnLostNodes = !checker.WriteQuorum(func(m cluster.Member) bool { return a.hasCopies(m.Node) })
		}
		st.worsenData(AtRisk)
		if lostCount == len(segment.Placement.Nodeset) && a.hasUnappliedRecords(log.ID, segment.BaseLSN) {
			st.worsenData(Lost)
		}
	}
}

// hasCopies reports false for a node whose copies of records are lost or no longer readable. It
// reports true for a node that never existed, which lost nothing.
func (a *assessor) hasCopies(id cluster.NodeID) bool {
	member := a.snapshot.Nodes.Member(id)
	return member.Class == cluster.Unknown || !member.IsLost()
}

// hasUnappliedRecords reports whether the log's partition has processors, and none of them has
// applied a record at or after the LSN from.
func (a *assessor) hasUnappliedRecords(log cluster.LogID, from cluster.LSN) bool {
	processors := a.snapshot.Live.ProcessorsOf(a.evidence.PartitionOfLog(log))
	return len(processors) > 0 && !slices.ContainsFunc(processors, func(p snapshots.ProcessorStatus) bool {
		return p.LastAppliedLSN >= from
	})
}
