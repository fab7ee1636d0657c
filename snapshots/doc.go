// Package snapshots parses a capture of a Restate cluster into a Snapshot, the model on which the
// analysis and the rules work. Most callers use package load, which finds the files of a capture
// and passes them to a Reader.
//
// Files are recognized by their content. Missing or unreadable data is recorded as a documents.Gap,
// and a value that Restate would not write as an Anomaly; parsing continues after both. The model
// keeps only the fields that the analysis needs, with their source positions.
package snapshots
