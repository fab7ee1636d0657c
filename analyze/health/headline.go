package health

import (
	"maps"
	"slices"
	"time"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// addHeadline adds a statement to the headline. The most important one comes first.
func (c *Status) addHeadline(row message.Template, about message.Args) {
	c.Headline = append(c.Headline, about.Expand(row, c.evidence.Snapshot.EffectiveMetadata().Nodes)...)
}

// addNodesHeadline says something of nodes, if there are any.
func (c *Status) addNodesHeadline(nodes []cluster.NodeID, row message.Template) {
	if len(nodes) > 0 {
		c.addHeadline(row, message.Nodes(nodes...))
	}
}

// writeHeadline says what does not work, what is wrong with nodes, what the next failure would do, and what is wrong with the data.
func (j *assessor) writeHeadline() {
	if j.status.SelfProvisioned() {
		j.status.addHeadline("{nodes} made a cluster of its own: no other node joined it.", message.Nodes(j.evidence.NodeStates[0].ID))
	}
	j.status.addHeadline(j.mainProblem())
	for _, kind := range j.unreadableDocuments() {
		j.status.addHeadline("No server can read the {document} in the metadata store. All use the older one in their memory.", message.Args{Document: kind})
	}
	j.describeUnresponsiveNodes()
	if nodes, partitions := j.unreadyReplicas(); len(nodes) > 0 {
		j.status.addHeadline("{Partition} {has|have} no copy on {nodes} yet.", message.Args{Nodes: nodes, Partitions: partitions})
	}
	j.describeImpairedNodes()
	j.status.addNodesHeadline(j.startingNodes(), "{nodes} {is|are} still starting.")
	j.status.addNodesHeadline(slices.DeleteFunc(sortedUnique(j.snapshot.Observations.Members()), func(id cluster.NodeID) bool { return j.evidence.EffectiveNodes.Class(id) != cluster.Removed }),
		"{nodes} {was|were} removed, and still {counts|count} in the metadata store.")
	j.status.addNodesHeadline(j.isolatedSequencers(), "{nodes} {does|do} not reach enough log servers.")
	if j.status.Service == Degraded || j.status.Service == Working && !j.hasOnlyDataDirs() {
		j.describeRedundancy()
	}
	switch {
	case j.status.Data == Lost:
		j.status.addHeadline("Records are lost.", message.Args{})
	case len(j.status.details.DataLoss.Nodes) > 0:
		j.status.addNodesHeadline(j.status.details.DataLoss.Nodes, "Some records have fewer copies than configured: {nodes} {has|have} none.")
	case len(j.status.SnapshotCoverage.Missing) > 0:
		j.status.addHeadline("{Partition} {has|have} no usable snapshot.", message.Partitions(j.status.SnapshotCoverage.Missing...))
	case len(j.status.Headline) == 0:
		j.status.addHeadline("Every log and partition works.", message.Args{})
	}
	switch {
	case j.status.Service != Working || j.status.Basis != Observed || j.status.Topic != "":
	case j.status.Headline.StartsWithNodes():
		j.status.Topic = TopicNodes
	default:
		j.status.Topic = TopicOther
	}
}

// downPhrases are what can be known of nodes that do not answer, in the order of saying it.
var downPhrases = [...]message.Template{
	"{is|are} dead.", "{is|are} silent.", "{is|are} without {its|their} log data.", "{does|do} not answer.",
	"{does|do} not answer: {it is|they are} down, or the network to {it|them} is cut.",
}

// describeUnresponsiveNodes says which nodes do not answer, and what is known of them.
func (j *assessor) describeUnresponsiveNodes() {
	const (
		dead = iota
		named
		emptied
		quiet
		away
	)
	var nodes [len(downPhrases)][]cluster.NodeID
	for _, id := range j.missingNodes() {
		is := dead
		switch node := j.evidence.Node(id); {
		case j.status.IsImpaired(id): // said below
			continue
		case node.Storage == cluster.StorageDataLoss:
			is = emptied
		case node.Runs == sim.Yes: // somebody asks what happens without it
			is = named
		case node.Runs == sim.Unknown:
			is = away
		case j.isPossiblyRunning(node):
			is = quiet
		}
		nodes[is] = append(nodes[is], id)
	}
	for is, says := range downPhrases {
		if zone := j.wholeZoneName(nodes[is]); zone != "" {
			j.status.addHeadline("All nodes of zone {} "+says, message.Args{Nodes: nodes[is], Text: zone})
		} else {
			j.status.addNodesHeadline(nodes[is], "{nodes} "+says)
		}
	}
}

// describeImpairedNodes says what is wrong with nodes that run.
func (j *assessor) describeImpairedNodes() {
	for _, known := range faultTexts {
		nodes := j.status.NodesWithFault(known.fault)
		if len(nodes) == 0 {
			continue
		}
		first, ends := j.evidence.Node(nodes[0]), j.brokenLinkPeers(nodes[0])
		link := known.fault == FaultUnreachable && len(ends) == 1
		switch {
		case known.fault == FaultPartitioned:
			j.status.addHeadline("{cut} All of them run.", message.Args{Groups: j.status.details.Components})
		case known.fault == FaultClockSkew && len(nodes) == 1 && first.Ahead > 0:
			j.status.addHeadline("The clock of {nodes} is at least {count} s ahead: the others take it for dead.", message.Args{Nodes: nodes, Count: int(first.Ahead / time.Second)})
		case link && len(nodes) == 2 && slices.Contains(nodes, ends[0]):
			j.status.addNodesHeadline(nodes, "{nodes} cannot connect to each other.")
		case link && len(nodes) == 1 && nodes[0] != ends[0]:
			j.status.addHeadline("{nodes alone} runs, but {then} does not reach it.", message.Args{Nodes: nodes, OtherNodes: ends})
		default:
			j.status.addNodesHeadline(nodes, "{nodes} "+known.description+".")
		}
	}
}

// describeRedundancy says what the next failure would do.
func (j *assessor) describeRedundancy() {
	critical, single := j.status.CriticalNodes(), len(j.evidence.NodeStates) == 1
	members := j.nodesWhere(func(n *sim.Node) bool { return n.IsMetadataMember() })
	if !single && len(members) == 1 && j.status.IsCritical(members[0]) {
		j.status.addNodesHeadline(members, "{nodes} is the only metadata server.")
	}
	if ingress := j.upNodesWithRole(cluster.RoleHTTPIngress); !single && len(ingress) == 1 && j.status.IsCritical(ingress[0]) {
		j.status.addNodesHeadline(ingress, "Only {nodes} accepts requests.")
	}
	switch {
	case len(critical) == 0:
		j.describeFaultTolerance()
	case len(critical) != len(j.upNodes(anyNode)) && slices.ContainsFunc(critical, func(id cluster.NodeID) bool { return !j.status.impacts[id].certain }):
		j.status.addNodesHeadline(critical, "If {any} stops, a part of the cluster may stop.")
	case len(critical) != len(j.upNodes(anyNode)):
		j.status.addNodesHeadline(critical, "If {any} stops, a part of the cluster stops.")
	case len(j.status.Impaired) > 0:
		j.status.addNodesHeadline(critical, "{nodes} must keep running.")
	case single:
		if len(j.status.Headline) == 0 {
			j.status.Topic = TopicSingleNode
		}
		j.status.addHeadline("It is a single node.", message.Args{})
	case j.status.Basis == Configuration:
		j.status.addHeadline("Every node is needed.", message.Args{})
	default:
		j.status.addHeadline("Every living node is needed.", message.Args{})
	}
}

// describeFaultTolerance is for a cluster in which no node is known to be needed. It promises a reserve only where nothing speaks against one.
func (j *assessor) describeFaultTolerance() {
	switch {
	case j.status.Data == AtRisk || j.status.Data == Lost || len(j.unreadableDocuments()) > 0 || j.isRuledOut((*sim.Scenario).CanPlaceSegment):
		return
	case j.hasUnknownPlacement, j.status.Basis == Observed && (j.snapshot.Live == nil || len(j.snapshot.Live.Processors) == 0):
		j.status.addHeadline(partitionsUnobservedText, message.Args{})
		return
	case len(j.status.details.DataLoss.PossiblyWiped) > 0:
		j.status.addNodesHeadline(sortedIDs(j.status.details.DataLoss.PossiblyWiped), "{nodes} may have lost records.")
		return
	}
	says := message.Template("Any one node can be lost")
	if j.status.IsStoreAccessUnverified() {
		says += " while all others reach the metadata store"
	} else if j.status.Basis == Configuration {
		says += " while all others live"
	}
	zone := j.criticalZone()
	if zone != "" {
		says += ", but not the whole zone {}"
	}
	j.status.toleratesFailure = true
	if len(j.status.Headline) == 0 {
		j.status.Topic = TopicFaultTolerant
	}
	j.status.addHeadline(says+".", message.Args{Text: zone})
}

const partitionsUnobservedText = "The capture does not show how the partitions are."

// criticalZone is a zone whose loss stops a part of the cluster, though the cluster has others; empty where there is none.
func (j *assessor) criticalZone() string {
	zones := make(map[cluster.Location][]cluster.NodeID)
	for _, id := range j.upNodes(anyNode) {
		if zone, located := j.evidence.Node(id).Location.Domain(cluster.ZoneScope); located {
			zones[zone] = append(zones[zone], id)
		}
	}
	if len(zones) < 2 || len(zones) > maxSimulatedZones || j.hasAssumedFailures {
		return ""
	}
	for _, zone := range slices.SortedFunc(maps.Keys(zones), cluster.Location.Compare) {
		if j.status.HasOutageIn(j.status.details.Scenarios.Without(zones[zone]...)) {
			return zone.String()
		}
	}
	return ""
}

// maxSimulatedZones bounds the zones that are tried.
const maxSimulatedZones = 16

// mainProblem says what does not work: logs before partitions, unless more of those stop.
func (j *assessor) mainProblem() (says message.Template, about message.Args) {
	logs, partitions := j.status.Logs, j.status.Partitions
	stopped := message.Args{Count: len(partitions.Stopped), Total: partitions.Total}
	all := func(are func(cluster.PartitionID) bool) bool {
		return stopped.Count > 0 && !slices.ContainsFunc(partitions.Stopped, func(id cluster.PartitionID) bool { return !are(id) })
	}
	unasked := j.status.Metadata.State == Stopped && j.snapshot.Manifest.MetadataStoreUnresponsive() && j.status.Metadata.Members == 0
	switch {
	case j.status.Basis == SingleObserver:
		return j.observedOutage()
	case len(logs.Stopped) > 0 && len(logs.Stopped) >= stopped.Count:
		j.describeStoppedLogs()
	case stopped.Count > 0 && !j.snapshot.ReadsSchema(j.evidence.Release()):
		stopped.Text = j.evidence.Release().String()
		return "{count} of {total} partitions cannot answer: Restate {} cannot read the service registry.", stopped
	case stopped.Count > 0 && j.isRuledOut((*sim.Scenario).HasIngress) && len(j.upNodes(anyNode)) > 0:
		says = "No request comes in: no node that accepts them is up."
	case all(j.status.IsBlockedByFreeze):
		return "{count} of {total} partitions cannot answer: leader election is frozen.", stopped
	case j.hasForeignSnapshots() && all(func(id cluster.PartitionID) bool { return j.evidence.Place(id).CannotStart }):
		return "{count} of {total} partitions cannot answer: the snapshots belong to another cluster.", stopped
	case stopped.Count > 0:
		return "{count} of {total} partitions cannot answer.", stopped
	case unasked && j.externalStoreName() != "":
		return "All partitions answer. But the metadata store ({}) does not: no node can restart, and nothing can be changed.", message.Args{Text: j.externalStoreName()}
	case unasked:
		says = "The metadata store did not answer: nothing in the cluster can be changed. Nodes may be down that the others still take for alive."
	case j.status.Metadata.State == Stopped:
		says = "The metadata store has no majority: nothing in the cluster can be changed."
	case j.status.Metadata.State == Undecided:
		says = "The capture does not show whether the metadata store has a majority."
	case len(j.missingDataDirs()) > 0:
		return "The log data of {nodes} is missing here. Nobody can tell whether it is intact.", message.Nodes(j.missingDataDirs()...)
	case j.status.Service == UndecidedService && j.status.PartitionsUnobserved && len(logs.Undecided)+len(partitions.Undecided) == 0:
		says = partitionsUnobservedText
	case j.status.Service == UndecidedService:
		says = "The capture does not show whether every log and partition works."
	case j.isRuledOut((*sim.Scenario).CanPlaceSegment):
		says = "There are too few log servers for the log replication. Logs can stop at any time."
	case len(j.sealedLogs()) > 0:
		return "{count} of {total} logs are sealed. The next write reopens them.", message.Args{Count: len(j.sealedLogs()), Total: logs.Total}
	case j.hasOnlyDataDirs():
		j.status.Topic = TopicDataDirs
		says = "These are data directories. If the cluster is down, start all its nodes."
	case j.status.Basis == Configuration:
		says = "This capture cannot tell which nodes are up."
	}
	return says, message.Args{}
}

// observedOutage says what the nodes that answer cannot do. Others may do it, behind a cut.
func (j *assessor) observedOutage() (message.Template, message.Args) {
	logs, partitions := j.status.StoppedIn(j.status.details.Scenarios[:1])
	switch {
	case len(partitions) > 0:
		return "{count} of {total} partitions cannot answer here.", message.Args{Count: len(partitions), Total: j.status.Partitions.Total}
	case len(logs) > 0:
		return "{count} of {total} logs cannot be written from here.", message.Args{Count: len(logs), Total: j.status.Logs.Total}
	}
	return "The metadata store has no majority here.", message.Args{}
}

// describeStoppedLogs says how many logs cannot be written, and why if no node is missing.
func (j *assessor) describeStoppedLogs() {
	if logs := j.status.Logs; len(logs.Stopped) == logs.Total && logs.Total > 1 {
		j.status.addHeadline("No log can be written.", message.Args{})
	} else {
		j.status.addHeadline("{count} of {total} logs cannot be written.", message.Args{Count: len(logs.Stopped), Total: logs.Total})
	}
	if j.isRuledOut((*sim.Scenario).CanPlaceSegment) && len(j.missingNodes()) == 0 {
		servers, copies := j.upNodes((*snapshots.Node).IsNodesetCandidate), j.snapshot.Logs.DefaultProvider.Replication.Copies()
		if copies > len(servers) {
			j.status.addHeadline("Replication needs {total} nodes, there {is|are} {count}.", message.Args{Nodes: servers, Count: len(servers), Total: copies})
		}
	}
}
