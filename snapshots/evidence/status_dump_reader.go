package evidence

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/text"
)

// A dumpReader parses the file that `restatectl status --dump` writes in releases after Restate
// 1.8.1. The file contains metadata documents, SQL tables and a few samples of fast-changing state.
type dumpReader struct {
	documents    []*snapshots.PendingDocument
	record       CaptureRecord
	observations []Observation
	gaps         []documents.Gap

	scanner *text.Scanner
	source  *text.Source
	tables  *resultReader
	sampled *resultReader // holds each table from the first sample that contains it
}

// nextIsDump reports whether the scanner's next JSON object is a status dump. The fields of a dump
// may come in any order.
func nextIsDump(scanner *text.Scanner) bool {
	return nextHasAnyField(scanner, "written_by", "idents", "dialed", "nodes_probed")
}

// readDump parses the status dump that begins at the current position of tables.scanner. It adds
// the SQL tables of the dump to the given resultReader, and returns a dumpReader with the other
// content. After an error, the rest of the source cannot be read.
func readDump(tables *resultReader) (*dumpReader, error) {
	dump := &dumpReader{
		scanner: tables.scanner,
		source:  tables.source,
		tables:  tables,
		sampled: &resultReader{live: newLiveState()},
	}
	err := dump.readFields(map[string]func() error{
		"format":           dump.valueHandler(dump.checkFormat),
		"nodes_config":     dump.documentHandler(documents.NodesConfig),
		"partition_table":  dump.documentHandler(documents.PartitionTable),
		"logs":             dump.documentHandler(documents.BifrostConfig),
		"idents":           func() error { return dump.eachNode(dump.addIdent) },
		"metadata_servers": func() error { return dump.eachNode(dump.addMetadataServerError) },
		"tables":           func() error { return dump.readTables(tables) },
		"warnings":         dump.valueHandler(dump.addWarnings),
		"samples":          func() error { return dump.scanner.EachElement('[', text.MaxElements, dump.readSample) },
	})
	tables.addMissingTables(dump.sampled)
	dump.gaps = append(dump.gaps, dump.record.gaps(dump.source.Name)...)
	return dump, err
}

// checkFormat records a gap if the dump has a newer format than is supported.
func (d *dumpReader) checkFormat(format gjson.Result, _ int64) {
	if format.Int() > 1 {
		const reason = "the dump has format %d, but restate-lint supports format 1: data may be missing"
		d.addGap(documents.Gap{Kind: documents.StatusOutput, Reason: fmt.Sprintf(reason, format.Int())})
	}
}

func (d *dumpReader) addGap(gap documents.Gap) {
	if len(d.gaps) < documents.MaxGaps {
		gap.Key, gap.Source = string(gap.Kind), d.source.Name
		d.gaps = append(d.gaps, gap)
	}
}

// readFields reads the next JSON object, calling the handler registered for each field. Fields
// without a handler are skipped.
func (d *dumpReader) readFields(handlers map[string]func() error) error {
	return d.scanner.EachField(func(name string, _ int64) error {
		if handlers[name] == nil {
			return d.scanner.Skip()
		}
		return handlers[name]()
	})
}

// valueHandler returns a field handler that reads the whole value and passes it to use, with its
// byte offset. Invalid JSON is ignored.
func (d *dumpReader) valueHandler(use func(v gjson.Result, at int64)) func() error {
	return func() error {
		raw, at, err := d.scanner.ReadValue()
		if err == nil && gjson.ValidBytes(raw) {
			use(gjson.ParseBytes(raw), at)
		}
		return err
	}
}

func (d *dumpReader) documentHandler(kind documents.Kind) func() error {
	return func() error {
		if c, _ := d.scanner.Peek(); c != '{' {
			d.addGap(documents.Gap{Kind: kind, Reason: "restatectl could not retrieve it", QuotesRestatectl: true})
			return d.scanner.Skip()
		}
		document := snapshots.ReadDocument(d.scanner, d.source, "")
		d.documents = append(d.documents, document)
		return document.ReadErr
	}
}

// readTables reads an object that maps table names to query results, each either {"Ok": rows} or
// {"Err": text}.
func (d *dumpReader) readTables(tables *resultReader) error {
	return d.scanner.EachField(func(name string, _ int64) error {
		return d.readFields(map[string]func() error{
			"Ok": func() error {
				_, err := tables.readArray()
				return err
			},
			"Err": d.valueHandler(func(problem gjson.Result, at int64) { d.addQueryError(name, problem.String(), at) }),
		})
	})
}

