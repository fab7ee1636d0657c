package health

import (
	"slices"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
)

func anyNode(*snapshots.Node) bool { return true }

// A assessor finds out how a cluster is: it asks the worlds, which know each node and each way between two.
type assessor struct {
	snapshot *snapshots.Snapshot
	evidence *sim.Evidence
	status   *Status
	// unresponsive are the nodes that do not answer. Besides those that the capture shows as down, the caller may have named some.
	unresponsive       nodeSet
	hasAssumedFailures bool // the caller did
	// scenariosByLostNode remembers the worlds without one more node.
	scenariosByLostNode map[cluster.NodeID]sim.Scenarios
	simulations         int
	hasUnknownPlacement bool // it is not known where some partition runs
}

// A scenarioQuery is about one world.
type scenarioQuery = func(*sim.Scenario) sim.Tristate

// isRuledOut reports whether all worlds deny something.
func (j *assessor) isRuledOut(asks scenarioQuery) bool {
	return j.status.details.Scenarios.Unanimous(asks) == sim.No
}

// scenariosWithout are the worlds without one more node.
func (j *assessor) scenariosWithout(id cluster.NodeID) sim.Scenarios {
	if j.scenariosByLostNode[id] == nil {
		j.scenariosByLostNode[id] = j.status.details.Scenarios.Without(id)
	}
	return j.scenariosByLostNode[id]
}

// nodesWhere are those that belong to the cluster, and of which something holds.
func (j *assessor) nodesWhere(holds func(*sim.Node) bool) (ids []cluster.NodeID) {
	for i := range j.evidence.NodeStates {
		if holds(&j.evidence.NodeStates[i]) {
			ids = append(ids, j.evidence.NodeStates[i].ID)
		}
	}
	return ids
}

// logsWhere are those in use of which something holds, in ascending order.
func (j *assessor) logsWhere(holds func(cluster.LogID) bool) (ids []cluster.LogID) {
	for log := range j.snapshot.EffectiveMetadata().Logs.All() {
		if holds(log.ID) {
			ids = append(ids, log.ID)
		}
	}
	return ids
}

// upNodes are the wanted nodes that run.
func (j *assessor) upNodes(want func(*snapshots.Node) bool) []cluster.NodeID {
	return j.nodesWhere(func(n *sim.Node) bool { return j.status.IsUp(n.ID) && want(n.Node) })
}

func (j *assessor) upNodesWithRole(role cluster.Role) []cluster.NodeID {
	return j.upNodes(func(n *snapshots.Node) bool { return n.Has(role) })
}

// isDownOrImpaired reports whether a node is down, or does not do its part.
func (j *assessor) isDownOrImpaired(id cluster.NodeID) bool {
	return !j.status.IsUp(id) || j.status.IsImpaired(id)
}

// brokenLinkPeers are the nodes that one misses. If only restatectl missed it, that is the node beside which it ran.
func (j *assessor) brokenLinkPeers(id cluster.NodeID) []cluster.NodeID {
	ends := j.status.UnreachablePeers(id)
	if len(ends) == 0 && j.evidence.Node(id).Flaky && j.snapshot.Manifest != nil && j.snapshot.Manifest.Node != 0 {
		return []cluster.NodeID{j.snapshot.Manifest.Node}
	}
	return ends
}

// singleBrokenLink are the two nodes that cannot connect, if that is the only reason why nodes are unreached.
func (j *assessor) singleBrokenLink() (ends []cluster.NodeID) {
	for _, id := range j.status.NodesWithFault(FaultUnreachable) {
		missed := j.brokenLinkPeers(id)
		if len(missed) != 1 {
			return nil
		}
		ends = append(ends, id, missed[0])
	}
	ends = sortedUnique(ends)
	if len(ends) != 2 {
		return nil
	}
	return ends
}

// maxSimulations bounds the questions what would happen without one more node. Real clusters need some ten for each partition. The first question
// about a node looks at all others.
const maxSimulations = 1 << 20

