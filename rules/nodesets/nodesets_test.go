package nodesets_test

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules/nodesets"
)

// The diagnosis adds causes and a plan. It must not change which references are found.
func TestRules_FindTheSameReferencesWithoutDiagnosis(t *testing.T) {
	selected := []*lint.Rule{nodesets.RemovedNode, nodesets.UnknownNode}
	references := func(r *analyze.Result) []string {
		return lists.Map(r.Findings, func(f lint.Finding) string { return fmt.Sprint(f.Fingerprint, f.Affected.Lines()) })
	}
	found := 0
	for _, capture := range testcapture.ReadAll(t) {
		got := references(analyze.Check(capture.Snapshot, selected, analyze.Options{}))
		want := references(&diagnosis.Check(capture, selected, analyze.Options{}).Result)
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", capture.Name, got, want)
		}
		found += len(got)
	}
	if found == 0 {
		t.Error("no capture has an absent member")
	}
}
