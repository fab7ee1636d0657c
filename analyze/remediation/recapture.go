package remediation

import (
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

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

// varyCapture returns the sentence that keeps the command of entry from capturing another server,
// such as a development server on the operator's machine.
//
// The default local address is usual with `kubectl exec` and `ssh`, which a capture does not record.
// No pipeline can be pasted safely then, so the command reads a file instead.
func varyCapture(entry *definition, address string) message.Message {
	const defaultPort = "5122"
	if address == "" {
		return message.New("Capture where you ran restatectl before, with the same address.")
	}
	if endpoint, _ := cluster.ParseEndpoint(address); !endpoint.IsHostLocal() || endpoint.Port != defaultPort {
		return message.New("Capture in the same way as before, on the same machine or pod.")
	}
	question := strings.TrimSuffix(strings.TrimPrefix(string(entry.command), "{capture} | "), "-")
	entry.command = message.Template(question + "NEW-CAPTURE")
	return message.New("Take NEW-CAPTURE in the same way as before (through {}, on the same machine or pod).", address)
}
