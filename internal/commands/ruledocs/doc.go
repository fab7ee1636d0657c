// Package ruledocs formats the list of rules and the documentation of each rule. It serves the
// commands "rules" and "explain", and the rule descriptions in SARIF reports.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package ruledocs
