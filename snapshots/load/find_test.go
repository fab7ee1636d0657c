package load_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

const (
	smallNodes       = `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`
	smallEpoch       = `{"version":2,"leader_metadata":null,"current":null,"next":null}`
	snapshotMetadata = `{"version":"V1","cluster_name":"c","cluster_fingerprint":1,"partition_id":0,"node_name":"n1","snapshot_id":"snap_1"}`
	queryResult      = `[{"plain_node_id":"N1"}]`
)

// chdirToTempTree writes files under a new temporary directory and makes that the working
// directory. An entry whose content ends in a slash becomes a directory.
func chdirToTempTree(t *testing.T, files map[string]string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "root")
	for name, content := range files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if strings.HasSuffix(content, "/") {
			if err := os.MkdirAll(name, 0o755); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
}

// formatCaptures renders each capture as a line "name: file, file".
func formatCaptures(captures []load.Capture) string {
	var lines []string
	for _, c := range captures {
		lines = append(lines, c.Name+": "+strings.Join(c.Files, ", "))
	}
	return strings.Join(lines, "\n")
}

func TestFind(t *testing.T) {
	tests := []struct {
		name       string
		files      map[string]string
		paths      string
		want       string
		readErrors string
	}{
		{
			"a file is a capture, whatever it contains",
			map[string]string{"dump": smallNodes, "dir/notes.txt": "hello"},
			"dump dir/notes.txt",
			"dump: dump\nnotes.txt: notes.txt", "",
		}, {
			"a directory with documents of any name is one capture",
			map[string]string{"c/x": smallNodes, "c/y.dump": smallEpoch, "c/other.json": "{}"},
			"c",
			"c: other.json, x, y.dump", "",
		}, {
			"only export subdirectories belong to the capture",
			map[string]string{"c/metadata/old/n.json": smallNodes, "c/restatectl/sql-nodes.json": queryResult, "c/config/n1.toml": "x",
				"c/snapshots/0/latest.json": snapshotMetadata, "c/sql/a.json": queryResult, "c/misc/b.json": "{}", "c/capture.json": "{}"},
			"c",
			"c: capture.json, config/n1.toml, metadata/old/n.json, restatectl/sql-nodes.json, snapshots/0/latest.json, sql/a.json", "",
		}, {
			"a directory in which all documents are damaged is recognized by file names",
			map[string]string{"c/metadata/nodes_config.json": "", "d/pp_epoch_7.json": "null\n"},
			"c d",
			"c: metadata/nodes_config.json\nd: pp_epoch_7.json", "",
		}, {
			"a document name with another extension is ignored",
			map[string]string{"c/nodes_config.go": "package x", "c/rule_book.json": ""},
			"c",
			"", "c: contains no Restate metadata" + pathHint,
		}, {
			"prose that quotes a document is no document",
			map[string]string{
				"c/README.md":  "Like this:\n\n" + smallNodes + "\n",
				"c/case.txtar": "-- nodes_config.json --\n" + smallNodes,
			},
			"c",
			"", "c: contains no Restate metadata" + pathHint,
		}, {
			"a file of JSON may have log lines before its document",
			map[string]string{"c/n.json": "\x1b[2mINFO\x1b[0m connecting\n" + smallNodes + "\n"},
			"c",
			"c: n.json", "",
		}, {
			"a byte order mark does not hide a document",
			map[string]string{"c/n": "\xef\xbb\xbf" + smallNodes},
			"c",
			"c: n", "",
		}, {
			"a snapshot repository alone is a capture",
			map[string]string{"c/0/latest.json": snapshotMetadata, "c/latest.json": snapshotMetadata, "c/metadata.json": snapshotMetadata},
			"c c/0",
			"c: 0/latest.json", "c/0: contains no Restate metadata" + pathHint,
		}, {
			"a parent directory of captures is not a capture",
			map[string]string{"c/a/b/nodes_config.json": smallNodes},
			"c",
			"", "c: is not a capture, but has captures below it: try c/...",
		}, {
			"everything below a directory",
			map[string]string{"c/a/metadata/n": smallNodes, "c/a/restatectl/nodes_config.json": smallNodes, "c/a/later/n": smallNodes,
				"c/b/1/n": smallNodes, "c/.hidden/n": smallNodes, "c/empty": "/", "c/notes.md": "hello"},
			"c/...",
			"a: metadata/n, restatectl/nodes_config.json\na/later: n\nb/1: n", "",
		}, {
			"everything below here, itself included",
			map[string]string{"n": smallNodes, "a/n": smallNodes},
			"./... ...",
			"a: n\nroot: n", "",
		}, {
			"nothing below a directory",
			map[string]string{"c/a/notes.txt": "hello"},
			"c/...",
			"", "c/...: contains no Restate metadata" + pathHint,
		}, {
			"a dot is named after its directory",
			map[string]string{"n": smallNodes},
			".",
			"root: n", "",
		}, {
			"equal names get parents until they differ",
			map[string]string{"a/x/metadata/n": smallNodes, "b/x/metadata/n": smallNodes, "b/y/metadata/n": smallNodes},
			"a/x/metadata b/x/metadata b/y",
			"a/x/metadata: n\nb/x/metadata: n\ny: metadata/n", "",
		}, {
			"equal names below two directories",
			map[string]string{"a/x/n": smallNodes, "b/x/n": smallNodes},
			"b/... a/...",
			"a/x: n\nb/x: n", "",
		}, {
			"a location is returned once",
			map[string]string{"a/x/n": smallNodes},
			"a/x ./a/x/ a/... a/../a/x",
			"x: n", "",
		}, {
			"a bad path does not hide the others",
			map[string]string{"a/n": smallNodes, "f": "x"},
			"missing a f/... missing/...",
			"a: n", "missing: no such file or directory\nf/...: neither a directory nor an archive\nmissing/...: no such file or directory",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			chdirToTempTree(t, test.files)
			paths := strings.Fields(test.paths)
			captures, err := load.Find(paths...)
			if got := formatCaptures(captures); got != test.want {
				t.Errorf("found\n%s\nwant\n%s", got, test.want)
			}
			if got := fmt.Sprint(err); got != test.readErrors && (err != nil || test.readErrors != "") {
				t.Errorf("problems\n%s\nwant\n%s", got, test.readErrors)
			}
			slices.Reverse(paths)
			again, _ := load.Find(paths...)
			if got := formatCaptures(again); got != test.want {
				t.Errorf("in reverse order found\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}

func TestFind_OpensOnlyRegularFiles(t *testing.T) {
	chdirToTempTree(t, map[string]string{"a/metadata/n": smallNodes, "b/n": smallNodes, "far": smallNodes})
	for name, target := range map[string]string{"a/linked.json": "../far", "a/sub": "../b", "loop": "."} {
		if err := os.Symlink(target, name); err != nil {
			t.Skip(err)
		}
	}
	captures, err := load.Find("./...")
	if got, want := formatCaptures(captures), "a: linked.json, metadata/n\nb: n\nroot: far"; got != want || err != nil {
		t.Errorf("found\n%s\n%v\nwant\n%s", got, err, want)
	}
	if captures, err = load.Find("a/sub"); err != nil || formatCaptures(captures) != "sub: n" {
		t.Errorf("a link that is named itself gives %s, %v", formatCaptures(captures), err)
	}
	if _, err := load.Find(os.DevNull); err == nil || err.Error() != os.DevNull+": not a regular file" {
		t.Errorf("a device gives %v", err)
	}
}

func TestFind_ReportsUnreadableDirectory(t *testing.T) {
	if runtime.GOOS == "windows" || os.Getuid() == 0 {
		t.Skip("permissions do not keep this user out")
	}
	chdirToTempTree(t, map[string]string{"c/a/n": smallNodes, "c/b/n": smallNodes})
	if err := os.Chmod("c/a", 0); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod("c/a", 0o755)
	captures, err := load.Find("c/...")
	if formatCaptures(captures) != "b: n" || err == nil || err.Error() != "c/a: permission denied" {
		t.Errorf("found %s, %v", formatCaptures(captures), err)
	}
	for _, path := range []string{"c/a", "c/a/..."} {
		if captures, err := load.Find(path); len(captures) > 0 || err == nil ||
			strings.TrimSuffix(err.Error(), "/...") != "c/a: permission denied" {
			t.Errorf("%s: found %s, %v", path, formatCaptures(captures), err)
		}
	}
}

func TestOpen_RequiresExactlyOneCapture(t *testing.T) {
	chdirToTempTree(t, map[string]string{"c/metadata/n": smallNodes, "d/a/n": smallNodes, "d/b/n": smallNodes, "text": "hello"})
	s, err := load.Open("c")
	if err != nil || s.Name != "c" || s.Nodes == nil || s.Nodes.Document.Source.Name != "metadata/n" {
		t.Errorf("got %+v, %v", s, err)
	}
	for path, want := range map[string]string{
		"d/...":   "d/...: contains 2 captures instead of one",
		"d":       "d: is not a capture, but has captures below it: try d/...",
		"missing": "missing: no such file or directory",
		"text":    "text: not Restate metadata, restatectl output or a server configuration" + sentenceHint,
	} {
		if _, err := load.Open(path); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", path, err, want)
		}
	}
}

// Find handles a tree of 400 captures. The test logs the time that it takes.
func TestFind_HundredsOfCaptures(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	files := make(map[string]string)
	for i := range 400 {
		files[fmt.Sprintf("%02d/%04d/metadata/nodes_config.json", i%50, i)] = smallNodes
		files[fmt.Sprintf("%02d/%04d/metadata/pp_epoch_0.json", i%50, i)] = smallEpoch
		files[fmt.Sprintf("%02d/%04d/capture.json", i%50, i)] = "{}"
	}
	chdirToTempTree(t, files)
	start := time.Now()
	captures, err := load.Find("./...")
	if len(captures) != 400 || err != nil {
		t.Fatalf("found %d, %v", len(captures), err)
	}
	t.Logf("%d captures in %v", len(captures), time.Since(start))
}

func TestFind_SetsAbsolutePath(t *testing.T) {
	chdirToTempTree(t, map[string]string{"c/x": smallNodes, "dump": smallNodes})
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	captures, err := load.Find("c/../c", "dump")
	if err != nil || len(captures) != 2 || captures[0].Path != filepath.Join(dir, "c") || captures[1].Path != filepath.Join(dir, "dump") {
		t.Errorf("got %+v, %v", captures, err)
	}
}

func TestOpen_ClusterMarkerAloneIsNotCapture(t *testing.T) {
	const markerText = `{"cluster_name":"c","max_version":"1.7.12","current_version":"1.7.12"}`
	dir := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("data/.cluster-marker", markerText)
	if _, err := load.Open(dir + "/data"); err == nil {
		t.Error("a data directory was mistaken for a capture")
	}
	write("capture/.cluster-marker", markerText)
	write("capture/.hidden", markerText)
	write("capture/config/n1/.cluster-marker", markerText)
	write("capture/metadata/partition_table.json", `{"version":1,"num_partitions":1,"partitions":[]}`)
	s, err := load.Open(dir + "/capture")
	if err != nil || len(s.Markers) != 2 {
		t.Errorf("%v, %d markers", err, len(s.Markers))
	}
}

// Two status dumps in one directory describe different moments, so they are never merged
// into one capture.
func TestFind_EachDumpIsOwnCapture(t *testing.T) {
	dump := string(testdump.Dump{}.FromCapture(os.DirFS(testpath.Captures("exports/faults-1.8.1/9-n3-n5-dead"))))
	chdirToTempTree(t, map[string]string{
		"c/1.json":     dump,
		"c/2.json":     dump,
		"c/n1.toml":    "x",
		"d/1.json":     dump,
		"d/2.json":     dump,
		"d/metadata/n": smallNodes,
		"e/1.json":     dump,
		"e/n":          smallNodes,
	})
	found, err := load.Find("c/...", "d/...", "e")
	if got, want := formatCaptures(found), "c/1.json: 1.json\nc/2.json: 2.json\nd: metadata/n\nd/1.json: 1.json\nd/2.json: 2.json\ne: 1.json, n"; err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
	if _, err := load.Find("c"); err == nil ||
		!strings.Contains(err.Error(), "c: contains 2 captures: name one of them, such as "+filepath.Join("c", "1.json")) {
		t.Error(err)
	}
}

func TestOpen_FindsParentOfLinkedWorkingDirectory(t *testing.T) {
	chdirToTempTree(t, map[string]string{"private/n.json": smallNodes, "private/tmp/other": ""})
	if err := os.Symlink("private/tmp", "tmp"); err != nil || runtime.GOOS == "windows" {
		t.Skip("needs the symbolic links of Unix")
	}
	link, err := filepath.Abs("tmp")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(link)
	if _, err := load.Open("../n.json"); err != nil {
		t.Errorf(`Open("../n.json") = %v, want no error`, err)
	}
}
