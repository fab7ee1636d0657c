// Package defaults lists the default settings of each Restate release for which they were measured.
// Golden files omit the settings that have their default value, so comparing them requires this
// table.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package defaults
