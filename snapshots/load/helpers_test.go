package load_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

// Minimal contents of the files of a capture.
const (
	smallNodes       = `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`
	smallEpoch       = `{"version":2,"leader_metadata":null,"current":null,"next":null}`
	queryResult      = `[{"plain_node_id":"N1"}]`
	snapshotMetadata = `{"version":"V1","cluster_name":"c","cluster_fingerprint":1,"partition_id":0,` +
		`"node_name":"n1","snapshot_id":"snap_1"}`
)

// compressibleNodes is long enough for compress/flate to compress it. smallNodes is stored as plain text.
var compressibleNodes = smallNodes + strings.Repeat(" ", 500)

// A fileTree maps slash-separated paths to the contents of files.
type fileTree = map[string]string

// emptyDir is the content in a fileTree for which chdirToTempTree creates a directory.
const emptyDir = "/"

// chdirToTempTree writes files into a new temporary directory called "root", and makes that the
// working directory.
func chdirToTempTree(t *testing.T, files fileTree) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "root")
	for name, content := range files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if content == emptyDir {
			if err := os.MkdirAll(name, 0o755); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
}

// mustFind returns the captures at paths. It fails the test on any error.
func mustFind(t *testing.T, paths ...string) []load.CaptureRef {
	t.Helper()
	captures, err := load.Find(paths...)
	if err != nil {
		t.Fatalf("Find(%q) failed: %v", paths, err)
	}
	return captures
}

// mustFindOne returns the capture at path. It fails the test unless there is exactly one.
func mustFindOne(t *testing.T, path string) load.CaptureRef {
	t.Helper()
	captures := mustFind(t, path)
	if len(captures) != 1 {
		t.Fatalf("Find(%q) = %q, want one capture", path, formatCaptures(captures))
	}
	return captures[0]
}

// mustRead reads a capture that was found. It fails the test on an error.
func mustRead(t *testing.T, found load.CaptureRef) *evidence.Capture {
	t.Helper()
	s, err := load.Read(found)
	if err != nil {
		t.Fatalf("Read(%s) failed: %v", found.Name, err)
	}
	return s
}

// mustOpen finds and reads the only capture at paths. It fails the test on an error.
func mustOpen(t *testing.T, paths ...string) *evidence.Capture {
	t.Helper()
	s, err := load.Open(paths...)
	if err != nil {
		t.Fatalf("Open(%q) failed: %v", paths, err)
	}
	return s
}

// readAll reads all files, in name order, as one capture called "cap". Like load.Read, it returns
// the capture with its gaps even if there is an error.
func readAll(files fstest.MapFS) (*evidence.Capture, error) {
	return load.ReadFS("cap", files, slices.Sorted(maps.Keys(files))...)
}

// mustReadAll is like readAll, but fails the test on an error.
func mustReadAll(t *testing.T, files fstest.MapFS) *evidence.Capture {
	t.Helper()
	s, err := readAll(files)
	if err != nil {
		t.Fatalf("ReadFS() failed: %v", err)
	}
	return s
}

// documentOf returns the document of the given kind. It fails the test if s has none.
func documentOf(t *testing.T, s *evidence.Capture, kind documents.Kind) *documents.Document {
	t.Helper()
	d := s.Document(kind)
	if d == nil {
		t.Fatalf("Document(%s) = nil with the gaps %v, want a document", kind, s.Gaps)
	}
	return d
}

// nodesOf returns the nodes configuration. It fails the test if s has none.
func nodesOf(t *testing.T, s *evidence.Capture) *snapshots.NodesConfiguration {
	t.Helper()
	if s.Nodes == nil {
		t.Fatalf("Nodes = nil with the gaps %v, want a nodes configuration", s.Gaps)
	}
	return s.Nodes
}

// onlyStore returns the store of s. It fails the test unless there is exactly one.
func onlyStore(t *testing.T, s *evidence.Capture) *stores.Store {
	t.Helper()
	if len(s.Stores) != 1 {
		t.Fatalf("the capture has %d stores, want 1; gaps: %v", len(s.Stores), s.Gaps)
	}
	return s.Stores[0]
}

// formatCaptures renders each capture as "name: file, file".
func formatCaptures(captures []load.CaptureRef) (lines []string) {
	for _, c := range captures {
		lines = append(lines, c.Name+": "+strings.Join(c.Files, ", "))
	}
	return lines
}

// errorText returns the message of err, or "" if it is nil.
func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// sourceGaps returns the text of each gap that refers to a source, as opposed to a document that is
// simply absent.
func sourceGaps(s *evidence.Capture) (gaps []string) {
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			gaps = append(gaps, gap.String())
		}
	}
	return gaps
}

// exampleHint follows exportHintOfFind for a directory with JSON or YAML files.
const exampleHint = ". " + documents.ExampleHint

// The forms in which snapshots.ExportHint ends an error of Find and of Read.
var (
	exportHintOfFind = ": " + snapshots.ExportHint
	exportHintOfRead = ". " + wording.Capitalize(snapshots.ExportHint)
)
