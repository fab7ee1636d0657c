// Package testdump turns captures into what `restatectl status --dump` saves of the same cluster.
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

// A Dump says what happened between its five samples. The zero value is a cluster in which nothing moved.
type Dump struct {
	// Written is how many records were added to each log before each sample, and Applied how many each copy of a partition applied.
	Written, Applied uint64
}

type object = map[string]any

// Of makes the dump of a capture, which has the folders metadata and restatectl. Like restatectl it lacks the epochs of partitions, what nodes say of
// each other, and the settings.
func (d Dump) Of(capture fs.FS) []byte {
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
	nodes, processors := gjson.ParseBytes(read("restatectl/sql-nodes.json")).Array(), gjson.ParseBytes(read("restatectl/sql-partition_state.json")).Array()
	dump := object{
		"format": 1, "written_by": "1.9.0", "nodes_probed": true, "warnings": []string{}, "dialed": object{}, "metadata_servers": object{}, "idents": object{},
		"nodes_config": read("metadata/nodes_config.json"), "partition_table": read("metadata/partition_table.json"), "logs": read("metadata/bifrost_config.json"),
	}
	for _, node := range nodes {
		id := node.Get("plain_node_id").Str[1:]
		dump["dialed"].(object)[id] = node.Get("address").Str
		if node.Get("state").Str == "alive" {
			dump["idents"].(object)[id] = encoded(message(1, 1), message(2, generational(node.Get("gen_node_id").Str)), message(5, 3600))
			dump["metadata_servers"].(object)[id] = object{"Ok": encoded(message(1, 1))}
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
					row[column] = worker.Get(column).Uint() + i*d.Written
				}
			}
			workers = append(workers, row)
		}
		samples = append(samples, object{
			"captured_at": time.Date(2026, 12, 1, 3, 0, int(i), 0, time.UTC), "cluster_state": d.clusterState(i, nodes, processors),
			"tables": object{"loglet_workers": object{"Ok": workers}, "bifrost_read_streams": object{"Ok": []object{}}}, "warnings": []string{},
		})
	}
	dump["samples"] = samples
	text, err := json.Marshal(dump)
	if err != nil {
		panic(err)
	}
	return text
}

// clusterState encodes a ClusterState of Restate's.
func (d Dump) clusterState(sample uint64, nodes, processors []gjson.Result) string {
	var fields [][]byte
	for _, node := range nodes {
		state := message(2, []byte{}) // a DeadNode
		if node.Get("state").Str == "alive" {
			alive := [][]byte{message(1, generational(node.Get("gen_node_id").Str))}
			for _, p := range processors {
				if p.Get("plain_node_id").Str != node.Get("plain_node_id").Str {
					continue
				}
				mode := uint64(2)
				if strings.EqualFold(p.Get("effective_mode").Str, "leader") {
					mode = 1
				}
				applied := message(1, p.Get("applied_log_lsn").Uint()+sample*d.Applied)
				alive = append(alive, message(3, join(message(1, p.Get("partition_id").Uint()), message(2, join(message(3, mode), message(6, applied), message(9, 2))))))
			}
			state = message(1, join(alive...))
		}
		fields = append(fields, message(4, join(message(1, number(node.Get("plain_node_id").Str[1:])), message(2, state))))
	}
	return encoded(fields...)
}

// generational encodes an id such as N1:2.
func generational(id string) []byte {
	node, generation, _ := strings.Cut(strings.TrimPrefix(id, "N"), ":")
	return join(message(1, number(node)), message(2, number(generation)))
}

func number(digits string) uint64 {
	n, _ := strconv.ParseUint(digits, 10, 32)
	return n
}

// message is a field of a protobuf message: a number, or a message of its own.
func message[T uint64 | int | []byte](field protowire.Number, value T) []byte {
	switch value := any(value).(type) {
	case []byte:
		return protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), value)
	case uint64:
		return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), value)
	default:
		return message(field, uint64(value.(int)))
	}
}

func join(fields ...[]byte) (all []byte) {
	for _, field := range fields {
		all = append(all, field...)
	}
	return all
}

func encoded(fields ...[]byte) string { return base64.StdEncoding.EncodeToString(join(fields...)) }
