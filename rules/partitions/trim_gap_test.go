package partitions

import (
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

func TestTrimGap_ReportsNothingFromTwoClusters(t *testing.T) {
	for name, want := range map[string]int{"c": 1, "another": 0} {
		t.Run("N2 in cluster "+name, func(t *testing.T) {
			got := ruletest.FindingsWithText(t, TrimGap, "trim-gap/different-destinations",
				`bucket/b"}`, `bucket/b"},{"plain_node_id":"N2","gen_node_id":"N2:1","key":"cluster-name","value":"`+name+`"}`)
			if len(got) != want {
				t.Errorf("the rule reports %d findings, want %d: %+v", len(got), want, got)
			}
		})
	}
}

// The size of a trim gap is exact if the log servers' trim points were captured. With only the log
// chain, it is a lower bound.
func TestTrimGap_CountsMissingRecordsExactly(t *testing.T) {
	snapshot, err := load.Open(testpath.Captures("exports/snapshots-trim-1.7.12/3-trimmed-beyond-snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	result := invariant.Check(t, snapshot, []*lint.Rule{TrimGap}, analyze.Options{})
	const want = "137 records are neither in the log nor in the latest snapshot. "
	if got := onlyFinding(t, result.Findings).Why; !strings.HasPrefix(got, want) {
		t.Errorf("the finding has the explanation %q, want it to begin with %q", got, want)
	}
	retained := snapshot.Repository.Get(1).Retained
	if oldest := retained[len(retained)-1].MinAppliedLSN; oldest != 963 {
		t.Errorf("the oldest retained snapshot has LSN %d, want 963", oldest)
	}
}
