package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/message"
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

// explainRestarts says how to carry out a step that restarts nodes one at a time. The step must
// already have its warning of downtime.
func (m *model) explainRestarts(step *actions.Step) {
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
