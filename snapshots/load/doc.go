// Package load finds captures of Restate clusters in files, directories and archives.
//
// Open reads a single capture. Find locates many without parsing them, and Read parses one.
// Loader.Collect also reads server logs that belong to no capture. No function modifies its input.
//
// To read many captures in bounded memory, call Loader.List, CaptureRef.Open on each result, and
// CaptureRef.Release on each capture after using it.
//
// A search resolves each path argument (arguments.go), lists the folders below it (tree.go), and
// classifies the files whose names are not enough (roles.go). It then decides which folders are
// captures (search.go), joins those that belong together (combine.go), and names them (names.go).
// Start with Loader.Find in find.go, which specifies what counts as a capture.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package load
