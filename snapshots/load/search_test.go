package load_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// lfsPointer is what a checkout without Git LFS has in place of a large file.
const lfsPointer = "version https://git-lfs.github.com/spec/v1\n" +
	"oid sha256:4d7a214614ab2935c943f9e0ff69d22eadbb8f32b1258daaa5e2ca24d17e2393\nsize 12345\n"

// symlink creates the link name, which points to target. It skips the test if that is impossible.
func symlink(t *testing.T, target, name string) {
	t.Helper()
	if err := os.Symlink(target, name); err != nil {
		t.Skip(err)
	}
}

// aroundStaging lists directories above, beside, at and below the capture c/staging.
var aroundStaging = []string{"c", "c/eu/west", "c/staging", "c/staging/old"}

func captureNames(captures []load.CaptureRef) []string {
	return lists.Map(captures, func(c load.CaptureRef) string { return c.Name })
}

// A search must not silently omit a cluster. Wherever an unreadable file lies, Find reports it, and
// still returns the readable capture "staging".
func TestFind_ReportsWhatMayBeCaptureButIsUnreadable(t *testing.T) {
	tripleZip := makeArchive(t, ".zip", fileTree{"doc": compressibleNodes})
	for range 2 {
		tripleZip = makeArchive(t, ".zip", fileTree{"inner.zip": tripleZip})
	}
	truncatedTar := makeArchive(t, ".tar", fileTree{"a": strings.Repeat("x", 999), "doc": smallNodes})[:900]
	for name, test := range map[string]struct{ file, content, wantReason string }{
		"pointer to a dump":     {"restate-status-prod.json.zst", lfsPointer, "Git LFS pointer"},
		"pointer to any file":   {"prod", lfsPointer, "Git LFS pointer"},
		"pointer to JSON":       {"prod.json", lfsPointer, "Git LFS pointer"},
		"pointer to an archive": {"prod.tar.gz", lfsPointer, "Git LFS pointer"},
		"pointer in a database": {"CURRENT", lfsPointer, "Git LFS pointer"},
		"pointer in an archive": {"prod.zip", makeArchive(t, ".zip", fileTree{"snapshot.db": lfsPointer}), "Git LFS pointer"},
		"encrypted document":    {"bifrost_config.json.age", "ciphertext", "is encrypted"},
		"encrypted dump":        {"restate-status-prod.json.zst.enc", "ciphertext", "is encrypted"},
		"unsupported format":    {"prod.tar.xz", xzSignature, "xz"},
		"empty archive":         {"prod.tar", "", "empty or damaged"},
		"empty compressed file": {"prod.json.zst", "", "empty or damaged"},
		"empty dump":            {"restate-status-prod.json", "", "empty"},
		"truncated gzip":        {"prod.gz", compress(t, ".gz", smallNodes)[:12], "truncated"},
		"truncated tar":         {"prod.tar", truncatedTar, "truncated"},
		"nested too deeply":     {"prod.zip", tripleZip, "archive"},
	} {
		for _, dir := range aroundStaging {
			t.Run(name+" in "+dir, func(t *testing.T) {
				file := path.Join(dir, test.file)
				chdirToTempTree(t, fileTree{"c/staging/doc": smallNodes, file: test.content})
				captures, err := load.Find("c/...")
				// A compressed file may be named without its extension.
				reason, namesFile := strings.CutPrefix(errorText(err), strings.TrimSuffix(file, ".gz"))
				if !namesFile {
					t.Fatalf("Find() error = %v, want an error for %s", err, file)
				}
				if !strings.Contains(reason, test.wantReason) {
					t.Errorf("Find() error = %v, want the reason %q", err, test.wantReason)
				}
				if got := captureNames(captures); !slices.Equal(got, []string{"staging"}) {
					t.Errorf("Find() = %q, want only staging", got)
				}
			})
		}
	}
}

// Neither file can be read, because xz is not supported and the JSON is empty. Their names do not
// suggest a capture, so they cause no error above, beside, in or below the capture "staging".
func TestFind_IgnoresUnreadableFileThatCannotBeCapture(t *testing.T) {
	for name, test := range map[string]struct{ file, content string }{
		"rotated log":     {"n1.log.1.xz", xzSignature},
		"empty JSON file": {"empty.json", ""},
	} {
		for _, dir := range aroundStaging {
			t.Run(name+" in "+dir, func(t *testing.T) {
				chdirToTempTree(t, fileTree{"c/staging/doc": smallNodes, path.Join(dir, test.file): test.content})
				if got := mustFindOne(t, "c/...").Name; got != "staging" {
					t.Errorf("Find() = %s, want staging", got)
				}
			})
		}
	}
}

