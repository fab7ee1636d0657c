package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file produces the instructions for a round of restarts. The operator does not compare LSNs
// to decide when to go on, but runs whatif before each stop. Measured with Restate 1.7.12 and
// 1.8.1: 11 s after a worker had stopped, all replicas looked settled on the other nodes, and a
// second stop ended all service for 38 and 39 s.

// CatchUpInstruction refers to the guide on waiting for followers. It is for steps in which the
// operator, and not a gate, has to decide whether a replica has caught up.
const CatchUpInstruction = "To tell whether a replica has caught up, see " +
	"`restate-lint explain restarting-nodes/waiting-for-followers`."

const awaitUngatedPermission = "Go on only if it says YES, or makes an exception for this restart."

const whatIfCommand = "restate-lint whatif --without {} " + newCapture

// addRestartInstructions completes a step that restarts nodes one at a time. Some steps get
// detailed instructions in step.Round: those that set the snapshot destination or drop roles, and a
// step that goes ahead although the command whatif refuses its restarts (see mayRestartUngated).
// Outside an outage, other steps get a warning if a replica that would have to take over is behind.
// addDowntimeWarning must have been called for the step.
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
	case step.IsUngated, step.Action == actions.ConfigureSnapshots, step.Action == actions.DropRoles:
		step.Round = m.describeRound(step, nodes)
	case m.status.Service != health.Outage && slices.ContainsFunc(nodes, needsUnreadySpare):
		step.Warning = step.Warning.Append(message.New("A replica that would have to take over is behind. " +
			"Before each stop, wait for the replicas that `restate-lint whatif` names on a new capture."))
	}
}

// describeRound returns the instructions that the operator repeats for each node that step
// restarts. nodes are these nodes, and the list is empty if the capture does not show them.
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
	switch { // editing a worker's file before its stop would hide that it still needs its restart
	case step.Action == actions.DropRoles:
		add("Change its roles.", "")
	case step.Action != actions.ConfigureSnapshots:
	case len(step.Args.Nodes) > 0 && m.keepsRepository():
		add("Only now, give it those settings.", "")
	default:
		add("Only now, set its worker.snapshots.destination to that URL.", "")
	}
	add("Start it on the same disk.", "")
	if step.Action != actions.RenewGeneration { // that step already says to restart the node until it is alive
		add("Wait until it is alive. Until then, this query may fail to connect.", "restatectl "+livenessQuery)
	}
	return round
}

// describeGate returns the instruction to run whatif before each stop in a round, including which
// answers allow the stop. nodes are the nodes that step restarts.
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
		// A node that has returned empty can hide the risk to the data. whatif then makes no exception
		// for the repair.
		gate.Outcome = message.New(awaitUngatedPermission + " If it keeps refusing, but reports no data at risk, " +
			"see `restate-lint explain restarting-nodes/restarting-for-a-repair`.")
	case m.isGateClosedByRisk():
		gate.Outcome = message.New(awaitUngatedPermission)
	case len(step.Interruption.Nodes) > 0:
		gate.Outcome = message.New("Go on only if it says YES, or objects to nothing but the downtime above.")
	}
	return gate
}

// The restart gate refuses every stop while data is at risk, but the repair may need restarts,
// above all to set a snapshot destination. The rest of this file decides when a step may restart
// nodes without the gate. Measured with Restate 1.7.12 and 1.8.1: 27 such restarts lost no
// acknowledged write, with a removed member in sealed segments only. The end of a sealed segment is
// recorded in the log metadata, so a restart cannot change it.

// isGateClosedByRisk reports whether the command whatif would refuse restarts at this point of the
// plan because data is or may be at risk. That is the case if the captured cluster has such a risk but
// no outage, and no step so far is expected to end the risk.
func (m *model) isGateClosedByRisk() bool {
	if !m.isAssessed() || m.status.Service == health.Outage {
		return false
	}
	if m.status.IsDataAtRisk() && m.status.Has(health.UnderReplicated) || m.status.Has(health.PossiblyWiped) {
		return !m.hasDone(actions.TrimLogs)
	}
	if m.status.Has(health.RecordsUnreadable) && !lists.IsSubset(m.status.NodesWith(health.RecordsUnreadable), m.repaired) {
		return true
	}
	return len(m.status.DataRisks) > 0 &&
		!m.hasDone(actions.TrimLogs, actions.CreateMissingSnapshots, actions.AbandonSnapshots, actions.ReplaceSnapshots)
}

// mayRestartUngated reports whether a step may restart the given nodes although the command whatif
// refuses because data is at risk. It is false if whatif does not refuse for that reason. An empty
// list means any node.
//
// The restart must be unable to lose a write: all nodesets were read, no log still depends on its
// running sequencer for a safe seal, no open segment has an absent or disabled member, and no
// ban against restarting these nodes remains.
//
// A ban that the verdict prints counts even after the step that repairs its cause, because
// only a new capture shows that the repair has succeeded. The exception is the ban that
// ends when the logs get new segments, because the operator can check that.
func (m *model) mayRestartUngated(nodes []cluster.NodeID) bool {
	if !m.isGateClosedByRisk() || !m.status.ShowsAllNodesets() {
		return false
	}
	isForbidden := m.bans().Against(nodes...).OutlastMove() || len(m.pendingRepairs(nodes)) > 0
	return !isForbidden && len(m.coveredLogs())+len(m.logsOpenOnExcludedNodes()) == 0
}

