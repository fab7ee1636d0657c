package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A run holds the planner's state while it turns actions into the steps of a plan: the actions that
// are still queued, the steps so far, and a model of the cluster after those steps.
//
// A plan can fork into two branches, for the cases that old disks still exist or are lost. Each
// branch has its own run. The planner also clones a run in order to try a step that it may discard.
// A clone does not affect the original, because each slice is either replaced as a whole, or
// appended to only after slices.Clip.
type run struct {
	model model
	// branch is the branch to which new steps belong, and when is the text that tells the operator
	// in which case to take that branch. Both are empty until the plan forks.
	branch actions.Branch
	when   message.Message
	// goals are all goals of the plan. The other fields refer to them by their indexes.
	goals []remedies.Goal
	// stageStart is the index in done of the first step of the current stage.
	stageStart int
	// outageGoals are the goals of the current stage that repair an outage. waitingGoals are the
	// goals with an action that gets no step in this plan, because it has to wait for a new
	// capture.
	outageGoals, waitingGoals []int
	// asksForOldDisk is true if an action of the current stage asks the operator to bring back an
	// old disk.
	asksForOldDisk bool
	// wasOutageOver caches the result of isOutageOver for the first outageCheckedAt steps.
	wasOutageOver   bool
	outageCheckedAt int
	// needsFork is true once the run has stopped at an action that depends on whether old disks
	// still exist (see mustForkAt).
	needsFork bool
	// queue holds the actions of the current stage that have no step yet, in order.
	queue []queuedAction
	done  []doneStep
	// assignments link the goals of the current stage to their steps.
	assignments []assignment
	// refusals explain why a step was withheld for some logs, although it may proceed for the
	// others. Each is an action that states why its Args.Logs cannot be sealed or trimmed.
	refusals actions.List
	// hasEnded is true if the last step in done ends the plan, so that no step may follow it.
	hasEnded bool
}

// noStep takes the place of an index in run.done if there is no such step.
const noStep = -1

// A queuedAction is an action that has not been turned into a step yet.
type queuedAction struct {
	actions.Action
	rank int // the sort key within the stage: see ranks
	// goals are the indexes of all goals that need the step, directly or as a prerequisite of another
	// step. The findings of these goals list the step.
	goals []int
	// askers are the indexes of the goals that contain the action itself, a subset of goals. The
	// heading of the step refers to their problems.
	askers []int
	// follows is the index in run.done of the step that this action completes, or noStep.
	follows int
}

// A doneStep is a step that has been added to the plan, together with its action and with the model
// of the cluster before the step.
type doneStep struct {
	placed *placedStep
	action actions.Action
	before model
	// prerequisites are the indexes in run.done of the steps that establish the preconditions of
	// this step. follows is the index of the step that this step completes, or noStep.
	prerequisites []int
	follows       int
}

// An assignment links a step to the goals that need it, so that a report can list the step with the
// findings of those goals. step is an index in run.done, and goals are indexes in run.goals.
type assignment struct {
	step   int
	goals  []int
	askers []int // as in a queuedAction
}

func (r *run) clone() *run {
	clone := *r
	clone.done = slices.Clip(r.done)
	clone.assignments = slices.Clip(r.assignments)
	clone.waitingGoals = slices.Clip(r.waitingGoals)
	return &clone
}

// pop takes the first action out of the queue, which must not be empty.
func (r *run) pop() queuedAction {
	next := r.queue[0]
	r.queue = r.queue[1:]
	return next
}

// queuedGoals returns the indexes of the goals that have an action in the queue, with repeats.
func (r *run) queuedGoals() (goals []int) {
	for _, action := range r.queue {
		goals = append(goals, action.goals...)
	}
	return goals
}

// maxSteps limits the steps of one stage, because hostile input can have thousands of findings.
const maxSteps = 50

func (r *run) isStageFull() bool { return len(r.done)-r.stageStart >= maxSteps }

