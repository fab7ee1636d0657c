package health

import (
	"slices"

	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A Claim is a positive statement about a cluster. It is made only with the evidence that
// Requirements lists for it.
type Claim string

// The claims. Their values appear in JSON reports.
const (
	ClaimAvailable     Claim = "available"      // all logs and partitions serve requests
	ClaimDataSafe      Claim = "data-safe"      // no records are lost or at risk
	ClaimFaultTolerant Claim = "fault-tolerant" // the cluster tolerates the loss of any one node
	ClaimRestartable   Claim = "restartable"    // the selected nodes may be restarted
	ClaimRemovable     Claim = "removable"      // the selected nodes are safe to remove
)

// Claims lists all claims.
var Claims = []Claim{ClaimAvailable, ClaimDataSafe, ClaimFaultTolerant, ClaimRestartable, ClaimRemovable}

// Sets of claims that need the same evidence. A prediction about a failure needs all evidence for
// the current availability.
var (
	predictions        = []Claim{ClaimFaultTolerant, ClaimRestartable, ClaimRemovable}
	allButData         = append([]Claim{ClaimAvailable}, predictions...)
	allButAvailability = append([]Claim{ClaimDataSafe}, predictions...)
	dataAndOperations  = []Claim{ClaimDataSafe, ClaimRestartable, ClaimRemovable}
)

// A Requirement is one kind of evidence, with the requests that provide it and the claims that need
// it.
type Requirement struct {
	// Evidence describes what the capture has to show.
	Evidence string
	// Sources are the requests that provide the evidence.
	Sources []documents.Kind
	// NeededBy are the claims that are unknown if the evidence is lost.
	NeededBy []Claim

	// isLost reports whether the evidence is lost because failed, a request of one of Sources,
	// failed. It is not lost if another source provides it, if it concerns only nodes that are
	// down, or if the release is too old to provide it.
	isLost func(st *Status, failed *evidence.FailedRequest) bool
	// mayRefuteOutage is true if the evidence could have shown that a disputed node takes part in
	// the cluster. See Status.disputedNodes.
	mayRefuteOutage bool
}

// Requirements lists the evidence that each claim needs. A test compares it with the table
// in docs/contributing/evidence.md.
var Requirements = []Requirement{
	{
		Evidence: "the nodes, with their roles and states", NeededBy: Claims,
		Sources: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
		isLost:  lacksDocument(documents.NodesConfig),
	},
	{
		Evidence: "the segments of each log", NeededBy: Claims,
		Sources: []documents.Kind{documents.BifrostConfig, documents.LiveLogs},
		isLost:  lacksDocument(documents.BifrostConfig),
	},
	{
		Evidence: "the partitions", NeededBy: Claims,
		Sources: []documents.Kind{documents.PartitionTable, documents.LivePartitions},
		isLost:  lacksDocument(documents.PartitionTable),
	},
	{
		Evidence: "the replica set and the policies of each partition", NeededBy: predictions,
		Sources: []documents.Kind{documents.EpochMetadata, documents.LivePartitions},
		isLost:  lacksDocument(documents.EpochMetadata),
	},
	{
		Evidence: "the stored metadata, from which a node starts and a failover is planned", NeededBy: predictions,
		Sources: []documents.Kind{
			documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.SchemaRegistry,
			evidence.StoreProbe,
		},
		isLost: lacksStoredDocument,
	},
	{
		Evidence: "that the store is not older than the nodes' metadata", NeededBy: predictions,
		Sources: []documents.Kind{evidence.FinalVersionRequest},
		isLost:  func(*Status, *evidence.FailedRequest) bool { return true },
	},
	{
		Evidence: "which nodes are running", NeededBy: allButData,
		Sources: []documents.Kind{documents.LiveNodes, evidence.LivenessProbe, evidence.StatusRequest},
		isLost:  func(status *Status, _ *evidence.FailedRequest) bool { return !status.evidence.HasLivenessData },
	},
	{
		Evidence: "the state of a node on which observations disagree", NeededBy: allButData, mayRefuteOutage: true,
		Sources: []documents.Kind{
			documents.LiveNodes, evidence.StatusRequest, evidence.LivenessProbe, evidence.LinkProbe,
		},
		isLost: mayHideNodeState,
	},
	{
		Evidence: "that no node has stopped during the capture", NeededBy: predictions,
		Sources: []documents.Kind{documents.LiveNodes},
		isLost:  hasFailedAsWhole,
	},
	{
		Evidence: "the segments that only the running nodes list", NeededBy: predictions,
		Sources: []documents.Kind{documents.LiveLogs},
		isLost:  hasFailedAsWhole,
	},
	{
		Evidence: "whether a partition has failed to respond to a read", NeededBy: allButData,
		Sources: []documents.Kind{documents.IngressReads},
		isLost:  hasFailedAsWhole,
	},
	{
		Evidence: "that the leader of each partition is active", NeededBy: allButData, mayRefuteOutage: true,
		Sources: []documents.Kind{documents.LiveProcessors},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, runsProcessors) &&
				slices.ContainsFunc(status.evidence.EffectivePartitions, func(p snapshots.Partition) bool {
					return !isLeaderObserved(status.evidence, p.ID)
				})
		},
	},
	{
		Evidence: "the state of every replica, and the snapshots that its leader knows", NeededBy: allButAvailability,
		Sources: []documents.Kind{documents.LiveProcessors},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, runsProcessors)
		},
	},
	{
		Evidence: "that each log accepts appends", NeededBy: allButData,
		Sources: []documents.Kind{documents.LiveLoglets},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, reportsLoglets) &&
				slices.ContainsFunc(status.evidence.EffectivePartitions, func(p snapshots.Partition) bool {
					return mayHideStoppedLog(status.evidence, p.ID, p.Log, failed.MissingNodes)
				})
		},
	},
	{
		Evidence: "the records and the trim points on every log server", NeededBy: allButAvailability,
		Sources: []documents.Kind{documents.LiveLoglets},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, reportsLoglets)
		},
	},
	{
		Evidence: "that a restarted log server still has its sealed segments", NeededBy: allButAvailability,
		Sources: []documents.Kind{evidence.SegmentProbe},
		isLost:  func(*Status, *evidence.FailedRequest) bool { return true },
	},
	{
		Evidence: "that a log server stores the records that it has accepted", NeededBy: predictions,
		Sources: []documents.Kind{documents.ProgressSample},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, func(n *sim.Node) bool { return n.Syncing && n.AcceptsRecords })
		},
	},
	{
		Evidence: "the settings of every node", NeededBy: allButData,
		Sources: []documents.Kind{documents.LiveConfig},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, hasNodeTables)
		},
	},
	{
		Evidence: "the snapshot settings, if a log was trimmed", NeededBy: dataAndOperations,
		Sources: []documents.Kind{documents.LiveConfig},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(status.evidence, failed, hasNodeTables) && hasTrimmedLog(status.evidence)
		},
	},
	{
		Evidence: "which metadata servers vote", NeededBy: predictions,
		Sources: []documents.Kind{evidence.StatusRequest, evidence.MetadataServersRequest},
		isLost: func(status *Status, _ *evidence.FailedRequest) bool {
			return slices.ContainsFunc(status.evidence.NodeStates, func(n sim.Node) bool {
				return n.Running == sim.Yes && n.IsMetadataMember() &&
					!status.evidence.Capture.Observations.ShowsMetadataRole(n.ID)
			})
		},
	},
	{
		Evidence: "the uptime of a node that has restarted often", NeededBy: allButData,
		Sources: []documents.Kind{evidence.StatusRequest},
		isLost:  func(status *Status, _ *evidence.FailedRequest) bool { return status.evidence.MayHideCrashLoop() },
	},
	{
		Evidence: "for how long a replica has been starting", NeededBy: predictions,
		Sources: []documents.Kind{evidence.StatusRequest},
		isLost: func(status *Status, _ *evidence.FailedRequest) bool {
			capture := status.evidence.Capture
			waitsWithoutUptime := func(replica evidence.ProcessorStatus) bool {
				return sim.IsReplicaWaiting(&replica) && capture.Observations.Uptime(replica.Node.ID) == 0
			}
			return capture.Live != nil && slices.ContainsFunc(capture.Live.Processors, waitsWithoutUptime)
		},
	},
	{
		Evidence: "that a snapshot is younger than its records", NeededBy: allButAvailability,
		Sources: []documents.Kind{evidence.StatusRequest, documents.EpochMetadata},
		isLost: func(status *Status, _ *evidence.FailedRequest) bool {
			isInDoubt := func(p *durability.Partition) bool { return p.IsSnapshotInDoubt }
			return slices.ContainsFunc(status.evidence.Durability.Partitions(), isInDoubt)
		},
	},
	{
		Evidence: "which peers each admin node reaches", NeededBy: predictions,
		Sources: []documents.Kind{evidence.LinkProbe, evidence.LivenessProbe},
		isLost:  mayHideBrokenLink,
	},
	{
		Evidence: "that every node reaches an external metadata store", NeededBy: predictions,
		Sources: []documents.Kind{evidence.StoreProbe},
		isLost: func(status *Status, failed *evidence.FailedRequest) bool {
			node := status.evidence.Node(failed.Through)
			return node != nil && node.Running == sim.Yes && !node.MetadataStoreUnreachable &&
				status.evidence.Capture.MetadataStore.IsExternal
		},
	},
	{
		Evidence: "the snapshots of trimmed logs", NeededBy: dataAndOperations,
		Sources: []documents.Kind{documents.SnapshotRepository},
		isLost:  func(status *Status, _ *evidence.FailedRequest) bool { return hasTrimmedLog(status.evidence) },
	},
	{
		// A new replica starts from a snapshot even if its log is complete. Where the repository could
		// not be read, the capture counts as one that did not ask for it.
		Evidence: "the snapshots that were captured", NeededBy: allButAvailability,
		Sources: []documents.Kind{documents.SnapshotRepository},
		isLost:  func(_ *Status, failed *evidence.FailedRequest) bool { return failed.OutputLost },
	},
}

