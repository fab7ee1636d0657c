package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
)

func anyNode(*snapshots.Node) bool { return true }

// An assessor fills in a Status by evaluating the scenarios of package sim, each of which fixes the
// state of every node and link.
type assessor struct {
	snapshot   *evidence.Capture
	evidence   *sim.ClusterEvidence
	status     *Status
	budget     sim.Budget // for all simulated failures
	copies     *logCopies
	backingOff []cluster.LogID // see backoffLogs
	// unresponsive is Status.Unresponsive as a set.
	unresponsive nodeSet
	// isEvenSplit is true if there is a network partition, and no evidence singles out one
	// component as the cluster from which the others are isolated.
	isEvenSplit         bool
	hasUnknownPlacement bool // the replicas of some partition are unknown
	predicted           prediction
	// lostAvailability is the result of lostAvailabilityEvidence.
	lostAvailability []LostEvidence
}

// A scenarioQuery evaluates one property, such as the availability of a log, in a scenario.
type scenarioQuery = func(*sim.Scenario) sim.Tristate

// isRuledOut reports whether query is false in every scenario.
func (a *assessor) isRuledOut(query scenarioQuery) bool {
	return a.status.Scenarios.Unanimous(query) == sim.No
}

// nodesWhere returns the registered nodes for which match is true, in ascending order.
func (a *assessor) nodesWhere(match func(*sim.Node) bool) (ids []cluster.NodeID) {
	for i := range a.evidence.NodeStates {
		if match(&a.evidence.NodeStates[i]) {
			ids = append(ids, a.evidence.NodeStates[i].ID)
		}
	}
	return ids
}

// logsWhere returns the logs of the effective metadata for which match is true, in ascending order.
func logsWhere(s *evidence.Capture, match func(cluster.LogID) bool) (ids []cluster.LogID) {
	for log := range s.EffectiveMetadata().Logs.All() {
		if match(log.ID) {
			ids = append(ids, log.ID)
		}
	}
	return ids
}

// upNodes returns the nodes that are up and for which match is true, in ascending order.
func (a *assessor) upNodes(match func(*snapshots.Node) bool) []cluster.NodeID {
	return a.nodesWhere(func(n *sim.Node) bool { return a.status.IsUp(n.ID) && match(n.Node) })
}

func (a *assessor) upNodesWithRole(role cluster.Role) []cluster.NodeID {
	return a.upNodes(func(n *snapshots.Node) bool { return n.HasRole(role) })
}

// isDownOrImpaired reports whether a node is either not up or not dependable.
func (a *assessor) isDownOrImpaired(id cluster.NodeID) bool {
	return !a.status.IsUp(id) || a.status.IsImpaired(id)
}

// brokenLinkPeers returns the peers to which a node's link is broken. If only requests from
// restatectl failed, it returns the node on which restatectl ran.
func (a *assessor) brokenLinkPeers(id cluster.NodeID) []cluster.NodeID {
	ends := a.status.UnreachablePeers(id)
	if len(ends) == 0 && a.evidence.Node(id).Flaky && a.snapshot.Record != nil && a.snapshot.Record.Node != 0 {
		return []cluster.NodeID{a.snapshot.Record.Node}
	}
	return ends
}

// singleBrokenLink returns the two nodes that cannot connect to each other, if that link is the
// only reason why the given nodes are unreachable. Otherwise it returns nil.
func (a *assessor) singleBrokenLink(unreachable []cluster.NodeID) (ends []cluster.NodeID) {
	for _, id := range unreachable {
		peers := a.brokenLinkPeers(id)
		if len(peers) != 1 {
			return nil
		}
		ends = append(ends, id, peers[0])
	}
	ends = sortedUnique(ends)
	if len(ends) != 2 {
		return nil
	}
	return ends
}

