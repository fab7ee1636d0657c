package datadir

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protowire"

	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
)

// rocksDBFixtures holds databases written by real Restate servers.
var rocksDBFixtures = os.DirFS(testpath.Module("snapshots/internal/rocksdb/testdata"))

// readSingleStore reads dirs, and fails the test unless they form exactly one store.
func readSingleStore(t testing.TB, fsys fs.FS, dirs ...string) *stores.Store {
	t.Helper()
	found, unread := Read(fsys, dirs...)
	if len(unread) > 0 || len(found) != 1 {
		t.Fatalf("%d stores: %v", len(found), unread)
	}
	return found[0]
}

// renderValue returns v as restatectl would print it, and checks that the stored version matches
// the version in the payload.
func renderValue(t testing.TB, v stores.Value) string {
	t.Helper()
	value, err := valuejson.Render(v.Key, v.Payload)
	if err != nil {
		t.Fatalf("%s: %v", v.Key, err)
	}
	if value.Err != nil {
		t.Fatalf("%s: %v", v.Key, value.Err)
	}
	if version := uint32(gjson.GetBytes(value.Text, "version").Uint()); version != v.Version {
		t.Errorf("%s: version %d is stored as %d", v.Key, version, v.Version)
	}
	return string(value.Text)
}

// summarizeValues formats the key, version and revision of each value.
func summarizeValues(values []stores.Value) string {
	var parts []string
	for _, v := range values {
		deleted := ""
		if v.Payload == nil {
			deleted = " deleted"
		}
		parts = append(parts, fmt.Sprintf("%s v%d @%d%s", v.Key, v.Version, v.Revision, deleted))
	}
	return strings.Join(parts, ", ")
}

// The directory of a killed server yields the documents that `restatectl metadata get` printed just
// before the kill.
func TestRead_KilledMetadataServer(t *testing.T) {
	s := readSingleStore(t, rocksDBFixtures, "raft-crash")
	const want = "bifrost_config v17 @52, nodes_config v9 @42, partition_table v1 @4, pp_epoch_0 v4 @44, pp_epoch_1 v4 @43, pp_epoch_2 v7 @51, pp_epoch_3 v4 @45, rule_book v1 @20, schema_registry v1 @19"
	if got := summarizeValues(s.Values); got != want {
		t.Errorf("values: %s, want %s", got, want)
	}
	for _, v := range s.Values {
		text, err := os.ReadFile("testdata/raft-crash/" + v.Key + ".json")
		if err == nil && string(text) != renderValue(t, v) {
			t.Errorf("%s differs:\n%s", v.Key, renderValue(t, v))
		}
	}
	if s.SupersededCount != 39 || len(s.ReadErrors) != 0 {
		t.Errorf("%d older values, problems %v", s.SupersededCount, s.ReadErrors)
	}
	if s.Kind != stores.MetadataServer || s.Name != "raft-crash" || s.Format != "RocksDB, format version 6" || s.Size != 20685 {
		t.Errorf("%v %s %s %d", s.Kind, s.Name, s.Format, s.Size)
	}
	m := s.Raft.Members[0]
	if m.NodeName != "node-a" || m.NodeID != 1 || m.CommitIndex != 1 ||
		m.Snapshot != (stores.EntryID{Index: 1, Term: 1}) || m.LastEntry != (stores.EntryID{Index: 52, Term: 5}) {
		t.Errorf("%+v", m)
	}
	if s.Raft.CommitIndex != 52 || !s.Raft.CommitIndexExact { // a single voter is its own majority
		t.Errorf("%+v", s.Raft)
	}
}

