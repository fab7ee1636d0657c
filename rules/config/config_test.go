package config_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-multierror"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze/lint"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/rules"
	"restate-lint/rules/config"
	"restate-lint/snapshots/cluster"
)

// fullConfig is a valid file with rule settings and suppressions in each of their forms.
const fullConfig = `# everything that can be said
version: 1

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

// everyFieldOfFile makes cmp.Diff compare the unexported fields of a config.File too.
var everyFieldOfFile = cmp.AllowUnexported(config.File{})

// parseFullConfig returns fullConfig as a file named "f".
func parseFullConfig(t *testing.T) *config.File {
	t.Helper()
	file, err := config.Parse("f", []byte(fullConfig))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// fullConfig is a YAML file with each kind of setting. Every entry is decoded together with the
// line and the column at which its value begins there.
func TestParse_DecodesValuesWithPositions(t *testing.T) {
	at := func(line, column int) config.Position { return config.Position{Line: line, Column: column} }
	want := &config.File{
		Name:    "f",
		Version: 1,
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
		Suppressions: []config.Located[config.Suppression]{
			{
				Position: at(15, 3),
				Value: config.Suppression{
					Rule:    "nodeset-*",
					Entity:  "log/*/segment/*/node/N4",
					Capture: "prod-*",
					Reason:  "N4 was drained before",
					Owner:   "storage",
					Expires: "2027-01-31",
				},
			},
			{Position: at(23, 3), Value: config.Suppression{Rule: "*", Entity: "**/node/N5", Reason: "known"}},
		},
	}
	if diff := cmp.Diff(want, parseFullConfig(t), everyFieldOfFile); diff != "" {
		t.Errorf("Parse(fullConfig) mismatch (-want +got):\n%s", diff)
	}
}

// RuleSettings returns the severity and the options of the four rules that fullConfig configures.
func TestFile_RuleSettings(t *testing.T) {
	want := map[string]lint.Settings{
		"node-flaky":               {}, // set to "off", which is not a severity
		"deployment-address-local": {Severity: lint.Note},
		"log-not-trimmed":          {Severity: lint.Error, Options: map[string]int64{"max-segments": 100}},
		"replica-not-ready":        {Options: map[string]int64{"max-minutes": 7}},
	}
	if diff := cmp.Diff(want, parseFullConfig(t).RuleSettings()); diff != "" {
		t.Errorf("RuleSettings() mismatch (-want +got):\n%s", diff)
	}
}

func TestFile_IsRuleDisabled(t *testing.T) {
	file := parseFullConfig(t)
	for _, test := range []struct {
		name, rule string
		want       bool
	}{
		{"set to off", "node-flaky", true},
		{"set to error", "log-not-trimmed", false},
		{"not in the file", "trim-gap", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := file.IsRuleDisabled(test.rule); got != test.want {
				t.Errorf("IsRuleDisabled(%q) = %t, want %t", test.rule, got, test.want)
			}
		})
	}
}

// Line endings, a byte order mark and a document end marker must not affect parsing.
func TestParse_IgnoresLineEndingsAndBOM(t *testing.T) {
	want := parseFullConfig(t)
	for name, text := range map[string]string{
		"CRLF":            strings.ReplaceAll(fullConfig, "\n", "\r\n"),
		"byte order mark": "\ufeff" + fullConfig,
		"no last newline": strings.TrimSuffix(fullConfig, "\n"),
		"marked document": fullConfig + "...\n",
	} {
		t.Run(name, func(t *testing.T) {
			got, err := config.Parse("f", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got, everyFieldOfFile); diff != "" {
				t.Errorf("Parse() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestFile_ZeroValueChangesNothing(t *testing.T) {
	var none config.File
	if none.IsRuleDisabled("trim-gap") {
		t.Error("IsRuleDisabled(trim-gap) = true, want false")
	}
	if got := none.RuleSettings(); len(got) != 0 {
		t.Errorf("RuleSettings() = %v, want none", got)
	}
}

func TestParse_FileWithoutEntriesSetsNothing(t *testing.T) {
	for name, text := range map[string][]byte{
		"starter":        config.StarterFile,
		"empty sections": []byte("version: 1\nrules:\nprofiles:\nsuppressions:\n"),
	} {
		t.Run(name, func(t *testing.T) {
			file, err := config.Parse("f", text)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(&config.File{Name: "f", Version: 1}, file, everyFieldOfFile); diff != "" {
				t.Errorf("Parse() mismatch (-want +got):\n%s", diff)
			}
		})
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
		if body && isComment && indent != "" {
			lines[i] = indent + rest
		}
	}
	return []byte(strings.Join(lines, "\n"))
}

// The starter file has its examples in comments. With the comment signs removed, it must parse and
// yield them all: three rules and an expiring suppression.
func TestStarterFile_CommentedExamplesAreValid(t *testing.T) {
	file, err := config.Parse("f", uncommentedStarter())
	if err != nil {
		t.Fatal(err)
	}
	if got := len(file.Rules); got != 3 {
		t.Errorf("the examples configure %d rules, want 3", got)
	}
	if got := len(file.Suppressions); got != 1 {
		t.Fatalf("the examples have %d suppressions, want 1", got)
	}
	if file.Suppressions[0].Value.Expires == "" {
		t.Error("the example of a suppression never expires, want a date")
	}
}

// An invalidCase is an archive in testdata/wrong. Its first file is an invalid configuration, and
// its second has the expected error messages.
type invalidCase struct {
	name, path string
	*txtar.Archive
}

// readInvalidCases returns all archives in testdata/wrong.
func readInvalidCases(t testing.TB) (cases []invalidCase) {
	t.Helper()
	paths, err := filepath.Glob("testdata/wrong/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		t.Fatal("testdata/wrong has no archive, want some")
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		cases = append(cases, invalidCase{strings.TrimSuffix(filepath.Base(path), ".txtar"), path, archive})
	}
	return cases
}

// Each archive in testdata/wrong holds an invalid configuration file and the expected error
// messages.
func TestParse_ReportsProblemsWithPositions(t *testing.T) {
	for _, c := range readInvalidCases(t) {
		t.Run(c.name, func(t *testing.T) {
			_, err := config.Parse("my.yaml", c.Files[0].Data)
			if err == nil {
				t.Fatal("Parse() succeeded, want an error")
			}
			got := err.Error() + "\n"
			if shouldUpdate() {
				c.Files = append(c.Files[:1], txtar.File{Name: "problems", Data: []byte(got)})
				if err := os.WriteFile(c.path, txtar.Format(c.Archive), 0o600); err != nil {
					t.Fatal(err)
				}
				return
			}
			if diff := cmp.Diff(string(c.Files[1].Data), got); diff != "" {
				t.Errorf("Parse() error mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestParse_KeepsNumbersVerbatimInStrings(t *testing.T) {
	const entry = "suppressions:\n- {rule: '*', entity: NUMBER, reason: NUMBER, owner: 'NUMBER'}\n"
	for _, number := range []string{"1_0", "1.10", "0012", "0x1F", "+5", "1e3"} {
		t.Run(number, func(t *testing.T) {
			file := mustParse(t, strings.ReplaceAll(entry, "NUMBER", number))
			want := config.Suppression{Rule: "*", Entity: number, Reason: number, Owner: number}
			if diff := cmp.Diff(want, file.Suppressions[0].Value); diff != "" {
				t.Errorf("Parse() suppression mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// The file has an unknown rule on line 2 and a removed key on line 3. A caller can extract
// both the list of mistakes and the first mistake, with its position, from the error.
func TestParse_ErrorWrapsProblems(t *testing.T) {
	_, err := config.Parse("my.yaml", []byte("version: 1\nrules: {x: off}\nprofile: none\n"))
	all, ok := errors.AsType[*multierror.Error](err)
	if !ok {
		t.Fatalf("Parse() = %#v, want a *multierror.Error", err)
	}
	if len(all.Errors) != 2 {
		t.Fatalf("Parse() = %q, want 2 errors: an unknown rule and a removed key", all.Errors)
	}
	first, ok := errors.AsType[*config.Mistake](err)
	if !ok {
		t.Fatalf("Parse() = %#v, want it to wrap a *config.Mistake", err)
	}
	if first.File != "my.yaml" {
		t.Errorf("the first mistake is in %q, want my.yaml", first.File)
	}
	if first.Line != 2 {
		t.Errorf("the first mistake is on line %d, want 2", first.Line)
	}
}

func TestParse_CountsProblemsBeyondTheLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const mistakes, limit = 16000, 20
	_, err := config.Parse("f", []byte("version: 1\nsuppressions:\n"+strings.Repeat("- x\n", mistakes)))
	if err == nil {
		t.Fatal("Parse() succeeded, want an error")
	}
	lines := strings.Split(err.Error(), "\n")
	if len(lines) != limit+1 {
		t.Fatalf("the error has %d lines, want %d mistakes and a count", len(lines), limit)
	}
	if got, want := lines[limit], fmt.Sprintf("f: and %d more", mistakes-limit); got != want {
		t.Errorf("the last line of the error is %q, want %q", got, want)
	}
}

func TestParse_RejectsMalformedFiles(t *testing.T) {
	for _, test := range []struct{ name, text, want string }{
		{"invalid UTF-8", "version: 1 # \xff", "is not valid UTF-8"},
		{"too large", strings.Repeat("#\n", 600<<10), "is larger than"},
		{"null", "null\n", "null was used"},
		{"empty", "", "is empty"},
		{"deep nesting", strings.Repeat("[", 50<<10), "100 levels"},
		{"merge conflict", "version: 1\n<<<<<<< HEAD\nrebuilt: [ci]\n=======\n>>>>>>> theirs\n", "merge conflict marker"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if _, err := config.Parse("f", []byte(test.text)); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Parse() = %v, want an error with %q", err, test.want)
			}
		})
	}
}

func TestParse_ErrorHasNoTerminalEscapes(t *testing.T) {
	const clearScreen = "\x1b[2J"
	_, err := config.Parse("f"+clearScreen, []byte("version: "+clearScreen+"1\n"))
	if err == nil {
		t.Fatal("Parse() succeeded, want an error")
	}
	if strings.ContainsRune(err.Error(), '\x1b') {
		t.Errorf("Parse() = %q, want an error without the escape character", err)
	}
}

// The YAML library panics if a tagged scalar stands in place of a list.
func TestParse_RejectsTagBeforeLibraryPanics(t *testing.T) {
	_, err := config.Parse("f", []byte("version: 1\nprofiles: !!str x\n"))
	if want := "f:2:11: YAML tags"; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("Parse() = %v, want the error %q", err, want)
	}
}

// Each entry is valid on its own, so only decoding the whole document reveals the duplicate.
func TestParse_RejectsKeyRepeatedByMerge(t *testing.T) {
	_, err := config.Parse("f", []byte("version: 1\n<<: {version: 1}\n"))
	if want := `: duplicate key "version"`; err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("Parse() = %v, want an error with the suffix %q", err, want)
	}
}

// Parse returns either an error that is safe to print, or a file that is valid and usable.
func FuzzParse(f *testing.F) {
	f.Add([]byte(fullConfig))
	f.Add(config.StarterFile)
	f.Add(uncommentedStarter())
	for _, c := range readInvalidCases(f) {
		f.Add(c.Files[0].Data)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := config.Parse("f", text)
		if err != nil {
			if err.Error() == "" {
				t.Error("Parse() returns an empty error, want a message")
			}
			if strings.ContainsAny(err.Error(), "\x1b\x07\x00\u202e") {
				t.Errorf("Parse() = %q, want an error without control characters", err)
			}
			return
		}
		for _, s := range file.Suppressions {
			if s.Value.Reason == "" {
				t.Errorf("Parse() accepts the suppression %+v, want a reason in it", s)
			}
			if s.Line == 0 {
				t.Errorf("Parse() returns the suppression %+v, want its line too", s)
			}
		}
		finding := lint.Finding{Rule: "nodeset-removed-node", Subject: lint.Subject{Node: new(cluster.NodeID(4))}}
		config.NewSuppressor(file, "2027-01-01").Apply("snapshot", &finding) // must not panic
		for id, rule := range file.Rules {
			for name, value := range rule.Value.Options {
				if option := rules.Find(id).Option(name); value < option.Min || value > option.Max {
					t.Errorf("Parse() accepts %s = %d for %s, want %d to %d", name, value, id, option.Min, option.Max)
				}
			}
		}
	})
}

func TestParse_RejectsValuesThatWouldWidenASuppression(t *testing.T) {
	for entry, want := range map[string]string{
		"capture: !prod":      "YAML tags",
		"capture: !prod\n":    "YAML tags",
		"capture: ! prod\n":   "YAML tags",
		"entity: !!null N4\n": "YAML tags",
		`capture: ""`:         `f:5:5: "capture" is empty`,
		`"capture": ' '`:      `"capture" is empty`,
		`&a capture: ""`:      `"capture" is empty`,
		"? capture\n":         `"capture" is empty`,
		"capture: ~":          `"capture" is empty`,
		"entity:":             `"entity" is empty`,
		"entity: #N4\n":       `"entity" is empty`,
		"expires: null":       `"expires" is empty`,
	} {
		t.Run(entry, func(t *testing.T) {
			_, err := config.Parse("f", []byte("version: 1\nsuppressions:\n  - rule: trim-gap\n    reason: known!\n    "+entry))
			if err == nil {
				t.Fatal("Parse() succeeded, want an error")
			}
			if !strings.Contains(err.Error(), want) {
				t.Errorf("Parse() error = %v, want %q in it", err, want)
			}
		})
	}
}
