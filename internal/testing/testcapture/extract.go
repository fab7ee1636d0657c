package testcapture

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/tools/txtar"
)

// readTar returns the regular files of a compressed tar, sorted by name.
func readTar(t testing.TB, archive string) (files []txtar.File) {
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
	decompressed, err := decompress(file)
	check(err)
	defer func() { check(decompressed.Close()) }()
	for entries := tar.NewReader(decompressed); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		check(err)
		if header.Typeflag == tar.TypeReg {
			data := make([]byte, header.Size)
			_, err := io.ReadFull(entries, data)
			check(err)
			files = append(files, txtar.File{Name: path.Clean(header.Name), Data: data})
		}
	}
	slices.SortFunc(files, func(a, b txtar.File) int { return strings.Compare(a.Name, b.Name) })
	return files
}

// Extract unpacks the regular files of a compressed tar into a temporary directory, and returns
// the path of that directory. If dirs are given, it unpacks only the files below them.
func Extract(t testing.TB, archive string, dirs ...string) string {
	t.Helper()
	root := t.TempDir()
	for _, file := range readTar(t, archive) {
		containsFile := func(dir string) bool { return strings.HasPrefix(file.Name, dir+"/") }
		if len(dirs) > 0 && !slices.ContainsFunc(dirs, containsFile) {
			continue
		}
		to := filepath.Join(root, file.Name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, file.Data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// ExtractAsTxtar converts each capture in a .tar.zst archive to a txtar archive in a temporary
// directory, and returns their paths in lexical order. A capture is a directory with a
// capture.json.
func ExtractAsTxtar(t testing.TB, archive string) (paths []string) {
	t.Helper()
	files := readTar(t, archive)
	out := t.TempDir()
	for _, record := range files {
		dir, isRecord := strings.CutSuffix(record.Name, "/capture.json")
		if !isRecord {
			continue
		}
		var capture txtar.Archive
		for _, file := range files {
			if name, inside := strings.CutPrefix(file.Name, dir+"/"); inside {
				capture.Files = append(capture.Files, txtar.File{Name: name, Data: file.Data})
			}
		}
		paths = append(paths, filepath.Join(out, FlatName(dir)+".txtar"))
		if err := os.WriteFile(paths[len(paths)-1], txtar.Format(&capture), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if len(paths) == 0 {
		t.Fatalf("%s has no captures", archive)
	}
	return paths
}

// decompress reads file as gzip if its name ends with .gz, and otherwise as Zstandard.
func decompress(file *os.File) (io.ReadCloser, error) {
	if strings.HasSuffix(file.Name(), ".gz") {
		return gzip.NewReader(file)
	}
	decoder, err := zstd.NewReader(file)
	if err != nil {
		return nil, err
	}
	return decoder.IOReadCloser(), nil
}