// In this three-node cluster, n3 was killed early, n2 was stopped while n1 continued, and then both
// were killed. The last write of n1 was never replicated.
func TestRead_ThreeMembers(t *testing.T) {
	read := func(nodes ...string) *stores.Store {
		for i := range nodes {
			nodes[i] += "/replicated-metadata-server"
		}
		return readSingleStore(t, os.DirFS("testdata/killed-cluster"), nodes...)
	}
	s := read("n3", "n1", "n2")
	if got := summarizeValues(s.Values); got != "bifrost_config v28 @83, nodes_config v31 @93, partition_table v10 @92, pp_epoch_0 v16 @78" {
		t.Errorf("values: %s", got)
	}
	if len(s.ReadErrors) > 0 {
		t.Error(s.ReadErrors)
	}
	r := s.Raft
	if r.SourceMember != 0 || r.CommitIndex != 92 || !r.CommitIndexExact || len(r.Conflicts) != 0 {
		t.Errorf("%+v", r)
	}
	var lasts []string
	for _, m := range r.Members {
		lasts = append(lasts, fmt.Sprintf("%s N%d %d@%d of %v", path.Dir(m.Directory), m.NodeID, m.LastEntry.Index,
			m.LastEntry.Term, m.Voters))
	}
	if got := strings.Join(lasts, ", "); got != "n1 N1 93@8 of [1 2 3], n2 N2 92@8 of [1 2 3], n3 N3 19@2 of [1 2 3]" {
		t.Error(got)
	}
	for dirs, want := range map[string]string{
		// n1's persisted commit index; the other members may have entry 93 too
		"n1":    "n1 92 false",
		"n2 n3": "n2 92 true",
		"n1 n2": "n1 92 false", // n3 could have entry 93
		"n3":    "n3 19 true",
	} {
		s := read(strings.Fields(dirs)...)
		if got := fmt.Sprintf("%s %d %t", path.Dir(s.Name), s.Raft.CommitIndex, s.Raft.CommitIndexExact); got != want {
			t.Errorf("%s: got %s, want %s", dirs, got, want)
		}
	}
}

// checkContainsDocuments checks that dir has want JSON documents, and that each equals the
// rendering of one of values.
func checkContainsDocuments(t *testing.T, values []stores.Value, dir string, want int) {
	t.Helper()
	names, err := filepath.Glob(dir + "/*.json")
	if err != nil || len(names) != want {
		t.Fatalf("%s has %d documents: %v", dir, len(names), err)
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		key := strings.TrimSuffix(filepath.Base(name), ".json")
		if !slices.ContainsFunc(values, func(v stores.Value) bool { return v.Key == key && renderValue(t, v) == string(text) }) {
			t.Errorf("%s is not in the store", name)
		}
	}
}

// A server whose data is entirely in SST files is read like one with data in its WAL.
func TestRead_DataOnlyInSSTFiles(t *testing.T) {
	s := readSingleStore(t, os.DirFS("testdata"), "unknown-node")
	if v := s.Values[0]; v.Key != "bifrost_config" || v.Version != 18 {
		t.Errorf("%s v%d", v.Key, v.Version)
	}
}

// Restate 1.6 uses the same format. The fixture's Raft log was compacted by a snapshot every ten
// entries.
func TestRead_Restate16MetadataServer(t *testing.T) {
	s := readSingleStore(t, os.DirFS("testdata/server-1.6.2"), "replicated-metadata-server")
	checkContainsDocuments(t, s.Values, "testdata/server-1.6.2-before", 5)
	if m := s.Raft.Members[0]; m.Snapshot.Index < 10 || len(s.Values) != 5 || len(s.ReadErrors) > 0 {
		t.Errorf("%+v, %d values, %v", m, len(s.Values), s.ReadErrors)
	}
}

// A WAL that ends in the middle of a record is replayed up to that record.
func TestRead_TornWAL(t *testing.T) {
	files := fstest.MapFS{}
	entries, _ := fs.ReadDir(rocksDBFixtures, "raft-crash")
	for _, entry := range entries {
		content, err := fs.ReadFile(rocksDBFixtures, "raft-crash/"+entry.Name())
		if err != nil {
			t.Fatal(err)
		}
		files["m/"+entry.Name()] = &fstest.MapFile{Data: content}
	}
	const name = "m/000032.log"
	whole := files[name].Data
	last := uint64(0)
	for cut := 0; cut <= len(whole); cut += 97 {
		files[name] = &fstest.MapFile{Data: whole[:cut]}
		s := readSingleStore(t, files, "m")
		m := s.Raft.Members[0]
		if m.LastEntry.Index < last || m.LastEntry.Index < 40 || m.LastEntry.Index > 52 {
			t.Errorf("cut at %d: the last entry is %d after %d", cut, m.LastEntry.Index, last)
		}
		last = m.LastEntry.Index
		if m.TornWrite == nil && cut > 0 || m.TornWrite != nil && (m.TornWrite.Source != name || m.TornWrite.Offset > int64(cut)) {
			t.Errorf("cut at %d: torn at %+v", cut, m.TornWrite)
		}
	}
}

