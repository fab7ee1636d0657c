// Package integrity decides whether what a cluster has stored is usable and belongs to it: the
// documents in its metadata store, and its partition snapshots.
package integrity
