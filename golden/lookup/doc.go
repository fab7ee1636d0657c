// Package lookup relates captures to the files of a golden store. It backs the golden commands and
// package goldentest.
//
// A store mirrors one directory, its root: the capture ROOT/NAME has the golden file
// STORE/NAME.golden.json. So the path of a capture gives its file, and a file gives the path of its
// capture. Neither depends on the content of a golden file, or on a directory that the arguments do
// not name. docs/reference/golden-files.md has the rule that chooses the root. Only
// CheckNoStoreAbove reads other directories, and it selects no file.
//
// In this package, a place is an absolute path and a name is a path from the root. Both have
// forward slashes.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package lookup
