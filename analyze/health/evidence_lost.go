package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// LostEvidence is a request of the capture that failed, and without which some claims are unknown.
type LostEvidence struct {
	// Request names the request, such as "`restatectl status`" or "the query for log server
	// status".
	Request string `json:"request"`
	// Error is the beginning of the error output. It is empty if rows are missing without a
	// warning.
	Error string `json:"error,omitempty"`
	// IsErrorTruncated is true if the error output continues after Error.
	IsErrorTruncated bool `json:"-"`
	// MissingNodes are the running nodes whose rows the result lacks. It is empty if the whole
	// request failed.
	MissingNodes []cluster.NodeID `json:"missing_nodes,omitempty"`
	// OutputLost is true if the request reported no error, but its file is missing or damaged.
	OutputLost bool `json:"output_lost,omitempty"`
	// Command is the shell command that repeats the request.
	Command string `json:"command"`
	// Unknown are the claims that need the result, in the order of Claims.
	Unknown []Claim `json:"unknown"`
	// Undelivered is the reason why the request never reached the node: the capturing machine had no
	// route to it, or got no TLS connection. It is "" if the request failed in another way.
	Undelivered evidence.FailureReason `json:"-"`
	// Reason is why the request failed, copied from evidence.FailedRequest.
	Reason evidence.FailureReason `json:"-"`
	// ShowsFault is true if the status tells of the failure as a fault of the node that was asked. It is
	// set only in Status.FailedRequests.
	ShowsFault bool `json:"-"`

	kind            documents.Kind
	explained       bool // see isExplainedByFault
	mayRefuteOutage bool // see Requirement
}

// Kind returns the kind of the request: see evidence.FailedRequest.
func (l *LostEvidence) Kind() documents.Kind { return l.kind }

// Describe returns a clause that names the request and how it failed.
func (l *LostEvidence) Describe() string {
	switch {
	case l.Undelivered != "":
		return l.Request + " got no " + wording.If(l.Undelivered.IsTLSFailure(), "TLS ") + "connection" +
			wording.If(len(l.MissingNodes) > 0, " to "+wording.JoinAnd(l.MissingNodes))
	case l.Reason == evidence.UnknownPrefix:
		return l.Request + " has no prefix that all workers are known to use"
	case l.Reason == evidence.NotSent:
		return "the capture did not ask " + wording.JoinAnd(l.MissingNodes) + " which peers they reach"
	case l.LacksRowsSilently():
		return l.Request + " lacks rows of " + wording.JoinAnd(l.MissingNodes)
	case len(l.MissingNodes) > 0:
		return wording.JoinAnd(l.MissingNodes) + " did not respond to " + l.Request
	case l.OutputLost:
		return l.Request + " has no readable output"
	}
	return l.Request + " failed"
}

// LacksRowsSilently reports whether the result lacks the rows of MissingNodes although the request
// produced no error or warning. Those nodes may well have responded: for example, they may have
// been assigned more replicas after the query.
func (l *LostEvidence) LacksRowsSilently() bool {
	return len(l.MissingNodes) > 0 && l.Error == "" && l.Reason == ""
}

// IsExplainedByFault reports whether the result lacks only rows that a known fault of the cluster
// withheld, such as a broken link.
func (l *LostEvidence) IsExplainedByFault() bool { return l.explained }

// LostEvidenceFor returns the failed requests that leave claim unknown, or nil if there are none.
func (st *Status) LostEvidenceFor(claim Claim) (list []LostEvidence) {
	return lists.Filter(st.LostEvidence, func(lost LostEvidence) bool { return slices.Contains(lost.Unknown, claim) })
}

// QuoteTLSError returns a sentence with the most precise TLS error of the capture. It returns the
// zero Message if the capture record has none.
func (st *Status) QuoteTLSError() message.Message {
	record := st.evidence.Capture.Record
	if record == nil || record.TLSError.Reason == "" {
		return message.Message{}
	}
	return message.New(`The TLS error was "{}".`, record.TLSError.Text)
}

// LacksEvidence reports whether a failed request leaves claim unknown.
func (st *Status) LacksEvidence(claim Claim) bool { return st.LostEvidenceFor(claim) != nil }

// LacksRowsOf reports whether the lost evidence includes the rows of node id in table.
func (st *Status) LacksRowsOf(table documents.Kind, id cluster.NodeID) bool {
	return lacksRowsOf(st.LostEvidence, table, id)
}

