package load_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// Paths of databases from real Restate 1.7.12 servers, and of the documents that restatectl printed
// while the servers were running.
var (
	killedMetadataServer  = testpath.Module("snapshots/internal/rocksdb/testdata/raft-crash")
	killedServerDocuments = testpath.Module("snapshots/evidence/stores/datadir/testdata/raft-crash")
	killedCluster         = testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster")
	killedLogServer       = testpath.Module("snapshots/internal/rocksdb/testdata/log-server-killed")
	partialLogServer      = testpath.Module("snapshots/internal/rocksdb/testdata/log-store-clean")
)

// addDirFiles copies the files of the directory dir into files, under targetDir, and returns files.
func addDirFiles(t testing.TB, files fstest.MapFS, dir, targetDir string) fstest.MapFS {
	t.Helper()
	for name, file := range readFixtureDir(t, dir) {
		files[path.Join(targetDir, path.Base(name))] = file
	}
	return files
}

// readMapFS reads all files as one capture, in name order. It only logs an error.
func readMapFS(t testing.TB, files fstest.MapFS) *evidence.Capture {
	t.Helper()
	var names []string
	for name := range files {
		names = append(names, name)
	}
	slices.Sort(names)
	s, err := load.ReadFS("cap", files, names...)
	if err != nil {
		t.Log(err)
	}
	return s
}

func documentText(t testing.TB, d *documents.Document) string {
	t.Helper()
	f, err := d.Source.Open(0)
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
// kill.
func TestRead_KilledMetadataServerDatabase(t *testing.T) {
	files := addDirFiles(t, fstest.MapFS{}, killedMetadataServer, "n1/replicated-metadata-server")
	s := readMapFS(t, files)
	if len(s.Documents) != 9 || len(s.Stores) != 1 || s.Stores[0].Raft == nil {
		t.Fatalf("%d documents, stores %v", len(s.Documents), s.Stores)
	}
	for _, key := range []string{"bifrost_config", "nodes_config", "pp_epoch_2"} {
		want := string(readFixture(t, killedServerDocuments+"/"+key+".json"))
		i := slices.IndexFunc(s.Documents, func(d *documents.Document) bool { return d.Key() == key })
		if got := documentText(t, s.Documents[i]); got != want {
			t.Errorf("%s differs: %s, want %s", key, got, want)
		}
	}
	for _, gap := range s.Gaps {
		t.Errorf("gap: %v", gap)
	}
}

// Ordinary files in a database directory are still read.
func TestRead_DatabaseAmongOtherFiles(t *testing.T) {
	files := addDirFiles(t, fstest.MapFS{}, killedMetadataServer, "d")
	addDirFiles(t, files, killedServerDocuments, "d")
	files["d/notes.log"] = &fstest.MapFile{Data: []byte("text")}
	s := readMapFS(t, files)
	if d := s.Document(documents.NodesConfig); d == nil || d.Source.Name != "d/nodes_config.json" {
		t.Errorf("%+v", d)
	}
	if d := s.Document(documents.PartitionTable); d == nil || d.Source.Name != "d#partition_table" {
		t.Errorf("%+v", d)
	}
}

// A log server's database yields the rows that the server would have returned for the
// loglet_workers table.
func TestRead_LogServerDatabase(t *testing.T) {
	files := addDirFiles(t, fstest.MapFS{}, killedLogServer, "n1/log-store")
	addDirFiles(t, files, killedServerDocuments, "metadata")
	s := readMapFS(t, files)
	if s.Live == nil || len(s.Live.Loglets) != 11 {
		t.Fatalf("%+v", s.Live)
	}
	w := s.Live.Loglets[3]
	if w.Loglet != cluster.NewLogletID(0, 3) || w.Node.ID != 1 || w.LocalTail != 6 || w.GlobalTail != 6 || w.TrimPoint != 5 || !w.Sealed {
		t.Errorf("%+v", w)
	}
	d := s.Document(documents.LogStore)
	if d == nil || d.Source.Name != "n1/log-store#loglet_workers" || !d.Complete || s.StoreOf(d.Source) != s.Stores[0] {
		t.Fatalf("%+v", d)
	}
	content := documentText(t, d)
	if int64(len(content)) != d.Source.Size || !strings.HasPrefix(content[w.Pos().Offset:], `{"plain_node_id":"N1","loglet_id":"0_3",`) {
		t.Errorf("%d bytes of %d, and at %d: %.60s", len(content), d.Source.Size, w.Pos().Offset, content[w.Pos().Offset:])
	}
	lines, err := d.Source.Lines([]text.Position{w.Pos()})
	if err != nil || lines[0].Pos.Line != 4 {
		t.Errorf("line %d: %v", lines[0].Pos.Line, err)
	}
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			t.Errorf("gap: %v", gap)
		}
	}
}

