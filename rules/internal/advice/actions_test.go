package advice

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestRecapture_WritesBesideFirstExport(t *testing.T) {
	epoch := &documents.Document{Kind: documents.EpochMetadata, Partition: 3}
	table := &documents.Document{Kind: documents.LiveNodes}
	for name, test := range map[string]struct {
		action actions.Action
		want   string
	}{
		"epoch":   {ExportAgain(epoch), "restatectl metadata get -k pp_epoch_3 > pp_epoch_3-$(date +%s).new"},
		"table":   {ExportAgain(table), "restatectl sql --json 'SELECT * FROM nodes' > sql-nodes-$(date +%s).new"},
		"refresh": {Refresh(documents.NodesConfig), "restatectl metadata get -k nodes_config > nodes_config-$(date +%s).new"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.action.Kind; got != actions.Recapture {
				t.Errorf("the action is %s, want %s", got, actions.Recapture)
			}
			if got := test.action.Command.String(); got != test.want {
				t.Errorf("the command is %q, want %q", got, test.want)
			}
		})
	}
}

// The planner simulates a restart only for the nodes that the action declares.
func TestNewRestart_DeclaresNodes(t *testing.T) {
	got := NewRestart([]*snapshots.Node{{ID: 2}, {ID: 3}}, "Restart both.")[0]
	if got.Kind != actions.RestartWithChange {
		t.Errorf("NewRestart(N2, N3) is the action %s, want %s", got.Kind, actions.RestartWithChange)
	}
	if want := []cluster.NodeID{2, 3}; !slices.Equal(got.Args.Nodes, want) {
		t.Errorf("NewRestart(N2, N3) declares %v, want %v", got.Args.Nodes, want)
	}
}

func TestForbidRestarts_WarningNamesNode(t *testing.T) {
	if got := ForbidRestarts(actions.Action{}, &snapshots.Node{ID: 2}).Warning; !strings.Contains(got.String(), "N2") {
		t.Errorf("ForbidRestarts(N2) has the warning %q, want it to name N2", got)
	}
}
