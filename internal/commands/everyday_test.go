package commands_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/analyze/gates/upgrade"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testtool"
)

var (
	readyCapture  = testpath.Captures("restarts/gate-ready/capture.tar.gz")
	monitoringDir = "../../docs/monitoring"
)

// guideRestartLoop returns the lines of the guide's script for a rolling restart.
func guideRestartLoop(t *testing.T) []string {
	t.Helper()
	blocks := readmeCodeBlocks(t)
	i := slices.IndexFunc(blocks, func(b codeBlock) bool {
		return b.language == "shell" && strings.HasPrefix(b.pos, "docs/guides/restarting-nodes.md")
	})
	if i < 0 {
		t.Fatal("the guide shows no script")
	}
	return blocks[i].lines
}

func TestUpgrade_PrintsTheLoopOfTheGuide(t *testing.T) {
	_, stdout, _ := runCLI(t, nil, "upgrade", "--to", "1.8.2", "--format", "json", readyCapture)
	var report struct {
		Verdict upgrade.Readiness
		Loop    []string `json:"restart_loop"`
	}
	if err := json.Unmarshal([]byte(stdout), &report); err != nil {
		t.Fatal(err)
	}
	if report.Verdict != upgrade.VerdictGo {
		t.Errorf("upgrade has the verdict %s, want %s", report.Verdict, upgrade.VerdictGo)
	}
	// in the order of the node ids
	want := strings.Replace(strings.Join(guideRestartLoop(t), "\n"), "restate-1 restate-2", "restate-2 restate-1", 1)
	want = strings.Replace(want, "capture |", "capture --address http://restate-0.restate-cluster:5122/ |", 1)
	if diff := cmp.Diff(want, strings.Join(report.Loop, "\n")); diff != "" {
		t.Errorf("restart loop mismatch (-guide +upgrade):\n%s", diff)
	}
	_, text, _ := runCLI(t, nil, "upgrade", "--to", "1.8.2", "--all", readyCapture)
	if !strings.Contains(unindent(text), unindent(want)) {
		t.Errorf("upgrade --all prints\n%s\nwant it to contain\n%s", text, want)
	}
}

// The guide's loop runs on a sequence of real captures, of which the last one repeats.
func TestReadme_RestartLoopWaitsAndEnds(t *testing.T) {
	if testing.Short() {
		t.Skip("starts the program many times")
	}
	shell := testtool.Require(t, "sh")
	state := func(name string) string { return testpath.Captures("restarts/" + name + "/capture.tar.gz") }
	// The shell functions stand in for the cluster. A capture takes the next line of the file
	// queue, and each wait takes 15 minutes.
	const prelude = `restart() { echo "$1" >>events; }
sleep() { echo wait >>events; now=$((now + 900)); }
date() { echo $((now)); }
restate_lint() {
  if [ "$1" != capture ]; then command restate-lint "$@"; return; fi
  echo "cat '$(head -n 1 queue)'"
  if [ "$(wc -l <queue)" -gt 1 ]; then tail -n +2 queue >rest; mv rest queue; fi
}
`
	script := prelude + strings.ReplaceAll(strings.Join(guideRestartLoop(t), "\n"), "restate-lint ", "restate_lint ")
	for _, test := range []struct {
		name, nodes, events string
		captures            []string
		refusal             string // empty if the script succeeds
	}{
		{
			name:  "waits",
			nodes: "restate-0 restate-1",
			captures: []string{
				readyCapture, state("gate-node-down"), state("gate-catching-up"),
				readyCapture, state("gate-catching-up"), readyCapture,
			},
			events: "restate-0 wait wait restate-1 wait",
		},
		{
			name:     "ends although no region can be lost",
			nodes:    "N1 N2",
			captures: []string{state("region-loss-not-named")},
			events:   "N1 N2",
		},
		{
			name:     "gives up after an hour",
			nodes:    "restate-0 restate-1 restate-2",
			captures: []string{readyCapture, state("gate-catching-up")},
			events:   "restate-0 wait wait wait wait",
			refusal:  "Nodes left to restart: restate-1 restate-2\n",
		},
		{
			name:     "stops if waiting cannot help",
			nodes:    "N1,N2",
			captures: []string{readyCapture},
			refusal:  "Waiting cannot help",
		},
		{
			name:     "stops at a mistyped name",
			nodes:    "restate0",
			captures: []string{readyCapture},
			refusal:  "known nodes: restate-0 (N1)",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir, queue := t.TempDir(), ""
			for _, capture := range test.captures {
				path, err := filepath.Abs(capture)
				if err != nil {
					t.Fatal(err)
				}
				queue += path + "\n"
			}
			if err := os.WriteFile(filepath.Join(dir, "queue"), []byte(queue), 0o600); err != nil {
				t.Fatal(err)
			}
			loop := exec.Command(shell, "-c", strings.Replace(script, "restate-0 restate-1 restate-2", test.nodes, 1))
			loop.Dir = dir
			output, err := loop.CombinedOutput()
			if wantsFailure := test.refusal != ""; (err != nil) != wantsFailure {
				t.Errorf("the loop ends with the error %v, want a failure: %t\n%s", err, wantsFailure, output)
			}
			if !strings.Contains(string(output), test.refusal) {
				t.Errorf("the output of the loop lacks %q:\n%s", test.refusal, output)
			}
			events, _ := os.ReadFile(filepath.Join(dir, "events")) // absent if nothing happened
			if got := strings.Join(strings.Fields(string(events)), " "); got != test.events {
				t.Errorf("the loop caused the events %q, want %q:\n%s", got, test.events, output)
			}
		})
	}
}

