package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
)

// This file has the preconditions that keep a step from putting foreign or old state into service.

// clusterMayChange requires that no node may have foreign data, and that no partition lacks its
// log. Almost any change can start a replica or seal a log, which makes either fault permanent.
var clusterMayChange = &precondition{
	holds:   func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.blockingRepairs()) == 0) },
	instead: func(model *model, _ message.Args) actions.Action { return model.blockingRepairs()[0] },
	harm:    health.FailedPrecondition,
}

// blockingRepairs returns the actions for a fault that fails clusterMayChange, or nil.
func (m *model) blockingRepairs() actions.List {
	if list := remedies.ForeignDataActions(m.status); len(list) > 0 {
		return list
	}
	for _, p := range m.prohibitions() {
		if len(p.Repairs) > 0 && p.Repairs[0].ForbidsChanges {
			return p.Repairs
		}
	}
	// All these members may be foreign.
	return actions.CompareLogMetadata.UnlessEmpty(message.Nodes(m.status.NodesWith(health.SequencerDisputed)...))
}

// noReplicaIsAhead requires that no replica is ahead of its log. Any partition can move to a worker
// that becomes active. Measured with Restate 1.8.1: a recalled worker led two such partitions, and
// served them without 7 of 56 acknowledged writes.
var noReplicaIsAhead = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.status.Evidence().Durability.HasParkedReplica)
	},
	obstacle: says(remedies.OldStateObstacle),
}
