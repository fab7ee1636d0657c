package golden_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/golden"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/load"
)

// The golden must not depend on the archive format, or on whether the archive is a file or standard
// input.
func TestFromResult_IgnoresArchiveFormat(t *testing.T) {
	dir := t.TempDir()
	for i, capture := range findTestCaptures(t) {
		want := goldenOf(t, capture)
		again := simulateRecapture(t, capture, property.Rand(uint64(i)))
		var archive bytes.Buffer
		find := func() ([]load.Capture, error) {
			return load.Loader{Stdin: bytes.NewReader(archive.Bytes())}.Find("-")
		}
		extension := ".zip"
		if i%2 == 0 {
			extension = ".tar.gz"
			packTar(t, &archive, again)
		} else {
			packZip(t, &archive, again)
		}
		if i/2%2 == 0 { // the other half is read from standard input
			file := filepath.Join(dir, "dump"+extension)
			if err := os.WriteFile(file, archive.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			find = func() ([]load.Capture, error) { return load.Find(file) }
		}
		assertSameGolden(t, capture.Name+" in "+extension, want, goldenOfSoleCapture(t, find))
	}
}

// Metadata documents concatenated into one stream, as consecutive restatectl commands print them,
// must give the same golden as separate files.
func TestFromResult_SameForConcatenatedDocuments(t *testing.T) {
	for i, capture := range findTestCaptures(t) {
		documents := fstest.MapFS{}
		var text bytes.Buffer
		var names []string
		for _, name := range capture.Files {
			if !strings.HasPrefix(name, "metadata/") || !strings.HasSuffix(name, ".json") {
				continue
			}
			document, err := fs.ReadFile(capture.FS, name)
			if err != nil {
				t.Fatal(err)
			}
			alone := strings.HasPrefix(name, "metadata/pp_epoch_") || string(bytes.TrimSpace(document)) == "null"
			if alone || len(bytes.TrimSpace(document)) == 0 {
				continue // this document can be identified only by its file name
			}
			documents[name] = &fstest.MapFile{Data: document}
			names = append(names, name)
		}
		random := property.Rand(uint64(i))
		random.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
		for _, name := range names {
			text.Write(shuffleJSON(documents[name].Data, random))
			text.WriteByte('\n')
		}
		if len(documents) == 0 {
			continue
		}
		together := load.Capture{Name: "dump", FS: documents, Files: slices.Sorted(maps.Keys(documents))}
		found := func() ([]load.Capture, error) {
			return load.Loader{Stdin: bytes.NewReader(text.Bytes())}.Find("-")
		}
		assertSameGolden(t, capture.Name, goldenOf(t, together), goldenOfSoleCapture(t, found))
	}
}

func goldenOfSoleCapture(t *testing.T, find func() ([]load.Capture, error)) *golden.Golden {
	t.Helper()
	found, err := find()
	if err != nil || len(found) != 1 {
		t.Fatalf("%d captures, %v", len(found), err)
	}
	return goldenOf(t, found[0])
}

// assertSameGolden fails the test if two goldens differ in anything but the capture name.
func assertSameGolden(t *testing.T, what string, want, got *golden.Golden) {
	t.Helper()
	got.Capture = want.Capture
	if !bytes.Equal(want.Encode(), got.Encode()) {
		t.Errorf("%s: the golden differs:\n%s", what, unifiedDiff(want, got))
	}
}

func packTar(t *testing.T, w io.Writer, capture load.Capture) {
	t.Helper()
	zipped := gzip.NewWriter(w)
	archive := tar.NewWriter(zipped)
	for _, name := range capture.Files {
		text, err := fs.ReadFile(capture.FS, name)
		if err == nil {
			err = archive.WriteHeader(&tar.Header{Name: "dump/" + name, Mode: 0o600, Size: int64(len(text))})
		}
		if err == nil {
			_, err = archive.Write(text)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, end := range []io.Closer{archive, zipped} {
		if err := end.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func packZip(t *testing.T, w io.Writer, capture load.Capture) {
	t.Helper()
	archive := zip.NewWriter(w)
	for _, name := range capture.Files {
		text, err := fs.ReadFile(capture.FS, name)
		var member io.Writer
		if err == nil {
			member, err = archive.Create(name)
		}
		if err == nil {
			_, err = member.Write(text)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
}
