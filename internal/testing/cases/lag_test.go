package cases_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/golden"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Each cluster is checked twice, and only the LSN of its follower in the second sample differs.
func TestCheck_LagChangesNoFindingGoldenFileOrOutcome(t *testing.T) {
	for name, fact := range map[string]given.Fact{
		"healthy":                 nil,
		"single point of failure": given.LacksRole(cluster.RoleHTTPIngress, 2, 3, 4, 5),
		"node down":               given.Down(5),
	} {
		t.Run(name, func(t *testing.T) {
			check := func(follower int) *diagnosis.Result {
				capture := given.Cluster(t, fact, given.Samples([]int{900}, []int{950, follower}))
				return invariant.Check(t, capture, rules.All(), analyze.Options{})
			}
			settled, lagging := check(950), check(1)
			if !lagging.Health.Has(health.SparesBehind) {
				t.Fatalf("the verdict is %q, want one about the lag", lagging.Verdict.Text())
			}
			fingerprints := func(r *diagnosis.Result) []string {
				return lists.Map(r.Findings, func(f lint.Finding) string { return f.Fingerprint })
			}
			if diff := cmp.Diff(fingerprints(settled), fingerprints(lagging)); diff != "" {
				t.Errorf("findings mismatch (-settled +lagging):\n%s", diff)
			}
			goldenFile := func(r *diagnosis.Result) string { return string(golden.FromResult(&r.Result).Encode()) }
			if diff := cmp.Diff(goldenFile(settled), goldenFile(lagging)); diff != "" {
				t.Errorf("golden file mismatch (-settled +lagging):\n%s", diff)
			}
			if lagging.Outcome.State != settled.Outcome.State {
				t.Errorf("the outcome is %v, want %v", lagging.Outcome.State, settled.Outcome.State)
			}
		})
	}
}
