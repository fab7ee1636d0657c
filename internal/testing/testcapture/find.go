package testcapture

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// FindAll loads all captures that patterns select, sorted by FlatName. A pattern is either a
// directory, which is searched recursively, or a glob of txtar archives, each of which may contain
// several captures.
func FindAll(t testing.TB, patterns ...string) (list []*evidence.Capture) {
	t.Helper()
	for _, pattern := range patterns {
		dir := pattern
		if strings.HasSuffix(pattern, ".txtar") {
			dir = t.TempDir()
			unpack(t, pattern, dir)
		}
		found, err := load.Find(dir + "/...")
		if err != nil {
			t.Fatal(err)
		}
		for _, capture := range found {
			s, err := load.Read(capture)
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, s)
		}
	}
	slices.SortStableFunc(list, func(a, b *evidence.Capture) int {
		return strings.Compare(FlatName(string(a.Name)), FlatName(string(b.Name)))
	})
	return list
}

// unpack extracts each txtar archive that matches pattern into its own subdirectory of dir.
func unpack(t testing.TB, pattern, dir string) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		to := filepath.Join(dir, strings.TrimSuffix(filepath.Base(path), ".txtar"))
		if _, err := os.Stat(to); err == nil { // an archive of the same name exists elsewhere
			to += "-" + filepath.Base(filepath.Dir(path))
		}
		if err := os.CopyFS(to, files); err != nil {
			t.Fatal(err)
		}
	}
}

// FlatName returns the name of a capture with slashes replaced by dashes. The result is the same
// for a directory in a series and for the archive that was made from it.
func FlatName(name string) string { return strings.ReplaceAll(name, "/", "-") }
