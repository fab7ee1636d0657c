// Package integrity decides whether what a cluster has stored is usable and belongs to it: the
// documents in its metadata store, and its partition snapshots.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package integrity
