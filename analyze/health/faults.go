package health

import "slices"

// A Fault is why a node that runs does not do its part.
type Fault string

// The values of Fault. Of several, the first one counts.
const (
	// Restarts means that the node ends soon after each start, or that two servers run as one node.
	Restarts Fault = "restarts"
	// Clock means that other nodes reach it, and take it for dead.
	Clock Fault = "clock"
	// CutOff means that the network between it and most other nodes is cut.
	CutOff Fault = "cut-off"
	// Unreached means that other nodes cannot connect to it, though it runs: its address is wrong, or a link is cut.
	Unreached Fault = "unreached"
	// Closed means that its log server takes no records. Its disk was full or failed, and it stays closed until it restarts.
	Closed Fault = "closed"
	// NoLogServer means that logs write to it, and it runs without the role.
	NoLogServer Fault = "no-log-server"
	// NoVote means that its metadata server is on standby, though the others take it for a member. It lost its data.
	NoVote Fault = "no-vote"
	// NoStore means that it does not reach the metadata store outside the cluster, and others do.
	NoStore Fault = "no-store"
	// Hangs means that it takes connections, and some or all requests get no answer in time.
	Hangs Fault = "hangs"
	// Flickers means that it answers now and then.
	Flickers Fault = "flickers"
	// Hidden means that other nodes reach it, and the machine does not that made the capture. Nothing may be wrong with the cluster.
	Hidden Fault = "hidden"
	// Doubted means that a request to it failed for a reason that the program does not know.
	Doubted Fault = "doubted"
)

type faultRow struct {
	fault Fault
	says  Template
	brief string
	mend  ActionID
}

// faults has them in their order, with what is wrong with the nodes, that in two or three words, and what mends it.
var faults = []faultRow{
	{Restarts, "{does|do} not stay up", "restarts", ReadNodeLog},
	{Clock, "{runs|run}, but the others take {it|them} for dead: {its clock is|their clocks are} wrong", "wrong clock", SetClock},
	{CutOff, "{runs|run}, and {is|are} cut off from other nodes", "cut off", MendNetwork},
	{Unreached, "{runs|run}, but other nodes cannot reach {it|them}", "not reached", Reach},
	{Closed, "{takes|take} no log records: {its disk was|their disks were} full or failed", "disk full", FreeDisk},
	{NoLogServer, "{runs|run} no log server, and logs write to {it|them}", "no log server", AddRole},
	{NoVote, "{does|do} not vote in the metadata store", "no metadata vote", Rejoin},
	{NoStore, "{does|do} not reach the metadata store, and others do", "no metadata", ReachStore},
	{Hangs, "{hangs|hang}: {it takes|they take} connections, and {does|do} not answer in time", "hangs", Unhang},
	{Flickers, "{answers|answer} only now and then", "answers at times", Steady},
	{Hidden, "{answers|answer} other nodes, and did not answer restatectl", "hidden", FromANode},
	{Doubted, "failed to answer {a request|requests}, for an unknown reason", "failed a request", ReadComplaint},
}

func (f Fault) row() faultRow {
	if i := slices.IndexFunc(faults, func(known faultRow) bool { return known.fault == f }); i >= 0 {
		return faults[i]
	}
	return faultRow{}
}

// Says is what is wrong with so many nodes, behind their names.
func (f Fault) Says(nodes int) string {
	return placeholder().ReplaceAllStringFunc(string(f.row().says), func(forms string) string { return agree(nodes, forms) })
}

// Brief is what is wrong in two or three words; empty if nothing is.
func (f Fault) Brief() string { return f.row().brief }
