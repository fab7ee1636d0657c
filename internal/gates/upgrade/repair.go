package upgrade

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// endLikeCheck shortens the plan of a report whose verdict is not "go". whole is the complete plan
// for the goals in list. If the plan of the check command stops early to ask for a new capture, the
// result stops at the same point.
//
// The step that asks for the new capture runs the upgrade command instead of check, because a
// configuration file can hide repairs from check.
func (e *evaluator) endLikeCheck(list *diagnosis.GoalList, whole *planner.Plan) *planner.Plan {
	r := e.report
	fixes := lists.Map(r.Findings, func(f Finding) actions.List { return f.ownFix() })
	plan := list.EndLike(r.checked, whole)
	mustReplan := false
	for i := range r.Findings {
		// The step that checks again after a fix may tell restate-lint that the fix is done. So if the
		// shortened plan has lost a part of the fix, remove that step too.
		if f := &r.Findings[i]; !lists.All(fixes[i], f.hasStepFor) {
			f.Actions, mustReplan = lists.Filter(f.Actions, isWork), true
		}
	}
	if mustReplan {
		list = e.goals()
		plan = list.EndLike(r.checked, list.Plan(r.checked))
	}
	command := func(flags string) string {
		return wording.JoinNonEmpty(" ", "restate-lint", r.question(), flags, actions.NewCapture)
	}
	askAgain := r.addCommand(command(""), command(r.request.Invocation.ConfigFlags))
	setRecheck(plan.Steps, askAgain)
	for i := range r.Findings {
		setRecheck(r.Findings[i].Steps, askAgain)
		r.Findings[i].announceOmitted(fixes[i])
	}
	return plan
}

// setRecheck sets the given command in each numbered step that asks the operator to check a new
// capture.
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

// ownFix returns the actions that resolve f, if f prevents a "go" and the check command does not
// report it. Otherwise it returns nil. Actions that only ask for a new capture are left out. An
// action without an instruction (Do) takes the instruction of its step in f.Steps, and is left out
// if there is no such step.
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

// announceOmitted tells the operator about the actions of fix that the shortened plan no longer
// contains, by adding an unnumbered step to f for each. These steps have no command, because only a
// later report can establish that the command is safe.
func (f *Finding) announceOmitted(fix actions.List) {
	for _, action := range slices.DeleteFunc(fix, f.hasStepFor) {
		do := message.New("Only after the repair, when a new report has this step:").Append(action.Do)
		f.Steps = append(f.Steps, actions.Step{Action: actions.CheckAgain, Do: do})
	}
}

// startActions are the actions that start stopped nodes with their existing data directories.
var startActions = []actions.Kind{
	actions.StartNodes, actions.StartAnyNode, actions.StartIfExited, actions.FixLoggedError,
}

// offerOlderRelease extends the repair steps of a rollback that is blocked only by stopped nodes.
// If a step starts a node whose release is newer than the rollback's target, the step also offers
// to start the node with the target release, because the newer release may be what keeps the node
// down.
//
// Measured in three clusters: a node that was killed after each start on Restate 1.8.1 ran on
// 1.7.12, and did not lose any write.
func (e *evaluator) offerOlderRelease() {
	target := e.request.RollbackTo
	if !e.request.To.IsZero() || !e.areStoppedNodesTheOnlyObstacle() {
		return
	}
	isNewer := func(id cluster.NodeID) bool {
		return slices.ContainsFunc(e.members, func(n Node) bool { return n.ID == id && n.Release.Compare(target) > 0 })
	}
	for i := range e.report.Steps {
		step := &e.report.Steps[i]
		newer := message.Nodes(lists.Filter(lists.SortedUnion(step.Args.Nodes, step.Args.OtherNodes), isNewer)...)
		if len(newer.Nodes) == 0 || !slices.Contains(startActions, step.Action) {
			continue
		}
		offer := newer.Format("If {any} keeps crashing, roll it back first. The capture cannot show with which " +
			"options {nodes} ran: if one was experimental, ask again with --uses before you go on.")
		for _, setting := range e.vqueuesActions(target) {
			offer = offer.Append(e.describePrerequisite(setting))
		}
		step.Then = offer.Append(message.New("Then start it with Restate {}, on the same disk.", target))
	}
}

// describePrerequisite returns the sentences that tell the operator to take the given action. If
// the plan has a step for the action, they only refer to that step by its number.
func (e *evaluator) describePrerequisite(action actions.Action) message.Message {
	for _, step := range e.report.Steps {
		if step.Do.Key() == action.Do.Key() {
			return message.New("Take step {} now.", step.Number)
		}
	}
	text := action.Do.Append(action.Warning)
	if action.Command != nil {
		text = text.Append(message.New("To check, run `{}`.", action.Command.String()))
	}
	return text
}

// areStoppedNodesTheOnlyObstacle reports whether nothing prevents a "go", apart from nodes that are
// down or keep exiting.
func (e *evaluator) areStoppedNodesTheOnlyObstacle() bool {
	isAboutStop := func(rule string) bool { return rule == lint.RuleNodeDead || rule == lint.RuleNodeCrashLoop }
	isOtherObstacle := func(f Finding) bool {
		return f.preventsGo() && (f.Class != Blocker || f.Gate != healthID && !isAboutStop(f.Rule))
	}
	// The blocker with the Gate healthID does not say which fault it stands for, so rule out the other
	// faults separately.
	isOtherOutage := func(p *analyze.Problem) bool { return p.Outage && !isAboutStop(p.Causes[0].Rule) }
	hasOtherFault := e.status.IsDataAtRisk() || len(e.status.Impaired) > 0 || len(e.restartBans()) > 0 ||
		slices.ContainsFunc(e.report.checked.Problems, isOtherOutage)
	return !hasOtherFault && !slices.ContainsFunc(e.report.Findings, isOtherObstacle)
}
