// Package integrity checks whether the documents in a cluster's metadata store, and its partition
// snapshots, are usable and belong to that cluster. [StoreDefects] checks the documents, and
// [FindSnapshotDefect] checks a snapshot.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package integrity
