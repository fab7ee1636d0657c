package whatif_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/actions"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// removalOf returns the answer on removing only the node id.
func removalOf(t *testing.T, s *evidence.Capture, id cluster.NodeID) removable.NodeRemoval {
	t.Helper()
	report, err := removable.NewRemovalReport("", s, invariant.IdleRules(), []string{id.String()})
	if err != nil {
		t.Fatalf("NewRemovalReport(%v) failed: %v", id, err)
	}
	if len(report.Nodes) != 1 {
		t.Fatalf("NewRemovalReport(%v) has %d nodes, want 1", id, len(report.Nodes))
	}
	return report.Nodes[0]
}

// healthCapture loads a real capture by its path below health, such as "network/renamed".
func healthCapture(t *testing.T, name string) *evidence.Capture {
	t.Helper()
	return testcapture.ReadFile(t, testpath.Captures("health/"+name+".txtar"))
}

// readFiles loads all files as one capture, for which the gates need no live state.
func readFiles(t *testing.T, files fstest.MapFS) *evidence.Capture {
	t.Helper()
	s, err := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	s.AssumeHealthy = true
	return s
}

// actionsOf returns the action of each step, in order.
func actionsOf(steps []actions.Step) (kinds []actions.Kind) {
	for _, step := range steps {
		kinds = append(kinds, step.Action)
	}
	return kinds
}
