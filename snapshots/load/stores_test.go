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

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

var (
	capturedEtcd   = testpath.Captures("exports/etcd-backend-1.7.12/1-healthy")
	capturedBucket = testpath.Captures("stores/object-store-metadata-1.7.12")
)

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
	for name, c := range map[string]struct {
		files    fstest.MapFS
		captured string
		kind     stores.Kind
		prefix   string
	}{
		"etcd snapshot": {fstest.MapFS{"a/any.name": {Data: etcdSnapshot(t)}}, capturedEtcd, stores.EtcdSnapshot, "a/any.name"},
		"etcd output":   {fstest.MapFS{"dump": {Data: etcdOutput(t)}}, capturedEtcd, stores.EtcdRange, "dump"},
		"bucket":        {readFixtureDir(t, capturedBucket+"/bucket/meta/cluster1"), capturedBucket, stores.ObjectStore, "snapshot"},
	} {
		for how, fsys := range map[string]fs.FS{"random access": c.files, "stream": sequentialFS{c.files}} {
			t.Run(name+", "+how, func(t *testing.T) {
				s, err := load.ReadFS("some/snapshot", fsys, slices.Sorted(maps.Keys(c.files))...)
				if err != nil {
					t.Fatal(err)
				}
				if len(s.Stores) != 1 || s.Stores[0].Kind != c.kind || len(s.Stores[0].ReadErrors) > 0 || s.Stores[0].Size == 0 {
					t.Fatalf("%+v", s.Stores)
				}
				want := readFixtureDir(t, c.captured+"/metadata")
				if len(s.Documents) != len(want) || len(s.Gaps) > 0 || len(s.Anomalies) > 0 || len(s.Duplicates) > 0 {
					t.Fatalf("%d documents of %d, gaps %v, oddities %v, rivals %v", len(s.Documents), len(want),
						s.Gaps, s.Anomalies, s.Duplicates)
				}
				for _, d := range s.Documents {
					if string(d.Source.Name) != c.prefix+"#"+d.Key() || !d.Complete ||
						d.Source.HasSecrets != (d.Kind == documents.SchemaRegistry) {
						t.Errorf("%+v of %+v", d, d.Source)
					}
					for _, from := range []int64{0, d.Source.Size / 3} {
						f, err := d.Source.Open(from)
						if err != nil {
							t.Fatal(err)
						}
						text, err := io.ReadAll(f)
						if err != nil || !bytes.Equal(text, want[d.Key()+".json"].Data[from:]) {
							t.Errorf("%s from %d on: %v\n%s", d.Key(), from, err, text)
						}
					}
					if d.Source.Size != int64(len(want[d.Key()+".json"].Data)) {
						t.Errorf("%s has %d bytes", d.Key(), d.Source.Size)
					}
				}
			})
		}
	}
}

