package upgrade

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/diagnosis/planner"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// endLikeCheck returns the part of whole, the plan of list, that ends where check asks for a new
// capture. That step runs upgrade instead, because a configuration can hide repairs from check.
func (e *evaluator) endLikeCheck(list *diagnosis.GoalList, whole *planner.Plan) *planner.Plan {
	r := e.report
	fixes := lists.Map(r.Findings, func(f Finding) actions.List { return f.ownFix() })
	plan := list.EndLike(r.checked, whole)
	mustReplan := false
	for i := range r.Findings {
		// The recheck after a fix may declare that the fix is done, and so must not remain without it.
		if f := &r.Findings[i]; !lists.All(fixes[i], f.hasStepFor) {
			f.Actions, mustReplan = lists.Filter(f.Actions, isWork), true
		}
	}
	if mustReplan {
		list = e.goals()
		plan = list.EndLike(r.checked, list.Plan(r.checked))
	}
	command := func(flags string) string {
		return wording.JoinNonEmpty(" ", "restate-lint", r.question, flags, actions.NewCapture)
	}
	askAgain := r.addCommand(command(""), command(r.invocation.ConfigFlags))
	setRecheck(plan.Steps, askAgain)
	for i := range r.Findings {
		setRecheck(r.Findings[i].Steps, askAgain)
		r.Findings[i].announceOmitted(fixes[i])
	}
	return plan
}

// setRecheck gives command to each of steps that asks for the report on a new capture.
func setRecheck(steps []actions.Step, command message.Message) {
	for i := range steps {
		if steps[i].Action == actions.CheckAgain && steps[i].Number > 0 {
			steps[i].Command = command
		}
	}
}

func isWork(action actions.Action) bool { return !isRecheck(actions.Step{Action: action.Kind}) }

func (f *Finding) hasStepFor(action actions.Action) bool {
	return slices.ContainsFunc(f.Steps, func(step actions.Step) bool { return step.Action == action.Kind })
}

// ownFix returns what f itself asks for, if it is an obstacle that check does not report. An action
// without words of its own gets those of its step, and is left out if it has no step.
func (f *Finding) ownFix() (fix actions.List) {
	if f.stage != remedies.Repair || f.isKnownToCheck {
		return nil
	}
	asked := f.Actions
	for _, goal := range f.goals {
		if goal.Rule != "" {
			asked = slices.Concat(asked, goal.Actions)
		}
	}
	for _, action := range lists.Filter(asked, isWork) {
		i := slices.IndexFunc(f.Steps, func(step actions.Step) bool { return step.Action == action.Kind })
		if action.Do == nil && i >= 0 {
			action.Do = f.Steps[i].Do
		}
		if action.Do != nil {
			fix = append(fix, action)
		}
	}
	return fix
}

// announceOmitted adds an unnumbered step for each action of fix that the plan lacks. The step has no
// command, because only a later report can establish the preconditions.
func (f *Finding) announceOmitted(fix actions.List) {
	for _, action := range slices.DeleteFunc(fix, f.hasStepFor) {
		do := message.New("Only after the repair, when a new report has this step:").Append(action.Do)
		f.Steps = append(f.Steps, actions.Step{Action: actions.CheckAgain, Do: do})
	}
}
