package advice

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A nodes configuration that is older than the log metadata would lack the nodes that just joined.
func TestExportMetadata_ExportsNodesLast(t *testing.T) {
	for _, test := range []struct {
		logs *snapshots.Logs
		want []string
	}{
		{nil, []string{"-k bifrost_config", "-k nodes_config"}},
		{new(snapshots.Logs), []string{"-k nodes_config"}},
	} {
		got := ExportMetadata(&snapshots.Snapshot{Logs: test.logs})
		exports := func(action actions.Action, key string) bool { return strings.Contains(action.Command.String(), key) }
		if !slices.EqualFunc(got, test.want, exports) {
			t.Errorf("got %v, want %q", got, test.want)
		}
	}
}

func TestForbidRestarts_MarksTheRiskAndTheNode(t *testing.T) {
	for node, want := range map[*snapshots.Node][]cluster.NodeID{nil: nil, {ID: 2}: {2}} {
		got := ForbidRestarts(Unrepairable("It stays."), node)
		if got.Risk != actions.RiskRestart || got.Warning == nil || !slices.Equal(got.Args.Nodes, want) {
			t.Errorf("got %+v", got)
		}
	}
}
