// Package cases_test runs the program on real captures, and compares its answers with what was true
// of the clusters. The cases are data: see ../testdata/README.md. What must hold for every capture
// is in all_captures_test.go.
package cases_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
)

// A testCase is an entry of a cases.yaml file: one run of the program, and what it must answer.
type testCase struct {
	// Run holds the arguments, separated by spaces. Paths are relative to the file.
	Run string `yaml:"run"`
	// Edit lists changes to a copy of the capture that the last argument names.
	Edit []edit `yaml:"edit"`
	// Exit lists the acceptable exit codes.
	Exit []int `yaml:"exit"`
	// JSON maps gjson paths in the JSON report to their values. nil means that there is no value.
	JSON map[string]any `yaml:"json"`
	// Says and Never are regular expressions that the text must match and must not match. Each space
	// in them also matches a line break with its indentation.
	// For check, Never also applies to the text with --steps, so that no hidden plan can pass.
	Says  []string `yaml:"says"`
	Never []string `yaml:"never"`
	// Omits are regular expressions that the text of check must match with --steps, but not without.
	Omits []string `yaml:"omits"`

	// line is the number of the line on which the case begins.
	line int
	// comment holds the lines of the nearest comment above the case, which says what was true of the
	// cluster.
	comment string
}

// An edit replaces each match of a regular expression in the files whose base name matches a glob.
type edit struct {
	Files   string `yaml:"files"`
	Replace string `yaml:"replace"`
	With    string `yaml:"with"`
}

// An answer is the result of one run. text has standard output and standard error.
type answer struct {
	exit       int
	text, json string
	// withSteps is the text of check with --steps. It is empty if the case does not need it.
	withSteps string
}

func TestCases(t *testing.T) {
	files, err := filepath.Glob(testpath.Captures("*/cases.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("found no cases.yaml, want one for each subject")
	}
	for _, file := range files {
		subject := filepath.Base(filepath.Dir(file))
		t.Run(subject, func(t *testing.T) {
			t.Parallel()
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			dir := folder{t, filepath.Dir(file), make(map[string]string)}
			for _, c := range parseCases(t, content) {
				args := strings.Fields(c.Run)
				for i, arg := range args {
					args[i] = dir.resolve(arg)
				}
				t.Run(c.Run, func(t *testing.T) {
					if c.Edit != nil {
						args[len(args)-1] = editedCopy(t, args[len(args)-1], c.Edit)
					}
					if message := c.failureMessage(subject, c.answerTo(t, args)); message != "" {
						t.Error(message)
					}
				})
			}
		})
	}
}

func parseCases(t *testing.T, content []byte) (cases []testCase) {
	t.Helper()
	if err := yaml.UnmarshalWithOptions(content, &cases, yaml.Strict()); err != nil {
		t.Fatal(err)
	}
	if len(cases) == 0 {
		t.Fatal("the file has no cases, want at least one")
	}
	lines := strings.Split(string(content), "\n")
	located, comment := 0, ""
	for i, line := range lines {
		switch {
		case strings.HasPrefix(line, "#") && i > 0 && strings.HasPrefix(lines[i-1], "#"):
			comment += line + "\n"
		case strings.HasPrefix(line, "#"):
			comment = line + "\n"
		case strings.HasPrefix(line, "- "):
			cases[located].line, cases[located].comment = i+1, comment
			located++
		}
	}
	if located != len(cases) {
		t.Fatalf("%d lines begin with a dash, want one for each of the %d cases", located, len(cases))
	}
	return cases
}

// A folder holds the captures of one subject.
type folder struct {
	t        *testing.T
	path     string
	unpacked map[string]string // directories, by the name of their archive
}

var archivePattern = regexp.MustCompile(`^.*\.(txtar|tar\.zst)`)

// resolve returns the path of the file that arg names, or arg if it names none. It unpacks each
// txtar and .tar.zst archive once.
func (f folder) resolve(arg string) string {
	if archive := archivePattern.FindString(arg); archive != "" {
		if f.unpacked[archive] == "" {
			f.unpacked[archive] = testcapture.Unpack(f.t, filepath.Join(f.path, archive))
		}
		return f.unpacked[archive] + arg[len(archive):]
	}
	first, _, _ := strings.Cut(arg, "/")
	if _, err := os.Stat(filepath.Join(f.path, first)); err == nil {
		return filepath.Join(f.path, arg)
	}
	return arg
}

// editedCopy returns a new directory with the files of capture, which is a directory or a .tar.gz
// archive. Each edit must match something.
func editedCopy(t *testing.T, capture string, edits []edit) string {
	t.Helper()
	dir, files := t.TempDir(), os.DirFS(capture)
	if strings.HasSuffix(capture, ".tar.gz") {
		var err error
		if files, _, err = archives.NewFS(os.DirFS(filepath.Dir(capture))).OpenArchive(filepath.Base(capture)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	for _, e := range edits {
		pattern, matched := regexp.MustCompile(e.Replace), false
		err := filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
			if selected, _ := filepath.Match(e.Files, filepath.Base(file)); err != nil || !selected {
				return err
			}
			content, err := os.ReadFile(file)
			if err != nil || !pattern.Match(content) {
				return err
			}
			matched = true
			return os.WriteFile(file, pattern.ReplaceAll(content, []byte(e.With)), 0o600)
		})
		if err != nil {
			t.Fatal(err)
		}
		if !matched {
			t.Fatalf("the edit %+v changes nothing, want at least one match", e)
		}
	}
	return dir
}

// run runs the program inside the test process.
func run(args ...string) answer {
	var stdout, stderr strings.Builder
	env := commands.Environment{Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }}
	exit := commands.Run(args, env)
	return answer{exit: exit, text: stdout.String() + stderr.String()}
}

