package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Part is the metadata store, a log or a partition. The zero value is the metadata store.
type Part struct {
	Kind PartKind
	// Log and Partition belong together, and are both set for a log and for a partition.
	Log       cluster.LogID
	Partition cluster.PartitionID
}

// A PartKind is the kind of a Part.
type PartKind uint8

// The kinds of Part.
const (
	MetadataPart  PartKind = iota // available if it has a quorum
	LogPart                       // available if it is writable
	PartitionPart                 // available if it serves requests
)

// availableIn reports whether the part is available in s.
func (p Part) availableIn(s *Scenario) Tristate {
	switch p.Kind {
	case LogPart:
		return s.LogWritable(p.Log)
	case PartitionPart:
		return s.PartitionAvailable(p.Partition)
	}
	return s.HasMetadataQuorum()
}

// An Availability summarizes whether a part is available in each of several scenarios.
type Availability struct {
	// Unanimous is the common result of all scenarios, or Unknown if they disagree.
	Unanimous Tristate
	// Worst is the lowest result of any scenario.
	Worst Tristate
}

// Availability evaluates part in all scenarios.
func (ss Scenarios) Availability(part Part) Availability {
	worst, best := Yes, No
	for _, s := range ss {
		result := part.availableIn(s)
		worst, best = min(worst, result), max(best, result)
	}
	if worst != best {
		return Availability{Unanimous: Unknown, Worst: worst}
	}
	return Availability{Unanimous: worst, Worst: worst}
}

// partitionAvailableIn reports whether partition serves requests in component c, by rules measured
// on Restate 1.8 clusters. With a metadata quorum, the cluster controller replaces dead replicas
// and the new leader seals the log, so a log that is writable but not sealable stops. Without a
// quorum nothing moves, and the partition stays available while its leader runs and is the
// sequencer of its log.
func (s *Scenario) partitionAvailableIn(c *component, partition *snapshots.Partition) Tristate {
	log := s.evidence.logState(partition.Log)
	state := s.evidence.PartitionState(partition.ID)
	sequencerWaits := s.evidence.sequencerInBackoff[log.ID] && !s.evidence.hasFlakyNode
	reportedFailure := state.CannotStart || state.Stalled || sequencerWaits
	reportedTrouble := reportedFailure || state.awaitsLeader || state.leaderCatchingUp
	if !s.isReportedFrom(c, state) {
		predicted := s.predictAvailability(c, partition)
		if reportedTrouble {
			s.decide(ruleReportersFailed, Yes) // records why the trouble no longer counts
		}
		return predicted
	}
	switch {
	case reportedFailure:
		return No
	case s.unmodified && state.dualLeaders:
		return s.decide(ruleDualLeaders, Unknown)
	case state.awaitsLeader:
		return min(s.predictAvailability(c, partition), s.decide(ruleAwaitsLeader, Unknown))
	case state.leaderCatchingUp:
		return min(s.predictAvailability(c, partition), s.decide(ruleLeaderCatchingUp, Unknown))
	case state.recentlyApplied && s.unmodified && c.hasIngress:
		return Yes
	}
	return s.predictAvailability(c, partition)
}

// predictAvailability is partitionAvailableIn without the observations that settle the question.
func (s *Scenario) predictAvailability(c *component, partition *snapshots.Partition) Tristate {
	log := s.evidence.logState(partition.Log)
	state := s.evidence.PartitionState(partition.ID)
	leader := s.evidence.nodeIndex(state.Leader)
	writable := s.logWritableIn(c, log)
	if writable == No || !c.hasIngress {
		return No
	}
	leaderAlive := tristateOf(c.contains(leader) && !s.evidence.NodeStates[leader].Starting)
	if state.Leader == NoNode && !state.AllReplicasQueried {
		leaderAlive = Unknown
	}
	switch c.metadataQuorum {
	case Yes:
		return s.availableAfterFailover(c, partition, state, writable, leaderAlive)
	case No:
		return s.availableWithoutFailover(log, state, writable, leaderAlive)
	}
	withFailover := s.availableAfterFailover(c, partition, state, writable, leaderAlive)
	if withFailover != s.availableWithoutFailover(log, state, writable, leaderAlive) {
		return s.metadataQuorumOf(c) // Unknown, with its reason
	}
	return withFailover
}

// availableWithoutFailover reports whether a partition serves requests while no metadata can be
// changed, so that neither its leader nor its sequencer moves. That takes a writable log, and a
// live leader. With the replicated metadata store, the leader must also be the sequencer of the log
// already, because moving the sequencer takes a new segment.
func (s *Scenario) availableWithoutFailover(
	log *logState, state *PartitionState, writable, leaderAlive Tristate,
) Tristate {
	tail := log.tail()
	hasRemoteSequencer := tail.Placement != nil && tail.Sequencer.ID != state.Leader
	hasReplicatedStore := len(s.evidence.voters.members) > 0
	switch {
	case s.hasContestedLeadership(state):
		return s.decide(ruleContestedLeadership, Unknown)
	case leaderAlive == Unknown:
		return s.decide(ruleLeaderNotCaptured, Unknown)
	case leaderAlive == No, hasRemoteSequencer && hasReplicatedStore:
		return s.decide(ruleNoQuorumNoFailover, No)
	}
	return min(writable, s.decide(ruleNoQuorumNoFailover, Yes))
}

