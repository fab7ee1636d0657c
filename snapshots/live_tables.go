package snapshots

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A table is one that `restatectl sql` prints and a Live keeps something of. Columns came and went over the releases, and a column
// that is null is left out of its row, so a table is told by any of a few columns that no other table has.
type table struct {
	kind documents.Kind
	// keys must all be in a row, and one of the marks, but none of without.
	keys, marks, without []string
	// columns are not called like the fields of the document that the table repeats.
	columns text.Columns
	// add takes over a row. It reports whether the row says what it is about.
	add func(*Live, *cells) bool
}

var tables = []table{
	{
		kind:    documents.LiveNodes,
		keys:    []string{"plain_node_id"},
		marks:   []string{"has_worker_role", "has_log_server_role", "has_admin_role", "nodes_configuration_version", "state", "status"},
		without: []string{"log_id", "loglet_id", "partition_id"},
		columns: nodeColumns,
		add:     (*Live).addNode,
	},
	{
		kind:  documents.LiveProcessors,
		keys:  []string{"partition_id", "plain_node_id"},
		marks: []string{"effective_mode", "replay_status", "applied_log_lsn", "broken_reason"},
		add:   (*Live).addProcessor,
	},
	{
		kind:  documents.LiveReplicaSets,
		keys:  []string{"partition_id", "plain_node_id"},
		marks: []string{"membership", "membership_version"},
		add:   func(_ *Live, c *cells) bool { _, ok := c.partition(); return ok },
	},
	{
		kind:  documents.LiveLoglets,
		keys:  []string{"plain_node_id", "loglet_id"},
		marks: []string{"trim_point", "local_tail", "known_global_tail"},
		add:   (*Live).addLogletWorker,
	},
	{
		kind:  documents.LiveConfig,
		keys:  []string{"plain_node_id", "key", "value"},
		marks: []string{"gen_node_id"},
		add:   (*Live).addSetting,
	},
	{
		kind:    documents.LiveLogs,
		keys:    []string{"log_id"},
		marks:   []string{"logs_metadata_version", "base_lsn"},
		columns: segmentColumns,
		add:     (*Live).addSegment,
	},
	{
		kind:    documents.LivePartitions,
		keys:    []string{"partition_id"},
		marks:   []string{"partition_table_version", "start_key"},
		columns: partitionColumns,
		add:     (*Live).addPartition,
	},
}

// tableOf tells which table a row is of; nil when it is none that is kept.
func tableOf(c *cells) *table {
	has := func(name string) bool { return c.Cell(name).Exists() }
	for i := range tables {
		if t := &tables[i]; !slices.ContainsFunc(t.without, has) && slices.ContainsFunc(t.marks, has) &&
			!slices.ContainsFunc(t.keys, func(key string) bool { return !has(key) }) {
			return t
		}
	}
	return nil
}

func tableOfKind(kind documents.Kind) *table {
	return &tables[slices.IndexFunc(tables, func(t table) bool { return t.kind == kind })]
}

func (l *Live) addProcessor(c *cells) bool {
	node, isNode := c.node()
	partition, isPartition := c.partition()
	if !isNode || !isPartition {
		return false
	}
	reported := c.time("updated_at")
	l.Processors = append(l.Processors, ProcessorStatus{
		row:            c.row,
		Partition:      partition,
		Node:           node,
		Effective:      cluster.Mode(c.Cell("effective_mode").Word()),
		ReplayStatus:   cluster.ReplayStatus(c.Cell("replay_status").Word()),
		Broken:         c.Cell("broken_reason").Word(),
		Features:       c.words("enabled_features"),
		LeaderEpoch:    leaderEpoch(c.Cell("leader_epoch")),
		LastAppliedLSN: text.Uint[cluster.LSN](c.Cell("applied_log_lsn")),
		Durable:        text.Uint[cluster.LSN](c.Cell("durable_log_lsn")),
		ArchivedLSN:    text.Uint[cluster.LSN](c.Cell("archived_log_lsn")),
		Reported:       reported,
		Idle:           l.idle(reported, c.time("last_record_applied_at")),
		Rules:          text.Uint[cluster.Version](c.Cell("applied_rule_book_version")),
		Services:       text.Uint[cluster.Version](c.Cell("applied_schema_version")),
	})
	return true
}