// planStage adds the steps for one stage, which is a section of the plan whose actions are ordered
// together. members are the indexes in r.goals of the goals that belong to the stage.
//
// Normally it returns only r. If the steps depend on whether old disks still exist, the plan forks,
// and planStage returns two runs. The first is a new run for the branch DiskKept. The second is r,
// which continues as the branch DiskLost.
func (r *run) planStage(members []int) []*run {
	r.beginStage(members)
	straight := r.clone() // an attempt without a fork
	straight.planQueue()
	switch {
	case !straight.needsFork:
		*r = *straight
		r.admitRemainingOutage()
		repairsOutage := r.model.hasOutage() && len(r.outageGoals) > 0
		// Only a new capture shows whether the log metadata has room for new segments again. If the first
		// stage with steps makes that room, later stages are left to the next report.
		awaitsRoom := r.model.isMakingRoom() && r.stageStart == 0
		if repairsOutage || awaitsRoom || len(r.waitingGoals) > 0 {
			r.end(r.outageGoals)
		}
	case len(r.model.repaired) > 0: // which disks are needed depends on the result of an earlier stage
		r.end(r.queuedGoals())
	default:
		return []*run{r.planFork(), r}
	}
	return []*run{r}
}

// beginStage prepares r for a new stage of the plan: it resets the fields that describe the current
// stage, and queues the actions of the stage's goals. members are the indexes of those goals in
// r.goals.
func (r *run) beginStage(members []int) {
	r.stageStart = len(r.done)
	r.assignments = nil
	r.waitingGoals = nil
	r.queue = r.model.expect(mergeGoals(r.goals, members))
	r.outageGoals = lists.Filter(members, func(i int) bool {
		return r.goals[i].Fault != nil && r.goals[i].Fault.Kind.Topic() == lint.TopicOutage
	})
	r.asksForOldDisk = slices.ContainsFunc(r.queue, func(action queuedAction) bool {
		return definitionOf(action.Kind).asksForOldDisk()
	})
}

// planQueue turns the queued actions into steps, in order. It stops when the queue is empty, or at
// an action for which the plan has to fork (see r.needsFork).
func (r *run) planQueue() {
	for len(r.queue) > 0 && !r.needsFork {
		if r.planReturnBeforeRestarts() {
			continue
		}
		next := r.pop()
		isCovered := next.follows == noStep && r.reuseEarlierStep(next)
		if isCovered || r.leaveToNextReport(next, fromQueue) || !r.dropBlockedLogs(&next) {
			continue
		}
		if r.isStageFull() {
			next.Action = actions.CaptureAgain.Described(
				"Capture the cluster again, and follow the new report: more steps remain than this plan lists.")
			if r.reuseEarlierStep(next) {
				continue
			}
		}
		r.placeOrExplain(next)
	}
}

// maxRefusals limits how often the planner retries an action for the remaining logs, after it had
// to withhold the action for some logs. Each retry adds one element to run.refusals.
const maxRefusals = 6

// placeOrExplain adds the step for action, preceded by the steps that establish its preconditions.
//
// If a precondition cannot be established, it adds none of these steps. It queues a refusal
// instead: an action that tells the operator why the step is withheld. If the refusal concerns only
// some logs, and the action is useful for the other logs, it also queues the action again.
func (r *run) placeOrExplain(action queuedAction) {
	attempt := r.clone()
	unrepaired := attempt.place(action, 0)
	if unrepaired == nil {
		*r = *attempt
		return
	}
	// The attempt is discarded: steps that only prepare this one would be in vain.
	r.enqueue(*unrepaired, action.goals, noStep)
	mayProceedForOtherLogs := definitionOf(action.Kind).planned == perLog && len(unrepaired.Args.Logs) > 0
	if mayProceedForOtherLogs && len(r.refusals) < maxRefusals {
		r.refusals = append(slices.Clip(r.refusals), *unrepaired)
		r.enqueue(action.Action, action.goals, noStep)
	}
}

