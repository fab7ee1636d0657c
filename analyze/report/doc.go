// Package report provides the parts of a report on an analyze.Result, as text and as JSON: the
// findings with their nodesets and positions, and what could not be checked. Package diagnosis
// combines these parts with its verdict and its remediation plan into a complete report.
//
// A program can decode the JSON output into the types of this package. String fields that do not
// apply are omitted. The same input always produces the same report, because a report contains
// neither absolute paths nor the time of the run.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package report