func lacksRowsOf(requests []LostEvidence, table documents.Kind, id cluster.NodeID) bool {
	return slices.ContainsFunc(requests, func(lost LostEvidence) bool {
		if lost.kind != table {
			return false
		}
		return len(lost.MissingNodes) == 0 || slices.Contains(lost.MissingNodes, id)
	})
}

// DescribeLostEvidence returns a clause about the failed requests that leave claim unknown, such as
// "`restatectl status` failed". It returns "" if there are none.
func (st *Status) DescribeLostEvidence(claim Claim) string {
	lost := st.LostEvidenceFor(claim)
	// With clock skew, the rows of healthy nodes are missing. Naming them would suggest a second
	// fault.
	hasClockSkew := len(st.NodesWith(FaultClockSkew))+len(st.NodesWith(FaultConsideredDead)) > 0
	onlyLacksRows := lists.All(lost, func(l LostEvidence) bool { return len(l.MissingNodes) > 0 })
	if len(lost) > 0 && hasClockSkew && onlyLacksRows {
		return lost[0].Request + " returned only partial results"
	}
	return describeAll(lost)
}

func describeAll(lost []LostEvidence) string {
	switch len(lost) {
	case 0:
		return ""
	case 1:
		return lost[0].Describe()
	case 2:
		if len(lost[0].MissingNodes) > 0 && slices.Equal(lost[0].MissingNodes, lost[1].MissingNodes) {
			return lost[0].Describe() // the missing nodes are the common cause
		}
		return lost[0].Describe() + ", and " + lost[1].Describe()
	default:
		others := wording.Count(len(lost)-1, "other request")
		return lost[0].Describe() + ", and " + others + " failed or returned partial results"
	}
}

// isInconclusive decides Status.Inconclusive.
func (st *Status) isInconclusive() bool {
	// Any lost request counts: a missing uptime or replica set can hide a replica that is stuck
	// behind a trim gap.
	if st.Data == DataUnknown && len(st.LostEvidence) > 0 {
		return true
	}
	isReleaseTooOld := func(c Condition) bool { return c.Cause == causeReleaseTooOld }
	if st.Service != ServiceUnknown || slices.ContainsFunc(st.Conditions, isReleaseTooOld) {
		return false
	}
	capture := st.evidence.Capture
	if st.LacksEvidence(ClaimAvailable) || capture.NoResponseReason() != "" {
		return true
	}
	if !capture.WasRequested(documents.LiveProcessors) {
		return false // the capture did not try to determine the availability
	}
	showsNodesAndLogs := st.Basis == Observed && capture.Logs != nil
	return showsNodesAndLogs || len(capture.FailedRequests()) > 0 || len(integrity.FailedRereads(capture)) > 0
}

// findLostEvidence returns the failed requests of the capture whose evidence some claim needs, in
// the order of Requirements. Of several failed requests of one kind, it returns only the first.
func (st *Status) findLostEvidence() (list []LostEvidence) {
	facts := st.evidence
	if facts.Capture.NoResponseReason() != "" {
		return nil // the headline names the one cause of all failed requests
	}
	requests := slices.Concat(facts.Capture.FailedRequests(), integrity.FailedRereads(facts.Capture),
		silentFailures(facts), unaskedServers(facts), unsentProbes(facts))
	for _, requirement := range Requirements {
		for _, kind := range requirement.Sources {
			failed := st.firstLoss(requests, kind, requirement)
			if failed == nil {
				continue
			}
			i := slices.IndexFunc(list, func(lost LostEvidence) bool { return lost.kind == kind })
			if i < 0 {
				i = len(list)
				list = append(list, newLostEvidence(facts, failed))
			}
			list[i].addRequirement(requirement)
		}
	}
	return list
}

// addRequirement records that the failed request l would also have provided the evidence for
// requirement. It adds the claims that need this evidence to l.Unknown. ClaimAvailable is not added
// if a known fault explains the failure.
func (l *LostEvidence) addRequirement(requirement Requirement) {
	l.mayRefuteOutage = l.mayRefuteOutage || requirement.mayRefuteOutage
	l.Unknown = lists.Filter(Claims, func(claim Claim) bool {
		followsFromFault := claim == ClaimAvailable && l.explained
		isNeeded := slices.Contains(requirement.NeededBy, claim) && !followsFromFault
		return isNeeded || slices.Contains(l.Unknown, claim)
	})
}

