package removable

import (
	"fmt"
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A BlockerKind classifies what prevents the removal of a node.
type BlockerKind string

// The kinds of removal blockers.
const (
	BlockedByOutage             BlockerKind = "outage"
	BlockedByUnsafeStart        BlockerKind = "start-unsafe"
	BlockedByRestartBan         BlockerKind = "restart-forbidden"
	BlockedByMissingSnapshot    BlockerKind = "snapshot-missing"
	BlockedByInactiveReplica    BlockerKind = "replica-not-active"
	BlockedByStorageState       BlockerKind = "storage-state"
	BlockedByOpenNodeset        BlockerKind = "nodeset-open"
	BlockedBySealedNodeset      BlockerKind = "nodeset-sealed"
	BlockedByTrimmedNodeset     BlockerKind = "nodeset-trimmed"
	BlockedBySequencer          BlockerKind = "sequencer"
	BlockedByDefaultProvider    BlockerKind = "default-provider"
	BlockedByLocalLoglet        BlockerKind = "local-loglet"
	BlockedByMetadataMembership BlockerKind = "metadata-member"
	BlockedByMetadataRole       BlockerKind = "metadata-role"
	BlockedByMetadataAddress    BlockerKind = "metadata-address"
	BlockedByReplicaSet         BlockerKind = "replica-set"
	BlockedByNextReplicaSet     BlockerKind = "next-replica-set"
	BlockedByLeaderPin          BlockerKind = "leadership-pin"
	BlockedByLeadershipFreeze   BlockerKind = "leadership-freeze"
	BlockedByWorkerState        BlockerKind = "worker-state"
	BlockedByLastOfRole         BlockerKind = "last-of-role"
	BlockedByLogCapacity        BlockerKind = "log-capacity"
	BlockedByPartitionCapacity  BlockerKind = "partition-capacity"
)

// A Blocker is one reason why a node cannot be removed yet.
type Blocker struct {
	Kind    BlockerKind `json:"kind"`
	Message string      `json:"message"`
	// Count is the number of affected segments or partitions. In a report on all nodes, Loglets has
	// only the first few of them.
	Count      int                   `json:"count,omitempty"`
	Loglets    []cluster.LogletID    `json:"loglets,omitempty"`
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// Nodes are the other nodes on which the operator must act first. For BlockedByMetadataAddress,
	// they need another list of metadata servers. For BlockedByLastOfRole, they have the needed role but
	// are not running.
	Nodes []cluster.NodeID `json:"nodes,omitempty"`
}

// A removalChecker evaluates node removals by the metadata that references each node and by
// simulating the remaining cluster.
type removalChecker struct {
	capture    *evidence.Capture
	checked    *diagnosis.Result
	status     *health.Status
	scenarios  sim.Scenarios
	budget     sim.Budget
	undecided  analyze.UndecidedParts
	references *noderefs.Index
	data       partitionData
	addresses  map[cluster.NodeID]sim.MetadataAddresses
	// listedInManifest are the nodes whose addresses come from a manifest, in ascending order.
	// correctedByManifest are those of them whose starts could fail only with the captured list, and
	// worsenedByManifest those whose outlook is worse with the new list.
	listedInManifest, correctedByManifest, worsenedByManifest []cluster.NodeID
	// removed lists the nodes that leave the cluster together, and demoted the nodes that stay but lose
	// the metadata-server role. If both are empty, each node is evaluated as the only one to leave.
	removed, demoted []cluster.NodeID
	// the remaining nodes are known, and few enough, to simulate a removal
	canSimulate bool
	// needsDeadNodes is true once recordNeededDeadNodes has added its reason to undecided.
	needsDeadNodes bool
	// needsLiveState is true once a verdict is RemovalUndecided only for lack of live state.
	needsLiveState bool
}

type blockerSummaries []Blocker

func (b *blockerSummaries) add(kind BlockerKind, message string) {
	*b = append(*b, Blocker{Kind: kind, Message: message})
}

func (b *blockerSummaries) addIf(condition bool, kind BlockerKind, message string) {
	if condition {
		b.add(kind, message)
	}
}

// addLoglets adds a blocker for a non-empty list of segments, with a message such as "it is the
// sequencer of 2 open segments".
func (b *blockerSummaries) addLoglets(kind BlockerKind, list noderefs.Segments, prefix, noun string) {
	if count := len(list); count > 0 {
		message := prefix + " " + wording.Count(count, noun)
		*b = append(*b, Blocker{Kind: kind, Count: count, Loglets: list.IDs(), Message: message})
	}
}

func (b *blockerSummaries) addPartitions(kind BlockerKind, ids []cluster.PartitionID, prefix string) {
	if len(ids) > 0 {
		message := prefix + " " + wording.Count(len(ids), "partition")
		*b = append(*b, Blocker{Kind: kind, Count: len(ids), Partitions: ids, Message: message})
	}
}

// stateBlockers returns the blockers that follow from the state of the cluster and of node, which
// must be registered.
func (r *removalChecker) stateBlockers(node *snapshots.Node) (blockers blockerSummaries) {
	if bans := r.checked.RestartBans.Against(node.ID).Stated(); bans.Worst() == health.UnsafeStart {
		blockers.add(BlockedByUnsafeStart, "all nodes must stay as they are while "+describeLostWrites(bans))
	} else if len(bans) > 0 {
		blockers.add(BlockedByRestartBan, "the node must stay as it is while its restart is forbidden")
	}
	if r.status.Service == health.Outage {
		blockers.add(BlockedByOutage, "the cluster has an outage: "+diagnosis.StatusVerdict(r.status).Explanation)
	} else if r.canSimulate {
		loss := r.status.LossWithout(&r.budget, node.ID)
		blockers.addIf(loss.IsCertain(), BlockedByOutage, "removing the node would cause an outage of "+loss.Describe())
	}
	r.addDataBlockers(&blockers, node)
	blockers.addIf(node.StorageState.IsActive(), BlockedByStorageState,
		"the storage state is read-write, so the node is still selected for new segments")
	// lost evidence might have shown that an impaired node is down
	isInDoubt := r.status.IsImpaired(node.ID) && r.status.LacksEvidence(health.ClaimRemovable)
	mayBeDown := r.status.IsUnresponsive(node.ID) || isInDoubt
	blockers.addIf(node.HasRole(cluster.RoleWorker) && node.WorkerState.IsActive() && !mayBeDown,
		BlockedByWorkerState, "the worker state is active, so the node is still selected for replica sets")
	blockers.addIf(r.isVoter(node), BlockedByMetadataMembership, "the node is a member of the metadata cluster")
	blockers.addIf(r.capture.MetadataStore.IsExternal && isRefusedAsMember(node), BlockedByMetadataRole,
		"the metadata store is external, "+
			"but restatectl refuses to remove a former member with the metadata-server role")
	addAddressBlocker(&blockers, nil, r.strandedClients(node.ID))
	return blockers
}

// collectBlockers returns everything that prevents the removal of node id. For an unregistered
// node, it returns only the references to it.
func (r *removalChecker) collectBlockers(id cluster.NodeID) blockerSummaries {
	node := r.capture.Nodes.Get(id)
	refs := r.references.Lookup(id)
	registered := r.capture.Nodes.Class(id) == cluster.Registered
	var blockers blockerSummaries
	if registered {
		blockers = r.stateBlockers(node)
	}
	blockers.addLoglets(BlockedByOpenNodeset, refs.Nodesets.Filter(noderefs.Open),
		"the node is in the nodeset of", "open segment")
	blockers.addLoglets(BlockedBySealedNodeset, refs.Nodesets.Filter(noderefs.Sealed),
		"the node is in the nodeset of", "sealed segment")
	blockers.addLoglets(BlockedBySequencer, refs.SequencerOf.Filter(noderefs.Open),
		"the node is the sequencer of", "open segment")
	blockers.addPartitions(BlockedByReplicaSet, refs.CurrentReplicaOf, "the node is in the replica set of")
	blockers.addPartitions(BlockedByNextReplicaSet, refs.NextReplicaOf, "the node is in the pending replica set of")
	if registered { // a pin on an absent node has no effect
		blockers.addPartitions(BlockedByLeaderPin, refs.PinnedLeaderOf, "the node is pinned as the leader of")
	}
	blockers.addPartitions(BlockedByLeadershipFreeze, refs.FrozenLeaderOf, "the node is the frozen leader of")
	// Trimmed segments hold no needed data, but they block the removal for two reasons. restatectl
	// refuses to remove a node that their nodesets list. And after a restart, the log servers may no
	// longer report that the segments are trimmed.
	blockers.addLoglets(BlockedByTrimmedNodeset, refs.Nodesets.Filter(noderefs.Trimmed),
		"until the next trim, the node is in the nodeset of", "trimmed segment")
	if !registered {
		return blockers
	}
	if r.hasSingleNodeProvider() {
		blockers.add(BlockedByDefaultProvider,
			fmt.Sprintf("new segments use the %v provider, which stores them on a single node",
				r.capture.Logs.DefaultProvider.Kind))
	}
	blockers.addLoglets(BlockedByLocalLoglet, r.references.LocalSegments,
		"the metadata does not show which node stores", "local segment")
	blockers = append(blockers, r.capacityBlockers(diagnosis.NodeList{node.ID})...)
	r.addPossibleOutage(&blockers, id)
	return blockers
}

// addPossibleOutage adds a blocker if removing the given nodes causes an outage in some, but not
// all, of the scenarios that fit the capture. For example, the only other ingress node may be
// unresponsive, so that it may or may not be running. It does nothing if the removal is already
// blocked or undecided.
func (r *removalChecker) addPossibleOutage(blockers *blockerSummaries, ids ...cluster.NodeID) {
	if len(*blockers) == 0 && r.canSimulate && len(r.undecided) == 0 {
		loss := r.status.LossWithout(&r.budget, ids...)
		blockers.addIf(loss.Uncertain && !loss.Incomplete, BlockedByOutage, "the removal could cause an outage")
	}
}

// hasSingleNodeProvider reports whether the default loglet provider is local or in-memory, so that
// each new segment lives on one node.
func (r *removalChecker) hasSingleNodeProvider() bool {
	logs := r.capture.Logs
	if logs == nil || logs.DefaultProvider == nil {
		return false
	}
	return logs.DefaultProvider.Kind == snapshots.Local || logs.DefaultProvider.Kind == snapshots.InMemory
}

// capacityBlockers returns blockers for the roles and the replication capacity that the cluster
// would lack without the leaving nodes.
func (r *removalChecker) capacityBlockers(leaving diagnosis.NodeList) (blockers blockerSummaries) {
	if !r.canSimulate {
		return nil
	}
	roles := r.rolesLostWith(leaving)
	blockers.addIf(len(roles) > 0, BlockedByLastOfRole, "no other node has these roles: "+wording.Join(roles, ", "))
	// Only the admin role needs this check. The loss of the last running ingress node causes an outage
	// at once, which the simulation finds.
	r.addLastRunningBlocker(&blockers, cluster.RoleAdmin, leaving)
	logServers, workers := remedies.RemovalShortages(r.status, leaving...)
	if logServers != nil && r.anyNodeMatches(leaving, isLogServer) {
		blockers.add(BlockedByLogCapacity,
			describeShortage(leaving, "read-write log servers", "log replication", logServers)+
				r.describeIdle(leaving, "read-only", (*snapshots.Node).IsLogServerDraining))
	}
	if workers != nil && r.anyNodeMatches(leaving, isWorker) {
		blockers.add(BlockedByPartitionCapacity,
			describeShortage(leaving, "active workers", "partition replication", workers)+
				r.describeIdle(leaving, "drained", (*snapshots.Node).IsWorkerLeaving))
	}
	return blockers
}

// describeIdle returns a remark in parentheses, with a leading space, that names the remaining nodes
// which have a role, but get no work in it. A node that got a role back is such a node, because Restate
// keeps the state of a dropped role. The result is "" if there is none.
func (r *removalChecker) describeIdle(leaving diagnosis.NodeList, state string, isIdle func(*snapshots.Node) bool) string {
	idle := r.capture.Nodes.Registered(func(node *snapshots.Node) bool { return isIdle(node) && !leaving.Has(node.ID) })
	return wording.If(len(idle) > 0, " ("+wording.ListWithVerb(idle, "has", "have")+" the role, but "+
		wording.Plural(len(idle), "is ", "are ")+state+": see `restate-lint explain removing-nodes/cancelling-a-drain`)")
}

// rolesLostWith returns, in ascending order, the needed roles that only the leaving nodes have.
func (r *removalChecker) rolesLostWith(leaving diagnosis.NodeList) []cluster.Role {
	remains := make(map[cluster.Role]bool)
	for node := range r.capture.Nodes.All() {
		for _, role := range node.Roles {
			remains[role] = remains[role] || !leaving.Has(node.ID)
		}
	}
	if r.capture.MetadataStore.IsExternal {
		delete(remains, cluster.RoleMetadataServer)
	}
	isLost := func(role cluster.Role) bool { return !remains[role] && role.Known() }
	return lists.Filter(slices.Sorted(maps.Keys(remains)), isLost)
}

func isLogServer(node *snapshots.Node) bool {
	return node.HasRole(cluster.RoleLogServer) || node.IsNodesetCandidate()
}

func isWorker(node *snapshots.Node) bool { return node.HasRole(cluster.RoleWorker) }

// isVoter reports whether node is a member of the metadata cluster, whatever its roles.
func (r *removalChecker) isVoter(node *snapshots.Node) bool {
	if !node.IsMetadataMember() {
		return false
	}
	return node.HasRole(cluster.RoleMetadataServer) || r.status.Evidence().IsVoter(node.ID)
}

// remainingMetadataMembers returns the members of the metadata cluster that are not leaving.
func (r *removalChecker) remainingMetadataMembers(leaving diagnosis.NodeList) diagnosis.NodeList {
	return diagnosis.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return r.isVoter(node) && !leaving.Has(node.ID)
	}))
}

