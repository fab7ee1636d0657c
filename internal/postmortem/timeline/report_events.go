package timeline

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

const (
	// maxKeyEvents limits the events that a report prints by default.
	maxKeyEvents = 20
	// maxLeadTime is how long before an incident an event may be its cause.
	maxLeadTime = 5 * second
	// maxPreferredEvents limits how many removals of nodes, and how many gaps, are printed in
	// preference to the events of incidents.
	maxPreferredEvents = 3
	// maxStallGap is the longest time between two stalls of a node that are still printed as one row.
	maxStallGap = 5 * minute
)

// ListedEvents returns the events of the server logs and of the captures in the order of time, with
// the simultaneous identical events of several nodes merged. It sets IsKey in up to 20 of them.
func (t *Timeline) ListedEvents() []Event {
	changes := lists.Filter(t.MetadataChanges, func(e Event) bool { return !e.IsRepeated })
	keyAndSpan := func(e Event) (string, Interval) {
		if e.backAfter > 0 { // the lengths may differ
			return e.Kind, Interval{From: e.Time, To: e.Time + max(0, min(e.backAfter, timeTolerance)-second)}
		}
		return e.Kind + e.Description + wording.If(e.IsDetail, " (detail)"), Interval{From: e.Time, To: e.Time}
	}
	isSameChange := func(a, b Event) bool {
		return a.Node != b.Node && a.Error == "" && a.Window == b.Window && a.Description == b.Description &&
			a.IsDetail == b.IsDetail
	}
	groups := append(groupConsecutive(t.withStallsFolded(), second, keyAndSpan), lists.Runs(changes, isSameChange)...)
	events := lists.Map(groups, t.mergeSimultaneous)
	slices.SortStableFunc(events, comparePositions)
	t.markKeyEvents(events)
	return events
}

// withStallsFolded returns a copy of t.Events in which repeated stalls of a node are summarized.
// The longest stall gets a description that counts all of them, and the others are marked as
// details.
func (t *Timeline) withStallsFolded() []Event {
	events := slices.Clone(t.Events)
	var stalls []*Event
	for i := range events {
		if events[i].stalledFor > 0 {
			stalls = append(stalls, &events[i])
		}
	}
	keyAndSpan := func(e *Event) (string, Interval) { return e.Kind + e.Name, e.span() }
	for _, same := range groupConsecutive(stalls, maxStallGap, keyAndSpan) {
		longest := slices.MaxFunc(same, func(a, b *Event) int { return cmp.Compare(a.stalledFor, b.stalledFor) })
		for _, e := range same {
			e.IsDetail = e != longest
		}
		if len(same) > 1 {
			longest.describe(longest.description().followedBy(", the longest of " + wording.Count(len(same), "time") +
				" from " + t.FormatWindow(Window{same[0].Time, same[len(same)-1].Time})))
		}
	}
	return events
}

// mergeSimultaneous merges events that happened to several nodes at the same time into one event,
// which lists all these nodes and all effects. same must not be empty.
func (t *Timeline) mergeSimultaneous(same []Event) Event {
	event := same[0]
	for _, other := range same[1:] {
		event.Effect = joinEffects(event.Effect, other.Effect)
		event.CausedOutage = event.CausedOutage || other.CausedOutage
		event.hasLostQuorum = event.hasLostQuorum || other.hasLostQuorum
	}
	what := event.description()
	if lengths := lists.Map(same, func(e Event) Time { return e.backAfter }); event.backAfter > 0 {
		what = describeRestart(Cause(event.Kind), slices.Min(lengths), slices.Max(lengths))
	}
	event.nodes = lists.SortedUnion(lists.Map(same, func(e Event) cluster.NodeID { return cluster.NodeID(e.Node) }))
	event.nodeNames = lists.SortedUnion(lists.Map(same, func(e Event) string { return e.Name }))
	if event.LastTime > event.Time+briefDowntime && event.Count > 1 {
		what = what.followedBy(", " + wording.Count(event.Count, "time") + " until " + t.FormatTime(event.LastTime))
	}
	event.Description = wording.Plural(len(event.nodeNames), what.one, what.many)
	event.Name = wording.JoinAnd(event.nodeNames)
	event.Title = strings.TrimSpace(event.Name + " " + event.Description)
	return event
}

// markKeyEvents sets IsKey in the events that a report prints by default. If at most maxKeyEvents
// events are not details, it marks all of these.
//
// Otherwise it marks events up to that limit, in this order: the newest removals of nodes, the
// newest gaps, the events of the worst incidents and of the nodes whose return ended them, and the
// newest alarming events. If there is no incident beyond brief outages, it continues with the newest
// events that are not routine.
func (t *Timeline) markKeyEvents(events []Event) {
	room := maxKeyEvents
	mark := func(order iter.Seq2[int, Event], matches func(*Event) bool) {
		for i := range order {
			if e := &events[i]; room > 0 && !e.IsKey && !e.IsDetail && matches(e) {
				e.IsKey = true
				room--
			}
		}
	}
	if len(lists.Filter(events, func(e Event) bool { return !e.IsDetail })) <= maxKeyEvents {
		mark(slices.All(events), func(*Event) bool { return true })
		return
	}
	for _, kind := range []string{kindRemoved, kindGap} {
		reserved := room - maxPreferredEvents
		mark(slices.Backward(events), func(e *Event) bool { return e.Kind == kind && room > reserved })
	}
	notable := t.notableIncidents()
	hasTable := len(notable) > 1
	shown := t.Incidents[:min(max(1, len(notable)), len(t.Incidents), maxIncidentRows)]
	isAwaited := func(e *Event) bool {
		return slices.ContainsFunc(shown, func(i *Incident) bool { return i.logged.awaits(e) })
	}
	for _, incident := range shown {
		belongs := func(e *Event) bool {
			isRedundant := hasTable && e.repeatsTable()
			return !isRedundant && incident.includes(e)
		}
		// A long incident may have more events than fit, so its start and its end come first.
		mark(slices.All(events), func(e *Event) bool { return belongs(e) && e.isTurningPoint() })
		mark(slices.All(events), isAwaited)
		mark(slices.All(events), belongs)
	}
	mark(slices.Backward(events), (*Event).isAlarming)
	if len(notable) == 0 {
		mark(slices.Backward(events), func(e *Event) bool { return !e.isRoutine() })
	}
}

