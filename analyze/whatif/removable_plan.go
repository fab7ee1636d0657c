package whatif

import (
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// planRemoval returns one plan that removes the nodes of removals, or that repairs their premature
// removal, and gives each node its part. joint are the blockers that arise only because the nodes
// leave together.
//
// The actions of all nodes are merged, so that every node is read-only before the logs are
// reconfigured. Measured with Restate 1.8.1: when the steps for two nodes were done one node after
// the other, the reconfiguration for the first placed a new segment on the second.
func (r *removalChecker) planRemoval(removals []*NodeRemoval, joint []Blocker) []actions.Step {
	if !canPlanRemoval(r.snapshot) {
		return nil
	}
	var all, leaving diagnosis.NodeList
	var own []Blocker
	isBlocked := len(joint) > 0
	trims := false
	perNode := make([]remediation.Goal, len(removals))
	for i, removal := range removals {
		list := retire.Node(r.snapshot.Snapshot, r.references, r.references.Lookup(removal.Node))
		all = append(all, removal.Node)
		if removal.Class == cluster.Registered {
			leaving = append(leaving, removal.Node)
			own = append(own, removal.Blockers...)
			list = append(list, r.drainActions(r.snapshot.Nodes.Get(removal.Node), removal.Blockers)...)
		}
		perNode[i].Actions = list
		trims = trims || list.Has(actions.TrimLogs)
		isBlocked = isBlocked || removal.Verdict != RemovalSafe
	}
	shared := slices.Concat(capacityActions(joint), capacityActions(own), r.metadataReplacements(leaving))
	// The restarts do the least harm before a drain. If the node is down, they wait for its
	// replacement.
	if trims && slices.ContainsFunc(leaving, r.status.IsUp) {
		shared = append(shared, remediation.RepositoryActions(r.status)...)
	}
	repairsFirst := isBlocked && r.needsRepairBeforeDrain(all, leaving)
	if repairsFirst { // nothing is drained until then
		shared = nil
		perNode = make([]remediation.Goal, len(removals))
	}
	if !isBlocked {
		running := slices.DeleteFunc(slices.Clone(leaving), r.status.IsUnresponsive)
		shared = append(shared, actions.StopNodes.UnlessEmpty(message.Nodes(running...))...)
		shared = append(shared, actions.RemoveNodes.UnlessEmpty(message.Nodes(leaving...))...)
	} else if len(leaving) > 0 { // a node that is ready waits for the others
		shared = append(shared, actions.RecheckRemovable.For(message.Nodes(all...)))
	}
	first := remediation.GoalsBeforeRemoval(r.status, leaving...)
	needsAllRepairs := repairsFirst
	if isBlocked && !repairsFirst {
		needsAllRepairs = r.dependsOnRepairs(leaving, slices.Concat(joint, own))
	}
	if needsAllRepairs {
		first = remediation.Goals(r.status)
	}
	common := slices.Concat(first, []remediation.Goal{{Actions: shared}})
	return r.distributeSteps(removals, common, perNode)
}

// distributeSteps returns the steps for all goals. It gives each of removals the steps for the
// common goals and for the element of perNode with the same index.
func (r *removalChecker) distributeSteps(removals []*NodeRemoval, common, perNode []remediation.Goal) []actions.Step {
	plan := remediation.NewPlan(r.status, slices.Concat(common, perNode)...)
	indexes := make([]int, len(common)+1)
	for i := range indexes {
		indexes[i] = i
	}
	for i, removal := range removals {
		indexes[len(common)] = len(common) + i
		removal.Steps = plan.Part(indexes...)
	}
	return plan.Steps
}

// needsRepairBeforeDrain reports whether no node may be drained until the cluster is repaired.
// leaving are the registered ones of all nodes to remove.
func (r *removalChecker) needsRepairBeforeDrain(all, leaving diagnosis.NodeList) bool {
	if r.status.Service == health.Outage {
		return true
	}
	return len(leaving) > 0 && r.hasOtherDamage(all)
}

// dependsOnRepairs reports whether a blocked removal also needs the repairs that check proposes:
// its nodes are already absent, or the cluster would have an outage without them.
func (r *removalChecker) dependsOnRepairs(leaving diagnosis.NodeList, blockers []Blocker) bool {
	return len(leaving) == 0 || hasOutageBlocker(blockers) || r.needsOtherNodesBack(leaving)
}

// hasOtherDamage reports whether the stored metadata or the logs have damage that the removal of
// the nodes ids does not repair. Any node may then hold the last copy of something.
func (r *removalChecker) hasOtherDamage(ids diagnosis.NodeList) bool {
	return r.status.Has(health.RestartUnsafe) || r.status.Has(health.LocalLogsLeft) ||
		!isSuperset(ids, r.status.NodesWith(health.UnderReplicated))
}

// drainActions returns the actions that take a registered node out of service. blockers are its
// own.
func (r *removalChecker) drainActions(node *snapshots.Node, blockers []Blocker) actions.List {
	list := r.dataActions(node)
	thisNode := message.Nodes(node.ID)
	for _, b := range blockers {
		switch b.Kind {
		case BlockedByDefaultProvider:
			isOtherCandidate := func(n *snapshots.Node) bool { return n.IsNodesetCandidate() && n.ID != node.ID }
			others := r.snapshot.Nodes.Candidates(isOtherCandidate)
			list = append(list, remediation.ReplicateLogsAction(len(others)))
		case BlockedByStorageState:
			if node.HasRole(cluster.RoleLogServer) {
				list = append(list, actions.DrainLogServer.For(thisNode))
			} else {
				list = append(list, actions.DrainFormerLogServer.For(thisNode))
			}
		case BlockedByWorkerState:
			list = append(list, actions.DrainWorker.For(thisNode))
		case BlockedByMetadataRole:
			list = append(list, actions.DropMetadataRole.For(thisNode))
		case BlockedByMetadataMembership:
			list = append(list, actions.RemoveMetadataMember.For(thisNode))
		}
	}
	return list
}

// capacityActions returns the action for a replacement node, if some of blockers are shortages.
func capacityActions(blockers []Blocker) actions.List {
	var shortages []string
	for _, b := range blockers {
		switch b.Kind {
		case BlockedByLastOfRole, BlockedByLogCapacity, BlockedByPartitionCapacity:
			if !slices.Contains(shortages, b.Message) {
				shortages = append(shortages, b.Message)
			}
		}
	}
	if len(shortages) == 0 {
		return nil
	}
	return actions.List{actions.AddNode.For(message.Args{Text: strings.Join(shortages, "; ")})}
}

func hasOutageBlocker(blockers []Blocker) bool {
	return slices.ContainsFunc(blockers, func(b Blocker) bool { return b.Kind == BlockedByOutage })
}

// needsOtherNodesBack reports whether a node that stays is down, and the cluster would have an
// outage without it and the leaving nodes. Restate places new segments on such a node.
func (r *removalChecker) needsOtherNodesBack(leaving diagnosis.NodeList) bool {
	return slices.ContainsFunc(r.status.Unresponsive, func(id cluster.NodeID) bool { return !leaving.Has(id) }) &&
		r.canSimulate && r.status.HasOutageIn(r.scenarios.AfterRemoval(leaving...))
}

// recommendedMetadataMembers is the smallest metadata cluster that tolerates a failure.
const recommendedMetadataMembers = 3

// metadataReplacements returns the actions that let standby nodes join the metadata cluster, if
// fewer than recommendedMetadataMembers would remain without the leaving nodes.
func (r *removalChecker) metadataReplacements(leaving diagnosis.NodeList) actions.List {
	if !r.anyNodeMatches(leaving, r.isVoter) {
		return nil
	}
	members := len(r.remainingMetadataMembers(nil))
	remaining := len(r.remainingMetadataMembers(leaving))
	standby := diagnosis.NodeIDs(r.snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
		return node.CanJoinMetadataStore() && !leaving.Has(node.ID) && !r.status.IsUnresponsive(node.ID)
	}))
	joining := standby[:max(0, min(len(standby), recommendedMetadataMembers-remaining, members-remaining))]
	if remaining+len(joining) == 0 {
		return actions.List{{Kind: actions.AddMetadataServer}}
	}
	return actions.AddMetadataMember.UnlessEmpty(message.Nodes(joining...))
}
