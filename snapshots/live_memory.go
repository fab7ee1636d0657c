package snapshots

import (
	"cmp"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// addView takes over the version of a metadata document that the answering node works with.
func (l *Live) addView(kind Kind, c *cells, version cluster.Version) {
	known := l.views[kind]
	if version > 0 && (known == nil || version > known.Version || version == known.Version && c.before(&known.row) < 0) {
		l.views[kind] = &View{row: c.row, Version: version}
	}
}

// memory returns what a row adds to.
func (l *Live) memory(c *cells, version cluster.Version) *memory {
	m := l.memories[c.document]
	if m == nil {
		m = &memory{table: c.document}
		l.memories[c.document] = m
	}
	m.version = max(m.version, version)
	l.remembered++
	return m
}

// seenBy is a column that `restate-lint capture` adds to the table nodes: which node was asked.
const seenBy = "seen_by"

func (l *Live) addNode(c *cells) bool {
	id, ok := c.node()
	if !ok {
		return false
	}
	state := Liveness(cmp.Or(c.Cell("state").Word(), c.Cell("status").Word())) // status in node_state of Restate 1.3
	if c.has(seenBy) {
		by, err := cluster.ParseNodeID(c.Cell(seenBy).Str)
		l.sights = append(l.sights, Sight{row: c.row, By: by, Of: id, State: state})
		return err == nil
	}
	version := c.version("nodes_configuration_version")
	l.addView(NodesConfig, c, version)
	l.Nodes = append(l.Nodes, LiveNode{row: c.row, ID: id.ID, Generation: id.Generation, State: state, version: version})
	if c.has("has_worker_role") { // node_state has nothing of the metadata
		node := newNode(id.ID, c.At())
		node.decode(&c.Object)
		node.Generation = id
		if node.Metadata == "" && !node.Has(cluster.RoleMetadataServer) {
			node.Metadata = cluster.MetadataProvisioning
		}
		m := l.memory(c, version)
		m.nodes = append(m.nodes, node)
	}
	return true
}

func (l *Live) addSegment(c *cells) bool {
	version := c.version("logs_metadata_version")
	l.addView(BifrostConfig, c, version)
	if !c.has("base_lsn") || !c.has("kind") {
		return true
	}
	s := logSegment{text.Uint[cluster.LogID](c.Cell("log_id")), Segment{BaseLSN: text.Uint[cluster.LSN](c.Cell("base_lsn")), offset: c.offset, row: int32(c.number)}}
	if err := s.decode(&c.Object, nil); err != nil {
		c.problem(text.Shorten(err.Error(), 200))
	}
	m := l.memory(c, version)
	m.segments = append(m.segments, s)
	return true
}

func (l *Live) addPartition(c *cells) bool {
	version := c.version("partition_table_version")
	l.addView(PartitionTable, c, version)
	id, ok := c.partition()
	if !ok || !c.has("end_key") {
		return ok
	}
	partition, _ := decodePartition(id, &c.Object)
	epoch := &Epoch{Partition: id}
	epoch.decode(&c.Object)
	m := l.memory(c, version)
	m.partitions, m.epochs = append(m.partitions, partition), append(m.epochs, epoch)
	return true
}
