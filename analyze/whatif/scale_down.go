package whatif

import (
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
)

// A ManifestMatch compares the nodes that a manifest starts with the registered ones, by node name.
// Its lists are in ascending order, and are empty if Unknown is set.
type ManifestMatch struct {
	Name text.Untrusted `json:"name"`
	// Started are the registered nodes that the manifest starts, and Dropped those that it no longer
	// starts.
	Started []cluster.NodeID `json:"started"`
	Dropped []cluster.NodeID `json:"dropped"`
	// Unrelated are named like none of the manifest's StatefulSets. They are deployed by other
	// means, or their StatefulSet was deleted.
	Unrelated []cluster.NodeID `json:"unrelated"`
	// Unknown says why the manifest cannot be matched, and is empty if it can.
	Unknown string `json:"unknown,omitempty"`
}

// NewScaleDownReport evaluates the removal of the registered nodes of s that a compose file, a
// Kubernetes manifest or Helm values no longer start. manifest is that file, read as a capture. The
// report has no nodes if none is dropped, or if that is unknown. It returns analyze.ErrNoNodes if
// the nodes configuration is missing or incomplete.
func NewScaleDownReport(version string, s, manifest *snapshots.Snapshot) (*RemovalReport, error) {
	if _, err := analyze.ResolveNodeSelectors(s, nil); err != nil {
		return nil, err
	} else if err := analyze.CheckNodesReadable(s); err != nil {
		return nil, err
	}
	match, err := matchManifest(s, manifest.Configs)
	if err == nil && manifest.HasDamagedFiles() {
		err = errors.New("a file that the manifest uses is unreadable")
	}
	if err != nil {
		match = ManifestMatch{Unknown: err.Error()}
	}
	match.Name = manifest.Name
	match.Started, match.Dropped = analyze.OrEmpty(match.Started), analyze.OrEmpty(match.Dropped)
	match.Unrelated = analyze.OrEmpty(match.Unrelated)
	report := &RemovalReport{
		Header: analyze.NewHeader(version, s), Nodes: []NodeRemoval{}, Undecided: []analyze.UndecidedPart{}, Gaps: analyze.ListGaps(s),
	}
	if len(match.Dropped) == 0 {
		report.Status = remediation.Diagnose(s)
	} else {
		report = evaluateRemovals(version, s, match.Dropped, false)
	}
	report.Manifest = &match
	return report, nil
}

// A workload is a container definition, with the names of its nodes.
type workload struct {
	*serverconfig.Server
	names serverconfig.NodeNames
}

// matchManifest sorts the registered nodes by what the workloads among servers do with them. Names
// are matched and never ids, because pods get their ids in the order in which they join.
func matchManifest(s *snapshots.Snapshot, servers []*serverconfig.Server) (match ManifestMatch, err error) {
	workloads, err := workloadsOf(s.ClusterName(), servers)
	if err != nil {
		return match, err
	}
	// A deleted compose service leaves no trace, whereas a StatefulSet names the nodes that it lost.
	coversAll := slices.ContainsFunc(workloads, func(w workload) bool { return !w.names.IsNumbered })
	matchesAny := false
	for _, node := range s.Nodes.Registered(func(*snapshots.Node) bool { return true }) {
		isOwned, isStarted, err := matchNode(node, workloads)
		switch matchesAny = matchesAny || isOwned; {
		case err != nil:
			return match, err
		case isStarted:
			match.Started = append(match.Started, node.ID)
		case isOwned || coversAll:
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

// workloadsOf returns the workloads among servers that do not belong to a cluster with another name.
func workloadsOf(clusterName text.Untrusted, servers []*serverconfig.Server) (workloads []workload, err error) {
	for _, server := range servers {
		if server.Container == nil || server.ClusterName != "" && server.ClusterName != clusterName {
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

// matchNode reports whether node is named like the nodes of a workload, and whether that workload
// starts it. It returns an error if the manifest is ambiguous, or describes another cluster.
func matchNode(node *snapshots.Node, workloads []workload) (isOwned, isStarted bool, err error) {
	for _, w := range workloads {
		owns, starts := w.names.Match(string(node.Name))
		forcedID, _ := w.Get("force-node-id").(int64)
		switch {
		case !owns:
		case isOwned && starts != isStarted:
			return false, false, fmt.Errorf("several workloads have a node named %s, and only some start it", node.Name)
		case forcedID != 0 && forcedID != int64(node.ID):
			return false, false, fmt.Errorf("%s is registered as %v, but has force-node-id %d", node.Name, node.ID, forcedID)
		default:
			isOwned, isStarted = true, starts
		}
	}
	return isOwned, isStarted, nil
}
