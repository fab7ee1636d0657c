// Package noderefs finds the references to a node in a cluster's metadata: the log segments that
// use the node as a nodeset member or sequencer, and the partitions that use it as a replica or
// leader. These references explain why a node cannot be removed yet. They also reveal a node that
// was removed too early, or whose entry was erased from the nodes configuration.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package noderefs
