// Package describe lists the content of a capture: its documents, nodes, logs, partitions and
// services. It runs no rules.
//
// Read describe.go first: [Capture] fills in the selected parts of a [Description], whose types are
// in description.go. describer.go resolves nodesets and quorums, and print.go formats the tables.
package describe
