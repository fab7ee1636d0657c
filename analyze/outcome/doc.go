// Package outcome defines the result of a command for one input, such as a capture: the input
// passes, fails, or is not checked.
//
// Each command decides one Outcome for each input. The exit code and all output formats are derived
// from that value, so that they cannot disagree.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package outcome
