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

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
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
	if len(unread) > 0 {
		t.Fatalf("Read(%q) could not read %v", dirs, unread)
	}
	if len(found) != 1 {
		t.Fatalf("Read(%q) returned %d stores, want 1", dirs, len(found))
	}
	return found[0]
}

// readIntactStore is like readSingleStore, and also fails the test if the store has read errors.
func readIntactStore(t testing.TB, fsys fs.FS, dirs ...string) *stores.Store {
	t.Helper()
	s := readSingleStore(t, fsys, dirs...)
	if len(s.ReadErrors) > 0 {
		t.Errorf("Read(%q) has the read errors %v, want none", dirs, s.ReadErrors)
	}
	return s
}

// renderValue returns v as restatectl would print it, and checks that the stored version matches
// the version in the payload.
func renderValue(t testing.TB, v stores.Value) string {
	t.Helper()
	value, err := valuejson.Render(v.Key, v.Payload)
	if err != nil {
		t.Fatalf("Render(%s) failed: %v", v.Key, err)
	}
	if value.Err != nil {
		t.Fatalf("Render(%s) is partial: %v", v.Key, value.Err)
	}
	if version := uint32(gjson.GetBytes(value.Text, "version").Uint()); version != v.Version {
		t.Errorf("%s is stored as version %d, want version %d as in its payload", v.Key, v.Version, version)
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
	s := readIntactStore(t, rocksDBFixtures, "raft-crash")
	t.Run("values", func(t *testing.T) {
		const want = "bifrost_config v17 @52, nodes_config v9 @42, partition_table v1 @4, pp_epoch_0 v4 @44, " +
			"pp_epoch_1 v4 @43, pp_epoch_2 v7 @51, pp_epoch_3 v4 @45, rule_book v1 @20, schema_registry v1 @19"
		if got := summarizeValues(s.Values); got != want {
			t.Errorf("Values = %q, want %q", got, want)
		}
		for _, v := range s.Values {
			printed, err := os.ReadFile("testdata/raft-crash/" + v.Key + ".json")
			if err != nil {
				continue // not every document was printed
			}
			if diff := cmp.Diff(string(printed), renderValue(t, v)); diff != "" {
				t.Errorf("%s mismatch (-printed +read):\n%s", v.Key, diff)
			}
		}
	})
	t.Run("description", func(t *testing.T) {
		type description struct {
			Kind            stores.Kind
			Name, Format    string
			Size            int64
			SupersededCount int
		}
		got := description{s.Kind, s.Name, s.Format, s.Size, s.SupersededCount}
		want := description{
			Kind: stores.MetadataServer, Name: "raft-crash", Format: "RocksDB, format version 6",
			Size: 20685, SupersededCount: 39,
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("store mismatch (-want +got):\n%s", diff)
		}
	})
	t.Run("Raft state", func(t *testing.T) {
		want := &stores.RaftState{
			Members: []stores.Member{{
				Directory:   "raft-crash",
				NodeName:    "node-a",
				NodeID:      1,
				Voters:      []uint64{1},
				CommitIndex: 1,
				Snapshot:    stores.EntryID{Index: 1, Term: 1},
				LastEntry:   stores.EntryID{Index: 52, Term: 5},
			}},
			CommitIndex:      52, // a single voter is its own majority
			CommitIndexExact: true,
		}
		ignored := cmpopts.IgnoreFields(stores.Member{}, "ClusterName", "Fingerprint", "Size")
		if diff := cmp.Diff(want, s.Raft, ignored); diff != "" {
			t.Errorf("Raft mismatch (-want +got):\n%s", diff)
		}
	})
}

// In this three-node cluster, n3 was killed early, n2 was stopped while n1 continued, and then both
// were killed. The last write of n1 was never replicated.
func TestRead_ThreeMembers(t *testing.T) {
	const n1, n2, n3 = "n1/replicated-metadata-server", "n2/replicated-metadata-server", "n3/replicated-metadata-server"
	files := os.DirFS("testdata/killed-cluster")
	t.Run("all", func(t *testing.T) {
		s := readIntactStore(t, files, n3, n1, n2)
		const wantValues = "bifrost_config v28 @83, nodes_config v31 @93, partition_table v10 @92, pp_epoch_0 v16 @78"
		if got := summarizeValues(s.Values); got != wantValues {
			t.Errorf("Values = %q, want %q", got, wantValues)
		}
		voters := []uint64{1, 2, 3}
		want := &stores.RaftState{
			Members: []stores.Member{
				{Directory: n1, NodeID: 1, Voters: voters, LastEntry: stores.EntryID{Index: 93, Term: 8}},
				{Directory: n2, NodeID: 2, Voters: voters, LastEntry: stores.EntryID{Index: 92, Term: 8}},
				{Directory: n3, NodeID: 3, Voters: voters, LastEntry: stores.EntryID{Index: 19, Term: 2}},
			},
			SourceMember:     0,
			CommitIndex:      92,
			CommitIndexExact: true,
		}
		ignored := cmpopts.IgnoreFields(stores.Member{},
			"NodeName", "ClusterName", "Fingerprint", "Size", "CommitIndex", "Snapshot")
		if diff := cmp.Diff(want, s.Raft, ignored); diff != "" {
			t.Errorf("Raft mismatch (-want +got):\n%s", diff)
		}
	})
	type commit struct {
		source string
		index  uint64
		exact  bool
	}
	for name, test := range map[string]struct {
		dirs []string
		want commit
	}{
		// n1's persisted commit index; the other members may have entry 93 too
		"n1":    {[]string{n1}, commit{source: n1, index: 92}},
		"n2 n3": {[]string{n2, n3}, commit{source: n2, index: 92, exact: true}},
		"n1 n2": {[]string{n1, n2}, commit{source: n1, index: 92}}, // n3 could have entry 93
		"n3":    {[]string{n3}, commit{source: n3, index: 19, exact: true}},
	} {
		t.Run(name, func(t *testing.T) {
			s := readSingleStore(t, files, test.dirs...)
			if got := (commit{s.Name, s.Raft.CommitIndex, s.Raft.CommitIndexExact}); got != test.want {
				t.Errorf("Read() found the commit index %+v, want %+v", got, test.want)
			}
		})
	}
}

// checkContainsDocuments checks that dir has want JSON documents, and that each equals the
// rendering of one of values.
func checkContainsDocuments(t *testing.T, values []stores.Value, dir string, want int) {
	t.Helper()
	names, err := filepath.Glob(dir + "/*.json")
	if err != nil {
		t.Fatal(err)
	}
	if len(names) != want {
		t.Fatalf("%s has %d documents, want %d", dir, len(names), want)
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
	first := s.Values[0]
	if first.Key != "bifrost_config" {
		t.Fatalf("the first value has the key %s, want bifrost_config", first.Key)
	}
	if first.Version != 18 {
		t.Errorf("bifrost_config has version %d, want 18", first.Version)
	}
}

// Restate 1.6 uses the same format. The fixture's Raft log was compacted by a snapshot every ten
// entries.
func TestRead_Restate16MetadataServer(t *testing.T) {
	s := readIntactStore(t, os.DirFS("testdata/server-1.6.2"), "replicated-metadata-server")
	checkContainsDocuments(t, s.Values, "testdata/server-1.6.2-before", 5)
	if len(s.Values) != 5 {
		t.Errorf("Values = %q, want 5 values", summarizeValues(s.Values))
	}
	if got := s.Raft.Members[0].Snapshot.Index; got < 10 {
		t.Errorf("the Raft snapshot is at index %d, want at least 10", got)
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
	last := uint64(40) // a longer WAL never has fewer entries
	for cut := 0; cut <= len(whole); cut += 97 {
		files[name] = &fstest.MapFile{Data: whole[:cut]}
		s := readSingleStore(t, files, "m")
		m := s.Raft.Members[0]
		if m.LastEntry.Index < last || m.LastEntry.Index > 52 {
			t.Fatalf("truncated at %d: the last entry is %d, want %d to 52", cut, m.LastEntry.Index, last)
		}
		last = m.LastEntry.Index
		if m.TornWrite == nil {
			if cut > 0 {
				t.Errorf("truncated at %d: TornWrite = nil, want a torn write", cut)
			}
			continue
		}
		if m.TornWrite.Source != name {
			t.Errorf("truncated at %d: the torn write is in %s, want %s", cut, m.TornWrite.Source, name)
		}
		if m.TornWrite.Offset > int64(cut) {
			t.Errorf("truncated at %d: the torn write is at %d, want it within the file", cut, m.TornWrite.Offset)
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
	s := readIntactStore(t, l.Files("m"), "m")
	const want = "bifrost_config v2 @5, nodes_config v2 @11, pp_epoch_0 v1 @10"
	if got := summarizeValues(s.Values); got != want {
		t.Errorf("Values = %q, want %q", got, want)
	}
	if got, want := summarizeValues(s.Deleted), "pp_epoch_0 v0 @9 deleted"; got != want {
		t.Errorf("Deleted = %q, want %q", got, want)
	}
	if s.SupersededCount != 3 {
		t.Errorf("SupersededCount = %d, want 3", s.SupersededCount)
	}
	if s.Raft.CommitIndex != 11 {
		t.Errorf("CommitIndex = %d, want 11", s.Raft.CommitIndex)
	}
}

// Entries after a gap in the Raft log are not applied.
func TestRead_StopsReplayAtLogGap(t *testing.T) {
	l := new(serverBuilder).Bootstrap(1, 1, 1, 0, 1).AppendEntry(2, encodeWrite("a", 1, 0))
	l.LastIndex++ // leave a gap at index 3
	l.AppendEntry(2, encodeWrite("a", 2, 0)).AppendEntry(2, encodeWrite("a", 3, 0))
	s := readSingleStore(t, l.Files("m"), "m")
	if got, want := summarizeValues(s.Values), "a v1 @2, nodes_config v1 @1"; got != want {
		t.Errorf("Values = %q, want %q", got, want)
	}
	if len(s.ReadErrors) != 1 {
		t.Fatalf("ReadErrors = %v, want one", s.ReadErrors)
	}
	const want = "entry 3 of the raft log is missing or cannot be read: the 2 entries from there on are not applied"
	if got := s.ReadErrors[0].Reason; !strings.Contains(got, want) {
		t.Errorf("the read error is %q, want it to contain %q", got, want)
	}
}

// A malformed write in a readable entry is reported and skipped.
func TestRead_SkipsMalformedWrite(t *testing.T) {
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
		t.Run(name, func(t *testing.T) {
			l := new(serverBuilder).Bootstrap(1, 1, 1, 0, 1).AppendEntry(1, data).AppendEntry(1, encodeWrite("b", 1, 0))
			s := readSingleStore(t, l.Files("m"), "m")
			if got, want := summarizeValues(s.Values), "b v1 @3, nodes_config v1 @1"; got != want {
				t.Errorf("Values = %q, want %q", got, want)
			}
			if len(s.ReadErrors) != 1 {
				t.Errorf("ReadErrors = %v, want one", s.ReadErrors)
			}
		})
	}
}

// readMembers reads the store that members form. Their directories are m1, m2 and so on.
func readMembers(t *testing.T, members []*serverBuilder) *stores.Store {
	t.Helper()
	files := fstest.MapFS{}
	var dirs []string
	for i, m := range members {
		dirs = append(dirs, fmt.Sprintf("m%d", i+1))
		maps.Copy(files, m.Files(dirs[i]))
	}
	return readSingleStore(t, files, dirs...)
}

func TestRead_CommitIndexAndConflicts(t *testing.T) {
	member := func(node uint64, commit uint64) *serverBuilder {
		return new(serverBuilder).Bootstrap(node, 1, 1, commit, 1, 2, 3).
			AppendEntry(2, encodeWrite("a", 1, 0)).
			AppendEntry(2, encodeWrite("a", 2, 0))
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
			s := readMembers(t, test.members)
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
				t.Errorf("the Raft state is %q, want %q", got, test.want)
			}
		})
	}
}

// A new server has all its data in the WAL. Without a manifest, the default column family ids
// identify that data.
func TestRead_WALWithoutManifest(t *testing.T) {
	files := os.DirFS("testdata")
	for _, dir := range []string{"killed-cluster/n3", "server-1.6.2"} {
		t.Run(dir, func(t *testing.T) {
			dir := dir + "/replicated-metadata-server"
			want := summarizeValues(readSingleStore(t, files, dir).Values)
			if want == "" {
				t.Fatal("the whole directory has no values to compare with")
			}
			text, err := fs.ReadFile(files, dir+"/000004.log")
			if err != nil {
				t.Fatal(err)
			}
			alone := readSingleStore(t, fstest.MapFS{"m/000004.log": {Data: text}}, "m")
			if alone.Kind != stores.MetadataServer {
				t.Errorf("Kind = %q, want %q", alone.Kind, stores.MetadataServer)
			}
			if got := summarizeValues(alone.Values); got != want {
				t.Errorf("Values = %q, want %q", got, want)
			}
		})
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
	const (
		c       = `"cluster_fingerprint":9,"cluster_name":"c"`
		d       = `"cluster_fingerprint":8,"cluster_name":"c"`
		renamed = `"cluster_fingerprint":9,"cluster_name":"x"`
		old     = `"cluster_name":"old"`
	)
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
		t.Run(name, func(t *testing.T) {
			r := readMembers(t, test.members).Raft
			used := r.Members[r.SourceMember]
			got := fmt.Sprintf("%s of %s %d, agreed on %d", used.Directory, used.ClusterName, used.Fingerprint, r.CommitIndex)
			for _, c := range r.Conflicts {
				got += fmt.Sprintf(", %s is foreign", r.Members[c.Member].Directory)
				if !c.OtherCluster {
					t.Errorf("the conflict with %s has OtherCluster = false, want true", r.Members[c.Member].Directory)
				}
			}
			if got != test.want {
				t.Errorf("the Raft state is %q, want %q", got, test.want)
			}
		})
	}
}

// The loglet state on disk matches what the log server reported just before it was killed.
func TestRead_KilledLogServer(t *testing.T) {
	s := readIntactStore(t, rocksDBFixtures, "log-server-killed")
	type row struct {
		Loglet     string `json:"loglet_id"`
		LocalTail  uint64 `json:"local_tail"`
		Sealed     bool   `json:"is_sealed"`
		TrimPoint  uint32 `json:"trim_point"`
		GlobalTail uint32 `json:"known_global_tail"`
		Sequencer  string
	}
	var rows []row
	text, err := os.ReadFile("testdata/log-server-killed.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &rows); err != nil {
		t.Fatal(err)
	}
	if len(rows) != 10 { // the server reported only the loglets used since it started
		t.Errorf("the server reported %d loglets, want 10", len(rows))
	}
	if got := len(s.LogServer.Loglets); got != 11 {
		t.Errorf("read %d loglets, want 11", got)
	}
	if s.LogServer.NodeID != 1 {
		t.Errorf("NodeID = %d, want 1", s.LogServer.NodeID)
	}
	stored := make(map[cluster.LogletID]stores.Loglet)
	for _, l := range s.LogServer.Loglets {
		stored[cluster.LogletID(l.ID)] = l
	}
	for _, want := range rows {
		t.Run(want.Loglet, func(t *testing.T) {
			id, _ := cluster.ParseLogletID(want.Loglet)
			l, ok := stored[id]
			if !ok { // nothing is persisted for a loglet that was only queried
				l = stores.Loglet{LocalTail: 1}
			}
			got := row{
				Loglet: want.Loglet, LocalTail: l.LocalTail, Sealed: l.Sealed,
				TrimPoint: l.TrimPoint, GlobalTail: l.KnownGlobalTail,
			}
			if l.Sequencer.Node > 0 {
				got.Sequencer = fmt.Sprintf("N%d:%d", l.Sequencer.Node, l.Sequencer.Generation)
			}
			if got.GlobalTail == 0 { // the global tail of an empty loglet is known but not persisted
				want.GlobalTail = 0
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("loglet mismatch (-reported +on disk):\n%s", diff)
			}
		})
	}
}

func TestRead_PartialCopyOfLogServer(t *testing.T) {
	s := readSingleStore(t, rocksDBFixtures, "log-store-clean")
	sequencer := struct{ Node, Generation uint32 }{1, 2}
	want := &stores.LogServerState{NodeID: 1, Loglets: []stores.Loglet{
		{ID: 0, Sealed: true, LocalTail: 5, KnownGlobalTail: 5, Sequencer: sequencer},
		{ID: 1, Sealed: true, LocalTail: 1},
		{ID: 2, Sealed: true, LocalTail: 1},
		{ID: 1 << 32, Sealed: true, LocalTail: 5, KnownGlobalTail: 5, Sequencer: sequencer},
		{ID: 2 << 32, Sealed: true, LocalTail: 5, KnownGlobalTail: 5, Sequencer: sequencer},
		{ID: 3 << 32, Sealed: true, LocalTail: 5, KnownGlobalTail: 5, Sequencer: sequencer},
	}}
	if diff := cmp.Diff(want, s.LogServer); diff != "" {
		t.Errorf("LogServer mismatch (-want +got):\n%s", diff)
	}
	if len(s.ReadErrors) != 2 {
		t.Fatalf("ReadErrors = %v, want two", s.ReadErrors)
	}
	if got, want := s.ReadErrors[0].Reason, "no manifest"; !strings.Contains(got, want) {
		t.Errorf("the first read error is %q, want it to contain %q", got, want)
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
		put(2, testrocksdb.Put, key('t', 1), offset(5)),
		put(2, testrocksdb.Merge, key('t', 1), offset(9)),
		put(2, testrocksdb.Merge, key('t', 1), offset(7)),
		put(2, testrocksdb.Merge, key('t', 2), offset(3)),
		put(2, testrocksdb.Put, key('t', 3), "odd"),
		put(2, testrocksdb.Put, key('s', 3), "odd"),
		put(2, testrocksdb.Put, key('g', 3), "odd"),
		put(1, testrocksdb.Put, key('d', 2, 10), ""),
		put(1, testrocksdb.Put, key('d', 2, 11), ""),
		put(1, testrocksdb.Put, key('d', 4, 1<<40), ""),
	))
	families := []testrocksdb.Family{{}, {ID: 1, Name: "data"}, {ID: 2, Name: "metadata"}}
	s := readSingleStore(t, testrocksdb.Database("log-store", map[uint64][]byte{4: log}, nil, families...), "log-store")
	want := []stores.Loglet{
		{ID: 1, TrimPoint: 9, LocalTail: 10},
		{ID: 2, TrimPoint: 3, LocalTail: 12},
		{ID: 3, LocalTail: 1},
	}
	if diff := cmp.Diff(want, s.LogServer.Loglets); diff != "" {
		t.Errorf("Loglets mismatch (-want +got):\n%s", diff)
	}
	if len(s.ReadErrors) != 5 {
		t.Errorf("ReadErrors = %v, want five", s.ReadErrors)
	}
}

