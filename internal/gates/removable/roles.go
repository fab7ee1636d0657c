package removable

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file decides whether nodes that stay in the cluster may give up roles. It makes no
// difference whether the operator names the role, or a manifest takes it away.

// A RoleChange is the verdict on restarting some nodes with fewer roles.
type RoleChange struct {
	Nodes []RoleLoss `json:"nodes"`
	// AddressCheck is as in ManifestMatch. The step that drops the role has this check too.
	AddressCheck string `json:"address_check,omitempty"`
	// RemainingRisk is nil unless a node gives up the role of a log server or of a metadata server.
	RemainingRisk *RemainingRisk `json:"remaining_risk,omitempty"`
	// Steps is one plan for all of Nodes. It restarts them if the answer of the report is yes.
	// Otherwise it frees their roles, and ends by asking again. It is empty if the same manifest also
	// removes nodes, because two plans would each count on the nodes that the other one changes.
	Steps []actions.Step `json:"-"`

	// restarts is the decision on the restarts that drop the roles. It is zero if a role is still needed.
	restarts restartDecision
	// unmatchedClients are the nodes whose metadata-client.addresses may lead to a demoted node, because
	// it has an address of no known node.
	unmatchedClients []cluster.NodeID
}

// A RoleLoss is the verdict on restarting a node without some of its roles.
type RoleLoss struct {
	Node  cluster.NodeID `json:"node"`
	Roles []cluster.Role `json:"roles"`
	// Verdict is RemovalSafe, RemovalBlocked or RemovalUndecided.
	Verdict RemovalVerdict `json:"verdict"`
	// Blockers are those blockers of the node's removal that concern Roles.
	Blockers []Blocker `json:"blockers"`

	// needed are those of Roles that have a blocker. A list of addresses is no blocker of any role.
	needed []cluster.Role
}

// blockersByRole lists the blockers that show that the cluster depends on a role of a node.
// Measured with Restate 1.8.1: a voter that restarts without the metadata-server role stays a
// voter, so the store lost its quorum after two of three restarts.
var blockersByRole = map[cluster.Role][]BlockerKind{
	cluster.RoleMetadataServer: {BlockedByMetadataMembership},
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

// NewRoleReport evaluates restarting the selected nodes without the given roles. A node that has
// already given up a role gets a verdict too, because the cluster may still need it in that role.
//
// The other arguments and the errors are those of NewRemovalReport. It is also an error if a
// selected node is not registered or has no other role, or if an entry of the nodes configuration is
// unreadable.
func NewRoleReport(
	version string, capture *evidence.Capture, checks []*lint.Rule, roles []cluster.Role, selectors []string,
) (*RemovalReport, error) {
	ids, err := resolveReadableNodes(capture, selectors)
	if err != nil {
		return nil, err
	}
	isDropped := func(role cluster.Role) bool { return slices.Contains(roles, role) }
	var losses []RoleLoss
	for _, id := range ids {
		if capture.Nodes.Class(id) != cluster.Registered {
			return nil, fmt.Errorf("%v is not registered, so it has no role to drop", id)
		} else if own := capture.Nodes.Get(id).Roles; len(own) > 0 && lists.All(own, isDropped) {
			return nil, fmt.Errorf("%s the only %s of %v: to take the node out, ask without --role",
				wording.ListWithVerb(own, "is", "are"), wording.Plural(len(own), "role", "roles"), id)
		}
		losses = append(losses, RoleLoss{Node: id, Roles: lists.Filter(cluster.Roles, isDropped)})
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
	checker := newRemovalChecker(capture, checks, affected, slices.Concat(dropped, nodesLosing(losses, cluster.RoleWorker)))
	checker.removed, checker.demoted = dropped, nodesLosing(losses, cluster.RoleMetadataServer)
	if match != nil {
		checker.applyManifest(match.servers)
	}
	unmatchedClients := checker.recordUnmatchedAddresses()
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
	change := &RoleChange{
		Nodes: losses, RemainingRisk: checker.riskAfterRoleLosses(losses), restarts: checker.decideRestarts(losses),
		unmatchedClients: unmatchedClients,
	}
	report.RoleChange, change.AddressCheck = change, checker.demotionAddressCheck().String()
	if match != nil {
		match.AddressCheck = change.AddressCheck
	}
	if len(dropped) == 0 {
		answer, _ := report.Decide()
		change.Steps = checker.planRoleLosses(change, answer == health.Yes)
		checker.stateExceptions(report)
	}
	return report
}

// A restartDecision states whether the nodes that give up roles may restart, one at a time.
type restartDecision struct {
	// Decision is that on the stop of node, which is the first node with a refusal or, if there is none,
	// the first one in doubt. Both are zero if each of the nodes may stop.
	health.Decision
	node cluster.NodeID
	// withDowntime are the nodes whose restart interrupts a healthy cluster that has no redundancy.
	withDowntime []cluster.NodeID
}

func (d *restartDecision) isRefused() bool { return d.Answer == health.No || d.Answer == health.Wait }

// decideRestarts returns the value of RoleChange.restarts. A manifest that also removes nodes stops those
// at once, so each restart has to do without them.
func (r *removalChecker) decideRestarts(losses []RoleLoss) (restarts restartDecision) {
	if slices.ContainsFunc(losses, func(loss RoleLoss) bool { return loss.Verdict == RemovalBlocked }) {
		return restarts
	}
	for _, loss := range losses {
		if !slices.ContainsFunc(loss.Roles, r.capture.Nodes.Get(loss.Node).HasRole) || restarts.isRefused() {
			continue
		}
		stop := r.checked.MayStopWithDowntime(&r.budget, lists.SortedUnion(r.removed, []cluster.NodeID{loss.Node})...)
		switch {
		case stop.Answer == health.Yes && stop.Loss.IsCertain():
			restarts.withDowntime = append(restarts.withDowntime, loss.Node)
		case stop.Answer == health.Yes, stop.Obstacle == health.NoLiveState: // verdictFor asks for live state
		case stop.Answer != health.Undecided || restarts.Answer == "":
			restarts.Decision, restarts.node = stop, loss.Node
		}
	}
	return restarts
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
	exiting, stranded := r.nodesWithOutlook(health.StartCanFail), r.nodesWithOutlook(health.StartMustFail)
	for i := range losses {
		loss := &losses[i]
		held := lists.Filter(loss.Roles, r.capture.Nodes.Get(loss.Node).HasRole)
		blockers := blockerSummaries(lists.Filter(r.collectBlockers(loss.Node), func(b Blocker) bool {
			return slices.ContainsFunc(loss.Roles, b.concerns)
		}))
		loss.needed = lists.Filter(loss.Roles, func(role cluster.Role) bool {
			return slices.ContainsFunc(blockers, func(b Blocker) bool { return b.concerns(role) }) ||
				slices.Contains(held, role) && len(shortages[role]) > 0
		})
		if slices.Contains(r.demoted, loss.Node) { // which matters to the next start of every node
			addAddressBlocker(&blockers, exiting, stranded)
		} else if len(held) > 0 { // dropping any role takes a restart, and so does a new list in a manifest
			restarts := func(id cluster.NodeID) bool { return id == loss.Node || slices.Contains(r.worsenedByManifest, id) }
			addAddressBlocker(&blockers, lists.Filter(exiting, restarts), lists.Filter(stranded, restarts))
		}
		for _, role := range held {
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
	if isStatelessRole(role) {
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

// concerns reports whether b, a blocker of a node's removal, shows that the cluster needs the given role
// of that node.
func (b Blocker) concerns(role cluster.Role) bool {
	return slices.Contains(blockersByRole[role], b.Kind)
}
