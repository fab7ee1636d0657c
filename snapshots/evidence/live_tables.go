package evidence

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A tableSpec describes how to recognize and decode the rows of one table that `restatectl sql`
// prints. Columns vary between releases and null columns are omitted, so a table is recognized by
// any of several columns that are unique to it.
type tableSpec struct {
	kind documents.Kind
	// A row belongs to the table if it has all columns in allOf, at least one in anyOf, and none in
	// noneOf.
	allOf, anyOf, noneOf []string
	// columns maps fields of the corresponding metadata document to differently named columns.
	columns text.ColumnMap
	// add stores a row in the LiveState. It returns false if the row lacks a valid id.
	add func(*LiveState, *rowCells) bool
}

var tableSpecs = []tableSpec{
	{kind: documents.ProgressSample, anyOf: []string{sampledByColumn}, add: (*LiveState).addSampleRow},
	{kind: documents.IngressReads, anyOf: []string{ingressReadColumn}, add: (*LiveState).addIngressRead},
	{
		kind:  documents.LiveNodes,
		allOf: []string{"plain_node_id"},
		anyOf: []string{
			"has_worker_role", "has_log_server_role", "has_admin_role", "nodes_configuration_version",
			"state", "status",
		},
		noneOf:  []string{"log_id", "loglet_id", "partition_id"},
		columns: nodeColumns,
		add:     (*LiveState).addNode,
	},
	{
		kind:  documents.LiveProcessors,
		allOf: []string{"partition_id", "plain_node_id"},
		anyOf: []string{"effective_mode", "replay_status", "applied_log_lsn", "broken_reason"},
		add:   (*LiveState).addProcessor,
	},
	{
		kind:  documents.LiveReplicaSets,
		allOf: []string{"partition_id", "plain_node_id"},
		anyOf: []string{"membership", "membership_version"},
		add: func(_ *LiveState, row *rowCells) bool {
			_, ok := row.partitionID()
			return ok
		},
	},
	{
		kind:  documents.LiveLoglets,
		allOf: []string{"plain_node_id", "loglet_id"},
		anyOf: []string{"trim_point", "local_tail", "known_global_tail"},
		add:   (*LiveState).addLogletWorker,
	},
	{
		kind:  documents.LiveConfig,
		allOf: []string{"plain_node_id", "key", "value"},
		anyOf: []string{"gen_node_id"},
		add:   (*LiveState).addSetting,
	},
	{
		kind:    documents.LiveLogs,
		allOf:   []string{"log_id"},
		anyOf:   []string{"logs_metadata_version", "base_lsn"},
		columns: segmentColumns,
		add:     (*LiveState).addSegment,
	},
	{
		kind:    documents.LivePartitions,
		allOf:   []string{"partition_id"},
		anyOf:   []string{"partition_table_version", "start_key"},
		columns: partitionColumns,
		add:     (*LiveState).addPartition,
	},
}

// nodeColumns maps the fields of a node entry to the columns of the table nodes.
var nodeColumns = text.ColumnMap{
	"": {"current_generation": "gen_node_id"},
	"roles": {
		"http-ingress":    "has_ingress_role",
		"admin":           "has_admin_role",
		"worker":          "has_worker_role",
		"log-server":      "has_log_server_role",
		"metadata-server": "has_metadata_server_role",
	},
}

// segmentColumns maps the fields of a segment to the columns of the table logs.
var segmentColumns = text.ColumnMap{
	"": {"index": "segment_index", "params": "loglet_id"},
}

// partitionColumns maps the fields of partitions and of epoch metadata to the columns of the table
// partitions, which combines both.
var partitionColumns = text.ColumnMap{
	"key_range": {"start": "start_key", "end": "end_key"},
	"": {
		"epoch":   "leader_epoch",
		"current": "current_replica_set",
		"next":    "next_replica_set",
	},
	"leader_metadata": {"node_id": "leader_gen_node_id"},
	"current":         {"replica_set": "current_replica_set", "version": "v_current"},
	"next":            {"replica_set": "next_replica_set", "version": "v_next"},
}

