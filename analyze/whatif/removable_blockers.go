package whatif

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// A BlockerKind says what is in the way of a removal.
type BlockerKind string

// The kinds of blockers.
const (
	BlockedByOutage            BlockerKind = "outage"
	BlockedByMissingSnapshot   BlockerKind = "snapshot-missing"
	BlockedByStorageState      BlockerKind = "storage-state"
	BlockedByOpenNodeset       BlockerKind = "nodeset-open"
	BlockedBySealedNodeset     BlockerKind = "nodeset-sealed"
	BlockedByTrimmedNodeset    BlockerKind = "nodeset-trimmed"
	BlockedBySequencer         BlockerKind = "sequencer"
	BlockedByProvider          BlockerKind = "default-provider"
	BlockedByLocalLoglet       BlockerKind = "local-loglet"
	BlockedByMetadata          BlockerKind = "metadata-member"
	BlockedByReplicaSet        BlockerKind = "replica-set"
	BlockedByNextReplicaSet    BlockerKind = "next-replica-set"
	BlockedByPin               BlockerKind = "leadership-pin"
	BlockedByFreeze            BlockerKind = "leadership-freeze"
	BlockedByWorkerState       BlockerKind = "worker-state"
	BlockedByRole              BlockerKind = "last-of-role"
	BlockedByLogCapacity       BlockerKind = "log-capacity"
	BlockedByPartitionCapacity BlockerKind = "partition-capacity"
)

// A Blocker is one thing that is in the way of a removal.
type Blocker struct {
	Kind    BlockerKind `json:"kind"`
	Message string      `json:"message"`
	// Count is how many segments or partitions there are. Where all nodes are listed, only the first few loglets are given.
	Count      int                   `json:"count,omitempty"`
	Loglets    []cluster.LogletID    `json:"loglets,omitempty"`
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
}

// A remover judges nodes by what names them, and by what would be left.
type remover struct {
	snapshot   *snapshots.Snapshot
	now        *remediation.Diagnosis
	worlds     sim.Scenarios
	undecided  analyze.UndecidedParts
	references *noderefs.Index
	gone       analyze.NodeList // the nodes that the steps so far take out of the metadata store
	restKnown  bool             // it can be told what would be left
}

type blockers []Blocker

func (b *blockers) when(is bool, kind BlockerKind, message string) {
	if is {
		*b = append(*b, Blocker{Kind: kind, Message: message})
	}
}

// loglets says what the node has to do with some segments: "it is the sequencer of 2 open segments".
func (b *blockers) loglets(kind BlockerKind, list noderefs.Segments, is, noun string) {
	if count := len(list); count > 0 {
		*b = append(*b, Blocker{Kind: kind, Count: count, Loglets: list.IDs(), Message: is + " " + wording.Count(count, noun)})
	}
}

func (b *blockers) partitions(kind BlockerKind, ids []cluster.PartitionID, is string) {
	if len(ids) > 0 {
		*b = append(*b, Blocker{Kind: kind, Count: len(ids), Partitions: ids, Message: is + " " + wording.Count(len(ids), "partition")})
	}
}

