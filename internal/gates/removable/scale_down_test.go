package removable_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/smallcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func TestNewScaleDownReport_NeedsCompleteNodesConfiguration(t *testing.T) {
	m := smallcluster.New()
	m.Nodes[0].Unreadable = true
	withoutNodes, _ := load.ReadFS("logs", m.Files(), "bifrost_config.json")
	for name, s := range map[string]*evidence.Capture{"only logs": withoutNodes, "unreadable node": m.Capture(t)} {
		t.Run(name, func(t *testing.T) {
			if _, err := removable.NewScaleDownReport("", s, s, rules.All()); !errors.Is(err, diagnosis.ErrNoNodes) {
				t.Errorf("NewScaleDownReport() error = %v, want ErrNoNodes", err)
			}
		})
	}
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
			got, err := removable.NewScaleDownReport("", smallcluster.New().Capture(t), manifest, rules.All())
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
