// Package spelling suggests corrections for misspelled names, such as rule ids and commands. It
// depends on no other package of restate-lint.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package spelling
