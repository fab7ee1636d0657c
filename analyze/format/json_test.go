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
	"restate-lint/analyze/format"
	"restate-lint/analyze/report"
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
		if strings.Contains(first.String(), ": null") || strings.Contains(first.String(), `": ""`) ||
			!strings.HasSuffix(first.String(), "\n}\n") {
			t.Errorf("a list is null, a string is empty, or the last line does not end:\n%s", first.Bytes())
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
	testresult.SuppressFrom(r, 1)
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
	if !strings.Contains(out.String(), "<a&b> ä 大 ") {
		t.Errorf("escaped without need:\n%s", out.Bytes())
	}
	var read format.Report
	if err := json.Unmarshal(out.Bytes(), &read); err != nil {
		t.Fatal(err)
	}
	if read.Captures[0].Name != r.Name {
		t.Errorf("%q became %q", r.Name, read.Captures[0].Name)
	}
}

func TestJSON_ListsStepsOnceAndNoRuleThatPassed(t *testing.T) {
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) {
		r := diagnosis.Check(s, rules.All(), analyze.Options{})
		c, seen := diagnosis.NewResultJSON(r), make(map[string]bool)
		for i, step := range c.Plan {
			content := fmt.Sprint(step.Stage, step.Do, step.Command, step.Warning, step.Args)
			if step.ID != i+1 || step.Stage == report.Separate && seen[content] {
				t.Errorf("step %d is repeated or has another id: %+v", i+1, step)
			}
			seen[content] = true
		}
		for i, f := range r.Findings {
			for k, want := range f.Steps {
				if got := c.Plan[c.Findings[i].Steps[k]-1]; got.Do != want.Do.String() || got.Command != want.Command.String() {
					t.Errorf("%s refers to %+v, want %+v", f.Fingerprint, got, want.Text())
				}
			}
		}
		for _, o := range r.RuleResults {
			isListed := slices.ContainsFunc(c.Unchecked, func(u report.UncheckedRule) bool { return u.Rule == o.Rule })
			if o.State == analyze.Passed && isListed || o.State == analyze.Undecided && !isListed {
				t.Errorf("%s is %s, and listed as unchecked: %t", o.Rule, o.State, isListed)
			}
		}
	})
}

func TestSchemas_AreValidJSONSchema(t *testing.T) {
	files, err := filepath.Glob("*schema.json")
	if err != nil || len(files) < 8 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil || !bytes.Contains(text, []byte("https://json-schema.org/draft/2020-12/schema")) {
			t.Errorf("%s does not say what it is: %v", file, err)
		}
		testoutput.LoadSchema(t, file)
	}
}
