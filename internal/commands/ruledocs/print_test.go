package ruledocs_test

import (
	"bytes"
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/commands/ruledocs"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestMain(m *testing.M) { testoutput.Main(m) }

// sampleRules are not registered rules, so changes to real rules do not affect the golden files.
var sampleRules = []*lint.Rule{
	{
		ID:       "first-rule",
		Severity: lint.Error,
		Category: lint.Logs,
		Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
		Summary:  "something about a log is wrong",
		Options: []lint.Option{{
			Name:    "max-logs",
			Default: 50,
			Min:     1,
			Max:     1_000_000,
			Doc:     "There may be so many logs before anything is reported.",
		}},
		LoadDoc: func() lint.Doc {
			return lint.Doc{
				Checks:       "Everything that there is to check about a log is checked by this rule, one **error** for each, so that this text is longer than a line.",
				Why:          "Because it matters.\n\nAnd because of `that`.",
				WhenHarmless: "Never.",
				Fix:          "Run `restatectl logs describe`.",
				Evidence:     []string{"restatedev/restate #1: a long story that needs more than one line to be told to somebody who reads it at three in the morning", "Restate 1.7.12"},
			}
		},
	},
	{
		ID:       "a-much-longer-rule-id",
		Severity: lint.Note,
		Category: lint.Metadata,
		Summary:  "something else is wrong",
		Since:    cluster.Release{Major: 1, Minor: 5},
	},
	{ID: "third", Severity: lint.Warning, Category: lint.Capture, Summary: "and this"},
}

func TestPrintable_ListAndExplanationGoldens(t *testing.T) {
	for _, test := range []struct {
		golden, format string
		answer         page.Answer
	}{
		{"rules.txt", "text", ruledocs.PrintableList(sampleRules)},
		{"rules.json", "json", ruledocs.PrintableList(sampleRules)},
		{"explain.txt", "text", ruledocs.Printable(sampleRules[0])}, {"explain.md", "markdown", ruledocs.Printable(sampleRules[0])},
	} {
		formats := format.AnswerFormats()
		var out bytes.Buffer
		if err := formats[slices.IndexFunc(formats, func(f format.Format) bool {
			return f.Name == test.format
		})].WriteAnswer(&out, format.Options{}, test.answer); err != nil {
			t.Fatal(err)
		}
		testoutput.AssertGolden(t, test.golden, out.Bytes())
	}
}
