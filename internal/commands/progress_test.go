package commands_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testpath"
)

// extractProgressCapture writes a capture with progress samples and ingress reads to a new
// directory named capture, after passing the content of each file through edit.
func extractProgressCapture(t *testing.T, name string, edit func([]byte) []byte) (dir string) {
	t.Helper()
	archive, err := txtar.ParseFile(testpath.Captures("health/progress/" + name + ".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	for i := range archive.Files {
		archive.Files[i].Data = edit(archive.Files[i].Data)
	}
	dir = filepath.Join(t.TempDir(), "capture")
	fsys, err := txtar.FS(archive)
	if err == nil {
		err = os.CopyFS(dir, fsys)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func assertPrints(t *testing.T, arguments []string, parts ...string) {
	t.Helper()
	_, stdout, stderr := runCLI(t, nil, arguments...)
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(stdout), " "), part) {
			t.Errorf("%v does not print %q:\n%s%s", arguments, part, stdout, stderr)
		}
	}
}

func TestProgress_ReportsNameTheBasisOfEachState(t *testing.T) {
	const basis = "observed for partitions 1-3, otherwise inferred"
	healthy := extractProgressCapture(t, "healthy", bytes.Clone)
	expectRun(t, []string{"check", healthy}, 0, "not inferred")
	assertPrints(t, []string{"check", "--all", healthy}, basis)
	assertPrints(t, []string{"check", "--format", "html", healthy}, basis)
	assertPrints(t, []string{"describe", "--documents", healthy},
		"progress_sample - 1,164 restatectl/sample-2", "ingress_reads")
	assertPrints(t, []string{"check", "--all", extractProgressCapture(t, "large-packets-short-backlog", bytes.Clone)},
		"observed for partitions 2 and 4, otherwise inferred", "Partitions 2 and 4 have stalled leaders")
}

// redact writes nothing unless the copy gives the same report.
func TestProgress_SurvivesRedaction(t *testing.T) {
	if testing.Short() {
		t.Skip("checks large captures many times")
	}
	for name, part := range map[string]string{
		"large-packets-short-backlog": "observed for partitions 2 and 4",
		"only-admin-dead":             "observed for partition 0",
		"broken-link-1.6.2":           "(N1). Test requests through",
	} {
		t.Run(name, func(t *testing.T) {
			redacted := filepath.Join(t.TempDir(), "redacted.tar")
			expectRun(t, []string{"redact", "--output", redacted, extractProgressCapture(t, name, bytes.Clone)}, 0)
			assertPrints(t, []string{"check", "--all", redacted}, part)
		})
	}
}

// Which states are observed depends on the traffic during the capture, and on whether curl exists.
func TestProgress_DoesNotChangeGoldens(t *testing.T) {
	goldens, idle := t.TempDir(), extractProgressCapture(t, "healthy", bytes.Clone)
	expectRun(t, []string{"golden", "accept", "--dir", goldens, "--root", idle, idle}, 0)
	busy := extractProgressCapture(t, "healthy", func(data []byte) []byte {
		data = regexp.MustCompile(`("sample":2,.*"applied_log_lsn":)`).ReplaceAll(data, []byte("${1}9"))
		return bytes.ReplaceAll(data, []byte(`"responded"`), []byte(`"not-connected"`))
	})
	if err := os.Remove(filepath.Join(busy, "restatectl", "ingress-reads.json")); err != nil {
		t.Fatal(err)
	}
	assertPrints(t, []string{"golden", "check", "--dir", goldens, "--root", busy, busy}, "1 capture matches its golden file")
}

func TestProgress_ReportsFailedAndHangingReads(t *testing.T) {
	withResult := func(nodes, result string) string {
		return extractProgressCapture(t, "healthy", func(data []byte) []byte {
			return regexp.MustCompile(`(`+nodes+`","partition_id":\d,"ingress_read":")responded`).ReplaceAll(data, []byte("${1}"+result))
		})
	}
	assertPrints(t, []string{"check", "--all", withResult(`N\d`, "failed")}, "--ingress-port")
	assertPrints(t, []string{"check", withResult("N1", "timed-out")}, "All test requests through the ingress of N1", "[node-hanging]")
	assertPrints(t, []string{"check", withResult(`N\d`, "skipped")}, "unknown: partitions 0 and 4-5")
}
