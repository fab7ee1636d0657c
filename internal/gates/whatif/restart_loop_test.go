package whatif_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/gates/whatif"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// The selector "1" means N1, so the gate would check another node than the one that restarts.
func TestRestartLoop_AvoidsNameThatSelectsAnotherNode(t *testing.T) {
	nodes := new(snapshots.NodesConfiguration).WithNodes(
		&snapshots.Node{ID: 1, Name: "n2"},
		&snapshots.Node{ID: 2, Name: "1"},
		&snapshots.Node{ID: 3, Name: "3"},
	)
	script := whatif.RestartLoop(nodes, []cluster.NodeID{1, 2, 3}, "restate-lint capture | sh", "")
	if want := "set -- n2 N2 3"; !slices.Contains(script, want) {
		t.Errorf("the script lacks the line %q: %q", want, script)
	}
}

func TestRestartLoop_PassesFlagsToWhatIf(t *testing.T) {
	script := strings.Join(whatif.RestartLoop(nil, []cluster.NodeID{1, 2}, "capture", " --require-complete"), "\n")
	if want := `capture | restate-lint "$@" --require-complete --format`; !strings.Contains(script, want) {
		t.Errorf("want %q in the script:\n%s", want, script)
	}
}
