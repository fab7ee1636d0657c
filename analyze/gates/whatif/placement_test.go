package whatif_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/snapshots/cluster"
)

// In each case, the open segment keeps its write quorum and can be sealed, so the result depends on
// the nodeset that Restate selects next. N1 is the leader and the sequencer, and N2 the follower.
func TestAssess_JudgesNextNodeset(t *testing.T) {
	type ids = []cluster.NodeID
	for _, c := range []struct {
		name           string
		zones          string // one letter for each node
		replication    cluster.Replication
		readOnly, down ids
		want           health.State
	}{
		{"all members stay", "aaa", cluster.Replication{Node: 2}, nil, ids{1}, health.NoRedundancy},
		{"the new leader selects the dead node", "aaa", cluster.Replication{Node: 2}, ids{3}, ids{1}, health.Unavailable},
		{"a smaller nodeset is not adopted", "aaa", cluster.Replication{Node: 2}, ids{3}, ids{2}, health.NoRedundancy},
		{"a spare node replaces the read-only one", "aaaa", cluster.Replication{Node: 2}, ids{3}, ids{1}, health.NoRedundancy},
		{"no nodeset can be selected", "aaa", cluster.Replication{Node: 2}, ids{2, 3}, ids{1}, health.Unavailable},
		{"the hash chooses between a dead and a live node", "aaaaaaa", cluster.Replication{Node: 2}, ids{3}, ids{1, 4}, health.Unknown},
		{"a read-only zone moves the log to a dead zone", "abcaa", cluster.Replication{Zone: 2}, ids{2}, ids{3}, health.Unavailable},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := &syntheticCluster{logReplication: c.replication.String(), partitionReplication: "{node: 2}"}
			for i, zone := range c.zones {
				node := syntheticNode{
					id: uint32(i + 1), storage: "read-write", worker: "active", metadata: "member", location: "eu." + string(zone),
					roles: []string{"worker", "log-server", "metadata-server", "admin"},
				}
				if slices.Contains(c.readOnly, cluster.NodeID(node.id)) {
					node.storage = "read-only"
				}
				m.nodes = append(m.nodes, node)
			}
			m.logs, m.replicas = [][]syntheticSegment{{{c.replication, []uint32{1, 2, 3}}}}, [][]uint32{{1, 2}}
			if got := health.Assess(m.snapshot(t), c.down...).Logs.State(0); got != c.want {
				t.Errorf("the log is %s, want %s", got, c.want)
			}
		})
	}
}
