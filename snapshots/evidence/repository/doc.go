// Package repository parses and models the captured part of a partition snapshot repository: its
// JSON files and listings of its bucket. Package evidence adds the result to a Capture.
//
// Read repository.go first, for the model. reader.go and json_listing.go add files and listings in
// any order, and roots.go keeps the listed files apart by path prefix. Finalize then selects the
// prefixes that belong to the captured cluster.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package repository
