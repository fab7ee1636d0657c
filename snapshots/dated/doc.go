// Package dated reads the date in the name of a capture, by which the captures of one recurring job
// form a series.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package dated
