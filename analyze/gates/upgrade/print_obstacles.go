package upgrade

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/planner"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// addObstacles adds the prohibitions, what prevents a "go", and how to clear it. The warnings are
// about a change that does not take place, and so need ShowAll. The result is like that of
// addProcedure.
func addObstacles(p *page.Page, result *Report) (omitted []string) {
	addMeanwhile(p, result)
	obstacles := result.ofClass(Blocker, Unknown)
	isWait := result.mustOnlyWait() && !p.ShowAll
	if isWait {
		obstacles = obstacles[1:] // the headline has the blocker
	} else {
		p.AddBlankLine()
	}
	for _, item := range obstacles {
		item.Steps = nil // they are listed below
		style := map[Class]page.Style{Blocker: page.Red, Unknown: page.Amber}[item.Class]
		addUpgradeItem(p, result.Dir, style.Span(item.Class.String()), item)
	}
	steps := result.printedSteps()
	work := slices.DeleteFunc(slices.Clone(steps), isRecheck)
	switch {
	case isWait && lists.All(work, isSentence):
		p.AddLine(cmp.Or(formatParagraph(work), "Ask again on a new capture."))
	case !p.ShowAll && result.leavesRepairToCheck():
		addRepairSummary(p, result, work)
		omitted = []string{"the whole plan"}
	default:
		p.AddStepsSection("Remediation", steps)
	}
	if p.ShowAll {
		addWarnings(p, result.Dir, result.ofClass(Warning))
		addRollback(p, result)
	}
	return omitted
}

// isRecheck reports whether step only asks for a report on a new capture.
func isRecheck(step actions.Step) bool {
	return step.Action == actions.CheckAgain || step.Do.Equal(captureAgain[0].Do)
}

// isOwnFix reports whether step clears an obstacle that check does not report.
func (r *Report) isOwnFix(step actions.Step) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool {
		isOwn := f.preventsGo() && !f.isKnownToCheck && f.Gate != failedEvidenceID
		return isOwn && slices.ContainsFunc(f.Steps, func(own actions.Step) bool { return own.Number == step.Number })
	})
}

// leavesRepairToCheck reports whether the text may refer to check in place of the plan. It may not if
// a fix of its own changes the cluster, because that fix relies on the steps before it.
func (r *Report) leavesRepairToCheck() bool {
	isShared := func(f Finding) bool { return f.Class == Blocker && f.isKnownToCheck && f.Gate != waitGate }
	changesCluster := func(step actions.Step) bool { return r.isOwnFix(step) && !planner.IsPassive(step.Action) }
	return !r.invocation.ConfiguresCheck && len(r.checked.Steps)+len(r.checked.LaterSteps) > 0 &&
		slices.ContainsFunc(r.Findings, isShared) && !slices.ContainsFunc(r.Steps, changesCluster)
}

// preventsHarm reports whether step forbids something or saves data, and is safe without the steps
// before it. The operator must not miss such a step.
func preventsHarm(step actions.Step) bool {
	switch step.Action {
	case actions.NoKnownRepair, actions.StopForeignNodes, actions.PreserveCluster, actions.StopRequests:
		return true
	}
	return planner.IsPassive(step.Action) && step.Warning != nil && (isSentence(step) || step.Risk == actions.RiskRestart)
}

// addRepairSummary adds those of steps that check lacks or that prevent harm, and the command for the
// others. Without safeguards it also adds the beginning of the repair, up to its last warning
// outside a fork, because those warnings take their place. Each step keeps its number.
func addRepairSummary(p *page.Page, result *Report, steps []actions.Step) {
	last := -1
	if result.checked.Verdict.Safeguards == "" {
		for i, step := range steps {
			if !result.isOwnFix(step) && (last < 0 || step.Warning != nil && step.Branch == "") {
				last = i
			}
		}
	}
	var kept []actions.Step
	for i, step := range steps {
		if i <= last || result.isOwnFix(step) || preventsHarm(step) {
			kept = append(kept, step)
		}
	}
	p.AddStepsSection("Remediation"+wording.If(len(kept) < len(steps), ", in part"), kept)
	summary := "Follow all steps of check. Unless one says otherwise, keep running nodes up, and all data as it is."
	if plan := slices.Concat(result.checked.Steps, result.checked.LaterSteps); planner.CanSummarize(plan) {
		summary = planner.Summarize(plan)
	}
	p.AddBlankLine()
	addHead(p, "Repair:", summary, " Then ask again.")
	addHead(p, "Steps:", page.Code.Span(result.onThisCapture("check --steps"))).NoWrap = true
}
