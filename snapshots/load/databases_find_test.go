package load_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

// A metadata server's database yields the documents that restatectl printed for the same cluster,
// and null for the absent key.
func TestRead_MetadataServerMatchesRestatectlOutput(t *testing.T) {
	s := readMapFS(t, addDirFiles(t, fstest.MapFS{}, testpath.Captures("stores/healthy-3node-1.7.12/replicated-metadata-server"), "."))
	want := readFixtureDir(t, testpath.Captures("exports/healthy-3node-1.7.12/metadata"))
	for _, d := range s.Documents {
		if got := printToString(t, d); got != string(want[d.Key()+".json"].Data) || string(d.Source.Name) != "cap#"+d.Key() {
			t.Errorf("%s of %s is printed as\n%s", d.Key(), d.Source.Name, got)
		}
		delete(want, d.Key()+".json")
	}
	if len(want) != 1 || string(want["schema_registry.json"].Data) != "null\n" ||
		!slices.Equal(sourceGaps(s), []string{"schema_registry (cap): " + "null: the key does not exist in the metadata store"}) {
		t.Errorf("not read: %v, gaps %q", want, sourceGaps(s))
	}
	if len(s.Stores) != 1 || s.Stores[0].Kind != stores.MetadataServer || len(s.Anomalies) > 0 {
		t.Errorf("%+v, oddities %v", s.Stores, s.Anomalies)
	}
}

// Loglet state from a log server's disk is attributed to the disk, not to the server, and is
// ignored if the capture has the server's own response.
func TestRead_AttributesLogStoreDataToDisk(t *testing.T) {
	files := addDirFiles(t, fstest.MapFS{}, killedLogServer, "n1/log-store")
	s := readMapFS(t, files)
	for _, w := range s.Live.Loglets {
		if !strings.HasPrefix(w.SourceLabel(), "the disk of ") || w.SourceLabel() != "the disk of N1" {
			t.Errorf("%v: says %s", w.Loglet, w.SourceLabel())
		}
	}
	if d := s.Document(documents.LogStore); d == nil || d.Kind.IsLive() || len(s.Documents) != 1 {
		t.Errorf("%+v", s.Documents)
	}
	files["sql.json"] = &fstest.MapFile{Data: []byte(`[{"plain_node_id":"N1","gen_node_id":"N1:2","loglet_id":"7_0","local_tail":4,"is_sealed":false,"trim_point":2,"known_global_tail":4}]`)}
	s = readMapFS(t, files)
	if len(s.Live.Loglets) != 1 || strings.HasPrefix(s.Live.Loglets[0].SourceLabel(), "the disk of ") ||
		s.Live.Loglets[0].SourceLabel() != "N1" || len(s.Stores) != 1 || s.Document(documents.LogStore) != nil {
		t.Errorf("%+v", s.Live.Loglets)
	}
}

// The databases of one cluster's metadata servers form one capture, whatever their directories are
// called.
func TestFind_GroupsMetadataServerDatabases(t *testing.T) {
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for _, node := range []string{"n1", "n2", "n3"} {
		for _, to := range []string{"members/" + node, "base/" + node + "/replicated-metadata-server"} {
			if err := os.CopyFS(to, os.DirFS(here+"/"+killedCluster+"/"+node+"/replicated-metadata-server")); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, to := range []string{"tables", "partition/lsn_1"} {
		if err := os.CopyFS(to, os.DirFS(here+"/"+partialLogServer)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile("partition/lsn_1/metadata.json", []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if s, err := load.Open("tables"); err != nil || len(s.Stores) != 1 || s.Stores[0].LogServer == nil {
		t.Errorf("tables alone: %v", err)
	}
	if captures, err := load.Find("partition/..."); err == nil {
		t.Errorf("a partition snapshot is mistaken for %s", formatCaptures(captures))
	}
	for path, want := range map[string]string{
		"members": "3", "members/n1": "1", "members/...": "1 1 1",
		"base": "3", "base/n2": "1", "base/n3/replicated-metadata-server": "1", "base/...": "3",
	} {
		captures, err := load.Find(path)
		if err != nil {
			t.Errorf("%s: %v", path, err)
		}
		var members []string
		for _, c := range captures {
			s, err := load.Read(c)
			if err != nil || len(s.Stores) != 1 || s.Stores[0].Raft == nil {
				t.Fatalf("%s: %v, %+v", path, err, s.Stores)
			}
			members = append(members, fmt.Sprint(len(s.Stores[0].Raft.Members)))
		}
		if got := strings.Join(members, " "); got != want {
			t.Errorf("%s: members %s, want %s", path, got, want)
		}
	}
}
