package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// This file decides where a plan ends: where the outage ends, or where the next step depends on a
// result. The next report plans the rest, from facts.

// withoutRemovalsInOutage returns goals or, during an outage, a copy in which no finding ends its
// repair with the question whether a node can be removed. The outage may need that node.
func (m *model) withoutRemovalsInOutage(goals []Goal) []Goal {
	if !m.hasOutage() {
		return goals
	}
	isRepair := func(action actions.Action) bool { return action.Kind != actions.RecheckRemovable }
	return lists.Map(goals, func(goal Goal) Goal {
		if goal.Rule != "" && slices.ContainsFunc(goal.Actions, isRepair) {
			goal.Actions = lists.Filter(goal.Actions, isRepair)
		}
		return goal
	})
}

// canWait reports whether an action is left to the next report, because the steps so far may have
// ended the outage, or have stopped the workers.
func (r *run) canWait(action *queuedAction) bool {
	entry := definitionOf(action.Kind)
	model := &r.model
	if model.hasDone(actions.StopWorkers) { // other steps would need the workers, or start them
		needsNoWorker := entry.phase == phasePreserve || entry.isIndependent || entry.kind == actions.NoKnownRepair
		forbidsStarts := entry.kind == actions.PreserveCluster || entry.kind == actions.ReadGuide
		return !needsNoWorker && !forbidsStarts
	}
	if !model.hasOutage() || r.branch == actions.DiskKept {
		return false
	}
	appliesIfStartFails := entry.givesUpDisk && intersect(action.Args.Nodes, model.repaired)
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
		changesCluster := len(entry.requires) > 0
		return changesCluster && entry.phase >= phaseUseOldDisks
	}
	isUrgent := entry.phase < phasePrepareRemoval && entry.phase != phaseUseOldDisks
	repairsOutage := intersect(r.outageGoals, action.goals)
	nextReportMayMissLoss := len(model.mayStartEmpty) > 0 // emptied nodes look like intact members
	mayBeForbidden := entry.kind == actions.StartEmpty && len(model.membersOfOpenSegments(model.lostDisks)) > 0
	if isUrgent || repairsOutage || nextReportMayMissLoss || mayBeForbidden {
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
	isMoved := func(id cluster.LogID) bool { return has(model.movedLogs, id) }
	restoresService := func(step doneStep) bool {
		entry := definitionOf(step.action.Kind)
		onlyProtectsData := entry.phase == phasePreserve || entry.phase == phaseSnapshotBeforeRestart
		return len(entry.requires) > 0 && entry.phase <= phaseRecoverPartitions && !onlyProtectsData
	}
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
	scenarios := m.status.Scenarios.AfterRepair(&lint.Repair{
		Nodes: m.repaired, Logs: reopened, Unfrozen: lists.SortedUnion(m.freeLeaders, m.freePlacements),
		LogReplication: m.hasLogServers, PartitionReplication: m.hasWorkers,
	})
	scenarios = m.withoutFormerMembers(scenarios, m.progress)
	logs, partitions := m.status.StoppedIn(scenarios)
	switch {
	case scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No:
		return message.New(noQuorumObstacle)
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
	if !r.isConcluded() {
		r.apply(queuedAction{Action: actions.Action{Kind: actions.CheckAgain}, follows: noStep}, nil)
	}
	r.hasEnded = true
	r.assignments = append(r.assignments, assignment{step: len(r.done) - 1, goals: goals})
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
	isInBranch := last.Branch == r.branch || r.hasEnded // see shareRecheck
	return isFinal && isInBranch
}
