package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// This file decides where a plan ends: where the outage ends, or where the next step depends on a
// result. The next report plans the rest, from facts. isForNextReport decides that for each action.

// An earlyEnd is the state of a run that tries to end before the whole plan does: in an outage
// before the round of restarts, and otherwise after the starts of the nodes that are down or
// starting.
type earlyEnd struct {
	// whole has the numbered steps of the whole plan. It is nil if the run is that of the whole
	// plan.
	whole []*placedStep
	// isReached is true once the run has left an action to the next report for this reason.
	isReached bool
}

// UpToNextCapture returns the part of p that does not run ahead of its capture, or p itself. Such a
// part ends with a step that asks for a new capture. It ends only where the next report is certain
// to find the remaining steps again. The goals must be those of a check: a command such as
// removable needs its whole plan.
//
// The part is planned anew, because a step before the end is worded differently without the fork.
func (p *Plan) UpToNextCapture() *Plan {
	if !p.start.model.runsAhead(p.numbered) {
		return p
	}
	return p.shortenedIf((*run).mayEndEarly)
}

// UpToCaptureOfCheck is like UpToNextCapture, for other goals on a cluster whose check ends early.
// That check has shown that the end is safe, so further goals cannot move it.
func (p *Plan) UpToCaptureOfCheck() *Plan { return p.shortenedIf((*run).hasPlaceToEnd) }

// shortenedIf plans p anew with an early end. It returns p itself unless mayEnd accepts that run.
func (p *Plan) shortenedIf(mayEnd func(*run) bool) *Plan {
	start := p.start.clone()
	start.model.earlyEnd.whole = p.numbered
	if part, main := planFrom(start); mayEnd(main) {
		return part
	}
	return p
}

// runsAhead reports whether some of steps rest on a state that the capture does not show yet.
//
// Measured with Restate 1.7.12 and 1.8.1: while one worker of a round was down or starting, the
// whole plan had the operator bring back a removed node, which failed requests. In an outage, it
// had a round of restarts without the gate, although its first step ended the outage.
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

// mayEndEarly reports whether the finished run has ended before the whole plan, at a place where
// that is safe.
func (r *run) mayEndEarly() bool {
	return r.hasPlaceToEnd() && !slices.ContainsFunc(r.startedNodes(), r.model.isStartInDoubt) &&
		!slices.ContainsFunc(r.omittedSteps(), r.model.mayBeForgotten)
}

// hasPlaceToEnd reports whether the finished run has ended before the whole plan, after a start or in
// an outage, and not within a procedure.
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

// hasBegunEmptyStart reports whether a step has prepared or made the start of a server without its
// old data, which includes a stand-in. No capture shows how far such a procedure has come.
func (r *run) hasBegunEmptyStart() bool {
	return len(r.model.keptStopped)+len(r.model.inspected) > 0 || slices.ContainsFunc(r.done, func(step doneStep) bool {
		entry := definitionOf(step.action.Kind)
		return entry.givesUpDisk || entry.isFixed
	})
}

// omittedSteps returns the steps of the whole plan that the current branch of the run lacks, or has
// in other words. The last steps that only ask for a new capture do not count.
func (r *run) omittedSteps() []*placedStep {
	return lists.Filter(r.model.earlyEnd.whole, func(step *placedStep) bool {
		isDone := slices.ContainsFunc(r.done, func(done doneStep) bool { return done.placed.Equal(step.Step) })
		return !isDone && step.Action != actions.CheckAgain && step.SharesPathWith(actions.Step{Branch: r.branch})
	})
}

// mayBeForgotten reports whether the next report may lack step, although it is still needed. m is
// the model at the end of the plan.
func (m *model) mayBeForgotten(step *placedStep) bool {
	data := m.status.Evidence().Durability
	switch step.Action {
	case actions.TrimLogs: // the signs of a damaged log store are only in the memory of its process
		return m.mayTrimLackFinding() || len(data.LogStores.Short) > 0
	case actions.CreateMissingSnapshots, actions.AbandonSnapshots:
		// Once the destinations agree, no capture shows which repository has a snapshot.
		hasSnapshotOrTrim := func(p *durability.Partition) bool { return p.Trimmed != nil || p.SnapshotLSN > 0 }
		return step.origin.Stage == remedies.Repair || len(data.PartitionsWhere(hasSnapshotOrTrim)) > 0
	case actions.NoKnownRepair: // it states a loss or a prohibition, and the verdict depends on it
		return true
	}
	return false
}

// An occasion is the reason why the planner considers an action.
type occasion int

const (
	fromQueue    occasion = iota // a goal asks for the action, and it is next in order
	forOtherStep                 // the action is being placed, perhaps for the sake of another step
)

// leaveToNextReport reports whether action gets no step in this plan. Its goals then get the last
// step of the plan.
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

// isForNextReport reports whether action depends on a result that only a new capture shows.
func (r *run) isForNextReport(action *queuedAction, why occasion) bool {
	if r.hasEnded || r.isBeyondEarlyEnd(action, why) {
		return true
	}
	return why == fromQueue && r.canWait(action) // a prerequisite cannot wait
}

// isBeyondEarlyEnd reports whether the run tries to end early, and action lies beyond that end. An
// urgent step keeps its prerequisites, except for a round of restarts, a trim or an old disk.
func (r *run) isBeyondEarlyEnd(action *queuedAction, why occasion) bool {
	entry := definitionOf(action.Kind)
	model := &r.model
	isRound := entry.kind == actions.ConfigureSnapshots
	switch {
	case model.earlyEnd.whole == nil, entry.isFallback, r.branch == actions.DiskKept:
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

// endsAfterStarts reports whether the run tries to end once the nodes that are down have started.
func (m *model) endsAfterStarts() bool { return m.earlyEnd.whole != nil && !m.hasOutage() }

// withoutRemovalsInOutage returns goals or, during an outage, a copy in which no finding ends its
// repair with the question whether a node can be removed. The outage may need that node.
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

// canWait reports whether an action is left to the next report, because the steps so far may have
// ended the outage.
func (r *run) canWait(action *queuedAction) bool {
	entry := definitionOf(action.Kind)
	model := &r.model
	if !model.hasOutage() || r.branch == actions.DiskKept {
		return false
	}
	appliesIfStartFails := entry.givesUpDisk && lists.Overlap(action.Args.Nodes, model.repaired)
	if appliesIfStartFails || entry.isFallback || entry.recaptures || entry.endsPlan {
		return false
	}
	return r.canWaitInOutage(action)
}

// canWaitInOutage is canWait for a cluster that was captured in an outage, and for an action that
// is neither a fallback nor a request for a new capture.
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

// hasMatchedCapacity reports whether a step has matched the number of log servers, or of workers,
// and their replication.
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

// describeOutage returns a sentence about what is certain to be unavailable in the model, once the
// logs reopened have a new segment. It returns nil if nothing is. The cluster must have been
// assessed.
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
// or states that no repair is known. The last step belongs to goals, and to the goals that wait.
func (r *run) end(goals []int) {
	goals = slices.Concat(goals, r.waitingGoals)
	if endsEarly := r.model.earlyEnd.isReached && !r.hasEnded; endsEarly || !r.isConcluded() {
		r.apply(queuedAction{Action: actions.Action{Kind: actions.CheckAgain}, follows: noStep}, nil)
	}
	r.hasEnded = true
	r.assignments = append(r.assignments, assignment{step: len(r.done) - 1, goals: goals})
}

// varyEarlyEnd words the last step of a plan that ends early. A node that is starting has
// no other step that says what to do if it never returns.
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
