package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testalloc"
)

// pathologicalCaptures returns captures that compress well and could cause minutes of run time,
// gigabytes of allocations, or an exit code that depends on the format.
func pathologicalCaptures() map[string]map[string]string {
	const (
		nodes   = `{"version":3,"cluster_name":"%s","name_lookup":{"n1":1},"nodes":[[1,{"Node":{"name":"n1","current_generation":[1,1],"address":"http://n1:5122/","roles":["log-server","worker"],"log_server_config":{"storage_state":"%s"}}}]]}`
		segment = `[%d,{"index":%d,"kind":"replicated","params":"{\"loglet_id\":%[2]d,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}]`
	)
	long := strings.Repeat("x", 1<<20)
	plain := fmt.Sprintf(nodes, "c", "read-write")
	logs := func(segments string) string {
		return `{"version":3,"config":null,"logs":[[0,{"chain":[` + segments + `]}]]}`
	}
	var segments, markers, copies []string
	for i := range 1000 {
		segments = append(segments, fmt.Sprintf(segment, i+1, i))
		markers = append(markers, fmt.Sprintf(`{"cluster_name":"c%d","cluster_fingerprint":null,"current_version":"1.6.2","max_version":"1.6.2"}`, i))
		copies = append(copies, `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`)
	}
	deep := func(levels int) string { return strings.Repeat("[", levels) + strings.Repeat("]", levels) }
	return map[string]map[string]string{
		"empty segments": {"nodes_config.json": plain, "bifrost_config.json": logs(strings.Repeat("[],", 600_000) + "[]")},
		"long storage state": {
			"nodes_config.json":   fmt.Sprintf(nodes, "c", long),
			"bifrost_config.json": logs(strings.Join(segments, ",")),
		},
		"long cluster name": {"nodes_config.json": fmt.Sprintf(nodes, long, "read-write"), "markers.json": strings.Join(markers, "\n")},
		"many copies":       {"nodes_config.json": fmt.Sprintf(nodes, long, "read-write") + "\n" + strings.Join(copies, "\n")},
		"damaged object": {
			"meta/nodes_config":    "e\xa2gversioneV1evalue\x82\xa2gversion\x01",
			"partition_table.json": `{"version":1,"num_partitions":0,"partitions":[]}`,
		},
		"deep element": {"nodes_config.json": plain, "bifrost_config.json": logs(segments[0] + "," + deep(253) + "," + segments[1])},
	}
}

