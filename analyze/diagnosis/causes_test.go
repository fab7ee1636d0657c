package diagnosis_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
)

// Any two of the four dead voters restore the quorum, so none of them is decisive by itself.
func TestCheck_AbsentMemberDoesNotExplainLostQuorum(t *testing.T) {
	capture := given.Cluster(t, given.SealedOn(1, 2, 9), given.Down(2, 3, 4, 5))
	var got []string
	for _, f := range invariant.Check(t, capture, rules.All(), analyze.Options{}).Findings {
		if f.Rule == "metadata-quorum" {
			got = f.CausedBy
		}
	}
	want := []string{"node-dead@node/N2", "node-dead@node/N3", "node-dead@node/N4", "node-dead@node/N5"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the causes of metadata-quorum mismatch (-want +got):\n%s", diff)
	}
}
