package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// LayoutNodes describes the entries of the nodes configuration, followed by the unknown nodes
// that logs reference. capture must have a nodes configuration.
func LayoutNodes(capture *evidence.Capture, status *health.Status) []NodeDescription {
	usages := countNodeUsages(capture.Logs)
	described := []NodeDescription{}
	add := func(node NodeDescription, id cluster.NodeID) {
		if capture.Logs != nil {
			node.Usage = cmp.Or(usages[id], new(NodeUsage))
		}
		described = append(described, node)
	}
	for node := range capture.Nodes.All() {
		described := describeNode(node, capture.Nodes.Class(node.ID))
		if !node.Removed {
			described.Liveness = nodeLiveness(capture, status, node.ID)
		}
		add(described, node.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(usages)) {
		if capture.Nodes.Get(id) == nil {
			add(NodeDescription{Node: id, Class: LookupMember(capture, id).Class}, id)
		}
	}
	return described
}

// countNodeUsages returns the usage of every node that is in a nodeset or is the sequencer of an
// open segment. logs may be nil.
func countNodeUsages(logs *snapshots.Logs) map[cluster.NodeID]*NodeUsage {
	// Consecutive segments often share a placement, so its members are visited once for all.
	type run struct {
		placement    *snapshots.Placement
		open, sealed int
	}
	var current run
	usages := make(map[cluster.NodeID]*NodeUsage)
	var byID cluster.IDMap[cluster.NodeID, *NodeUsage] // the same as usages, and faster to look up
	usageOf := func(id cluster.NodeID) *NodeUsage {
		usage := byID.Get(id)
		if usage == nil {
			usage = new(NodeUsage)
			usages[id] = usage
			byID.Set(id, usage)
		}
		return usage
	}
	flush := func() {
		if current.placement == nil {
			return
		}
		nodeset := current.placement.Nodeset
		if current.placement.MemberCounts.Distinct != len(nodeset) {
			nodeset = slices.Compact(slices.Sorted(slices.Values(nodeset)))
		}
		for _, id := range nodeset {
			usage := usageOf(id)
			usage.Open += current.open
			usage.Sealed += current.sealed
		}
	}
	for log := range logs.All() {
		for i := range log.Segments {
			segment := &log.Segments[i]
			if segment.Placement != current.placement {
				flush()
				current = run{placement: segment.Placement}
			}
			if segment.Placement != nil && log.IsOpen(i) {
				current.open++
				usageOf(segment.Sequencer.ID).Sequencer++
			} else {
				current.sealed++
			}
		}
	}
	flush()
	return usages
}

// nodeLiveness returns evidence.Alive or evidence.Dead for the node id according to status, or ""
// if the capture has no liveness data for the node.
func nodeLiveness(capture *evidence.Capture, status *health.Status, id cluster.NodeID) evidence.NodeState {
	switch {
	case status.Basis == health.MetadataOnly || capture.Live.Node(id) == nil:
		return ""
	case status.IsUnresponsive(id):
		return evidence.Dead
	}
	return evidence.Alive
}

// describeNode describes an entry of the nodes configuration. A removed or unreadable entry has
// only an id and a class.
func describeNode(node *snapshots.Node, class cluster.Class) NodeDescription {
	return NodeDescription{
		Node:          node.ID,
		Class:         class,
		Name:          node.Name,
		Generation:    node.Generation.Generation,
		Address:       node.Address,
		Roles:         slices.Sorted(slices.Values(node.Roles)),
		Location:      node.Location,
		StorageState:  node.StorageState,
		WorkerState:   node.WorkerState,
		MetadataState: node.MetadataServerState,
		Release:       node.Release,
	}
}

// LookupMember returns the nodeset member with the given id. Its class is undetermined if the node
// has no entry and the nodes configuration is missing or incomplete.
func LookupMember(capture *evidence.Capture, id cluster.NodeID) cluster.Member {
	nodes := capture.Nodes
	if nodes == nil {
		return cluster.Member{Node: id}
	}
	if nodes.Get(id) == nil && !capture.IsFullyCaptured(documents.NodesConfig) {
		return cluster.Member{Node: id}
	}
	return nodes.Member(id)
}
