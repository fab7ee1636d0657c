package nodesets

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

func TestAbsentNodeReferenced_IgnoresLeadershipPin(t *testing.T) {
	got := ruletest.FindingsWithText(t, AbsentNodeReferenced, "absent-node-referenced/unknown-leader", `[4,1]`, `[1,1]`,
		`"next":null`, `"next":null,"leadership_policy":{"affinity":{"Node":4}}`)
	if len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}
