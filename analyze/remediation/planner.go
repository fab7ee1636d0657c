package remediation

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// A Goal holds the actions of one condition, finding or command.
type Goal struct {
	Actions actions.List
	Stage   Stage
	// Fault is the condition of the status that the actions remedy, or nil.
	Fault *health.Condition
}

// A Stage is a section of a plan. The actions of one stage are merged and ordered together, and all
// its steps precede those of the next stage.
type Stage int

// The stages, in order.
const (
	// Repair is for the conditions of the cluster, for errors, and for the blockers of a command.
	Repair Stage = iota
	// Prepare, Change and FollowUp surround a change that the operator has asked about.
	Prepare
	Change
	FollowUp
	// Later is for warnings. Its steps are in Plan.LaterSteps.
	Later
	// Unnumbered is for goals whose steps stay with their finding, and get no number. Each one is
	// planned on its own, for the cluster as it is after all other stages.
	Unnumbered
)

// A Plan is the result of NewPlan. Its steps are numbered from 1, through both lists.
type Plan struct {
	// Steps are those of the stages before Later. The list is never nil.
	Steps []actions.Step
	// LaterSteps are those of the stage Later.
	LaterSteps []actions.Step

	parts [][]*placedStep // by goal
}

// Part returns, in order, the steps that carry out the actions of the given goals, with the steps that
// they depend on. Goals are given by their index in the call of NewPlan. The result is
// never nil.
func (p *Plan) Part(goals ...int) []actions.Step {
	var placed []*placedStep
	for _, i := range goals {
		placed = append(placed, p.parts[i]...)
	}
	slices.SortFunc(placed, func(a, b *placedStep) int { return cmp.Compare(a.position, b.position) })
	steps := []actions.Step{}
	for _, s := range slices.Compact(placed) {
		steps = append(steps, s.Step)
	}
	return steps
}

// A placedStep is a step in its final form.
type placedStep struct {
	actions.Step
	position int // among all steps, including those without a number
}

// NewPlan merges and orders the actions of the goals, and runs them on a model of the cluster.
//
// Within a stage, actions are ordered by the phases of their kinds. A step whose precondition fails
// in the model is preceded by the steps that establish it. If nothing can, the step is left out, and
// the stage ends with a step of the kind NoKnownRepair that states what remains. A precondition that
// is unknown becomes a check of the step. Actions that earlier steps have covered get no step.
//
// To include what the conditions of the cluster need, pass the result of Goals.
func NewPlan(status *health.Status, goals ...Goal) *Plan {
	plan := &Plan{Steps: []actions.Step{}, parts: make([][]*placedStep, len(goals))}
	goals = withExclusiveActions(goals)
	runs := []*run{{model: capturedModel(status), branch: actions.DiskLost}}
	if slices.ContainsFunc(goals, func(r Goal) bool { return slices.ContainsFunc(r.Actions, usesKeptDisk) }) {
		runs = []*run{{model: runs[0].model, branch: actions.DiskKept}, runs[0]}
	}
	var byStage [Unnumbered + 1][]int
	for i, goal := range goals {
		byStage[goal.Stage] = append(byStage[goal.Stage], i)
	}
	position := 0
	planStage := func(runs []*run, members []int, isNumbered bool) (steps []actions.Step) {
		for _, placed := range runStage(runs, goals, members) {
			if position++; isNumbered {
				placed.Number = position
			}
			placed.position, steps = position, append(steps, placed.Step)
		}
		for _, r := range runs {
			r.collectParts(plan.parts)
		}
		return steps
	}
	for _, members := range byStage[:Later] {
		plan.Steps = append(plan.Steps, planStage(runs, members, true)...)
	}
	plan.LaterSteps = planStage(runs, byStage[Later], true)
	for _, i := range byStage[Unnumbered] {
		var forks []*run
		for _, r := range runs {
			if r.branch == actions.DiskLost || slices.ContainsFunc(goals[i].Actions, usesKeptDisk) { // no choice concerns the others
				fork := r.fork()
				fork.hasEnded = r.hasEnded && !AreIndependent(goals[i].Actions)
				forks = append(forks, fork)
			}
		}
		planStage(forks, []int{i}, false)
	}
	return plan
}

func usesKeptDisk(action actions.Action) bool { return action.Branch == actions.DiskKept }

// withExclusiveActions returns goals, or, if one of them has an exclusive action, a copy in which
// all have the actions of that goal.
func withExclusiveActions(goals []Goal) []Goal {
	i := slices.IndexFunc(goals, func(r Goal) bool {
		return r.Stage != Unnumbered && slices.ContainsFunc(r.Actions, func(action actions.Action) bool { return definitionOf(action.Kind).isExclusive })
	})
	if i < 0 {
		return goals
	}
	return slices.Repeat([]Goal{{Actions: goals[i].Actions}}, len(goals))
}

