package rocksdb

import (
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/documents"
)

func liveHeapBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// The values alternate between two SST files and a WAL, and each has an older version elsewhere.
func TestScan_DoesNotHoldLargeValues(t *testing.T) {
	const count, size = 120, 256 << 10
	noise := make([]byte, size/64)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	valueOf := func(i int) string { return fmt.Sprint(i) + strings.Repeat(string(noise), 64) }
	var versions [2][]testrocksdb.KeyVersion
	var batches [][]byte
	for i := range count {
		key := fmt.Sprintf("%04d", i)
		versions[(i+1)%2] = append(versions[(i+1)%2], testrocksdb.KeyVersion{Key: key, Sequence: 1, Op: testrocksdb.Put, Value: "old"})
		if i%3 == 0 {
			batches = append(batches, testrocksdb.EncodeBatch(uint64(2+2*i), testrocksdb.Write{Op: testrocksdb.Delete, Key: key},
				testrocksdb.Write{Op: testrocksdb.Put, Key: key, Value: valueOf(i)}))
		} else {
			versions[i%2] = append(versions[i%2], testrocksdb.KeyVersion{Key: key, Sequence: 2, Op: testrocksdb.Put, Value: valueOf(i)})
		}
	}
	table := testrocksdb.Table{Format: 6, Compression: 4, BlockEntries: 3}
	db, err := Open(testrocksdb.Database("db", map[uint64][]byte{9: testrocksdb.Log{Compressed: true}.Encode(batches...)},
		map[uint64][]byte{20: table.Encode(versions[0], nil), 21: table.Encode(versions[1], nil)},
		testrocksdb.Family{Tables: []uint64{20, 21}}), "db")
	if err != nil {
		t.Fatal(err)
	}
	versions, batches = [2][]testrocksdb.KeyVersion{}, nil //nolint:ineffassign,staticcheck // frees them
	before, i := liveHeapBytes(), 0
	for entry := range db.Scan("default") {
		if string(entry.Value) != valueOf(i) {
			t.Fatalf("key %s has the value %.10q…, want %.10q…", entry.Key, entry.Value, valueOf(i))
		}
		if i++; i == count/2 && liveHeapBytes()-before > count*size/3 {
			t.Errorf("the scan holds %d of %d bytes, want at most a third", liveHeapBytes()-before, count*size)
		}
	}
	if len(db.ReadErrors()) > 0 {
		t.Errorf("ReadErrors() = %v, want none", db.ReadErrors())
	}
	if i != count {
		t.Errorf("Scan() yields %d keys, want %d", i, count)
	}
}

func TestDB_TellsLimitsAndUnknownFormatsFromDamage(t *testing.T) {
	table := func(format uint32, op byte, flip int) fs.FS {
		content := testrocksdb.Table{Format: format}.Encode([]testrocksdb.KeyVersion{{Key: "k", Sequence: 1, Op: op}}, nil)
		if flip > 0 {
			content[len(content)-flip] ^= 1
		}
		return testrocksdb.Database("db", map[uint64][]byte{9: nil}, map[uint64][]byte{20: content},
			testrocksdb.Family{Tables: []uint64{20}})
	}
	wal := func(content []byte) fs.FS {
		return testrocksdb.Database("db", map[uint64][]byte{9: content}, nil, testrocksdb.Family{})
	}
	zeros := testrocksdb.EncodeBatch(1, testrocksdb.Write{Op: testrocksdb.Put, Value: string(make([]byte, 4<<20))})
	const damage, formatVersionFromEnd = "", 12
	for name, test := range map[string]struct {
		files fs.FS
		want  documents.GapCause
	}{
		"format version 7":            {table(7, testrocksdb.Put, 0), documents.Unsupported},
		"version 6 with a bit flip":   {table(6, testrocksdb.Put, formatVersionFromEnd), damage},
		"wide columns":                {table(6, 0x16, 0), documents.Unsupported},
		"unknown record type":         {wal(encodeLogRecord(77, nil)), documents.Unsupported},
		"record type with a bit flip": {wal(bytes.Replace(encodeLogRecord(1, []byte("x")), []byte{1, 'x'}, []byte{77, 'x', 0}, 1)), damage},
		"expansion":                   {wal(testrocksdb.Log{Compressed: true}.Encode(zeros)), documents.Unsupported},
		"unknown manifest tag": {
			fstest.MapFS{"db/CURRENT": {Data: []byte("MANIFEST-7\n")}, "db/000009.log": {},
				"db/MANIFEST-7": {Data: testrocksdb.Log{}.Encode([]byte{0xe7, 0x07})}},
			documents.Unsupported,
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, readErrors := dumpDB(t, test.files)
			if len(readErrors) != 1 {
				t.Fatalf("ReadErrors() = %v, want one", readErrors)
			}
			if got := readErrors[0]; got.Cause != test.want {
				t.Errorf("the read error %q has the cause %q, want %q", got.Reason, got.Cause, test.want)
			}
		})
	}
}

func FuzzBlobReference(f *testing.F) {
	f.Add([]byte{1, 5, 63, 1, 0}, append(make([]byte, 62), "kv"...))
	f.Add([]byte{1, 5, 63, 0xff, 0xff, 0xff, 0xff, 0x0f, 7}, make([]byte, 100))
	f.Fuzz(func(t *testing.T, reference, blobFile []byte) {
		versions := []testrocksdb.KeyVersion{{Key: "k", Op: byte(opBlobReference), Value: string(reference)}}
		table := testrocksdb.Table{Format: 6}.Encode(versions, nil)
		checkBoundedRead(t, fstest.MapFS{"db/000001.sst": {Data: table}, "db/000005.blob": {Data: blobFile}}, len(table)+len(blobFile))
	})
}
