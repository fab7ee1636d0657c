package remediation

import (
	"fmt"
	"slices"

	"restate-lint/analyze/message"
)

// A Need is an action that a condition or a finding asks for, with the nodes, logs or partitions
// that it applies to. It has no position yet: Diagnosis.Plan turns needs into steps.
type Need struct {
	Action ActionID
	Args   message.Args
	// Branch restricts the need to one outcome of the choice whether an old disk still exists.
	Branch Branch
	// Do, Command, Warning and Verification, where not nil, replace the wording of the catalog. A
	// general action, such as EditConfiguration, has no wording but this.
	Do, Command, Warning, Verification message.Message
	// Risk classifies Warning.
	Risk Risk
}

// Needs is a list of needs. Its order matters only for independent needs, which keep their position
// beside the others of the list.
type Needs []Need

// For returns the need to apply the action to args.
func (id ActionID) For(args message.Args) Need { return Need{Action: id, Args: args} }

// IfAny returns the need to apply the action to args, or no need if args lists no node, log or
// partition.
func (id ActionID) IfAny(args message.Args) Needs {
	if len(args.Nodes)+len(args.Logs)+len(args.Partitions) == 0 {
		return nil
	}
	return Needs{id.For(args)}
}

// Described returns the need for the action with an instruction of its own. The values fill the {}
// placeholders of instruction.
func (id ActionID) Described(instruction message.Template, values ...any) Need {
	return Need{Action: id, Do: message.New(instruction, values...)}
}

// needsFor returns one need without arguments for each of the actions.
func needsFor(ids ...ActionID) (needs Needs) {
	for _, id := range ids {
		needs = append(needs, Need{Action: id})
	}
	return needs
}

// In returns a copy of the needs, restricted to one branch.
func (needs Needs) In(branch Branch) Needs {
	needs = slices.Clone(needs)
	for i := range needs {
		needs[i].Branch = branch
	}
	return needs
}

// Has reports whether one of the needs is for the action id.
func (needs Needs) Has(id ActionID) bool {
	return slices.ContainsFunc(needs, func(n Need) bool { return n.Action == id })
}

// AreIndependent reports whether the needs can be met at any time, regardless of other steps,
// because they neither change the running cluster nor depend on it. That is true of no needs.
func (needs Needs) AreIndependent() bool {
	return !slices.ContainsFunc(needs, func(n Need) bool { return !n.isIndependent() })
}

func (n *Need) isIndependent() bool { return n.Action.entry().isIndependent && n.Risk == "" }

// IsWorded reports whether the need has wording of its own.
func (n *Need) IsWorded() bool {
	return len(n.Do)+len(n.Command)+len(n.Warning)+len(n.Verification) > 0
}

// A needKey is equal for needs that one step can meet: those that differ at most in their nodes,
// logs and partitions. It is the only definition of "the same step".
type needKey struct {
	action ActionID
	rest   string
}

func (n *Need) key() needKey {
	if n.Action.entry().isSingular {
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
func mergeNeeds(same Needs) Need {
	merged := same[0]
	if len(same) == 1 || merged.Action.entry().isSingular {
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
func (n *Need) covers(other *Need) bool {
	return n.Action == other.Action && n.key() == other.key() && (n.Action.entry().isSingular ||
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