// serverBuilder builds the directory of a metadata server.
type serverBuilder = testrocksdb.MetadataServer

func bytesField(number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
}

func varintField(field protowire.Number, n uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), n)
}

func concatFields(parts ...[]byte) []byte { return slices.Concat(parts...) }

// dummyPayload returns a payload for tests in which only the version matters.
func dummyPayload(version uint64) []byte { return []byte{2, byte(version)} }

func versionedDummyValue(version uint64) []byte {
	return testrocksdb.VersionedValue(version, dummyPayload(version))
}

// encodeWrite encodes a put of key, or a delete if version is 0. expected is the precondition: the
// current version, 0 for no precondition, or -1 if the key must not exist.
func encodeWrite(key string, version uint64, expected int) []byte {
	return testrocksdb.MetadataWrite(key, version, dummyPayload(version), expected)
}

func TestRead_SkipsWritesWithFailedPrecondition(t *testing.T) {
	l := new(serverBuilder).Bootstrap(1, 1, 1, 0, 1).
		AppendEntry(2, nil).
		AppendEntry(2, encodeWrite("bifrost_config", 1, -1)). // index 3
		AppendEntry(2, encodeWrite("bifrost_config", 9, -1)). // fails: the key exists
		AppendEntry(2, encodeWrite("bifrost_config", 2, 1)).  // index 5
		AppendEntry(2, encodeWrite("bifrost_config", 7, 1)).  // fails: the version is now 2
		AppendEntry(2, encodeWrite("pp_epoch_0", 4, 0)).      // index 7
		AppendEntry(2, encodeWrite("pp_epoch_1", 4, 3)).      // fails: the key does not exist
		AppendEntry(2, encodeWrite("pp_epoch_0", 0, 4)).      // index 9: delete
		AppendEntry(2, encodeWrite("pp_epoch_0", 1, -1)).     // index 10
		AppendEntry(2, encodeWrite("nodes_config", 2, 1))     // index 11
	s := readSingleStore(t, l.Files("m"), "m")
	if got := summarizeValues(s.Values); got != "bifrost_config v2 @5, nodes_config v2 @11, pp_epoch_0 v1 @10" {
		t.Errorf("values: %s", got)
	}
	if got := summarizeValues(s.Deleted); s.SupersededCount != 3 || got != "pp_epoch_0 v0 @9 deleted" {
		t.Errorf("%d older values, deleted: %s", s.SupersededCount, got)
	}
	if s.Raft.CommitIndex != 11 || len(s.ReadErrors) > 0 {
		t.Errorf("%+v, %v", s.Raft, s.ReadErrors)
	}
}

