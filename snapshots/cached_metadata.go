package snapshots

import (
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// CachedMetadata is the queried node's in-memory copy of the metadata, reconstructed from SQL
// tables. A field is nil if its table was not captured. Data that no table exposes, such as the
// default loglet provider, is missing.
type CachedMetadata struct {
	Nodes      *NodesConfiguration
	Logs       *Logs
	Partitions *Partitions
	Epochs     []*Epoch
}

// addTombstones adds a removed node for each id that appears in a nodeset but not in n, because the
// table nodes omits removed nodes. Such an id may also never have been registered.
func (n *NodesConfiguration) addTombstones(all ...*Logs) {
	if !n.allListed {
		return // a missing node may be in the unreadable part
	}
	at, missing := n.Document.Pos(n.Document.Offset, ""), make(map[cluster.NodeID]*Node)
	for _, logs := range all {
		for log := range logs.All() {
			for i := range log.Segments {
				if log.Segments[i].Placement == nil {
					continue
				}
				for _, id := range log.Segments[i].Placement.Nodeset {
					if n.Get(id) == nil {
						missing[id] = &Node{ID: id, Removed: true, Pos: at}
					}
				}
			}
		}
	}
	n.setNodes(slices.AppendSeq(n.nodes, maps.Values(missing)))
}

// addJoinedNodes adds the nodes that are registered in newer but missing from n: they joined after
// n was captured.
func (n *NodesConfiguration) addJoinedNodes(newer *NodesConfiguration) {
	for _, node := range newer.Registered(func(node *Node) bool { return n.Get(node.ID) == nil }) {
		n.nodes, n.NameLookup = append(n.nodes, node), append(n.NameLookup, NameLookup{Name: node.Name, Node: node.ID, Pos: node.Pos})
	}
	n.setNodes(n.nodes)
}

// fillFromCachedMetadata substitutes the queried node's cached metadata for documents that were not
// captured. It also adds nodes that joined after the nodes configuration was captured.
func (s *Snapshot) fillFromCachedMetadata() {
	cached := &s.Cached
	s.cachedDocuments = make(map[documents.Kind]*documents.Document)
	if s.Logs == nil && cached.Logs != nil {
		s.Logs, s.cachedDocuments[documents.BifrostConfig] = cached.Logs, cached.Logs.Document
	}
	if s.Partitions == nil && cached.Partitions != nil {
		s.Partitions, s.cachedDocuments[documents.PartitionTable] = cached.Partitions, cached.Partitions.Document
	}
	if len(s.Epochs) == 0 && len(cached.Epochs) > 0 {
		s.Epochs, s.cachedDocuments[documents.EpochMetadata] = cached.Epochs, cached.Epochs[0].Document
	}
	if cached.Nodes == nil {
		return
	}
	cached.Nodes.addTombstones(cached.Logs, s.Logs)
	if s.Nodes == nil {
		s.Nodes, s.cachedDocuments[documents.NodesConfig] = cached.Nodes, cached.Nodes.Document
	} else if cached.Nodes.Document.Version > s.Nodes.Document.Version {
		s.Nodes.addJoinedNodes(cached.Nodes)
	}
}

// EffectiveMetadata returns the metadata that the nodes were using. For each document this is the
// cached copy if its version differs from the stored one, and otherwise the stored document.
// Versions differ if the store was read at another time, or if no node can decode the stored
// document.
func (s *Snapshot) EffectiveMetadata() CachedMetadata {
	used := s.Cached
	outdated := func(stored, cached *documents.Document) bool {
		return cached.Complete && cached.Version > 0 && cached.Version != stored.Version
	}
	if used.Nodes == nil || !outdated(s.Nodes.Document, used.Nodes.Document) {
		used.Nodes = s.Nodes
	}
	if used.Logs == nil || !outdated(s.Logs.Document, used.Logs.Document) {
		used.Logs = s.Logs
	}
	if used.Partitions == nil || !outdated(s.Partitions.Document, used.Partitions.Document) {
		used.Partitions = s.Partitions
	}
	return used
}

// IsFromCache reports whether the document of the given kind was not captured, and was
// reconstructed from a node's cached metadata instead.
func (s *Snapshot) IsFromCache(kind documents.Kind) bool { return s.cachedDocuments[kind] != nil }
