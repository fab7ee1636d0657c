package format_test

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/analyze/lint"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
)

// sarifSchema compiles the OASIS schema for SARIF 2.1.0, Errata 01, which rejects unknown
// properties.
func sarifSchema(t testing.TB) *jsonschema.Schema {
	t.Helper()
	text, err := os.ReadFile("testdata/schemas/sarif-2.1.0.json")
	if err != nil {
		t.Fatal(err)
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("sarif.json", document); err != nil {
		t.Fatal(err)
	}
	c.AssertFormat()
	compiled, err := c.Compile("sarif.json")
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

func TestSARIF_MatchesOfficialSchemaForEveryCapture(t *testing.T) {
	schema := sarifSchema(t)
	check := func(t *testing.T, report *checkRun, described []*lint.Rule) {
		var out bytes.Buffer
		formats := format.Formats()
		sarif := formats[slices.IndexFunc(formats, func(f format.Format) bool { return f.Name == "sarif" })]
		if err := printAll(sarif.NewPrinter(&out, format.Options{Tool: report.Tool, Rules: described}), report); err != nil {
			t.Fatal(err)
		}
		testoutput.AssertValidJSON(t, schema, out.Bytes())
	}
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) { check(t, checkedReport(t, s), documentedRules) })
	check(t, newReport("1"), rules.All())
}
