// Package testcapture loads the captures of real clusters that are checked in as test data, for
// the tests of packages that share them. Every function fails the test if a capture is unreadable.
package testcapture
