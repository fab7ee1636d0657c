package config_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/go-multierror"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/rules"
	"restate-lint/rules/config"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

const fullConfig = `# everything that can be said
version: 1
profile: nightly
rules:
  node-flaky: off
  deployment-address-local: note
  log-not-trimmed:
    severity: error
    options: {max-segments: 100}
  replica-not-ready:
    options:
      # a comment
      max-minutes: 7
profiles:
- name: nightly
  summary: what the job looks at
  rules: ["*"]
  skip: [replica-not-ready, snapshot-*]
  documents: [nodes_config, pp_epoch_N]
  fail_on: never
  show: warning
  require_complete: true
- name: plain
  summary: everything
suppressions:
- rule: nodeset-*
  entity: log/*/segment/*/node/N4
  capture: prod-*
  reason: >
    N4 was drained
    before
  owner: storage
  expires: 2027-01-31
- {rule: "*", entity: "**/node/N5", reason: known}
`

func TestParse(t *testing.T) {
	file, err := config.Parse("f", []byte(fullConfig))
	if err != nil {
		t.Fatal(err)
	}
	at := func(line, column int) config.Position { return config.Position{Line: line, Column: column} }
	want := &config.File{
		Name:    "f",
		Version: 1,
		Profile: config.Located[string]{Value: "nightly", Position: at(3, 10)},
		Rules: map[string]config.Located[config.RuleConfig]{
			"node-flaky":               {Position: at(5, 15), Value: config.RuleConfig{Severity: "off"}},
			"deployment-address-local": {Position: at(6, 29), Value: config.RuleConfig{Severity: "note"}},
			"log-not-trimmed": {
				Position: at(8, 5),
				Value:    config.RuleConfig{Severity: "error", Options: map[string]int64{"max-segments": 100}},
			},
			"replica-not-ready": {
				Position: at(11, 5),
				Value:    config.RuleConfig{Options: map[string]int64{"max-minutes": 7}},
			},
		},
		Profiles: []config.Located[analyze.Profile]{
			{Position: at(15, 3), Value: analyze.Profile{Name: "nightly", Summary: "what the job looks at",
				Rules: []string{"*"}, Skip: []string{"replica-not-ready", "snapshot-*"},
				Documents: []documents.Kind{documents.NodesConfig, documents.EpochMetadata}, FailOn: "never",
				Show: "warning", RequireComplete: true}},
			{Position: at(23, 3), Value: analyze.Profile{Name: "plain", Summary: "everything", FailOn: "error", Show: "note"}},
		},
		Suppressions: []config.Located[config.Suppression]{
			{
				Position: at(26, 3),
				Value: config.Suppression{
					Rule:    "nodeset-*",
					Entity:  "log/*/segment/*/node/N4",
					Capture: "prod-*",
					Reason:  "N4 was drained before",
					Owner:   "storage",
					Expires: "2027-01-31",
				},
			},
			{Position: at(34, 3), Value: config.Suppression{Rule: "*", Entity: "**/node/N5", Reason: "known"}},
		},
	}
	if !reflect.DeepEqual(file, want) {
		t.Errorf("got  %+v\nwant %+v", file, want)
	}
	if file.FindProfile("nightly") != &file.Profiles[0].Value || file.FindProfile("post-mortem") != analyze.FindProfile("post-mortem") ||
		file.FindProfile("none") != nil {
		t.Error("a profile is not found, or one that is not there")
	}
	settings := file.RuleSettings()
	if s := settings["replica-not-ready"]; s.Severity != 0 || s.Options["max-minutes"] != 7 {
		t.Errorf("got %+v", s)
	}
	if s := settings["log-not-trimmed"]; s.Severity != lint.Error {
		t.Errorf("got %+v", s)
	}
	if !file.IsRuleDisabled("node-flaky") || file.IsRuleDisabled("log-not-trimmed") || file.IsRuleDisabled("trim-gap") {
		t.Error("the wrong rules are off")
	}
}

