package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// conclude says in sentences what the worst outage was, and why it happened. One that lasts counts more than any that is over.
func (t *Timeline) conclude() {
	all := groups(slices.DeleteFunc(silencesOf(t.Partitions), func(s unavailability) bool { return s.minor }), Interval.begins, briefly)
	weight := func(o outage) (sum Time) {
		for _, s := range o {
			sum += cmp.Or(s.To, t.To) - s.From
		}
		if _, most := o.lengths(t.To); o.span().To == 0 && most > briefly {
			sum += never / 2
		}
		return sum
	}
	inVain := slices.IndexFunc(t.Events, func(e Event) bool { return e.Kind == notStarting && len(e.Partitions) == 0 })
	t.Cause = ""
	switch {
	case t.To == 0:
		t.Headline = "Without server logs, it is not known which partitions answered."
	case t.total == 0 && inVain >= 0:
		t.Headline = t.Events[inVain].Title + "."
	case t.total == 0 && len(t.alone) > 0:
		t.Headline = wording.Say(t.alone, "has", "have") + " not joined a cluster."
		t.Cause = "Does its cluster run elsewhere? Then set metadata-client.addresses to the metadata servers of the cluster. " +
			"Never run restatectl provision then: it makes a second cluster. Only if there never was one, type: restatectl provision"
	case len(all) > 0:
		worst := slices.MaxFunc(all, func(a, b outage) int { return cmp.Compare(weight(a), weight(b)) })
		t.Headline, t.Cause = t.sentence(worst), t.cause(worst)+t.others(all, worst)+t.over()
		return
	case t.whole && len(t.Partitions) > 0 && len(t.Holes) == 0:
		t.Headline = map[bool]string{false: "All", true: "The chosen"}[len(t.Partitions) < t.total] + " partitions answered."
	default:
		t.Headline = "Not known: these logs do not show whether all partitions answered."
	}
	t.blameService()
}

// blameService names the service that was down for longest. That is what people noticed if the cluster answered.
func (t *Timeline) blameService() {
	down := slices.DeleteFunc(slices.Clone(within(t.Events, 0, t.To+1)), func(e Event) bool { return e.Kind != serviceDown || e.Last < t.From })
	if len(down) == 0 {
		return
	}
	worst := slices.MaxFunc(down, func(a, b Event) int { return cmp.Compare(a.Last-a.Time, b.Last-b.Time) })
	t.Cause = "That is not the cluster: start the service, or correct its address. " + t.Headline
	t.Headline = fmt.Sprintf("The %s from %s on. The last error was at %s.", worst.What, t.Clock(worst.Time), t.Clock(worst.Last))
	if i := slices.IndexFunc(down, func(e Event) bool { return e.What == worst.What && e.Time > worst.Last }); i >= 0 {
		t.Headline = fmt.Sprintf("The %s from %s to about %s, and again from %s on.", worst.What, t.Clock(worst.Time), t.Clock(worst.Last), t.Clock(down[i].Time))
	}
}

// over says since when all partitions answer again; empty if some do not, or if it is not known.
func (t *Timeline) over() string {
	since := outage(silencesOf(t.Partitions)).span().To
	unknown := slices.ContainsFunc(t.Partitions, func(p Partition) bool { return firstOverlap(p.Unknown, Interval{From: never}) != nil })
	if since == 0 || unknown || !t.whole || len(t.Holes) > 0 {
		return ""
	}
	return " Since " + t.Clock(since) + map[bool]string{false: ", all", true: ", the chosen partitions"}[len(t.Partitions) < t.total] + " answer."
}

// noticed is how long an outage lasts that people ask about.
const noticed = 10 * second

// others says when there were more outages than the worst one.
func (t *Timeline) others(all []outage, worst outage) string {
	var more []string
	span := worst.span()
	for _, o := range all {
		if _, most := o.lengths(t.To); o.span().To != 0 && !o.span().overlaps(span) && most >= noticed {
			more = append(more, "at "+t.Clock(o[0].From)+" for "+wording.Length(most))
		}
	}
	if len(more) == 0 {
		return ""
	}
	return wording.Agree(len(more), " Another outage was ", " Other outages were ") + wording.And(more) + "."
}

