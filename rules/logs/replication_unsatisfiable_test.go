package logs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// logReplicationFindings returns the findings of replication-unsatisfiable for the given default
// log replication, and log servers at the given locations.
func logReplicationFindings(t *testing.T, replication string, locations ...string) []lint.Finding {
	t.Helper()
	var nodes []string
	for _, location := range locations {
		nodes = append(nodes, "active "+location)
	}
	return ruletest.FindingsWithFiles(t, ReplicationUnsatisfiable, "replication-unsatisfiable/log-server-without-a-zone",
		map[string]string{"nodes_config.json": ruletest.NodesConfig(nodes...), "bifrost_config.json": ruletest.LogsConfig(replication)})
}

// The partition replication is 3 in every case.
func TestReplicationUnsatisfiable_ReactivatesThenLowersThenAddsWorker(t *testing.T) {
	for _, test := range []struct {
		workers string
		kind    actions.Kind
		nodes   []cluster.NodeID
		copies  int
	}{
		{"active disabled draining", actions.ReactivateWorker, []cluster.NodeID{2, 3}, 0},
		{"active active draining", actions.ReactivateWorker, []cluster.NodeID{3}, 0},
		{"active active", actions.LowerPartitionReplication, nil, 2},
		{"active", actions.LowerPartitionReplication, nil, 1},
		{"active draining", actions.AddWorker, nil, 0},
	} {
		got := ruletest.OnlyAction(t, ruletest.FindingsWithFiles(t, ReplicationUnsatisfiable, "replication-unsatisfiable/workers-are-drained",
			map[string]string{"nodes_config.json": ruletest.NodesConfig(strings.Fields(test.workers)...), "bifrost_config.json": ruletest.LogsConfig("{node: 1}")}))
		if got.Kind != test.kind || !slices.Equal(got.Args.Nodes, test.nodes) || got.Args.Replication.Copies() != test.copies {
			t.Errorf("%s: got %+v", test.workers, got)
		}
	}
}

func TestReplicationUnsatisfiable_DrainsServerWithoutZoneOnlyIfOthersSuffice(t *testing.T) {
	for replication, want := range map[string]actions.Kind{
		"{zone: 2}": actions.DrainUnlocatedServers, "{node: 3, zone: 2}": actions.RestartWithChange,
	} {
		got := ruletest.OnlyAction(t, logReplicationFindings(t, replication, "eu.a", "eu.b", ""))
		if got.Kind != want || !slices.Equal(got.Args.Nodes, []cluster.NodeID{3}) {
			t.Errorf("%s: got %+v, want %s for N3", replication, got, want)
		}
	}
}

func TestReplicationUnsatisfiable_DropsZonesFromReplicationThatMayBeRejected(t *testing.T) {
	for _, test := range []struct {
		replication, locations, zones string
		want                          cluster.Replication
	}{
		{"{zone: 3, region: 2}", "eu.a eu.a eu.a eu.a eu.b us.a us.a us.a us.a", "3 zones (eu.a, eu.b and us.a)", cluster.Replication{Node: 3, Region: 2}},
		// {zone: 2} would be unsatisfiable, because some log servers have no zone.
		{"{zone: 2, region: 1}", "eu.a eu eu eu eu.b", "2 zones (eu.a and eu.b)", cluster.Replication{Node: 2, Region: 1}},
	} {
		findings := logReplicationFindings(t, test.replication, strings.Fields(test.locations)...)
		got := ruletest.OnlyAction(t, findings)
		if got.Kind != actions.LowerLogReplication || got.Args.Replication != test.want ||
			findings[0].Severity != lint.Warning || !ruletest.HasText(findings, test.zones) {
			t.Errorf("%s: got %+v", test.replication, findings)
		}
	}
}

// A node that provisioned its own cluster lacks peers. Lowering the replication would hide that.
func TestReplicationUnsatisfiable_IgnoresSelfProvisionedNode(t *testing.T) {
	for autoProvision, want := range map[string]int{"true": 0, "false": 2} {
		got := ruletest.FindingsWithFiles(t, ReplicationUnsatisfiable, "replication-unsatisfiable/workers-are-drained", map[string]string{
			"nodes_config.json": ruletest.NodesConfig("active"), "bifrost_config.json": ruletest.LogsConfig("{node: 2}"),
			"sql-config.json": fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":%q},
				{"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":"[\"http://n2:5122/\"]"}]`,
				autoProvision, evidence.SettingMetadataAddresses),
		})
		if len(got) != want {
			t.Errorf("auto-provision = %s: %+v", autoProvision, got)
		}
	}
}
