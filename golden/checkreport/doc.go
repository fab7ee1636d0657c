// Package checkreport holds the report of one run of "golden check": whether the run passes, what
// each capture adds to that result, and what to do next. Every output format of the command renders
// the same [Report], and so does package goldentest.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package checkreport
