// Package snapshots is the metadata of a Restate cluster, and reads it from the JSON that
// `restatectl metadata get` prints. Most callers get a Snapshot from load.Open.
//
// A Snapshot has four kinds of documents. Each has a file with its model, and one with its reader:
//
//	nodes_config     NodesConfiguration  the registered and the removed nodes
//	bifrost_config   Logs                the segments of each log, with their nodesets
//	partition_table  Partitions          the key range and the log of each partition
//	pp_epoch_N       Epoch               the leader and the replicas of one partition
//
// A Builder recognizes documents by their content. It records missing or unreadable data as a
// documents.Gap, and a value that Restate would not write as an Anomaly, and continues after both.
// The model keeps only the fields that the analysis needs, with their source positions.
//
// All other input belongs to package evidence, which imports this one. Where that input changes the
// meaning of the metadata, it is stored here as plain values, such as Snapshot.Origin,
// Snapshot.Cached, Snapshot.Partial and Log.TrimPoint. They are zero for exported documents alone.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package snapshots
