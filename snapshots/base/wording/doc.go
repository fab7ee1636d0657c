// Package wording formats numbers, lists, durations and shell arguments for English messages. All
// packages that produce messages share it, so that their output is consistent.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package wording
