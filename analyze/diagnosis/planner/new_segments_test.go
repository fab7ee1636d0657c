package planner

import (
	"testing"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

func TestNewSegmentsAreWritable_Decisions(t *testing.T) {
	copies := func(n uint8) cluster.Replication { return cluster.Replication{Node: n} }
	twoZones := given.All(given.Location("eu.a", 1, 2, 4), given.Location("eu.b", 3, 5))
	for name, test := range map[string]struct {
		fact        given.Fact
		replication cluster.Replication
		started     []cluster.NodeID
		want        sim.Tristate
	}{
		"all five are up":                   {nil, copies(5), nil, sim.Yes},
		"an export":                         {given.OnlyMetadata, copies(5), nil, sim.Unknown},
		"a needed node is down":             {given.Down(5), copies(5), nil, sim.No},
		"a step starts that node":           {given.Down(5), copies(5), []cluster.NodeID{5}, sim.Unknown},
		"a spare node is down":              {given.Down(5), copies(4), nil, sim.Yes},
		"a read-only node is down":          {given.All(given.Down(5), given.Storage(cluster.StorageReadOnly, 5)), copies(4), nil, sim.Yes},
		"two members are down":              {given.Down(2, 3), copies(2), nil, sim.No},
		"two others are down":               {given.Down(4, 5), copies(2), nil, sim.Yes},
		"both zones are up":                 {twoZones, cluster.Replication{Zone: 2}, nil, sim.Yes},
		"the lone member of a zone is down": {given.All(twoZones, given.Down(3)), cluster.Replication{Zone: 2}, nil, sim.No},
		"an outdated segment would need two dead members": {
			given.All(given.OpenSegment(copies(1), 1, 2, 3), given.Down(2, 3)), cluster.Replication{}, nil, sim.No,
		},
	} {
		t.Run(name, func(t *testing.T) {
			model := capturedModel(health.Assess(given.Cluster(t, test.fact)))
			restoresNodes(&model, message.Nodes(test.started...))
			if got := newSegmentsAreWritable.holds(&model, message.Args{Replication: test.replication}); got != test.want {
				t.Errorf("holds(%v) = %v, want %v", test.replication, got, test.want)
			}
		})
	}
}
