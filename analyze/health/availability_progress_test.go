package health

import (
	"slices"
	"testing"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

func TestHangingIngresses_OmitsRestartedNode(t *testing.T) {
	for restarted, want := range map[cluster.NodeID][]cluster.NodeID{2: nil, 3: {2}} {
		status := Assess(given.Cluster(t))
		status.Ingresses = []Ingress{{Node: 2, TimedOut: []cluster.PartitionID{0}}}
		status.add(Condition{Kind: NodesRestarted, Nodes: []cluster.NodeID{restarted}})
		if got := status.HangingIngresses(); !slices.Equal(got, want) {
			t.Errorf("after a restart of %v, HangingIngresses() = %v, want %v", restarted, got, want)
		}
		got := groundsOf(slices.Collect(status.obstacles(sim.Loss{}, StopContext{})))
		if !slices.Contains(got, GroundIngressTimeouts) {
			t.Errorf("after a restart of %v, Obstacles() = %v, want %s among them", restarted, got, GroundIngressTimeouts)
		}
	}
}