// maxFailuresPerKind limits how many failed requests of one kind are examined. The capture script
// sends each probe to at most 100 nodes.
const maxFailuresPerKind = 128

// firstLoss returns the first request in failures that has the given kind, and whose failure leaves
// the capture without the evidence for requirement. It returns nil if there is none. After
// examining maxFailuresPerKind requests, it returns the next one of that kind without a test.
func (st *Status) firstLoss(
	failures []evidence.FailedRequest, kind documents.Kind, requirement Requirement,
) *evidence.FailedRequest {
	examined := 0
	for i := range failures {
		if failures[i].Kind != kind {
			continue
		}
		examined++
		if examined > maxFailuresPerKind || requirement.isLost(st, &failures[i]) {
			return &failures[i]
		}
	}
	return nil
}

// queryNames describe the queries of the tables whose names do not say what they contain.
var queryNames = map[documents.Kind]string{
	documents.LiveLoglets:    "the query for log server status",
	documents.LiveProcessors: "the query for partition status",
}

// otherRequestNames describe the requests that only a new capture can repeat.
var otherRequestNames = map[documents.Kind]string{
	documents.IngressReads:    "the test of the ingresses",
	evidence.SegmentProbe:     "the request for the copies of a sealed segment",
	evidence.ServerLogRequest: "the copy of a server log",
	documents.ClusterMarker:   "the request for a data directory",
	documents.ServerConfigs:   "the copy of a server configuration",
	evidence.OtherRequest:     "a command of the capture script",
}

func newLostEvidence(facts *sim.ClusterEvidence, failed *evidence.FailedRequest) LostEvidence {
	lost := LostEvidence{
		kind: failed.Kind, OutputLost: failed.OutputLost, Reason: failed.Reason,
		Error: failed.ErrorText, IsErrorTruncated: failed.IsErrorTruncated,
	}
	lost.MissingNodes = lists.Filter(failed.MissingNodes, facts.IsKnownToRun)
	if isUndelivered(facts, failed) {
		lost.Undelivered = failed.Reason
	} else if failed.Reason != evidence.NotSent {
		lost.explained = isExplainedByFault(facts, failed.Kind, lost.MissingNodes)
	}
	lost.Request, lost.Command = describeRequest(facts, failed)
	return lost
}

// isUndelivered reports whether a request failed only because the capturing machine could not reach
// a node, for lack of a route, a CA certificate or a client certificate. Such a failure allows no
// conclusion about the cluster.
func isUndelivered(facts *sim.ClusterEvidence, failed *evidence.FailedRequest) bool {
	if failed.Reason.IsTLSFailure() {
		return true
	}
	if node := facts.Node(failed.Through); node != nil {
		return node.ClientHasNoRoute && failed.Reason != ""
	}
	return failed.Reason.IsConnectFailure() && len(nodesWithoutRoute(facts)) > 0
}

// nodesWithoutRoute returns, in ascending order, the running nodes that are unreachable from the
// capturing machine, but not from their peers.
func nodesWithoutRoute(facts *sim.ClusterEvidence) []cluster.NodeID {
	return facts.NodesWhere(func(n *sim.Node) bool { return n.ClientHasNoRoute })
}

// routesHideLinks reports whether the capturing machine lacks a route to two or more nodes, so that
// neither end of the link between them could be asked about it. If only one node lacks a route, its
// peers report on its open connections, but not on new ones: see unconnectedNodes.
func routesHideLinks(facts *sim.ClusterEvidence) bool { return len(nodesWithoutRoute(facts)) > 1 }

// unconnectedNodes returns, in ascending order, the running nodes to which the capture got no
// connection. Their peers may reach them only over connections that are already open, whereas a
// failover needs new ones. Measured with Restate 1.8.1 behind a firewall that dropped new
// connections to one node: the cluster served, and the clean stop of another node stalled
// partitions.
//
// The result is nil for a cluster of one node, which has no failover.
func (st *Status) unconnectedNodes() []cluster.NodeID {
	return st.evidence.NodesWhere(func(n *sim.Node) bool {
		return n.UnreachableFromClient && n.Running == sim.Yes && len(st.evidence.NodeStates) > 1
	})
}

