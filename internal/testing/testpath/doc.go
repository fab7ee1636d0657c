// Package testpath locates the test data that several packages share, so that a test can move to
// another directory without a change of its paths. It imports nothing of this module, and is
// therefore available to every test. Package testcapture loads the captures.
//
// The paths are relative to the directory in which the test binary started, and so never contain
// the location of the checkout, which could be mistaken for a glob pattern.
package testpath
