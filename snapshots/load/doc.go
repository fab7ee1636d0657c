// Package load finds captures of Restate clusters in files, directories and archives.
//
// Open reads the metadata of a single capture into a snapshots.Snapshot. Loader.Find locates many
// captures without parsing them, and Capture.ReadMetadata parses one. No function modifies its input.
//
// By itself, the package reads only the JSON that `restatectl metadata get` prints. Package gather
// passes in the Formats of live state, pasted text, server logs, settings and copied stores.
package load
