package durability

import (
	"cmp"
	"math"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/datadir"
)

// LogCopies is the union of the records in copies of log stores. Unlike the tables of a running
// cluster, which give only the end of each segment, a copy shows every record. The zero value has
// no records.
type LogCopies struct {
	nodes        []cluster.NodeID // the nodes whose log stores were added
	currentNodes []cluster.NodeID // those of nodes that can show where a log ends
	// offset after the last known record, by loglet
	tails      map[cluster.LogletID]uint64
	trimPoints map[cluster.LogletID]uint64 // highest trimmed offset, by loglet
	// records by loglet, in ascending order
	records map[cluster.LogletID][]datadir.Record
}

// Add adds the log store of a node, with its loglets and their records. isCurrent is false for a
// backup that may lack the end of a log.
func (c *LogCopies) Add(node cluster.NodeID, isCurrent bool, store *stores.LogServerState, records map[cluster.LogletID][]datadir.Record) {
	if c.nodes == nil {
		c.tails, c.trimPoints = make(map[cluster.LogletID]uint64), make(map[cluster.LogletID]uint64)
		c.records = make(map[cluster.LogletID][]datadir.Record)
	}
	c.nodes = append(c.nodes, node)
	if isCurrent {
		c.currentNodes = append(c.currentNodes, node)
	}
	for _, loglet := range store.Loglets {
		id := cluster.LogletID(loglet.ID)
		c.tails[id] = max(c.tails[id], loglet.LocalTail, uint64(loglet.KnownGlobalTail))
		c.trimPoints[id] = max(c.trimPoints[id], uint64(loglet.TrimPoint))
	}
	for id, more := range records {
		c.records[id] = datadir.SortAndDedupRecords(append(c.records[id], more...))
	}
}

// FirstOffsetNeeded returns the lowest loglet offset of segment that Replay examines for a replica
// that has applied the given LSN. It is that of the last applied record, whose time is reported.
func FirstOffsetNeeded(segment *snapshots.Segment, applied cluster.LSN) uint64 {
	return max(offsetAfter(segment, applied), 2) - 1
}

// offsetAfter returns the loglet offset of the first record of segment whose LSN is greater than
// lsn.
func offsetAfter(segment *snapshots.Segment, lsn cluster.LSN) uint64 {
	if lsn < segment.BaseLSN {
		return 1
	}
	return uint64(lsn-segment.BaseLSN) + 2
}

// OldestLSN returns the first LSN of segment that no copy shows as trimmed.
func (c *LogCopies) OldestLSN(segment *snapshots.Segment) cluster.LSN {
	return segment.BaseLSN + cluster.LSN(c.trimPoints[segment.Loglet])
}

// IsTrimmed reports whether records were trimmed from the start of log, which may be nil.
func (c *LogCopies) IsTrimmed(log *snapshots.Log) bool {
	return log != nil && log.Head() != nil && c.OldestLSN(log.Head()) > cluster.OldestLSN
}

// A Replay describes how far a replica gets by reading LogCopies.
type Replay struct {
	// LastLSN is the LSN up to which the replica has all records. LastRecordTime is when that
	// record was written, or nil if unknown.
	LastLSN        cluster.LSN
	LastRecordTime *time.Time
	// LostRecords is the number of records after LastLSN, or 0 if the end of the log is unknown.
	LostRecords uint64
	// Truncated is set if records after LastLSN are lost, or may be.
	Truncated bool
	// Segments are the segments that the replica reads.
	Segments []snapshots.Segment
	// NextSegmentIndex is higher than every index in the chain and in the copies.
	NextSegmentIndex cluster.SegmentIndex
}

// IsImprovedBySnapshot reports whether a replica that started the replay at the LSN applied should
// start from a snapshot at snapshotLSN instead, because the log has a gap or ends before it.
func (r *Replay) IsImprovedBySnapshot(applied, snapshotLSN cluster.LSN) bool {
	return applied < snapshotLSN && (r.Truncated || r.LastLSN < snapshotLSN)
}

// Replay returns how far a replica advances from the LSN applied, up to the first gap. log is the
// chain of the log with the given id, or nil if it is unknown.
func (c *LogCopies) Replay(id cluster.LogID, log *snapshots.Log, applied cluster.LSN) Replay {
	r := Replay{LastLSN: applied}
	// tailKnown: the inputs show where the log ends
	contiguous, tailKnown := log != nil && len(log.Segments) > 0, true
	for loglet, tail := range c.tails {
		if loglet.Log() == id {
			r.NextSegmentIndex = max(r.NextSegmentIndex, loglet.Index()+1)
			// a loglet beyond the chain means that the metadata is older than the disk
			tailKnown = tailKnown && !(contiguous && tail > 1 && loglet.Index() > log.Tail().Index)
		}
	}
	for i := 0; log != nil && i < len(log.Segments); i++ {
		segment, isLast := &log.Segments[i], i+1 == len(log.Segments)
		r.NextSegmentIndex = max(r.NextSegmentIndex, segment.Index+1)
		// a seal marker, or a local loglet, whose records are not read
		if segment.Placement == nil {
			tailKnown = tailKnown && (segment.Kind == snapshots.SealMarker || !isLast)
			continue
		}
		// the end of the last segment is known only from a node in its nodeset
		tailKnown = tailKnown && (!isLast || hasMemberAmong(segment, c.currentNodes))
		end := max(c.tails[segment.Loglet], 1)
		if !isLast {
			end = uint64(log.Segments[i+1].BaseLSN-segment.BaseLSN) + 1
		}
		contiguous = c.replaySegment(&r, segment, end, contiguous)
		// a partition store can be ahead of the surviving log
		contiguous = contiguous && (!isLast || r.LastLSN < segment.BaseLSN+cluster.LSN(end)-1)
	}
	if !tailKnown {
		r.LostRecords = 0
	}
	r.Truncated = !contiguous || !tailKnown
	return r
}

// replaySegment advances r through the records of segment before the offset end, and reports
// whether it reached that offset. If contiguous is false, an earlier gap has stopped the replica,
// and the records are only counted as lost.
func (c *LogCopies) replaySegment(r *Replay, segment *snapshots.Segment, end uint64, contiguous bool) bool {
	first := offsetAfter(segment, r.LastLSN)
	next := first
	// trimmed records count as lost on all nodes
	contiguous = contiguous && r.LastLSN+1 >= segment.BaseLSN &&
		(next >= end || hasMemberAmong(segment, c.nodes) && next > c.trimPoints[segment.Loglet])
	records := c.records[segment.Loglet]
	at, _ := slices.BinarySearchFunc(records, first, func(r datadir.Record, offset uint64) int { return cmp.Compare(r.Offset, offset) })
	for ; contiguous && next < end && at < len(records) && records[at].Offset == next; at++ {
		next++
	}
	if next > first {
		r.LastLSN, r.Segments = segment.BaseLSN+cluster.LSN(next)-2, append(r.Segments, *segment)
	}
	if at > 0 && records[at-1].Offset == next-1 && records[at-1].CreatedAtNanos > 0 {
		r.LastRecordTime = new(time.Unix(0, int64(min(records[at-1].CreatedAtNanos, math.MaxInt64))).UTC())
	}
	r.LostRecords += max(end, next) - next
	return contiguous && next >= end
}

func hasMemberAmong(segment *snapshots.Segment, nodes []cluster.NodeID) bool {
	return slices.ContainsFunc(segment.Placement.Nodeset, func(id cluster.NodeID) bool { return slices.Contains(nodes, id) })
}
