package report

import (
	"slices"
	"testing"

	"restate-lint/analyze/remediation/actions"
)

func TestStepIndex_AddsEachSeparateStepOnce(t *testing.T) {
	index := StepIndex{Steps: NewPlan([]actions.Step{{Number: 1}}, []actions.Step{{Number: 2}})}
	for _, test := range []struct {
		step actions.Step
		want int
	}{
		{actions.Step{Number: 1}, 1},
		{actions.Step{Action: "a"}, 3},
		{actions.Step{Action: "b"}, 4},
		{actions.Step{Action: "a"}, 3},
	} {
		if got := index.IDOf(test.step); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
	var stages []Stage
	for _, step := range index.Steps {
		stages = append(stages, step.Stage)
	}
	if want := []Stage{Repair, Later, Separate, Separate}; !slices.Equal(stages, want) {
		t.Errorf("got %v, want %v", stages, want)
	}
}
