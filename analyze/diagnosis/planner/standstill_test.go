package planner

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
)

func TestClusterMayChange_Decisions(t *testing.T) {
	lacksLog := func(m *model) {
		found := FindProhibitions(m.status, actions.List{remedies.MissingLogAction})
		m.prohibitions = func() health.Prohibitions { return found }
	}
	checkPrecondition(t, clusterMayChange, message.Args{}, "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"a node has foreign data", nil, withCondition(health.ForeignDisks, 2), sim.No},
		{"an unknown node may have foreign data", nil, withCondition(health.MixedDisks), sim.No},
		{"all members contradict the metadata", nil, withCondition(health.SequencerDisputed, 1, 2), sim.No},
		{"a partition lacks its log", nil, lacksLog, sim.No},
	})
}

func TestNoReplicaIsAhead_Decisions(t *testing.T) {
	checkPrecondition(t, noReplicaIsAhead, message.Args{}, "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"the log is trimmed", given.TrimPoint(100), nil, sim.Yes},
		{"a replica is ahead of the log", given.FollowerAheadOfLog, nil, sim.No},
	})
}

func TestCatalog_NoWorkerIsActivatedBesideParkedReplica(t *testing.T) {
	m := modelOf(t, given.FollowerAheadOfLog, nil)
	for _, kind := range []actions.Kind{actions.RecallDrainedWorker, actions.ReactivateWorker} {
		if definitionOf(kind).firstFailed(m, message.Nodes(3)) != noReplicaIsAhead {
			t.Errorf("%s does not fail on the parked replica", kind)
		}
	}
}