// predictStates sets a.predicted, and finds the critical nodes.
func (a *assessor) predictStates() {
	scenarios, fragile := a.status.Scenarios, a.findCriticalNodes()
	predict := func(part sim.Part) State {
		if fragile[part] {
			return NoRedundancy
		}
		return stateByAvailability[scenarios.Availability(part).Unanimous]
	}
	a.predicted.metadata = metadataIn(scenarios, predict(sim.Part{Kind: sim.MetadataPart}))
	for log := range a.snapshot.EffectiveMetadata().Logs.All() {
		a.predicted.logs.add(log.ID, predict(sim.Part{Kind: sim.LogPart, Log: log.ID, Partition: a.evidence.PartitionOfLog(log.ID)}))
	}
	isolated := a.isolatedSequencers()
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		partitionState := a.evidence.PartitionState(partition.ID)
		a.hasUnknownPlacement = a.hasUnknownPlacement || !partitionState.ReplicasKnown
		state := predict(sim.Part{Kind: sim.PartitionPart, Log: partition.Log, Partition: partition.ID})
		isInferred := a.status.hasAssumedFailures || a.evidence.ObservedAvailability(partition.ID) == sim.Unknown
		if state != Unavailable && isInferred && slices.ContainsFunc(partitionState.Replicas, func(id cluster.NodeID) bool {
			return slices.Contains(isolated, id)
		}) {
			state = Unknown // that replica may become leader at any time, and cannot write
		}
		a.predicted.partitions.add(partition.ID, state)
	}
}

// stateByAvailability maps the result of an availability query to a State.
var stateByAvailability = [...]State{sim.No: Unavailable, sim.Unknown: Unknown, sim.Yes: Available}

// findCriticalNodes simulates the failure of each node that is up, and records the critical ones. It
// returns the available parts that depend on one of them.
func (a *assessor) findCriticalNodes() (fragile map[sim.Part]bool) {
	st, scenarios := a.status, a.status.Scenarios
	// If quorum and placement are both known, an unknown outcome after a failure means that a
	// partition may not be able to bootstrap. That does not count as redundancy.
	isClusterKnown := scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.Unknown &&
		scenarios.Unanimous((*sim.Scenario).CanPlaceSegment) != sim.Unknown
	isKnown := func(part sim.Part) bool {
		return part.Kind == sim.MetadataPart ||
			isClusterKnown && (part.Kind == sim.LogPart || a.evidence.PartitionState(part.Partition).ReplicasKnown)
	}
	st.critical, fragile = make(nodeSet), make(map[sim.Part]bool)
	for _, id := range a.upNodes(anyNode) {
		loss := st.LossWithout(&a.budget, id)
		st.RedundancyIncomplete = st.RedundancyIncomplete || loss.Incomplete
		if loss.IsCertain() {
			st.critical[id] = true
		}
		isQuorumInDoubt := a.evidence.HasStaleMemberStates() && a.evidence.IsVoter(id)
		for effect := range loss.Effects {
			isAtRisk := isKnown(effect.Part) && !isQuorumInDoubt
			if effect.Before == sim.Yes && (effect.After.Worst == sim.No || isAtRisk) {
				st.critical[id], fragile[effect.Part] = true, true
			}
		}
	}
	return fragile
}

// metadataIn describes a metadata store that has the given state in scenarios.
func metadataIn(scenarios sim.Scenarios, state State) Metadata {
	store := Metadata{State: state}
	if store.Alive, store.Members = scenarios[0].MetadataVoters(); store.Members > 0 {
		store.Quorum = cluster.Majority(store.Members)
	}
	if state == Unavailable && store.Alive >= store.Quorum { // the failure detectors have not caught up yet
		return Metadata{State: Unavailable}
	}
	return store
}

// isOutageOneSided reports whether the responsive nodes see an outage that may not exist for
// unresponsive nodes running behind a network partition. The capture then cannot show the state of
// the whole cluster.
func (a *assessor) isOutageOneSided() bool {
	anyMayRun := slices.ContainsFunc(a.evidence.NodeStates, func(n sim.Node) bool { return n.Running == sim.Unknown })
	return anyMayRun && !a.status.HasOutageIn(a.status.Scenarios) && a.status.HasOutageIn(a.status.Scenarios[:1])
}

