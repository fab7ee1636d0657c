package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A StrandedReplica is behind its log, and cannot read its next record. Measured with Restate
// 1.7.12 and 1.8.1: it stays in catching_up and logs nothing, and neither waiting nor a restart
// helps.
type StrandedReplica struct {
	// Processor is the status that the replica reported.
	Processor *evidence.ProcessorStatus
	// Segment holds the next record.
	Segment *snapshots.Segment
	// Absent are the members of Segment that lack their copies or are down, in ascending order. It
	// is empty for a local segment.
	Absent []cluster.NodeID
}

// findStranded returns a StrandedReplica if the capture shows that the given replica is stuck at a
// segment from which it cannot read its next record. Otherwise it returns nil.
func (e *ClusterEvidence) findStranded(processor *evidence.ProcessorStatus) *StrandedReplica {
	if processor.ReplayStatus != cluster.ReplayCatchingUp || processor.BrokenReason != "" {
		return nil
	}
	partition := e.Durability.Partition(processor.Partition)
	next := max(processor.LastAppliedLSN, processor.SampledLSN) + 1
	segment := partition.SegmentWith(next)
	if segment == nil {
		return nil
	}
	absent, hasLostMember := e.absentMembers(segment)
	isIdle := e.isIdle(processor)
	// Once a member is lost, the others may never agree on the end of a segment, although one of
	// them has every record. A reader then stops where a member that missed the seal does.
	isAtStart := next == segment.BaseLSN
	missedSeal := e.hasMemberBehindSeal(segment, next)
	switch {
	case isIdle && e.Durability.IsReadable(segment, e.IsKnownToRun) != Yes,
		isIdle && e.IsHeadingForGap(processor),
		hasLostMember && isIdle && isAtStart,
		hasLostMember && isIdle && missedSeal,
		hasLostMember && isAtStart && missedSeal && processor.IdleDuration > 0:
		return &StrandedReplica{Processor: processor, Segment: segment, Absent: absent}
	}
	return nil
}

// AwaitsMissingRecords reports whether a replica that is catching up needs records from log servers
// that are down or have lost their copies. Either the replica is already stuck for that reason (see
// StrandedReplica and WaitsInTrimmedSegment), or records that it has yet to read exist on no other
// member. In both cases its server log shows no error, and a newer snapshot does not make it advance.
func (e *ClusterEvidence) AwaitsMissingRecords(processor *evidence.ProcessorStatus) bool {
	if stranded := e.PartitionState(processor.Partition).StrandedOn(processor.Node.ID); stranded != nil {
		return len(stranded.Absent) > 0
	}
	if e.WaitsInTrimmedSegment(processor) {
		return true
	}
	partition := e.Durability.Partition(processor.Partition)
	readsLog := isFollowerBehind(processor) && processor.BrokenReason == "" &&
		processor.LastAppliedLSN >= partition.TrimPoint()
	if !readsLog || partition.Missing == nil || processor.LastAppliedLSN >= partition.Missing.Last {
		return false
	}
	segment := partition.SegmentWith(partition.Missing.Last)
	if segment == nil {
		return false
	}
	absent, _ := e.absentMembers(segment)
	return len(absent) > 0
}

// WaitsInTrimmedSegment reports whether the next record of a follower is trimmed, but its segment has a
// lost member and is still in the log metadata. Measured with Restate 1.8.1: the follower does not
// notice the trim, and loads a snapshot only after another trim has removed the segment.
func (e *ClusterEvidence) WaitsInTrimmedSegment(processor *evidence.ProcessorStatus) bool {
	partition, next := e.Durability.Partition(processor.Partition), processor.LastAppliedLSN+1
	isBelowTrimPoint := partition.Log != nil && isFollowerBehind(processor) && next <= partition.TrimPoint()
	if !isBelowTrimPoint || processor.BrokenReason != "" || e.AwaitsNewChain(processor) || e.IsHeadingForGap(processor) {
		return false
	}
	for i := len(partition.Log.Segments) - 1; i >= 0; i-- {
		if segment := &partition.Log.Segments[i]; segment.BaseLSN <= next {
			_, hasLostMember := e.absentMembers(segment)
			return hasLostMember
		}
	}
	return false
}

