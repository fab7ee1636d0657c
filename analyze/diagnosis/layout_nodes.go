package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// LayoutNodes describes the entries of the nodes configuration, followed by the unknown nodes
// that logs reference. capture must have a nodes configuration.
func LayoutNodes(capture *evidence.Capture, status *health.Status) []NodeDescription {
	usages := countNodeUsages(capture.Logs)
	described := []NodeDescription{}
	for node := range capture.Nodes.All() {
		description := describeNode(node, capture.Nodes.Class(node.ID))
		if !node.Removed {
			description.Liveness = NodeLiveness(capture, status, node.ID)
		}
		if capture.Logs != nil {
			description.Usage = cmp.Or(usages[node.ID], new(NodeUsage))
		}
		described = append(described, description)
	}
	for _, id := range slices.Sorted(maps.Keys(usages)) {
		if capture.Nodes.Get(id) == nil {
			class := LookupMember(capture, id).Class
			described = append(described, NodeDescription{Node: id, Class: class, Usage: usages[id]})
		}
	}
	return described
}

// countNodeUsages returns the usage of every node that is in a nodeset or is the sequencer of an
// open segment. logs may be nil.
func countNodeUsages(logs *snapshots.Logs) map[cluster.NodeID]*NodeUsage {
	counter := usageCounter{usages: make(map[cluster.NodeID]*NodeUsage)}
	var run segmentRun
	for log := range logs.All() {
		for i := range log.Segments {
			segment := &log.Segments[i]
			if segment.Placement != run.placement {
				counter.addRun(run)
				run = segmentRun{placement: segment.Placement}
			}
			if segment.Placement != nil && log.IsOpen(i) {
				run.open++
				counter.usageOf(segment.Sequencer.ID).Sequencer++
			} else {
				run.sealed++
			}
		}
	}
	counter.addRun(run)
	return counter.usages
}

// A segmentRun counts consecutive segments that share a placement, so that its members are visited
// once for all of them.
type segmentRun struct {
	placement    *snapshots.Placement
	open, sealed int
}

type usageCounter struct {
	usages map[cluster.NodeID]*NodeUsage
	byID   cluster.IDMap[cluster.NodeID, *NodeUsage] // the same as usages, and faster to look up
}

// usageOf returns the entry for a node, creating it if necessary.
func (c *usageCounter) usageOf(id cluster.NodeID) *NodeUsage {
	usage := c.byID.Get(id)
	if usage == nil {
		usage = new(NodeUsage)
		c.usages[id] = usage
		c.byID.Set(id, usage)
	}
	return usage
}

// addRun counts the segments of run for each distinct member of their nodeset.
func (c *usageCounter) addRun(run segmentRun) {
	if run.placement == nil {
		return
	}
	nodeset := run.placement.Nodeset
	if run.placement.MemberCounts.Distinct != len(nodeset) {
		nodeset = slices.Compact(slices.Sorted(slices.Values(nodeset)))
	}
	for _, id := range nodeset {
		usage := c.usageOf(id)
		usage.Open += run.open
		usage.Sealed += run.sealed
	}
}

// NodeLiveness returns evidence.Alive or evidence.Dead for the node id according to status, or ""
// if the capture has no liveness data for the node.
func NodeLiveness(capture *evidence.Capture, status *health.Status, id cluster.NodeID) evidence.NodeState {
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
		Lifecycle:     node.Lifecycle(),
	}
}

// LookupMember returns the nodeset member with the given id. Its class is undetermined if the node
// has no entry and the nodes configuration is missing or incomplete.
func LookupMember(capture *evidence.Capture, id cluster.NodeID) cluster.Member {
	if capture.Nodes == nil {
		return cluster.Member{Node: id}
	}
	return capture.Nodes.Member(id)
}
