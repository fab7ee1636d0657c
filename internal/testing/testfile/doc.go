// Package testfile reads and builds the content of files for tests. It imports no other package of
// this module, so any test can import it without causing a package to be compiled again.
package testfile