// hasFailedAsWhole is the test for evidence that only one request provides, and that the queried
// node has without asking its peers.
func hasFailedAsWhole(_ *Status, failed *evidence.FailedRequest) bool {
	return len(failed.MissingNodes) == 0
}

// lacksDocument returns a test for the loss of a metadata document, for which the copy that a node
// has cached can substitute.
func lacksDocument(kind documents.Kind) func(*Status, *evidence.FailedRequest) bool {
	return func(status *Status, _ *evidence.FailedRequest) bool {
		return !status.evidence.Capture.IsFullyCaptured(kind)
	}
}

// lacksStoredDocument reports whether the given failed request has left the capture without the
// metadata store's own copy of a document. It is false if the store was unresponsive, because the
// failure then shows an outage and is not lost evidence.
func lacksStoredDocument(status *Status, failed *evidence.FailedRequest) bool {
	capture := status.evidence.Capture
	switch {
	case capture.Record.MetadataStoreUnresponsive():
		return false // the failure is the observation of an outage
	case failed.Kind == evidence.StoreProbe:
		return !capture.Record.MetadataStoreResponded() // the capture then requests no document
	}
	return capture.Document(failed.Kind) == nil
}

// mayHideNodeState reports whether the given failed request could have settled whether some node is
// running. Only a request that failed completely counts, not one that lacks some rows. The node
// must be one of the disputedNodes. If the request is a probe through one node, it counts only if
// isSporadic is true, and the node in question may also be an unresponsive one.
func mayHideNodeState(status *Status, failed *evidence.FailedRequest) bool {
	switch {
	case len(failed.MissingNodes) > 0:
		return false
	case failed.Through == 0:
		return len(status.disputedNodes()) > 0
	case !isSporadic(status.evidence, failed):
		return false
	}
	return len(status.disputedNodes()) > 0 || len(status.Unresponsive) > 0
}

