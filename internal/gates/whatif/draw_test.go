package whatif_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing/fstest"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/smallcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// snapshotWithLiveness returns a capture that includes a nodes table, in which random nodes other
// than the first are dead.
func snapshotWithLiveness(t *rapid.T, c *smallcluster.Cluster) *evidence.Capture {
	files := c.Files()
	var rows []string
	for i, n := range c.Nodes {
		if !n.Removed {
			state := "alive"
			if i > 0 && rapid.IntRange(0, 4).Draw(t, "dead") == 0 {
				state = "dead"
			}
			rows = append(rows, fmt.Sprintf(`{"plain_node_id":"N%d","gen_node_id":"N%[1]d:1","state":%[2]q,"storage_state":%[3]q}`, n.ID, state, n.Storage))
		}
	}
	files["sql-nodes.json"] = &fstest.MapFile{Data: []byte("[" + strings.Join(rows, ",") + "]")}
	s, err := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// drawCluster generates a cluster of up to 8 nodes in arbitrary states. Its nodesets may reference
// removed and unknown nodes.
func drawCluster(t *rapid.T) *smallcluster.Cluster {
	m := &smallcluster.Cluster{LogReplication: "{node: 2}", PartitionReplication: "{node: 2}"}
	size := rapid.IntRange(1, 8).Draw(t, "nodes")
	for id := range uint32(size) {
		m.Nodes = append(m.Nodes, drawNode(t, id+1))
	}
	// the id after the last node is an unknown node
	member := rapid.Uint32Range(1, uint32(size)+uint32(rapid.IntRange(0, 1).Draw(t, "unknown")))
	for range rapid.IntRange(1, 4).Draw(t, "logs") {
		var chain []smallcluster.Segment
		for range rapid.IntRange(1, 2).Draw(t, "segments") {
			r := cluster.Replication{Node: uint8(rapid.IntRange(1, 4).Draw(t, "copies"))}
			if rapid.Bool().Draw(t, "zones") {
				r.Zone = uint8(rapid.IntRange(1, int(r.Node)).Draw(t, "zone"))
			}
			if rapid.IntRange(0, 3).Draw(t, "regions") == 0 {
				r.Region = uint8(rapid.IntRange(1, int(max(1, min(r.Node, r.Zone)))).Draw(t, "region"))
			}
			nodeset := rapid.SliceOfNDistinct(member, 1, size, rapid.ID[uint32]).Draw(t, "nodeset")
			chain = append(chain, smallcluster.Segment{Replication: r, Nodeset: nodeset})
		}
		m.Logs = append(m.Logs, chain)
	}
	for partition := range rapid.IntRange(1, 3).Draw(t, "partitions") {
		m.Replicas = append(m.Replicas, rapid.SliceOfNDistinct(member, 1, size, rapid.ID[uint32]).Draw(t, "replicas"))
		if rapid.IntRange(0, 3).Draw(t, "frozen") == 0 {
			m.FrozenPartitions = append(m.FrozenPartitions, partition)
		}
	}
	return m
}

// makeHealthy makes every node active with all roles, and sets the replication of every segment to
// at most two copies.
func makeHealthy(c *smallcluster.Cluster) {
	for i := range c.Nodes {
		n := &c.Nodes[i]
		n.Removed, n.Storage, n.Worker, n.Metadata, n.Roles = false, "read-write", "active", "member", []string{"admin", "worker", "log-server", "metadata-server"}
	}
	for _, chain := range c.Logs {
		for i := range chain {
			chain[i].Replication = cluster.Replication{Node: uint8(min(2, len(chain[i].Nodeset)))}
		}
	}
}

func drawNode(t *rapid.T, id uint32) smallcluster.Node {
	return smallcluster.Node{
		ID:      id,
		Removed: rapid.IntRange(0, 9).Draw(t, "removed") == 0,
		Storage: rapid.SampledFrom([]string{"read-write", "read-write", "read-write", "read-write", "read-only",
			"gone", "data-loss", "provisioning", "disabled"}).Draw(t, "storage"),
		Worker:   rapid.SampledFrom([]string{"active", "active", "draining", "disabled"}).Draw(t, "worker"),
		Metadata: rapid.SampledFrom([]string{"member", "member", "standby"}).Draw(t, "metadata"),
		Location: rapid.SampledFrom([]string{"r.a", "r.a", "r.b", "r.c", "s.a", "r", ""}).Draw(t, "location"),
		Roles: rapid.SampledFrom([][]string{{"admin", "worker", "log-server", "metadata-server"},
			{"worker", "log-server", "metadata-server"}, {"log-server", "metadata-server"}, {"worker"}}).Draw(t, "roles"),
	}
}
