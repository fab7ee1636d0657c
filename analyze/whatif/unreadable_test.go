package whatif_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/whatif"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func TestReports_UnreadableNodeEntryLeavesDependentsUndecided(t *testing.T) {
	m := smallCluster()
	m.nodes[2].unreadable = true
	m.logs = append(m.logs, []syntheticSegment{{cluster.Replication{Node: 1}, []uint32{1}}})
	s := m.snapshot(t)
	w, err := whatif.NewWhatIf("", s, rules.All(), []string{"N1"})
	if err != nil {
		t.Fatal(err)
	}
	if logs := w.After.Logs; !slices.Equal(logs.Unknown, []cluster.LogID{0}) || !slices.Equal(logs.Unavailable, []cluster.LogID{1}) {
		t.Errorf("one log names it, the other has lost its node: %+v", logs)
	}
	for _, ask := range []func() error{
		func() error { _, err := whatif.NewFailureSurvey("", s, rules.All(), nil); return err },
		func() error {
			_, err := whatif.NewReplicationReport("", s, cluster.Replication{Node: 2}, nil)
			return err
		},
		func() error { _, err := whatif.NewWhatIf("", s, rules.All(), []string{"zone:eu.a"}); return err },
	} {
		if err := ask(); !errors.Is(err, diagnosis.ErrNoNodes) || !strings.Contains(err.Error(), "N3 cannot be read") {
			t.Errorf("got %v", err)
		}
	}
	r, err := whatif.NewRemovalReport("", s, rules.All(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range r.Nodes {
		if node.Verdict == whatif.RemovalSafe ||
			node.Node == 3 && (node.Verdict != whatif.RemovalUndecided || node.Restatectl.Accepts != nil || len(node.Blockers) == 0) {
			t.Errorf("%+v", node)
		}
		for _, b := range node.Blockers {
			if b.Kind == whatif.BlockedByLastOfRole || b.Kind == whatif.BlockedByLogCapacity ||
				b.Kind == whatif.BlockedByPartitionCapacity {
				t.Errorf("%s: %s depends on N3", node.Node, b.Message)
			}
		}
	}
}

// Truncation within the list of nodes may hide entries, so it is an error. Truncation after the
// list is harmless.
func TestReports_TruncatedNodesConfiguration(t *testing.T) {
	cutOff := func(bytes int) *evidence.Capture {
		files := smallCluster().files()
		files["nodes_config.json"].Data = files["nodes_config.json"].Data[:len(files["nodes_config.json"].Data)-bytes]
		s, _ := load.ReadFS("cut off", files, "nodes_config.json", "bifrost_config.json")
		return s
	}
	if w, err := whatif.NewWhatIf("", cutOff(1), rules.All(), []string{"N1"}); err != nil || w.After.Logs.Total != 1 || len(w.Gaps) == 0 {
		t.Errorf("behind the list: %v, %+v", err, w)
	}
	s := cutOff(40)
	if _, err := whatif.NewWhatIf("", s, rules.All(), []string{"N1"}); !errors.Is(err, diagnosis.ErrNoNodes) {
		t.Errorf("got %v", err)
	}
	if _, err := whatif.NewRemovalReport("", s, rules.All(), nil); !errors.Is(err, diagnosis.ErrNoNodes) {
		t.Errorf("got %v", err)
	}
}
