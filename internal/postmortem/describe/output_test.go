package describe_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/page"
	"restate-lint/internal/postmortem/describe"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testresult"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

func TestMain(m *testing.M) { testoutput.Main(m) }

var fullView = describe.Options{Nodes: true, Logs: true, Partitions: true}

func mustDescribe(t *testing.T, s *evidence.Capture, view describe.Options) *describe.Description {
	t.Helper()
	d, err := describe.Capture("1.2.3", s, view)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func describeText(t *testing.T, text page.Options, s *evidence.Capture, view describe.Options) []byte {
	t.Helper()
	var out bytes.Buffer
	out.WriteString(text.Render(describe.Printable(mustDescribe(t, s, view))))
	return out.Bytes()
}

// openCapture loads the metadata directory of a test capture, or a single document if capture ends
// in ".json".
func openCapture(t *testing.T, capture string) *evidence.Capture {
	t.Helper()
	if filepath.Ext(capture) != ".json" {
		capture += "/metadata"
	}
	s, err := load.Open(filepath.FromSlash(testpath.Captures("exports/" + capture)))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func viewLog(id cluster.LogID) describe.Options { return describe.Options{Log: &id} }

func viewLoglet(log cluster.LogID, index cluster.SegmentIndex) describe.Options {
	id := cluster.NewLogletID(log, index)
	return describe.Options{Loglet: &id}
}

func TestDescribe(t *testing.T) {
	tests := []struct {
		golden, capture string
		view            describe.Options
	}{
		{"describe-unknown-node.txt", "unknown-node-1.7.12/b-tail-segment", fullView},
		{"describe-removed-node.txt", "removed-node-1.7.12/4-tombstone", fullView},
		{"describe-zones.txt", "zone-aware-1.7.12/4-impossible-replication", fullView},
		{"describe-local.txt", "upgrade-single-local-1.5.3-to-1.7.12/4-mixed-providers", fullView},
		{"describe-params-not-json.txt", "../params-not-json", viewLog(0)},
		{"describe-log-removed-node.txt", "removed-node-1.7.12/4-tombstone", viewLog(3)},
		{"describe-log-sealed.txt", "zone-aware-1.7.12/4-impossible-replication", viewLog(2)},
		{"describe-loglet-unknown-node.txt", "unknown-node-1.7.12/b-tail-segment", viewLoglet(1, 2)},
		{"describe-loglet-removed-node.txt", "removed-node-1.7.12/4-tombstone", viewLoglet(3, 5)},
		{"describe-loglet-data-loss.txt", "storage-dataloss-1.7.12/3-data-loss-state", viewLoglet(0, 0)},
		{"describe-loglet-unsatisfiable.txt", "../damaged/replication-unsatisfiable", viewLoglet(0, 2)},
	}
	for _, test := range tests {
		t.Run(test.golden, func(t *testing.T) {
			testoutput.AssertGolden(t, test.golden, describeText(t, page.Options{}, openCapture(t, test.capture), test.view))
		})
	}
}

// sequencersConfig is a logs configuration with a segment for every state of a sequencer, and with
// loglets that are not replicated.
const sequencersConfig = `{"version": 3, "logs": [[0, {"chain": [
  [1, {"index": 0, "kind": "replicated", "params": "{\"loglet_id\":0,\"sequencer\":\"N1:2\",\"replication\":{\"node\":2},\"nodeset\":[1,3]}"}],
  [5, {"index": 1, "kind": "replicated", "params": "{\"loglet_id\":1,\"sequencer\":\"N1:1\",\"replication\":{\"node\":2},\"nodeset\":[1,3]}"}],
  [5, {"index": 2, "kind": "replicated", "params": "{\"loglet_id\":2,\"sequencer\":\"N1:9\",\"replication\":{\"node\":2},\"nodeset\":[1,3]}"}],
  [7, {"index": 3, "kind": "replicated", "params": "{\"loglet_id\":3,\"sequencer\":\"N4:1\",\"replication\":{\"node\":2},\"nodeset\":[4,4]}"}],
  [8, {"index": 4, "kind": "replicated", "params": "{\"loglet_id\":4,\"sequencer\":\"N7:1\",\"replication\":{\"node\":2},\"nodeset\":[7,8]}"}],
  [9, {"index": 5, "kind": "local", "params": "1234567890123456789"}],
  [10, {"index": 6, "kind": "from-the-future", "params": "?"}],
  [11, {"index": 7, "kind": "replicated", "params": "{"}],
  [12, {"index": 7, "kind": "sealed", "params": "{\"permanent_seal\":false,\"context\":{}}"}]
]}], [1, {"chain": []}]]}
`

func TestDescribe_EverySequencerStateAndLogletKind(t *testing.T) {
	s, err := load.ReadFS("small", fstest.MapFS{"n": {Data: []byte(testresult.NodesConfig)}, "b": {Data: []byte(sequencersConfig)}}, "n", "b")
	if err != nil {
		t.Fatal(err)
	}
	text := describeText(t, page.Options{}, s, viewLog(0))
	for index := range cluster.SegmentIndex(5) {
		text = append(text, describeText(t, page.Options{}, s, viewLoglet(0, index))...)
	}
	local, undecodable := cluster.LogletID(1234567890123456789), cluster.NewLogletID(0, 7)
	text = append(text, describeText(t, page.Options{}, s, describe.Options{Loglet: &local})...)
	text = append(text, describeText(t, page.Options{}, s, describe.Options{Loglet: &undecodable})...)
	text = append(text, describeText(t, page.Options{}, s, describe.Options{Logs: true, Nodes: true})...)
	testoutput.AssertGolden(t, "describe-sequencers.txt", text)
}

func TestDescribe_ClassifiesNoNodeWithoutNodesConfiguration(t *testing.T) {
	s, err := load.ReadFS("small", fstest.MapFS{"b": {Data: []byte(sequencersConfig)}}, "b")
	if err != nil {
		t.Fatal(err)
	}
	text := describeText(t, page.Options{}, s, fullView)
	text = append(text, describeText(t, page.Options{}, s, viewLoglet(0, 3))...)
	testoutput.AssertGolden(t, "describe-without-nodes.txt", text)
}

func TestDescribe_TruncatesLargeCluster(t *testing.T) {
	var b strings.Builder
	b.WriteString(`{"version": 3, "logs": [`)
	for log := range 500 {
		fmt.Fprintf(&b, `%s[%d, {"chain": [`, [2]string{"", ","}[min(log, 1)], log)
		for segment := range 100 {
			id := uint64(log)<<32 | uint64(segment)
			fmt.Fprintf(&b, `%s[%d, {"index": %d, "kind": "replicated", "params": "{\"loglet_id\":%d,\"sequencer\":\"N1:2\",\"replication\":{\"node\":2},\"nodeset\":[1,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20]}"}]`,
				[2]string{"", ","}[min(segment, 1)], 1+segment, segment, id)
		}
		b.WriteString(`]}]`)
	}
	b.WriteString(`]}`)
	s, err := load.ReadFS("big", fstest.MapFS{"n": {Data: []byte(testresult.NodesConfig)}, "b": {Data: []byte(b.String())}}, "n", "b")
	if err != nil {
		t.Fatal(err)
	}
	testoutput.AssertGolden(t, "describe-big.txt",
		append(describeText(t, page.Options{}, s, fullView), describeText(t, page.Options{}, s, viewLog(7))...))
	all := describeText(t, page.Options{ShowAll: true}, s, fullView)
	if n := bytes.Count(all, []byte("  replicated\n")); n != 500 {
		t.Errorf("with ShowAll, %d logs are shown, want 500", n)
	}
}

func TestDescribe_RejectsUnknownLogOrLoglet(t *testing.T) {
	whole := openCapture(t, "removed-node-1.7.12/4-tombstone")
	onlyNodes := openCapture(t, "removed-node-1.7.12/4-tombstone/metadata/nodes_config.json")
	tests := []struct {
		name string
		s    *evidence.Capture
		view describe.Options
		want string
	}{
		{"unknown log", whole, viewLog(9), "log 9 is not in the capture, which has 4 logs"},
		{"unknown loglet", whole, viewLoglet(0, 1), "loglet 0_1 is not in the capture: log 0 has 0_0, 0_8 and 0_9"},
		{"no log metadata", onlyNodes, viewLoglet(0, 1), "loglet 0_1: no bifrost_config was captured"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if _, err := describe.Capture("1", test.s, test.view); err == nil || err.Error() != test.want {
				t.Errorf("Capture() error = %v, want %q", err, test.want)
			}
		})
	}
}

func TestDescribe_SanitizesHostileText(t *testing.T) {
	const hostile = testoutput.HostileText
	s := openCapture(t, "unknown-node-1.7.12/b-tail-segment")
	d := mustDescribe(t, s, fullView)
	d.Log, d.Loglet = mustDescribe(t, s, viewLog(1)).Log, mustDescribe(t, s, viewLoglet(1, 2)).Loglet
	d.ClusterName = hostile
	node, member := &d.Nodes[0], &d.Loglet.Nodeset[0]
	node.Name, node.Address, node.Location = hostile, hostile, cluster.Location{Region: hostile}
	node.StorageState, node.WorkerState, node.MetadataState = hostile, hostile, hostile
	node.Roles, node.Release = []cluster.Role{hostile}, cluster.Release{Major: 1, Pre: hostile}
	member.Name, member.Label, member.Location = hostile, hostile, cluster.Location{Region: hostile}
	d.Logs[0].Tail.WhyUndecoded, d.Logs[0].Tail.Replication = hostile, hostile
	d.Log.Chain[0].WhyUndecoded = hostile
	d.Loglet.WhyUndecoded, d.Loglet.Replication = hostile, hostile
	d.Partitions[0].Replication, d.Partitions[0].ReplicaSet[0].Label = hostile, hostile
	member.IsOrdinary, d.Partitions[0].ReplicaSet[0].IsOrdinary = false, false
	var text, json bytes.Buffer
	text.WriteString(page.Options{}.Render(describe.Printable(d)))
	testoutput.AssertTerminalSafe(t, text.Bytes())
	if err := escape.EncodeJSON(&json, d); err != nil {
		t.Fatal(err)
	}
	testoutput.AssertTerminalSafe(t, json.Bytes())
}

func TestDescribe_MatchesSchemaForEveryCapture(t *testing.T) {
	schema := testoutput.LoadSchema(t, "description.schema.json")
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) {
		views := []describe.Options{fullView, {}}
		for log := range s.Logs.All() {
			views = append(views, viewLog(log.ID))
			for i := range log.Segments {
				if log.Segments[i].Placement != nil {
					id := log.Segments[i].Loglet
					views = append(views, describe.Options{Loglet: &id})
				}
			}
		}
		for i, view := range views {
			d := mustDescribe(t, s, view)
			if i == 0 {
				if err := d.HashSources(); err != nil {
					t.Fatal(err)
				}
			}
			var out bytes.Buffer
			if err := escape.EncodeJSON(&out, d); err != nil {
				t.Fatal(err)
			}
			testoutput.AssertValidJSON(t, schema, out.Bytes())
		}
	})
}

