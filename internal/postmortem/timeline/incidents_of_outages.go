package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// narrowAndJoinOutages returns one incident for each outage, in the order of time. It merges the
// logged outages and the captured ones that describe the same outage.
//
// As a side effect, it narrows the times of each entry of t.captured.outages that a logged outage
// includes, and of the errors that belong to a logged outage. Select relies on that: the narrower
// times remain even after it has removed the partitions whose messages supplied them.
func (t *Timeline) narrowAndJoinOutages(selection Selection) (incidents []*Incident) {
	logged := t.loggedOutages()
	var captured []*Incident
	for _, sighting := range t.captured.outages {
		if same := t.findLogged(sighting, logged); same != nil {
			sighting.boundBy(same)
			same.errors = uniteErrors(same.errors, sighting.errors)
			same.Partitions = lists.SortedUnion(same.Partitions,
				lists.Filter(sighting.Partitions, selection.includesPartition))
			// The server logs describe the cause themselves, but do not show the removal of a node. So keep
			// the captured causes that are about nodes.
			ofNodes := lists.Filter(sighting.causes, func(p *ErrorPeriod) bool { return p.Node != 0 })
			same.causes = uniteErrors(same.causes, ofNodes)
			same.Began.Latest = min(same.Began.Latest, max(same.Began.Earliest, sighting.seen.Latest))
			same.hasLastingCause = same.hasLastingCause || sighting.hasLastingCause
		} else {
			captured = append(captured, t.afterLoggedRecovery(*sighting, logged))
		}
	}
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
	suspects := lists.Filter(t.Events, Event.mayCauseOutage)
	for _, incident := range incidents {
		t.nameOutage(incident, suspects)
		if !t.hasSelectedPartitions() {
			t.dateOutageErrors(incident)
		}
	}
	return incidents
}

func (i *Incident) startTime() Time { return i.seen.Earliest }

// boundBy narrows the beginning and the end of i, an outage that captures show, to those of logged,
// an outage in the server logs that includes i. The narrower bounds remain even if Select later
// keeps only partitions whose failure the server logs do not show.
func (i *Incident) boundBy(logged *Incident) {
	i.Began = i.Began.narrowedTo(Window{Earliest: logged.Began.Earliest})
	if logged.HasEnded() {
		i.Ending, i.Ended = Resolved, i.Ended.narrowedTo(Window{i.LastSeen, logged.Ended.Latest})
	}
}

// findLogged returns the logged outage that fully accounts for sighting, the outage in one capture.
// It returns nil if there is none. logged must be sorted by time.
func (t *Timeline) findLogged(sighting *Incident, logged []*Incident) *Incident {
	count := countBefore(logged, sighting.seen.Latest+second)
	if count < len(logged) && logged[count].isUnobservedAt(sighting.seen.Earliest) {
		return logged[count]
	}
	if count == 0 {
		return nil
	}
	last := logged[count-1]
	hasAllPartitions := len(lists.SortedUnion(last.Partitions, sighting.Partitions)) == len(last.Partitions)
	isComplete := hasAllPartitions || last.logged.isTotal() || t.showsAllPartitions(sighting.LastSeen) ||
		t.showsRecoveryOfAll(last.logged)
	if isComplete && sighting.LastSeen <= last.seen.Latest {
		return last
	}
	return nil
}

// showsRecoveryOfAll reports whether the input contains the logs of all nodes during the outage o
// and, if o has ended, these logs show the state of every partition just after its end.
func (t *Timeline) showsRecoveryOfAll(o *loggedOutage) bool {
	return t.logged.hasAllLogs(o.Interval) && (o.To == 0 || t.showsAllPartitions(o.To+2*timeTolerance))
}

// isUnobservedAt reports whether the logged outage i may already have begun at the given time,
// although the logs show it only later. That is so if all nodes crashed without a witness, and had
// written their last lines by that time.
func (i *Incident) isUnobservedAt(at Time) bool {
	return i.logged.isTotal() && earliestBeginning(i.logged.causes) != 0 && i.Began.Earliest < at
}

// afterLoggedRecovery returns a copy of sighting, an outage that a capture shows. If the server
// logs show exactly when the preceding outage ended, the copy begins no earlier than that.
//
// The beginning is not changed if the server logs claim that all partitions were available during
// the capture, because the logs are then not reliable.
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