// runWithJSON runs the program once, for both the text and the JSON report.
func runWithJSON(t *testing.T, args ...string) answer {
	file := filepath.Join(t.TempDir(), "report.json")
	got := run(append(args, "--format=text", "--format=json="+file)...)
	report, _ := os.ReadFile(file) // without a report, every statement about it fails
	got.json = string(report)
	return got
}

// answerTo runs the program for the text and, as far as c has statements about them, for the JSON
// report and the text with the whole plan.
func (c testCase) answerTo(t *testing.T, args []string) (got answer) {
	if len(c.JSON) == 0 {
		got = run(args...)
	} else {
		got = runWithJSON(t, args...)
	}
	if args[0] == "check" && len(c.Never)+len(c.Omits) > 0 {
		got.withSteps = run(append(args, "--steps")...).text
	}
	return got
}

// failureMessage returns the file and line of c, its comment, each of its statements that does not
// hold for got, and the text of got. It returns "" if all hold. subject is the folder of the case.
func (c testCase) failureMessage(subject string, got answer) string {
	failures := c.failures(got)
	if failures == nil {
		return ""
	}
	return fmt.Sprintf("\n%s/%s/cases.yaml:%d:\n%s%s\n\n%s",
		testpath.CapturesDir, subject, c.line, c.comment, strings.Join(failures, "\n"), got.text)
}

// failures describes each statement of c that does not hold for got.
func (c testCase) failures(got answer) (failures []string) {
	fail := func(format string, args ...any) { failures = append(failures, fmt.Sprintf(format, args...)) }
	if !slices.Contains(c.Exit, got.exit) {
		fail("exit code %d, want one of %v", got.exit, c.Exit)
	}
	for path, value := range c.JSON {
		want, err := json.Marshal(value)
		switch found := gjson.Get(got.json, path); {
		case err != nil:
			fail("the wanted value of %s is not JSON: %v", path, err)
		case !cmp.Equal(found.Value(), gjson.ParseBytes(want).Value()):
			fail("%s is %s, want %s", path, found.Get("@ugly").Raw, want)
		case value == nil && !gjson.Get(got.json, containerOf(path)).Exists():
			fail("%s proves nothing, because the report has no %s", path, containerOf(path))
		}
	}
	for _, pattern := range c.Says {
		if !textMatches(got.text, pattern) {
			fail("the text does not match %q", pattern)
		}
	}
	for _, pattern := range slices.Concat(c.Never, c.Omits) {
		if textMatches(got.text, pattern) {
			fail("the text matches %q", pattern)
		}
	}
	for _, pattern := range c.Never {
		if got.withSteps != "" && !textMatches(got.text, pattern) && textMatches(got.withSteps, pattern) {
			fail("with --steps, the text matches %q", pattern)
		}
	}
	for _, pattern := range c.Omits {
		if !textMatches(got.withSteps, pattern) {
			fail("with --steps, the text does not match %q", pattern)
		}
	}
	return failures
}

