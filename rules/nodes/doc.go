// Package nodes contains the rules about nodes: their liveness, identity, roles, addresses and
// releases.
//
// Each rule is in a file that is named after its id, except for the rules in node_impairments.go.
// Package health decides which nodes are down, impaired or critical, and a rule's OnFault functions
// turn those faults into findings. The rule's Run function marks the rule as undecided if the
// capture lacks the evidence to rule out a problem. It also reports the problems that package
// health does not treat as faults. Read node_dead.go first.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package nodes
