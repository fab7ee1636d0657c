package upgrade

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
)

// noLiveStateID is the Gate of the finding that only live state is missing for a "go".
const noLiveStateID = string(health.NoLiveState)

// requireLiveState adds a reservation if the capture lacks live state (see
// health.Status.NeedsLiveState). The report keeps all that planning needs, such as the precautions,
// the downtime and the preparations. Its plan ends before the first stop of a node, with a step that
// repeats the question on a full capture.
func (e *evaluator) requireLiveState() {
	r := e.report
	if !e.status.NeedsLiveState() {
		return
	}
	warning := warningOfRestarts(r.Steps)
	r.Steps = stepsBeforeStop(r.Steps)
	isCut := func(step actions.Step) bool { return step.Number > len(r.Steps) }
	for i := range r.Findings {
		r.Findings[i].Steps = slices.DeleteFunc(stepsBeforeStop(r.Findings[i].Steps), isCut)
	}
	recheck := planner.FirstStep(e.status, actions.Action{
		Kind:    actions.CaptureAgain,
		Do:      message.New("Before any restart, run this {}, to check the live state.", r.checked.CapturePlace()),
		Command: r.addCommand(r.checked.OnNewCapture(r.question()), r.onNewCapture(r.question())),
	})
	recheck.Number, recheck.Warning = len(r.Steps)+1, recheck.Warning.Append(warning)
	r.Steps = append(r.Steps, recheck)

	item := newFinding(upgradeBlockedID, noLiveStateID, "The capture does not show "+e.status.MissingLiveState()+".")
	item.Missing, item.Steps = liveState, []actions.Step{recheck}
	r.addReservation(item)
}

// warningOfRestarts returns the first warning of a step that stops nodes, such as the downtime that
// it causes, for a plan that ends before that step. It returns nil if there is none.
func warningOfRestarts(steps []actions.Step) message.Message {
	for _, step := range steps {
		if planner.StopsNodes(step.Action) && step.Warning != nil {
			return message.New("The later step that restarts the nodes has this warning:").Append(step.Warning)
		}
	}
	return nil
}

// stepsBeforeStop returns a copy of the steps that precede the first one which stops a node, or
// which the operator takes while a node is stopped.
func stepsBeforeStop(steps []actions.Step) []actions.Step {
	for i, step := range steps {
		if planner.StopsNodes(step.Action) || step.Action == actions.CheckVqueues {
			return slices.Clone(steps[:i])
		}
	}
	return slices.Clone(steps)
}

// lacksOnlyLiveState reports whether the missing live state is the only reason against a "go".
func (r *Report) lacksOnlyLiveState() bool {
	return r.isGoWithheld && r.Findings[0].Gate == noLiveStateID // withholdGo adds that reservation last
}
