package commands_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testpath"
)

// documentsByKeyOrder has the same cluster as restatectl prints it before 1.8.0, and as its source
// says that it does since.
var documentsByKeyOrder = map[string]map[string]string{
	"alphabetical": {
		"nodes_config": `{"cluster_name":"c","nodes":[[3,"Tombstone"],
			[2,{"Node":{"address":"http://n2:5122/","binary_version":"1.7.12","ctrl_address":"http://c2:5122/",
				"current_generation":[2,7],"log_server_config":{"storage_state":"read-write"},"name":"n2"}}],
			[1,{"Node":{"address":"http://n1:5122/","current_generation":[1,4],"name":"n1"}}]],"version":9}`,
		"partition_table": `{"num_partitions":2,"partitions":[
			[0,{"cf_name":null,"db_name":null,"key_range":{"end":99,"start":0},"log_id":null}],
			[1,{"cf_name":null,"db_name":null,"key_range":{"end":18446744073709551615,"start":100},"log_id":null}]],"version":1}`,
		"pp_epoch_0": `{"current":{"replica_set":[1,2]},"epoch":3,"leader_metadata":{"node_id":[2,7],"partition_id":0},"version":3}`,
		"pp_epoch_1": `{"current":{"replica_set":[1,2]},"epoch":3,"leader_metadata":{"node_id":[1,4],"partition_id":1},"version":3}`,
	},
	"order of the structs": {
		"nodes_config": `{"version":9,"cluster_name":"c","nodes":[[3,"Tombstone"],
			[2,{"Node":{"name":"n2","current_generation":[2,7],"address":"http://n2:5122/",
				"addresses":[{"address":"http://zone:5122/","location":"eu.a"}],"ctrl_address":"http://c2:5122/",
				"ctrl_addresses":[{"address":"http://outside:5122/"}],"log_server_config":{"storage_state":"read-write"}}}],
			[1,{"Node":{"name":"n1","current_generation":[1,4],"address":"http://n1:5122/"}}]]}`,
		"partition_table": `{"version":1,"num_partitions":2,"partitions":[
			[0,{"log_id":null,"key_range":{"start":0,"end":99},"db_name":null}],
			[1,{"log_id":null,"key_range":{"start":100,"end":18446744073709551615},"db_name":null}]]}`,
		"pp_epoch_0": `{"version":3,"leader_metadata":{"partition_id":0,"node_id":[2,7]},"epoch":3,"current":{"replica_set":[1,2]}}`,
		"pp_epoch_1": `{"version":3,"leader_metadata":{"partition_id":1,"node_id":[1,4]},"epoch":3,"current":{"replica_set":[1,2]}}`,
	},
}

// If no admin node responds, the script has only the documents to find the nodes and the partitions.
func TestCaptureScript_ReadsDocumentsInBothOrdersOfKeys(t *testing.T) {
	for order, documents := range documentsByKeyOrder {
		t.Run(order, func(t *testing.T) {
			work := t.TempDir()
			for key, compact := range documents {
				var printed bytes.Buffer
				if err := json.Indent(&printed, []byte(compact), "", "  "); err != nil {
					t.Fatal(err)
				}
				addFile(t, filepath.Join(work, "capture", "metadata", key+".json"), printed.Bytes())
			}
			stubs := "work='" + work + `' RESTATECTL_ADDRESS=none
				restatectl() { cat "$work/capture/metadata/nodes_config.json"; }
				find_nodes() { echo "find_nodes $1"; }
				find_other_clusters() { :; }
				query_all_nodes() { :; }`
			stdout, _, _ := callScript(t, stubs, "list_partitions; list_ingresses; discover_nodes", "")
			want := []string{
				"range 0 0 99", "range 1 100 18446744073709551615", "leader 0 N2-unconfirmed", "leader 1 N1-unconfirmed",
				"N1 http://n1:8080", "N2 http://n2:8080",
				"find_nodes none", "find_nodes http://n2:5122/,http://n1:5122/,",
			}
			got := strings.FieldsFunc(stdout, func(r rune) bool { return r == '\n' })
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the output of the script mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// Since Restate 1.8.2, a node's lists of addresses vanish when an older node or a metadata server
// rewrites the nodes configuration. The node then writes them back.
func TestCommands_SeeNoChangeInAddressLists(t *testing.T) {
	const lists = `"addresses": [{"address": "http://zone:5122/", "location": "eu.a"}], "ctrl_addresses": [{"address": "b"}], `
	example := testpath.Module("snapshots/examples/removed-node/before")
	nodes := readFile(t, example, "nodes_config.json")
	logs := readFile(t, example, "bifrost_config.json")
	version := gjson.Get(nodes, "version").Int()
	nodes = regexp.MustCompile(`"binary_version": "[^"]*"`).ReplaceAllString(nodes, `"binary_version": "1.8.2"`)
	export := func(dir string, writes int64, fields string) string {
		changed := strings.NewReplacer(
			fmt.Sprint(`"version": `, version), fmt.Sprint(`"version": `, version+writes), `"roles"`, fields+`"roles"`,
		).Replace(nodes)
		addFile(t, filepath.Join(dir, "nodes_config.json"), []byte(changed))
		addFile(t, filepath.Join(dir, "bifrost_config.json"), []byte(logs))
		return dir
	}
	expect := func(want string, args ...string) {
		t.Helper()
		if _, stdout, stderr := runCLI(t, nil, args...); !strings.Contains(stdout+stderr, want) {
			t.Errorf("%s prints\n%s%s\nwant %q", args, stdout, stderr, want)
		}
	}
	t.Chdir(t.TempDir())
	with, without, again := export("a", 0, lists), export("b", 1, ""), export("c", 2, lists)
	expect("No difference.", "diff", with, without)
	expect("No difference.", "diff", without, again)
	expect("wrote", "golden", "accept", export("prod", 0, lists))
	expect("matches its golden file", "golden", "check", export("prod", 1, ""))
}
