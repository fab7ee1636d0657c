package commands_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/internal/testing/testpath"
)

var (
	readyCapture  = testpath.Captures("restarts/all-nodes-ready/capture.tar.gz")
	monitoringDir = "../../docs/monitoring"
)

func TestPrometheus_OmitsWhatIsUnknown(t *testing.T) {
	for capture, want := range map[string]struct{ has, lacks []string }{
		testpath.Captures("restarts/node-down/capture.tar.gz"): {has: []string{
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
		readyCapture, testpath.Captures("restarts/node-down/capture.tar.gz"))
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
	promtool := testpath.OptionalTool(t, "promtool") // only the nightly installs it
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
