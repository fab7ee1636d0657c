package pasted

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// Facts returns a text from which ReadTables and Output.Add learn the same as from t. It is written
// from parsed ids, numbers and states, so it has no name, address or other text of the original.
func (t *Table) Facts() []byte {
	var lines []string
	isPartial := t.Partial
	switch t.Command {
	case Status, NodesList, SQLNodes, LogServers:
		lines, isPartial = t.nodeFacts(), !t.listsAllNodes()
	case LogsList, LogsDescribeExtra, SQLLogs, LogletInfo:
		lines = t.logletFacts()
	case LogsDescribe:
		lines = []string{"IDX\tEFF-NODESET", "0\t[]"}
	default:
		return nil
	}
	var out bytes.Buffer
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	command := string(t.Command) + wording.If(isPartial, " | head")
	_, _ = fmt.Fprintf(w, "$ restatectl %s\n%s\n\n", command, strings.Join(lines, "\n")) // a buffer cannot fail
	_ = w.Flush()
	return out.Bytes()
}

// nodeFacts returns the lines of a table of nodes, with tabs between the cells.
func (t *Table) nodeFacts() (lines []string) {
	if version := t.nodesVersion(); version > 0 {
		lines = append(lines, fmt.Sprintf("Node Configuration (v%d)", version))
	}
	lines = append(lines, "NODE\tGEN\tNAME\tROLES"+wording.If(t.hasStateColumn(), "\tSTORAGE-STATE"))
	rolesOf := t.roleReader()
	for _, row := range t.Rows {
		line := "?\t-\t-"
		if id, err := row.nodeID(); err == nil {
			line = id.String() + "\t-\t-"
		}
		line += "\t" + cmp.Or(string(rolesOf(row)), "-")
		if state := cluster.StorageState(row.Cell(stateColumns...)); state.Known() {
			line += "\t" + string(state)
		}
		lines = append(lines, line)
	}
	return lines
}

// logletFacts returns the lines of a table of loglets, with tabs between the cells.
func (t *Table) logletFacts() (lines []string) {
	if t.Command != LogletInfo {
		first := cmp.Or(wording.If(t.Command == LogsList, "L-ID"), "LOG_ID")
		lines = append(lines, first+"\tLOGLET_ID\tREPLICATION\tNODESET\tEFF-NODESET\tSEQUENCER")
	}
	for _, row := range t.Rows {
		if missing, err := cluster.ParseNodeID(row.Cell(missingNodeColumn)); err == nil {
			lines = append(lines, fmt.Sprintf("Node %v doesn't seem to exist in nodes configuration", missing))
			continue
		} else if !row.hasNodeset() {
			continue
		}
		loglet, err := parseLoglet(t, row)
		id := cmp.Or(wording.If(err == nil, loglet.ID.String()), "?")
		replication := cmp.Or(wording.If(loglet.Replication != cluster.Replication{}, loglet.Replication.String()), "-")
		sequencer := cmp.Or(wording.If(loglet.Sequencer != cluster.GenerationalNodeID{}, loglet.Sequencer.String()), "-")
		if deleted, err := cluster.ParseNodeID(row.deletedSequencer()); err == nil {
			sequencer += fmt.Sprintf(" (node %v has been permanently deleted)", deleted)
		}
		nodeset := wording.Join(loglet.Nodeset, ", ")
		if t.Command == LogletInfo {
			lines = append(lines, " "+logletIDField+":\t"+id, " Used in:\ta segment"+wording.If(loglet.Sealed, " (SEALED)"),
				" Sequencer:\t"+sequencer, " Replication:\t"+replication, " Nodeset:\t["+nodeset+"]")
			continue
		}
		effective := wording.Join(parseNodeset(row.compactCell("EFF-NODESET")), ", ")
		lines = append(lines, fmt.Sprintf("%d\t%s\t%s\t[%s]\t[%s]\t%s",
			loglet.ID.Log(), id, replication, nodeset, effective, sequencer))
	}
	return lines
}
