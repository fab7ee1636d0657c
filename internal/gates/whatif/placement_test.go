package whatif_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/smallcluster"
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
		want           health.State // of the log, whose open segment is on N1, N2 and N3
	}{
		{name: "all members stay",
			zones: "aaa", replication: cluster.Replication{Node: 2}, down: ids{1}, want: health.NoRedundancy},
		{name: "the new leader selects the dead node",
			zones: "aaa", replication: cluster.Replication{Node: 2}, readOnly: ids{3}, down: ids{1}, want: health.Unavailable},
		{name: "a smaller nodeset is not adopted",
			zones: "aaa", replication: cluster.Replication{Node: 2}, readOnly: ids{3}, down: ids{2}, want: health.NoRedundancy},
		{name: "a spare node replaces the read-only one",
			zones: "aaaa", replication: cluster.Replication{Node: 2}, readOnly: ids{3}, down: ids{1}, want: health.NoRedundancy},
		{name: "no nodeset can be selected",
			zones: "aaa", replication: cluster.Replication{Node: 2}, readOnly: ids{2, 3}, down: ids{1}, want: health.Unavailable},
		{name: "the hash chooses between a dead and a live node",
			zones: "aaaaaaa", replication: cluster.Replication{Node: 2}, readOnly: ids{3}, down: ids{1, 4}, want: health.Unknown},
		{name: "a read-only zone moves the log to a dead zone",
			zones: "abcaa", replication: cluster.Replication{Zone: 2}, readOnly: ids{2}, down: ids{3}, want: health.Unavailable},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := &smallcluster.Cluster{LogReplication: c.replication.String(), PartitionReplication: "{node: 2}"}
			for i, zone := range c.zones {
				node := smallcluster.Node{
					ID: uint32(i + 1), Storage: "read-write", Worker: "active", Metadata: "member", Location: "eu." + string(zone),
					Roles: []string{"worker", "log-server", "metadata-server", "admin"},
				}
				if slices.Contains(c.readOnly, cluster.NodeID(node.ID)) {
					node.Storage = "read-only"
				}
				m.Nodes = append(m.Nodes, node)
			}
			m.Logs, m.Replicas = [][]smallcluster.Segment{{{Replication: c.replication, Nodeset: []uint32{1, 2, 3}}}}, [][]uint32{{1, 2}}
			if got := health.Assess(m.Capture(t), c.down...).Logs.State(0); got != c.want {
				t.Errorf("the log is %s, want %s", got, c.want)
			}
		})
	}
}
