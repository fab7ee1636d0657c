package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A StrandedReplica is behind its log, and cannot read its next record. Measured with Restate 1.7.12
// and 1.8.1: it stays in catching_up and logs nothing, and neither waiting nor a restart helps.
type StrandedReplica struct {
	// Processor is the status that the replica reported.
	Processor *evidence.ProcessorStatus
	// Segment holds the next record.
	Segment *snapshots.Segment
	// Absent are the members of Segment that lack their copies or are down, in ascending order. It
	// is empty for a local segment.
	Absent []cluster.NodeID
}

// findStranded returns what stops the processor p, or nil if the capture does not show that a
// segment does.
func (e *ClusterEvidence) findStranded(p *evidence.ProcessorStatus) *StrandedReplica {
	if p.ReplayStatus != cluster.ReplayCatchingUp || p.BrokenReason != "" {
		return nil
	}
	partition, next := e.Durability.Partition(p.Partition), max(p.LastAppliedLSN, p.SampledLSN)+1
	segment := partition.SegmentWith(next)
	if segment == nil {
		return nil
	}
	stranded, hasLostMember := &StrandedReplica{Processor: p, Segment: segment}, false
	isUp := func(id cluster.NodeID) bool { return e.Node(id) != nil && e.Node(id).Running == Yes }
	if segment.Placement != nil {
		for _, member := range e.Durability.Members(segment) {
			if holding, _ := member.Holding(); holding != cluster.HoldsCopies || !isUp(member.Node) {
				stranded.Absent, hasLostMember = append(stranded.Absent, member.Node), hasLostMember || member.IsLost()
			}
		}
		slices.Sort(stranded.Absent)
	}
	isIdle := p.IdleDuration >= recentApplyWindow
	if p.IdleDuration == 0 { // it has applied no record since its start
		late, known := IsReplicaStartOverdue(e.Capture, p.Partition, p.Node.ID)
		isIdle = late && known
	}
	// Once a member is lost, the others may never agree on the end of a segment, although one of
	// them has every record. A reader then stops where a member that missed the seal does.
	isAtStart, missedSeal := next == segment.BaseLSN, e.hasMemberBehindSeal(segment, next)
	switch {
	case isIdle && (e.Durability.IsReadable(segment, isUp) != Yes || e.IsHeadingForGap(p)),
		hasLostMember && isIdle && (isAtStart || missedSeal),
		hasLostMember && isAtStart && missedSeal && p.IdleDuration > 0:
		return stranded
	}
	return nil
}

// hasMemberBehindSeal reports whether one member has sealed segment after the record lsn, while
// another has neither that record nor the seal.
func (e *ClusterEvidence) hasMemberBehindSeal(segment *snapshots.Segment, lsn cluster.LSN) bool {
	sealed, behind := false, false
	for _, row := range e.Capture.Live.LogletWorkers(segment) {
		hasRecord := row.LocalTail.LSN(segment.BaseLSN) > lsn
		sealed, behind = sealed || row.Sealed && hasRecord, behind || !row.Sealed && !hasRecord
	}
	return sealed && behind
}

// StrandedOn returns the stranded replica of the partition on node, or nil if there is none.
func (p *PartitionState) StrandedOn(node cluster.NodeID) *StrandedReplica {
	if i := slices.IndexFunc(p.Stranded, func(r *StrandedReplica) bool { return r.Processor.Node.ID == node }); i >= 0 {
		return p.Stranded[i]
	}
	return nil
}

// IsStranded reports whether the partition's leader is stranded or, without a leader, every replica
// that reported its status.
func (p *PartitionState) IsStranded() bool {
	return len(p.Stranded) > 0 && (len(p.Stranded) == len(p.reportingNodes) || p.StrandedOn(p.Leader) != nil)
}

// releaseStranded assumes that the replicas catch up that were waiting only for the restored nodes.
// It does not modify the slices of p.
func (p *PartitionState) releaseStranded(restored []cluster.NodeID) {
	staysAbsent := func(id cluster.NodeID) bool { return !slices.Contains(restored, id) }
	p.Stranded = slices.DeleteFunc(slices.Clone(p.Stranded), func(r *StrandedReplica) bool {
		if len(r.Absent) == 0 || slices.ContainsFunc(r.Absent, staysAbsent) {
			return false
		}
		isReleased := func(id cluster.NodeID) bool { return id == r.Processor.Node.ID }
		p.StartingReplicas = slices.DeleteFunc(slices.Clone(p.StartingReplicas), isReleased)
		p.OverdueReplicas = slices.DeleteFunc(slices.Clone(p.OverdueReplicas), isReleased)
		p.CannotStart, p.Stalled = false, p.Stalled && !isReleased(p.Leader)
		return true
	})
}
