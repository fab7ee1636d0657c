// Package testoutput has the assertions that the tests of all printers share: golden files, the
// published JSON schemas, and safety against hostile text.
package testoutput
