package testcapture

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// A Set holds the real captures on one subject.
type Set struct {
	Name string
	// sources are the paths of directories and archives.
	sources []string
}

var archivePattern = regexp.MustCompile(`\.(txtar|tar\.gz|tar\.zst|db\.gz)$`)

// RealSets returns a set for each folder of captures in [testpath.CapturesDir], and the set "examples" for the
// captures outside these folders.
func RealSets(t testing.TB) (sets []Set) {
	t.Helper()
	entries, err := os.ReadDir(testpath.Captures(""))
	if err != nil {
		t.Fatal(err)
	}
	examples := []string{
		testpath.Module("snapshots/examples"),
		testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster"),
	}
	for _, entry := range entries {
		switch path := testpath.Captures(entry.Name()); {
		case archivePattern.MatchString(path):
			examples = append(examples, path)
		case entry.IsDir() && !slices.Contains([]string{"facts", "history", "recordings", "server-logs"}, entry.Name()):
			sets = append(sets, Set{entry.Name(), sourcesIn(t, path)})
		}
	}
	return append(sets, Set{"examples", examples})
}

// sourcesIn returns the archives below dir, except those of server logs, followed by the
// directories that are captures and contain none of those archives. If there is no archive at all,
// it returns dir.
func sourcesIn(t testing.TB, dir string) (sources []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if archivePattern.MatchString(path) && filepath.Base(filepath.Dir(path)) != "logs" {
			sources = append(sources, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if sources == nil {
		return []string{dir}
	}
	// An error concerns an archive, which findIn reports, or says that dir has only txtar archives.
	found, _ := load.Find(dir + "/...")
	absolute, err := filepath.Abs(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range found {
		path := dir + strings.TrimPrefix(capture.Path, absolute)
		isBelow := func(source string) bool { return strings.HasPrefix(source, path+string(filepath.Separator)) }
		if info, err := os.Stat(path); err == nil && info.IsDir() && !slices.ContainsFunc(sources, isBelow) {
			sources = append(sources, path)
		}
	}
	return sources
}

// Find returns the captures of the set, in a fixed order. Each is named after its place in [testpath.CapturesDir], or
// else in the repository.
func (s Set) Find(t testing.TB) (captures []load.CaptureRef) {
	t.Helper()
	for _, source := range s.sources {
		dir, found := findIn(t, source)
		for _, capture := range found {
			place := filepath.ToSlash(source[len(testpath.Module("")):] + strings.TrimPrefix(capture.Path, dir))
			capture.Name = strings.TrimPrefix(place, testpath.CapturesDir+"/")
			captures = append(captures, capture)
		}
	}
	return captures
}

// Unpack extracts a txtar or .tar.zst archive into a temporary directory, and returns its path.
func Unpack(t testing.TB, archive string) string {
	t.Helper()
	name, isTxtar := strings.CutSuffix(filepath.Base(archive), ".txtar")
	if !isTxtar {
		return Extract(t, archive)
	}
	dir := t.TempDir()
	unpack(t, archive, dir)
	return filepath.Join(dir, name)
}

// findIn returns the captures in source, and the absolute path that theirs begin with. It unpacks
// the archives that contain several captures.
func findIn(t testing.TB, source string) (dir string, found []load.CaptureRef) {
	t.Helper()
	dir, err := filepath.Abs(source)
	pattern := dir + "/..."
	switch {
	case strings.HasSuffix(source, ".txtar"), strings.HasSuffix(source, ".tar.zst"):
		dir = Unpack(t, source)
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
