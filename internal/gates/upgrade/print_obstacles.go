package upgrade

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// addObstacles adds the body of a report whose verdict is not "go": the prohibitions, the findings
// that prevent the change, and the steps that resolve them. It adds the warnings only with ShowAll,
// because they concern a change that will not take place yet. It returns a noun phrase for each
// part that it left out, as addUpgradeDetails does.
func addObstacles(p *page.Page, result *Report) (omitted []string) {
	addMeanwhile(p, result)
	obstacles := result.ofClass(Blocker, Unknown)
	isWait := result.mustOnlyWait() && !p.ShowAll
	if isWait {
		obstacles = obstacles[1:] // the headline already states the blocker
	} else {
		p.AddBlankLine()
	}
	for _, item := range obstacles {
		// The numbered steps are listed further down. Keep only the unnumbered repair steps, which
		// announceOmitted has added.
		isAnnounced := func(step actions.Step) bool { return item.stage == remedies.Repair && step.Number == 0 }
		item.Steps = lists.Filter(item.Steps, isAnnounced)
		style := map[Class]page.Style{Blocker: page.Red, Unknown: page.Amber}[item.Class]
		addUpgradeItem(p, result.Dir, style.Span(item.Class.String()), item)
	}
	steps := result.printedSteps()
	work := slices.DeleteFunc(slices.Clone(steps), isRecheck)
	switch {
	case isWait && lists.All(work, isSentence):
		p.AddLine(cmp.Or(formatParagraph(work), "Ask again on a new capture."))
	case !p.ShowAll && !p.IsWebPage && result.leavesRepairToCheck():
		omitted = addRepairSummary(p, result, steps)
	default:
		p.AddStepsSection("Remediation", steps)
	}
	if p.ShowAll {
		addWarnings(p, result.Dir, result.ofClass(Warning))
		addRollback(p, result)
	}
	return omitted
}

// isRecheck reports whether the step only asks the operator to take a new capture, or to check one.
func isRecheck(step actions.Step) bool {
	return step.Action == actions.CheckAgain || step.Action == actions.CaptureAgain
}

// isOwnFix reports whether the step resolves a finding that prevents a "go", and that the check
// command does not report. The operator would not find such a step in the plan of check.
func (r *Report) isOwnFix(step actions.Step) bool {
	return !isRecheck(step) && slices.ContainsFunc(r.Findings, func(f Finding) bool {
		isOwn := f.preventsGo() && !f.isKnownToCheck
		return isOwn && slices.ContainsFunc(f.Steps, func(own actions.Step) bool { return own.Number == step.Number })
	})
}

// leavesRepairToCheck reports whether the text report may shorten the repair, and refer to the
// check command for the rest. That requires that check reports one of the blockers too, that it has
// a plan, and that no configuration file can hide a part of that plan.
func (r *Report) leavesRepairToCheck() bool {
	isShared := func(f Finding) bool { return f.Class == Blocker && f.isKnownToCheck && f.Gate != waitID }
	return !r.request.Invocation.ConfiguresCheck && len(r.checked.Steps)+len(r.checked.LaterSteps) > 0 &&
		slices.ContainsFunc(r.Findings, isShared)
}

// preventsHarm reports whether the operator must see the step even if the repair is put off. That
// is so if the step limits damage, saves data, states that no repair is known, or lists nodes that
// must keep running. It is also so if the step has a warning, unless that warning concerns only an
// operator who takes the step (see planner.IsMaintenance).
func preventsHarm(step actions.Step) bool {
	switch step.Action {
	case actions.StopForeignNodes, actions.CompareDataDirs, actions.PreserveCluster, actions.StopRequests,
		actions.PreservePartitionStores, actions.CreateMissingSnapshots, actions.SnapshotReplicas,
		actions.FlushReplicas, actions.NoKnownRepair:
		return true
	}
	warnsEveryReader := step.Warning != nil && !planner.IsMaintenance(step.Action)
	return warnsEveryReader || len(step.KeepRunning) > 0
}

// addRepairSummary adds the beginning of the given steps, followed by a summary of the repair and
// the check command that prints all of it.
//
// The printed steps end with the last one for which isOwnFix or preventsHarm is true. No earlier
// step is skipped, because each step relies on those before it. If the verdict of check has no
// safeguards, at least the first step is printed, unless it only asks for a new capture.
//
// addRepairSummary returns a noun phrase for what it left out, as addUpgradeDetails does.
func addRepairSummary(p *page.Page, result *Report, steps []actions.Step) (omitted []string) {
	count := 0
	for i, step := range steps {
		isOnlyAdvice := i == 0 && result.checked.Verdict.Safeguards == "" && !isRecheck(step)
		if isOnlyAdvice || result.isOwnFix(step) || preventsHarm(step) {
			count = i + 1
		}
	}
	if !lists.All(steps[count:], isRecheck) {
		omitted = []string{"the whole plan"}
	}
	p.AddStepsSection("Remediation"+wording.If(omitted != nil, ", in part"), steps[:count])
	summary := "Follow all steps of check. Unless one says otherwise, do not stop a node or change any data."
	if plan := slices.Concat(result.checked.Steps, result.checked.LaterSteps); planner.CanSummarize(plan) {
		summary = planner.Summarize(plan)
	}
	p.AddBlankLine()
	addHead(p, "Repair:", summary, " Then ask again.")
	addHead(p, "Steps:", page.Code.Span(result.onThisCapture("check --steps"))).NoWrap = true
	return omitted
}
