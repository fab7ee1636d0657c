package diagnosis

import (
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// This file decides how a report asks for a new capture. If the operator has run the capture script
// before, the report says to do that again, and prints no command for it. The script may have run
// through `kubectl exec` or `ssh`, where restate-lint is not installed, and its address may resolve
// only there.

// ranCaptureScript reports whether the capture comes from the capture script.
func (r *Result) ranCaptureScript() bool { return planner.CaptureAddress(r.Capture) != "" }

// OnNewCapture returns the command line that runs a subcommand of restate-lint, given with its
// flags, on a new capture. CapturePlace says where to run it.
func (r *Result) OnNewCapture(question string) string {
	if r.ranCaptureScript() {
		return "restate-lint " + question + " " + actions.NewCapture
	}
	return r.CaptureCommand() + " | restate-lint " + question + " -"
}

// CapturePlace returns the phrase that completes "run this" for the result of OnNewCapture.
func (r *Result) CapturePlace() string {
	if r.ranCaptureScript() {
		return "on a new capture (taken the same way)"
	}
	return "on a node"
}

// CaptureCommand returns the shell pipeline that captures the cluster again, through the same
// address as r.Capture. It is for scripts, which cannot leave that to the operator.
func (r *Result) CaptureCommand() string {
	address := planner.CaptureAddress(r.Capture)
	return "restate-lint capture" + wording.If(address != "", " --address "+address) + " | sh"
}

// describeMissingInput returns the parts of a line that says how to capture the cluster again with
// more flags for `restate-lint capture`. Each flag is empty or begins with a space.
func describeMissingInput(result *Result, flags []string) []any {
	options := strings.Join(lists.SortedUnion(flags), "")
	switch {
	case !result.ranCaptureScript():
		command := message.Verbatim("restate-lint capture" + options + " | sh").RedirectTo("capture.tar")
		return []any{
			"To capture the missing input, run this on a node and check the new file: ", page.Code.Span(command.String()),
		}
	case options == "":
		return []any{"To get the missing input, capture again in the same way."}
	}
	return []any{"To get the missing input, capture as before, and add: ", page.Code.Span(strings.TrimSpace(options))}
}