// unlocatedLogServers returns the read-write log servers that lack the location which the default
// log replication requires. One of them is enough to prevent new segments.
func (a *assessor) unlocatedLogServers() []cluster.NodeID {
	candidates := a.evidence.EffectiveNodes.Candidates((*snapshots.Node).IsNodesetCandidate)
	return cluster.SelectNodeset(candidates, a.snapshot.Logs.ReplicatedProvider().Replication, 0).Unlocated
}

// missingNodes returns the unresponsive nodes that the cluster still depends on.
func (a *assessor) missingNodes() []cluster.NodeID {
	return filter(a.status.Unresponsive, a.status.IsInService)
}

// IsInService reports whether the cluster is degraded without the registered node id. It is not if
// the node was drained for removal.
func (st *Status) IsInService(id cluster.NodeID) bool {
	n := st.evidence.Node(id)
	if n == nil {
		return false
	}
	drainable := n.HasRole(cluster.RoleLogServer) || n.HasRole(cluster.RoleWorker)
	runsPartitions := n.HasRole(cluster.RoleWorker) && (n.WorkerState.IsActive() || !n.WorkerState.Known())
	storesRecords := n.IsNodesetCandidate() || n.StorageState.IsDraining() || n.StorageState.AwaitsRepair()
	return n.HasRole(cluster.RoleLogServer) && storesRecords || runsPartitions ||
		n.IsMetadataMember() || !drainable && n.Lifecycle() != snapshots.Decommissioned
}

// isPossiblyRunning reports whether an unresponsive node may still be running: it may be behind a
// network partition, no peer reported it dead, or the connection attempt was throttled.
func (a *assessor) isPossiblyRunning(node *sim.Node) bool {
	unconfirmed := a.snapshot.Live.Node(node.ID) == nil ||
		node.FailureReason == evidence.Throttled && a.status.RenamedNode(node.Node) == nil
	return node.Running == sim.Unknown || node.Running == sim.No && unconfirmed
}

// unreadyReplicas returns the healthy nodes whose replicas do not become ready, and the partitions
// that are unavailable or without redundancy and have such a replica.
func (a *assessor) unreadyReplicas() (nodes []cluster.NodeID, partitions []cluster.PartitionID) {
	if !a.snapshot.CanReadSchema(a.evidence.Release()) {
		return nil, nil // no replica can start, with or without a snapshot
	}
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		overdue := a.evidence.PartitionState(partition.ID).OverdueReplicas
		if len(overdue) == 0 || a.evidence.TrimPoint(partition.Log) == 0 {
			continue
		}
		late := slices.DeleteFunc(slices.Clone(overdue), a.isDownOrImpaired)
		if state := a.status.Partitions.State(partition.ID); len(late) > 0 && (state == NoRedundancy || state == Unavailable) {
			nodes, partitions = append(nodes, late...), append(partitions, partition.ID)
		}
	}
	return sortedUnique(nodes), partitions
}

// missingDataDirs returns the log servers that are absent from a capture of data directories. Their
// records cannot be checked.
func (a *assessor) missingDataDirs() []cluster.NodeID {
	if len(a.snapshot.Markers) == 0 || a.evidence.HasLivenessData || a.snapshot.Live != nil && len(a.snapshot.Live.Nodes) > 0 {
		return nil
	}
	disks := filter(a.snapshot.Stores, func(s *stores.Store) bool { return s.Kind == stores.LogServer })
	servers := a.nodesWhere(func(n *sim.Node) bool {
		return n.StorageState.IsActive() || n.StorageState.IsDraining()
	})
	if len(disks) >= len(servers) {
		return nil
	}
	captured := make(nodeSet)
	if a.snapshot.Live != nil {
		for _, loglet := range a.snapshot.Live.Loglets {
			captured[loglet.Node.ID] = true
		}
	}
	return slices.DeleteFunc(servers, func(id cluster.NodeID) bool { return captured[id] })
}

