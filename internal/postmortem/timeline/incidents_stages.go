package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// Outages that overlap or follow each other directly form one incident, although they may have
// different causes. This file tells the stages of such an outage apart, so that a report does not
// give the time of one stage with the extent or the cause of another.

// followers returns the longest interval of each partition to which the outage o spread later. The
// first cause does not explain these. A partition that only failed over at the beginning, while
// others stayed unavailable, can be one of them. o may be nil.
//
// The result is empty if the outage began with the loss of most nodes. That stops the partitions
// together, but an idle leader logged it up to 53 s late (Restate 1.8.1).
func (o *loggedOutage) followers() outage {
	if o == nil || len(startingNear(o.stoppages, o.From)) > 0 {
		return nil
	}
	first := startingBetween(o.parts, o.From, o.From+briefDowntime)
	if long := lists.Filter(first, func(u unavailability) bool { return u.length() >= briefDowntime }); len(long) > 0 {
		first = long
	}
	ids := partitionIDs(first)
	return lists.Filter(o.parts.longestOfEach(), func(u unavailability) bool {
		return u.From >= o.From+briefDowntime && !lists.HasSorted(ids, u.id)
	})
}

// describeSpread returns a sentence, without a final period, on the partitions to which the outage o
// spread later, or "". It attributes the time to the server logs, because an idle partition may have
// failed earlier.
func (t *Timeline) describeSpread(o *loggedOutage) string {
	followers := o.followers()
	if len(followers) == 0 {
		return ""
	}
	from, length := slices.MinFunc(followers, compareStartTimes).From, " until the end"
	if followers.end() != endOfTime {
		length = followers.describeLength(false)
	}
	return "Later, the server logs also show " + t.describeGroup(followers) + " unavailable" + length + ", from " +
		t.describeFailureAt(from)
}

// describeFailureAt formats the given time, followed by the nodes that failed then, if any.
func (t *Timeline) describeFailureAt(at Time) string {
	return wording.JoinNonEmpty(", when ", t.FormatTime(at), t.describeFailuresAt(at))
}

// describeFailuresAt returns a clause on the nodes that failed at the given time, or "". It omits a
// failure that may have begun earlier, such as a crash that only the next start reveals.
func (t *Timeline) describeFailuresAt(at Time) string {
	near := lists.Filter(startingNear(t.logged.downtimes, at), func(d Downtime) bool { return !d.AtLeast })
	if len(near) == 0 {
		return ""
	}
	return t.describeNodeFailures(near, at)
}

// describeDoubts returns a sentence, without a final period, on the failure with which the logged
// outage i may have begun (see doubtsBefore). It returns "" if there is none, or if a capture shows
// that the cluster served after it.
func (t *Timeline) describeDoubts(i *Incident) string {
	doubts := i.logged.doubts
	if len(doubts) == 0 || i.Began.Earliest > doubts[0].From {
		return ""
	}
	since := t.describeFailureAt(doubts[0].From)
	isRepeated := func(earlier Downtime) bool {
		return slices.ContainsFunc(i.logged.causes, func(d Downtime) bool {
			return d.node == earlier.node && d.Cause == earlier.Cause
		})
	}
	earlier := startingNear(t.logged.downtimes, doubts[0].From)
	if len(earlier) == len(i.logged.causes) && lists.All(earlier, isRepeated) { // do not tell a cause twice
		since = t.FormatTime(doubts[0].From)
	}
	return wording.Capitalize(t.describeGroup(doubts)) + " may already have been unavailable from " + since
}

// describeWorstDoubt returns sentences on the result of findWorstDoubt, or "" if that is empty.
// They begin in lower case. They name the failure with which the doubt began and a lost metadata
// quorum, unless these belong to the worst outage.
func (t *Timeline) describeWorstDoubt() string {
	var told []Interval
	i := lists.FindFirst(t.Incidents, func(i *Incident) bool { return i.Impact == ImpactOutage })
	if i != nil && !i.isBrief() {
		from := cmp.Or(i.Began.Earliest, i.Began.Latest)
		if i.logged != nil && len(i.logged.doubts) > 0 {
			from = min(from, i.logged.doubts[0].From)
		}
		told = []Interval{{From: from - timeTolerance, To: max(i.LastSeen, i.Ended.Latest)}}
	}
	doubts := t.findWorstDoubt(told)
	if len(doubts) == 0 {
		return ""
	}
	span := doubts[0].Interval
	failure := wording.If(firstOverlap(told, exactly(span.From).interval()) == nil, t.describeFailuresAt(span.From))
	sentences := "these server logs do not show whether " + t.describeGroup(doubts) +
		wording.Plural(len(partitionIDs(doubts)), " was", " were") + " available from " +
		t.FormatWindow(Window{span.From, span.To}) + wording.If(failure != "", ", after "+failure) + "."
	for _, lost := range longerThanBrief(span.within(t.MetadataQuorumLosses)) {
		if firstOverlap(told, lost) == nil {
			return sentences + " The metadata store had no quorum from " +
				t.FormatWindow(Window{lost.From, lost.To}) + "."
		}
	}
	return sentences
}

// describeVotersDown returns a phrase such as " while n1 was down", or "". It names the metadata
// servers that were down at the given time, apart from those in the downtimes told.
func (t *Timeline) describeVotersDown(at Time, told nodeFailures) string {
	voters := votersAt(t.logged.voterChanges, at)
	down := nodeFailures(lists.Filter(t.logged.downtimes[:countBefore(t.logged.downtimes, at)], func(d Downtime) bool {
		return d.end() > at && d.Cause != Slow && slices.Contains(voters, d.node) && !told.hasNode(d.name)
	}))
	mayRun := slices.ContainsFunc(down, func(d Downtime) bool { return d.Cause.ProcessSurvives() })
	return wording.If(len(down) > 0,
		" while "+wording.ListWithVerb(down.names(), "was", "were")+" down"+wording.If(mayRun, " or unreachable"))
}

// isFinalShutdown reports whether the outage o is only the stop of the cluster, on request, with
// which the server logs end. Operators often stop a cluster before they collect its logs.
//
// The nodes may stop one after another, within maxShutdownSpread. An outage that began earlier, or
// that includes a crash or a failed start, is more than a shutdown.
func (t *Timeline) isFinalShutdown(o *loggedOutage) bool {
	isFinalStop := func(d Downtime) bool {
		return d.Cause == Stopped && d.To == 0 && d.FailedStarts == 0 && d.From <= o.From+maxShutdownSpread
	}
	keepsRunning := func(n Node) bool {
		return n.HasLog && (len(n.Downtimes) == 0 || n.Downtimes[len(n.Downtimes)-1].To != 0)
	}
	return len(o.causes) > 0 && !slices.ContainsFunc(t.Nodes, keepsRunning) &&
		lists.All(slices.Concat(o.causes, startingBetween(t.logged.downtimes, o.From, endOfTime)), isFinalStop)
}

// maxShutdownSpread is the longest time from the stop that begins an outage to the stop of the last
// node, for which both count as one shutdown of the cluster.
const maxShutdownSpread = 30 * second
