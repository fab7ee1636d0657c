package removable

import (
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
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
	if !canPlanRemoval(r.capture) {
		return nil
	}
	all, leaving := nodesOf(removals)
	isBlocked := len(joint) > 0 || !lists.All(removals, isSafe)
	ending := r.afterAddressCheck(r.stopAndRemoveActions(leaving))
	if isBlocked { // a node that is ready waits for the others
		ending = recheckActions(all, leaving)
	}
	noDrains := make([]remedies.Goal, len(removals))
	hasBlockers := func(removal *NodeRemoval) bool { return len(removal.Blockers) > 0 }
	if r.needsLiveState && len(joint) == 0 && !slices.ContainsFunc(removals, hasBlockers) { // only ask again
		return r.distributeSteps(removals, nil, r.afterAddressCheck(ending), noDrains)
	}
	if isBlocked && r.needsRepairBeforeDrain(all, leaving) {
		return r.distributeSteps(removals, planner.Goals(r.status), ending, noDrains)
	}

	own := blockersOfRegistered(removals)
	perNode := lists.Map(removals, r.retirementGoal)
	shared := slices.Concat(capacityActions(joint), capacityActions(own), r.addressActions(own), r.metadataReplacements(leaving),
		r.repositoryActions(leaving, perNode), ending)
	repairs := planner.GoalsBeforeRemoval(r.status, leaving...)
	if isBlocked && r.dependsOnRepairs(leaving, slices.Concat(joint, own)) {
		repairs = planner.Goals(r.status)
	}
	return r.distributeSteps(removals, repairs, shared, perNode)
}

func isSafe(removal *NodeRemoval) bool { return removal.Verdict == RemovalSafe }

func blockersOfRegistered(removals []*NodeRemoval) (blockers []Blocker) {
	for _, removal := range removals {
		if removal.Class == cluster.Registered {
			blockers = append(blockers, removal.Blockers...)
		}
	}
	return blockers
}

// retirementGoal returns the actions, as one goal for the planner, that make the metadata stop
// referencing a node. If the node is registered, they also take it out of service.
func (r *removalChecker) retirementGoal(removal *NodeRemoval) remedies.Goal {
	list := retire.Node(r.capture.Snapshot, r.references, r.references.Lookup(removal.Node))
	if removal.Class == cluster.Registered {
		node := r.capture.Nodes.Get(removal.Node)
		list = slices.Concat(list, r.dataActions(node), r.drainActions(node, removal.Blockers))
	}
	return remedies.Goal{Actions: list}
}

// repositoryActions returns the actions that set up a snapshot repository, if one of the given
// goals trims logs. These actions restart nodes, which does the least harm before any node is
// drained. If all leaving nodes are down, it returns nil, so that the restarts wait for a
// replacement node.
func (r *removalChecker) repositoryActions(leaving diagnosis.NodeList, goals []remedies.Goal) actions.List {
	trims := func(goal remedies.Goal) bool { return goal.Actions.Has(actions.TrimLogs) }
	if slices.ContainsFunc(goals, trims) && slices.ContainsFunc(leaving, r.status.IsUp) {
		return planner.RepositoryActions(r.status)
	}
	return nil
}

// stopAndRemoveActions returns the last actions of a safe removal.
func (r *removalChecker) stopAndRemoveActions(leaving diagnosis.NodeList) actions.List {
	running := slices.DeleteFunc(slices.Clone(leaving), r.status.IsUnresponsive)
	return slices.Concat(
		actions.StopNodes.UnlessEmpty(message.Nodes(running...)),
		actions.RemoveNodes.UnlessEmpty(message.Nodes(leaving...)))
}

// afterAddressCheck makes the result of removalAddressCheck a precondition of the first action in list.
func (r *removalChecker) afterAddressCheck(list actions.List) actions.List {
	if check := r.removalAddressCheck(); check != nil && len(list) > 0 {
		list[0].Preconditions = actions.Instructions{{Text: check}}
	}
	return list
}

// recheckActions returns the action that ends the plan for a blocked removal: to check again
// whether the nodes can be removed. The first list contains all nodes to remove, and the second
// those that are still registered. It returns nil if the second list is empty.
func recheckActions(all, leaving diagnosis.NodeList) actions.List {
	if len(leaving) == 0 {
		return nil
	}
	return actions.List{actions.RecheckRemovable.For(message.Nodes(all...))}
}

