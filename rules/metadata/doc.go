// Package metadata has the rules about the metadata store, its documents, and the capture itself.
//
// Each rule has a file that is named after its id. The parsers record odd values as anomalies:
// capture-damaged reports those that a bad copy explains, and metadata-corrupt the others. The
// remaining rules compare the stored documents with size limits, with the nodes' cached copies and
// with the data directories. Read anomalies.go first, then capture_damaged.go.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package metadata
