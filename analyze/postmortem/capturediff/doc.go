// Package capturediff implements the diff command.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package capturediff
