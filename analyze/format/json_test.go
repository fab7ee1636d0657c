package format_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/format"
	"restate-lint/analyze/report"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// compileStrictSchema compiles a JSON schema so that it rejects undeclared properties. The
// published schemas allow them, but restate-lint must not write any.
func compileStrictSchema(t *testing.T, schema []byte) *jsonschema.Schema {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	if err != nil {
		t.Fatal(err)
	}
	forbidAdditionalProperties(document)
	c := jsonschema.NewCompiler()
	c.UseLoader(strictSchemaLoader{})
	name := "under-test.json"
	if named, ok := document.(map[string]any); ok && named["$id"] != nil {
		name = fmt.Sprint(named["$id"])
	}
	if err := c.AddResource(name, document); err != nil {
		t.Fatal(err)
	}
	compiled, err := c.Compile(name)
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

// strictSchemaLoader loads referenced schemas from the package directory, checks their $id, and
// forbids undeclared properties.
type strictSchemaLoader struct{}

func (strictSchemaLoader) Load(url string) (any, error) {
	text, err := os.ReadFile(path.Base(url))
	if err != nil {
		return nil, err
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if named, ok := document.(map[string]any); err == nil && (!ok || named["$id"] != url) {
		err = fmt.Errorf("%s is called %v", url, named["$id"])
	}
	forbidAdditionalProperties(document)
	return document, err
}

// loadSchema compiles one of the published schema files in the package directory.
func loadSchema(t *testing.T, file string) *jsonschema.Schema {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return compileStrictSchema(t, text)
}

func forbidAdditionalProperties(schema any) {
	switch schema := schema.(type) {
	case map[string]any:
		if schema["type"] == "object" {
			schema["additionalProperties"] = false
		}
		for _, inner := range schema {
			forbidAdditionalProperties(inner)
		}
	case []any:
		for _, inner := range schema {
			forbidAdditionalProperties(inner)
		}
	}
}

func assertValidJSON(t *testing.T, schema *jsonschema.Schema, text []byte) {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if err := schema.Validate(document); err != nil {
		t.Errorf("%v\n%s", err, text)
	}
}

// forEachCapture runs do in a subtest for every capture in the test data.
func forEachCapture(t *testing.T, do func(*testing.T, *evidence.Capture)) {
	t.Helper()
	found, err := load.Find(filepath.FromSlash(capturesDir + "..."))
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range found {
		t.Run(capture.Name, func(t *testing.T) {
			s, err := load.Read(capture)
			if err != nil {
				t.Fatal(err)
			}
			do(t, s)
		})
	}
}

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
	schema := loadSchema(t, "schema.json")
	forEachCapture(t, func(t *testing.T, s *evidence.Capture) {
		var first, second bytes.Buffer
		if err := writeJSON(&first, checkedReport(t, s)); err != nil {
			t.Fatal(err)
		}
		assertValidJSON(t, schema, first.Bytes())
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
	schema := loadSchema(t, "schema.json")
	for _, r := range []*checkRun{newReport("1"), newReport("1", smallResult(t))} {
		var out bytes.Buffer
		if err := writeJSON(&out, r); err != nil {
			t.Fatal(err)
		}
		assertValidJSON(t, schema, out.Bytes())
	}
}

func TestJSON_EveryRuleOutcome(t *testing.T) {
	r := smallResult(t)
	addFindings(r, smallFinding(r, 0, 0), smallFinding(r, 1, 0))
	suppressFrom(r, 1)
	r.RuleResults = append(r.RuleResults, sampleOutcomes()...)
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
	assertValidJSON(t, loadSchema(t, "schema.json"), out.Bytes())
	r.RuleResults = r.RuleResults[:1]
	out.Reset()
	if err := writeJSON(&out, newReport("1.2.3", r)); err != nil {
		t.Fatal(err)
	}
	assertGolden(t, "report.json", out.Bytes())
}

func TestJSON_ComprehensiveReportMatchesSchema(t *testing.T) {
	report := comprehensiveReport(t)
	var out bytes.Buffer
	if err := writeJSON(&out, report); err != nil {
		t.Fatal(err)
	}
	assertValidJSON(t, loadSchema(t, "schema.json"), out.Bytes())
}

// The escapes that protect terminals must not change the decoded values.
func TestJSON_EscapingPreservesValues(t *testing.T) {
	r := smallResult(t)
	r.Name = "<a&b> ä 大 \x1b[2J \u202e \u009b \U000e0041 \u2028 \x7f \n"
	var out bytes.Buffer
	if err := writeJSON(&out, newReport("1", r)); err != nil {
		t.Fatal(err)
	}
	assertTerminalSafe(t, out.Bytes())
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
	forEachCapture(t, func(t *testing.T, s *evidence.Capture) {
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
		loadSchema(t, file)
	}
}
