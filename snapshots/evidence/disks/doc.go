// Package disks parses evidence about the nodes' data directories that a capture can include
// without copying the data: file listings and cluster markers. Package snapshots adds the results
// to a Snapshot.
package disks
