package snapshots

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A memory is what the answering node remembered of one metadata document, by one result of a query.
type memory struct {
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

func (m *memory) rows() int { return len(m.nodes) + len(m.segments) + len(m.partitions) }

// document stands for the one that was remembered. Its kind is the table's: that tells whose word it is.
func (m *memory) document(version cluster.Version) *documents.Document {
	d := *m.table
	d.Version = version
	return &d
}

// A CachedMetadata is the metadata as the answering node remembered it, which is what it worked with. A part is nil where its table was not captured. It
// lacks what no table has, such as the provider of new segments.
type CachedMetadata struct {
	Nodes      *NodesConfiguration
	Logs       *Logs
	Partitions *Partitions
	Epochs     []*Epoch
}

// recall makes the model of what the answering node remembered. Of several results of a table the one with the most rows counts, then the
// newest: the view logs_tail_segments has only the last segments.
func recall(memories map[*documents.Document]*memory) (known CachedMetadata) {
	for _, m := range slices.SortedFunc(maps.Values(memories), func(a, b *memory) int {
		return cmp.Or(cmp.Compare(a.rows(), b.rows()), cmp.Compare(a.version, b.version), cmp.Compare(b.table.Source.Name, a.table.Source.Name))
	}) {
		d := m.document(m.version)
		at := d.At(d.Offset, "")
		switch d.Kind {
		case documents.LiveNodes:
			known.Nodes = &NodesConfiguration{Document: d, FingerprintAt: at, FeaturesAt: at, listed: d.Complete}
			known.Nodes.nodes = once(m.nodes, byID)
			for _, node := range known.Nodes.nodes {
				known.Nodes.NameLookup = append(known.Nodes.NameLookup, NameLookup{Name: node.Name, Node: node.ID, At: node.At})
			}
		case documents.LiveLogs:
			known.Logs = &Logs{Document: d}
			segments := once(m.segments, func(a, b logSegment) int {
				return cmp.Or(cmp.Compare(a.log, b.log), cmp.Compare(a.BaseLSN, b.BaseLSN), cmp.Compare(a.Index, b.Index), cmp.Compare(a.Kind, b.Kind))
			})
			for i, s := range segments {
				if i == 0 || segments[i-1].log != s.log {
					known.Logs.logs = append(known.Logs.logs, &Log{ID: s.log, document: d, table: true, offset: s.offset, number: int(s.row)})
				}
				log := known.Logs.logs[known.Logs.Len()-1]
				log.Segments = append(log.Segments, s.Segment)
			}
			// Tails alone do not tell what is before them.
			d.Complete = d.Complete && (known.Logs.Len() < len(segments) || segments[0].BaseLSN == cluster.OldestLSN)
		case documents.LivePartitions:
			known.Partitions = &Partitions{Document: d, Count: uint64(len(m.partitions)), ReplicationAt: at}
			known.Partitions.partitions = once(m.partitions, func(a, b *Partition) int { return cmp.Compare(a.ID, b.ID) })
			known.Partitions.index()
			known.Epochs = once(m.epochs, func(a, b *Epoch) int { return cmp.Compare(a.Partition, b.Partition) })
			for _, epoch := range known.Epochs {
				epoch.Document = m.document(0) // no table has its version
			}
		}
	}
	return known
}

// addRemoved adds a removed node for each id that only nodesets name: the table nodes leaves removed nodes out. Such a node may also never
// have been registered.
func (n *NodesConfiguration) addRemoved(all ...*Logs) {
	if !n.listed {
		return // it may be in the part that cannot be read
	}
	at, missing := n.Document.At(n.Document.Offset, ""), make(map[cluster.NodeID]*Node)
	for _, logs := range all {
		for log := range logs.All() {
			for i := range log.Segments {
				if log.Segments[i].Placement == nil {
					continue
				}
				for _, id := range log.Segments[i].Placement.Nodeset {
					if n.Get(id) == nil {
						missing[id] = &Node{ID: id, Removed: true, At: at}
					}
				}
			}
		}
	}
	n.nodes = slices.AppendSeq(n.nodes, maps.Values(missing))
	slices.SortFunc(n.nodes, byID)
}

// join adds the nodes that joined the cluster after the document was captured, as a newer list has them.
func (n *NodesConfiguration) join(newer *NodesConfiguration) {
	for _, node := range newer.Registered(func(node *Node) bool { return n.Get(node.ID) == nil }) {
		n.nodes, n.NameLookup = append(n.nodes, node), append(n.NameLookup, NameLookup{Name: node.Name, Node: node.ID, At: node.At})
	}
	slices.SortFunc(n.nodes, byID)
}
