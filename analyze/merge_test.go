package analyze

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

func TestMergeFindings_MergesOnlyLogsWithSameCauses(t *testing.T) {
	cause := &lint.Finding{Rule: "cause"}
	findings := []*lint.Finding{cause}
	origins := make(map[*lint.Finding]origin)
	for id := range cluster.LogID(3) {
		finding := &lint.Finding{Rule: "effect", Title: "Single", Severity: lint.Error, Subject: lint.Subject{Log: &id}}
		findings = append(findings, finding)
		origins[finding] = origin{plural: "are sealed"}
	}
	merged, causes := mergeFindings(findings, origins, CauseMap{findings[1]: {cause}, findings[3]: {cause}})
	if len(merged) != 3 {
		t.Fatalf("got %d findings, want 3", len(merged))
	}
	if !slices.Contains(causes[merged[1]], cause) || len(causes[merged[2]]) > 0 {
		t.Errorf("wrong causes: %v", causes)
	}
	for _, test := range []struct{ got, want string }{
		{merged[1].Title, "Logs 0 and 2 are sealed"},
		{merged[1].Entity(), "logs"},
		{merged[1].Severity.String(), "error"},
		{merged[1].Examples()[1].Subject.Key(), "log/2"},
		{merged[2].Title, "Single"},
		{merged[2].Affected.String(), "log 1"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
