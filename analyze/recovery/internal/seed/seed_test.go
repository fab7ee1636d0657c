package seed

import (
	"bytes"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// The two requests must differ to increase the version, and must not limit any service.
func TestRuleRequests_EmptyBookGetsDisabledRule(t *testing.T) {
	for _, book := range []string{`{"rules":[]}`, `{"rules":[["*",null]]}`} {
		rules, changed := RuleRequests([]byte(book))
		if bytes.Equal(rules, changed) || gjson.GetBytes(rules, "#.disabled").Raw != "[true]" ||
			gjson.GetBytes(changed, "#.disabled").Raw != "[true]" {
			t.Errorf("%s: got %s and %s", book, rules, changed)
		}
	}
}

// A log store records the sequencer of each segment. With another one in the metadata, a check of the
// recovered cluster reported the surviving disk as foreign (Restate 1.8.1).
func TestInitialDocuments_OldSegmentsKeepTheirSequencers(t *testing.T) {
	old := snapshots.Segment{
		BaseLSN: 1, Sequencer: cluster.GenerationalNodeID{ID: 2, Generation: 3}, Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1, 2}},
	}
	survivor := Placement{Nodes: []cluster.NodeID{1}, Replication: cluster.Replication{Node: 1}}
	docs := InitialDocuments([]Partition{{LastLSN: 9, NewSegmentIndex: 1, ReplaySegments: []snapshots.Segment{old}}}, survivor, survivor)
	if got := gjson.GetBytes(docs[1].Text, "logs.0.1.chain.#.1.params.@fromstr.sequencer").Raw; got != `["N2:3","N1:1"]` {
		t.Errorf("the sequencers are %s in %s", got, docs[1].Text)
	}
}

func TestRewriteNodesConfig_KeepsTombstonesAndMalformedEntries(t *testing.T) {
	states := map[cluster.NodeID]cluster.StorageState{1: cluster.StorageProvisioning, 2: cluster.StorageProvisioning}
	got, err := RewriteNodesConfig([]byte(`{"nodes":[[3],[1,"Tombstone"],[2,{"Node":{}}]]}`), states)
	const want = `[[3],[1,"Tombstone"],[2,{"Node":{"log_server_config":{"storage_state":"provisioning"},` +
		`"metadata_server_config":{"metadata_server_state":"standby"}}}]]`
	if err != nil || gjson.GetBytes(got, "nodes|@ugly").Raw != want {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := RewriteNodesConfig([]byte(`{"nodes":`), states); err == nil {
		t.Error("truncated JSON is accepted")
	}
}
