package analyze

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Three logs are sealed. Logs 0 and 2 have the same cause, and become one finding with a title in
// the plural and an example of each. Log 1 has no cause, and keeps its own finding and title.
func TestMergeFindings_MergesOnlyLogsWithSameCauses(t *testing.T) {
	cause := &lint.Finding{Rule: "cause"}
	origins := make(map[*lint.Finding]origin)
	sealed := func(id cluster.LogID) *lint.Finding {
		finding := &lint.Finding{Rule: "effect", Title: "Single", Severity: lint.Error, Subject: lint.Subject{Log: &id}}
		origins[finding] = origin{plural: "are sealed"}
		return finding
	}
	log0, log1, log2 := sealed(0), sealed(1), sealed(2)
	findings := []*lint.Finding{cause, log0, log1, log2}

	merged, causes := mergeFindings(findings, origins, CauseMap{log0: {cause}, log2: {cause}})
	titles := lists.Map(merged, func(f *lint.Finding) string { return f.Title })
	if want := []string{cause.Title, "Logs 0 and 2 are sealed", "Single"}; !slices.Equal(titles, want) {
		t.Fatalf("mergeFindings() has the titles %q, want %q", titles, want)
	}
	t.Run("logs with the same cause", func(t *testing.T) {
		finding := merged[1]
		if got := causes[finding]; !slices.Contains(got, cause) {
			t.Errorf("the causes are %v, want that of both logs", got)
		}
		if got := finding.Entity(); got != "logs" {
			t.Errorf("Entity() = %q, want logs", got)
		}
		if got := finding.Severity.String(); got != "error" {
			t.Errorf("Severity = %s, want error", got)
		}
		if got := finding.Examples()[1].Subject.Key(); got != "log/2" {
			t.Errorf("the second example is about %s, want log/2", got)
		}
	})
	t.Run("log without a cause", func(t *testing.T) {
		finding := merged[2]
		if got := causes[finding]; len(got) > 0 {
			t.Errorf("the causes are %v, want none", got)
		}
		if got := finding.Affected.String(); got != "log 1" {
			t.Errorf("Affected = %s, want log 1", got)
		}
	})
}
