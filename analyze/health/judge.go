package health

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
)

func every(*snapshots.Node) bool { return true }

// A assessor finds out how a cluster is: it asks the worlds, which know each node and each way between two.
type assessor struct {
	snapshot *snapshots.Snapshot
	evidence *sim.Evidence
	now      *Status
	worlds   sim.Scenarios
	losses   losses
	// silent are the nodes that do not answer. Besides those that the capture shows as down, the caller may have named some.
	silent nodeSet
	named  bool // the caller did
	// lost remembers the worlds without one more node.
	lost  map[cluster.NodeID]sim.Scenarios
	asked int
	// groups are the living nodes, parted by cuts of the network. The largest group comes first.
	groups   [][]cluster.NodeID
	unplaced bool // it is not known where some partition runs
}

// losses are what is wrong with the records of a cluster. Its lists are in ascending order.
type losses struct {
	// nodes lost copies of records that are still needed, or left with them. Open are the logs that still write to one of them.
	nodes nodeSet
	open  []cluster.LogID
	// strange means that segments list nodes that never existed. They lost nothing, and still have to go.
	strange bool
	// emptied are the nodes that lost older copies and do not say so.
	emptied map[cluster.NodeID][]cluster.LogletID
	// away are nodes that lost the records of some segments, or were down while others wrote them.
	away map[cluster.NodeID][]cluster.LogletID
}

// A question is about one world.
type question = func(*sim.Scenario) sim.Tristate

// no reports whether all worlds deny something.
func (j *assessor) no(asks question) bool { return j.worlds.Unanimous(asks) == sim.No }

// without are the worlds without one more node.
func (j *assessor) without(id cluster.NodeID) sim.Scenarios {
	if j.lost[id] == nil {
		j.lost[id] = j.worlds.Without(id)
	}
	return j.lost[id]
}

// up reports whether a node runs for sure, and stays up.
func (j *assessor) up(id cluster.NodeID) bool {
	node := j.evidence.Node(id)
	return node != nil && !j.silent[id] && !node.CrashLooping
}

// nodes are those that belong to the cluster, and of which something holds.
func (j *assessor) nodes(holds func(*sim.Node) bool) (ids []cluster.NodeID) {
	for i := range j.evidence.NodeStates {
		if holds(&j.evidence.NodeStates[i]) {
			ids = append(ids, j.evidence.NodeStates[i].ID)
		}
	}
	return ids
}

// logs are those in use of which something holds, in ascending order.
func (j *assessor) logs(holds func(cluster.LogID) bool) (ids []cluster.LogID) {
	for log := range j.snapshot.EffectiveMetadata().Logs.All() {
		if holds(log.ID) {
			ids = append(ids, log.ID)
		}
	}
	return ids
}

// living are the wanted nodes that run.
func (j *assessor) living(want func(*snapshots.Node) bool) []cluster.NodeID {
	return j.nodes(func(n *sim.Node) bool { return j.up(n.ID) && want(n.Node) })
}

func (j *assessor) livingWith(role cluster.Role) []cluster.NodeID {
	return j.living(func(n *snapshots.Node) bool { return n.Has(role) })
}

// downOrImpaired reports whether a node is down, or does not do its part.
func (j *assessor) downOrImpaired(id cluster.NodeID) bool { return !j.up(id) || j.now.IsWeak(id) }

// misses are the living nodes that a living one cannot connect to, or that cannot connect to it, though others connect both.
func (j *assessor) misses(id cluster.NodeID) []cluster.NodeID {
	for _, group := range j.groups {
		if slices.Contains(group, id) {
			return those(j.evidence.Misses(id), func(other cluster.NodeID) bool { return slices.Contains(group, other) })
		}
	}
	return nil
}

// otherEnds are the nodes that one misses. If only restatectl missed it, that is the node beside which it ran.
func (j *assessor) otherEnds(id cluster.NodeID) []cluster.NodeID {
	ends := j.misses(id)
	if len(ends) == 0 && j.evidence.Node(id).Flaky && j.snapshot.Manifest != nil && j.snapshot.Manifest.Node != 0 {
		return []cluster.NodeID{j.snapshot.Manifest.Node}
	}
	return ends
}

