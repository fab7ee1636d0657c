package golden_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"maps"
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
	variants := []struct {
		name string
		pack func(*testing.T, io.Writer, load.CaptureRef)
		file string // empty for standard input
	}{
		{"tar file", packTar, "dump.tar.gz"},
		{"zip file", packZip, "dump.zip"},
		{"tar on standard input", packTar, ""},
		{"zip on standard input", packZip, ""},
	}
	dir := t.TempDir()
	for i, capture := range findTestCaptures(t) {
		variant := variants[i%len(variants)] // one for each capture, to save time
		t.Run(capture.Name+" as "+variant.name, func(t *testing.T) {
			var archive bytes.Buffer
			variant.pack(t, &archive, simulateRecapture(t, capture, property.Rand(uint64(i))))
			var got *golden.Golden
			if variant.file == "" {
				got = goldenOfStdin(t, archive.Bytes())
			} else {
				path := filepath.Join(dir, variant.file)
				writeFile(t, path, archive.Bytes())
				got = goldenOfPath(t, path)
			}
			want := goldenOf(t, capture)
			got.Capture = want.Capture // only the name may differ
			if diff := fileDiff(want, got); diff != "" {
				t.Errorf("the golden differs (-folder +archive):\n%s", diff)
			}
		})
	}
}

// Metadata documents concatenated into one stream, as consecutive restatectl commands print them,
// must give the same golden as separate files.
func TestFromResult_SameForConcatenatedDocuments(t *testing.T) {
	for i, capture := range findTestCaptures(t) {
		documents := selfIdentifyingMetadata(t, capture)
		if len(documents) == 0 {
			continue
		}
		t.Run(capture.Name, func(t *testing.T) {
			names := slices.Sorted(maps.Keys(documents))
			want := goldenOf(t, load.CaptureRef{Name: "dump", FS: documents, Files: slices.Clone(names)})

			random := property.Rand(uint64(i))
			random.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
			var stream bytes.Buffer
			for _, name := range names {
				stream.Write(shuffleJSON(documents[name].Data, random))
				stream.WriteByte('\n')
			}
			got := goldenOfStdin(t, stream.Bytes())
			got.Capture = want.Capture // only the name may differ
			if diff := fileDiff(want, got); diff != "" {
				t.Errorf("the golden differs (-files +stream):\n%s", diff)
			}
		})
	}
}

// selfIdentifyingMetadata returns the metadata documents of capture that need no file name.
func selfIdentifyingMetadata(t *testing.T, capture load.CaptureRef) fstest.MapFS {
	t.Helper()
	documents := fstest.MapFS{}
	for _, name := range capture.Files {
		if !strings.HasPrefix(name, "metadata/") || !strings.HasSuffix(name, ".json") {
			continue
		}
		document, err := fs.ReadFile(capture.FS, name)
		if err != nil {
			t.Fatal(err)
		}
		content := string(bytes.TrimSpace(document))
		isEmpty := content == "" || content == "null"
		if isEmpty || strings.HasPrefix(name, "metadata/pp_epoch_") {
			continue // this document can be identified only by its file name
		}
		documents[name] = &fstest.MapFile{Data: document}
	}
	return documents
}

// goldenOfPath returns the golden of the only capture at path.
func goldenOfPath(t *testing.T, path string) *golden.Golden {
	t.Helper()
	return goldenOf(t, findOnlyCapture(t, load.Loader{}, path))
}

// goldenOfStdin returns the golden of the only capture in input, which is read as standard input.
func goldenOfStdin(t *testing.T, input []byte) *golden.Golden {
	t.Helper()
	return goldenOf(t, findOnlyCapture(t, load.Loader{Stdin: bytes.NewReader(input)}, "-"))
}

// findOnlyCapture returns the capture at path, and fails the test unless there is exactly one.
func findOnlyCapture(t *testing.T, loader load.Loader, path string) load.CaptureRef {
	t.Helper()
	found, err := loader.Find(path)
	if err != nil {
		t.Fatal(err)
	}
	if len(found) != 1 {
		t.Fatalf("Find(%q) returns %d captures, want 1", path, len(found))
	}
	return found[0]
}

// packTar writes the files of capture to w as a gzipped tar archive, in a folder "dump".
func packTar(t *testing.T, w io.Writer, capture load.CaptureRef) {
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

// packZip writes the files of capture to w as a zip archive.
func packZip(t *testing.T, w io.Writer, capture load.CaptureRef) {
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
