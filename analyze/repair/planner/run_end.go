package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file decides where a plan ends: after the steps that end an outage, or before a step that
// depends on the result of earlier steps. The report on the next capture then plans the rest from
// the actual state. isForNextReport makes this decision for each action.

// An earlyEnd is the state of a run that tries to produce a shorter plan than NewPlan does. In an
// outage, the run ends before the round of restarts that sets the snapshot destination. Otherwise
// it ends after the steps that start the nodes that are down, or wait for those that are starting.
type earlyEnd struct {
	// whole contains the numbered steps of the unshortened plan. It is nil if the run does not try to
	// end early.
	whole []*placedStep
	// isReached is true once the run has left an action to the next report because the action lies
	// beyond the early end.
	isReached bool
}

// UpToNextCapture returns a shorter plan that omits the steps which depend on a state that the
// capture does not show yet, such as the state after a node has started. The shorter plan ends with
// a step that asks for a new capture. The result is p itself if there are no such steps, or if
// ending early is not safe, for example because the next report might not plan the omitted steps
// again.
//
// Call it only on a plan for `restate-lint check`. Other commands, such as `restate-lint
// removable`, need their whole plan.
//
// The shorter plan is computed from scratch, not cut from p. The reason is that p may split into
// two branches, by whether old disks still exist (see planFork), and the steps are worded
// differently in a plan without these branches.
func (p *Plan) UpToNextCapture() *Plan {
	if !p.start.model.runsAhead(p.numbered) {
		return p
	}
	return p.shortenedIf((*run).mayEndEarly)
}

// UpToCaptureOfCheck shortens p like UpToNextCapture, but does not test whether ending early is
// safe. Call it only if the plan that `restate-lint check` prints for the same cluster ends early.
// That plan has passed the test, and p must end at the same place even if it has further goals,
// such as those of an upgrade.
func (p *Plan) UpToCaptureOfCheck() *Plan { return p.shortenedIf((*run).hasPlaceToEnd) }

// shortenedIf plans the goals of p again, with an early end. It returns the new plan if mayEnd
// returns true for its finished run, and otherwise p.
func (p *Plan) shortenedIf(mayEnd func(*run) bool) *Plan {
	start := p.start.clone()
	start.model.earlyEnd.whole = p.numbered
	if part, main := planFrom(start); mayEnd(main) {
		return part
	}
	return p
}

// runsAhead reports whether some of the given steps depend on a state that the capture does not
// show yet. In an outage, that is true of the round of restarts that sets the snapshot destination.
// Otherwise it is true if a step starts or awaits nodes, and the plan also forks, or has such a
// round or a trim in the stage Repair.
//
// Measured with Restate 1.7.12 and 1.8.1: while one worker of a round was down or starting, the
// unshortened plan told the operator to bring back a removed node, which made requests fail. In an
// outage, that plan contained a round of restarts without the gate, although its first step ended
// the outage.
func (m *model) runsAhead(steps []*placedStep) bool {
	if m.hasOutage() {
		isRound := func(step *placedStep) bool { return step.Action == actions.ConfigureSnapshots }
		return slices.ContainsFunc(steps, isRound)
	}
	isStart := func(step *placedStep) bool { return definitionOf(step.Action).startsRegisteredNodes() }
	return slices.ContainsFunc(steps, isStart) && slices.ContainsFunc(steps, func(step *placedStep) bool {
		restartsOrTrims := step.Action == actions.ConfigureSnapshots || step.Action == actions.TrimLogs
		isNeededByError := restartsOrTrims && step.origin.Stage == remedies.Repair
		return step.Branch != "" || isNeededByError
	})
}

// mayEndEarly reports whether the finished run is a safe replacement for the whole plan. It must
// have ended early (see hasPlaceToEnd), none of its starts may be in doubt, and the next report
// must be certain to include each omitted step that is still needed.
func (r *run) mayEndEarly() bool {
	return r.hasPlaceToEnd() && !slices.ContainsFunc(r.startedNodes(), r.model.isStartInDoubt) &&
		!slices.ContainsFunc(r.omittedSteps(), r.model.mayBeForgotten)
}

// hasPlaceToEnd reports whether the finished run has reached an early end at a suitable place:
// after starting or awaiting nodes, or in an outage. The result is false if a step has begun an
// empty start or a fixed procedure, which must not be interrupted.
func (r *run) hasPlaceToEnd() bool {
	return r.model.earlyEnd.isReached && (len(r.startedNodes()) > 0 || r.model.hasOutage()) && !r.hasBegunEmptyStart()
}

