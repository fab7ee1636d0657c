package redact_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"restate-lint/internal/redact"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/sweep"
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
		for _, c := range sweep.Every(10, ruletest.Cases(t, testpath.Module("rules/*"), rule.ID)) {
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

// The inputs are written after the source of Restate 1.8.2. New fails if the copy has other findings.
func TestNew_AcceptsAddressListsAndNewSettings(t *testing.T) {
	const entries = `["acme.a@https://acme:47114711@acme:5122/?acme=1", "acme.b@https://acme:5122", "grpc+unix:/acme"]`
	node := func(address string) string {
		return `{"version":4,"cluster_name":"acme","name_lookup":{"n1":1},"features":["evenly-spaced-service-buckets"],
			"nodes":[[1,{"Node":{"name":"n1","current_generation":[1,1],"address":"` + address + `","ctrl_address":"acme acme",
			"addresses":[{"address":"http://acme:5122/","location":"acme"}],"roles":["worker"],"binary_version":"1.8.2"}}]]}`
	}
	for name, test := range map[string]struct{ file, content, kept string }{
		"list":             {"restate.toml", "advertised-addresses = " + entries, "grpc+unix:/"},
		"string":           {"restate.toml", `ctrl-advertised-addresses = "acme.a@acme:1, acme.b@acme:1"`, ":1,"},
		"one place twice":  {"restate.toml", `advertised-addresses = ["acme@http://acme:1", "acme@http://acme:2"]`, ":2"},
		"invalid location": {"restate.toml", `advertised-addresses = ["acme acme@http://acme:1"]`, ":1"},
		"variable":         {"acme.env", "RESTATE_NODE_NAME=acme\nRESTATE_ADVERTISED_ADDRESSES='" + entries + "'\n", "grpc+unix:/"},
		"control host":     {"restate.toml", `ctrl-advertised-host = "acme:5122"`, ":5122"},
		"compression":      {"restate.toml", `rocksdb-compression = "lz4,zstd"`, "lz4,zstd"},
		"socket for gRPC":  {"nodes_config.json", node("grpc+unix:/acme"), "evenly-spaced-service-buckets"},
		"any scheme":       {"nodes_config.json", node("acme:/acme"), ":/"},
		"running setting": {"sql-config.json", `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"advertised-addresses",` +
			`"value":` + strconv.Quote(entries) + `}]`, "advertised-addresses"},
		"replica without a report": {"sql-partition_state.json", `[{"partition_id":0,"report":"no_known_replicas"},` +
			`{"partition_id":1,"plain_node_id":"N1","effective_mode":"leader","report":"reported"}]`, "no_known_replicas"},
	} {
		t.Run(name, func(t *testing.T) {
			out := concatFiles(redactedFiles(t, map[string]string{test.file: test.content}))
			for _, secret := range []string{"acme", "47114711"} {
				if strings.Contains(out, secret) {
					t.Errorf("%s survived redaction:\n%s", secret, out)
				}
			}
			if !strings.Contains(out, test.kept) {
				t.Errorf("the copy lacks %q:\n%s", test.kept, out)
			}
		})
	}
}

// The capture script cannot tell the location in such an entry from a user and a password.
func TestNonSecretSettings_OmitsAddressLists(t *testing.T) {
	for key, want := range map[string]bool{
		"advertised-addresses": false, "ctrl-advertised-addresses": false, "rocksdb-compression": true,
	} {
		if got := slices.Contains(redact.NonSecretSettings(), key); got != want {
			t.Errorf("NonSecretSettings() contains %s: %t, want %t", key, got, want)
		}
	}
}
