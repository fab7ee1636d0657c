package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// An Invocation describes how restate-lint was called, so that the text report can suggest commands
// that use the same capture and configuration.
type Invocation struct {
	// Arguments are the shell words that read the same capture and configuration again. They are
	// empty if that is impossible, as with standard input.
	Arguments string
	// ConfigFlags are the shell words for --config or --no-config, if one was given.
	ConfigFlags string
	// ConfiguresCheck is set if the configuration file has rule settings or suppressions. These may
	// hide a blocker and its repair from the check command, so the report must not refer the operator
	// to that command for the repair.
	ConfiguresCheck bool
}

// question returns a restate-lint command line, without the program's name and the input, that
// checks a change to the given releases. An example is "upgrade --to 1.8.1 --uses none". It repeats
// the flags with which the operator described the cluster in r. Either to or rollbackTo may be
// zero.
func (r Request) question(to, rollbackTo cluster.Release) string {
	from := r.From.String()
	if r.IsPatchAssumed {
		from = fmt.Sprintf("%d.%d", r.From.Major, r.From.Minor)
	}
	return "upgrade" + wording.If(!to.IsZero(), " --to "+to.String()) +
		wording.If(!rollbackTo.IsZero(), " --rollback-to "+rollbackTo.String()) +
		wording.If(!r.From.IsZero() && !r.isFromIgnored, " --from "+from) +
		wording.If(len(r.UsedFeatures) > 0, " --uses "+wording.Join(r.UsedFeatures, ",")) + r.sharedFlags()
}

// question returns the subcommand and the flags that repeat the request which r answers. See
// Request.question.
func (r *Report) question() string { return r.request.question(r.request.To, r.request.RollbackTo) }

// sharedFlags returns the flags of the request that the whatif command accepts too, each with a
// leading space.
func (r Request) sharedFlags() string { return wording.If(r.RequireComplete, " --require-complete") }

// onNewCapture returns the command that runs the given subcommand on a new capture, with the same
// --config or --no-config flag as the current run. It is for subcommands that read the
// configuration file.
func (r *Report) onNewCapture(question string) string {
	return r.checked.OnNewCapture(wording.JoinNonEmpty(" ", question, r.request.Invocation.ConfigFlags))
}

// onThisCapture returns the command that runs the given subcommand on the same capture and
// configuration as the current run. If the capture cannot be read again, as with standard input, it
// returns the result of onNewCapture.
func (r *Report) onThisCapture(question string) string {
	if r.request.Invocation.Arguments == "" {
		return r.onNewCapture(question)
	}
	return "restate-lint " + question + " " + r.request.Invocation.Arguments
}

// askAgain is like onThisCapture, for a question to the upgrade command. It keeps --assume-healthy
// for the same files, but not for a new capture, which has to show live state.
func (r *Report) askAgain(question string) string {
	if r.request.Invocation.Arguments == "" {
		return r.onNewCapture(question)
	}
	return r.onThisCapture(r.assuming(question))
}

// assuming appends --assume-healthy to question if the current run has that flag.
func (r *Report) assuming(question string) string {
	return question + wording.If(r.checked.Capture.AssumeHealthy, " --assume-healthy")
}

// A stepCommand holds two forms of the command of a step. The portable form contains no local
// paths, and is stored in Report.Steps. The printed form may contain paths, and replaces the
// portable form in the text report.
type stepCommand struct{ portable, printed message.Message }

// addCommand records the two forms of a command as a stepCommand, and returns the portable form,
// which the caller puts into a step.
func (r *Report) addCommand(portable, printed string) message.Message {
	r.commands = append(r.commands, stepCommand{message.Verbatim(portable), message.Verbatim(printed)})
	return message.Verbatim(portable)
}

// printedSteps returns a copy of r.Steps for the text report, in which the printed form of each
// command replaces its portable form. If the report states above the steps that the only node
// causes downtime, the restart does not repeat that warning.
func (r *Report) printedSteps() []actions.Step {
	isOnlyNode := func(f Finding) bool { return f.Gate == onlyNodeID }
	statesDowntime := r.isUnblocked() && slices.ContainsFunc(r.Findings, isOnlyNode)
	return lists.Map(r.Steps, func(step actions.Step) actions.Step {
		if statesDowntime && step.Action == actions.RestartWithChange && step.Warning.Equal(planner.OnlyNodeWarning()) {
			step.Warning = nil
		}
		for _, command := range r.commands {
			if step.Command.Equal(command.portable) {
				step.Command = command.printed
			}
		}
		return step
	})
}
