package removable

import (
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A ManifestMatch compares the nodes that a manifest starts with the registered ones, by node name.
// Its lists are in ascending order, and are empty if Unknown is set.
type ManifestMatch struct {
	Name text.Untrusted `json:"name"`
	// Started are the registered nodes that the manifest starts, and Dropped those that it no
	// longer starts.
	Started []cluster.NodeID `json:"started"`
	Dropped []cluster.NodeID `json:"dropped"`
	// Unrelated are named like none of the manifest's StatefulSets. They are deployed by other
	// means, or their StatefulSet was deleted.
	Unrelated []cluster.NodeID `json:"unrelated"`
	// LostRoles lists the started nodes that have a role which the manifest does not give them.
	LostRoles []RoleLoss `json:"lost_roles,omitempty"`
	// UnknownRoles are the started nodes whose roles the manifest does not show.
	UnknownRoles []cluster.NodeID `json:"unknown_roles,omitempty"`
	// Unknown says why the manifest cannot be matched, and is empty if it can.
	Unknown string `json:"unknown,omitempty"`
	// AddressCheck tells the operator which metadata-client.addresses to check before a node loses the
	// metadata-server role. It is empty if there is nothing to check. It is also empty if the manifest
	// drops a node, because the steps of that removal contain the check.
	AddressCheck string `json:"address_check,omitempty"`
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
		BlockedByLogCapacity,
	},
	cluster.RoleWorker: {
		BlockedByMissingSnapshot, BlockedByInactiveReplica, BlockedByWorkerState,
		BlockedByReplicaSet, BlockedByNextReplicaSet,
		BlockedByLeaderPin, BlockedByLeadershipFreeze, BlockedByLocalLoglet, BlockedByPartitionCapacity,
	},
}

// NewScaleDownReport evaluates what a new compose file or Kubernetes manifest would take away from
// the captured cluster: the registered nodes that it no longer starts, and the roles that it no
// longer gives to the other nodes. manifest is that file, loaded as a capture. version and checks
// are as for NewRemovalReport.
//
// The Nodes of the report are empty if the manifest does not drop any node, or if it cannot be
// matched with the nodes. The error is diagnosis.ErrNoNodes if the nodes configuration is missing
// or incomplete.
func NewScaleDownReport(
	version string, capture, manifest *evidence.Capture, checks []*lint.Rule,
) (*RemovalReport, error) {
	if _, err := diagnosis.ResolveNodeSelectors(capture, nil); err != nil {
		return nil, err
	}
	if err := diagnosis.CheckNodesReadable(capture); err != nil {
		return nil, err
	}
	match := newManifestMatch(capture, manifest)
	affected := slices.Clone(match.Dropped)
	for _, loss := range match.LostRoles {
		affected = append(affected, loss.Node)
	}
	slices.Sort(affected)
	checker := newRemovalChecker(capture, checks, affected)
	checker.selectLeaving(match.Dropped, match.nodesLosing(cluster.RoleMetadataServer))
	checker.evaluateRoleLosses(&match)
	if len(match.Dropped) == 0 { // otherwise the steps of the removal contain this check
		match.AddressCheck = checker.addressCheck().String()
	}
	report := checker.evaluateRemovals(version, match.Dropped)
	isChecked := analyze.WhyClusterUnchecked(capture.Snapshot) == nil && checker.checked.RuleFailure() == nil
	if len(affected) == 0 && isChecked { // no node is affected, so missing evidence does not matter
		report.Undecided = []analyze.UndecidedPart{}
		if checker.status.NeedsLiveState() { // except that live state may forbid the restarts
			report.requireLiveState()
		}
	}
	report.Manifest = &match
	report.RestartBans = checker.checked.RestartBans // a new manifest may restart any node
	return report, nil
}

// newManifestMatch compares manifest with the nodes of capture. If that fails, the result has the
// reason in Unknown.
func newManifestMatch(capture, manifest *evidence.Capture) ManifestMatch {
	match, err := matchManifest(capture, manifest.Configs)
	if err != nil {
		match = ManifestMatch{Unknown: err.Error()}
	} else if manifest.HasDamagedFiles() {
		match = ManifestMatch{Unknown: "a file that the manifest uses is unreadable"}
	}
	match.Name = manifest.Name
	match.Started = analyze.OrEmpty(match.Started)
	match.Dropped = analyze.OrEmpty(match.Dropped)
	match.Unrelated = analyze.OrEmpty(match.Unrelated)
	return match
}

// evaluateRoleLosses fills in the verdict and the blockers of each of match.LostRoles.
func (r *removalChecker) evaluateRoleLosses(match *ManifestMatch) {
	holders := make(map[cluster.Role]int) // after the change
	for _, id := range slices.Concat(match.Started, match.Unrelated) {
		for _, role := range r.capture.Nodes.Get(id).Roles {
			holders[role]++
		}
	}
	for _, loss := range match.LostRoles {
		for _, role := range loss.Roles {
			holders[role]--
		}
	}
	for i := range match.LostRoles {
		loss := &match.LostRoles[i]
		all := r.collectBlockers(loss.Node)
		blockers := blockerSummaries(lists.Filter(all, loss.isBlockedBy))
		for _, role := range loss.Roles {
			// a cluster with an external metadata store needs no metadata server
			if holders[role] == 0 && role != cluster.RoleMetadataServer {
				blockers.add(BlockedByLastOfRole, "no registered node keeps the role "+string(role))
			}
			if slices.Contains(statelessRoles, role) {
				r.addLastRunningBlocker(&blockers, role, lists.SortedUnion(match.Dropped, match.nodesLosing(role)))
			}
		}
		loss.Verdict = r.verdictFor(loss.Node, blockers)
		loss.Blockers = analyze.OrEmpty(blockers)
	}
}

