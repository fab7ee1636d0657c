package commands_test

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
)

var withCRLF = strings.NewReplacer("\n", "\r\n").Replace

// savedForms are the ways in which shells and editors save a text file.
var savedForms = map[string]func(string) string{
	"CRLF":               withCRLF,
	"UTF-8 with a mark":  func(s string) string { return "\ufeff" + s },
	"UTF-16LE":           func(s string) string { return encodeUTF16(s, binary.LittleEndian) },
	"UTF-16BE":           func(s string) string { return encodeUTF16(s, binary.BigEndian) },
	"Windows PowerShell": func(s string) string { return encodeUTF16(withCRLF(s), binary.LittleEndian) },
}

// filesBelow returns the content of each file below dir, by its path with the given prefix.
func filesBelow(t *testing.T, dir, prefix string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[prefix+name] = readFile(t, dir, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// A textInput is one kind of text, with a command that reads it and a pattern for its report.
type textInput struct {
	files         map[string]string
	command, says string
}

// textInputs returns each kind of text input. The capture is in the folder "in".
func textInputs(t *testing.T) map[string]textInput {
	t.Helper()
	examples := testpath.Module("snapshots/examples")
	folder := func(dir string) map[string]string { return filesBelow(t, dir, "in/") }
	with := func(files map[string]string, name, content string) map[string]string {
		files[name] = content
		return files
	}
	export := func() map[string]string { return folder(examples + "/removed-node/after") }
	only := func(name, path string) map[string]string { return map[string]string{"in/" + name: readFile(t, path)} }
	outage := testcapture.Extract(t, examples+"/outage.tar.gz")
	listings := testpath.Captures("external-stores/bucket-listings")
	documents := export()["in/nodes_config.json"] + export()["in/bifrost_config.json"]
	dump := testdump.Dump{}.FromCapture(os.DirFS(testpath.Captures("exports/healthy-3node-1.7.12")))
	const suppression = "version: 1\nsuppressions:\n  - {rule: '*', entity: N4, reason: déjà vu}\n"

	return map[string]textInput{
		"exported documents":      {export(), "check", "bifrost_config.json:"},
		"documents in one file":   {map[string]string{"in/all.json": documents}, "check", "nodeset-removed-node"},
		"full capture":            {folder(outage), "check", "OUTAGE"},
		"status beside an export": {with(export(), "in/status.txt", readFile(t, outage, "restatectl/status.txt")), "check", "N2 and N3"},
		"status dump":             {map[string]string{"in/dump.json": string(dump)}, "check", "3 nodes"},
		"pasted text":             {folder(examples + "/pasted"), "check", "N[0-9]"},
		"server logs":             {folder(testcapture.Extract(t, examples+"/server-logs.tar.gz")), "timeline", "n2 and n3 crashed"},
		"one server log":          {only("n1.log", testpath.Captures("server-logs/secrets/token.log")), "timeline", ":8"},
		"server configuration":    {only("restate.toml", testpath.Captures("settings/fixes/restate.toml")), "check", "setting-"},
		"Compose file":            {folder(examples + "/compose"), "check", "setting-"},
		"Kubernetes manifest":     {only("restate.yaml", testpath.Captures("pods/variable-declared-late.yaml")), "check", "setting-"},
		"environment file":        {map[string]string{"in/restate.env": "RESTATE_NODE_NAEM=n1\nRESTATE_CLUSTER_NAME=prod\n"}, "check", "NAEM"},
		"listing of a bucket": {with(folder(testcapture.Extract(t, listings+"/capture.tar.gz")),
			"in/listing.txt", readFile(t, listings, "listings/aws-ls.txt")), "check --all", "snapshot"},
		"configuration": {with(export(), "lint.yaml", suppression), "check --config lint.yaml", "SUPPRESSED"},
		"list of nodes": {with(export(), "nodes", "N1 # first\nN2\n"), "whatif --without @nodes", "N1 and N2"},
	}
}

// The routes of a capture are its folder, an archive, and for a single file its name and a pipe.
func TestSavedText_GivesTheCleanReport(t *testing.T) {
	for name, test := range textInputs(t) {
		t.Run(name, func(t *testing.T) {
			run := func(save func(string) string) (reports []string) {
				t.Chdir(t.TempDir())
				for file, content := range test.files {
					addFile(t, file, []byte(save(content)))
				}
				if err := packArchive("in.tar.gz", "in"); err != nil {
					t.Fatal(err)
				}
				routes, piped := []string{"in", "in.tar.gz"}, ""
				if files, _ := filepath.Glob("in/*"); len(test.files) == 1 {
					routes, piped = append(routes, files[0], "-"), readFile(t, files[0])
				}
				for _, route := range routes {
					code, stdout, stderr := runCLI(t, strings.NewReader(piped), append(strings.Fields(test.command), route)...)
					reports = append(reports, fmt.Sprintf("%s exits with %d:\n%s%s", route, code, stdout, stderr))
				}
				return reports
			}
			want := run(func(s string) string { return s })
			if !regexp.MustCompile(test.says).MatchString(strings.Join(want, "")) {
				t.Fatalf("the clean reports lack %q:\n%s", test.says, want)
			}
			for form, save := range savedForms {
				if diff := cmp.Diff(want, run(save)); diff != "" {
					t.Errorf("%s: the reports differ (-clean +saved):\n%s", form, diff)
				}
			}
		})
	}
}

func TestSavedText_OpensGoldenFilesAndRedactions(t *testing.T) {
	export := filesBelow(t, testpath.Module("snapshots/examples/removed-node/before"), "prod/")
	for form, save := range savedForms {
		t.Run(form, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for file, content := range export {
				addFile(t, file, []byte(content))
			}
			addFile(t, "goldens/redactions.yaml", []byte(save("redactions:\n  - match: 'cap-removed-[a-z]+'\n    placeholder: déjà\n    reason: internal\n")))
			if code, _, stderr := runCLI(t, nil, "golden", "accept", "prod"); code != 0 {
				t.Fatalf("golden accept exits with %d:\n%s", code, stderr)
			}
			accepted := readFile(t, "goldens/prod.golden.json")
			if !strings.Contains(accepted, "déjà") {
				t.Errorf("the golden file is not redacted:\n%s", accepted)
			}
			addFile(t, "goldens/prod.golden.json", []byte(save(accepted)))
			if code, stdout, stderr := runCLI(t, nil, "golden", "check", "prod"); code != 0 {
				t.Errorf("golden check exits with %d:\n%s%s", code, stdout, stderr)
			}
		})
	}
}

func TestSavedText_WithoutMarkIsNotDroppedFromCapture(t *testing.T) {
	examples := testpath.Module("snapshots/examples")
	for name, content := range map[string]string{
		"status.txt":         readFile(t, testcapture.Extract(t, examples+"/outage.tar.gz"), "restatectl/status.txt"),
		"n1.toml":            readFile(t, testpath.Captures("settings/fixes/restate.toml")),
		"docker-compose.yml": readFile(t, examples, "compose/docker-compose.yml"),
		"n1.log":             readFile(t, testpath.Captures("server-logs/secrets/token.log")),
		"nodes_config.json":  readFile(t, examples, "removed-node/before/nodes_config.json"),
	} {
		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(examples+"/removed-node/before")); err != nil {
				t.Fatal(err)
			}
			addFile(t, filepath.Join(dir, name), []byte(encodeUTF16(content, order)[2:]))
			code, stdout, stderr := runCLI(t, nil, "check", dir)
			if got := stdout + stderr; code != 3 || !regexp.MustCompile(`(?s)`+name+`.*UTF-16`).MatchString(got) {
				t.Errorf("%s in %v: check exits with %d, want 3 and the cause:\n%s", name, order, code, got)
			}
		}
	}
}
