package laws_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing/fstest"

	"restate-lint/snapshots/cluster"
)

// bystander is the id of the node that withBystander adds.
const bystander cluster.NodeID = 90

// A death is a way in which a node is down.
type death struct {
	name string
	// connectError ends the error of a connection to the node.
	connectError string
}

var (
	killed      = death{"killed", `Os { code: 111, kind: ConnectionRefused, message: "Connection refused" }`}
	machineLost = death{"machine lost", "Custom { kind: TimedOut, error: Elapsed(()) }"}
)

type object = map[string]any

// withBystander returns the files of a capture as they would be if the cluster had one more node,
// which is dead. That node has only the role http-ingress, so it holds nothing. isLoopback tells
// whether the other nodes have loopback addresses. The result is nil if the capture has no table of
// nodes in the place where the capture script saves it.
func withBystander(original fstest.MapFS, isLoopback bool, how death) fstest.MapFS {
	address := "http://10.9.0.90:5122/"
	if isLoopback {
		address = "http://127.0.0.90:5122/"
	}
	files := make(fstest.MapFS)
	hasTable := false
	for name, file := range original {
		content := file.Data
		switch base := path.Base(name); {
		case base == "sql-nodes.json", strings.HasPrefix(base, "seen-by-"):
			hasTable = true
			content = editJSON(content, func(rows *[]object) { addDeadRow(rows, address) })
		case base == "nodes_config.json":
			content = editJSON(content, func(config *object) { register(*config, address) })
		case base == "capture.json":
			content = editJSON(content, func(record *object) { addFailedProbe(*record, how) })
		}
		files[name] = &fstest.MapFile{Data: content}
	}
	if !hasTable {
		return nil
	}
	return files
}

// editJSON returns content as edit changes it, or unchanged if it is not the JSON of a T.
func editJSON[T any](content []byte, edit func(*T)) []byte {
	var document T
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.UseNumber()
	if decoder.Decode(&document) != nil {
		return content
	}
	edit(&document)
	edited, _ := json.Marshal(document) // cannot fail for a value that was decoded
	return edited
}

// addDeadRow adds the bystander to a table of nodes, with the columns that the table has.
func addDeadRow(rows *[]object, address string) {
	if len(*rows) == 0 {
		return
	}
	row := maps.Clone((*rows)[0])
	for column, value := range (object{
		"plain_node_id": bystander.String(), "gen_node_id": bystander.String() + ":1", "state": "dead",
		"name": "bystander", "address": address, "ctrl_address": address, "has_ingress_role": true,
		"has_admin_role": false, "has_worker_role": false, "has_log_server_role": false,
		"has_metadata_server_role": false,
	}) {
		if _, has := row[column]; has {
			row[column] = value
		}
	}
	for _, column := range []string{"storage_state", "worker_state", "metadata_server_state"} {
		delete(row, column)
	}
	*rows = append(*rows, row)
}

// register adds the bystander to a nodes configuration, with the release of the first node.
func register(config object, address string) {
	entries, _ := config["nodes"].([]any)
	for _, entry := range entries {
		registered, isRegistered := entry.([]any)[1].(object)
		if !isRegistered {
			continue
		}
		node := maps.Clone(registered["Node"].(object))
		maps.Copy(node, object{
			"name": "bystander", "address": address, "current_generation": []any{uint32(bystander), 1},
			"roles":                  []string{"http-ingress"},
			"log_server_config":      object{"storage_state": "provisioning"},
			"worker_config":          object{"worker_state": "provisioning"},
			"metadata_server_config": object{"metadata_server_state": "standby"},
		})
		delete(node, "ctrl_address")
		config["nodes"] = append(entries, []any{uint32(bystander), object{"Node": node}})
		config["name_lookup"].(object)["bystander"] = uint32(bystander)
		return
	}
}

// addFailedProbe adds the query that the capture script sends to each node, if it sent any.
func addFailedProbe(record object, how death) {
	requests, _ := record["asked"].([]any)
	if !slices.ContainsFunc(requests, func(request any) bool { return request.(object)["through"] != nil }) {
		return
	}
	record["asked"] = append(requests, object{
		"command": fmt.Sprintf("restatectl sql --json SELECT '%v' AS seen_by, plain_node_id, state FROM nodes", bystander),
		"seconds": 0, "exit": 1, "through": bystander.String(),
		"error": `Error: Failed to run query Caused by: message: "tcp connect error", source: ` + how.connectError,
	})
}
