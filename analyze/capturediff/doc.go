// Package capturediff implements the diff command.
package capturediff
