// Package snapshots models the metadata of a Restate cluster, and reads it from the JSON that
// `restatectl metadata get` prints. Most callers get a Snapshot from load.Open.
//
// A Snapshot holds four kinds of documents. For each kind, this package has one source file with
// the types, and one with the decoder. These are the metadata keys, the types and their content:
//
//	nodes_config     NodesConfiguration  the registered and the removed nodes
//	bifrost_config   Logs                the segments of each log, with their nodesets
//	partition_table  Partitions          the key range and the log of each partition
//	pp_epoch_N       Epoch               the leader and the replicas of one partition
//
// A Builder recognizes documents by their content. It records missing or unreadable data as a
// documents.Gap, and a value that Restate would not write as an Anomaly, and continues after both.
// A Snapshot keeps only the fields that the analysis needs, with their source positions.
//
// Package evidence, which imports this package, reads all other input, such as query results and
// server logs. Where that input changes the meaning of the metadata, it is stored here as plain
// values, such as Snapshot.Origin, Snapshot.Cached, Snapshot.Partial and Log.TrimPoint. These
// fields are zero if the capture consists only of exported documents.
//
// The folder snapshots is the lowest of the module, and imports no other. So its subfolder base also
// holds the utilities that all folders share. docs/architecture.md shows the tree.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package snapshots