// addQueryError records that the query of table failed. at is the byte offset of problem.
func (d *dumpReader) addQueryError(table, problem string, at int64) {
	d.observations = append(d.observations, parsePartialResults(d.source, at, problem)...)
	key := documents.LivePrefix + text.Untrusted(table).String()
	request := Request{
		Key:              key,
		Kind:             documents.Kind(key),
		Failed:           true,
		NotFound:         notFoundPattern().MatchString(problem),
		ErrorText:        text.Truncate(problem, maxErrorText),
		IsErrorTruncated: len(problem) > maxErrorText,
	}
	d.record.Requests = append(d.record.Requests, request)
	d.record.addFailure(FailedRequest{Kind: request.Kind}, request, problem)
}

// eachNode reads an object keyed by node id and calls use for each entry with a valid id.
func (d *dumpReader) eachNode(use func(id cluster.NodeID, v gjson.Result, at rowRef)) error {
	document := newStatusDocument(d.source)
	number := -1
	return d.scanner.EachField(func(name string, _ int64) error {
		number++
		id, parseErr := cluster.ParseNodeID("N" + strings.TrimPrefix(name, "N"))
		readValue := d.valueHandler(func(v gjson.Result, at int64) {
			if parseErr == nil {
				use(id, v, rowRef{document: document, offset: at, number: number})
			}
		})
		return readValue()
	})
}

// decodeBase64 returns the bytes of a protobuf message that the dump stores as a base64 string.
func decodeBase64(v gjson.Result) []byte {
	content, _ := base64.StdEncoding.DecodeString(v.Str) // keep the prefix that can be decoded
	return content
}

// addIdent records a node's report about itself, a protobuf IdentResponse, as an observation.
func (d *dumpReader) addIdent(id cluster.NodeID, v gjson.Result, at rowRef) {
	const statusField, nodeIDField, uptimeField = 1, 2, 5
	const statusShuttingDown = 3
	ident := wire.Protobuf(decodeBase64(v))
	observation := Observation{
		rowRef:     at,
		Target:     cluster.GenerationalNodeID{ID: id, Generation: decodeGeneration(ident.Message(nodeIDField))},
		State:      Alive,
		Direct:     true,
		FromClient: true,
	}
	if ident.Number(statusField) == statusShuttingDown {
		observation.State = FailingOver
	}
	observation.Uptime = time.Duration(min(ident.Number(uptimeField), 1<<32)) * time.Second
	d.observations = append(d.observations, observation)
}

// addMetadataServerError records why the metadata server of node id did not respond. It ignores
// successful responses and nodes that run no metadata server.
func (d *dumpReader) addMetadataServerError(id cluster.NodeID, v gjson.Result, at rowRef) {
	problem := v.Get("Err").String()
	if problem == "" || strings.Contains(problem, "not a replicated metadata server") {
		return
	}
	observation := failedRequestObservation(at, id, problem)
	observation.State = MetadataServerUnresponsive
	d.observations = append(d.observations, observation)
	reason := fmt.Sprintf("the metadata server of %v did not respond: %v", id, text.Untrusted(problem))
	d.addGap(documents.Gap{Kind: documents.StatusOutput, Reason: reason})
}

// addWarnings records restatectl's warnings about data that it could not fetch, as gaps and
// observations.
func (d *dumpReader) addWarnings(v gjson.Result, at int64) {
	v.ForEach(func(_, warning gjson.Result) bool {
		d.observations = append(d.observations, parsePartialResults(d.source, at, warning.String())...)
		reason := fmt.Sprintf("restatectl warns: %v", text.Untrusted(warning.String()))
		d.addGap(documents.Gap{Kind: documents.StatusOutput, Reason: reason, QuotesRestatectl: true})
		return len(d.gaps) < documents.MaxGaps
	})
}

// readSample reads element n of the dump's list "samples". Each element is one reading of the state
// that changes quickly: the cluster state, the loglet tails and the applied LSNs.
func (d *dumpReader) readSample(n int) error {
	progress := d.tables.live.progress.sample(0, uint64(n))
	if progress == nil {
		return d.scanner.Skip()
	}
	sample := &resultReader{scanner: d.scanner, source: d.source, live: newLiveState()}
	err := d.readFields(map[string]func() error{
		"captured_at": d.valueHandler(func(v gjson.Result, _ int64) {
			progress.time, _ = time.Parse(time.RFC3339, v.Str) // zero if invalid
			if d.record.CapturedAt.IsZero() {
				d.record.CapturedAt = progress.time
			}
		}),
		"cluster_state": d.valueHandler(func(v gjson.Result, at int64) { sample.addClusterState(decodeBase64(v), at) }),
		"tables":        func() error { return d.readTables(sample) },
		"warnings":      d.valueHandler(d.addWarnings),
	})
	progress.addTables(sample.live)
	d.sampled.addMissingTables(sample)
	return err
}

