package load_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// makeArchive packs files in the format that the extension of name indicates. For a name without
// .tar or .zip, files must have one entry.
func makeArchive(t testing.TB, name string, files fileTree) string {
	t.Helper()
	var packed bytes.Buffer
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var out io.Writer = &packed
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
	return packed.String()
}

// compress returns content in the format of extension, which is ".gz" or ".zst".
func compress(t testing.TB, extension, content string) string {
	t.Helper()
	return makeArchive(t, extension, fileTree{"": content})
}

// captureAt returns a copy of a small capture under each of the path prefixes.
func captureAt(prefixes ...string) fileTree {
	files := make(fileTree)
	for _, prefix := range prefixes {
		files[prefix+"metadata/nodes_config.json"] = smallNodes
		files[prefix+"metadata/pp_epoch_0.json"] = smallEpoch
		files[prefix+"restatectl/sql-nodes.json"] = queryResult
		files[prefix+"notes/x"] = "x" // not part of the capture
	}
	return files
}

// allFiles is how formatCaptures lists the files of a capture from captureAt.
const allFiles = "metadata/nodes_config.json, metadata/pp_epoch_0.json, restatectl/sql-nodes.json"

// runAndRead is like run. Each capture must also have documents, and a Path that exists on disk.
func (test findCase) runAndRead(t *testing.T) {
	t.Helper()
	for _, c := range test.run(t) {
		if len(mustRead(t, c).Documents) == 0 {
			t.Errorf("Read(%s) returned no documents, want some", c.Name)
		}
		if _, err := os.Stat(c.Path); err != nil {
			t.Errorf("Path of %s = %s, want an existing path: %v", c.Name, c.Path, err)
		}
	}
}

