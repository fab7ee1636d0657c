package removable

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// planRoleLosses returns the value of change.Steps. isAllowed is true if the answer is yes. As in
// planRemoval, the actions of all nodes are merged.
func (r *removalChecker) planRoleLosses(change *RoleChange, isAllowed bool) []actions.Step {
	losses := change.Nodes
	if isAllowed {
		return r.distributeSteps(nil, nil, slices.Concat(r.rolloutActions(losses), r.dropActions(losses)), nil)
	} else if !canPlanRemoval(r.capture) {
		return nil
	}
	var freeing actions.List
	var blockers []Blocker
	for _, loss := range losses {
		node := r.capture.Nodes.Get(loss.Node)
		if slices.Contains(loss.Roles, cluster.RoleWorker) {
			freeing = append(freeing, r.dataActions(node)...)
		}
		freeing = slices.Concat(freeing, r.drainActions(node, loss.Blockers),
			retire.Roles(r.capture.Snapshot, r.references, r.references.Lookup(node.ID), loss.Roles))
		blockers = append(blockers, loss.Blockers...)
	}
	ending := slices.Concat(r.checked.RestartBans.Stated().Repairs(), r.recheckRoleActions(losses))
	all := nodesLosing(losses, cluster.Roles...)
	awaitsRepair := change.restarts.isRefused()
	if r.needsLiveState && len(blockers) == 0 && !awaitsRepair { // only ask again
		return r.distributeSteps(nil, nil, ending, nil)
	} else if awaitsRepair || r.needsRepairBeforeDrain(nil, all) {
		return r.distributeSteps(nil, planner.Goals(r.status), ending, nil)
	}
	repairs := planner.GoalsBeforeRemoval(r.status)
	if slices.ContainsFunc(blockers, awaitsOtherNodes) || len(r.status.Unresponsive) > 0 {
		repairs = planner.Goals(r.status)
	}
	goals := []remedies.Goal{{Actions: freeing}}
	shared := slices.Concat(capacityActions(blockers), r.addressActions(blockers, change.unmatchedClients...),
		r.metadataReplacements(r.demoted), r.repositoryActions(all, goals), ending)
	return r.distributeSteps(nil, repairs, shared, goals)
}

// rolloutActions returns the restart of the nodes that keep their roles, but need the addresses that the
// manifest gives them.
func (r *removalChecker) rolloutActions(losses []RoleLoss) actions.List {
	ids := lists.Without(r.correctedByManifest, nodesLosing(losses, cluster.Roles...))
	if len(ids) == 0 {
		return nil
	}
	restart := actions.RestartWithChange.For(message.Nodes(ids...))
	restart.Do = restart.Args.Expand(
		"Apply the manifest to {nodes}, to correct metadata-client.addresses. Restart {that node|one node at a time}.")
	return actions.List{restart}
}

// dropActions returns the restarts that drop the roles of losses. Nodes that drop the same roles share
// one action, and each node restarts only once.
func (r *removalChecker) dropActions(losses []RoleLoss) (list actions.List) {
	heldRoles := func(loss RoleLoss) []cluster.Role {
		return lists.Filter(loss.Roles, r.capture.Nodes.Get(loss.Node).HasRole)
	}
	for _, alike := range lists.GroupBy(losses, func(loss RoleLoss) string { return fmt.Sprint(heldRoles(loss)) }) {
		args := message.Args{Nodes: nodesLosing(alike, cluster.Roles...), Roles: heldRoles(alike[0])}
		if len(args.Roles) == 0 {
			continue
		}
		drop := actions.DropRoles.For(args)
		for _, check := range []message.Message{r.demotionAddressCheck(), r.standbyCheck()} {
			if check != nil && slices.Contains(args.Roles, cluster.RoleMetadataServer) {
				drop.Preconditions = append(drop.Preconditions, actions.Instruction{Text: check, IsLasting: true})
			}
		}
		if served := lists.Filter(args.Roles, isStatelessRole); len(served) > 0 {
			drop.Preconditions = append(drop.Preconditions, actions.Instruction{Text: message.New(
				"Point the clients, load balancers and health probes that use the {} port of {} "+
					"at nodes that keep the role.", wording.JoinOr(served), args.Nodes)})
		}
		list = append(list, drop)
	}
	return list
}

// recheckRoleActions returns the actions that ask about losses again. Each asks about all nodes that
// lose its roles, because the cluster may be able to spare each of them, but not all. If a manifest sets
// addresses, the answer depends on them, so one action asks about that manifest.
func (r *removalChecker) recheckRoleActions(losses []RoleLoss) (list actions.List) {
	losers := func(role cluster.Role) string { return fmt.Sprint(nodesLosing(losses, role)) }
	for _, roles := range lists.GroupBy(cluster.Roles, losers) {
		args := message.Args{Nodes: nodesLosing(losses, roles...), Roles: roles}
		list = append(list, actions.RecheckRemovable.UnlessEmpty(args)...)
	}
	if len(r.listedInManifest) > 0 {
		list = list[:1]
		list[0].Do = message.New("Check whether the manifest can be applied now.")
		list[0].Command = message.New("restate-lint removable MANIFEST " + actions.NewCapture)
	}
	return list
}
