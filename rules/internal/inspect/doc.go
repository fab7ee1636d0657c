// Package inspect contains helpers that the rules of several packages use to query a capture and
// its diagnosis.
package inspect
