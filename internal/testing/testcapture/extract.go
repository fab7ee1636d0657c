package testcapture

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"
)

// Extract unpacks the regular files of a .tar.zst archive into a temporary directory, and returns
// the path of that directory.
func Extract(t testing.TB, archive string) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", archive, err)
		}
	}
	file, err := os.Open(archive)
	check(err)
	defer file.Close()
	decompressed, err := zstd.NewReader(file)
	check(err)
	defer decompressed.Close()
	files := fstest.MapFS{}
	for entries := tar.NewReader(decompressed); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		check(err)
		if header.Typeflag == tar.TypeReg {
			data, err := io.ReadAll(entries)
			check(err)
			files[header.Name] = &fstest.MapFile{Data: data}
		}
	}
	dir := t.TempDir()
	check(os.CopyFS(dir, files))
	return dir
}