// Entries after a gap in the Raft log are not applied. A malformed write in a readable entry is
// reported and skipped.
func TestRead_StopsReplayAtLogGap(t *testing.T) {
	l := new(serverBuilder).Bootstrap(1, 1, 1, 0, 1).AppendEntry(2, encodeWrite("a", 1, 0))
	l.LastIndex++ // leave a gap at index 3
	l.AppendEntry(2, encodeWrite("a", 2, 0)).AppendEntry(2, encodeWrite("a", 3, 0))
	s := readSingleStore(t, l.Files("m"), "m")
	if got := summarizeValues(s.Values); got != "a v1 @2, nodes_config v1 @1" {
		t.Errorf("values: %s, want %q", got, "a v1 @2, nodes_config v1 @1")
	}
	if len(s.ReadErrors) != 1 || !strings.Contains(s.ReadErrors[0].Reason,
		"entry 3 of the raft log is missing or cannot be read: the 2 entries from there on are not applied") {
		t.Error(s.ReadErrors)
	}
	for name, data := range map[string][]byte{
		"truncated write": encodeWrite("a", 1, 0)[:20],
		"a precondition of unknown kind": concatFields(varintField(2, writePut), bytesField(3, []byte("a")),
			bytesField(4, varintField(1, 77)), bytesField(7, versionedDummyValue(1))),
		"unknown write kind": concatFields(varintField(2, 5), bytesField(3, []byte("a")), bytesField(4, varintField(1, 1))),
		"a put without a value": concatFields(varintField(2, writePut), bytesField(3, []byte("a")),
			bytesField(4, varintField(1, 1))),
		"malformed value": concatFields(varintField(2, writePut), bytesField(3, []byte("a")),
			bytesField(4, varintField(1, 1)), bytesField(7, []byte{0xff})),
		"missing precondition": concatFields(varintField(2, writePut), bytesField(3, []byte("a")),
			bytesField(7, versionedDummyValue(1))),
	} {
		s := readSingleStore(t, new(serverBuilder).Bootstrap(1, 1, 1, 0, 1).AppendEntry(1, data).AppendEntry(1,
			encodeWrite("b", 1, 0)).Files("m"), "m")
		if got := summarizeValues(s.Values); got != "b v1 @3, nodes_config v1 @1" || len(s.ReadErrors) != 1 {
			t.Errorf("%s: %s, %v", name, got, s.ReadErrors)
		}
	}
}

