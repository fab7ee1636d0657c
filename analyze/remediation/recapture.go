package remediation

import (
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// defaultAddress is the address that the capture script queries unless it is given another.
const defaultAddress = "http://localhost:5122/"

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

// capturesAgain reports whether the command takes a new capture of the cluster.
func (d *definition) capturesAgain() bool { return strings.Contains(string(d.command), "{capture}") }

// whereToCapture returns the sentence that keeps a pasted command from capturing another server,
// such as a development server on the operator's machine.
func whereToCapture(capture *evidence.Capture) message.Message {
	if CaptureAddress(capture) == "" {
		return message.New("Capture where you ran restatectl before, with the same address.")
	}
	return message.New("Capture in the same way as before, on the same machine or pod.")
}

// omitLocalCapture takes the command out of entry if the capture used the default address. That is
// usual with `kubectl exec` and `ssh`, which a capture does not record, so a pasted command could
// give an all-clear for another server.
func omitLocalCapture(entry *definition, model *model) {
	if CaptureAddress(model.snapshot()) == defaultAddress {
		entry.do = "Capture in the same way as before (through " + defaultAddress + ", on the same machine or pod), " +
			"and follow the new report."
		entry.command = ""
	}
}
