package evidence

import "strings"

// NodeState is the liveness of a node according to an observer.
type NodeState string

// The known node states. Unrecognized spellings are preserved, and "" means that no state was
// reported.
const (
	Alive NodeState = "alive"
	// Dead is the verdict of a failure detector. A node that has just started considers all peers
	// dead until it receives their gossip.
	Dead NodeState = "dead"
	// FailingOver means that the node is shutting down but still responds.
	FailingOver NodeState = "failing-over"
	// Offline means that a direct request to the node got no response. The node may still be
	// running, behind a wrong address or a network partition.
	Offline NodeState = "offline"
	// MetadataServerUnresponsive means that the node's metadata server did not respond to
	// restatectl. The node itself may have responded.
	MetadataServerUnresponsive NodeState = "no-metadata"
)

// IsRunning reports whether the state shows a running process: Alive or FailingOver.
func (s NodeState) IsRunning() bool { return s == Alive || s == FailingOver }

// A FailureReason classifies the error of a failed request to a node.
type FailureReason string

// The failure reasons, derived from the errors of restatectl 1.7 and 1.8. Only ShutDown and
// ConnectionRefused show that the process has exited.
const (
	// ShutDown means that the process exited gracefully, at an operator's request or on its own.
	ShutDown FailureReason = "shut down"
	// ConnectionRefused means that the host is up but no process listens on the port.
	ConnectionRefused FailureReason = "connection refused"
	// Unreachable means that connecting timed out or found no route: the host is down or the
	// network is partitioned.
	Unreachable FailureReason = "not reachable"
	// ConnectFailed means that connecting failed for an unspecified reason. Errors between nodes do
	// not show whether the connection was refused.
	ConnectFailed FailureReason = "no connection"
	// TimedOut means that the node accepted the connection but did not respond in time: it is hung,
	// or the network drops packets.
	TimedOut FailureReason = "timeout"
	// CaptureTimedOut means that the capture script stopped waiting. Whether a connection was
	// established is unknown.
	CaptureTimedOut FailureReason = "capture timed out"
	// ConnectionClosed means that the connection was closed before a response arrived.
	ConnectionClosed FailureReason = "connection closed"
	// NotReady means that the process is running but does not serve requests yet.
	NotReady FailureReason = "not ready"
	// NoLeader is the response of a metadata server that has no quorum or cannot reach it.
	NoLeader FailureReason = "no leader"
	// Throttled means that a connection attempt failed a few seconds ago and the retry is not due
	// yet.
	Throttled FailureReason = "throttled"
	// UnknownHost means that the host name did not resolve on the machine that took the capture.
	UnknownHost FailureReason = "no such host"
	// TLSRejected means that restatectl and the server did not agree on TLS: only one of them uses
	// it, or a certificate is missing or not accepted.
	TLSRejected FailureReason = "TLS"
	// ServerCertificateExpired means that the server presented a certificate that has expired, by the
	// clock of the capturing machine.
	ServerCertificateExpired FailureReason = "certificate expired"
	// ClientCertificateExpired means that the server rejected the certificate of restatectl as expired.
	ClientCertificateExpired FailureReason = "client certificate expired"
	// TLSTimedOut means that the handshake of restatectl did not finish in time. A busy capturing
	// machine and a hung server look the same.
	TLSTimedOut FailureReason = "TLS timeout"
	// TLSUnexplained means that restatectl got no connection to an https:// address, and did not say
	// why. Only `restatectl sql` prints the cause.
	TLSUnexplained FailureReason = "no TLS connection"
	// WrongPort means that a different service listens at the address, such as a node's ingress.
	WrongPort FailureReason = "no node"
	// Unprovisioned means that the server has never been part of a cluster.
	Unprovisioned FailureReason = "not provisioned"
	// Joining means that the server cannot reach enough peers to join the cluster. It has been a
	// member before, or it stores no metadata.
	Joining FailureReason = "joining"
	// Joined means that the server has a node id, so it belongs to a cluster, but it does not serve
	// requests yet. restatectl's errors do not tell it from a server that awaits provisioning.
	Joined FailureReason = "joined"
	// NoControlPlane means that some nodes respond, but neither a metadata server nor an admin node
	// does.
	NoControlPlane FailureReason = "headless"
	// SeveralClusters means that the given addresses answered for more than one cluster, so that the
	// capture script discarded all responses.
	SeveralClusters FailureReason = "several clusters"
	// NotSent means that the capture script found no usable address to send the request to.
	NotSent FailureReason = "not sent"
	// UnknownPrefix means that a listing of snapshots does not show which prefix the workers use.
	UnknownPrefix FailureReason = "unknown prefix"
	// DownloadFailed means that the capture script could not fetch a file of the snapshot repository.
	DownloadFailed FailureReason = "download failed"
	// UnknownReason classifies an unrecognized error, which proves nothing about the node's
	// liveness.
	UnknownReason FailureReason = "unknown reason"
)