// In each row, the nodes configuration is passed from the folder a, and the epoch from the folder b.
func TestFind_RefusesLooseFilesOfTwoExports(t *testing.T) {
	for name, test := range map[string]struct {
		beside    fileTree
		wantError bool
	}{
		"no partner":                      {fileTree{"a/notes.json": "{}"}, false},
		"a partner beside the first":      {fileTree{"a/pp_epoch_0.json": smallEpoch}, true},
		"a partner beside the second":     {fileTree{"b/nodes_config.json": smallNodes}, true},
		"a copy under another name":       {fileTree{"b/nodes.json": smallNodes}, false},
		"a damaged partner":               {fileTree{"b/nodes_config.json": ""}, true},
		"a document that is not replaced": {fileTree{"a/pp_epoch_1.json": smallEpoch}, false},
	} {
		t.Run(name, func(t *testing.T) {
			test.beside["a/nodes_config.json"], test.beside["b/pp_epoch_0.json"] = smallNodes, smallEpoch
			chdirToTempTree(t, test.beside)
			_, err := load.Find("a/nodes_config.json", "b/pp_epoch_0.json")
			if got := errors.Is(err, load.ErrDuplicateDocument); got != test.wantError {
				t.Errorf("Find() = %v, want ErrDuplicateDocument: %t", err, test.wantError)
			}
		})
	}
}

func TestFind_TellsFoldersOfExportsFromFoldersOfKinds(t *testing.T) {
	const logs = `{"version":1,"logs":[],"config":{"default_provider":"local"}}`
	chdirToTempTree(t, fileTree{
		"nodes/mon.json": smallNodes, "nodes/tue.json": smallNodes, "logs/mon.json": logs, "logs/tue.json": logs,
		"eu/nodes.json": smallNodes, "eu/logs.json": logs, "us/nodes.json": smallNodes, "us/logs.json": logs,
	})
	for arguments, wantError := range map[string]bool{
		"nodes/mon.json logs/mon.json": false,
		"nodes/mon.json logs/tue.json": false,
		"eu/nodes.json us/logs.json":   true,
	} {
		if _, err := load.Find(strings.Fields(arguments)...); (err != nil) != wantError {
			t.Errorf("Find(%s) = %v, want an error: %t", arguments, err, wantError)
		}
	}
}

// Every Git LFS pointer is a gap. It counts as unreadable if its path makes it a part of the
// capture, and is otherwise only skipped.
func TestRead_LFSPointerInCaptureIsGap(t *testing.T) {
	for file, wantUnreadable := range map[string]bool{
		"bifrost_config.json": true,
		"logs.json":           true, // any JSON file directly in the capture
		"etcd/snapshot.db":    true,
		"old.tar":             false, // may be another capture
		"notes/diagram.png":   false,
	} {
		t.Run(file, func(t *testing.T) {
			chdirToTempTree(t, fileTree{"c/doc": smallNodes, "c/" + file: lfsPointer})
			s := mustOpen(t, "c")
			gaps := lists.Filter(s.Gaps, func(gap documents.Gap) bool {
				return string(gap.Source) == file && gap.Reason == load.ErrLFSPointer.Error()
			})
			if len(gaps) != 1 {
				t.Fatalf("Gaps = %v, want exactly one for the pointer", s.Gaps)
			}
			if got := gaps[0].IsUnreadable(); got != wantUnreadable {
				t.Errorf("IsUnreadable() = %t, want %t", got, wantUnreadable)
			}
		})
	}
}

// A recursive search follows a link to a directory, even a hidden or distant one, unless that would
// repeat a part of the search. It reports a broken link. Captures are listed as "name: file, file".
func TestFind_FollowsLinkedDirectories(t *testing.T) {
	chdirToTempTree(t, fileTree{
		"c/a/metadata/doc": smallNodes, "c/.store/doc": smallNodes, "far/x/doc": smallNodes,
		"c/b": emptyDir, "c/eu": emptyDir,
	})
	for link, target := range map[string]string{
		// Each of these adds a capture.
		"c/eu/prod": "../../far/x", "c/b/metadata": "../a/metadata", "c/shown": ".store",
		// These would repeat a part of the search.
		"c/latest": "a", "c/up": "..", "far/x/self": ".", "far/x/back": "../../c",
		// This one is broken.
		"c/gone": "../nowhere",
	} {
		symlink(t, target, link)
	}

	captures, err := load.Find("c/...")
	if want := "c/gone: no such file or directory"; errorText(err) != want {
		t.Errorf("Find() error = %v, want %q", err, want)
	}
	want := []string{"a: metadata/doc", "b: metadata/doc", "eu/prod: doc", "shown: doc"}
	if diff := cmp.Diff(want, formatCaptures(captures)); diff != "" {
		t.Errorf("Find() mismatch (-want +got):\n%s", diff)
	}
}