// Line endings, a byte order mark and a document end marker must not affect parsing.
func TestParse_IgnoresLineEndingsAndBOM(t *testing.T) {
	want, err := config.Parse("f", []byte(fullConfig))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"CRLF":            strings.ReplaceAll(fullConfig, "\n", "\r\n"),
		"byte order mark": "\ufeff" + fullConfig,
		"no last newline": strings.TrimSuffix(fullConfig, "\n"),
		"marked document": fullConfig + "...\n",
	} {
		got, err := config.Parse("f", []byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestFile_ZeroValueChangesNothing(t *testing.T) {
	var none config.File
	if none.IsRuleDisabled("trim-gap") || len(none.RuleSettings()) != 0 || none.FindProfile("post-mortem") == nil {
		t.Error("the zero File changes defaults")
	}
	for name, text := range map[string][]byte{
		"starter":        config.StarterFile,
		"empty sections": []byte("version: 1\nrules:\nprofiles:\nsuppressions:\n"),
	} {
		file, err := config.Parse("f", text)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if !reflect.DeepEqual(file, &config.File{Name: "f", Version: 1}) {
			t.Errorf("%s: it says %+v, want %+v", name, file, &config.File{Name: "f", Version: 1})
		}
	}
}

// uncommentedStarter returns StarterFile with all its example settings enabled.
func uncommentedStarter() []byte {
	lines := strings.Split(string(config.StarterFile), "\n")
	body := false
	for i, line := range lines {
		body = body || line == "version: 1"
		indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
		rest, isComment := strings.CutPrefix(strings.TrimLeft(line, " "), "# ")
		if body && isComment && (indent != "" || strings.HasPrefix(rest, "profile: ")) {
			lines[i] = indent + rest
		}
	}
	return []byte(strings.Join(lines, "\n"))
}

func TestStarterFile_CommentedExamplesAreValid(t *testing.T) {
	file, err := config.Parse("f", uncommentedStarter())
	if err != nil {
		t.Fatal(err)
	}
	if file.Profile.Value == "" || len(file.Rules) != 3 || len(file.Profiles) != 1 || len(file.Suppressions) != 1 ||
		file.Suppressions[0].Value.Expires == "" {
		t.Errorf("got %+v", file)
	}
}

// Each archive in testdata/wrong holds an invalid configuration file and the expected error
// messages.
func TestParse_ReportsProblemsWithPositions(t *testing.T) {
	paths, err := filepath.Glob("testdata/wrong/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatal(err, "no cases")
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			_, err = config.Parse("my.yaml", archive.Files[0].Data)
			if err == nil {
				t.Fatal("Parse accepted an invalid file")
			}
			if shouldUpdate() {
				archive.Files = append(archive.Files[:1], txtar.File{Name: "problems", Data: []byte(err.Error() + "\n")})
				if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
					t.Fatal(err)
				}
				return
			}
			if got, want := err.Error()+"\n", string(archive.Files[1].Data); got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

func TestParse_KeepsNumbersVerbatimInStrings(t *testing.T) {
	for _, text := range []string{"1_0", "1.10", "0012", "0x1F", "+5", "1e3"} {
		file, err := config.Parse("f", []byte("version: 1\nsuppressions:\n- {rule: '*', entity: "+text+", reason: "+
			text+", owner: '"+text+"'}\n"))
		if err != nil {
			t.Fatal(text, err)
		}
		if s := file.Suppressions[0].Value; s.Entity != text || s.Reason != text || s.Owner != text {
			t.Errorf("%s: got %+v", text, s)
		}
	}
}

func TestParse_ErrorWrapsProblems(t *testing.T) {
	_, err := config.Parse("my.yaml", []byte("version: 1\nrules: {x: off}\nprofile: none\n"))
	all, ok := errors.AsType[*multierror.Error](err)
	if !ok || len(all.Errors) != 2 {
		t.Fatalf("got %#v", err)
	}
	var first *config.Mistake
	if !errors.As(err, &first) || first.File != "my.yaml" || first.Line != 2 {
		t.Errorf("got %+v", first)
	}
}

func TestParse_CountsProblemsBeyondTheLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	_, err := config.Parse("f", []byte("version: 1\nsuppressions:\n"+strings.Repeat("- x\n", 16000)))
	if err == nil || strings.Count(err.Error(), "\n") != 20 || !strings.HasSuffix(err.Error(), "\nf: and 15980 more") {
		t.Errorf("got %v", err)
	}
}

func TestParse_RejectsMalformedFiles(t *testing.T) {
	for want, text := range map[string][]byte{
		"is not valid UTF-8":    []byte("version: 1 # \xff"),
		"is larger than":        bytes.Repeat([]byte("#\n"), 200<<10),
		"null was used":         []byte("null\n"),
		"is empty":              {},
		"nested too deeply":     bytes.Repeat([]byte("["), 50<<10),
		"merge conflict marker": []byte("version: 1\n<<<<<<< HEAD\nprofile: ci\n=======\n>>>>>>> theirs\n"),
	} {
		if _, err := config.Parse("f", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	_, err := config.Parse("f\x1b[2J", []byte("version: \x1b[2J1\n"))
	if err == nil || strings.ContainsRune(err.Error(), '\x1b') {
		t.Errorf("got %q", err)
	}
}

// The YAML library panics if a tagged scalar stands in place of a list.
func TestParse_ReportsLibraryPanicAsInvalidYAML(t *testing.T) {
	if _, err := config.Parse("f", []byte("version: 1\nprofiles: !!str x\n")); err == nil || err.Error() != "f: is not valid YAML" {
		t.Errorf("got %v", err)
	}
}

// Each entry is valid on its own, so only decoding the whole document reveals the duplicate.
func TestParse_RejectsKeyRepeatedByMerge(t *testing.T) {
	_, err := config.Parse("f", []byte("version: 1\n<<: {version: 1}\n"))
	if err == nil || !strings.HasSuffix(err.Error(), `: duplicate key "version"`) {
		t.Errorf("got %v", err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(fullConfig))
	f.Add(config.StarterFile)
	f.Add(uncommentedStarter())
	paths, _ := filepath.Glob("testdata/wrong/*.txtar")
	for _, path := range paths {
		if archive, err := txtar.ParseFile(path); err == nil {
			f.Add(archive.Files[0].Data)
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := config.Parse("f", text)
		if err != nil {
			message := err.Error()
			if message == "" || strings.Trim(message, "\x1b\x07\x00\u202e") != message {
				t.Errorf("got %q", message)
			}
			return
		}
		for _, s := range file.Suppressions {
			if s.Value.Reason == "" || s.Line == 0 {
				t.Errorf("a suppression without reason or line: %+v", s)
			}
		}
		finding := lint.Finding{Rule: "nodeset-removed-node", Subject: lint.Subject{Node: new(cluster.NodeID(4))}}
		config.NewSuppressor(file, "2027-01-01").Apply("snapshot", &finding)
		for id, rule := range file.Rules {
			for name, value := range rule.Value.Options {
				if option := rules.Find(id).Option(name); value < option.Min || value > option.Max {
					t.Errorf("%s: %s is %d", id, name, value)
				}
			}
		}
	})
}
