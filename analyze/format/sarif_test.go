package format_test

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots"
)

// sarifSchema is the schema that OASIS publishes for SARIF 2.1.0, Errata 01. It accepts no property that it does not know.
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

func TestSARIFOfEveryCaptureFollowsTheOfficialSchema(t *testing.T) {
	schema := sarifSchema(t)
	check := func(t *testing.T, report *analyze.Report, described []*lint.Rule) {
		var out bytes.Buffer
		formats := format.Formats()
		sarif := formats[slices.IndexFunc(formats, func(f format.Format) bool { return f.Name == "sarif" })]
		if err := printAll(sarif.New(&out, format.Options{Tool: report.Tool, Rules: described}), report); err != nil {
			t.Fatal(err)
		}
		validate(t, schema, out.Bytes())
	}
	eachCapture(t, func(t *testing.T, s *snapshots.Snapshot) { check(t, report(t, s), few) })
	check(t, analyze.NewReport("1"), rules.All())
}
