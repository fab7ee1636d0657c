package planner

import (
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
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

// The open segment has two copies on N1, N2 and N3, unless a row says otherwise.
func TestNewSegmentsCanBeSealed_Decisions(t *testing.T) {
	copies := func(n uint8) cluster.Replication { return cluster.Replication{Node: n} }
	threeCopies := given.OpenSegment(copies(3), 1, 2, 3, 4, 5)
	for name, test := range map[string]struct {
		fact        given.Fact
		replication cluster.Replication
		want        sim.Tristate
	}{
		"one copy, all are up":                   {nil, copies(1), sim.Yes},
		"one copy, an export":                    {given.OnlyMetadata, copies(1), sim.Unknown},
		"one copy, a member is down":             {given.Down(3), copies(1), sim.No},
		"one copy, another node is down":         {given.Down(5), copies(1), sim.Yes},
		"one copy, the log takes no writes":      {given.Down(2, 3), copies(1), sim.Yes},
		"one copy already, a member is down":     {given.All(given.OpenSegment(copies(1), 1, 3), given.Down(3)), copies(1), sim.Yes},
		"three copies, a member is down":         {given.Down(3), copies(3), sim.Yes},
		"two of three copies, a member is down":  {given.All(threeCopies, given.Down(5)), copies(2), sim.Yes},
		"two of three copies, two members down":  {given.All(threeCopies, given.Down(4, 5)), copies(2), sim.No},
		"a reconfiguration keeps the two copies": {given.Down(3), cluster.Replication{}, sim.Yes},
	} {
		t.Run(name, func(t *testing.T) {
			model := modelOf(t, test.fact, nil)
			if got := newSegmentsCanBeSealed.holds(model, message.Args{Replication: test.replication}); got != test.want {
				t.Errorf("holds(%v) = %v, want %v", test.replication, got, test.want)
			}
		})
	}
}

func TestCatalog_WarnsOfOneCopy(t *testing.T) {
	setsReplication := regexp.MustCompile(`--(log-)?replication `)
	changes := 0
	for _, copies := range []uint8{1, 2} {
		replication := cluster.Replication{Node: copies}
		model := modelOf(t, given.OpenSegment(cluster.Replication{Node: 3}, 1, 2, 3),
			func(m *model) { m.logReplication = replication })
		for _, entry := range catalog {
			args := message.Args{Nodes: nodeList{1}, OtherNodes: nodeList{2, 3}, Replication: replication}
			step := entry.instantiate(model, new(entry.kind.For(args))).Text()
			if !setsReplication.MatchString(step.Command) || entry.kind == actions.RaiseReplication {
				continue
			}
			changes++
			if got, want := strings.Contains(step.Warning, "a lost disk loses"), copies == 1; got != want {
				t.Errorf("%s to %v warns of a lost disk: %t, want %t", entry.kind, replication, got, want)
			}
		}
	}
	if changes == 0 {
		t.Error("no action changes the log replication, want some")
	}
}
