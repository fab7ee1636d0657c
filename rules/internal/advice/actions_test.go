package advice

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestRecapture_WritesBesideFirstExport(t *testing.T) {
	epoch := &documents.Document{Kind: documents.EpochMetadata, Partition: 3}
	table := &documents.Document{Kind: documents.LiveNodes}
	for want, action := range map[string]actions.Action{
		"restatectl metadata get -k pp_epoch_3 > pp_epoch_3.new":      ExportAgain(epoch),
		"restatectl sql --json 'SELECT * FROM nodes' > sql-nodes.new": ExportAgain(table),
		"restatectl metadata get -k nodes_config > nodes_config.new":  Refresh(documents.NodesConfig),
	} {
		if action.Kind != actions.Recapture || action.Command.String() != want {
			t.Errorf("got %v with %q, want %q", action.Kind, action.Command, want)
		}
	}
}

// The planner simulates a restart only for the nodes that the action declares.
func TestNewRestart_DeclaresNodes(t *testing.T) {
	got := NewRestart([]*snapshots.Node{{ID: 2}, {ID: 3}}, "Restart both.")[0]
	if got.Kind != actions.RestartWithChange || !slices.Equal(got.Args.Nodes, []cluster.NodeID{2, 3}) {
		t.Errorf("got %+v", got)
	}
}

func TestForbidRestarts_WarningNamesNode(t *testing.T) {
	if got := ForbidRestarts(actions.Action{}, &snapshots.Node{ID: 2}).Warning; !strings.Contains(got.String(), "N2") {
		t.Errorf("got %v", got)
	}
}