// mayHideBrokenLink reports whether the failure of a probe may have concealed a broken link between
// two nodes. That is so if the probe was never sent. It is also so if the probe failed as a whole,
// and either isSporadic is true or missing routes hide a link (see routesHideLinks).
func mayHideBrokenLink(status *Status, failed *evidence.FailedRequest) bool {
	facts := status.evidence
	if failed.Reason == evidence.NotSent {
		return true
	}
	if len(failed.MissingNodes) > 0 || len(facts.NodeStates) < 2 {
		return false
	}
	isUnseenFromBothEnds := isUndelivered(facts, failed) && routesHideLinks(facts)
	return isUnseenFromBothEnds || isSporadic(facts, failed)
}

// lacksRows reports whether the result of the failed query lacks the rows of some running node.
// hasRows selects the nodes that are expected to contribute rows. A node that is starting does not
// count, because the scenarios do not rely on it.
func lacksRows(facts *sim.ClusterEvidence, failed *evidence.FailedRequest, hasRows func(*sim.Node) bool) bool {
	return slices.ContainsFunc(facts.NodeStates, func(n sim.Node) bool {
		return n.Running == sim.Yes && !n.Starting && hasRows(&n) && failed.LacksRowsOf(n.ID)
	})
}

// mayHideStoppedLog reports whether rows that are missing from the table loglet_workers could show
// that the given log accepts no appends. It is false if the log's partition has made recent
// progress.
//
// Otherwise it is true if the missing rows belong to a node that writes or stores the open segment,
// or if that segment has no known nodeset. It is also true if a failed connection withheld the rows
// of any running node, because the network fault may affect other nodes too. The parameter missing
// lists nodes whose rows are absent, although the capture's record of its requests may not say so.
func mayHideStoppedLog(
	facts *sim.ClusterEvidence, partition cluster.PartitionID, log cluster.LogID, missing []cluster.NodeID,
) bool {
	if facts.HasRecentProgress(partition) {
		return false
	}
	tail := facts.TailSegment(log)
	hasWithheldRows := func(n sim.Node) bool {
		return n.Running == sim.Yes && n.FailureReason != "" && facts.Capture.LacksRows(documents.LiveLoglets, n.ID)
	}
	if tail.Placement == nil || slices.ContainsFunc(facts.NodeStates, hasWithheldRows) {
		return true
	}
	leader := facts.PartitionState(partition).Leader
	involved := append([]cluster.NodeID{tail.Sequencer.ID, leader}, tail.Placement.Nodeset...)
	return slices.ContainsFunc(involved, func(id cluster.NodeID) bool {
		return slices.Contains(missing, id) || facts.Capture.LacksRows(documents.LiveLoglets, id)
	})
}

