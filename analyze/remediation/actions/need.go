package actions

import (
	"slices"

	"restate-lint/analyze/message"
)

// A Need is an action that a condition or a finding asks for, with the nodes, logs or partitions
// that it applies to. It has no position yet: the planner turns needs into steps.
type Need struct {
	Action ID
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
func (id ID) For(args message.Args) Need { return Need{Action: id, Args: args} }

// IfAny returns the need to apply the action to args, or no need if args lists no node, log or
// partition.
func (id ID) IfAny(args message.Args) Needs {
	if len(args.Nodes)+len(args.Logs)+len(args.Partitions) == 0 {
		return nil
	}
	return Needs{id.For(args)}
}

// Described returns the need for the action with an instruction of its own. The values fill the {}
// placeholders of instruction.
func (id ID) Described(instruction message.Template, values ...any) Need {
	return Need{Action: id, Do: message.New(instruction, values...)}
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
func (needs Needs) Has(id ID) bool {
	return slices.ContainsFunc(needs, func(n Need) bool { return n.Action == id })
}

// IsWorded reports whether the need has wording of its own.
func (n *Need) IsWorded() bool {
	return len(n.Do)+len(n.Command)+len(n.Warning)+len(n.Verification) > 0
}
