// Package references turns the references to a node, which package noderefs finds, into the parts
// of a finding: the affected segments, the evidence and the wording.
package references
