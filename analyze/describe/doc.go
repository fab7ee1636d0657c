// Package describe lists the content of a capture: its documents, nodes, logs, partitions and
// services. It runs no rules.
package describe
