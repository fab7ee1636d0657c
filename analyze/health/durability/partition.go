package durability

import (
	"cmp"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// Sources describes the places from which the records of one partition can be read, as far as the
// capture shows them: its log, its replicas and its newest snapshot.
type Sources struct {
	ID cluster.PartitionID
	// Log is the partition's log, or nil if it was not captured.
	Log *snapshots.Log
	// SnapshotLSN is a lower bound for the LSN of the newest snapshot, or 0 if none is known.
	SnapshotLSN cluster.LSN
	// Tail is the highest LSN that a log server or a replica reported, or that the chain implies.
	Tail cluster.LSN
	// SnapshotAheadOfLog is true if the newest snapshot has records that the log lacks, because the
	// cluster was restored from an older backup. Until Tail has passed the snapshot, Restate discards
	// new snapshots. From then on, a new replica imports it and silently mixes both histories.
	SnapshotAheadOfLog bool
	// IsSnapshotInDoubt is true if SnapshotAheadOfLog depends on a time that the capture lacks.
	IsSnapshotInDoubt bool
	// AheadOfLog are the nodes whose replicas are parked because they applied records beyond the
	// tail that they found, in ascending order. The log may have lost these records.
	AheadOfLog []cluster.NodeID

	model      *Model
	processors []evidence.ProcessorStatus
	// opening marks the nodes whose replicas are still starting for a legitimate reason, and so cannot
	// be expected to report the contents of their stores yet. Either they have had too little time, or
	// they wait for a seal of the log. awaitsSeal is true if one of them may be waiting for a seal.
	opening    map[cluster.NodeID]bool
	awaitsSeal bool
}

// A Partition describes where the records of one partition exist, and which are missing.
type Partition struct {
	Sources

	// Trimmed is the trimmed start of the log, or nil if the log is not known to be trimmed.
	Trimmed *Hole
	// Missing spans the records above the trim point that no member of their nodeset has, from the
	// first to the last. It is nil if the capture proves no such loss.
	Missing *Hole
	// OpenSegmentLost is true if all members of the open segment lost their copies. The segment may
	// have had records beyond Tail, or none at all.
	OpenSegmentLost bool
	// TrimmedByDesign is true if the mode is ReplicaSetOnly, the trimmed records are the only hole,
	// and no present or pending replica lacks them on disk. The partition then survives crashes
	// without a snapshot, but a new replica still needs one. A defective snapshot is never by
	// design, because the operator relies on a backup that does not exist.
	TrimmedByDesign bool
	// LeftLocalLog is whether the partition has moved to another node while its open segment is
	// local or in memory. It then runs on an empty log of that node, without its earlier state.
	LeftLocalLog Tristate

	// lastLocalLSN is the last untrimmed LSN in a sealed segment of the local provider, or 0.
	lastLocalLSN cluster.LSN
}

// A Hole is a range of records that are on no log server, with the other places that may have them.
// Its lists are in ascending order.
type Hole struct {
	// Range excludes the records that the newest snapshot is known to cover, unless it covers all.
	Range
	// Covered is whether every worker that can be given a new replica can read a usable snapshot
	// that includes the hole.
	Covered Tristate
	// Holders are the nodes whose replicas have applied the records.
	Holders []cluster.NodeID
	// Unflushed are the holders that have not flushed the records, and lose them in a crash.
	Unflushed []cluster.NodeID
	// PossibleHolders are up to maxPossibleHolders workers whose stores the capture does not show,
	// such as former replicas. It is nil if Covered is Yes.
	PossibleHolders []cluster.NodeID
	// MayBeInUnseenRepository is true if no replica has the records, but a snapshot in a repository
	// that was not captured may have them.
	MayBeInUnseenRepository bool

	lost bool // no snapshot and no replica can have the records
}

// maxPossibleHolders limits Hole.PossibleHolders, which would otherwise grow with the product of
// partitions and workers.
const maxPossibleHolders = 16

func (m *Model) newPartition(
	id cluster.PartitionID, log *snapshots.Log, mayStillStart func(cluster.PartitionID, cluster.NodeID) bool,
) *Partition {
	sources := Sources{ID: id, Log: log, model: m}
	sources.readReplicas(mayStillStart)
	if log == nil || log.Head() == nil {
		return &Partition{Sources: sources}
	}
	sources.Tail = sources.findTail()
	lsn, isAhead := sources.findSnapshot(sources.Tail)
	sources.SnapshotLSN, sources.SnapshotAheadOfLog, sources.IsSnapshotInDoubt = lsn, isAhead == Yes, isAhead == Unknown

	partition := &Partition{
		Sources:         sources,
		OpenSegmentLost: sources.hasLostOpenSegment(),
		LeftLocalLog:    sources.hasLeftLocalLog(),
		lastLocalLSN:    lastLocalLSN(log, TrimPoint(log)),
	}
	partition.Trimmed, partition.Missing = sources.findHoles()
	partition.TrimmedByDesign = partition.isTrimmedByDesign()
	return partition
}

// readReplicas sets processors, opening, awaitsSeal and AheadOfLog. See New for mayStillStart.
func (s *Sources) readReplicas(mayStillStart func(cluster.PartitionID, cluster.NodeID) bool) {
	s.processors = s.model.capture.Live.ProcessorsOf(s.ID)
	if foreign := s.model.Foreign.Nodes; len(foreign) > 0 { // the partition stores of these nodes are foreign too
		s.processors = lists.Filter(s.processors, func(processor evidence.ProcessorStatus) bool {
			return foreign[processor.Node.ID] == nil
		})
	}
	needsSeal := s.logNeedsSeal()
	for i := range s.processors {
		processor := &s.processors[i]
		isStarting := processor.ReplayStatus == cluster.ReplayStarting
		awaitsSeal := isStarting && needsSeal && !s.showsLostStore(processor.Node.ID)
		switch {
		case processor.IsAheadOfLog():
			s.AheadOfLog = append(s.AheadOfLog, processor.Node.ID)
		case awaitsSeal, isStarting && mayStillStart(s.ID, processor.Node.ID):
			s.awaitsSeal = s.awaitsSeal || awaitsSeal
			if s.opening == nil {
				s.opening = make(map[cluster.NodeID]bool)
			}
			s.opening[processor.Node.ID] = true
		}
	}
}

// findHoles returns the values of Partition.Trimmed and Partition.Missing.
func (s *Sources) findHoles() (trimmed, missing *Hole) {
	trimPoint := TrimPoint(s.Log)
	if trimPoint > 0 {
		trimmed = s.newHole(Range{cluster.OldestLSN, trimPoint}, causeTrim)
	}
	if records, found := s.findMissingRecords(trimPoint); found {
		missing = s.newHole(records, causeLoss)
		if records.Last >= s.Log.Tail().BaseLSN { // the open segment may have had later records too
			missing.Covered = min(missing.Covered, Unknown)
		}
	}
	return trimmed, missing
}

func (p *Partition) isTrimmedByDesign() bool {
	isOnlyTrimmed := p.Trimmed != nil && p.Missing == nil
	if p.model.Mode != ReplicaSetOnly || !isOnlyTrimmed {
		return false
	}
	return p.allReplicasFlushed(p.TrimPoint()) && !p.hasDefectiveSnapshot()
}

// A holeCause is the reason why the records of a Hole are on no log server.
type holeCause int

const (
	causeTrim holeCause = iota // the log was trimmed
	causeLoss                  // the log servers lost the records
)

// newHole determines which snapshots and replicas have the given records.
func (s *Sources) newHole(records Range, cause holeCause) *Hole {
	hole := &Hole{Range: records, Covered: s.snapshotCoversForAll(records.Last)}
	isPartlyInSnapshot := records.First <= s.SnapshotLSN && s.SnapshotLSN < records.Last
	if hole.Covered != Yes && isPartlyInSnapshot {
		hole.First = s.SnapshotLSN + 1
	}
	for i := range s.processors {
		processor := &s.processors[i]
		if processor.BrokenReason == "" && max(processor.LastAppliedLSN, processor.DurableLSN) >= records.Last {
			hole.Holders = append(hole.Holders, processor.Node.ID)
			if processor.DurableLSN < records.Last {
				hole.Unflushed = append(hole.Unflushed, processor.Node.ID)
			}
		}
	}
	if hole.Covered != Yes {
		hole.PossibleHolders = s.possibleHolders(hole, cause)
		isInNoReplica := len(s.processors) > 0 && len(hole.Holders)+len(hole.PossibleHolders) == 0
		hole.MayBeInUnseenRepository = isInNoReplica && s.mayHaveUnseenSnapshot()
		hole.lost = isInNoReplica && !s.anySnapshotMayCover(records.Last) && !hole.MayBeInUnseenRepository
	}
	return hole
}

// possibleHolders returns the nodes that may have the records of hole although they did not report
// them.
func (s *Sources) possibleHolders(hole *Hole, cause holeCause) (nodes []cluster.NodeID) {
	for i := range s.processors {
		processor := &s.processors[i]
		if lists.HasSorted(hole.Holders, processor.Node.ID) {
			continue
		}
		predatesTrim := cause == causeTrim && s.isOutdated(processor)
		if predatesTrim || processor.BrokenReason != "" || s.opening[processor.Node.ID] {
			nodes = append(nodes, processor.Node.ID)
		}
	}
	for _, id := range s.model.Workers {
		if len(nodes) >= maxPossibleHolders {
			break
		}
		if s.processorOn(id) == nil {
			nodes = append(nodes, id)
		}
	}
	slices.Sort(nodes)
	return nodes[:min(len(nodes), maxPossibleHolders)]
}

// allReplicasFlushed reports whether every current and pending replica may have flushed the records
// up to lsn to its disk. It returns false if some replica is known not to have done so, or if a
// pending replica has not started.
func (p *Partition) allReplicasFlushed(lsn cluster.LSN) bool {
	mayHaveFlushed := func(processor evidence.ProcessorStatus) bool {
		return processor.DurableLSN >= lsn || p.opening[processor.Node.ID]
	}
	return !p.hasUnstartedPendingReplica() && lists.All(p.processors, mayHaveFlushed)
}

// hasUnstartedPendingReplica reports whether the next replica set adds a node that has not reported
// a replica.
func (p *Partition) hasUnstartedPendingReplica() bool {
	epoch := p.model.capture.Epoch(p.ID)
	if epoch == nil || epoch.Current == nil || epoch.Next == nil {
		return false
	}
	current := slices.Sorted(slices.Values(epoch.Current.ReplicaSet))
	return slices.ContainsFunc(epoch.Next.ReplicaSet, func(id cluster.NodeID) bool {
		return !lists.HasSorted(current, id) && p.processorOn(id) == nil
	})
}

// processorOn returns the status of the partition's replica on a node, or nil if none was reported.
func (s *Sources) processorOn(node cluster.NodeID) *evidence.ProcessorStatus {
	byNode := func(processor evidence.ProcessorStatus, node cluster.NodeID) int {
		return cmp.Compare(processor.Node.ID, node)
	}
	i, found := slices.BinarySearchFunc(s.processors, node, byNode)
	if !found {
		return nil
	}
	return &s.processors[i]
}

// IsActiveOn reports whether a node reported a replica of the partition that has finished its
// first replay of the log. Under traffic, such a replica can still be far behind its leader.
func (p *Partition) IsActiveOn(node cluster.NodeID) bool {
	processor := p.processorOn(node)
	return processor != nil && processor.BrokenReason == "" && processor.ReplayStatus == cluster.ReplayActive
}

// TrimPoint returns the highest LSN that is known to be trimmed, or 0 if there is none.
func (p *Partition) TrimPoint() cluster.LSN {
	if p.Trimmed == nil {
		return 0
	}
	return p.Trimmed.Last
}

// LastHole returns p.Missing or, if that is nil, p.Trimmed. That is the hole with the highest LSNs,
// or nil if the log is complete. A snapshot or a replica that includes the records of p.Missing
// also includes those of p.Trimmed.
func (p *Partition) LastHole() *Hole { return cmp.Or(p.Missing, p.Trimmed) }

// CanRebuild reports whether a correct replica can be built from the newest snapshot and the log,
// on every worker that can be given a new replica.
func (p *Partition) CanRebuild() Tristate {
	switch hole := p.LastHole(); {
	case p.SnapshotAheadOfLog, len(p.AheadOfLog) > 0:
		return No
	case hole != nil && hole.Covered != Yes:
		return hole.Covered
	case p.MayLackRecords():
		return Unknown
	}
	return Yes
}

// Safety returns the safety of the partition's data. It does not consider records that have fewer
// copies than their replication property requires; see [Model.Members].
func (p *Partition) Safety() Safety {
	switch hole := p.LastHole(); {
	case hole != nil && hole.lost:
		return Lost
	case p.SnapshotAheadOfLog, len(p.AheadOfLog) > 0, p.LeftLocalLog == Yes:
		return AtRisk
	case p.Missing != nil && p.Missing.Covered != Yes, p.OpenSegmentLost:
		return AtRisk
	case hole == nil, hole.Covered == Yes, p.TrimmedByDesign && len(hole.Holders) > 0:
		if p.LeftLocalLog == Unknown {
			return Undecided
		}
		return Safe
	case hole.Covered == Unknown, p.TrimmedByDesign:
		return Undecided
	}
	return AtRisk
}

// DisksToKeep returns, in ascending order, the nodes whose partition stores have or may have
// records that a new replica cannot get. A node in Hole.PossibleHolders is included only if it is
// draining, or if no replica is known to have the records. It returns nil if the partition can be
// rebuilt.
func (p *Partition) DisksToKeep() []cluster.NodeID {
	nodes := slices.Clone(p.AheadOfLog)
	if p.LeftLocalLog == Yes { // each node that has led the partition has a part of its history
		workers := p.model.Workers
		nodes = append(nodes, p.model.firstWorker)
		nodes = append(nodes, workers[:min(len(workers), maxPossibleHolders)]...)
	}
	if hole := p.LastHole(); hole != nil && hole.Covered != Yes {
		nodes = append(nodes, hole.Holders...)
		for _, id := range hole.PossibleHolders {
			if len(hole.Holders) == 0 || p.model.draining[id] {
				nodes = append(nodes, id)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// A Start describes how a replica would start, or catch up, on one node.
type Start struct {
	// Possible is whether all records that the replica needs exist. It does not consider whether
	// the log servers and the snapshot repository respond.
	Possible Tristate
	// NeedsSnapshot is true if the replica cannot start without a snapshot.
	NeedsSnapshot bool
	// ReplayAfter is the LSN after which the replica has to read the log.
	ReplayAfter cluster.LSN
}

// StartOn returns how a replica of the partition would start or catch up on a node. A running
// replica continues from its applied LSN if that is at or above the trim point, even if a newer
// snapshot exists. Any other node is assumed to have no store, and starts from the newest snapshot.
func (p *Partition) StartOn(node cluster.NodeID) Start {
	switch processor := p.processorOn(node); {
	case processor == nil:
		return p.startWithoutStore(node)
	case processor.BrokenReason != "":
		return Start{Possible: No}
	case processor.ReplayStatus == cluster.ReplayActive:
		return Start{Possible: Yes, ReplayAfter: max(processor.LastAppliedLSN, p.TrimPoint())}
	case processor.ReplayStatus != cluster.ReplayStarting && processor.LastAppliedLSN >= p.TrimPoint():
		return p.catchUp(node, processor.LastAppliedLSN)
	}
	return p.startWithoutStore(node)
}

// catchUp returns the result of StartOn for a running replica that has applied the log up to the
// given LSN.
func (p *Partition) catchUp(node cluster.NodeID, applied cluster.LSN) Start {
	if p.Missing != nil && applied < p.Missing.Last {
		// the replica waits for the missing records instead of importing a snapshot
		return Start{Possible: No, ReplayAfter: applied}
	}
	return Start{Possible: p.canReadLocalSegments(node, applied), ReplayAfter: applied}
}

// startWithoutStore returns the result of StartOn for a node that has no usable partition store
// (the local database of a replica).
func (p *Partition) startWithoutStore(node cluster.NodeID) Start {
	hole := p.LastHole()
	start := Start{Possible: Yes, NeedsSnapshot: hole != nil, ReplayAfter: max(p.SnapshotLSN, p.TrimPoint())}
	switch {
	case p.SnapshotAheadOfLog:
		start.Possible = No
	case hole != nil && p.model.Destinations == DifferentDestinations:
		start.Possible = p.snapshotCoversFor(node, hole.Last)
	case hole != nil:
		start.Possible = hole.Covered
	}
	if readable := p.canReadLocalSegments(node, start.ReplayAfter); readable != Yes {
		getsLocalRecords := max(readable, p.snapshotCoversFor(node, p.lastLocalLSN))
		start.Possible = min(start.Possible, getsLocalRecords)
	}
	if p.opening[node] {
		// the node may have a store from an earlier run
		start.Possible = max(start.Possible, Unknown)
	}
	return start
}

// canReadLocalSegments reports whether the given node can read all records after the given LSN that
// are in segments of the local provider. Such a segment is stored on a single node, which the
// metadata does not name. If the replica on another node has read the segment, it must be stored
// there, and the result is No.
func (p *Partition) canReadLocalSegments(node cluster.NodeID, applied cluster.LSN) Tristate {
	isOtherReader := func(other evidence.ProcessorStatus) bool {
		return other.Node.ID != node && other.LastAppliedLSN >= p.lastLocalLSN
	}
	switch {
	case applied >= p.lastLocalLSN, len(p.model.Workers) < 2:
		return Yes
	case slices.ContainsFunc(p.processors, isOtherReader):
		return No
	}
	return Unknown
}