// startingNodes returns the nodes that are still starting and have no known fault.
func (a *assessor) startingNodes() []cluster.NodeID {
	return a.nodesWhere(func(n *sim.Node) bool { return n.Starting && !a.isDownOrImpaired(n.ID) })
}

// hasOnlyDataDirs reports whether the capture has server databases but no live node state.
// Operators copy data directories when no node responds.
func (a *assessor) hasOnlyDataDirs() bool {
	return (a.snapshot.Live == nil || len(a.snapshot.Live.Nodes) == 0) &&
		slices.ContainsFunc(a.snapshot.Stores, func(s *stores.Store) bool {
			return s.Kind == stores.MetadataServer || s.Kind == stores.LogServer
		})
}

// wholeZoneName returns the name of the zone that consists of exactly the given nodes. It returns
// "" if there is no such zone, or if there are fewer than two nodes.
func (a *assessor) wholeZoneName(nodes []cluster.NodeID) string {
	if len(nodes) < 2 {
		return ""
	}
	zone, located := a.evidence.Node(nodes[0]).Location.Domain(cluster.ZoneScope)
	all := a.nodesWhere(func(n *sim.Node) bool {
		other, _ := n.Location.Domain(cluster.ZoneScope)
		return other == zone
	})
	if !located || !slices.Equal(all, nodes) {
		return ""
	}
	return zone.String()
}

// faultsOf returns the faults of a node. The faults of its roles are independent of each other and
// of its connections. A failed request is a fault of its own only if no other explains it.
// flakyCount is the number of flaky nodes in the cluster.
func (a *assessor) faultsOf(node *sim.Node, inOpenNodeset func() nodeSet, flakyCount int) (faults []Kind) {
	if !node.CrashLooping && (node.Running != sim.Yes || node.ConsidersItselfDead) {
		return nil
	}
	addIf := func(has bool, fault Kind) {
		if has {
			faults = append(faults, fault)
		}
	}
	isolation := a.causeOfIsolation(node)
	addIf(isolation != "", isolation)
	if a.snapshot.Live.RejectsWrites(node.ID) {
		faults = append(faults, a.causeOfRejectedWrites(node.ID))
	}
	addIf(node.LacksLogServerRole && !node.StorageState.HoldsNoData() && inOpenNodeset()[node.ID], FaultNoLogServerRole)
	addIf(node.IsMetadataMember() && a.snapshot.Observations.IsStandby(node.ID) && !node.CrashLooping, FaultMetadataStandby)
	addIf(node.MetadataStoreUnreachable && isolation == "", FaultStoreUnreachable)
	switch {
	case len(faults) > 0:
	case node.Flaky && node.FailureReason == evidence.TimedOut:
		return []Kind{FaultHanging}
	// several flaky nodes would indicate packet loss instead
	case node.Flaky && node.FailureReason == evidence.Unreachable && flakyCount == 1:
		return []Kind{FaultUnreachable}
	case node.Flaky:
		return []Kind{FaultFlaky}
	case node.UnreachableFromClient:
		return []Kind{FaultUnreachableFromClient}
	// a network partition would explain the failure
	case node.UnexplainedFailure && len(a.status.Components) < 2:
		return []Kind{FaultUnexplained}
	}
	return faults
}

// causeOfRejectedWrites returns the fault of a log server that reports that it accepts no writes.
func (a *assessor) causeOfRejectedWrites(id cluster.NodeID) Kind {
	for _, setting := range a.snapshot.Live.SettingsOf(evidence.SettingLogServerReadOnly) {
		if setting.Node == id && setting.Value == "true" {
			return FaultReadOnlyOption
		}
	}
	return FaultWritesRejected
}

