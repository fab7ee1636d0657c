package lint_test

import (
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/documents"
)

// A rule can check the logs that were captured, but its output must record that others may exist.
func TestRequireDocuments_AllowsIncompleteLogsButMarksThemMissing(t *testing.T) {
	capture := testcapture.ReadArchive(t, "partial", txtar.Parse([]byte(`-- bifrost_config.json --
{"version":1,"logs":[]}
`)))
	capture.Logs.Document.Complete = false
	canRun := false
	rule := &lint.Rule{Run: func(pass *lint.Pass) { canRun = pass.RequireDocuments(documents.BifrostConfig) }}
	output := rule.Check(capture.Snapshot, nil, lint.Request{})
	if !canRun {
		t.Error("RequireDocuments(incomplete log metadata) = false, want true")
	}
	if want := []documents.Kind{documents.BifrostConfig}; !slices.Equal(output.MissingDocuments, want) {
		t.Errorf("MissingDocuments = %v, want %v", output.MissingDocuments, want)
	}
}
