package testcapture

import (
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/snapshots/load"
)

// A Set is a group of captures of real clusters.
type Set struct {
	Name string
	// patterns are globs of directories and archives, relative to the root of the repository.
	patterns []string
}

// RealSets covers every capture of a real cluster in the repository.
var RealSets = []Set{
	{"metadata", []string{"snapshots/examples", "internal/testing/testdata/exports", "internal/testing/testdata/series/*.txtar", "internal/testing/testdata/params-not-json"}},
	{"live", []string{"internal/testing/testdata/health/captures/*.txtar", "internal/testing/testdata/outage.tar.gz", "internal/testing/testdata/whole-captures.txtar"}},
	{"gray", []string{"internal/testing/testdata/health/gray/*.txtar"}},
	{"network", []string{"internal/testing/testdata/health/network/*.txtar"}},
	{"trials", []string{"internal/testing/testdata/health/trials/*.txtar", "internal/testing/testdata/health/progress/*.txtar"}},
	{"operations", []string{"internal/commands/testdata/*.tar.*", "internal/commands/testdata/*/*.tar.*", "internal/testing/testdata/upgrades/*.txtar"}},
	{"cases", []string{"internal/commands/testdata/*/*/*.tar.*", "internal/commands/testdata/*/*/*.db.gz"}},
	{"disks", []string{
		"internal/testing/testdata/stores/*-*", "snapshots/stores/datadir/testdata/killed-cluster", "internal/testing/testdata/disasters/*.tar.zst",
	}},
}

// Find returns the captures of the set, in a fixed order. Each has a Path that selects it on a
// command line, and is named after its place in the repository, whose path is root.
func (s Set) Find(t testing.TB, root string) (captures []load.Capture) {
	t.Helper()
	for _, pattern := range s.patterns {
		sources, _ := filepath.Glob(filepath.Join(root, pattern)) // the patterns are valid
		if len(sources) == 0 {
			t.Fatalf("no captures match %s", pattern)
		}
		for _, source := range sources {
			dir, found := findIn(t, source)
			for _, capture := range found {
				capture.Name = filepath.ToSlash(source[len(root)+1:] + strings.TrimPrefix(capture.Path, dir))
				captures = append(captures, capture)
			}
		}
	}
	return captures
}

// findIn returns the captures in source, and the absolute path that theirs begin with. It unpacks
// the archives that contain several captures.
func findIn(t testing.TB, source string) (dir string, found []load.Capture) {
	t.Helper()
	dir, err := filepath.Abs(source)
	pattern := dir + "/..."
	switch {
	case strings.HasSuffix(source, ".txtar"):
		unpacked := t.TempDir()
		unpack(t, source, unpacked)
		dir = filepath.Join(unpacked, strings.TrimSuffix(filepath.Base(source), ".txtar"))
		pattern = dir + "/..."
	case strings.HasSuffix(source, ".tar.zst"):
		dir = Extract(t, source)
		pattern = dir + "/..."
	case strings.HasSuffix(source, ".gz"):
		pattern = dir
	}
	if err == nil {
		found, err = load.Find(pattern)
	}
	if err != nil && !strings.Contains(source, "minio-volume") { // which is there to be refused
		t.Fatal(err)
	}
	return dir, found
}