// causeOfIsolation returns the most specific reason why peers cannot work with a node, or "" if
// they can.
func (a *assessor) causeOfIsolation(node *sim.Node) Kind {
	switch components := a.status.Components; {
	case node.CrashLooping:
		return FaultCrashLoop
	case a.evidence.IsVoter(node.ID) && a.snapshot.Observations.IsUnprovisioned(node.ID):
		return FaultUnprovisioned
	case node.GenerationReused:
		return FaultGenerationReused
	case node.ClockOffsetSeen:
		return FaultClockSkew
	case node.ClockSkewed:
		return FaultConsideredDead
	case len(components) > 1 && (a.isEvenSplit || !slices.Contains(components[0], node.ID)):
		// a single isolated node may have a wrong address
		if len(components) == 2 && len(components[1]) == 1 && !a.isEvenSplit {
			return FaultUnreachable
		}
		return FaultPartitioned
	case len(a.status.UnreachablePeers(node.ID)) > 0:
		return FaultUnreachable
	}
	return ""
}

// membersOfOpenNodesets returns the nodes that are in the nodeset of some open segment.
func (a *assessor) membersOfOpenNodesets() nodeSet {
	members := make(nodeSet)
	for log := range a.snapshot.EffectiveMetadata().Logs.All() {
		if placement := a.evidence.TailSegment(log.ID).Placement; placement != nil {
			for _, id := range placement.Nodeset {
				members[id] = true
			}
		}
	}
	return members
}

// backoffLogs returns the logs whose sequencers are waiting to retry a write. It returns nil if the
// basis is SingleObserver.
func (a *assessor) backoffLogs() []cluster.LogID {
	if a.status.Basis == SingleObserver {
		return nil
	}
	return a.backingOff
}

// isolatedSequencers returns the nodes whose sequencers are backing off although all their log
// servers have been up and healthy throughout, which indicates a network partition between them. It omits nodes that are
// log servers themselves, whose backoff may stem from a recent outage of their peers.
func (a *assessor) isolatedSequencers() (nodes []cluster.NodeID) {
	for _, log := range a.backoffLogs() {
		tail := a.evidence.TailSegment(log)
		sequencer := a.evidence.Node(tail.Sequencer.ID)
		if sequencer != nil && !sequencer.HasRole(cluster.RoleLogServer) &&
			!slices.ContainsFunc(tail.Placement.Nodeset, func(id cluster.NodeID) bool {
				return a.isDownOrImpaired(id) || a.mayHaveRestartedDuringBackoff(id, sequencer.ID)
			}) {
			nodes = append(nodes, sequencer.ID)
		}
	}
	return sortedUnique(nodes)
}

// maxBackoff bounds how long after the return of a log server a sequencer may still be waiting to
// retry: up to 75 s, measured with Restate 1.8.1, and the duration of a capture.
const maxBackoff = 90 * time.Second

// mayHaveRestartedDuringBackoff reports whether a log server may have been down when a sequencer
// began to back off. That is ruled out if the log server never restarted, or has been up for longer
// than a backoff lasts or than the sequencer's node.
func (a *assessor) mayHaveRestartedDuringBackoff(logServer, sequencer cluster.NodeID) bool {
	uptime := a.snapshot.Observations.Uptime
	return a.evidence.Node(logServer).Generation.Generation > 1 && uptime(logServer) < min(maxBackoff, cmp.Or(uptime(sequencer), maxBackoff))
}

// unjoinedPeerAddresses returns the addresses of the other metadata servers that the only node of a
// cluster is configured with, if auto-provision is on. That node provisioned its own cluster, and
// each of the other servers may have done the same.
func (a *assessor) unjoinedPeerAddresses() (others []string) {
	autoProvisions := slices.ContainsFunc(a.snapshot.Live.SettingsOf("auto-provision"), func(s *evidence.Setting) bool {
		return s.Value == "true"
	})
	if len(a.evidence.NodeStates) != 1 || !autoProvisions {
		return nil
	}
	for _, setting := range a.snapshot.Live.SettingsOf(evidence.SettingMetadataAddresses) {
		for _, address := range setting.StringList() {
			if strings.TrimSuffix(address, "/") != strings.TrimSuffix(string(a.evidence.NodeStates[0].Address), "/") &&
				message.IsShellSafeAddress(address) {
				others = append(others, address)
			}
		}
	}
	return others
}
