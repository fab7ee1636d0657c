// Package load finds captures of Restate clusters in files, directories and archives.
//
// Open reads a single capture. Find locates many without parsing them, and Read parses one.
// Loader.Collect also reads server logs that belong to no capture. No function modifies its input.
//
// To read many captures in bounded memory, call Loader.List, CaptureRef.Open on each result, and
// CaptureRef.Release on each capture after using it.
//
// The comments of this package use these terms:
//
//   - A document is one value of Restate's metadata, such as nodes_config.
//   - A store is a copy of a database or bucket that holds such values or log records: a RocksDB
//     database of a node, an etcd database, the output of etcdctl, or the objects of a bucket.
//   - Evidence is any input that describes a cluster, such as a document, a store or a server log.
//   - Loose files are files that the user passes one by one, and that together form one capture.
//   - A gap (documents.Gap) records evidence that is missing, unreadable or skipped.
//
// A search resolves each path argument (arguments.go), lists the folders below it (tree.go), and
// classifies the files whose names are not enough (roles.go). It then decides which folders are
// captures (search.go), joins those that belong together (combine.go), and names them (names.go).
// Start with Loader.Find in find.go, which specifies what counts as a capture.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package load
