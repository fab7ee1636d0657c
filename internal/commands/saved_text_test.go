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
	"restate-lint/snapshots/base/safefile"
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
		"output of etcdctl":       {only("etcd.json", testpath.Captures("external-stores/etcd-mirrored/mirror.json")), "check", "nodes"},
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
				if name == "server configuration" && safefile.IsUTF16([]byte(save(""))) {
					continue // see TestSavedText_ServerConfigurationInUTF16Fails
				}
				if diff := cmp.Diff(want, run(save)); diff != "" {
					t.Errorf("%s: the reports differ (-clean +saved):\n%s", form, diff)
				}
			}
		})
	}
}

// Restate reads only UTF-8, so such a file fails as one with a syntax error does.
func TestSavedText_ServerConfigurationInUTF16Fails(t *testing.T) {
	const compose = "services:\n  n1:\n    image: restatedev/restate:1.8.1\n    hostname: n1\n" +
		"    volumes: [./conf/n1.conf:/restate.toml]\n    command: [--config-file, /restate.toml]\n"
	examples := testpath.Module("snapshots/examples/removed-node")
	files := filesBelow(t, examples, "")
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		t.Run(order.String(), func(t *testing.T) {
			t.Chdir(t.TempDir())
			for name, content := range files {
				addFile(t, name, []byte(content))
			}
			config := "node-name = \"n1\"\nroles = [\"worker\"]\n"
			for _, name := range []string{"before/restate.toml", "after/n1.toml", "deploy/conf/n1.conf", "alone/restate.toml"} {
				addFile(t, name, []byte(encodeUTF16(config, order)))
			}
			addFile(t, "deploy/compose.yaml", []byte(compose))
			addFile(t, "invalid.toml", []byte(encodeUTF16(config+"x = \n", order)))
			for line, code := range map[string]int{
				"check before": 1, "check deploy": 1, "check deploy/compose.yaml": 1, "upgrade --to 1.8 --assume-healthy --all before": 1,
				"check alone": 3, "check before/restate.toml": 3, "check invalid.toml": 3,
			} {
				expectRun(t, strings.Fields(line), code, `UTF-16`)
			}
			expectRun(t, []string{"check", "after"}, 1, `UTF-16`, "nodeset-removed-node")
			expectRun(t, strings.Fields("whatif --without N1 --assume-healthy before"), 1, "setting-unusable")
			for _, input := range []string{"before", "deploy/compose.yaml"} {
				expectRun(t, []string{"redact", "-o", "shared.tar", input}, 0)
				expectRun(t, []string{"check", "shared.tar"}, 1, "setting-unusable")
			}
		})
	}
}

// Each form is tried as an argument, alone in a folder that a search visits, and beside an export.
func TestSavedText_OutputOfEtcdctlIsNeverReadInPartOrSkipped(t *testing.T) {
	reply := readFile(t, testpath.Captures("external-stores/etcd-mirrored/mirror.json"))
	export := filesBelow(t, testpath.Module("snapshots/examples/removed-node/before"), "")
	for form, content := range map[string]string{
		"two replies":           reply + reply,
		"before a notice":       reply + "pod \"client\" deleted\n",
		"after a notice":        "Defaulted container \"etcd\"\n" + reply,
		"after a warning":       `{"level":"warn","msg":"retrying of unary invoker failed"}` + "\n" + reply,
		"after an empty reply":  `{"header":{"cluster_id":1,"revision":3}}` + "\n" + reply,
		"after a document":      export["nodes_config.json"] + reply,
		"in a JSON string":      fmt.Sprintf(`{"output": %q}`, reply),
		"UTF-16 without a mark": encodeUTF16(reply, binary.LittleEndian)[2:],
		"without -w json":       "bifrost_config\n\x02\xdb\x06\x00\x00version\x00\n",
		"with -w fields":        "\"Key\" : \"bifrost_config\"\n\"ModRevision\" : 55\n",
	} {
		for _, name := range []string{"etcd.json", "etcd.txt"} {
			t.Run(form+"/"+name, func(t *testing.T) {
				t.Chdir(t.TempDir())
				for file, document := range export {
					addFile(t, "fleet/staging/"+file, []byte(document))
					addFile(t, "export/"+file, []byte(document))
				}
				addFile(t, "fleet/prod/"+name, []byte(content))
				addFile(t, "export/"+name, []byte(content))
				for _, argument := range []string{"fleet/prod/" + name, "fleet/...", "export"} {
					expectRun(t, []string{"check", "--all", argument}, 3, `output\s+of\s+etcdctl`)
				}
			})
		}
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
