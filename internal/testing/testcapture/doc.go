// Package testcapture loads captures for tests: those of real clusters that are checked in as test
// data, and small ones from strings. A function that takes a testing.TB fails the test if a capture
// is unreadable. For the tests of the readers, Dump renders what was read as text.
package testcapture
