package testcapture

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// ReadFile loads the capture in the txtar archive at path, and names it after the file.
func ReadFile(t testing.TB, path string) *evidence.Capture {
	t.Helper()
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return ReadArchive(t, filepath.Base(path), archive)
}

// ReadFiles reads files as one capture, in name order.
func ReadFiles(files map[string]string) (*evidence.Capture, error) {
	return load.ReadFS("test", testpath.MapFS(files), slices.Sorted(maps.Keys(files))...)
}

// ReadArchive loads all files of archive as one capture with the given name.
func ReadArchive(t testing.TB, name string, archive *txtar.Archive) *evidence.Capture {
	t.Helper()
	fsys, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	var files []string
	for _, file := range archive.Files {
		files = append(files, file.Name)
	}
	snapshot, err := load.ReadFS(name, fsys, files...)
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

// ReadAll loads the archives in internal/testing/testdata/health/captures and the directories in
// internal/testing/testdata/exports, and returns them by name. A
// capture that exists in both forms is loaded from the archive, which has more files.
func ReadAll(t testing.TB) map[string]*evidence.Capture {
	t.Helper()
	all := make(map[string]*evidence.Capture)
	archives, _ := filepath.Glob(testpath.Captures("health/captures/*.txtar"))
	for _, path := range archives {
		all[strings.TrimSuffix(filepath.Base(path), ".txtar")] = ReadFile(t, path)
	}
	directories, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	if len(archives) == 0 {
		t.Fatal("health/captures has no archives, want at least one")
	}
	for _, capture := range directories {
		if all[FlatName(capture.Name)] != nil {
			continue
		}
		all[capture.Name], err = load.Read(capture)
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}
