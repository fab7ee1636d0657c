package snapshots

import (
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/text"
)

// A dump is the file that `restatectl status --dump` saves, after Restate 1.8.1: documents, tables, and some samples of what changes by the second.
type dump struct {
	documents []*draft
	manifest  Manifest
	sights    []Observation
	gaps      []documents.Gap

	w       *text.Scanner
	source  *text.Source
	tables  *resultReader
	sampled *resultReader // has each table from the first sample that has it
}

// mostSamples bounds how many samples are looked at. restatectl takes five.
const mostSamples = 16

// startsDump reports whether the object that comes next is a dump. Its fields may come in any order.
func startsDump(w *text.Scanner) bool {
	return hasField(w, "written_by", "idents", "dialed", "nodes_probed")
}

// readDump reads the dump that comes next. Its tables are added to the given ones. Nothing behind it can be read after an error.
func readDump(tables *resultReader) (*dump, error) {
	d := &dump{w: tables.w, source: tables.source, tables: tables, sampled: &resultReader{live: newLive()}}
	err := d.fields(map[string]func() error{
		"format": d.value(func(v gjson.Result, _ int64) {
			if v.Int() > 1 {
				d.gap(nodeTables, fmt.Sprintf("restatectl wrote format %d, and this program knows format 1: something may be missing", v.Int()))
			}
		}),
		"nodes_config":     d.document(documents.NodesConfig),
		"partition_table":  d.document(documents.PartitionTable),
		"logs":             d.document(documents.BifrostConfig),
		"idents":           func() error { return d.each(d.ident) },
		"metadata_servers": func() error { return d.each(d.metadataServer) },
		"tables":           func() error { return d.results(tables) },
		"warnings":         d.value(d.warnings),
		"samples":          func() error { return d.w.Each('[', text.MaxElements, d.sample) },
	})
	tables.adopt(d.sampled)
	d.gaps = append(d.gaps, d.manifest.gaps(d.source.Name)...)
	return d, err
}

func (d *dump) gap(kind documents.Kind, reason string) {
	if len(d.gaps) < documents.MaxGaps {
		d.gaps = append(d.gaps, documents.Gap{Key: string(kind), Kind: kind, Source: d.source.Name, Reason: reason})
	}
}

// fields reads the fields of the object that comes next, and skips those that are unknown.
func (d *dump) fields(read map[string]func() error) error {
	return d.w.Fields(func(name string, _ int64) error {
		if read[name] == nil {
			return d.w.Skip()
		}
		return read[name]()
	})
}

// value reads a value as a whole.
func (d *dump) value(use func(v gjson.Result, at int64)) func() error {
	return func() error {
		raw, at, err := d.w.Value()
		if err == nil && gjson.ValidBytes(raw) {
			use(gjson.ParseBytes(raw), at)
		}
		return err
	}
}

func (d *dump) document(kind documents.Kind) func() error {
	return func() error {
		if c, _ := d.w.Peek(); c != '{' {
			d.gap(kind, "restatectl did not get it")
			return d.w.Skip()
		}
		document := readDraft(d.w, d.source)
		d.documents = append(d.documents, document)
		return document.Broken
	}
}

// results reads tables by their names: {"Ok": rows} or {"Err": text}.
func (d *dump) results(tables *resultReader) error {
	return d.w.Fields(func(name string, _ int64) error {
		return d.fields(map[string]func() error{
			"Ok": func() error { _, err := tables.array(); return err },
			"Err": d.value(func(v gjson.Result, at int64) {
				problem := v.String()
				d.sights = append(d.sights, warned(d.source, at, problem)...)
				key := documents.LivePrefix + text.Untrusted(name).String()
				d.manifest.Requests = append(d.manifest.Requests, Request{
					Key: key, Kind: documents.Kind(key), Failed: true, Absent: absent().MatchString(problem), Problem: text.Shorten(problem, 80),
				})
			}),
		})
	})
}

// each reads an object with something for each node.
func (d *dump) each(use func(id cluster.NodeID, v gjson.Result, at row)) error {
	document, n := &documents.Document{Kind: nodeTables, Source: d.source, Complete: true}, -1
	return d.w.Fields(func(name string, _ int64) error {
		n++
		id, unknown := cluster.ParseNodeID("N" + strings.TrimPrefix(name, "N"))
		return d.value(func(v gjson.Result, at int64) {
			if unknown == nil {
				use(id, v, row{document: document, offset: at, number: n})
			}
		})()
	})
}

// decoded is a protobuf message, as a text in base64.
func decoded(v gjson.Result) []byte {
	content, _ := base64.StdEncoding.DecodeString(v.Str) // as far as it can be read
	return content
}

// ident takes over the own report of a node: an IdentResponse, in protobuf.
func (d *dump) ident(id cluster.NodeID, v gjson.Result, at row) {
	said := wire.Protobuf(decoded(v))
	sight := Observation{row: at, Target: cluster.GenerationalNodeID{ID: id, Generation: uint32(said.Message(2).Number(2))}, State: Alive, Direct: true, FromClient: true}
	if said.Number(1) == 3 {
		sight.State = FailingOver
	}
	sight.Uptime = time.Duration(min(said.Number(5), 1<<32)) * time.Second
	d.sights = append(d.sights, sight)
}