// isContinuedBy reports whether the outage next, which was first seen later than i, is the same
// outage as i. That is so if it directly follows i, or if both have the same cause and nothing
// shows a recovery in between. restarts is the result of Timeline.restartTimes.
func (i *Incident) isContinuedBy(next *Incident, restarts nodeEventTimes) bool {
	hasRestarted := func(id cluster.NodeID) bool {
		return i.logged == nil && slices.Contains(next.restarted, id) ||
			restarts.last(nodeEvent{id, restarted}, Window{i.seen.Latest, next.Began.Latest}) > i.seen.Latest
	}
	isSameFault := i.hasLastingCause && next.hasLastingCause
	isDated := i.seen.isBounded() && next.seen.isBounded()
	switch {
	case i.run != 0 && next.run != 0 && i.run != next.run: // a capture in between showed a recovery
		return false
	case i.logged != nil && next.logged != nil:
		return next.seen.Earliest <= i.seen.Latest
	case isDated && next.seen.Earliest <= i.seen.Latest+timeTolerance:
		return true
	case i.HasEnded() && i.Ended.interval().end() < next.seen.Earliest:
		return false
	case isDated && (i.isSeenInDoubtOf(next) || next.isSeenInDoubtOf(i)):
		return true
	case next.logged != nil && !next.Began.IsExact() && len(next.Nodes) == 0: // it has no cause of its own
		return next.seen.Earliest <= i.seen.Latest+episodeGap
	case isDated && next.isRecoveryFrom(i):
		return true
	case len(i.down) > 0 || len(next.Nodes) > 0:
		// A restart separates the two outages, unless only some nodes have returned, and the others keep
		// the outage going.
		returned, stillDown := lists.Split(i.down, hasRestarted)
		isRemainder := len(returned) > 0 && lists.IsSubset(next.Nodes, stillDown)
		return intersects(stillDown, next.Nodes) && (isSameFault || isRemainder || !hasRestarted(anyNode))
	}
	return isSameFault || !hasRestarted(anyNode)
}

// isSeenInDoubtOf reports whether only captures show the outage i, at a time when the logged outage
// other may already have begun or may still have lasted, and whether the two may share a partition.
func (i *Incident) isSeenInDoubtOf(other *Incident) bool {
	bounds := other.possible()
	isBefore := bounds.Earliest != 0 && bounds.Earliest <= i.LastSeen && i.LastSeen <= other.seen.Earliest
	isAfter := other.seen.Latest <= i.seen.Earliest && i.seen.Earliest <= bounds.Latest
	mayShare := len(i.Partitions) == 0 || intersects(i.Partitions, other.Partitions)
	return i.logged == nil && other.logged != nil && mayShare && (isBefore || isAfter)
}

// isRecoveryFrom reports whether the captured outage i is only the aftermath of the outage earlier,
// whose nodes have just returned: i follows within a minute, has no cause of its own, and affects
// no further partitions. A replicated log stays unwritable until its sequencer retries.
func (i *Incident) isRecoveryFrom(earlier *Incident) bool {
	hasOwnCause := i.logged != nil || len(i.Nodes) > 0 || i.hasLastingCause
	hasSpread := len(lists.SortedUnion(earlier.Partitions, i.Partitions)) > len(earlier.Partitions)
	return len(earlier.down) > 0 && !hasOwnCause && !hasSpread && i.seen.Earliest <= earlier.seen.Latest+minute
}

// join extends the outage i by next, which continues it.
func (i *Incident) join(next *Incident) {
	if !i.hasLastingCause || !next.hasLastingCause {
		i.seeAgain(i.seen, next.seen, false)
	}
	i.errors = uniteErrors(i.errors, next.errors)
	i.Nodes = lists.SortedUnion(i.Nodes, next.Nodes)
	i.Partitions = lists.SortedUnion(i.Partitions, next.Partitions)
	i.logged = i.logged.followedBy(next.logged)
	i.causes = uniteErrors(i.causes, next.causes)
	// The logs may give the exact start of an outage that began while a capture was running.
	if next.logged != nil && i.Began.contains(next.Began.Latest) {
		i.Began.Latest = max(i.Began.Earliest, min(i.Began.Latest, next.Began.Latest))
	}
	if next.logged != nil && next.Began.Earliest != 0 { // an export may fail to show a doubt of the logs
		i.Began.Earliest = min(i.Began.Earliest, next.Began.Earliest)
	}
	i.run = max(i.run, next.run)
	i.lastCapture = max(i.lastCapture, next.lastCapture)
	if next.Ended.interval().end() >= i.Ended.interval().end() {
		i.Ending, i.Ended = next.Ending, Window{max(i.Ended.Earliest, next.Ended.Earliest), next.Ended.Latest}
	}
	if i.Ended.Earliest = max(i.Ended.Earliest, next.LastSeen); !i.HasEnded() {
		i.Ended = Window{}
	}
	i.down, i.remaining, i.hasLastingCause = next.down, next.remaining, next.hasLastingCause
	i.LastSeen = max(i.LastSeen, next.LastSeen)
	i.seen.Latest = max(i.seen.Latest, next.seen.Latest)
}

