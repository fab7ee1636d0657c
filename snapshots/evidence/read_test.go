package evidence_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// readFiles builds a snapshot from a map of file names to contents, reading the files in order of
// name.
func readFiles(files map[string]string) (*evidence.Capture, error) {
	r := evidence.NewReader("test")
	for _, name := range slices.Sorted(maps.Keys(files)) {
		r.ReadFile(text.FromBytes(name, []byte(files[name])), len(files) == 1)
	}
	s := r.Capture()
	if len(s.Documents) == 0 {
		return s, s.NoDocumentsError(len(files) == 1, "")
	}
	return s, nil
}

func TestReader_DetectsServerLogsAfterLeadingNoise(t *testing.T) {
	const message = "2026-12-22T07:19:38.364189Z  INFO restate_node: My Node ID is N1:1 node_name=n1\n"
	s, _ := readFiles(map[string]string{
		"logs/n1.log":      strings.Repeat("starting workers\n", 10_000) + message,
		"logs/n2.log":      strings.Repeat("\x00", 100_000) + strings.Replace(message, "N1", "N2", 1),
		"logs/sidecar.log": "starting workers\n",
	})
	if len(s.ServerLogs) != 2 {
		t.Errorf("found %d server logs, want 2", len(s.ServerLogs))
	}
}
