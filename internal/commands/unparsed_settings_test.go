package commands_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// Each configuration or manifest that cannot be used is tried as an argument, in the folder of a
// capture, and in a search that finds it outside a capture.
func TestCheck_NamesUnusableSettings(t *testing.T) {
	t.Parallel()
	const (
		compose = "services:\n  restate:\n    image: restatedev/restate:1.8.1\n    hostname: n1\n"
		pod     = "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - image: restatedev/restate:1.8.1\n"
		podJSON = `{"apiVersion": "v1", "kind": "Pod", "spec": {"containers": [{"image": "restatedev/restate:1.8.1"}]}`
		broken  = "services:\n  a:\n    ports: [\n"
		name    = "cluster-name = 'shop'\n"
	)
	padding := strings.Repeat("# "+strings.Repeat("x", 1021)+"\n", 4097)
	for title, test := range map[string]struct {
		file, content, says string
		exitInCapture       int
	}{
		"missing quotes":          {"n1.toml", name + "node-name = n1\n", `(?s)n1.toml:2:1.*needs\s+quotes`, 1},
		"first line":              {"restate.toml", "cluster-name 'shop'\n", `restate.toml:1:|line\s+1`, 1},
		"TOML 1.1":                {"restate.toml", name + "a = {\n}\n", `(?s)restate.toml:2:1.*TOML\s+1\.0`, 1},
		"placeholder":             {"restate.toml", name + "force-node-id = ${ID}\n", `restate.toml:2:1`, 1},
		"large configuration":     {"restate.toml", name + padding, `limit\s+of\s+4\s+MiB`, 3},
		"many settings":           {"restate.toml", name + strings.Repeat("[[a]]\n", 5000), `limit\s+of\s+8,192`, 3},
		"tab":                     {"compose.yaml", compose + "\tports: []\n", `compose.yaml:5:1`, 3},
		"unknown alias":           {"compose.yaml", compose + "    environment: *shared\n", `compose.yaml:5:1`, 3},
		"override":                {"compose.override.yaml", "services:\n  restate:\n    ports: [\n", `override.yaml:3:1`, 3},
		"second document":         {"all.yaml", "kind: Secret\n---\n" + pod + "   env: []\n", `all.yaml:8:1`, 3},
		"large manifest":          {"all.yaml", "apiVersion: v1\nkind: Secret\n" + padding + "---\n" + pod, `limit\s+of\s+4\s+MiB`, 3},
		"markup in a string":      {"restate.toml", "log-filter = \"{{a}}\"\nroles = [admin]\n", `restate.toml:2:1`, 1},
		"markup in a YAML string": {"compose.yaml", compose + "    command: ['{{a}}'}\n", `compose.yaml:5:1`, 3},
		"only the program":        {"compose.yaml", broken + "    image: ${IMG}\n    command: restate-server\n", `compose.yaml:\d`, 3},
		"default image":           {"compose.yaml", broken + "    image: ${IMG:-restatedev/restate}\n", `compose.yaml:\d`, 3},
		"only the service":        {"compose.yaml", "services:\n  restate-node-1: # a\n    ports: [\n", `compose.yaml:3:1`, 3},
		"note":                    {"notes.txt", "node-name = restate-0\ncluster-name = prod\nplease check\n", `notes.txt(: resembles|:1:1)`, 0},
		"backup":                  {"restate.toml.bak", name + "roles = [admin]\n", `bak(: resembles|:2:1)`, 0},
		"backup past a limit":     {"restate.toml.orig", name + strings.Repeat("[[admin]]\n", 5000), `orig: resembles|limit\s+of\s+8,192`, 0},
		"Jinja":                   {"restate.toml.j2", "{% if a %}\n" + name + "{% endif %}\n", `j2: a template`, 0},
		"broken JSON":             {"pod.json", podJSON + "\n,,", `pod.json:\d`, 3},
		"markup in JSON":          {"pod.json", strings.Replace(podJSON, "1.8.1", "{{ a }}", 1) + "}", `json: a template`, 0},
		"markup in TOML":          {"restate.toml", "cluster-name = {{ a }}\n", `toml: a template`, 0},
		"Helm":                    {"pod.yaml", "{{- if .Values.a }}\n" + pod + "{{- end }}\n", `yaml: a template`, 0},
		"markup in an image":      {"pod.yaml", strings.Replace(pod, "1.8.1", "{{ .Values.tag }}", 1), `yaml: a template`, 0},
		"markup in a variable":    {"compose.yaml", compose + "    environment: {RESTATE_NODE_NAME: '{{ a }}'}\n", `yaml: a template`, 0},
	} {
		t.Run(title, func(t *testing.T) {
			root := t.TempDir()
			addHealthyExport(t, filepath.Join(root, "prod"))
			addHealthyExport(t, filepath.Join(root, "repo/prod"))
			for _, folder := range []string{"prod", "repo", "repo/deploy"} {
				addFile(t, filepath.Join(root, folder, test.file), []byte(test.content))
			}
			for _, argument := range []string{"repo/deploy/" + test.file, "prod"} {
				code, stdout, stderr := runCLI(t, nil, "check", filepath.Join(root, argument))
				if !regexp.MustCompile(test.says).MatchString(stdout + stderr) {
					t.Errorf("check %s printed no match of %s:\n%s%s", argument, test.says, stdout, stderr)
				}
				if argument == "prod" && code != test.exitInCapture {
					t.Errorf("check prod exited with %d, want %d", code, test.exitInCapture)
				} else if argument != "prod" && code == 0 {
					t.Errorf("check %s passed, want a failure", argument)
				}
			}
			if code, _, stderr := runCLI(t, nil, "redact", "--output", filepath.Join(root, "shared.tar"), filepath.Join(root, "prod")); code != 0 {
				t.Errorf("redact exited with %d, want 0:\n%s", code, stderr)
			}
			if code, stdout, stderr := runCLI(t, nil, "check", filepath.Join(root, "repo")+"/..."); code != 0 {
				t.Errorf("the search exited with %d, want 0:\n%s%s", code, stdout, stderr)
			}
		})
	}
}

