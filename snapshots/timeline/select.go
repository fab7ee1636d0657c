package timeline

import (
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
)

// A Selection says what somebody wants to see. Its zero value leaves out nothing.
type Selection struct {
	Since, Until Time
	Partitions   []cluster.PartitionID
	Nodes        []string // N3, or a name
}

// Select leaves out what nobody asked for, and draws the conclusion again.
func (t *Timeline) Select(s Selection) {
	window := Interval{From: s.Since, To: s.Until}
	out := func(i Interval) bool { return !i.overlaps(window) }
	chosen := func(id cluster.PartitionID) bool { return len(s.Partitions) == 0 || slices.Contains(s.Partitions, id) }
	t.Partitions = slices.DeleteFunc(t.Partitions, func(p Partition) bool { return !chosen(p.ID) })
	for i := range t.Partitions {
		t.Partitions[i].Silent = slices.DeleteFunc(t.Partitions[i].Silent, out)
		t.Partitions[i].Unknown = slices.DeleteFunc(t.Partitions[i].Unknown, out)
	}
	t.NoMajority = slices.DeleteFunc(t.NoMajority, out)
	if out(Interval{From: t.From, To: t.To}) {
		t.unread = "The logs have nothing from that time: they go from " + t.Clock(t.From) + " to " + t.Clock(t.To) + "."
	} else if s.Since != 0 && s.Since < t.From {
		t.Holes = append(t.Holes, "The logs begin at "+t.Clock(t.From)+": what happened before is missing.")
	}
	t.From, t.To = max(t.From, s.Since), min(t.To, window.end())
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool { return len(e.Partitions) > 0 && !slices.ContainsFunc(e.Partitions, chosen) })
	t.effects()
	t.conclude()
	var nodes []string
	for _, given := range s.Nodes {
		nodes = append(nodes, t.Called(given)...)
	}
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool {
		return out(Interval{From: e.Time, To: max(e.Time, e.Last)}) || len(s.Nodes) > 0 && !slices.Contains(nodes, e.Node)
	})
}

// Called are the ids of the nodes with an id or a name.
func (t *Timeline) Called(name string) (ids []string) {
	for _, n := range t.Nodes {
		if strings.EqualFold(n.ID, name) || n.Name == name {
			ids = append(ids, n.ID)
		}
	}
	return ids
}
