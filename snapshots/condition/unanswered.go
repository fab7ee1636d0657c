package condition

import (
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// An obstacle is why a capture has nothing of its cluster, and what to do about it. {} are the addresses that were asked.
type obstacle struct {
	service  Service
	headline string
	steps    []Step
}

const otherNodes = "Start the other nodes of the cluster with their existing data directories."

var (
	askThere = Step{
		Do:      "If the servers run, capture on one of them, or name the address where other nodes reach one. Its port is 5122, unless somebody changed it.",
		Command: "restate-lint capture --address http://HOST:5122/ | sh > capture.tar",
	}
	startAll  = Step{Do: "If the servers are down, start all of them with their existing data directories.", Danger: neverEmpty}
	provision = Step{
		Do: "If there never was a cluster, create it now.", Command: "restatectl provision{}",
		Danger: "It makes a new, empty cluster. Never type it while there is another one, or what is left of one.", Proof: "restatectl status shows all nodes.",
	}
	down    = &obstacle{Outage, "No server answers at {}.", []Step{startAll, askThere, steps[CopyDisks]}}
	hanging = &obstacle{Outage, "A server takes connections at {}, and does not answer.", []Step{
		{Do: "Wait a minute, and capture again. If there is no answer, end the process, and start it with the existing data directory.", Danger: neverEmpty}, askThere,
	}}
)

var obstacles = map[snapshots.Reason]*obstacle{
	snapshots.TLS: {UndecidedService, "The cluster speaks TLS, and this restatectl does not. So nothing is known of it.", []Step{{
		Do:      "Capture on a node, through the socket in its data directory.",
		Command: "restate-lint capture --address unix:DATA-DIRECTORY/fabric.sock | sh > capture.tar",
	}}},
	snapshots.Unprovisioned: {Outage, "The server at {} runs, and belongs to no cluster yet.", []Step{
		{
			Do:     "Does its cluster run elsewhere? Then set metadata-client.addresses of this server to all metadata servers of the cluster, and restart it.",
			Danger: "Do not provision then.",
		}, provision,
	}},
	snapshots.Joining: {Outage, "The server at {} runs, and waits for its cluster: too few metadata servers answer.", []Step{
		{Do: otherNodes, Danger: "Never run restatectl provision here, whatever an error suggests. " + neverEmpty, Proof: backAgain},
		{Do: "If they run, mend the network to them, and see whether metadata-client.addresses of this server names all metadata servers."},
	}},
	snapshots.NotReady: {Outage, "The server at {} runs, and has not found its cluster.", []Step{
		{Do: "If the cluster has other nodes, start those that are down, with their existing data directories.", Danger: neverEmpty},
		{Do: "If they run, set metadata-client.addresses of this server to all metadata servers of the cluster, and restart it."}, provision,
	}},
	snapshots.OtherPort:   {UndecidedService, "What listens at {} is no node. It may be the ingress or the admin API of one.", []Step{askThere}},
	snapshots.UnknownHost: {UndecidedService, "Nobody here knows the host in {}. So nothing is known of the cluster.", []Step{askThere}},
	snapshots.TimedOut:    hanging,
	snapshots.Closed:      {UndecidedService, "The connection to {} ended before an answer came. So nothing is known of the cluster.", []Step{askThere}},
	snapshots.OtherReason: {UndecidedService, "restatectl got no answer at {}. What it said stands in capture.json.", []Step{askThere, startAll}},
}

// unanswered says why no node told anything.
func (c *Condition) unanswered(s *snapshots.Snapshot, why snapshots.Reason) {
	if why == snapshots.Headless {
		c.headless(s)
		return
	}
	found := obstacles[why]
	if found == nil {
		found = down
	}
	where, address := "this address", ""
	if m := s.Manifest; m != nil && len(m.Addresses) > 0 {
		where = wording.Or(m.Addresses)
		if first := string(m.Addresses[0]); askable().MatchString(first) {
			address = " --address " + first
		}
	}
	c.Service, c.Headline = found.service, strings.ReplaceAll(found.headline, "{}", where)
	for _, step := range found.steps {
		step.Command = strings.ReplaceAll(step.Command, "{}", address)
		c.Steps = append(c.Steps, step)
	}
}

// headless says what is known where some nodes run, and neither a metadata server nor a node with the role admin answers: only those tell of the cluster.
func (c *Condition) headless(s *snapshots.Snapshot) {
	c.Service, c.Metadata.State = Outage, Stopped
	c.Headline = "The metadata store does not answer, nor does a node with the role admin."
	var away []cluster.NodeID
	for i := range s.Sights {
		if s.Sights[i].State == snapshots.Offline {
			away = append(away, s.Sights[i].Of.ID)
		}
	}
	away = slices.Compact(away)
	if len(away) == 0 {
		c.Steps = []Step{startAll, askThere}
		return
	}
	c.Headline += " " + wording.Say(away, "is", "are") + " down, or the network is cut."
	c.Steps = Needs{AskThem: Nodes(away...), StartEnded: Nodes(away...), NeverProvision: {}}.Steps(s)
}