// logsOpenOnExcludedNodes returns the logs that still write to a segment with an absent or disabled
// member.
func (m *model) logsOpenOnExcludedNodes() []cluster.LogID {
	logs, _ := m.status.OpenOnExcludedNodes()
	return m.unmoved(logs)
}

// logsHaveLeftExcludedNodes guards the restarts that the command whatif would refuse because data
// is at risk. It requires that each log whose open segment has an absent or disabled member first
// gets a new segment.
//
// The requirement is waived if a precondition for these new segments fails, or if the capture does
// not prove that there are enough log servers for them.
var logsHaveLeftExcludedNodes = establishedBy(
	"The steps that restart nodes are left out, because open segments have absent members.",
	func(model *model, _ message.Args) actions.List {
		if !model.isGateClosedByRisk() || !model.isPlacementCertain() {
			return nil
		}
		return model.moveNow(model.logsOpenOnExcludedNodes())
	},
).untilNextCapture()

// markUngated sets step.IsUngated, for a step whose restarts go ahead although the command whatif
// refuses them. nodes are the nodes that the step restarts.
//
// If earlier steps start some nodes, and a restart would cause an outage until those are up, it
// adds a warning, unless a check of the step already covers those nodes. If open nodesets contain
// absent or disabled members, it makes the operator check that they no longer do.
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

// MayStayDownDuring reports whether the restarts of steps[i] may go ahead while the node id is not
// alive. The result is always false if any step simply starts that node (see isPartOfStart),
// because it may be the node that was restarted last.
//
// Otherwise the result is true if the storage state of the node keeps it from starting. It is also
// true if steps[i] or a later step gives up the node's disk, brings the node back, or removes the
// node. A removal counts only if the node's process has stopped. Steps of the other branch do not
// count, nor do fallbacks, which the operator takes only if a node does not start.
func MayStayDownDuring(status *health.Status, steps []actions.Step, i int, id cluster.NodeID) bool {
	names := func(step actions.Step) bool {
		return slices.Contains(step.Args.Nodes, id) || slices.Contains(step.Args.OtherNodes, id)
	}
	starts := func(step actions.Step) bool { return definitionOf(step.Action).isPartOfStart() && names(step) }
	settlesLater := func(step actions.Step) bool {
		entry := definitionOf(step.Action)
		removesStoppedNode := entry.isLastPartOfRemoval() && !status.IsUp(id)
		settles := entry.givesUpDisk || entry.starts != noServer || removesStoppedNode
		return settles && entry.planned != asFallback && step.SharesPathWith(steps[i]) && names(step)
	}
	if slices.ContainsFunc(steps, starts) {
		return false
	}
	return isOutOfService(status, id) || slices.ContainsFunc(steps[i:], settlesLater)
}

// isOutOfService reports whether the storage state of the node id keeps it from coming back as it was.
func isOutOfService(status *health.Status, id cluster.NodeID) bool {
	node := status.Evidence().Node(id)
	return node.StorageState.IsOutOfService() && !node.HasLeftoverStorageState()
}

// MayReturnUnaided reports whether the stopped node id may come back without any step of the plan.
// That is true if its storage state lets it start, and none of the given steps, apart from
// fallbacks, starts it or gives up its disk. A capture cannot show whether such a node is
// restarting slowly or has stopped permanently.
func MayReturnUnaided(status *health.Status, steps []actions.Step, id cluster.NodeID) bool {
	repairs := func(step actions.Step) bool {
		entry := definitionOf(step.Action)
		return (entry.givesUpDisk || entry.starts != noServer) && entry.planned != asFallback &&
			slices.Contains(step.Args.Nodes, id)
	}
	return !isOutOfService(status, id) && !slices.ContainsFunc(steps, repairs)
}

// StepsBefore returns the steps that the operator must take before steps[i], without options,
// fallbacks and the steps of another branch. A pending step disappears from the plan of a later
// capture once it is done. For an unverifiable step, no capture shows whether it is done.
func StepsBefore(steps []actions.Step, i int) (pending, unverifiable []actions.Step) {
	for _, step := range steps[:i] {
		entry := definitionOf(step.Action)
		// Snapshots fail, and so stay in the plan, until the workers have restarted with a destination.
		mayNeedRestart := step.Action == actions.CreateMissingSnapshots && steps[i].MayNeedUngatedRestarts
		switch {
		case !step.SharesPathWith(steps[i]), entry.planned == asOption, entry.planned == asFallback && !entry.savesReplicas():
		case step.Action == actions.CaptureOnNode: // health.Status.ExceptionFor decides which evidence a restart needs
		case entry.leavesNoTrace(), mayNeedRestart, entry.savesReplicas(): // a capture may lack the durable LSNs
			unverifiable = append(unverifiable, step)
		default:
			pending = append(pending, step)
		}
	}
	return pending, unverifiable
}
