package load_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// readTexts reads files, given by name, as one capture. It need not have a document.
func readTexts(files map[string]string) *evidence.Capture {
	fsys := make(fstest.MapFS)
	for name, content := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(content)}
	}
	names := slices.Sorted(maps.Keys(files))
	slices.Reverse(names) // capture.json need not be the first
	capture, _ := load.ReadFS("test", fsys, names...)
	return capture
}

func TestRead_SkipsFilesOfEarlierCapture(t *testing.T) {
	const script = `"restatectl_version": "restatectl 1.8.1",`
	const asked = `"asked": [
		{"command": "restatectl status", "exit": 0},
		{"command": "restatectl sql --json SELECT * FROM partitions", "exit": 0},
		{"command": "restatectl sql --json SELECT * FROM logs", "exit": 1},
		{"command": "restatectl metadata get --key nodes_config", "at": "2026-12-01T10:00:05Z", "exit": 1},
		{"command": "restatectl metadata get --key nodes_config", "at": "2026-12-01T10:00:01Z", "exit": 0},
		{"command": "restatectl sql --json SELECT 'N1' AS sampled_by, 2 AS sample, now()", "exit": 0, "through": "N1"},
		{"command": "tail -c 2000000 /a.log", "exit": 1, "file": "logs/a.log"}]`
	for _, test := range []struct {
		name, fields, file string
		isSkipped          bool
	}{
		{"answered", script, "restatectl/status.txt", false},
		{"failed", script, "restatectl/sql-logs.json", true},
		{"not requested", script, "metadata/pp_epoch_7.json", true},
		{"failed after a probe", script, "metadata/nodes_config.json", true},
		{"sample", script, "restatectl/sample-2-by-N1-leaders.json", false},
		{"sample of another observer", script, "restatectl/sample-2-by-N2-leaders.json", true},
		{"reads of an older script", script, "restatectl/ingress-reads.json", false},
		{"no reads", script + `"has_ingress_reads": false,`, "restatectl/ingress-reads.json", true},
		{"local file that failed", script, "logs/a.log", true},
		{"added log", script, "logs/b.log", false},
		{"added document", script, "nodes_config.json", false},
		{"handwritten record", "", "metadata/pp_epoch_7.json", false},
	} {
		record := `{"captured_at": "2026-12-01T10:00:00Z",` + test.fields + asked + "}"
		gaps := readTexts(map[string]string{"capture.json": record, test.file: "[]\n"}).Gaps
		isSkipped := slices.ContainsFunc(gaps, func(gap documents.Gap) bool { return gap.Cause == documents.Skipped })
		if isSkipped != test.isSkipped {
			t.Errorf("%s: the gaps are %v", test.name, gaps)
		}
	}
}

func TestRead_TakesClusterNameFromCaptureRecord(t *testing.T) {
	record := `{"captured_at": "2026-12-01T10:00:00Z", "cluster_name": "prod"}`
	if name := readTexts(map[string]string{"capture.json": record}).Origin.ClusterName; name != "prod" {
		t.Errorf("the name is %q, want %q", name, "prod")
	}
}

func TestRead_UsesOneStatus(t *testing.T) {
	status := func(uptimeOfN1, uptimeOfN2 string) string {
		return "NODE-ID  UPTIME\nN1:1     " + uptimeOfN1 + "\nN2       " + uptimeOfN2 + "\n\n"
	}
	type files = map[string]string
	up, down := status("2h", "1h"), status("2h", "offline")
	for _, test := range []struct {
		name            string
		files           files
		conflicts, down int
	}{
		{"no change", files{"a.txt": up, "b.txt": status("3h", "2h")}, 0, 0},
		{"stopped later", files{"a.txt": up, "b.txt": status("3h", "offline")}, 1, 1},
		{"started later", files{"a.txt": up, "b.txt": status("1h", "offline")}, 1, 0},
		{"unknown order", files{"a.txt": down, "b.txt": up}, 1, 1},
		{"one terminal session", files{"a.txt": down + up}, 1, 0},
		{"beside the script's", files{"capture.json": `{"captured_at": ""}`, "restatectl/status.txt": down,
			"a.txt": status("3h", "1s")}, 1, 1},
	} {
		capture := readTexts(test.files)
		conflicts, down := len(capture.StatusConflicts), len(capture.ReportedDown())
		if conflicts != test.conflicts || down != test.down || capture.Origin.HasStatusConflict != (conflicts > 0) {
			t.Errorf("%s: %d conflicts, and %d nodes are down", test.name, conflicts, down)
		}
	}
}
