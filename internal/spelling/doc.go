// Package spelling suggests corrections for misspelled names, such as rule ids and commands. It
// depends on no other package of restate-lint.
package spelling
