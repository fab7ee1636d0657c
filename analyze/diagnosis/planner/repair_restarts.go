package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// This file words a round of restarts. The operator compares no LSNs, but asks whatif before each
// stop. Measured with Restate 1.7.12 and 1.8.1: 11 s after a worker had stopped, all replicas
// looked settled on the other nodes, and a second stop ended all service for 38 and 39 s.

// CatchUpInstruction refers to the guide on followers, for a wait that no gate decides.
const CatchUpInstruction = "To tell whether a replica has caught up, see " +
	"`restate-lint explain restarting-nodes/waiting-for-followers`."

const awaitUngatedPermission = "Go on only if it says YES, or makes an exception for this restart."

const whatIfCommand = "restate-lint whatif --without {} " + newCapture

// addRestartInstructions says how to carry out a step that restarts nodes one at a time. The step
// must already have its warning of downtime.
func (m *model) addRestartInstructions(step *actions.Step) {
	var nodes []cluster.NodeID
	if m.isAssessed() {
		nodes = m.nodesTakenDown(m.stateAfter(m.progress), step.Downtime)
	}
	if len(nodes) > 0 && m.mayRestartUngated(step.Downtime.Nodes) {
		m.markUngated(step, nodes)
	}
	needsUnreadySpare := func(id cluster.NodeID) bool {
		return slices.ContainsFunc(m.status.AwaitedSpares(health.Stop, id), health.Replica.IsActive)
	}
	switch {
	case step.IsUngated, step.Action == actions.ConfigureSnapshots:
		step.Round = m.describeRound(step, nodes)
	case m.status.Service != health.Outage && slices.ContainsFunc(nodes, needsUnreadySpare):
		step.Warning = step.Warning.Append(message.New("A replica that would have to take over is behind. " +
			"Before each stop, wait for the replicas that `restate-lint whatif` names on a new capture."))
	}
}

// describeRound returns the round of step, which restarts nodes. That list is empty if the capture
// does not show them.
func (m *model) describeRound(step *actions.Step, nodes []cluster.NodeID) actions.Round {
	var round actions.Round
	switch isChosenByOperator := step.Downtime.AnyNode && step.Action != actions.ConfigureSnapshots; {
	case len(nodes) == 1:
		round.Title = message.Nodes(nodes...).Format("To restart {nodes}:")
	case len(nodes) == 0, isChosenByOperator:
		round.Title = message.New("Restart one NODE at a time:")
	default:
		round.Title = message.Nodes(nodes...).Format("Restart {nodes}, one NODE at a time:")
	}
	add := func(text, command message.Template) {
		round.Items = append(round.Items, checkTemplate{text: text, command: command}.expand(message.Args{}))
	}
	if m.status.Service != health.Outage { // whatif allows no stop during an outage
		round.Items = actions.Instructions{m.describeGate(step, nodes)}
	}
	add("Stop the node cleanly.", "")
	switch { // an earlier edit would hide which workers still need their restart
	case step.Action != actions.ConfigureSnapshots:
	case len(step.Args.Nodes) > 0 && m.keepsRepository():
		add("Only now, give it those settings.", "")
	default:
		add("Only now, set its worker.snapshots.destination to that URL.", "")
	}
	add("Start it on the same disk.", "")
	if step.Action != actions.RenewGeneration { // which restarts the node until it is alive
		add("Wait until it is alive. Until then, this query may fail to connect.", "restatectl "+livenessQuery)
	}
	return round
}

// describeGate returns the question that precedes each stop of one of nodes in step.
func (m *model) describeGate(step *actions.Step, nodes []cluster.NodeID) actions.Instruction {
	gate := actions.Instruction{
		Text:    message.New("Ask whatif on a new capture.").Append(m.describeNewCapture()),
		Command: message.New(whatIfCommand, "NODE"),
		Outcome: message.New("Go on only if it says YES."),
	}
	if len(nodes) == 1 {
		gate.Command = message.New(whatIfCommand, nodes[0].String())
	}
	if !m.status.IsFullCapture() {
		gate.Text = message.New("Ask whatif on a new full capture.").Append(m.describeNewCapture())
	}
	switch {
	case m.isGateClosedByRisk() && len(m.returningFirst) > 0:
		// The empty node can hide the risk, and whatif then makes no exception for the repair.
		gate.Outcome = message.New(awaitUngatedPermission + " If it keeps refusing, but reports no data at risk, " +
			"see `restate-lint explain restarting-nodes/restarting-for-a-repair`.")
	case m.isGateClosedByRisk():
		gate.Outcome = message.New(awaitUngatedPermission)
	case len(step.Interruption.Nodes) > 0:
		gate.Outcome = message.New("Go on only if it says YES, or objects to nothing but the downtime above.")
	}
	return gate
}

