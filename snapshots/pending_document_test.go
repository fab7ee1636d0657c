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

func TestReadDocument_RejectsWrongShape(t *testing.T) {
	nodes := func(entries string) string { return `{"version":1,"cluster_name":"c","nodes":[` + entries + `]}` }
	node := func(fields string) string {
		return `[1,{"Node":{"name":"a","current_generation":[1,1],` + fields + `}}]`
	}
	for name, test := range map[string]struct{ content, want string }{
		"only nodes":                     {`{"nodes":[]}`, `"version" and "cluster_name" are missing`},
		"no nodes":                       {`{"version":1,"cluster_name":"c"}`, `"nodes" is missing`},
		"nodes as an object":             {`{"version":1,"cluster_name":"c","nodes":{}}`, `expected a list of pairs [id, {…}]`},
		"node without a pair":            {nodes(`{"1":1}`), `expected a pair [id, {"Node": {…}}]`},
		"node without its variant":       {nodes(`[1,{"name":"a","roles":[]}]`), `"Node" is missing`},
		"empty node beside a tombstone":  {nodes(`[1,{"Node":{}}],[2,"Tombstone"]`), `"name", "current_generation" and "roles" are missing`},
		"log server without a state":     {nodes(node(`"roles":["log-server"]`)), `"log_server_config" is missing`},
		"states that Restate 1.6 writes": {nodes(node(`"roles":["worker","metadata-server"],"binary_version":"1.6.2"`)), `"metadata_server_config" and "worker_config" are missing`},
		"states that old releases omit":  {nodes(node(`"roles":["worker","metadata-server"]`)), ""},
		"one valid node":                 {nodes(`7,[2,{"Node":{}}],` + node(`"roles":[]`)), ""},
		"only a tombstone":               {nodes(`[1,"Tombstone"]`), ""},
		"only logs":                      {`{"logs":[]}`, `"version" is missing`},
		"truncated":                      {`{"logs":[]`, ""},
		"no logs":                        {`{"version":1,"config":{}}`, `"logs" is missing`},
		"empty logs":                     {`{"version":1,"logs":[]}`, ""},
		"log without a pair":             {`{"version":1,"logs":[{}]}`, `expected a pair [log id, {"chain": […]}]`},
		"no chain":                       {`{"version":1,"logs":[[0,{}]]}`, `"chain" is missing`},
		"empty segment":                  {logsJSON(`[1,{}]`), `"kind" and "params" are missing`},
		"parameters as an object":        {logsJSON(`[1,{"kind":"local","params":{}}]`), `expected a string with JSON in it as "params"`},
		"only a nodeset":                 {logsJSON(`[1,{"kind":"replicated","params":"{\"nodeset\":[1]}"}]`), `"loglet_id", "sequencer" and "replication" are missing in "params"`},
		"one valid segment":              {logsJSON(localSegment, `{}`), ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := ""
			if gap := pendingOf(test.content, "").WrongShape; gap != nil {
				got = strings.TrimSuffix(gap.Reason, ". "+documents.ExampleHint)
			}
			if got != test.want {
				t.Errorf("ReadDocument(%s).WrongShape = %q, want %q", test.content, got, test.want)
			}
			if gap := pendingOf(test.content, "key").WrongShape; gap != nil {
				t.Errorf("ReadDocument(%s) from a store: WrongShape = %v, want nil", test.content, gap)
			}
		})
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
		{"", `{"partition_id":65536,"node_id":[1,1]}`, 3, 1},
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