// detectTable returns the table that the row belongs to, or nil for an unknown table.
func detectTable(row *rowCells) *tableSpec {
	has := func(name string) bool { return row.Cell(name).Exists() }
	if has("partition_id") && has("report") { // see addProcessor; such a row may have no other column
		return tableOfKind(documents.LiveProcessors)
	}
	for i := range tableSpecs {
		spec := &tableSpecs[i]
		if !slices.ContainsFunc(spec.noneOf, has) && slices.ContainsFunc(spec.anyOf, has) &&
			lists.All(spec.allOf, has) {
			return spec
		}
	}
	return nil
}

func tableOfKind(kind documents.Kind) *tableSpec {
	return &tableSpecs[slices.IndexFunc(tableSpecs, func(t tableSpec) bool { return t.kind == kind })]
}

// addProcessor adds a row of the table partition_state. The second query engine of Restate 1.8.2
// also has rows for the replicas that did not report, and marks them in the column "report". They
// are skipped, since the default engine omits them.
func (l *LiveState) addProcessor(row *rowCells) bool {
	if report := row.Cell("report").Str; report != "" && report != "reported" {
		return true
	}
	node, isNode := row.nodeID()
	partition, isPartition := row.partitionID()
	if !isNode || !isPartition {
		return false
	}
	reported := row.time("updated_at")
	storageFeatures := row.stringList("enabled_storage_features")
	if version := text.Uint[uint64](row.Cell("storage_version")); version > 0 {
		storageFeatures = append(storageFeatures, "storage-version-"+strconv.FormatUint(version, 10))
	}
	l.Processors = append(l.Processors, ProcessorStatus{
		rowRef:          row.rowRef,
		Partition:       partition,
		Node:            node,
		EffectiveMode:   cluster.ProcessorMode(row.Cell("effective_mode").LowerWord()),
		ReplayStatus:    cluster.ReplayStatus(row.Cell("replay_status").LowerWord()),
		BrokenReason:    row.Cell("broken_reason").LowerWord(),
		Features:        row.stringList("enabled_features"),
		StorageFeatures: storageFeatures,
		LeaderEpoch:     documents.DecodeLeaderEpoch(row.Cell("leader_epoch")),
		LastAppliedLSN:  text.Uint[cluster.LSN](row.Cell("applied_log_lsn")),
		DurableLSN:      text.Uint[cluster.LSN](row.Cell("durable_log_lsn")),
		ArchivedLSN:     text.Uint[cluster.LSN](row.Cell("archived_log_lsn")),
		ReportTime:      reported,
		IdleDuration:    l.recordReport(reported, row.time("last_record_applied_at")),
		RuleBookVersion: text.Uint[cluster.Version](row.Cell("applied_rule_book_version")),
		SchemaVersion:   text.Uint[cluster.Version](row.Cell("applied_schema_version")),

		ReportsDurableLSN:      row.hasColumn("durable_log_lsn"),
		ReportsFeatures:        row.hasColumn("enabled_features"),
		ReportsStorageFeatures: row.hasColumn("enabled_storage_features") || row.hasColumn("storage_version"),
	})
	return true
}

func (l *LiveState) addLogletWorker(row *rowCells) bool {
	node, isNode := row.nodeID()
	id, err := cluster.ParseLogletID(row.Cell("loglet_id").Str)
	if !isNode || err != nil {
		return false
	}
	sequencer, _ := documents.DecodeGenerationalNodeID(row.Cell("sequencer"))
	l.Loglets = append(l.Loglets, LogletWorker{
		rowRef:          row.rowRef,
		Loglet:          id,
		Node:            node,
		LocalTail:       text.Uint[LogletOffset](row.Cell("local_tail")),
		GlobalTail:      text.Uint[LogletOffset](row.Cell("known_global_tail")),
		TrimPoint:       text.Uint[LogletOffset](row.Cell("trim_point")),
		Sealed:          row.Cell("is_sealed").CheckedBool(),
		RejectsWrites:   row.hasColumn("accepting_writes") && !row.Cell("accepting_writes").CheckedBool(),
		Sequencer:       sequencer,
		LastRequestTime: row.time("last_request_at"),
	})
	return true
}

// urlCredentialsPattern matches the user info and the query of a URL, including URLs in a JSON
// array.
var urlCredentialsPattern = text.LazyRegexp(`((?:^|")(?:[\w+.-]+://)?)[^"\s?]*@|\?[^"\s]*`)

// StripURLCredentials removes the user, the password and the query from a URL, or from each URL in
// a JSON array.
func StripURLCredentials(urls string) string {
	if !strings.ContainsAny(urls, "@?") {
		return urls
	}
	return urlCredentialsPattern().ReplaceAllString(urls, "$1")
}