// assessAvailability fills in what each part of the cluster can do, and which living nodes it needs.
func (j *assessor) assessAvailability() {
	j.status.impacts = make(map[cluster.NodeID]*Impact)
	central := j.assessMetadataStore()
	for _, role := range []cluster.Role{cluster.RoleAdmin, cluster.RoleHTTPIngress} {
		if only := j.upNodesWithRole(role); len(only) == 1 {
			central = append(central, only[0])
		}
	}
	if j.status.details.Scenarios.HasNetworkPartition() { // a node may be the only way between two others
		central = append(central, j.upNodes(anyNode)...)
	}
	writers := j.upNodes((*snapshots.Node).IsNodesetCandidate)
	nodeset := func(id cluster.LogID) []cluster.NodeID {
		if placement := j.evidence.Tail(id).Placement; placement != nil {
			return placement.Nodeset[:min(len(placement.Nodeset), cluster.MaxNodesetSize)]
		}
		return writers // one of them may be needed for a new segment
	}
	// If all is known but whether a partition could start anew, nobody should count on that.
	sure := j.status.details.Scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.Unknown && j.status.details.Scenarios.Unanimous((*sim.Scenario).CanPlaceSegment) != sim.Unknown
	for log := range j.snapshot.EffectiveMetadata().Logs.All() {
		asks := func(w *sim.Scenario) sim.Tristate { return w.LogWritable(log.ID) }
		j.status.Logs.add(log.ID, j.assessRedundancy(j.evidence.PartitionOfLog(log.ID), sure, asks, central, nodeset(log.ID)))
	}
	cut := j.isolatedSequencers()
	for i := range j.evidence.EffectivePartitions {
		partition := &j.evidence.EffectivePartitions[i]
		at := j.evidence.Place(partition.ID)
		j.hasUnknownPlacement = j.hasUnknownPlacement || !at.Known
		asks := func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(partition.ID) }
		needed := [][]cluster.NodeID{central, nodeset(partition.Log), at.Replicas, {at.Leader}}
		if !slices.ContainsFunc(at.Replicas, j.status.IsUp) { // it reads its old records again
			needed = append(needed, j.evidence.Sources(partition))
		}
		state := j.assessRedundancy(partition.ID, sure && at.Known, asks, needed...)
		if state != Stopped && slices.ContainsFunc(at.Replicas, func(id cluster.NodeID) bool { return slices.Contains(cut, id) }) {
			state = Undecided // it may lead at any moment, and cannot write
		}
		j.status.Partitions.add(partition.ID, state)
	}
}

// stateByAvailability are what answers mean for a part of the cluster.
var stateByAvailability = [...]State{sim.No: Stopped, sim.Unknown: Undecided, sim.Yes: Works}

// assessRedundancy is that of one part of the cluster. The nodes are those that may matter to it.
func (j *assessor) assessRedundancy(of cluster.PartitionID, sure bool, asks scenarioQuery, nodes ...[]cluster.NodeID) State {
	state := stateByAvailability[j.status.details.Scenarios.Unanimous(asks)]
	for _, id := range slices.Concat(nodes...) {
		j.simulations++
		if j.simulations > maxSimulations || len(j.scenariosByLostNode)*len(j.evidence.NodeStates) > maxSimulations || state == Stopped || state == Undecided {
			break
		}
		if !j.status.IsUp(id) {
			continue
		}
		if worst := j.scenariosWithout(id).Worst(asks); worst == sim.No || worst == sim.Unknown && sure {
			state = NoRedundancy
			needs := j.recordCritical(id, j.scenariosWithout(id).Unanimous(asks))
			needs.Partitions = append(needs.Partitions, of)
		}
	}
	return state
}

// recordCritical notes that something stops without a node, or may. goesOn is what the worlds say of it.
func (j *assessor) recordCritical(id cluster.NodeID, goesOn sim.Tristate) *Impact {
	if j.status.impacts[id] == nil {
		j.status.impacts[id] = new(Impact)
	}
	j.status.impacts[id].certain = j.status.impacts[id].certain || goesOn == sim.No
	return j.status.impacts[id]
}

