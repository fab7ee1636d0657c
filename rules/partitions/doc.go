// Package partitions has the rules about partitions: their key ranges, leaders, replicas and
// snapshots.
//
// Each rule has a file that is named after its id. Package health decides which partitions are
// unavailable, and package durability which records no log or snapshot covers; the rules word those
// results. They check the partition table and the snapshot repository themselves. Read
// no_partitions.go first for the shape of a rule, then partition_not_working.go.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package partitions
