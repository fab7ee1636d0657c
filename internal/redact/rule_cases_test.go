package redact_test

import (
	"strings"
	"testing"

	"restate-lint/internal/redact"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// Each of these settings is read in a way that a pseudonym would change.
func TestNew_KeepsFormOfValues(t *testing.T) {
	for _, variable := range []string{
		"RESTATE_WORKER__SNAPSHOTS__DESTINATION=abfss://acme@acme.dfs.core.windows.net/acme",
		"RESTATE_WORKER__SNAPSHOTS__DESTINATION=https://acme.s3.amazonaws.com/acme",
		"RESTATE_WORKER__SNAPSHOTS__DESTINATION=acme://acme/acme",
		"RESTATE_WORKER__SNAPSHOTS__AWS_SESSION_TOKEN=47114711",
		"RESTATE_WORKER__SNAPSHOTS__AWS_SESSION_TOKEN=[acme]",
		"RESTATE_ADVERTISED_ADDRESS=http://acme.example.com:5122",
		"RESTATE_ADVERTISED_ADDRESS=http://acme:5122/acme acme",
		"RESTATE_ADVERTISED_ADDRESS=5122",
		"RESTATE_TRACING_ENDPOINT=otlp+acme://acme:4317",
		"RESTATE_TRACING_HEADERS={acme=47114711}",
		"RESTATE_SHUTDOWN_TIMEOUT=PT90S",
		"RESTATE_LOCATION=acme acme",
		"RESTATE_CLUSTER_NAME=47114711",
		`RESTATE_CLUSTER_NAME="acme"`,
		`RESTATE_METADATA_CLIENT__ADDRESSES=["http://acme:5122", 47114711]`,
		"RESTATE_LOG_FILTER=warn,acme=acme",
		"RUST_LOG=warn,acme=acme",
	} {
		t.Run(variable, func(t *testing.T) {
			for name, content := range map[string]string{
				"compose.yml": "services:\n  acme:\n    image: acme/restate:1.8.1-acme\n    environment: ['" + variable + "']\n",
				"acme.env":    "RESTATE_NODE_NAME=acme\n'" + variable + "'\n",
				"pod.yaml": "kind: Pod\napiVersion: v1\nmetadata: {name: acme}\nspec:\n  containers:\n" +
					"  - {image: 'restatedev/restate:1.8.1', " +
					"env: [{name: " + strings.Replace(variable, "=", ", value: '", 1) + "'}]}\n",
			} {
				out := strings.ToLower(concatFiles(redactedFiles(t, map[string]string{name: content})))
				if strings.Contains(out, "acme") || strings.Contains(out, "47114711") {
					t.Errorf("a text of the user survived redaction:\n%s", out)
				}
			}
		})
	}
}

// The verdict on each of these exports quotes the damaged value, or its position.
func TestNew_AcceptsDamagedValues(t *testing.T) {
	export := testpath.Module("snapshots/examples/removed-node/before")
	logs := string(testpath.ReadFile(t, export+"/bifrost_config.json"))
	for intact, damaged := range map[string]string{
		`"kind": "replicated"`: `"kind": "acme"`,
		`\"nodeset\":`:         `\"nodeset\"acme`,
		`]}"`:                  `]}acme"`,
	} {
		if !strings.Contains(logs, intact) {
			t.Fatalf("the export lacks %s", intact)
		}
		out := concatFiles(redactedFiles(t, map[string]string{
			"nodes_config.json":   string(testpath.ReadFile(t, export+"/nodes_config.json")),
			"bifrost_config.json": strings.Replace(logs, intact, damaged, 1),
		}))
		if strings.Contains(out, "acme") {
			t.Errorf("acme survived redaction:\n%s", out)
		}
	}
}

// The cases of the rules have each detail on which some finding rests.
func TestNew_AcceptsCasesOfAllRules(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	for _, rule := range rules.All() {
		for _, c := range ruletest.Cases(t, testpath.Module("rules/*"), rule.ID) {
			t.Run(c.Rule+"/"+c.Name, func(t *testing.T) {
				capture := load.CaptureRef{Name: "case", FS: c.Files, Files: ruletest.FileNames(c.Files)}
				if _, err := load.Read(capture); err != nil {
					return // check refuses it too
				}
				if _, err := redact.New(capture, "test"); err != nil {
					t.Error(err)
				}
			})
		}
	}
}