// dropBlockedLogs narrows action to the logs for which it can still proceed, and reports whether
// any such log remains. If none does, the action needs no step.
//
// A log is removed if the planner has already withheld a step for it (see run.refusals). The
// explanation for that log is then queued, so that the plan says why the log is left out. An action
// that cannot be applied to single logs (see perLog) stays unchanged, and the result
// is true.
func (r *run) dropBlockedLogs(action *queuedAction) bool {
	if len(r.refusals) == 0 || definitionOf(action.Kind).planned != perLog {
		return true
	}
	capture := r.model.capture()
	logs := action.Args.Logs
	if len(logs) == 0 {
		logs = allLogs(capture)
	}
	for _, refusal := range r.refusals {
		rest := lists.Filter(logs, func(id cluster.LogID) bool { return !lists.HasSorted(refusal.Args.Logs, id) })
		if len(rest) < len(logs) {
			logs = rest
			r.enqueue(refusal, action.goals, noStep)
		}
	}
	action.Args.Logs = logs
	if action.Kind == actions.TrimLogs {
		action.Args.Partitions = retire.PartitionsOf(capture.Snapshot, logs)
	}
	return len(logs) > 0
}

// mergeGoals collects the actions of some goals into a queue, sorted in the order in which their
// steps should be taken. Actions that a single step can carry out are merged into one. members are
// the indexes in goals of the goals to include.
func mergeGoals(goals []remedies.Goal, members []int) (queue []queuedAction) {
	type request struct {
		action     *actions.Action
		rank, goal int
	}
	var requests []request
	for _, member := range members {
		list := goals[member].Actions
		for i, rank := range ranks(list) {
			requests = append(requests, request{action: &list[i], rank: rank, goal: member})
		}
	}
	for _, same := range lists.GroupBy(requests, func(r request) actionKey { return keyOf(r.action) }) {
		// At first, an action serves only the goals that ask for it. run.withdraw later adds the goals
		// that need it as a prerequisite.
		askers := slices.Compact(lists.Map(same, func(r request) int { return r.goal }))
		queue = append(queue, queuedAction{
			Action:  mergeActions(lists.Map(same, func(r request) actions.Action { return *r.action })),
			rank:    same[0].rank,
			goals:   askers,
			askers:  askers,
			follows: noStep,
		})
	}
	slices.SortStableFunc(queue, func(a, b queuedAction) int { return cmp.Compare(a.rank, b.rank) })
	return queue
}

// ranks returns a sort key for each action in list. The keys determine the order of the steps.
//
// Normally the key is the result of rankOf. The exception is an independent action, whose step can
// be taken at any time. It stays with its neighbors in list: it sorts directly after the preceding
// action that is not independent or, if there is none, directly before the next such action.
func ranks(list actions.List) []int {
	ranks := make([]int, len(list))
	anchor := slices.IndexFunc(list, func(action actions.Action) bool { return !isIndependent(&action) })
	for i := range list {
		switch {
		case anchor < 0: // all actions are independent
			ranks[i] = rankOf(&actions.Action{Kind: actions.EditConfiguration})
		case !isIndependent(&list[i]):
			ranks[i] = rankOf(&list[i])
			anchor = i
		case i < anchor:
			ranks[i] = rankOf(&list[anchor]) - 1
		default:
			ranks[i] = rankOf(&list[anchor]) + 1
		}
	}
	return ranks
}

