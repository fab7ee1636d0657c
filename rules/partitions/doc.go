// Package partitions contains the rules about partitions: their key ranges, leaders, replicas and
// snapshots.
//
// Each rule is in a file that is named after its id. Package health decides which partitions are
// unavailable, and package durability finds the records that are in neither a log nor a snapshot.
// The rules turn those results into findings. Only the partition table and the snapshot repository
// are checked by the rules themselves. Read no_partitions.go first for the structure of a rule,
// then partition_not_working.go.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package partitions
