package datadir

import (
	"bytes"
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

// A Record is one of a log. Written is when it was, in nanoseconds since the epoch; 0 if that is not known.
type Record struct{ Offset, Written uint64 }

// Records returns the records that a log server has, in ascending order of their offsets, by the ids of their loglets: of those that are asked for, and from
// the given offsets on. Trimmed ones may still be there. The name is that of the folder log-store. The error says that some may be missing.
func Records(fsys fs.FS, name string, from map[cluster.LogletID]uint64) (map[cluster.LogletID][]Record, error) {
	dir, err := openDirectory(fsys, name)
	if err != nil {
		return nil, err
	}
	key := func(id cluster.LogletID, offset uint64) []byte {
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{recordKey}, uint64(id)), offset)
	}
	wanted := func(after, last []byte) bool {
		for id, offset := range from {
			if bytes.Compare(key(id, offset), last) <= 0 && bytes.Compare(key(id, math.MaxUint64), after) > 0 {
				return true
			}
		}
		return false
	}
	records := make(map[cluster.LogletID][]Record)
	for entry := range dir.db.Writes("data", wanted) {
		if len(entry.Key) != logletKeySize+8 || entry.Key[0] != recordKey {
			continue
		}
		id, offset := cluster.LogletID(binary.BigEndian.Uint64(entry.Key[1:])), binary.BigEndian.Uint64(entry.Key[logletKeySize:])
		if least, ok := from[id]; ok && offset >= least {
			records[id] = append(records[id], Record{offset, written(entry.Value)})
		}
	}
	for id := range records {
		records[id] = InOrder(records[id])
	}
	return records, unread(dir.db, "")
}

// InOrder sorts records, and keeps one of each offset.
func InOrder(records []Record) []Record {
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) })
	return slices.CompactFunc(records, func(a, b Record) bool { return a.Offset == b.Offset })
}

// written is when a record was. Its form, the keys that it is for, and two more bytes come before that.
func written(record []byte) uint64 {
	const form = 1
	keys := [...]int{0, 8, 16, 16} // bytes, by the kind of keys
	if len(record) < 2 || record[0] != form || int(record[1]) >= len(keys) || len(record) < keys[record[1]]+12 {
		return 0
	}
	return binary.LittleEndian.Uint64(record[keys[record[1]]+4:])
}

// unread says what of a database could not be read, but for one source. The end of what was being written may be torn.
func unread(db *rocksdb.DB, but string) error {
	problems := db.Problems()
	if i := slices.IndexFunc(problems, func(p stores.Problem) bool { return !p.Torn && p.Source != but }); i >= 0 {
		return &problems[i]
	}
	return nil
}

// The numbers of the variables that a partition store keeps for itself.
const (
	appliedLSN      = 2 // how much of its log it has applied
	serviceRegistry = 6 // as the metadata store had it, since Restate 1.7
	leaderEpoch     = 7 // the newest leader and replicas, since Restate 1.6
	ruleBook        = 9 // as the metadata store had it, since Restate 1.7
)

// A Partition is what a partition store says of itself.
type Partition struct {
	// Applied is the LSN of the last record that it has applied; 0 if the store was made, and nothing of it reached the disk.
	Applied cluster.LSN
	// Services and Rules are the service registry and the rule book, as the metadata store keeps them; nil if there are none.
	Services, Rules []byte
	// Epoch is that of the newest leader, and Replicas the version of the replica set. Version is that of the document in the metadata store that had both.
	// The partition takes over nothing older. They are 0 if the store does not have them.
	Epoch             cluster.LeaderEpoch
	Replicas, Version cluster.Version
}

// Partitions returns the partition stores of a node, by their ids. The name is that of the folder db. The error says that some may be missing, or too old.
func Partitions(fsys fs.FS, name string) (map[cluster.PartitionID]Partition, error) {
	db, err := rocksdb.Open(fsys, name)
	if err != nil {
		return nil, err
	}
	return partitionsOf(db), unread(db, "")
}

// Snapshot returns the partition of a snapshot, whose tables make no whole database. The name is that of its folder.
func Snapshot(fsys fs.FS, name string, id cluster.PartitionID) (p Partition, err error) {
	db, err := rocksdb.Open(fsys, name)
	if err != nil {
		return p, err
	}
	p = partitionsOf(db)[id]
	if err = unread(db, path.Clean(name)); err == nil && p.Applied == 0 {
		err = errors.New("its tables do not have the partition")
	}
	return p, err
}

func partitionsOf(db *rocksdb.DB) map[cluster.PartitionID]Partition {
	partitions := make(map[cluster.PartitionID]Partition)
	for _, family := range db.Families() {
		id, err := strconv.ParseUint(strings.TrimPrefix(family, partitionFamily), 10, 16)
		if err != nil || !strings.HasPrefix(family, partitionFamily) {
			continue
		}
		variable := func(number uint64) []byte {
			return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("fs"), id), number)
		}
		first, last := variable(appliedLSN), variable(ruleBook)
		newest, values := make(map[string]uint64), make(map[string][]byte)
		for entry := range db.Writes(family, func(after, until []byte) bool {
			return bytes.Compare(after, last) < 0 && bytes.Compare(first, until) <= 0
		}) {
			if key := string(entry.Key); bytes.Compare(first, entry.Key) <= 0 && bytes.Compare(entry.Key, last) <= 0 && entry.Sequence >= newest[key] && len(entry.Value) > 1 {
				newest[key], values[key] = entry.Sequence, slices.Clone(entry.Value)
			}
		}
		var p Partition
		if applied := values[string(first)]; applied != nil {
			p.Applied = cluster.LSN(wire.Protobuf(applied[1:]).Number(1))
			p.Services, p.Rules = values[string(variable(serviceRegistry))], values[string(variable(ruleBook))]
			if epoch := values[string(variable(leaderEpoch))]; epoch != nil {
				leader := wire.Bilrost(epoch[1:]) // what cannot be read stays 0
				p.Version, p.Epoch = cluster.Version(leader.Number(1)), cluster.LeaderEpoch(leader.Number(3))
				p.Replicas = cluster.Version(leader.Message(4).Message(1).Number(1))
			}
		}
		partitions[cluster.PartitionID(id)] = p
	}
	return partitions
}