func (l *LiveState) addSetting(row *rowCells) bool {
	node, ok := row.nodeID()
	if !ok {
		return false
	}
	value := cmp.Or(row.Cell("value").Str, "null")
	group := l.settingGroupFor(row.Cell("key").Str)
	if documents.HasTracingEndpoint(group.name) {
		url := StripURLCredentials(value)
		if documents.HasAmbiguousHost(value) {
			value = serverconfig.Redacted
		} else if endpoint := documents.WithoutTracingPath(group.name, url); endpoint != url {
			value = endpoint
		}
	}
	setting := Setting{rowRef: row.rowRef, Node: node.ID, Key: group.name, Hash: hashSettingValue(value)}
	if len(group.settings) > 0 && group.settings[0].Value == value { // most nodes agree
		setting.Value = group.settings[0].Value
	} else if !group.shouldRedact(value) {
		setting.Value = string(text.CloneUntrusted(StripURLCredentials(value)))
	}
	group.settings = append(group.settings, setting)
	l.otherRowCount++
	return true
}

// rowCount returns the number of rows stored so far, for comparison with maxRows.
func (l *LiveState) rowCount() int {
	tableRows := len(l.Nodes) + len(l.observations) + len(l.Processors) + len(l.Loglets)
	return tableRows + l.otherRowCount + l.progress.rowCount
}

// recordVersion records the version of a metadata document that a row reports, if it is the highest
// so far.
func (l *LiveState) recordVersion(kind documents.Kind, row *rowCells, version cluster.Version) {
	if version == 0 {
		return
	}
	known := l.versions[kind]
	isEarlierRow := known != nil && version == known.Version && row.comparePos(&known.rowRef) < 0
	if known == nil || version > known.Version || isEarlierRow {
		l.versions[kind] = &ReportedVersion{rowRef: row.rowRef, Version: version}
	}
}

// cachedTableFor returns the CachedTable that collects the rows of the query to which row belongs,
// creating it if needed. It raises that table's Version to at least the given one, and counts the
// row toward maxRows.
func (l *LiveState) cachedTableFor(row *rowCells, version cluster.Version) *snapshots.CachedTable {
	table := l.cachedResults[row.document]
	if table == nil {
		table = &snapshots.CachedTable{Result: row.document}
		l.cachedResults[row.document] = table
	}
	table.Version = max(table.Version, version)
	l.otherRowCount++
	return table
}

// A resultColumn is a column of one query result.
type resultColumn struct {
	result *documents.Document
	name   string
}

// requireColumns declares that the row's query result can stand in for a metadata document only if
// the query selected the named columns. It records in l.isSelected whether any row so far had each
// column. See mirroringTables.
func (l *LiveState) requireColumns(row *rowCells, names ...string) {
	for _, name := range names {
		column := resultColumn{row.document, name}
		if !l.isSelected[column] {
			l.isSelected[column] = row.hasColumn(name)
		}
	}
}

// mirroringTables returns, in no particular order, the query results that can stand in for a
// metadata document. That excludes a query that left out a required column, because its rows would
// read as nodes without a role, or as segments without a nodeset.
func (l *LiveState) mirroringTables() []*snapshots.CachedTable {
	tables := maps.Clone(l.cachedResults)
	for column, isSelected := range l.isSelected {
		if !isSelected {
			delete(tables, column.result)
		}
	}
	return slices.Collect(maps.Values(tables))
}

// seenByColumn is the column that `restate-lint capture` adds to the table nodes to identify the
// queried node.
const seenByColumn = "seen_by"