// inTheWay is everything that is in the way of a node; of one that is not registered, what names it.
func (r *remover) inTheWay(node *snapshots.Node, named *noderefs.Node, registered bool) blockers {
	var b blockers
	if registered {
		if r.now.Service == health.Outage {
			b.when(true, BlockedByOutage, "the cluster has an outage: "+r.now.Headline.String())
		} else if r.restKnown {
			without := remediation.DiagnoseEvidence(r.now.Evidence(), node.ID)
			b.when(without.Service == health.Outage, BlockedByOutage, "without it, the cluster would have an outage: "+without.Headline.String())
		}
		b.partitions(BlockedByMissingSnapshot, slices.DeleteFunc(slices.Clone(named.Current), func(id cluster.PartitionID) bool {
			return !slices.Contains(r.now.SnapshotCoverage.Missing, id)
		}), "data is at risk: no usable snapshot can replace its copy of")
		b.when(node.Storage == cluster.StorageReadWrite, BlockedByStorageState, "its storage state is read-write: it is still chosen for new segments")
		b.when(node.Has(cluster.RoleWorker) && node.Worker == cluster.WorkerActive && !r.now.IsUnresponsive(node.ID), BlockedByWorkerState, "its worker state is active: it is still chosen for replica sets")
		b.when(isMetadataServer(node), BlockedByMetadata, "it is a member of the metadata store")
	}
	b.loglets(BlockedByOpenNodeset, named.Nodesets.Only(noderefs.Open), "it is in the nodeset of", "open segment")
	b.loglets(BlockedBySealedNodeset, named.Nodesets.Only(noderefs.Sealed), "it is in the nodeset of", "sealed segment")
	b.loglets(BlockedBySequencer, named.Sequences.Only(noderefs.Open), "it is the sequencer of", "open segment")
	b.partitions(BlockedByReplicaSet, named.Current, "it is in the replica set of")
	b.partitions(BlockedByNextReplicaSet, named.Next, "it is in the pending replica set of")
	b.partitions(BlockedByPin, named.Pinned, "it is pinned as the leader of")
	b.partitions(BlockedByFreeze, named.Frozen, "a frozen election keeps it the leader of")
	if !registered {
		return b
	}
	// Nobody needs trimmed segments, but restatectl refuses to remove a node for them.
	b.loglets(BlockedByTrimmedNodeset, named.Nodesets.Only(noderefs.Trimmed), "until the next trim it is in the nodeset of", "trimmed segment")
	if r.makesLocalSegments() {
		b.when(true, BlockedByProvider, fmt.Sprintf("new segments are of kind %v: a single node holds them", r.snapshot.Logs.DefaultProvider.Kind))
	}
	b.loglets(BlockedByLocalLoglet, r.references.Local, "the metadata does not tell which node holds", "local segment")
	return append(b, r.shortages(analyze.NodeList{node.ID})...)
}

// makesLocalSegments reports whether a single node holds each new segment.
func (r *remover) makesLocalSegments() bool {
	logs := r.snapshot.Logs
	return logs != nil && logs.DefaultProvider != nil && (logs.DefaultProvider.Kind == snapshots.Local || logs.DefaultProvider.Kind == snapshots.InMemory)
}

// shortages are what would be missing without some registered nodes.
func (r *remover) shortages(leaving analyze.NodeList) (b blockers) {
	if !r.restKnown {
		return nil
	}
	left := make(map[cluster.Role]bool)
	for node := range r.snapshot.Nodes.All() {
		for _, role := range node.Roles {
			left[role] = left[role] || !leaving.Has(node.ID)
		}
	}
	roles := slices.DeleteFunc(slices.Sorted(maps.Keys(left)), func(role cluster.Role) bool { return left[role] || !role.Known() })
	b.when(len(roles) > 0, BlockedByRole, "roles that no other node has: "+wording.Joined(roles, ", "))
	logs, partitions := r.logShortage(leaving), r.partitionShortage(leaving)
	b.when(logs != "", BlockedByLogCapacity, logs)
	b.when(partitions != "", BlockedByPartitionCapacity, partitions)
	return b
}

// isMetadataServer is false for a member without the role: restatectl does not look at its state.
func isMetadataServer(node *snapshots.Node) bool {
	return node.IsMetadataMember() && node.Has(cluster.RoleMetadataServer)
}

// membersBut are the members of the metadata cluster that stay.
func (r *remover) membersBut(leaving analyze.NodeList) analyze.NodeList {
	return analyze.IdsOf(r.snapshot.Nodes.Registered(func(node *snapshots.Node) bool { return isMetadataServer(node) && !leaving.Has(node.ID) }))
}

// anyOf reports whether something holds for a registered node among those that leave.
func (r *remover) anyOf(leaving analyze.NodeList, holds func(*snapshots.Node) bool) bool {
	return slices.ContainsFunc(leaving, func(id cluster.NodeID) bool {
		node := r.snapshot.Nodes.Get(id)
		return node != nil && holds(node)
	})
}

// logShortage says why no nodeset could be chosen without some nodes; empty when one can, or when they hold no logs.
func (r *remover) logShortage(leaving analyze.NodeList) string {
	provider := r.snapshot.Logs.Replicates()
	if provider.Kind != snapshots.Replicated || !r.anyOf(leaving, func(node *snapshots.Node) bool {
		return node.Has(cluster.RoleLogServer) || node.IsNodesetCandidate()
	}) {
		return ""
	}
	answer := nodesetsWith(r.snapshot, provider.Replication, leaving)
	return shortage(leaving, "read-write log servers", "log replication", provider.Replication, &answer)
}

