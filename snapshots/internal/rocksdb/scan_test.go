package rocksdb

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/evidence/stores"
)

// Random writes, spread over a WAL and SST files of every supported format, must produce the same
// state as applying them to a map.
func TestScan_MatchesMapModel(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		model := make(map[string]*Entry)
		highest := make(map[string]string)
		keys := rapid.SampledFrom([]string{"", "a", "ab", "abc", "abd", "b", "ba", "c", "ca", "cb", "d", strings.Repeat("d", 300)})
		values := rapid.OneOf(rapid.StringN(0, 40, 60), rapid.Just(strings.Repeat("abcd", 20)), rapid.Just(""))
		const parts = 4
		var versions, ranges [parts][]testrocksdb.KeyVersion
		var batches [][]byte
		for sequence := range uint64(rapid.IntRange(1, 60).Draw(t, "writes")) {
			sequence++
			v := testrocksdb.KeyVersion{Key: keys.Draw(t, "key"), Sequence: sequence}
			v.Op = rapid.SampledFrom([]byte{testrocksdb.Put, testrocksdb.Put, testrocksdb.Merge, testrocksdb.Delete,
				testrocksdb.SingleDelete, testrocksdb.DeleteRange}).Draw(t, "op")
			switch v.Op {
			case testrocksdb.Put, testrocksdb.Merge:
				v.Value = values.Draw(t, "value")
			case testrocksdb.DeleteRange:
				v.Value = keys.Draw(t, "end")
			}
			if v.Op != testrocksdb.DeleteRange && len(v.Key) > 0 {
				highest[v.Key[:1]] = max(highest[v.Key[:1]], v.Key)
			}
			applyToModel(model, v)
			part := rapid.IntRange(0, parts).Draw(t, "part")
			switch {
			case part == parts:
				batches = append(batches,
					testrocksdb.EncodeBatch(sequence, testrocksdb.Write{Family: 1, Op: v.Op, Key: v.Key, Value: v.Value}))
			case v.Op == testrocksdb.DeleteRange:
				ranges[part] = append(ranges[part], v)
			default:
				versions[part] = append(versions[part], v)
			}
		}
		family := testrocksdb.Family{ID: 1, Name: "f", LogNumber: 9}
		tables := make(map[uint64][]byte)
		for i := range parts {
			number := uint64(i) + 20
			family.Tables = append(family.Tables, number)
			slices.SortFunc(versions[i], func(a, b testrocksdb.KeyVersion) int {
				return compareKeyVersions(keyVersion{key: []byte(a.Key), sequence: a.Sequence},
					keyVersion{key: []byte(b.Key), sequence: b.Sequence})
			})
			tables[number] = drawTable(t).Encode(versions[i], ranges[i])
		}
		log := testrocksdb.Log{
			Number:     rapid.SampledFrom([]uint32{0, 9}).Draw(t, "recycled"),
			Compressed: rapid.Bool().Draw(t, "compressed"),
		}
		db, err := Open(testrocksdb.Database("db", map[uint64][]byte{9: log.Encode(batches...)}, tables,
			testrocksdb.Family{}, family), "db")
		if err != nil {
			t.Fatal(err)
		}
		db.SummarizeWALs("f", rapid.IntRange(0, 2).Draw(t, "summarized prefix"))
		var want []Entry
		for _, key := range slices.Sorted(maps.Keys(model)) {
			if e := model[key]; e.Value != nil || len(e.Operands) > 0 {
				want = append(want, *e)
			}
		}
		got := slices.Collect(db.Scan("f"))
		if len(db.ReadErrors()) > 0 {
			t.Fatalf("ReadErrors() = %v, want none", db.ReadErrors())
		}
		if diff := cmp.Diff(formatEntries(want), formatEntries(got)); diff != "" {
			t.Fatalf("Scan() mismatch (-model +got):\n%s", diff)
		}
		var maxKeys []string
		for key := range db.MaxKeyPerPrefix("f", 1) {
			maxKeys = append(maxKeys, string(key))
		}
		if wanted := slices.Sorted(maps.Values(highest)); !slices.Equal(maxKeys, wanted) {
			t.Fatalf("MaxKeyPerPrefix() = %q, want %q", maxKeys, wanted)
		}
	})
}

func formatEntries(entries []Entry) string {
	var b strings.Builder
	for _, e := range entries {
		fmt.Fprintf(&b, "%q: %q %t + %q\n", e.Key, e.Value, e.Value == nil, e.Operands)
	}
	return b.String()
}

