// Package nodes has the rules about nodes: their liveness, identity, roles, addresses and releases.
//
// A rule has a file that is named after its id, except those in node_impairments.go. Package health
// decides which nodes are down, impaired or critical, and a rule's OnFault functions word those
// faults. Its Run function requires the evidence for an all-clear, and reports what is no fault of
// the cluster. Read node_dead.go first.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package nodes
