package snapshots

import (
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestReadDocument_DetectsKindFromFields(t *testing.T) {
	for want, cases := range map[documents.Kind][]string{
		documents.NodesConfig: {
			"nodes", "version cluster_name", "cluster_name max_version current_version nodes",
		},
		documents.BifrostConfig:      {"logs", "version config"},
		documents.PartitionTable:     {"num_partitions", "num_partitions partitions"},
		documents.SchedulingPlan:     {"partitions"},
		documents.SchemaRegistry:     {"version deployments_v2", "version deployments", "version subscriptions"},
		documents.EpochMetadata:      {"version leader_metadata", "version current", "version next"},
		documents.ClusterMarker:      {"cluster_name max_version current_version"},
		documents.SnapshotRepository: {"version cluster_name snapshot_id min_applied_lsn"},
		"": {
			"version", "config", "services", "next", "min_applied_lsn",
			"cluster_name max_version", "cluster_name current_version", "max_version current_version",
			"version cluster_name snapshot_id", "version cluster_name node_name", "version cluster_name partition_id",
		},
	} {
		for _, fields := range cases {
			content := `{"` + strings.ReplaceAll(fields, " ", `":[],"`) + `":[]}`
			if got := pendingOf(content, "").Kind; got != want {
				t.Errorf("%s: got %q, want %q", content, got, want)
			}
		}
	}
	checkFacts(t, facts{
		"key ranges": {pendingOf(`{"partitions":[[0,{"key_range":{}}]]}`, "").Kind, documents.PartitionTable},
		"store key":  {pendingOf(`{}`, "rule_book").Kind, documents.RuleBook},
	})
}

func TestWrongShapeReason_NamesWhatEveryEntryLacks(t *testing.T) {
	nodes := func(entries string) string { return `{"version":1,"cluster_name":"c","nodes":[` + entries + `]}` }
	for _, test := range []struct{ content, want string }{
		{`{"nodes":[]}`, `"version"`},
		{`{"version":1,"nodes":[]}`, `"cluster_name"`},
		{`{"version":1,"cluster_name":"c"}`, `list "nodes"`},
		{nodes(`{"1":1}`), "not pairs"},
		{nodes(`[1,{"name":"a"}]`), `"Node" is missing`},
		{nodes(`[1,{"Node":{}}]`), `"name"`},
		{nodes(`[1,{"Node":{"name":"a"}}]`), `"current_generation"`},
		{nodes(`7,[1,{"name":"a"}],[2,{"Node":{"name":"b","current_generation":[2,1]}}]`), ""},
		{nodes(`[1,"Tombstone"]`), ""},
		{nodes(`7,damaged`), ""},
		{nodes(``), ""},
		{`{"logs":[]}`, `"version"`},
		{`{"logs":[]`, ""},
		{`{"version":1,"config":{}}`, `list "logs"`},
		{`{"version":1,"logs":[]}`, ""},
		{`{"version":1,"logs":[{}]}`, "not pairs"},
		{`{"version":1,"logs":[[0,{}]]}`, `"chain" is missing`},
		{logsJSON(`{}`, `7`), `"kind"`},
		{logsJSON(`[1,{"params":"0"}]`), `"kind"`},
		{logsJSON(`[1,{"kind":"local","params":{}}]`), `"params"`},
		{logsJSON(localSegment, `{}`), ""},
		{logsJSON(`7`), ""},
	} {
		got := pendingOf(test.content, "").WrongShapeReason()
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q, want %q", test.content, got, test.want)
		}
		if got := pendingOf(test.content, "key").WrongShapeReason(); got != "" {
			t.Errorf("%s from a store: got %q, want %q", test.content, got, "")
		}
	}
}

func TestPartitionOfEpoch_PrefersKeyThenLeaderThenFileName(t *testing.T) {
	for _, test := range []struct {
		key, leader string
		want        cluster.PartitionID
		anomalies   int
	}{
		{"pp_epoch_1", `{"partition_id":1}`, 1, 0},
		{"pp_epoch_1", `{"partition_id":2}`, 1, 1},
		{"pp_epoch_1", `null`, 1, 0},
		{"pp_epoch_0", `{}`, 0, 1},
		{"", `{"partition_id":2}`, 2, 0},
		{"", `{"partition_id":65536}`, 3, 1},
		{"", `null`, 3, 0},
	} {
		d := pendingOf(`{"version":1,"leader_metadata":`+test.leader+`}`, test.key)
		d.Source.Name = "pp_epoch_3.json"
		if got, ok := partitionOfEpoch(&d.RawDocument); !ok || got != test.want || len(d.Anomalies) != test.anomalies {
			t.Errorf("%+v: got %d, %t, %v", test, got, ok, d.Anomalies)
		}
	}
}

func TestDecodeEpoch_LeadershipPolicy(t *testing.T) {
	for affinity, want := range map[string]any{
		`{"Node":4}`: "N4", `{"Location":"eu.a"}`: "location eu.a", `{"Node":-1}`: nil, `null`: nil,
	} {
		epoch := snapshotOf(`{"version":1,"leader_metadata":{"partition_id":0},` +
			`"leadership_policy":{"freeze":{"reason":"swap"},"affinity":` + affinity + `}}`).Epoch(0)
		checkFacts(t, facts{affinity: {epoch.Affinity, want}, "freeze": {epoch.LeadershipFreeze.Reason, "swap"}})
	}
}
