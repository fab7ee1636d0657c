// Package outcome defines what becomes of an input: it passes, it fails, or it is not checked.
//
// Each command decides one Outcome for each input. The exit code and all output formats are derived
// from that value, so that they cannot disagree.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package outcome
