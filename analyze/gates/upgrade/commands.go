package upgrade

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// An Invocation describes how restate-lint was called, for the commands in the text report.
type Invocation struct {
	// Arguments are the shell words that read the same capture and configuration again. They are
	// empty if that is impossible, as with standard input.
	Arguments string
	// ConfigFlags are the shell words for --config or --no-config, if one was given.
	ConfigFlags string
	// ConfiguresCheck is set if a configuration may hide a blocker, and its repair, from check.
	ConfiguresCheck bool
}

// question returns the subcommand and the flags that ask about the given releases, with what the
// operator has declared about the cluster. One of the releases may be zero.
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

// question returns the subcommand and the flags that repeat the request of r.
func (r *Report) question() string { return r.request.question(r.request.To, r.request.RollbackTo) }

// sharedFlags returns the given flags that whatif has too, each with a leading space.
func (r Request) sharedFlags() string { return wording.If(r.RequireComplete, " --require-complete") }

// pipeline returns the command that captures the cluster through the same address as before, and
// asks question, which is a subcommand with its flags.
func (r *Report) pipeline(question string) string {
	return r.checked.CaptureCommand() + " | restate-lint " + question + " -"
}

// onNewCapture is like pipeline, for a subcommand that reads the configuration.
func (r *Report) onNewCapture(question string) string {
	return r.pipeline(wording.JoinNonEmpty(" ", question, r.request.Invocation.ConfigFlags))
}

// onThisCapture is like onNewCapture, but reads the capture of r again if that is possible.
func (r *Report) onThisCapture(question string) string {
	if r.request.Invocation.Arguments == "" {
		return r.onNewCapture(question)
	}
	return "restate-lint " + question + " " + r.request.Invocation.Arguments
}

// A stepCommand has the two forms of a command in the plan. Only the text report contains paths.
type stepCommand struct{ portable, printed message.Message }

// addCommand records the two forms of a command, and returns the one for the plan.
func (r *Report) addCommand(portable, printed string) message.Message {
	r.commands = append(r.commands, stepCommand{message.Verbatim(portable), message.Verbatim(printed)})
	return message.Verbatim(portable)
}

// printedSteps returns r.Steps with the commands of the text report.
func (r *Report) printedSteps() []actions.Step {
	return lists.Map(r.Steps, func(step actions.Step) actions.Step {
		for _, command := range r.commands {
			if step.Command.Equal(command.portable) {
				step.Command = command.printed
			}
		}
		return step
	})
}
