package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
)

// Details are the results of an assessment that reports do not include, but that remediation is
// planned from. Lists of ids are in ascending order. Callers must not modify them.
type Details struct {
	// MixedClusters is true if the capture contains documents of two clusters.
	MixedClusters bool
	// OnlyRepository is true if the capture contains only partition snapshots.
	OnlyRepository bool
	// UnjoinedServers names the servers whose logs show that they never joined a cluster.
	UnjoinedServers []string
	// MembersWithoutQuorum are all members of the metadata store, if the status has the condition of
	// that name.
	MembersWithoutQuorum []serverlog.Member
	// CaptureFailure is the reason why no node returned any metadata, or empty.
	CaptureFailure snapshots.FailureReason
	// OfflineNodes are the nodes that restatectl listed as offline. It is set only if
	// CaptureFailure is snapshots.NoControlPlane.
	OfflineNodes []cluster.NodeID

	// BrokenLink holds the two nodes that cannot connect to each other, if that link is the only
	// reason for FaultUnreachable. Otherwise it is nil.
	BrokenLink []cluster.NodeID
	// MissingNodes are the unresponsive nodes that the cluster still depends on. Nodes that were
	// drained for removal are not included.
	MissingNodes []cluster.NodeID
	// MissingDataDirs are the log servers that are absent from a capture of data directories.
	MissingDataDirs []cluster.NodeID
	// StartingNodes are the nodes that are still starting and have no known fault.
	StartingNodes []cluster.NodeID
	// MustKeepRunning are the critical nodes, except those that need a restart to be repaired.
	MustKeepRunning []cluster.NodeID
	// IsolatedSequencers are the nodes whose sequencers cannot reach enough healthy log servers.
	IsolatedSequencers []cluster.NodeID
	// UnreadyNodes are the healthy nodes with a replica that is needed and does not become ready.
	UnreadyNodes []cluster.NodeID
	// BackoffLogs are the logs whose sequencers are waiting to retry a write.
	BackoffLogs []cluster.LogID
	// DisabledSchedulers are the nodes that are up and run with worker.disable-scheduler.
	DisabledSchedulers []cluster.NodeID
	// UnreadableDocuments are the documents in the metadata store that no server can decode.
	UnreadableDocuments []documents.Kind
	// UnjoinedPeers are the addresses of the other metadata servers that a self-provisioned single
	// node was configured with. See Status.SelfProvisioned.
	UnjoinedPeers []string
	// ForeignSnapshots is true if a server logged that it found snapshots of another cluster.
	ForeignSnapshots bool
	// HealthyDataDirs is true if the capture consists of data directories that show no problem.
	// The cluster itself is probably down.
	HealthyDataDirs bool
	// DataLoss describes the copies of log records that are missing.
	DataLoss DataLoss
}

// DataLoss describes the copies of log records that a cluster is missing.
type DataLoss struct {
	// Nodes lost, or were removed with, copies of records that are still needed.
	Nodes []cluster.NodeID
	// OpenLogs are the logs that still write to one of Nodes, or to a node that never existed.
	OpenLogs []cluster.LogID
	// Logs are those with any untrimmed segment that lost copies or has an unknown member, in
	// ascending order.
	Logs []cluster.LogID
	// HasUnknownMembers is true if a nodeset references a node that never existed. No records were
	// lost, but the segment has to be trimmed to remove the reference.
	HasUnknownMembers bool
	// PossiblyWiped maps log servers to the loglets of which they have no records, either because
	// they lost their disk or because they were down while the records were written.
	PossiblyWiped map[cluster.NodeID][]cluster.LogletID
}

// Details returns the results that remediation is planned from. The other methods in this file
// require IsAssessed().
func (st *Status) Details() *Details { return &st.details }

// IsUp reports whether a registered node is known to be running and is not crash-looping.
func (st *Status) IsUp(id cluster.NodeID) bool {
	_, unresponsive := slices.BinarySearch(st.Unresponsive, id)
	node := st.evidence.Node(id)
	return node != nil && !unresponsive && !node.CrashLooping
}

