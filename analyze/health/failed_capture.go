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
	snapshots.ConnectionRefused: {Outage, "No server responds at {}."},
	snapshots.TimedOut:          {Outage, "The server at {} accepts connections, but does not respond."},
	snapshots.Unprovisioned:     {Outage, "The server at {} is running, but does not belong to a cluster yet."},
	snapshots.Joining:           {Outage, "The server at {} is waiting to join its cluster: too few metadata servers respond."},
	snapshots.NotReady:          {Outage, "The server at {} is running, but has not found its cluster."},
	snapshots.TLSMismatch:       {ServiceUnknown, "Nothing was captured: the cluster uses TLS, and this restatectl does not."},
	snapshots.WrongPort:         {ServiceUnknown, "Nothing was captured: {} is not a node port. It may be the ingress or the admin API."},
	snapshots.UnknownHost:       {ServiceUnknown, "Nothing was captured: the host name in {} cannot be resolved."},
	snapshots.ConnectionClosed: {ServiceUnknown,
		"Nothing was captured: the connection to {} was closed without a response."},
	snapshots.UnknownReason: {ServiceUnknown, "restatectl got no response from {}. Its error message is in capture.json."},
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
	st.Service, st.Metadata.State = Outage, Unavailable
	var offline []cluster.NodeID
	for i := range s.Observations {
		if s.Observations[i].State == snapshots.Offline {
			offline = append(offline, s.Observations[i].Target.ID)
		}
	}
	offline = sortedUnique(offline)
	st.addHeadline("Neither the metadata store nor any node with the admin role responds.", message.Args{})
	st.addNodesHeadline(offline, "{nodes} {is|are} down or behind a network partition.")
	st.details.OfflineNodes = offline
}
