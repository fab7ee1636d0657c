// Package lists provides generic functions on slices that the standard package slices lacks.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package lists
