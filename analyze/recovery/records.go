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

// ErrNoRecovery says that there is no plan for what is left.
var ErrNoRecovery = errors.New("no way is known to recover")

// A RecoverablePartition is what is left of a partition.
type RecoverablePartition struct {
	Partition cluster.PartitionID `json:"partition"`
	// Until is the LSN up to which the partition keeps everything, and Gone counts the records behind it; 0 if no copy shows where the log ends. Last is
	// when the last record that it keeps was written; null if that is not known.
	Until cluster.LSN `json:"until"`
	Last  *time.Time  `json:"last"`
	Gone  uint64      `json:"gone"`
	// Cut says that later records are lost, or nobody knows.
	Cut bool `json:"cut"`
	// Saved is when the snapshot was made that it ends with; null if it ends with a record or the store of a node.
	Saved *time.Time `json:"saved"`

	begin seed.Partition
}

// Empty reports whether nothing is left of it.
func (p *RecoverablePartition) Empty() bool { return p.Cut && p.Until == 0 }

// End is when the last thing happened that it keeps; the zero time if that is not known.
func (p *RecoverablePartition) End() time.Time { return *cmp.Or(p.Saved, p.Last, new(time.Time)) }

// A leftover is what copies have of the logs.
type leftover struct {
	has     []cluster.NodeID                      // nodes that have records
	current []cluster.NodeID                      // those of them that are no backups beside a disk
	tails   map[cluster.LogletID]uint64           // the offset behind the last known record, by the ids of loglets
	trims   map[cluster.LogletID]uint64           // the last trimmed one
	records map[cluster.LogletID][]datadir.Record // those that are left, ascending
}

// readLogs reads what copies have of the logs, from the last record on that a partition has.
func readLogs(fsys fs.FS, copies []*DataDir, partitions []seed.Partition, logs *snapshots.Logs) (*leftover, error) {
	l := &leftover{tails: make(map[cluster.LogletID]uint64), trims: make(map[cluster.LogletID]uint64), records: make(map[cluster.LogletID][]datadir.Record)}
	from := make(map[cluster.LogletID]uint64)
	for _, p := range partitions {
		if log := logs.Get(p.Log); log != nil {
			for i := range log.Segments {
				from[log.Segments[i].Loglet] = max(offset(&log.Segments[i], p.Known.Applied), 2) - 1
			}
		}
	}
	disks := slices.ContainsFunc(copies, func(c *DataDir) bool { return !c.backup })
	for _, c := range copies {
		if c.logServer == nil || !c.node.Has(cluster.RoleLogServer) || c.Records == 0 && c.node.Storage == cluster.StorageDataLoss {
			continue
		}
		l.has = append(l.has, c.node.ID)
		if !c.backup || !disks {
			l.current = append(l.current, c.node.ID)
		}
		for _, loglet := range c.logServer.LogServer.Loglets {
			id := cluster.LogletID(loglet.ID)
			l.tails[id] = max(l.tails[id], loglet.LocalTail, uint64(loglet.KnownGlobalTail))
			l.trims[id] = max(l.trims[id], uint64(loglet.TrimPoint))
		}
		records, err := datadir.Records(fsys, c.logServer.Name, from)
		if err != nil {
			return nil, fmt.Errorf("the whole folder %s of %v: %w", logFolder, c.node, err)
		}
		for id, more := range records {
			l.records[id] = datadir.InOrder(append(l.records[id], more...))
		}
	}
	return l, nil
}

// offset is that of the first record of a segment behind an LSN.
func offset(segment *snapshots.Segment, behind cluster.LSN) uint64 {
	if behind < segment.BaseLSN {
		return 1
	}
	return uint64(behind-segment.BaseLSN) + 2
}

