package timeline

import (
	"slices"
	"strings"
	"time"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// annotateEffects sets Effect and CausedOutage of each event, according to which partitions became
// unavailable or recovered at that time.
func (t *Timeline) annotateEffects() {
	for i := range t.Events {
		t.Events[i].Effect = ""
		t.Events[i].CausedOutage = false
	}
	for _, lost := range t.MetadataQuorumLosses {
		if e := t.closestEvent(lost.From); e != nil && lost.length() > timeTolerance && len(t.Nodes) > 1 {
			e.Effect, e.hasLostQuorum = "no metadata quorum", true
		}
	}
	for _, group := range t.outagesByEvent() {
		shortest, longest := group.durationRange(t.To)
		recoveryAnnotated := longest > briefDowntime && t.annotateRecovery(group)
		what := t.describeGroup(group) + " unavailable"
		switch hasLength := group.end() != endOfTime && !recoveryAnnotated && shortest > 0; {
		case hasLength && slices.ContainsFunc(group, func(u unavailability) bool { return u.AtLeast }):
			bound := wording.LowerBound(longest)
			what += wording.If(bound != wording.LowerBound(shortest), ", some") + " for at least " + bound
		case hasLength:
			what += " for " + wording.DurationRange(shortest, longest)
		case t.logged.logsCoverStart && len(group) == t.partitionCount(group[0].From):
			what = "all partitions unavailable"
		}
		if e := t.closestEvent(group[0].From); e != nil {
			e.Effect = joinEffects(e.Effect, what)
			e.CausedOutage = true
		}
	}
	for i := range t.Events {
		t.Events[i].Effect = joinEffects(t.Events[i].Effect, t.Events[i].capturedEffect)
	}
}

// outagesByEvent groups the intervals that began together. A group without an event of its own
// joins the one before it if that has just begun and still lasts, as when a leader is slow to shut
// down.
func (t *Timeline) outagesByEvent() (groups []outage) {
	for _, next := range groupOutages(unavailabilitiesOf(t.Partitions), Interval.startTime, timeTolerance) {
		last, at := len(groups)-1, next[0].From
		follows := last >= 0 && at <= min(groups[last][0].From+briefDowntime, groups[last].end())
		if follows && t.closestEvent(at) == nil && !intersects(partitionIDs(next), partitionIDs(groups[last])) {
			groups[last] = append(groups[last], next...)
		} else {
			groups = append(groups, next)
		}
	}
	return groups
}

// closestEvent returns the event closest to the given time, ignoring service outages, or nil if
// none is within timeTolerance.
func (t *Timeline) closestEvent(at Time) (best *Event) {
	near := startingNear(t.Events, at)
	for i := range near {
		isCloser := best == nil || (near[i].Time-at).Abs() < (best.Time-at).Abs()
		if isCloser && near[i].Kind != kindServiceDown {
			best = &near[i]
		}
	}
	return best
}

// annotateRecovery adds the recovery times of the outage's partitions to the events that preceded
// the recovery: a node start or a log that became writable. It reports whether it found such an
// event.
func (t *Timeline) annotateRecovery(o outage) bool {
	recovered := make(map[*Event][]unavailability) // the intervals that ended after each event
	for _, s := range lists.Filter(o, func(s unavailability) bool { return !s.hasOpenEnd() }) {
		during := startingBetween(t.Events, s.From+1, s.To+1)
		for i := range slices.Backward(during) {
			if during[i].Kind == kindStarted || during[i].Kind == kindLogWritable {
				recovered[&during[i]] = append(recovered[&during[i]], s)
				break
			}
		}
	}
	for event, ended := range recovered {
		event.Effect = joinEffects(event.Effect, t.describeRecovery(ended))
	}
	return len(recovered) > 0
}

// describeRecovery states when the partitions of ended became available, with at most three times.
func (t *Timeline) describeRecovery(ended []unavailability) string {
	const maxTimes = 3
	const maxPartitionsWithoutVerb = 4
	groups := groupOutages(ended, Interval.end, second)
	at := func(group outage) string {
		mayBeLater := slices.ContainsFunc(group, func(s unavailability) bool { return s.endsBy != 0 })
		return " at " + group[0].To.UTC().Format(time.TimeOnly) + wording.If(mayBeLater, " or soon after")
	}
	var parts []string
	for i, group := range groups {
		if i == maxTimes-1 && len(groups) > maxTimes {
			parts = append(parts, "the rest"+at(groups[len(groups)-1]))
			break
		}
		verb := wording.If(i == 0 || len(group) > maxPartitionsWithoutVerb, " available again")
		parts = append(parts, t.describeGroup(group)+verb+at(group))
	}
	return strings.Join(parts, ", ")
}
