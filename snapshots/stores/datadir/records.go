package datadir

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/stores"
)

// A Record identifies a log record on a log server by its loglet offset. CreatedAtNanos is its
// creation time in nanoseconds since the Unix epoch; 0 if unknown.
type Record struct{ Offset, CreatedAtNanos uint64 }

// ReadRecords lists the records in the named log-store directory, by loglet and in ascending order
// of offset. from selects the loglets, and gives the lowest offset to return for each. The result
// may include trimmed records. If there is an error, the result may be incomplete. An error that
// matches errors.ErrUnsupported is no sign of damage; that holds for the other functions too.
func ReadRecords(fsys fs.FS, name string, from map[cluster.LogletID]uint64) (map[cluster.LogletID][]Record, error) {
	dir, err := openDBDir(fsys, name)
	if err != nil {
		return nil, err
	}
	key := func(id cluster.LogletID, offset uint64) []byte {
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{recordPrefix}, uint64(id)), offset)
	}
	var ranges []rocksdb.KeyRange
	for id, offset := range from {
		ranges = append(ranges, rocksdb.KeyRange{First: key(id, offset), Last: key(id, math.MaxUint64)})
	}
	records := make(map[cluster.LogletID][]Record)
	for entry := range dir.db.Puts("data", ranges...) {
		if len(entry.Key) == logletKeySize+8 {
			id, offset := cluster.LogletID(binary.BigEndian.Uint64(entry.Key[1:])), binary.BigEndian.Uint64(entry.Key[logletKeySize:])
			records[id] = append(records[id], Record{offset, recordCreationTime(entry.Value)})
		}
	}
	for id := range records {
		records[id] = SortAndDedupRecords(records[id])
	}
	return records, firstReadError(dir.db, "")
}

// SortAndDedupRecords sorts records by offset in place, and returns them with one record per
// offset.
func SortAndDedupRecords(records []Record) []Record {
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) })
	return slices.CompactFunc(records, func(a, b Record) bool { return a.Offset == b.Offset })
}

// recordCreationTime returns the creation time of an encoded log record in nanoseconds since the
// Unix epoch, or 0 if the format is unknown. The time follows a format byte, a key style byte, the
// record's keys and two more bytes.
func recordCreationTime(record []byte) uint64 {
	const recordFormat = 1
	keySizes := [...]int{0, 8, 16, 16} // size of the keys in bytes, by key style
	if len(record) < 2 || record[0] != recordFormat || int(record[1]) >= len(keySizes) || len(record) < keySizes[record[1]]+12 {
		return 0
	}
	return binary.LittleEndian.Uint64(record[keySizes[record[1]]+4:])
}

// firstReadError returns the first problem of db, or nil. A problem that is not damage takes
// precedence, because it may be the cause of the others. It ignores a torn write at the end of the
// WAL, and damage whose source is ignoredSource.
func firstReadError(db *rocksdb.DB, ignoredSource string) error {
	problems := db.Problems()
	if unsupported := stores.Obstacles(problems); len(unsupported) > 0 {
		return &unsupported[0]
	}
	if i := slices.IndexFunc(problems, func(p stores.Problem) bool { return !p.TornWrite && p.Source != ignoredSource }); i >= 0 {
		return &problems[i]
	}
	return nil
}

// The ids of the state machine variables that a partition store persists.
const (
	varAppliedLSN     = 2 // LSN of the last applied log record
	varSchemaRegistry = 6 // copy from the metadata store, since Restate 1.7
	varLeaderEpoch    = 7 // latest leader epoch and replica set, since Restate 1.6
	varRuleBook       = 9 // copy from the metadata store, since Restate 1.7
)

// A PartitionState holds the state machine variables of one partition store.
type PartitionState struct {
	// AppliedLSN is the LSN of the last applied record; 0 if the store was created but never
	// flushed to disk.
	AppliedLSN cluster.LSN
	// SchemaRegistry and RuleBook are the partition's copies of these metadata values, in the
	// encoding of the metadata store; nil if absent.
	SchemaRegistry, RuleBook []byte
	// Epoch is the latest leader epoch, ReplicaSetVersion the version of the replica set, and
	// EpochMetadataVersion the version of the metadata document that held both. The partition
	// rejects older values. All are 0 if the store does not have them.
	Epoch                                   cluster.LeaderEpoch
	ReplicaSetVersion, EpochMetadataVersion cluster.Version
}

// ReadPartitions returns the state of each partition store in the named "db" directory of a node.
// If there is an error, partitions may be missing from the result or out of date.
func ReadPartitions(fsys fs.FS, name string) (map[cluster.PartitionID]PartitionState, error) {
	db, err := rocksdb.Open(fsys, name)
	if err != nil {
		return nil, err
	}
	return readPartitionStates(db), firstReadError(db, "")
}

// ReadPartitionSnapshot returns the state of partition id from the snapshot in the named directory.
// A snapshot consists of SST files only, so a missing manifest or WAL is not an error. An
// unreadable file, or a snapshot without the partition, is an error.
func ReadPartitionSnapshot(fsys fs.FS, name string, id cluster.PartitionID) (p PartitionState, err error) {
	db, err := rocksdb.Open(fsys, name)
	if err != nil {
		return p, err
	}
	p = readPartitionStates(db)[id]
	if err = firstReadError(db, path.Clean(name)); err == nil && p.AppliedLSN == 0 {
		err = errors.New("its tables do not have the partition")
	}
	return p, err
}

func readPartitionStates(db *rocksdb.DB) map[cluster.PartitionID]PartitionState {
	partitions := make(map[cluster.PartitionID]PartitionState)
	for _, family := range db.ColumnFamilies() {
		id, err := strconv.ParseUint(strings.TrimPrefix(family, partitionFamilyPrefix), 10, 16)
		if err != nil || !strings.HasPrefix(family, partitionFamilyPrefix) {
			continue
		}
		variableKey := func(number uint64) []byte {
			return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("fs"), id), number)
		}
		first, last := variableKey(varAppliedLSN), variableKey(varRuleBook)
		newest, values := make(map[string]uint64), make(map[string][]byte)
		for entry := range db.Puts(family, rocksdb.KeyRange{First: first, Last: last}) {
			if key := string(entry.Key); entry.Sequence >= newest[key] && len(entry.Value) > 1 {
				newest[key], values[key] = entry.Sequence, slices.Clone(entry.Value)
			}
		}
		var p PartitionState
		if applied := values[string(first)]; applied != nil {
			p.AppliedLSN = cluster.LSN(wire.Protobuf(applied[1:]).Number(1))
			p.SchemaRegistry, p.RuleBook = values[string(variableKey(varSchemaRegistry))], values[string(variableKey(varRuleBook))]
			if epoch := values[string(variableKey(varLeaderEpoch))]; epoch != nil {
				leader := wire.Bilrost(epoch[1:]) // unreadable fields stay 0
				p.EpochMetadataVersion, p.Epoch = cluster.Version(leader.Number(1)), cluster.LeaderEpoch(leader.Number(3))
				p.ReplicaSetVersion = cluster.Version(leader.Message(4).Message(1).Number(1))
			}
		}
		partitions[cluster.PartitionID(id)] = p
	}
	return partitions
}
