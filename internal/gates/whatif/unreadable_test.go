package whatif_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/smallcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func TestReports_UnreadableNodeEntryLeavesDependentsUndecided(t *testing.T) {
	m := smallcluster.New()
	m.Nodes[2].Unreadable = true
	m.Logs = append(m.Logs, []smallcluster.Segment{{Replication: cluster.Replication{Node: 1}, Nodeset: []uint32{1}}})
	s := m.Capture(t)
	t.Run("failure of a node", func(t *testing.T) {
		w, err := whatif.NewWhatIf("", s, rules.All(), []string{"N1"})
		if err != nil {
			t.Fatal(err)
		}
		if got := w.After.Logs.Unknown; !slices.Equal(got, []cluster.LogID{0}) {
			t.Errorf("unknown logs are %v, want only log 0, whose nodeset has N3", got)
		}
		if got := w.After.Logs.Unavailable; !slices.Equal(got, []cluster.LogID{1}) {
			t.Errorf("unavailable logs are %v, want only log 1, whose nodeset is N1", got)
		}
	})
	for name, ask := range map[string]func() error{
		"survey": func() error { _, err := whatif.NewFailureSurvey("", s, rules.All(), nil); return err },
		"replication": func() error {
			_, err := whatif.NewReplicationReport("", s, invariant.IdleRules(), cluster.Replication{Node: 2}, nil)
			return err
		},
		"failure of a zone": func() error {
			_, err := whatif.NewWhatIf("", s, rules.All(), []string{"zone:eu.a"})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			err := ask()
			if !errors.Is(err, diagnosis.ErrNoNodes) {
				t.Fatalf("the error is %v, want ErrNoNodes", err)
			}
			if want := "N3 cannot be read"; !strings.Contains(err.Error(), want) {
				t.Errorf("the error is %q, want it to contain %q", err, want)
			}
		})
	}
	t.Run("removal", func(t *testing.T) {
		r, err := removable.NewRemovalReport("", s, rules.All(), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range r.Nodes {
			if node.Verdict == removable.RemovalSafe {
				t.Errorf("removing %v is safe, want any other verdict", node.Node)
			}
			for _, b := range node.Blockers {
				switch b.Kind {
				case removable.BlockedByLastOfRole, removable.BlockedByLogCapacity, removable.BlockedByPartitionCapacity:
					t.Errorf("%s has the blocker %q, want none that depends on the entry of N3", node.Node, b.Message)
				}
			}
		}
		i := slices.IndexFunc(r.Nodes, func(node removable.NodeRemoval) bool { return node.Node == 3 })
		if i < 0 {
			t.Fatal("the report lacks N3")
		}
		n3 := r.Nodes[i]
		if n3.Verdict != removable.RemovalUndecided {
			t.Errorf("removing N3 is %s, want %s", n3.Verdict, removable.RemovalUndecided)
		}
		if got := n3.Restatectl.Accepts; got != nil {
			t.Errorf("restatectl accepts N3: %t, want unknown", *got)
		}
		if len(n3.Blockers) == 0 {
			t.Error("N3 has no blocker, want at least one")
		}
	})
}

// Truncation within the list of nodes may hide entries, so it is an error. Truncation after the
// list is harmless.
func TestReports_TruncatedNodesConfiguration(t *testing.T) {
	cutOff := func(bytes int) *evidence.Capture {
		files := smallcluster.New().Files()
		files["nodes_config.json"].Data = files["nodes_config.json"].Data[:len(files["nodes_config.json"].Data)-bytes]
		s, _ := load.ReadFS("cut off", files, "nodes_config.json", "bifrost_config.json")
		return s
	}
	t.Run("after the list", func(t *testing.T) {
		w, err := whatif.NewWhatIf("", cutOff(1), rules.All(), []string{"N1"})
		if err != nil {
			t.Fatalf("NewWhatIf(N1) failed: %v", err)
		}
		if w.After.Logs.Total != 1 {
			t.Errorf("NewWhatIf(N1) assesses %d logs, want 1", w.After.Logs.Total)
		}
		if len(w.Gaps) == 0 {
			t.Error("NewWhatIf(N1) reports no gap, want one for the truncation")
		}
	})
	t.Run("within the list", func(t *testing.T) {
		s := cutOff(40)
		if _, err := whatif.NewWhatIf("", s, rules.All(), []string{"N1"}); !errors.Is(err, diagnosis.ErrNoNodes) {
			t.Errorf("NewWhatIf(N1) error = %v, want ErrNoNodes", err)
		}
		if _, err := removable.NewRemovalReport("", s, rules.All(), nil); !errors.Is(err, diagnosis.ErrNoNodes) {
			t.Errorf("NewRemovalReport() error = %v, want ErrNoNodes", err)
		}
	})
}