func addHealthyExport(t *testing.T, dir string) {
	t.Helper()
	for _, document := range []string{"nodes_config.json", "bifrost_config.json"} {
		content := readFile(t, testpath.Captures("exports/healthy-3node-1.7.12/metadata"), document)
		addFile(t, filepath.Join(dir, document), []byte(content))
	}
}

// Each file has a mistake that the report shows only if the file was read.
func TestCheck_ReadsEachFileInTheFolderOfACapture(t *testing.T) {
	t.Parallel()
	const (
		image = `"image": "restatedev/restate:1.8.1"`
		pod   = `{"kind": "Pod", "spec": {"containers": [{` + image +
			`, "env": [{"name": "RESTATE_ROLEZ", "value": "worker"}]}]}, "apiVersion": "v1"`
		compose = `{"services": {"db": {}, "n1": {"environment": {"RESTATE_ROLEZ": "worker"}, ` + image + `}}}`
		config  = "rolez = ['worker']\nbase-dir = '/data'\nlog-filter = '{{a}}'\n"
		session = "$ restatectl metadata get -k nodes_config\n" + `{"version":1,"cluster_name":"other","nodes":[]}`
	)
	lines := func(mib int) string { return strings.Repeat(strings.Repeat("x", 1023)+"\n", mib<<10) }
	for title, test := range map[string]struct{ file, content, says string }{
		"pod in JSON":          {"pod.json", pod + "}", "RESTATE_ROLEZ"},
		"long pod in JSON":     {"pod.json", pod + `, "x": "` + strings.Repeat("x", 1<<17) + `"}`, "RESTATE_ROLEZ"},
		"JSON in a subfolder":  {"deploy/pod.json", pod + "}", "pod.json"},
		"compose file in JSON": {"compose.json", compose, "RESTATE_ROLEZ"},
		"braces in a string":   {"restate.toml", config, "rolez"},
		"markup in a name":     {"restate.toml", config + "node-name = 'n{{ a }}'\n", "a template"},
		"markup in an address": {"restate.toml", config + "[metadata-client]\naddresses = [\n'a',\n'{{ b }}']\n", "a template"},
		"name of a template":   {"restate.toml.j2", config, "a template"},
		"long text":            {"session.txt", lines(5) + session, "two clusters"},
		"oversized text":       {"notes.txt", lines(65), "notes.txt: exceeds the limit of 64 MiB"},
	} {
		t.Run(title, func(t *testing.T) {
			dir := t.TempDir()
			addHealthyExport(t, dir)
			addFile(t, filepath.Join(dir, test.file), []byte(test.content))
			if _, stdout, stderr := runCLI(t, nil, "check", "--all", dir); !strings.Contains(stdout, test.says) {
				t.Errorf("check does not print %q:\n%s%s", test.says, stdout, stderr)
			}
		})
	}
}