// anyNodeMatches reports whether the predicate holds for any leaving node that the nodes
// configuration lists.
func (r *removalChecker) anyNodeMatches(leaving diagnosis.NodeList, holds func(*snapshots.Node) bool) bool {
	return slices.ContainsFunc(leaving, func(id cluster.NodeID) bool {
		node := r.capture.Nodes.Get(id)
		return node != nil && holds(node)
	})
}

// describeShortage explains why a replication property cannot be satisfied without the leaving
// nodes. The two strings are nouns for the message, such as "read-write log servers" and "log
// replication".
func describeShortage(leaving diagnosis.NodeList, candidates, property string, shortage *remedies.Shortage) string {
	switch {
	case shortage.MayBeRejected:
		return fmt.Sprintf("for %s %v, Restate may select the remaining %s from too few zones",
			property, shortage.Replication, candidates)
	case len(shortage.Shortfalls) == 0:
		return fmt.Sprintf("%s %v cannot be satisfied while %s no location", property, shortage.Replication,
			wording.ListWithVerb(shortage.Unlocated, "has", "have"))
	}
	return fmt.Sprintf("without %s, the remaining %s provide only %s for %s %v",
		wording.Plural(len(leaving), "this node", "these nodes"),
		candidates, wording.JoinAnd(cluster.FormatShortfalls(shortage.Shortfalls)), property, shortage.Replication)
}

