// Package escape makes untrusted text safe to print, as plain text or as JSON.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package escape
