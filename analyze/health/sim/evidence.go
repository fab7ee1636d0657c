package sim

import (
	"cmp"
	"math"
	"slices"
	"time"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// NoNode is the sentinel id for "no node".
const NoNode cluster.NodeID = math.MaxUint32

// ClusterEvidence holds the facts that a capture shows about the nodes, links, logs and partitions
// of a cluster. It contains no conclusions about availability; a [Scenario] draws those.
type ClusterEvidence struct {
	// Capture is the capture. Its Nodes, Logs and Partitions are the stored metadata: the
	// documents of the metadata store.
	Capture *evidence.Capture
	// EffectiveNodes is the nodes configuration that the running nodes use, which may be their
	// cached copy instead of the stored one. It is empty, never nil, if none was captured.
	EffectiveNodes *snapshots.NodesConfiguration
	// NodeStates holds the inferred state of each registered node of EffectiveNodes, in ascending
	// order of node ids.
	NodeStates []Node
	// EffectivePartitions lists the partitions of the table that the running nodes use, in
	// ascending order of ids. It is nil if no partition table was captured.
	EffectivePartitions []snapshots.Partition
	// HasLivenessData is true if at least one observation shows a node as alive.
	HasLivenessData bool
	// Durability describes where the records of each partition exist. It is never nil.
	Durability *durability.Model
	// MigratingMetadata is true if all nodes run in metadata migration mode, in which they have
	// only the roles admin and metadata-server.
	MigratingMetadata bool
	// AwaitingLogs lists the partitions of a new cluster whose logs have not been created yet, in
	// ascending order. It is nil if any of the missing logs may have existed earlier, and so may have
	// been lost.
	AwaitingLogs []cluster.PartitionID

	indexByID    cluster.IDMap[cluster.NodeID, int] // index into NodeStates, plus one
	observed     *observed
	links        linkMatrix   // the observed links, completed and corrected by inferences
	connectivity [][]Tristate // connectivity[i][j] is whether node i can connect to node j.
	// uncertainLinks holds the directed links whose state is in doubt.
	uncertainLinks map[nodePair]linkDoubt
	// doubts are the reasons for all unknown states of nodes and links, in which scenarios differ.
	doubts []Reason
	// aliveByGossipOnly marks the nodes that some peer cannot connect to but does not consider
	// dead. For such a node, being considered alive does not prove that a link works.
	aliveByGossipOnly    []bool
	hasFlakyNode         bool // some node responds only intermittently
	hasDisabledScheduler bool // some node has Node.SchedulerDisabled
	voters               voterSet
	reported             reporters
	release              cluster.ReleaseRange
	preference           preference // of the cluster controller
	logs                 cluster.IDMap[cluster.LogID, *logState]
	logCount             int                    // the number of entries in logs
	sequencerInBackoff   map[cluster.LogID]bool // logs whose sequencer waits to retry an append
	partitionStates      cluster.IDMap[cluster.PartitionID, *PartitionState]
	// partitionOfBareLog infers the state of a log's partition on demand, because few of them are
	// needed without a partition table. It is nil if there is a partition table.
	partitionOfBareLog func(cluster.LogID) *PartitionState
	inMinority         map[cluster.NodeID]bool // see IsInMinority
	quorums            map[*snapshots.Placement]*nodesetQuorum
	selector           *nodesetSelector // nil unless new segments are known to be replicated
	roster             *roster

	// The cached results of the methods of the same names.
	connectedGroups  [][]cluster.NodeID
	unreachablePeers map[cluster.NodeID][]cluster.NodeID
}

// A Node is an entry of the nodes configuration together with its inferred runtime state.
type Node struct {
	*snapshots.Node
	// Releases are those that the node may run. See snapshots.Snapshot.ReleaseOf.
	Releases cluster.ReleaseRange
	// Running is whether the node's process runs. It is Unknown if the node is unresponsive and
	// nothing shows that the process exited.
	Running Tristate
	// FailureReason is why the node did not respond. It is empty if the node responded or the
	// reason is not known.
	FailureReason evidence.FailureReason
	// RestartsOften is true if the node's generation numbers suggest a crash loop, in which it exits
	// soon after each start. Planned restarts can look the same, so this field does not affect any
	// Scenario.
	RestartsOften bool
	// AcceptsRecords is false if the live state shows that the node cannot store records. What its
	// roles and its storage state allow is decided by cluster.Member.
	AcceptsRecords bool
	// Syncing is true if a progress sample in the capture shows records that the node's log server has
	// not stored yet.
	Syncing bool
	// Stalled is true if the log server has not stored a record 3 s after accepting it.
	Stalled bool
	// MetadataStoreUnreachable is true if the node cannot reach an external metadata store, such as
	// etcd, that other nodes can reach. The node keeps the partitions that it leads, but cannot
	// take over others.
	MetadataStoreUnreachable bool
	// Voting is whether the node's metadata server takes part in Raft elections. It is Unknown if
	// the node responded but its metadata server did not.
	Voting Tristate
	// ClockSkewed is true if peers can connect to the node but consider it dead, which indicates
	// clock skew.
	ClockSkewed bool
	// ClockLead is a lower bound on how far the node's clock is ahead of its peers. It is 0 if the
	// clock is behind or the offset is not known.
	ClockLead time.Duration
	// ClockOffsetSeen is true if the node is ClockSkewed, and timestamps or a server log confirm
	// that its clock differs from those of its peers.
	ClockOffsetSeen bool
	// Flaky is true if the node responds only intermittently.
	Flaky bool
	// UnreachableFromClient is true if restatectl could not reach the node although it is running.
	UnreachableFromClient bool
	// ClientHasNoRoute is true if the node is UnreachableFromClient only because the machine that took
	// the capture has no route to it. That is not a fault of the cluster.
	ClientHasNoRoute bool
	// HasWrongAddress is true if the node does not listen at the address that it advertises. See
	// evidence.Capture.HasWrongGuess.
	HasWrongAddress bool
	// UnexplainedFailure is true if a request to the node failed for an unknown reason.
	UnexplainedFailure bool
	// Starting is true if the node's process runs but does not serve requests yet.
	Starting bool
	// ConsidersItselfDead is true if the node's failure detector has not yet marked the node itself
	// as alive, which shows that it started seconds ago. Such a node is also Starting.
	ConsidersItselfDead bool
	// GenerationReused is true if the node runs under a generation whose shutdown its peers have
	// recorded, so that they refuse its connections.
	GenerationReused bool
	// RefusedAsShutDown is true if some peer refuses the node as shut down or removed. Unless
	// GenerationReused is true as well, the node may have shut down during the capture.
	RefusedAsShutDown bool
	// AwaitsStore is true if the node was shut down and started again, and its new process has not
	// joined the cluster because it cannot read the metadata store.
	AwaitsStore bool
	// AddressHeldByUnjoinedServer is true if the node is dead and shares its address with other
	// dead nodes, while one server that has not joined the cluster responds there.
	AddressHeldByUnjoinedServer bool
	// AddressHeldByOtherCluster is true if the node's peers consider it dead, while a server of
	// another cluster responds at its address. That server may be the node itself, after a start with
	// an empty disk.
	AddressHeldByOtherCluster bool
	// Restarted is true if the node's generation rose during the capture.
	Restarted bool
	// SchedulerDisabled is true if the node runs with the maintenance option
	// worker.disable-scheduler, so that the partitions that it leads run no invocation.
	SchedulerDisabled bool

	recentlyStarted bool // observations of the node may predate its start
	departed        bool // the node stopped responding, so its earlier responses are outdated
	replaced        bool // the node is dead, and another server responds at its address
}

// isStable reports whether the node is known to run, and is not flaky.
func (n *Node) isStable() bool { return n.Running == Yes && !n.Flaky }

// isSettled reports whether the node is known to run, and did not start recently.
func (n *Node) isSettled() bool { return n.Running == Yes && !n.recentlyStarted }

// logState is the metadata of a log together with its observed runtime state.
type logState struct {
	*snapshots.Log
	trimPoint   cluster.LSN // highest LSN known to be trimmed; 0 if none
	partitionID cluster.PartitionID
	sealedOn    []cluster.NodeID // log servers that have sealed the open segment
	// sequencerRuns is whether the process that sequences the open segment ran during the capture.
	sequencerRuns Tristate
}

// tail returns the last segment of the log's chain, or an empty segment if the chain is not known.
func (l *logState) tail() *snapshots.Segment {
	if tail := l.Tail(); tail != nil {
		return tail
	}
	return new(snapshots.Segment)
}

func (l *logState) part() Part { return Part{LogPart, l.ID, l.partitionID} }

// logState returns the state of a log, or an empty state if the log is not in the metadata.
func (e *ClusterEvidence) logState(id cluster.LogID) *logState {
	if state := e.logs.Get(id); state != nil {
		return state
	}
	return &logState{Log: &snapshots.Log{ID: id}, partitionID: cluster.PartitionID(id)}
}

// partition returns the entry of EffectivePartitions with the given id, or nil if there is none.
func (e *ClusterEvidence) partition(id cluster.PartitionID) *snapshots.Partition {
	// fast path: ids are usually dense, from 0
	if uint64(id) < uint64(len(e.EffectivePartitions)) && e.EffectivePartitions[id].ID == id {
		return &e.EffectivePartitions[id]
	}
	i, known := slices.BinarySearchFunc(e.EffectivePartitions, id,
		func(p snapshots.Partition, id cluster.PartitionID) int { return cmp.Compare(p.ID, id) })
	if !known {
		return nil
	}
	return &e.EffectivePartitions[i]
}

// TrimPoint returns the highest LSN of a log that is known to be trimmed, or 0 if there is none.
func (e *ClusterEvidence) TrimPoint(id cluster.LogID) cluster.LSN {
	return e.logState(id).trimPoint
}

// nodeIndex returns the index of a node in NodeStates, or -1 if the node is not registered.
func (e *ClusterEvidence) nodeIndex(id cluster.NodeID) int { return e.indexByID.Get(id) - 1 }

// Node returns the inferred state of a node, or nil if the node is not registered.
func (e *ClusterEvidence) Node(id cluster.NodeID) *Node {
	if i := e.nodeIndex(id); i >= 0 {
		return &e.NodeStates[i]
	}
	return nil
}

// NodesWhere returns the registered nodes for which match is true, in the order of NodeStates.
func (e *ClusterEvidence) NodesWhere(match func(*Node) bool) (ids []cluster.NodeID) {
	for i := range e.NodeStates {
		if match(&e.NodeStates[i]) {
			ids = append(ids, e.NodeStates[i].ID)
		}
	}
	return ids
}

// IsKnownToRun reports whether the node with the given id is registered, and its process is known
// to be running.
func (e *ClusterEvidence) IsKnownToRun(id cluster.NodeID) bool {
	node := e.Node(id)
	return node != nil && node.Running == Yes
}

// IsVoter reports whether a node is known to count toward the metadata quorum.
func (e *ClusterEvidence) IsVoter(id cluster.NodeID) bool {
	return slices.Contains(e.voters.members, id)
}

// IsVoterWithoutRole reports whether node is known to count toward the metadata quorum, but runs no
// metadata server. Restate 1.8.1 keeps a member that is restarted without the role.
func (e *ClusterEvidence) IsVoterWithoutRole(node *snapshots.Node) bool {
	return e.IsVoter(node.ID) && !node.HasRole(cluster.RoleMetadataServer)
}

// PossibleVoters returns, in ascending order, the nodes of which the capture does not show whether
// they count toward the metadata quorum. None of them runs a metadata server.
func (e *ClusterEvidence) PossibleVoters() []cluster.NodeID { return e.voters.possible }

// HasStaleMemberStates reports whether at least one of PossibleVoters cannot really be a voter.
// That shows that the cluster began on a release that gave the metadata server state "member" to
// every node. This state is then no sign of a fault.
func (e *ClusterEvidence) HasStaleMemberStates() bool {
	return e.voters.maxPossible < len(e.voters.possible)
}

// TailSegment returns the last segment of a log's chain, or an empty segment if the chain is not
// known.
func (e *ClusterEvidence) TailSegment(id cluster.LogID) *snapshots.Segment {
	return e.logState(id).tail()
}

// IsSequencerInBackoff reports whether the sequencer of a log is waiting to retry a failed append.
func (e *ClusterEvidence) IsSequencerInBackoff(id cluster.LogID) bool {
	return e.sequencerInBackoff[id]
}

// PartitionOfLog returns the partition that reads a log. Without a partition table, it assumes that
// the partition has the same id as the log.
func (e *ClusterEvidence) PartitionOfLog(id cluster.LogID) cluster.PartitionID {
	return e.logState(id).partitionID
}

// Release returns the release of the cluster. See snapshots.Snapshot.Release.
func (e *ClusterEvidence) Release() cluster.ReleaseRange { return e.release }

// A nodesetQuorum checks write quorums and f-majorities for the nodeset of a segment.
type nodesetQuorum struct {
	*cluster.Checker
	// needsNewNodeset is true if a member was removed or is no longer a nodeset candidate, so that
	// the next segment is placed elsewhere. While all members are registered and read-write,
	// Restate selects the same nodes again, even dead ones.
	needsNewNodeset bool
}

// HasKnownQuorums reports whether the quorums of a segment with the given placement can be
// computed. That requires that its replication property and the states of all its members could be
// read. It returns false if placement is nil.
func HasKnownQuorums(placement *snapshots.Placement) bool {
	return placement != nil && placement.Replication.Copies() > 0 && placement.MemberCounts.Undetermined == 0
}

// quorumOf returns the cached quorum checker for placement, or nil if its quorums are not known.
func (e *ClusterEvidence) quorumOf(placement *snapshots.Placement) *nodesetQuorum {
	if !HasKnownQuorums(placement) {
		return nil
	}
	if e.quorums[placement] == nil {
		isNoCandidate := func(id cluster.NodeID) bool {
			node := e.EffectiveNodes.Get(id)
			return node == nil || node.Removed || !node.IsNodesetCandidate()
		}
		e.quorums[placement] = &nodesetQuorum{
			Checker:         cluster.NewChecker(e.EffectiveNodes.Members(placement.Nodeset), placement.Replication),
			needsNewNodeset: slices.ContainsFunc(placement.Nodeset, isNoCandidate),
		}
	}
	return e.quorums[placement]
}

// HasRecentProgress reports whether a replica of the partition applied a record just before or
// during the capture, which shows that the partition had a leader and a writable log.
func (e *ClusterEvidence) HasRecentProgress(id cluster.PartitionID) bool {
	return e.PartitionState(id).recentlyApplied || e.ObservedAvailability(id) == Yes
}

// MayHideCrashLoop reports whether a running node has restarted so much more often than its peers
// that only its uptime, which the capture lacks, could rule out a crash loop.
func (e *ClusterEvidence) MayHideCrashLoop() bool {
	var highest *Node
	secondHighest := uint32(0)
	for i := range e.NodeStates {
		switch node := &e.NodeStates[i]; {
		case node.Running != Yes:
		case highest == nil:
			highest = node
		case node.Generation.Generation > highest.Generation.Generation:
			secondHighest = highest.Generation.Generation
			highest = node
		default:
			secondHighest = max(secondHighest, node.Generation.Generation)
		}
	}
	return secondHighest > 0 && highest.Generation.Generation-secondHighest >= crashLoopMinRestarts &&
		!highest.RestartsOften && e.Capture.Observations.Uptime(highest.ID) == 0
}

// mayLackRows reports whether node id is running, and the query of table failed to return its rows,
// or returned none of them without a warning. The absence of a row then proves nothing about the
// node. table is LiveProcessors or LiveLoglets.
func (e *ClusterEvidence) mayLackRows(table documents.Kind, id cluster.NodeID) bool {
	reported := e.reported.processors
	if table == documents.LiveLoglets {
		reported = e.reported.loglets
	}
	return e.IsKnownToRun(id) && (e.Capture.LacksRows(table, id) || !reported[id])
}

// ReportedLoglets reports whether the table loglet_workers has any row of node id.
func (e *ClusterEvidence) ReportedLoglets(id cluster.NodeID) bool { return e.reported.loglets[id] }

// ReportedSettings reports whether the given node reported its settings, that is, whether it has
// any row in the SQL table "config".
func (e *ClusterEvidence) ReportedSettings(id cluster.NodeID) bool { return e.reported.settings[id] }
