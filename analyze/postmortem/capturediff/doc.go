// Package capturediff implements the diff command, which compares two captures of a cluster and
// reports what changed between them.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package capturediff
