// Package disks parses evidence about the nodes' data directories that a capture can include
// without copying the data: file listings and cluster markers. Package evidence adds the results
// to a Capture.
package disks