// unaskedServers returns a failed request for the states of the metadata servers if routesHideLinks
// is true, and a voter is among the nodes without a route. Otherwise it returns nil. The capture
// does not record this failure, because restatectl reports success if it reaches any one server.
func unaskedServers(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	voters := lists.Filter(nodesWithoutRoute(facts), facts.IsVoter)
	if !routesHideLinks(facts) || len(voters) == 0 {
		return nil
	}
	return []evidence.FailedRequest{
		{Kind: evidence.MetadataServersRequest, Reason: evidence.ConnectFailed, MissingNodes: voters},
	}
}

// unsentProbes returns a failed link probe, with the reason NotSent, if there are two or more
// running nodes that the capture script did not ask. A broken link between such nodes would go
// unnoticed. Otherwise it returns nil.
func unsentProbes(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if facts.Capture.Live == nil {
		return nil // no node serves queries, which is reported instead
	}
	running := facts.NodesWhere(func(n *sim.Node) bool { return n.Running == sim.Yes })
	unasked := facts.Capture.Record.UnaskedNodes(running)
	if len(unasked) < 2 {
		return nil
	}
	return []evidence.FailedRequest{{Kind: evidence.LinkProbe, Reason: evidence.NotSent, MissingNodes: unasked}}
}

// describeRequest returns the name of a failed request, and the command that repeats it. The
// command is built from constants and checked values, because the commands in a capture record are
// untrusted.
func describeRequest(facts *sim.ClusterEvidence, failed *evidence.FailedRequest) (name, command string) {
	address := "ADDRESS"
	if node := facts.Node(failed.Through); node != nil && message.IsShellSafeAddress(string(node.Address)) {
		address = string(node.Address)
	}
	switch table, isTable := failed.Kind.Table(); {
	case failed.Kind == documents.LiveConfig: // the values may be secrets
		return "the query for node settings", "restatectl sql 'SELECT DISTINCT plain_node_id FROM config'"
	case isTable:
		name = cmp.Or(queryNames[failed.Kind], "the query of the "+table+" table")
		return name, "restatectl sql 'SELECT * FROM " + table + "'"
	case failed.Kind.IsStored():
		return "the request for " + failed.Key, "restatectl metadata get --key " + failed.Key
	case failed.Kind == evidence.FinalVersionRequest:
		return "the second request for " + failed.Key, "restatectl metadata get --key " + failed.Key
	case failed.Kind == documents.ProgressSample:
		return "the query for a progress sample", "restatectl sql 'SELECT * FROM loglet_workers'"
	case failed.Kind == evidence.StatusRequest:
		return "`restatectl status`", "restatectl status"
	case failed.Kind == evidence.MetadataServersRequest:
		return "`restatectl metadata-server list-servers`", "restatectl metadata-server list-servers"
	case failed.Kind == evidence.LivenessProbe:
		return "the liveness query to " + failed.Through.String(),
			"restatectl --address " + address + " sql 'SELECT plain_node_id, state FROM nodes'"
	case failed.Kind == evidence.LinkProbe:
		return "the connectivity query" + wording.If(failed.Through != 0, " to "+failed.Through.String()),
			"restatectl --address " + address + " sql 'SELECT DISTINCT plain_node_id FROM config'"
	case failed.Kind == evidence.StoreProbe:
		return "the metadata request through " + failed.Through.String(),
			actions.WithoutAddressVariable + "restatectl --single-address " + address + " metadata get --key nodes_config"
	case failed.Kind != documents.SnapshotRepository:
		return otherRequestNames[failed.Kind], ""
	}
	recapture := message.New("restate-lint capture --snapshots BUCKET | sh").RedirectTo("capture.tar")
	if failed.Reason == evidence.DownloadFailed {
		return "the download of snapshot metadata", recapture.String()
	}
	return "the listing of the snapshot repository", recapture.String()
}

// lostAvailabilityEvidence returns the failed requests without which the status cannot state that
// the cluster is available. If the caller assumed the failure of a running node, that statement is
// a prediction, which needs more evidence.
func (a *assessor) lostAvailabilityEvidence() []LostEvidence {
	if a.status.hasAssumedFailures {
		isUnexplained := func(lost LostEvidence) bool { return !lost.explained }
		return lists.Filter(a.status.LostEvidenceFor(ClaimFaultTolerant), isUnexplained)
	}
	mayConcernLeader := func(lost LostEvidence) bool { return !a.concernsNoLeader(&lost) }
	return lists.Filter(a.status.LostEvidenceFor(ClaimAvailable), mayConcernLeader)
}

