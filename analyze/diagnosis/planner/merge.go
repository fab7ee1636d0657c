package planner

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/internal/lists"
)

// AreIndependent reports whether the actions can be taken at any time, regardless of other steps,
// because they neither change the running cluster nor depend on it. That is true of an empty list.
func AreIndependent(list actions.List) bool {
	return lists.All(list, func(action actions.Action) bool { return isIndependent(&action) })
}

func isIndependent(action *actions.Action) bool {
	return definitionOf(action.Kind).isIndependent && action.Risk == ""
}

// An actionKey is equal for actions that one step can cover: those that differ at most in their
// nodes, logs and partitions. It is the only definition of "the same step".
type actionKey struct {
	kind actions.Kind
	rest string
}

func keyOf(action *actions.Action) actionKey {
	if definitionOf(action.Kind).isSingular {
		return actionKey{kind: action.Kind}
	}
	rest := action.Args
	rest.Nodes, rest.Logs, rest.Partitions = nil, nil, nil
	hasOnlyIDs := rest.IsZero() && rest.Text == "" && rest.Count == 0 && rest.Total == 0
	if hasOnlyIDs && !action.IsWorded() { // the usual case needs no formatting
		return actionKey{kind: action.Kind}
	}
	return actionKey{action.Kind, fmt.Sprint(rest, action.Do.Key(), action.Command.Key(), action.Warning.Key())}
}

// mergeActions returns one action that covers all of same, which have equal keys. An empty list of
// logs or partitions means all of them, and prevails.
func mergeActions(same actions.List) actions.Action {
	merged := same[0]
	if len(same) == 1 || definitionOf(merged.Kind).isSingular {
		return merged
	}
	merged.Args.Nodes, merged.Args.Logs, merged.Args.Partitions = nil, nil, nil
	var allLogs, allPartitions bool
	for i := range same {
		args := &same[i].Args
		// Each finding of a fault has the action of that fault, with all its nodes.
		if i == 0 || !slices.Equal(args.Nodes, same[i-1].Args.Nodes) {
			merged.Args.Nodes = append(merged.Args.Nodes, args.Nodes...)
		}
		merged.Args.Logs = append(merged.Args.Logs, args.Logs...)
		merged.Args.Partitions = append(merged.Args.Partitions, args.Partitions...)
		allLogs = allLogs || len(args.Logs) == 0
		allPartitions = allPartitions || len(args.Partitions) == 0
	}
	merged.Args.Nodes = lists.SortedUnion(merged.Args.Nodes)
	merged.Args.Logs = lists.SortedUnion(merged.Args.Logs)
	merged.Args.Partitions = lists.SortedUnion(merged.Args.Partitions)
	if allLogs {
		merged.Args.Logs = nil
	}
	if allPartitions {
		merged.Args.Partitions = nil
	}
	return merged
}

// covers reports whether the step for action also carries out other.
func covers(action *actions.Action, other *actions.Action) bool {
	if action.Kind != other.Kind || keyOf(action) != keyOf(other) {
		return false
	}
	if definitionOf(action.Kind).isSingular {
		return true
	}
	return lists.IsSubset(other.Args.Nodes, action.Args.Nodes) &&
		includes(action.Args.Logs, other.Args.Logs) &&
		includes(action.Args.Partitions, other.Args.Partitions)
}
