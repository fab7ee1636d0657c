// Package defaults has the default settings of each measured Restate release. Golden files omit
// the settings that have their default, so their comparison needs this table.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package defaults