// partitionShortage says why no replica set could be chosen without some nodes; empty when one can, or if none is a worker.
func (r *remover) partitionShortage(leaving analyze.NodeList) string {
	table := r.snapshot.Partitions
	if !r.anyOf(leaving, func(node *snapshots.Node) bool { return node.Has(cluster.RoleWorker) }) || table == nil {
		return ""
	}
	replication := table.Replication
	if replication == (cluster.Replication{}) {
		replication = cluster.Replication{Node: 1} // what is left out means one; "everywhere" is as many as there are
	}
	return shortage(leaving, "active workers", "partition replication", replication, replicaSetsWith(r.snapshot, replication, leaving))
}

func shortage(leaving analyze.NodeList, candidates, what string, replication cluster.Replication, answer *SelectionAnswer) string {
	switch {
	case answer.Possible:
		return ""
	case len(answer.Missing) == 0:
		return fmt.Sprintf("%s %v cannot be fulfilled while %s no location", what, replication, wording.Say(answer.Unlocated, "has", "have"))
	}
	return fmt.Sprintf("without %s, the remaining %s have only %s for %s %v", wording.Agree(len(leaving), "it", "them"), candidates, wording.And(answer.Missing), what, replication)
}

// needs are what has to be done before a registered node can leave, and how it leaves.
func (r *remover) needs(node *snapshots.Node, named *noderefs.Node, blockers []Blocker) remediation.ActionSet {
	needs, it := remediation.RemovalActions(r.now, r.references, named, r.now.IsUnresponsive(node.ID)), message.Nodes(node.ID)
	var shortages []string
	for _, b := range blockers {
		switch b.Kind {
		case BlockedByRole, BlockedByLogCapacity, BlockedByPartitionCapacity:
			shortages = append(shortages, b.Message)
			needs[remediation.AddNode] = message.Args{Text: strings.Join(shortages, "; ")}
		case BlockedByProvider:
			needs[remediation.ReplicateLogs] = message.Args{}
		case BlockedByStorageState:
			needs[remediation.DrainLogServer] = it
		case BlockedByWorkerState:
			needs[remediation.DrainWorker] = it
		case BlockedByMetadata:
			r.leaveMetadata(needs, node.ID)
		}
	}
	if node.Storage == cluster.StorageDataLoss && r.now.DependsOnLostNodes() {
		needs[remediation.AllowEmptyDiskBeforeTrim] = it
		needs[remediation.StartEmptyBeforeTrim] = it
		needs[remediation.AwaitWritableBeforeTrim] = it
	}
	if _, missing := needs[remediation.ConfigureSnapshots]; missing {
		r.setRepository(needs, node.ID)
	}
	needs.Add(remediation.CreateMissingSnapshots, message.Partitions(r.now.SnapshotCoverage.Missing...))
	if len(blockers)+len(r.undecided) > 0 {
		needs[remediation.RecheckRemovable] = it
		return needs
	}
	if !r.now.IsUnresponsive(node.ID) {
		needs[remediation.StopNodes] = it
	}
	needs[remediation.RemoveNodes] = it
	return needs
}

// setRepository says when the nodes restart: while none has left yet, or once a dead one has, since the others are indispensable until then.
func (r *remover) setRepository(needs remediation.ActionSet, leaving cluster.NodeID) {
	critical := analyze.IdsOf(r.snapshot.Nodes.Registered(func(n *snapshots.Node) bool { return r.now.IsCritical(n.ID) }))
	when := remediation.ConfigureSnapshotsBeforeDrain
	if r.now.IsUnresponsive(leaving) {
		when = remediation.ConfigureSnapshots
	}
	if slices.Equal(r.now.Unresponsive, analyze.NodeList{leaving}) {
		if after := r.afterwards(analyze.NodeList{leaving}); after != nil {
			critical = slices.Compact(slices.Sorted(slices.Values(slices.Concat(after.Writes, after.Metadata))))
		}
	}
	delete(needs, remediation.ConfigureSnapshots)
	needs[when] = message.Nodes(critical...)
}

// keepsMajority reports whether the metadata store goes on for sure once some nodes have left it. Its last members hand over to another node first.
func (r *remover) keepsMajority(leaving analyze.NodeList) bool {
	return len(r.membersBut(leaving)) == 0 || r.worlds.Removing(leaving...).Worst((*sim.Scenario).HasMetadataQuorum) == sim.Yes
}

