package blackbox_test

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// readGenerated loads all files of a generated cluster, which must be an fstest.MapFS.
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
	if !scenarios.HasNetworkPartition() {
		t.Fatalf("the cluster has no network partition, want one: %s", facts.ConditionTexts(st))
	}
	if len(st.CriticalNodes()) == 0 {
		t.Fatalf("the cluster has no critical node, want at least one: %s", facts.ConditionTexts(st))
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
	for nodes, bounded := range map[int]bool{30: false, 3000: true} {
		t.Run(fmt.Sprintf("%d nodes", nodes), func(t *testing.T) {
			st := health.Assess(readGenerated(t, testcluster.RunningCluster{Nodes: nodes, Partitions: 400}.FS()))
			if st.RedundancyIncomplete != bounded {
				t.Errorf("RedundancyIncomplete = %t, want %t", st.RedundancyIncomplete, bounded)
			}
			if got, want := st.FaultTolerance == health.ToleratesAnyNode, !bounded; got != want {
				t.Errorf("any node may fail: %t, want %t", got, want)
			}
			if got := facts.ConditionTexts(st); strings.Contains(got, "too large") != bounded {
				t.Errorf("the headline is %q, want it to call the cluster too large: %t", got, bounded)
			}
		})
	}
}