func TestRead_CommitIndexAndConflicts(t *testing.T) {
	member := func(node uint64, commit uint64) *serverBuilder {
		return new(serverBuilder).Bootstrap(node, 1, 1, commit, 1, 2, 3).AppendEntry(2, encodeWrite("a", 1, 0)).AppendEntry(2, encodeWrite("a", 2, 0))
	}
	for _, test := range []struct {
		name    string
		members []*serverBuilder
		want    string
	}{
		{"all members have all entries", []*serverBuilder{member(1, 1), member(2, 1), member(3, 1)}, "m1: committed 3 of 3, settled"},
		{"two of three members have all entries", []*serverBuilder{member(1, 1), member(2, 1)}, "m1: committed 3 of 3, settled"},
		{"single member", []*serverBuilder{member(1, 1)}, "m1: committed 1 of 3"},
		{"single member with current commit index", []*serverBuilder{member(1, 3)}, "m1: committed 3 of 3, settled"},
		{"one member is ahead", []*serverBuilder{member(1, 1), member(2, 1), member(3, 1).AppendEntry(2, nil)},
			"m3: committed 3 of 4, settled"},
		{"one member is ahead and one is missing", []*serverBuilder{member(1, 1), member(3, 1).AppendEntry(2, nil)},
			"m2: committed 3 of 4"},
		{
			"a tail that was overwritten",
			[]*serverBuilder{member(1, 2).AppendEntry(2, encodeWrite("a", 3, 0)).AppendEntry(2, nil), member(2, 2).AppendEntry(3, nil),
				member(3, 2).AppendEntry(3, nil)},
			"m2: committed 4 of 4, settled, m1 differs at 4 (terms 3 and 2)",
		},
		{
			"two clusters",
			[]*serverBuilder{member(1, 3),
				new(serverBuilder).Bootstrap(2, 1, 1, 3, 1, 2, 3).AppendEntry(2, encodeWrite("b", 1, 0)).AppendEntry(2, nil)},
			"m1: committed 3 of 3, settled, m2 differs at 2 (terms 2 and 2) though agreed",
		},
		{
			"different state after the same entries",
			[]*serverBuilder{member(1, 3), func() *serverBuilder {
				l := member(2, 3)
				l.SetSnapshot(1, 1, "x", 1, dummyPayload(1))
				return l
			}()},
			"m1: committed 3 of 3, settled, m2 differs at 1 (terms 1 and 1) though agreed",
		},
		{"a member that has only a later snapshot",
			[]*serverBuilder{member(1, 1), new(serverBuilder).Bootstrap(2, 9, 2, 9, 1, 2, 3)}, "m2: committed 9 of 9, settled"},
	} {
		t.Run(test.name, func(t *testing.T) {
			files := fstest.MapFS{}
			var dirs []string
			for i, m := range test.members {
				dirs = append(dirs, fmt.Sprintf("m%d", i+1))
				maps.Copy(files, m.Files(dirs[i]))
			}
			s := readSingleStore(t, files, dirs...)
			r := s.Raft
			got := fmt.Sprintf("%s: committed %d of %d", s.Name, r.CommitIndex, r.Members[r.SourceMember].LastEntry.Index)
			if r.CommitIndexExact {
				got += ", settled"
			}
			for _, c := range r.Conflicts {
				got += fmt.Sprintf(", %s differs at %d (terms %d and %d)", r.Members[c.Member].Directory, c.Index, c.Terms[0], c.Terms[1])
				if c.SafetyViolation {
					got += " though agreed"
				}
			}
			if got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

// A new server has all its data in the WAL. Without a manifest, the default column family ids
// identify that data.
func TestRead_WALWithoutManifest(t *testing.T) {
	files := os.DirFS("testdata")
	for _, dir := range []string{"killed-cluster/n3", "server-1.6.2"} {
		dir += "/replicated-metadata-server"
		whole := readSingleStore(t, files, dir)
		text, err := fs.ReadFile(files, dir+"/000004.log")
		if err != nil {
			t.Fatal(err)
		}
		alone := readSingleStore(t, fstest.MapFS{"m/000004.log": {Data: text}}, "m")
		if got, want := summarizeValues(alone.Values), summarizeValues(whole.Values); alone.Kind != stores.MetadataServer || got != want || want == "" {
			t.Errorf("%s: %v, %s, want %s", dir, alone.Kind, got, want)
		}
	}
}

// A member of another cluster is recognized by its nodes_config, even if the logs do not overlap,
// and does not count towards a majority. If no cluster has records or services, the one with the
// most members is chosen.
func TestRead_MemberOfAnotherCluster(t *testing.T) {
	memberOf := func(cluster string, node, index uint64) *serverBuilder {
		l := new(serverBuilder).Bootstrap(node, index, index, index, 1, 2, 3)
		l.SetSnapshot(index, index, "nodes_config", index, fmt.Appendf(nil, "\x05{\"version\":%d,%s}", index, cluster))
		return l.AppendEntry(index, encodeWrite("a", 1, 0))
	}
	const c, d, renamed, old = `"cluster_fingerprint":9,"cluster_name":"c"`, `"cluster_fingerprint":8,"cluster_name":"c"`, `"cluster_fingerprint":9,"cluster_name":"x"`, `"cluster_name":"old"`
	for name, test := range map[string]struct {
		members []*serverBuilder
		want    string
	}{
		"one cluster": {[]*serverBuilder{memberOf(c, 1, 5), memberOf(c, 2, 5)}, "m1 of c 9, agreed on 6"},
		"fingerprints": {[]*serverBuilder{memberOf(c, 1, 5), memberOf(c, 3, 5), memberOf(d, 2, 900)},
			"m1 of c 9, agreed on 6, m3 is foreign"},
		"other cluster does not count towards a majority": {[]*serverBuilder{memberOf(c, 1, 5), memberOf(d, 2, 4)},
			"m1 of c 9, agreed on 5, m2 is foreign"},
		"fingerprint over name": {[]*serverBuilder{memberOf(c, 1, 5), memberOf(renamed, 2, 5)}, "m1 of c 9, agreed on 6"},
		"names": {[]*serverBuilder{memberOf(c, 1, 5), memberOf(old, 2, 900)},
			"m2 of old 0, agreed on 900, m1 is foreign"},
	} {
		files := fstest.MapFS{}
		var dirs []string
		for i, m := range test.members {
			dirs = append(dirs, fmt.Sprintf("m%d", i+1))
			maps.Copy(files, m.Files(dirs[i]))
		}
		r := readSingleStore(t, files, dirs...).Raft
		used := r.Members[r.SourceMember]
		got := fmt.Sprintf("%s of %s %d, agreed on %d", used.Directory, used.ClusterName, used.Fingerprint, r.CommitIndex)
		for _, c := range r.Conflicts {
			got += fmt.Sprintf(", %s is foreign", r.Members[c.Member].Directory)
			if !c.OtherCluster {
				got += " and is not"
			}
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

// The loglet state on disk matches what the log server reported just before it was killed.
func TestRead_KilledLogServer(t *testing.T) {
	s := readSingleStore(t, rocksDBFixtures, "log-server-killed")
	var rows []struct {
		Loglet     string `json:"loglet_id"`
		LocalTail  uint64 `json:"local_tail"`
		Sealed     bool   `json:"is_sealed"`
		TrimPoint  uint32 `json:"trim_point"`
		GlobalTail uint32 `json:"known_global_tail"`
		Sequencer  string
	}
	text, err := os.ReadFile("testdata/log-server-killed.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &rows); err != nil {
		t.Fatal(err)
	}
	// the server reported only the loglets used since it started
	if len(rows) != 10 || len(s.LogServer.Loglets) != 11 || s.LogServer.NodeID != 1 || len(s.ReadErrors) > 0 {
		t.Errorf("%d loglets of N%d, the server had %d: %v", len(s.LogServer.Loglets), s.LogServer.NodeID, len(rows), s.ReadErrors)
	}
	for _, row := range rows {
		id, _ := cluster.ParseLogletID(row.Loglet)
		i := slices.IndexFunc(s.LogServer.Loglets, func(l stores.Loglet) bool { return l.ID == uint64(id) })
		if i < 0 {
			// nothing is persisted for a loglet that was only queried
			if row.LocalTail != 1 || row.Sealed || row.TrimPoint > 0 {
				t.Errorf("%s is missing", row.Loglet)
			}
			continue
		}
		l := s.LogServer.Loglets[i]
		sequencer := ""
		if l.Sequencer.Node > 0 {
			sequencer = fmt.Sprintf("N%d:%d", l.Sequencer.Node, l.Sequencer.Generation)
		}
		if l.LocalTail != row.LocalTail || l.Sealed != row.Sealed || l.TrimPoint != row.TrimPoint || sequencer != row.Sequencer ||
			// the global tail of an empty loglet is known but not persisted
			l.KnownGlobalTail != row.GlobalTail && l.KnownGlobalTail != 0 {
			t.Errorf("%s: %+v, the server said %+v", row.Loglet, l, row)
		}
	}
}

func TestRead_PartialCopyOfLogServer(t *testing.T) {
	s := readSingleStore(t, rocksDBFixtures, "log-store-clean")
	if got := fmt.Sprint(s.LogServer); got != "&{1 [{0 true 0 5 5 {1 2}} {1 true 0 1 0 {0 0}} {2 true 0 1 0 {0 0}} {4294967296 true 0 5 5 {1 2}} {8589934592 true 0 5 5 {1 2}} {12884901888 true 0 5 5 {1 2}}]}" {
		t.Error(got)
	}
	if len(s.ReadErrors) != 2 || !strings.Contains(s.ReadErrors[0].Reason, "no manifest") {
		t.Error(s.ReadErrors)
	}
}

// The trim points of a loglet are stored as merge operands, and the highest one applies.
func TestRead_UsesHighestTrimPoint(t *testing.T) {
	key := func(kind byte, rest ...uint64) string {
		b := []byte{kind}
		for _, n := range rest {
			b = binary.BigEndian.AppendUint64(b, n)
		}
		return string(b)
	}
	offset := func(n uint32) string { return string(binary.BigEndian.AppendUint32(nil, n)) }
	put := func(family uint32, op byte, key, value string) testrocksdb.Write {
		return testrocksdb.Write{Family: family, Op: op, Key: key, Value: value}
	}
	log := testrocksdb.Log{}.Encode(testrocksdb.EncodeBatch(1,
		put(2, testrocksdb.Put, key('t', 1), offset(5)), put(2, testrocksdb.Merge, key('t', 1), offset(9)), put(2,
			testrocksdb.Merge, key('t', 1), offset(7)),
		put(2, testrocksdb.Merge, key('t', 2), offset(3)),
		put(2, testrocksdb.Put, key('t', 3), "odd"), put(2, testrocksdb.Put, key('s', 3), "odd"), put(2,
			testrocksdb.Put, key('g', 3), "odd"),
		put(1, testrocksdb.Put, key('d', 2, 10), ""), put(1, testrocksdb.Put, key('d', 2, 11), ""),
		put(1, testrocksdb.Put, key('d', 4, 1<<40), ""),
	))
	families := []testrocksdb.Family{{}, {ID: 1, Name: "data"}, {ID: 2, Name: "metadata"}}
	s := readSingleStore(t, testrocksdb.Database("log-store", map[uint64][]byte{4: log}, nil, families...), "log-store")
	if got := fmt.Sprint(s.LogServer.Loglets); got != "[{1 false 9 10 0 {0 0}} {2 false 3 12 0 {0 0}} {3 false 0 1 0 {0 0}}]" {
		t.Error(got)
	}
	if len(s.ReadErrors) != 5 {
		t.Error(s.ReadErrors)
	}
}

// Read classifies directories by their content, and gives a reason for each directory that is not a
// supported store.
func TestRead_ClassifiesDirectories(t *testing.T) {
	files := fstest.MapFS{"c/notes/README": {}}
	for _, dir := range []string{"raft-crash", "log-store-clean"} {
		entries, _ := fs.ReadDir(rocksDBFixtures, dir)
		for _, entry := range entries {
			content, _ := fs.ReadFile(rocksDBFixtures, path.Join(dir, entry.Name()))
			files["c/"+dir+"/"+entry.Name()] = &fstest.MapFile{Data: content}
		}
	}
	for name, file := range testrocksdb.Database("c/db", map[uint64][]byte{4: nil}, nil, testrocksdb.Family{},
		testrocksdb.Family{ID: 1, Name: "data-0"}) {
		files[name] = file
	}
	newer := testrocksdb.Table{Format: 7, Family: 1, FamilyName: "data"}.Encode([]testrocksdb.KeyVersion{{Key: "k"}}, nil)
	for name, file := range testrocksdb.Database("c/other", map[uint64][]byte{4: nil}, map[uint64][]byte{20: newer},
		testrocksdb.Family{}, testrocksdb.Family{ID: 1, Name: "data", Tables: []uint64{20}}) {
		files[name] = file
	}
	found, unread := Read(files, "c/log-store-clean", "c/notes", "c/db", "c/other", "c/none", "c/raft-crash/")
	var got []string
	for _, s := range found {
		got = append(got, fmt.Sprintf("%s: %s", s.Kind, s.Name))
	}
	if text := strings.Join(got, ", "); text != "replicated metadata server: c/raft-crash, log-server store: c/log-store-clean" {
		t.Error(text)
	}
	got = nil
	for _, p := range unread {
		got = append(got, p.Source+": "+p.Reason)
	}
	const want = `c/notes: not a RocksDB database: no manifest, table or write-ahead log
c/db: a partition store: this RocksDB database contains no cluster metadata, and is not read
c/none: file does not exist`
	// for all that can be read of it, c/other is the metadata server with the newest log
	if obstacles := stores.Obstacles(found[0].ReadErrors); len(obstacles) != 1 || obstacles[0].Source != "c/other/000020.sst" {
		t.Errorf("the metadata store has the obstacles %v", obstacles)
	}
	if text := strings.Join(got, "\n"); text != want {
		t.Error(text)
	}
}

// A server that has just started has written only its storage marker, which is enough to classify
// it.
func TestRead_ClassifiesByStorageMarker(t *testing.T) {
	for marker, want := range map[string]stores.Kind{`{"id":"n1"}`: stores.MetadataServer, `{"id":1}`: stores.LogServer} {
		l := new(serverBuilder)
		l.Put(2, storageMarkerKey, []byte(marker))
		s := readSingleStore(t, l.Files("m"), "m")
		if s.Kind != want || len(s.ReadErrors) > 0 {
			t.Errorf("%s: %v %v", marker, s.Kind, s.ReadErrors)
		}
	}
}