// startedNodes returns the registered nodes that the steps so far start, or wait for.
func (r *run) startedNodes() (started []cluster.NodeID) {
	for _, step := range r.done {
		if definitionOf(step.action.Kind).startsRegisteredNodes() {
			started = slices.Concat(started, step.action.Args.Nodes, step.action.Args.OtherNodes)
		}
	}
	return started
}

// isStartInDoubt reports whether the start of the node id can lose writes, or may bring up
// something other than that node with its data. A provisioning log server may start empty, and then
// looks like an intact member.
func (m *model) isStartInDoubt(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	if node == nil || m.isStartUnsafe() || node.IsUnprovisionedLogServer() {
		return true
	}
	return m.status.NodeAtAddressOf(node) != nil || m.hasDone(actions.StopUnjoinedServer) ||
		m.hasDone(actions.SetAsideOtherCluster)
}

// hasBegunEmptyStart reports whether a step has prepared or carried out the start of a server
// without its old data. A stand-in counts as such a server. The plan must not end early then,
// because no capture shows how far the procedure has come.
func (r *run) hasBegunEmptyStart() bool {
	return len(r.model.keptStopped)+len(r.model.inspected) > 0 || slices.ContainsFunc(r.done, func(step doneStep) bool {
		entry := definitionOf(step.action.Kind)
		return entry.givesUpDisk || entry.planned == inProcedure
	})
}

// omittedSteps returns the steps of the whole plan that the run has not produced, or has produced
// with different wording. It ignores the recheck, and the steps of the other branch.
func (r *run) omittedSteps() []*placedStep {
	return lists.Filter(r.model.earlyEnd.whole, func(step *placedStep) bool {
		isDone := slices.ContainsFunc(r.done, func(done doneStep) bool { return done.placed.Equal(step.Step) })
		return !isDone && step.Action != actions.CheckAgain && step.SharesPathWith(actions.Step{Branch: r.branch})
	})
}

// mayBeForgotten reports whether the report on the next capture may omit step although it is still
// needed. A plan must not end before such a step. m is the model at the end of the shortened plan.
func (m *model) mayBeForgotten(step *placedStep) bool {
	data := m.status.Evidence().Durability
	switch step.Action {
	case actions.TrimLogs: // the signs of a damaged log store are only in the memory of its process
		return m.mayTrimLackFinding() || len(data.LogStores.Short) > 0
	case actions.CreateMissingSnapshots, actions.AbandonSnapshots, actions.ReplaceSnapshots:
		// Once the destinations agree, no capture shows which repository has a snapshot.
		hasSnapshotOrTrim := func(p *durability.Partition) bool { return p.Trimmed != nil || p.SnapshotLSN > 0 }
		return step.origin.Stage == remedies.Repair || len(data.PartitionsWhere(hasSnapshotOrTrim)) > 0
	case actions.NoKnownRepair: // it states a loss or a ban, and the verdict depends on it
		return true
	}
	return false
}

// An occasion identifies the point at which the planner asks whether to leave an action to the next
// report.
type occasion int

const (
	fromQueue    occasion = iota // the action was just taken from the queue
	forOtherStep                 // the action is being placed, perhaps as a prerequisite
)

// leaveToNextReport decides whether action is left to the report on the next capture, and so gets
// no step in this plan. If so, it assigns the goals of the action to the last step of the plan, and
// returns true.
func (r *run) leaveToNextReport(action queuedAction, why occasion) bool {
	switch {
	case !r.isForNextReport(&action, why):
		return false
	case r.hasEnded:
		r.assignments = append(r.assignments, assignment{step: len(r.done) - 1, goals: action.goals})
	default:
		r.waitingGoals = append(r.waitingGoals, action.goals...)
		r.model.earlyEnd.isReached = r.model.earlyEnd.isReached || r.isBeyondEarlyEnd(&action, why)
	}
	return true
}

// isForNextReport reports whether action must be left to the next report, because the plan has
// ended, or because the action depends on a result that only a new capture shows.
func (r *run) isForNextReport(action *queuedAction, why occasion) bool {
	if r.hasEnded || r.isBeyondEarlyEnd(action, why) {
		return true
	}
	return why == fromQueue && r.canWait(action) // a prerequisite cannot wait
}