// uniteErrors returns periods, followed by the elements of more that periods does not contain. It
// modifies neither argument.
func uniteErrors(periods, more []*ErrorPeriod) []*ErrorPeriod {
	return append(slices.Clip(periods), lists.Without(more, periods)...)
}

// isDatedByLogs reports whether the server logs show the outage of the partitions from its start to
// its end, or to the end of the input.
func (i *Incident) isDatedByLogs() bool {
	return i.isEndLogged() && len(i.logged.parts) > 0 && i.Began == exactly(i.logged.From) && i.SeenAt == nil
}

// isEndLogged reports whether the server logs show the outage until it ends, or until the input
// ends.
func (i *Incident) isEndLogged() bool {
	return i.logged != nil && !i.logged.hasOpenEnd() && i.logged.To == i.Ended.Earliest && i.Ending != Undecided
}

// maxNamedCauses limits the errors that the title of an outage mentions. The list of events
// contains all of them.
const maxNamedCauses = 2

func (i *Incident) namedCauses() []*ErrorPeriod { return i.causes[:min(len(i.causes), maxNamedCauses)] }

// nameOutage sets the Title of the outage i, and the texts for the headline. They state the
// affected partitions and the cause, or that the cause is unknown. suspects are the events for
// which mayCauseOutage is true.
func (t *Timeline) nameOutage(i *Incident, suspects []Event) {
	subject, count := t.describeSubject(i.Partitions, i)
	causes := lists.Map(i.namedCauses(), func(p *ErrorPeriod) string { return p.Title })
	i.symptom, i.subject = i.Title, subject
	if i.logged != nil {
		i.trigger = t.describeCause(i.logged, suspects)
		i.briefWhy = wording.JoinNonEmpty(". ", i.trigger, t.describeDoubts(i), cmp.Or(causes...)) + "."
		causes = slices.Insert(causes, 0, i.trigger, t.describeDoubts(i), t.describeSpread(i.logged))
		names := lists.SortedUnion(nodeFailures(i.logged.awaited).names())
		if len(names) > 0 && i.Ended.Earliest == i.logged.To {
			causes = append(causes, "The outage ended after "+wording.JoinAnd(names)+" returned")
			i.Nodes = lists.SortedUnion(i.Nodes, lists.Map(i.logged.awaited, func(d Downtime) cluster.NodeID { return d.node }))
		}
		i.symptom = subject + wording.Plural(count, " was", " were") + " unavailable"
		if count > 1 && i.SeenAt == nil && i.logged.To != 0 && i.ProvenLength() > i.logged.length()+briefDowntime {
			i.symptom += " for some or all of that time" // the captures may show the rest for fewer partitions
		}
	} else if len(i.Nodes) > 0 {
		i.trigger = wording.ListWithVerb(t.capturedLabels(i, i.Nodes), "was", "were") + " down or unreachable"
		causes = append(causes, i.trigger)
	}
	if i.logged == nil && len(i.Partitions) > i.firstExtent {
		i.symptom = subject + wording.Plural(count, " was", " were") + " unavailable (first seen as: " + i.Title + ")"
		i.Title = i.symptom
	}
	if i.logged == nil && i.hasShrunk() {
		i.symptom = subject + " were affected, and " + describePartitions(i.remaining, t.captured.partitions) +
			" remained unavailable"
	}
	store := lists.FindFirst(i.errors, func(p *ErrorPeriod) bool { return p.isStoreFault })
	// If the fault of the store is the first error of a captured outage, it is already the symptom.
	if store != nil && (i.logged != nil || store != i.errors[0]) {
		causes = append(causes, store.Title)
	}
	if len(causes) > 0 {
		cause := wording.JoinNonEmpty(". ", causes...)
		i.Title, i.why = wording.JoinNonEmpty(": ", subject, cause), cause+"."
	} else if lists.All(i.errors, func(p *ErrorPeriod) bool { return p.lacksCause }) {
		i.Title, i.why = i.Title+". The cause is unknown", "The cause is unknown."
	}
	i.details = wording.JoinNonEmpty(" ", i.details, i.describeUnobservedStart(), t.describeRemainder(i))
	for _, cause := range i.causes {
		if cause.Node != 0 {
			i.Nodes = lists.SortedUnion(i.Nodes, []cluster.NodeID{cause.nodeID()})
		}
	}
	if i.logged.isTotal() && len(i.Partitions) != t.partitionCount(i.logged.From) && !t.hasSelectedPartitions() {
		i.Partitions = nil // all partitions stopped, and the list may be incomplete
	}
}

