package etcd

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"

	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/evidence/stores"
)

func loadFixture(t testing.TB, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata/capture", name))
	if err != nil {
		t.Fatal(err)
	}
	if strings.HasSuffix(name, ".gz") {
		r, err := gzip.NewReader(bytes.NewReader(text))
		if err != nil {
			t.Fatalf("decompressing %s: %v", name, err)
		}
		if text, err = io.ReadAll(r); err != nil {
			t.Fatalf("decompressing %s: %v", name, err)
		}
	}
	return text
}

func mustReadDatabase(t testing.TB, database []byte) *stores.Store {
	t.Helper()
	s, err := ReadDatabase("snapshot.db", bytes.NewReader(database), int64(len(database)))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func mustReadRangeResponse(t testing.TB, text []byte, size int64) *stores.Store {
	t.Helper()
	s, err := ReadRangeResponse("get-prefix.json", bytes.NewReader(text), size)
	if err != nil {
		t.Fatalf("ReadRangeResponse() failed: %v", err)
	}
	return s
}

func TestIsDatabase(t *testing.T) {
	if !IsDatabase(loadFixture(t, "snapshot.db.gz")[:SniffSize]) {
		t.Error("IsDatabase(snapshot) = false, want true")
	}
	if IsDatabase(loadFixture(t, "get-prefix.json")) {
		t.Error("IsDatabase(output of etcdctl) = true, want false")
	}
}

func TestIsRangeResponse(t *testing.T) {
	for name, test := range map[string]struct {
		head []byte
		want bool
	}{
		"output of etcdctl": {loadFixture(t, "get-prefix.json")[:4096], true},
		"snapshot":          {loadFixture(t, "snapshot.db.gz")[:4096], false},
		"metadata document": {[]byte(`{"version":1,"logs":[]}`), false},
		"only a count":      {[]byte(`{"count":3}`), false},
		"another header":    {[]byte(`{"header":{"a":1},"kvs":[]}`), false},
		"array":             {[]byte(`[{"mod_revision":1}]`), false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := IsRangeResponse(test.head); got != test.want {
				t.Errorf("IsRangeResponse() = %t, want %t", got, test.want)
			}
		})
	}
}

// The fixture holds the same store as an etcd snapshot and as `etcdctl get` output (etcd 3.4.23,
// Restate 1.7.12).
func TestReadDatabase_MatchesRangeResponse(t *testing.T) {
	snapshot := mustReadDatabase(t, loadFixture(t, "snapshot.db.gz"))
	text := loadFixture(t, "get-prefix.json")
	output := mustReadRangeResponse(t, text, int64(len(text)))
	if len(output.ReadErrors) > 0 {
		t.Errorf("the range response has the read errors %v, want none", output.ReadErrors)
	}
	if output.SupersededCount > 0 {
		t.Errorf("the range response has %d superseded values, want none", output.SupersededCount)
	}
	if diff := cmp.Diff(output.Values, snapshot.Values); diff != "" {
		t.Errorf("Values mismatch (-range response +snapshot):\n%s", diff)
	}
}

func TestReadDatabase_RealSnapshot(t *testing.T) {
	snapshot := mustReadDatabase(t, loadFixture(t, "snapshot.db.gz"))
	if len(snapshot.ReadErrors) > 0 {
		t.Fatalf("ReadErrors = %v, want none", snapshot.ReadErrors)
	}
	var keys []string
	for line := range strings.Lines(string(loadFixture(t, "keys.txt"))) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasSuffix(line, versionKeySuffix) {
			keys = append(keys, line)
		}
	}
	var got []string
	for _, v := range snapshot.Values {
		got = append(got, v.Key)
	}
	if slices.Sort(keys); !slices.Equal(got, keys) {
		t.Errorf("the keys are %v, want %v", got, keys)
	}
	if want := "bbolt, page size 4096, revision 39"; snapshot.Format != want {
		t.Errorf("Format = %q, want %q", snapshot.Format, want)
	}
	// The store was never compacted, so it has every write since version 1.
	versions := -len(snapshot.Values)
	for _, v := range snapshot.Values {
		versions += int(v.Version)
	}
	if versions < 20 {
		t.Errorf("the versions imply %d superseded values, want at least 20", versions)
	}
	if snapshot.SupersededCount != versions {
		t.Errorf("SupersededCount = %d, want %d", snapshot.SupersededCount, versions)
	}
	if len(snapshot.Deleted) > 0 {
		t.Errorf("Deleted = %+v, want none", snapshot.Deleted)
	}
}

