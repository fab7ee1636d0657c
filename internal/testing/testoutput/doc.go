// Package testoutput provides the assertions that the tests of all output formats share. They
// compare output with golden files, validate it against the published JSON schemas, and check that
// hostile text is escaped.
package testoutput
