package snapshots

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// cachedRows accumulates the rows of one query result that reflect the queried node's cached copy
// of a metadata document.
type cachedRows struct {
	table      *documents.Document
	version    cluster.Version
	nodes      []*Node
	segments   []logSegment
	partitions []*Partition
	epochs     []*Epoch
}

type logSegment struct {
	log cluster.LogID
	Segment
}

func (m *cachedRows) rowCount() int { return len(m.nodes) + len(m.segments) + len(m.partitions) }

// document returns a synthetic document with the given version for the cached metadata. It keeps
// the kind of the table, which shows that the data came from a node and not from the store.
func (m *cachedRows) document(version cluster.Version) *documents.Document {
	d := *m.table
	d.Version = version
	return &d
}

// CachedMetadata is the queried node's in-memory copy of the metadata, reconstructed from SQL
// tables. A field is nil if its table was not captured. Data that no table exposes, such as the
// default loglet provider, is missing.
type CachedMetadata struct {
	Nodes      *NodesConfiguration
	Logs       *Logs
	Partitions *Partitions
	Epochs     []*Epoch
}

// buildCachedMetadata reconstructs the queried node's metadata from query results. If a table was
// captured more than once, the result with the most rows wins, because the view logs_tail_segments
// has only the last segments. The higher version breaks ties.
func buildCachedMetadata(results map[*documents.Document]*cachedRows) (cached CachedMetadata) {
	for _, m := range slices.SortedFunc(maps.Values(results), func(a, b *cachedRows) int {
		return cmp.Or(cmp.Compare(a.rowCount(), b.rowCount()), cmp.Compare(a.version, b.version),
			cmp.Compare(b.table.Source.Name, a.table.Source.Name))
	}) {
		d := m.document(m.version)
		at := d.Pos(d.Offset, "")
		switch d.Kind {
		case documents.LiveNodes:
			cached.Nodes = &NodesConfiguration{Document: d, FingerprintPos: at, FeaturesPos: at, allListed: d.Complete}
			cached.Nodes.setNodes(m.nodes)
			for _, node := range cached.Nodes.nodes {
				cached.Nodes.NameLookup = append(cached.Nodes.NameLookup, NameLookup{Name: node.Name, Node: node.ID, Pos: node.Pos})
			}
		case documents.LiveLogs:
			cached.Logs = &Logs{Document: d}
			segments := sortUnique(m.segments, func(a, b logSegment) int {
				return cmp.Or(cmp.Compare(a.log, b.log), cmp.Compare(a.BaseLSN, b.BaseLSN),
					cmp.Compare(a.Index, b.Index), cmp.Compare(a.Kind, b.Kind))
			})
			for i, s := range segments {
				if i == 0 || segments[i-1].log != s.log {
					cached.Logs.logs = append(cached.Logs.logs,
						&Log{ID: s.log, document: d, fromTable: true, offset: s.offset, index: int(s.row)})
				}
				log := cached.Logs.logs[cached.Logs.Len()-1]
				log.Segments = append(log.Segments, s.Segment)
			}
			// A result with only tail segments does not describe the whole chains.
			d.Complete = d.Complete && (cached.Logs.Len() < len(segments) || segments[0].BaseLSN == cluster.OldestLSN)
		case documents.LivePartitions:
			cached.Partitions = &Partitions{Document: d, Count: uint64(len(m.partitions)), ReplicationPos: at}
			cached.Partitions.partitions = sortUnique(m.partitions, func(a, b *Partition) int { return cmp.Compare(a.ID, b.ID) })
			cached.Partitions.buildIndex()
			cached.Epochs = sortUnique(m.epochs, func(a, b *Epoch) int { return cmp.Compare(a.Partition, b.Partition) })
			for _, epoch := range cached.Epochs {
				epoch.Document = m.document(0) // no table reports the version of epoch metadata
			}
		}
	}
	return cached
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