// The stores and the exported documents of one cluster have the same content, and the exported copy
// is preferred.
func TestStores_AgreeWithExportedDocuments(t *testing.T) {
	files := readFixtureDir(t, capturedEtcd+"/metadata")
	files["etcd/snapshot.db"] = &fstest.MapFile{Data: etcdSnapshot(t)}
	files["etcd/get-prefix.json"] = &fstest.MapFile{Data: etcdOutput(t)}
	s, err := load.ReadFS("x", files, slices.Sorted(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Stores) != 2 || len(s.Documents) != 10 || len(s.Duplicates) != 20 {
		t.Fatalf("%d stores, %d documents, %d rivals", len(s.Stores), len(s.Documents), len(s.Duplicates))
	}
	for _, rival := range s.Duplicates {
		if len(rival.Kept.FindDifferent(rival.Discarded)) > 0 || strings.Contains(string(rival.Kept.Source.Name), "#") {
			t.Errorf("%s is kept, not %s", rival.Kept.Source.Name, rival.Discarded.Source.Name)
		}
	}
	for _, d := range s.Documents {
		if _, other := d.Pos(d.Offset, ""), d.Version; other == 0 {
			t.Errorf("%s has no version", d.Key())
		}
	}
}

// makeEtcdctlOutput returns the JSON that etcdctl would print for values. A key of the form "3
// name" also yields the key "name::version" with version 3.
func makeEtcdctlOutput(values map[string]string) string {
	var b strings.Builder
	b.WriteString(`{"header":{"cluster_id":1,"revision":7},"kvs":[`)
	entry := func(key, value string) {
		if !strings.HasSuffix(b.String(), "[") {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, `{"key":%q,"create_revision":2,"mod_revision":2,"version":1,"value":%q}`,
			base64.StdEncoding.EncodeToString([]byte(key)), base64.StdEncoding.EncodeToString([]byte(value)))
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		version, key, ok := strings.Cut(name, " ")
		if !ok {
			key = name
		}
		entry(key, values[name])
		if ok {
			entry(key+"::version", string([]byte{version[0] - '0', 0, 0, 0}))
		}
	}
	fmt.Fprintf(&b, `],"count":%d}`, strings.Count(b.String(), `"key"`))
	return b.String()
}

// jsonCodecPrefix is the first byte of a stored value that is encoded as JSON.
const jsonCodecPrefix = "\x05"

func readEtcdctlOutput(t *testing.T, values map[string]string) *evidence.Capture {
	t.Helper()
	s, _ := load.ReadFS("x", fstest.MapFS{"dump": {Data: []byte(makeEtcdctlOutput(values))}}, "dump")
	if len(s.Stores) != 1 {
		t.Fatalf("%+v", s.Gaps)
	}
	return s
}

func TestStores_ReportMalformedValues(t *testing.T) {
	sound := jsonCodecPrefix + `{"version":3,"cluster_name":"c","nodes":[],"name_lookup":{}}`
	for name, c := range map[string]struct {
		values   map[string]string
		keys     []string
		gaps     []string
		oddities []string
	}{
		"sound": {values: map[string]string{"3 nodes_config": sound}, keys: []string{"nodes_config"}},
		"versions that differ": {
			values: map[string]string{"4 nodes_config": sound}, keys: []string{"nodes_config"},
			oddities: []string{"version stored alongside the value is 4, not 3, which is the version in the value"},
		},
		"one value is damaged": {
			values: map[string]string{
				"3 nodes_config":    sound,
				"1 bifrost_config":  "\x02\x09",
				"1 pp_epoch_7":      "\x01x",
				"1 schema_registry": "",
			},
			keys: []string{"nodes_config"},
			gaps: []string{"bifrost_config (dump#bifrost_config): the value is truncated within its length prefix",
				"pp_epoch_7 (dump#pp_epoch_7): the value is in codec 1, which restate-lint cannot decode: a newer Restate may have written it",
				"schema_registry (dump#schema_registry): the value is empty"},
		},
		"epoch of another partition": {
			values: map[string]string{"1 pp_epoch_4": jsonCodecPrefix +
				`{"version":1,"epoch":1,"leader_metadata":{"partition_id":5,"node_id":[1,1]},"current":null,"next":null}`},
			keys:     []string{"pp_epoch_4"},
			oddities: []string{`leader is {"node_id":[1,1],"partition_id":5}, not a leader of partition 4, to which this epoch metadata belongs`},
		},
		"epoch without a leader": {
			values: map[string]string{"1 pp_epoch_4": jsonCodecPrefix +
				`{"version":1,"epoch":1,"leader_metadata":null,"current":null,"next":null}`},
			keys: []string{"pp_epoch_4"},
		},
		"value of another key": {
			values: map[string]string{"3 bifrost_config": sound}, keys: []string{"nodes_config"},
			gaps: []string{"bifrost_config (dump#bifrost_config): the value is a nodes_config"},
		},
		"value of nothing": {
			values: map[string]string{"3 bifrost_config": jsonCodecPrefix + `{"version":3}`},
			gaps:   []string{"bifrost_config (dump#bifrost_config): not a Restate metadata document: it has no list \"nodes\" or \"logs\" at its top level"},
		},
		"version that is missing": {
			values: map[string]string{
				"3 nodes_config":  sound,
				"partition_table": jsonCodecPrefix + `{"version":1,"num_partitions":1}`,
			}, keys: []string{"nodes_config", "partition_table"},
			gaps: []string{"partition_table (dump): there is no partition_table::version: Restate 1.2 and later treat the key as missing"},
		},
		"everything but the schema registry and an epoch": {
			values: map[string]string{
				"3 nodes_config": sound, "1 bifrost_config": jsonCodecPrefix + `{"version":1,"config":null,"logs":[]}`,
				"1 partition_table": jsonCodecPrefix +
					`{"version":1,"num_partitions":2,"partitions":[[0,{"key_range":{"start":0,"end":1}}],[1,{"key_range":{"start":2,"end":3}}]]}`,
				"1 pp_epoch_0": jsonCodecPrefix + `{"version":1,"leader_metadata":null,"current":null,"next":null}`,
			},
			keys: []string{"bifrost_config", "nodes_config", "partition_table", "pp_epoch_0"},
			gaps: []string{"pp_epoch_1 (dump): null: the key does not exist in the metadata store",
				"schema_registry (dump): null: the key does not exist in the metadata store"},
		},
		"rule book": {
			values: map[string]string{
				"3 nodes_config": sound,
				"1 rule_book":    "\x06\x04\x01\x05\x17\x01*\x14\x04\x01\x09\x02\x04\x0a\x05\x05hello\x08\x84\xd2\xdc\xaf\x9f\x33",
			},
			keys: []string{"nodes_config", "rule_book"},
		},
		"rule book of two versions": {
			values: map[string]string{"3 nodes_config": sound, "2 rule_book": "\x06\x04\x01"}, keys: []string{"nodes_config", "rule_book"},
			oddities: []string{"version stored alongside the value is 2, not 1, which is the version in the value"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := readEtcdctlOutput(t, c.values)
			var keys, oddities []string
			for _, d := range s.Documents {
				keys = append(keys, d.Key())
			}
			for _, o := range s.Anomalies {
				oddities = append(oddities, fmt.Sprintf("%s is %s, not %s", o.Subject, o.Value, o.Expected))
			}
			slices.Sort(keys)
			if gaps := sourceGaps(s); !slices.Equal(keys, c.keys) || !slices.Equal(gaps, c.gaps) || !slices.Equal(oddities, c.oddities) {
				t.Errorf("keys %q\ngaps %q\noddities %q", keys, gaps, oddities)
			}
		})
	}
}

// A value that is damaged in the middle is decoded up to the damage, and the fields before it are
// used.
func TestStores_KeepPrefixOfDamagedValue(t *testing.T) {
	values := readFixtureDir(t, testpath.Module("snapshots/evidence/stores/valuejson/testdata/etcd"))
	payload := bytes.Clone(values["nodes_config.bin"].Data)
	// the first occurrence in the payload is printed near the end
	i := bytes.Index(payload, []byte("node-a"))
	payload[i] = 0xff
	s, err := load.ReadFS("x", fstest.MapFS{"nodes_config": {Data: payload}}, "nodes_config")
	if err != nil {
		t.Fatal(err)
	}
	d := s.Document(documents.NodesConfig)
	if d == nil || d.Complete || d.Version != 8 || s.ClusterName() != "fmtcluster" ||
		!slices.ContainsFunc(sourceGaps(s), func(gap string) bool { return strings.Contains(gap, "not UTF-8") }) {
		t.Errorf("%+v, gaps %q", d, sourceGaps(s))
	}
}

func TestStores_ReadRawValueFiles(t *testing.T) {
	values, files := readFixtureDir(t, testpath.Module("snapshots/evidence/stores/valuejson/testdata/etcd")), make(fstest.MapFS)
	for name, file := range values {
		if strings.HasSuffix(name, ".bin") {
			files["raw/etcd_"+name] = file
		}
	}
	s, err := load.ReadFS("x", files, slices.Sorted(maps.Keys(files))...)
	if err != nil || len(s.Documents) != 8 || len(s.Gaps) > 0 || len(s.Stores) != 1 || s.Stores[0].Format == "" {
		t.Fatalf("%v: %d documents, gaps %v, %+v", err, len(s.Documents), s.Gaps, s.Stores)
	}
	if got := s.Document(documents.NodesConfig).Source.Name; got != "raw/etcd_nodes_config.bin" {
		t.Errorf("the source is %s, want %q", got, "raw/etcd_nodes_config.bin")
	}
}

func TestStores_RecordDeletedObjects(t *testing.T) {
	files := readFixtureDir(t, capturedBucket+"/bucket/meta/cluster1")
	files["schema_registry"] = &fstest.MapFile{Data: []byte("d")}
	files["bifrost_config"] = &fstest.MapFile{Data: files["bifrost_config"].Data[:1000]}
	s, err := load.ReadFS("x", files, slices.Sorted(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	if s.Schema != nil || s.Logs != nil || s.Nodes == nil ||
		!slices.Equal(sourceGaps(s), []string{"bifrost_config (bifrost_config): bilrost: the message ends in the middle of a field"}) {
		t.Errorf("gaps %q", s.Gaps)
	}
	if deleted := s.Stores[0].Deleted; len(deleted) != 1 || deleted[0].Key != "schema_registry" {
		t.Errorf("deleted %+v", deleted)
	}
}

func TestStores_UnreadableStoreIsGap(t *testing.T) {
	newer := etcdSnapshot(t)
	newer[20], newer[4096+20] = 3, 3
	for name, c := range map[string]struct{ data, want string }{
		"newer database": {string(newer), "bbolt format version 3, but only version 2 is supported"},
		"output cut off": {string(etcdOutput(t)[:300]), "the output of etcdctl is truncated"},
		"object": {"e\xa2\x67version\x62V9\x65value\x80",
			`the object's envelope has version "V9", but only "V1" is supported`},
	} {
		s, err := load.ReadFS("x", fstest.MapFS{"nodes_config": {Data: []byte(c.data)}}, "nodes_config")
		if err == nil || !strings.Contains(err.Error(), c.want) || len(sourceGaps(s)) != 1 {
			t.Errorf("%s: %v, gaps %q", name, err, sourceGaps(s))
		}
	}
}

func TestFind_Stores(t *testing.T) {
	database, object := string(etcdSnapshot(t)), string(readFixture(t, capturedBucket+"/bucket/meta/cluster1/nodes_config"))
	const current = "MANIFEST-000005\n"
	for name, c := range map[string]struct {
		files map[string]string
		paths string
		want  string
	}{
		"file":      {map[string]string{"snapshot.db": database}, "snapshot.db", "snapshot.db: snapshot.db"},
		"directory": {map[string]string{"c/snapshot.db": database}, "c", "c: snapshot.db"},
		"beside documents": {map[string]string{"c/metadata/x.json": smallNodes, "c/etcd/snapshot.db": database},
			"c", "c: etcd/snapshot.db, metadata/x.json"},
		"alone in etcd":          {map[string]string{"c/etcd/a/snapshot.db": database}, "...", "c: etcd/a/snapshot.db"},
		"member's directory":     {map[string]string{"c/member/snap/db": database, "c/member/wal/0.wal": "x"}, "c", "c: member/snap/db"},
		"above it":               {map[string]string{"c/default.etcd/member/snap/db": database}, "...", "c: default.etcd/member/snap/db"},
		"bucket":                 {map[string]string{"c/bucket/meta/c1/nodes_config": object}, "...", "c: bucket/meta/c1/nodes_config"},
		"copy of a bucket":       {map[string]string{"c/meta/c1/nodes_config": object}, "c", "c: meta/c1/nodes_config"},
		"copies of two":          {map[string]string{"c/meta/c1/nodes_config": object, "c/meta/c2/nodes_config": object}, "c", ""},
		"search for copies":      {map[string]string{"c/meta/c1/nodes_config": object, "c/meta/c2/nodes_config": object}, "...", "c/meta/c1: nodes_config\nc/meta/c2: nodes_config"},
		"only documents below":   {map[string]string{"c/d/x.json": smallNodes}, "c", ""},
		"database of RocksDB":    {map[string]string{"c/CURRENT": current, "c/1.sst": ""}, "c", "c: 1.sst, CURRENT"},
		"no database of RocksDB": {map[string]string{"c/CURRENT": "x"}, "...", ""},
		"data directory": {map[string]string{
			"n1/replicated-metadata-server/CURRENT": current,
			"n1/db/CURRENT":                         current,
			"n1/.cluster-marker":                    "{}",
		}, "n1", "n1: .cluster-marker, replicated-metadata-server/CURRENT"},
		"data directories": {map[string]string{
			"r/n1/replicated-metadata-server/CURRENT": current,
			"r/n1/db/CURRENT":                         current,
			"r/n2/log-store/CURRENT":                  current,
			"r/n2/.cluster-marker":                    "{}",
		}, "r", "r: n1/replicated-metadata-server/CURRENT, n2/.cluster-marker, n2/log-store/CURRENT"},
		"search data directories": {map[string]string{
			"r/n1/replicated-metadata-server/CURRENT": current,
			"r/n1/db/CURRENT":                         current,
		}, "...", "r: n1/replicated-metadata-server/CURRENT"},
		"captures of their own": {map[string]string{
			"r/a/metadata/x":        smallNodes,
			"r/a/log-store/CURRENT": current,
			"r/b/metadata/x":        smallNodes,
		}, "...", "r/a: log-store/CURRENT, metadata/x\nr/b: metadata/x"},
	} {
		t.Run(name, func(t *testing.T) {
			chdirToTempTree(t, c.files)
			captures, err := load.Find(c.paths)
			if got := formatCaptures(captures); got != c.want || (err == nil) != (c.want != "") {
				t.Errorf("%v, found\n%s\nwant\n%s", err, got, c.want)
			}
		})
	}
}

// FuzzStore reads arbitrary bytes as the file of a store. Reading must terminate without a panic.
func FuzzStore(f *testing.F) {
	f.Add("nodes_config", readFixture(f, capturedBucket+"/bucket/meta/cluster1/nodes_config"))
	f.Add("bifrost_config", readFixture(f, capturedBucket+"/bucket/meta/cluster1/bifrost_config"))
	f.Add("dump", etcdOutput(f))
	f.Add("x", readFixture(f, testpath.Module("snapshots/evidence/stores/valuejson/testdata/etcd/pp_epoch_2.bin")))
	f.Fuzz(func(t *testing.T, name string, text []byte) {
		if !fs.ValidPath(name) || name == "." {
			return
		}
		s, err := load.ReadFS("x", fstest.MapFS{name: {Data: text}}, name)
		if err != nil || s.Logs == nil {
			return
		}
		for log := range s.Logs.All() {
			if log.Tail() != nil {
				log.SegmentPos(0)
			}
		}
	})
}