// assessMetadataStore fills in how the metadata store is. It returns the members that it cannot do without: they matter to everything.
func (j *assessor) assessMetadataStore() (central []cluster.NodeID) {
	alive, members := j.status.details.Scenarios[0].Votes()
	now := Metadata{State: Works, Alive: alive, Members: members}
	if members > 0 {
		now.Quorum = cluster.Majority(members)
	}
	switch works := j.status.details.Scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum); {
	case works == sim.Unknown:
		now.State = Undecided
	case works == sim.No && alive >= now.Quorum: // the nodes have not noticed yet who is down
		now = Metadata{State: Stopped}
	case works == sim.No:
		now.State = Stopped
	case members > 0 && (alive <= now.Quorum || j.status.details.Scenarios.HasNetworkPartition()):
		for _, member := range j.upNodes((*snapshots.Node).IsMetadataMember) {
			if j.scenariosWithout(member).Worst((*sim.Scenario).HasMetadataQuorum) != sim.Yes {
				now.State, central = NoRedundancy, append(central, member)
				j.recordCritical(member, j.scenariosWithout(member).Unanimous((*sim.Scenario).HasMetadataQuorum)).Metadata = true
			}
		}
	}
	j.status.Metadata = now
	return central
}

// isOutageOneSided reports whether the nodes that answer see an outage, and silent ones may run behind a cut. Nobody can tell then how the cluster is.
func (j *assessor) isOutageOneSided() bool {
	away := slices.ContainsFunc(j.evidence.NodeStates, func(n sim.Node) bool { return n.Runs == sim.Unknown })
	return away && !j.status.HasOutageIn(j.status.details.Scenarios) && j.status.HasOutageIn(j.status.details.Scenarios[:1])
}

// sealedLogs are the logs whose next write has to open a new segment, in ascending order.
func (j *assessor) sealedLogs() []cluster.LogID {
	return j.logsWhere(func(id cluster.LogID) bool { return j.evidence.Tail(id).Kind == snapshots.SealMarker })
}

// missingNodes are the silent nodes that the cluster still counts on: not those that were drained and are about to be removed.
func (j *assessor) missingNodes() []cluster.NodeID {
	return j.nodesWhere(func(n *sim.Node) bool {
		drains := n.Has(cluster.RoleLogServer) || n.Has(cluster.RoleWorker)
		works := n.Has(cluster.RoleWorker) && (n.Worker == cluster.WorkerActive || !n.Worker.Known())
		stores := n.IsNodesetCandidate() || n.Storage == cluster.StorageReadOnly || n.Storage == cluster.StorageDataLoss
		return j.unresponsive[n.ID] && (n.Has(cluster.RoleLogServer) && stores || works || n.IsMetadataMember() || !drains)
	})
}

// overallService says whether the cluster serves requests. What one side of a cut sees of an outage counts until somebody asks the other side.
func (j *assessor) overallService() Service {
	unready, _ := j.unreadyReplicas()
	c := j.status
	switch {
	case c.Metadata.State == Stopped || len(c.Logs.Stopped)+len(c.Partitions.Stopped) > 0 || j.status.Basis == SingleObserver:
		return Outage
	case c.Metadata.State == Undecided || c.Logs.Total == 0 || len(c.Logs.Undecided)+len(c.Partitions.Undecided)+len(j.missingDataDirs()) > 0:
		return UndecidedService
	case len(j.sealedLogs()) > 0 || len(j.missingNodes()) > 0 || len(j.status.Impaired)+len(unready) > 0 || j.isRuledOut((*sim.Scenario).CanPlaceSegment):
		return Degraded
	case c.PartitionsUnobserved:
		return UndecidedService
	}
	return Working
}

// isPossiblyRunning reports whether a silent node may run: behind a cut, or nobody called it dead, or nobody tried to connect.
func (j *assessor) isPossiblyRunning(node *sim.Node) bool {
	quiet := j.snapshot.Live.Node(node.ID) == nil || node.FailureReason == snapshots.Throttled && j.status.RenamedNode(node.Node) == nil
	return node.Runs == sim.Unknown || node.Runs == sim.No && quiet
}

// unreadyReplicas are the living nodes whose copies of partitions do not get ready, and the partitions that miss them.
func (j *assessor) unreadyReplicas() (nodes []cluster.NodeID, partitions []cluster.PartitionID) {
	if !j.snapshot.ReadsSchema(j.evidence.Release()) {
		return nil, nil // no copy starts, with a snapshot or without
	}
	for i := range j.evidence.EffectivePartitions {
		partition := &j.evidence.EffectivePartitions[i]
		if state := j.status.Partitions.State(partition.ID); state != NoRedundancy && state != Stopped || j.evidence.TrimPoint(partition.Log) == 0 {
			continue
		}
		late := slices.DeleteFunc(slices.Clone(j.evidence.Place(partition.ID).Late), j.isDownOrImpaired)
		if len(late) > 0 {
			nodes, partitions = append(nodes, late...), append(partitions, partition.ID)
		}
	}
	return sortedUnique(nodes), partitions
}

