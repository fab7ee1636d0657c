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
		dir := name + "/n1/log-store"
		found, unreadable := Read(files, dir)
		if len(found) != 1 || len(unreadable)+len(found[0].ReadErrors) > 0 {
			t.Fatalf("%s: %+v, %v", name, found, unreadable)
		}
		got := make(map[cluster.LogletID]uint64)
		for _, loglet := range found[0].LogServer.Loglets {
			got[cluster.LogletID(loglet.ID)] = loglet.LocalTail
		}
		for id, tail := range tails {
			if got[id] != tail {
				t.Errorf("%s: loglet %v has the tail %d, want %d", name, id, got[id], tail)
			}
		}
	}
}

func TestRead_ReportsMissingAndTruncatedBlobFiles(t *testing.T) {
	const dir, obsolete = "trimmed/n1/log-store", "000084.blob" // still on disk, though no table refers to it
	files := optionFixtures(t)
	delete(files, dir+"/"+obsolete)
	db, _ := openDBDir(files, dir)
	if records := slices.Collect(db.db.Scan("data")); len(records) == 0 || len(db.db.ReadErrors()) > 0 {
		t.Fatalf("without %s: %d records, %v", obsolete, len(records), db.db.ReadErrors())
	}
	blobs, _ := fs.Glob(files, dir+"/*.blob")
	for _, name := range blobs {
		missing, truncated := maps.Clone(files), maps.Clone(files)
		delete(missing, name)
		truncated[name] = &fstest.MapFile{Data: files[name].Data[:100]}
		for _, damaged := range []fs.FS{missing, truncated} {
			found, _ := Read(damaged, dir)
			if readErrors := found[0].ReadErrors; len(readErrors) != 1 || readErrors[0].Source != name || readErrors[0].Cause != "" {
				t.Errorf("%s: %v", name, readErrors)
			}
		}
	}
	if len(blobs) != 8 {
		t.Errorf("the fixture has the blob files %v", blobs)
	}
}

func TestScan_VerifiesBlobs(t *testing.T) {
	const name = "plain/n1/log-store/000011.blob"
	files := optionFixtures(t)
	files[name].Data[500] ^= 1
	dir, _ := openDBDir(files, path.Dir(name))
	_ = slices.Collect(dir.db.Scan("data"))
	if readErrors := dir.db.ReadErrors(); len(readErrors) != 1 || readErrors[0].Source != name || readErrors[0].Cause != "" {
		t.Errorf("got %v, want damage in %s", readErrors, name)
	}
}

func TestRead_FindsWALDirectory(t *testing.T) {
	const intact, damaged = "intact", ""
	for _, test := range []struct {
		name, walDir string
		otherNode    bool
		want         documents.GapCause
	}{
		{"beside the node", "fast/wal", false, intact},
		{"beside the node, by its last name", "wal", false, intact},
		{"in the node's directory", "n1/wal", true, intact},
		{"in the store", "n1/log-store", true, intact},
		{"beside two nodes", "wal", true, documents.NotCopied},
		{"in another node's directory", "n2/wal", true, documents.NotCopied},
		{"under another name", "logs", false, documents.NotCopied},
		{"declared lost", "", false, damaged},
	} {
		files := fstest.MapFS{}
		for name, file := range optionFixtures(t) {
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
		found, _ := Read(files, "n1/log-store")
		got := documents.GapCause(intact)
		if len(found[0].ReadErrors) > 0 {
			got = found[0].ReadErrors[0].Cause
		}
		if hasNewest := len(found[0].LogServer.Loglets) == 4; got != test.want || hasNewest != (got == intact) {
			t.Errorf("%s: %d loglets, problems %v", test.name, len(found[0].LogServer.Loglets), found[0].ReadErrors)
		}
	}
}
