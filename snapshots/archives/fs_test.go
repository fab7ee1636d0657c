package archives

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
)

// A fileMap maps the paths of regular files to their content.
type fileMap map[string]string

var sampleFiles = fileMap{
	"capture/metadata/nodes_config.json": `{"version":1}`,
	"capture/metadata/empty":             "",
	"capture/notes.txt":                  compressibleText(4000),
	"other":                              "\x00\x01\x02",
}

// compressibleText returns a text that compresses about as well as metadata does.
func compressibleText(lines uint32) string {
	var text strings.Builder
	for i := range lines {
		fmt.Fprintf(&text, "some text that can be packed: %d\n", i*2654435761)
	}
	return text.String()
}

func makeTar(t testing.TB, content fileMap) []byte {
	t.Helper()
	var headers []*tar.Header
	for _, name := range slices.Sorted(maps.Keys(content)) {
		headers = append(headers, &tar.Header{Name: name, Mode: 0o644, Typeflag: tar.TypeReg, Size: int64(len(content[name]))})
	}
	return makeTarWithHeaders(t, content, headers...)
}

func makeTarWithHeaders(t testing.TB, content fileMap, headers ...*tar.Header) []byte {
	t.Helper()
	var text bytes.Buffer
	w := tar.NewWriter(&text)
	for _, header := range headers {
		if err := w.WriteHeader(header); err != nil {
			t.Fatal(err)
		}
		if header.Typeflag == tar.TypeReg {
			if _, err := io.WriteString(w, content[header.Name]); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return text.Bytes()
}

func makeZip(t testing.TB, method uint16, content fileMap) []byte {
	t.Helper()
	var text bytes.Buffer
	w := zip.NewWriter(&text)
	w.RegisterCompressor(zstd.ZipMethodWinZip, zstd.ZipCompressor())
	for _, name := range slices.Sorted(maps.Keys(content)) {
		member, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: method})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(member, content[name]); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return text.Bytes()
}

func makeGzip(t testing.TB, text []byte) []byte {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func makeZstd(t testing.TB, text []byte, options ...zstd.EOption) []byte {
	t.Helper()
	var packed bytes.Buffer
	w, err := zstd.NewWriter(&packed, options...)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// newTestFS returns an FS over an in-memory directory with the given files.
func newTestFS(content map[string][]byte) *FS {
	base := make(fstest.MapFS)
	for name, text := range content {
		base[name] = &fstest.MapFile{Data: text, Mode: 0o644}
	}
	return NewFS(base)
}

// readAllFiles returns the content of every regular file in tree that does not exceed a limit.
func readAllFiles(t testing.TB, tree *FS) fileMap {
	t.Helper()
	found := make(fileMap)
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.Type().IsRegular() {
			text, err := fs.ReadFile(tree, name)
			if errors.Is(err, errSizeLimit) || errors.Is(err, errNoRoom) {
				return nil
			} else if err != nil {
				return err
			}
			found[name] = string(text)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func withDirPrefix(dir string, content fileMap) fileMap {
	moved := make(fileMap)
	for name, text := range content {
		moved[dir+"/"+name] = text
	}
	return moved
}

func formatReadErrors(tree *FS) string {
	var lines []string
	for _, p := range tree.ReadErrors() {
		lines = append(lines, p.Path+": "+p.Err.Error())
	}
	return strings.Join(lines, "\n")
}

// checkFiles reports missing, unexpected and changed files. They may be too large for a diff.
func checkFiles(t *testing.T, got, want fileMap) {
	t.Helper()
	for name := range want {
		if _, ok := got[name]; !ok {
			t.Errorf("%s is missing", name)
		}
	}
	for name, text := range got {
		if expected, ok := want[name]; !ok {
			t.Errorf("%s should not be there", name)
		} else if expected != text {
			t.Errorf("%s is %.80q (%d bytes), want %.80q (%d bytes)", name, text, len(text), expected, len(expected))
		}
	}
}

// archivesInAllFormats packs content in every supported archive format. The keys are file names
// whose extensions do not reveal the format.
func archivesInAllFormats(t testing.TB, content fileMap) map[string][]byte {
	plain := makeTar(t, content)
	return map[string][]byte{
		"a-tar":        plain,
		"a-tar.gz.png": makeGzip(t, plain),
		"a-tar-zst":    makeZstd(t, plain),
		"a-zip":        makeZip(t, zip.Deflate, content),
		"a-stored-zip": makeZip(t, zip.Store, content),
		"a-zst-zip":    makeZip(t, zstd.ZipMethodWinZip, content),
	}
}

func TestFS_ShowsArchivesAsDirectories(t *testing.T) {
	for name, text := range archivesInAllFormats(t, sampleFiles) {
		t.Run(name, func(t *testing.T) {
			tree := newTestFS(map[string][]byte{"in/" + name: text, "in/file": []byte("x")})
			want := withDirPrefix("in/"+name, sampleFiles)
			want["in/file"] = "x"
			checkFiles(t, readAllFiles(t, tree), want)
			if got := formatReadErrors(tree); got != "" {
				t.Errorf("ReadErrors() = %q, want none", got)
			}
			if err := fstest.TestFS(tree, slices.Collect(maps.Keys(want))...); err != nil {
				t.Errorf("fstest.TestFS() failed: %v", err)
			}
		})
	}
}

// A path into an archive resolves even if no directory was listed before.
func TestFS_ResolvesPathsIntoArchives(t *testing.T) {
	inner := makeGzip(t, makeTar(t, fileMap{"deep": "x"}))
	packed := makeZip(t, zip.Deflate, fileMap{
		"dir/inner.tar.gz": string(inner),
		"dir/a.json.gz":    string(makeGzip(t, []byte("{}"))),
	})
	files := map[string][]byte{
		"z/outer.zip": packed,
		"b.json.zst":  makeZstd(t, []byte("[]")),
		"c.json":      []byte("c"),
		"c.json.zst":  makeZstd(t, []byte("c")),
	}
	for name, want := range map[string]string{
		"z/outer.zip/dir/inner.tar.gz/deep": "x",
		"z/outer.zip/dir/a.json":            "{}",
		"b.json":                            "[]",
		"c.json.zst":                        "c",
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := fs.Stat(newTestFS(files), name); err != nil {
				t.Errorf("Stat(%q) failed: %v", name, err)
			}
			tree := newTestFS(files)
			if name == "c.json.zst" {
				// listing detects that the name c.json is taken
				if _, err := tree.ReadDir("."); err != nil {
					t.Fatal(err)
				}
			}
			text, err := fs.ReadFile(tree, name)
			if err != nil {
				t.Fatalf("ReadFile(%q) failed: %v", name, err)
			}
			if string(text) != want {
				t.Errorf("ReadFile(%q) = %q, want %q", name, text, want)
			}
		})
	}
	tree := newTestFS(map[string][]byte{"z/outer.zip": packed})
	for _, name := range []string{"z/none", "z/outer.zip/none", "z/outer.zip/dir/a.json/x", "../z"} {
		if _, err := fs.Stat(tree, name); err == nil {
			t.Errorf("Stat(%q) succeeded, want an error", name)
		}
	}
}

func TestFS_ReadsNestedArchives(t *testing.T) {
	small := fileMap{"x": "1", "d/y": "2"}
	inner := archivesInAllFormats(t, small)
	content := fileMap{"plain": "p", "one.json.gz": string(makeGzip(t, []byte("one")))}
	for name, text := range inner {
		content["in/"+name] = string(text)
	}
	for outerName, outer := range archivesInAllFormats(t, content) {
		t.Run(outerName, func(t *testing.T) {
			tree := newTestFS(map[string][]byte{outerName: outer})
			want := fileMap{outerName + "/plain": "p", outerName + "/one.json": "one"}
			for name := range inner {
				maps.Copy(want, withDirPrefix(outerName+"/in/"+name, small))
			}
			checkFiles(t, readAllFiles(t, tree), want)
			if got := formatReadErrors(tree); got != "" {
				t.Errorf("ReadErrors() = %q, want none", got)
			}
		})
	}
}

func TestFS_LimitsNestingDepth(t *testing.T) {
	third := makeGzip(t, []byte("deep"))
	second := makeZip(t, zip.Store, fileMap{"third.gz": string(third), "a": "1"})
	tree := newTestFS(map[string][]byte{
		"first.tar":  makeTar(t, fileMap{"second.zip": string(second)}),
		"g.gz.gz.gz": makeGzip(t, makeGzip(t, third)),
	})
	checkFiles(t, readAllFiles(t, tree), fileMap{
		"first.tar/second.zip/a":        "1",
		"first.tar/second.zip/third.gz": string(third),
		"g.gz.gz":                       string(makeGzip(t, third)),
	})
	want := "first.tar/second.zip/third.gz: not opened, because the limit is 2 levels of archives"
	if got := formatReadErrors(tree); got != want {
		t.Errorf("ReadErrors() = %q, want %q", got, want)
	}
}

func TestFS_SanitizesMemberNames(t *testing.T) {
	regular := func(name string) *tar.Header {
		return &tar.Header{Name: name, Typeflag: tar.TypeReg, Size: 1, Format: tar.FormatPAX}
	}
	labels := map[string]string{
		"../../etc/passwd":             "etc/passwd",
		"/etc/shadow":                  "etc/shadow",
		"./a/./b//c":                   "a/b/c",
		`dir\back\slash`:               "dir/back/slash",
		`C:\Windows\x`:                 "C:/Windows/x",
		"a b/c d":                      "a b/c d",
		"a/../../up":                   "up",
		"CON":                          "CON",
		"esc\x1b[2J":                   "esc\x1b[2J",
		"bad\xff":                      "bad\uFFFD",
		"...":                          "...",
		strings.Repeat("d/", 64) + "x": strings.Repeat("d/", 64) + "x",
	}
	var headers []*tar.Header
	content, want, zipped := fileMap{}, fileMap{}, fileMap{}
	for label, name := range labels {
		headers = append(headers, regular(label))
		content[label], want["t/"+name], want["z/"+name] = "1", "1", "1"
		zipped[label] = "1"
	}
	for _, label := range []string{strings.Repeat("n", 1025), "..", "./", "/"} {
		if !strings.HasSuffix(label, "/") {
			headers = append(headers, regular(label))
			content[label] = "1"
			zipped[label] = "1"
		}
	}
	// tar.Writer rejects invalid UTF-8 in a PAX name, so that member uses the GNU format.
	for _, header := range headers {
		if header.Name == "bad\xff" {
			header.Format = tar.FormatGNU
		}
	}
	tree := newTestFS(map[string][]byte{"t": makeTarWithHeaders(t, content, headers...), "z": makeZip(t, zip.Deflate, zipped)})
	checkFiles(t, readAllFiles(t, tree), want)
	for _, dir := range []string{"t", "z"} {
		for _, reason := range []string{"skipped a member whose name is longer than 1,024 bytes", "skipped a member without a name"} {
			if got := formatReadErrors(tree); !strings.Contains(got, dir+": "+reason+": ") {
				t.Errorf("problem %q is not reported for %s:\n%.300s", reason, dir, got)
			}
		}
	}
}

func TestFS_HandlesLinksDevicesAndDuplicates(t *testing.T) {
	content := fileMap{"real": "content", "later": "2", "dir/x": "3", "twice": "old", "a": "file"}
	headers := []*tar.Header{
		{Name: "real", Typeflag: tar.TypeReg, Size: 7},
		{Name: "hard", Typeflag: tar.TypeLink, Linkname: "./real"},
		{Name: "harder", Typeflag: tar.TypeLink, Linkname: "hard"},
		{Name: "forward", Typeflag: tar.TypeLink, Linkname: "later"},
		{Name: "outward", Typeflag: tar.TypeLink, Linkname: "/etc/passwd"},
		{Name: "soft", Typeflag: tar.TypeSymlink, Linkname: "real"},
		{Name: "softly", Typeflag: tar.TypeSymlink, Linkname: "../../../etc/passwd"},
		{Name: "null", Typeflag: tar.TypeChar, Devmajor: 1, Devminor: 3},
		{Name: "disk", Typeflag: tar.TypeBlock},
		{Name: "pipe", Typeflag: tar.TypeFifo},
		{Name: "later", Typeflag: tar.TypeReg, Size: 1},
		{Name: "empty/", Typeflag: tar.TypeDir},
		{Name: "twice", Typeflag: tar.TypeReg, Size: 3},
		{Name: "a", Typeflag: tar.TypeReg, Size: 4},
		{Name: "a/b/", Typeflag: tar.TypeDir},
		{Name: "dir/x", Typeflag: tar.TypeReg, Size: 1},
		{Name: "a", Typeflag: tar.TypeReg, Size: 4},
		{Name: "twice", Typeflag: tar.TypeReg, Size: 3},
	}
	for name, text := range map[string][]byte{
		"t": makeTarWithHeaders(t, content, headers...),
		"g": makeGzip(t, makeTarWithHeaders(t, content, headers...)),
	} {
		tree := newTestFS(map[string][]byte{name: text})
		checkFiles(t, readAllFiles(t, tree),
			withDirPrefix(name, fileMap{
				"real":   "content",
				"hard":   "content",
				"harder": "content",
				"later":  "2",
				"dir/x":  "3",
				"twice":  "old",
			}))
		for _, file := range []string{"soft", "softly", "null", "disk", "pipe"} {
			if _, err := tree.Open(name + "/" + file); err == nil || err.Error() != "not a regular file" {
				t.Errorf("Open(%s/%s) error = %v, want that it is not a regular file", name, file, err)
			}
		}
		want := strings.ReplaceAll(`X: "forward" is a link to "later", which does not precede it in the archive
X: "outward" is a link to "/etc/passwd", which does not precede it in the archive
X/a: both a file and a directory in the archive: the file was skipped
X/a: both a file and a directory in the archive: the file was skipped
X/twice: occurs more than once in the archive: the last occurrence is used`, "X", name)
		if diff := cmp.Diff(want, formatReadErrors(tree)); diff != "" {
			t.Errorf("ReadErrors() mismatch (-want +got):\n%s", diff)
		}
	}
}

func TestOpenArchive_RejectsUnsupportedFormats(t *testing.T) {
	tree := newTestFS(map[string][]byte{"x": []byte("\xfd7zXZ\x00..."), "y": []byte("BZh91AY&SY"), "text": []byte("hello")})
	for name, want := range map[string]string{
		"x": "compressed with xz, which is not supported: extract it, and move it away",
		"y": "compressed with bzip2, which is not supported: extract it, and move it away", "text": "not an archive",
	} {
		if _, _, err := tree.OpenArchive(name); err == nil || err.Error() != want {
			t.Errorf("OpenArchive(%q) error = %v, want %q", name, err, want)
		}
	}
	checkFiles(t, readAllFiles(t, tree), fileMap{"x": "\xfd7zXZ\x00...", "y": "BZh91AY&SY", "text": "hello"})
}

// A countingFS counts the calls of Open.
type countingFS struct {
	fs.FS
	opened int64
}

func (c *countingFS) Open(name string) (fs.File, error) {
	c.opened++
	return c.FS.Open(name)
}

// Files with the extension of a text file are not probed: a capture has many, and probing them
// would dominate the time to find it.
func TestReadDir_DoesNotProbeTextFiles(t *testing.T) {
	packed := makeGzip(t, []byte("{}"))
	base := &countingFS{FS: fstest.MapFS{"a.json": {Data: packed}, "b.toml": {Data: packed}, "c": {Data: packed}}}
	tree := NewFS(base)
	if _, err := tree.ReadDir("."); err != nil {
		t.Fatal(err)
	}
	// the directory, and c for its format, size, content and the format of the content
	if base.opened > 5 {
		t.Errorf("ReadDir() opened %d files, want at most 5", base.opened)
	}
	checkFiles(t, readAllFiles(t, tree), fileMap{"a.json": string(packed), "b.toml": string(packed), "c": "{}"})
	inside, single, err := tree.OpenArchive("a.json")
	if err != nil {
		t.Fatalf("OpenArchive(a.json) failed: %v", err)
	}
	if !single {
		t.Error("OpenArchive(a.json) found an archive, want a single compressed file")
	}
	checkFiles(t, readAllFiles(t, inside), fileMap{"a.json": "{}"})
}

func TestIsCompressed(t *testing.T) {
	for name, test := range map[string]struct {
		data []byte
		want bool
	}{
		"gzip":  {makeGzip(t, []byte("{}")), true},
		"text":  {[]byte("{}"), false},
		"empty": {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := IsCompressed(test.data); got != test.want {
				t.Errorf("IsCompressed(%q) = %t, want %t", test.data, got, test.want)
			}
		})
	}
}

// A deniedFS fails every Open with fs.ErrPermission.
type deniedFS struct{}

func (deniedFS) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
}

func TestFS_ReturnsPermissionErrors(t *testing.T) {
	tree := NewFS(deniedFS{})
	for _, name := range []string{".", "a", "a/b.tar/c"} {
		if _, err := tree.ReadDir(name); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("ReadDir(%q) error = %v, want %v", name, err, fs.ErrPermission)
		}
		if _, err := tree.Stat(name); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("Stat(%q) error = %v, want %v", name, err, fs.ErrPermission)
		}
	}
}