func hasTrimmedLog(facts *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(facts.EffectivePartitions, func(p snapshots.Partition) bool {
		return facts.TrimPoint(p.Log) > 0
	})
}

func runsProcessors(n *sim.Node) bool { return n.HasRole(cluster.RoleWorker) }

func reportsLoglets(n *sim.Node) bool { return n.HasRole(cluster.RoleLogServer) && hasNodeTables(n) }

// hasNodeTables reports whether the node may have the tables loglet_workers and config. A node
// whose release is unknown may have them.
func hasNodeTables(n *sim.Node) bool { return n.Releases.MayHave(cluster.NodeTables) }

// isLeaderObserved reports whether the partition's leader reported its status or responded to a
// read, or a replica shows that the leader makes progress.
func isLeaderObserved(facts *sim.ClusterEvidence, id cluster.PartitionID) bool {
	return facts.LeaderStatus(id) != nil || facts.HasRecentProgress(id) || facts.RespondedToRead(id)
}

// isSporadic reports whether a probe failed through a running admin node that responded to its
// other probes. Such a failure is lost evidence. If a node responds to no probe, that is itself an
// observation: the node is down, unreachable or without the admin role.
//
// A TLS failure at a running admin node always counts as sporadic, because it allows no conclusion
// about the cluster.
func isSporadic(facts *sim.ClusterEvidence, failed *evidence.FailedRequest) bool {
	node := facts.Node(failed.Through)
	if node == nil || node.Running != sim.Yes || !node.HasRole(cluster.RoleAdmin) {
		return false
	}
	if failed.Reason.IsTLSFailure() {
		return true
	}
	return !slices.ContainsFunc(facts.Capture.FailedRequests(), func(other evidence.FailedRequest) bool {
		isOtherProbe := other.Kind != failed.Kind && other.Kind != evidence.StoreProbe
		return other.Through == failed.Through && isOtherProbe && len(other.MissingNodes) == 0
	})
}

// disputedNodes returns the nodes that one observation shows as running, and another as dead or
// unreachable. What the cluster can do with such a node is inferred, not observed. Nodes behind a
// network partition that both sides report are not included.
func (st *Status) disputedNodes() (ids []cluster.NodeID) {
	ids = st.NodesWith(FaultClockSkew, FaultUnreachable, FaultFlaky, FaultUnexplained)
	for _, id := range st.Unresponsive {
		seenRunning := func(o evidence.Observation) bool { return o.State.IsRunning() }
		if st.evidence.Node(id).Running == sim.Unknown &&
			slices.ContainsFunc(st.evidence.Capture.Observations.ForTarget(id), seenRunning) {
			ids = append(ids, id)
		}
	}
	return ids
}
