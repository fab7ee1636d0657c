package health

import (
	"slices"

	"restate-lint/analyze/sim"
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
			documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.SchemaRegistry, evidence.StoreProbe,
		},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			s := st.evidence.Capture
			if s.Record.MetadataStoreUnresponsive() {
				return false // the failure is the observation of an outage
			} else if failed.Kind == evidence.StoreProbe {
				return !s.Record.MetadataStoreResponded() // the capture then requests no document
			}
			return s.Document(failed.Kind) == nil
		},
	},
	{
		Evidence: "that the store is not older than the nodes' metadata", NeededBy: predictions,
		Sources: []documents.Kind{evidence.FinalVersionRequest},
		isLost:  func(*Status, *evidence.FailedRequest) bool { return true },
	},
	{
		Evidence: "which nodes are running", NeededBy: allButData,
		Sources: []documents.Kind{documents.LiveNodes, evidence.LivenessProbe, evidence.StatusRequest},
		isLost:  func(st *Status, _ *evidence.FailedRequest) bool { return !st.evidence.HasLivenessData },
	},
	{
		Evidence: "the state of a node on which observations disagree", NeededBy: allButData, mayRefuteOutage: true,
		Sources: []documents.Kind{documents.LiveNodes, evidence.StatusRequest, evidence.LivenessProbe, evidence.LinkProbe},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return len(failed.MissingNodes) == 0 && (failed.Through == 0 || isSporadic(st.evidence, failed)) &&
				(len(st.disputedNodes()) > 0 || failed.Through != 0 && len(st.Unresponsive) > 0)
		},
	},
	{
		Evidence: "that the leader of each partition is active", NeededBy: allButData, mayRefuteOutage: true,
		Sources: []documents.Kind{documents.LiveProcessors},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(st.evidence, failed, runsProcessors) &&
				slices.ContainsFunc(st.evidence.EffectivePartitions, func(p snapshots.Partition) bool {
					return !isLeaderObserved(st.evidence, p.ID)
				})
		},
	},
	{
		Evidence: "the state of every replica, and the snapshots that its leader knows", NeededBy: allButAvailability,
		Sources: []documents.Kind{documents.LiveProcessors},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(st.evidence, failed, runsProcessors)
		},
	},
	{
		Evidence: "that each log accepts appends", NeededBy: allButData,
		Sources: []documents.Kind{documents.LiveLoglets},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(st.evidence, failed, reportsLoglets) &&
				slices.ContainsFunc(st.evidence.EffectivePartitions, func(p snapshots.Partition) bool {
					return mayHideStoppedLog(st.evidence, p.ID, p.Log, failed.MissingNodes)
				})
		},
	},
	{
		Evidence: "the records and the trim points on every log server", NeededBy: allButAvailability,
		Sources: []documents.Kind{documents.LiveLoglets},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(st.evidence, failed, reportsLoglets)
		},
	},
	{
		Evidence: "the settings of every node", NeededBy: allButData,
		Sources: []documents.Kind{documents.LiveConfig},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(st.evidence, failed, hasNodeTables)
		},
	},
	{
		Evidence: "the snapshot settings, if a log was trimmed", NeededBy: dataAndOperations,
		Sources: []documents.Kind{documents.LiveConfig},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return lacksRows(st.evidence, failed, hasNodeTables) && hasTrimmedLog(st.evidence)
		},
	},
	{
		Evidence: "which metadata servers vote", NeededBy: predictions,
		Sources: []documents.Kind{evidence.StatusRequest, evidence.MetadataServersRequest},
		isLost: func(st *Status, _ *evidence.FailedRequest) bool {
			return slices.ContainsFunc(st.evidence.NodeStates, func(n sim.Node) bool {
				return n.Running == sim.Yes && n.IsMetadataMember() && !st.evidence.Capture.Observations.ShowsMetadataRole(n.ID)
			})
		},
	},
	{
		Evidence: "that no node is crash-looping", NeededBy: allButData,
		Sources: []documents.Kind{evidence.StatusRequest},
		isLost:  func(st *Status, _ *evidence.FailedRequest) bool { return st.evidence.MayHideCrashLoop() },
	},
	{
		Evidence: "for how long a replica has been starting", NeededBy: predictions,
		Sources: []documents.Kind{evidence.StatusRequest},
		isLost: func(st *Status, _ *evidence.FailedRequest) bool {
			s := st.evidence.Capture
			return s.Live != nil && slices.ContainsFunc(s.Live.Processors, func(p evidence.ProcessorStatus) bool {
				return sim.IsReplicaWaiting(&p) && s.Observations.Uptime(p.Node.ID) == 0
			})
		},
	},
	{
		Evidence: "which peers each admin node reaches", NeededBy: predictions,
		Sources: []documents.Kind{evidence.LinkProbe, evidence.LivenessProbe},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			return len(failed.MissingNodes) == 0 && len(st.evidence.NodeStates) > 1 && isSporadic(st.evidence, failed)
		},
	},
	{
		Evidence: "that every node reaches an external metadata store", NeededBy: predictions,
		Sources: []documents.Kind{evidence.StoreProbe},
		isLost: func(st *Status, failed *evidence.FailedRequest) bool {
			node := st.evidence.Node(failed.Through)
			return node != nil && node.Running == sim.Yes && !node.MetadataStoreUnreachable && st.evidence.Capture.MetadataStore.IsExternal
		},
	},
	{
		Evidence: "the snapshots of trimmed logs", NeededBy: dataAndOperations,
		Sources: []documents.Kind{documents.SnapshotRepository},
		isLost:  func(st *Status, _ *evidence.FailedRequest) bool { return hasTrimmedLog(st.evidence) },
	},
}