// rankOf returns the sort key that determines the position of an action's step. Steps normally
// follow the order in which the catalog lists their kinds. The keys have gaps, so that other
// actions can be sorted in between.
//
// There are two exceptions. An action that warns against restarts (RiskRestart) sorts directly
// after RecaptureNodes, so that the operator reads the warning before the repairs. A NoKnownRepair
// action that warns against a command (RiskCommand) sorts before the final steps, which refer the
// operator to another report. If the warning is about the last copies of some partitions, the flush
// that saves these copies still comes before it.
func rankOf(action *actions.Action) int {
	const spacing = 4 // leaves a rank on either side of each kind, and one halfway to the next
	if action.Kind == actions.NoKnownRepair && action.Risk == actions.RiskRestart && len(action.Args.Partitions) > 0 {
		return spacing*definitionOf(actions.FlushReplicas).index + spacing/2
	}
	if action.Risk == actions.RiskRestart {
		return spacing*definitionOf(actions.RecaptureNodes).index + spacing/2
	}
	if action.Kind == actions.NoKnownRepair && action.Risk == actions.RiskCommand {
		return spacing*definitionOf(actions.AwaitActiveReplicas).index + spacing/2
	}
	return spacing * definitionOf(action.Kind).index
}

// enqueue inserts action into the queue, at the position that its rank determines. If a queued
// action can share a step with it, the two are merged. goals and follows become the fields of the
// queuedAction with these names.
func (r *run) enqueue(action actions.Action, goals []int, follows int) {
	queued := r.withdraw(action, goals)
	queued.follows = follows
	if action.Kind == actions.NoKnownRepair { // it replaces an action that each of the goals asked for
		queued.askers = queued.goals
	}
	i := slices.IndexFunc(r.queue, func(other queuedAction) bool { return other.rank > queued.rank })
	if i < 0 {
		i = len(r.queue)
	}
	r.queue = slices.Insert(slices.Clone(r.queue), i, queued)
}

// withdraw takes a request for the same step as action out of the queue, and returns both merged
// into one entry. So the plan does not get the step twice. If the queue has no such request, the
// entry holds only action and its goals. The caller decides whether to queue the entry.
func (r *run) withdraw(action actions.Action, goals []int) queuedAction {
	var askers []int
	key := keyOf(&action)
	hasSameKey := func(other queuedAction) bool { return other.Kind == action.Kind && keyOf(&other.Action) == key }
	if i := slices.IndexFunc(r.queue, hasSameKey); i >= 0 {
		action = mergeActions(actions.List{r.queue[i].Action, action})
		goals = slices.Concat(r.queue[i].goals, goals)
		askers = r.queue[i].askers
		r.queue = slices.Delete(slices.Clone(r.queue), i, i+1)
	}
	return queuedAction{Action: action, rank: rankOf(&action), goals: goals, askers: askers, follows: noStep}
}

// reuseEarlierStep reports whether action needs no new step, because an earlier step has achieved
// its effect, or because the effect already held in the capture. In the first case, it records that
// the earlier step also serves the goals of action.
func (r *run) reuseEarlierStep(action queuedAction) bool {
	var step int
	switch isDone := definitionOf(action.Kind).isDone; {
	case isDone == nil:
		step = slices.IndexFunc(r.done, func(done doneStep) bool { return covers(&done.action, &action.Action) })
		if step < 0 {
			return false
		}
	case isDone(&r.model, action.Args):
		step = r.stepThatAchieved(func(model *model) bool { return isDone(model, action.Args) })
	default:
		return false
	}
	if step != noStep { // otherwise the effect already held in the capture
		r.assignments = append(r.assignments, assignment{step, action.goals, action.askers})
	}
	return true
}

// stepThatAchieved returns the index in r.done of the step that most recently made the predicate
// holds true. It returns noStep if the predicate was true from the beginning. The predicate must be
// true for the current model, r.model.
func (r *run) stepThatAchieved(holds func(*model) bool) int {
	for i := len(r.done) - 1; i >= 0; i-- {
		if definitionOf(r.done[i].action.Kind).effect != nil && !holds(&r.done[i].before) {
			return i
		}
	}
	return noStep
}

// maxDepth limits the recursion of place, in which a step needs an earlier step to establish a
// precondition, that step needs another one, and so on.
const maxDepth = 8