// missingDataDirs are the log servers whose disks are missing among captured data directories. Nobody can tell what they hold.
func (j *assessor) missingDataDirs() []cluster.NodeID {
	if len(j.snapshot.Markers) == 0 || j.evidence.Observed || j.snapshot.Live != nil && len(j.snapshot.Live.Nodes) > 0 {
		return nil
	}
	disks := filter(j.snapshot.Stores, func(s *stores.Store) bool { return s.Kind == stores.LogServer })
	servers := j.nodesWhere(func(n *sim.Node) bool {
		return n.Storage == cluster.StorageReadWrite || n.Storage == cluster.StorageReadOnly
	})
	if len(disks) >= len(servers) {
		return nil
	}
	there := make(nodeSet)
	if j.snapshot.Live != nil {
		for _, loglet := range j.snapshot.Live.Loglets {
			there[loglet.Node.ID] = true
		}
	}
	return slices.DeleteFunc(servers, func(id cluster.NodeID) bool { return there[id] })
}

// startingNodes are the nodes of a cluster in trouble that do not serve yet, and of which nothing else is known.
func (j *assessor) startingNodes() []cluster.NodeID {
	return j.nodesWhere(func(n *sim.Node) bool { return n.Starting && !j.isDownOrImpaired(n.ID) && j.status.Service == Outage })
}

// unreadableDocuments are the documents in the metadata store that no server can read.
func (j *assessor) unreadableDocuments() []documents.Kind {
	return filter([]documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}, j.snapshot.Unreadable)
}

// hasOnlyDataDirs reports whether the capture has databases of servers, and nothing that they said. People copy those when no node answers.
func (j *assessor) hasOnlyDataDirs() bool {
	return (j.snapshot.Live == nil || len(j.snapshot.Live.Nodes) == 0) && slices.ContainsFunc(j.snapshot.Stores, func(s *stores.Store) bool { return s.Kind == stores.MetadataServer || s.Kind == stores.LogServer })
}

// externalStoreNames are the names of the places for metadata outside the cluster.
var externalStoreNames = map[string]string{"etcd": "etcd", "object-store": "an object store", "dynamo-db": "DynamoDB"}

// externalStoreName names where the metadata is kept outside the cluster; empty where it is not, or that is not known.
func (j *assessor) externalStoreName() string {
	for _, setting := range j.snapshot.Live.SettingsOf(snapshots.MetadataStore) {
		if name, known := externalStoreNames[setting.Value]; known {
			return name
		}
	}
	return ""
}

// wholeZoneName names the zone whose nodes these are, all of them and several; empty otherwise.
func (j *assessor) wholeZoneName(nodes []cluster.NodeID) string {
	if len(nodes) < 2 {
		return ""
	}
	zone, located := j.evidence.Node(nodes[0]).Location.Domain(cluster.ZoneScope)
	all := j.nodesWhere(func(n *sim.Node) bool {
		other, _ := n.Location.Domain(cluster.ZoneScope)
		return other == zone
	})
	if !located || !slices.Equal(all, nodes) {
		return ""
	}
	return zone.String()
}