// cutLink are the two nodes that cannot connect, if that is the only reason why nodes are unreached.
func (j *assessor) cutLink() (ends []cluster.NodeID) {
	for _, id := range j.weakWith(Unreached) {
		missed := j.otherEnds(id)
		if len(missed) != 1 {
			return nil
		}
		ends = append(ends, id, missed[0])
	}
	ends = distinct(ends)
	if len(ends) != 2 {
		return nil
	}
	return ends
}

// mostAsked bounds the questions what would happen without one more node. Real clusters need some ten for each partition. The first question
// about a node looks at all others.
const mostAsked = 1 << 20

// parts fills in what each part of the cluster can do, and which living nodes it needs.
func (j *assessor) parts() {
	j.now.next = make(map[cluster.NodeID]*Impact)
	central := j.metadata()
	for _, role := range []cluster.Role{cluster.RoleAdmin, cluster.RoleHTTPIngress} {
		if only := j.livingWith(role); len(only) == 1 {
			central = append(central, only[0])
		}
	}
	if j.worlds.HasNetworkPartition() { // a node may be the only way between two others
		central = append(central, j.living(every)...)
	}
	writers := j.living((*snapshots.Node).IsNodesetCandidate)
	nodeset := func(id cluster.LogID) []cluster.NodeID {
		if placement := j.evidence.Tail(id).Placement; placement != nil {
			return placement.Nodeset[:min(len(placement.Nodeset), cluster.MaxNodesetSize)]
		}
		return writers // one of them may be needed for a new segment
	}
	// If all is known but whether a partition could start anew, nobody should count on that.
	sure := j.worlds.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.Unknown && j.worlds.Unanimous((*sim.Scenario).CanPlaceSegment) != sim.Unknown
	for log := range j.snapshot.EffectiveMetadata().Logs.All() {
		asks := func(w *sim.Scenario) sim.Tristate { return w.LogWritable(log.ID) }
		j.now.Logs.add(log.ID, j.state(j.evidence.PartitionOfLog(log.ID), sure, asks, central, nodeset(log.ID)))
	}
	cut := j.cutSequencers()
	for i := range j.evidence.EffectivePartitions {
		partition := &j.evidence.EffectivePartitions[i]
		at := j.evidence.Place(partition.ID)
		j.unplaced = j.unplaced || !at.Known
		asks := func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(partition.ID) }
		needed := [][]cluster.NodeID{central, nodeset(partition.Log), at.Replicas, {at.Leader}}
		if !slices.ContainsFunc(at.Replicas, j.up) { // it reads its old records again
			needed = append(needed, j.evidence.Sources(partition))
		}
		state := j.state(partition.ID, sure && at.Known, asks, needed...)
		if state != Stopped && slices.ContainsFunc(at.Replicas, func(id cluster.NodeID) bool { return slices.Contains(cut, id) }) {
			state = Undecided // it may lead at any moment, and cannot write
		}
		j.now.Partitions.add(partition.ID, state)
	}
}

// states are what answers mean for a part of the cluster.
var states = [...]State{sim.No: Stopped, sim.Unknown: Undecided, sim.Yes: Works}

// state is that of one part of the cluster. The nodes are those that may matter to it.
func (j *assessor) state(of cluster.PartitionID, sure bool, asks question, nodes ...[]cluster.NodeID) State {
	state := states[j.worlds.Unanimous(asks)]
	for _, id := range slices.Concat(nodes...) {
		j.asked++
		if j.asked > mostAsked || len(j.lost)*len(j.evidence.NodeStates) > mostAsked || state == Stopped || state == Undecided {
			break
		}
		if !j.up(id) {
			continue
		}
		if worst := j.without(id).Worst(asks); worst == sim.No || worst == sim.Unknown && sure {
			state = NoRedundancy
			needs := j.needs(id, j.without(id).Unanimous(asks))
			needs.Partitions = append(needs.Partitions, of)
		}
	}
	return state
}

// needs notes that something stops without a node, or may. goesOn is what the worlds say of it.
func (j *assessor) needs(id cluster.NodeID, goesOn sim.Tristate) *Impact {
	if j.now.next[id] == nil {
		j.now.next[id] = new(Impact)
	}
	j.now.next[id].sure = j.now.next[id].sure || goesOn == sim.No
	return j.now.next[id]
}

