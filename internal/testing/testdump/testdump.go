package testdump

import (
	"encoding/base64"
	"encoding/json"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protowire"
)

// A Dump configures the activity between the five samples of a generated dump. The zero value
// describes an idle cluster.
type Dump struct {
	// RecordsWritten is the number of records appended to each log between two samples, and
	// RecordsApplied the number that each replica applies.
	RecordsWritten, RecordsApplied uint64
	// AppliedBefore is the number of records that each replica applies before the first sample. The
	// tables of a capture are not simultaneous, so its replicas may seem to be behind their logs.
	AppliedBefore uint64
	// Simultaneous gives all samples the same time, so that they show no trend. Otherwise they are
	// one second apart.
	Simultaneous bool
}

type object = map[string]any

// FromCapture returns the dump for a capture that has the directories metadata and restatectl. Like
// a real dump, it lacks epoch metadata, the nodes' views of each other, and settings.
func (d Dump) FromCapture(capture fs.FS) []byte {
	read := func(name string) json.RawMessage {
		content, err := fs.ReadFile(capture, name)
		if err != nil || !json.Valid(content) {
			return nil
		}
		return content
	}
	table := func(name string) any {
		if rows := read("restatectl/sql-" + name + ".json"); rows != nil {
			return object{"Ok": rows}
		}
		return object{"Err": "Error during planning: table 'datafusion.public." + name + "' not found"}
	}
	nodes := gjson.ParseBytes(read("restatectl/sql-nodes.json")).Array()
	processors := gjson.ParseBytes(read("restatectl/sql-partition_state.json")).Array()
	dump := object{
		"format": 1, "written_by": "1.9.0", "nodes_probed": true, "warnings": []string{}, "dialed": object{},
		"metadata_servers": object{}, "idents": object{},
		"nodes_config": read("metadata/nodes_config.json"), "partition_table": read("metadata/partition_table.json"),
		"logs": read("metadata/bifrost_config.json"),
	}
	for _, node := range nodes {
		id := node.Get("plain_node_id").Str[1:]
		dump["dialed"].(object)[id] = node.Get("address").Str
		if node.Get("state").Str == "alive" {
			dump["idents"].(object)[id] = encodeBase64(protoField(1, 1),
				protoField(2, encodeGenerationalID(node.Get("gen_node_id").Str)), protoField(5, 3600))
			dump["metadata_servers"].(object)[id] = object{"Ok": encodeBase64(protoField(1, 1))}
		}
	}
	tables := object{}
	for _, name := range []string{"partitions", "nodes", "logs", "partition_state", "partition_replica_set"} {
		tables[name] = table(name)
	}
	dump["tables"] = tables
	var samples []object
	for i := range uint64(5) {
		workers := []object{}
		for _, worker := range gjson.ParseBytes(read("restatectl/sql-loglet_workers.json")).Array() {
			row, _ := worker.Value().(object)
			for _, column := range []string{"known_global_tail", "local_tail"} {
				if !worker.Get("is_sealed").Bool() {
					row[column] = worker.Get(column).Uint() + i*d.RecordsWritten
				}
			}
			workers = append(workers, row)
		}
		at := time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)
		if !d.Simultaneous {
			at = at.Add(time.Duration(i) * time.Second)
		}
		samples = append(samples, object{
			"captured_at": at, "cluster_state": d.encodeClusterState(i, nodes, processors),
			"tables":   object{"loglet_workers": object{"Ok": workers}, "bifrost_read_streams": object{"Ok": []object{}}},
			"warnings": []string{},
		})
	}
	dump["samples"] = samples
	text, err := json.Marshal(dump)
	if err != nil {
		panic(err)
	}
	return text
}

// encodeClusterState returns Restate's protobuf message ClusterState for the given sample, in
// base64.
func (d Dump) encodeClusterState(sample uint64, nodes, processors []gjson.Result) string {
	var fields [][]byte
	for _, node := range nodes {
		state := protoField(2, []byte{}) // a DeadNode
		if node.Get("state").Str == "alive" {
			alive := [][]byte{protoField(1, encodeGenerationalID(node.Get("gen_node_id").Str))}
			for _, p := range processors {
				if p.Get("plain_node_id").Str != node.Get("plain_node_id").Str {
					continue
				}
				mode := uint64(2)
				if strings.EqualFold(p.Get("effective_mode").Str, "leader") {
					mode = 1
				}
				applied := protoField(1, p.Get("applied_log_lsn").Uint()+d.AppliedBefore+sample*d.RecordsApplied)
				alive = append(alive, protoField(3,
					concatFields(protoField(1, p.Get("partition_id").Uint()),
						protoField(2, concatFields(protoField(3, mode), protoField(6, applied), protoField(9, 2))))))
			}
			state = protoField(1, concatFields(alive...))
		}
		fields = append(fields, protoField(4,
			concatFields(protoField(1, parseNumber(node.Get("plain_node_id").Str[1:])), protoField(2, state))))
	}
	return encodeBase64(fields...)
}

// encodeGenerationalID encodes a node id such as "N1:2" as a protobuf message.
func encodeGenerationalID(id string) []byte {
	node, generation, _ := strings.Cut(strings.TrimPrefix(id, "N"), ":")
	return concatFields(protoField(1, parseNumber(node)), protoField(2, parseNumber(generation)))
}

func parseNumber(digits string) uint64 {
	n, _ := strconv.ParseUint(digits, 10, 32)
	return n
}

// protoField encodes one protobuf field: a varint for an integer, or a nested message for bytes.
func protoField[T uint64 | int | []byte](field protowire.Number, value T) []byte {
	switch value := any(value).(type) {
	case []byte:
		return protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), value)
	case uint64:
		return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), value)
	default:
		return protoField(field, uint64(value.(int)))
	}
}

func concatFields(fields ...[]byte) (all []byte) {
	for _, field := range fields {
		all = append(all, field...)
	}
	return all
}

func encodeBase64(fields ...[]byte) string {
	return base64.StdEncoding.EncodeToString(concatFields(fields...))
}
