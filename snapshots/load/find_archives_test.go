package load_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// makeArchive packs files in the format that the extension of name indicates. For a name without
// .tar or .zip, files must have one entry.
func makeArchive(t testing.TB, name string, files map[string]string) string {
	t.Helper()
	var text bytes.Buffer
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var out io.Writer = &text
	var closers []io.Closer
	inner := name
	switch ext := filepath.Ext(name); ext {
	case ".gz":
		w := gzip.NewWriter(out)
		out, closers, inner = w, append(closers, w), strings.TrimSuffix(name, ext)
	case ".zst":
		w, err := zstd.NewWriter(out)
		must(err)
		out, closers, inner = w, append(closers, w), strings.TrimSuffix(name, ext)
	}
	names := slices.Sorted(maps.Keys(files))
	switch filepath.Ext(inner) {
	case ".tar":
		w := tar.NewWriter(out)
		for _, name := range names {
			must(w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: 0o600, Size: int64(len(files[name]))}))
			_, err := io.WriteString(w, files[name])
			must(err)
		}
		closers = append(closers, w)
	case ".zip":
		w := zip.NewWriter(out)
		for _, name := range names {
			member, err := w.Create(name)
			must(err)
			_, err = io.WriteString(member, files[name])
			must(err)
		}
		closers = append(closers, w)
	default:
		_, err := io.WriteString(out, files[names[0]])
		must(err)
	}
	for _, closer := range slices.Backward(closers) {
		must(closer.Close())
	}
	return text.String()
}