// metadata fills in how the metadata store is. It returns the members that it cannot do without: they matter to everything.
func (j *assessor) metadata() (central []cluster.NodeID) {
	alive, members := j.worlds[0].Votes()
	now := Metadata{State: Works, Alive: alive, Members: members}
	if members > 0 {
		now.Needed = cluster.Majority(members)
	}
	switch works := j.worlds.Unanimous((*sim.Scenario).HasMetadataQuorum); {
	case works == sim.Unknown:
		now.State = Undecided
	case works == sim.No && alive >= now.Needed: // the nodes have not noticed yet who is down
		now = Metadata{State: Stopped}
	case works == sim.No:
		now.State = Stopped
	case members > 0 && (alive <= now.Needed || j.worlds.HasNetworkPartition()):
		for _, member := range j.living((*snapshots.Node).IsMetadataMember) {
			if j.without(member).Worst((*sim.Scenario).HasMetadataQuorum) != sim.Yes {
				now.State, central = NoRedundancy, append(central, member)
				j.needs(member, j.without(member).Unanimous((*sim.Scenario).HasMetadataQuorum)).Metadata = true
			}
		}
	}
	j.now.Metadata = now
	return central
}

// stops are the logs and partitions that some worlds leave without service, in all of them.
func (j *assessor) stops(ws sim.Scenarios) (logs []cluster.LogID, partitions []cluster.PartitionID) {
	logs = j.logs(func(id cluster.LogID) bool {
		return ws.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.LogWritable(id) }) == sim.No
	})
	for i := range j.evidence.EffectivePartitions {
		id := j.evidence.EffectivePartitions[i].ID
		if ws.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(id) }) == sim.No {
			partitions = append(partitions, id)
		}
	}
	return logs, partitions
}

// fails reports whether some part of a cluster stops.
func (j *assessor) fails(ws sim.Scenarios) bool {
	if ws.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No {
		return true
	}
	logs, partitions := j.stops(ws)
	return len(logs)+len(partitions) > 0
}

// oneSided reports whether the nodes that answer see an outage, and silent ones may run behind a cut. Nobody can tell then how the cluster is.
func (j *assessor) oneSided() bool {
	away := slices.ContainsFunc(j.evidence.NodeStates, func(n sim.Node) bool { return n.Runs == sim.Unknown })
	return away && !j.fails(j.worlds) && j.fails(j.worlds[:1])
}

// sealed are the logs whose next write has to open a new segment, in ascending order.
func (j *assessor) sealed() []cluster.LogID {
	return j.logs(func(id cluster.LogID) bool { return j.evidence.Tail(id).Kind == snapshots.SealMarker })
}

// missed are the silent nodes that the cluster still counts on: not those that were drained and are about to be removed.
func (j *assessor) missed() []cluster.NodeID {
	return j.nodes(func(n *sim.Node) bool {
		drains := n.Has(cluster.RoleLogServer) || n.Has(cluster.RoleWorker)
		works := n.Has(cluster.RoleWorker) && (n.Worker == cluster.WorkerActive || !n.Worker.Known())
		stores := n.IsNodesetCandidate() || n.Storage == cluster.StorageReadOnly || n.Storage == cluster.StorageDataLoss
		return j.silent[n.ID] && (n.Has(cluster.RoleLogServer) && stores || works || n.IsMetadataMember() || !drains)
	})
}

// serve says whether the cluster serves requests. What one side of a cut sees of an outage counts until somebody asks the other side.
func (j *assessor) serve() Service {
	unready, _ := j.unready()
	c := j.now
	switch {
	case c.Metadata.State == Stopped || len(c.Logs.Stopped)+len(c.Partitions.Stopped) > 0 || j.now.Basis == SingleObserver:
		return Outage
	case c.Metadata.State == Undecided || c.Logs.Total == 0 || len(c.Logs.Undecided)+len(c.Partitions.Undecided)+len(j.absent()) > 0:
		return UndecidedService
	case len(j.sealed()) > 0 || len(j.missed()) > 0 || len(j.now.Impaired)+len(unready) > 0 || j.no((*sim.Scenario).CanPlaceSegment):
		return Degraded
	case c.Unseen:
		return UndecidedService
	}
	return Working
}

// unanswered reports whether a silent node may run: behind a cut, or nobody called it dead, or nobody tried to connect.
func (j *assessor) unanswered(node *sim.Node) bool {
	quiet := j.snapshot.Live.Node(node.ID) == nil || node.FailureReason == snapshots.Throttled && j.renamed(node.Node) == nil
	return node.Runs == sim.Unknown || node.Runs == sim.No && quiet
}

