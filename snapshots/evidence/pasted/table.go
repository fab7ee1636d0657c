package pasted

import (
	"bytes"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

// A Command is the restatectl command that printed a table. The values appear in reports.
type Command string

// The commands whose tables are recognized. `status --extra` prints the tables of NodesList,
// LogsList, PartitionsList and MetadataServers.
const (
	Status          Command = "status"
	NodesList       Command = "nodes list"
	LogServers      Command = "replicated-loglet list-servers"
	MetadataServers Command = "metadata-server list-servers"
	PartitionsList  Command = "partitions list"
	LogsList        Command = "logs list"
	// The table of LogsDescribe omits removed nodes from its nodesets. The table of LogsDescribeExtra
	// includes them, in the column PARAMS.
	LogsDescribe      Command = "logs describe"
	LogsDescribeExtra Command = "logs describe --extra"
	LogletInfo        Command = "replicated-loglet info"
	SQLNodes          Command = "sql nodes"
	SQLLogs           Command = "sql logs"
)

// signatures lists the columns by which the table of each command is recognized. The columns vary
// between releases. The first entry whose columns are all present applies. An entry with an empty
// command matches a table that must be ignored, although a later entry might match it.
var signatures = []struct {
	command Command
	columns []string
}{
	{Status, []string{"NODE-ID", "UPTIME"}},
	{"", []string{"NODE", "MEMBERSHIP"}}, // printed by `restate-lint describe`
	{"", []string{"NODE", "CLASS"}},      // the same table, with CLASS in place of MEMBERSHIP
	{NodesList, []string{"NODE", "GEN", "NAME"}},
	{NodesList, []string{"NODE", "UPTIME"}},
	{LogServers, []string{"NODE", "GEN", "STORAGE-STATE"}},
	{MetadataServers, []string{"NODE", "MEMBERS"}},
	{MetadataServers, []string{"NODE", "REASON"}},
	{PartitionsList, []string{"NODE", "MODE", "APPLIED"}},
	{PartitionsList, []string{"NODE", "LAST-SEEN"}},
	{PartitionsList, []string{"NODE-ID", "LAST-SEEN"}},
	{LogsList, []string{"L-ID", "NODESET"}},
	{LogsDescribeExtra, []string{"IDX", "LOGLET-ID", "PARAMS"}},
	{LogsDescribe, []string{"IDX", "EFF-NODESET"}},
	{LogletInfo, []string{logletIDField}},
	{LogletInfo, []string{missingNodeColumn}},
	{SQLLogs, []string{"LOGLET_ID", "NODESET"}},
	{SQLLogs, []string{"LOG_ID", "SEGMENT_INDEX", "NODESET"}},
	{"", []string{"LOG_ID"}},
	{"", []string{"LOGLET_ID"}},
	{"", []string{"PARTITION_ID"}},
	{SQLNodes, []string{"PLAIN_NODE_ID", "NAME"}},
	{SQLNodes, []string{"PLAIN_NODE_ID", "STATE"}},
	{SQLNodes, []string{"PLAIN_NODE_ID", "STORAGE_STATE"}},
}

const (
	// logletIDField is the first field that `replicated-loglet info` prints.
	logletIDField = "Loglet Id"
	// missingNodeColumn is a made-up column name. A panic message of `replicated-loglet info` is
	// represented as a table with only this column, which holds the node that restatectl did not find.
	missingNodeColumn = "Missing node"
)

// recognize returns the command that prints a table with the given columns, or "".
func recognize(columns []string) Command {
	for _, signature := range signatures {
		if lists.All(signature.columns, func(name string) bool { return slices.Contains(columns, name) }) {
			return signature.command
		}
	}
	return ""
}

var (
	titlePattern  = text.LazyRegexp(`Node [Cc]onfiguration \(?v\d+\)? *(?:[\r\n\\]|$)`)
	headerPattern = text.LazyRegexp(`[A-Z][A-Z_-]+(?:[ \t│┆|]+[A-Z][A-Z_-]+){2,}`)
)

// HasHeading reports whether content has the title or the column names of one of restatectl's tables,
// even if ReadTables cannot read that table.
func HasHeading(content []byte) bool {
	if !bytes.Contains(content, []byte("Node ")) && !bytes.Contains(content, []byte("NODE")) &&
		!bytes.Contains(content, []byte("LOGLET")) {
		return false
	}
	content = text.StripColors(content)
	isKnown := func(header []byte) bool { return recognize(strings.Fields(string(header))) != "" }
	return titlePattern().Match(content) || slices.ContainsFunc(headerPattern().FindAll(content, -1), isKnown)
}

// A Table is a table that restatectl printed. A list of fields, as `replicated-loglet info` prints
// it, is a table with one row.
type Table struct {
	Command Command
	// Source is the text that contains the table.
	Source  *text.Source
	Columns []string
	Rows    []Row
	// Partial is set if rows may be missing: the command was filtered, or the text was shortened,
	// interrupted or truncated.
	Partial bool
	// IsOpen is set if the file ends in a line of the table, without a line break, and the command
	// was not filtered. The file may have been cut off.
	IsOpen bool
	// NodesVersion is the version in the last title "Node Configuration" before the table, or 0.
	NodesVersion uint64
}

// A Row is a row of a Table, with wrapped cells joined. restatectl wraps both at spaces and inside
// words, so a space is lost where a line of a cell fills its column.
type Row struct {
	columns []string
	cells   []word
}

// find returns the first non-empty cell in the named columns.
func (r Row) find(columns []string) word {
	for _, name := range columns {
		if i := slices.Index(r.columns, name); i >= 0 && r.cells[i].text != "" {
			return r.cells[i]
		}
	}
	return word{}
}

// Cell returns the first non-empty cell in the named columns, or "".
func (r Row) Cell(columns ...string) string { return r.find(columns).text }

// compactCell is like Cell, but removes all spaces, which wrapping makes unreliable.
func (r Row) compactCell(columns ...string) string {
	return strings.ReplaceAll(r.Cell(columns...), " ", "")
}

// Offset returns the byte offset in the table's source of the cell that Cell returns, or 0.
func (r Row) Offset(columns ...string) int64 { return int64(r.find(columns).offset) }