func TestDescribe_MatchesSchemaForStores(t *testing.T) {
	schema := testoutput.LoadSchema(t, "description.schema.json")
	for _, store := range []string{"evidence/stores/datadir/testdata/killed-cluster",
		"internal/rocksdb/testdata/log-server-killed", "internal/rocksdb/testdata/raft-crash",
		"internal/etcd/testdata/killed.tar.gz", "internal/objectstore/testdata/bucket"} {
		t.Run(store, func(t *testing.T) {
			s, err := load.Open(testpath.Module("snapshots/" + store))
			if s == nil {
				t.Fatalf("Open() returned no capture: %v", err)
			}
			d := mustDescribe(t, s, describe.Options{Documents: true})
			if len(d.Stores) == 0 {
				t.Fatal("Stores is empty, want a store")
			}
			if err := d.HashSources(); err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			if err := escape.EncodeJSON(&out, d); err != nil {
				t.Fatal(err)
			}
			testoutput.AssertValidJSON(t, schema, out.Bytes())
		})
	}
}

func TestDescribeJSON(t *testing.T) {
	var out bytes.Buffer
	if err := escape.EncodeJSON(&out, mustDescribe(t, openCapture(t, "unknown-node-1.7.12/b-tail-segment"), viewLoglet(1, 2))); err != nil {
		t.Fatal(err)
	}
	testoutput.AssertGolden(t, "describe-loglet.json", out.Bytes())
}