// applyToModel applies one write to the map that models the database.
func applyToModel(model map[string]*Entry, v testrocksdb.KeyVersion) {
	if v.Op == testrocksdb.DeleteRange {
		for key := range model {
			if v.Key <= key && key < v.Value {
				delete(model, key)
			}
		}
		return
	}
	e := model[v.Key]
	if e == nil {
		e = &Entry{Key: []byte(v.Key)}
		model[v.Key] = e
	}
	switch v.Op {
	case testrocksdb.Put:
		e.Value, e.Operands = []byte(v.Value), nil
	case testrocksdb.Merge:
		e.Operands = append(e.Operands, []byte(v.Value))
	default:
		e.Value, e.Operands = nil, nil
	}
}

func drawTable(t *rapid.T) testrocksdb.Table {
	return testrocksdb.Table{
		Format:       rapid.SampledFrom([]uint32{5, 6}).Draw(t, "format"),
		Compression:  rapid.SampledFrom([]byte{0, 4, 7}).Draw(t, "compression"),
		BlockEntries: rapid.IntRange(0, 4).Draw(t, "entries in a block"),
		Family:       1, FamilyName: "f",
	}
}

// MaxKeyPerPrefix skips the data blocks that contain no prefix boundary.
func TestMaxKeyPerPrefix_SkipsBlocks(t *testing.T) {
	var versions []testrocksdb.KeyVersion
	for i := range 3000 {
		versions = append(versions, testrocksdb.KeyVersion{
			Key:      fmt.Sprintf("%d-%06d", i/1000, i),
			Sequence: 1,
			Op:       testrocksdb.Put,
			Value:    strings.Repeat("x", 100),
		})
	}
	table := testrocksdb.Table{Format: 6, BlockEntries: 4, Family: 1, FamilyName: "f"}.Encode(versions, nil)
	files := &countingFS{FS: testrocksdb.Database("db", map[uint64][]byte{9: nil}, map[uint64][]byte{20: table},
		testrocksdb.Family{ID: 1, Name: "f", Tables: []uint64{20}})}
	db, err := Open(files, "db")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for key := range db.MaxKeyPerPrefix("f", 1) {
		got = append(got, string(key))
	}
	if want := []string{"0-000999", "1-001999", "2-002999"}; !slices.Equal(got, want) {
		t.Errorf("MaxKeyPerPrefix() = %q, want %q", got, want)
	}
	if files.bytesRead > len(table)/4 {
		t.Errorf("read %d bytes of %d, want at most a quarter", files.bytesRead, len(table))
	}
	if len(db.ReadErrors()) > 0 {
		t.Errorf("ReadErrors() = %v, want none", db.ReadErrors())
	}
}

// countingFS counts the bytes that are read from its files with ReadAt.
type countingFS struct {
	fs.FS
	bytesRead int
}

type countingFile struct {
	stores.RandomAccessFile
	fsys *countingFS
}

func (c *countingFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if at, ok := f.(stores.RandomAccessFile); ok {
		return countingFile{at, c}, err
	}
	return f, err
}

func (f countingFile) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.RandomAccessFile.ReadAt(b, offset)
	f.fsys.bytesRead += n
	return n, err
}

// scanKeys returns the keys that db.Scan yields for a column family.
func scanKeys(db *DB, family string) (keys []string) {
	for e := range db.Scan(family) {
		keys = append(keys, string(e.Key))
	}
	return keys
}

// WALs that follow a truncated WAL are not replayed, because their writes may depend on the lost
// ones.
func TestScan_StopsAtTruncatedWAL(t *testing.T) {
	put := func(key string) testrocksdb.Write { return testrocksdb.Write{Op: testrocksdb.Put, Key: key} }
	first := testrocksdb.Log{}.Encode(testrocksdb.EncodeBatch(1, put("a")), testrocksdb.EncodeBatch(2, put("b")))
	second := testrocksdb.Log{}.Encode(testrocksdb.EncodeBatch(3, put("c")))
	for name, test := range map[string]struct {
		first      []byte
		keys       []string
		readErrors int
	}{
		"intact":    {first: first, keys: []string{"a", "b", "c"}},
		"truncated": {first: first[:len(first)-3], keys: []string{"a"}, readErrors: 1},
	} {
		t.Run(name, func(t *testing.T) {
			logs := map[uint64][]byte{5: test.first, 7: second}
			db, err := Open(testrocksdb.Database("db", logs, nil, testrocksdb.Family{LogNumber: 5}), "db")
			if err != nil {
				t.Fatal(err)
			}
			if got := scanKeys(db, "default"); !slices.Equal(got, test.keys) {
				t.Errorf("Scan() yields the keys %q, want %q", got, test.keys)
			}
			if got := db.ReadErrors(); len(got) != test.readErrors {
				t.Errorf("ReadErrors() = %v, want %d errors", got, test.readErrors)
			}
			for _, p := range db.ReadErrors() {
				if p.TornWrite {
					t.Errorf("torn write reported for a WAL that is not the newest: %v", p)
				}
			}
		})
	}
}

