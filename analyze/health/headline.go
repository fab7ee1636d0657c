package health

import (
	"maps"
	"slices"
	"time"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// say adds a statement to the headline. The most important one comes first.
func (c *Status) say(row Template, about Args) {
	c.Headline = append(c.Headline, about.say(row, c.evidence.Snapshot.EffectiveMetadata().Nodes)...)
}

// sayOf says something of nodes, if there are any.
func (c *Status) sayOf(nodes []cluster.NodeID, row Template) {
	if len(nodes) > 0 {
		c.say(row, Nodes(nodes...))
	}
}

// headline says what does not work, what is wrong with nodes, what the next failure would do, and what is wrong with the data.
func (j *assessor) headline() {
	if j.now.SelfProvisioned() {
		j.now.say("{nodes} made a cluster of its own: no other node joined it.", Nodes(j.evidence.NodeStates[0].ID))
	}
	j.now.say(j.trouble())
	for _, kind := range j.unreadable() {
		j.now.say("No server can read the {document} in the metadata store. All use the older one in their memory.", Args{Document: kind})
	}
	j.aboutSilent()
	if nodes, partitions := j.unready(); len(nodes) > 0 {
		j.now.say("{Partition} {has|have} no copy on {nodes} yet.", Args{Nodes: nodes, Partitions: partitions})
	}
	j.aboutWeak()
	j.now.sayOf(j.starting(), "{nodes} {is|are} still starting.")
	j.now.sayOf(slices.DeleteFunc(distinct(j.snapshot.Observations.Members()), func(id cluster.NodeID) bool { return j.evidence.EffectiveNodes.Class(id) != cluster.Removed }),
		"{nodes} {was|were} removed, and still {counts|count} in the metadata store.")
	j.now.sayOf(j.cutSequencers(), "{nodes} {does|do} not reach enough log servers.")
	if j.now.Service == Degraded || j.now.Service == Working && !j.onDisk() {
		j.aboutReserve()
	}
	switch {
	case j.now.Data == Lost:
		j.now.say("Records are lost.", Args{})
	case len(j.losses.nodes) > 0:
		j.now.sayOf(sorted(j.losses.nodes), "Some records have fewer copies than configured: {nodes} {has|have} none.")
	case len(j.now.SnapshotCoverage.Missing) > 0:
		j.now.say("{Partition} {has|have} no usable snapshot.", Partitions(j.now.SnapshotCoverage.Missing...))
	case len(j.now.Headline) == 0:
		j.now.say("Every log and partition works.", Args{})
	}
	switch {
	case j.now.Service != Working || j.now.Basis != Observed || j.now.Topic != "":
	case j.now.Headline.beginsWithNodes():
		j.now.Topic = SomeNodes
	default:
		j.now.Topic = Other
	}
}

// silences are what can be known of nodes that do not answer, in the order of saying it.
var silences = [...]Template{
	"{is|are} dead.", "{is|are} silent.", "{is|are} without {its|their} log data.", "{does|do} not answer.",
	"{does|do} not answer: {it is|they are} down, or the network to {it|them} is cut.",
}

// aboutSilent says which nodes do not answer, and what is known of them.
func (j *assessor) aboutSilent() {
	const (
		dead = iota
		named
		emptied
		quiet
		away
	)
	var nodes [len(silences)][]cluster.NodeID
	for _, id := range j.missed() {
		is := dead
		switch node := j.evidence.Node(id); {
		case j.now.IsWeak(id): // said below
			continue
		case node.Storage == cluster.StorageDataLoss:
			is = emptied
		case node.Runs == sim.Yes: // somebody asks what happens without it
			is = named
		case node.Runs == sim.Unknown:
			is = away
		case j.unanswered(node):
			is = quiet
		}
		nodes[is] = append(nodes[is], id)
	}
	for is, says := range silences {
		if zone := j.zoneOf(nodes[is]); zone != "" {
			j.now.say("All nodes of zone {} "+says, Args{Nodes: nodes[is], Text: zone})
		} else {
			j.now.sayOf(nodes[is], "{nodes} "+says)
		}
	}
}

// aboutWeak says what is wrong with nodes that run.
func (j *assessor) aboutWeak() {
	for _, known := range faults {
		nodes := j.weakWith(known.fault)
		if len(nodes) == 0 {
			continue
		}
		first, ends := j.evidence.Node(nodes[0]), j.otherEnds(nodes[0])
		link := known.fault == Unreached && len(ends) == 1
		switch {
		case known.fault == CutOff:
			j.now.say("{cut} All of them run.", Args{Groups: j.groups})
		case known.fault == Clock && len(nodes) == 1 && first.Ahead > 0:
			j.now.say("The clock of {nodes} is at least {count} s ahead: the others take it for dead.", Args{Nodes: nodes, Count: int(first.Ahead / time.Second)})
		case link && len(nodes) == 2 && slices.Contains(nodes, ends[0]):
			j.now.sayOf(nodes, "{nodes} cannot connect to each other.")
		case link && len(nodes) == 1 && nodes[0] != ends[0]:
			j.now.say("{nodes alone} runs, but {then} does not reach it.", Args{Nodes: nodes, Then: ends})
		default:
			j.now.sayOf(nodes, "{nodes} "+known.says+".")
		}
	}
}

// aboutReserve says what the next failure would do.
func (j *assessor) aboutReserve() {
	critical, single := j.now.critical(), len(j.evidence.NodeStates) == 1
	members := j.nodes(func(n *sim.Node) bool { return n.IsMetadataMember() })
	if !single && len(members) == 1 && j.now.IsCritical(members[0]) {
		j.now.sayOf(members, "{nodes} is the only metadata server.")
	}
	if ingress := j.livingWith(cluster.RoleHTTPIngress); !single && len(ingress) == 1 && j.now.IsCritical(ingress[0]) {
		j.now.sayOf(ingress, "Only {nodes} accepts requests.")
	}
	switch {
	case len(critical) == 0:
		j.aboutSpare()
	case len(critical) != len(j.living(every)) && slices.ContainsFunc(critical, func(id cluster.NodeID) bool { return !j.now.next[id].sure }):
		j.now.sayOf(critical, "If {any} stops, a part of the cluster may stop.")
	case len(critical) != len(j.living(every)):
		j.now.sayOf(critical, "If {any} stops, a part of the cluster stops.")
	case len(j.now.Impaired) > 0:
		j.now.sayOf(critical, "{nodes} must keep running.")
	case single:
		if len(j.now.Headline) == 0 {
			j.now.Topic = SingleNode
		}
		j.now.say("It is a single node.", Args{})
	case j.now.Basis == Configuration:
		j.now.say("Every node is needed.", Args{})
	default:
		j.now.say("Every living node is needed.", Args{})
	}
}

// aboutSpare is for a cluster in which no node is known to be needed. It promises a reserve only where nothing speaks against one.
func (j *assessor) aboutSpare() {
	switch {
	case j.now.Data == AtRisk || j.now.Data == Lost || len(j.unreadable()) > 0 || j.no((*sim.Scenario).CanPlaceSegment):
		return
	case j.unplaced, j.now.Basis == Observed && (j.snapshot.Live == nil || len(j.snapshot.Live.Processors) == 0):
		j.now.say(unseen, Args{})
		return
	case len(j.losses.away) > 0:
		j.now.sayOf(sorted(j.losses.away), "{nodes} may have lost records.")
		return
	}
	says := Template("Any one node can be lost")
	if j.now.MayMissStore() {
		says += " while all others reach the metadata store"
	} else if j.now.Basis == Configuration {
		says += " while all others live"
	}
	zone := j.neededZone()
	if zone != "" {
		says += ", but not the whole zone {}"
	}
	j.now.spare = true
	if len(j.now.Headline) == 0 {
		j.now.Topic = AnyNode
	}
	j.now.say(says+".", Args{Text: zone})
}

const unseen = "The capture does not show how the partitions are."

// neededZone is a zone whose loss stops a part of the cluster, though the cluster has others; empty where there is none.
func (j *assessor) neededZone() string {
	zones := make(map[cluster.Location][]cluster.NodeID)
	for _, id := range j.living(every) {
		if zone, located := j.evidence.Node(id).Location.Domain(cluster.ZoneScope); located {
			zones[zone] = append(zones[zone], id)
		}
	}
	if len(zones) < 2 || len(zones) > mostZones || j.named {
		return ""
	}
	for _, zone := range slices.SortedFunc(maps.Keys(zones), cluster.Location.Compare) {
		if j.fails(j.worlds.Without(zones[zone]...)) {
			return zone.String()
		}
	}
	return ""
}

// mostZones bounds the zones that are tried.
const mostZones = 16

// trouble says what does not work: logs before partitions, unless more of those stop.
func (j *assessor) trouble() (says Template, about Args) {
	logs, partitions := j.now.Logs, j.now.Partitions
	stopped := Args{Count: len(partitions.Stopped), Total: partitions.Total}
	all := func(are func(cluster.PartitionID) bool) bool {
		return stopped.Count > 0 && !slices.ContainsFunc(partitions.Stopped, func(id cluster.PartitionID) bool { return !are(id) })
	}
	unasked := j.now.Metadata.State == Stopped && j.snapshot.Manifest.MetadataStoreUnresponsive() && j.now.Metadata.Members == 0
	switch {
	case j.now.Basis == SingleObserver:
		return j.troubleHere()
	case len(logs.Stopped) > 0 && len(logs.Stopped) >= stopped.Count:
		j.aboutLogs()
	case stopped.Count > 0 && !j.snapshot.ReadsSchema(j.evidence.Release()):
		stopped.Text = j.evidence.Release().String()
		return "{count} of {total} partitions cannot answer: Restate {} cannot read the service registry.", stopped
	case stopped.Count > 0 && j.no((*sim.Scenario).HasIngress) && len(j.living(every)) > 0:
		says = "No request comes in: no node that accepts them is up."
	case all(j.frozen):
		return "{count} of {total} partitions cannot answer: leader election is frozen.", stopped
	case j.foreignSnapshots() && all(func(id cluster.PartitionID) bool { return j.evidence.Place(id).CannotStart }):
		return "{count} of {total} partitions cannot answer: the snapshots belong to another cluster.", stopped
	case stopped.Count > 0:
		return "{count} of {total} partitions cannot answer.", stopped
	case unasked && j.store() != "":
		return "All partitions answer. But the metadata store ({}) does not: no node can restart, and nothing can be changed.", Args{Text: j.store()}
	case unasked:
		says = "The metadata store did not answer: nothing in the cluster can be changed. Nodes may be down that the others still take for alive."
	case j.now.Metadata.State == Stopped:
		says = "The metadata store has no majority: nothing in the cluster can be changed."
	case j.now.Metadata.State == Undecided:
		says = "The capture does not show whether the metadata store has a majority."
	case len(j.absent()) > 0:
		return "The log data of {nodes} is missing here. Nobody can tell whether it is intact.", Nodes(j.absent()...)
	case j.now.Service == UndecidedService && j.now.Unseen && len(logs.Undecided)+len(partitions.Undecided) == 0:
		says = unseen
	case j.now.Service == UndecidedService:
		says = "The capture does not show whether every log and partition works."
	case j.no((*sim.Scenario).CanPlaceSegment):
		says = "There are too few log servers for the log replication. Logs can stop at any time."
	case len(j.sealed()) > 0:
		return "{count} of {total} logs are sealed. The next write reopens them.", Args{Count: len(j.sealed()), Total: logs.Total}
	case j.onDisk():
		j.now.Topic = OnlyDisks
		says = "These are data directories. If the cluster is down, start all its nodes."
	case j.now.Basis == Configuration:
		says = "This capture cannot tell which nodes are up."
	}
	return says, Args{}
}

// troubleHere says what the nodes that answer cannot do. Others may do it, behind a cut.
func (j *assessor) troubleHere() (Template, Args) {
	logs, partitions := j.stops(j.worlds[:1])
	switch {
	case len(partitions) > 0:
		return "{count} of {total} partitions cannot answer here.", Args{Count: len(partitions), Total: j.now.Partitions.Total}
	case len(logs) > 0:
		return "{count} of {total} logs cannot be written from here.", Args{Count: len(logs), Total: j.now.Logs.Total}
	}
	return "The metadata store has no majority here.", Args{}
}

// aboutLogs says how many logs cannot be written, and why if no node is missing.
func (j *assessor) aboutLogs() {
	if logs := j.now.Logs; len(logs.Stopped) == logs.Total && logs.Total > 1 {
		j.now.say("No log can be written.", Args{})
	} else {
		j.now.say("{count} of {total} logs cannot be written.", Args{Count: len(logs.Stopped), Total: logs.Total})
	}
	if j.no((*sim.Scenario).CanPlaceSegment) && len(j.missed()) == 0 {
		servers, copies := j.living((*snapshots.Node).IsNodesetCandidate), j.snapshot.Logs.DefaultProvider.Replication.Copies()
		if copies > len(servers) {
			j.now.say("Replication needs {total} nodes, there {is|are} {count}.", Args{Nodes: servers, Count: len(servers), Total: copies})
		}
	}
}
