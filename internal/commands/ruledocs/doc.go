// Package ruledocs prints the list of rules and their pages, for the commands rules and explain,
// and for the rule descriptions in SARIF.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package ruledocs