// distributeSteps makes one plan from the last three arguments, and returns its steps. It also sets
// the Steps of each removal: removals[i] gets the steps for the repairs, for the shared actions,
// and for perNode[i].
func (r *removalChecker) distributeSteps(
	removals []*NodeRemoval, repairs []remedies.Goal, shared actions.List, perNode []remedies.Goal,
) []actions.Step {
	bans := r.checked.RestartBans
	if !lists.All(removals, isSafe) {
		shared = slices.Concat(bans.Stated().Repairs(), shared)
	}
	common := slices.Concat(repairs, []remedies.Goal{{Actions: shared}})
	plan := planner.NewPlanUnder(bans, r.status, slices.Concat(common, perNode)...)
	commonIndexes := make([]int, len(common))
	for i := range common {
		commonIndexes[i] = i
	}
	for i, removal := range removals {
		ownIndex := len(common) + i
		removal.Steps = plan.Part(append(commonIndexes, ownIndex)...)
	}
	return plan.Steps
}

// needsRepairBeforeDrain reports whether the cluster must be repaired before any node is drained.
// The list all contains the nodes to remove, and leaving contains those of them that are still
// registered.
func (r *removalChecker) needsRepairBeforeDrain(all, leaving diagnosis.NodeList) bool {
	if r.status.Service == health.Outage || r.checked.RestartBans.OutlastMove() {
		return true
	}
	return len(leaving) > 0 && r.hasOtherDamage(all)
}

// dependsOnRepairs reports whether the plan for a blocked removal must also include the repairs
// that the check command proposes. That is so if all nodes to remove are already absent, in which
// case leaving is empty. It is also so if the removal would cause an outage, or has to wait for
// another node that is down.
func (r *removalChecker) dependsOnRepairs(leaving diagnosis.NodeList, blockers []Blocker) bool {
	return len(leaving) == 0 || hasOutageBlocker(blockers) || slices.ContainsFunc(blockers, awaitsOtherNodes) ||
		r.needsOtherNodesBack(leaving)
}

// hasOtherDamage reports whether the logs have a problem that removing the given nodes does not
// repair: partitions have moved away from the node that stores their local logs, or segments are
// under-replicated because of another node. Any node may then hold the last copy of some data.
func (r *removalChecker) hasOtherDamage(ids diagnosis.NodeList) bool {
	return r.status.Has(health.LocalLogsLeft) || !lists.IsSubset(r.status.NodesWith(health.UnderReplicated), ids)
}

// drainActions returns the actions that change the states of a registered node, so that the given
// blockers of that node end.
func (r *removalChecker) drainActions(node *snapshots.Node, blockers []Blocker) (list actions.List) {
	thisNode := message.Nodes(node.ID)
	for _, b := range blockers {
		switch b.Kind {
		case BlockedByDefaultProvider:
			isOtherCandidate := func(n *snapshots.Node) bool { return n.IsNodesetCandidate() && n.ID != node.ID }
			others := r.capture.Nodes.Candidates(isOtherCandidate)
			list = append(list, remedies.ReplicateLogsAction(len(others)))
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

// capacityActions returns the action of adding a node, if some of the given blockers say that the
// remaining nodes would lack a role or capacity. Otherwise it returns nil.
func capacityActions(blockers []Blocker) actions.List {
	var shortages []string
	for _, b := range blockers {
		switch b.Kind {
		case BlockedByLastOfRole, BlockedByLogCapacity, BlockedByPartitionCapacity:
			if !awaitsOtherNodes(b) && !slices.Contains(shortages, b.Message) {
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

// needsOtherNodesBack reports whether the removal has to wait for the return of another node. That
// is so if a node that is not leaving is down, and the cluster would have an outage after the
// removal. Restate places new segments on a node even while it is down.
func (r *removalChecker) needsOtherNodesBack(leaving diagnosis.NodeList) bool {
	return slices.ContainsFunc(r.status.Unresponsive, func(id cluster.NodeID) bool { return !leaving.Has(id) }) &&
		r.canSimulate && r.status.HasOutageIn(r.scenarios.AfterRemoval(leaving...))
}

// recommendedMetadataMembers is the smallest metadata cluster that tolerates a failure.
const recommendedMetadataMembers = 3

// metadataReplacements returns the actions that let standby nodes join the metadata cluster, if
// fewer than recommendedMetadataMembers would remain without the leaving nodes. If no member would
// remain, new nodes make up for the missing standby nodes. Otherwise RemainingRisk warns of a small store.
func (r *removalChecker) metadataReplacements(leaving diagnosis.NodeList) actions.List {
	if !r.anyNodeMatches(leaving, r.isVoter) {
		return nil
	}
	members := len(r.remainingMetadataMembers(nil))
	remaining := len(r.remainingMetadataMembers(leaving))
	standby := diagnosis.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return node.CanJoinMetadataStore() && !leaving.Has(node.ID) && !r.status.IsUnresponsive(node.ID)
	}))
	wanted := min(members, recommendedMetadataMembers)
	missing := max(wanted-remaining, 0)
	joining := standby[:min(missing, len(standby))]
	list := actions.AddMetadataMember.UnlessEmpty(message.Nodes(joining...))
	if remaining == 0 && missing > len(joining) {
		list = append(list, actions.AddMetadataServer.For(message.Args{Count: missing - len(joining)}))
	}
	return list
}