// An archive stands for the only capture in it. captureAt puts a capture, which consists of
// allFiles, into each of the given folders. Captures are listed as "name: file, file".
func TestFind_InArchives(t *testing.T) {
	for name, test := range map[string]findCase{
		"every format, whatever its extension": {
			files: fileTree{
				"a.tar": makeArchive(t, ".tar", captureAt("")),
				"b.tgz": makeArchive(t, ".tar.gz", captureAt("")),
				"c":     makeArchive(t, ".tar.zst", captureAt("")),
				"d.zip": makeArchive(t, ".zip", captureAt("")),
			},
			args:         "a.tar b.tgz c d.zip",
			wantCaptures: []string{"a.tar: " + allFiles, "b.tgz: " + allFiles, "c: " + allFiles, "d.zip: " + allFiles},
		},
		"a folder at the top does not matter": {
			files: fileTree{
				"a.tar.gz": makeArchive(t, ".tar.gz", captureAt("./deep/er/")),
				"b.zip":    makeArchive(t, ".zip", captureAt(`win\`)),
			},
			args:         "a.tar.gz b.zip",
			wantCaptures: []string{"a.tar.gz: " + allFiles, "b.zip: " + allFiles},
		},
		"an archive of several captures needs a path to one": {
			files:        fileTree{"a.tar": makeArchive(t, ".tar", captureAt("0/", "1/"))},
			args:         "a.tar a.tar/1 a.tar/1/metadata/nodes_config.json",
			wantCaptures: []string{"1: " + allFiles, "nodes_config.json: nodes_config.json"},
			wantErrors: []string{
				"a.tar: contains 2 captures: name one of them, or all of them: a.tar/...",
			},
		},
		"a path may lead through nested archives": {
			files: fileTree{
				"out.tar": makeArchive(t, ".tar", fileTree{"d/in.zip": makeArchive(t, ".zip", captureAt("0/", "1/"))}),
			},
			args:         "out.tar/d/in.zip/1",
			wantCaptures: []string{"1: " + allFiles},
		},
	} {
		t.Run(name, test.runAndRead)
	}
}

// The only capture in an archive is named after the archive, and each of several after its folder.
// captureAt puts a capture, which consists of allFiles, into each of the given folders. Captures
// are listed as "name: file, file".
func TestFind_SearchesArchivesRecursively(t *testing.T) {
	for name, test := range map[string]findCase{
		"archives as arguments": {
			files: fileTree{
				"a.tar": makeArchive(t, ".tar", captureAt("x/0/", "x/1/")),
				"b.tar": makeArchive(t, ".tar", captureAt("x/")),
			},
			args:         "a.tar/... b.tar/...",
			wantCaptures: []string{"b.tar: " + allFiles, "x/0: " + allFiles, "x/1: " + allFiles},
		},
		"a capture is returned once, under the name of its folder if an argument names that": {
			files:        fileTree{"a.tar": makeArchive(t, ".tar", captureAt("x/"))},
			args:         "a.tar ./a.tar/... a.tar/x",
			wantCaptures: []string{"x: " + allFiles},
		},
		"archives below a directory": {
			files: fileTree{
				"c/in/out.tar": makeArchive(t, ".tar", fileTree{"d/in.zip": makeArchive(t, ".zip", captureAt(""))}),
				"c/one.tar.gz": makeArchive(t, ".tar.gz", captureAt("top/")),
				"c/other.zip":  makeArchive(t, ".zip", fileTree{"x": "y"}),
				"c/plain/doc":  smallNodes,
				"c/two.zip":    makeArchive(t, ".zip", captureAt("0/", "1/")),
			},
			args: "c/...",
			wantCaptures: []string{
				"in/out.tar: " + allFiles, "one.tar.gz: " + allFiles, "plain: doc",
				"two.zip/0: " + allFiles, "two.zip/1: " + allFiles,
			},
		},
	} {
		t.Run(name, test.runAndRead)
	}
}

// Among the files of a capture, a compressed file appears without the extension .gz, and an archive
// appears as a directory. Captures are listed as "name: file, file".
func TestFind_CompressedFiles(t *testing.T) {
	for name, test := range map[string]findCase{
		"a compressed document as the argument": {
			files:        fileTree{"n.json.gz": compress(t, ".gz", smallNodes)},
			args:         "n.json.gz",
			wantCaptures: []string{"n.json.gz: n.json"},
		},
		"a compressed file needs no extension": {
			files:        fileTree{"x": compress(t, ".zst", smallNodes)},
			args:         "x",
			wantCaptures: []string{"x: x"},
		},
		"compressed files and archives belong to a capture like files and directories": {
			files: fileTree{
				"c/nodes_config.json.gz": compress(t, ".gz", smallNodes),
				"c/metadata.tar.gz":      makeArchive(t, ".tar.gz", fileTree{"e": smallEpoch}),
				"c/config/all.zip":       makeArchive(t, ".zip", fileTree{"n1.toml": "x"}),
				"c/more.zip":             makeArchive(t, ".zip", fileTree{"e": smallEpoch}), // left out: may be a capture
			},
			args:         "c",
			wantCaptures: []string{"c: config/all.zip/n1.toml, metadata.tar.gz/e, nodes_config.json"},
		},
	} {
		t.Run(name, test.runAndRead)
	}
}

// xzSignature begins a file that is compressed with xz, which is not supported.
const xzSignature = "\xfd7zXZ\x00"

// Each unusable argument has its own error, in the order of the arguments. That includes a path
// that continues below a plain file, as if the file were an archive.
func TestFind_ReportsUnusableArchives(t *testing.T) {
	for name, test := range map[string]findCase{
		"unusable paths beside a usable one": {
			files: fileTree{
				"text":  "hello",
				"c/doc": smallNodes,
				"x.xz":  xzSignature,
				"a.zip": makeArchive(t, ".zip", fileTree{"x": "y"}),
				"e.tar": makeArchive(t, ".tar", fileTree{"doc": smallNodes}),
			},
			args:         "text/... text/x c/doc/... x.xz a.zip e.tar/none e.tar/doc/... e.tar",
			wantCaptures: []string{"e.tar: doc"},
			wantErrors: []string{
				"text/...: neither a directory nor an archive",
				"text/x: neither a directory nor an archive",
				"c/doc/...: neither a directory nor an archive",
				"x.xz: compressed with xz, which is not supported: extract it, and move it away",
				"a.zip: contains no Restate metadata" + exportHintOfFind,
				"e.tar/none: file does not exist",
				"e.tar/doc/...: neither a directory nor an archive",
			},
		},
		"truncated archives": {
			files: fileTree{
				"a.tar.gz": makeArchive(t, ".tar.gz", fileTree{"x": strings.Repeat("text", 9999)})[:100],
				"c/b.zip":  makeArchive(t, ".zip", captureAt("long/"))[:20],
			},
			args: "a.tar.gz c/...",
			wantErrors: []string{
				"a.tar.gz: the archive is truncated: get a whole copy",
				"c/b.zip: the zip archive has no central directory: it is truncated or damaged: get a whole copy",
			},
		},
	} {
		t.Run(name, test.runAndRead)
	}
}

// A compressed document is decompressed on reading even if it has the extension of a text file. Its
// source has the uncompressed size, and can be hashed.
func TestRead_DecompressesFileNamedJSON(t *testing.T) {
	chdirToTempTree(t, fileTree{"c/metadata/nodes_config.json": compress(t, ".gz", smallNodes)})
	s := mustOpen(t, "c")

	source := nodesOf(t, s).Document.Source
	if source.Size != int64(len(smallNodes)) {
		t.Errorf("Size = %d, want the uncompressed %d", source.Size, len(smallNodes))
	}
	if got := hashOf(t, source); len(got) != 64 {
		t.Errorf("SHA256() = %q, want 64 digits", got)
	}
}

func TestRead_TruncatedGzipNamedJSONIsGap(t *testing.T) {
	intact := compress(t, ".gz", smallNodes)
	truncated := intact[:20]
	chdirToTempTree(t, fileTree{"c/metadata/nodes_config.json": intact, "c/metadata/pp_epoch_0.json": truncated})
	s := mustOpen(t, "c")

	const wantGap = "metadata/pp_epoch_0.json:1:1: truncated in the middle of a value"
	if gaps := sourceGaps(s); !slices.Contains(gaps, wantGap) {
		t.Errorf("the files have the gaps %q, want %q among them", gaps, wantGap)
	}
}

// hashOf returns the SHA-256 of source in hexadecimal. It fails the test on an error.
func hashOf(t *testing.T, source *text.Source) string {
	t.Helper()
	hash, err := source.SHA256()
	if err != nil {
		t.Fatalf("SHA256() of %s failed: %v", source.Name, err)
	}
	return hash
}

func TestRead_RejectsFileThatIsCompressedTwice(t *testing.T) {
	compressedTwice := compress(t, ".gz", compress(t, ".gz", compressibleNodes))
	if s, err := load.ReadFS("x", testpath.MapFS(fileTree{"x.json": compressedTwice}), "x.json"); err == nil {
		t.Errorf("ReadFS() returned %d documents, want an error", len(s.Documents))
	}
}

// A truncated archive is a gap in each capture that has files from it, and the member in which it
// ends is a second gap. The captures a and b are in the truncated cut.tar. The capture d is a
// directory with a truncated epoch document.
func TestRead_DamagedArchiveIsGap(t *testing.T) {
	capturesAAndB := makeArchive(t, ".tar", fileTree{
		"a/metadata/nodes_config.json": smallNodes,
		"b/metadata/nodes_config.json": smallNodes,
		"b/metadata/pp_epoch_0.json":   smallEpoch,
		"b/x":                          strings.Repeat("x", 2000),
	})
	truncated := capturesAAndB[:len(capturesAAndB)-2500] // ends after 572 bytes of b/x
	chdirToTempTree(t, fileTree{
		"cut.tar":                       truncated,
		"d/one.json.gz":                 compress(t, ".gz", smallNodes),
		"d/metadata/pp_epoch_0.json.gz": compress(t, ".gz", smallEpoch)[:40],
		"d/other.tar":                   truncated, // not part of d, so its damage is not reported
	})

	got := make(map[string][]string)
	for _, c := range mustFind(t, "cut.tar/...", "d") {
		got[c.Name] = sourceGaps(mustRead(t, c))
	}
	want := map[string][]string{
		"a": {"cut.tar: the archive is truncated: get a whole copy"},
		"b": {"cut.tar: the archive is truncated: get a whole copy", "x: only 572 of 2000 bytes can be read: the archive is truncated"},
		"d": {
			"metadata/pp_epoch_0.json:1:1: truncated in the middle of a value",
			"pp_epoch_0 (metadata/pp_epoch_0.json): the archive is truncated",
			"other.tar: may be a separate capture: pass it as an argument of its own",
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("gaps by capture mismatch (-want +got):\n%s", diff)
	}
}

// A document in an archive has the content, the size and the hash of the plain file.
func TestSource_InArchive(t *testing.T) {
	const name = "metadata/bifrost_config.json"
	document := readFixture(t, testpath.Captures("exports/healthy-3node-1.7.12/"+name))
	plain := mustReadAll(t, fstest.MapFS{"f": {Data: document}}).Logs
	files := fileTree{"c/" + name: string(document)}
	for format, archive := range map[string]string{
		"tar":        makeArchive(t, ".tar", files),
		"tar.gz":     makeArchive(t, ".tar.gz", files),
		"tar.zst":    makeArchive(t, ".tar.zst", files),
		"zip":        makeArchive(t, ".zip", files),
		"zip in tar": makeArchive(t, ".tar", fileTree{"x.zip": makeArchive(t, ".zip", files)}),
	} {
		t.Run(format, func(t *testing.T) {
			found, err := load.Loader{Stdin: strings.NewReader(archive)}.FindOne("-")
			if err != nil {
				t.Fatalf("FindOne(-) failed: %v", err)
			}
			s := mustRead(t, found)
			if !s.IsFullyCaptured(documents.BifrostConfig) {
				t.Fatalf("IsFullyCaptured(BifrostConfig) = false with the gaps %v, want true", s.Gaps)
			}
			if got, want := s.Logs.Len(), plain.Len(); got != want {
				t.Errorf("Logs.Len() = %d, want %d", got, want)
			}
			source := s.Logs.Document.Source
			if source.Name != name {
				t.Errorf("Name = %s, want %s", source.Name, name)
			}
			if source.Size != int64(len(document)) {
				t.Errorf("Size = %d, want %d", source.Size, len(document))
			}
			if got, want := hashOf(t, source), hashOf(t, plain.Document.Source); got != want {
				t.Errorf("SHA256() = %s, want %s", got, want)
			}
		})
	}
}

// openFile opens a file or a directory until the end of the test.
func openFile(t *testing.T, name string) *os.File {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	return file
}

// The path "-" is standard input, which is read like a file called "stdin". If it is an archive,
// the path may continue inside it. Its captures have no Path, because they are not on disk.
func TestFind_ReadsStdin(t *testing.T) {
	chdirToTempTree(t, fileTree{"file": "##" + smallNodes})
	partlyReadFile := openFile(t, "file")
	if _, err := partlyReadFile.Seek(int64(len("##")), io.SeekStart); err != nil {
		t.Fatal(err)
	}
	// Without a file name, the epoch belongs to no partition, so it does not count as a document.
	threeObjects := smallNodes + "\n" + smallEpoch + `{"version":3,"num_partitions":1,"partitions":[]}`
	oneCapture := makeArchive(t, ".tar.gz",
		fileTree{"metadata/nodes_config.json": smallNodes, "metadata/pp_epoch_0.json": smallEpoch})
	twoCaptures := makeArchive(t, ".zip", fileTree{"a/doc": smallNodes, "b/doc": smallNodes})

	for name, test := range map[string]struct {
		stdin         io.Reader
		path          string
		wantCaptures  []string // each as "name: file, file"
		wantDocuments int      // in each capture
	}{
		"a document": {
			stdin: strings.NewReader(smallNodes), path: "-",
			wantCaptures: []string{"stdin: stdin"}, wantDocuments: 1,
		},
		"several documents": {
			stdin: iotest.OneByteReader(strings.NewReader(threeObjects)), path: "-",
			wantCaptures: []string{"stdin: stdin"}, wantDocuments: 2,
		},
		"the rest of a file": {
			stdin: partlyReadFile, path: "-",
			wantCaptures: []string{"stdin: stdin"}, wantDocuments: 1,
		},
		"a compressed file": {
			stdin: strings.NewReader(compress(t, ".zst", smallNodes)), path: "-",
			wantCaptures: []string{"stdin: stdin"}, wantDocuments: 1,
		},
		"all of an archive": {
			stdin: strings.NewReader(twoCaptures), path: "-/...",
			wantCaptures: []string{"a: doc", "b: doc"}, wantDocuments: 1,
		},
		"part of an archive": {
			stdin: strings.NewReader(twoCaptures), path: "-/b",
			wantCaptures: []string{"b: doc"}, wantDocuments: 1,
		},
		"an archive": {
			stdin: strings.NewReader(oneCapture), path: "-",
			wantCaptures: []string{"stdin: metadata/nodes_config.json, metadata/pp_epoch_0.json"}, wantDocuments: 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			captures, err := load.Loader{Stdin: test.stdin}.Find(test.path)
			if err != nil {
				t.Fatalf("Find(%s) failed: %v", test.path, err)
			}
			if got := formatCaptures(captures); !slices.Equal(got, test.wantCaptures) {
				t.Errorf("Find(%s) = %q, want %q", test.path, got, test.wantCaptures)
			}
			for _, c := range captures {
				if c.Path != "" {
					t.Errorf("Path of %s = %q, want none", c.Name, c.Path)
				}
				if got := len(mustRead(t, c).Documents); got != test.wantDocuments {
					t.Errorf("Read(%s) returned %d documents, want %d", c.Name, got, test.wantDocuments)
				}
			}
		})
	}
}

func TestFind_ReportsUnusableStdin(t *testing.T) {
	for name, test := range map[string]struct {
		stdin   io.Reader
		wantErr string
	}{
		"a directory":   {openFile(t, t.TempDir()), "-: is a directory"},
		"a broken pipe": {iotest.ErrReader(errors.New("broken")), "-: broken"},
		"several captures": {
			strings.NewReader(makeArchive(t, ".zip", fileTree{"a/doc": smallNodes, "b/doc": smallNodes})),
			"-: contains 2 captures: name one of them, or all of them: -/...",
		},
	} {
		t.Run(name, func(t *testing.T) {
			captures, err := load.Loader{Stdin: test.stdin}.Find("-")
			if errorText(err) != test.wantErr {
				t.Errorf("Find(-) error = %v, want %q", err, test.wantErr)
			}
			if len(captures) > 0 {
				t.Errorf("Find(-) = %q, want no captures", formatCaptures(captures))
			}
		})
	}
}

// A second "-" is an ordinary file name, and does not affect the capture from the first.
func TestFind_ReadsStdinOnlyOnce(t *testing.T) {
	captures, err := load.Loader{Stdin: strings.NewReader(smallNodes)}.Find("-", "-")
	if want := "-: no such file or directory"; errorText(err) != want {
		t.Errorf("Find(-, -) error = %v, want %q", err, want)
	}
	if got, want := formatCaptures(captures), []string{"stdin: stdin"}; !slices.Equal(got, want) {
		t.Fatalf("Find(-, -) = %q, want %q", got, want)
	}
	if got := captures[0].Path; got != "" {
		t.Errorf("Path = %q, want none", got)
	}
	if got := len(mustRead(t, captures[0]).Documents); got != 1 {
		t.Errorf("Read() returned %d documents, want 1", got)
	}
}

// A hint repeats the user's paths, so it is kept separate from the reason, which appears in
// reports.
func TestPathError_KeepsHintOutOfReason(t *testing.T) {
	chdirToTempTree(t, fileTree{
		"two.zip":                     makeArchive(t, ".zip", fileTree{"a/doc": smallNodes, "b/doc": smallNodes}),
		"above/one/nodes_config.json": smallNodes,
	})
	for name, wantReason := range map[string]string{
		"two.zip": "contains 2 captures",
		"above":   "is not a capture, but has captures below it",
	} {
		t.Run(name, func(t *testing.T) {
			path, err := filepath.Abs(name)
			if err != nil {
				t.Fatal(err)
			}
			_, err = load.Find(path)
			pathErr, ok := errors.AsType[*load.PathError](err)
			if !ok {
				t.Fatalf("Find(%s) error = %v, want a *PathError", path, err)
			}
			if got := pathErr.Err.Error(); got != wantReason {
				t.Errorf("Err = %q, want %q", got, wantReason)
			}
			if !strings.Contains(pathErr.Hint, path) {
				t.Errorf("Hint = %q, want it to contain %s", pathErr.Hint, path)
			}
			if got, want := err.Error(), path+": "+wantReason+": "+pathErr.Hint; got != want {
				t.Errorf("Error() = %q, want %q", got, want)
			}
		})
	}
}

func TestReadStream_RefusesInputBeyondLimit(t *testing.T) {
	const limit = 1 << 20
	if _, err := load.ReadStream("stdin", bytes.NewReader(make([]byte, limit)), limit); err != nil {
		t.Errorf("ReadStream(input at the limit) failed: %v", err)
	}
	if _, err := load.ReadStream("stdin", bytes.NewReader(make([]byte, limit+1)), limit); err == nil {
		t.Error("ReadStream(one byte more) succeeded, want an error")
	}
}
