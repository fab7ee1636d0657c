package nodesets

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

// A pin to an absent node is harmless, because another worker leads in its place. The test edits a
// case in which the unknown N4 leads a partition, with pairs of old and new text.
func TestAbsentNodeReferenced_IgnoresLeadershipPin(t *testing.T) {
	got := ruletest.FindingsWithText(t, AbsentNodeReferenced, "absent-node-referenced/unknown-leader",
		// N1 replaces the unknown N4 as the leader, which is written as [id,generation],
		`[4,1]`, `[1,1]`,
		// and only a pin still names N4.
		`"next":null`, `"next":null,"leadership_policy":{"affinity":{"Node":4}}`)
	if len(got) > 0 {
		t.Errorf("the rule reports %+v, want no finding", got)
	}
}
