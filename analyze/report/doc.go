// Package report prints the result of the engine as text and as JSON: the findings with their
// nodesets and positions, and what could not be checked.
// Package diagnosis arranges these parts around its verdict and its plan.
//
// A program can decode the JSON output into the types of this package. A string that does not apply
// is omitted. The same input always gives the same report: it has neither absolute paths nor the
// time of the run.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package report