// AwaitsNewChain reports whether a replica that is catching up is waiting for the nodes to load
// newer log metadata. Its next record is in a segment that has been removed from the stored log
// metadata, but that the nodes still have in their cached copy. Seconds later, the replica loads a
// snapshot instead of reading that segment.
func (e *ClusterEvidence) AwaitsNewChain(processor *evidence.ProcessorStatus) bool {
	log := e.Durability.Partition(processor.Partition).Log
	if log == nil || log.Head() == nil || !isFollowerBehind(processor) || processor.BrokenReason != "" {
		return false
	}
	next := processor.LastAppliedLSN + 1
	return log.Head().BaseLSN <= next && next < log.LatestStart().Head().BaseLSN && !e.IsHeadingForGap(processor)
}

// absentMembers returns the value of StrandedReplica.Absent for segment, and whether one of these
// members is permanently lost.
func (e *ClusterEvidence) absentMembers(segment *snapshots.Segment) (absent []cluster.NodeID, hasLostMember bool) {
	if segment.Placement == nil {
		return nil, false
	}
	for _, member := range e.Durability.Members(segment) {
		if !member.ServesAllCopies() || !e.IsKnownToRun(member.Node) {
			absent = append(absent, member.Node)
			hasLostMember = hasLostMember || member.IsLost()
		}
	}
	slices.Sort(absent)
	return absent, hasLostMember
}

// isIdle reports whether processor is known to have applied no record for a while.
func (e *ClusterEvidence) isIdle(processor *evidence.ProcessorStatus) bool {
	if processor.IdleDuration == 0 { // it has applied no record since its start
		late, known := IsReplicaStartOverdue(e.Capture, processor.Partition, processor.Node.ID)
		return late && known
	}
	return processor.IdleDuration >= recentApplyWindow
}

// hasMemberBehindSeal reports whether one member has sealed segment after the record lsn, while
// another has neither that record nor the seal.
func (e *ClusterEvidence) hasMemberBehindSeal(segment *snapshots.Segment, lsn cluster.LSN) bool {
	sealed, behind := false, false
	for _, row := range e.Capture.Live.LogletWorkers(segment) {
		hasRecord := row.LocalTail.LSN(segment.BaseLSN) > lsn
		switch {
		case row.Sealed && hasRecord:
			sealed = true
		case !row.Sealed && !hasRecord:
			behind = true
		}
	}
	return sealed && behind
}

// StrandedOn returns the stranded replica of the partition on node, or nil if there is none.
func (p *PartitionState) StrandedOn(node cluster.NodeID) *StrandedReplica {
	return lists.FindFirst(p.Stranded, func(r *StrandedReplica) bool { return r.Processor.Node.ID == node })
}

// IsStranded reports whether the partition's leader is stranded or, without a leader, every replica
// that reported its status.
func (p *PartitionState) IsStranded() bool {
	if len(p.Stranded) == 0 {
		return false
	}
	return len(p.Stranded) == len(p.reportingNodes) || p.StrandedOn(p.Leader) != nil
}

// releaseStranded updates p for a repair that brings back the given nodes. A stranded replica that
// was waiting only for these nodes is assumed to catch up. The function replaces slices of p
// instead of modifying their elements.
func (p *PartitionState) releaseStranded(restored []cluster.NodeID) {
	var stillStranded []*StrandedReplica
	for _, replica := range p.Stranded {
		if len(replica.Absent) == 0 || !lists.IsSubset(replica.Absent, restored) {
			stillStranded = append(stillStranded, replica)
			continue
		}
		isReleased := func(id cluster.NodeID) bool { return id == replica.Processor.Node.ID }
		p.StartingReplicas = slices.DeleteFunc(slices.Clone(p.StartingReplicas), isReleased)
		p.OverdueReplicas = slices.DeleteFunc(slices.Clone(p.OverdueReplicas), isReleased)
		p.CannotStart = false
		p.Stalled = p.Stalled && !isReleased(p.Leader)
	}
	p.Stranded = stillStranded
}