func (l *Live) addLogletWorker(c *cells) bool {
	node, isNode := c.node()
	id, err := cluster.ParseLogletID(c.Cell("loglet_id").Str)
	if !isNode || err != nil {
		return false
	}
	sequencer, _ := generationalNodeID(c.Cell("sequencer"))
	l.Loglets = append(l.Loglets, LogletWorker{
		row:           c.row,
		Loglet:        id,
		Node:          node,
		LocalTail:     text.Uint[LogletOffset](c.Cell("local_tail")),
		GlobalTail:    text.Uint[LogletOffset](c.Cell("known_global_tail")),
		TrimPoint:     text.Uint[LogletOffset](c.Cell("trim_point")),
		Sealed:        c.Cell("is_sealed").Flag(),
		RejectsWrites: c.has("accepting_writes") && !c.Cell("accepting_writes").Flag(),
		Sequencer:     sequencer,
		LastRequest:   c.time("last_request_at"),
	})
	return true
}

// loginOrQuery matches what may be secret in URLs, also in a list of them.
var loginOrQuery = text.LazyRegexp(`((?:^|")(?:[\w+.-]+://)?)[^"\s?]*@|\?[^"\s]*`)

// WithoutLogin removes the user, the password and the query from URLs.
func WithoutLogin(urls string) string {
	if !strings.ContainsAny(urls, "@?") {
		return urls
	}
	return loginOrQuery().ReplaceAllString(urls, "$1")
}

func (l *Live) addSetting(c *cells) bool {
	node, ok := c.node()
	if !ok {
		return false
	}
	value := cmp.Or(c.Cell("value").Str, "null")
	key := l.key(c.Cell("key").Str)
	setting := Setting{row: c.row, Node: node.ID, Key: key.name, Hash: hashOf(value)}
	if !key.hides(value) {
		setting.Value = string(text.Kept(WithoutLogin(value)))
	}
	key.said = append(key.said, setting)
	l.remembered++
	return true
}

// rows counts what is kept.
func (l *Live) rows() int {
	return len(l.Nodes) + len(l.sights) + len(l.Processors) + len(l.Loglets) + l.remembered
}

// addView takes over the version of a metadata document that the answering node works with.
func (l *Live) addView(kind documents.Kind, c *cells, version cluster.Version) {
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
	state := NodeState(cmp.Or(c.Cell("state").Word(), c.Cell("status").Word())) // status in node_state of Restate 1.3
	if c.has(seenBy) {
		by, err := cluster.ParseNodeID(c.Cell(seenBy).Str)
		l.sights = append(l.sights, Observation{row: c.row, Observer: by, Target: id, State: state})
		return err == nil
	}
	version := c.version("nodes_configuration_version")
	l.addView(documents.NodesConfig, c, version)
	l.Nodes = append(l.Nodes, NodeStatus{row: c.row, ID: id.ID, Generation: id.Generation, State: state, version: version})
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
	l.addView(documents.BifrostConfig, c, version)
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
	l.addView(documents.PartitionTable, c, version)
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

// cells are the values of one row. A column that is missing or null has the zero value. A wrong value is one of the problems.
type cells struct {
	row
	text.Row
}

func (c *cells) has(column string) bool { return !c.Cell(column).IsNull() }

func (c *cells) problem(reason string) { c.Problems = append(c.Problems, reason) }

// version is that of the metadata which the row repeats. Older releases have one name for the column in all tables.
func (c *cells) version(column string) cluster.Version {
	if !c.has(column) {
		column = "metadata_ver"
	}
	return text.Uint[cluster.Version](c.Cell(column))
}

// words are the texts of a list.
func (c *cells) words(column string) (list []string) {
	c.Cell(column).ForEach(func(_, word gjson.Result) bool {
		if word.Type == gjson.String {
			list = append(list, text.Kept(text.Shorten(word.Str, 80)).String())
		}
		return len(list) < 100
	})
	return list
}

// time is the zero time where there is none.
func (c *cells) time(column string) (at time.Time) {
	if written := c.Cell(column).Str; written != "" {
		at, _ = time.Parse(time.RFC3339Nano, written)
	}
	return at
}

// partition is the partition that the row is about.
func (c *cells) partition() (cluster.PartitionID, bool) {
	id, ok := c.Cell("partition_id").UpTo(math.MaxUint16)
	return cluster.PartitionID(id), ok
}

// node is the node that the row is about. The id with the generation says more, and is left out of some rows.
func (c *cells) node() (node cluster.GenerationalNodeID, ok bool) {
	if node, ok := generationalNodeID(c.Cell("gen_node_id")); ok {
		return node, true
	}
	plain := c.Cell("plain_node_id")
	id, err := cluster.ParseNodeID(plain.Str)
	if err != nil {
		plain.Invalid("a node id")
	}
	return cluster.GenerationalNodeID{ID: id}, err == nil
}
