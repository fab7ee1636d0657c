package whatif

import (
	"strings"
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/snapshots/cluster"
)

func TestDescribeRestatectlOutcome_DistinguishesPanicFromRefusals(t *testing.T) {
	for _, test := range []struct {
		reason         RestatectlReason
		refusals       []string
		word, sentence string
	}{
		{ReasonRestatectlPanics, []string{"A"}, "panics", "would panic"},
		{ReasonUsedByLoglet, []string{"A"}, "refuses", "refuse: A"},
		{ReasonUsedByLoglet, []string{"A", "B"}, "refuses", "2 loglets: A"},
	} {
		word, sentence := describeRestatectlOutcome(&NodeRemoval{
			Restatectl: RestatectlPrediction{Accepts: new(false), Reason: test.reason, Refusals: test.refusals},
		})
		if word != test.word || !strings.Contains(sentence, test.sentence) {
			t.Errorf("%+v: %s, %s", test, word, sentence)
		}
	}
}

func TestNodeRemoval_ExplainsUndeterminedClass(t *testing.T) {
	for class, want := range map[cluster.Class]bool{cluster.Undetermined: true, cluster.Registered: false} {
		p := new(page.Page)
		addNodeRemoval(p, &NodeRemoval{Node: 1, Class: class}, true)
		if got := string(page.RenderText(p)); strings.Contains(got, "entry in the nodes configuration is unreadable") != want {
			t.Errorf("%v:\n%s", class, got)
		}
	}
}
