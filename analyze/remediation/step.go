package remediation

import (
	"cmp"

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
