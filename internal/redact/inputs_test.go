package redact_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/redact"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// walk returns the paths of all files and directories in dir.
func walk(t *testing.T, dir string) (paths []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func TestNew_AcceptsAllExamples(t *testing.T) {
	examples := testpath.Module("snapshots/examples")
	isDone := make(map[string]bool)
	for _, path := range walk(t, examples) {
		if slices.Contains([]string{".json", ".md", ".yaml"}, filepath.Ext(path)) { // not a capture by itself
			continue
		}
		captures, _ := load.Find(path) // some examples are for other commands
		for _, capture := range captures {
			if isDone[capture.Name] {
				continue
			}
			isDone[capture.Name] = true
			if _, err := redact.New(capture, "test"); err != nil {
				t.Errorf("%s: %v", capture.Name, err)
			}
		}
	}
	if want := 20; len(isDone) < want {
		t.Errorf("found %d captures, want at least %d", len(isDone), want)
	}
}

func TestNew_AcceptsManifestsAloneAndInCapture(t *testing.T) {
	paths := walk(t, testpath.Module("internal/testing/testdata/settings"))
	for _, path := range append(paths, walk(t, testpath.Module("internal/testing/testdata/pods"))...) {
		name := filepath.Base(path)
		if name == "cases.yaml" || !slices.Contains([]string{".yml", ".yaml", ".toml"}, filepath.Ext(name)) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			content := string(testpath.ReadFile(t, path))
			for _, files := range []map[string]string{{name: content}, {name: content, "nodes_config.json": oneNodeConfig}} {
				out := concatFiles(redactedFiles(t, files))
				for _, word := range []string{"orders", "shop", "gateway", "scratch", "peers", "restate-cluster"} {
					if strings.Contains(out, word) {
						t.Errorf("%s survived redaction:\n%s", word, out)
					}
				}
			}
		})
	}
}

// Each of these inputs has a report that rests on a detail, and has the name acme in every free text.
func TestNew_KeepsReportOnSettingsAndPastedText(t *testing.T) {
	const service = "services:\n  acme:\n    image: restatedev/restate:1.8.1\n"
	for name, files := range map[string]map[string]string{
		"a secret in the registry and in a configuration": {
			"config/restate.toml": "[[ingress.kafka-clusters]]\nname='acme'\nbrokers=['acme:9092']\n'sasl.password'='acme'\n",
			"schema_registry.json": `{"version":1,"deployments_v2":[],"subscriptions":[],` +
				`"kafka_clusters":[{"name":"acme","properties":{"sasl.password":"acme"}}]}`,
		},
		"two different syntax errors": {
			"a.toml": "node-name='acme-1'\nroles = [\n",
			"b.toml": "node-name='acme-2'\ncluster-name='acme\n",
		},
		"the same syntax error twice": {
			"a.toml": "node-name='acme-1'\nroles = [\n",
			"b.toml": "node-name='acme-2'\nroles = [\n",
		},
		"a broken compose file of another program": {"compose.yml": "services:\n  acme:\n    image: [acme\n"},
		"variables in a list":                      {"compose.yml": service + "    environment: [RESTATE_BIND_PORT=acme]\n"},
		"a compose file in JSON": {
			"compose.json": `{"services": {"acme": {"image": "restatedev/restate:1.8.1", "environment": ["RESTATE_BIND_PORT=acme"]}}}`,
		},
		"a pod in JSON": {
			"acme.json": `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "acme"}, "spec": {"containers": [{"name": "acme",` +
				`"image": "restatedev/restate:1.8.1", "env": [{"name": "RESTATE_BIND_PORT", "value": "acme"}]}]}}`,
		},
		"variables in a file": {
			"compose.yml": service + "    env_file: acme.env\n",
			"acme.env":    "RESTATE_BIND_PORT=acme\nACME_TOKEN=acme\n",
		},
		"the default of a variable": {"compose.yml": service + "    environment: {RESTATE_BIND_PORT: '${ACME:-acme}'}\n"},
		"a volume beside the data":  {"compose.yml": service + "    volumes: ['acme-data:/acme']\n"},
		"tables in variables": {
			"compose.yml": service + "    environment:\n" +
				`      RESTATE_INGRESS__KAFKA_CLUSTERS: '[{name="acme",brokers=["acme:9092"]}]'` + "\n",
		},
		"variables that services share": {
			"compose.yml": service + "    environment: &acme\n      RESTATE_BIND_PORT: acme\n" +
				"  acme-2:\n    image: restatedev/restate:1.8.1\n    environment: {<<: *acme, RESTATE_NODE_NAME: acme}\n",
		},
		"a domain name": {
			"compose.yml": service + "    environment: {RESTATE_ADVERTISED_ADDRESS: 'http://n1.acme.io:5122'}\n",
		},
		"a health check": {
			"compose.yml": service + "    healthcheck: {test: 'acme http://localhost:8080/health http://localhost:8080/acme'}\n",
		},
		"pasted tables": {
			"acme.txt": "acme$ restatectl replicated-loglet info 0_0\n Loglet Id:  0_0 (acme)\n Used in:    acme\n" +
				" Sequencer:  N1:2 (acme)\n Nodeset:    [N1, N3]\n\nNode N3 doesn't seem to exist in nodes configuration\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			files["nodes_config.json"] = oneNodeConfig
			for file, content := range files {
				path := filepath.Join(dir, file)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			found, err := load.Loader{}.FindOne(dir)
			if err != nil {
				t.Fatal(err)
			}
			redacted, err := redact.New(found, "test")
			if err != nil {
				t.Fatal(err)
			}
			if out := concatFiles(redacted); strings.Contains(strings.ToLower(out), "acme") {
				t.Errorf("acme survived redaction:\n%s", out)
			}
		})
	}
}

// New fails if a rule gives another result on the copy, as metadata-address-single would if the pods
// no longer had names under the Service that they list.
func TestNew_KeepsPodsUnderTheirService(t *testing.T) {
	captures, err := load.Find(testpath.Captures("pods/listed-service-has-no-metadata-server.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	for name, keep := range map[string][]string{"all names replaced": nil, "nodes kept": {redact.KeepNodes}} {
		t.Run(name, func(t *testing.T) {
			if _, err := redact.New(captures[0], "test", keep...); err != nil {
				t.Errorf("New() returned %v, want a copy", err)
			}
		})
	}
}

// The same holds for planned-cluster-broken, if a manifest lists pods by their names.
func TestNew_KeepsPodsOfTheirStatefulSet(t *testing.T) {
	const manifest = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: acme}
spec:
  serviceName: acme-pods
  replicas: 2
  template:
    spec:
      containers:
        - name: restate
          image: restatedev/restate:1.8.1
          env:
            - {name: RESTATE_ROLES, value: '["worker"]'}
            - {name: RESTATE_METADATA_CLIENT__ADDRESSES, value: '["http://acme-1.acme-pods:5122"]'}
`
	file := filepath.Join(t.TempDir(), "manifest.yaml")
	if err := os.WriteFile(file, []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	captures, err := load.Find(file)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := redact.New(captures[0], "test"); err != nil {
		t.Errorf("New() returned %v, want a copy", err)
	}
}
