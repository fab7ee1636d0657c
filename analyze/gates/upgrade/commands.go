package upgrade

import (
	"restate-lint/analyze/message"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// An Invocation describes how restate-lint was called, for the commands in the text report.
type Invocation struct {
	// Arguments are the shell words that read the same capture and configuration again. They are
	// empty if that is impossible, as with standard input.
	Arguments string
	// ConfiguresCheck is set if a configuration may hide a blocker, and its repair, from check.
	ConfiguresCheck bool
}

// question returns the subcommand and the flags that ask about the given releases, with what the
// operator has declared about the cluster. One of the releases may be zero.
func (r Request) question(to, rollbackTo cluster.Release) string {
	return "upgrade" + wording.If(!to.IsZero(), " --to "+to.String()) +
		wording.If(!rollbackTo.IsZero(), " --rollback-to "+rollbackTo.String()) +
		wording.If(!r.From.IsZero(), " --from "+r.From.String()) +
		wording.If(len(r.UsedFeatures) > 0, " --uses "+wording.Join(r.UsedFeatures, ","))
}

// onNewCapture returns the pipeline that captures the cluster through the same address as before, and
// asks question, which is a subcommand with its flags.
func (r *Report) onNewCapture(question string) string {
	return r.checked.CaptureCommand() + " | restate-lint " + question + " -"
}

// onThisCapture is like onNewCapture, but reads the capture of r again if that is possible.
func (r *Report) onThisCapture(question string) string {
	if r.invocation.Arguments == "" {
		return r.onNewCapture(question)
	}
	return "restate-lint " + question + " " + r.invocation.Arguments
}

// withPlaceholder is like onThisCapture, for output that contains no paths.
func withPlaceholder(question string) message.Message {
	return message.New("restate-lint {} CAPTURE", question)
}