// metadataServer takes over why the metadata server of a node did not answer. Some nodes have none.
func (d *dump) metadataServer(id cluster.NodeID, v gjson.Result, at row) {
	problem := v.Get("Err").String()
	if problem == "" || strings.Contains(problem, "not a replicated metadata server") {
		return
	}
	sight := asked(at, id, problem)
	sight.State = NoMetadata
	d.sights = append(d.sights, sight)
	d.gap(nodeTables, fmt.Sprintf("the metadata server of %v did not answer: %v", id, text.Untrusted(problem)))
}

// warnings are what restatectl could not get.
func (d *dump) warnings(v gjson.Result, at int64) {
	v.ForEach(func(_, warning gjson.Result) bool {
		d.sights = append(d.sights, warned(d.source, at, warning.String())...)
		d.gap(nodeTables, fmt.Sprintf("restatectl warns: %v", text.Untrusted(warning.String())))
		return len(d.gaps) < documents.MaxGaps
	})
}

// sample reads what changes by the second.
func (d *dump) sample(n int) error {
	if n >= mostSamples {
		return d.w.Skip()
	}
	sample := &resultReader{w: d.w, source: d.source, live: newLive()}
	err := d.fields(map[string]func() error{
		"captured_at": d.value(func(v gjson.Result, _ int64) {
			if at, err := time.Parse(time.RFC3339, v.Str); err == nil && d.manifest.CapturedAt.IsZero() {
				d.manifest.CapturedAt = at
			}
		}),
		"cluster_state": d.value(func(v gjson.Result, at int64) { sample.clusterState(decoded(v), at) }),
		"tables":        func() error { return d.results(sample) },
		"warnings":      d.value(d.warnings),
	})
	now := moment{tails: make(map[cluster.LogletID]LogletOffset), applied: make(map[replica]cluster.LSN)}
	for _, worker := range sample.live.Loglets {
		now.tails[worker.Loglet] = max(now.tails[worker.Loglet], worker.GlobalTail)
	}
	for _, p := range sample.live.Processors {
		now.applied[replica{p.Partition, p.Node.ID}] = p.LastAppliedLSN
	}
	d.tables.live.moments = append(d.tables.live.moments, now)
	d.sampled.adopt(sample)
	return err
}

// runModes and replayStates are named as in the tables.
var (
	runModes     = map[uint64]cluster.Mode{1: "leader", 2: "follower"}
	replayStates = map[uint64]cluster.ReplayStatus{1: "starting", 2: "active", 3: "catching_up"}
)

// clusterState reads what the cluster controller knows of nodes and their processors, which is a part of what the tables say: a ClusterState, in
// protobuf.
func (r *resultReader) clusterState(encoded []byte, at int64) {
	state := wire.Protobuf(encoded)
	for _, entry := range state.Messages(4) {
		of, known := r.result(tableOfKind(documents.LiveNodes), at), entry.Message(2)
		alive, node := known.Message(1), NodeStatus{row: row{document: of.Document, offset: at}, ID: cluster.NodeID(entry.Number(1))}
		if r.live.rows() >= maxRows {
			of.damage("the cluster state has too many nodes")
			break
		}
		switch {
		case known.Bytes(1) != nil:
			node.State, node.Generation = Alive, uint32(alive.Message(1).Number(2))
		case known.Bytes(2) != nil:
			node.State = Dead
		}
		r.live.Nodes = append(r.live.Nodes, node)
		for _, entry := range alive.Messages(3) {
			of, said := r.result(tableOfKind(documents.LiveProcessors), at), entry.Message(2)
			if r.live.rows() >= maxRows {
				of.damage("the cluster state has too many partitions")
				break
			}
			r.live.Processors = append(r.live.Processors, ProcessorStatus{
				row:            row{document: of.Document, offset: at},
				Partition:      cluster.PartitionID(entry.Number(1)),
				Node:           cluster.GenerationalNodeID{ID: node.ID, Generation: node.Generation},
				Effective:      runModes[said.Number(3)],
				ReplayStatus:   replayStates[said.Number(9)],
				LeaderEpoch:    cluster.LeaderEpoch(said.Message(4).Number(1)),
				LastAppliedLSN: cluster.LSN(said.Message(6).Number(1)),
				ArchivedLSN:    cluster.LSN(said.Message(12).Number(1)),
				Reported:       timestamp(said.Message(1)),
				Idle:           r.live.idle(timestamp(said.Message(1)), timestamp(said.Message(7))),
			})
		}
	}
	if state.Err() != nil && len(r.live.Nodes) > 0 {
		r.result(tableOfKind(documents.LiveNodes), at).damage("the cluster state is damaged")
	}
}

// timestamp reads a google.protobuf.Timestamp; the zero time where there is none.
func timestamp(m wire.Message) time.Time {
	if m.Number(1) == 0 {
		return time.Time{}
	}
	return time.Unix(int64(m.Number(1)), int64(m.Number(2))).UTC()
}
