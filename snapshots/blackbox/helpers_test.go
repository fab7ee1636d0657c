package blackbox_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// smallNodes is a valid nodes configuration without nodes.
const smallNodes = `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`

// sourceGaps returns the text of each gap that refers to a source, as opposed to a document that is
// simply absent.
func sourceGaps(s *evidence.Capture) []string {
	var list []string
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			list = append(list, gap.String())
		}
	}
	return list
}

// readFiles reads the metadata in files, which are keyed by name.
func readFiles(files map[string]string) *snapshots.Snapshot {
	reader := evidence.NewReader("test")
	for _, name := range slices.Sorted(maps.Keys(files)) {
		reader.ReadFile(text.FromBytes(name, []byte(files[name])), true)
	}
	return reader.Capture().Snapshot
}

// mustRead reads files, which are keyed by name, as one capture. It fails the test if they have no
// document.
func mustRead(t testing.TB, files map[string]string) *evidence.Capture {
	t.Helper()
	s, err := testcapture.ReadFiles(files)
	if err != nil {
		t.Fatalf("ReadFiles(%q) failed: %v", slices.Sorted(maps.Keys(files)), err)
	}
	return s
}

// filesMatching returns the paths that match a glob pattern. It fails the test if there are none.
func filesMatching(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	return files
}

// recoveredPanics returns the gaps into which the readers have turned their own panics.
func recoveredPanics(s *evidence.Capture) []documents.Gap {
	return lists.Filter(s.Gaps, func(gap documents.Gap) bool { return strings.Contains(gap.Reason, "internal error") })
}