// isExplainedByFault reports whether a known fault of the cluster explains why the query of table
// returned no rows for the nodes in missing. Either the link to these nodes is broken, or the nodes
// consider each other dead because of clock skew. Such a gap counts as an observation of the fault,
// from which the simulation derives the availability.
//
// If missing is empty, the whole query failed. That counts as explained only for the tables of
// loglets and settings, if no admin node is known to run and the capture has sampled the progress.
func isExplainedByFault(facts *sim.ClusterEvidence, table documents.Kind, missing []cluster.NodeID) bool {
	if len(missing) == 0 {
		// Only admin nodes serve SQL. Without one, the ingress reads take the place of these
		// tables.
		isReplaceable := table == documents.LiveLoglets || table == documents.LiveConfig
		servesSQL := func(n sim.Node) bool { return n.Running == sim.Yes && n.HasRole(cluster.RoleAdmin) }
		return facts.Capture.Progress != nil && isReplaceable && !slices.ContainsFunc(facts.NodeStates, servesSQL)
	}
	if slices.ContainsFunc(facts.NodeStates, func(n sim.Node) bool { return n.ClockSkewed }) {
		return true
	}
	// An unreliable connection is explanation enough for settings, but not for state that the same
	// fault may have changed, unless the capture observed that state in another way.
	anyFailureExplains := hasCompleteSamples(facts.Capture) || table == documents.LiveConfig ||
		len(facts.ConnectedGroups()) > 1 || hasBrokenLinkAtObserver(facts)
	return lists.All(missing, func(id cluster.NodeID) bool {
		if facts.Node(id).FailureReason == "" {
			return false
		}
		return anyFailureExplains || len(facts.UnreachablePeers(id)) > 0
	})
}

// hasBrokenLinkAtObserver reports whether the node on which restatectl ran has a broken link.
func hasBrokenLinkAtObserver(facts *sim.ClusterEvidence) bool {
	record := facts.Capture.Record
	return record != nil && len(facts.UnreachablePeers(record.Node)) > 0
}

// silentFailures returns the queries whose results lack rows that a running node must have,
// although no warning says so. A capture without a record of its requests has no warnings at all.
func silentFailures(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if !facts.HasLivenessData || facts.Capture.Live == nil {
		return nil
	}
	return slices.Concat(missingSettings(facts), missingLoglets(facts), missingUptimes(facts), missingProcessors(facts))
}

// missingSettings returns a failed request if the query for node settings lacks the rows of some
// running nodes, although no warning says so (see silentFailure). Otherwise it returns nil.
func missingSettings(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if len(facts.Capture.Live.Settings) == 0 && hasStartingNode(facts) {
		return nil
	}
	isMissing := func(n *sim.Node) bool { return hasNodeTables(n) && !facts.ReportedSettings(n.ID) }
	return silentFailure(facts, documents.LiveConfig, isMissing)
}

// missingLoglets returns a failed request if the query for log server status lacks the rows of some
// running nodes, although no warning says so (see silentFailure). Otherwise it returns nil.
func missingLoglets(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	// One log server may have no loglets, but some server stores what a leader has appended.
	if len(facts.Capture.Live.Loglets) == 0 && !hasStartingNode(facts) && hasLeaderOnReplicatedLog(facts) {
		return silentFailure(facts, documents.LiveLoglets, reportsLoglets)
	}
	unreported := logServersWithoutRows(facts)
	isMissing := func(n *sim.Node) bool { return reportsLoglets(n) && unreported[n.ID] }
	return silentFailure(facts, documents.LiveLoglets, isMissing)
}

// missingUptimes returns a failed request if the output of `restatectl status` lacks some running
// nodes, although no warning says so (see silentFailure). Only that command shows uptimes, and it
// normally lists every node, so a missing uptime reveals the gap.
func missingUptimes(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	observations := facts.Capture.Observations
	hasUptime := func(n sim.Node) bool { return observations.Uptime(n.ID) > 0 }
	if !slices.ContainsFunc(facts.NodeStates, hasUptime) {
		return nil
	}
	showsRunning := func(o evidence.Observation) bool { return o.State.IsRunning() }
	return silentFailure(facts, evidence.StatusRequest, func(n *sim.Node) bool {
		// the row of a node that did not respond has no uptime either
		alwaysResponded := lists.All(observations.ForTarget(n.ID), showsRunning)
		return alwaysResponded && !hasUptime(*n) && !observations.ShowsMetadataRole(n.ID)
	})
}