// isBeyondEarlyEnd reports whether the run tries to end early, and action must be left out for that
// reason. Fallbacks and the steps of the branch DiskKept are never left out. The round of restarts
// below is the one that sets the snapshot destination.
//
// In an outage, the round of restarts and all later actions are left out, provided that an earlier
// step may have ended the outage or waits for its end.
//
// Without an outage, the round of restarts, a trim, and a step that needs or gives up an old disk
// are always left out. Any other action stays if it is urgent, warns against restarts, or prepares
// or completes a step that stays.
func (r *run) isBeyondEarlyEnd(action *queuedAction, why occasion) bool {
	entry := definitionOf(action.Kind)
	model := &r.model
	isRound := entry.kind == actions.ConfigureSnapshots
	switch {
	case model.earlyEnd.whole == nil, entry.planned == asFallback, r.branch == actions.DiskKept:
		return false
	case model.hasOutage():
		awaitsEnd := model.hasDone(
			actions.AwaitStartup, actions.AwaitNewLeaders, actions.AwaitMigration, actions.AwaitReplay)
		return model.earlyEnd.isReached || isRound && (awaitsEnd || r.mayHaveEndedOutage())
	case isRound, entry.kind == actions.TrimLogs, entry.asksForOldDisk(), entry.givesUpDisk:
		return true
	}
	return why == fromQueue && !entry.isUrgent() && action.Risk != actions.RiskRestart
}

// endsAfterStarts reports whether the run tries to end early outside an outage. It then ends after
// the steps that start the nodes that are down.
func (m *model) endsAfterStarts() bool { return m.earlyEnd.whole != nil && !m.hasOutage() }

// withoutRemovalsInOutage keeps a plan from suggesting the removal of a node that may be needed to
// end an outage. During an outage, it returns a copy of goals without the action RecheckRemovable
// in the goal of any finding that also has other actions. Otherwise it returns goals.
func (m *model) withoutRemovalsInOutage(goals []remedies.Goal) []remedies.Goal {
	if !m.hasOutage() {
		return goals
	}
	isRepair := func(action actions.Action) bool { return action.Kind != actions.RecheckRemovable }
	return lists.Map(goals, func(goal remedies.Goal) remedies.Goal {
		if goal.Rule != "" && slices.ContainsFunc(goal.Actions, isRepair) {
			goal.Actions = lists.Filter(goal.Actions, isRepair)
		}
		return goal
	})
}

// canWait reports whether action can be left to the next report, because the cluster was captured
// in an outage that the steps so far may have ended.
func (r *run) canWait(action *queuedAction) bool {
	entry := definitionOf(action.Kind)
	model := &r.model
	if !model.hasOutage() || r.branch == actions.DiskKept {
		return false
	}
	appliesIfStartFails := entry.givesUpDisk && lists.Overlap(action.Args.Nodes, model.repaired)
	if appliesIfStartFails || entry.planned == asFallback || entry.recaptures || entry.endsPlan {
		return false
	}
	return r.canWaitInOutage(action)
}

// canWaitInOutage reports whether action can be left to the next report, for a cluster that was
// captured in an outage. Its caller canWait has already handled fallbacks and requests for a new
// capture.
func (r *run) canWaitInOutage(action *queuedAction) bool {
	entry := definitionOf(action.Kind)
	model := &r.model
	if entry.kind == actions.NoKnownRepair {
		warnsOfRisk := action.Risk != ""
		return !warnsOfRisk && r.mayHaveEndedOutage()
	}
	if model.isOpenEnded && model.stateAfter(model.progress).lacksQuorum() {
		// Only the next capture shows whether the quorum is back, so the later changes wait for it.
		return entry.waitsForQuorum()
	}
	repairsOutage := lists.Overlap(r.outageGoals, action.goals)
	nextReportMayMissLoss := len(model.mayStartEmpty) > 0 // emptied nodes look like intact members
	mayBeForbidden := entry.kind == actions.StartEmpty && len(model.membersOfOpenSegments(model.lostDisks)) > 0
	if entry.isUrgent() || repairsOutage || nextReportMayMissLoss || mayBeForbidden {
		return false
	}
	return model.hasMatchedCapacity() || r.isOutageOver()
}

// hasMatchedCapacity reports whether a step has made the log servers sufficient for the log
// replication, or the workers for the partition replication.
func (m *model) hasMatchedCapacity() bool { return m.hasLogServers || m.hasWorkers }

func (m *model) hasOutage() bool { return m.isAssessed() && m.status.Service == health.Outage }

// isOutageOver reports whether the steps so far have repaired something, and nothing is certain to
// be unavailable any more.
func (r *run) isOutageOver() bool {
	if r.outageCheckedAt != len(r.done) {
		model := &r.model
		hasRepaired := len(model.repaired)+len(model.movedLogs)+len(model.freeLeaders)+len(model.freePlacements) > 0
		r.wasOutageOver = hasRepaired && model.describeOutage(model.movedLogs) == nil
		r.outageCheckedAt = len(r.done)
	}
	return r.wasOutageOver
}

