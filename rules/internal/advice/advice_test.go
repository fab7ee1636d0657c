package advice

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A nodes configuration that is older than the log metadata would lack the nodes that just joined.
func TestExportMetadata_ExportsNodesLast(t *testing.T) {
	for name, test := range map[string]struct {
		logs *snapshots.Logs
		want []string
	}{
		"logs are missing":  {nil, []string{"-k bifrost_config", "-k nodes_config"}},
		"logs are captured": {new(snapshots.Logs), []string{"-k nodes_config"}},
	} {
		t.Run(name, func(t *testing.T) {
			list := ExportMetadata(&snapshots.Snapshot{Logs: test.logs})
			got := lists.Map(list, func(action actions.Action) string { return action.Command.String() })
			if !slices.EqualFunc(got, test.want, strings.Contains) {
				t.Errorf("ExportMetadata() has the commands %q, want commands with %q", got, test.want)
			}
		})
	}
}

func TestForbidRestarts_MarksTheRiskAndTheNode(t *testing.T) {
	for name, test := range map[string]struct {
		node *snapshots.Node
		want []cluster.NodeID
	}{
		"all nodes": {nil, nil},
		"one node":  {&snapshots.Node{ID: 2}, []cluster.NodeID{2}},
	} {
		t.Run(name, func(t *testing.T) {
			got := ForbidRestarts(Unrepairable("It stays."), test.node)
			if got.Risk != actions.RiskRestart {
				t.Errorf("ForbidRestarts() has the risk %q, want %q", got.Risk, actions.RiskRestart)
			}
			if got.Warning == nil {
				t.Error("ForbidRestarts() has no warning, want one")
			}
			if !slices.Equal(got.Args.Nodes, test.want) {
				t.Errorf("ForbidRestarts() names %v, want %v", got.Args.Nodes, test.want)
			}
		})
	}
}