// lacksDocument returns a test for the loss of a metadata document, for which the copy that a node
// has cached can substitute.
func lacksDocument(kind documents.Kind) func(*Status, *evidence.FailedRequest) bool {
	return func(st *Status, _ *evidence.FailedRequest) bool { return !st.evidence.Capture.IsFullyCaptured(kind) }
}

// lacksRows reports whether failed lacks the rows of a running node for which hasRows is true. A
// node that is starting or crash-looping does not count, because the scenarios do not rely on it.
func lacksRows(e *sim.ClusterEvidence, failed *evidence.FailedRequest, hasRows func(*sim.Node) bool) bool {
	return slices.ContainsFunc(e.NodeStates, func(n sim.Node) bool {
		return n.Running == sim.Yes && !n.CrashLooping && !n.Starting && hasRows(&n) && failed.LacksRowsOf(n.ID)
	})
}

// mayHideStoppedLog reports whether the rows that loglet_workers lacks could show that log, which
// belongs to partition, accepts no appends. That needs a partition without progress, and missing
// rows of a node that writes or stores the open segment. Rows that a failed connection withheld
// always count, because the network fault may affect other nodes too. missing are nodes whose rows
// are absent although the capture record may not say so.
func mayHideStoppedLog(e *sim.ClusterEvidence, partition cluster.PartitionID, log cluster.LogID, missing []cluster.NodeID) bool {
	if e.HasRecentProgress(partition) {
		return false
	}
	tail := e.TailSegment(log)
	if tail.Placement == nil || slices.ContainsFunc(e.NodeStates, func(n sim.Node) bool {
		return n.Running == sim.Yes && n.FailureReason != "" && e.Capture.LacksRows(documents.LiveLoglets, n.ID)
	}) {
		return true
	}
	involved := append([]cluster.NodeID{tail.Sequencer.ID, e.PartitionState(partition).Leader}, tail.Placement.Nodeset...)
	return slices.ContainsFunc(involved, func(id cluster.NodeID) bool {
		return slices.Contains(missing, id) || e.Capture.LacksRows(documents.LiveLoglets, id)
	})
}

func hasTrimmedLog(e *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(e.EffectivePartitions, func(p snapshots.Partition) bool { return e.TrimPoint(p.Log) > 0 })
}

func runsProcessors(n *sim.Node) bool { return n.HasRole(cluster.RoleWorker) }

func reportsLoglets(n *sim.Node) bool { return n.HasRole(cluster.RoleLogServer) && hasNodeTables(n) }

// hasNodeTables reports whether the node may have the tables loglet_workers and config. A node
// whose release is unknown may have them.
func hasNodeTables(n *sim.Node) bool { return n.Releases.MayHave(cluster.NodeTables) }

// isLeaderObserved reports whether the partition's leader reported its status or responded to a
// read, or a replica shows that the leader makes progress.
func isLeaderObserved(e *sim.ClusterEvidence, id cluster.PartitionID) bool {
	return e.LeaderStatus(id) != nil || e.HasRecentProgress(id) || e.RespondedToRead(id)
}

// isSporadic reports whether failed is the only probe that the node did not answer. A node that
// answers no probe is down, unreachable or without the admin role, which is an observation.
func isSporadic(e *sim.ClusterEvidence, failed *evidence.FailedRequest) bool {
	node := e.Node(failed.Through)
	return node != nil && node.Running == sim.Yes && node.HasRole(cluster.RoleAdmin) &&
		!slices.ContainsFunc(e.Capture.FailedRequests(), func(other evidence.FailedRequest) bool {
			return other.Through == failed.Through && other.Kind != failed.Kind && other.Kind != evidence.StoreProbe &&
				len(other.MissingNodes) == 0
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
