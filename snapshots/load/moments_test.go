package load_test

import (
	"maps"
	"slices"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// readTexts reads files, given by name, as one capture. It need not have a document.
func readTexts(files map[string]string) *evidence.Capture {
	names := slices.Sorted(maps.Keys(files))
	slices.Reverse(names) // capture.json need not be the first
	capture, _ := load.ReadFS("test", testpath.MapFS(files), names...)
	return capture
}

// The capture script records its requests in capture.json. A file that is named like its output,
// but has no successful request, is left over from an earlier capture in the same directory.
func TestRead_SkipsFilesOfEarlierCapture(t *testing.T) {
	const byScript = `"restatectl_version": "restatectl 1.8.1",` // shows that the script wrote the record
	const asked = `"asked": [
		{"command": "restatectl status", "exit": 0},
		{"command": "restatectl sql --json SELECT * FROM partitions", "exit": 0},
		{"command": "restatectl sql --json SELECT * FROM logs", "exit": 1},
		{"command": "restatectl metadata get --key nodes_config", "at": "2026-12-01T10:00:05Z", "exit": 1},
		{"command": "restatectl metadata get --key nodes_config", "at": "2026-12-01T10:00:01Z", "exit": 0},
		{"command": "restatectl sql --json SELECT 'N1' AS sampled_by, 2 AS sample, now()", "exit": 0, "through": "N1"},
		{"command": "tail -c 2000000 /a.log", "exit": 1, "file": "logs/a.log"}]`
	for _, test := range []struct {
		name, file   string
		recordFields string // the fields of capture.json beside the time and the requests
		wantSkipped  bool
	}{
		{
			name: "its request succeeded",
			file: "restatectl/status.txt", recordFields: byScript, wantSkipped: false,
		},
		{
			name: "its request failed",
			file: "restatectl/sql-logs.json", recordFields: byScript, wantSkipped: true,
		},
		{
			name: "it was not requested",
			file: "metadata/pp_epoch_7.json", recordFields: byScript, wantSkipped: true,
		},
		{
			name: "the later of its two requests failed",
			file: "metadata/nodes_config.json", recordFields: byScript, wantSkipped: true,
		},
		{
			name: "sample 2 was requested through N1",
			file: "restatectl/sample-2-by-N1-leaders.json", recordFields: byScript, wantSkipped: false,
		},
		{
			name: "sample 2 was not requested through N2",
			file: "restatectl/sample-2-by-N2-leaders.json", recordFields: byScript, wantSkipped: true,
		},
		{
			name: "without has_ingress_reads, the successful query of partitions implies ingress reads",
			file: "restatectl/ingress-reads.json", recordFields: byScript, wantSkipped: false,
		},
		{
			name: "the record denies ingress reads",
			file: "restatectl/ingress-reads.json", recordFields: byScript + `"has_ingress_reads": false,`,
			wantSkipped: true,
		},
		{
			name: "copying the log failed",
			file: "logs/a.log", recordFields: byScript, wantSkipped: true,
		},
		{
			name: "the user added a log",
			file: "logs/b.log", recordFields: byScript, wantSkipped: false,
		},
		{
			name: "the user added a document outside the script's folders",
			file: "nodes_config.json", recordFields: byScript, wantSkipped: false,
		},
		{
			name: "a handwritten record need not list every request",
			file: "metadata/pp_epoch_7.json", recordFields: "", wantSkipped: false,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			record := `{"captured_at": "2026-12-01T10:00:00Z",` + test.recordFields + asked + "}"
			gaps := readTexts(fileTree{"capture.json": record, test.file: "[]\n"}).Gaps
			skipped := slices.ContainsFunc(gaps, func(gap documents.Gap) bool { return gap.Cause == documents.Skipped })
			if skipped != test.wantSkipped {
				t.Errorf("Read() skipped %s: %t, want %t; gaps: %v", test.file, skipped, test.wantSkipped, gaps)
			}
		})
	}
}

func TestRead_TakesClusterNameFromCaptureRecord(t *testing.T) {
	record := `{"captured_at": "2026-12-01T10:00:00Z", "cluster_name": "prod"}`
	if name := readTexts(fileTree{"capture.json": record}).Origin.ClusterName; name != "prod" {
		t.Errorf("Origin.ClusterName = %q, want %q", name, "prod")
	}
}

// Two outputs of `restatectl status` conflict if they differ in which nodes are down. Only one is
// used: that of the capture script, or else the later one, as the uptime of N1 shows. If the order
// is unknown, the output that shows a node as down is used.
func TestRead_UsesOneStatus(t *testing.T) {
	status := func(uptimeOfN1, uptimeOfN2 string) string {
		return "NODE-ID  UPTIME\nN1:1     " + uptimeOfN1 + "\nN2       " + uptimeOfN2 + "\n\n"
	}
	// N2 is up, or down, when N1 has run for two hours.
	upAt2h, downAt2h := status("2h", "1h"), status("2h", "offline")
	for name, test := range map[string]struct {
		files                   fileTree
		wantConflicts, wantDown int
	}{
		"no change": {
			files: fileTree{"a.txt": upAt2h, "b.txt": status("3h", "2h")}, wantConflicts: 0, wantDown: 0,
		},
		"N2 stopped later": {
			files: fileTree{"a.txt": upAt2h, "b.txt": status("3h", "offline")}, wantConflicts: 1, wantDown: 1,
		},
		"N2 started later": {
			files: fileTree{"a.txt": upAt2h, "b.txt": status("1h", "offline")}, wantConflicts: 1, wantDown: 0,
		},
		"unknown order": {
			files: fileTree{"a.txt": downAt2h, "b.txt": upAt2h}, wantConflicts: 1, wantDown: 1,
		},
		"the last in one file counts": {
			files: fileTree{"a.txt": downAt2h + upAt2h}, wantConflicts: 1, wantDown: 0,
		},
		"the output of the script counts": {
			files: fileTree{
				"capture.json": `{"captured_at": ""}`, "restatectl/status.txt": downAt2h, "a.txt": status("3h", "1s"),
			},
			wantConflicts: 1, wantDown: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			capture := readTexts(test.files)
			if got := len(capture.StatusConflicts); got != test.wantConflicts {
				t.Errorf("the capture has %d conflicts, want %d", got, test.wantConflicts)
			}
			if got, want := capture.Origin.HasStatusConflict, test.wantConflicts > 0; got != want {
				t.Errorf("HasStatusConflict = %t, want %t", got, want)
			}
			if got := capture.ReportedDown(); len(got) != test.wantDown {
				t.Errorf("ReportedDown() = %v, want %d nodes", got, test.wantDown)
			}
		})
	}
}
