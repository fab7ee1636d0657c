// Package goldentest compares the reports of captures with golden files in Go tests, as
// "restate-lint golden check" does on the command line. Both use the same golden files,
// configuration file and redactions, so the two agree, unless Options adds rules or makes
// the comparison stricter.
//
// "go test -update" writes the golden files and passes. The flag is defined by goldie, which this
// package imports, so a test package must not define its own -update.
package goldentest