// assortedDirectories returns a metadata server's store in c/raft-crash, a log server's in
// c/log-store-clean, a partition store in c/db, a database in a newer format in c/other, and
// c/notes, which is no database.
func assortedDirectories() fstest.MapFS {
	files := fstest.MapFS{"c/notes/README": {}}
	for _, dir := range []string{"raft-crash", "log-store-clean"} {
		entries, _ := fs.ReadDir(rocksDBFixtures, dir)
		for _, entry := range entries {
			content, _ := fs.ReadFile(rocksDBFixtures, path.Join(dir, entry.Name()))
			files["c/"+dir+"/"+entry.Name()] = &fstest.MapFile{Data: content}
		}
	}
	emptyWAL, defaultFamily := map[uint64][]byte{4: nil}, testrocksdb.Family{}
	partition := testrocksdb.Family{ID: 1, Name: "data-0"}
	maps.Copy(files, testrocksdb.Database("c/db", emptyWAL, nil, defaultFamily, partition))

	newer := testrocksdb.Table{Format: 7, Family: 1, FamilyName: "data"}.Encode([]testrocksdb.KeyVersion{{Key: "k"}}, nil)
	data := testrocksdb.Family{ID: 1, Name: "data", Tables: []uint64{20}}
	maps.Copy(files, testrocksdb.Database("c/other", emptyWAL, map[uint64][]byte{20: newer}, defaultFamily, data))
	return files
}