// place adds the step for action, preceded by the steps that establish its preconditions. It adds
// no step for an action that is already done, that has to wait for a new capture, or at which the
// plan has to fork. depth is the depth of the recursion, and is 0 for an action from the queue.
//
// The result is normally nil. If a precondition cannot be established, the result is an action that
// explains this, for the plan to print instead. The caller must then discard r, which may contain
// steps that only prepared the withheld step.
func (r *run) place(action queuedAction, depth int) (unrepaired *actions.Action) {
	entry := definitionOf(action.Kind)
	start := len(r.done)
	var attempted []*precondition
	for { // each round establishes one precondition
		isCovered := entry.isDone != nil && r.reuseEarlierStep(action) // a prerequisite may have done it
		if isCovered || r.leaveToNextReport(action, forOtherStep) {
			return nil
		}
		if r.needsFork || r.mustForkAt(&action.Action) {
			r.needsFork = true
			return nil
		}
		unmet := entry.firstFailed(&r.model, action.Args)
		if unmet == nil {
			break
		}
		remedy := unmet.remedy(&r.model, action.Args)
		if len(remedy) == 0 || depth == maxDepth || slices.Contains(attempted, unmet) {
			return unmet.unrepaired(&r.model, action.Args)
		}
		attempted = append(attempted, unmet)
		waiting := len(r.waitingGoals)
		if unrepaired := r.placeAll(remedy, action.goals, depth+1); unrepaired != nil {
			return unrepaired
		}
		if len(r.waitingGoals) > waiting { // a prerequisite was left to the next report, and so is the action
			return nil
		}
	}
	action = r.withNextTrim(action)
	r.apply(action, r.prerequisitesOf(&action.Action, start))
	r.complete(action, depth)
	return nil
}

// withNextTrim merges two consecutive trims into one step. If action is a trim, and the first
// queued action is also a trim, it removes that trim from the queue and returns the merged action.
// The second trim may have been queued by a prerequisite of the first. In all other cases, and if a
// precondition of the merged trim fails, it returns action unchanged.
func (r *run) withNextTrim(action queuedAction) queuedAction {
	if action.Kind != actions.TrimLogs || len(r.queue) == 0 || keyOf(&r.queue[0].Action) != keyOf(&action.Action) {
		return action
	}
	merged := mergeActions(actions.List{action.Action, r.queue[0].Action})
	if definitionOf(merged.Kind).firstFailed(&r.model, merged.Args) != nil {
		return action
	}
	next := r.pop()
	action.Action, action.follows = merged, max(action.follows, next.follows)
	action.goals, action.askers = slices.Concat(action.goals, next.goals), slices.Concat(action.askers, next.askers)
	return action
}

// placeAll adds the steps for the actions in list at once, ahead of the queued actions. It merges
// and sorts the actions, and calls place for each one, passing on depth. The new steps serve the
// given goals.
//
// If an action cannot be placed, placeAll stops and returns the explanation that place returned.
// Otherwise it returns nil.
func (r *run) placeAll(list actions.List, goals []int, depth int) (unrepaired *actions.Action) {
	for _, merged := range mergeGoals([]remedies.Goal{{Actions: list}}, []int{0}) {
		action := r.withdraw(merged.Action, goals)
		if unrepaired := r.place(action, depth); unrepaired != nil {
			return unrepaired
		}
	}
	return nil
}

// prerequisitesOf returns the indexes in r.done of the steps that establish the preconditions of
// action. The steps in r.done[start:] were added for that purpose, so all of them are included. So
// is any earlier step that made one of the preconditions hold.
func (r *run) prerequisitesOf(action *actions.Action, start int) (prerequisites []int) {
	for i := start; i < len(r.done); i++ {
		prerequisites = append(prerequisites, i)
	}
	for _, required := range definitionOf(action.Kind).preconditions() {
		mayHold := func(model *model) bool { return required.holds(model, action.Args) != sim.No }
		if i := r.stepThatAchieved(mayHold); i != noStep {
			prerequisites = append(prerequisites, i)
		}
	}
	return prerequisites
}

