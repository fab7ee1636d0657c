package health

import (
	"slices"

	"restate-lint/analyze/message"
)

// A Fault is why a node that runs does not do its part.
type Fault string

// The values of Fault. Of several, the first one counts.
const (
	// FaultCrashLoop means that the node ends soon after each start, or that two servers run as one node.
	FaultCrashLoop Fault = "restarts"
	// FaultClockSkew means that other nodes reach it, and take it for dead.
	FaultClockSkew Fault = "clock"
	// FaultPartitioned means that the network between it and most other nodes is cut.
	FaultPartitioned Fault = "cut-off"
	// FaultUnreachable means that other nodes cannot connect to it, though it runs: its address is wrong, or a link is cut.
	FaultUnreachable Fault = "unreached"
	// FaultWritesRejected means that its log server takes no records. Its disk was full or failed, and it stays closed until it restarts.
	FaultWritesRejected Fault = "closed"
	// FaultNoLogServerRole means that logs write to it, and it runs without the role.
	FaultNoLogServerRole Fault = "no-log-server"
	// FaultMetadataStandby means that its metadata server is on standby, though the others take it for a member. It lost its data.
	FaultMetadataStandby Fault = "no-vote"
	// FaultStoreUnreachable means that it does not reach the metadata store outside the cluster, and others do.
	FaultStoreUnreachable Fault = "no-store"
	// FaultHanging means that it takes connections, and some or all requests get no answer in time.
	FaultHanging Fault = "hangs"
	// FaultFlaky means that it answers now and then.
	FaultFlaky Fault = "flickers"
	// FaultUnreachableFromClient means that other nodes reach it, and the machine does not that made the capture. Nothing may be wrong with the cluster.
	FaultUnreachableFromClient Fault = "hidden"
	// FaultUnexplained means that a request to it failed for a reason that the program does not know.
	FaultUnexplained Fault = "doubted"
)

type faultText struct {
	fault       Fault
	description message.Template
	label       string
}

// faultTexts has them in their order, with what is wrong with the nodes, that in two or three words, and what mends it.
var faultTexts = []faultText{
	{FaultCrashLoop, "{does|do} not stay up", "restarts"},
	{FaultClockSkew, "{runs|run}, but the others take {it|them} for dead: {its clock is|their clocks are} wrong", "wrong clock"},
	{FaultPartitioned, "{runs|run}, and {is|are} cut off from other nodes", "cut off"},
	{FaultUnreachable, "{runs|run}, but other nodes cannot reach {it|them}", "not reached"},
	{FaultWritesRejected, "{takes|take} no log records: {its disk was|their disks were} full or failed", "disk full"},
	{FaultNoLogServerRole, "{runs|run} no log server, and logs write to {it|them}", "no log server"},
	{FaultMetadataStandby, "{does|do} not vote in the metadata store", "no metadata vote"},
	{FaultStoreUnreachable, "{does|do} not reach the metadata store, and others do", "no metadata"},
	{FaultHanging, "{hangs|hang}: {it takes|they take} connections, and {does|do} not answer in time", "hangs"},
	{FaultFlaky, "{answers|answer} only now and then", "answers at times"},
	{FaultUnreachableFromClient, "{answers|answer} other nodes, and did not answer restatectl", "hidden"},
	{FaultUnexplained, "failed to answer {a request|requests}, for an unknown reason", "failed a request"},
}

func (f Fault) text() faultText {
	if i := slices.IndexFunc(faultTexts, func(known faultText) bool { return known.fault == f }); i >= 0 {
		return faultTexts[i]
	}
	return faultText{}
}

// Describe is what is wrong with so many nodes, behind their names.
func (f Fault) Describe(nodes int) string {
	return f.text().description.Inflect(nodes)
}

// Label is what is wrong in two or three words; empty if nothing is.
func (f Fault) Label() string { return f.text().label }
