// Package docs embeds the concepts and the guides of the manual, so that an installed program can
// print them without the repository.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package docs
