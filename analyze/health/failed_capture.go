package health

import (
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// captureFailures maps each reason why a capture got no metadata to the resulting availability and
// headline. {} stands for the addresses that were queried.
var captureFailures = map[snapshots.FailureReason]struct {
	service  Service
	headline message.Template
}{
	snapshots.ConnectionRefused: {Outage, "No server answers at {}."},
	snapshots.TimedOut:          {Outage, "A server takes connections at {}, and does not answer."},
	snapshots.Unprovisioned:     {Outage, "The server at {} runs, and belongs to no cluster yet."},
	snapshots.Joining:           {Outage, "The server at {} runs, and waits for its cluster: too few metadata servers answer."},
	snapshots.NotReady:          {Outage, "The server at {} runs, and has not found its cluster."},
	snapshots.TLSMismatch:       {UndecidedService, "The cluster speaks TLS, and this restatectl does not. So nothing is known of it."},
	snapshots.WrongPort:         {UndecidedService, "What listens at {} is no node. It may be the ingress or the admin API of one."},
	snapshots.UnknownHost:       {UndecidedService, "Nobody here knows the host in {}. So nothing is known of the cluster."},
	snapshots.ConnectionClosed: {UndecidedService,
		"The connection to {} ended before an answer came. So nothing is known of the cluster."},
	snapshots.UnknownReason: {UndecidedService, "restatectl got no answer at {}. What it said stands in capture.json."},
}

// assessFailedCapture handles a capture in which no node returned metadata. An unlisted reason is
// treated like a refused connection.
func (st *Status) assessFailedCapture(s *snapshots.Snapshot, reason snapshots.FailureReason) {
	st.details.CaptureFailure = reason
	if reason == snapshots.NoControlPlane {
		st.assessWithoutControlPlane(s)
		return
	}
	found, known := captureFailures[reason]
	if !known {
		found = captureFailures[snapshots.ConnectionRefused]
	}
	args := message.Args{Text: "this address"}
	if m := s.Manifest; m != nil && len(m.Addresses) > 0 {
		args.Text = wording.JoinOr(m.Addresses)
	}
	st.Service, st.Headline = found.service, args.Expand(found.headline, nil)
}

// assessWithoutControlPlane handles a capture in which some nodes are running, but no metadata
// server and no admin node responded. Only those can report on the cluster.
func (st *Status) assessWithoutControlPlane(s *snapshots.Snapshot) {
	st.Service, st.Metadata.State = Outage, Stopped
	var offline []cluster.NodeID
	for i := range s.Observations {
		if s.Observations[i].State == snapshots.Offline {
			offline = append(offline, s.Observations[i].Target.ID)
		}
	}
	offline = sortedUnique(offline)
	st.addHeadline("The metadata store does not answer, nor does a node with the role admin.", message.Args{})
	st.addNodesHeadline(offline, "{nodes} {is|are} down, or the network is cut.")
	st.details.OfflineNodes = offline
}
