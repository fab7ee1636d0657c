// Package seed generates the initial metadata documents of a recovered cluster, in the JSON format
// that `restatectl metadata put` accepts. Package recovery decides what they contain.
package seed

import (
	"bytes"
	"cmp"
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

// A Document is a JSON value to write to the metadata store under Key.
type Document struct {
	Key  string
	Text []byte
	// Version is the highest version that any node may have seen. The document must be written with
	// a higher one.
	Version cluster.Version
}

// A Placement is a set of nodes, and the replication across them.
type Placement struct {
	Nodes       []cluster.NodeID
	Replication cluster.Replication
	// TargetNodesetSize is the nodeset size for new log segments; 0 lets Restate choose.
	TargetNodesetSize uint16
}

// A Partition is the state from which a partition resumes. Its log continues with a new segment
// after LastLSN.
type Partition struct {
	snapshots.Partition
	// LastLSN is the LSN of the last surviving record, and NewSegmentIndex is the index of the
	// segment that follows it.
	LastLSN         cluster.LSN
	NewSegmentIndex cluster.SegmentIndex
	// ReplaySegments are the old segments that the partition must still read. They need not start
	// at the beginning of the log.
	ReplaySegments []snapshots.Segment
	// State is read from the partition store or snapshot that the partition starts from. The
	// partition rejects older epochs and versions.
	State datadir.PartitionState
	// Workers are the nodes that have the partition store with State; empty if all workers start
	// from the same state.
	Workers []cluster.NodeID
}

// InitialDocuments returns the epoch metadata of each partition, followed by the logs configuration
// and the partition table. The nodesets of old segments are reduced to logServers, so that an empty
// replacement node takes no part in reading old records. They keep their sequencers, which the log
// stores have recorded: a store with another one counts as the disk of another cluster.
func InitialDocuments(partitions []Partition, logServers, workers Placement) []Document {
	var table, logs []any
	var docs []Document
	for _, p := range partitions {
		table = append(table, []any{p.ID,
			map[string]any{"key_range": map[string]any{"start": p.Start, "end": p.End}, "cf_name": nil, "db_name": nil, "log_id": p.Log}})
		var chain []any
		appendSegment := func(base cluster.LSN, index cluster.SegmentIndex, sequencer cluster.GenerationalNodeID, placement Placement) {
			params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"%v","replication":%s,"nodeset":%s}`,
				cluster.NewLogletID(p.Log, index), cmp.Or(sequencer, cluster.GenerationalNodeID{ID: placement.Nodes[0], Generation: 1}),
				marshalJSON(replicationByScope(placement.Replication)), marshalJSON(plainNodeIDs(placement.Nodes)))
			chain = append(chain, []any{base,
				map[string]any{"created_at": nil, "index": index, "kind": snapshots.Replicated.String(), "params": params}})
		}
		for i := range p.ReplaySegments {
			surviving := slices.DeleteFunc(slices.Clone(p.ReplaySegments[i].Placement.Nodeset), func(id cluster.NodeID) bool {
				return !slices.Contains(logServers.Nodes, id)
			})
			appendSegment(p.ReplaySegments[i].BaseLSN, p.ReplaySegments[i].Index, p.ReplaySegments[i].Sequencer,
				Placement{Nodes: surviving, Replication: cluster.Replication{Node: 1}})
		}
		appendSegment(p.LastLSN+1, p.NewSegmentIndex, cluster.GenerationalNodeID{}, logServers)
		logs = append(logs, []any{p.Log, map[string]any{"chain": chain}})
		if len(p.Workers) == 0 {
			p.Workers = workers.Nodes
		}
		docs = append(docs, newDocument(fmt.Sprint("pp_epoch_", p.ID), p.State.EpochMetadataVersion, map[string]any{
			"epoch": p.State.Epoch, "leader_metadata": nil, "next": nil,
			"current": map[string]any{
				"version": p.State.ReplicaSetVersion + 1, "replica_set": plainNodeIDs(p.Workers),
				"replication": workers.Replication.String(), "context": struct{}{}, "modified_at": 1,
			},
		}))
	}
	return append(docs,
		newDocument(string(documents.BifrostConfig), 0, map[string]any{"logs": logs, "modified_at": nil, "config": map[string]any{
			"default_provider": map[string]any{"replicated": map[string]any{
				"replication_property": logServers.Replication.String(),
				"target_nodeset_size":  logServers.TargetNodesetSize,
			}},
		}}),
		newDocument(string(documents.PartitionTable), 0, map[string]any{
			"num_partitions": len(partitions), "partitions": table, "replication": map[string]any{"limit": workers.Replication.String()},
		}))
}

// replicationByScope converts replication to the form used in segment parameters, such as {"node":
// 2}.
func replicationByScope(replication cluster.Replication) map[string]uint8 {
	scopes := map[string]uint8{"node": replication.Node, "zone": replication.Zone, "region": replication.Region}
	maps.DeleteFunc(scopes, func(_ string, factor uint8) bool { return factor == 0 })
	return scopes
}

// plainNodeIDs converts ids to the plain numbers used in metadata, because a NodeID has a different
// JSON form for reports.
func plainNodeIDs(ids []cluster.NodeID) []uint32 {
	list := make([]uint32, len(ids))
	for i, id := range ids {
		list[i] = uint32(id)
	}
	return list
}

func marshalJSON(value any) []byte {
	text, _ := json.Marshal(value) // cannot fail for the types used in this package
	return text
}

func newDocument(key string, version cluster.Version, fields map[string]any) Document {
	fields["version"] = 1
	text, _ := json.MarshalIndent(fields, "", "  ")
	return Document{key, text, version}
}

// RuleRequests converts a rule book in JSON to two request bodies for the admin API: its rules, and
// the same rules with another description. Sending them alternately increases the version of the
// rule book.
func RuleRequests(book []byte) (rules, changed []byte) {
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
	if len(all) == 0 { // a disabled rule has no effect, but still increases the version
		rule := map[string]any{"pattern": "*", "disabled": true, "limits": struct{}{}}
		all, others = []any{rule}, []any{map[string]any{
			"pattern":     "*",
			"disabled":    true,
			"limits":      struct{}{},
			"description": "being recovered",
		}}
	}
	return marshalJSON(all), marshalJSON(others)
}

// RewriteNodesConfig returns the nodes_config JSON in text with the given storage states applied,
// and with every metadata server set to standby.
func RewriteNodesConfig(text []byte, states map[cluster.NodeID]cluster.StorageState) ([]byte, error) {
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
		if node == nil { // tombstone of a removed node
			continue
		}
		node["metadata_server_config"] = map[string]any{"metadata_server_state": cluster.MetadataStandby}
		if id, err := strconv.ParseUint(fmt.Sprint(pair[0]), 10, 32); err == nil && states[cluster.NodeID(id)] != "" {
			node["log_server_config"] = map[string]any{"storage_state": states[cluster.NodeID(id)]}
		}
	}
	return json.MarshalIndent(document, "", "  ")
}
