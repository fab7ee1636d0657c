// Package defaults lists the default settings of Restate's releases, as measured on a server or,
// if none was available, as read from the source. Golden files omit the settings that have their
// default value, so comparing them requires this table.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package defaults