// notableIncidents returns Incidents without the brief outages.
func (t *Timeline) notableIncidents() []*Incident {
	return lists.Filter(t.Incidents, func(i *Incident) bool { return !i.isBrief() })
}

// includes reports whether e, a result of mergeSimultaneous, belongs to the incident.
func (i *Incident) includes(e *Event) bool {
	if e.period != nil {
		return slices.Contains(i.errors, e.period)
	}
	period := Interval{From: cmp.Or(i.Began.Earliest, i.seen.Earliest, i.Began.Latest) - maxLeadTime}
	if i.Ending != Ongoing {
		period.To = cmp.Or(i.Ended.Latest, max(i.seen.Latest, i.LastSeen))
	}
	isOwnNode := intersects(e.nodes, i.Nodes)
	isStopOrStart := e.Kind == string(Stopped) || e.Kind == kindStarted
	switch {
	// Exclude an event outside the incident, and a change that the captures already showed before the
	// incident can have begun.
	case !period.overlaps(e.When().interval()), e.Time == 0 && e.Window.interval().end() <= i.Began.Earliest:
		return false
	case i.logged != nil && e.Effect != "", isOwnNode && isStopOrStart:
		return true
	case e.isRoutine(), e.Kind == kindGap:
		return false
	}
	return isOwnNode || e.Node == 0
}

// isRoutine reports whether the event is of a kind that occurs in normal operation and caused no
// outage.
func (e *Event) isRoutine() bool {
	isUsual := e.isRoutineChange || slices.Contains(routineKinds, e.Kind)
	return isUsual && !e.CausedOutage
}

// isAlarming reports whether the event is serious enough to print although it belongs to no
// incident. It may be the only sign of an incident if the input lacks captures or the logs of the
// leaders.
func (e *Event) isAlarming() bool {
	kinds := []string{kindLogTrimmed, kindDiskLost, kindWritesRejected, kindStartFailed, kindRemoved, string(Exited)}
	return e.hasLostQuorum || slices.Contains(kinds, e.Kind)
}

func (e *Event) isTurningPoint() bool { return e.IsHarmful() || e.Error != "" || e.Effect != "" }

// repeatsTable reports whether the event adds nothing to the row of its incident in the table of
// incidents. That is so for the beginning of an error, for a restore or other older metadata, for a
// replacement of the cluster, and for most ends of errors. The exception is the end of an error
// that is an incident of its own, if its Ending is not simply Resolved. (The change that resolved
// an error has its own event.)
func (e *Event) repeatsTable() bool {
	if e.Kind == kindErrorEnded {
		return !e.period.standsAlone || e.period.Ending == Resolved
	}
	return e.Kind == kindErrorBegan || e.isDiscontinuity()
}

// annotateEffects sets Effect and CausedOutage of each event, according to which partitions became
// unavailable or recovered at that time.
func (t *Timeline) annotateEffects() {
	for i := range t.Events {
		t.Events[i].Effect = ""
		t.Events[i].CausedOutage = false
	}
	for _, lost := range t.MetadataQuorumLosses {
		if e := t.closestCause(lost.From, nil); e != nil && lost.length() > timeTolerance && len(t.Nodes) > 1 {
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
		if e := t.closestCause(group[0].From, partitionIDs(group)); e != nil {
			e.Effect = joinEffects(e.Effect, what)
			e.CausedOutage = true
		}
	}
	for i := range t.Events {
		t.Events[i].Effect = joinEffects(t.Events[i].Effect, t.Events[i].capturedEffect)
	}
}

// outagesByEvent groups the unavailability intervals that began together, so that each group can be
// reported as the effect of one event. A group without an event near its start joins the previous
// group, if that began just before and still lasts. That happens when a leader is slow to shut
// down.
func (t *Timeline) outagesByEvent() (groups []outage) {
	for _, next := range groupOutages(unavailabilitiesOf(t.Partitions), Interval.startTime, timeTolerance) {
		last, at := len(groups)-1, next[0].From
		follows := last >= 0 && at <= min(groups[last][0].From+briefDowntime, groups[last].end())
		ids := partitionIDs(next)
		if follows && t.closestCause(at, ids) == nil && !intersects(ids, partitionIDs(groups[last])) {
			groups[last] = append(groups[last], next...)
		} else {
			groups = append(groups, next)
		}
	}
	return groups
}

// closestCause returns the event closest to the given time that may have stopped the given
// partitions, or the metadata store if there are none. It returns nil if no such event is within
// timeTolerance.
func (t *Timeline) closestCause(at Time, partitions []cluster.PartitionID) (best *Event) {
	near := startingNear(t.Events, at)
	for i := range near {
		isCloser := best == nil || (near[i].Time-at).Abs() < (best.Time-at).Abs()
		isRelated := len(near[i].Partitions) == 0 || intersects(near[i].Partitions, partitions)
		if isCloser && isRelated && !slices.Contains(harmlessKinds, near[i].Kind) {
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

// describeRecovery returns a phrase that states when the partitions of the given intervals became
// available again. It mentions at most three different times.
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
