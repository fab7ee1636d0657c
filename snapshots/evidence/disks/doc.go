// Package disks parses evidence about the nodes' data directories that a capture can include
// without copying the data: file listings and cluster markers. Package evidence adds the results
// to a Capture.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package disks
