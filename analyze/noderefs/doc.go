// Package noderefs finds the references to a node in a cluster's metadata: the log segments and the
// partitions that name it. References explain why a node cannot be removed yet, and reveal nodes
// that were removed too early or erased.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package noderefs
