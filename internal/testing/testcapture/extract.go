package testcapture

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/tools/txtar"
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
	defer func() { check(file.Close()) }()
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

// ExtractAsTxtar converts each capture in a .tar.zst archive to a txtar archive in a temporary
// directory, and returns their paths in lexical order. A capture is a directory with a
// capture.json.
func ExtractAsTxtar(t testing.TB, archive string) (paths []string) {
	t.Helper()
	root, out := os.DirFS(Extract(t, archive)), t.TempDir()
	err := fs.WalkDir(root, ".", func(dir string, _ fs.DirEntry, err error) error {
		if _, statErr := fs.Stat(root, path.Join(dir, "capture.json")); err != nil || statErr != nil {
			return err
		}
		var capture txtar.Archive
		err = fs.WalkDir(root, dir, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			data, err := fs.ReadFile(root, name)
			capture.Files = append(capture.Files, txtar.File{Name: strings.TrimPrefix(name, dir+"/"), Data: data})
			return err
		})
		paths = append(paths, filepath.Join(out, FlatName(dir)+".txtar"))
		return errors.Join(err, os.WriteFile(paths[len(paths)-1], txtar.Format(&capture), 0o600))
	})
	if err != nil || len(paths) == 0 {
		t.Fatalf("found %d captures in %s: %v", len(paths), archive, err)
	}
	return paths
}