// unready are the living nodes whose copies of partitions do not get ready, and the partitions that miss them.
func (j *assessor) unready() (nodes []cluster.NodeID, partitions []cluster.PartitionID) {
	if !j.snapshot.ReadsSchema(j.evidence.Release()) {
		return nil, nil // no copy starts, with a snapshot or without
	}
	for i := range j.evidence.EffectivePartitions {
		partition := &j.evidence.EffectivePartitions[i]
		if state := j.now.Partitions.State(partition.ID); state != NoRedundancy && state != Stopped || j.evidence.TrimPoint(partition.Log) == 0 {
			continue
		}
		late := slices.DeleteFunc(slices.Clone(j.evidence.Place(partition.ID).Late), j.downOrImpaired)
		if len(late) > 0 {
			nodes, partitions = append(nodes, late...), append(partitions, partition.ID)
		}
	}
	return distinct(nodes), partitions
}

// absent are the log servers whose disks are missing among captured data directories. Nobody can tell what they hold.
func (j *assessor) absent() []cluster.NodeID {
	if len(j.snapshot.Markers) == 0 || j.evidence.Observed || j.snapshot.Live != nil && len(j.snapshot.Live.Nodes) > 0 {
		return nil
	}
	disks := those(j.snapshot.Stores, func(s *stores.Store) bool { return s.Kind == stores.LogServer })
	servers := j.nodes(func(n *sim.Node) bool {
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

// starting are the nodes of a cluster in trouble that do not serve yet, and of which nothing else is known.
func (j *assessor) starting() []cluster.NodeID {
	return j.nodes(func(n *sim.Node) bool { return n.Starting && !j.downOrImpaired(n.ID) && j.now.Service == Outage })
}

// unreadable are the documents in the metadata store that no server can read.
func (j *assessor) unreadable() []documents.Kind {
	return those([]documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}, j.snapshot.Unreadable)
}

// onDisk reports whether the capture has databases of servers, and nothing that they said. People copy those when no node answers.
func (j *assessor) onDisk() bool {
	return (j.snapshot.Live == nil || len(j.snapshot.Live.Nodes) == 0) && slices.ContainsFunc(j.snapshot.Stores, func(s *stores.Store) bool { return s.Kind == stores.MetadataServer || s.Kind == stores.LogServer })
}

// outside are the names of the places for metadata outside the cluster.
var outside = map[string]string{"etcd": "etcd", "object-store": "an object store", "dynamo-db": "DynamoDB"}

// store names where the metadata is kept outside the cluster; empty where it is not, or that is not known.
func (j *assessor) store() string {
	for _, setting := range j.snapshot.Live.SettingsOf(snapshots.MetadataStore) {
		if name, known := outside[setting.Value]; known {
			return name
		}
	}
	return ""
}

// renamed is the node that runs at the address of one that is down, under another name; nil if there is none. It is the same server.
func (j *assessor) renamed(node *snapshots.Node) *snapshots.Node {
	same := j.evidence.EffectiveNodes.Registered(func(n *snapshots.Node) bool {
		return n.Address != "" && n.Address == node.Address && n.Name != node.Name && j.up(n.ID)
	})
	return cmp.Or(same...)
}

// zoneOf names the zone whose nodes these are, all of them and several; empty otherwise.
func (j *assessor) zoneOf(nodes []cluster.NodeID) string {
	if len(nodes) < 2 {
		return ""
	}
	zone, located := j.evidence.Node(nodes[0]).Location.Domain(cluster.ZoneScope)
	all := j.nodes(func(n *sim.Node) bool {
		other, _ := n.Location.Domain(cluster.ZoneScope)
		return other == zone
	})
	if !located || !slices.Equal(all, nodes) {
		return ""
	}
	return zone.String()
}

// weak finds the nodes that run, or that are down because they restart all the time, and do not do their part. Nothing is wrong with those that the caller
// named: somebody asks what happens without them.
func (j *assessor) weak(named []cluster.NodeID) {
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
	shaky := len(j.nodes(func(n *sim.Node) bool { return n.Flaky }))
	for i := range j.evidence.NodeStates {
		node := &j.evidence.NodeStates[i]
		fault := Fault("")
		switch {
		case slices.Contains(named, node.ID):
		case node.CrashLooping:
			fault = Restarts
		case node.Runs != sim.Yes:
		case node.ClockSkewed:
			fault = Clock
		case len(j.groups) > 1 && !slices.Contains(j.groups[0], node.ID):
			fault = CutOff
			if len(j.groups) == 2 && len(j.groups[1]) == 1 { // its address may be wrong
				fault = Unreached
			}
		case len(j.misses(node.ID)) > 0:
			fault = Unreached
		case j.snapshot.Live.IsClosed(node.ID):
			fault = Closed
		case listed[node.ID] && servers && len(node.Roles) > 0 && !node.Has(cluster.RoleLogServer) && node.Storage != cluster.StorageDisabled:
			fault = NoLogServer
		case node.IsMetadataMember() && j.snapshot.Observations.Standby(node.ID):
			fault = NoVote
		case node.NoStore:
			fault = NoStore
		case node.Flaky && node.FailureReason == snapshots.TimedOut:
			fault = Hangs
		case node.Flaky && node.FailureReason == snapshots.Unreachable && shaky == 1: // each attempt failed; where several nodes are lost, packets are
			fault = Unreached
		case node.Flaky:
			fault = Flickers
		case node.UnreachableFromClient:
			fault = Hidden
		case node.UnexplainedFailure && len(j.groups) < 2: // a cut is reason enough
			fault = Doubted
		}
		if fault != "" {
			j.now.Impaired = append(j.now.Impaired, WeakNode{node.ID, fault})
		}
	}
}

// hasToRestart reports whether it takes a restart to mend a node, or may: the address of one that nobody reaches may be wrong.
func (j *assessor) hasToRestart(id cluster.NodeID) bool {
	return slices.ContainsFunc(j.now.Impaired, func(w WeakNode) bool {
		return w.Node == id && (w.Fault == Restarts || w.Fault == Closed || w.Fault == NoLogServer || w.Fault == Unreached && len(j.misses(id)) != 1)
	})
}

// weakWith are the nodes with one fault.
func (j *assessor) weakWith(fault Fault) (nodes []cluster.NodeID) {
	for _, weak := range j.now.Impaired {
		if weak.Fault == fault {
			nodes = append(nodes, weak.Node)
		}
	}
	return nodes
}

// waiting are the logs whose sequencers wait before they try again.
func (j *assessor) waiting() []cluster.LogID {
	return j.logs(func(id cluster.LogID) bool { return j.evidence.Waits(id) && j.now.Basis != SingleObserver })
}

// cutSequencers are the nodes whose logs wait though all their log servers are well: the network between them must be cut. A sequencer beside a log server
// may wait because others were away just now.
func (j *assessor) cutSequencers() (nodes []cluster.NodeID) {
	for _, log := range j.waiting() {
		tail := j.evidence.Tail(log)
		by := j.evidence.Node(tail.Sequencer.ID)
		if by != nil && !by.Has(cluster.RoleLogServer) && !slices.ContainsFunc(tail.Placement.Nodeset, j.downOrImpaired) {
			nodes = append(nodes, by.ID)
		}
	}
	return distinct(nodes)
}

// frozen reports whether a partition waits for nothing but a new leader, which nobody may choose.
func (j *assessor) frozen(id cluster.PartitionID) bool {
	at := j.evidence.Place(id)
	return at.Frozen && !j.up(at.Leader) && j.now.Metadata.State != Stopped && slices.ContainsFunc(at.Replicas, j.up)
}

// foreignSnapshots reports whether a server logged that it found the snapshots of another cluster.
func (j *assessor) foreignSnapshots() bool {
	return slices.ContainsFunc(j.snapshot.UnresolvedErrors, func(t serverlog.Message) bool { return t.Reason == serverlog.ForeignSnapshots })
}

// stray are the other metadata servers that the only node of a cluster was told of. With auto-provision it has made a cluster of its own, and each of the others
// may have done so, too.
func (j *assessor) stray() (others []string) {
	provisions := slices.ContainsFunc(j.snapshot.Live.SettingsOf("auto-provision"), func(s *snapshots.Setting) bool { return s.Value == "true" })
	if len(j.evidence.NodeStates) != 1 || !provisions {
		return nil
	}
	for _, setting := range j.snapshot.Live.SettingsOf(snapshots.MetadataAddresses) {
		for _, address := range setting.Texts() {
			if strings.TrimSuffix(address, "/") != strings.TrimSuffix(string(j.evidence.NodeStates[0].Address), "/") && askable().MatchString(address) {
				others = append(others, address)
			}
		}
	}
	return others
}
