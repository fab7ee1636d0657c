package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/cluster"
)

// Steps returns the plan for the faults of a status for which no rules were run, such as a simulated
// one. The result is never nil.
func Steps(status *health.Status) []actions.Step { return NewPlan(status, Goals(status)...).Steps }

// GoalsBeforeRemoval returns the part of Goals that must be reached before the leaving nodes are
// removed, which may require restarts of other nodes: ruling out a network partition, and repairing
// the nodes that stay.
//
// A metadata server on standby is repaired even if it is the one leaving. The others cannot restart
// without its vote, and it would join again after being taken out of the store.
func GoalsBeforeRemoval(status *health.Status, leaving ...cluster.NodeID) (goals []Goal) {
	for _, goal := range Goals(status) {
		goals = append(goals, Goal{Actions: filter(goal.Actions, func(action actions.Action) bool {
			return definitionOf(action.Kind).forbidsRestart == ofAnyNode || action.Kind == actions.RejoinMetadataStore ||
				(isNodeRepair(goal.Fault, action) || remediesExit(action.Kind)) && !isSubset(action.Args.Nodes, leaving)
		})})
	}
	return goals
}

// isNodeRepair reports whether an action for the fault repairs impaired nodes, and does not merely
// route around them.
func isNodeRepair(fault *health.Condition, action actions.Action) bool {
	return fault.Kind.IsImpairment() && definitionOf(action.Kind).phase != phaseMitigate
}

// filter returns the items for which keep is true, in a new slice.
func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// split returns the items for which match is true, and the others, in new slices.
func split[T any](items []T, match func(T) bool) (matching, others []T) {
	return filter(items, match), slices.DeleteFunc(slices.Clone(items), match)
}

// sortedUnique returns ids in ascending order without duplicates, in a new slice.
func sortedUnique[ID ~uint32](ids []ID) []ID {
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}
