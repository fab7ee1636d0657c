package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// mostNames is how many nodes an event has by their names.
const mostNames = 8

// Told are the events as people want them: what happened to several nodes at once is one, and there are at most so many. If there are
// more, events of the same kind are told together, with their count and span: routine first, and last what harmed somebody. All are told if most
// is 0.
func (t *Timeline) Told(most int) []Event {
	var told []Event
	for _, same := range runs(t.Events, second, func(e Event) (string, Interval) { return e.Kind + e.What, Interval{From: e.Time, To: e.Time} }) {
		told = append(told, together(same))
	}
	kinds := slices.Clone(routine)
	for _, e := range told {
		if !slices.Contains(kinds, e.Kind) {
			kinds = append(kinds, e.Kind)
		}
	}
	for _, harm := range []bool{false, true} {
		for _, kind := range kinds {
			for _, within := range []Time{minute, 5 * minute, hour, never} {
				if most > 0 && len(told) > most {
					told = folded(told, kind, harm, within)
				}
			}
		}
	}
	for i := range told {
		e := &told[i]
		if e.Last > e.Time+briefly && e.Count > 1 {
			e.What += fmt.Sprintf(", %s until %s", wording.Count(e.Count, "time"), t.Clock(e.Last))
		}
		if rest, was := strings.CutPrefix(e.What, "was "); was && strings.Contains(e.Name, ", ") {
			e.What = "were " + rest
		}
		names := strings.Split(e.Name, ", ")
		e.Title = strings.TrimSpace(wording.And(names) + " " + e.What)
		if len(names) > mostNames {
			e.Name = wording.And(names)
		}
	}
	return told
}

// Routine reports whether an event is of a kind that happens every day, and harmed nobody.
func (e *Event) Routine() bool { return !e.Harm && slices.Contains(routine, e.Kind) }

// together is one event for the same that happened to several nodes.
func together(same []Event) Event {
	e := same[0]
	e.Node, e.Name = "", ""
	for _, other := range slices.SortedStableFunc(slices.Values(same), func(a, b Event) int { return cmp.Compare(a.Name, b.Name) }) {
		e.Node, e.Name = listed(e.Node, ", ", other.Node), listed(e.Name, ", ", other.Name)
		e.Effect, e.Harm = listed(e.Effect, "; ", other.Effect), e.Harm || other.Harm
	}
	return e
}

// folded tells events of a kind together that happened within some time of each other, and either harmed somebody or not.
func folded(events []Event, kind string, harm bool, within Time) (list []Event) {
	last := -1
	for _, e := range events {
		switch {
		case e.Kind != kind || e.Harm != harm:
			list = append(list, e)
		case last < 0 || e.Time-list[last].Last > within:
			last, list = len(list), append(list, e)
		default:
			first := &list[last]
			first.Count, first.Last = first.Count+e.Count, e.Last
			first.Effect = map[bool]string{true: "each time, partitions did not answer"}[harm]
			first.What, _, _ = strings.Cut(first.What, ", ")
			first.Name = listed(first.Name, ", ", e.Name)
		}
	}
	return list
}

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
