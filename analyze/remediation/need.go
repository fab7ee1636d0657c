package remediation

import (
	"fmt"
	"slices"

	"restate-lint/analyze/remediation/actions"
)

// needsFor returns one need without arguments for each of the actions.
func needsFor(ids ...actions.ID) (needs actions.Needs) {
	for _, id := range ids {
		needs = append(needs, actions.Need{Action: id})
	}
	return needs
}

// AreIndependent reports whether the needs can be met at any time, regardless of other steps,
// because they neither change the running cluster nor depend on it. That is true of no needs.
func AreIndependent(needs actions.Needs) bool {
	return !slices.ContainsFunc(needs, func(n actions.Need) bool { return !isIndependent(&n) })
}

func isIndependent(n *actions.Need) bool { return entryOf(n.Action).isIndependent && n.Risk == "" }

// A needKey is equal for needs that one step can meet: those that differ at most in their nodes,
// logs and partitions. It is the only definition of "the same step".
type needKey struct {
	action actions.ID
	rest   string
}

func keyOf(n *actions.Need) needKey {
	if entryOf(n.Action).isSingular {
		return needKey{action: n.Action}
	}
	rest := n.Args
	rest.Nodes, rest.Logs, rest.Partitions = nil, nil, nil
	if !n.IsWorded() && rest.IsZero() && rest.Text == "" && rest.Count == 0 && rest.Total == 0 { // the usual case needs no formatting
		return needKey{action: n.Action}
	}
	return needKey{n.Action, fmt.Sprint(rest, n.Do.Key(), n.Command.Key(), n.Warning.Key())}
}

// mergeNeeds returns one need that covers all of same, which have equal keys. An empty list of
// logs or partitions means all of them, and prevails.
func mergeNeeds(same actions.Needs) actions.Need {
	merged := same[0]
	if len(same) == 1 || entryOf(merged.Action).isSingular {
		return merged
	}
	merged.Args.Nodes, merged.Args.Logs, merged.Args.Partitions = nil, nil, nil
	allLogs, allPartitions := false, false
	for i := range same {
		args := &same[i].Args
		merged.Args.Nodes = append(merged.Args.Nodes, args.Nodes...)
		merged.Args.Logs = append(merged.Args.Logs, args.Logs...)
		merged.Args.Partitions = append(merged.Args.Partitions, args.Partitions...)
		allLogs, allPartitions = allLogs || len(args.Logs) == 0, allPartitions || len(args.Partitions) == 0
	}
	merged.Args.Nodes = sortedUnique(merged.Args.Nodes)
	if merged.Args.Logs = sortedUnique(merged.Args.Logs); allLogs {
		merged.Args.Logs = nil
	}
	if merged.Args.Partitions = sortedUnique(merged.Args.Partitions); allPartitions {
		merged.Args.Partitions = nil
	}
	return merged
}

// covers reports whether a step for n meets other too.
func covers(n *actions.Need, other *actions.Need) bool {
	return n.Action == other.Action && keyOf(n) == keyOf(other) && (entryOf(n.Action).isSingular ||
		isSubset(other.Args.Nodes, n.Args.Nodes) && includes(n.Args.Logs, other.Args.Logs) &&
			includes(n.Args.Partitions, other.Args.Partitions))
}

// includes reports whether the ascending list ids has all of part. An empty list means all ids.
func includes[ID ~uint32](ids, part []ID) bool {
	return len(ids) == 0 || len(part) > 0 && !slices.ContainsFunc(part, func(id ID) bool { return !has(ids, id) })
}

// has reports whether the ascending list ids has id.
func has[ID ~uint32](ids []ID, id ID) bool {
	_, found := slices.BinarySearch(ids, id)
	return found
}

func isSubset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(item T) bool { return !slices.Contains(whole, item) })
}
