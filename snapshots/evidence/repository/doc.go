// Package repository parses and models the captured part of a partition snapshot repository: its
// JSON files and listings of its bucket. Package snapshots adds the result to a Snapshot.
package repository
