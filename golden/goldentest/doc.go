// Package goldentest compares the reports of captures with golden files in Go tests, as
// "restate-lint golden check" does on the command line. Both use the same golden files,
// configuration file and redactions, so the two agree, unless Options adds rules or makes
// the comparison stricter.
//
// "go test -update" writes the golden files and passes. The flag is defined by goldie, which this
// package imports, so a test package must not define its own -update.
//
// Use "go test -count=1" if the captures or the golden files lie outside the module. The test cache
// does not watch such files, and would repeat an earlier pass after they have changed.
//
// docs/reference/stability.md states what later releases preserve of this package.
package goldentest
