package documents

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
)

// A Kind is what a document is, by the metadata key that Restate keeps it under, or by the table that it is a result of.
type Kind string

// The kinds of documents that `restatectl metadata get` prints. EpochMetadata stands for every pp_epoch_<partition id>.
const (
	NodesConfig    Kind = "nodes_config"
	BifrostConfig  Kind = "bifrost_config"
	PartitionTable Kind = "partition_table"
	EpochMetadata  Kind = "pp_epoch_N"
	SchemaRegistry Kind = "schema_registry"
	SchedulingPlan Kind = "scheduling_plan" // written by Restate 1.1 only; may linger in old stores
	// RuleBook is only in copies of stores: restatectl cannot print it (Restate 1.7). Nothing of it is checked.
	RuleBook Kind = "rule_book"
)

// The kinds of documents that are no metadata. None of them is missing from a capture without it.
const (
	// ClusterMarker is the file .cluster-marker in the data directory of a node.
	ClusterMarker Kind = "cluster_marker"
	// SnapshotRepository is a latest.json, a metadata.json, or a listing of the bucket with the partition snapshots.
	SnapshotRepository Kind = "snapshot_repository"
	// LogStore is what the disk of a log server has of its loglets.
	LogStore Kind = "log_store"
	// ServerConfigs are the configuration files of servers.
	ServerConfigs Kind = "restate.toml"
)

// The results of `restatectl sql --json` or `--jsonl`, named after the table. They are as optional.
const (
	// LiveNodes is the table nodes; the table node_state of Restate 1.3 adds to it.
	LiveNodes Kind = "sql/nodes"
	// LiveLogs is the table logs, or its view logs_tail_segments.
	LiveLogs       Kind = "sql/logs"
	LivePartitions Kind = "sql/partitions"
	LiveProcessors Kind = "sql/partition_state"
	// LiveReplicaSets says nothing that the other tables do not say.
	LiveReplicaSets Kind = "sql/partition_replica_set"
	// LiveLoglets is the table loglet_workers (Restate 1.7).
	LiveLoglets Kind = "sql/loglet_workers"
	// LiveConfig is the table config (Restate 1.7). Only the destination of snapshots is kept: the rest may hold secrets.
	LiveConfig Kind = "sql/config"
)

// LivePrefix sets the live kinds apart from the keys of metadata.
const LivePrefix = "sql/"

// Expected are the documents that a complete capture has.
var Expected = []Kind{BifrostConfig, EpochMetadata, NodesConfig, PartitionTable, SchemaRegistry}

// MarkerFile is what a server calls the cluster marker in its data directory. A capture may hold it under any name.
const MarkerFile = ".cluster-marker"

// Stored reports whether documents of the kind are values of the metadata store.
func (k Kind) Stored() bool {
	return k == RuleBook || k == SchedulingPlan || slices.Contains(Expected, k)
}

// Live reports whether documents of the kind hold what running servers said.
func (k Kind) Live() bool { return strings.HasPrefix(string(k), LivePrefix) }

// Table is the name of the table that a live document is the result of; ok is false for all others.
func (k Kind) Table() (name string, ok bool) { return strings.CutPrefix(string(k), LivePrefix) }

// KindOf is the kind of document that a metadata key has; empty for an unknown key.
func KindOf(key string) Kind {
	if _, ok := EpochKey(key); ok {
		return EpochMetadata
	}
	if kind := Kind(key); kind != EpochMetadata && kind.Stored() {
		return kind
	}
	return ""
}

// EpochKey reads the partition from a key such as pp_epoch_3.
func EpochKey(key string) (id cluster.PartitionID, ok bool) {
	digits, ok := strings.CutPrefix(key, "pp_epoch_")
	n, err := strconv.ParseUint(digits, 10, 16)
	return cluster.PartitionID(n), ok && err == nil
}

// KeyOf is a file's name without its folder and its ending.
func KeyOf(name string) string { return strings.TrimSuffix(path.Base(name), path.Ext(name)) }

// NamesDocument reports whether a file's name says that it holds a document which a capture should have.
func NamesDocument(name string) bool {
	return slices.Contains(Expected, KindOf(KeyOf(name))) || path.Base(name) == MarkerFile
}
