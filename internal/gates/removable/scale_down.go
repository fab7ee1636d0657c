package removable

import (
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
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
	// metadata-server role. It is empty if there is nothing to check.
	AddressCheck string `json:"address_check,omitempty"`

	// servers has the definition with which the manifest starts each node of Started.
	servers map[cluster.NodeID]*serverconfig.Server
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
	if _, err := resolveReadableNodes(capture, nil); err != nil {
		return nil, err
	}
	match := newManifestMatch(capture, manifest)
	return evaluateChange(version, capture, checks, &match, match.LostRoles), nil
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
	match.servers = make(map[cluster.NodeID]*serverconfig.Server)
	for _, node := range capture.Nodes.Registered(func(*snapshots.Node) bool { return true }) {
		owner, isStarted, err := matchNode(node, workloads)
		matchesAny = matchesAny || owner != nil
		switch {
		case err != nil:
			return match, err
		case isStarted && firstInvalidSetting(owner) != "":
			return match, fmt.Errorf("it gives %v an invalid %s", node.ID, firstInvalidSetting(owner))
		case isStarted:
			match.Started = append(match.Started, node.ID)
			match.servers[node.ID] = owner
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

// firstInvalidSetting returns a setting of server whose value Restate rejects at startup, or "". It
// leaves the roles to compareRoles.
func firstInvalidSetting(server *serverconfig.Server) string {
	for setting := range server.All() {
		if setting != "roles" && server.HasInvalidValue(setting, server.Release()) {
			return setting
		}
	}
	return ""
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