// RemainingRisk lists the single points of failure that remain after nodes are drained and removed.
// A list is nil if it is unknown, or if the removal itself already breaks that function, which a
// blocker then reports.
type RemainingRisk struct {
	// CriticalForWrites are the nodes whose individual failure would prevent new segments with the
	// default replication.
	CriticalForWrites []cluster.NodeID `json:"critical_for_writes"`
	// CriticalForMetadata are the nodes whose individual failure would break the metadata quorum.
	CriticalForMetadata []cluster.NodeID `json:"critical_for_metadata"`
	// Warning describes both lists, and whether the removal is their cause. It is empty if both
	// are.
	Warning string `json:"warning,omitempty"`
}

// A JointRemoval holds the consequences of removing several nodes together that the verdict on each
// node does not show.
type JointRemoval struct {
	Nodes []cluster.NodeID `json:"nodes"`
	// Blockers are the roles, capacity and quorum that the cluster would lack without all of Nodes.
	Blockers      []Blocker      `json:"blockers"`
	RemainingRisk *RemainingRisk `json:"remaining_risk,omitempty"`
	// Steps is one plan for all of Nodes. It replaces the steps of the individual nodes.
	Steps []actions.Step `json:"-"`
}

// includes reports whether node id is one of j.Nodes. j may be nil.
func (j *JointRemoval) includes(id cluster.NodeID) bool {
	return j != nil && slices.Contains(j.Nodes, id)
}

