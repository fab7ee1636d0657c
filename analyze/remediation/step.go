package remediation

import (
	"cmp"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/cluster"
)

// ForbidsRestartOf reports whether the warning of the step forbids restarting the running node id
// until the step is done.
func ForbidsRestartOf(step actions.Step, id cluster.NodeID) bool {
	return forbidsRestart(step.Action, step.Risk, step.Args.Nodes, []cluster.NodeID{id})
}

// ForbidsRestarts reports whether the action warns that a restart loses data or availability.
func ForbidsRestarts(action actions.Action) bool {
	return cmp.Or(action.Risk, definitionOf(action.Kind).risk) == actions.RiskRestart
}

// forbidsRestart reports whether an action with the given risk, applied to the nodes own, forbids
// the restart of one of the nodes restarted. An empty list means any node.
func forbidsRestart(kind actions.Kind, risk actions.Risk, own, restarted []cluster.NodeID) bool {
	entry := definitionOf(kind)
	namesNodesAtRisk := risk == actions.RiskRestart && len(own) > 0
	if entry.forbidsRestart == ofOwnNodes || namesNodesAtRisk {
		return len(restarted) == 0 || intersect(own, restarted)
	}
	return entry.forbidsRestart == ofAnyNode || cmp.Or(risk, entry.risk) == actions.RiskRestart
}

// Prohibition returns the sentence that forbids the obvious reaction to a fault, a restart, if a
// step of plan warns of it. It returns nil unless the warning holds now, and in every branch.
func Prohibition(plan []actions.Step) message.Message {
	for _, step := range plan {
		switch own := definitionOf(step.Action).prohibition; {
		case step.Branch != "":
			return nil
		case own != "":
			return message.New(own)
		case !step.Downtime.IsZero(): // the plan itself restarts nodes before any such warning
			return nil
		case step.Risk == actions.RiskRestart && len(step.Args.Nodes) > 0:
			return step.Args.Format("Do not restart {any} for now.")
		case step.Risk == actions.RiskRestart:
			return message.New("Do not restart any node for now.")
		}
	}
	return nil
}
