// Package ruledocs prints the list of rules and their pages, for the commands rules and explain,
// and for the rule descriptions in SARIF.
package ruledocs
