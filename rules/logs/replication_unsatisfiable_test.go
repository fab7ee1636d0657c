package logs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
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

// drainedWorkers names a test case whose partition replication is 3.
const drainedWorkers = "replication-unsatisfiable/workers-are-drained"

func TestReplicationUnsatisfiable_ReactivatesThenLowersThenAddsWorker(t *testing.T) {
	for _, test := range []struct {
		workers string
		kind    actions.Kind
		nodes   []cluster.NodeID
		copies  int
	}{
		{workers: "active disabled draining", kind: actions.ReactivateWorker, nodes: []cluster.NodeID{2, 3}},
		{workers: "active active draining", kind: actions.ReactivateWorker, nodes: []cluster.NodeID{3}},
		{workers: "active active", kind: actions.LowerPartitionReplication, copies: 2},
		{workers: "active", kind: actions.LowerPartitionReplication, copies: 1},
		{workers: "active draining", kind: actions.AddWorker},
	} {
		t.Run(test.workers, func(t *testing.T) {
			findings := ruletest.FindingsWithFiles(t, ReplicationUnsatisfiable, drainedWorkers, map[string]string{
				"nodes_config.json":   ruletest.NodesConfig(strings.Fields(test.workers)...),
				"bifrost_config.json": ruletest.LogsConfig("{node: 1}"),
			})
			action := ruletest.OnlyAction(t, findings)
			if action.Kind != test.kind {
				t.Errorf("the action is %s, want %s", action.Kind, test.kind)
			}
			if got := action.Args.Nodes; !slices.Equal(got, test.nodes) {
				t.Errorf("the action applies to %v, want %v", got, test.nodes)
			}
			if got := action.Args.Replication.Copies(); got != test.copies {
				t.Errorf("the action asks for %d copies, want %d", got, test.copies)
			}
		})
	}
}

func TestReplicationUnsatisfiable_DrainsServerWithoutZoneOnlyIfOthersSuffice(t *testing.T) {
	for replication, want := range map[string]actions.Kind{
		"{zone: 2}": actions.DrainUnlocatedServers, "{node: 3, zone: 2}": actions.RestartWithChange,
	} {
		t.Run(replication, func(t *testing.T) {
			got := ruletest.OnlyAction(t, logReplicationFindings(t, replication, "eu.a", "eu.b", ""))
			if got.Kind != want {
				t.Errorf("the action is %s, want %s", got.Kind, want)
			}
			if !slices.Equal(got.Args.Nodes, []cluster.NodeID{3}) {
				t.Errorf("the action applies to %v, want N3", got.Args.Nodes)
			}
		})
	}
}

func TestReplicationUnsatisfiable_DropsZonesFromReplicationThatMayBeRejected(t *testing.T) {
	for _, test := range []struct {
		replication, locations, zones string
		want                          cluster.Replication
	}{
		{
			replication: "{zone: 3, region: 2}", locations: "eu.a eu.a eu.a eu.a eu.b us.a us.a us.a us.a",
			zones: "3 zones (eu.a, eu.b and us.a)", want: cluster.Replication{Node: 3, Region: 2},
		},
		// {zone: 2} would be unsatisfiable, because some log servers have no zone.
		{
			replication: "{zone: 2, region: 1}", locations: "eu.a eu eu eu eu.b",
			zones: "2 zones (eu.a and eu.b)", want: cluster.Replication{Node: 2, Region: 1},
		},
	} {
		t.Run(test.replication, func(t *testing.T) {
			findings := logReplicationFindings(t, test.replication, strings.Fields(test.locations)...)
			action := ruletest.OnlyAction(t, findings)
			if action.Kind != actions.LowerLogReplication {
				t.Errorf("the action is %s, want %s", action.Kind, actions.LowerLogReplication)
			}
			if got := action.Args.Replication; got != test.want {
				t.Errorf("the action asks for the replication %v, want %v", got, test.want)
			}
			if got := findings[0].Severity; got != lint.Warning {
				t.Errorf("the finding has the severity %v, want warning", got)
			}
			if !ruletest.HasText(findings, test.zones) {
				t.Errorf("the finding lacks %q:\n%s", test.zones, ruletest.FindingText(findings[0]))
			}
		})
	}
}

// A node that provisioned its own cluster lacks peers. Lowering the replication would hide that.
func TestReplicationUnsatisfiable_IgnoresSelfProvisionedNode(t *testing.T) {
	for autoProvision, want := range map[string]int{"true": 0, "false": 2} {
		t.Run("auto-provision="+autoProvision, func(t *testing.T) {
			got := ruletest.FindingsWithFiles(t, ReplicationUnsatisfiable, drainedWorkers, map[string]string{
				"nodes_config.json": ruletest.NodesConfig("active"), "bifrost_config.json": ruletest.LogsConfig("{node: 2}"),
				"sql-config.json": fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":%q},
				{"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":"[\"http://n2:5122/\"]"}]`,
					autoProvision, evidence.SettingMetadataAddresses),
			})
			if len(got) != want {
				t.Errorf("the rule reports %d findings, want %d: %+v", len(got), want, got)
			}
		})
	}
}
