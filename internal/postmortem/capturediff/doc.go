// Package capturediff implements the diff command, which compares two captures of a cluster and
// reports what changed between them.
package capturediff