func (l *LiveState) addNode(row *rowCells) bool {
	id, ok := row.nodeID()
	if !ok {
		return false
	}
	// the table node_state of Restate 1.3 calls it status
	state := NodeState(cmp.Or(row.Cell("state").LowerWord(), row.Cell("status").LowerWord()))
	if row.hasColumn(seenByColumn) {
		observer, err := cluster.ParseNodeID(row.Cell(seenByColumn).Str)
		observation := Observation{rowRef: row.rowRef, Observer: observer, Target: id, State: state}
		l.observations = append(l.observations, observation)
		return err == nil
	}
	version := row.metadataVersion("nodes_configuration_version")
	l.recordVersion(documents.NodesConfig, row, version)
	l.Nodes = append(l.Nodes, NodeStatus{
		rowRef:        row.rowRef,
		ID:            id.ID,
		Generation:    id.Generation,
		State:         state,
		configVersion: version,
	})
	if row.hasColumn("has_worker_role") { // the table node_state has no metadata columns
		l.cachedTableFor(row, version).AddNode(id, &row.Row, row.Pos())
		l.requireColumns(row, "has_admin_role", "has_log_server_role")
		if row.Cell("has_log_server_role").Bool() {
			l.requireColumns(row, "storage_state")
		}
		if row.Cell("has_metadata_server_role").Bool() {
			l.requireColumns(row, "metadata_server_state")
		}
	}
	return true
}

func (l *LiveState) addSegment(row *rowCells) bool {
	version := row.metadataVersion("logs_metadata_version")
	l.recordVersion(documents.BifrostConfig, row, version)
	if !row.hasColumn("base_lsn") || !row.hasColumn("kind") {
		return true
	}
	if row.hasColumn("replication") { // the server could decode the parameters
		l.requireColumns(row, "segment_index", "loglet_id", "sequencer", "nodeset")
	}
	if err := l.cachedTableFor(row, version).AddSegment(&row.Row, row.number, row.offset); err != nil {
		row.addError(text.Truncate(err.Error(), 200))
	}
	return true
}

func (l *LiveState) addPartition(row *rowCells) bool {
	version := row.metadataVersion("partition_table_version")
	l.recordVersion(documents.PartitionTable, row, version)
	id, ok := row.partitionID()
	if !ok || !row.hasColumn("end_key") {
		return ok
	}
	l.cachedTableFor(row, version).AddPartition(id, &row.Row)
	return true
}

// rowCells holds the values of one table row. A missing or null column decodes to the zero value;
// an invalid value is added to Errors.
type rowCells struct {
	rowRef
	text.Row
	// lastNode is the last valid gen_node_id, and lastNodeText its text. Most rows repeat it.
	lastNode     cluster.GenerationalNodeID
	lastNodeText string
}

func (c *rowCells) hasColumn(column string) bool { return !c.Cell(column).IsNull() }

func (c *rowCells) addError(reason string) { c.Errors = append(c.Errors, reason) }

// metadataVersion returns the version of the metadata document that the row was derived from. It
// falls back to metadata_ver, the name that older releases use for column in every table.
func (c *rowCells) metadataVersion(column string) cluster.Version {
	if !c.hasColumn(column) {
		column = "metadata_ver"
	}
	return text.Uint[cluster.Version](c.Cell(column))
}

// stringList returns up to 100 sanitized strings from an array column.
func (c *rowCells) stringList(column string) (list []string) {
	c.Cell(column).ForEach(func(_, word gjson.Result) bool {
		if word.Type == gjson.String {
			list = append(list, text.CloneUntrusted(text.Truncate(word.Str, 80)).String())
		}
		return len(list) < 100
	})
	return list
}

// time parses an RFC 3339 column. It returns the zero time if the column is missing or invalid.
func (c *rowCells) time(column string) (at time.Time) {
	if written := c.Cell(column).Str; written != "" {
		at, _ = time.Parse(time.RFC3339Nano, written)
	}
	return at
}

// partitionID returns the row's partition id, and whether it is present and valid.
func (c *rowCells) partitionID() (cluster.PartitionID, bool) {
	id, ok := c.Cell("partition_id").UintUpTo(math.MaxUint16)
	return cluster.PartitionID(id), ok
}

// nodeID returns the row's node id. It prefers the generational id, and returns generation 0 for
// rows that have only the plain id.
func (c *rowCells) nodeID() (node cluster.GenerationalNodeID, ok bool) {
	cell := c.Cell("gen_node_id")
	if cell.Str != "" && cell.Str == c.lastNodeText {
		return c.lastNode, true
	}
	if node, ok := documents.DecodeGenerationalNodeID(cell); ok {
		c.lastNode = node
		c.lastNodeText = cell.Str
		return node, true
	}
	plain := c.Cell("plain_node_id")
	id, err := cluster.ParseNodeID(plain.Str)
	if err != nil {
		plain.ReportInvalid("a node id")
	}
	return cluster.GenerationalNodeID{ID: id}, err == nil
}