// runStage plans the goals with the indexes members in each run, and returns the new steps as
// one list. Those in which two runs differ form the two branches.
func runStage(runs []*run, goals []Goal, members []int) []*placedStep {
	var added [][]*placedStep
	for _, r := range runs {
		added = append(added, r.planStage(goals, members))
	}
	if len(runs) == 1 {
		return added[0]
	}
	var steps []*placedStep
	addBranch := func(r *run, own []*placedStep) {
		for _, placed := range own {
			placed.Branch, placed.When = r.branch, branchCondition(r.branch, runs[0].model.disks)
		}
		steps = append(steps, own...)
	}
	lost := added[1]
	for _, kept := range added[0] {
		i := slices.IndexFunc(lost, kept.isCoveredBy)
		if i < 0 {
			addBranch(runs[0], []*placedStep{kept})
			continue
		}
		addBranch(runs[1], lost[:i])
		runs[0].replace(kept, lost[i])
		steps, lost = append(steps, lost[i]), lost[i+1:]
	}
	addBranch(runs[1], lost)
	return steps
}

// isCoveredBy reports whether other, a step of another run, does the same with all the checks and
// warnings of s.
func (s *placedStep) isCoveredBy(other *placedStep) bool {
	return s.Equal(other.Step) || s.Action == other.Action && s.Command != nil && s.Command.Equal(other.Command) &&
		isSubset(s.Checks, other.Checks) && (s.Warning == nil || s.Warning.Equal(other.Warning))
}

// A run follows the steps of a plan on the model, for one outcome of its choice. A copy is
// independent of the original, because the lists are only appended to after slices.Clip, or
// replaced.
type run struct {
	model  model
	branch actions.Branch
	// queue holds the actions of the current stage that have no step yet, in order.
	queue []queuedAction
	done  []doneStep
	// assignments link the goals of the current stage to their steps.
	assignments []assignment
	// obstacles are the actions so far that state why Args.Logs cannot be sealed or trimmed.
	obstacles actions.List
	// hasEnded is true after a step that ends the plan. It is the last of done.
	hasEnded bool
}

// A queuedAction is an action with its place in the order, and the indexes of the goals that have it.
type queuedAction struct {
	actions.Action
	rank  int
	goals []int
	// follows is the index in run.done of the step that this action completes, or -1.
	follows int
}

// A doneStep is a step that the run has applied to its model.
type doneStep struct {
	placed *placedStep
	action actions.Action
	before model
	// prerequisites are the indexes of the steps that establish its preconditions, and follows is as
	// in a queuedAction.
	prerequisites []int
	follows       int
}

// An assignment states that the step with an index in run.done belongs to some goals.
type assignment struct {
	step  int
	goals []int
}

func (r *run) fork() *run {
	fork := *r
	fork.done, fork.assignments = slices.Clip(r.done), slices.Clip(r.assignments)
	return &fork
}

// replace makes the run refer to a step of another run in place of its own.
func (r *run) replace(own, other *placedStep) {
	r.done = slices.Clone(r.done)
	r.done[slices.IndexFunc(r.done, func(s doneStep) bool { return s.placed == own })].placed = other
}

// maxSteps limits the steps of one stage, because hostile input can have thousands of findings.
const maxSteps = 50

// planStage adds the steps for the goals with the indexes members, and returns them.
func (r *run) planStage(goals []Goal, members []int) (added []*placedStep) {
	start := len(r.done)
	r.assignments, r.queue = nil, r.model.expect(mergeGoals(goals, members, r.branch))
	for len(r.queue) > 0 {
		next := r.queue[0]
		r.queue = r.queue[1:]
		if next.follows < 0 && r.reuseEarlierStep(next) || r.leaveToNextReport(next) || !r.dropBlockedLogs(&next) {
			continue
		}
		if len(r.done)-start >= maxSteps {
			next.Action = actions.CaptureAgain.Described(
				"Capture the cluster again, and follow the new report: more steps remain than this plan lists.")
			if r.reuseEarlierStep(next) {
				continue
			}
		}
		attempt := r.fork()
		if unrepaired := attempt.place(next, 0); unrepaired == nil {
			*r = *attempt
		} else { // steps that only prepare this one would be in vain
			r.enqueue(*unrepaired, next.goals, -1)
			if definitionOf(next.Kind).isPerLog && len(unrepaired.Args.Logs) > 0 && len(r.obstacles) < maxDepth {
				r.obstacles = append(slices.Clip(r.obstacles), *unrepaired)
				r.enqueue(next.Action, next.goals, -1)
			}
		}
	}
	outages := filter(members, func(i int) bool { return goals[i].Fault != nil && goals[i].Fault.Kind.Topic() == lint.TopicOutage })
	if len(outages) > 0 {
		if remains := r.model.remainingOutage(); remains != nil {
			r.apply(queuedAction{Action: actions.Action{Kind: actions.NoKnownRepair, Do: remains}, goals: outages, follows: -1}, nil)
		}
	}
	for _, step := range r.done[start:] {
		added = append(added, step.placed)
	}
	return added
}

