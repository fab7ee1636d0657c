package rocksdb

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/evidence/stores"
)

// With and without a summary, MaxKeyPerPrefix has the same keys and errors, and leaves the same
// budget for expansion.
func TestSummarizeWALs_ChangesNoResult(t *testing.T) {
	const data, metadata = 1, 2
	batch := func(family uint32, op byte, keys ...string) []byte {
		var writes []testrocksdb.Write
		for _, key := range keys {
			writes = append(writes, testrocksdb.Write{Family: family, Op: op, Key: key})
		}
		return testrocksdb.EncodeBatch(1, writes...)
	}
	put := func(keys ...string) []byte { return batch(data, testrocksdb.Put, keys...) }
	plain, compressed := testrocksdb.Log{}.Encode, testrocksdb.Log{Compressed: true}.Encode
	var manyKeys []string
	for i := range maxSummaryBytes / keyVersionOverhead {
		manyKeys = append(manyKeys, fmt.Sprintf("%05d", i))
	}
	manyWrites := batch(metadata, testrocksdb.Put, make([]string, 2000)...)
	longKey := "aaaaa" + strings.Repeat("z", maxSummaryBytes)

	for name, test := range map[string]struct {
		wal         []byte
		prefixLen   int
		needsReplay bool
	}{
		"unsorted keys":          {wal: plain(put("aaaaa2", "bbbbb1", "aaaaa1")), prefixLen: 5},
		"shorter prefix":         {wal: plain(put("aaaaa1", "ab", "", "b")), prefixLen: 1},
		"deleted key":            {wal: plain(batch(data, testrocksdb.Delete, "aaaaa1")), prefixLen: 5},
		"range tombstone":        {wal: plain(batch(data, testrocksdb.DeleteRange, "aaaaa1")), prefixLen: 5},
		"other column family":    {wal: plain(batch(metadata, testrocksdb.Put, "aaaaa1")), prefixLen: 5},
		"damaged record":         {wal: plain(put("aaaaa1"), []byte("cut"), put("aaaaa2")), prefixLen: 5},
		"too much expansion":     {wal: compressed(put("aaaaa1"), put(longKey[:1<<20])), prefixLen: 5},
		"longer prefix":          {wal: plain(put("aaaaa1", "aaaaa2")), prefixLen: 6, needsReplay: true},
		"too many prefixes":      {wal: plain(put(manyKeys...)), prefixLen: 1, needsReplay: true},
		"key grows too long":     {wal: plain(put("aaaaa1", longKey)), prefixLen: 5, needsReplay: true},
		"first pass ended early": {wal: compressed(manyWrites, put("aaaaa1")), prefixLen: 5, needsReplay: true},
	} {
		t.Run(name, func(t *testing.T) {
			files := testrocksdb.Database("db", map[uint64][]byte{8: plain(put("flushed")), 9: test.wal}, nil,
				testrocksdb.Family{ID: data, Name: "data", LogNumber: 9},
				testrocksdb.Family{ID: metadata, Name: "metadata", LogNumber: 8})
			type result struct {
				Keys       []string
				ReadErrors []stores.ReadError
				Budget     readBudget
			}
			read := func(summarizes bool) (got result, replays bool) {
				db, err := Open(files, "db")
				if err != nil {
					t.Fatal(err)
				}
				if summarizes {
					db.SummarizeWALs("data", 5)
				}
				count(db.Scan("metadata"))
				replays = !db.summary.covers(db.families[data], test.prefixLen)
				for key := range db.MaxKeyPerPrefix("data", test.prefixLen) {
					got.Keys = append(got.Keys, string(key))
				}
				got.ReadErrors, got.Budget = db.ReadErrors(), db.budget
				return got, replays
			}
			want, _ := read(false)
			got, replays := read(true)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("MaxKeyPerPrefix() mismatch (-without summary +with summary):\n%s", diff)
			}
			if replays != test.needsReplay {
				t.Errorf("MaxKeyPerPrefix() replays the WALs: %t, want %t", replays, test.needsReplay)
			}
		})
	}
}
