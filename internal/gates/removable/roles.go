package removable

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file decides whether nodes that stay in the cluster may give up roles, and plans that. It
// makes no difference whether the operator names the role, or a manifest takes it away.

// A RoleChange is the verdict on restarting some nodes with fewer roles.
type RoleChange struct {
	Nodes []RoleLoss `json:"nodes"`
	// AddressCheck is as in ManifestMatch.
	AddressCheck string `json:"address_check,omitempty"`
	// RemainingRisk is nil unless a node gives up the role of a log server or of a metadata server.
	RemainingRisk *RemainingRisk `json:"remaining_risk,omitempty"`
	// Steps is one plan for all of Nodes. It restarts them if the answer of the report is yes.
	// Otherwise it frees their roles, and ends by asking again. It is empty if the same manifest also
	// removes nodes, because two plans would each count on the nodes that the other one changes.
	Steps []actions.Step `json:"-"`

	// awaitsRepair is true if nothing depends on the roles, but the planner allows no restart to drop them.
	awaitsRepair bool
}

// A RoleLoss is the verdict on restarting a node without some of its roles.
type RoleLoss struct {
	Node  cluster.NodeID `json:"node"`
	Roles []cluster.Role `json:"roles"`
	// Verdict is RemovalSafe, RemovalBlocked or RemovalUndecided.
	Verdict RemovalVerdict `json:"verdict"`
	// Blockers are those blockers of the node's removal that concern Roles.
	Blockers []Blocker `json:"blockers"`
}

// blockersByRole lists the blockers that show that the cluster depends on a role of a node.
// Measured with Restate 1.8.1: a voter that restarts without the metadata-server role stays a
// voter, so the store lost its quorum after two of three restarts.
var blockersByRole = map[cluster.Role][]BlockerKind{
	cluster.RoleMetadataServer: {BlockedByMetadataMembership, BlockedByMetadataAddress},
	cluster.RoleLogServer: {
		BlockedByStorageState, BlockedByOpenNodeset, BlockedBySealedNodeset, BlockedByTrimmedNodeset,
	},
	cluster.RoleWorker: {
		BlockedByMissingSnapshot, BlockedByInactiveReplica, BlockedByWorkerState,
		BlockedByReplicaSet, BlockedByNextReplicaSet,
		BlockedByLeaderPin, BlockedByLeadershipFreeze, BlockedByDefaultProvider, BlockedByLocalLoglet,
	},
}

// shortageByRole is the blocker that shows that too few nodes would keep a role.
var shortageByRole = map[cluster.Role]BlockerKind{
	cluster.RoleLogServer: BlockedByLogCapacity, cluster.RoleWorker: BlockedByPartitionCapacity,
}

// NewRoleReport evaluates restarting the selected nodes without the given role. A node that has
// already given up the role gets a verdict too, because the cluster may still need it in that role.
//
// The other arguments and the errors are those of NewRemovalReport. It is also an error if a
// selected node is not registered or has no other role, or if an entry of the nodes configuration is
// unreadable.
func NewRoleReport(
	version string, capture *evidence.Capture, checks []*lint.Rule, role cluster.Role, selectors []string,
) (*RemovalReport, error) {
	ids, err := resolveReadableNodes(capture, selectors)
	if err != nil {
		return nil, err
	}
	var losses []RoleLoss
	for _, id := range ids {
		if capture.Nodes.Class(id) != cluster.Registered {
			return nil, fmt.Errorf("%v is not registered, so it has no role to drop", id)
		} else if slices.Equal(capture.Nodes.Get(id).Roles, []cluster.Role{role}) {
			return nil, fmt.Errorf("%s is the only role of %v: to take the node out, ask without --role", role, id)
		}
		losses = append(losses, RoleLoss{Node: id, Roles: []cluster.Role{role}})
	}
	return evaluateChange(version, capture, checks, nil, losses), nil
}

// resolveReadableNodes is like diagnosis.ResolveNodeSelectors, but also requires that all entries of
// the nodes configuration are readable, because each may be that of the last node with some role.
func resolveReadableNodes(capture *evidence.Capture, selectors []string) ([]cluster.NodeID, error) {
	ids, err := diagnosis.ResolveNodeSelectors(capture, selectors)
	if err != nil {
		return nil, err
	}
	return ids, diagnosis.CheckNodesReadable(capture)
}