// remainingRisk computes the single points of failure after the leaving nodes are removed. It
// returns nil if they hold neither logs nor metadata, or if the remaining cluster cannot be
// simulated.
func (r *removalChecker) remainingRisk(leaving diagnosis.NodeList) *RemainingRisk {
	holdsLogsOrMetadata := func(node *snapshots.Node) bool {
		return isLogServer(node) || node.HasRole(cluster.RoleMetadataServer)
	}
	if !r.canSimulate || !r.anyNodeMatches(leaving, holdsLogsOrMetadata) {
		return nil
	}
	rest := r.scenarios.AfterRemoval(leaving...)
	var budget sim.Budget
	simulator := sim.NewCapacitySimulator(rest)
	// criticalNodes returns the live nodes whose failure ends a property, or nil if the property
	// does not hold in the first place.
	criticalNodes := func(holds func(*sim.Scenario) sim.Tristate, ends func(sim.Loss) bool) []cluster.NodeID {
		if rest.Worst(holds) != sim.Yes {
			return nil
		}
		responsive := analyze.OrEmpty(diagnosis.ResponsiveNodes(r.capture, r.status))
		return slices.DeleteFunc(responsive, func(id cluster.NodeID) bool {
			return !ends(simulator.LossWithout(&budget, id))
		})
	}
	risk := &RemainingRisk{}
	if r.capture.Logs.ReplicatedProvider().Kind == snapshots.Replicated {
		risk.CriticalForWrites = criticalNodes((*sim.Scenario).CanPlaceSegment, endsNewSegments)
	}
	if r.status.Metadata.Members > 0 {
		mayEndQuorum := func(loss sim.Loss) bool { return loss.Metadata || loss.Uncertain }
		risk.CriticalForMetadata = criticalNodes((*sim.Scenario).HasMetadataQuorum, mayEndQuorum)
	}
	if budget.IsSpent() {
		return nil
	}
	risk.Warning = r.describeRisk(risk, &budget)
	return risk
}

