package sim

import (
	"fmt"
	"slices"

	"restate-lint/snapshots/cluster"
)

// nodeTraits holds all that queries can read about a node, apart from its id and its links.
type nodeTraits struct {
	state Node // without its entry of the nodes configuration, which the other fields describe

	roles               string
	location            cluster.Location
	storageState        cluster.StorageState
	workerState         cluster.WorkerState
	metadataServerState cluster.MetadataServerState
	release             cluster.Release
	unreadable          bool
}

func traitsOf(node Node) nodeTraits {
	entry := node.Node
	node.Node = nil
	return nodeTraits{
		state: node, roles: fmt.Sprintf("%q", entry.Roles), location: entry.Location,
		storageState: entry.StorageState, workerState: entry.WorkerState, metadataServerState: entry.MetadataServerState,
		release: entry.Release, unreadable: entry.Unreadable,
	}
}

// classifyNodes divides the nodes into classes of interchangeable ones, and returns the class of
// each node, indexed like Evidence.NodeStates. A class is identified by the index of its first
// node.
//
// Two nodes are interchangeable if they have the same traits, and if swapping them changes no
// scenario. Only a part that names one of them can then tell them apart.
func (ss Scenarios) classifyNodes() []int {
	nodes := ss[0].evidence.NodeStates
	classOf, classesByTraits := make([]int, len(nodes)), make(map[nodeTraits][]int)
	for i := range nodes {
		traits := traitsOf(nodes[i])
		classes := classesByTraits[traits]
		if k := slices.IndexFunc(classes, func(first int) bool { return ss.areSymmetric(first, i) }); k >= 0 {
			classOf[i] = classes[k]
		} else {
			classOf[i], classesByTraits[traits] = i, append(classes, i)
		}
	}
	return classOf
}

// areSymmetric reports whether swapping the nodes at the indexes a and b changes no scenario.
func (ss Scenarios) areSymmetric(a, b int) bool {
	return !slices.ContainsFunc(ss, func(s *Scenario) bool {
		sameLinks := s.reachable == nil ||
			isSymmetric(s.reachable, a, b) && isSymmetric(s.gossipOnly, a, b) && isSymmetric(s.evidence.links, a, b)
		return s.running[a] != s.running[b] || s.voting[a] != s.voting[b] || !sameLinks
	})
}

// isSymmetric reports whether matrix stays the same if the indexes a and b are swapped in both
// dimensions. matrix may be nil.
func isSymmetric[T comparable](matrix [][]T, a, b int) bool {
	for other := range matrix {
		if other != a && other != b && (matrix[a][other] != matrix[b][other] || matrix[other][a] != matrix[other][b]) {
			return false
		}
	}
	return matrix == nil || matrix[a][b] == matrix[b][a] && matrix[a][a] == matrix[b][b]
}

// nodesNamedBy returns, in ascending order, the nodes that the query for part can look up by id.
func (e *Evidence) nodesNamedBy(part Part) []cluster.NodeID {
	var ids []cluster.NodeID
	switch part.kind {
	case logPart:
		ids = e.nodesNamedByLog(e.logState(cluster.LogID(part.id)))
	case partitionPart, partitionWithLogPart:
		if partition := e.partition(cluster.PartitionID(part.id)); partition != nil {
			log := e.logState(partition.Log)
			ids = append(e.nodesNamedByLog(log), e.PartitionState(partition.ID).namedNodes()...)
			for i := range log.Segments { // a new replica reads them all
				if placement := log.Segments[i].Placement; placement != nil {
					ids = append(ids, placement.Nodeset...)
				}
			}
		}
	}
	slices.Sort(ids)
	return slices.Clone(slices.Compact(ids))
}

// nodesNamedByLog returns the nodes that decide whether log is writable, possibly with duplicates.
// They include those of its partition, whose next leader becomes the sequencer.
func (e *Evidence) nodesNamedByLog(log *logState) []cluster.NodeID {
	ids := slices.Concat(e.PartitionState(log.partitionID).namedNodes(), log.sealedOn, []cluster.NodeID{log.tail().Sequencer.ID})
	if placement := log.lastPlacement(); placement != nil {
		ids = append(ids, placement.Nodeset...)
	}
	return ids
}

// namedNodes returns all node ids in p, possibly with duplicates.
func (p *PartitionState) namedNodes() []cluster.NodeID {
	return slices.Concat([]cluster.NodeID{p.Leader}, p.Replicas, p.StartingReplicas, p.OverdueReplicas, p.reportingNodes)
}
