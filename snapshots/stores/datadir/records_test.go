package datadir

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/stores"
)

// The fixture is from a Restate 1.8.1 server that was killed after it had flushed one of its four
// partition stores.
func TestReadPartitions_KilledServer(t *testing.T) {
	partitions, err := ReadPartitions(os.DirFS("testdata"), "partition-store")
	if err != nil || len(partitions) != 4 || partitions[0].AppliedLSN != 164 || partitions[3].AppliedLSN != 0 {
		t.Errorf("got %v (%v), want partition 0 with everything up to LSN 164, and three empty ones", partitions, err)
	}
	if partitions, err := ReadPartitions(os.DirFS("testdata"), "nowhere"); err == nil {
		t.Errorf("no error, and %v", partitions)
	}
}

// ReadRecords, which skips blocks, returns the same records as a full scan.
func TestReadRecords_MatchesFullScan(t *testing.T) {
	const name = "log-store-clean"
	dir, err := openDBDir(rocksDBFixtures, name)
	if err != nil {
		t.Fatal(err)
	}
	all, from := make(map[cluster.LogletID][]Record), make(map[cluster.LogletID]uint64)
	for entry := range dir.db.Scan("data") {
		id, offset := cluster.LogletID(binary.BigEndian.Uint64(entry.Key[1:])), binary.BigEndian.Uint64(entry.Key[logletKeySize:])
		all[id] = append(all[id], Record{offset, recordCreationTime(entry.Value)})
	}
	for id, offsets := range all {
		middle := len(offsets) / 2
		from[id], all[id] = offsets[middle].Offset, offsets[middle:]
	}
	from[1<<40] = 1 // a loglet that the server does not have
	records, err := ReadRecords(rocksDBFixtures, name, from)
	if year := time.Unix(0, int64(all[0][0].CreatedAtNanos)).Year(); year != 2026 {
		t.Errorf("written in %d", year)
	}
	// an error is expected, because the fixture has no manifest
	if err == nil || len(all) == 0 || !reflect.DeepEqual(records, all) {
		t.Errorf("got %v (%v), want %v, and that some may be missing", records, err, all)
	}
}

// countingFS counts the bytes that are read from its files.
type countingFS struct {
	fs.FS
	bytesRead int
}

func (c *countingFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if at, ok := f.(stores.RandomAccessFile); ok {
		return countingFile{at, c}, nil
	}
	return f, err
}

type countingFile struct {
	stores.RandomAccessFile
	fsys *countingFS
}

func (f countingFile) Read(b []byte) (int, error) {
	n, err := f.RandomAccessFile.Read(b)
	f.fsys.bytesRead += n
	return n, err
}

func (f countingFile) ReadAt(b []byte, at int64) (int, error) {
	n, err := f.RandomAccessFile.ReadAt(b, at)
	f.fsys.bytesRead += n
	return n, err
}

// Real data directories hold gigabytes, so ReadRecords and ReadPartitions must read only the blocks
// that they need.
func TestReadRecordsAndPartitions_SkipUnneededBlocks(t *testing.T) {
	value := strings.Repeat("x", 1<<12)
	var records, state []testrocksdb.KeyVersion
	for offset := range uint64(4000) {
		key := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{recordPrefix}, 0), offset+1)
		records = append(records, testrocksdb.KeyVersion{Key: string(key), Sequence: offset, Op: testrocksdb.Put, Value: value})
		state = append(state, testrocksdb.KeyVersion{Key: fmt.Sprintf("z%08d", offset), Op: testrocksdb.Put, Value: value})
	}
	applied := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("fs"), 0), varAppliedLSN)
	state = slices.Insert(state, 0, testrocksdb.KeyVersion{Key: string(applied), Op: testrocksdb.Put, Value: "\x01\x08\x07"})
	database := func(name string, versions []testrocksdb.KeyVersion) (*countingFS, int) {
		table := testrocksdb.Table{Format: 6, BlockEntries: 8, Family: 1, FamilyName: name}.Encode(versions, nil)
		files := testrocksdb.Database("db", map[uint64][]byte{3: nil}, map[uint64][]byte{2: table},
			testrocksdb.Family{ID: 1, Name: name, LogNumber: 3, Tables: []uint64{2}})
		return &countingFS{FS: files}, len(table)
	}
	files, size := database("data", records)
	if found, err := ReadRecords(files, "db", map[cluster.LogletID]uint64{0: 3900}); err != nil || len(found[0]) != 101 ||
		files.bytesRead > size/20 {
		t.Errorf("%d records (%v) took %d of %d bytes", len(found[0]), err, files.bytesRead, size)
	}
	files, size = database("data-0", state)
	if found, err := ReadPartitions(files, "db"); err != nil || found[0].AppliedLSN != 7 || files.bytesRead > size/20 {
		t.Errorf("%v (%v) took %d of %d bytes", found, err, files.bytesRead, size)
	}
}

// A partition store that was bootstrapped from a snapshot has imported SST files, which carry the
// column family id of the source node.
func TestReadPartitions_ImportedTables(t *testing.T) {
	applied := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("fs"), 3), varAppliedLSN)
	table := testrocksdb.Table{Format: 6, Family: 2, FamilyName: "data-3"}.Encode([]testrocksdb.KeyVersion{{
		Key:   string(applied),
		Op:    testrocksdb.Put,
		Value: "\x01\x08\x07",
	}}, nil)
	files := testrocksdb.Database("db", map[uint64][]byte{3: nil}, map[uint64][]byte{2: table},
		testrocksdb.Family{ID: 1, Name: "data-3", LogNumber: 3, Tables: []uint64{2}})
	if found, err := ReadPartitions(files, "db"); err != nil || found[3].AppliedLSN != 7 {
		t.Errorf("got %v (%v)", found, err)
	}
}
