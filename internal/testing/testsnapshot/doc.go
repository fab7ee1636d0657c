// Package testsnapshot reads small captures from strings, and renders what was read as text, for the
// tests of the readers.
package testsnapshot
