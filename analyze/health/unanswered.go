package health

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// obstacles say why a capture has nothing of its cluster, and what to do about it. {} are the addresses that were asked.
var obstacles = map[snapshots.FailureReason]struct {
	service Service
	says    Template
	needs   []ActionID
}{
	snapshots.Refused:       {Outage, "No server answers at {}.", []ActionID{startAll, askThere, CopyDisks}},
	snapshots.TimedOut:      {Outage, "A server takes connections at {}, and does not answer.", []ActionID{endSilent, askThere}},
	snapshots.Unprovisioned: {Outage, "The server at {} runs, and belongs to no cluster yet.", []ActionID{joinElsewhere, provision}},
	snapshots.Joining:       {Outage, "The server at {} runs, and waits for its cluster: too few metadata servers answer.", []ActionID{startRest, reachRest}},
	snapshots.NotReady:      {Outage, "The server at {} runs, and has not found its cluster.", []ActionID{startAny, nameRest, provision}},
	snapshots.TLS:           {UndecidedService, "The cluster speaks TLS, and this restatectl does not. So nothing is known of it.", []ActionID{askSocket}},
	snapshots.OtherPort:     {UndecidedService, "What listens at {} is no node. It may be the ingress or the admin API of one.", []ActionID{askThere}},
	snapshots.UnknownHost:   {UndecidedService, "Nobody here knows the host in {}. So nothing is known of the cluster.", []ActionID{askThere}},
	snapshots.Closed:        {UndecidedService, "The connection to {} ended before an answer came. So nothing is known of the cluster.", []ActionID{askThere}},
	snapshots.OtherReason:   {UndecidedService, "restatectl got no answer at {}. What it said stands in capture.json.", []ActionID{askThere, startAll}},
}

// unanswered says why no node told anything.
func (c *Status) unanswered(s *snapshots.Snapshot, why snapshots.FailureReason) {
	if why == snapshots.NoControlPlane {
		c.headless(s)
		return
	}
	found, known := obstacles[why]
	if !known {
		found = obstacles[snapshots.Refused]
	}
	all, first := Args{Text: "this address"}, Args{}
	if m := s.Manifest; m != nil && len(m.Addresses) > 0 {
		all.Text = wording.Or(m.Addresses)
		if askable().MatchString(string(m.Addresses[0])) {
			first.Text = " --address " + string(m.Addresses[0])
		}
	}
	c.Service, c.Headline = found.service, all.say(found.says, nil)
	for _, need := range found.needs {
		c.Steps = append(c.Steps, ActionSet{need: first}.Steps(s)...)
	}
}

// headless says what is known where some nodes run, and neither a metadata server nor a node with the role admin answers: only those tell of the cluster.
func (c *Status) headless(s *snapshots.Snapshot) {
	c.Service, c.Metadata.State = Outage, Stopped
	var away []cluster.NodeID
	for i := range s.Observations {
		if s.Observations[i].State == snapshots.Offline {
			away = append(away, s.Observations[i].Target.ID)
		}
	}
	away = distinct(away)
	c.say("The metadata store does not answer, nor does a node with the role admin.", Args{})
	c.sayOf(away, "{nodes} {is|are} down, or the network is cut.")
	c.Steps = ActionSet{startAll: {}, askThere: {}}.Steps(s)
	if len(away) > 0 {
		c.Steps = ActionSet{AskThem: Nodes(away...), StartEnded: Nodes(away...), NeverProvision: {}}.Steps(s)
	}
}
