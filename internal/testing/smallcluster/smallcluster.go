package smallcluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing/fstest"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// A Cluster describes a cluster from which metadata documents are generated.
type Cluster struct {
	Nodes    []Node
	Logs     [][]Segment // segments of each log; the last one is open
	Replicas [][]uint32  // replica set of each partition
	// partitions with frozen leadership; the first replica was the last leader
	FrozenPartitions     []int
	LogReplication       string // default replication of new segments
	PartitionReplication string // default replication of partitions
}

// A Node is an entry of the nodes configuration.
type Node struct {
	ID                        uint32
	Removed                   bool
	Unreadable                bool
	Storage, Worker, Metadata string
	Location                  string
	Roles                     []string // besides http-ingress, which every node has
}

// A Segment is a replicated segment of a log.
type Segment struct {
	Replication cluster.Replication
	Nodeset     []uint32
}

// Files returns the cluster's metadata documents.
func (c *Cluster) Files() fstest.MapFS {
	files := fstest.MapFS{}
	add := func(name, format string, args ...any) {
		files[name] = &fstest.MapFile{Data: fmt.Appendf(nil, format, args...)}
	}
	var nodes, logs []string
	for _, n := range c.Nodes {
		if n.Unreadable {
			nodes = append(nodes, fmt.Sprintf(`[%d,{"Member":{}}]`, n.ID))
			continue
		}
		if n.Removed {
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, n.ID))
			continue
		}
		roles, _ := json.Marshal(append([]string{"http-ingress"}, n.Roles...))
		nodes = append(nodes, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,1],"address":"http://n%[1]d:5122/","roles":%[2]s,"location":%[3]q,"binary_version":"1.7.12",
 "log_server_config":{"storage_state":%[4]q},"worker_config":{"worker_state":%[5]q},"metadata_server_config":{"metadata_server_state":%[6]q}}}]`,
			n.ID, roles, n.Location, n.Storage, n.Worker, n.Metadata))
	}
	add("nodes_config.json", `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[%s]}`, strings.Join(nodes, ",\n"))
	for log, chain := range c.Logs {
		var segments []string
		for i, segment := range chain {
			replication := map[string]uint8{}
			for scope, factor := range map[string]uint8{
				"node":   segment.Replication.Node,
				"zone":   segment.Replication.Zone,
				"region": segment.Replication.Region,
			} {
				if factor > 0 {
					replication[scope] = factor
				}
			}
			params, _ := json.Marshal(map[string]any{
				"loglet_id": uint64(cluster.NewLogletID(cluster.LogID(log), cluster.SegmentIndex(i))),
				"sequencer": "N1:1", "replication": replication, "nodeset": segment.Nodeset,
			})
			segments = append(segments, fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, 1+10*i, i, params))
		}
		logs = append([]string{fmt.Sprintf(`[%d,{"chain":[%s]}]`, log, strings.Join(segments, ","))}, logs...)
	}
	add("bifrost_config.json", `{"version":1,"config":{"default_provider":{"replicated":{"replication_property":%q,"target_nodeset_size":0}}},"logs":[%s]}`, c.LogReplication, strings.Join(logs, ",\n"))
	var table []string
	for partition, replicas := range c.Replicas {
		table = append(table, fmt.Sprintf(`[%d,{"key_range":{"start":%d,"end":%d}}]`, partition, partition, partition))
		set, _ := json.Marshal(replicas)
		policy := ""
		for _, frozen := range c.FrozenPartitions {
			if frozen == partition {
				policy = `"leadership_policy":{"freeze":{"reason":"test"}},`
			}
		}
		add(fmt.Sprintf("pp_epoch_%d.json", partition),
			`{"version":3,"epoch":2,%s"leader_metadata":{"node_id":[%d,1],"partition_id":%d},"current":{"version":1,"replication":"{node: 2}","replica_set":%s},"next":null}`,
			policy, replicas[0], partition, set)
	}
	add("partition_table.json", `{"version":1,"num_partitions":%d,"partitions":[%s],"replication":{"limit":%q}}`,
		len(c.Replicas), strings.Join(table, ","), c.PartitionReplication)
	return files
}

// Capture loads the documents of the cluster, and assumes that its nodes are up.
func (c *Cluster) Capture(t interface{ Fatal(...any) }) *evidence.Capture {
	files := c.Files()
	var names []string
	for name := range files {
		names = append(names, name)
	}
	s, err := load.ReadFS("made up", files, names...)
	if err != nil && !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Unreadable }) {
		t.Fatal(err)
	}
	if s != nil {
		s.AssumeHealthy = true // a synthetic cluster has only metadata
	}
	return s
}

// New returns a cluster of three nodes in two zones, with one log and one partition.
func New() *Cluster {
	m := &Cluster{LogReplication: "{node: 2}", PartitionReplication: "{node: 2}"}
	for id, location := range []string{"eu.a", "eu.a", "eu.b"} {
		m.Nodes = append(m.Nodes, Node{
			ID:       uint32(id + 1),
			Storage:  "read-write",
			Worker:   "active",
			Metadata: "member",
			Location: location,
			Roles:    []string{"worker", "log-server", "metadata-server"},
		})
	}
	m.Logs = [][]Segment{{{Replication: cluster.Replication{Node: 2}, Nodeset: []uint32{1, 2, 3, 7}}}}
	m.Replicas = [][]uint32{{1, 2}}
	return m
}
