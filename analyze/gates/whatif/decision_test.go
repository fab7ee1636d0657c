package whatif_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func TestNewReplicationReport_RejectsUnknownNode(t *testing.T) {
	_, err := whatif.NewReplicationReport("", smallCluster().snapshot(t), invariant.IdleRules(), cluster.Replication{Node: 2}, []string{"N99"})
	if err == nil {
		t.Error("NewReplicationReport(N99) succeeded, want an error")
	}
}

func TestNewScaleDownReport_NeedsCompleteNodesConfiguration(t *testing.T) {
	m := smallCluster()
	m.nodes[0].unreadable = true
	withoutNodes, _ := load.ReadFS("logs", m.files(), "bifrost_config.json")
	for name, s := range map[string]*evidence.Capture{"only logs": withoutNodes, "unreadable node": m.snapshot(t)} {
		t.Run(name, func(t *testing.T) {
			if _, err := whatif.NewScaleDownReport("", s, s, rules.All()); !errors.Is(err, diagnosis.ErrNoNodes) {
				t.Errorf("NewScaleDownReport() error = %v, want ErrNoNodes", err)
			}
		})
	}
}

// N4 is drained, and its removal is safe unless the change casts doubt on the evidence.
func TestRemoval_IsNotSafeWithDoubtfulEvidence(t *testing.T) {
	t.Run("epoch metadata without replica sets", func(t *testing.T) {
		s := drainedCluster().snapshot(t)
		s.Epochs[0].Current = nil
		if got := removalOf(t, s, 4); got.Verdict == whatif.RemovalSafe {
			t.Error("removing N4 is safe, want any other verdict")
		}
	})
	t.Run("documents of two clusters", func(t *testing.T) {
		files := drainedCluster().files()
		const settings = `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"another"}]`
		files["sql-config.json"] = &fstest.MapFile{Data: []byte(settings)}
		s, err := load.ReadFS("mixed", files, slices.Sorted(maps.Keys(files))...)
		if err != nil {
			t.Fatal(err)
		}
		got, err := whatif.NewRemovalReport("", s, rules.All(), []string{"N4"})
		if err != nil {
			t.Fatal(err)
		}
		if got.Nodes[0].Verdict == whatif.RemovalSafe {
			t.Error("removing N4 is safe, want any other verdict")
		}
		if want := "two clusters"; !strings.Contains(fmt.Sprint(got.Undecided), want) {
			t.Errorf("Undecided = %+v, want a reason with %q", got.Undecided, want)
		}
	})
}

// An unreadable file may define the servers that seem to be dropped.
func TestNewScaleDownReport_UnreadableFileDropsNoNode(t *testing.T) {
	const compose = `services:
  n1: {image: "restatedev/restate:1.7.12", environment: {RESTATE_NODE_NAME: n1}}
  n2: {image: "restatedev/restate:1.7.12", environment: {RESTATE_NODE_NAME: n2}}
`
	for isDamaged, wantDropped := range map[bool][]cluster.NodeID{false: {3}, true: {}} {
		t.Run(fmt.Sprintf("damaged=%t", isDamaged), func(t *testing.T) {
			files := fstest.MapFS{"compose.yaml": {Data: []byte(compose)}}
			manifest, err := load.ReadFS("compose", files, "compose.yaml")
			if err != nil {
				t.Fatal(err)
			}
			manifest.Gaps = append(manifest.Gaps, documents.Gap{Source: ".env", Damaged: isDamaged})
			got, err := whatif.NewScaleDownReport("", smallCluster().snapshot(t), manifest, rules.All())
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(got.Manifest.Dropped, wantDropped) {
				t.Errorf("Manifest.Dropped = %v, want %v", got.Manifest.Dropped, wantDropped)
			}
			if len(got.Nodes) != len(wantDropped) {
				t.Errorf("the report has %d removals, want %d", len(got.Nodes), len(wantDropped))
			}
			if reason := got.Manifest.Unknown; strings.Contains(reason, "unreadable") != isDamaged {
				t.Errorf("Manifest.Unknown = %q, want it to mention an unreadable file: %t", reason, isDamaged)
			}
		})
	}
}