// apply appends the step for action to the plan, and updates r.model to the state of the cluster
// after that step. The caller must have established the action's preconditions. prerequisites are
// the indexes in r.done of the steps that did so.
func (r *run) apply(action queuedAction, prerequisites []int) {
	entry := definitionOf(action.Kind)
	before := r.model
	before.endedRules = r.rulesEndedBy(action)
	before.neededStarts = r.neededStarts(action, prerequisites)
	step := entry.instantiate(&before, &action.Action)
	step.Branch, step.When = r.branch, r.when
	addServerNames(&step, before.capture().Snapshot)
	r.model = before.after(&action.Action)
	r.hasEnded = entry.endsPlan
	r.model.checked = slices.Concat(before.checked, step.Checks)
	r.assignments = append(r.assignments, assignment{len(r.done), action.goals, action.askers})
	r.done = append(r.done, doneStep{
		placed:        &placedStep{Step: step, origin: r.originOf(action)},
		action:        action.Action,
		before:        before,
		prerequisites: prerequisites,
		follows:       action.follows,
	})
}

// neededStarts returns, in ascending order, the nodes that the operator must see running before
// taking the step for action. These are nodes that earlier steps have started or repaired. The
// planner assumes that every start succeeds, but if a real node stays down, a step that depends on
// it would fail or do harm.
//
// To find out, it evaluates the preconditions of action as if all those nodes had stayed down, and
// the operator had skipped the steps that need them. If a precondition then fails, it returns all
// those nodes. Otherwise, and for a step of a fixed procedure, it returns the nodes that the step's
// prerequisites need. prerequisites are indexes in r.done.
//
// The result is nil for a step that is meant for the case that a start fails. It is also nil for a
// step that does not change the cluster, such as a wait, unless that step is part of a maintenance
// operation (see definition.isMaintenance).
func (r *run) neededStarts(action queuedAction, prerequisites []int) (needed []cluster.NodeID) {
	entry := definitionOf(action.Kind)
	started := r.model.repaired
	appliesIfStartFails := entry.planned == asFallback || entry.givesUpDisk && lists.Overlap(action.Args.Nodes, started)
	if len(started) == 0 || appliesIfStartFails || entry.isPassive && !entry.isMaintenance {
		return nil
	}
	unskipped := r.done[0].before
	for i := range r.done {
		if len(r.done[i].before.neededStarts) == 0 {
			unskipped = unskipped.after(&r.done[i].action)
		}
	}
	withoutStarts := r.model
	withoutStarts.progress = unskipped.progress
	withoutStarts.repaired = nil
	if entry.planned != inProcedure && entry.firstFailed(&withoutStarts, action.Args) != nil {
		return started
	}
	for _, i := range prerequisites {
		needed = lists.SortedUnion(needed, r.done[i].before.neededStarts)
	}
	return needed
}

// originOf returns the StepOrigin of the step for action, which records why the step is in the
// plan. The result is incomplete: Plan.recordStage later sets the field Stage, and may remove some
// of the Goals.
func (r *run) originOf(action queuedAction) StepOrigin {
	origin := StepOrigin{Goals: action.goals}
	if r.branch == actions.DiskKept {
		origin.Disks = r.model.disksInQuestion
	}
	return origin
}

// rulesEndedBy returns, in ascending order, the ids of the rules whose findings should be gone once
// the operator has taken the step for action. A finding should be gone if action is the last of the
// actions that repair it.
func (r *run) rulesEndedBy(action queuedAction) (rules []string) {
	for _, i := range action.askers {
		goal := r.goals[i]
		// While the log metadata has no room, steps that need a new segment are withheld. The findings of
		// other goals may therefore remain after their last action.
		mayNeedRoom := r.model.isMakingRoom() && !goal.Actions.Has(actions.MakeRoomForLogMetadata)
		if goal.Rule != "" && !mayNeedRoom && slices.Max(ranks(goal.Actions)) == action.rank {
			rules = append(rules, goal.Rule)
		}
	}
	return lists.SortedUnion(rules)
}

