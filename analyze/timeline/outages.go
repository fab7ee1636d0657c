package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// outageIncidents joins the outages of the server logs with those of the captures, in order.
func (t *Timeline) outageIncidents() (incidents []*Incident) {
	logged := t.loggedOutages()
	var captured []*Incident
	for _, sighting := range t.capturedOutages {
		if same := t.findLogged(sighting, logged); same != nil {
			same.addErrors(sighting.errors)
			same.hasLastingCause = same.hasLastingCause || sighting.hasLastingCause
		} else {
			captured = append(captured, t.afterLoggedRecovery(*sighting, logged))
		}
	}
	logged = t.withFullStops(logged)
	restarts := t.restartTimes()
	for len(logged)+len(captured) > 0 {
		var next *Incident
		isLoggedFirst := len(logged) > 0 && len(captured) > 0 && logged[0].startTime() <= captured[0].startTime()
		if isLoggedFirst || len(captured) == 0 {
			next, logged = logged[0], logged[1:]
		} else {
			next, captured = captured[0], captured[1:]
		}
		if last := len(incidents) - 1; last >= 0 && incidents[last].isContinuedBy(next, restarts) {
			incidents[last].join(next)
		} else {
			incidents = append(incidents, next)
		}
	}
	t.causeEvents = lists.Filter(t.Events, Event.mayCauseOutage)
	for _, incident := range incidents {
		t.nameOutage(incident)
		incident.endErrorsByLogs()
	}
	return incidents
}

// withFullStops returns the logged outages, and the full stops that are not part of one, in order.
func (t *Timeline) withFullStops(logged []*Incident) []*Incident {
	all := slices.Clone(logged)
	for _, stop := range t.fullStops {
		count := countBefore(logged, stop.LastSeen+timeTolerance)
		if count == 0 || logged[count-1].seen.Latest < stop.LastSeen {
			all = append(all, new(*stop))
		}
	}
	slices.SortStableFunc(all, compareStartTimes)
	return all
}

func (i *Incident) startTime() Time { return i.seen.Earliest }

// loggedOutages returns an incident for each period in which the server logs show any partition as
// unavailable, in order.
func (t *Timeline) loggedOutages() (incidents []*Incident) {
	if t.totalPartitions == 0 && t.membersWithoutQuorum != nil {
		incident := &Incident{details: strings.TrimSpace(t.quorumSentence()), Period: Period{
			Title: "The metadata store has no quorum", Impact: ImpactOutage, Ending: Ongoing,
			Began: Window{Latest: t.To}, LastSeen: t.To, seen: exactly(t.To),
		}}
		incident.endBy(t.served, t.To)
		return []*Incident{incident}
	}
	intervals := unavailabilitiesOf(t.Partitions)
	slices.SortStableFunc(intervals, compareStartTimes)
	for _, span := range mergeOverlapping(lists.Map(intervals, func(u unavailability) Interval { return u.Interval })) {
		if parts := startingBetween(intervals, span.From, span.end()+1); len(parts) > 0 {
			incidents = append(incidents, t.loggedOutage(span, parts))
		}
	}
	return incidents
}

// loggedOutage returns the incident of parts, which overlap and together last for span.
func (t *Timeline) loggedOutage(span Interval, parts outage) *Incident {
	end := cmp.Or(span.To, t.To)
	incident := &Incident{logged: parts, Partitions: partitionIDs(parts), Period: Period{
		Impact: ImpactOutage, Ending: Ongoing, Began: exactly(span.From), LastSeen: end, seen: Window{span.From, end},
	}}
	for _, downtime := range startingNear(t.downtimes, span.From) {
		incident.Nodes = append(incident.Nodes, downtime.node)
		if downtime.AtLeast { // only the next start revealed the crash
			incident.Began.Earliest = 0
		}
		if downtime.end() > end {
			incident.down = append(incident.down, downtime.node)
		}
	}
	incident.Nodes, incident.down = lists.SortedUnion(incident.Nodes), lists.SortedUnion(incident.down)
	if len(incident.Nodes) == 0 && !t.showsAllPartitions(span.From) { // the logs may show only its end
		incident.Began.Earliest = 0
	}
	if count := countBefore(t.served, span.From); incident.Began.Earliest == 0 && count > 0 {
		incident.Began.Earliest = t.served[count-1].Earliest
	}
	if span.To != 0 {
		incident.Ending, incident.Ended = Resolved, exactly(end)
		if span.AtLeast { // the success of a retry is not logged
			incident.Ended.Latest += timeTolerance
		}
		return incident
	}
	// If a capture observed service before the logs end, they lack the recovery.
	if since := parts[len(parts)-1].From; len(startingBetween(t.served, since+timeTolerance, end)) > 0 {
		incident.LastSeen, incident.seen.Latest = since, since
		end = since + timeTolerance
	}
	if incident.endBy(t.served, end); incident.HasEnded() {
		incident.Ended.Earliest = incident.LastSeen
	}
	return incident
}

// findLogged returns the one of the logged outages that accounts for all that a capture shows, or
// nil.
func (t *Timeline) findLogged(sighting *Incident, logged []*Incident) *Incident {
	count := countBefore(logged, sighting.seen.Latest+second)
	if count == 0 {
		return nil
	}
	last := logged[count-1]
	hasAllPartitions := len(lists.SortedUnion(last.Partitions, sighting.Partitions)) == len(last.Partitions)
	isComplete := hasAllPartitions || t.showsAllPartitions(sighting.LastSeen)
	if isComplete && sighting.LastSeen <= last.seen.Latest {
		return last
	}
	return nil
}

