package report

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots/base/lists"
)

// The plan has the steps 1 and 2, which keep their numbers. IDOf appends any other step with the
// next id and the stage Separate, and returns that id again for the same step.
func TestStepIndex_AddsEachSeparateStepOnce(t *testing.T) {
	repairs, later := []actions.Step{{Number: 1}}, []actions.Step{{Number: 2}}
	index := StepIndex{Steps: NewPlan(repairs, later)}
	a, b := actions.Step{Action: "a"}, actions.Step{Action: "b"} // not in the plan

	ids := lists.Map([]actions.Step{repairs[0], a, b, a}, index.IDOf)
	if want := []int{1, 3, 4, 3}; !slices.Equal(ids, want) {
		t.Errorf("IDOf returns %v for the repair, a, b and a again, want %v", ids, want)
	}
	stages := lists.Map(index.Steps, func(step Step) Stage { return step.Stage })
	if want := []Stage{Repair, Later, Separate, Separate}; !slices.Equal(stages, want) {
		t.Errorf("the steps have the stages %v, want %v", stages, want)
	}
}