func TestFind_InArchives(t *testing.T) {
	capture := map[string]string{
		"metadata/nodes_config.json": smallNodes,
		"metadata/pp_epoch_0.json":   smallEpoch,
		"restatectl/sql-nodes.json":  queryResult,
		"notes/x":                    "x",
	}
	moved := func(prefix string, files ...map[string]string) map[string]string {
		all := make(map[string]string)
		for i, files := range files {
			for name, text := range files {
				all[strings.ReplaceAll(prefix, "#", fmt.Sprint(i))+name] = text
			}
		}
		return all
	}
	const members = "metadata/nodes_config.json, metadata/pp_epoch_0.json, restatectl/sql-nodes.json"
	tests := []struct {
		name       string
		files      map[string]string
		paths      string
		want       string
		readErrors string
	}{
		{
			"an archive is treated like a directory",
			map[string]string{
				"a.tar": makeArchive(t, ".tar", capture),
				"b.tgz": makeArchive(t, ".tar.gz", capture),
				"c":     makeArchive(t, ".tar.zst", capture),
				"d.zip": makeArchive(t, ".zip", capture),
			},
			"a.tar b.tgz c d.zip",
			"a.tar: " + members + "\nb.tgz: " + members + "\nc: " + members + "\nd.zip: " + members, "",
		}, {
			"a folder at the top does not matter",
			map[string]string{
				"a.tar.gz": makeArchive(t, ".tar.gz", moved("./deep/er/", capture)),
				"b.zip":    makeArchive(t, ".zip", moved(`win\`, capture)),
			},
			"a.tar.gz b.zip",
			"a.tar.gz: " + members + "\nb.zip: " + members, "",
		}, {
			"an archive of several captures needs a path to one",
			map[string]string{"a.tar": makeArchive(t, ".tar", moved("#/", capture, capture))},
			"a.tar a.tar/1 a.tar/1/metadata/nodes_config.json",
			"1: " + members + "\nnodes_config.json: nodes_config.json",
			"a.tar: contains 2 captures: name one of them, such as a.tar/0, or all of them: a.tar/...",
		}, {
			"an archive can be searched recursively",
			map[string]string{
				"a.tar": makeArchive(t, ".tar", moved("x/#/", capture, capture)),
				"b.tar": makeArchive(t, ".tar", moved("x/", capture)),
			},
			"a.tar/... b.tar/...",
			"b.tar: " + members + "\nx/0: " + members + "\nx/1: " + members, "",
		}, {
			"a location is returned once",
			map[string]string{"a.tar": makeArchive(t, ".tar", moved("x/", capture))},
			"a.tar ./a.tar/... a.tar/x",
			"x: " + members, "",
		}, {
			"archives are found below a directory",
			map[string]string{"c/one.tar.gz": makeArchive(t, ".tar.gz", moved("top/", capture)),
				"c/two.zip": makeArchive(t, ".zip", moved("#/", capture, capture)),
				"c/plain/n": smallNodes, "c/other.zip": makeArchive(t, ".zip", map[string]string{"x": "y"}),
				"c/in/out.tar": makeArchive(t, ".tar", map[string]string{"d/in.zip": makeArchive(t, ".zip", capture)})},
			"c/...",
			"in/out.tar: " + members + "\none.tar.gz: " + members + "\nplain: n\ntwo.zip/0: " + members + "\ntwo.zip/1: " + members, "",
		}, {
			"a path may lead through nested archives",
			map[string]string{"out.tar": makeArchive(t, ".tar",
				map[string]string{"d/in.zip": makeArchive(t, ".zip", moved("#/", capture, capture))})},
			"out.tar/d/in.zip/1",
			"1: " + members, "",
		}, {
			"a compressed file is a file",
			map[string]string{"n.json.gz": makeArchive(t, ".gz", map[string]string{"": smallNodes})},
			"n.json.gz",
			"n.json.gz: n.json", "",
		}, {
			"a compressed file needs no extension",
			map[string]string{"x": makeArchive(t, ".zst", map[string]string{"": smallNodes})},
			"x",
			"x: x", "",
		}, {
			"compressed files and archives belong to a capture like files and directories",
			map[string]string{"c/nodes_config.json.gz": makeArchive(t, ".gz", map[string]string{"": smallNodes}),
				"c/metadata.tar.gz": makeArchive(t, ".tar.gz", map[string]string{"e": smallEpoch}),
				"c/config/all.zip":  makeArchive(t, ".zip", map[string]string{"n1.toml": "x"}),
				"c/more.zip":        makeArchive(t, ".zip", map[string]string{"e": smallEpoch})},
			"c",
			"c: config/all.zip/n1.toml, metadata.tar.gz/e, nodes_config.json", "",
		}, {
			"unusable paths are reported",
			map[string]string{
				"text":  "hello",
				"c/n":   smallNodes,
				"x.xz":  "\xfd7zXZ\x00",
				"a.zip": makeArchive(t, ".zip", map[string]string{"x": "y"}),
				"e.tar": makeArchive(t, ".tar", map[string]string{"n": smallNodes}),
			},
			"text/... text/x c/n/... x.xz a.zip e.tar/none e.tar/n/... e.tar",
			"e.tar: n", `text/...: neither a directory nor an archive
text/x: neither a directory nor an archive
c/n/...: neither a directory nor an archive
x.xz: compressed with xz, which is not supported: extract the file first
a.zip: contains no Restate metadata` + pathHint + `
e.tar/none: file does not exist
e.tar/n/...: neither a directory nor an archive`,
		}, {
			"an unreadable archive reports the reason",
			map[string]string{
				"a.tar.gz": makeArchive(t, ".tar.gz", map[string]string{"x": strings.Repeat("text", 9999)})[:100],
				"c/b.zip":  makeArchive(t, ".zip", moved("long/", capture))[:20],
			},
			"a.tar.gz c/...",
			"", `a.tar.gz: contains no Restate metadata: the archive is truncated
c/b.zip: the zip archive has no central directory: it is truncated or damaged`,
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
			for _, c := range captures {
				if s, err := load.Read(c); err != nil || len(s.Documents) == 0 {
					t.Errorf("%s: %v", c.Name, err)
				}
				if _, err := os.Stat(c.Path); err != nil {
					t.Errorf("%s: its path is %s: %v", c.Name, c.Path, err)
				}
			}
			slices.Reverse(paths)
			again, _ := load.Find(paths...)
			if got := formatCaptures(again); got != test.want {
				t.Errorf("in reverse order found\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}

// A compressed document is decompressed on reading even if it has the extension of a text file.
func TestRead_DecompressesFilesWithoutExtension(t *testing.T) {
	packed := makeArchive(t, ".gz", map[string]string{"": smallNodes})
	chdirToTempTree(t, map[string]string{"c/metadata/nodes_config.json": packed, "c/metadata/pp_epoch_0.json": packed[:20]})
	captures, err := load.Find("c")
	if err != nil {
		t.Fatal(err)
	}
	s, err := load.Read(captures[0])
	if err != nil || s.Nodes == nil || s.Nodes.Document.Source.Size != int64(len(smallNodes)) {
		t.Fatal(s, err)
	}
	if hash, err := s.Nodes.Document.Source.SHA256(); err != nil || len(hash) != 64 {
		t.Error(hash, err)
	}
	if got := sourceGaps(s); !slices.Contains(got, "pp_epoch_0 (metadata/pp_epoch_0.json): truncated in the middle of a value") {
		t.Errorf("gaps: %q", got)
	}
	twice := makeArchive(t, ".gz", map[string]string{"": packed})
	if s, err := load.ReadFS("x", fstest.MapFS{"x.json": {Data: []byte(twice)}}, "x.json"); err == nil {
		t.Errorf("read %v", s.Documents)
	}
}

// A read error with an archive is a gap only in the captures that it affects.
func TestRead_DamagedArchiveIsGap(t *testing.T) {
	files := map[string]string{
		"a/metadata/nodes_config.json": smallNodes,
		"b/metadata/nodes_config.json": smallNodes,
		"b/metadata/pp_epoch_0.json":   smallEpoch,
		"b/x":                          strings.Repeat("x", 2000),
	}
	whole := makeArchive(t, ".tar", files)
	chdirToTempTree(t, map[string]string{"cut.tar": whole[:len(whole)-2500],
		"d/one.json.gz":                 makeArchive(t, ".gz", map[string]string{"": smallNodes}),
		"d/metadata/pp_epoch_0.json.gz": makeArchive(t, ".gz", map[string]string{"": smallEpoch})[:40],
		"d/other.tar":                   whole[:len(whole)-2500]})
	captures, err := load.Find("cut.tar/...", "d")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][]string{
		"a": {"cut.tar: the archive is truncated"},
		"b": {"cut.tar: the archive is truncated",
			"x: only 572 of 2000 bytes can be read: the archive is truncated"},
		"d": {"pp_epoch_0 (metadata/pp_epoch_0.json): truncated in the middle of a value",
			"pp_epoch_0 (metadata/pp_epoch_0.json): the archive is truncated",
			"other.tar: may be a separate capture: pass it as an argument of its own"},
	}
	for _, c := range captures {
		s, err := load.Read(c)
		if err != nil {
			t.Fatal(err)
		}
		if got := sourceGaps(s); !slices.Equal(got, want[c.Name]) {
			t.Errorf("%s: gaps %q, want %q", c.Name, got, want[c.Name])
		}
	}
}

// A source in an archive can be opened repeatedly and at any offset, and has the size and hash of
// the uncompressed member.
func TestSource_InArchive(t *testing.T) {
	name := testpath.Captures("exports/healthy-3node-1.7.12/metadata/bifrost_config.json")
	document := readFixture(t, name)
	files := map[string]string{"c/metadata/bifrost_config.json": string(document)}
	plain, err := load.ReadFS("c", fstest.MapFS{"f": {Data: document}}, "f")
	if err != nil {
		t.Fatal(err)
	}
	want := slices.Collect(plain.Logs.All())
	hash, _ := plain.Logs.Document.Source.SHA256()
	for _, form := range []string{"x.tar", "x.tar.gz", "x.tar.zst", "x.zip", "y.tar"} {
		content := makeArchive(t, form, files)
		if form == "y.tar" {
			content = makeArchive(t, form, map[string]string{"x.zip": makeArchive(t, ".zip", files)})
		}
		if err := os.WriteFile(filepath.Join(t.TempDir(), form), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		captures, err := load.Loader{Stdin: strings.NewReader(content)}.Find("-")
		if err != nil || len(captures) != 1 {
			t.Fatal(form, err)
		}
		s, err := load.Read(captures[0])
		if err != nil {
			t.Fatal(form, err)
		}
		source := s.Logs.Document.Source
		if got := slices.Collect(s.Logs.All()); len(got) != len(want) || !s.IsFullyCaptured(documents.BifrostConfig) {
			t.Errorf("%s: %s: %d logs, want %d; gaps %v", name, form, len(got), len(want), s.Gaps)
		}
		if found, err := source.SHA256(); err != nil || found != hash || source.Size != int64(len(document)) ||
			source.Name != "metadata/bifrost_config.json" {
			t.Errorf("%s: %s: %s has %d bytes and the hash %s, %v", name, form, source.Name, source.Size, found, err)
		}
	}
}

func TestFindWithStdin(t *testing.T) {
	files := map[string]string{"metadata/nodes_config.json": smallNodes, "metadata/pp_epoch_0.json": smallEpoch}
	chdirToTempTree(t, map[string]string{"file": "##" + smallNodes, "dir/x": ""})
	file, err := os.Open("file")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.Seek(2, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	dir, err := os.Open("dir")
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	for name, test := range map[string]struct {
		in      io.Reader
		paths   string
		want    string
		docs    int
		readErr string
	}{
		"a document": {strings.NewReader(smallNodes), "-", "stdin: stdin", 1, ""},
		"documents": {iotest.OneByteReader(strings.NewReader(smallNodes + "\n" + smallEpoch +
			`{"version":3,"num_partitions":1,"partitions":[]}`)), "-", "stdin: stdin", 2, ""},
		"a file from somewhere": {file, "-", "stdin: stdin", 1, ""},
		"an archive": {strings.NewReader(makeArchive(t, ".tar.gz", files)), "-",
			"stdin: metadata/nodes_config.json, metadata/pp_epoch_0.json", 2, ""},
		"all of an archive": {strings.NewReader(makeArchive(t, ".zip",
			map[string]string{"a/n": smallNodes, "b/n": smallNodes})), "-/...", "a: n\nb: n", 1, ""},
		"one of an archive": {strings.NewReader(makeArchive(t, ".zip",
			map[string]string{"a/n": smallNodes, "b/n": smallNodes})), "-/b", "b: n", 1, ""},
		"several in an archive": {strings.NewReader(makeArchive(t, ".zip",
			map[string]string{"a/n": smallNodes, "b/n": smallNodes})), "-", "", 0,
			"-: contains 2 captures: name one of them, such as -/a, or all of them: -/..."},
		"a compressed document": {strings.NewReader(makeArchive(t, ".zst", map[string]string{"": smallNodes})), "-", "stdin: stdin", 1, ""},
		"a directory":           {dir, "-", "", 0, "-: is a directory"},
		"a broken pipe":         {iotest.ErrReader(errors.New("broken")), "-", "", 0, "-: broken"},
		"twice":                 {strings.NewReader(smallNodes), "- -", "stdin: stdin", 1, "-: no such file or directory"},
	} {
		t.Run(name, func(t *testing.T) {
			captures, err := load.Loader{Stdin: test.in}.Find(strings.Fields(test.paths)...)
			if got := formatCaptures(captures); got != test.want {
				t.Errorf("found %s, want %s", got, test.want)
			}
			if (test.readErr != "" || err != nil) && fmt.Sprint(err) != test.readErr {
				t.Errorf("the problem is %v", err)
			}
			for _, c := range captures {
				s, err := load.Read(c)
				if err != nil || len(s.Documents) != test.docs || c.Path != "" {
					t.Errorf("%s: %d documents, %v", c.Name, len(s.Documents), err)
				}
			}
		})
	}
}

// A hint repeats the user's paths, so it is kept separate from the reason, which appears in
// reports.
func TestPathError_KeepsHintOutOfReason(t *testing.T) {
	dir := t.TempDir()
	two := filepath.Join(dir, "two.zip")
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.WriteFile(two, []byte(makeArchive(t, "x.zip", map[string]string{"a/n": smallNodes, "b/n": smallNodes})), 0o600))
	must(os.MkdirAll(filepath.Join(dir, "above", "one"), 0o700))
	must(os.WriteFile(filepath.Join(dir, "above", "one", "nodes_config.json"), []byte(smallNodes), 0o600))
	for given, want := range map[string]string{
		two:                         "contains 2 captures",
		filepath.Join(dir, "above"): "is not a capture, but has captures below it",
	} {
		_, err := load.Find(given)
		pathErr := (*load.PathError)(nil)
		if !errors.As(err, &pathErr) || pathErr.Err.Error() != want || !strings.Contains(pathErr.Hint, given) ||
			err.Error() != given+": "+want+": "+pathErr.Hint {
			t.Errorf("%s: %v", given, err)
		}
	}
}

func TestReadStream_RefusesInputBeyondLimit(t *testing.T) {
	const limit = 1 << 20
	for size, wantError := range map[int]bool{limit: false, limit + 1: true} {
		if _, err := load.ReadStream("stdin", bytes.NewReader(make([]byte, size)), limit); (err != nil) != wantError {
			t.Errorf("%d bytes: the error is %v", size, err)
		}
	}
}