// IsConnectFailure reports whether r means that no connection was established, so that the request
// never reached the node.
func (r FailureReason) IsConnectFailure() bool {
	return r == UnknownHost || r == Unreachable || r == ConnectFailed || r == ConnectionRefused
}

// IsTimeout reports whether r means that nothing came back in time, not even a refusal.
func (r FailureReason) IsTimeout() bool {
	return r == TimedOut || r == Unreachable || r == CaptureTimedOut
}

// errorFragments maps lower-case substrings of restatectl's errors to the node state and failure
// reason that they imply. The first match wins.
var errorFragments = []struct {
	part   string
	state  NodeState
	reason FailureReason
}{
	{"was shut down or removed", Offline, ShutDown},
	{"connect throttled", Offline, Throttled},
	{"connection refused", Offline, ConnectionRefused},
	{"code: 111,", Offline, ConnectionRefused},
	{"kind: connectionrefused", Offline, ConnectionRefused},
	{"kind: timedout", Offline, Unreachable},
	{"unreachable", Offline, Unreachable},
	{"tcp connect error", Offline, ConnectFailed},
	{"dns error", Offline, UnknownHost},
	{"http2 error", Offline, TimedOut},
	{"timed out", Offline, TimedOut},
	{"timeout expired", Offline, TimedOut},
	{"handshake timeout", Offline, TimedOut},
	{"exceeded deadline", Offline, TimedOut},
	{"no answer within", Offline, CaptureTimedOut},
	{"connection closed", Offline, ConnectionClosed},
	{"connection lost", Offline, ConnectionClosed},
	{"connection reset", Offline, ConnectionClosed},
	{"svc is not ready yet", Alive, NotReady},
	{"has not started serving requests", Alive, NotReady},
	{"cluster been provisioned yet", Alive, NotReady},
	{"appears to not be provisioned", Alive, NotReady},
	{"has not acquired a node id yet", Alive, NotReady},
	{"not leader", Alive, NoLeader},
	// These errors come from the node itself, so it is alive. A node without the admin role serves
	// no queries.
	{"no such scanner", Alive, ""},
	{"the peer dropped the reply port", Alive, ""},
	{"404 not found", Alive, ""},
	// The node's release is too old for a table or a column of the query (seen with Restate 1.3.2,
	// and with 1.6.2 behind a node on 1.7.12).
	{"error during planning", Alive, ""},
	{"schema error: no field named", Alive, ""},
	{"unable to open a remote scanner", Alive, ""},
	{"not implemented or not supported", "", WrongPort},
}

// ErrorFragment returns a substring of a restatectl error that is classified as r, or "" if there
// is none.
func (r FailureReason) ErrorFragment() string {
	for _, known := range errorFragments {
		if known.reason == r && r != "" {
			return known.part
		}
	}
	for _, known := range tlsErrors {
		if known.reason == r {
			return known.part
		}
	}
	return ""
}

// classifyError returns the state of the target node and the failure reason that a restatectl error
// implies. For an error of restatectl's own connection, try parseTLSError first.
func classifyError(errorText string) (NodeState, FailureReason) {
	if parseTLSError(errorText, false).Reason.isTLSRejection() { // between two nodes
		return Offline, ConnectFailed
	}
	errorText = strings.ToLower(errorText)
	for _, known := range errorFragments {
		if strings.Contains(errorText, known.part) {
			return known.state, known.reason
		}
	}
	return "", UnknownReason
}
