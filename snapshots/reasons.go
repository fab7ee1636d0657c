package snapshots

import "strings"

// NodeState is what a node thinks of another, or of itself.
type NodeState string

// The values of liveness. A spelling that is not among them is kept; it is empty where nothing was said.
const (
	Alive NodeState = "alive"
	// Dead is also what a server says of all others until it has heard of them, shortly after its start.
	Dead NodeState = "dead"
	// FailingOver means that the node is shutting down; it still answers.
	FailingOver NodeState = "failing-over"
	// Offline means that the node was asked and nobody answered. It may live all the same: its address may be wrong, or the network cut.
	Offline NodeState = "offline"
	// NoMetadata is what restatectl says of a node whose metadata server did not answer. The node itself may have answered.
	NoMetadata NodeState = "no-metadata"
)

// Lives reports whether the node was found running.
func (l NodeState) Lives() bool { return l == Alive || l == FailingOver }

// A FailureReason is why a node did not answer, as whoever asked it was told.
type FailureReason string

// The reasons that restatectl 1.7 and 1.8 print. Only the first two mean that the process ended.
const (
	// ShutDown means that the process ended in order: stopped by hand, or because it gave up.
	ShutDown FailureReason = "shut down"
	// Refused means that the machine answered, and nobody listens at the address.
	Refused FailureReason = "connection refused"
	// Unreachable means that nothing came back, or that no way leads there: the machine is down, or the network is cut.
	Unreachable FailureReason = "not reachable"
	// Unconnected means that no connection came about. Nodes do not tell of each other whether it was refused.
	Unconnected FailureReason = "no connection"
	// TimedOut means that the node took the connection and did not answer in time: it hangs, or the network loses some packets.
	TimedOut FailureReason = "timeout"
	// GivenUp means that the capture did not wait any longer. Nothing tells whether a connection came about.
	GivenUp FailureReason = "waited in vain"
	// Closed means that the connection ended before the answer.
	Closed FailureReason = "connection closed"
	// NotReady is an answer: the process runs, and does not serve yet.
	NotReady FailureReason = "not ready"
	// NoLeader is what metadata servers answer that have no majority, or do not reach it.
	NoLeader FailureReason = "no leader"
	// Throttled means that an attempt failed some seconds ago, and the next one is not due.
	Throttled FailureReason = "throttled"
	// UnknownHost means that the name in the address is not known where the capture was made.
	UnknownHost FailureReason = "no such host"
	// TLS means that the server speaks it, and this restatectl does not.
	TLS FailureReason = "TLS"
	// OtherPort means that something else answers at the address, such as the ingress of a node.
	OtherPort FailureReason = "no node"
	// Unprovisioned is a server that has never been in a cluster. Joining is one that has, or that keeps no metadata, and finds too few of the others.
	Unprovisioned FailureReason = "not provisioned"
	Joining       FailureReason = "joining"
	// NoControlPlane means that some nodes answer, and none that can tell of the cluster: no metadata server, and no node with the role admin.
	NoControlPlane FailureReason = "headless"
	// OtherReason is that of a text that is not known. It tells neither that the node runs, nor that it does not.
	OtherReason FailureReason = "unknown reason"
)

// answers are parts of what restatectl prints if a node does not give what it was asked for, in lower case. The first one that fits counts.
var answers = []struct {
	part   string
	state  NodeState
	reason FailureReason
}{
	{"was shut down or removed", Offline, ShutDown},
	{"without tls enabled", "", TLS}, {"frame_size_error", "", TLS},
	{"connect throttled", Offline, Throttled},
	{"connection refused", Offline, Refused}, {"code: 111,", Offline, Refused}, {"kind: connectionrefused", Offline, Refused},
	{"kind: timedout", Offline, Unreachable}, {"unreachable", Offline, Unreachable},
	{"tcp connect error", Offline, Unconnected}, {"dns error", Offline, UnknownHost},
	{"http2 error", Offline, TimedOut}, {"timed out", Offline, TimedOut}, {"timeout expired", Offline, TimedOut}, {"handshake timeout", Offline, TimedOut},
	{"exceeded deadline", Offline, TimedOut}, {"no answer within", Offline, GivenUp},
	{"connection closed", Offline, Closed}, {"connection lost", Offline, Closed}, {"connection reset", Offline, Closed},
	{"svc is not ready yet", Alive, NotReady}, {"has not started serving requests", Alive, NotReady},
	{"cluster been provisioned yet", Alive, NotReady}, {"appears to not be provisioned", Alive, NotReady},
	{"not leader", Alive, NoLeader},
	// The node says these itself. Without the role admin it knows no queries.
	{"no such scanner", Alive, ""}, {"the peer dropped the reply port", Alive, ""}, {"404 not found", Alive, ""},
	{"not implemented or not supported", "", OtherPort},
}

// Said is a part of what restatectl says for a reason; empty if the reason is not known.
func (r FailureReason) Said() string {
	for _, known := range answers {
		if known.reason == r && r != "" {
			return known.part
		}
	}
	return ""
}

// complained is what a complaint tells of the node that was asked.
func complained(problem string) (NodeState, FailureReason) {
	problem = strings.ToLower(problem)
	for _, known := range answers {
		if strings.Contains(problem, known.part) {
			return known.state, known.reason
		}
	}
	return "", OtherReason
}
