package removable

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/snapshots/cluster"
)

func TestDescribeRestatectlOutcome_DistinguishesPanicFromRefusals(t *testing.T) {
	for _, test := range []struct {
		name           string
		reason         RestatectlReason
		refusals       []string
		word, sentence string
	}{
		{"panic", ReasonRestatectlPanics, []string{"A"}, "panics", "would panic"},
		{"one refusal", ReasonUsedByLoglet, []string{"A"}, "refuses", "refuse: A"},
		{"two refusals", ReasonUsedByLoglet, []string{"A", "B"}, "refuses", "2 loglets: A"},
	} {
		t.Run(test.name, func(t *testing.T) {
			word, sentence := describeRestatectlOutcome(&NodeRemoval{
				Restatectl: RestatectlPrediction{Accepts: new(false), Reason: test.reason, Refusals: test.refusals},
			})
			if word != test.word {
				t.Errorf("the word for the outcome is %q, want %q", word, test.word)
			}
			if !strings.Contains(sentence, test.sentence) {
				t.Errorf("the sentence is %q, want it to contain %q", sentence, test.sentence)
			}
		})
	}
}

func TestNodeRemoval_ExplainsUndeterminedClass(t *testing.T) {
	for class, want := range map[cluster.Class]bool{cluster.Undetermined: true, cluster.Registered: false} {
		t.Run(fmt.Sprint(class), func(t *testing.T) {
			p := new(page.Page)
			addNodeRemoval(p, &NodeRemoval{Node: 1, Class: class}, true)
			text := string(page.RenderText(p))
			if got := strings.Contains(text, "entry in the nodes configuration is unreadable"); got != want {
				t.Errorf("the page calls the entry unreadable: %t, want %t:\n%s", got, want, text)
			}
		})
	}
}
