package snapshots

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestReadDocument_DetectsKindFromFields(t *testing.T) {
	// Each case lists the field names of one JSON object. The kind "" is not a Restate document.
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
			t.Run(fields, func(t *testing.T) {
				content := `{"` + strings.ReplaceAll(fields, " ", `":[],"`) + `":[]}` // {"a":[],"b":[]}
				if got := pendingOf(content, "").Kind; got != want {
					t.Errorf("ReadDocument(%s).Kind = %q, want %q", content, got, want)
				}
			})
		}
	}
}

// A scheduling plan has a list of partitions too, but no key ranges.
func TestReadDocument_DetectsPartitionTableFromKeyRanges(t *testing.T) {
	const content = `{"partitions":[[0,{"key_range":{}}]]}`
	if got := pendingOf(content, "").Kind; got != documents.PartitionTable {
		t.Errorf("ReadDocument(%s).Kind = %q, want %q", content, got, documents.PartitionTable)
	}
}

func TestReadDocument_DetectsRuleBookFromStoreKey(t *testing.T) {
	const storeKey = "rule_book"
	if got := pendingOf(`{}`, storeKey).Kind; got != documents.RuleBook {
		t.Errorf("ReadDocument({}, %q).Kind = %q, want %q", storeKey, got, documents.RuleBook)
	}
}

// A file in a shape that no cluster exports, such as hand-written JSON, is rejected with a reason.
// It is accepted if one of its entries is valid, or if it is merely truncated. The same content is
// never rejected as a value from a metadata store.
func TestReadDocument_RejectsWrongShapeOnlyInFiles(t *testing.T) {
	const accepted = ""
	nodes := func(entries string) string { return `{"version":1,"cluster_name":"c","nodes":[` + entries + `]}` }
	node := func(fields string) string {
		return `[1,{"Node":{"name":"a","current_generation":[1,1],` + fields + `}}]`
	}
	for name, test := range map[string]struct{ content, want string }{
		"only nodes": {`{"nodes":[]}`, `"version" and "cluster_name" are missing`},
		"no nodes":   {`{"version":1,"cluster_name":"c"}`, `"nodes" is missing`},
		"nodes as an object": {
			`{"version":1,"cluster_name":"c","nodes":{}}`,
			`expected a list of pairs [id, {…}]`,
		},
		"node without a pair":                {nodes(`{"1":1}`), `expected a pair [id, {"Node": {…}}]`},
		"node without its variant":           {nodes(`[1,{"name":"a","roles":[]}]`), `"Node" is missing`},
		"foreign node beside a tombstone":    {nodes(`{"id":1},[2,"Tombstone"]`), `expected a pair [id, {"Node": {…}}]`},
		"empty node":                         {nodes(`[1,{"Node":{}}]`), accepted},
		"one valid node":                     {nodes(`7,[2,{"Node":{}}],` + node(`"roles":[]`)), accepted},
		"only a tombstone":                   {nodes(`[1,"Tombstone"]`), accepted},
		"only logs":                          {`{"logs":[]}`, `"version" is missing`},
		"truncated":                          {`{"version":1,"logs":[]`, accepted},
		"truncated before it shows its kind": {`{"logs":[]`, "truncated in the middle of a value"},
		"no logs":                            {`{"version":1,"config":{}}`, `"logs" is missing`},
		"empty logs":                         {`{"version":1,"logs":[]}`, accepted},
		"log without a pair":                 {`{"version":1,"logs":[{}]}`, `expected a pair [log id, {"chain": […]}]`},
		"no chain":                           {`{"version":1,"logs":[[0,{}]]}`, `"chain" is missing`},
		"empty segment":                      {logsJSON(`[1,{}]`), `"kind" and "params" are missing`},
		"parameters as an object":            {logsJSON(`[1,{"kind":"local","params":{}}]`), accepted},
		"one valid segment":                  {logsJSON(localSegment, `{}`), accepted},
	} {
		t.Run(name, func(t *testing.T) {
			got := accepted
			if gap := pendingOf(test.content, "").WrongShape; gap != nil {
				got = strings.TrimSuffix(gap.Reason, ". "+documents.ExampleHint)
			}
			if got != test.want {
				t.Errorf("ReadDocument(%s).WrongShape = %q, want %q", test.content, got, test.want)
			}
			if gap := pendingOf(test.content, "key").WrongShape; gap != nil { // with a store key
				t.Errorf("ReadDocument(%s) from a store: WrongShape = %v, want nil", test.content, gap)
			}
		})
	}
}

// The partition of an epoch document comes from its key in the metadata store, its leader, or its
// file name, which is pp_epoch_3.json in every row. A leader whose partition id is missing, invalid
// or different from the key is an anomaly.
func TestPartitionOfEpoch_PrefersKeyThenLeaderThenFileName(t *testing.T) {
	for name, test := range map[string]struct {
		storeKey, leader string
		want             cluster.PartitionID
		wantAnomalies    int
	}{
		"key and leader agree":  {storeKey: "pp_epoch_1", leader: `{"partition_id":1}`, want: 1},
		"key and leader differ": {storeKey: "pp_epoch_1", leader: `{"partition_id":2}`, want: 1, wantAnomalies: 1},
		"key without a leader":  {storeKey: "pp_epoch_1", leader: `null`, want: 1},
		"key and empty leader":  {storeKey: "pp_epoch_0", leader: `{}`, want: 0, wantAnomalies: 1},
		"leader without a key":  {leader: `{"partition_id":2}`, want: 2},
		"id beyond 16 bits":     {leader: `{"partition_id":65536,"node_id":[1,1]}`, want: 3, wantAnomalies: 1},
		"only the file name":    {leader: `null`, want: 3},
	} {
		t.Run(name, func(t *testing.T) {
			d := pendingOf(`{"version":1,"leader_metadata":`+test.leader+`}`, test.storeKey)
			d.Source.Name = "pp_epoch_3.json"
			got, ok := partitionOfEpoch(&d.RawDocument)
			if !ok {
				t.Fatalf("partitionOfEpoch() found no partition, want %d", test.want)
			}
			if got != test.want {
				t.Errorf("partitionOfEpoch() = %d, want %d", got, test.want)
			}
			if len(d.Anomalies) != test.wantAnomalies {
				t.Errorf("Anomalies = %v, want %d of them", d.Anomalies, test.wantAnomalies)
			}
		})
	}
}

// A leadership policy has an affinity, which is where the leader should run, and a freeze. The
// freeze is decoded even if the affinity is absent or invalid.
func TestDecodeEpoch_LeadershipPolicy(t *testing.T) {
	for name, test := range map[string]struct{ affinity, want string }{
		"node":         {`{"Node":4}`, "N4"},
		"location":     {`{"Location":"eu.a"}`, "location eu.a"},
		"invalid node": {`{"Node":-1}`, "<nil>"},
		"no affinity":  {`null`, "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			epoch := snapshotOf(`{"version":1,"leader_metadata":{"partition_id":0},` +
				`"leadership_policy":{"freeze":{"reason":"swap"},"affinity":` + test.affinity + `}}`).Epoch(0)
			if got := fmt.Sprint(epoch.Affinity); got != test.want {
				t.Errorf("Affinity = %s, want %s", got, test.want)
			}
			if got := epoch.LeadershipFreeze.Reason; got != "swap" {
				t.Errorf(`LeadershipFreeze.Reason = %q, want "swap"`, got)
			}
		})
	}
}
