// Package safefile reads and writes files that users edit, commit and merge, such as goldens and
// configuration files. It provides size-limited reads, atomic writes that stay inside a directory,
// and detection of merge conflict markers. It is also the one place where bytes become text.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package safefile