// leaveToNextReport reports whether the plan has ended, and then gives its last step to the goals of
// the action.
func (r *run) leaveToNextReport(action queuedAction) bool {
	if r.hasEnded {
		r.assignments = append(r.assignments, assignment{len(r.done) - 1, action.goals})
	}
	return r.hasEnded
}

// dropBlockedLogs takes the logs for which an obstacle is known out of the action, and reports whether
// anything is left to do.
func (r *run) dropBlockedLogs(action *queuedAction) bool {
	if len(r.obstacles) == 0 || !definitionOf(action.Kind).isPerLog {
		return true
	}
	s, logs := r.model.snapshot(), action.Args.Logs
	if len(logs) == 0 {
		logs = allLogs(s)
	}
	for _, obstacle := range r.obstacles {
		if rest := filter(logs, func(id cluster.LogID) bool { return !has(obstacle.Args.Logs, id) }); len(rest) < len(logs) {
			logs = rest
			r.enqueue(obstacle, action.goals, -1)
		}
	}
	if action.Args.Logs = logs; action.Kind == actions.TrimLogs {
		action.Args.Partitions = retire.PartitionsOf(s.Snapshot, logs)
	}
	return len(logs) > 0
}

// mergeGoals returns the actions that the goals with the indexes members have in branch, merged
// and in order.
func mergeGoals(goals []Goal, members []int, branch actions.Branch) (queue []queuedAction) {
	var same []actions.List
	indexByKey := make(map[actionKey]int)
	for _, member := range members {
		list := filter(goals[member].Actions, func(action actions.Action) bool { return action.Branch == "" || action.Branch == branch })
		for k, rank := range ranks(list) {
			key := keyOf(&list[k])
			i, known := indexByKey[key]
			if !known {
				i, indexByKey[key] = len(queue), len(queue)
				queue, same = append(queue, queuedAction{rank: rank, follows: -1}), append(same, nil)
			}
			if same[i] = append(same[i], list[k]); !known || queue[i].goals[len(queue[i].goals)-1] != member {
				queue[i].goals = append(queue[i].goals, member)
			}
		}
	}
	for i := range queue {
		queue[i].Action = mergeActions(same[i])
	}
	slices.SortStableFunc(queue, func(a, b queuedAction) int { return cmp.Compare(a.rank, b.rank) })
	return queue
}

// ranks returns the place of each action in the order of a stage. That is the place of its kind in
// the catalog, except that an independent action stays directly behind the action that it follows in
// the list, or else directly before the next one.
func ranks(list actions.List) []int {
	ranks := make([]int, len(list))
	anchor := slices.IndexFunc(list, func(action actions.Action) bool { return !isIndependent(&action) })
	for i := range list {
		switch {
		case anchor < 0:
			ranks[i] = rankOf(&actions.Action{Kind: actions.EditConfiguration})
		case !isIndependent(&list[i]):
			ranks[i], anchor = rankOf(&list[i]), i
		default:
			ranks[i] = rankOf(&list[anchor]) + cmp.Compare(i, anchor)
		}
	}
	return ranks
}

// rankOf returns the place of the action's kind in the catalog, with room for neighbours. An action that
// forbids restarts in its own words is read before anything else is done.
func rankOf(action *actions.Action) int {
	if action.Risk == actions.RiskRestart {
		return 4*definitionOf(actions.RecaptureNodes).index + 2
	}
	return 4 * definitionOf(action.Kind).index
}

// enqueue adds an action to the queue, or merges it with a queued one that has the same key.
func (r *run) enqueue(action actions.Action, goals []int, follows int) {
	queued := r.withdraw(action, goals)
	queued.follows = follows
	i := slices.IndexFunc(r.queue, func(other queuedAction) bool { return other.rank > queued.rank })
	if i < 0 {
		i = len(r.queue)
	}
	r.queue = slices.Insert(slices.Clone(r.queue), i, queued)
}