// applyProcedure adds one step for each action of procedure, exactly in the given order. Unlike
// place, it does not check preconditions, and never merges or omits an action. The new steps serve
// the given goals. follows is the index in r.done of the step that began the procedure.
func (r *run) applyProcedure(procedure actions.List, goals []int, follows int) {
	for _, action := range procedure {
		r.apply(queuedAction{Action: action, goals: goals, follows: follows}, nil)
	}
}

// complete is called after the step for action has been added. It adds the steps that must follow
// directly, which the action's catalog entry lists in its fields procedure and then. depth is
// passed on to place.
//
// If the step allows log servers to start with empty disks, those servers may lose records. If so,
// complete also queues a trim of the logs whose nodesets list them. If the step raises only the
// replication of the logs for now, complete queues that of the partitions.
func (r *run) complete(action queuedAction, depth int) {
	last := len(r.done) - 1
	step := r.done[last]
	emptied := lists.Without(r.model.mayStartEmpty, step.before.mayStartEmpty)
	if r.model.mayHoldRecords(emptied...) {
		logs := r.model.logsOn(emptied)
		r.enqueue(retire.TrimAction(r.model.capture().Snapshot, logs...), action.goals, last)
	}
	if action.Kind == actions.RaiseReplication && step.before.raisesPartitionsLater(action.Args.Replication) {
		r.enqueue(actions.RaisePartitionReplication.For(action.Args), action.goals, last)
	}
	entry := definitionOf(action.Kind)
	if entry.procedure != nil {
		r.applyProcedure(entry.procedure(&step.before, action.Args), action.goals, last)
	}
	if entry.then == nil {
		return
	}
	for _, next := range entry.then(&step.before, action.Args) {
		attempt := r.clone()
		queued := attempt.withdraw(next, action.goals)
		queued.follows = last
		if attempt.place(queued, depth) == nil {
			*r = *attempt
		} else {
			r.enqueue(next, action.goals, last) // planQueue retries it, or states why it is withheld
		}
	}
}

// addStepsToParts records which steps each goal of the current stage needs, by appending them to
// parts[i], where i is the index of the goal. Besides the steps for the goal's own actions, it
// includes the steps that prepare or complete them.
func (r *run) addStepsToParts(parts [][]*placedStep) {
	for _, assigned := range r.assignments {
		related := r.relatedSteps(assigned.step)
		for _, goal := range assigned.goals {
			for _, i := range related {
				parts[goal] = append(parts[goal], r.done[i].placed)
			}
		}
	}
}

// relatedSteps returns the given step together with all steps that prepare or complete it, directly
// or indirectly. The argument and the results are indexes in r.done.
func (r *run) relatedSteps(step int) []int {
	related := []int{step}
	for visited := 0; visited < len(related); visited++ { // related grows meanwhile
		current := related[visited]
		for i := range r.done {
			isRelated := r.done[i].follows == current || slices.Contains(r.done[current].prerequisites, i)
			if isRelated && !slices.Contains(related, i) {
				related = append(related, i)
			}
		}
	}
	return related
}

// recordAskers sets origin.Goals for the steps of the current stage, so that a report can say which
// problems each step repairs. A step is attributed to the goals that asked for its action directly.
// If there are none, because the step only prepares or completes other steps, its origin keeps the
// goals of those steps.
func (r *run) recordAskers() {
	askers := make(map[int][]int) // by step
	for _, assigned := range r.assignments {
		askers[assigned.step] = append(askers[assigned.step], assigned.askers...)
	}
	for step, goals := range askers {
		if len(goals) > 0 {
			placed := r.done[step].placed
			placed.askers = lists.SortedUnion(placed.askers, goals)
			placed.origin.Goals = placed.askers
		}
	}
}
