package format_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
)

// renderReport returns report in format f, as the command line would print it.
func renderReport(t testing.TB, f format.Format, report *analyze.Report) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := printAll(f.NewPrinter(&out, format.Options{Tool: report.Tool, Rules: documentedRules}), report); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func saveAndReload(t testing.TB, report *analyze.Report) *analyze.Report {
	t.Helper()
	var out bytes.Buffer
	if err := format.EncodeJSON(&out, report); err != nil {
		t.Fatal(err)
	}
	read, err := analyze.ReadReport(&out, rules.All())
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func TestSavedReport_RendersIdentically(t *testing.T) {
	same := func(t *testing.T, report *analyze.Report) {
		read := saveAndReload(t, report)
		for _, f := range format.Formats() {
			if f.Name == "text" || f.Name == "html" {
				continue // these formats include source excerpts, which a saved report lacks
			}
			if want, got := renderReport(t, f, report), renderReport(t, f, read); !bytes.Equal(got, want) {
				t.Errorf("%s:\n%s\nafter it was saved:\n%s", f.Name, want, got)
			}
		}
		text := string(renderReport(t, format.Formats()[0], read))
		for i := range read.Captures {
			for f := range read.Captures[i].Unsuppressed {
				if !strings.Contains(text, format.Sanitize(f.Rule)) {
					t.Errorf("the text does not mention %s", f.Fingerprint)
				}
			}
		}
	}
	forEachCapture(t, func(t *testing.T, s *snapshots.Snapshot) { same(t, checkedReport(t, s)) })
	same(t, comprehensiveReport(t))
	same(t, analyze.NewReport("1"))
}

// A problem omits a step that the remediation plan already has for more nodes. A saved report must
// keep the action of each step for this comparison.
func TestSavedReport_DoesNotRepeatPlannedSteps(t *testing.T) {
	paths, _ := filepath.Glob("../health/testdata/network/*.txtar")
	if len(paths) == 0 {
		t.Fatal("there are no captures")
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, file := range archive.Files {
			names = append(names, file.Name)
		}
		s, err := load.Read("capture", files, names...)
		if err != nil {
			t.Fatal(err)
		}
		result := invariant.Check(t, s, rules.All(), analyze.Options{})
		if err := result.ResolvePositions(); err != nil {
			t.Fatal(err)
		}
		report, text := analyze.NewReport("1", result), format.Formats()[0]
		if want, got := renderReport(t, text, report), renderReport(t, text, saveAndReload(t, report)); !bytes.Equal(got, want) {
			t.Errorf("%s:\n%s\nafter it was saved:\n%s", path, want, got)
		}
	}
}

func TestSavedReport_TextHasPositionsButNoExcerpts(t *testing.T) {
	r := smallResult(t)
	addFindings(r, smallFinding(r, 0, 0))
	if err := r.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	assertGolden(t, "saved.txt", renderReport(t, format.Formats()[0], saveAndReload(t, analyze.NewReport("1.2.3", r))))
}

const validResultJSON = `{"name": "a", "health": {"service": "available", "data": "safe", "conditions": [{"kind": "all-available", "text": "t"}]}, "verdict": {"label": "AVAILABLE", "text": "AVAILABLE"}, "outcomes": [{"rule": "r", "severity": "note", "state": "found"}], "findings": [{"rule": "r", "title": "t", "message": "m", "severity": "note", "fingerprint": "r@x"}]}`

func reportJSON(result string) string {
	return `{"schema_version": 3, "tool": {"name": "restate-lint", "version": "9"}, "captures": [` + result + `], "new": true}`
}

func TestReadReport_RejectsInvalidReports(t *testing.T) {
	if r, err := analyze.ReadReport(strings.NewReader(reportJSON(validResultJSON)), rules.All()); err != nil ||
		r.Summary.Note != 1 || r.Captures[0].Gaps == nil {
		t.Fatalf("%v %v", r, err)
	}
	change := func(old, replacement string) string {
		return reportJSON(strings.Replace(validResultJSON, old, replacement, 1))
	}
	for text, want := range map[string]string{
		"":                                "not a report of restate-lint: unexpected end of JSON input",
		"[]":                              "it is of the type array",
		reportJSON(validResultJSON) + "x": "invalid character 'x'",
		`{}`:                              "it has no schema_version",
		`{"schema_version": "1"}`:         "schema_version is of the type string",
		`{"schema_version": 0}`:           "schema_version 0 is not supported: this restate-lint reads version 3",
		`{"schema_version": 3}`:           "it has no captures",
		`{"schema_version": 3, "tool": {}, "captures": null, "capture": "x"}`:                            "it has no captures",
		`{"schema_version": 3, "captures": []}`:                                                          "it names no tool",
		change("available", "fine"):                                                                      "a condition that no cluster can have",
		change(`"health"`, `"unknown"`):                                                                  "a condition that no cluster can have",
		reportJSON("null"):                                                                               "capture 0 is null",
		reportJSON(validResultJSON + "," + validResultJSON):                                              `two captures are called "a"`,
		change(`"rule": "r"`, `"rule": "R\u001b"`):                                                       `"R\x1b" is not the id of a rule`,
		change(`"state": "found"`, `"state": "lost"`):                                                    `"lost" is not a state of the rule r`,
		change(`"severity": "note"`, `"severity": "fatal"`):                                              `"fatal" is not a severity`,
		change(`"severity": "note", `, ``):                                                               "the rule r has no severity",
		change(`"severity": "note", "fingerprint"`, `"fingerprint"`):                                     `the finding "r@x" has no severity`,
		change(`"r@x"`, `"q@x"`):                                                                         `"q@x" is not the fingerprint of a finding of the rule r`,
		change(`"r@x"`, `"r@x", "location": {"line": -1}`):                                               "below 0",
		change(`"label": "AVAILABLE"`, `"label": "OUTAGE"`):                                              "it has no verdict",
		change(`"name": "a"`, `"name": "a", "documents": [{"bytes": -1}]`):                               "a document of -1 bytes",
		change(`"state": "found"`, `"state": "found", "findings": -1`):                                   "a negative number of findings",
		change(`}], "findings"`, `}, {"rule": "r", "severity": "note", "state": "passed"}], "findings"`): "the rule r is there twice",
		change(`"r@x"}`, `"r@x"}, {"rule": "r", "title": "t", "message": "m", "severity": "note", "fingerprint": "r@x"}`): `the finding "r@x" is there twice`,
		change(`"fingerprint": "r@x"`, `"fingerprint": "r@x", "caused_by": ["r@x"]`):                                      `the finding "r@x" is among its own causes`,
		change(`"message": "m"`, `"message": ""`):                                                                         `the finding "r@x" says nothing`,
		reportJSON(strings.Repeat("[", 100_000)):                                                                          "not a report of restate-lint",
	} {
		_, err := analyze.ReadReport(strings.NewReader(text), rules.All())
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.200s: %v, want %q", text, err, want)
		} else if !errors.Is(err, analyze.ErrNotReport) && !strings.Contains(want, "schema_version 0") {
			t.Errorf("%v is no ErrNotReport", err)
		}
	}
}

func TestReadReport_ExplainsOtherSchemaVersions(t *testing.T) {
	for text, want := range map[string]string{
		`{"schema_version": 1, "snapshots": [{"name": "a", "condition": {}}]}`: "Check the capture again. For a golden file, delete it",
		`{"schema_version": 4, "captures": {}}`:                                "reads version 3. Upgrade restate-lint",
	} {
		if _, err := analyze.ReadReport(strings.NewReader(text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func FuzzSavedReport(f *testing.F) {
	f.Add([]byte(reportJSON(validResultJSON)))
	for _, text := range []string{"::error::<a|b>", "\x1b[2J\n"} {
		report := hostileReport(f, text)
		report.Captures[0].Findings = report.Captures[0].Findings[:1]
		var out bytes.Buffer
		if err := format.EncodeJSON(&out, report); err != nil {
			f.Fatal(err)
		}
		f.Add(out.Bytes())
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		report, err := analyze.ReadReport(bytes.NewReader(text), rules.All())
		if err != nil {
			return
		}
		for _, f := range format.Formats() {
			checkFormat(t, f, report)
		}
	})
}
