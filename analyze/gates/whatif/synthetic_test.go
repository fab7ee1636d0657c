package whatif_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing/fstest"

	"pgregory.net/rapid"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// A syntheticCluster describes a small test cluster from which metadata documents are generated.
type syntheticCluster struct {
	nodes    []syntheticNode
	logs     [][]syntheticSegment // segments of each log; the last one is open
	replicas [][]uint32           // replica set of each partition
	// partitions with frozen leadership; the first replica was the last leader
	frozenPartitions     []int
	logReplication       string // default replication of new segments
	partitionReplication string // default replication of partitions
}

type syntheticNode struct {
	id                        uint32
	removed                   bool
	unreadable                bool
	storage, worker, metadata string
	location                  string
	roles                     []string // besides http-ingress, which every node has
}

type syntheticSegment struct {
	replication cluster.Replication
	nodeset     []uint32
}

// files returns the cluster's metadata documents.
func (c *syntheticCluster) files() fstest.MapFS {
	files := fstest.MapFS{}
	add := func(name, format string, args ...any) {
		files[name] = &fstest.MapFile{Data: fmt.Appendf(nil, format, args...)}
	}
	var nodes, logs []string
	for _, n := range c.nodes {
		if n.unreadable {
			nodes = append(nodes, fmt.Sprintf(`[%d,{"Member":{}}]`, n.id))
			continue
		}
		if n.removed {
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, n.id))
			continue
		}
		roles, _ := json.Marshal(append([]string{"http-ingress"}, n.roles...))
		nodes = append(nodes, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,1],"address":"http://n%[1]d:5122/","roles":%[2]s,"location":%[3]q,"binary_version":"1.7.12",
 "log_server_config":{"storage_state":%[4]q},"worker_config":{"worker_state":%[5]q},"metadata_server_config":{"metadata_server_state":%[6]q}}}]`,
			n.id, roles, n.location, n.storage, n.worker, n.metadata))
	}
	add("nodes_config.json", `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[%s]}`, strings.Join(nodes, ",\n"))
	for log, chain := range c.logs {
		var segments []string
		for i, segment := range chain {
			replication := map[string]uint8{}
			for scope, factor := range map[string]uint8{
				"node":   segment.replication.Node,
				"zone":   segment.replication.Zone,
				"region": segment.replication.Region,
			} {
				if factor > 0 {
					replication[scope] = factor
				}
			}
			params, _ := json.Marshal(map[string]any{
				"loglet_id": uint64(cluster.NewLogletID(cluster.LogID(log), cluster.SegmentIndex(i))),
				"sequencer": "N1:1", "replication": replication, "nodeset": segment.nodeset,
			})
			segments = append(segments, fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, 1+10*i, i, params))
		}
		logs = append([]string{fmt.Sprintf(`[%d,{"chain":[%s]}]`, log, strings.Join(segments, ","))}, logs...)
	}
	add("bifrost_config.json", `{"version":1,"config":{"default_provider":{"replicated":{"replication_property":%q,"target_nodeset_size":0}}},"logs":[%s]}`, c.logReplication, strings.Join(logs, ",\n"))
	var table []string
	for partition, replicas := range c.replicas {
		table = append(table, fmt.Sprintf(`[%d,{"key_range":{"start":%d,"end":%d}}]`, partition, partition, partition))
		set, _ := json.Marshal(replicas)
		policy := ""
		for _, frozen := range c.frozenPartitions {
			if frozen == partition {
				policy = `"leadership_policy":{"freeze":{"reason":"test"}},`
			}
		}
		add(fmt.Sprintf("pp_epoch_%d.json", partition),
			`{"version":3,"epoch":2,%s"leader_metadata":{"node_id":[%d,1],"partition_id":%d},"current":{"version":1,"replication":"{node: 2}","replica_set":%s},"next":null}`,
			policy, replicas[0], partition, set)
	}
	add("partition_table.json", `{"version":1,"num_partitions":%d,"partitions":[%s],"replication":{"limit":%q}}`,
		len(c.replicas), strings.Join(table, ","), c.partitionReplication)
	return files
}

func (c *syntheticCluster) snapshot(t interface{ Fatal(...any) }) *evidence.Capture {
	files := c.files()
	var names []string
	for name := range files {
		names = append(names, name)
	}
	s, err := load.ReadFS("made up", files, names...)
	if err != nil && !slices.ContainsFunc(c.nodes, func(n syntheticNode) bool { return n.unreadable }) {
		t.Fatal(err)
	}
	if s != nil {
		s.AssumeHealthy = true // a synthetic cluster has only metadata
	}
	return s
}

// snapshotWithLiveness returns a capture that includes a nodes table, in which random nodes other
// than the first are dead.
func (c *syntheticCluster) snapshotWithLiveness(t *rapid.T) *evidence.Capture {
	files := c.files()
	var rows []string
	for i, n := range c.nodes {
		if !n.removed {
			state := "alive"
			if i > 0 && rapid.IntRange(0, 4).Draw(t, "dead") == 0 {
				state = "dead"
			}
			rows = append(rows, fmt.Sprintf(`{"plain_node_id":"N%d","gen_node_id":"N%[1]d:1","state":%[2]q,"storage_state":%[3]q}`, n.id, state, n.storage))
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
func drawCluster(t *rapid.T) *syntheticCluster {
	m := &syntheticCluster{logReplication: "{node: 2}", partitionReplication: "{node: 2}"}
	size := rapid.IntRange(1, 8).Draw(t, "nodes")
	for id := range uint32(size) {
		m.nodes = append(m.nodes, drawNode(t, id+1))
	}
	// the id after the last node is an unknown node
	member := rapid.Uint32Range(1, uint32(size)+uint32(rapid.IntRange(0, 1).Draw(t, "unknown")))
	for range rapid.IntRange(1, 4).Draw(t, "logs") {
		var chain []syntheticSegment
		for range rapid.IntRange(1, 2).Draw(t, "segments") {
			r := cluster.Replication{Node: uint8(rapid.IntRange(1, 4).Draw(t, "copies"))}
			if rapid.Bool().Draw(t, "zones") {
				r.Zone = uint8(rapid.IntRange(1, int(r.Node)).Draw(t, "zone"))
			}
			if rapid.IntRange(0, 3).Draw(t, "regions") == 0 {
				r.Region = uint8(rapid.IntRange(1, int(max(1, min(r.Node, r.Zone)))).Draw(t, "region"))
			}
			nodeset := rapid.SliceOfNDistinct(member, 1, size, rapid.ID[uint32]).Draw(t, "nodeset")
			chain = append(chain, syntheticSegment{r, nodeset})
		}
		m.logs = append(m.logs, chain)
	}
	for partition := range rapid.IntRange(1, 3).Draw(t, "partitions") {
		m.replicas = append(m.replicas, rapid.SliceOfNDistinct(member, 1, size, rapid.ID[uint32]).Draw(t, "replicas"))
		if rapid.IntRange(0, 3).Draw(t, "frozen") == 0 {
			m.frozenPartitions = append(m.frozenPartitions, partition)
		}
	}
	return m
}

// makeHealthy makes every node active with all roles, and sets the replication of every segment to
// at most two copies.
func (c *syntheticCluster) makeHealthy() {
	for i := range c.nodes {
		n := &c.nodes[i]
		n.removed, n.storage, n.worker, n.metadata, n.roles = false, "read-write", "active", "member", []string{"admin", "worker", "log-server", "metadata-server"}
	}
	for _, chain := range c.logs {
		for i := range chain {
			chain[i].replication = cluster.Replication{Node: uint8(min(2, len(chain[i].nodeset)))}
		}
	}
}

func drawNode(t *rapid.T, id uint32) syntheticNode {
	return syntheticNode{
		id:      id,
		removed: rapid.IntRange(0, 9).Draw(t, "removed") == 0,
		storage: rapid.SampledFrom([]string{"read-write", "read-write", "read-write", "read-write", "read-only",
			"gone", "data-loss", "provisioning", "disabled"}).Draw(t, "storage"),
		worker:   rapid.SampledFrom([]string{"active", "active", "draining", "disabled"}).Draw(t, "worker"),
		metadata: rapid.SampledFrom([]string{"member", "member", "standby"}).Draw(t, "metadata"),
		location: rapid.SampledFrom([]string{"r.a", "r.a", "r.b", "r.c", "s.a", "r", ""}).Draw(t, "location"),
		roles: rapid.SampledFrom([][]string{{"admin", "worker", "log-server", "metadata-server"},
			{"worker", "log-server", "metadata-server"}, {"log-server", "metadata-server"}, {"worker"}}).Draw(t, "roles"),
	}
}