func TestPrometheus_OmitsWhatIsUnknown(t *testing.T) {
	for capture, want := range map[string]struct{ has, lacks []string }{
		testpath.Captures("restarts/gate-node-down/capture.tar.gz"): {has: []string{
			`_service{cluster_name="daily",state="degraded"} 1`, `_service{cluster_name="daily",state="available"} 0`,
			`_partitions{cluster_name="daily",state="no-redundancy"} 4`, `_fault_tolerance{cluster_name="daily",state="none"} 1`,
			`_node_findings{cluster_name="daily",node="N`,
			`_complete{cluster_name="daily"} 1`, `rule="nodeset-unknown-node",level="error"} 0`, `_capture_timestamp_seconds{cluster_name="daily"} 17983`,
		}},
		testpath.Captures("restarts/first-node-alone/capture.tar.gz"): {
			has:   []string{`_service{state="outage"} 1`, `_findings{rule="cluster-not-formed",level="error"} 1`},
			lacks: []string{"restate_lint_partitions", `rule="nodeset-unknown-node"`},
		},
		testpath.Module("snapshots/examples/removed-and-unknown"): {
			has:   []string{`_service{cluster_name="orders",state="available"} 0`, `rule="nodeset-unknown-node",level="error"} 1`},
			lacks: []string{"restate_lint_partitions", "restate_lint_capture_timestamp_seconds"},
		},
		// the series on which alerts_test.yml bases its cluster without pods
		testpath.Captures("restarts/names-do-not-resolve/capture.tar.gz"): {
			has: []string{`_service{state="unknown"} 1`, "restate_lint_complete 0"},
		},
		"absent.tar": {has: []string{"restate_lint_complete 0"}, lacks: []string{"restate_lint_service", "timestamp"}},
	} {
		_, metrics, _ := runCLI(t, nil, "check", "--format", "prometheus", capture)
		for _, text := range slices.Concat(want.has, want.lacks) {
			if wanted := slices.Contains(want.has, text); strings.Contains(metrics, text) != wanted {
				t.Errorf("%s: %s is present: %t, want %t\n%s", capture, text, !wanted, wanted, metrics)
			}
		}
	}
}

// A Pushgateway rejects duplicate series, and node_exporter a second HELP line for a name.
func TestPrometheus_RepeatsNothingForSeveralCaptures(t *testing.T) {
	_, metrics, _ := runCLI(t, nil, "check", "--format", "prometheus",
		readyCapture, testpath.Captures("restarts/gate-node-down/capture.tar.gz"))
	seen := make(map[string]bool)
	for line := range strings.Lines(metrics) {
		series := line[:strings.LastIndexByte(line, ' ')]
		if seen[series] {
			t.Errorf("check prints %s again, want it once", series)
		}
		seen[series] = true
	}
	if n := strings.Count(metrics, "\nrestate_lint_capture_timestamp_seconds{"); n != 2 {
		t.Errorf("check prints the timestamps of %d captures, want 2:\n%s", n, metrics)
	}
}

func TestPrometheus_PassesPromtool(t *testing.T) {
	promtool := testtool.Optional(t, "promtool") // only the nightly installs it
	_, metrics, _ := runCLI(t, nil, "check", "--format", "prometheus", readyCapture, testpath.Captures("restarts/first-node-alone/capture.tar.gz"))
	for _, arguments := range []string{"check metrics", "check rules alerts.yml", "test rules alerts_test.yml"} {
		command := exec.Command(promtool, strings.Fields(arguments)...)
		command.Dir, command.Stdin = monitoringDir, strings.NewReader(metrics)
		if output, err := command.CombinedOutput(); err != nil {
			t.Errorf("promtool %s failed: %v\n%s", arguments, err, output)
		}
	}
}

// KUBERNETES_OPENAPI names Kubernetes' OpenAPI v3 document for the group batch/v1. The step
// monitoring of .ci/nightly provides it.
func TestCronJob_PassesSchemaCheck(t *testing.T) {
	path := os.Getenv("KUBERNETES_OPENAPI")
	if path == "" {
		t.Skip("KUBERNETES_OPENAPI is not set")
	}
	openAPI, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(openAPI))
	if err != nil {
		t.Fatal(err)
	}
	// Reject unknown fields, as kubectl does.
	for _, definition := range document.(map[string]any)["components"].(map[string]any)["schemas"].(map[string]any) {
		if object := definition.(map[string]any); object["properties"] != nil {
			object["additionalProperties"] = false
		}
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("batch.json", document); err != nil {
		t.Fatal(err)
	}
	schema := compiler.MustCompile("batch.json#/components/schemas/io.k8s.api.batch.v1.CronJob")
	manifest, err := os.ReadFile(monitoringDir + "/cronjob.yaml")
	if err != nil {
		t.Fatal(err)
	}
	validate := func(manifest []byte) error {
		var value any
		text, err := yaml.YAMLToJSON(manifest)
		if err := errors.Join(err, json.Unmarshal(text, &value)); err != nil {
			return err
		}
		return schema.Validate(value)
	}
	if err := validate(manifest); err != nil {
		t.Errorf("the schema rejects cronjob.yaml: %v", err)
	}
	if validate(bytes.Replace(manifest, []byte("readOnlyRootFilesystem"), []byte("readOnlyRoot"), 1)) == nil {
		t.Error("the schema accepts a misspelled field")
	}
}