// etcdctl prints one line of JSON. Indented output, sorted keys and quoted numbers are accepted
// too.
func TestReadRangeResponse_AcceptsReformattedJSON(t *testing.T) {
	text := loadFixture(t, "get-prefix.json")
	want := mustReadRangeResponse(t, text, 0)
	var parsed any
	if err := json.Unmarshal(text, &parsed); err != nil {
		t.Fatal(err)
	}
	sorted, err := json.MarshalIndent(parsed, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	quoted := bytes.ReplaceAll(bytes.ReplaceAll(text, []byte(`"mod_revision":38`), []byte(`"mod_revision":"38"`)),
		[]byte(`"version":1,`), []byte(`"version":"1",`))
	for name, text := range map[string][]byte{"sorted": sorted, "quoted": quoted} {
		t.Run(name, func(t *testing.T) {
			if !IsRangeResponse(text[:4096]) {
				t.Error("IsRangeResponse() = false, want true")
			}
			if diff := cmp.Diff(want.Values, mustReadRangeResponse(t, text, 0).Values); diff != "" {
				t.Errorf("Values mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestReadRangeResponse_KeepsValidEntryOfDamagedResponse(t *testing.T) {
	const response = `{"header":{"revision":9},"kvs":[{"key":"!","mod_revision":3},` +
		`{"key":"bm9kZXNfY29uZmln","mod_revision":4,"version":2,"value":"Ag=="},{"key":"eA=="}],"more":true,"count":7}`
	s := mustReadRangeResponse(t, []byte(response), 0)
	// The version in the response is etcd's, and not Restate's.
	want := []stores.Value{{Key: "nodes_config", Version: 0, Payload: []byte{2}, Revision: 4}}
	if diff := cmp.Diff(want, s.Values); diff != "" {
		t.Errorf("Values mismatch (-want +got):\n%s", diff)
	}
	if len(s.ReadErrors) != 3 {
		t.Errorf("ReadErrors = %v, want three", s.ReadErrors)
	}
}

// etcdctl appends a hash to a snapshot, so every flipped bit and every truncation must be reported.
func TestReadDatabase_ReportsCorruptSnapshots(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	database := loadFixture(t, "snapshot.db.gz")
	damaged := bytes.Clone(database)
	for i := 0; i < len(database); i += 1 + len(database)/6000 {
		damaged[i] ^= 1 << (i % 8)
		if s, err := ReadDatabase("x", bytes.NewReader(damaged), int64(len(damaged))); err == nil && len(s.ReadErrors) == 0 {
			t.Fatalf("corruption of byte %d was not reported", i)
		}
		damaged[i] = database[i]
	}
	intact := mustReadDatabase(t, database)
	for n := 0; n < len(database); n += 509 {
		s, err := ReadDatabase("x", bytes.NewReader(database[:n]), int64(n))
		if err == nil && len(s.ReadErrors) == 0 && n < len(database)-32 {
			t.Fatalf("truncation at %d of %d was not reported", n, len(database))
		}
		for i := 0; err == nil && i < len(s.Values); i++ {
			if !slices.ContainsFunc(intact.Values, func(v stores.Value) bool {
				return v.Key == s.Values[i].Key && v.Version >= s.Values[i].Version
			}) {
				t.Fatalf("cut at %d: %+v was never written", n, s.Values[i])
			}
		}
	}
}

// The database in a member's data directory has no hash, and may have unused space at the end.
func TestReadDatabase_AcceptsDatabaseOfMember(t *testing.T) {
	snapshot := loadFixture(t, "snapshot.db.gz")
	s := mustReadDatabase(t, slices.Concat(snapshot[:len(snapshot)-32], make([]byte, 8192)))
	if len(s.ReadErrors) > 0 {
		t.Errorf("ReadErrors = %v, want none", s.ReadErrors)
	}
	if got, want := len(s.Values), len(mustReadDatabase(t, snapshot).Values); got != want {
		t.Errorf("read %d values, want %d as in the snapshot", got, want)
	}
}

// writeBoltFile creates a database with the bbolt library, populates it with fill, and returns the
// file's contents.
func writeBoltFile(t interface {
	Helper()
	Fatal(...any)
}, dir string, pageSize int, fill func(tx *bbolt.Tx) error) []byte {
	t.Helper()
	path := filepath.Join(dir, "written.db")
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{PageSize: pageSize, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Update(fill); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// boltFile must read back random buckets exactly as the bbolt library wrote them.
func TestBoltFile_MatchesBboltLibrary(t *testing.T) {
	dir := t.TempDir()
	property.Check(t, func(t *rapid.T) {
		buckets := rapid.MapOfN(rapid.StringMatching(`[a-z]{1,5}`),
			rapid.MapOfN(rapid.StringN(1, 30, 60), rapid.SliceOfN(rapid.Byte(), 0, 40), 0, 60), 0, 4).Draw(t, "buckets")
		longest := rapid.IntRange(0, 9000).Draw(t, "longest")
		text := writeBoltFile(t, dir, rapid.SampledFrom([]int{1024, 4096}).Draw(t, "page size"), func(tx *bbolt.Tx) error {
			for name, entries := range buckets {
				b, err := tx.CreateBucket([]byte(name))
				if err != nil {
					return err
				}
				for key, value := range entries {
					if len(value) == 7 {
						value = bytes.Repeat(value, longest/7)
						entries[key] = value
					}
					if err := b.Put([]byte(key), value); err != nil {
						return err
					}
				}
			}
			return nil
		})
		if !IsDatabase(text[:min(SniffSize, len(text))]) {
			t.Fatal("IsDatabase() = false, want true")
		}
		readErr := func(at int64, err error) { t.Fatalf("reading byte %d failed: %v", at, err) }
		f, err := openBoltFile(bytes.NewReader(text), int64(len(text)), readErr)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		f.walkTree(f.rootPage, 0, func(name, value []byte, flags uint32) {
			names = append(names, string(name))
			got, before := make(map[string][]byte), ""
			f.walkBucket(value, func(key, value []byte, flags uint32) {
				if flags != 0 {
					t.Fatalf("%q has the flags %d, want 0", key, flags)
				}
				if before != "" && before >= string(key) {
					t.Fatalf("%q is out of order after %q", key, before)
				}
				before = string(key)
				got[before] = append([]byte{}, value...)
			})
			if !maps.EqualFunc(got, buckets[string(name)], bytes.Equal) {
				t.Fatalf("bucket %q: %v, want %v", name, got, buckets[string(name)])
			}
		})
		if want := slices.Sorted(maps.Keys(buckets)); !slices.Equal(names, want) {
			t.Fatalf("buckets %q, want %q", names, want)
		}
	})
}

// A txn is one etcd transaction in a synthetic database: values by key, with nil for a deletion.
type txn map[string][]byte

func buildEtcdDatabase(t testing.TB, txns ...txn) []byte {
	t.Helper()
	counts := make(map[string]uint64)
	return writeBoltFile(t, t.TempDir(), 4096, func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucket([]byte("key"))
		if err != nil {
			return err
		}
		for main, writes := range txns {
			sub := uint64(0)
			for _, key := range slices.Sorted(maps.Keys(writes)) {
				revision := binary.BigEndian.AppendUint64(nil, uint64(main)+2)
				revision = binary.BigEndian.AppendUint64(append(revision, '_'), sub)
				sub++
				value := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), key)
				if writes[key] == nil {
					revision = append(revision, 't')
					counts[key] = 0
				} else {
					counts[key]++
					value = protowire.AppendVarint(protowire.AppendTag(value, 4, protowire.VarintType), counts[key])
					value = protowire.AppendBytes(protowire.AppendTag(value, 5, protowire.BytesType), writes[key])
				}
				if err := b.Put(revision, value); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func encodeVersion(n uint32) []byte { return binary.LittleEndian.AppendUint32(nil, n) }

func TestReadDatabase_ReplaysRevisions(t *testing.T) {
	const nodes = "nodes_config"
	const versionKey = nodes + versionKeySuffix
	for name, c := range map[string]struct {
		txns       []txn
		values     []stores.Value
		older      int
		deleted    []stores.Value
		readErrors []string
		others     int
	}{
		"empty": {},
		"two versions": {
			txns:   []txn{{nodes: []byte("a"), versionKey: encodeVersion(1)}, {nodes: []byte("b"), versionKey: encodeVersion(2)}},
			values: []stores.Value{{Key: nodes, Version: 2, Payload: []byte("b"), Revision: 3}},
			older:  1,
		},
		"deleted and written again": {
			txns: []txn{{nodes: []byte("a"), versionKey: encodeVersion(7)}, {nodes: nil, versionKey: nil},
				{nodes: []byte("b"), versionKey: encodeVersion(1)}},
			values:  []stores.Value{{Key: nodes, Version: 1, Payload: []byte("b"), Revision: 4}},
			older:   1,
			deleted: []stores.Value{{Key: nodes, Revision: 3}},
		},
		"deleted": {
			txns:    []txn{{nodes: []byte("a"), versionKey: encodeVersion(7)}, {nodes: nil, versionKey: nil}},
			older:   1,
			deleted: []stores.Value{{Key: nodes, Revision: 3}},
		},
		"Restate 1.1": {
			txns:   []txn{{nodes: []byte("a")}, {nodes: []byte("b")}, {nodes: []byte("c")}},
			values: []stores.Value{{Key: nodes, Payload: []byte("c"), Revision: 4}},
			older:  2,
		},
		"without a version": {
			txns: []txn{{nodes: []byte("a")}, {"pp_epoch_0": []byte("b"), "pp_epoch_0::version": encodeVersion(9)}},
			values: []stores.Value{{Key: nodes, Payload: []byte("a"), Revision: 2},
				{Key: "pp_epoch_0", Version: 9, Payload: []byte("b"), Revision: 3}},
			readErrors: []string{"there is no nodes_config::version: Restate 1.2 and later treat the key as missing"},
		},
		"version key written separately": {
			txns: []txn{{nodes: []byte("a"), versionKey: encodeVersion(1)}, {versionKey: encodeVersion(5)},
				{"pp_epoch_1::version": encodeVersion(1)}},
			values:     []stores.Value{{Key: nodes, Version: 5, Payload: []byte("a"), Revision: 2}},
			readErrors: []string{"pp_epoch_1::version exists without pp_epoch_1: Restate treats the key as missing"},
		},
		"malformed version": {
			txns:       []txn{{nodes: []byte("a"), versionKey: []byte("12")}},
			values:     []stores.Value{{Key: nodes, Payload: []byte("a"), Revision: 2}},
			readErrors: []string{"nodes_config::version is not a 4-byte number"},
		},
		"key prefix": {
			txns: []txn{{"a/" + nodes: []byte("a"), "a/" + versionKey: encodeVersion(1), "/registry/" + nodes: []byte("x")},
				{"a/" + nodes: []byte("b"), "a/" + versionKey: encodeVersion(2)}},
			values: []stores.Value{{Key: nodes, Version: 2, Payload: []byte("b"), Revision: 3}},
			older:  1,
			others: 1,
		},
		"other keys": {
			txns:   []txn{{nodes: []byte{}, versionKey: encodeVersion(1), "/registry/pods": []byte("x"), "pp_epoch_007": []byte("y")}},
			values: []stores.Value{{Key: nodes, Version: 1, Payload: []byte{}, Revision: 2}},
			others: 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustReadDatabase(t, buildEtcdDatabase(t, c.txns...))
			if diff := cmp.Diff(c.values, s.Values); diff != "" {
				t.Errorf("Values mismatch (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(c.deleted, s.Deleted); diff != "" {
				t.Errorf("Deleted mismatch (-want +got):\n%s", diff)
			}
			if s.SupersededCount != c.older {
				t.Errorf("SupersededCount = %d, want %d", s.SupersededCount, c.older)
			}
			if s.UnrelatedKeyCount != c.others {
				t.Errorf("UnrelatedKeyCount = %d, want %d", s.UnrelatedKeyCount, c.others)
			}
			var readErrors []string
			for _, p := range s.ReadErrors {
				readErrors = append(readErrors, p.Reason)
			}
			if !slices.Equal(readErrors, c.readErrors) {
				t.Errorf("ReadErrors = %q, want %q", readErrors, c.readErrors)
			}
		})
	}
}

// Keys of different prefixes are never mixed, and no prefix is dropped silently.
func TestReadDatabase_SeveralKeyPrefixes(t *testing.T) {
	withPrefixes := func(prefixes ...string) []byte {
		writes := txn{}
		for _, prefix := range prefixes {
			writes[prefix+"nodes_config"], writes[prefix+"nodes_config::version"] = []byte("of "+prefix), encodeVersion(1)
		}
		return buildEtcdDatabase(t, writes)
	}
	s := mustReadDatabase(t, withPrefixes("", "b/"))
	want := []stores.Value{{Key: "nodes_config", Version: 1, Payload: []byte("of "), Revision: 2}}
	if diff := cmp.Diff(want, s.Values); diff != "" {
		t.Errorf("Values mismatch (-want +got):\n%s", diff)
	}
	if want := []string{"b/"}; !slices.Equal(s.SkippedPrefixes, want) {
		t.Errorf("SkippedPrefixes = %q, want %q", s.SkippedPrefixes, want)
	}
	database := withPrefixes("a/", "b/")
	_, err := ReadDatabase("db", bytes.NewReader(database), int64(len(database)))
	if err == nil || !strings.Contains(err.Error(), `"a/", "b/"`) {
		t.Errorf("ReadDatabase() error = %v, want it to name both prefixes", err)
	}
}

// fixMetaChecksum recomputes the checksum of a modified meta page.
func fixMetaChecksum(page []byte) {
	hash := uint64(14695981039346656037)
	for _, c := range page[16:72] {
		hash = (hash ^ uint64(c)) * 1099511628211
	}
	binary.LittleEndian.PutUint64(page[72:], hash)
}

func TestReadDatabase_MalformedPages(t *testing.T) {
	var txns []txn
	for i := range 200 {
		txns = append(txns, txn{"nodes_config": bytes.Repeat([]byte{byte(i)}, 100), "nodes_config::version": encodeVersion(uint32(i) + 1)})
	}
	intact := buildEtcdDatabase(t, txns...)
	branch := 0
	for p := 2; p < len(intact)/4096; p++ {
		if binary.LittleEndian.Uint16(intact[p*4096+8:]) == branchPageFlag {
			branch = p * 4096
		}
	}
	if branch == 0 {
		t.Fatal("the database has no branch page to damage")
	}
	for name, c := range map[string]struct {
		damage func(b []byte)
		want   string // substring of the error or of a read error
	}{
		"page that contains itself": {func(b []byte) { binary.LittleEndian.PutUint64(b[branch+24:], uint64(branch/4096)) }, "occurs twice"},
		"page referenced twice":     {func(b []byte) { copy(b[branch+24:branch+32], b[branch+40:branch+48]) }, "occurs twice"},
		"page beyond end of file":   {func(b []byte) { binary.LittleEndian.PutUint64(b[branch+24:], 1<<60) }, "is out of range"},
		"wrong page id":             {func(b []byte) { b[branch]++ }, "has the page id"},
		"huge overflow count":       {func(b []byte) { binary.LittleEndian.PutUint32(b[branch+12:], 1<<31) }, "larger than the rest"},
		"too many elements":         {func(b []byte) { binary.LittleEndian.PutUint16(b[branch+10:], 60000) }, "more than it has room for"},
		"element outside its page":  {func(b []byte) { binary.LittleEndian.PutUint32(b[branch+16:], 1<<31) }, "outside of its page"},
		"unknown page":              {func(b []byte) { b[branch+8] = 77 }, "a page of kind 0x4d"},
		"newer format": {func(b []byte) { b[20], b[4096+20] = 3, 3 },
			"bbolt format version 3, but only version 2 is supported"},
		"page size": {func(b []byte) {
			b[25], b[26], b[4096+24], b[4096+25] = 9, 9, 1, 0
			fixMetaChecksum(b)
			fixMetaChecksum(b[4096:])
		}, "a page size of"},
		"first meta page":  {func(b []byte) { clear(b[:512]) }, "the other meta page is used"},
		"second meta page": {func(b []byte) { clear(b[4096 : 4096+512]) }, "the other meta page is used"},
		"both meta pages":  {func(b []byte) { b[70]++; b[4096+70]++ }, "the checksum of a meta page is wrong"},
		"invalid root page": {func(b []byte) {
			b[32], b[4096+32] = 0, 0
			fixMetaChecksum(b)
			fixMetaChecksum(b[4096:])
		}, "page 0 is out of range"},
		"not an etcd database": {func(b []byte) { copy(b, bytes.ReplaceAll(b, []byte("key"), []byte("kez"))) }, "but not from etcd"},
	} {
		t.Run(name, func(t *testing.T) {
			damaged := bytes.Clone(intact)
			c.damage(damaged)
			s, err := ReadDatabase("x", bytes.NewReader(damaged), int64(len(damaged)))
			messages := fmt.Sprint(err)
			if s != nil {
				messages += fmt.Sprint(s.ReadErrors)
			}
			if !strings.Contains(messages, c.want) {
				t.Errorf("ReadDatabase() reports %q, want it to contain %q", messages, c.want)
			}
		})
	}
}

func FuzzReadDatabase(f *testing.F) {
	text := loadFixture(f, "snapshot.db.gz")
	f.Add(text)
	f.Add(text[:len(text)/2])
	small := buildEtcdDatabase(f, txn{"nodes_config": []byte("a"), "nodes_config::version": encodeVersion(1)}, txn{"nodes_config": nil})
	small = small[:parseMeta(small[pageHeaderSize:]).highWaterMark*4096]
	f.Add(small)
	for i := range 8 {
		damaged := bytes.Clone(small)
		damaged[len(small)*i/8+i] ^= 0x11
		f.Add(damaged)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := ReadDatabase("x", bytes.NewReader(text), int64(len(text)))
		if err != nil {
			return
		}
		held := 0
		for _, v := range s.Values {
			held += len(v.Payload)
		}
		if held > len(text) {
			t.Errorf("the payloads have %d bytes, want at most the %d of the input", held, len(text))
		}
		if limit := maxReadErrors + 2*len(s.Values) + 2; len(s.ReadErrors) > limit {
			t.Errorf("ReadDatabase() reports %d read errors, want at most %d", len(s.ReadErrors), limit)
		}
	})
}

func FuzzReadRangeResponse(f *testing.F) {
	text := loadFixture(f, "get-prefix.json")
	for n := 0; n < len(text); n += 1000 {
		f.Add(text[:len(text)-n])
	}
	f.Add([]byte(`{"header":{"revision":9},"kvs":[{"key":"bm9kZXNfY29uZmln","mod_revision":"4","value":"Ag=="},{"key":1}],"more":true,"count":7}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if s, err := ReadRangeResponse("x", bytes.NewReader(text), int64(len(text))); err == nil && s == nil {
			t.Error("ReadRangeResponse() = nil, nil, want a store or an error")
		}
		IsRangeResponse(text)
		IsDatabase(text)
	})
}