// runModes and replayStates map protobuf enum values to their spellings in the SQL tables.
var (
	runModes     = map[uint64]cluster.ProcessorMode{1: "leader", 2: "follower"}
	replayStates = map[uint64]cluster.ReplayStatus{1: "starting", 2: "active", 3: "catching_up"}
)

// enumName returns the name of a protobuf enum value, "" if it is unset, or else its digits.
func enumName[Word ~string](names map[uint64]Word, value uint64) Word {
	if value == 0 {
		return ""
	}
	return cmp.Or(names[value], Word(strconv.FormatUint(value, 10)))
}

// The field numbers of an entry of a protobuf map.
const mapKeyField, mapValueField = 1, 2

// addClusterState decodes a protobuf ClusterState, the cluster controller's view of nodes and
// partition processors, into rows of the tables nodes and partition_state. It fills only some of
// their columns.
func (r *resultReader) addClusterState(encoded []byte, at int64) {
	const (
		nodesField                   = 4    // of the cluster state
		aliveField, deadField        = 1, 2 // of a node's state
		nodeIDField, partitionsField = 1, 3 // of an alive node
	)
	state := wire.Protobuf(encoded)
	for _, entry := range state.Messages(nodesField) {
		result := r.resultFor(tableOfKind(documents.LiveNodes), at)
		nodeState := entry.Message(mapValueField)
		alive := nodeState.Message(aliveField)
		node := NodeStatus{
			rowRef: rowRef{document: result.Document, offset: at},
			ID:     cluster.NodeID(entry.Number(mapKeyField)),
		}
		if r.live.rowCount() >= maxRows {
			result.addError(reasonTooManyRows)
			break
		}
		switch {
		case nodeState.Bytes(aliveField) != nil:
			node.State = Alive
			node.Generation = decodeGeneration(alive.Message(nodeIDField))
		case nodeState.Bytes(deadField) != nil:
			node.State = Dead
		}
		r.live.Nodes = append(r.live.Nodes, node)
		r.addProcessorStatuses(node, alive.Messages(partitionsField))
	}
	if state.Err() != nil && len(r.live.Nodes) > 0 {
		r.resultFor(tableOfKind(documents.LiveNodes), at).addError("the cluster state is damaged")
	}
}

// addProcessorStatuses adds the rows of node to the table partition_state. entries are those of a
// protobuf map from partition ids to statuses.
func (r *resultReader) addProcessorStatuses(node NodeStatus, entries []wire.Message) {
	const (
		updatedAtField     = 1
		effectiveModeField = 3
		leaderEpochField   = 4
		appliedLSNField    = 6
		appliedAtField     = 7
		replayStatusField  = 9
		archivedLSNField   = 12

		valueField = 1 // of the messages that wrap an epoch or an LSN
	)
	for _, entry := range entries {
		result := r.resultFor(tableOfKind(documents.LiveProcessors), node.offset)
		status := entry.Message(mapValueField)
		if r.live.rowCount() >= maxRows {
			result.addError(reasonTooManyRows)
			return
		}
		reported := decodeTimestamp(status.Message(updatedAtField))
		r.live.Processors = append(r.live.Processors, ProcessorStatus{
			rowRef:         rowRef{document: result.Document, offset: node.offset},
			Partition:      cluster.PartitionID(entry.Number(mapKeyField)),
			Node:           cluster.GenerationalNodeID{ID: node.ID, Generation: node.Generation},
			EffectiveMode:  enumName(runModes, status.Number(effectiveModeField)),
			ReplayStatus:   enumName(replayStates, status.Number(replayStatusField)),
			LeaderEpoch:    cluster.LeaderEpoch(status.Message(leaderEpochField).Number(valueField)),
			LastAppliedLSN: cluster.LSN(status.Message(appliedLSNField).Number(valueField)),
			ArchivedLSN:    cluster.LSN(status.Message(archivedLSNField).Number(valueField)),
			ReportTime:     reported,
			IdleDuration:   r.live.recordReport(reported, decodeTimestamp(status.Message(appliedAtField))),
		})
	}
}

// decodeGeneration returns the generation in a protobuf node id, or 0 if it has none.
func decodeGeneration(nodeID wire.Message) uint32 {
	const generationField = 2
	return uint32(nodeID.Number(generationField))
}

// decodeTimestamp decodes a google.protobuf.Timestamp. It returns the zero time for an absent one.
func decodeTimestamp(m wire.Message) time.Time {
	const secondsField, nanosField = 1, 2
	if m.Number(secondsField) == 0 {
		return time.Time{}
	}
	return time.Unix(int64(m.Number(secondsField)), int64(m.Number(nanosField))).UTC()
}
