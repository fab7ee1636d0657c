package commands_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/safefile"
)

// checkRedacts verifies that redact accepts the given arguments if check reads them as one capture, and
// that the copy gets the same exit code. It reports whether it has run redact.
func checkRedacts(t *testing.T, stdin string, arguments ...string) bool {
	t.Helper()
	want, report, _ := runCLI(t, strings.NewReader(stdin), append([]string{"check"}, arguments...)...)
	if want == 2 || report == "" {
		return false
	}
	shared := filepath.Join(t.TempDir(), "shared.tar")
	command := append([]string{"redact", "-o", shared}, arguments...)
	if code, _, stderr := runCLI(t, strings.NewReader(stdin), command...); code != 0 {
		if !strings.Contains(stderr, "takes one capture") {
			t.Errorf("redact %s exits with %d, want 0:\n%s", arguments, code, stderr)
		}
		return false
	}
	if got, stdout, stderr := runCLI(t, nil, "check", shared); got != want {
		t.Errorf("check of the copy of %s exits with %d, want %d:\n%s%s", arguments, got, want, stdout, stderr)
	}
	return true
}

func TestRedact_AcceptsEachTextAsSaved(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	inputs := make(map[string]map[string]string)
	for name, input := range textInputs(t) {
		if strings.HasPrefix(input.command, "check") {
			inputs[name] = input.files
		}
	}
	export := inputs["exported documents"]
	withExport := func(name, content string) map[string]string {
		files := maps.Clone(export)
		files[name] = content
		return files
	}
	query := readFile(t, testpath.Module("snapshots/evidence/pasted/testdata/terminals/sql-json.txt"))
	const service = "services:\n  a:\n    image: restatedev/restate:latest\n"
	maps.Copy(inputs, map[string]map[string]string{
		"query from a terminal":           {"in/query.txt": query},
		"query beside an export":          withExport("in/query.txt", query),
		"unrelated text beside an export": withExport("in/notes.txt", "call Anna\n"),
		"script":                          {"in/run.sh": "docker run -e RESTATE_BIND_PORT=x restatedev/restate:1.6.2\n"},
		"manifest with another extension": {"in/compose.prod": service + "    environment: [RESTATE_BIND_PORT=x]\n"},
		"manifest in JSON": {"in/pod.json": `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},` +
			`"spec":{"containers":[{"image":"restatedev/restate:1.8.1","args":["--bind-port=x"]}]}}`},
		"mounted files": {
			"in/compose.yml":    service + "    env_file: [env/a]\n    volumes: [./restate/a.toml:/a.toml, ./b.toml:/b.toml]\n",
			"in/restate/a.toml": "bind-port = 'x'\n",
			"in/b.toml":         "cluster-name = 'b'\nlog-format = 'x'\n",
			"in/env/a":          "RESTATE_ROLES=x\n",
		},
	})
	forms := map[string]func(string) string{"clean": strings.Clone}
	maps.Copy(forms, savedForms)
	formNames := slices.Sorted(maps.Keys(forms))
	for i, name := range slices.Sorted(maps.Keys(inputs)) {
		// A sample has each input in one form, and the forms take turns.
		for turn := range sweep.Size(1, len(forms)) {
			form := formNames[(i+turn)%len(forms)]
			files, save := inputs[name], forms[form]
			t.Run(name+"/"+form, func(t *testing.T) {
				t.Chdir(t.TempDir())
				for file, content := range files {
					addFile(t, file, []byte(save(content)))
				}
				loose, _ := filepath.Glob("in/*.*")
				redacted := []bool{checkRedacts(t, "", "in"), checkRedacts(t, "", loose...)}
				for _, file := range loose {
					redacted = append(redacted, checkRedacts(t, "", file), checkRedacts(t, readFile(t, file), "-"))
				}
				isRefused := name == "server configuration" && safefile.IsUTF16([]byte(save(""))) // as by Restate
				if !slices.Contains(redacted, true) && !isRefused {
					t.Error("check reads the input by no route")
				}
			})
		}
	}
}

func TestRedact_AcceptsPastedDocuments(t *testing.T) {
	t.Parallel()
	export := testpath.Module("snapshots/examples/removed-node/after")
	session := "$ restatectl metadata get -k nodes_config\n" + readFile(t, export, "nodes_config.json") +
		"$ restatectl metadata get -k bifrost_config\n" + readFile(t, export, "bifrost_config.json")
	for _, transport := range transports {
		t.Run(transport.name, func(t *testing.T) {
			if !checkRedacts(t, transport.apply(session), "-") {
				t.Error("the text was not redacted")
			}
		})
	}
}
