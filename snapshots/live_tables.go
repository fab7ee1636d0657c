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
	// add takes over a row. It reports whether the row says what it is about.
	add func(*Live, *cells) bool
}

var tables = []table{
	{
		kind:    LiveNodes,
		keys:    []string{"plain_node_id"},
		marks:   []string{"has_worker_role", "has_log_server_role", "has_admin_role", "nodes_configuration_version", "state", "status"},
		without: []string{"log_id", "loglet_id", "partition_id"},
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
		kind:  LiveLogs,
		keys:  []string{"log_id"},
		marks: []string{"logs_metadata_version", "base_lsn"},
		add:   (*Live).addSegment,
	},
	{
		kind:  LivePartitions,
		keys:  []string{"partition_id"},
		marks: []string{"partition_table_version", "start_key"},
		add:   (*Live).addPartition,
	},
}

// seenBy is a column that `restate-lint capture` adds to the table nodes: which node was asked.
const seenBy = "seen_by"

// tableOf tells which table a row is of; nil when it is none that is kept.
func tableOf(c *cells) *table {
	has := func(name string) bool { return c.cell(name).Exists() }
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

func (l *Live) addNode(c *cells) bool {
	node, ok := c.node()
	if !ok {
		return false
	}
	state := c.word("state")
	if state == "" {
		state = c.word("status") // node_state of Restate 1.3
	}
	if c.has(seenBy) {
		by, err := cluster.ParseNodeID(c.text(seenBy))
		l.sights = append(l.sights, Sight{row: c.row, By: by, Of: node, State: Liveness(state)})
		return err == nil
	}
	version := c.version("nodes_configuration_version", "metadata_ver")
	l.addView(NodesConfig, c, version)
	l.Nodes = append(l.Nodes, LiveNode{row: c.row, ID: node.ID, Generation: node.Generation, State: Liveness(state), version: version})
	if c.has("has_worker_role") { // node_state has nothing of the metadata
		m := l.memory(c, version)
		m.nodes = append(m.nodes, c.registration(node))
	}
	return true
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
		Effective:    cluster.Mode(c.word("effective_mode")),
		ReplayStatus: cluster.ReplayStatus(c.word("replay_status")),
		Broken:       c.word("broken_reason"),
		Features:     c.words("enabled_features"),
		LeaderEpoch:  c.epoch("leader_epoch"),
		Applied:      c.lsn("applied_log_lsn"),
		Durable:      c.lsn("durable_log_lsn"),
		Archived:     c.lsn("archived_log_lsn"),
		Idle:         l.idle(c.time("updated_at"), c.time("last_record_applied_at")),
		Rules:        c.version("applied_rule_book_version"),
		Services:     c.version("applied_schema_version"),
	})
	return true
}

func (l *Live) addLogletWorker(c *cells) bool {
	node, isNode := c.node()
	id, err := cluster.ParseLogletID(c.cell("loglet_id").Str)
	if !isNode || err != nil {
		return false
	}
	l.Loglets = append(l.Loglets, LogletWorker{
		row:         c.row,
		Loglet:      id,
		Node:        node,
		LocalTail:   c.offsetOf("local_tail"),
		GlobalTail:  c.offsetOf("known_global_tail"),
		TrimPoint:   c.offsetOf("trim_point"),
		Sealed:      c.bool("is_sealed"),
		Closed:      c.has("accepting_writes") && !c.bool("accepting_writes"),
		Sequencer:   c.generational("sequencer"),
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
	value := cmp.Or(c.cell("value").Str, "null")
	written := text.Shorten(c.cell("key").Str, 1024)
	key, known := l.keys[written]
	if !known {
		key = newSettingKey(written)
		l.keys[strings.Clone(written)] = key
	}
	setting := Setting{row: c.row, Node: node.ID, Key: key.name, Hash: hashOf(value)}
	if !key.hides(value) {
		setting.Value = strings.Clone(text.Shorten(WithoutLogin(value), 1024))
	}
	l.Settings = append(l.Settings, setting)
	return true
}

// rows counts what is kept.
func (l *Live) rows() int {
	return len(l.Nodes) + len(l.sights) + len(l.Processors) + len(l.Loglets) + len(l.Settings) + l.remembered
}
