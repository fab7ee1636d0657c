package commands_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
)

// In the capture, nothing depends on N4 any more, and every partition has a snapshot.
func TestRemovable_WaitsForActiveReplacements(t *testing.T) {
	capture := filepath.Join(testcapture.Extract(t, "../testing/testdata/maintenance/captures.tar.zst", "scaled-down"), "scaled-down/3-trimmed")
	if code, report, _ := runCLI(t, nil, "removable", "N4", capture); code != 0 {
		t.Fatalf("exit code %d with all replicas active:\n%s", code, report)
	}
	table := filepath.Join(capture, "restatectl/sql-partition_state.json")
	rows, err := os.ReadFile(table)
	if err == nil {
		err = os.WriteFile(table, bytes.Replace(rows, []byte(`"replay_status":"active"`),
			[]byte(`"replay_status":"catching_up"`), 1), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	code, report, _ := runCLI(t, nil, "removable", "N4", capture)
	if code != 1 || !strings.Contains(report, "replica-not-active") || strings.Contains(report, "nodes remove --nodes") {
		t.Errorf("exit code %d with a replica that is catching up:\n%s", code, report)
	}
}
