package health

import (
	"maps"
	"slices"
	"time"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// addHeadline appends a statement to the headline. Callers add the most important statement first.
func (st *Status) addHeadline(template message.Template, args message.Args) {
	st.Headline = append(st.Headline, args.Expand(template, st.evidence.Snapshot.EffectiveMetadata().Nodes)...)
}

// addNodesHeadline appends a statement about nodes to the headline, unless nodes is empty.
func (st *Status) addNodesHeadline(nodes []cluster.NodeID, template message.Template) {
	if len(nodes) > 0 {
		st.addHeadline(template, message.Nodes(nodes...))
	}
}

// writeHeadline sets Headline and Topic. The headline covers, in this order: what is unavailable,
// which nodes have problems, risks to the data, the effect of another failure, and the limits of
// the capture. A limit that came first would read as the cause of the verdict.
func (a *assessor) writeHeadline() {
	if a.status.SelfProvisioned() {
		a.status.addHeadline("{nodes} provisioned its own cluster, which no other node has joined.",
			message.Nodes(a.evidence.NodeStates[0].ID))
	}
	statements := len(a.status.Headline)
	a.status.addHeadline(a.mainProblem())
	hasMainProblem := len(a.status.Headline) > statements
	a.describeDisabledSchedulers()
	a.status.describeStoreDefects()
	a.describeUnresponsiveNodes()
	if nodes, partitions := a.unreadyReplicas(); len(nodes) == 1 && len(partitions) == 1 {
		a.status.addHeadline("The replica of {partition} on {nodes} is not ready.", message.Args{Nodes: nodes, Partitions: partitions})
	} else {
		a.status.addNodesHeadline(nodes, "Some partition replicas on {nodes} are not ready.")
	}
	a.describeImpairedNodes()
	a.describeHangingIngresses()
	a.status.addNodesHeadline(a.startingNodes(), "{nodes} {is|are} still starting.")
	a.status.addNodesHeadline(slices.DeleteFunc(sortedUnique(a.snapshot.Observations.MetadataMembers()), func(id cluster.NodeID) bool {
		return a.evidence.EffectiveNodes.Class(id) != cluster.Removed
	}),
		"{nodes} {was|were} removed, but still {counts|count} toward the metadata quorum.")
	a.status.addNodesHeadline(a.isolatedSequencers(), "{nodes} cannot reach enough log servers.")
	a.status.describeDataRisks()
	if !a.status.hasLostStoreContents() && (a.status.Service == Degraded || a.status.Service == ServiceAvailable && !a.hasOnlyDataDirs()) {
		a.describeRedundancy()
	}
	a.describeUnknownClaims()
	if a.hasNothingToReport() {
		a.status.addHeadline("All logs are writable and all partitions are available.", message.Args{})
	}
	if a.status.Basis == MetadataOnly && !hasMainProblem {
		a.status.addHeadline("The capture does not show which nodes are running.", message.Args{})
	}
	switch {
	case a.status.Service != ServiceAvailable || a.status.Basis != Observed || a.status.Topic != "":
	case a.status.Headline.StartsWithNodes():
		a.status.Topic = TopicNodes
	default:
		a.status.Topic = TopicOther
	}
}

// hasNothingToReport reports whether the cluster was observed, and the headline is still empty.
func (a *assessor) hasNothingToReport() bool {
	return len(a.status.Headline) == 0 && a.status.Basis != MetadataOnly
}

// downPhrases describe unresponsive nodes. They are indexed by the constants in
// describeUnresponsiveNodes, and appear in the headline in this order.
var downPhrases = [...]message.Template{
	"{is|are} down.", "{is|are} assumed down.", "{has|have} lost {its|their} log data.", "{is|are} unresponsive.",
	"{is|are} unresponsive: either down or behind a network partition.",
}

// describeUnresponsiveNodes adds the missing nodes to the headline, grouped by what is known about
// them.
func (a *assessor) describeUnresponsiveNodes() {
	const (
		dead = iota
		assumedDown
		dataLost
		unconfirmed
		possiblyPartitioned
	)
	var nodes [len(downPhrases)][]cluster.NodeID
	for _, id := range a.missingNodes() {
		kind := dead
		switch node := a.evidence.Node(id); {
		case a.status.IsImpaired(id): // covered by describeImpairedNodes
			continue
		case node.StorageState == cluster.StorageDataLoss:
			kind = dataLost
		case node.Running == sim.Yes: // the caller assumed its failure
			kind = assumedDown
		case node.Running == sim.Unknown:
			kind = possiblyPartitioned
		case a.isPossiblyRunning(node):
			kind = unconfirmed
		}
		nodes[kind] = append(nodes[kind], id)
	}
	for kind, template := range downPhrases {
		if zone := a.wholeZoneName(nodes[kind]); zone != "" {
			a.status.addHeadline("All nodes in zone {} "+template, message.Args{Nodes: nodes[kind], Text: zone})
		} else {
			a.status.addNodesHeadline(nodes[kind], "{nodes} "+template)
		}
	}
}

// describeImpairedNodes adds the faults of impaired nodes to the headline.
func (a *assessor) describeImpairedNodes() {
	for _, known := range faultTexts {
		nodes := a.status.NodesWithFault(known.fault)
		if len(nodes) == 0 {
			continue
		}
		first, ends := a.evidence.Node(nodes[0]), a.brokenLinkPeers(nodes[0])
		link := known.fault == FaultUnreachable && len(ends) == 1
		switch {
		case known.fault == FaultPartitioned:
			a.status.addHeadline("{network partition} All of these nodes are running.", message.Args{Groups: a.status.details.Components})
		case known.fault == FaultClockSkew && len(nodes) == 1 && first.ClockLead > 0:
			a.status.addHeadline("The clock of {nodes} is at least {count} s ahead, so the other nodes consider {ids} dead.",
				message.Args{Nodes: nodes, Count: int(first.ClockLead / time.Second)})
		case link && len(nodes) == 2 && slices.Contains(nodes, ends[0]):
			a.status.addNodesHeadline(nodes, "{nodes} cannot connect to each other.")
		case link && len(nodes) == 1 && nodes[0] != ends[0]:
			a.status.addHeadline("{nodes} is running, but unreachable from {other nodes}.", message.Args{Nodes: nodes, OtherNodes: ends})
		default:
			a.status.addNodesHeadline(nodes, "{nodes} "+known.description+".")
		}
	}
}

// describeRedundancy adds the effect of one more node failure to the headline.
func (a *assessor) describeRedundancy() {
	critical, single := a.status.CriticalNodes(), len(a.evidence.NodeStates) == 1
	if !single {
		a.describeSinglePointsOfFailure()
	}
	if a.status.RedundancyIncomplete {
		a.status.addHeadline("The cluster is too large to simulate the failure of every node.", message.Args{})
	}
	switch {
	case len(critical) == 0:
		a.describeFaultTolerance()
	case len(critical) != len(a.upNodes(anyNode)) &&
		slices.ContainsFunc(critical, func(id cluster.NodeID) bool { return !a.status.impacts[id].certain }):
		a.status.addNodesHeadline(critical, "Losing {any} could cause an outage.")
	case len(critical) != len(a.upNodes(anyNode)):
		a.status.addNodesHeadline(critical, "Losing {any} would cause an outage.")
	case len(a.status.Impaired) > 0:
		a.status.addNodesHeadline(critical, "{nodes} must keep running.")
	case single:
		if a.hasNothingToReport() {
			a.status.Topic = TopicSingleNode
		}
		a.status.addHeadline("The cluster has only one node.", message.Args{})
	case a.status.Basis == MetadataOnly:
		a.status.addHeadline("Losing any node would cause an outage.", message.Args{})
	default:
		a.status.addHeadline("Losing any running node would cause an outage.", message.Args{})
	}
}

// describeSinglePointsOfFailure adds the reasons why nodes are critical, where no fault explains
// it.
func (a *assessor) describeSinglePointsOfFailure() {
	st, statements := a.status, len(a.status.Headline)
	members := a.nodesWhere(func(n *sim.Node) bool { return n.IsMetadataMember() })
	if len(members) == 1 && st.IsCritical(members[0]) {
		st.addNodesHeadline(members, "{nodes} is the only metadata server.")
	}
	if st.Service == ServiceAvailable && len(members) == 2 && st.Metadata.State == NoRedundancy {
		st.addHeadline("The metadata store has only two members, and needs both for a quorum.", message.Args{})
	}
	if ingress := a.upNodesWithRole(cluster.RoleHTTPIngress); len(ingress) == 1 && st.IsCritical(ingress[0]) {
		st.addNodesHeadline(ingress, "Only {nodes} accepts ingress requests.")
	}
	if len(st.Headline) == statements && st.Service == ServiceAvailable && len(st.Partitions.NoRedundancy) > 0 {
		st.addHeadline("{Partition} {has|have} no redundancy.", message.Partitions(st.Partitions.NoRedundancy...))
	}
}

// describeFaultTolerance handles a cluster without critical nodes. The headline claims that any
// node can fail only if no other evidence casts doubt on that.
func (a *assessor) describeFaultTolerance() {
	switch {
	case a.status.Data == AtRisk || a.status.Data == Lost || len(a.status.StoreDefects) > 0 ||
		a.status.LacksEvidence(ClaimFaultTolerant) || a.status.RedundancyIncomplete ||
		len(a.status.HangingIngresses()) > 0 ||
		a.isRuledOut((*sim.Scenario).CanPlaceSegment):
		return
	case a.hasUnknownPlacement, a.status.Basis == Observed && (a.snapshot.Live == nil || len(a.snapshot.Live.Processors) == 0):
		a.status.addHeadline(partitionsUnobservedText, message.Args{})
		return
	case len(a.status.details.DataLoss.PossiblyWiped) > 0:
		a.status.addNodesHeadline(sortedIDs(a.status.details.DataLoss.PossiblyWiped), "{nodes} may have lost records.")
		return
	}
	template := message.Template("The cluster tolerates the loss of any one node")
	if len(a.status.Unresponsive) > 0 {
		template = "The cluster still tolerates the loss of one more node"
	} else if a.status.Service == Degraded {
		template = "The cluster still tolerates the loss of any one node"
	}
	zone := a.criticalZone()
	if zone != "" {
		template += ", but not of the whole zone {}"
	}
	if a.status.IsStoreAccessUnverified() {
		template += ", assuming that every node can connect to the external metadata store"
	} else if a.status.Basis == MetadataOnly {
		template += ", assuming that the other nodes are up"
	}
	a.status.toleratesFailure = true
	if a.hasNothingToReport() {
		a.status.Topic = TopicFaultTolerant
	}
	a.status.addHeadline(template+".", message.Args{Text: zone})
}

const partitionsUnobservedText = "The capture does not show the state of the partitions."

// criticalZone returns the first zone whose loss would cause an outage. It returns "" if there is
// none, if the cluster has only one zone or too many, or if the caller assumed failures.
func (a *assessor) criticalZone() string {
	zones := make(map[cluster.Location][]cluster.NodeID)
	for _, id := range a.upNodes(anyNode) {
		if zone, located := a.evidence.Node(id).Location.Domain(cluster.ZoneScope); located {
			zones[zone] = append(zones[zone], id)
		}
	}
	if len(zones) < 2 || len(zones) > maxSimulatedZones || a.hasAssumedFailures {
		return ""
	}
	for _, zone := range slices.SortedFunc(maps.Keys(zones), cluster.Location.Compare) {
		if a.status.HasOutageIn(a.status.details.Scenarios.Without(zones[zone]...)) {
			return zone.String()
		}
	}
	return ""
}

// maxSimulatedZones is the largest number of zones for which zone failures are simulated.
const maxSimulatedZones = 16

// mainProblem returns the statement about the most severe problem, or an empty template if there is
// none. Unavailable partitions come first, because clients notice them. If unwritable logs account
// for them, the statements about both are added to the headline directly.
func (a *assessor) mainProblem() (template message.Template, args message.Args) {
	logs, partitions := a.status.Logs, a.status.Partitions
	stopped := message.Args{Count: len(partitions.Unavailable), Total: partitions.Total}
	allStopped := func(match func(cluster.PartitionID) bool) bool {
		return stopped.Count > 0 && !slices.ContainsFunc(partitions.Unavailable, func(id cluster.PartitionID) bool { return !match(id) })
	}
	storeUnresponsive := a.status.Metadata.State == Unavailable && a.snapshot.Manifest.MetadataStoreUnresponsive() &&
		a.status.Metadata.Members == 0
	switch {
	case a.evidence.MigratingMetadata:
		template = "The cluster serves no requests: all nodes run in metadata migration mode."
	case a.snapshot.HasNoPartitions():
		template = "The cluster has no partitions, so it serves no requests."
	case a.status.Basis == SingleObserver:
		return a.observedOutage()
	case len(logs.Unavailable) > 0 && len(logs.Unavailable) >= stopped.Count:
		a.status.addHeadline(a.stoppedPartitions())
		a.describeStoppedLogs()
	case stopped.Count > 0 && !a.snapshot.CanReadSchema(a.evidence.Release()):
		stopped.Text = a.evidence.Release().String()
		return "{count} of {total} partitions {is|are} unavailable: Restate {} cannot read the schema registry.", stopped
	case stopped.Count > 0 && a.isRuledOut((*sim.Scenario).HasIngress) && len(a.upNodes(anyNode)) > 0:
		template = "The cluster accepts no requests: no node with the http-ingress role is up."
	case allStopped(a.status.IsBlockedByFreeze):
		return "{count} of {total} partitions {is|are} unavailable: leader election is frozen.", stopped
	case a.hasForeignSnapshots() && allStopped(func(id cluster.PartitionID) bool { return a.evidence.PartitionState(id).CannotStart }):
		return "{count} of {total} partitions {is|are} unavailable. " +
			"{It|They} cannot start, because the snapshot repository holds snapshots of another cluster.", stopped
	case stopped.Count > 0:
		return a.stoppedPartitions()
	case storeUnresponsive && a.status.HasStoreDefect(snapshots.StoreLostEncoding):
		template = "All partitions are available, but the nodes cannot read their metadata, so the cluster cannot be reconfigured."
	case storeUnresponsive && a.externalStoreName() != "":
		return "All partitions are available, but the metadata store ({}) is unresponsive: " +
			"no node can restart, and the cluster cannot be reconfigured.", message.Args{Text: a.externalStoreName()}
	case storeUnresponsive:
		template = "The metadata store is unresponsive, so the cluster cannot be reconfigured. " +
			"Some nodes may be down although their peers still consider them alive."
	case a.status.Metadata.State == Unavailable:
		template = "The metadata store has no quorum, so the cluster cannot be reconfigured."
	case len(a.lostAvailabilityEvidence()) > 0:
		template = "The capture does not show whether the cluster is available: {}."
		if a.hasAssumedFailures {
			template = "The capture does not show whether the cluster would stay available: {}."
		} else if len(logs.Unknown) > 0 && len(partitions.Unknown) == 0 {
			template = "The capture does not show whether all logs are writable: {}."
		}
		return template, message.Args{Text: describeAll(a.lostAvailabilityEvidence())}
	case a.status.Metadata.State == Unknown:
		template = "The capture does not show whether the metadata store has a quorum."
	case len(a.missingDataDirs()) > 0:
		a.status.Topic = TopicMissingDataDirs
		return "The input has only data directories. The logs cannot be fully checked, because the input lacks the log data of {nodes}.",
			message.Nodes(a.missingDataDirs()...)
	case a.mayLackServices():
		template = "A node that restarted recently may have no services."
	case a.status.Service == ServiceUnknown && a.status.PartitionsUnobserved && len(logs.Unknown)+len(partitions.Unknown) == 0:
		template = partitionsUnobservedText
	case a.status.Service == ServiceUnknown && len(partitions.Unknown) > 0:
		return "The capture does not show whether {partition} {is|are} available.", message.Partitions(partitions.Unknown...)
	case a.status.Service == ServiceUnknown && len(logs.Unknown) > 0:
		return "The capture does not show whether {log names} {is|are} writable.", logArgs(logs.Unknown)
	case a.status.Service == ServiceUnknown:
		template = "The capture does not show whether all logs and partitions are available."
	case a.isRuledOut((*sim.Scenario).CanPlaceSegment) && len(a.unlocatedLogServers()) > 0:
		return "The log replication needs zones, but {nodes} {has|have} no zone. Logs can become unwritable at any time.",
			message.Nodes(a.unlocatedLogServers()...)
	case a.isRuledOut((*sim.Scenario).CanPlaceSegment):
		template = "There are too few log servers for the log replication. Logs can become unwritable at any time."
	case len(a.status.SealedLogs) > 0:
		return "{} {is|are} sealed. Restate opens a new segment automatically at the next write.", logArgs(a.status.SealedLogs)
	case a.hasOnlyDataDirs():
		a.status.Topic = TopicDataDirs
		if len(a.status.StoreDefects) == 0 { // otherwise, a restart may lose the last valid metadata
			template = "The capture contains only data directories. If the cluster is down, start all its nodes."
		}
	}
	return template, message.Args{}
}

// logArgs returns the arguments of a statement about logs. {} stands for their capitalized names.
func logArgs(ids []cluster.LogID) message.Args {
	return message.Args{Logs: ids, Count: len(ids), Text: wording.NounWithIDs("Log", ids)}
}

// stoppedPartitions returns the statement that counts and names the unavailable partitions, or an
// empty template if there are none.
func (a *assessor) stoppedPartitions() (message.Template, message.Args) {
	partitions := a.status.Partitions
	args := message.Args{Partitions: partitions.Unavailable, Count: len(partitions.Unavailable), Total: partitions.Total}
	switch args.Count {
	case 0:
		return "", args
	case args.Total:
		return "{count} of {total} partitions {is|are} unavailable.", args
	}
	return "{count} of {total} partitions {is|are} unavailable ({partition}).", args
}

// observedOutage returns the statement about the outage that the responsive nodes see. Nodes behind
// a network partition may still be serving.
func (a *assessor) observedOutage() (message.Template, message.Args) {
	logs, partitions := a.status.StoppedIn(a.status.details.Scenarios[:1])
	switch {
	case len(partitions) > 0:
		return "{count} of {total} partitions {is|are} unavailable on the nodes that responded, but may still work on the other nodes.",
			message.Args{Count: len(partitions), Total: a.status.Partitions.Total}
	case len(logs) > 0:
		return "{count} of {total} logs {is|are} not writable on the nodes that responded, but may still be writable on the other nodes.",
			message.Args{Count: len(logs), Total: a.status.Logs.Total}
	}
	return "The responsive nodes have no metadata quorum.", message.Args{}
}

// describeStoppedLogs adds the unwritable logs to the headline. If no node is missing, it
// also explains an unsatisfiable replication property.
func (a *assessor) describeStoppedLogs() {
	if logs := a.status.Logs; len(logs.Unavailable) == logs.Total && logs.Total > 1 {
		a.status.addHeadline("No log is writable.", message.Args{})
	} else {
		a.status.addHeadline("{} {is|are} not writable.", logArgs(logs.Unavailable))
	}
	if a.isRuledOut((*sim.Scenario).CanPlaceSegment) && len(a.missingNodes()) == 0 {
		servers, copies := a.upNodes((*snapshots.Node).IsNodesetCandidate), a.snapshot.Logs.DefaultProvider.Replication.Copies()
		if copies > len(servers) {
			a.status.addHeadline("The configured log replication needs {total} log servers, but the cluster has only {count}.",
				message.Args{Count: len(servers), Total: copies})
		}
	}
}
