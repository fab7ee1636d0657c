package timeline

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/internal/wording"
)

// mostNames is how many nodes an event has by their names.
const mostNames = 8

// Told are the events as people want them: what happened to several nodes at once is one, and there are at most so many. If there are
// more, events of the same kind are told together, with their count and span: routine first, and last what harmed somebody. All are told if most
// is 0.
func (t *Timeline) Told(most int) []Event {
	var told []Event
	for _, e := range t.Events {
		i := len(told) - 1
		for i >= 0 && told[i].Time > e.Time-second && (told[i].Kind != e.Kind || told[i].What != e.What) {
			i--
		}
		if i >= 0 && e.Node != "" && told[i].Time > e.Time-second {
			told[i] = together(told[i], e)
			continue
		}
		told = append(told, e)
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

// folded tells events of a kind together that happened within some time of each other, and either harmed somebody or not.
func folded(events []Event, kind string, harm bool, within Time) (list []Event) {
	last := -1
	for _, e := range events {
		if e.Kind != kind || e.Harm != harm {
			list = append(list, e)
			continue
		}
		if last < 0 || e.Time-max(list[last].Time, list[last].Last) > within {
			last = len(list)
			list = append(list, e)
			continue
		}
		first := &list[last]
		first.Count += e.Count
		first.Last = max(e.Time, e.Last)
		first.Effect = ""
		if harm {
			first.Effect = "each time, partitions did not answer"
		}
		first.What, _, _ = strings.Cut(first.What, ", ")
		for name := range strings.SplitSeq(e.Name, ", ") {
			if name != "" && !lists(first.Name, name) {
				first.Name += ", " + name
			}
		}
	}
	return list
}

// lists reports whether a name is among others.
func lists(names, name string) bool { return strings.Contains(", "+names+", ", ", "+name+", ") }

// together is one event for the same that happened to two nodes.
func together(a, b Event) Event {
	if b.Name < a.Name {
		a, b = b, a
	}
	if !lists(a.Node, b.Node) {
		a.Name += ", " + b.Name
		a.Node += ", " + b.Node
	}
	a.Time = min(a.Time, b.Time)
	if a.Effect != b.Effect {
		a.Effect = join2(a.Effect, b.Effect)
	}
	a.Harm = a.Harm || b.Harm
	return a
}