// leaveMetadata lets another node become a member of the metadata store first, if the store would be left without reserve.
func (r *remover) leaveMetadata(needs remediation.ActionSet, id cluster.NodeID) {
	left := r.membersBut(analyze.NodeList{id})
	if !r.keepsMajority(analyze.NodeList{id}) || !r.keepsMajority(slices.Concat(r.gone, analyze.NodeList{id})) {
		return // it would take the majority from the others: they have to come back first
	}
	for node := range r.snapshot.Nodes.All() {
		stays := node.Worker != cluster.WorkerDraining && node.Storage != cluster.StorageReadOnly && !r.now.IsUnresponsive(node.ID)
		if len(left) < 3 && stays && !node.Removed && node.Has(cluster.RoleMetadataServer) && !node.IsMetadataMember() {
			needs[remediation.AddMetadataMember] = message.Nodes(node.ID)
			left = append(left, node.ID)
			break
		}
	}
	if len(left) == 0 {
		needs[remediation.AddMetadataServer] = message.Args{}
	}
	needs[remediation.RemoveMetadataMember] = message.Nodes(id)
}

// Afterwards says which nodes a cluster must not lose once some others were removed from it, and everything was moved off
// them. A list is nil where it is not known, or where nothing is left to lose, as a blocker says then.
type Afterwards struct {
	// Writes are the nodes without each of which no new segment can be made with the default replication.
	Writes []cluster.NodeID `json:"stops_writes"`
	// Metadata are those whose loss takes the metadata majority.
	Metadata []cluster.NodeID `json:"loses_metadata_quorum"`
	// Warning says so in a sentence; empty where no such node is known.
	Warning string `json:"warning,omitempty"`
}

// Together says what several removals mean that each node's own answer does not say.
type Together struct {
	Nodes []cluster.NodeID `json:"nodes"`
	// Blockers lie in what would be left without all of them.
	Blockers   []Blocker   `json:"blockers"`
	Afterwards *Afterwards `json:"afterwards,omitempty"`
}

// afterwards is nil where the leaving nodes hold neither logs nor metadata, or where it is not known what is left.
func (r *remover) afterwards(leaving analyze.NodeList) *Afterwards {
	if !r.restKnown || !r.anyOf(leaving, func(node *snapshots.Node) bool {
		return node.IsNodesetCandidate() || node.Has(cluster.RoleLogServer) || node.Has(cluster.RoleMetadataServer)
	}) {
		return nil
	}
	rest := r.worlds.Removing(leaving...)
	// needed are the nodes without each of which a question is not answered with yes any more.
	needed := func(asks func(*sim.Scenario) sim.Tristate) []cluster.NodeID {
		if rest.Worst(asks) != sim.Yes {
			return nil
		}
		return slices.DeleteFunc(analyze.OrEmpty(analyze.LivingNodes(r.snapshot, r.now)), func(id cluster.NodeID) bool { return rest.Without(id).Worst(asks) == sim.Yes })
	}
	a := &Afterwards{}
	if r.snapshot.Logs.Replicates().Kind == snapshots.Replicated {
		a.Writes = needed((*sim.Scenario).CanPlaceSegment)
	}
	if r.now.Metadata.Members > 0 {
		a.Metadata = needed((*sim.Scenario).HasMetadataQuorum)
	}
	var warnings []string
	if len(a.Writes) > 0 {
		warnings = append(warnings, "no log can get a new segment if "+wording.Or(a.Writes)+" stops")
	}
	if len(a.Metadata) > 0 {
		warnings = append(warnings, "the metadata store has no majority if "+wording.Or(a.Metadata)+" stops")
	}
	if len(warnings) > 0 {
		a.Warning = "after this, " + strings.Join(warnings, ", and ") + ": consider adding a node first"
	}
	return a
}

// together judges the removal of several registered nodes; nil where less than two are to leave.
func (r *remover) together(ids analyze.NodeList) *Together {
	leaving := slices.DeleteFunc(slices.Clone(ids), func(id cluster.NodeID) bool { return r.snapshot.Nodes.Class(id) != cluster.Active })
	if len(leaving) < 2 {
		return nil
	}
	b := r.shortages(leaving)
	b.when(r.restKnown && !r.keepsMajority(leaving), BlockedByOutage, "without them, too few of the other metadata servers vote")
	return &Together{Nodes: leaving, Blockers: analyze.OrEmpty(b), Afterwards: r.afterwards(leaving)}
}
