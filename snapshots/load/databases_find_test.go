package load_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

// A metadata server's database yields the documents that restatectl printed for the same cluster.
// The cluster has no schema registry, for which restatectl printed null. The database has a gap in
// its place.
func TestRead_MetadataServerMatchesRestatectlOutput(t *testing.T) {
	want := exportedDocuments(t, testpath.Captures("exports/healthy-3node-1.7.12/metadata"))
	if got := want["schema_registry"]; got != "null\n" {
		t.Fatalf("the exported schema registry is %q, want null", got)
	}
	delete(want, "schema_registry")

	s := mustReadAll(t, readFixtureDir(t, testpath.Captures("stores/healthy-3node-1.7.12/replicated-metadata-server")))
	if got := onlyStore(t, s).Kind; got != stores.MetadataServer {
		t.Errorf("Kind of the store = %v, want %v", got, stores.MetadataServer)
	}
	if diff := cmp.Diff(want, printedDocuments(t, s)); diff != "" {
		t.Errorf("documents mismatch (-restatectl +database):\n%s", diff)
	}
	for _, d := range s.Documents {
		// A stored value is called STORE#KEY. Here the store is the whole capture, called "cap".
		if got, want := string(d.Source.Name), "cap#"+d.Key(); got != want {
			t.Errorf("a source is called %s, want %s", got, want)
		}
	}
	wantGaps := []string{"schema_registry (cap): null: the key does not exist in the metadata store"}
	if got := sourceGaps(s); !slices.Equal(got, wantGaps) {
		t.Errorf("the database has the gaps %q, want %q", got, wantGaps)
	}
	if len(s.Anomalies) > 0 {
		t.Errorf("Anomalies = %v, want none", s.Anomalies)
	}
}

// logletSources returns where the state of each loglet comes from, as reports name it.
func logletSources(s *evidence.Capture) (labels []string) {
	for _, loglet := range s.Live.Loglets {
		labels = append(labels, loglet.SourceLabel())
	}
	return labels
}

// Loglet state from a log server's disk is attributed to the disk, not to the running server.
func TestRead_AttributesLogStoreDataToDisk(t *testing.T) {
	s := mustReadAll(t, fixtureAt(t, "n1/log-store", killedLogServer))
	if got, want := slices.Compact(logletSources(s)), []string{"the disk of N1"}; !slices.Equal(got, want) {
		t.Errorf("the loglets are attributed to %q, want %q", got, want)
	}
	if got := len(s.Documents); got != 1 {
		t.Errorf("the capture has %d documents, want only that of the log store", got)
	}
	if documentOf(t, s, documents.LogStore).Kind.IsLive() {
		t.Error("IsLive() of the log store's document = true, want false")
	}
}

// If the running N1 reported its loglets, the loglets in its log store are dropped, along with the
// document that lists them. They would be attributed to "the disk of N1".
func TestRead_PrefersLogServerResponseToItsDisk(t *testing.T) {
	const responseOfN1 = `[{"plain_node_id":"N1","gen_node_id":"N1:2","loglet_id":"7_0",` +
		`"local_tail":4,"is_sealed":false,"trim_point":2,"known_global_tail":4}]`
	files := fixtureAt(t, "n1/log-store", killedLogServer)
	files["sql.json"] = &fstest.MapFile{Data: []byte(responseOfN1)}
	s := mustReadAll(t, files)

	if got, want := logletSources(s), []string{"N1"}; !slices.Equal(got, want) {
		t.Errorf("the loglets are attributed to %q, want %q", got, want)
	}
	if got := s.Document(documents.LogStore); got != nil {
		t.Errorf("Document(LogStore) = %+v, want nil", got)
	}
	if got := len(s.Stores); got != 1 {
		t.Errorf("the capture has %d stores, want the log store to remain listed", got)
	}
}

// The databases of one cluster's metadata servers form one capture, whatever their directories are
// called. A recursive search joins them only if they have the layout of data directories.
func TestFind_GroupsMetadataServerDatabases(t *testing.T) {
	root := t.TempDir()
	for _, node := range []string{"n1", "n2", "n3"} {
		database := killedCluster + "/" + node + "/replicated-metadata-server"
		copyDir(t, root+"/members/"+node, database)
		copyDir(t, root+"/base/"+node+"/replicated-metadata-server", database)
	}
	t.Chdir(root)

	for name, test := range map[string]struct {
		path string
		want []int // the number of databases in each capture
	}{
		"renamed databases":           {"members", []int{3}},
		"one renamed database":        {"members/n1", []int{1}},
		"search of renamed databases": {"members/...", []int{1, 1, 1}},
		"data directories":            {"base", []int{3}},
		"one data directory":          {"base/n2", []int{1}},
		"one database":                {"base/n3/replicated-metadata-server", []int{1}},
		"search of data directories":  {"base/...", []int{3}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []int
			for _, c := range mustFind(t, test.path) {
				raft := onlyStore(t, mustRead(t, c)).Raft
				if raft == nil {
					t.Fatalf("Raft of %s = nil, want the state of metadata servers", c.Name)
				}
				got = append(got, len(raft.Members))
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("Find(%s) returned captures with %v databases, want %v", test.path, got, test.want)
			}
		})
	}
}

func TestOpen_ReadsLogStoreFromTablesAlone(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "tables")
	copyDir(t, dir, logStoreWithoutManifest)
	if store := onlyStore(t, mustOpen(t, dir)); store.LogServer == nil {
		t.Errorf("Open() found a store of the kind %v without log server state, want a log store", store.Kind)
	}
}

// A partition snapshot also consists of RocksDB tables, but has a metadata.json beside them. With
// that file, the tables of a log store are no longer a database, so Find has no capture to return.
func TestFind_PartitionSnapshotIsNotDatabase(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "partition")
	copyDir(t, dir+"/lsn_1", logStoreWithoutManifest)
	if err := os.WriteFile(dir+"/lsn_1/metadata.json", []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if captures, err := load.Find(dir + "/..."); err == nil {
		t.Errorf("Find(partition/...) = %q, want an error", formatCaptures(captures))
	}
}
