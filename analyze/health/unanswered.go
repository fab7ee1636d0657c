package health

import (
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// obstacles say why a capture has nothing of its cluster, and what to do about it. {} are the addresses that were asked.
var obstacles = map[snapshots.FailureReason]struct {
	service Service
	says    message.Template
}{
	snapshots.Refused:       {Outage, "No server answers at {}."},
	snapshots.TimedOut:      {Outage, "A server takes connections at {}, and does not answer."},
	snapshots.Unprovisioned: {Outage, "The server at {} runs, and belongs to no cluster yet."},
	snapshots.Joining:       {Outage, "The server at {} runs, and waits for its cluster: too few metadata servers answer."},
	snapshots.NotReady:      {Outage, "The server at {} runs, and has not found its cluster."},
	snapshots.TLS:           {UndecidedService, "The cluster speaks TLS, and this restatectl does not. So nothing is known of it."},
	snapshots.OtherPort:     {UndecidedService, "What listens at {} is no node. It may be the ingress or the admin API of one."},
	snapshots.UnknownHost:   {UndecidedService, "Nobody here knows the host in {}. So nothing is known of the cluster."},
	snapshots.Closed:        {UndecidedService, "The connection to {} ended before an answer came. So nothing is known of the cluster."},
	snapshots.OtherReason:   {UndecidedService, "restatectl got no answer at {}. What it said stands in capture.json."},
}

// assessFailedCapture says why no node told anything.
func (c *Status) assessFailedCapture(s *snapshots.Snapshot, why snapshots.FailureReason) {
	c.details.CaptureFailure = why
	if why == snapshots.NoControlPlane {
		c.assessWithoutControlPlane(s)
		return
	}
	found, known := obstacles[why]
	if !known {
		found = obstacles[snapshots.Refused]
	}
	all := message.Args{Text: "this address"}
	if m := s.Manifest; m != nil && len(m.Addresses) > 0 {
		all.Text = wording.Or(m.Addresses)
	}
	c.Service, c.Headline = found.service, all.Expand(found.says, nil)
}

// assessWithoutControlPlane says what is known where some nodes run, and neither a metadata server nor a node with the role admin answers: only those tell of the cluster.
func (c *Status) assessWithoutControlPlane(s *snapshots.Snapshot) {
	c.Service, c.Metadata.State = Outage, Stopped
	var away []cluster.NodeID
	for i := range s.Observations {
		if s.Observations[i].State == snapshots.Offline {
			away = append(away, s.Observations[i].Target.ID)
		}
	}
	away = sortedUnique(away)
	c.addHeadline("The metadata store does not answer, nor does a node with the role admin.", message.Args{})
	c.addNodesHeadline(away, "{nodes} {is|are} down, or the network is cut.")
	c.details.OfflineNodes = away
}
