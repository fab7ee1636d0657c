package testcluster

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"testing/fstest"
)

// A RunningCluster holds the parameters of a synthetic cluster whose capture also shows which nodes
// and partitions are running. The first five nodes are metadata members. Each log has two copies
// on three consecutive nodes, of which the first two are the replicas of its partition.
type RunningCluster struct {
	// Nodes is the number of nodes, at least 3. Partitions is the number of partitions and of logs.
	Nodes, Partitions int
	// BrokenLinks is the number of nodes that consider one peer dead: N1 the last node, N2 the one
	// before it, and so on.
	BrokenLinks int
	// DeadNodes is the number of nodes that are down. They are the last ones, and run no replicas.
	// Each is the third member of some nodesets.
	DeadNodes int
	// DrainingNodes is the number of log servers that are read-only, and still in open segments.
	// They are the first ones.
	DrainingNodes int
	// Zones is the number of zones that the nodes are spread over. If it is 0, nodes have no
	// location. Otherwise, the two copies are in different zones.
	Zones int
	// MixedRoles takes the role http-ingress from every fourth node, and the roles admin and
	// metadata-server from every second node that is no metadata member.
	MixedRoles bool
}

type object = map[string]any

// FS returns a capture of the cluster.
func (c RunningCluster) FS() fs.FS {
	files := fstest.MapFS{}
	add := func(name string, document any) {
		text, _ := json.Marshal(document) // cannot fail for maps, slices, strings and numbers
		files[name] = &fstest.MapFile{Data: text}
	}
	property, replication := "{node: 2}", object{"node": 2}
	if c.Zones > 0 {
		property, replication = "{zone: 2}", object{"zone": 2}
	}
	var logs, processors []any
	up := c.Nodes - c.DeadNodes
	for p := range c.Partitions {
		nodeset := []int{p%up + 1, (p+1)%up + 1, (p+2)%up + 1}
		if p%c.Nodes >= up {
			nodeset[2] = p%c.Nodes + 1
		}
		params, _ := json.Marshal(object{
			"loglet_id": uint64(p) << 32, "sequencer": fmt.Sprintf("N%d:1", nodeset[0]),
			"replication": replication, "nodeset": nodeset,
		})
		segment := object{"index": 0, "kind": "replicated", "params": string(params)}
		logs = append(logs, []any{p, object{"chain": []any{[]any{1, segment}}}})
		add(fmt.Sprintf("metadata/pp_epoch_%d.json", p), object{
			"version": 5, "epoch": 3,
			"leader_metadata": object{"node_id": []int{nodeset[0], 1}, "partition_id": p}, "next": nil,
			"current": object{
				"context": object{}, "modified_at": int64(1797990000000), "replica_set": nodeset[:2],
				"replication": "{node: 2}", "version": 2,
			},
		})
		for i, mode := range []string{"leader", "follower"} {
			processors = append(processors, object{
				"partition_id": p, "plain_node_id": fmt.Sprint("N", nodeset[i]),
				"gen_node_id": fmt.Sprintf("N%d:1", nodeset[i]),
				"target_mode": mode, "effective_mode": mode, "leader_epoch": 3,
				"applied_log_lsn": 900, "replay_status": "active",
			})
		}
	}
	provider := object{"replicated": object{"replication_property": property, "target_nodeset_size": 0}}
	add("metadata/bifrost_config.json",
		object{"version": 60, "config": object{"default_provider": provider}, "logs": logs})
	add("metadata/nodes_config.json", c.nodesConfig())
	add("metadata/partition_table.json",
		json.RawMessage(Cluster{Nodes: c.Nodes, Logs: c.Partitions}.PartitionTable()))
	add("restatectl/sql-partition_state.json", processors)
	for observer := 1; observer <= max(c.BrokenLinks, 1); observer++ {
		add(fmt.Sprintf("restatectl/seen-by-N%d.json", observer), c.nodesSeenBy(observer))
	}
	return files
}

func (c RunningCluster) nodesConfig() object {
	const metadataMembers = 5
	var nodes []any
	ids := object{}
	for id := 1; id <= c.Nodes; id++ {
		roles := []string{"worker", "log-server"}
		metadataState := "member"
		if id > metadataMembers {
			metadataState = "standby"
		}
		if !c.MixedRoles || id <= metadataMembers || id%2 != 0 {
			roles = append(roles, "admin", "metadata-server")
		}
		if !c.MixedRoles || id%4 != 0 {
			roles = append(roles, "http-ingress")
		}
		storageState := "read-write"
		if id <= c.DrainingNodes {
			storageState = "read-only"
		}
		node := object{
			"address": fmt.Sprintf("http://node-%d.example:5122/", id), "binary_version": "1.7.12",
			"current_generation": []int{id, 1},
			"name":               fmt.Sprint("n", id), "roles": roles,
			"log_server_config":      object{"storage_state": storageState},
			"worker_config":          object{"worker_state": "active"},
			"metadata_server_config": object{"metadata_server_state": metadataState},
		}
		if c.Zones > 0 {
			node["location"] = fmt.Sprint("region.zone", id%c.Zones)
		}
		nodes = append(nodes, []any{id, object{"Node": node}})
		ids[fmt.Sprint("n", id)] = id
	}
	return object{"version": 30, "cluster_name": "test", "name_lookup": ids, "nodes": nodes}
}

// nodesSeenBy returns the rows of the table nodes as the given node reports them.
func (c RunningCluster) nodesSeenBy(observer int) (rows []any) {
	for id := 1; id <= c.Nodes; id++ {
		state := "alive"
		isCutOff := c.BrokenLinks > 0 && id == c.Nodes+1-observer
		if isCutOff || id > c.Nodes-c.DeadNodes {
			state = "dead"
		}
		rows = append(rows, object{
			"seen_by": fmt.Sprint("N", observer), "plain_node_id": fmt.Sprint("N", id),
			"gen_node_id": fmt.Sprintf("N%d:1", id), "state": state,
		})
	}
	return rows
}
