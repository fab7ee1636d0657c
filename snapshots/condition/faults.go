package condition

import (
	"restate-lint/internal/wording"
)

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

// faults has them in their order, with what is wrong with one node and with several, and in two or three words.
var faults = []struct {
	fault            Fault
	one, many, brief string
}{
	{Restarts, "does not stay up", "do not stay up", "restarts"},
	{Clock, "runs, but the others take it for dead: its clock is wrong", "run, but the others take them for dead: their clocks are wrong", "wrong clock"},
	{CutOff, "runs, and is cut off from other nodes", "run, and are cut off from other nodes", "cut off"},
	{Unreached, "runs, but other nodes cannot reach it", "run, but other nodes cannot reach them", "not reached"},
	{Closed, "takes no log records: its disk was full or failed", "take no log records: their disks were full or failed", "disk full"},
	{NoLogServer, "runs no log server, and logs write to it", "run no log server, and logs write to them", "no log server"},
	{NoVote, "does not vote in the metadata store", "do not vote in the metadata store", "no metadata vote"},
	{NoStore, "does not reach the metadata store, and others do", "do not reach the metadata store, and others do", "no metadata"},
	{Hangs, "hangs: it takes connections, and does not answer in time", "hang: they take connections, and do not answer in time", "hangs"},
	{Flickers, "answers only now and then", "answer only now and then", "answers at times"},
	{Hidden, "answers other nodes, and did not answer restatectl", "answer other nodes, and did not answer restatectl", "hidden"},
	{Doubted, "failed to answer a request, for an unknown reason", "failed to answer requests, for an unknown reason", "failed a request"},
}

// Says is what is wrong with so many nodes, behind their names.
func (f Fault) Says(nodes int) string {
	for _, known := range faults {
		if known.fault == f {
			return wording.Agree(nodes, known.one, known.many)
		}
	}
	return ""
}

// Brief is what is wrong in two or three words; empty if nothing is.
func (f Fault) Brief() string {
	for _, known := range faults {
		if known.fault == f {
			return known.brief
		}
	}
	return ""
}