// sentence says which partitions did not answer, since when and for how long.
func (t *Timeline) sentence(o outage) string {
	at, span := t.Clock(o[0].From), o.span()
	what, lasts := wording.Sentence(o.subject(t.total))+" did not answer", wording.Sentence(o.subject(t.total))+wording.Agree(len(o), " has", " have")+" not answered"
	if t.whole && len(o) == t.total && t.total > 1 {
		what, lasts = "No partition answered", "No partition answers"
	}
	atLeast := map[bool]string{true: "at least "}
	least, most := o.lengths(t.To)
	switch {
	case !slices.ContainsFunc(o, func(s unavailability) bool { return s.To != 0 }):
		return fmt.Sprintf("%s since %s.", lasts, at)
	case len(o) > 8 || span.To != 0 && (most-least < 2*second || wording.Length(least) == wording.Length(most)):
		return fmt.Sprintf("%s for %s%s, from %s on.", what, atLeast[span.AtLeast], wording.Between(least, most), at)
	}
	var parts []string
	all := groups(o, Interval.length, second)
	for _, group := range all {
		how := " for " + atLeast[group[0].AtLeast] + wording.Length(group[0].length())
		if group[0].To == 0 {
			how = " until the end of the logs"
		}
		parts = append(parts, wording.And(idsOf(group))+how)
	}
	return fmt.Sprintf("%s from %s on: %s %s.", what, at, wording.Agree(len(all[0]), "partition", "partitions"), strings.Join(parts, ", "))
}

// cause says why an outage happened.
func (t *Timeline) cause(o outage) string {
	span := o.span()
	during := func(kind string, in Interval, least Time) int {
		return slices.IndexFunc(t.Events, func(e Event) bool {
			return e.Kind == kind && e.Node == 0 && e.Last-e.Time >= least && in.overlaps(Interval{From: e.Time, To: e.Last})
		})
	}
	began := within(t.away, span.From-sameMoment, span.From+sameMoment+1)
	failed, cut := during(notStarting, span, briefly), during(cutLink, Interval{From: span.From, To: span.From + sameMoment}, 0)
	text := wording.Sentence(span.Why)
	switch {
	case failed >= 0 && !slices.ContainsFunc(began, func(a Downtime) bool { return a.length() > briefly }): // their nodes were back soon
		text = wording.Sentence(t.Events[failed].What)
	case len(began) > 0:
		text = t.leaving(began, span.From)
	case cut >= 0:
		text = t.Events[cut].What
	case len(o) > 1 && span.Why == waits:
		text = "One log after the other waited for its next attempt"
	}
	if len(within(t.NoMajority, span.From-sameMoment, span.From+sameMoment+1)) > 0 {
		text += ", and the metadata store lost its majority"
	} else if during(fewServers, Interval{From: span.From - 5*minute, To: span.From}, 0) >= 0 {
		text += ", and no log server was in reserve"
	}
	return text + "."
}

// leaving says how the nodes left with which an outage began, all like the closest one: at once, or one after the other.
func (t *Timeline) leaving(near []Downtime, at Time) string {
	cause := slices.MinFunc(near, func(a, b Downtime) int { return cmp.Compare((a.From - at).Abs(), (b.From - at).Abs()) }).Cause
	var names []string
	var first, last Downtime
	inTurn := false
	for _, a := range near {
		if a.Cause != cause || slices.Contains(names, a.name) {
			continue
		}
		if names == nil {
			first = a
		}
		inTurn = inTurn || a.From-first.From > second && min(first.end(), last.end()) <= a.From
		names, last = append(names, a.name), a
	}
	verb := plural(verbs[cause])
	if len(names) > 1 && !inTurn {
		slices.Sort(names)
		return wording.And(names) + " " + verb + " at the same moment"
	}
	meanwhile := ""
	for _, a := range slices.Backward(t.away[:before(t.away, first.From)]) { // somebody may have restarted others just before
		if a.Cause != Stopped || a.To == 0 || first.From-a.From > briefly || slices.Contains(names, a.name) {
			continue
		}
		if cause == Stopped && first.From-a.To <= sameMoment {
			names, first = slices.Insert(names, 0, a.name), a
		} else if a.To > last.From && a.length() <= briefly {
			meanwhile = " while " + a.name + " restarted"
		}
	}
	if len(names) == 1 {
		if last.Starts > 0 { // the reason is that of its starts
			last.Reason = ""
		}
		return last.name + " " + verbs[cause] + meanwhile + because(last.Reason)
	}
	until := last.From
	if cause == Stopped && last.To != 0 {
		verb, until = "were restarted", last.To
	}
	return wording.And(names) + " " + verb + " one after the other within " + wording.Length(until-first.From)
}

