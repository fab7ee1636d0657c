package actions

import (
	"slices"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/wording"
)

// An Instruction is one item in a list within a Step: either a check among its Preconditions, or
// one part of the restart procedure in its Round.
type Instruction struct {
	// Text says what to do or to check.
	Text message.Message
	// Command is the shell command that goes with Text, or nil. It never changes the cluster.
	Command message.Message
	// Outcome says how to act on the result, such as "If not, stop here." It may be nil.
	Outcome message.Message
	// IsSetup is true if the instruction prepares the operator's shell, and so is needed only once for
	// a list of steps: see WithOneSetup.
	IsSetup bool
	// IsLasting is true if the instruction also covers all later steps, so that a list of steps prints it
	// only once: see WithOneSetup.
	IsLasting bool
}

// Equal reports whether i and other have the same text, command and outcome.
func (i Instruction) Equal(other Instruction) bool {
	return i.Text.Equal(other.Text) && i.Command.Equal(other.Command) && i.Outcome.Equal(other.Outcome)
}

// Instructions is a list that the operator works through in order.
type Instructions []Instruction

// Prose returns the sentences of all items as one paragraph, without their commands.
func (list Instructions) Prose() string {
	var all message.Message
	for _, item := range list {
		all = all.Append(item.Text, item.Outcome)
	}
	return all.String()
}

// CommandLine returns the distinct commands of the items as one line for a shell, or "".
func (list Instructions) CommandLine() string {
	var commands []string
	for _, item := range list {
		if command := item.Command.String(); command != "" && !slices.Contains(commands, command) {
			commands = append(commands, command)
		}
	}
	return strings.Join(commands, "; ")
}

// A Round is a procedure that the operator repeats for several nodes, one node at a time, as in a
// rolling restart. The zero value means that there is no such procedure.
type Round struct {
	// Title introduces the items. It lists the nodes, and ends with a colon.
	Title message.Message
	Items Instructions
}

// String returns the round as one paragraph, with its commands between backticks.
func (r Round) String() string {
	parts := []string{r.Title.String()}
	for _, item := range r.Items {
		command := wording.If(item.Command != nil, "Run `"+item.Command.String()+"`.")
		parts = append(parts, item.Text.String(), command, item.Outcome.String())
	}
	return wording.JoinNonEmpty(" ", parts...)
}
