package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// assessData judges what is stored. That is up to the documents of the store, unless nobody can read them.
func (j *assessor) assessData() {
	l, c := &j.status.details.DataLoss, j.status
	c.Data = Safe
	wiped, possiblyWiped := j.snapshot.WipedLogServers()
	l.PossiblyWiped = possiblyWiped
	lostNodes := make(nodeSet)
	if len(l.PossiblyWiped)+len(j.missingDataDirs()) > 0 || !j.snapshot.Captured(documents.NodesConfig) || !j.snapshot.Captured(documents.BifrostConfig) {
		c.worsenData(UndecidedData)
	}
	unreadable := func(log *snapshots.Log) bool {
		return slices.ContainsFunc(log.Segments, func(s snapshots.Segment) bool { return s.Undecodable() })
	}
	for log := range j.snapshot.Logs.All() {
		if used := j.snapshot.EffectiveMetadata().Logs.Get(log.ID); used != nil && unreadable(log) {
			log = used
		}
		if unreadable(log) {
			c.worsenData(UndecidedData)
		}
		j.assessLogCopies(log, wiped, lostNodes)
	}
	for _, partition := range j.evidence.EffectivePartitions {
		switch j.evidence.SnapshotCoversTrimPoint(&partition) {
		case sim.No:
			c.SnapshotCoverage.Missing = append(c.SnapshotCoverage.Missing, partition.ID)
			c.worsenData(AtRisk)
		case sim.Unknown:
			c.SnapshotCoverage.Unknown = append(c.SnapshotCoverage.Unknown, partition.ID)
			c.worsenData(UndecidedData)
		}
		if slices.ContainsFunc(j.snapshot.Live.ProcessorsOf(partition.ID), func(p snapshots.ProcessorStatus) bool { return p.Broken == "ahead_of_log" }) {
			c.worsenData(AtRisk) // it has records that its log has lost
		}
	}
	l.Nodes = sortedIDs(lostNodes)
	slices.Sort(l.OpenLogs)
	slices.Sort(c.untrimmable)
}

func (c *Status) worsenData(to Data) {
	c.Data = dataBySeverity[max(slices.Index(dataBySeverity, c.Data), slices.Index(dataBySeverity, to))]
}

// assessLogCopies judges the copies of the records that a log still has.
func (j *assessor) assessLogCopies(log *snapshots.Log, wiped map[cluster.NodeID][]cluster.LogletID, lostNodes nodeSet) {
	l, c := &j.status.details.DataLoss, j.status
	trimmed, endless := j.evidence.TrimPoint(log.ID), false
	for i, segment := range log.Segments {
		end := cluster.MaxLSN
		if i+1 < len(log.Segments) {
			end = log.Segments[i+1].BaseLSN
		}
		if segment.Placement == nil {
			continue
		}
		if !endless && !log.Open(i) && len(c.Unresponsive) > 0 && j.status.details.Scenarios[0].CanSeal(segment.Placement) == sim.No {
			c.untrimmable, endless = append(c.untrimmable, log.ID), true
		}
		if end <= segment.BaseLSN || end-1 <= trimmed {
			continue
		}
		gone, count := 0, segment.Placement.Count
		strange := count.Unknown > 0
		if count.Lost > count.Unknown || len(wiped) > 0 {
			for _, id := range segment.Placement.Nodeset {
				if !j.hasCopies(id) || slices.Contains(wiped[id], segment.Loglet) {
					lostNodes[id] = true
					gone++
				}
			}
		}
		l.HasUnknownMembers = l.HasUnknownMembers || strange
		if log.Open(i) && (gone > 0 || strange) {
			l.OpenLogs = append(l.OpenLogs, log.ID)
		}
		if gone == 0 {
			continue
		}
		if checker := j.evidence.Checker(segment.Placement); checker != nil && !c.dependsOnLostNodes {
			c.dependsOnLostNodes = !checker.WriteQuorum(func(m cluster.Member) bool { return j.hasCopies(m.Node) }) // a node that is down can return
		}
		c.worsenData(AtRisk)
		if gone == len(segment.Placement.Nodeset) && j.hasUnappliedRecords(log.ID, segment.BaseLSN) {
			c.worsenData(Lost)
		}
	}
}

// hasCopies is false for a node whose copies are gone, or count for nobody. A node that never existed lost none.
func (j *assessor) hasCopies(id cluster.NodeID) bool {
	member := j.snapshot.Nodes.Member(id)
	return member.Class == cluster.Unknown || !member.Lost()
}

// hasUnappliedRecords reports whether nodes run the partition of a log, and none of them has applied a record from an LSN on.
func (j *assessor) hasUnappliedRecords(log cluster.LogID, from cluster.LSN) bool {
	said := j.snapshot.Live.ProcessorsOf(j.evidence.PartitionOfLog(log))
	return len(said) > 0 && !slices.ContainsFunc(said, func(p snapshots.ProcessorStatus) bool { return p.LastAppliedLSN >= from })
}
