package datadir

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
)

// optionFixtures returns the stores of four Restate 1.8.1 servers, each killed after a restart:
//
//   - plain has blob files, a WAL in fast/wal, a database for each partition, blocks of 4 KiB, an
//     SST file for each loglet, and no compression of blobs, WALs or the upper levels.
//   - trimmed has compressed blob files. Trims and compactions have deleted the oldest ones.
//   - zeros has default options, and a record of 1 MB in a WAL of 13 KB.
//   - nowal has log-server.rocksdb-disable-wal, and so lost its second segments.
func optionFixtures(t *testing.T) fstest.MapFS {
	t.Helper()
	archive, _, err := archives.NewFS(os.DirFS("testdata")).OpenArchive("options.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	files := make(fstest.MapFS)
	if err := fs.WalkDir(archive, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[name] = new(fstest.MapFile)
			files[name].Data, err = fs.ReadFile(archive, name)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return files
}

// The expected tails are those that each server reported in the table loglet_workers.
func TestRead_StoresWithOptions(t *testing.T) {
	const log1 = 1 << 32
	files := optionFixtures(t)
	for name, tails := range map[string]map[cluster.LogletID]uint64{
		"plain":   {0: 8, 1: 13, log1: 16, log1 + 1: 25},
		"trimmed": {8: 37, 9: 43, log1 + 8: 53, log1 + 9: 59},
		"zeros":   {0: 16, 1: 21, log1: 8, log1 + 1: 19},
		"nowal":   {0: 16, log1: 8},
	} {
		t.Run(name, func(t *testing.T) {
			got := make(map[cluster.LogletID]uint64)
			for _, loglet := range readIntactStore(t, files, name+"/n1/log-store").LogServer.Loglets {
				got[cluster.LogletID(loglet.ID)] = loglet.LocalTail
			}
			for id, tail := range tails {
				if got[id] != tail {
					t.Errorf("loglet %v has the tail %d, want %d", id, got[id], tail)
				}
			}
		})
	}
}

// damagedFile returns the file that readErrors reports as damaged. It fails the test if there is
// not exactly one error, or if the error has another cause.
func damagedFile(t *testing.T, readErrors []stores.ReadError) string {
	t.Helper()
	if len(readErrors) != 1 {
		t.Fatalf("the read errors are %v, want one", readErrors)
	}
	if cause := readErrors[0].Cause; cause != "" {
		t.Errorf("the read error has the cause %q, want none, which means damage", cause)
	}
	return readErrors[0].Source
}

func TestRead_ReportsMissingAndTruncatedBlobFiles(t *testing.T) {
	const dir, obsolete = "trimmed/n1/log-store", "000084.blob" // still on disk, though no table refers to it
	files := optionFixtures(t)
	delete(files, dir+"/"+obsolete)
	db, _ := openDBDir(files, dir)
	if records := slices.Collect(db.db.Scan("data")); len(records) == 0 {
		t.Fatalf("without %s, Scan() yields no records, want some", obsolete)
	}
	if got := db.db.ReadErrors(); len(got) > 0 {
		t.Fatalf("without %s, ReadErrors() = %v, want none", obsolete, got)
	}
	blobs, _ := fs.Glob(files, dir+"/*.blob")
	for _, name := range blobs {
		missing, truncated := maps.Clone(files), maps.Clone(files)
		delete(missing, name)
		truncated[name] = &fstest.MapFile{Data: files[name].Data[:100]}
		for how, damaged := range map[string]fs.FS{"missing": missing, "truncated": truncated} {
			t.Run(how+" "+path.Base(name), func(t *testing.T) {
				if got := damagedFile(t, readSingleStore(t, damaged, dir).ReadErrors); got != name {
					t.Errorf("Read() reports damage in %s, want %s", got, name)
				}
			})
		}
	}
	if len(blobs) != 8 {
		t.Errorf("the fixture has the blob files %v, want 8", blobs)
	}
}

func TestScan_VerifiesBlobs(t *testing.T) {
	const name = "plain/n1/log-store/000011.blob"
	files := optionFixtures(t)
	files[name].Data[500] ^= 1
	dir, _ := openDBDir(files, path.Dir(name))
	_ = slices.Collect(dir.db.Scan("data"))
	if got := damagedFile(t, dir.db.ReadErrors()); got != name {
		t.Errorf("Scan() reports damage in %s, want %s", got, name)
	}
}

func TestRead_FindsWALDirectory(t *testing.T) {
	const intact, damaged = "intact", ""
	fixtures := optionFixtures(t)
	for _, test := range []struct {
		name, walDir string
		otherNode    bool
		want         documents.GapCause
	}{
		{name: "beside the node", walDir: "fast/wal", want: intact},
		{name: "beside the node, by its last name", walDir: "wal", want: intact},
		{name: "in the node's directory", walDir: "n1/wal", otherNode: true, want: intact},
		{name: "in the store", walDir: "n1/log-store", otherNode: true, want: intact},
		{name: "beside two nodes", walDir: "wal", otherNode: true, want: documents.NotCopied},
		{name: "in another node's directory", walDir: "n2/wal", otherNode: true, want: documents.NotCopied},
		{name: "under another name", walDir: "logs", want: documents.NotCopied},
		{name: "declared lost", want: damaged},
	} {
		t.Run(test.name, func(t *testing.T) {
			files := fstest.MapFS{}
			for name, file := range fixtures {
				if name, ok := strings.CutPrefix(name, "plain/n1/"); ok {
					files["n1/"+name] = file
					if test.otherNode {
						files["n2/"+name] = file
					}
				}
				if path.Dir(name) == "plain/fast/wal" && test.walDir != "" {
					files[path.Join(test.walDir, path.Base(name))] = file
				}
			}
			if test.walDir == "" {
				files["n1/wal"] = &fstest.MapFile{Mode: fs.ModeDir}
			}
			s := readSingleStore(t, files, "n1/log-store")
			got := documents.GapCause(intact)
			if len(s.ReadErrors) > 0 {
				got = s.ReadErrors[0].Cause
			}
			if got != test.want {
				t.Errorf("the cause is %q, want %q; read errors: %v", got, test.want, s.ReadErrors)
			}
			if loglets := len(s.LogServer.Loglets); (loglets == 4) != (test.want == intact) {
				t.Errorf("read %d loglets, want all 4 if and only if the store is intact", loglets)
			}
		})
	}
}