// nodesLosing returns the nodes that the manifest still starts, but from which it takes away the
// given role.
func (m *ManifestMatch) nodesLosing(role cluster.Role) (ids []cluster.NodeID) {
	for _, loss := range m.LostRoles {
		if slices.Contains(loss.Roles, role) {
			ids = append(ids, loss.Node)
		}
	}
	return ids
}

// isBlockedBy reports whether a blocker of the node's removal concerns one of the lost roles.
func (l *RoleLoss) isBlockedBy(blocker Blocker) bool {
	return slices.ContainsFunc(l.Roles, func(role cluster.Role) bool {
		return slices.Contains(blockersByRole[role], blocker.Kind)
	})
}

// A workload is a container definition in a compose file or Kubernetes manifest, with the names of
// the nodes that it runs.
type workload struct {
	*serverconfig.Server
	names serverconfig.NodeNames
}

// matchManifest classifies each registered node by whether the given servers of a manifest start
// it, drop it, or are unrelated to it. It matches nodes by name and never by id, because pods get
// their ids in the order in which they join.
func matchManifest(capture *evidence.Capture, servers []*serverconfig.Server) (match ManifestMatch, err error) {
	workloads, err := workloadsOf(capture.ClusterName(), servers)
	if err != nil {
		return match, err
	}
	// A deleted compose service leaves no trace, whereas a StatefulSet names the nodes that it
	// lost.
	coversAll := slices.ContainsFunc(workloads, func(w workload) bool { return !w.names.IsNumbered })
	matchesAny := false
	for _, node := range capture.Nodes.Registered(func(*snapshots.Node) bool { return true }) {
		owner, isStarted, err := matchNode(node, workloads)
		matchesAny = matchesAny || owner != nil
		switch {
		case err != nil:
			return match, err
		case isStarted:
			match.Started = append(match.Started, node.ID)
			match.compareRoles(node, owner)
		case owner != nil || coversAll:
			match.Dropped = append(match.Dropped, node.ID)
		default:
			match.Unrelated = append(match.Unrelated, node.ID)
		}
	}
	if !matchesAny {
		return match, errors.New("no registered node has a name that the manifest would give it")
	}
	return match, nil
}

// compareRoles compares the roles of a registered node with those of the server that starts it in
// the manifest. It adds the roles that the node would lose to m.LostRoles. If the server's roles
// are not known, it adds the node to m.UnknownRoles.
func (m *ManifestMatch) compareRoles(node *snapshots.Node, server *serverconfig.Server) {
	roles, ok := server.Roles()
	lost := slices.DeleteFunc(slices.Clone(cluster.Roles), func(role cluster.Role) bool {
		return !node.HasRole(role) || slices.Contains(roles, role)
	})
	if !ok {
		m.UnknownRoles = append(m.UnknownRoles, node.ID)
	} else if len(lost) > 0 {
		m.LostRoles = append(m.LostRoles, RoleLoss{Node: node.ID, Roles: lost})
	}
}

// workloadsOf returns the workloads among servers that do not belong to a cluster with another
// name.
func workloadsOf(clusterName text.Untrusted, servers []*serverconfig.Server) (workloads []workload, err error) {
	for _, server := range servers {
		inOtherCluster := server.ClusterName != "" && server.ClusterName != clusterName
		if server.Container == nil || inOtherCluster {
			continue
		}
		names, err := server.NodeNames()
		if err != nil {
			return nil, fmt.Errorf("%s %w", server.Container.Name, err)
		}
		workloads = append(workloads, workload{server, names})
	}
	if len(workloads) == 0 {
		return nil, fmt.Errorf("the manifest starts no server of the cluster %s", clusterName)
	}
	return workloads, nil
}

// matchNode finds the workload whose node names match the name of node. It returns that workload's
// server, or nil if there is none, and whether the workload starts the node. It returns an error if
// the manifest is ambiguous, or describes another cluster.
func matchNode(node *snapshots.Node, workloads []workload) (owner *serverconfig.Server, isStarted bool, err error) {
	for _, w := range workloads {
		owns, starts := w.names.Match(string(node.Name))
		forcedID, _ := w.Get("force-node-id").(int64)
		switch {
		case !owns:
		case owner != nil && starts != isStarted:
			return nil, false, fmt.Errorf("several workloads have a node named %s, and only some start it", node.Name)
		case owner != nil && starts && !haveSameRoles(owner, w.Server):
			return nil, false, fmt.Errorf("several workloads start a node named %s, with different roles", node.Name)
		case forcedID != 0 && forcedID != int64(node.ID):
			return nil, false, fmt.Errorf("%s is registered as %v, but has force-node-id %d",
				node.Name, node.ID, forcedID)
		default:
			owner, isStarted = w.Server, starts
		}
	}
	return owner, isStarted, nil
}

func haveSameRoles(a, b *serverconfig.Server) bool {
	rolesOfA, isAKnown := a.Roles()
	rolesOfB, isBKnown := b.Roles()
	slices.Sort(rolesOfA)
	slices.Sort(rolesOfB)
	return isAKnown == isBKnown && slices.Equal(rolesOfA, rolesOfB)
}