// missingProcessors returns a failed request if the query for partition status lacks the rows of
// some running nodes, although no warning says so (see silentFailure). Otherwise it returns nil.
func missingProcessors(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if len(facts.Capture.Live.Processors) == 0 && hasStartingNode(facts) {
		return nil
	}
	silent := nodesWithSilentReplicas(facts)
	isMissing := func(n *sim.Node) bool { return runsProcessors(n) && silent[n.ID] }
	return silentFailure(facts, documents.LiveProcessors, isMissing)
}

// hasStartingNode reports whether some node is starting. That explains an empty result: the node
// may have served the query before it reached any peer.
func hasStartingNode(facts *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(facts.NodeStates, func(n sim.Node) bool { return n.Starting })
}

// silentFailure detects a query of table that seemed to succeed, but lacks the rows of some nodes.
// isMissing reports whether the rows of a node are absent. The result is one failed request that
// lists those nodes, except the ones whose absence a warning or a fault explains. It is nil if no
// node remains.
func silentFailure(
	facts *sim.ClusterEvidence, table documents.Kind, isMissing func(*sim.Node) bool,
) []evidence.FailedRequest {
	if table.IsLive() && !facts.Capture.HasQueryResult(table) {
		return nil
	}
	missing := facts.NodesWhere(func(n *sim.Node) bool {
		return isMissing(n) && !facts.Capture.LacksRows(table, n.ID) && shouldRespond(facts, n, table)
	})
	if missing == nil {
		return nil
	}
	return []evidence.FailedRequest{{Kind: table, MissingNodes: missing}}
}

// shouldRespond reports whether a query of table should have returned rows for node: the node is
// running, and no observed fault explains their absence.
//
// A failed connection is normally such a fault. It does not count for the table of loglets if the
// capture has a record of its requests, because that record would then contain a warning.
func shouldRespond(facts *sim.ClusterEvidence, node *sim.Node, table documents.Kind) bool {
	if node.Running != sim.Yes || node.Starting || node.ClockSkewed {
		return false
	}
	if row := facts.Capture.Live.Node(node.ID); row != nil && row.State != evidence.Alive {
		return false
	}
	record := facts.Capture.Record
	wouldWarn := table == documents.LiveLoglets && record != nil && len(record.Requests) > 0
	connects := node.FailureReason == "" && len(facts.UnreachablePeers(node.ID)) == 0
	return connects || wouldWarn
}

func hasLeaderOnReplicatedLog(facts *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(facts.EffectivePartitions, func(p snapshots.Partition) bool {
		return facts.LeaderStatus(p.ID) != nil && facts.TailSegment(p.Log).Kind == snapshots.Replicated
	})
}

// logServersWithoutRows returns the log servers that reported no loglet at all, although they are
// in the nodeset of an open segment that other members reported. A sequencer sends its records to
// every member, and a server lists each loglet that it has used since its start.
func logServersWithoutRows(facts *sim.ClusterEvidence) nodeSet {
	unreported := make(nodeSet)
	for log := range facts.Capture.EffectiveMetadata().Logs.All() {
		if tail := facts.TailSegment(log.ID); tail.Placement != nil && len(facts.Capture.Live.LogletWorkers(tail)) > 0 {
			for _, id := range tail.Placement.Nodeset {
				unreported[id] = !facts.ReportedLoglets(id)
			}
		}
	}
	return unreported
}

// nodesWithSilentReplicas returns the nodes that are in the replica set of a partition and reported
// no processor for it, although the processor has had time to start.
func nodesWithSilentReplicas(facts *sim.ClusterEvidence) nodeSet {
	silent := make(nodeSet)
	for _, partition := range facts.EffectivePartitions {
		reported := make(nodeSet)
		processors := facts.Capture.Live.ProcessorsOf(partition.ID)
		for i := range processors {
			reported[processors[i].Node.ID] = true
		}
		for _, id := range facts.PartitionState(partition.ID).Replicas {
			if !reported[id] && !silent[id] {
				silent[id], _ = sim.IsReplicaStartOverdue(facts.Capture, partition.ID, id)
			}
		}
	}
	return silent
}
