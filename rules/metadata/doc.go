// Package metadata contains the rules about the metadata store, its documents, and the capture
// itself.
//
// Each rule is in a file that is named after its id. The parsers record a value that Restate would
// not write as an anomaly. The rule capture-damaged reports the anomalies that a damaged copy of a
// document can explain, and metadata-corrupt reports the others. The remaining rules compare the
// stored documents with size limits, with the nodes' cached copies and with the data directories.
// Read anomalies.go first, then capture_damaged.go.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package metadata
