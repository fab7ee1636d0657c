package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// newCapture is the input of each step that checks the cluster again. A capture does not record
// whether it was taken through `kubectl exec` or `ssh`, so the pipeline that takes another one is
// never the command of a step.
const newCapture = actions.NewCapture

// CaptureAddress returns the addresses through which capture was taken, separated by commas. It
// omits those that would need quoting in a shell, and returns "" if the capture records none.
func CaptureAddress(capture *evidence.Capture) string {
	record := capture.Record
	if record == nil {
		return ""
	}
	addresses := lists.Map(record.Addresses, func(address text.Untrusted) string { return string(address) })
	return wording.Join(lists.Filter(addresses, message.IsShellSafeAddress), ",")
}

// describeNewCapture returns the sentence that says how to take newCapture. It keeps the operator
// from capturing another server, such as a development server on the operator's machine.
func (m *model) describeNewCapture() message.Message {
	if address := CaptureAddress(m.capture()); address != "" {
		return message.New("Take "+newCapture+" in the same way as before (through {}, on the same machine or pod).",
			address)
	}
	return message.New("Capture again where you ran restatectl, adding any --address that you used: " +
		"`restate-lint capture | sh > " + newCapture + "`. For a pod, replace `sh` with `kubectl exec -i POD -- sh`.")
}
