package laws_test

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/evidence"
)

// Several loops over all segments reuse a result for the segments that share a placement. If each
// segment has a placement of its own, they compute every result.
func TestCheck_SharedPlacementsDoNotChangeReport(t *testing.T) {
	t.Parallel()
	random := property.Rand(1)
	for range property.Cases(150) {
		facts := given.RandomChain(random)
		shared := given.Cluster(t, facts, given.SharedPlacements)
		separate := given.Cluster(t, facts, given.SeparatePlacements)
		if diff := cmp.Diff(conclusions(t, separate), conclusions(t, shared)); diff != "" {
			t.Fatalf("report mismatch (-separate placements +shared ones):\n%s", diff)
		}
	}
}

// conclusions returns the health, the findings, the steps and the layout of a check, as JSON.
func conclusions(t *testing.T, capture *evidence.Capture) string {
	t.Helper()
	result := check(capture)
	result.FillLayout()
	parts := []any{result.Verdict, result.Health, result.Findings, result.Steps, result.LaterSteps, result.Layout}
	text, err := json.MarshalIndent(parts, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
