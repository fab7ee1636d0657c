package upgrade

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/cluster"
)

// schedule assigns the findings for which match is true to the given stage of the plan, so that
// their steps get numbers. It skips optional findings.
//
// Some rollback hazards can be avoided only by choosing a newer target release. If any such hazard
// matches, the one that demands the newest release is the only rollback hazard to be scheduled.
func (e *evaluator) schedule(stage remedies.Stage, match func(*Finding) bool) {
	strictest := e.strictestRollbackHazard(match)
	for i := range e.report.Findings {
		f := &e.report.Findings[i]
		isReplaced := f.Rule == noRollbackID && strictest != nil && f != strictest
		if match(f) && !f.isOptional && !isReplaced {
			f.stage = stage
		}
	}
}

// strictestRollbackHazard returns the rollback finding that demands the newest target release,
// among the findings for which match is true. It returns nil if none of them demands a release.
func (e *evaluator) strictestRollbackHazard(match func(*Finding) bool) (strictest *Finding) {
	var demanded cluster.Release
	for i := range e.report.Findings {
		f := &e.report.Findings[i]
		if match(f) && f.Rule == noRollbackID && f.hazard.oldestAllowed.Compare(demanded) > 0 {
			strictest = f
			demanded = f.hazard.oldestAllowed
		}
	}
	return strictest
}

// addChange adds actions of the upgrade or rollback itself to a stage of the plan.
func (e *evaluator) addChange(stage remedies.Stage, list ...actions.Action) {
	e.changes = append(e.changes, remedies.Goal{Actions: list, Stage: stage})
}

// goals returns the input for the planner: the goals of the change itself, and the goals and
// actions of each finding, labelled with the finding's stage.
func (e *evaluator) goals() *diagnosis.GoalList {
	list := new(diagnosis.GoalList)
	for _, goal := range e.changes {
		list.Add(goal)
	}
	for i := range e.report.Findings {
		f := &e.report.Findings[i]
		for _, goal := range append(slices.Clip(f.goals), remedies.Goal{Actions: f.Actions}) {
			goal.Stage = f.stage
			list.Add(goal, &f.Finding)
		}
	}
	return list
}

// plan runs the planner, and stores the resulting steps in the report and in its findings.
func (e *evaluator) plan() {
	list := e.goals()
	plan := list.Plan(e.report.checked)
	if e.report.has(Blocker) || e.report.has(Unknown) {
		plan = e.endLikeCheck(list, plan)
	}
	e.report.Steps = plan.Steps
	for i := range plan.Steps {
		plan.Steps[i].Goal = e.goalOfStage(plan.Origins[i].Stage)
	}
	e.offerOlderRelease()
	if e.report.lacksLiveState() && !e.upgradeEndsOutage {
		e.report.preparations = e.preparationsOf(plan)
	}
	// the loop does not pause for a check between the stop and the start of a node
	isCheck := func(step actions.Step) bool { return step.Action == actions.CheckVqueues }
	if slices.ContainsFunc(e.report.Steps, isCheck) {
		e.report.RestartLoop = nil
	}
}

// preparationsOf returns the steps of the plan that precede the restarts, for the short report on a
// capture that has only metadata. That report prints these steps as one paragraph, and asks for a
// full capture before any restart. So the result leaves out the restarts, and the step that
// estimates their downtime.
//
// It returns nil if a paragraph cannot replace the plan. That is so if the plan has no restarts, if
// the restarts have a warning, if an earlier step is more than a sentence (see isSentence), or if a
// step other than a new capture follows the restarts.
func (e *evaluator) preparationsOf(plan *planner.Plan) []actions.Step {
	steps, hasRestarted := []actions.Step{}, false
	for i, step := range plan.Steps {
		isEstimate := func(f Finding) bool { return f.downtime != "" && f.repeatsStep() && f.Steps[0].Equal(step) }
		switch {
		case step.Action == actions.RestartWithChange && plan.Origins[i].Stage == remedies.Change:
			if hasRestarted = true; step.Warning != nil {
				return nil
			}
		case hasRestarted && step.Action == actions.CaptureAgain, slices.ContainsFunc(e.report.Findings, isEstimate):
		case hasRestarted, !isSentence(step):
			return nil
		default:
			steps = append(steps, step)
		}
	}
	if !hasRestarted {
		return nil
	}
	return steps
}