// hasContestedLeadership reports whether a partition has a replica on an admin node with clock
// skew. That node considers itself alive and elects different leaders than the other admin nodes.
// Measured with Restate 1.8.1: leaders changed every second, so the capture does not show who leads
// when a node fails.
func (s *Scenario) hasContestedLeadership(state *PartitionState) bool {
	elects := func(id cluster.NodeID) bool {
		node := s.evidence.Node(id)
		return node != nil && node.ClockSkewed && node.HasRole(cluster.RoleAdmin)
	}
	return slices.ContainsFunc(state.Replicas, elects) || slices.ContainsFunc(state.reportingNodes, elects)
}

// isReportedFrom reports whether the partition's observed state applies to component c: a node of c
// reported it, or no node did.
func (s *Scenario) isReportedFrom(c *component, state *PartitionState) bool {
	return len(state.reportingNodes) == 0 || s.containsAny(c, state.reportingNodes)
}

// replicaBecomesActive reports whether a partition that has no ready replica in component c will
// get one, assuming that its records can be read. The last argument is true if the failover
// replaces dead replicas.
//
// Restate does not replace a replica on a live node, even if that replica never starts. And
// whatever blocks that replica may block one on another node too.
func (s *Scenario) replicaBecomesActive(c *component, state *PartitionState, replaced bool) Tristate {
	isAlive := func(id cluster.NodeID) bool { return c.contains(s.evidence.nodeIndex(id)) }
	if !slices.ContainsFunc(state.OverdueReplicas, isAlive) {
		return Yes
	}
	mayStart := func(id cluster.NodeID) bool { return isAlive(id) && !slices.Contains(state.OverdueReplicas, id) }
	if replaced || slices.ContainsFunc(state.Replicas, mayStart) {
		return Unknown
	}
	return s.decide(ruleStuckReplicaStays, No)
}

// mayKeepLeader reports whether a new replica may never take over leadership, so that an unsealable
// log stays in use. This was observed with Restate 1.8.1 behind a broken link, with logs that keep
// a single copy of each record, and with replicas that are placed by zone.
func (s *Scenario) mayKeepLeader(c *component, log *logState) bool {
	table := s.evidence.Capture.Partitions
	placedByZone := table != nil && max(table.Replication.Zone, table.Replication.Region) > 1
	if placedByZone || log.tail().Placement.Replication.Copies() == 1 {
		return true
	}
	return s.reachable != nil && len(s.withoutEachBrokenEndpoint(c)) > 0
}

// logReadableIn reports whether a replica in component c can read all records after the LSN
// applied. Dead nodes may hold the only copies of some records. With a few hundred records, this
// stopped a partition in one of two trials; more records make it more likely.
func (s *Scenario) logReadableIn(c *component, partition *snapshots.Partition, applied cluster.LSN) Tristate {
	for _, placement := range sealedPlacementsAfter(s.evidence.logState(partition.Log), applied) {
		if quorum := s.evidence.quorumOf(placement); quorum != nil && !s.hasFMajorityIn(c, anyNode, quorum) {
			return s.decide(ruleReplicaReadsSealedSegments, No)
		}
	}
	return Yes
}

// WritableMembers returns the members of placement's nodeset that currently accept records, in the
// component that has the most of them.
func (s *Scenario) WritableMembers(placement *snapshots.Placement) (nodes []cluster.NodeID) {
	for i := range s.components {
		var here []cluster.NodeID
		for _, member := range s.evidence.EffectiveNodes.Members(placement.Nodeset) {
			if member.Class == cluster.Registered && s.storesRecords(&s.components[i], anyNode, member) {
				here = append(here, member.Node)
			}
		}
		if len(here) > len(nodes) {
			nodes = here
		}
	}
	return nodes
}

// HasServingRoles reports whether the running nodes include a worker and an ingress, without which
// no partition serves requests. It needs only the nodes configuration, and no partition table.
//
// The result is Unknown if the remaining workers accept no new replicas, or if a role is missing
// that a node with an unreadable entry may have. A role that no registered node has is ignored,
// because the failure of a node cannot take it away.
func (s *Scenario) HasServingRoles() Tristate {
	roster := s.evidence.roster
	lacksIngress := roster.needsIngressRole && s.hasLostRole(cluster.RoleHTTPIngress)
	if lacksIngress || s.hasLostRole(cluster.RoleWorker) {
		if roster.mayHaveOtherNodes {
			return Unknown
		}
		return No
	}
	activeWorkers := roster.workers.sample(cluster.Replication{Node: 1}, s.isRunning)
	if len(roster.workers) > 0 && len(activeWorkers) == 0 {
		return Unknown
	}
	return Yes
}

// hasLostRole reports whether at least one registered node has the given role, but none of those
// nodes is running.
func (s *Scenario) hasLostRole(role cluster.Role) bool {
	return !s.anyHasRole(s.running, role) &&
		slices.ContainsFunc(s.evidence.NodeStates, func(n Node) bool { return n.HasRole(role) })
}

// PartitionsOfLogs returns the partition of each log in the log metadata, in ascending order. It
// works without a partition table.
func (e *ClusterEvidence) PartitionsOfLogs() (ids []cluster.PartitionID) {
	for log := range e.Capture.EffectiveMetadata().Logs.All() {
		ids = append(ids, e.PartitionOfLog(log.ID))
	}
	slices.Sort(ids)
	return ids
}
