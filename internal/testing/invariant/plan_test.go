package invariant

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
)

// A recheck verifies earlier steps, so no plan may begin with it. A request for a new capture may stand alone.
func TestCheckPlan_RejectsRecheckAsFirstStep(t *testing.T) {
	for kind, want := range map[actions.Kind]int{actions.CheckAgain: 1, actions.CaptureAgain: 0} {
		t.Run(string(kind), func(t *testing.T) {
			result := Check(t, given.Cluster(t), nil, analyze.Options{})
			result.Steps = []actions.Step{{Number: 1, Action: kind, Do: message.New("Take a new capture.")}}
			if got := checkPlan(result); len(got) != want {
				t.Errorf("checkPlan() = %q, want %d violations", got, want)
			}
		})
	}
}