// hasShrunk reports whether the outage has not ended, and only some of its partitions were still
// unavailable in the last capture that shows it.
func (i *Incident) hasShrunk() bool {
	return !i.HasEnded() && len(i.remaining) > 0 && len(i.remaining) < len(i.Partitions)
}

func (t *Timeline) hasSelectedPartitions() bool { return len(t.Partitions) < t.logged.totalPartitions }

// capturedLabels returns the display names of the given nodes, as they were in the captures that
// show the outage i.
func (t *Timeline) capturedLabels(i *Incident, ids []cluster.NodeID) []string {
	return lists.Map(ids, func(id cluster.NodeID) string {
		if p := lists.FindFirst(i.errors, func(p *ErrorPeriod) bool { return p.nodeID() == id }); p != nil {
			return p.Name
		}
		return statediff.NodeLabel(id, t.captured.nameOf(id))
	})
}

// describeUnobservedStart returns the remark that no log shows the time of the crash, if the outage
// began with such a crash. Otherwise it returns "".
func (i *Incident) describeUnobservedStart() string {
	isUnobserved := i.logged != nil && earliestBeginning(i.logged.causes) != 0
	return wording.If(isUnobserved, "No server log shows the time of the crash.")
}

// describeRemainder returns a sentence that states which partitions and nodes were still affected
// in the last capture that shows the outage i. It returns "" if the outage has ended, or if they
// are the same as for the whole outage.
func (t *Timeline) describeRemainder(i *Incident) string {
	isUnchanged := slices.Equal(i.remaining, i.Partitions) && slices.Equal(i.down, i.Nodes)
	if i.HasEnded() || len(i.remaining) == 0 || isUnchanged {
		return ""
	}
	labels := t.capturedLabels(i, i.down)
	down := wording.If(len(i.down) > 0, ", and "+wording.ListWithVerb(labels, "was", "were")+" down")
	return "In the last capture that shows the outage, " + describePartitions(i.remaining, t.captured.partitions) +
		wording.Plural(len(i.remaining), " was", " were") + " still unavailable" + down + "."
}

// dateOutageErrors narrows the times of the errors about availability that belong to the outage i,
// if the server logs show that outage.
func (t *Timeline) dateOutageErrors(i *Incident) {
	if i.logged == nil {
		return
	}
	// Partitions can serve for a while without a metadata quorum, or without a log that they do not
	// write to. So an error may have begun before the outage, as early as the last failure of a node.
	span := i.possible().interval()
	var lastFailure Window
	for _, p := range i.errors {
		if p.Rule == lint.RuleNodeDead && p.Began.Latest > lastFailure.Latest {
			lastFailure = p.Began
		}
	}
	span.From = min(span.From, cmp.Or(lastFailure, i.Began).Earliest)
	if lost := firstOverlap(t.MetadataQuorumLosses, i.logged.Interval); lost != nil {
		span = Interval{From: min(span.From, lost.From), To: zeroIfEndless(max(span.end(), lost.end()))}
	}
	for _, p := range i.errors {
		if p.Impact != ImpactOutage || p.isStoreFault {
			continue
		}
		p.beginIn(Window{Earliest: span.From})
		if i.SeenAt == nil && p.Began.Latest >= span.From && p.LastSeen <= i.LastSeen {
			p.SeenAt = nil // the outage includes all sightings
		}
		if i.isEndLogged() && p.LastSeen <= i.LastSeen {
			p.endIn(Window{Latest: span.To})
		}
	}
}

// anyNode is the key under which restartTimes and historian.restartedIn record the restart of any
// node.
const anyNode cluster.NodeID = 0

// restartTimes returns the times at which each node restarted, and all these times under the key
// anyNode. For a restart that only captures show, it uses the latest possible time.
func (t *Timeline) restartTimes() nodeEventTimes {
	logged, times := t.loggedNodeEvents(), make(nodeEventTimes)
	add := func(node cluster.NodeID, at Time) {
		times.add(node, restarted, at)
		times.add(anyNode, restarted, at)
	}
	for _, downtime := range t.logged.downtimes {
		add(downtime.node, downtime.To)
	}
	for _, e := range t.MetadataChanges {
		if e.transition == restarted && logged.last(e.nodeEvent(), e.Window) == 0 {
			add(cluster.NodeID(e.Node), e.Window.Latest)
		}
	}
	for _, list := range times {
		slices.Sort(list)
	}
	return times
}
