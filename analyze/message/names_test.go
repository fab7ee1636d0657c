package message_test

import (
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

func TestNamer_Apply(t *testing.T) {
	s, err := load.Open(testpath.Module("snapshots/examples/removed-node/after"))
	if err != nil {
		t.Fatal(err)
	}
	s.Nodes.Get(2).Name = "restate-1"
	s.Nodes.Get(3).Name = "n2"
	s.Nodes.Get(5).Name = "{}{nodes}\n"
	for want, m := range map[string]message.Message{
		"Start N1, n2 (N3), N4 and N9.":            message.Nodes(1, 3, 4, 9).Format("Start {nodes}."),
		"Stop restate-1 (N2). N2 is drained.":      message.Nodes(2).Format("Stop {nodes}. {nodes} {is|are} drained."),
		"Set a on restate-1 (N2) or n2 (N3) to b.": message.Nodes(2, 3).Format("Set {} on {any} to {}.", "a", "b"),
		"Run `removable N3`, then stop n2 (N3).": message.New("Run `removable {}`, then stop {}.",
			cluster.NodeID(3), []cluster.NodeID{3}),
		`Stop "{}{nodes}\n" (N5).`: message.Nodes(5).Format("Stop {nodes}."),
	} {
		t.Run(want, func(t *testing.T) {
			original := m.String()
			if got := message.NewNamer(s.Snapshot).Apply(m).String(); got != want {
				t.Errorf("Apply(%q) = %q, want %q", original, got, want)
			}
			if m.String() != original {
				t.Errorf("Apply changed its argument %q to %q", original, m)
			}
		})
	}
}
