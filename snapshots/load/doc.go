// Package load finds captures of Restate clusters in files, directories and archives.
//
// Open reads the metadata of a single capture into a snapshots.Snapshot. Loader.Find locates many
// captures without parsing them, and Capture.ReadMetadata parses one. No function modifies its
// input.
//
// By itself, the package reads only the JSON that `restatectl metadata get` prints. Package gather
// passes in the Formats of live state, pasted text, server logs, settings and copied stores.
//
// To read many captures in bounded memory, call Loader.List, Capture.Open on each result, and
// Capture.Release on each capture after using it.
//
// A search resolves each path argument (arguments.go), lists the folders below it (tree.go), and
// classifies the files whose names are not enough (roles.go). It then decides which folders are
// captures (search.go), joins those that belong together (combine.go), and names them (names.go).
package load
