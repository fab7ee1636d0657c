package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores/datadir"
)

// ErrNoRecovery is wrapped by the errors of NewPlan when no recovery is known for the surviving
// data.
var ErrNoRecovery = errors.New("cannot recover")

// unreadInputError returns the error for an input that is not known to be damaged, but cannot be
// read. A plan without it would discard what it holds. reason names the input.
func unreadInputError(reason string) error {
	return fmt.Errorf("%w without reading %s. This is no sign of damage: keep all copies as they are", ErrNoRecovery, reason)
}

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

// readSurvivingLogs merges the log stores of dirs. For each partition, it lists the records from
// the last applied one onwards. Unless the error wraps ErrNoRecovery, it names the directory that
// the operator must copy again.
func readSurvivingLogs(fsys fs.FS, dirs []*DataDir, partitions []seed.Partition, logs *snapshots.Logs) (*durability.LogCopies, error) {
	from := make(map[cluster.LogletID]uint64)
	for _, p := range partitions {
		if log := logs.Get(p.Log); log != nil {
			for i := range log.Segments {
				from[log.Segments[i].Loglet] = durability.FirstOffsetNeeded(&log.Segments[i], p.State.AppliedLSN)
			}
		}
	}
	copies := new(durability.LogCopies)
	hasOriginalDisk := slices.ContainsFunc(dirs, func(c *DataDir) bool { return !c.isBackup })
	for _, c := range dirs {
		if c.logServer == nil || !c.node.HasRole(cluster.RoleLogServer) ||
			c.RecordCount == 0 && c.node.StorageState.AwaitsRepair() {
			continue
		}
		records, err := datadir.ReadRecords(fsys, c.logServer.Name, from)
		if errors.Is(err, errors.ErrUnsupported) {
			return nil, unreadInputError(c.logServer.Name + ": " + err.Error())
		} else if err != nil {
			return nil, fmt.Errorf("the complete %s directory of %v: %w", logStoreDir, c.node, err)
		}
		copies.Add(c.node.ID, !c.isBackup || !hasOriginalDisk, c.logServer.LogServer, records)
	}
	return copies, nil
}

// newRecoverablePartition returns what is preserved of partition p if it starts from p.State, and
// then does the given replay.
func newRecoverablePartition(p seed.Partition, replay durability.Replay) RecoverablePartition {
	p.LastLSN, p.ReplaySegments, p.NewSegmentIndex = replay.LastLSN, replay.Segments, replay.NextSegmentIndex
	return RecoverablePartition{
		Partition: p.ID, RecoveredLSN: replay.LastLSN, LastRecordTime: replay.LastRecordTime, LostRecords: replay.LostRecords,
		Truncated: replay.Truncated, initial: p,
	}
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
	case errors.Is(err, errors.ErrUnsupported):
		return p, unreadInputError(folder + ": " + err.Error())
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
