package load_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/load"
)

// A findCase is one call of Find in a working directory called "root".
type findCase struct {
	files        fileTree
	args         string   // separated by spaces
	wantCaptures []string // each as "name: file, file"
	wantErrors   []string
}

// run writes the files, calls Find, compares the results and returns the captures. The captures
// must not depend on the order of the arguments.
func (test findCase) run(t *testing.T) []load.CaptureRef {
	t.Helper()
	chdirToTempTree(t, test.files)
	args := strings.Fields(test.args)
	captures, err := load.Find(args...)
	if diff := cmp.Diff(strings.Join(test.wantErrors, "\n"), errorText(err)); diff != "" {
		t.Errorf("Find(%q) error mismatch (-want +got):\n%s", args, diff)
	}
	if diff := cmp.Diff(test.wantCaptures, formatCaptures(captures)); diff != "" {
		t.Errorf("Find(%q) mismatch (-want +got):\n%s", args, diff)
	}

	slices.Reverse(args)
	reversed, _ := load.Find(args...)
	if diff := cmp.Diff(test.wantCaptures, formatCaptures(reversed)); diff != "" {
		t.Errorf("Find(%q) in reverse order mismatch (-want +got):\n%s", args, diff)
	}
	return captures
}

// A directory is a capture if a file in it has the content of a metadata document, or the name of a
// document that every complete capture has. The files beside it then belong to the capture too.
// Captures are listed as "name: file, file".
func TestFind_RecognizesDocuments(t *testing.T) {
	for name, test := range map[string]findCase{
		"documents may have any name": {
			files:        fileTree{"c/x": smallNodes, "c/y.dump": smallEpoch, "c/other.json": "{}"},
			args:         "c",
			wantCaptures: []string{"c: other.json, x, y.dump"},
		},
		"damaged documents are recognized by name": {
			files:        fileTree{"c/metadata/nodes_config.json": "", "d/pp_epoch_7.json": "null\n"},
			args:         "c d",
			wantCaptures: []string{"c: metadata/nodes_config.json", "d: pp_epoch_7.json"},
		},
		"a document name with another extension is ignored": {
			files:      fileTree{"c/nodes_config.go": "package x"},
			args:       "c",
			wantErrors: []string{"c: contains no Restate metadata" + exportHintOfFind},
		},
		"the name of an optional document is not enough": {
			files:      fileTree{"c/rule_book.json": ""},
			args:       "c",
			wantErrors: []string{"c: contains no Restate metadata" + exportHintOfFind + exampleHint},
		},
		"prose that quotes a document is not a document": {
			files: fileTree{
				"c/README.md":  "Like this:\n\n" + smallNodes + "\n",
				"c/case.txtar": "-- nodes_config.json --\n" + smallNodes,
			},
			args:       "c",
			wantErrors: []string{"c: contains no Restate metadata" + exportHintOfFind},
		},
		"a JSON file may have log lines before its document": {
			files:        fileTree{"c/n.json": "\x1b[2mINFO\x1b[0m connecting\n" + smallNodes + "\n"},
			args:         "c",
			wantCaptures: []string{"c: n.json"},
		},
		"a byte order mark does not hide a document": {
			files:        fileTree{"c/doc": "\xef\xbb\xbf" + smallNodes},
			args:         "c",
			wantCaptures: []string{"c: doc"},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

// Each argument must itself be a capture: a file, or a directory together with the subdirectories
// that an export has, such as metadata, config and sql. Captures are listed as "name: file, file".
func TestFind_GroupsFilesIntoCaptures(t *testing.T) {
	for name, test := range map[string]findCase{
		"a file is a capture, whatever it contains": {
			files:        fileTree{"dump": smallNodes, "dir/notes.txt": "hello"},
			args:         "dump dir/notes.txt",
			wantCaptures: []string{"dump: dump", "notes.txt: notes.txt"},
		},
		"only export subdirectories belong to the capture": {
			files: fileTree{
				"c/capture.json":              "{}",
				"c/config/n1.toml":            "x",
				"c/metadata/old/n.json":       smallNodes,
				"c/misc/b.json":               "{}", // left out, because an export has no directory misc
				"c/restatectl/sql-nodes.json": queryResult,
				"c/snapshots/0/latest.json":   snapshotMetadata,
				"c/sql/a.json":                queryResult,
			},
			args: "c",
			wantCaptures: []string{"c: capture.json, config/n1.toml, metadata/old/n.json, " +
				"restatectl/sql-nodes.json, snapshots/0/latest.json, sql/a.json"},
		},
		"a snapshot repository is a capture, but one of its partitions is not": {
			files: fileTree{
				"c/0/latest.json": snapshotMetadata, // of partition 0
				// These are left out, because they are not in the directory of a partition.
				"c/latest.json": snapshotMetadata, "c/metadata.json": snapshotMetadata,
			},
			args:         "c c/0",
			wantCaptures: []string{"c: 0/latest.json"},
			wantErrors:   []string{"c/0: contains no Restate metadata" + exportHintOfFind + exampleHint},
		},
		"a parent directory of captures is not a capture": {
			files:      fileTree{"c/a/b/nodes_config.json": smallNodes},
			args:       "c",
			wantErrors: []string{"c: is not a capture, but has captures below it: name one of them, such as c/a/b"},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

// DIR/... stands for every capture in DIR and below. The subdirectories metadata and restatectl are
// parts of a capture, and not captures of their own. Captures are listed as "name: file, file".
func TestFind_SearchesRecursively(t *testing.T) {
	for name, test := range map[string]findCase{
		"everything except hidden directories": {
			files: fileTree{
				"c/a/metadata/doc":                 smallNodes,
				"c/a/restatectl/nodes_config.json": smallNodes,
				"c/a/later/doc":                    smallNodes,
				"c/b/1/doc":                        smallNodes,
				"c/.hidden/doc":                    smallNodes,
				"c/empty":                          emptyDir,
				"c/notes.md":                       "hello",
			},
			args:         "c/...",
			wantCaptures: []string{"a: metadata/doc, restatectl/nodes_config.json", "a/later: doc", "b/1: doc"},
		},
		"the working directory, which is called root, is included": {
			files:        fileTree{"doc": smallNodes, "a/doc": smallNodes},
			args:         "./... ...",
			wantCaptures: []string{"a: doc", "root: doc"},
		},
		"nothing below a directory": {
			files:      fileTree{"c/a/notes.txt": "hello"},
			args:       "c/...",
			wantErrors: []string{"c/...: contains no Restate metadata" + exportHintOfFind},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

// A capture is named after its directory, with as many parents as it takes to make the name unique.
// Captures are listed as "name: file, file".
func TestFind_NamesCapturesUniquely(t *testing.T) {
	for name, test := range map[string]findCase{
		"a dot is named after the working directory, which is called root": {
			files:        fileTree{"doc": smallNodes},
			args:         ".",
			wantCaptures: []string{"root: doc"},
		},
		"equal names get parents until they differ": {
			files: fileTree{
				"a/x/metadata/doc": smallNodes, "b/x/metadata/doc": smallNodes, "b/y/metadata/doc": smallNodes,
			},
			args:         "a/x/metadata b/x/metadata b/y",
			wantCaptures: []string{"a/x/metadata: doc", "b/x/metadata: doc", "y: metadata/doc"},
		},
		"equal names below two directories": {
			files:        fileTree{"a/x/doc": smallNodes, "b/x/doc": smallNodes},
			args:         "b/... a/...",
			wantCaptures: []string{"a/x: doc", "b/x: doc"},
		},
		"four paths to one directory yield one name": {
			files:        fileTree{"a/x/doc": smallNodes},
			args:         "a/x ./a/x/ a/... a/../a/x",
			wantCaptures: []string{"x: doc"},
		},
	} {
		t.Run(name, func(t *testing.T) { test.run(t) })
	}
}

func TestFind_BadPathDoesNotHideOthers(t *testing.T) {
	findCase{
		files:        fileTree{"good/doc": smallNodes, "file": "x"},
		args:         "missing good file/... missing/...",
		wantCaptures: []string{"good: doc"},
		wantErrors: []string{
			"missing: no such file or directory",
			"file/...: neither a directory nor an archive",
			"missing/...: no such file or directory",
		},
	}.run(t)
}

// A search follows a link to a file, but not a link to a directory that it visits anyway. A link
// that is the argument is always followed. The working directory is called root. Captures are
// listed as "name: file, file".
func TestFind_VisitsLinkedDirectoryOnce(t *testing.T) {
	chdirToTempTree(t, fileTree{"a/metadata/doc": smallNodes, "b/doc": smallNodes, "far": smallNodes})
	symlink(t, "../far", "a/linked.json") // as in ln -s, the target comes first
	symlink(t, "../b", "a/sub")
	symlink(t, ".", "loop")
	for name, test := range map[string]struct {
		path string
		want []string
	}{
		"recursive search":     {"./...", []string{"a: linked.json, metadata/doc", "b: doc", "root: far"}},
		"link as the argument": {"a/sub", []string{"sub: doc"}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := formatCaptures(mustFind(t, test.path)); !slices.Equal(got, test.want) {
				t.Errorf("Find(%s) = %q, want %q", test.path, got, test.want)
			}
		})
	}
}

func TestFind_RejectsDevice(t *testing.T) {
	_, err := load.Find(os.DevNull)
	if want := os.DevNull + ": not a regular file"; errorText(err) != want {
		t.Errorf("Find(%s) error = %v, want %q", os.DevNull, err, want)
	}
}

// Every path that reaches the unreadable c/a yields the same error. The search of c still returns
// the readable capture b.
func TestFind_ReportsUnreadableDirectory(t *testing.T) {
	if runtime.GOOS == "windows" || os.Getuid() == 0 {
		t.Skip("permissions do not keep this user out")
	}
	chdirToTempTree(t, fileTree{"c/a/doc": smallNodes, "c/b/doc": smallNodes})
	if err := os.Chmod("c/a", 0); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod("c/a", 0o755)

	for path, wantCaptures := range map[string][]string{"c/...": {"b: doc"}, "c/a": nil, "c/a/...": nil} {
		t.Run(path, func(t *testing.T) {
			captures, err := load.Find(path)
			if want := "c/a: permission denied"; errorText(err) != want {
				t.Errorf("Find(%s) error = %v, want %q", path, err, want)
			}
			if got := formatCaptures(captures); !slices.Equal(got, wantCaptures) {
				t.Errorf("Find(%s) = %q, want %q", path, got, wantCaptures)
			}
		})
	}
}

func TestOpen_NamesSourcesRelativeToCapture(t *testing.T) {
	chdirToTempTree(t, fileTree{"c/metadata/doc": smallNodes})
	s := mustOpen(t, "c")
	if s.Name != "c" {
		t.Errorf("Open(c).Name = %s, want c", s.Name)
	}
	if got := nodesOf(t, s).Document.Source.Name; got != "metadata/doc" {
		t.Errorf("the source of the nodes is called %s, want metadata/doc", got)
	}
}

func TestOpen_RequiresExactlyOneCapture(t *testing.T) {
	chdirToTempTree(t, fileTree{"d/a/doc": smallNodes, "d/b/doc": smallNodes, "text": "hello"})
	for name, test := range map[string]struct{ path, wantErr string }{
		"two captures": {"d/...", "d/...: contains 2 captures instead of one"},
		"their parent": {"d", "d: is not a capture, but has captures below it: name one of them"},
		"missing path": {"missing", "missing: no such file or directory"},
		"other file": {
			"text", "text: not Restate metadata, restatectl output or a server configuration" + exportHintOfRead,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := load.Open(test.path); errorText(err) != test.wantErr {
				t.Errorf("Open(%s) error = %v, want %q", test.path, err, test.wantErr)
			}
		})
	}
}

func TestFind_HundredsOfCaptures(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const count, parents = 400, 50
	files := make(fileTree)
	for i := range count {
		dir := fmt.Sprintf("%02d/%04d", i%parents, i)
		files[dir+"/metadata/nodes_config.json"] = smallNodes
		files[dir+"/metadata/pp_epoch_0.json"] = smallEpoch
		files[dir+"/capture.json"] = "{}"
	}
	chdirToTempTree(t, files)
	if got := len(mustFind(t, "./...")); got != count {
		t.Errorf("Find(./...) returned %d captures, want %d", got, count)
	}
}

func TestFind_SetsAbsolutePath(t *testing.T) {
	chdirToTempTree(t, fileTree{"c/x": smallNodes, "dump": smallNodes})
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	got := lists.Map(mustFind(t, "c/../c", "dump"), func(c load.CaptureRef) string { return c.Path })
	if want := []string{filepath.Join(dir, "c"), filepath.Join(dir, "dump")}; !slices.Equal(got, want) {
		t.Errorf("Find() returned the paths %q, want %q", got, want)
	}
}

// clusterMarker is the file .cluster-marker, which Restate writes into each data directory.
const clusterMarker = `{"cluster_name":"c","max_version":"1.7.12","current_version":"1.7.12"}`

func TestOpen_ClusterMarkerAloneIsNotCapture(t *testing.T) {
	chdirToTempTree(t, fileTree{"data/.cluster-marker": clusterMarker})
	if _, err := load.Open("data"); err == nil {
		t.Error("Open(data) succeeded, want an error")
	}
}

func TestOpen_ReadsClusterMarkersButNoOtherHiddenFiles(t *testing.T) {
	chdirToTempTree(t, fileTree{
		"capture/.cluster-marker":               clusterMarker,
		"capture/config/n1/.cluster-marker":     clusterMarker,
		"capture/.hidden":                       clusterMarker,
		"capture/metadata/partition_table.json": `{"version":1,"num_partitions":1,"partitions":[]}`,
	})
	if got := len(mustOpen(t, "capture").Markers); got != 2 {
		t.Errorf("Open() read %d markers, want 2", got)
	}
}

// A status dump is a whole capture in one file. Two dumps in one directory describe different
// moments, so they are never merged. Captures are listed as "name: file, file".
func TestFind_EachDumpIsOwnCapture(t *testing.T) {
	dump := string(testdump.Dump{}.FromCapture(os.DirFS(testpath.Captures("exports/faults-1.8.1/9-n3-n5-dead"))))
	chdirToTempTree(t, fileTree{
		"c/1.json": dump, "c/2.json": dump, "c/n1.toml": "x",
		"d/1.json": dump, "d/2.json": dump, "d/metadata/doc": smallNodes,
		"e/1.json": dump, "e/doc": smallNodes,
	})
	want := []string{
		"c/1.json: 1.json", "c/2.json: 2.json", // n1.toml is not a document, so it is left out
		"d: metadata/doc", "d/1.json: 1.json", "d/2.json: 2.json", // the document is a third capture
		"e: 1.json, doc", // a single dump stays with its neighbors
	}
	if diff := cmp.Diff(want, formatCaptures(mustFind(t, "c/...", "d/...", "e"))); diff != "" {
		t.Errorf("Find() mismatch (-want +got):\n%s", diff)
	}

	// Without "/...", a directory must stand for one capture, which two dumps are not.
	wantErr := "c: is not a capture, but has captures below it: name one of them"
	if _, err := load.Find("c"); !strings.Contains(errorText(err), wantErr) {
		t.Errorf("Find(c) error = %v, want %q", err, wantErr)
	}
}

// On macOS, /tmp is a link to /private/tmp. There, ".." means /private and not the root.
func TestOpen_FindsParentOfLinkedWorkingDirectory(t *testing.T) {
	chdirToTempTree(t, fileTree{"private/n.json": smallNodes, "private/tmp/other": ""})
	if runtime.GOOS == "windows" {
		t.Skip("needs the symbolic links of Unix")
	}
	symlink(t, "private/tmp", "tmp")
	link, err := filepath.Abs("tmp")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(link)
	if _, err := load.Open("../n.json"); err != nil {
		t.Errorf(`Open("../n.json") = %v, want no error`, err)
	}
}
