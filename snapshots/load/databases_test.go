package load_test

import (
	"errors"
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
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// Paths of databases from real Restate 1.7.12 servers, and of the documents that restatectl printed
// while the servers were running.
var (
	killedMetadataServer    = testpath.Module("snapshots/internal/rocksdb/testdata/raft-crash")
	killedServerDocuments   = testpath.Module("snapshots/evidence/stores/datadir/testdata/raft-crash")
	killedCluster           = testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster")
	killedLogServer         = testpath.Module("snapshots/internal/rocksdb/testdata/log-server-killed")
	logStoreWithoutManifest = testpath.Module("snapshots/internal/rocksdb/testdata/log-store-clean")
)

// fixtureAt returns an in-memory file system that has the files of fixtureDir in targetDir.
func fixtureAt(t *testing.T, targetDir, fixtureDir string) fstest.MapFS {
	t.Helper()
	files := make(fstest.MapFS)
	for name, file := range readFixtureDir(t, fixtureDir) {
		files[path.Join(targetDir, name)] = file
	}
	return files
}

// copyDir copies fixtureDir, with its subdirectories, to targetDir on disk.
func copyDir(t *testing.T, targetDir, fixtureDir string) {
	t.Helper()
	if err := os.CopyFS(targetDir, os.DirFS(fixtureDir)); err != nil {
		t.Fatal(err)
	}
}

// sourceText returns the content of source from the byte offset on.
func sourceText(t *testing.T, source *text.Source, offset int64) string {
	t.Helper()
	f, err := source.Open(offset)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	content, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// The database of a killed metadata server yields the documents that restatectl printed before the
// kill. The fixture has that output for three of its nine documents.
func TestRead_KilledMetadataServerDatabase(t *testing.T) {
	s := mustReadAll(t, fixtureAt(t, "n1/replicated-metadata-server", killedMetadataServer))
	if len(s.Gaps) > 0 {
		t.Errorf("Gaps = %v, want none", s.Gaps)
	}
	if onlyStore(t, s).Raft == nil {
		t.Error("Raft of the store = nil, want the state of the metadata server")
	}
	if got := len(s.Documents); got != 9 {
		t.Fatalf("the database has %d documents, want 9", got)
	}
	for _, key := range []string{"bifrost_config", "nodes_config", "pp_epoch_2"} {
		want := string(readFixture(t, killedServerDocuments+"/"+key+".json"))
		if diff := cmp.Diff(want, sourceText(t, s.DocumentByKey(key).Source, 0)); diff != "" {
			t.Errorf("%s mismatch (-restatectl +database):\n%s", key, diff)
		}
	}
}

// Ordinary files in a database directory are still read, and an exported document is preferred to
// the stored value. The exported files include the nodes configuration, but not the partition
// table.
func TestRead_DatabaseAmongOtherFiles(t *testing.T) {
	files := fixtureAt(t, "d", killedMetadataServer)
	maps.Copy(files, fixtureAt(t, "d", killedServerDocuments))
	files["d/notes.log"] = &fstest.MapFile{Data: []byte("text")} // has the extension of a write-ahead log
	s := mustReadAll(t, files)

	if got := documentOf(t, s, documents.NodesConfig).Source.Name; got != "d/nodes_config.json" {
		t.Errorf("the nodes configuration is from %s, want the file d/nodes_config.json", got)
	}
	if got := documentOf(t, s, documents.PartitionTable).Source.Name; got != "d#partition_table" {
		t.Errorf("the partition table is from %s, want the stored value d#partition_table", got)
	}
}

// readKilledLogServer reads the log store of N1, which has 11 loglets, beside exported documents.
func readKilledLogServer(t *testing.T) *evidence.Capture {
	t.Helper()
	files := fixtureAt(t, "n1/log-store", killedLogServer)
	maps.Copy(files, fixtureAt(t, "metadata", killedServerDocuments))
	s := mustReadAll(t, files)
	if got := countLoglets(s); got != 11 {
		t.Fatalf("the log store has %d loglets, want 11", got)
	}
	return s
}

func countLoglets(s *evidence.Capture) int {
	if s.Live == nil {
		return 0
	}
	return len(s.Live.Loglets)
}

// A log server's database yields the rows that the server would have returned for the
// loglet_workers table. The test checks the fourth of the 11 loglets in a real log store of N1.
func TestRead_LogServerDatabase(t *testing.T) {
	s := readKilledLogServer(t)
	if gaps := sourceGaps(s); len(gaps) > 0 {
		t.Errorf("the log store has the gaps %q, want none", gaps)
	}
	type row struct {
		Loglet                           string
		Node                             cluster.NodeID
		LocalTail, GlobalTail, TrimPoint int
		Sealed                           bool
	}
	l := s.Live.Loglets[3]
	got := row{l.Loglet.String(), l.Node.ID, int(l.LocalTail), int(l.GlobalTail), int(l.TrimPoint), l.Sealed}
	want := row{Loglet: "0_3", Node: 1, LocalTail: 6, GlobalTail: 6, TrimPoint: 5, Sealed: true}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Loglets[3] mismatch (-want +got):\n%s", diff)
	}
}

// So that findings can quote them, the loglets of a log store are rendered as a document with one
// line of JSON for each.
func TestRead_RendersLogStoreAsDocument(t *testing.T) {
	s := readKilledLogServer(t)
	d := documentOf(t, s, documents.LogStore)
	content := sourceText(t, d.Source, 0)

	t.Run("source", func(t *testing.T) {
		if got, want := string(d.Source.Name), "n1/log-store#loglet_workers"; got != want {
			t.Errorf("Source.Name = %s, want %s", got, want)
		}
		if d.Source.Size != int64(len(content)) {
			t.Errorf("Source.Size = %d, want %d", d.Source.Size, len(content))
		}
		if !d.Complete {
			t.Error("Complete = false, want true")
		}
		if got := s.StoreOf(d.Source); got != s.Stores[0] {
			t.Errorf("StoreOf(Source) = %v, want the log store", got)
		}
	})
	t.Run("position of the fourth loglet", func(t *testing.T) {
		pos := s.Live.Loglets[3].Pos()
		if got, want := content[pos.Offset:], `{"plain_node_id":"N1","loglet_id":"0_3",`; !strings.HasPrefix(got, want) {
			t.Errorf("the text at byte %d is %.60s, want %s", pos.Offset, got, want)
		}
		lines, err := d.Source.Lines([]text.Position{pos})
		if err != nil {
			t.Fatalf("Lines() failed: %v", err)
		}
		if got := lines[0].Pos.Line; got != 4 {
			t.Errorf("the loglet is in line %d, want 4", got)
		}
	})
}

// Files missing from a copied database are gaps, and so is a database of an unknown kind. Here
// log-store has only tables, m has only its manifest, and db has only the name of a manifest. The
// six loglets in the tables of log-store are read nevertheless.
func TestRead_IncompleteDatabasesAreGaps(t *testing.T) {
	files := fixtureAt(t, "log-store", logStoreWithoutManifest)
	files["db/CURRENT"] = &fstest.MapFile{Data: []byte("MANIFEST-000005\n")}
	files["m/CURRENT"] = &fstest.MapFile{Data: []byte("MANIFEST-000033\n")}
	files["m/MANIFEST-000033"] = &fstest.MapFile{Data: readFixture(t, killedMetadataServer+"/MANIFEST-000033")}
	s := mustReadAll(t, files)

	gaps := strings.Join(sourceGaps(s), "\n")
	for _, want := range []string{
		"db: not a RocksDB database: no manifest, table or write-ahead log",
		"log-store: no manifest: all tables are read, so deleted keys may reappear",
		"m: a RocksDB database whose readable part belongs to neither a metadata server",
		"m/000010.sst: is listed in the manifest but missing",
	} {
		if !strings.Contains(gaps, want) {
			t.Errorf("the gaps are\n%s\nwant one with %q", gaps, want)
		}
	}
	if got := countLoglets(s); got != 6 {
		t.Errorf("the tables of log-store yield %d loglets, want 6", got)
	}
}

// A database on its own is a capture, and the data directories of several nodes together are
// another, in which the metadata servers form one store. The two fixtures are from different
// clusters, and yield 9 and 5 documents. Reading must not modify any file.
func TestFind_ReadsNodeDatabasesWithoutModifyingThem(t *testing.T) {
	root := t.TempDir()
	copyDir(t, root+"/alone", killedMetadataServer)
	copyDir(t, root+"/cluster", killedCluster) // the metadata servers of n1 to n3
	copyDir(t, root+"/cluster/n1/log-store", killedLogServer)
	before := fingerprintFiles(t, root)

	type summary struct {
		Name                       string
		Documents, MetadataServers int
		Stores                     []stores.Kind
	}
	var got []summary
	for _, c := range mustFind(t, root+"/...") {
		s := mustRead(t, c)
		kinds := lists.Map(s.Stores, func(store *stores.Store) stores.Kind { return store.Kind })
		if slices.Index(kinds, stores.MetadataServer) != 0 {
			t.Fatalf("%s has the stores %v, want the metadata servers first", c.Name, kinds)
		}
		got = append(got, summary{c.Name, len(s.Documents), len(s.Stores[0].Raft.Members), kinds})
	}
	want := []summary{
		{Name: "alone", Documents: 9, MetadataServers: 1, Stores: []stores.Kind{stores.MetadataServer}},
		{Name: "cluster", Documents: 5, MetadataServers: 3, Stores: []stores.Kind{stores.MetadataServer, stores.LogServer}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Find() mismatch (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(before, fingerprintFiles(t, root)); diff != "" {
		t.Errorf("reading changed the files (-before +after):\n%s", diff)
	}
}

// fingerprintFiles lists every file under root with its hash, modification time and mode.
func fingerprintFiles(t testing.TB, root string) string {
	t.Helper()
	var b strings.Builder
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		hash, err := text.NewSource(os.DirFS(root), name).SHA256()
		info, infoErr := entry.Info()
		if err = errors.Join(err, infoErr); err == nil {
			fmt.Fprintln(&b, name, hash, info.ModTime().UnixNano(), info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}