// evaluateChange returns the report on a change that takes roles from some nodes, as losses
// describes, and removes the nodes that match drops. match is nil without a manifest. The function
// fills in the verdicts of losses.
func evaluateChange(
	version string, capture *evidence.Capture, checks []*lint.Rule, match *ManifestMatch, losses []RoleLoss,
) *RemovalReport {
	var dropped []cluster.NodeID
	if match != nil {
		dropped = match.Dropped
	}
	affected := lists.SortedUnion(dropped, nodesLosing(losses, cluster.Roles...))
	checker := newRemovalChecker(capture, checks, affected)
	checker.selectLeaving(dropped, nodesLosing(losses, cluster.RoleMetadataServer))
	checker.evaluateRoleLosses(losses)
	report := checker.evaluateRemovals(version, dropped)
	isChecked := analyze.WhyClusterUnchecked(capture.Snapshot) == nil && checker.checked.RuleFailure() == nil
	if len(affected) == 0 && isChecked { // no node is affected, so missing evidence does not matter
		report.Undecided = []analyze.UndecidedPart{}
		if checker.status.NeedsLiveState() { // except that live state may forbid the restarts
			report.requireLiveState()
		}
	}
	report.Manifest = match
	report.RestartBans = checker.checked.RestartBans // a new configuration may restart any node
	if len(losses) == 0 {
		return report
	}
	report.RoleChange = &RoleChange{Nodes: losses, RemainingRisk: checker.riskAfterRoleLosses(losses)}
	if len(dropped) > 0 {
		return report
	}
	report.RoleChange.AddressCheck = checker.addressCheck().String()
	if match != nil {
		match.AddressCheck = report.RoleChange.AddressCheck
	}
	answer, _ := report.Decide()
	report.RoleChange.Steps = checker.planRoleLosses(losses, answer == health.Yes)
	isDrop := func(step actions.Step) bool { return step.Action == actions.DropRoles }
	hasRole := func(loss RoleLoss) bool { return slices.ContainsFunc(loss.Roles, capture.Nodes.Get(loss.Node).HasRole) }
	report.RoleChange.awaitsRepair = answer == health.Yes && slices.ContainsFunc(losses, hasRole) &&
		!slices.ContainsFunc(report.RoleChange.Steps, isDrop)
	checker.stateExceptions(report)
	return report
}

// nodesLosing returns the nodes of losses that lose one of the given roles.
func nodesLosing(losses []RoleLoss, roles ...cluster.Role) (ids []cluster.NodeID) {
	for _, loss := range losses {
		if slices.ContainsFunc(loss.Roles, func(role cluster.Role) bool { return slices.Contains(roles, role) }) {
			ids = append(ids, loss.Node)
		}
	}
	return ids
}

// evaluateRoleLosses fills in the verdict and the blockers of each of losses. Whether enough nodes
// keep a role is decided for the whole change, and not for one node at a time.
func (r *removalChecker) evaluateRoleLosses(losses []RoleLoss) {
	shortages := make(map[cluster.Role]blockerSummaries)
	for _, role := range cluster.Roles {
		if ids := nodesLosing(losses, role); len(ids) > 0 {
			shortages[role] = r.roleShortages(role, lists.SortedUnion(r.removed, ids))
		}
	}
	for i := range losses {
		loss := &losses[i]
		blockers := lists.Filter(r.collectBlockers(loss.Node), loss.isBlockedBy)
		for _, role := range lists.Filter(loss.Roles, r.capture.Nodes.Get(loss.Node).HasRole) {
			blockers = append(blockers, shortages[role]...)
		}
		loss.Verdict = r.verdictFor(loss.Node, blockers)
		loss.Blockers = analyze.OrEmpty(blockers)
	}
}

