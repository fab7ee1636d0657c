// Package testpath gives tests the files that they need. It locates the test data that several
// packages share and the external programs that tests run, reads files, and builds them in memory.
// It imports nothing of this module, so any test can import it without causing a package to be
// compiled again. Package testcapture loads the captures.
//
// The paths of test data are relative to the directory in which the test binary started. So a test
// can move to another directory without a change of its paths, and they never contain the location
// of the checkout, which could be mistaken for a glob pattern.
package testpath