// mayHaveEndedOutage reports whether a step so far brings nodes back, or changes something that an
// unavailable log or partition depends on. The model cannot rule out that this is enough: Restate
// 1.7.12 sealed a log with one member of three as soon as its partition had a leader.
func (r *run) mayHaveEndedOutage() bool {
	model := &r.model
	isSnapshotted := func(id cluster.PartitionID) bool { return model.snapshotted.includes(id) }
	isMoved := func(id cluster.LogID) bool { return lists.HasSorted(model.movedLogs, id) }
	restoresService := func(step doneStep) bool { return definitionOf(step.action.Kind).mayRestoreService() }
	return len(model.repaired)+len(model.freePlacements) > 0 || model.hasMatchedCapacity() ||
		slices.ContainsFunc(r.done, restoresService) ||
		slices.ContainsFunc(model.status.Partitions.Unavailable, isSnapshotted) ||
		slices.ContainsFunc(lists.SortedUnion(model.status.Logs.Unavailable, model.status.Logs.Unknown), isMoved)
}

// admitRemainingOutage adds a step that states what stays unavailable, if no step may change that.
func (r *run) admitRemainingOutage() {
	model := &r.model
	if len(r.outageGoals) == 0 || !model.isAssessed() || model.isOpenEnded || r.hasEnded || r.mayHaveEndedOutage() {
		return
	}
	if remains := model.describeOutage(model.status.Logs.Unavailable); remains != nil {
		action := actions.Action{Kind: actions.NoKnownRepair, Do: remains}
		r.apply(queuedAction{Action: action, goals: r.outageGoals, follows: noStep}, nil)
	}
}

// describeOutage returns a sentence about what is certain to stay unavailable after the steps so
// far, or nil if nothing is. It assumes that each log in reopened gets a new segment. The cluster
// must have been assessed.
func (m *model) describeOutage(reopened []cluster.LogID) message.Message {
	scenarios := m.status.ResponsiveView().AfterRepair(&lint.Repair{
		Nodes: m.repaired, Logs: reopened, Unfrozen: lists.SortedUnion(m.freeLeaders, m.freePlacements),
		LogReplication: m.hasLogServers, PartitionReplication: m.hasWorkers,
	})
	scenarios = m.withoutFormerMembers(scenarios, m.progress)
	logs, partitions := m.status.StoppedIn(scenarios)
	switch {
	case scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No:
		return message.New(noQuorumRefusal)
	case len(logs) > 0:
		return message.Args{Logs: logs, Count: len(logs)}.Format("No step makes {log names} writable.")
	case len(partitions) > 0:
		return message.Partitions(partitions...).Format("No step makes {partition} available.")
	}
	return nil
}

// end closes the run with a step that asks for a new capture, unless its last step does so already,
// or states that no repair is known. The last step is then assigned to the given goals, and to
// r.waitingGoals.
func (r *run) end(goals []int) {
	goals = slices.Concat(goals, r.waitingGoals)
	if endsEarly := r.model.earlyEnd.isReached && !r.hasEnded; endsEarly || !r.isConcluded() {
		r.apply(queuedAction{Action: actions.Action{Kind: actions.CheckAgain}, follows: noStep}, nil)
	}
	r.hasEnded = true
	r.assignments = append(r.assignments, assignment{step: len(r.done) - 1, goals: goals})
}

// varyEarlyEnd sets the text of the recheck in a plan that ends early. If the plan waits for nodes
// that are starting, it adds what to do if they never finish, because no other step covers that
// case.
func varyEarlyEnd(entry *definition, model *model) {
	entry.do = "The repair is not finished. Check a new capture, and follow its report: it has the remaining steps."
	if starting := model.status.NodesWith(health.NodesStarting); len(starting) > 0 && model.endsAfterStarts() {
		entry.followUp = message.Nodes(starting...).Format(
			"Only if {any} never finishes starting, get the steps from `" + removableCommand + "`.")
	}
}

// isConcluded reports whether the last step of the current branch asks for a new capture, ends the
// plan, or states that no repair is known.
func (r *run) isConcluded() bool {
	if len(r.done) == 0 {
		return false
	}
	last := r.done[len(r.done)-1].placed
	entry := definitionOf(last.Action)
	isFinal := entry.recaptures || entry.endsPlan || last.Action == actions.NoKnownRepair
	isInBranch := last.Branch == r.branch || r.hasEnded // see moveRecheckOutOfFork
	return isFinal && isInBranch
}