// follow goes on from the last record that a partition has, until one is missing. The log may be nil.
func (l *leftover) follow(p seed.Partition, log *snapshots.Log) RecoverablePartition {
	left := RecoverablePartition{Partition: p.ID, Until: p.Known.Applied}
	whole, ends := log != nil && len(log.Segments) > 0, true // ends: the copies show where
	for loglet, tail := range l.tails {
		if loglet.Log() == p.Log {
			p.Index = max(p.Index, loglet.Index()+1)                                 // one that no log server knows
			ends = ends && !(whole && tail > 1 && loglet.Index() > log.Tail().Index) // else the metadata is older than the disk
		}
	}
	for i := 0; log != nil && i < len(log.Segments); i++ {
		segment := &log.Segments[i]
		p.Index = max(p.Index, segment.Index+1)
		if segment.Placement == nil { // a seal at the end, or a local segment, whose records nobody reads here
			ends = ends && (segment.Kind == snapshots.SealMarker || i+1 < len(log.Segments))
			continue
		}
		id, last := segment.Loglet, i+1 == len(log.Segments) // if no node has the last one, nobody knows its end
		end := max(l.tails[id], 1)
		if !last {
			end = uint64(log.Segments[i+1].BaseLSN-segment.BaseLSN) + 1
		}
		first := offset(segment, left.Until)
		next := first
		on := func(nodes []cluster.NodeID) bool {
			return slices.ContainsFunc(segment.Placement.Nodeset, func(id cluster.NodeID) bool { return slices.Contains(nodes, id) })
		}
		ends = ends && (!last || on(l.current))
		whole = whole && left.Until+1 >= segment.BaseLSN && (next >= end || on(l.has) && next > l.trims[id]) // what was trimmed is nowhere else
		records := l.records[id]
		at, _ := slices.BinarySearchFunc(records, first, func(r datadir.Record, offset uint64) int { return cmp.Compare(r.Offset, offset) })
		for ; whole && next < end && at < len(records) && records[at].Offset == next; at++ {
			next++
		}
		if next > first {
			left.Until = segment.BaseLSN + cluster.LSN(next) - 2
			p.Older = append(p.Older, *segment)
		}
		if at > 0 && records[at-1].Offset == next-1 && records[at-1].Written > 0 {
			last := time.Unix(0, int64(min(records[at-1].Written, math.MaxInt64))).UTC()
			left.Last = &last
		}
		whole = whole && next >= end && (!last || left.Until < segment.BaseLSN+cluster.LSN(end)-1) // a store may have more than the log
		left.Gone += max(end, next) - next
	}
	if !ends {
		left.Gone = 0
	}
	left.Cut, p.Behind = !whole || !ends, left.Until
	left.begin = p
	return left
}

// trimmed reports whether a log had older records, which may be nil.
func (l *leftover) trimmed(log *snapshots.Log) bool {
	return log != nil && len(log.Segments) > 0 && (log.Segments[0].BaseLSN > cluster.OldestLSN || l.trims[log.Segments[0].Loglet] > 0)
}

// wholeSnapshot reads the newest snapshot of a partition. What describes it has a lower bound of its last record only.
func wholeSnapshot(s *snapshots.Snapshot, fsys fs.FS, latest *repository.LatestSnapshot) (p datadir.Partition, err error) {
	cannot := func(what string) (datadir.Partition, error) {
		return p, fmt.Errorf("%w without the whole newest snapshot of partition %d: %s. Copy the snapshot repository, and ask again", ErrNoRecovery, latest.Partition, what)
	}
	at := slices.IndexFunc(s.Repository.Stored, func(stored *repository.StoredSnapshot) bool {
		return stored.Partition == latest.Partition && stored.Path == latest.Path
	})
	if at < 0 {
		return cannot("its metadata.json is missing")
	}
	stored := s.Repository.Stored[at]
	folder := path.Dir(string(stored.Document.Source.Name))
	for _, file := range stored.Files {
		if info, err := fs.Stat(fsys, path.Join(folder, path.Base(file.Name))); err != nil || uint64(info.Size()) != file.Size {
			return cannot(path.Base(file.Name) + " is missing, or was cut off")
		}
	}
	p, err = datadir.Snapshot(fsys, folder, latest.Partition)
	switch {
	case err != nil:
		return cannot(err.Error())
	case len(stored.Files) == 0, p.Applied < max(latest.MinAppliedLSN, stored.MinAppliedLSN), p.Applied == cluster.MaxLSN:
		return cannot(fmt.Sprintf("its tables end at LSN %d, and metadata.json describes %d tables up to LSN %d", p.Applied, len(stored.Files), stored.MinAppliedLSN))
	case stored.Fingerprint != latest.Fingerprint:
		return cannot("latest.json and metadata.json are of different clusters")
	}
	return p, nil
}
