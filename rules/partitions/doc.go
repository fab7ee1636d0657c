// Package partitions has the rules about partitions: their key ranges, leaders, replicas and
// snapshots.
package partitions
