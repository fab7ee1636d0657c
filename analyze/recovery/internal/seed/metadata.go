// Package metadata writes the documents that a recovered cluster begins with.
package seed

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/stores/datadir"
)

// A Document is one to put into a metadata store.
type Document struct {
	Key  string
	Text []byte
	// Version is the newest one that somebody may know. The document needs a newer one.
	Version cluster.Version
}

// A Group are nodes, and how many copies they hold.
type Group struct {
	Nodes       []cluster.NodeID
	Replication cluster.Replication
	// Size is how many of them a new segment uses; 0 leaves that to Restate.
	Size uint16
}

// A Partition goes on behind a record with a new segment of its log.
type Partition struct {
	snapshots.Partition
	// Behind is the last record that there is, and Index that of the new segment.
	Behind cluster.LSN
	Index  cluster.SegmentIndex
	// Older are the segments that it still has to read. The first one need not be the first of the log.
	Older []snapshots.Segment
	// Known is what its store or snapshot has. It takes over nothing older.
	Known datadir.Partition
	// Workers are those that have that store; empty if all begin alike.
	Workers []cluster.NodeID
}

// Begin returns the documents of partitions and their logs. Only the given nodes have something of them: an empty one has no say about older records.
func Begin(partitions []Partition, servers, workers Group) []Document {
	var table, logs []any
	var docs []Document
	for _, p := range partitions {
		table = append(table, []any{p.ID, map[string]any{"key_range": map[string]any{"start": p.Start, "end": p.End}, "cf_name": nil, "db_name": nil, "log_id": p.Log}})
		var chain []any
		segment := func(base cluster.LSN, index cluster.SegmentIndex, on Group) {
			params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"%v:1","replication":%s,"nodeset":%s}`,
				cluster.NewLogletID(p.Log, index), on.Nodes[0], text(scopes(on.Replication)), text(numbers(on.Nodes)))
			chain = append(chain, []any{base, map[string]any{"created_at": nil, "index": index, "kind": snapshots.Replicated.String(), "params": params}})
		}
		for i := range p.Older {
			here := slices.DeleteFunc(slices.Clone(p.Older[i].Placement.Nodeset), func(id cluster.NodeID) bool { return !slices.Contains(servers.Nodes, id) })
			segment(p.Older[i].BaseLSN, p.Older[i].Index, Group{Nodes: here, Replication: cluster.Replication{Node: 1}})
		}
		segment(p.Behind+1, p.Index, servers)
		logs = append(logs, []any{p.Log, map[string]any{"chain": chain}})
		if len(p.Workers) == 0 {
			p.Workers = workers.Nodes
		}
		docs = append(docs, document(fmt.Sprint("pp_epoch_", p.ID), p.Known.Version, map[string]any{
			"epoch": p.Known.Epoch, "leader_metadata": nil, "next": nil,
			"current": map[string]any{
				"version": p.Known.Replicas + 1, "replica_set": numbers(p.Workers), "replication": workers.Replication.String(), "context": struct{}{}, "modified_at": 1,
			},
		}))
	}
	return append(docs,
		document(string(documents.BifrostConfig), 0, map[string]any{"logs": logs, "modified_at": nil, "config": map[string]any{
			"default_provider": map[string]any{"replicated": map[string]any{"replication_property": servers.Replication.String(), "target_nodeset_size": servers.Size}},
		}}),
		document(string(documents.PartitionTable), 0, map[string]any{
			"num_partitions": len(partitions), "partitions": table, "replication": map[string]any{"limit": workers.Replication.String()},
		}))
}

// scopes is how a segment has its replication: {"node": 2}.
func scopes(replication cluster.Replication) map[string]uint8 {
	scopes := map[string]uint8{"node": replication.Node, "zone": replication.Zone, "region": replication.Region}
	maps.DeleteFunc(scopes, func(_ string, factor uint8) bool { return factor == 0 })
	return scopes
}

// numbers are ids as metadata has them. Reports print them in another way.
func numbers(ids []cluster.NodeID) []uint32 {
	list := make([]uint32, len(ids))
	for i, id := range ids {
		list[i] = uint32(id)
	}
	return list
}

func text(value any) []byte {
	text, _ := json.Marshal(value) // it holds nothing that cannot be encoded
	return text
}

func document(key string, version cluster.Version, fields map[string]any) Document {
	fields["version"] = 1
	text, _ := json.MarshalIndent(fields, "", "  ")
	return Document{key, text, version}
}

// Rules returns the rules of a rule book as the admin API takes them, and the same ones with another description: each change gives a newer book.
func Rules(book []byte) (rules, changed []byte) {
	var all, others []any
	for _, entry := range gjson.GetBytes(book, "rules").Array() {
		rule, _ := entry.Get("1").Value().(map[string]any)
		if rule == nil {
			continue
		}
		delete(rule, "version")
		delete(rule, "last_modified")
		rule["pattern"] = entry.Get("0").String()
		other := maps.Clone(rule)
		other["description"] = "being recovered"
		all, others = append(all, rule), append(others, other)
	}
	if len(all) == 0 { // a rule without effect makes a newer book, too
		rule := map[string]any{"pattern": "*", "disabled": true, "limits": struct{}{}}
		all, others = []any{rule}, []any{map[string]any{"pattern": "*", "disabled": true, "limits": struct{}{}, "description": "being recovered"}}
	}
	return text(all), text(others)
}

// StartAnew changes nodes_config: log servers get other states, and no node keeps the metadata any more.
func StartAnew(text []byte, states map[cluster.NodeID]cluster.StorageState) ([]byte, error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var document map[string]any
	if err := decoder.Decode(&document); err != nil {
		return nil, err
	}
	entries, _ := document["nodes"].([]any)
	for _, entry := range entries {
		pair, _ := entry.([]any)
		if len(pair) != 2 {
			continue
		}
		entry, _ := pair[1].(map[string]any)
		node, _ := entry["Node"].(map[string]any)
		if node == nil { // it was removed
			continue
		}
		node["metadata_server_config"] = map[string]any{"metadata_server_state": cluster.MetadataStandby}
		if id, err := strconv.ParseUint(fmt.Sprint(pair[0]), 10, 32); err == nil && states[cluster.NodeID(id)] != "" {
			node["log_server_config"] = map[string]any{"storage_state": states[cluster.NodeID(id)]}
		}
	}
	return json.MarshalIndent(document, "", "  ")
}