// The restart gate refuses every stop while data is at risk, but the repair may need restarts, above
// all to set a snapshot destination. The rest of this file decides when a step may restart nodes
// without the gate. Measured with Restate 1.7.12 and 1.8.1: 27 such restarts lost no acknowledged
// write, with a removed member in sealed segments only. The chain fixes the end of a sealed
// segment.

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
var logsHaveLeftExcludedNodes = establishedBy(
	"The steps that restart nodes are left out, because open segments have absent members.",
	func(model *model, _ message.Args) actions.List {
		if !model.isGateClosedByRisk() || !model.isPlacementCertain() {
			return nil
		}
		return model.moveNow(model.logsOpenOnExcludedNodes())
	},
).untilNextCapture()

// markUngated records that the gate refuses the restarts of step, which takes nodes down, and adds
// what the operator has to know and to check for that reason.
func (m *model) markUngated(step *actions.Step, nodes []cluster.NodeID) {
	step.IsUngated = true
	started := lists.Filter(m.repaired, m.status.IsUnresponsive)
	isCriticalNow := func(id cluster.NodeID) bool { return m.status.LossWithout(&m.budget, id).IsCertain() }
	isInCheck := slices.Contains(step.Checks, actions.NodesHaveRejoined) && lists.IsSubset(started, m.joinedMetadata)
	if len(started) > 0 && !isInCheck && slices.ContainsFunc(nodes, isCriticalNow) {
		step.Warning = step.Warning.Append(
			message.Nodes(started...).Expand("While {nodes} {is|are} still down, a restart causes an outage."))
	}
	if _, members := m.status.OpenOnExcludedNodes(); !lists.IsSubset(members, m.restoredDisks) {
		excluded := message.Nodes(lists.Without(members, m.restoredDisks)...)
		step.Preconditions = append(step.Preconditions, checkNoNodesetHas("a restart").expand(excluded))
	}
}

// MayStayDownDuring reports whether the node id, which is not alive, need not be awaited before the
// restarts of steps[i]. That is so if the plan gives the node up, or brings it back only from that
// step on. A node that any step simply starts is awaited: it may be the last restarted one. So is
// a node that is to be removed, as long as its process runs.
func MayStayDownDuring(status *health.Status, steps []actions.Step, i int, id cluster.NodeID) bool {
	names := func(step actions.Step) bool {
		return slices.Contains(step.Args.Nodes, id) || slices.Contains(step.Args.OtherNodes, id)
	}
	starts := func(step actions.Step) bool { return definitionOf(step.Action).isPartOfStart() && names(step) }
	settlesLater := func(step actions.Step) bool {
		entry := definitionOf(step.Action)
		removesStoppedNode := entry.isLastPartOfRemoval() && !status.IsUp(id)
		settles := entry.givesUpDisk || entry.starts != noServer || removesStoppedNode
		return settles && !entry.isFallback && step.SharesPathWith(steps[i]) && names(step)
	}
	if slices.ContainsFunc(steps, starts) {
		return false
	}
	cannotStart := status.Evidence().Node(id).StorageState.IsOutOfService()
	return cannotStart || slices.ContainsFunc(steps[i:], settlesLater)
}

// MayReturnUnaided reports whether the stopped node id is able to start, and steps neither start it
// nor give up its disk. A capture cannot tell its slow restart from its final stop.
func MayReturnUnaided(status *health.Status, steps []actions.Step, id cluster.NodeID) bool {
	repairs := func(step actions.Step) bool {
		entry := definitionOf(step.Action)
		return (entry.givesUpDisk || entry.starts != noServer) && !entry.isFallback &&
			slices.Contains(step.Args.Nodes, id)
	}
	return !status.Evidence().Node(id).StorageState.IsOutOfService() && !slices.ContainsFunc(steps, repairs)
}

// StepsBefore returns the steps that the operator takes before steps[i]. A plan lists the pending
// ones only until they are done. No capture shows whether the unverifiable ones are.
func StepsBefore(steps []actions.Step, i int) (pending, unverifiable []actions.Step) {
	for _, step := range steps[:i] {
		entry := definitionOf(step.Action)
		// Snapshots fail, and so stay in the plan, until the workers have restarted with a destination.
		mayNeedRestart := step.Action == actions.CreateMissingSnapshots && steps[i].MayNeedUngatedRestarts
		switch {
		case !step.SharesPathWith(steps[i]), entry.isFallback:
		case entry.leavesNoTrace(), mayNeedRestart:
			unverifiable = append(unverifiable, step)
		default:
			pending = append(pending, step)
		}
	}
	return pending, unverifiable
}
