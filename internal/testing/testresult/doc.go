// Package testresult builds small results with made-up findings, for the tests of printers. No
// change of a rule affects them.
package testresult