func endsNewSegments(loss sim.Loss) bool { return loss.NewSegments }

// describeRisk returns the value of RemainingRisk.Warning.
func (r *removalChecker) describeRisk(risk *RemainingRisk, budget *sim.Budget) string {
	present := sim.NewCapacitySimulator(r.scenarios)
	describe := func(critical []cluster.NodeID, ends func(sim.Loss) bool, effect string) string {
		if len(critical) == 0 {
			return ""
		}
		when := "With or without the removal"
		isCriticalNow := func(id cluster.NodeID) bool { return ends(present.LossWithout(budget, id)) }
		if !lists.All(critical, isCriticalNow) {
			when = "After the removal"
		}
		return when + ", losing " + wording.JoinOr(critical) + " would " + effect + "."
	}
	endsQuorum := func(loss sim.Loss) bool { return loss.Metadata }
	return wording.JoinNonEmpty(" ",
		describe(risk.CriticalForWrites, endsNewSegments, "prevent new log segments"),
		describe(risk.CriticalForMetadata, endsQuorum, "break the metadata quorum"))
}

// evaluateJointRemoval evaluates removing the selected nodes together. That includes nodes which
// are no longer registered, if the metadata still references them. It returns nil if fewer than two
// nodes are left to remove.
func (r *removalChecker) evaluateJointRemoval(selected []NodeRemoval) *JointRemoval {
	var removals []*NodeRemoval
	for i := range selected {
		removal := &selected[i]
		if removal.Class == cluster.Undetermined {
			continue
		}
		if removal.Class == cluster.Registered || r.references.Lookup(removal.Node).IsInUse() {
			removals = append(removals, removal)
		}
	}
	if len(removals) < 2 {
		return nil
	}
	all, registered := nodesOf(removals)
	blockers := r.jointBlockers(registered)
	// The nodes stop together only after all of them are drained. So simulate their joint loss only if
	// there is no other blocker.
	isUnblocked := func(removal *NodeRemoval) bool { return len(removal.Blockers) == 0 }
	if len(blockers) == 0 && r.canSimulate && lists.All(removals, isUnblocked) {
		loss := r.status.LossWithout(&r.budget, registered...)
		blockers.addIf(loss.IsCertain(), BlockedByOutage,
			"removing these nodes would cause an outage of "+loss.Describe())
		r.addPossibleOutage(&blockers, registered...)
	}
	return &JointRemoval{
		Nodes: all, Blockers: analyze.OrEmpty(blockers), RemainingRisk: r.remainingRisk(registered),
		Steps: r.planRemoval(removals, blockers),
	}
}

// nodesOf returns the node ids of the given removals. The second result contains only the
// registered nodes.
func nodesOf(removals []*NodeRemoval) (all, registered diagnosis.NodeList) {
	for _, removal := range removals {
		all = append(all, removal.Node)
		if removal.Class == cluster.Registered {
			registered = append(registered, removal.Node)
		}
	}
	return all, registered
}

// jointBlockers returns the value of JointRemoval.Blockers for the registered nodes leaving.
func (r *removalChecker) jointBlockers(leaving diagnosis.NodeList) blockerSummaries {
	if len(leaving) < 2 {
		return nil // the verdict on the one node has these blockers
	}
	blockers := r.capacityBlockers(leaving)
	// the last members hand over to another node first
	handsOver := len(r.remainingMetadataMembers(leaving)) == 0
	keepsQuorum := handsOver || planner.QuorumSurvivesRemoval(r.status, leaving...)
	blockers.addIf(r.canSimulate && !keepsQuorum, BlockedByOutage,
		"without these nodes, the remaining metadata servers have no quorum")
	return blockers
}
