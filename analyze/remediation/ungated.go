package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// The restart gate refuses every stop while data is at risk, but the repair may need restarts, above
// all to set a snapshot destination. This file decides when a step says how to restart without the
// gate. Measured with Restate 1.7.12 and 1.8.1: 27 such restarts lost no acknowledged write, with a
// removed member in sealed segments only. The chain fixes the end of a sealed segment.

// UngatedRestartInstruction says how to carry out a step for which actions.Step.IsUngated is true.
const UngatedRestartInstruction = "Stop one node at a time, cleanly, and start it on the same disk. " +
	catchUpBeforeEachStop

const catchUpBeforeEachStop = "Before each stop, let the replicas on all running nodes catch up. " + CatchUpInstruction

// CatchUpInstruction says how to wait for followers where no gate can say yes. Restate calls a
// replica active even if it is minutes behind, so the operator compares LSNs as the gates do.
const CatchUpInstruction = "Note each leader's applied LSN in `restatectl partitions list`, and repeat " +
	"until its followers reach such a value within seconds. If a replica does not advance, check a new capture."

const ungatedRestartWarning = "`restate-lint whatif` refuses each restart while data is at risk, " +
	"so do not wait for a yes. " + UngatedRestartInstruction

// isGateClosedByRisk reports whether the cluster serves, and has a risk to its data that no step so
// far is expected to end.
func (m *model) isGateClosedByRisk() bool {
	if !m.isAssessed() || !m.status.IsDataAtRisk() || m.status.Service == health.Outage {
		return false
	}
	if m.status.Has(health.UnderReplicated) {
		return !m.hasDone(actions.TrimLogs)
	}
	return !m.hasDone(actions.TrimLogs, actions.CreateMissingSnapshots, actions.AbandonSnapshots)
}

// mayRestartUngated reports whether the gate refuses the restart of nodes, although it cannot lose a
// write. An empty list means any node. Only a new capture shows that the repair of a stated
// prohibition has succeeded, except that the operator can check a new segment.
func (m *model) mayRestartUngated(nodes []cluster.NodeID) bool {
	if !m.isGateClosedByRisk() || !m.status.ShowsAllNodesets() {
		return false
	}
	isForbidden := m.prohibitions().Against(nodes...).OutlastMove() || len(m.pendingRepairs(nodes)) > 0
	return !isForbidden && len(m.coveredLogs())+len(m.logsOpenOnExcludedNodes()) == 0
}

// logsOpenOnExcludedNodes returns the logs that still write to a segment with an absent or disabled
// member.
func (m *model) logsOpenOnExcludedNodes() []cluster.LogID {
	logs, _ := m.status.OpenOnExcludedNodes()
	return m.unmoved(logs)
}

// logsHaveLeftExcludedNodes requires that the logs move before a restart that the gate refuses, if
// they need to and can.
var logsHaveLeftExcludedNodes = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(len(model.moveBeforeUngatedRestart()) == 0)
	},
	establish: func(model *model, _ message.Args) actions.List { return model.moveBeforeUngatedRestart() },
	obstacle:  says("The steps that restart nodes are left out, because open segments have absent members."),
	mayPass:   true,
}

func (m *model) moveBeforeUngatedRestart() actions.List {
	if !m.isGateClosedByRisk() || !m.isPlacementCertain() {
		return nil
	}
	return m.moveNow(m.logsOpenOnExcludedNodes())
}

// explainUngatedRestart adds to a step that restarts nodes how to do that without the gate, if that is
// needed and allowed. The step must already have its warning of downtime, which has to come first.
func (m *model) explainUngatedRestart(step *actions.Step) {
	if !m.mayRestartUngated(step.Downtime.Nodes) {
		return
	}
	nodes := m.nodesTakenDown(m.stateAfter(m.progress), step.Downtime)
	if len(nodes) == 0 {
		return
	}
	step.IsUngated = true
	started := lists.Filter(m.repaired, m.status.IsUnresponsive)
	isCriticalNow := func(id cluster.NodeID) bool { return m.status.LossWithout(&m.budget, id).IsCertain() }
	if len(started) > 0 && slices.ContainsFunc(nodes, isCriticalNow) {
		step.Warning = step.Warning.Append(
			message.Nodes(started...).Expand("While {nodes} {is|are} still down, a restart causes an outage."))
	}
	step.Warning = step.Warning.Append(message.New(ungatedRestartWarning))
	// `logs reconfigure` exits with 0 even if it fails.
	if _, members := m.status.OpenOnExcludedNodes(); !isSubset(members, m.restoredDisks) {
		step.Precondition = step.Precondition.Append(message.Nodes(excluding(members, m.restoredDisks)...).Format(
			"Check that no nodeset in `restatectl logs list` has {any}. " +
				"If one does, stop here: a restart could lose acknowledged writes."))
	}
}

// warnOfUnreadySpares adds the wait for the replicas to a step that restarts nodes of a serving
// cluster, if a restart needs a spare that may be behind. In the round for a snapshot destination,
// each restart leaves such spares for the next. An ungated step already has that wait.
func (m *model) warnOfUnreadySpares(step *actions.Step) {
	if step.IsUngated || !m.isAssessed() || m.status.Service == health.Outage {
		return
	}
	nodes := m.nodesTakenDown(m.stateAfter(m.progress), step.Downtime)
	isRound := step.Action == actions.ConfigureSnapshots && len(nodes) > 1
	needsUnreadySpare := func(id cluster.NodeID) bool {
		return slices.ContainsFunc(m.status.AwaitedSpares(health.Stop, id), health.Replica.IsActive)
	}
	if isRound || slices.ContainsFunc(nodes, needsUnreadySpare) {
		step.Warning = step.Warning.Append(message.New(catchUpBeforeEachStop))
	}
}