// roleShortages returns the blockers that arise because too few nodes have the given role once the
// leaving nodes no longer have it.
func (r *removalChecker) roleShortages(role cluster.Role, leaving diagnosis.NodeList) blockerSummaries {
	isShortage := func(b Blocker) bool { return b.Kind == shortageByRole[role] }
	summaries := blockerSummaries(lists.Filter(r.capacityBlockers(leaving), isShortage))
	keepers := r.capture.Nodes.Registered(func(n *snapshots.Node) bool { return n.HasRole(role) && !leaving.Has(n.ID) })
	// a cluster with an external metadata store needs no metadata server
	summaries.addIf(len(keepers) == 0 && role != cluster.RoleMetadataServer,
		BlockedByLastOfRole, "no registered node keeps the role "+string(role))
	if slices.Contains(statelessRoles, role) {
		r.addLastRunningBlocker(&summaries, role, leaving)
	}
	return summaries
}

// riskAfterRoleLosses returns the value of RoleChange.RemainingRisk. For each of the two roles, a node
// that gives it up counts as removed.
func (r *removalChecker) riskAfterRoleLosses(losses []RoleLoss) *RemainingRisk {
	without := func(role cluster.Role) *RemainingRisk {
		if ids := nodesLosing(losses, role); len(ids) > 0 {
			return r.remainingRisk(lists.SortedUnion(r.removed, ids))
		}
		return nil
	}
	logs, metadata := without(cluster.RoleLogServer), without(cluster.RoleMetadataServer)
	if logs == nil && metadata == nil {
		return nil
	}
	risk := new(RemainingRisk)
	if logs != nil {
		risk.CriticalForWrites = logs.CriticalForWrites
	}
	if metadata != nil {
		risk.CriticalForMetadata = metadata.CriticalForMetadata
	}
	risk.Warning = r.describeRisk(risk, new(sim.Budget))
	return risk
}

// isBlockedBy reports whether a blocker of the node's removal concerns one of the lost roles.
func (l *RoleLoss) isBlockedBy(blocker Blocker) bool {
	return slices.ContainsFunc(l.Roles, func(role cluster.Role) bool {
		return slices.Contains(blockersByRole[role], blocker.Kind)
	})
}

// planRoleLosses returns the value of RoleChange.Steps. isAllowed is true if the answer is yes.
// As in planRemoval, the actions of all nodes are merged.
func (r *removalChecker) planRoleLosses(losses []RoleLoss, isAllowed bool) []actions.Step {
	var freeing, ending actions.List
	var blockers []Blocker
	for _, loss := range losses {
		node := r.capture.Nodes.Get(loss.Node)
		if roles := lists.Filter(loss.Roles, node.HasRole); isAllowed && len(roles) > 0 {
			ending = append(ending, actions.DropRoles.For(message.Args{Nodes: []cluster.NodeID{node.ID}, Roles: roles}))
		}
		if slices.Contains(loss.Roles, cluster.RoleWorker) {
			freeing = append(freeing, r.dataActions(node)...)
		}
		freeing = slices.Concat(freeing, r.drainActions(node, loss.Blockers),
			retire.Roles(r.capture.Snapshot, r.references, r.references.Lookup(node.ID), loss.Roles))
		blockers = append(blockers, loss.Blockers...)
	}
	if isAllowed || !canPlanRemoval(r.capture) { // without an action, there is no step
		return r.distributeSteps(nil, nil, ending, nil)
	}
	for _, role := range cluster.Roles {
		args := message.Args{Nodes: nodesLosing(losses, role), Roles: []cluster.Role{role}}
		if len(args.Nodes) > 0 {
			ending = append(ending, actions.RecheckRemovable.For(args))
		}
	}
	ending = slices.Concat(r.checked.RestartBans.Stated().Repairs(), ending)
	all := nodesLosing(losses, cluster.Roles...)
	if r.needsLiveState && len(blockers) == 0 { // only ask again
		return r.distributeSteps(nil, nil, ending, nil)
	} else if r.needsRepairBeforeDrain(nil, all) {
		return r.distributeSteps(nil, planner.Goals(r.status), ending, nil)
	}
	repairs := planner.GoalsBeforeRemoval(r.status)
	if slices.ContainsFunc(blockers, awaitsOtherNodes) || len(r.status.Unresponsive) > 0 {
		repairs = planner.Goals(r.status)
	}
	goals := []remedies.Goal{{Actions: freeing}}
	shared := slices.Concat(capacityActions(blockers),
		r.metadataReplacements(nodesLosing(losses, cluster.RoleMetadataServer)), r.repositoryActions(all, goals), ending)
	return r.distributeSteps(nil, repairs, shared, goals)
}
