package health

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
)

// A report shows these results only if nothing worse hides them, so the law on whole reports rarely
// reaches them.
func TestAssess_SharedPlacementsDoNotChangeCopiesOrReads(t *testing.T) {
	random := property.Rand(1)
	for range property.Cases(150) {
		facts := given.RandomChain(random)
		results := func(placements given.Fact) map[string]any {
			status := Assess(given.Cluster(t, facts, placements))
			copies := findLogCopies(status.evidence)
			return map[string]any{
				"lost members":            copies.lost.nodes,
				"their logs":              copies.lost.logs,
				"their open logs":         copies.lost.openLogs,
				"unproven members":        copies.unproven,
				"may have no copy":        copies.mayHaveNoCopy,
				"reads after any failure": status.readsAfterAnyFailure(),
			}
		}
		if diff := cmp.Diff(results(given.SeparatePlacements), results(given.SharedPlacements)); diff != "" {
			t.Fatalf("results mismatch (-separate placements +shared ones):\n%s", diff)
		}
	}
}
