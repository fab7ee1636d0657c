// Package evidence reads everything in a capture beyond the metadata, such as query results and
// server logs. The result is a Capture, which embeds the snapshots.Snapshot, and is the input of
// the diagnosis. Most callers get a Capture from load.Open.
//
// A Reader recognizes each file by its content. This package decodes what running nodes reported:
// SQL tables, progress samples, status output and dumps, and the capture script's record of its
// requests. The packages below it decode the other formats:
//
//	pasted        restatectl's output in text from a terminal
//	serverlog     server logs
//	serverconfig  restate.toml, environment variables, Compose files and Kubernetes manifests
//	schema        the schema registry
//	repository    the partition snapshot repository
//	disks         cluster markers and listings of data directories
//	stores        copies of metadata stores and log stores
//
// Read the files in the order of these prefixes:
//
//	capture*   the result, a Capture, and what it tells about bind addresses and the metadata store
//	reader*    the Reader, which recognizes each file with the table in reader_formats.go
//	record*    the CaptureRecord: the capture script's requests, which of them failed, and why
//	status*    status output and dumps, and each Observation of a node in them
//	live*      the LiveState: the SQL tables of running nodes
//	progress*  the Progress of partitions between samples, and reads through the ingresses
//
// After the last input file has been read, the code in reader_finish.go combines the evidence from
// all files, and copies into the Snapshot the facts that the metadata checks need.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package evidence
