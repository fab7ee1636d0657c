package snapshots

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A table is one that `restatectl sql` prints and a Live keeps something of. Columns came and went over the releases, and a column
// that is null is left out of its row, so a table is told by any of a few columns that no other table has.
type table struct {
	kind Kind
	// keys must all be in a row, and one of the marks, but none of without.
	keys, marks, without []string
	// columns are not called like the fields of the document that the table repeats.
	columns text.Columns
	// add takes over a row. It reports whether the row says what it is about.
	add func(*Live, *cells) bool
}

var tables = []table{
	{
		kind:    LiveNodes,
		keys:    []string{"plain_node_id"},
		marks:   []string{"has_worker_role", "has_log_server_role", "has_admin_role", "nodes_configuration_version", "state", "status"},
		without: []string{"log_id", "loglet_id", "partition_id"},
		columns: nodeColumns,
		add:     (*Live).addNode,
	},
	{
		kind:  LiveProcessors,
		keys:  []string{"partition_id", "plain_node_id"},
		marks: []string{"effective_mode", "replay_status", "applied_log_lsn", "broken_reason"},
		add:   (*Live).addProcessor,
	},
	{
		kind:  LiveReplicaSets,
		keys:  []string{"partition_id", "plain_node_id"},
		marks: []string{"membership", "membership_version"},
		add:   func(_ *Live, c *cells) bool { _, ok := c.partition(); return ok },
	},
	{
		kind:  LiveLoglets,
		keys:  []string{"plain_node_id", "loglet_id"},
		marks: []string{"trim_point", "local_tail", "known_global_tail"},
		add:   (*Live).addLogletWorker,
	},
	{
		kind:  LiveConfig,
		keys:  []string{"plain_node_id", "key", "value"},
		marks: []string{"gen_node_id"},
		add:   (*Live).addSetting,
	},
	{
		kind:    LiveLogs,
		keys:    []string{"log_id"},
		marks:   []string{"logs_metadata_version", "base_lsn"},
		columns: segmentColumns,
		add:     (*Live).addSegment,
	},
	{
		kind:    LivePartitions,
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

func tableOfKind(kind Kind) *table {
	return &tables[slices.IndexFunc(tables, func(t table) bool { return t.kind == kind })]
}

func (l *Live) addProcessor(c *cells) bool {
	node, isNode := c.node()
	partition, isPartition := c.partition()
	if !isNode || !isPartition {
		return false
	}
	l.Processors = append(l.Processors, Processor{
		row:          c.row,
		Partition:    partition,
		Node:         node,
		Effective:    cluster.Mode(c.Cell("effective_mode").Word()),
		ReplayStatus: cluster.ReplayStatus(c.Cell("replay_status").Word()),
		Broken:       c.Cell("broken_reason").Word(),
		Features:     c.words("enabled_features"),
		LeaderEpoch:  leaderEpoch(c.Cell("leader_epoch")),
		Applied:      text.Uint[cluster.LSN](c.Cell("applied_log_lsn")),
		Durable:      text.Uint[cluster.LSN](c.Cell("durable_log_lsn")),
		Archived:     text.Uint[cluster.LSN](c.Cell("archived_log_lsn")),
		Idle:         l.idle(c.time("updated_at"), c.time("last_record_applied_at")),
		Rules:        text.Uint[cluster.Version](c.Cell("applied_rule_book_version")),
		Services:     text.Uint[cluster.Version](c.Cell("applied_schema_version")),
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
		row:         c.row,
		Loglet:      id,
		Node:        node,
		LocalTail:   text.Uint[LogletOffset](c.Cell("local_tail")),
		GlobalTail:  text.Uint[LogletOffset](c.Cell("known_global_tail")),
		TrimPoint:   text.Uint[LogletOffset](c.Cell("trim_point")),
		Sealed:      c.Cell("is_sealed").Flag(),
		Closed:      c.has("accepting_writes") && !c.Cell("accepting_writes").Flag(),
		Sequencer:   sequencer,
		LastRequest: c.time("last_request_at"),
	})
	return true
}

// loginOrQuery matches what may be secret in URLs, also in a list of them.
var loginOrQuery = text.Pattern(`((?:^|")(?:[\w+.-]+://)?)[^"\s?]*@|\?[^"\s]*`)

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
