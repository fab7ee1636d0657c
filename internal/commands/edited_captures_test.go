package commands_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
)

// Each case edits the capture of a healthy cluster so that it no longer supports an all-clear.
func TestRun_EditedCaptureGivesNoAllClear(t *testing.T) {
	root := testcapture.Extract(t, "../testing/testdata/maintenance/captures.tar.zst", "scaled-down", "trimming")
	type edit struct{ file, pattern, replacement string }
	const healthy, processors = "scaled-down/4-removed", "restatectl/sql-partition_state.json"
	failedReread := edit{"capture.json", `^\{`, `{"final_versions": {"nodes_config": null},`}
	for _, c := range []struct {
		name, capture, command string
		edits                  []edit
		exit                   int
		says                   string
	}{
		{"failed second read without a lead", healthy, "whatif --without N1", []edit{failedReread}, 0, "N1 can be restarted safely"},
		{"failed second read with a lead", healthy, "whatif --without N1",
			[]edit{failedReread, {"restatectl/sql-nodes.json", `("nodes_configuration_version": ?)26`, "${1}27"}},
			3, "the second request for nodes_config failed"},
		{"leaders catch up", healthy, "check",
			[]edit{{processors, `("replay_status": ?)"active"`, `$1"catching_up"`}, {processors, `"last_record_applied_at"`, `"unused"`}},
			3, "does not show whether partitions 0-3 are available"},
		{"absent epoch metadata", healthy, "check", []edit{{"metadata/pp_epoch_0.json", `(?s)^.*$`, "null"}},
			1, "The epoch metadata of a partition is missing from the metadata store"},
		{"single node without loglet_workers", "trimming/single-node/2-repository-1.7.12", "check",
			[]edit{
				{"restatectl/sql-loglet_workers.json", `(?s)^.*$`, "[]"},
				{"capture.json", `(FROM loglet_workers"[^}]*"exit": ?)0`, "${1}124"},
			}, 3, "Data safety is unknown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(filepath.Join(root, c.capture))); err != nil {
				t.Fatal(err)
			}
			for _, e := range c.edits {
				path, pattern := filepath.Join(dir, e.file), regexp.MustCompile(e.pattern)
				data, err := os.ReadFile(path)
				if err != nil || !pattern.Match(data) {
					t.Fatalf("cannot edit %s: %v", e.file, err)
				}
				if err := os.WriteFile(path, pattern.ReplaceAll(data, []byte(e.replacement)), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			code, output, _ := runCLI(t, nil, append(strings.Fields(c.command), dir)...)
			if code != c.exit || !strings.Contains(strings.Join(strings.Fields(output), " "), c.says) {
				t.Errorf("exit code %d, want %d and %q\n%s", code, c.exit, c.says, output)
			}
		})
	}
}