// Allocations and output size must stay bounded, and the exit code of check must be the same in
// every format.
func TestRun_BoundsMemoryOnPathologicalCaptures(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const maxOutputBytes = 16 << 20
	const maxAllocatedBytes = 300 << 20 // cumulative; the peak heap is about half of this
	for name, files := range pathologicalCaptures() {
		t.Run(name, func(t *testing.T) {
			if name == "empty segments" && !sweep.IsFull() {
				t.Skip("the slowest capture is left to a full sweep")
			}
			dir := t.TempDir()
			for file, text := range files {
				path := filepath.Join(dir, file)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			want, _, _ := runBuffered([]string{"check", dir})
			commandLines := [][]string{{"check", "--format=json"}, {"describe", "--log=0", "--format=json"}}
			reports := t.TempDir()
			if name != "empty segments" { // the slowest capture is tested only with JSON
				otherFormats := []string{"check"}
				for _, format := range []string{"sarif", "junit", "gitlab", "github", "markdown", "html"} {
					otherFormats = append(otherFormats, "--format="+format+"="+filepath.Join(reports, format))
				}
				commandLines = append(commandLines, otherFormats, []string{"upgrade", "--to=1.7"})
			}
			for _, arguments := range commandLines {
				var code int
				var out, stderr string
				allocated := testalloc.Bytes(func() { code, out, stderr = runBuffered(append(arguments, dir)) })
				if code == int(exitCrashed) {
					t.Errorf("%q exits with %d, want no crash:\n%s", arguments, code, stderr)
				}
				if arguments[0] == "check" && code != want {
					t.Errorf("%q exits with %d, want %d as in the format text:\n%s", arguments, code, want, stderr)
				}
				if allocated > maxAllocatedBytes {
					t.Errorf("%q allocates %d MB, want at most %d", arguments, allocated>>20, maxAllocatedBytes>>20)
				}
				if len(out) > maxOutputBytes {
					t.Errorf("%q prints %d KB, want at most %d", arguments, len(out)>>10, maxOutputBytes>>10)
				}
				if arguments[len(arguments)-1] == "--format=json" && code != int(exitUsage) && !json.Valid([]byte(out)) {
					t.Errorf("%q prints %.200q, want valid JSON", arguments, out)
				}
			}
			written, _ := filepath.Glob(filepath.Join(reports, "*")) // the pattern is valid
			for _, file := range written {
				content, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				if len(content) > maxOutputBytes {
					t.Errorf("the %s report has %d KB, want at most %d",
						filepath.Base(file), len(content)>>10, maxOutputBytes>>10)
				}
			}
		})
	}
}

// A small capture must not produce an arbitrarily large report.
func TestRun_ReportSizeIsBoundedByCaptureSize(t *testing.T) {
	if testing.Short() {
		t.Skip("checks thousands of nodesets")
	}
	const nodes = `{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"name":"a","current_generation":[1,1],"roles":[]}}]]}`
	var rows []string
	for log := range 88 { // all members of these nodesets are unknown nodes
		var nodeset []string
		for i := range 180 {
			nodeset = append(nodeset, fmt.Sprint(10+180*log+i))
		}
		rows = append(rows, fmt.Sprintf(`{"log_id":%d,"segment_index":0,"loglet_id":"%[1]d_0","base_lsn":1,`+
			`"kind":"replicated","sequencer":"N1:1","replication":"2","nodeset":"%s"}`, log, strings.Join(nodeset, ",")))
	}
	for name, files := range map[string]map[string]string{
		"partitions without an epoch": {
			"partition_table.json": `{"version":1,"num_partitions":65535,`,
			"pp_epoch_0.json":      `{"version":8,"epoch":4,"leader_metadata":{"node_id":[4,2],"partition_id":0}}`,
		},
		"unknown members": {"nodes_config.json": nodes, "sql-logs.json": "[" + strings.Join(rows, ",") + "]"},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "unknown members" && !sweep.IsFull() {
				t.Skip("the slowest capture is left to a full sweep")
			}
			dir, size := t.TempDir(), 0
			for file, text := range files {
				size += len(text)
				if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			limit := 64<<10 + 272*size // six bytes name an unknown member, whose finding takes 1.5 KB of JSON
			for _, arguments := range [][]string{{"check", "--format=json"}, {"check", "--format=html"},
				{"check", "--all"}, {"describe", "--format=json"}} {
				if _, out, _ := runBuffered(append(arguments, dir)); len(out) > limit {
					t.Errorf("%q prints %d KB, want at most %d", arguments, len(out)>>10, limit>>10)
				}
			}
		})
	}
}

func TestParseNodeSelectors_LimitsFileSize(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nodes.txt")
	for size, ok := range map[int]bool{maxNodeListBytes: true, maxNodeListBytes + 1: false} {
		if err := os.WriteFile(path, []byte(strings.Repeat("x", size)), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := parseNodeSelectors("NODE", []string{"@" + path}); (err == nil) != ok {
			t.Errorf("parseNodeSelectors(a file of %d bytes) returns the error %v, want success: %t", size, err, ok)
		}
	}
}

func TestCheck_ReportGrowsLinearlyWithUnknownMembers(t *testing.T) {
	healthy, _, _ := readExports(t)
	t.Chdir(t.TempDir())
	reportSize := func(members int) int {
		nodeset := `nodeset\":[`
		for i := range members {
			nodeset += fmt.Sprint(1000+i, ",")
		}
		logs := strings.Replace(healthy[logsFile], `nodeset\":[`, nodeset, 1)
		twoDocuments{nodesFile: healthy[nodesFile], logsFile: logs}.writeTo(t, "prod")
		return len(mustExit(t, "check --format json prod", 1))
	}
	if small, large := reportSize(200), reportSize(800); large > 5*small {
		t.Errorf("check prints %d bytes for 800 members, want at most 5 times the %d bytes for 200", large, small)
	}
}