// findImpairedNodes finds the nodes that run, or that are down because they restart all the time, and do not do their part. Nothing is wrong with those that the caller
// named: somebody asks what happens without them.
func (j *assessor) findImpairedNodes(named []cluster.NodeID) {
	listed := make(nodeSet)
	for log := range j.snapshot.EffectiveMetadata().Logs.All() {
		if placement := j.evidence.Tail(log.ID).Placement; placement != nil {
			for _, id := range placement.Nodeset {
				listed[id] = true
			}
		}
	}
	// While the metadata is migrated, all nodes are without their other roles.
	servers := slices.ContainsFunc(j.evidence.NodeStates, func(n sim.Node) bool { return n.Has(cluster.RoleLogServer) })
	shaky := len(j.nodesWhere(func(n *sim.Node) bool { return n.Flaky }))
	for i := range j.evidence.NodeStates {
		node := &j.evidence.NodeStates[i]
		fault := Fault("")
		switch {
		case slices.Contains(named, node.ID):
		case node.CrashLooping:
			fault = FaultCrashLoop
		case node.Runs != sim.Yes:
		case node.ClockSkewed:
			fault = FaultClockSkew
		case len(j.status.details.Components) > 1 && !slices.Contains(j.status.details.Components[0], node.ID):
			fault = FaultPartitioned
			if len(j.status.details.Components) == 2 && len(j.status.details.Components[1]) == 1 { // its address may be wrong
				fault = FaultUnreachable
			}
		case len(j.status.UnreachablePeers(node.ID)) > 0:
			fault = FaultUnreachable
		case j.snapshot.Live.IsClosed(node.ID):
			fault = FaultWritesRejected
		case listed[node.ID] && servers && len(node.Roles) > 0 && !node.Has(cluster.RoleLogServer) && node.Storage != cluster.StorageDisabled:
			fault = FaultNoLogServerRole
		case node.IsMetadataMember() && j.snapshot.Observations.Standby(node.ID):
			fault = FaultMetadataStandby
		case node.NoStore:
			fault = FaultStoreUnreachable
		case node.Flaky && node.FailureReason == snapshots.TimedOut:
			fault = FaultHanging
		case node.Flaky && node.FailureReason == snapshots.Unreachable && shaky == 1: // each attempt failed; where several nodes are lost, packets are
			fault = FaultUnreachable
		case node.Flaky:
			fault = FaultFlaky
		case node.UnreachableFromClient:
			fault = FaultUnreachableFromClient
		case node.UnexplainedFailure && len(j.status.details.Components) < 2: // a cut is reason enough
			fault = FaultUnexplained
		}
		if fault != "" {
			j.status.Impaired = append(j.status.Impaired, Impairment{node.ID, fault})
		}
	}
}

// needsRestart reports whether it takes a restart to mend a node, or may: the address of one that nobody reaches may be wrong.
func (j *assessor) needsRestart(id cluster.NodeID) bool {
	return slices.ContainsFunc(j.status.Impaired, func(w Impairment) bool {
		return w.Node == id && (w.Fault == FaultCrashLoop || w.Fault == FaultWritesRejected || w.Fault == FaultNoLogServerRole || w.Fault == FaultUnreachable && len(j.status.UnreachablePeers(id)) != 1)
	})
}

// backoffLogs are the logs whose sequencers wait before they try again.
func (j *assessor) backoffLogs() []cluster.LogID {
	return j.logsWhere(func(id cluster.LogID) bool { return j.evidence.Waits(id) && j.status.Basis != SingleObserver })
}

// isolatedSequencers are the nodes whose logs wait though all their log servers are well: the network between them must be cut. A sequencer beside a log server
// may wait because others were away just now.
func (j *assessor) isolatedSequencers() (nodes []cluster.NodeID) {
	for _, log := range j.backoffLogs() {
		tail := j.evidence.Tail(log)
		by := j.evidence.Node(tail.Sequencer.ID)
		if by != nil && !by.Has(cluster.RoleLogServer) && !slices.ContainsFunc(tail.Placement.Nodeset, j.isDownOrImpaired) {
			nodes = append(nodes, by.ID)
		}
	}
	return sortedUnique(nodes)
}

// hasForeignSnapshots reports whether a server logged that it found the snapshots of another cluster.
func (j *assessor) hasForeignSnapshots() bool {
	return slices.ContainsFunc(j.snapshot.UnresolvedErrors, func(t serverlog.Message) bool { return t.Reason == serverlog.ForeignSnapshots })
}

// unjoinedPeerAddresses are the other metadata servers that the only node of a cluster was told of. With auto-provision it has made a cluster of its own, and each of the others
// may have done so, too.
func (j *assessor) unjoinedPeerAddresses() (others []string) {
	provisions := slices.ContainsFunc(j.snapshot.Live.SettingsOf("auto-provision"), func(s *snapshots.Setting) bool { return s.Value == "true" })
	if len(j.evidence.NodeStates) != 1 || !provisions {
		return nil
	}
	for _, setting := range j.snapshot.Live.SettingsOf(snapshots.MetadataAddresses) {
		for _, address := range setting.Texts() {
			if strings.TrimSuffix(address, "/") != strings.TrimSuffix(string(j.evidence.NodeStates[0].Address), "/") && message.IsShellSafeAddress(address) {
				others = append(others, address)
			}
		}
	}
	return others
}