// Files missing from a copied database are gaps, and so is a database of an unknown kind.
func TestRead_IncompleteDatabasesAreGaps(t *testing.T) {
	files := addDirFiles(t, fstest.MapFS{}, partialLogServer, "log-store")
	files["db/CURRENT"] = &fstest.MapFile{Data: []byte("MANIFEST-000005\n")}
	files["m/CURRENT"] = &fstest.MapFile{Data: []byte("MANIFEST-000033\n")}
	files["m/MANIFEST-000033"] = &fstest.MapFile{Data: readFixture(t, killedMetadataServer+"/MANIFEST-000033")}
	s := readMapFS(t, files)
	var gaps []string
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			gaps = append(gaps, gap.String())
		}
	}
	slices.Sort(gaps)
	for _, want := range []string{
		"db: not a RocksDB database: no manifest, table or write-ahead log",
		"log-store: no manifest: all tables are read, so deleted keys may reappear",
		"m: a RocksDB database whose readable part belongs to neither a metadata server",
		"m/000010.sst: is listed in the manifest but missing",
	} {
		if !slices.ContainsFunc(gaps, func(gap string) bool { return strings.Contains(gap, want) }) {
			t.Errorf("no gap contains %q: %s", want, strings.Join(gaps, "\n"))
		}
	}
	if s.Live == nil || len(s.Live.Loglets) != 6 {
		t.Errorf("%+v", s.Live)
	}
}

// Databases are found both in the data directories of nodes and on their own, and reading does not
// modify them.
func TestFind_NodeDatabases(t *testing.T) {
	root := t.TempDir()
	for targetDir, dir := range map[string]string{
		"cluster": killedCluster, "cluster/n1/log-store": killedLogServer, "alone": killedMetadataServer,
	} {
		if err := os.CopyFS(path.Join(root, targetDir), os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
	}
	before := fingerprintFiles(t, root)
	captures, err := load.Find(root + "/...")
	if err != nil || len(captures) != 2 {
		t.Fatalf("%v: %v", captures, err)
	}
	for i, want := range []struct {
		documents int
		kinds     []stores.Kind
		members   int
	}{{9, []stores.Kind{stores.MetadataServer}, 1}, {5, []stores.Kind{stores.MetadataServer, stores.LogServer}, 3}} {
		s, err := load.Read(captures[i])
		if err != nil {
			t.Fatal(err)
		}
		var kinds []stores.Kind
		for _, store := range s.Stores {
			kinds = append(kinds, store.Kind)
		}
		if len(s.Documents) != want.documents || !slices.Equal(kinds, want.kinds) || len(s.Stores[0].Raft.Members) != want.members {
			t.Errorf("%s: %d documents, %v", captures[i].Name, len(s.Documents), kinds)
		}
	}
	if after := fingerprintFiles(t, root); !bytes.Equal(before, after) {
		t.Errorf("the files have changed:\n%s\n%s", before, after)
	}
}

// fingerprintFiles lists every file under root with its hash, modification time and mode.
func fingerprintFiles(t testing.TB, root string) []byte {
	t.Helper()
	var b bytes.Buffer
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
	return b.Bytes()
}
