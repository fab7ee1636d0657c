package snapshots

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// pendingOf reads one JSON document. storeKey is its key in a metadata store, or "" for a file.
func pendingOf(content, storeKey string) *PendingDocument {
	var scanner text.Scanner
	scanner.ResetToBytes([]byte(content), 0)
	return ReadDocument(&scanner, text.FromBytes("input", []byte(content)), storeKey)
}

// builderOf returns a Builder to which the JSON documents were added.
func builderOf(contents ...string) *Builder {
	builder := NewBuilder("test")
	for _, content := range contents {
		builder.Add(pendingOf(content, ""))
	}
	return builder
}

// snapshotOf returns the finished snapshot of a capture that consists of the JSON documents.
func snapshotOf(contents ...string) *Snapshot { return builderOf(contents...).Finish(Supplement{}) }

// nodesJSON returns version 5 of a nodes configuration with the nodes N1, N2 and so on. Each has
// the further JSON fields in its element of fields.
func nodesJSON(fields ...string) string {
	const entry = `[%d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,1],%s}}]`
	var entries []string
	for i, own := range fields {
		if !strings.Contains(own, `"roles"`) {
			own += `,"roles":[]`
		}
		entries = append(entries, fmt.Sprintf(entry, i+1, own))
	}
	return `{"version":5,"cluster_name":"c","cluster_fingerprint":null,"nodes":[` + strings.Join(entries, ",") + `]}`
}

// logsJSON returns version 5 of the log metadata, in which log 0 has the given chain.
func logsJSON(chain ...string) string {
	return `{"version":5,"logs":[[0,{"chain":[` + strings.Join(chain, ",") + `]}]]}`
}

// segmentJSON returns a replicated segment of log 0, with the base LSN index+1 and the sequencer
// N1:2. nodeset is a JSON array.
func segmentJSON(index int, nodeset string) string {
	params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:2","replication":{"node":1},"nodeset":%s}`, index, nodeset)
	return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, index+1, index, params)
}

// tableOf returns a complete query result. The columns of rows are named like the fields of the
// documents, and "id" identifies a node or a partition.
func tableOf(t *testing.T, kind documents.Kind, version cluster.Version, rows ...string) *CachedTable {
	t.Helper()
	content := []byte(strings.Join(rows, "\n"))
	source := text.FromBytes("table", content)
	table := &CachedTable{Result: &documents.Document{Kind: kind, Source: source, Complete: true}, Version: version}
	var scanner text.Scanner
	scanner.ResetToBytes(content, 0)
	for i := range rows {
		var row text.Row
		if _, err := row.Read(&scanner, source, i); err != nil {
			t.Fatal(err)
		}
		id := text.Uint[uint32](row.Cell("id"))
		switch kind {
		case documents.LiveNodes:
			table.AddNode(cluster.GenerationalNodeID{ID: cluster.NodeID(id), Generation: 1}, &row, row.Pos())
		case documents.LivePartitions:
			table.AddPartition(cluster.PartitionID(id), &row)
		default:
			if err := table.AddSegment(&row, i, row.Pos().Offset); err != nil {
				t.Fatal(err)
			}
		}
	}
	return table
}

// segmentRow returns a row of the table logs with the nodeset N1 and N2.
func segmentRow(log, index, baseLSN int) string {
	return fmt.Sprintf(`{"log_id":%d,"index":%d,"base_lsn":%d,"kind":"replicated","params":"%[1]d_%[2]d",`+
		`"replication":"{node: 2}","nodeset":"[N1, N2]"}`, log, index, baseLSN)
}

// withTables returns the supplement of a capture that has these results of SQL queries.
func withTables(tables ...*CachedTable) Supplement { return Supplement{Tables: tables} }

const (
	localSegment      = `[1,{"kind":"local","params":"0"}]`
	epochOfPartition0 = `{"version":1,"leader_metadata":{"partition_id":0,"node_id":[1,1]}}`
)

// storageJSON returns the field of a node that holds its storage state.
func storageJSON(state string) string { return `"log_server_config":{"storage_state":"` + state + `"}` }
