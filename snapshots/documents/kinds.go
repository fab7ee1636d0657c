package documents

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
)

// A Kind is the type of a document. For metadata it is the metadata key, and for a query result
// "sql/" followed by the table name.
type Kind string

// The kinds of metadata documents, as printed by `restatectl metadata get`. EpochMetadata covers
// every key pp_epoch_<partition id>.
const (
	NodesConfig    Kind = "nodes_config"
	BifrostConfig  Kind = "bifrost_config"
	PartitionTable Kind = "partition_table"
	EpochMetadata  Kind = "pp_epoch_N"
	SchemaRegistry Kind = "schema_registry"
	SchedulingPlan Kind = "scheduling_plan" // written only by Restate 1.1; may remain in old stores
	// RuleBook is the metadata document rule_book. It occurs only in a copy of the metadata store,
	// because restatectl cannot print it (Restate 1.7). Its content is not checked.
	RuleBook Kind = "rule_book"
)

// The kinds of optional documents that do not come from the metadata store.
const (
	// ClusterMarker is the file .cluster-marker in the data directory of a node.
	ClusterMarker Kind = "cluster_marker"
	// SnapshotRepository is a file that describes the repository of partition snapshots: a
	// latest.json, a metadata.json, or a listing of the repository's objects.
	SnapshotRepository Kind = "snapshot_repository"
	// LogStore is the loglet state read from a copy of a log server's disk.
	LogStore Kind = "log_store"
	// ServerConfigs is the kind of server configuration files.
	ServerConfigs Kind = "restate.toml"
)

// The kinds of results of `restatectl sql --json` or `--jsonl`, one per table. All are optional.
const (
	// LiveNodes is the table nodes, supplemented in Restate 1.3 by the table node_state.
	LiveNodes Kind = "sql/nodes"
	// LiveLogs is the table logs, or its view logs_tail_segments.
	LiveLogs       Kind = "sql/logs"
	LivePartitions Kind = "sql/partitions"
	LiveProcessors Kind = "sql/partition_state"
	// LiveReplicaSets is the table partition_replica_set, which only repeats data from other
	// tables.
	LiveReplicaSets Kind = "sql/partition_replica_set"
	// LiveLoglets is the table loglet_workers (Restate 1.7).
	LiveLoglets Kind = "sql/loglet_workers"
	// LiveConfig is the table config (Restate 1.7), which may contain secrets.
	LiveConfig Kind = "sql/config"
)

var liveKinds = []Kind{LiveNodes, LiveLogs, LivePartitions, LiveProcessors, LiveReplicaSets, LiveLoglets, LiveConfig}

// StatusOutput is the document kind for the human-readable output of `restatectl status` and
// `restatectl nodes list --extra`.
const StatusOutput Kind = "status"

// The kinds of the observations that `restate-lint capture` makes of the partitions at work. Their
// rows look like query results, but mirror no table. Both are optional.
const (
	// ProgressSample is a measurement of progress at one moment: the last LSN that each partition
	// leader has applied, or the tail (the end of the records) of each loglet.
	ProgressSample Kind = "progress_sample"
	// IngressReads holds the results of read requests that were sent to each partition through each
	// node's ingress (its HTTP endpoint for clients).
	IngressReads Kind = "ingress_reads"
)

// LivePrefix is the prefix that distinguishes the kinds of query results from metadata keys.
const LivePrefix = "sql/"

// ExpectedKinds lists the metadata documents that a complete capture contains.
var ExpectedKinds = []Kind{BifrostConfig, EpochMetadata, NodesConfig, PartitionTable, SchemaRegistry}

// MarkerFile is the name of the cluster marker in a data directory. A capture may store the marker
// under any name.
const MarkerFile = ".cluster-marker"

// IsStored reports whether documents of this kind are values in the metadata store.
func (k Kind) IsStored() bool {
	return k == RuleBook || k == SchedulingPlan || slices.Contains(ExpectedKinds, k)
}

// IsLive reports whether documents of this kind are SQL query results from running nodes.
func (k Kind) IsLive() bool { return strings.HasPrefix(string(k), LivePrefix) }

// Table returns the SQL table name for the kind of a query result. ok is false for other kinds.
func (k Kind) Table() (name string, ok bool) { return strings.CutPrefix(string(k), LivePrefix) }

// KindOf returns the kind of document stored under a metadata key, or "" for an unknown key.
func KindOf(key string) Kind {
	if _, ok := ParseEpochKey(key); ok {
		return EpochMetadata
	}
	if kind := Kind(key); kind != EpochMetadata && kind.IsStored() {
		return kind
	}
	return ""
}

// ParseEpochKey extracts the partition id from a key such as "pp_epoch_3". ok is false for any
// other key.
func ParseEpochKey(key string) (id cluster.PartitionID, ok bool) {
	digits, ok := strings.CutPrefix(key, "pp_epoch_")
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	return cluster.PartitionID(n), err == nil
}

// HasNodesOrNodesets reports whether k is one of the two documents that the nodeset check compares:
// nodes_config and bifrost_config.
func (k Kind) HasNodesOrNodesets() bool { return k == NodesConfig || k == BifrostConfig }
