package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// data judges what is stored. That is up to the documents of the store, unless nobody can read them.
func (j *assessor) data() {
	l, c := &j.losses, j.now
	c.Data, l.nodes = Safe, make(nodeSet)
	l.emptied, l.away = j.snapshot.WipedLogServers()
	if len(l.away)+len(j.absent()) > 0 || !j.snapshot.Captured(documents.NodesConfig) || !j.snapshot.Captured(documents.BifrostConfig) {
		c.worsen(UndecidedData)
	}
	unreadable := func(log *snapshots.Log) bool {
		return slices.ContainsFunc(log.Segments, func(s snapshots.Segment) bool { return s.Undecodable() })
	}
	for log := range j.snapshot.Logs.All() {
		if used := j.snapshot.EffectiveMetadata().Logs.Get(log.ID); used != nil && unreadable(log) {
			log = used
		}
		if unreadable(log) {
			c.worsen(UndecidedData)
		}
		j.copies(log)
	}
	for _, partition := range j.evidence.EffectivePartitions {
		switch j.evidence.SnapshotCoversTrimPoint(&partition) {
		case sim.No:
			c.SnapshotCoverage.Missing = append(c.SnapshotCoverage.Missing, partition.ID)
			c.worsen(AtRisk)
		case sim.Unknown:
			c.SnapshotCoverage.Unknown = append(c.SnapshotCoverage.Unknown, partition.ID)
			c.worsen(UndecidedData)
		}
		if slices.ContainsFunc(j.snapshot.Live.ProcessorsOf(partition.ID), func(p snapshots.ProcessorStatus) bool { return p.Broken == "ahead_of_log" }) {
			c.worsen(AtRisk) // it has records that its log has lost
		}
	}
	slices.Sort(l.open)
	slices.Sort(c.endless)
}

func (c *Status) worsen(to Data) {
	c.Data = dataOrder[max(slices.Index(dataOrder, c.Data), slices.Index(dataOrder, to))]
}

// copies judges the copies of the records that a log still has.
func (j *assessor) copies(log *snapshots.Log) {
	l, c := &j.losses, j.now
	trimmed, endless := j.evidence.TrimPoint(log.ID), false
	for i, segment := range log.Segments {
		end := cluster.MaxLSN
		if i+1 < len(log.Segments) {
			end = log.Segments[i+1].BaseLSN
		}
		if segment.Placement == nil {
			continue
		}
		if !endless && !log.Open(i) && len(c.Unresponsive) > 0 && j.worlds[0].CanSeal(segment.Placement) == sim.No {
			c.endless, endless = append(c.endless, log.ID), true
		}
		if end <= segment.BaseLSN || end-1 <= trimmed {
			continue
		}
		gone, count := 0, segment.Placement.Count
		strange := count.Unknown > 0
		if count.Lost > count.Unknown || len(l.emptied) > 0 {
			for _, id := range segment.Placement.Nodeset {
				if !j.hasCopies(id) || slices.Contains(l.emptied[id], segment.Loglet) {
					l.nodes[id] = true
					gone++
				}
			}
		}
		l.strange = l.strange || strange
		if log.Open(i) && (gone > 0 || strange) {
			l.open = append(l.open, log.ID)
		}
		if gone == 0 {
			continue
		}
		if checker := j.evidence.Checker(segment.Placement); checker != nil && !c.blocked {
			c.blocked = !checker.WriteQuorum(func(m cluster.Member) bool { return j.hasCopies(m.Node) }) // a node that is down can return
		}
		c.worsen(AtRisk)
		if gone == len(segment.Placement.Nodeset) && j.unapplied(log.ID, segment.BaseLSN) {
			c.worsen(Lost)
		}
	}
}

// hasCopies is false for a node whose copies are gone, or count for nobody. A node that never existed lost none.
func (j *assessor) hasCopies(id cluster.NodeID) bool {
	member := j.snapshot.Nodes.Member(id)
	return member.Class == cluster.Unknown || !member.Lost()
}

// unapplied reports whether nodes run the partition of a log, and none of them has applied a record from an LSN on.
func (j *assessor) unapplied(log cluster.LogID, from cluster.LSN) bool {
	said := j.snapshot.Live.ProcessorsOf(j.evidence.PartitionOfLog(log))
	return len(said) > 0 && !slices.ContainsFunc(said, func(p snapshots.ProcessorStatus) bool { return p.LastAppliedLSN >= from })
}