// A unavailability is a time in which one partition did not answer.
type unavailability struct {
	Interval
	id    cluster.PartitionID
	minor bool // the partition has a longer one just before or after it
}

func silencesOf(partitions []Partition) (all []unavailability) {
	for _, p := range partitions {
		for _, s := range p.Silent {
			longer := func(o Interval) bool { return o.length() > s.length() }
			all = append(all, unavailability{s, p.ID, slices.ContainsFunc(within(p.Silent, s.From-briefly, s.From+briefly+1), longer)})
		}
	}
	return all
}

// An outage is silences of different partitions that belong together.
type outage []unavailability

// groups puts silences together that are about the same by some measure, in the order of that.
func groups(silences []unavailability, by func(Interval) Time, about Time) (all []outage) {
	in := make(map[cluster.PartitionID]int) // the last group of each, counted from 1
	for _, s := range slices.SortedStableFunc(slices.Values(silences), func(a, b unavailability) int { return cmp.Compare(by(a.Interval), by(b.Interval)) }) {
		if n := len(all); n == 0 || in[s.id] == n || by(s.Interval)-by(all[n-1][0].Interval) > about {
			all = append(all, nil)
		}
		all[len(all)-1], in[s.id] = append(all[len(all)-1], s), len(all)
	}
	return all
}

func idsOf(o outage) (ids []cluster.PartitionID) {
	for _, s := range o {
		ids = append(ids, s.id)
	}
	slices.Sort(ids)
	return ids
}

// span is from the begin of the first silence to the end of the last one. AtLeast is true if any may have lasted longer.
func (o outage) span() Interval {
	last := slices.MaxFunc(o, func(a, b unavailability) int { return cmp.Compare(a.end(), b.end()) })
	return Interval{From: o[0].From, To: last.To, Why: o[0].Why, AtLeast: slices.ContainsFunc(o, func(s unavailability) bool { return s.AtLeast })}
}

// lengths are those of the shortest and the longest silence. One that lasts counts up to the end of the logs.
func (o outage) lengths(end Time) (least, most Time) {
	least = never
	for _, s := range o {
		least, most = min(least, cmp.Or(s.To, end)-s.From), max(most, cmp.Or(s.To, end)-s.From)
	}
	return least, most
}

// subject names the partitions: "partitions 1-3", "41 of 128 partitions".
func (o outage) subject(total int) string {
	if len(o) == 2 {
		return "partitions " + wording.And(idsOf(o))
	}
	if len(cluster.Ranges(idsOf(o))) <= 4 {
		return wording.Numbered("partition", idsOf(o))
	}
	return fmt.Sprintf("%d of %s", len(o), wording.Count(total, "partition"))
}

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
		what := o.subject(t.total) + " did not answer for " + wording.Between(least, most)
		if lasts := o.span().To == 0 || told; lasts && t.whole && len(o) == t.total {
			what = "no partition answers"
		} else if lasts {
			what = o.subject(t.total) + " " + wording.Agree(len(o), "stops", "stop")
		}
		if e := t.closest(o[0].From); e != nil {
			e.Effect, e.Harm = also(e.Effect, what), true
		}
	}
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
	again := make(map[*Event][]unavailability) // the silences that ended after an event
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
		e.Effect = also(e.Effect, strings.Join(parts, ", "))
	}
	return len(again) > 0
}