// The link c/maze leads to the directories 0 to 6. Each has 50 links to the next, so there are 50^6
// paths to the last. The search gives up on the maze, and still returns the capture beside it.
func TestFind_BoundsWhatLinksReach(t *testing.T) {
	const lastLevel, linksPerLevel = 6, 50
	files := fileTree{"c/a/doc": smallNodes}
	for level := range lastLevel + 1 {
		files[fmt.Sprint(level)] = emptyDir
	}
	for i := range 500 { // hidden files, which make the search reach its limit sooner
		files[fmt.Sprintf("1/.%d", i)] = ""
	}
	chdirToTempTree(t, files)
	symlink(t, "../0", "c/maze")
	for level := range lastLevel {
		for link := range linksPerLevel {
			symlink(t, fmt.Sprintf("../%d", level+1), fmt.Sprintf("%d/%d", level, link))
		}
	}

	captures, err := load.Find("c/...")
	if want := "c/maze: " + load.ErrLinkTooLarge.Error(); errorText(err) != want {
		t.Errorf("Find() error = %v, want %q", err, want)
	}
	if got := captureNames(captures); !slices.Equal(got, []string{"a"}) {
		t.Errorf("Find() = %q, want only a", got)
	}
}

// An archive of an etcd database yields the same capture whether it is the argument, or is found by
// a recursive search. The search names the capture by the path of the archive, and the database in
// it is readable.
func TestFind_ArchiveHasSameFilesAtAnyDepth(t *testing.T) {
	database := string(etcdSnapshot(t))
	for _, member := range []string{"snapshot.db", "m1/member/snap/db", "top/m1/member/snap/db", "a/b/c/snapshot.db"} {
		archive := makeArchive(t, ".tar.gz", fileTree{member: database})
		for _, name := range []string{"prod.tgz", "eu/prod.tgz", "eu/west/1/prod.tgz"} {
			t.Run(member+" in "+name, func(t *testing.T) {
				chdirToTempTree(t, fileTree{"c/" + name: archive})
				direct, searched := mustFindOne(t, "c/"+name), mustFindOne(t, "c/...")
				if searched.Name != name {
					t.Errorf("Find(c/...) named the capture %s, want %s", searched.Name, name)
				}
				if !slices.Equal(searched.Files, direct.Files) {
					t.Errorf("Find(c/...) returned the files %q, want %q", searched.Files, direct.Files)
				}
				if s := mustRead(t, searched); s.Nodes == nil {
					t.Errorf("Nodes = nil with the gaps %v, want the configuration from the database", s.Gaps)
				}
			})
		}
	}
}

// A countingFS counts how often each file is opened.
type countingFS struct {
	fstest.MapFS
	opens map[string]int
}

func (c countingFS) Open(name string) (fs.File, error) {
	c.opens[name]++
	return c.MapFS.Open(name)
}

// The search opens a file once, and only if its path does not decide where it belongs, as it does
// in metadata and sql. It opens nothing in a large unrelated folder, here vendor, and records that
// folder as a gap.
func TestSearch_OpensEachFileAtMostOnce(t *testing.T) {
	fsys := countingFS{fstest.MapFS{}, make(map[string]int)}
	for _, name := range []string{"metadata/nodes_config.json", "sql/x.json", "notes.txt", "a/b/c/notes.txt"} {
		fsys.MapFS[name] = &fstest.MapFile{Data: []byte("text")}
	}
	for i := range load.MaxUnrelatedEntries {
		fsys.MapFS[fmt.Sprint("vendor/", i)] = &fstest.MapFile{}
	}
	found, err := load.Loader{}.FindInFS(fsys)
	if err != nil {
		t.Fatal(err)
	}
	if want := map[string]int{"notes.txt": 1, "a/b/c/notes.txt": 1}; !maps.Equal(fsys.opens, want) {
		t.Errorf("the search opened %v, want %v", fsys.opens, want)
	}
	skipped := lists.Map(found[0].Gaps(), func(gap documents.Gap) string { return string(gap.Source) })
	if want := []string{"vendor"}; !slices.Equal(skipped, want) {
		t.Errorf("the search skipped %q, want %q", skipped, want)
	}
}
