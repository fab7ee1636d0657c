package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"time"

	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores/datadir"
)

// ErrNoRecovery is wrapped by the errors of NewPlan when no recovery is known for the surviving
// data.
var ErrNoRecovery = errors.New("cannot recover")

// A RecoverablePartition describes how much of a partition a recovery preserves.
type RecoverablePartition struct {
	Partition cluster.PartitionID `json:"partition"`
	// RecoveredLSN is the LSN up to which all records are preserved. LastRecordTime is when the
	// last preserved record was written; nil if unknown. LostRecords is the number of records after
	// RecoveredLSN; 0 if the end of the log is unknown.
	RecoveredLSN   cluster.LSN `json:"recovered_lsn"`
	LastRecordTime *time.Time  `json:"last_record_time"`
	LostRecords    uint64      `json:"lost_records"`
	// Truncated is set if records after RecoveredLSN are lost, or may be.
	Truncated bool `json:"truncated"`
	// SnapshotTime is the creation time of the snapshot that the recovered state ends with; nil if
	// it ends with a log record or a node's partition store.
	SnapshotTime *time.Time `json:"snapshot_time"`

	initial seed.Partition
}

// IsEmpty reports whether all data of the partition is lost.
func (p *RecoverablePartition) IsEmpty() bool { return p.Truncated && p.RecoveredLSN == 0 }

// RecoveryPoint returns the time up to which the partition's data is preserved, or the zero time if
// that is unknown.
func (p *RecoverablePartition) RecoveryPoint() time.Time {
	return *cmp.Or(p.SnapshotTime, p.LastRecordTime, new(time.Time))
}

// survivingLogs is the union of the log data in the usable data directories.
type survivingLogs struct {
	nodes []cluster.NodeID // nodes with a usable log store
	// nodes without the backups, unless there are only backups
	upToDateNodes []cluster.NodeID
	// offset after the last known record, by loglet
	tails      map[cluster.LogletID]uint64
	trimPoints map[cluster.LogletID]uint64 // highest trimmed offset, by loglet
	// surviving records by loglet, in ascending order
	records map[cluster.LogletID][]datadir.Record
}

// readSurvivingLogs merges the log stores of dirs. For each partition, it lists the records from
// the last applied one onwards. The error names the directory that the operator must copy again.
func readSurvivingLogs(fsys fs.FS, dirs []*DataDir, partitions []seed.Partition, logs *snapshots.Logs) (*survivingLogs, error) {
	l := &survivingLogs{
		tails:      make(map[cluster.LogletID]uint64),
		trimPoints: make(map[cluster.LogletID]uint64),
		records:    make(map[cluster.LogletID][]datadir.Record),
	}
	from := make(map[cluster.LogletID]uint64)
	for _, p := range partitions {
		if log := logs.Get(p.Log); log != nil {
			for i := range log.Segments {
				from[log.Segments[i].Loglet] = max(offsetAfter(&log.Segments[i], p.State.AppliedLSN), 2) - 1
			}
		}
	}
	hasOriginalDisk := slices.ContainsFunc(dirs, func(c *DataDir) bool { return !c.isBackup })
	for _, c := range dirs {
		if c.logServer == nil || !c.node.HasRole(cluster.RoleLogServer) ||
			c.RecordCount == 0 && c.node.StorageState == cluster.StorageDataLoss {
			continue
		}
		l.nodes = append(l.nodes, c.node.ID)
		if !c.isBackup || !hasOriginalDisk {
			l.upToDateNodes = append(l.upToDateNodes, c.node.ID)
		}
		for _, loglet := range c.logServer.LogServer.Loglets {
			id := cluster.LogletID(loglet.ID)
			l.tails[id] = max(l.tails[id], loglet.LocalTail, uint64(loglet.KnownGlobalTail))
			l.trimPoints[id] = max(l.trimPoints[id], uint64(loglet.TrimPoint))
		}
		records, err := datadir.ReadRecords(fsys, c.logServer.Name, from)
		if err != nil {
			return nil, fmt.Errorf("the complete %s directory of %v: %w", logStoreDir, c.node, err)
		}
		for id, more := range records {
			l.records[id] = datadir.SortAndDedupRecords(append(l.records[id], more...))
		}
	}
	return l, nil
}

// offsetAfter returns the loglet offset of the first record of segment whose LSN is greater than
// lsn.
func offsetAfter(segment *snapshots.Segment, lsn cluster.LSN) uint64 {
	if lsn < segment.BaseLSN {
		return 1
	}
	return uint64(lsn-segment.BaseLSN) + 2
}