// NodesWithFault returns the impaired nodes that have the given fault, in a new slice.
func (st *Status) NodesWithFault(fault Fault) (nodes []cluster.NodeID) {
	for _, impaired := range st.Impaired {
		if impaired.Fault == fault {
			nodes = append(nodes, impaired.Node)
		}
	}
	return nodes
}

// UnreachablePeers returns the nodes in the same component as id to which its direct link is
// broken, in either direction. It returns nil if the node is not up.
func (st *Status) UnreachablePeers(id cluster.NodeID) []cluster.NodeID {
	peers := st.evidence.UnreachablePeers(id)
	for _, component := range st.Components {
		if len(peers) > 0 && slices.Contains(component, id) {
			return filter(peers, func(other cluster.NodeID) bool { return slices.Contains(component, other) })
		}
	}
	return nil
}

// RenamedNode returns the node that is up at the address of node under another name, or nil if
// there is none. Both entries belong to the same server, whose node name was changed.
func (st *Status) RenamedNode(node *snapshots.Node) *snapshots.Node {
	sameServer := st.evidence.EffectiveNodes.Registered(func(n *snapshots.Node) bool {
		return n.Address != "" && n.Address == node.Address && n.Name != node.Name && st.IsUp(n.ID)
	})
	return cmp.Or(sameServer...)
}

// IsBlockedByFreeze reports whether a partition lacks only a new leader, which cannot be elected
// because its leader election is frozen.
func (st *Status) IsBlockedByFreeze(id cluster.PartitionID) bool {
	state := st.evidence.PartitionState(id)
	return state.LeadershipFrozen && !st.IsUp(state.Leader) && st.Metadata.State != Unavailable &&
		slices.ContainsFunc(state.Replicas, st.IsUp)
}

// MayLackTail reports whether the state of a log is unknown, and [sim.Scenario.MayLackTail] holds
// in one of the scenarios.
func (st *Status) MayLackTail(log cluster.LogID) bool {
	return st.Logs.State(log) == Unknown &&
		slices.ContainsFunc(st.Scenarios, func(s *sim.Scenario) bool { return s.MayLackTail(log) })
}

// StoppedIn returns the logs and partitions that are unavailable in every one of the scenarios.
func (st *Status) StoppedIn(scenarios sim.Scenarios) (logs []cluster.LogID, partitions []cluster.PartitionID) {
	for log := range st.evidence.Snapshot.EffectiveMetadata().Logs.All() {
		if scenarios.IsLogUnwritable(log.ID) {
			logs = append(logs, log.ID)
		}
	}
	for i := range st.evidence.EffectivePartitions {
		id := st.evidence.EffectivePartitions[i].ID
		if scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.PartitionAvailable(id) }) == sim.No {
			partitions = append(partitions, id)
		}
	}
	return logs, partitions
}

// HasOutageIn reports whether the metadata store, a log or a partition is unavailable in every one
// of the scenarios.
func (st *Status) HasOutageIn(scenarios sim.Scenarios) bool {
	if scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No {
		return true
	}
	logs, partitions := st.StoppedIn(scenarios)
	return len(logs)+len(partitions) > 0
}

// recordDetails fills in the details that depend on the finished assessment.
func (a *assessor) recordDetails() {
	d := &a.status.details
	d.BrokenLink = a.singleBrokenLink()
	d.MissingNodes = a.missingNodes()
	d.MissingDataDirs = a.missingDataDirs()
	d.StartingNodes = a.startingNodes()
	d.MustKeepRunning = slices.DeleteFunc(a.status.CriticalNodes(), a.needsRestart)
	d.IsolatedSequencers = a.isolatedSequencers()
	d.UnreadyNodes, _ = a.unreadyReplicas()
	d.BackoffLogs = a.backoffLogs()
	d.DisabledSchedulers = a.disabledSchedulers()
	d.UnreadableDocuments = a.unreadableDocuments()
	d.UnjoinedPeers = a.unjoinedPeerAddresses()
	d.ForeignSnapshots = a.hasForeignSnapshots()
	d.HealthyDataDirs = a.status.Service == ServiceAvailable && a.hasOnlyDataDirs()
}
