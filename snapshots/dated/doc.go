// Package dated parses the date in the name of a capture, such as "dump-20261201T120000Z". Captures
// whose names differ only in the date come from one recurring job, and form a series.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package dated
