package health_test

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/health"
	"restate-lint/analyze/sim"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func readGenerated(t *testing.T, files fs.FS) *evidence.Capture {
	t.Helper()
	s, err := load.ReadFS("generated", files, listFiles(files.(fstest.MapFS))...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// With a network partition, any node may be the only path between two others.
func TestAssess_CriticalNodesAgreeWithExhaustiveSearch(t *testing.T) {
	st := health.Assess(readGenerated(t, testcluster.RunningCluster{Nodes: 9, Partitions: 9, BrokenLinks: 1}.FS()))
	scenarios := st.Scenarios
	if !scenarios.HasNetworkPartition() || len(st.CriticalNodes()) == 0 {
		t.Fatal("the cluster has no network partition, or no critical node:", facts.ConditionTexts(st))
	}
	for id := cluster.NodeID(1); id <= 9; id++ {
		var want []cluster.PartitionID
		for _, p := range st.Evidence().EffectivePartitions {
			works := func(s *sim.Scenario) sim.Tristate { return min(s.LogWritable(p.Log), s.PartitionAvailable(p.ID)) }
			if st.IsUp(id) && scenarios.Unanimous(works) == sim.Yes && scenarios.Without(id).Worst(works) != sim.Yes {
				want = append(want, p.ID)
			}
		}
		if st.IsCritical(id) != (len(want) > 0) {
			t.Errorf("losing %v affects the partitions %v, but critical is %t", id, want, st.IsCritical(id))
		}
	}
}

func TestAssess_StatesThatTheSearchWasBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("assesses a cluster of 3,000 nodes")
	}
	for _, nodes := range []int{30, 3000} {
		st := health.Assess(readGenerated(t, testcluster.RunningCluster{Nodes: nodes, Partitions: 400}.FS()))
		bounded := nodes > 30
		if st.RedundancyIncomplete != bounded || st.FaultTolerance == health.ToleratesAnyNode == bounded ||
			strings.Contains(facts.ConditionTexts(st), "too large") != bounded {
			t.Errorf("%d nodes: incomplete: %t; %s", nodes, st.RedundancyIncomplete, facts.ConditionTexts(st))
		}
	}
}
