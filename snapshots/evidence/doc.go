// Package evidence reads all that a capture has besides its metadata. A Capture embeds the
// snapshots.Snapshot, and is the input of the diagnosis. Most callers get one from load.Open.
//
// A Reader recognizes each file by its content, with the table in formats.go. This package decodes
// what running nodes reported: SQL tables, progress samples, status output and dumps, and the
// capture script's record of its requests. The packages below it decode the other formats:
//
//	pasted        restatectl's output in text from a terminal
//	serverlog     server logs
//	serverconfig  restate.toml, environment variables, Compose files and Kubernetes manifests
//	schema        the schema registry
//	repository    the partition snapshot repository
//	disks         cluster markers and listings of data directories
//	stores        copies of metadata stores and log stores
//
// Read capture.go first, for the result, and then read.go and formats.go. After the last file,
// finish.go combines the files, and passes to the Snapshot what the metadata checks need to know.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package evidence