// withdraw returns action, merged with the queued action that has the same key, if there is one. It
// takes that one out of the queue.
func (r *run) withdraw(action actions.Action, goals []int) queuedAction {
	key := keyOf(&action)
	if i := slices.IndexFunc(r.queue, func(q queuedAction) bool { return q.Kind == action.Kind && keyOf(&q.Action) == key }); i >= 0 {
		action, goals = mergeActions(actions.List{r.queue[i].Action, action}), slices.Concat(r.queue[i].goals, goals)
		r.queue = slices.Delete(slices.Clone(r.queue), i, i+1)
	}
	return queuedAction{action, rankOf(&action), goals, -1}
}

// reuseEarlierStep reports whether the action is already done, and gives its goals the step that
// did it, if there is one.
func (r *run) reuseEarlierStep(action queuedAction) bool {
	var step int
	if isDone := definitionOf(action.Kind).isDone; isDone == nil {
		if step = slices.IndexFunc(r.done, func(s doneStep) bool { return covers(&s.action, &action.Action) }); step < 0 {
			return false
		}
	} else if isDone(&r.model, action.Args) {
		step = r.stepThatAchieved(func(m *model) bool { return isDone(m, action.Args) })
	} else {
		return false
	}
	if step >= 0 {
		r.assignments = append(r.assignments, assignment{step, action.goals})
	}
	return true
}

// stepThatAchieved returns the index of the latest step before which holds was false, or -1. holds
// must be true in the present model.
func (r *run) stepThatAchieved(holds func(*model) bool) int {
	for i := len(r.done) - 1; i >= 0; i-- {
		if definitionOf(r.done[i].action.Kind).effect != nil && !holds(&r.done[i].before) {
			return i
		}
	}
	return -1
}

// maxDepth limits how many steps can wait for each other's preconditions.
const maxDepth = 6

// place adds a step for the action, after the steps that establish its preconditions. If one
// cannot be established, it returns the action that states what remains, and the run must be
// discarded. depth is the number of steps that wait for this one.
func (r *run) place(action queuedAction, depth int) (unrepaired *actions.Action) {
	a, start := definitionOf(action.Kind), len(r.done)
	var attempts []*precondition
	for {
		if a.isDone != nil && r.reuseEarlierStep(action) || r.leaveToNextReport(action) { // a prerequisite may have done it
			return nil
		}
		unmet := a.firstFailed(&r.model, action.Args)
		if unmet == nil {
			break
		}
		var remedy actions.List
		if unmet.establish != nil {
			remedy = unmet.establish(&r.model, action.Args)
		}
		if len(remedy) == 0 || depth == maxDepth || slices.Contains(attempts, unmet) {
			return unmet.unrepaired(&r.model, action.Args)
		}
		attempts = append(attempts, unmet)
		for _, prerequisite := range mergeGoals([]Goal{{Actions: remedy}}, []int{0}, r.branch) {
			if unrepaired := r.place(r.withdraw(prerequisite.Action, action.goals), depth+1); unrepaired != nil {
				return unrepaired
			}
		}
	}
	var prerequisites []int
	for i := start; i < len(r.done); i++ {
		prerequisites = append(prerequisites, i)
	}
	for _, p := range a.requires {
		if i := r.stepThatAchieved(func(m *model) bool { return p.holds(m, action.Args) != sim.No }); i >= 0 {
			prerequisites = append(prerequisites, i)
		}
	}
	r.apply(action, prerequisites)
	return nil
}

// apply adds the step for an action whose preconditions hold, and applies its effect to the model.
func (r *run) apply(action queuedAction, prerequisites []int) {
	a, before := definitionOf(action.Kind), r.model
	step := a.instantiate(&before, &action.Action)
	r.model, r.hasEnded = before.after(&action.Action), a.endsPlan
	r.model.checked = slices.Concat(before.checked, step.Checks)
	r.assignments = append(r.assignments, assignment{len(r.done), action.goals})
	r.done = append(r.done, doneStep{&placedStep{Step: step}, action.Action, before, prerequisites, action.follows})
	if a.then != nil {
		for _, next := range a.then(&before, action.Args) {
			r.enqueue(next, action.goals, len(r.done)-1)
		}
	}
}

// collectParts adds to parts, by goal, the steps assigned to the goals of the current stage,
// with those that they depend on and those that complete them.
func (r *run) collectParts(parts [][]*placedStep) {
	for _, c := range r.assignments {
		related := []int{c.step}
		for k := 0; k < len(related); k++ {
			for i := range r.done {
				isRelated := r.done[i].follows == related[k] || slices.Contains(r.done[related[k]].prerequisites, i)
				if isRelated && !slices.Contains(related, i) {
					related = append(related, i)
				}
			}
		}
		for _, goal := range c.goals {
			for _, i := range related {
				parts[goal] = append(parts[goal], r.done[i].placed)
			}
		}
	}
}
