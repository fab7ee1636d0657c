package timeline

import (
	"slices"
	"strings"
	"time"

	"restate-lint/internal/wording"
)

// effects says with each event which partitions stopped answering, or answered again.
func (t *Timeline) effects() {
	for i := range t.Events {
		t.Events[i].Effect, t.Events[i].Harm = "", false
	}
	for _, lost := range t.NoMajority {
		if e := t.closest(lost.From); e != nil && lost.length() > sameMoment {
			e.Effect = "no metadata majority"
		}
	}
	for _, o := range groups(silencesOf(t.Partitions), Interval.begins, sameMoment) {
		least, most := o.lengths(t.To)
		told := most > briefly && t.answers(o)
		what := o.subject(t.total) + " did not answer for " + between(least, most)
		if lasts := o.span().To == 0 || told; lasts && t.whole && len(o) == t.total {
			what = "no partition answers"
		} else if lasts {
			what = o.subject(t.total) + " " + wording.Agree(len(o), "stops", "stop")
		}
		if e := t.closest(o[0].From); e != nil {
			e.Effect, e.Harm = join2(e.Effect, what), true
		}
	}
}

// join2 puts two facts into one line.
func join2(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + "; " + b
}

// closest returns the event that a silence began with; nil if there is none.
func (t *Timeline) closest(at Time) (best *Event) {
	near := within(t.Events, at-sameMoment, at+sameMoment+1)
	for i := range near {
		if near[i].Kind != serviceDown && (best == nil || (near[i].Time-at).Abs() < (best.Time-at).Abs()) {
			best = &near[i]
		}
	}
	return best
}

// answers says with the events before which partitions answer again, and when. It reports whether there are such events.
func (t *Timeline) answers(o outage) bool {
	again := make(map[*Event][]silence) // the silences that ended after an event
	for _, s := range o {
		during := within(t.Events, s.From+1, s.To+1)
		for i := range slices.Backward(during) {
			if during[i].Kind == started || during[i].Kind == written {
				again[&during[i]] = append(again[&during[i]], s)
				break
			}
		}
	}
	for e, ended := range again {
		var parts []string
		all := groups(ended, Interval.end, second)
		for i, group := range all {
			who := group.subject(t.total) + " " + wording.Agree(len(group), "answers", "answer")
			switch {
			case len(all) > 3 && i == len(all)-1:
				who = "the last"
			case len(all) > 3 && i > 1:
				continue
			case i > 0 && len(group) <= 4:
				who = wording.And(idsOf(group))
			}
			parts = append(parts, who+" at "+group[0].To.UTC().Format(time.TimeOnly))
			if group.span().AtLeast {
				parts[len(parts)-1] += " or soon after"
			}
		}
		e.Effect = join2(e.Effect, strings.Join(parts, ", "))
	}
	return len(again) > 0
}