// WALs older than the log number of a column family have been flushed, and are not replayed for
// that column family.
func TestScan_SkipsFlushedWALs(t *testing.T) {
	put := func(family uint32, key string) testrocksdb.Write {
		return testrocksdb.Write{Family: family, Op: testrocksdb.Put, Key: key}
	}
	logs := map[uint64][]byte{
		5: testrocksdb.Log{}.Encode(testrocksdb.EncodeBatch(1, put(1, "old"), put(2, "both"))),
		7: testrocksdb.Log{}.Encode(testrocksdb.EncodeBatch(3, put(1, "new"), put(2, "more"))),
	}
	db, err := Open(testrocksdb.Database("db", logs, nil, testrocksdb.Family{LogNumber: 7},
		testrocksdb.Family{ID: 1, Name: "late", LogNumber: 7}, testrocksdb.Family{ID: 2, Name: "early", LogNumber: 5}), "db")
	if err != nil {
		t.Fatal(err)
	}
	for family, want := range map[string][]string{"late": {"new"}, "early": {"both", "more"}, "none": nil} {
		if got := scanKeys(db, family); !slices.Equal(got, want) {
			t.Errorf("Scan(%s) yields the keys %q, want %q", family, got, want)
		}
	}
	if len(db.ReadErrors()) > 0 {
		t.Errorf("ReadErrors() = %v, want none", db.ReadErrors())
	}
}

// WAL records that span several blocks are reassembled, with and without compression.
func TestScan_WALRecordsSpanBlocks(t *testing.T) {
	big := make([]byte, 100_000)
	for i := range big {
		big[i] = byte(i * i >> 7)
	}
	for name, log := range map[string]testrocksdb.Log{
		"plain": {}, "recycled": {Number: 9}, "compressed": {Compressed: true},
	} {
		t.Run(name, func(t *testing.T) {
			writes := [][]byte{
				testrocksdb.EncodeBatch(1, testrocksdb.Write{Op: testrocksdb.Put, Key: "a", Value: string(big)}),
				// ends near a block boundary
				testrocksdb.EncodeBatch(2, testrocksdb.Write{Op: testrocksdb.Put, Key: "b", Value: string(big[:32<<10-7-7-20])}),
				testrocksdb.EncodeBatch(3, testrocksdb.Write{Op: testrocksdb.Put, Key: "c", Value: string(big[:70_000])}),
			}
			db, err := Open(testrocksdb.Database("db", map[uint64][]byte{9: log.Encode(writes...)}, nil, testrocksdb.Family{}), "db")
			if err != nil {
				t.Fatal(err)
			}
			sizes := 0
			for e := range db.Scan("default") {
				if string(e.Value) != string(big[:len(e.Value)]) {
					t.Errorf("the value of %s differs from the written bytes", e.Key)
				}
				sizes += len(e.Value)
			}
			if want := 170_000 + 32<<10 - 34; sizes != want {
				t.Errorf("the values have %d bytes, want %d", sizes, want)
			}
			if len(db.ReadErrors()) > 0 {
				t.Errorf("ReadErrors() = %v, want none", db.ReadErrors())
			}
		})
	}
}

// A node that was bootstrapped from a partition snapshot keeps the imported SST files, and writes
// new ones with a different column family id but the same name. Its next snapshot contains both
// kinds of file and no MANIFEST.
func TestOpen_AssignsImportedTablesByFamilyName(t *testing.T) {
	table := func(family uint32, sequence uint64) *fstest.MapFile {
		written := []testrocksdb.KeyVersion{{Key: fmt.Sprint("key", sequence), Sequence: sequence, Op: testrocksdb.Put, Value: "x"}}
		return &fstest.MapFile{Data: testrocksdb.Table{Format: 6, Family: family, FamilyName: "data-2"}.Encode(written, nil)}
	}
	db, err := Open(fstest.MapFS{"s/000010.sst": table(1, 5), "s/000020.sst": table(3, 9)}, "s")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := scanKeys(db, "data-2"), []string{"key5", "key9"}; !slices.Equal(got, want) {
		t.Errorf("Scan(data-2) yields the keys %q, want %q; read errors: %v", got, want, db.ReadErrors())
	}
}