// replay computes how far partition p can advance from its applied LSN through the surviving
// records, up to the first gap. log is the partition's log, or nil if unknown.
func (l *survivingLogs) replay(p seed.Partition, log *snapshots.Log) RecoverablePartition {
	result := RecoverablePartition{Partition: p.ID, RecoveredLSN: p.State.AppliedLSN}
	// tailKnown: the inputs show where the log ends
	contiguous, tailKnown := log != nil && len(log.Segments) > 0, true
	for loglet, tail := range l.tails {
		if loglet.Log() == p.Log {
			// the new segment needs an index that no log server has seen
			p.NewSegmentIndex = max(p.NewSegmentIndex, loglet.Index()+1)
			// a loglet beyond the chain means that the metadata is older than the disk
			tailKnown = tailKnown && !(contiguous && tail > 1 && loglet.Index() > log.Tail().Index)
		}
	}
	for i := 0; log != nil && i < len(log.Segments); i++ {
		segment := &log.Segments[i]
		p.NewSegmentIndex = max(p.NewSegmentIndex, segment.Index+1)
		// a seal marker, or a local loglet, whose records are not read
		if segment.Placement == nil {
			tailKnown = tailKnown && (segment.Kind == snapshots.SealMarker || i+1 < len(log.Segments))
			continue
		}
		// the end of the last segment is known only from a node in its nodeset
		id, last := segment.Loglet, i+1 == len(log.Segments)
		end := max(l.tails[id], 1)
		if !last {
			end = uint64(log.Segments[i+1].BaseLSN-segment.BaseLSN) + 1
		}
		first := offsetAfter(segment, result.RecoveredLSN)
		next := first
		inNodeset := func(nodes []cluster.NodeID) bool {
			return slices.ContainsFunc(segment.Placement.Nodeset, func(id cluster.NodeID) bool { return slices.Contains(nodes, id) })
		}
		tailKnown = tailKnown && (!last || inNodeset(l.upToDateNodes))
		// trimmed records count as lost on all nodes
		contiguous = contiguous && result.RecoveredLSN+1 >= segment.BaseLSN &&
			(next >= end || inNodeset(l.nodes) && next > l.trimPoints[id])
		records := l.records[id]
		at, _ := slices.BinarySearchFunc(records, first, func(r datadir.Record, offset uint64) int { return cmp.Compare(r.Offset, offset) })
		for ; contiguous && next < end && at < len(records) && records[at].Offset == next; at++ {
			next++
		}
		if next > first {
			result.RecoveredLSN = segment.BaseLSN + cluster.LSN(next) - 2
			p.ReplaySegments = append(p.ReplaySegments, *segment)
		}
		if at > 0 && records[at-1].Offset == next-1 && records[at-1].CreatedAtNanos > 0 {
			last := time.Unix(0, int64(min(records[at-1].CreatedAtNanos, math.MaxInt64))).UTC()
			result.LastRecordTime = &last
		}
		// a partition store can be ahead of the surviving log
		contiguous = contiguous && next >= end && (!last || result.RecoveredLSN < segment.BaseLSN+cluster.LSN(end)-1)
		result.LostRecords += max(end, next) - next
	}
	if !tailKnown {
		result.LostRecords = 0
	}
	result.Truncated, p.LastLSN = !contiguous || !tailKnown, result.RecoveredLSN
	result.initial = p
	return result
}

// wasTrimmed reports whether records were trimmed from the start of log. It returns false if log is
// nil.
func (l *survivingLogs) wasTrimmed(log *snapshots.Log) bool {
	return log != nil && len(log.Segments) > 0 && (log.Segments[0].BaseLSN > cluster.OldestLSN || l.trimPoints[log.Segments[0].Loglet] > 0)
}

// readLatestSnapshot verifies that a partition's latest snapshot is complete, and reads its state
// from the SST files, because the snapshot's metadata has only a lower bound of the applied LSN.
// Errors wrap ErrNoRecovery.
func readLatestSnapshot(s *snapshots.Snapshot, fsys fs.FS, latest *repository.LatestSnapshot) (p datadir.PartitionState, err error) {
	fail := func(what string) (datadir.PartitionState, error) {
		return p, fmt.Errorf("%w without a complete copy of the latest snapshot of partition %d: %s. "+
			"Copy the snapshot repository, and run this command again", ErrNoRecovery, latest.Partition, what)
	}
	at := slices.IndexFunc(s.Repository.Stored, func(stored *repository.StoredSnapshot) bool {
		return stored.Partition == latest.Partition && stored.Path == latest.Path
	})
	if at < 0 {
		return fail("its metadata.json is missing")
	}
	stored := s.Repository.Stored[at]
	folder := path.Dir(string(stored.Document.Source.Name))
	for _, file := range stored.Files {
		if info, err := fs.Stat(fsys, path.Join(folder, path.Base(file.Name))); err != nil || uint64(info.Size()) != file.Size {
			return fail(path.Base(file.Name) + " is missing or truncated")
		}
	}
	p, err = datadir.ReadPartitionSnapshot(fsys, folder, latest.Partition)
	switch {
	case err != nil:
		return fail(err.Error())
	case len(stored.Files) == 0, p.AppliedLSN < max(latest.MinAppliedLSN, stored.MinAppliedLSN), p.AppliedLSN == cluster.MaxLSN:
		return fail(fmt.Sprintf("its SST files end at LSN %d, but metadata.json describes %d files up to LSN %d",
			p.AppliedLSN, len(stored.Files), stored.MinAppliedLSN))
	case stored.Fingerprint != latest.Fingerprint:
		return fail("latest.json and metadata.json belong to different clusters")
	}
	return p, nil
}