// afterLoggedRecovery returns sighting with a start after the last of the logged outages before it.
// The logs are not believed if they claim that all partitions were available during the capture.
func (t *Timeline) afterLoggedRecovery(sighting Incident, logged []*Incident) *Incident {
	at := sighting.seen.Earliest
	isContradicted := at <= t.To && t.showsAllPartitions(at)
	if count := countBefore(logged, at); count > 0 && !isContradicted {
		if end := logged[count-1].Ended; end.IsExact() && end.Latest < at && t.showsAllPartitions(end.Latest) {
			sighting.Began.Earliest = max(sighting.Began.Earliest, end.Latest)
		}
	}
	return &sighting
}

// isContinuedBy reports whether next, which was first seen later, is the same outage as i: it
// follows at once, or nothing shows a recovery in between and the cause is the same.
func (i *Incident) isContinuedBy(next *Incident, restarts nodeEventTimes) bool {
	hasRestarted := func(id cluster.NodeID) bool {
		return restarts.last(nodeEvent{id, restarted}, Window{i.seen.Latest, next.Began.Latest}) > i.seen.Latest
	}
	isDated := i.seen.isBounded() && next.seen.isBounded()
	switch {
	case i.run != 0 && next.run != 0 && i.run != next.run: // a capture observed service
		return false
	case i.logged != nil && next.logged != nil:
		return next.seen.Earliest <= i.seen.Latest
	case isDated && next.seen.Earliest <= i.seen.Latest+timeTolerance:
		return true
	case i.HasEnded() && i.Ended.interval().end() < next.seen.Earliest:
		return false
	case next.logged != nil && !next.Began.IsExact() && len(next.Nodes) == 0: // it has no cause of its own
		return next.seen.Earliest <= i.seen.Latest+episodeGap
	case isDated && next.isRecoveryFrom(i):
		return true
	case len(i.down) > 0 || len(next.Nodes) > 0:
		return intersects(slices.DeleteFunc(slices.Clone(i.down), hasRestarted), next.Nodes)
	}
	isSameFault := i.hasLastingCause && next.hasLastingCause
	return isSameFault || !hasRestarted(anyNode)
}

// isRecoveryFrom reports whether the captured outage i is what remains of earlier soon after its
// nodes have returned. A log stays unwritable until its sequencer retries.
func (i *Incident) isRecoveryFrom(earlier *Incident) bool {
	hasOwnCause := i.logged != nil || len(i.Nodes) > 0 || i.hasLastingCause
	hasSpread := len(lists.SortedUnion(earlier.Partitions, i.Partitions)) > len(earlier.Partitions)
	return len(earlier.down) > 0 && !hasOwnCause && !hasSpread && i.seen.Earliest <= earlier.seen.Latest+minute
}

// join extends the outage i by next, which continues it.
func (i *Incident) join(next *Incident) {
	i.addErrors(next.errors)
	i.Nodes = lists.SortedUnion(i.Nodes, next.Nodes)
	i.Partitions = lists.SortedUnion(i.Partitions, next.Partitions)
	i.logged = slices.Concat(i.logged, next.logged)
	i.run = max(i.run, next.run)
	i.lastCapture = max(i.lastCapture, next.lastCapture)
	if next.Ended.interval().end() >= i.Ended.interval().end() {
		i.Ending, i.Ended = next.Ending, Window{max(i.Ended.Earliest, next.Ended.Earliest), next.Ended.Latest}
	}
	if !i.HasEnded() {
		i.Ended = Window{}
	}
	i.down, i.hasLastingCause = next.down, next.hasLastingCause
	i.LastSeen = max(i.LastSeen, next.LastSeen)
	i.seen.Latest = max(i.seen.Latest, next.seen.Latest)
}

func (i *Incident) addErrors(errors []*ErrorPeriod) {
	isNew := func(p *ErrorPeriod) bool { return !slices.Contains(i.errors, p) }
	i.errors = append(slices.Clip(i.errors), lists.Filter(errors, isNew)...)
}

// isDatedByLogs reports whether the server logs show the outage from its start to its end, or to
// the end of the input.
func (i *Incident) isDatedByLogs() bool {
	if i.logged == nil {
		return false
	}
	span := i.logged.span()
	return span.From == i.Began.Latest && span.To == i.Ended.Earliest && i.Ending != Undecided
}

// endErrorsByLogs ends the errors about availability that no capture shows after the logged
// recovery.
func (i *Incident) endErrorsByLogs() {
	for _, p := range i.errors {
		if i.HasEnded() && i.isDatedByLogs() && p.Impact == ImpactOutage && !p.HasEnded() && p.LastSeen <= i.LastSeen {
			p.Ending, p.Ended = Resolved, Window{p.LastSeen, i.Ended.Latest}
			p.Resolution = "resolved, as the server logs show"
		}
	}
}

// nameOutage sets the title of an outage to its partitions and its cause, if that is known.
func (t *Timeline) nameOutage(i *Incident) {
	subject := t.describeSubject(i.Partitions, i.seen.Earliest)
	var cause string
	switch {
	case i.stopCause != "":
		subject, cause, i.symptom = "All partitions", i.stopCause, "All nodes were down"
		i.Partitions = nil // the input may not name them all
	case i.logged != nil:
		cause = t.describeCause(i.logged)
		i.symptom = subject + wording.Plural(len(i.Partitions), " was", " were") + " unavailable"
	case len(i.Nodes) > 0:
		labels := lists.Map(i.Nodes, func(id cluster.NodeID) string {
			return statediff.NodeLabel(id, t.capturedName(id))
		})
		cause = wording.ListWithVerb(labels, "was", "were") + " down or unreachable"
		i.symptom = i.Title
	default:
		return
	}
	i.Title = wording.JoinNonEmpty(": ", subject, cause)
	i.details = cause + "."
}
