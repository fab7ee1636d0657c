package rocksdb

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testrocksdb"
)

// addSeedFiles adds three seeds for each fixture file that matches pattern: the file, its first
// half, and a copy with one flipped bit.
func addSeedFiles(f *testing.F, pattern string) {
	names, err := filepath.Glob(filepath.Join("testdata", "*", pattern))
	if err != nil {
		f.Fatal(err)
	}
	if len(names) == 0 {
		f.Fatalf("no file in testdata matches %s", pattern)
	}
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(content)
		f.Add(content[:len(content)/2])
		if len(content) > 0 {
			flipped := bytes.Clone(content)
			flipped[len(flipped)/3] ^= 4
			f.Add(flipped)
		}
	}
}

// checkBoundedRead reads the database in "db" and fails the test if that allocates too much for an
// input of size bytes, or reports a malformed read error.
func checkBoundedRead(t *testing.T, files fs.FS, size int) {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	db, err := Open(files, "db", ColumnFamily{1, "data"}, ColumnFamily{2, "metadata"})
	if err != nil {
		return
	}
	db.SummarizeWALs("data", 9)
	for _, name := range db.ColumnFamilies() {
		count(db.Scan(name))
		count(db.MaxKeyPerPrefix(name, 9))
	}
	runtime.ReadMemStats(&after)
	// the limit allows for reading the file several times
	if got, limit := after.TotalAlloc-before.TotalAlloc, uint64(max(size, 1<<10))<<12; got > limit {
		t.Errorf("reading allocated %d bytes for an input of %d, want at most %d", got, size, limit)
	}
	for _, p := range db.ReadErrors() {
		if p.Reason == "" {
			t.Errorf("the read error %#v has no reason", p)
		}
		if p.Offset < 0 {
			t.Errorf("the read error %q is at offset %d, want at least 0", p.Reason, p.Offset)
		}
		if p.Source != "db" && p.Offset > int64(size) {
			t.Errorf("the read error %q is at offset %d, want at most %d", p.Reason, p.Offset, size)
		}
	}
}

func FuzzTable(f *testing.F) {
	addSeedFiles(f, "*.sst")
	for _, table := range []testrocksdb.Table{
		{Format: 5, BlockEntries: 2}, {Format: 6, Compression: 4, BlockEntries: 1}, {Format: 6, Compression: 7},
	} {
		versions := []testrocksdb.KeyVersion{{Key: "a", Sequence: 3, Op: testrocksdb.Merge},
			{Key: "a", Sequence: 1, Op: testrocksdb.Put}, {Key: "ab", Op: testrocksdb.Delete}, {Key: "b"}}
		f.Add(table.Encode(versions, []testrocksdb.KeyVersion{{Key: "a", Op: testrocksdb.DeleteRange, Value: "c"}}))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		checkBoundedRead(t, fstest.MapFS{"db/000001.sst": {Data: content}}, len(content))
	})
}

func FuzzLog(f *testing.F) {
	addSeedFiles(f, "*.log")
	for _, log := range []testrocksdb.Log{{}, {Number: 1}, {Compressed: true}} {
		var writes []testrocksdb.Write
		for _, op := range []byte{testrocksdb.Put, testrocksdb.Delete, testrocksdb.Merge, testrocksdb.SingleDelete,
			testrocksdb.DeleteRange} {
			writes = append(writes, testrocksdb.Write{Family: uint32(op) % 3, Op: op, Key: "k", Value: "value"})
		}
		f.Add(log.Encode(testrocksdb.EncodeBatch(1, writes...), testrocksdb.EncodeBatch(9, writes...)))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		checkBoundedRead(t, fstest.MapFS{"db/000001.log": {Data: content}}, len(content))
	})
}

func FuzzManifest(f *testing.F) {
	addSeedFiles(f, "MANIFEST-*")
	table, err := os.ReadFile("testdata/log-store-clean/000010.sst")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		checkBoundedRead(t, fstest.MapFS{
			"db/CURRENT": {Data: []byte("MANIFEST-000001")}, "db/MANIFEST-000001": {Data: content},
			"db/000009.sst": {Data: table}, "db/000010.sst": {Data: table},
		}, len(content)+len(table))
	})
}

// FuzzBlocks calls the block, batch and version edit parsers directly, because checksums keep most
// mutations of whole files from reaching them.
func FuzzBlocks(f *testing.F) {
	for _, dir := range []string{"raft-crash", "log-store-clean"} {
		names, _ := filepath.Glob(filepath.Join("testdata", dir, "*.sst"))
		for _, name := range names {
			file, err := os.Open(name)
			if err != nil {
				f.Fatal(err)
			}
			info, _ := file.Stat()
			table, err := readTable("table", file, info.Size(), new(newReadBudget(info.Size())), new(blockBuffers))
			if err != nil {
				f.Fatal(err)
			}
			block, err := table.readBlock(table.indexHandle)
			if err != nil {
				f.Fatal(err)
			}
			var blocks []blockHandle
			f.Add(bytes.Clone(block))
			if err := decodeBlockEntries(block, 0, true, func(e *blockEntry) { blocks = append(blocks, e.handle) }); err != nil {
				f.Fatal(err)
			}
			for _, at := range blocks {
				if block, err := table.readBlock(at); err == nil {
					f.Add(bytes.Clone(block))
				}
			}
		}
	}
	f.Fuzz(func(t *testing.T, block []byte) {
		for _, index := range []bool{false, true} {
			steps := 0
			_ = decodeBlockEntries(block, internalKeyTrailerSize, index, func(e *blockEntry) {
				if steps++; steps > len(block) {
					t.Fatalf("decoded %d entries from %d bytes, want at most one per byte", steps, len(block))
				}
				if len(e.key) > len(block) {
					t.Fatalf("key %d has %d bytes, want at most the %d of the block", steps, len(e.key), len(block))
				}
				if len(e.value) > len(block) {
					t.Fatalf("value %d has %d bytes, want at most the %d of the block", steps, len(e.value), len(block))
				}
			})
		}
		writes := 0
		if err := decodeWriteBatch(block, func(uint32, keyVersion) { writes++ }); err != nil && writes > 0 {
			t.Fatalf("decodeWriteBatch() yields %d writes, want none with the error %v", writes, err)
		}
		for compression := range byte(9) {
			limit := newReadBudget(int64(len(block)))
			if plain, err := new(limit).decompressBlock(nil, block, compression); err == nil && len(plain) > int(limit) {
				t.Fatalf("decompressBlock(compression %d) returned %d bytes, want at most %d", compression, len(plain), limit)
			}
		}
		_ = (&fileInventory{families: make(map[uint32]*familyState)}).applyEdit(block)
	})
}
