package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// A run is the planner's state while it adds steps to one branch of a plan: the queued actions, the
// steps so far, and the model after these steps. A copy is independent of the original, because
// each list is either replaced, or appended to only after slices.Clip.
type run struct {
	model model
	// branch and when are those of the next steps. They are empty before the fork.
	branch actions.Branch
	when   message.Message
	// goals are all goals of the plan. The other fields refer to them by their indexes.
	goals []remedies.Goal
	// stageStart is the index in done of the first step of the current stage.
	stageStart int
	// outageGoals are the goals of the current stage that describe an outage, and waitingGoals
	// those with an action that is left to the next report.
	outageGoals, waitingGoals []int
	// asksForOldDisk is true if the current stage has an action of phaseUseOldDisks.
	asksForOldDisk bool
	// wasOutageOver caches the result of isOutageOver for the first outageCheckedAt steps.
	wasOutageOver   bool
	outageCheckedAt int
	// needsFork is true once the run has stopped at an action for which mustForkAt is true.
	needsFork bool
	// queue holds the actions of the current stage that have no step yet, in order.
	queue []queuedAction
	done  []doneStep
	// assignments link the goals of the current stage to their steps.
	assignments []assignment
	// refusals are the actions that replaced a step which was withheld for only some logs. Each states
	// why its Args.Logs cannot be sealed or trimmed.
	refusals actions.List
	// hasEnded is true after a step that ends the plan. It is the last of done.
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

// A doneStep is a step that the run has applied to its model.
type doneStep struct {
	placed *placedStep
	action actions.Action
	before model
	// prerequisites are the indexes of the steps that establish its preconditions, and follows is
	// as in a queuedAction.
	prerequisites []int
	follows       int
}

// An assignment records which goals a step serves. step is an index in run.done, and goals are
// indexes in run.goals.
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

// planStage adds the steps of one stage. members are the indexes of the stage's goals in r.goals.
// If the stage forks, it returns a new run for the branch DiskKept, followed by r, which has become
// the branch DiskLost. Otherwise it returns only r.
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

// beginStage queues the actions of the goals with the indexes members, and resets the fields that
// describe the current stage.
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

// planQueue adds the steps for the queued actions, until none is left or the run needs a fork.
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

// maxRefusals limits the length of run.refusals, and thus how often an action is retried with fewer
// logs.
const maxRefusals = 6

// placeOrExplain adds the step for action, after the steps that establish its preconditions. If a
// precondition cannot be established, it queues the refusal instead. If the refusal concerns only
// some logs, and the action is worth doing for the others, it also queues the action again.
func (r *run) placeOrExplain(action queuedAction) {
	attempt := r.clone()
	unrepaired := attempt.place(action, 0)
	if unrepaired == nil {
		*r = *attempt
		return
	}
	// The attempt is discarded: steps that only prepare this one would be in vain.
	r.enqueue(*unrepaired, action.goals, noStep)
	mayProceedForOtherLogs := definitionOf(action.Kind).isPerLog && len(unrepaired.Args.Logs) > 0
	if mayProceedForOtherLogs && len(r.refusals) < maxRefusals {
		r.refusals = append(slices.Clip(r.refusals), *unrepaired)
		r.enqueue(action.Action, action.goals, noStep)
	}
}

// dropBlockedLogs removes from action the logs for which an earlier step was withheld (see
// run.refusals). It queues each refusal that caused a removal, so that the plan explains the gap.
// It returns false if no log remains, so that the action needs no step. It changes only actions
// whose catalog entry sets isPerLog.
func (r *run) dropBlockedLogs(action *queuedAction) bool {
	if len(r.refusals) == 0 || !definitionOf(action.Kind).isPerLog {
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

// mergeGoals returns the queue for one stage: the actions of its goals, in the order of their
// steps. Actions that one step can carry out are merged. members are the indexes of the stage's
// goals in goals.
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

// ranks returns the place of each action in the order of a stage. That is the place of its kind in
// the catalog, except that an independent action stays directly behind the action that it follows
// in the list, or else directly before the next one.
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

// rankOf returns the sort key of an action: the index of its kind in the catalog, multiplied to
// leave gaps. There are two exceptions. An action that itself sets RiskRestart directly follows
// RecaptureNodes, so that the operator reads it before the repairs. A NoKnownRepair with
// RiskCommand precedes the final steps that refer the operator to another report.
func rankOf(action *actions.Action) int {
	const spacing = 4 // leaves a rank on either side of each kind, and one halfway to the next
	if action.Risk == actions.RiskRestart {
		return spacing*definitionOf(actions.RecaptureNodes).index + spacing/2
	}
	if action.Kind == actions.NoKnownRepair && action.Risk == actions.RiskCommand {
		return spacing*definitionOf(actions.AwaitActiveReplicas).index + spacing/2
	}
	return spacing * definitionOf(action.Kind).index
}

// enqueue adds an action to the queue, or merges it with a queued one that has the same key.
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

// withdraw returns action, merged with the queued action that has the same key, if there is one. It
// takes that one out of the queue.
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

// reuseEarlierStep reports whether the action is already done, and so needs no new step. If an
// earlier step did it, that step is assigned to the goals of the action.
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

// stepThatAchieved returns the index of the latest step before which holds was false, or noStep.
// holds must be true in the present model.
func (r *run) stepThatAchieved(holds func(*model) bool) int {
	for i := len(r.done) - 1; i >= 0; i-- {
		if definitionOf(r.done[i].action.Kind).effect != nil && !holds(&r.done[i].before) {
			return i
		}
	}
	return noStep
}

// maxDepth limits how many steps can wait for each other's preconditions.
const maxDepth = 8

// place adds a step for the action, after the steps that establish its preconditions. If a
// precondition cannot be established, it returns the action that the plan should print instead, and
// the caller must discard the run. depth is the depth of the recursion: the number of steps that
// wait for this one.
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

// placeAll merges and orders the actions of list, and calls place for each, without waiting for the
// queued actions. The new steps are assigned to the given goals. It stops at the first action that
// cannot be placed. depth and the result are as for place.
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

// apply adds the step for an action whose preconditions hold, and applies its effect to the model.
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

// neededStarts returns, in ascending order, the nodes that earlier steps have started or repaired,
// and that must really work before the step for action. The model assumes that every start succeeds,
// but a real node may stay down. The operator then has to skip the step, which would fail or do harm.
//
// A step needs these nodes if one of its preconditions would fail without them, and without the
// earlier steps that need them. It also needs the nodes that its prerequisites need, because the
// operator may have skipped those steps. prerequisites are indexes in r.done.
func (r *run) neededStarts(action queuedAction, prerequisites []int) (needed []cluster.NodeID) {
	entry := definitionOf(action.Kind)
	started := r.model.repaired
	appliesIfStartFails := entry.isFallback || entry.givesUpDisk && lists.Overlap(action.Args.Nodes, started)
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
	if !entry.isFixed && entry.firstFailed(&withoutStarts, action.Args) != nil {
		return started
	}
	for _, i := range prerequisites {
		needed = lists.SortedUnion(needed, r.done[i].before.neededStarts)
	}
	return needed
}

// originOf returns the preliminary origin of the step for action. Plan.recordStage later sets its
// stage, and narrows its goals.
func (r *run) originOf(action queuedAction) StepOrigin {
	origin := StepOrigin{Goals: action.goals}
	if r.branch == actions.DiskKept {
		origin.Disks = r.model.disksInQuestion
	}
	return origin
}

// rulesEndedBy returns, in ascending order, the rules whose findings should disappear after the
// step for action, because it is the last action that they ask for.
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

// applyProcedure adds one step for each action of a fixed procedure, in order. No action is merged
// with another, or left out. The parameter follows is the index in r.done of the step that the
// procedure completes.
func (r *run) applyProcedure(procedure actions.List, goals []int, follows int) {
	for _, action := range procedure {
		r.apply(queuedAction{Action: action, goals: goals, follows: follows}, nil)
	}
}

// complete adds the steps that must directly follow the step just added for action (see the fields
// procedure and then of a definition). If that step allows servers to start with empty disks, and
// they may have held records, it also queues a trim of the logs whose nodesets contain them.
func (r *run) complete(action queuedAction, depth int) {
	last := len(r.done) - 1
	step := r.done[last]
	emptied := lists.Without(r.model.mayStartEmpty, step.before.mayStartEmpty)
	if r.model.mayHoldRecords(emptied...) {
		logs := r.model.segmentsOn(emptied).Logs()
		r.enqueue(retire.TrimAction(r.model.capture().Snapshot, logs...), action.goals, last)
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

// addStepsToParts appends the steps of each goal of the current stage to parts[goal]. It includes
// the prerequisites of these steps, and the steps that complete them.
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

// relatedSteps returns the index step, and the indexes of all steps that it depends on or that
// complete it, directly or through others.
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

// recordAskers decides which goals each step is attributed to, in its origin.Goals. These are the
// goals that contain the step's action themselves. If no goal does, the step stays attributed to
// the goals that need it as a prerequisite.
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
