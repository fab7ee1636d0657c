package format_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testresult"
	"restate-lint/rules"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

func checkedReport(t *testing.T, s *evidence.Capture) *checkRun {
	t.Helper()
	r := invariant.Check(t, s, rules.All(), analyze.Options{})
	if err := r.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	if err := r.HashSources(); err != nil {
		t.Fatal(err)
	}
	return newReport("1.2.3", r)
}

func TestJSON_MatchesSchemaForEveryCapture(t *testing.T) {
	schema := testoutput.LoadSchema(t, "schema.json")
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) {
		var first, second bytes.Buffer
		if err := writeJSON(&first, checkedReport(t, s)); err != nil {
			t.Fatal(err)
		}
		testoutput.AssertValidJSON(t, schema, first.Bytes())
		if err := writeJSON(&second, checkedReport(t, s)); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(first.Bytes(), second.Bytes()) {
			t.Error("the same capture gives another report the second time")
		}
		if strings.Contains(first.String(), ": null") {
			t.Errorf("want no null in the report:\n%s", &first)
		}
		if strings.Contains(first.String(), `": ""`) {
			t.Errorf("want no empty string in the report:\n%s", &first)
		}
		if want := "\n}\n"; !strings.HasSuffix(first.String(), want) {
			t.Errorf("want %q at the end of the report:\n%s", want, &first)
		}
	})
}

func TestJSON_EmptyReportMatchesSchema(t *testing.T) {
	schema := testoutput.LoadSchema(t, "schema.json")
	for _, r := range []*checkRun{newReport("1"), newReport("1", testresult.Small(t))} {
		var out bytes.Buffer
		if err := writeJSON(&out, r); err != nil {
			t.Fatal(err)
		}
		testoutput.AssertValidJSON(t, schema, out.Bytes())
	}
}

func TestJSON_EveryRuleOutcome(t *testing.T) {
	r := testresult.Small(t)
	testresult.AddFindings(r, testresult.Finding(r, 0, 0), testresult.Finding(r, 1, 0))
	testresult.SuppressFromLog(r, 1)
	r.RuleResults = append(r.RuleResults, testresult.SampleRuleResults()...)
	for i := range r.RuleResults {
		if r.RuleResults[i].Missing == nil {
			r.RuleResults[i].Missing = []documents.Kind{}
		}
	}
	if err := r.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := writeJSON(&out, newReport("1.2.3", r)); err != nil {
		t.Fatal(err)
	}
	testoutput.AssertValidJSON(t, testoutput.LoadSchema(t, "schema.json"), out.Bytes())
	r.RuleResults = r.RuleResults[:1]
	out.Reset()
	if err := writeJSON(&out, newReport("1.2.3", r)); err != nil {
		t.Fatal(err)
	}
	testoutput.AssertGolden(t, "report.json", out.Bytes())
}

func TestJSON_ComprehensiveReportMatchesSchema(t *testing.T) {
	report := comprehensiveReport(t)
	var out bytes.Buffer
	if err := writeJSON(&out, report); err != nil {
		t.Fatal(err)
	}
	testoutput.AssertValidJSON(t, testoutput.LoadSchema(t, "schema.json"), out.Bytes())
}

// The escapes that protect terminals must not change the decoded values.
func TestJSON_EscapingPreservesValues(t *testing.T) {
	r := testresult.Small(t)
	r.Name = "<a&b> ä 大 \x1b[2J \u202e \u009b \U000e0041 \u2028 \x7f \n"
	var out bytes.Buffer
	if err := writeJSON(&out, newReport("1", r)); err != nil {
		t.Fatal(err)
	}
	testoutput.AssertTerminalSafe(t, out.Bytes())
	if want := "<a&b> ä 大 "; !strings.Contains(out.String(), want) {
		t.Errorf("want %q unescaped in the report:\n%s", want, &out)
	}
	var read format.Report
	if err := json.Unmarshal(out.Bytes(), &read); err != nil {
		t.Fatal(err)
	}
	if read.Captures[0].Name != r.Name {
		t.Errorf("the decoded name is %q, want %q", read.Captures[0].Name, r.Name)
	}
}

func TestJSON_ListsStepsOnceAndNoRuleThatPassed(t *testing.T) {
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) {
		r := diagnosis.Check(s, rules.All(), analyze.Options{})
		c, seen := diagnosis.NewResultJSON(r), make(map[string]bool)
		for i, step := range c.Plan {
			content := fmt.Sprint(step.Stage, step.Do, step.Command, step.Warning, step.Args)
			if step.ID != i+1 {
				t.Errorf("Plan[%d].ID = %d, want %d", i, step.ID, i+1)
			}
			if step.Stage == report.Separate && seen[content] {
				t.Errorf("step %d repeats an earlier step: %+v", i+1, step)
			}
			seen[content] = true
		}
		for i, f := range r.Findings {
			for k, want := range f.Steps {
				got := c.Plan[c.Findings[i].Steps[k]-1]
				if got.Do != want.FullInstruction() {
					t.Errorf("%s refers to the instruction %q, want %q", f.Fingerprint, got.Do, want.FullInstruction())
				}
				if got.Command != want.Command.String() {
					t.Errorf("%s refers to the command %q, want %q", f.Fingerprint, got.Command, want.Command)
				}
			}
		}
		for _, o := range r.RuleResults {
			isListed := slices.ContainsFunc(c.Unchecked, func(u report.UncheckedRule) bool { return u.Rule == o.Rule })
			if o.State == analyze.Passed && isListed {
				t.Errorf("%s passed, but is listed as unchecked", o.Rule)
			}
			if o.State == analyze.Undecided && !isListed {
				t.Errorf("%s is undecided, but is not listed as unchecked", o.Rule)
			}
		}
	})
}

func TestSchemas_AreValidJSONSchema(t *testing.T) {
	files, err := filepath.Glob("*schema.json")
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < 8 {
		t.Fatalf("found the schemas %q, want at least 8", files)
	}
	for _, file := range files {
		t.Run(file, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if want := "https://json-schema.org/draft/2020-12/schema"; !bytes.Contains(text, []byte(want)) {
				t.Errorf("the schema does not declare the dialect %s", want)
			}
			testoutput.LoadSchema(t, file)
		})
	}
}