// textMatches reports whether text matches the pattern of a case, with or without the names of nodes.
func textMatches(text, pattern string) bool {
	compiled := regexp.MustCompile(strings.ReplaceAll(pattern, " ", `\s+`))
	return compiled.MatchString(text) || compiled.MatchString(namedNode.ReplaceAllString(text, "$1"))
}

// namedNode matches "restate-1 (N2)". A case that forbids "Restart N2" must also forbid that form.
var namedNode = regexp.MustCompile(`\S+\s+\((N\d+)\)`)

// containerOf returns the path of the array that path searches, or else of the object that has its
// last key.
func containerOf(path string) string {
	if array, _, isQuery := strings.Cut(path, ".#("); isQuery {
		return array
	}
	if i := strings.LastIndex(path, "."); i >= 0 {
		return path[:i]
	}
	return "@this"
}

func TestFailureMessage_HasFileLineAndComment(t *testing.T) {
	cases := parseCases(t, []byte(`- {run: without a comment, exit: [1]}

# A remark on the whole file.

# N3 got an invalid value.
# It exited at its next start.
- run: below its comment
  exit:
    - 1

- {run: shares that comment, exit: [1]}
# The value was corrected.
- {run: below another comment, exit: [1]}
- {run: passes, exit: [0]}
`))
	const (
		file    = "\ninternal/testing/testdata/settings/cases.yaml"
		invalid = "# N3 got an invalid value.\n# It exited at its next start.\n"
		failure = "exit code 0, want one of [1]\n\nYES"
	)
	want := map[string]string{
		"without a comment":     file + ":1:\n" + failure,
		"below its comment":     file + ":7:\n" + invalid + failure,
		"shares that comment":   file + ":11:\n" + invalid + failure,
		"below another comment": file + ":13:\n# The value was corrected.\n" + failure,
		"passes":                "",
	}
	got := make(map[string]string)
	for _, c := range cases {
		got[c.Run] = c.failureMessage("settings", answer{text: "YES"})
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("failureMessage() mismatch (-want +got):\n%s", diff)
	}
}

func TestFailures_ReportEachFalseStatement(t *testing.T) {
	got := answer{1, "N4 was\n  removed", `{"findings": [{"rule": "a", "logs": [0, 1]}]}`, "N4 was removed. Trim."}
	for name, test := range map[string]struct {
		statements   string
		wantFailures int
	}{
		"true of the text":         {`exit: [0, 1], says: [was removed], never: [N5]`, 0},
		"true of the JSON":         {`exit: [1], json: {findings.0.logs: [0, 1], 'findings.#(rule=="b")': null}`, 0},
		"true of the hidden plan":  {`exit: [1], omits: [Trim]`, 0},
		"false of the hidden plan": {`exit: [1], never: [Trim], omits: [N4, Start]`, 3},
		"no exit code":             {`says: [N4]`, 1},
		"false of the text":        {`exit: [0], says: [N5], never: [was removed]`, 3},
		"false of the JSON":        {`exit: [1], json: {findings.0.logs: [0], 'findings.#(rule=="a")': null}`, 2},
		"null below a missing key": {`exit: [1], json: {renamed.logs: null, 'renamed.#(rule=="b")': null}`, 2},
	} {
		t.Run(name, func(t *testing.T) {
			c := parseCases(t, []byte("- {"+test.statements+"}"))[0]
			if failures := c.failures(got); len(failures) != test.wantFailures {
				t.Errorf("the failures of {%s} are %q, want %d of them", test.statements, failures, test.wantFailures)
			}
		})
	}
}