// assortedPaths names the assortedDirectories, and one that does not exist.
var assortedPaths = []string{"c/log-store-clean", "c/notes", "c/db", "c/other", "c/none", "c/raft-crash/"}

func TestRead_ClassifiesDirectoriesByContent(t *testing.T) {
	found, _ := Read(assortedDirectories(), assortedPaths...)
	var got []string
	for _, s := range found {
		got = append(got, fmt.Sprintf("%s: %s", s.Kind, s.Name))
	}
	want := []string{"replicated metadata server: c/raft-crash", "log-server store: c/log-store-clean"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Read() stores mismatch (-want +got):\n%s", diff)
	}
}

func TestRead_SaysWhyDirectoryIsNoStore(t *testing.T) {
	_, unread := Read(assortedDirectories(), assortedPaths...)
	var got []string
	for _, p := range unread {
		got = append(got, p.Source+": "+p.Reason)
	}
	want := []string{
		"c/notes: not a RocksDB database: no manifest, table or write-ahead log",
		"c/db: a partition store: this RocksDB database contains no cluster metadata, and is not read",
		"c/none: file does not exist",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Read() unreadable directories mismatch (-want +got):\n%s", diff)
	}
}

// The unreadable database c/other may be the metadata server with the newest log, so the store that
// could be read may be out of date.
func TestRead_UnreadableDatabaseCountsAgainstMetadataStore(t *testing.T) {
	found, _ := Read(assortedDirectories(), assortedPaths...)
	if len(found) == 0 || found[0].Kind != stores.MetadataServer {
		t.Fatalf("Read() = %v, want the metadata store first", found)
	}
	obstacles := stores.Obstacles(found[0].ReadErrors)
	if len(obstacles) != 1 {
		t.Fatalf("the metadata store has the obstacles %v, want one", obstacles)
	}
	if got, want := obstacles[0].Source, "c/other/000020.sst"; got != want {
		t.Errorf("the obstacle is in %s, want %s", got, want)
	}
}

// A server that has just started has written only its storage marker, which is enough to classify
// it.
func TestRead_ClassifiesByStorageMarker(t *testing.T) {
	for marker, want := range map[string]stores.Kind{`{"id":"n1"}`: stores.MetadataServer, `{"id":1}`: stores.LogServer} {
		t.Run(string(want), func(t *testing.T) {
			l := new(serverBuilder)
			l.Put(2, storageMarkerKey, []byte(marker))
			if got := readIntactStore(t, l.Files("m"), "m").Kind; got != want {
				t.Errorf("with the marker %s, Kind = %q, want %q", marker, got, want)
			}
		})
	}
}
