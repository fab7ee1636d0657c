package load_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

// Paths of data from real clusters. The first two have the output of restatectl in "metadata".
var (
	capturedEtcd   = testpath.Captures("exports/etcd-backend-1.7.12/1-healthy")
	capturedBucket = testpath.Captures("stores/object-store-metadata-1.7.12")
	// bucketObjects has one object for each metadata key.
	bucketObjects = capturedBucket + "/bucket/meta/cluster1"
	// rawValues has a file KEY.bin with the stored bytes of each of eight metadata keys.
	rawValues = testpath.Module("snapshots/evidence/stores/valuejson/testdata/etcd")
)

// readFixture returns the content of file, which is decompressed if its name ends in .gz.
func readFixture(t testing.TB, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(file, ".gz") {
		return text
	}
	r, err := gzip.NewReader(bytes.NewReader(text))
	if err == nil {
		text, err = io.ReadAll(r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// etcdSnapshot returns the etcd database of the cluster whose documents are in capturedEtcd.
func etcdSnapshot(t testing.TB) []byte {
	return readFixture(t, testpath.Module("snapshots/internal/etcd/testdata/capture/snapshot.db.gz"))
}

// etcdOutput returns what etcdctl printed for the keys in etcdSnapshot.
func etcdOutput(t testing.TB) []byte {
	return readFixture(t, testpath.Module("snapshots/internal/etcd/testdata/capture/get-prefix.json"))
}

// readFixtureDir loads the files of the directory dir into an in-memory file system.
func readFixtureDir(t testing.TB, dir string) fstest.MapFS {
	t.Helper()
	files := make(fstest.MapFS)
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		files[entry.Name()] = &fstest.MapFile{Data: readFixture(t, path.Join(dir, entry.Name()))}
	}
	return files
}

// A sequentialFS is a file system whose files cannot seek, like the large members of an archive.
type sequentialFS struct{ fs.FS }

type sequentialFile struct{ file fs.File }

func (s sequentialFS) Open(name string) (fs.File, error) {
	f, err := s.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return sequentialFile{f}, nil
}

func (s sequentialFile) Read(b []byte) (int, error)       { return s.file.Read(b) }
func (s sequentialFile) Stat() (fs.FileInfo, error)       { return s.file.Stat() }
func (s sequentialFile) Close() error                     { return s.file.Close() }
func (s sequentialFS) Stat(n string) (fs.FileInfo, error) { return fs.Stat(s.FS, n) }

// Every stored value is rendered byte for byte as restatectl printed it for the same cluster.
func TestStores_MatchRestatectlOutput(t *testing.T) {
	for name, test := range map[string]struct {
		files    fstest.MapFS
		export   string // has the output of restatectl in its folder "metadata"
		wantKind stores.Kind
		wantName string // of the store: its file, or the capture "snapshot" if the store is all of it
	}{
		"etcd snapshot": {
			files: fstest.MapFS{"a/any.name": {Data: etcdSnapshot(t)}}, export: capturedEtcd,
			wantKind: stores.EtcdSnapshot, wantName: "a/any.name",
		},
		"etcd output": {
			files: fstest.MapFS{"dump": {Data: etcdOutput(t)}}, export: capturedEtcd,
			wantKind: stores.EtcdRange, wantName: "dump",
		},
		"bucket": {
			files: readFixtureDir(t, bucketObjects), export: capturedBucket,
			wantKind: stores.ObjectStore, wantName: "snapshot",
		},
	} {
		want := wantedValues(test.wantName, exportedDocuments(t, test.export+"/metadata"))
		for access, fsys := range map[string]fs.FS{"random access": test.files, "stream": sequentialFS{test.files}} {
			t.Run(name+"/"+access, func(t *testing.T) {
				s, err := load.ReadFS("some/snapshot", fsys, slices.Sorted(maps.Keys(test.files))...)
				if err != nil {
					t.Fatalf("ReadFS() failed: %v", err)
				}
				if got := onlyIntactStore(t, s).Kind; got != test.wantKind {
					t.Errorf("Kind of the store = %v, want %v", got, test.wantKind)
				}
				if diff := cmp.Diff(want, renderedValues(t, s)); diff != "" {
					t.Errorf("documents mismatch (-restatectl +store):\n%s", diff)
				}
			})
		}
	}
}

// onlyIntactStore is like onlyStore. It also fails the test if the store is empty, or if reading it
// revealed any problem.
func onlyIntactStore(t *testing.T, s *evidence.Capture) *stores.Store {
	t.Helper()
	store := onlyStore(t, s)
	switch {
	case store.Size == 0:
		t.Fatal("Size of the store = 0, want its size in bytes")
	case len(store.ReadErrors) > 0:
		t.Fatalf("ReadErrors = %v, want none", store.ReadErrors)
	case len(s.Gaps) > 0:
		t.Fatalf("Gaps = %v, want none", s.Gaps)
	case len(s.Anomalies) > 0:
		t.Fatalf("Anomalies = %v, want none", s.Anomalies)
	case len(s.Duplicates) > 0:
		t.Fatalf("Duplicates = %v, want none", s.Duplicates)
	}
	return store
}

// A renderedValue is the document that is made from a stored value.
type renderedValue struct {
	Key, SourceName      string
	Text                 string
	AfterFirstThird      string // the text if the source is opened at that offset
	Size                 int64
	Complete, HasSecrets bool
}

// renderedValues describes the documents of s, sorted by key.
func renderedValues(t *testing.T, s *evidence.Capture) (values []renderedValue) {
	t.Helper()
	for _, d := range s.Documents {
		values = append(values, renderedValue{
			Key:             d.Key(),
			SourceName:      string(d.Source.Name),
			Text:            sourceText(t, d.Source, 0),
			AfterFirstThird: sourceText(t, d.Source, d.Source.Size/3),
			Size:            d.Source.Size,
			Complete:        d.Complete,
			HasSecrets:      d.Source.HasSecrets,
		})
	}
	slices.SortFunc(values, func(a, b renderedValue) int { return strings.Compare(a.Key, b.Key) })
	return values
}

// wantedValues returns the renderedValues of a store whose values restatectl printed as exported.
func wantedValues(storeName string, exported map[string]string) (values []renderedValue) {
	for _, key := range slices.Sorted(maps.Keys(exported)) {
		printed := exported[key]
		values = append(values, renderedValue{
			Key:             key,
			SourceName:      storeName + "#" + key,
			Text:            printed,
			AfterFirstThird: printed[len(printed)/3:],
			Size:            int64(len(printed)),
			Complete:        true,
			HasSecrets:      key == "schema_registry",
		})
	}
	return values
}

// The stores and the exported documents of one cluster have the same content, and the exported copy
// is preferred.
func TestStores_AgreeWithExportedDocuments(t *testing.T) {
	const keys = 10 // in the export, and in each of the two stores
	files := readFixtureDir(t, capturedEtcd+"/metadata")
	files["etcd/snapshot.db"] = &fstest.MapFile{Data: etcdSnapshot(t)}
	files["etcd/get-prefix.json"] = &fstest.MapFile{Data: etcdOutput(t)}
	s := mustReadAll(t, files)

	if got := len(s.Stores); got != 2 {
		t.Errorf("the capture has %d stores, want 2", got)
	}
	if got := len(s.Documents); got != keys {
		t.Errorf("the capture has %d documents, want %d", got, keys)
	}
	if got := len(s.Duplicates); got != 2*keys {
		t.Errorf("the capture has %d duplicates, want %d from each store", got, keys)
	}
	for _, duplicate := range s.Duplicates {
		kept, discarded := duplicate.Kept, duplicate.Discarded
		if len(kept.FindDifferent(discarded)) > 0 {
			t.Errorf("%s differs from %s, want the same content", kept.Source.Name, discarded.Source.Name)
		}
		if strings.Contains(string(kept.Source.Name), "#") { // a stored value is called STORE#KEY
			t.Errorf("%s is kept, want the exported file", kept.Source.Name)
		}
	}
	for _, d := range s.Documents {
		if d.Version == 0 {
			t.Errorf("Version of %s = 0, want 1 or more", d.Key())
		}
	}
}

// An etcdValue is a metadata value as Restate stores it in etcd.
type etcdValue struct {
	// version is stored beside the value, under the key "KEY::version". 0 omits that key.
	version byte
	// payload begins with a byte that identifies its codec.
	payload string
}

// etcdValues is the content of an etcd store, by metadata key.
type etcdValues map[string]etcdValue

// The first byte of a payload, by codec.
const (
	jsonCodec    = "\x05"
	bilrostCodec = "\x06"
)

const storedNodesV3 = jsonCodec + `{"version":3,"cluster_name":"c","nodes":[],"name_lookup":{}}`

// makeEtcdctlOutput returns the JSON that etcdctl would print for values.
func makeEtcdctlOutput(values etcdValues) string {
	var entries []string
	add := func(key string, value []byte) {
		entries = append(entries, fmt.Sprintf(`{"key":%q,"create_revision":2,"mod_revision":2,"version":1,"value":%q}`,
			base64.StdEncoding.EncodeToString([]byte(key)), base64.StdEncoding.EncodeToString(value)))
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		add(key, []byte(values[key].payload))
		if version := values[key].version; version > 0 {
			add(key+"::version", []byte{version, 0, 0, 0})
		}
	}
	return fmt.Sprintf(`{"header":{"cluster_id":1,"revision":7},"kvs":[%s],"count":%d}`,
		strings.Join(entries, ","), len(entries))
}

// A storeResult summarizes what was read from a store.
type storeResult struct {
	Documents       []string // their sorted keys
	Gaps, Anomalies []string
}

// readEtcdctlOutput reads values from a file called "dump" with the output of etcdctl.
func readEtcdctlOutput(t *testing.T, values etcdValues) storeResult {
	t.Helper()
	s, _ := readAll(testpath.MapFS(fileTree{"dump": makeEtcdctlOutput(values)})) // it may have no document
	onlyStore(t, s)
	result := storeResult{Gaps: sourceGaps(s)}
	for _, d := range s.Documents {
		result.Documents = append(result.Documents, d.Key())
	}
	slices.Sort(result.Documents)
	for _, a := range s.Anomalies {
		result.Anomalies = append(result.Anomalies, fmt.Sprintf("%s is %s, not %s", a.Subject, a.Value, a.Expected))
	}
	return result
}

// Each valid value in etcd yields the document of its key, without gaps or anomalies. A payload is
// one byte that identifies the codec, followed by the encoded document.
func TestStores_ReadValidValues(t *testing.T) {
	const leaderless = jsonCodec + `{"version":1,"epoch":1,"leader_metadata":null,"current":null,"next":null}`
	const ruleBookV1 = bilrostCodec + "\x04\x01" + // followed by one rule
		"\x05\x17\x01*\x14\x04\x01\x09\x02\x04\x0a\x05\x05hello\x08\x84\xd2\xdc\xaf\x9f\x33"
	for name, test := range map[string]struct {
		values etcdValues
		want   storeResult
	}{
		"nodes configuration": {
			values: etcdValues{"nodes_config": {version: 3, payload: storedNodesV3}},
			want:   storeResult{Documents: []string{"nodes_config"}},
		},
		"epoch without a leader": {
			values: etcdValues{"pp_epoch_4": {version: 1, payload: leaderless}},
			want:   storeResult{Documents: []string{"pp_epoch_4"}},
		},
		"rule book": {
			values: etcdValues{
				"nodes_config": {version: 3, payload: storedNodesV3},
				"rule_book":    {version: 1, payload: ruleBookV1},
			},
			want: storeResult{Documents: []string{"nodes_config", "rule_book"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, readEtcdctlOutput(t, test.values)); diff != "" {
				t.Errorf("ReadFS() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// A value that contradicts its key, or the version that is stored beside it, is still read.
func TestStores_ReportContradictionsAsAnomalies(t *testing.T) {
	const emptyRuleBookV1 = bilrostCodec + "\x04\x01"
	const epochOfPartition5 = jsonCodec +
		`{"version":1,"epoch":1,"leader_metadata":{"partition_id":5,"node_id":[1,1]},"current":null,"next":null}`
	for name, test := range map[string]struct {
		values etcdValues
		want   storeResult
	}{
		"version of the nodes": {
			values: etcdValues{"nodes_config": {version: 4, payload: storedNodesV3}},
			want: storeResult{
				Documents: []string{"nodes_config"},
				Gaps: []string{"dump#nodes_config:2:14: " +
					"the version stored alongside the value is 4, expected 3, which is the version in the value"},
				Anomalies: []string{"version stored alongside the value is 4, not 3, which is the version in the value"},
			},
		},
		"version of the rule book": {
			values: etcdValues{
				"nodes_config": {version: 3, payload: storedNodesV3},
				"rule_book":    {version: 2, payload: emptyRuleBookV1},
			},
			want: storeResult{
				Documents: []string{"nodes_config", "rule_book"},
				Anomalies: []string{"version stored alongside the value is 2, not 1, which is the version in the value"},
			},
		},
		"epoch of another partition": {
			values: etcdValues{"pp_epoch_4": {version: 1, payload: epochOfPartition5}},
			want: storeResult{
				Documents: []string{"pp_epoch_4"},
				Anomalies: []string{`leader is {"node_id":[1,1],"partition_id":5}, ` +
					`not a leader of partition 4, to which this epoch metadata belongs`},
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, readEtcdctlOutput(t, test.values)); diff != "" {
				t.Errorf("ReadFS() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// The first byte of a payload identifies its codec. A gap names the file "dump" and the key.
func TestStores_ReportMalformedValues(t *testing.T) {
	for name, test := range map[string]struct {
		values etcdValues
		want   storeResult
	}{
		"undecodable values beside a valid one": {
			values: etcdValues{
				"nodes_config":    {version: 3, payload: storedNodesV3},
				"bifrost_config":  {version: 1, payload: "\x02\x09"}, // codec 2 needs a longer length prefix
				"pp_epoch_7":      {version: 1, payload: "\x01x"},
				"schema_registry": {version: 1, payload: ""},
			},
			want: storeResult{Documents: []string{"nodes_config"}, Gaps: []string{
				"bifrost_config (dump#bifrost_config): the value is truncated within its length prefix",
				"pp_epoch_7 (dump#pp_epoch_7): the value is in codec 1, which restate-lint cannot decode: " +
					"a newer Restate may have written it",
				"schema_registry (dump#schema_registry): the value is empty",
			}},
		},
		"value of another key": {
			values: etcdValues{"bifrost_config": {version: 3, payload: storedNodesV3}},
			want: storeResult{
				Documents: []string{"nodes_config"},
				Gaps:      []string{"bifrost_config (dump#bifrost_config): the value is a nodes_config"},
			},
		},
		"value that is not a document": {
			values: etcdValues{"bifrost_config": {version: 3, payload: jsonCodec + `{"version":3}`}},
			want: storeResult{Gaps: []string{"bifrost_config (dump#bifrost_config): not a Restate metadata document: " +
				`it has no list "nodes" or "logs" at its top level`}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, readEtcdctlOutput(t, test.values)); diff != "" {
				t.Errorf("ReadFS() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// A key that should be in etcd but is not is a gap in the store, here the file "dump". Each value
// needs a second key, KEY::version. A store with nodes, logs and partitions should also have the
// schema registry, and an epoch for each partition.
func TestStores_ReportMissingKeys(t *testing.T) {
	const twoPartitions = jsonCodec + `{"version":1,"num_partitions":2,"partitions":` +
		`[[0,{"key_range":{"start":0,"end":1}}],[1,{"key_range":{"start":2,"end":3}}]]}`
	const epoch = jsonCodec + `{"version":1,"leader_metadata":null,"current":null,"next":null}`
	for name, test := range map[string]struct {
		values etcdValues
		want   storeResult
	}{
		"the version beside a value": {
			values: etcdValues{
				"nodes_config":    {version: 3, payload: storedNodesV3},
				"partition_table": {payload: jsonCodec + `{"version":1,"num_partitions":1}`}, // no version key
			},
			want: storeResult{Documents: []string{"nodes_config", "partition_table"}, Gaps: []string{
				"partition_table (dump): there is no partition_table::version: " +
					"Restate 1.2 and later treat the key as missing",
			}},
		},
		"the schema registry and an epoch": {
			values: etcdValues{
				"nodes_config":    {version: 3, payload: storedNodesV3},
				"bifrost_config":  {version: 1, payload: jsonCodec + `{"version":1,"config":null,"logs":[]}`},
				"partition_table": {version: 1, payload: twoPartitions},
				"pp_epoch_0":      {version: 1, payload: epoch},
			},
			want: storeResult{
				Documents: []string{"bifrost_config", "nodes_config", "partition_table", "pp_epoch_0"},
				Gaps: []string{
					"pp_epoch_1 (dump): null: the key does not exist in the metadata store",
					"schema_registry (dump): null: the key does not exist in the metadata store",
				},
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, readEtcdctlOutput(t, test.values)); diff != "" {
				t.Errorf("ReadFS() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// A value that is damaged in the middle is decoded up to the damage, and the fields before it are
// used. The fixture is version 8 of the nodes configuration of "fmtcluster".
func TestStores_KeepPrefixOfDamagedValue(t *testing.T) {
	payload := readFixture(t, rawValues+"/nodes_config.bin")
	// This node name is decoded late, after the version and the cluster name.
	payload[bytes.Index(payload, []byte("node-a"))] = 0xff
	s := mustReadAll(t, fstest.MapFS{"nodes_config": {Data: payload}})

	d := documentOf(t, s, documents.NodesConfig)
	if d.Complete {
		t.Error("Complete = true, want false")
	}
	if d.Version != 8 {
		t.Errorf("Version = %v, want v8", d.Version)
	}
	if got := s.ClusterName(); got != "fmtcluster" {
		t.Errorf("ClusterName() = %q, want fmtcluster", got)
	}
	if gaps := strings.Join(sourceGaps(s), "\n"); !strings.Contains(gaps, "not UTF-8") {
		t.Errorf(`the value has the gaps %q, want one with "not UTF-8"`, gaps)
	}
}

// Files that each hold the stored bytes of one key form a store, even with a prefix in their names.
func TestStores_ReadRawValueFiles(t *testing.T) {
	files := make(fstest.MapFS)
	for name, file := range readFixtureDir(t, rawValues) {
		if strings.HasSuffix(name, ".bin") {
			files["raw/etcd_"+name] = file
		}
	}
	s := mustReadAll(t, files)

	if len(s.Gaps) > 0 {
		t.Errorf("Gaps = %v, want none", s.Gaps)
	}
	if got := len(s.Documents); got != 8 {
		t.Errorf("the capture has %d documents, want one for each of the 8 files", got)
	}
	if onlyStore(t, s).Format == "" {
		t.Error("Format of the store is empty, want a description")
	}
	if got, want := string(documentOf(t, s, documents.NodesConfig).Source.Name), "raw/etcd_nodes_config.bin"; got != want {
		t.Errorf("the nodes configuration is from %s, want %s", got, want)
	}
}

// Restate deletes a key in a bucket by overwriting its object with "d". Unlike a truncated object,
// that is not a gap in the store.
func TestStores_RecordDeletedObjects(t *testing.T) {
	files := readFixtureDir(t, bucketObjects)
	files["schema_registry"] = &fstest.MapFile{Data: []byte("d")}
	files["bifrost_config"].Data = files["bifrost_config"].Data[:1000]
	s := mustReadAll(t, files)

	deleted := lists.Map(onlyStore(t, s).Deleted, func(value stores.Value) string { return value.Key })
	if want := []string{"schema_registry"}; !slices.Equal(deleted, want) {
		t.Errorf("the deleted keys are %q, want %q", deleted, want)
	}
	wantGaps := []string{"bifrost_config (bifrost_config): bilrost: the message ends in the middle of a field"}
	if got := sourceGaps(s); !slices.Equal(got, wantGaps) {
		t.Errorf("the store has the gaps %q, want %q", got, wantGaps)
	}
	if s.Schema != nil {
		t.Error("Schema is set, want nil for a deleted object")
	}
	if s.Logs != nil {
		t.Error("Logs is set, want nil for a truncated object")
	}
	if s.Nodes == nil {
		t.Error("Nodes = nil, want the intact object to be read")
	}
}

func TestStores_UnreadableStoreIsGap(t *testing.T) {
	// An etcd database has the version of its format, bbolt, in each of its first two pages.
	const pageSize, versionOffset = 4096, 20
	newerDatabase := etcdSnapshot(t)
	newerDatabase[versionOffset], newerDatabase[pageSize+versionOffset] = 3, 3
	newerObject := []byte("e\xa2\x67version\x62V9\x65value\x80") // CBOR for {"version":"V9","value":[]}

	for name, test := range map[string]struct {
		content []byte
		wantErr string
	}{
		"newer database":   {newerDatabase, "bbolt format version 3, but only version 2 is supported"},
		"newer object":     {newerObject, `the object's envelope has version "V9", but only "V1" is supported`},
		"truncated output": {etcdOutput(t)[:300], "the output of etcdctl is truncated"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := readAll(fstest.MapFS{"nodes_config": {Data: test.content}})
			if !strings.Contains(errorText(err), test.wantErr) {
				t.Errorf("ReadFS() error = %v, want %q", err, test.wantErr)
			}
			if gaps := sourceGaps(s); len(gaps) != 1 {
				t.Errorf("the store has the gaps %q, want exactly one", gaps)
			}
		})
	}
}

// An etcd database is a capture, or a part of one. In a folder "etcd" or in the data directory of
// an etcd member, a search assigns it to the directory above. The argument "..." searches the
// working directory. Captures are listed as "name: file, file".
func TestFind_EtcdDatabases(t *testing.T) {
	database := string(etcdSnapshot(t))
	for name, test := range map[string]findCase{
		"file": {
			files:        fileTree{"snapshot.db": database},
			args:         "snapshot.db",
			wantCaptures: []string{"snapshot.db: snapshot.db"},
		},
		"directory": {
			files:        fileTree{"c/snapshot.db": database},
			args:         "c",
			wantCaptures: []string{"c: snapshot.db"},
		},
		"beside documents": {
			files:        fileTree{"c/metadata/x.json": smallNodes, "c/etcd/snapshot.db": database},
			args:         "c",
			wantCaptures: []string{"c: etcd/snapshot.db, metadata/x.json"},
		},
		"alone in the subdirectory etcd": {
			files:        fileTree{"c/etcd/a/snapshot.db": database},
			args:         "...",
			wantCaptures: []string{"c: etcd/a/snapshot.db"},
		},
		"data directory of a member": {
			files:        fileTree{"c/member/snap/db": database, "c/member/wal/0.wal": "x"}, // the WAL is not read
			args:         "c",
			wantCaptures: []string{"c: member/snap/db"},
		},
		"parent of a data directory": {
			files:        fileTree{"c/default.etcd/member/snap/db": database},
			args:         "...",
			wantCaptures: []string{"c: default.etcd/member/snap/db"},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

// A directory that is an argument is a capture if it has exactly one store somewhere below it. The
// argument "..." searches the working directory: there each store is a capture, except that a
// folder "bucket" belongs to its parent. Captures are listed as "name: file, file".
func TestFind_ObjectStores(t *testing.T) {
	object := string(readFixture(t, bucketObjects+"/nodes_config"))
	twoStores := fileTree{"c/meta/c1/nodes_config": object, "c/meta/c2/nodes_config": object}
	const notACapture = "c: is not a capture, but has captures below it: name one of them"
	for name, test := range map[string]findCase{
		"in the subdirectory bucket": {
			files:        fileTree{"c/bucket/meta/c1/nodes_config": object},
			args:         "...",
			wantCaptures: []string{"c: bucket/meta/c1/nodes_config"},
		},
		"one store below": {
			files:        fileTree{"c/meta/c1/nodes_config": object},
			args:         "c",
			wantCaptures: []string{"c: meta/c1/nodes_config"},
		},
		"two stores below":     {files: twoStores, args: "c", wantErrors: []string{notACapture}},
		"only documents below": {files: fileTree{"c/d/x.json": smallNodes}, args: "c", wantErrors: []string{notACapture + ", such as c/d"}},
		"search for two stores": {
			files:        twoStores,
			args:         "...",
			wantCaptures: []string{"c/meta/c1: nodes_config", "c/meta/c2: nodes_config"},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

// A RocksDB database is recognized by its file CURRENT, which names a manifest. A node's database
// "db" holds its partitions, and is not read. The data directories of nodes form one capture at
// their parent, unless they have exported documents. The argument "..." searches the working
// directory. Captures are listed as "name: file, file".
func TestFind_RocksDBDatabases(t *testing.T) {
	const current = "MANIFEST-000005\n"
	for name, test := range map[string]findCase{
		"database": {
			files:        fileTree{"c/CURRENT": current, "c/1.sst": ""},
			args:         "c",
			wantCaptures: []string{"c: 1.sst, CURRENT"},
		},
		"other file called CURRENT": {
			files:      fileTree{"c/CURRENT": "x"},
			args:       "...",
			wantErrors: []string{"...: contains no Restate metadata" + exportHintOfFind},
		},
		"data directory": {
			files: fileTree{
				"n1/replicated-metadata-server/CURRENT": current, "n1/db/CURRENT": current, "n1/.cluster-marker": "{}",
			},
			args:         "n1",
			wantCaptures: []string{"n1: .cluster-marker, replicated-metadata-server/CURRENT"},
		},
		"data directories of two nodes": {
			files: fileTree{
				"r/n1/replicated-metadata-server/CURRENT": current, "r/n1/db/CURRENT": current,
				"r/n2/log-store/CURRENT": current, "r/n2/.cluster-marker": "{}",
			},
			args:         "r",
			wantCaptures: []string{"r: n1/replicated-metadata-server/CURRENT, n2/.cluster-marker, n2/log-store/CURRENT"},
		},
		"search for data directories": {
			files:        fileTree{"r/n1/replicated-metadata-server/CURRENT": current, "r/n1/db/CURRENT": current},
			args:         "...",
			wantCaptures: []string{"r: n1/replicated-metadata-server/CURRENT"},
		},
		"directories with documents stay separate": {
			files: fileTree{
				"r/a/metadata/x": smallNodes, "r/a/log-store/CURRENT": current, "r/b/metadata/x": smallNodes,
			},
			args:         "...",
			wantCaptures: []string{"r/a: log-store/CURRENT, metadata/x", "r/b: metadata/x"},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

// FuzzStore reads arbitrary bytes as the file of a store. Reading must terminate without a panic.
func FuzzStore(f *testing.F) {
	f.Add("nodes_config", readFixture(f, bucketObjects+"/nodes_config"))
	f.Add("bifrost_config", readFixture(f, bucketObjects+"/bifrost_config"))
	f.Add("dump", etcdOutput(f))
	f.Add("x", readFixture(f, rawValues+"/pp_epoch_2.bin"))
	f.Fuzz(func(t *testing.T, name string, content []byte) {
		if !fs.ValidPath(name) || name == "." {
			return
		}
		s, _ := readAll(fstest.MapFS{name: {Data: content}}) // an error is acceptable
		for _, gap := range s.Gaps {
			if strings.Contains(gap.Reason, "internal error") { // the readers turn a panic into such a gap
				t.Errorf("ReadFS() has the gap %q, want no panic", gap)
			}
		}
		for log := range s.Logs.All() {
			if log.Tail() != nil {
				log.SegmentPos(0) // must not panic either
			}
		}
	})
}
