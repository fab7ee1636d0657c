package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// loggedOutages returns the outages of the server logs in chronological order, and the worst of
// them, which is nil if there is none. Within a rank, the lengths of all partitions count together.
func (t *Timeline) loggedOutages() (all []outage, worst outage) {
	notable := slices.DeleteFunc(unavailabilitiesOf(t.Partitions), func(u unavailability) bool {
		return u.overshadowed
	})
	all = groupOutages(notable, Interval.startTime, briefDowntime)
	if len(all) == 0 {
		return nil, nil
	}
	return all, slices.MinFunc(all, func(a, b outage) int {
		return cmp.Or(cmp.Compare(t.periodOf(a).rank(), t.periodOf(b).rank()),
			cmp.Compare(b.weight(t.To), a.weight(t.To)))
	}).withoutPrelude()
}

// periodOf returns the period by which an outage of the server logs is ranked. If the logs end
// during the outage, it lasts, unless a later capture observed service, or it has only just begun.
func (t *Timeline) periodOf(o outage) *Period {
	from := o[0].From
	_, longest := o.durationRange(t.To)
	period := &Period{Impact: ImpactOutage, Began: exactly(from), Ended: exactly(from + longest), Ending: Resolved}
	if end, isOver := t.capturedEndOf(o); isOver {
		period.Ended = end
	} else if o.span().To == 0 && longest > briefDowntime {
		period.Ended, period.Ending = Window{}, Ongoing
	}
	return period
}

// capturedEndOf returns the end of an outage that lasts in the server logs, if a capture shows one.
func (t *Timeline) capturedEndOf(o outage) (end Window, isOver bool) {
	if o.span().To != 0 {
		return Window{}, false
	}
	began := o[len(o)-1].From
	for _, served := range t.served {
		if served.Earliest > max(t.To, began+timeTolerance) {
			return Window{t.To, served.Latest}, true
		} else if served.Earliest > began+timeTolerance { // the logs lack the recovery
			return Window{began, served.Latest}, true
		}
	}
	return Window{}, false
}

// summarizeLogs sets Headline and Cause to describe the server logs. The parameters are the results
// of loggedOutages.
func (t *Timeline) summarizeLogs(outages []outage, worst outage) {
	isFailedServerStart := func(e Event) bool { return e.Kind == kindStartFailed && len(e.Partitions) == 0 }
	failedStart := slices.IndexFunc(t.Events, isFailedServerStart)
	t.Cause = ""
	switch {
	case t.unselectedLogs.To != 0:
		t.Headline = "Unknown: the logs do not cover that time. They run from " +
			t.FormatTime(t.unselectedLogs.From) + " to " + t.FormatTime(t.unselectedLogs.To) + "."
		return
	case t.To == 0:
		t.Headline = "Partition availability is unknown without server logs."
	case t.totalPartitions == 0 && failedStart >= 0:
		t.Headline = t.Events[failedStart].Title + "."
	case t.totalPartitions == 0 && t.membersWithoutQuorum != nil:
		t.Headline = "The metadata store has no quorum."
		t.Cause = strings.TrimSpace(t.quorumSentence())
	case t.totalPartitions == 0 && len(t.unjoinedServers) > 0:
		t.Headline = wording.ListWithVerb(t.unjoinedServers, "has", "have") + " not joined a cluster."
		t.Cause = "If the cluster already runs elsewhere, set metadata-client.addresses to its metadata servers, " +
			"and do not run restatectl provision: that would create a second cluster. " +
			"Only if the cluster has never existed, run: restatectl provision"
	case len(outages) > 0:
		t.Headline = t.describeOutage(worst)
		t.Cause = t.describeCause(worst) + t.otherOutagesSentence(outages, worst) + t.recoverySentence()
		if worst.span().To == 0 {
			t.Cause += t.quorumSentence()
		}
		return
	case t.logsCoverStart && len(t.Partitions) > 0 && len(t.Caveats) == 0:
		t.Headline = "All partitions were available."
		if len(t.Partitions) < t.totalPartitions {
			t.Headline = "The selected partitions were available."
		}
	default:
		t.Headline = "Unknown: these logs do not show whether all partitions were available."
	}
	if len(t.Errors) == 0 && !t.hasOtherErrors {
		t.headlineServiceOutage()
	}
}

// MarkClusterFaulty records that a check found errors in the cluster, so that the headline does not
// blame a service.
func (t *Timeline) MarkClusterFaulty() {
	t.hasOtherErrors = true
	t.summarize()
}

// quorumSentence returns why the nodes that started again have no metadata quorum, with a leading
// space, or "" if no node waits for one.
func (t *Timeline) quorumSentence() string {
	var waiting, absent, moved []string
	for _, member := range t.membersWithoutQuorum {
		name := cmp.Or(member.Name, member.ID.String())
		if member.IsWaiting {
			waiting = append(waiting, name)
		} else {
			absent = append(absent, name)
		}
		if member.HasMoved {
			moved = append(moved, name)
		}
	}
	started := " After the restart, " + wording.ListWithVerb(waiting, "waits", "wait") + " for "
	switch {
	case len(waiting) == 0:
		return ""
	case slices.Equal(moved, waiting) && len(absent) == 0:
		return started + "each other at their old addresses."
	case len(moved) > 0:
		return started + "a quorum: the members look for " + wording.JoinAnd(moved) + " at " +
			wording.Plural(len(moved), "its old address.", "their old addresses.")
	case len(absent) > 0:
		return started + wording.JoinAnd(absent) + "."
	}
	return started + "each other, at the addresses that they had before."
}

// headlineServiceOutage makes the longest outage of a user service the headline, if there is one.
// When all partitions were available, that outage is what clients noticed.
func (t *Timeline) headlineServiceOutage() {
	down := lists.Filter(startingBetween(t.Events, 0, t.To+1), func(e Event) bool {
		return e.Kind == kindServiceDown && e.LastTime >= t.From
	})
	if len(down) == 0 {
		return
	}
	worst := slices.MaxFunc(down, func(a, b Event) int { return cmp.Compare(a.LastTime-a.Time, b.LastTime-b.Time) })
	t.Cause = "The fault is outside the cluster: start the service, or correct its address. " + t.Headline
	t.Headline = fmt.Sprintf("The %s from %s. The last error was at %s.", worst.Description,
		t.FormatTime(worst.Time), t.FormatTime(worst.LastTime))
	isRecurrence := func(e Event) bool { return e.Description == worst.Description && e.Time > worst.LastTime }
	if i := slices.IndexFunc(down, isRecurrence); i >= 0 {
		t.Headline = fmt.Sprintf("The %s from %s to about %s, and again from %s.", worst.Description,
			t.FormatTime(worst.Time), t.FormatTime(worst.LastTime), t.FormatTime(down[i].Time))
	}
}

// recoverySentence returns a sentence that states since when all partitions are available again, or
// "" if some are still unavailable or the logs are incomplete.
func (t *Timeline) recoverySentence() string {
	since := outage(unavailabilitiesOf(t.Partitions)).span().To
	unknown := slices.ContainsFunc(t.Partitions, func(p Partition) bool {
		return firstOverlap(p.Unknown, Interval{From: endOfTime}) != nil
	})
	if since == 0 || unknown || !t.logsCoverStart || len(t.Caveats) > 0 {
		return ""
	}
	subject := "all partitions"
	if len(t.Partitions) < t.totalPartitions {
		subject = "the selected partitions"
	}
	return " Since " + t.FormatTime(since) + ", " + subject + " have been available."
}

// minNotableOutage is the shortest additional outage that the summary mentions.
const minNotableOutage = 10 * second

// otherOutagesSentence returns a sentence that lists the notable outages besides worst that have
// ended, or "" if there are none.
func (t *Timeline) otherOutagesSentence(all []outage, worst outage) string {
	var more []string
	span := worst.span()
	for _, o := range all {
		_, longest := o.durationRange(t.To)
		if o.span().To != 0 && !o.span().overlaps(span) && longest >= minNotableOutage {
			more = append(more, "at "+t.FormatTime(o[0].From)+" ("+wording.Duration(longest)+")")
		}
	}
	if len(more) == 0 {
		return ""
	}
	return wording.Plural(len(more), " Another outage began ", " Other outages began ") + wording.JoinAnd(more) + "."
}

// describeOutage returns a sentence that states which partitions were unavailable, from when and
// for how long.
func (t *Timeline) describeOutage(worst outage) string {
	at := t.FormatTime(worst[0].From)
	span := worst.span()
	subject := wording.Capitalize(worst.describePartitions(t.totalPartitions))
	what := subject + wording.Plural(len(worst), " was", " were") + " unavailable"
	ongoing := subject + wording.Plural(len(worst), " has", " have") + " been unavailable"
	if t.logsCoverStart && len(worst) == t.totalPartitions && t.totalPartitions > 1 {
		what = "All partitions were unavailable"
		ongoing = "All partitions have been unavailable"
	}
	shortest, longest := worst.durationRange(t.To)
	haveSimilarLengths := longest-shortest < 2*second || wording.Duration(shortest) == wording.Duration(longest)
	const maxListedPartitions = 8
	switch {
	case lists.All(worst, func(s unavailability) bool { return s.To == 0 }):
		return fmt.Sprintf("%s since %s.", ongoing, at)
	case len(worst) > maxListedPartitions, span.To != 0 && haveSimilarLengths:
		length := wording.If(span.AtLeast, "at least ") + wording.DurationRange(shortest, longest)
		return fmt.Sprintf("%s for %s, starting at %s.", what, length, at)
	}
	var parts []string
	for _, group := range groupOutages(worst, Interval.length, second) {
		how := " for " + wording.If(group[0].AtLeast, "at least ") + wording.Duration(group[0].length())
		if group[0].To == 0 {
			how = " until the end of the logs"
		}
		parts = append(parts, group.describePartitions(t.totalPartitions)+how)
	}
	return fmt.Sprintf("%s starting at %s: %s.", what, at, strings.Join(parts, ", "))
}

// describeCause returns a sentence that states the cause of the worst outage.
func (t *Timeline) describeCause(worst outage) string {
	start := worst.span().From
	cause := t.describeMainCause(worst)
	switch {
	case len(startingNear(t.MetadataQuorumLosses, start)) > 0:
		cause += ", and the metadata store lost its quorum"
	case t.findClusterEvent(kindNoSpareLogServer, Interval{From: start - 5*minute, To: start}, 0) != nil:
		cause += ", and there was no spare log server"
	}
	return cause + "."
}

// describeMainCause returns a clause on the event or the downtimes that explain the outage best.
func (t *Timeline) describeMainCause(worst outage) string {
	span := worst.span()
	// Whatever began the outage, a rejected write keeps it going.
	for _, e := range t.Events {
		if e.reason.IsRejectedWrite() && len(e.Partitions) > 0 && span.overlaps(e.span()) {
			return wording.Capitalize(e.Description)
		}
	}
	downtimes := startingNear(t.downtimes, span.From)
	wereNodesBackSoon := lists.All(downtimes, func(d Downtime) bool { return d.length() <= briefDowntime })
	failedStart := t.findClusterEvent(kindStartFailed, span, briefDowntime)
	brokenLink := t.findClusterEvent(kindBrokenLink, Interval{From: span.From, To: span.From + timeTolerance}, 0)
	switch {
	case failedStart != nil && wereNodesBackSoon:
		return wording.Capitalize(failedStart.Description)
	case len(downtimes) > 0:
		return t.describeNodeFailures(downtimes, span.From)
	case brokenLink != nil:
		return brokenLink.Description
	case len(worst) > 1 && span.Explanation == whyAppendBackoff:
		return "One log after another was waiting to retry a failed append"
	}
	return wording.Capitalize(span.Explanation)
}

// findClusterEvent returns the first event of the given kind that belongs to no single node,
// overlaps during and lasted at least minLength. It returns nil if there is none.
func (t *Timeline) findClusterEvent(kind string, during Interval, minLength Time) *Event {
	for i := range t.Events {
		e := &t.Events[i]
		if e.Kind == kind && e.Node == 0 && e.LastTime-e.Time >= minLength && during.overlaps(e.span()) {
			return e
		}
	}
	return nil
}

// describeNodeFailures describes the downtimes that began an outage. It considers those in near
// that have the same cause as the one closest to the given time, and states whether the nodes
// failed together or in sequence.
func (t *Timeline) describeNodeFailures(near []Downtime, at Time) string {
	byDistance := func(x, y Downtime) int { return cmp.Compare((x.From - at).Abs(), (y.From - at).Abs()) }
	cause := slices.MinFunc(near, byDistance).Cause
	var failures nodeFailures
	for _, downtime := range near {
		if downtime.Cause == cause && !failures.hasNode(downtime.name) {
			failures = append(failures, downtime)
		}
	}
	verb := pluralizePhrase(causePhrases[cause])
	if len(failures) > 1 && !failures.areSequential() {
		return wording.JoinAnd(lists.SortedUnion(failures.names())) + " " + verb + " at the same time"
	}
	failures, meanwhile := t.withPrecedingRestarts(failures)
	last := failures[len(failures)-1]
	if len(failures) == 1 {
		// After failed starts, the reason belongs to them and not to the first failure.
		reason := wording.If(last.FailedStarts == 0, reasonSuffix(last.Reason))
		return last.name + " " + causePhrases[cause] + meanwhile + reason
	}
	until := last.From
	if cause == Stopped && last.To != 0 {
		verb = "were restarted"
		until = last.To
	}
	within := wording.Duration(until - failures[0].From)
	return wording.JoinAnd(failures.names()) + " " + verb + " one after another within " + within
}

// nodeFailures are downtimes of different nodes with the same cause, in chronological order.
type nodeFailures []Downtime

func (f nodeFailures) names() []string {
	return lists.Map(f, func(d Downtime) string { return d.name })
}

func (f nodeFailures) hasNode(name string) bool {
	return slices.ContainsFunc(f, func(d Downtime) bool { return d.name == name })
}

// areSequential reports whether a node failed more than a second after the first, when the first or
// the previous node had already returned.
func (f nodeFailures) areSequential() bool {
	for i := 1; i < len(f); i++ {
		first, previous, current := f[0], f[i-1], f[i]
		if current.From-first.From > second && min(first.end(), previous.end()) <= current.From {
			return true
		}
	}
	return false
}

// withPrecedingRestarts accounts for the nodes that the operator restarted just before failures. If
// failures continue a rolling restart, it prepends those nodes. meanwhile is a phrase about another
// restart that was still in progress at the last failure, or "".
func (t *Timeline) withPrecedingRestarts(failures nodeFailures) (extended nodeFailures, meanwhile string) {
	last := failures[len(failures)-1]
	earlier := t.downtimes[:countBefore(t.downtimes, failures[0].From)]
	for _, downtime := range slices.Backward(earlier) {
		first := failures[0]
		isRecentRestart := downtime.Cause == Stopped && downtime.To != 0 && first.From-downtime.From <= briefDowntime
		if !isRecentRestart || failures.hasNode(downtime.name) {
			continue
		}
		if first.Cause == Stopped && first.From-downtime.To <= timeTolerance {
			failures = slices.Insert(failures, 0, downtime)
		} else if downtime.To > last.From && downtime.length() <= briefDowntime {
			meanwhile = " while " + downtime.name + " restarted"
		}
	}
	return failures, meanwhile
}

// An unavailability is an interval in which one partition did not serve requests.
type unavailability struct {
	Interval
	id           cluster.PartitionID
	overshadowed bool // a longer interval of the same partition begins within briefDowntime
}

func unavailabilitiesOf(partitions []Partition) (all []unavailability) {
	for _, p := range partitions {
		for _, s := range p.Outages {
			longer := func(o Interval) bool { return o.length() > s.length() }
			near := startingBetween(p.Outages, s.From-briefDowntime, s.From+briefDowntime+1)
			all = append(all, unavailability{Interval: s, id: p.ID, overshadowed: slices.ContainsFunc(near, longer)})
		}
	}
	return all
}

// An outage is a group of related unavailability intervals, at most one per partition.
type outage []unavailability

// groupOutages sorts intervals by key and groups those whose key is within tolerance of the first
// in the group. A group holds at most one interval per partition, and an ongoing interval does
// not join a group that was over before it began.
func groupOutages(intervals []unavailability, key func(Interval) Time, tolerance Time) (all []outage) {
	lastGroup := make(map[cluster.PartitionID]int) // 1-based index of each partition's latest group
	startsGroup := func(next unavailability) bool {
		if len(all) == 0 || lastGroup[next.id] == len(all) {
			return true
		}
		group := all[len(all)-1]
		if key(next.Interval)-key(group[0].Interval) > tolerance {
			return true
		}
		return next.To == 0 && group.endedBefore(next.From)
	}
	byKey := func(a, b unavailability) int { return cmp.Compare(key(a.Interval), key(b.Interval)) }
	for _, next := range slices.SortedStableFunc(slices.Values(intervals), byKey) {
		if startsGroup(next) {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], next)
		lastGroup[next.id] = len(all)
	}
	return all
}

// weight returns the sum of the intervals of an outage, measured up to end.
func (o outage) weight(end Time) (sum Time) {
	for _, interval := range o {
		sum += cmp.Or(interval.To, end) - interval.From
	}
	return sum
}

// endedBefore reports whether every interval of the outage ended before the given time.
func (o outage) endedBefore(at Time) bool {
	for _, s := range slices.Backward(o) {
		if s.end() >= at {
			return false
		}
	}
	return true
}

func partitionIDs(o outage) (ids []cluster.PartitionID) {
	for _, s := range o {
		ids = append(ids, s.id)
	}
	slices.Sort(ids)
	return ids
}

// span returns the interval from the start of the first unavailability to the latest end. Its
// AtLeast is true if any of them may have lasted longer.
func (o outage) span() Interval {
	last := slices.MaxFunc(o, func(a, b unavailability) int { return cmp.Compare(a.end(), b.end()) })
	return Interval{
		From:        o[0].From,
		To:          last.To,
		Explanation: o[0].Explanation,
		AtLeast:     slices.ContainsFunc(o, func(s unavailability) bool { return s.AtLeast }),
	}
}

// withoutPrelude returns an ongoing outage without the intervals that ended before its first
// ongoing one began, because they would date it too early.
func (o outage) withoutPrelude() outage {
	first := slices.IndexFunc(o, func(s unavailability) bool { return s.To == 0 })
	isPrelude := func(s unavailability) bool { return first >= 0 && s.end() < o[first].From }
	return slices.DeleteFunc(slices.Clone(o), isPrelude)
}

// durationRange returns the shortest and the longest duration in the outage. An ongoing interval is
// measured up to end.
func (o outage) durationRange(end Time) (shortest, longest Time) {
	shortest = endOfTime
	for _, s := range o {
		length := cmp.Or(s.To, end) - s.From
		shortest = min(shortest, length)
		longest = max(longest, length)
	}
	return shortest, longest
}

// describePartitions names the partitions of the outage, as in "partitions 1-3" or "41 of 128
// partitions".
func (o outage) describePartitions(total int) string {
	if len(o) == 2 {
		return "partitions " + wording.JoinAnd(partitionIDs(o))
	}
	const maxRanges = 4
	if len(wording.FormatRanges(partitionIDs(o))) <= maxRanges {
		return wording.NounWithIDs("partition", partitionIDs(o))
	}
	return fmt.Sprintf("%d of %s", len(o), wording.Count(total, "partition"))
}

// annotateEffects sets Effect and CausedOutage of each event, according to which partitions became
// unavailable or recovered at that time.
func (t *Timeline) annotateEffects() {
	for i := range t.Events {
		t.Events[i].Effect = ""
		t.Events[i].CausedOutage = false
	}
	for _, lost := range t.MetadataQuorumLosses {
		if e := t.closestEvent(lost.From); e != nil && lost.length() > timeTolerance {
			e.Effect = "no metadata quorum"
		}
	}
	for _, group := range groupOutages(unavailabilitiesOf(t.Partitions), Interval.startTime, timeTolerance) {
		shortest, longest := group.durationRange(t.To)
		recoveryAnnotated := false
		if longest > briefDowntime {
			recoveryAnnotated = t.annotateRecovery(group)
		}
		what := group.describePartitions(t.totalPartitions) + " unavailable"
		switch {
		case group.span().To != 0 && !recoveryAnnotated:
			what += " for " + wording.DurationRange(shortest, longest)
		case t.logsCoverStart && len(group) == t.totalPartitions:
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
	for _, s := range o {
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
		return " at " + group[0].To.UTC().Format(time.TimeOnly) + wording.If(group.span().AtLeast, " or soon after")
	}
	var parts []string
	for i, group := range groups {
		if i == maxTimes-1 && len(groups) > maxTimes {
			parts = append(parts, "the rest"+at(groups[len(groups)-1]))
			break
		}
		verb := wording.If(i == 0 || len(group) > maxPartitionsWithoutVerb, " available again")
		parts = append(parts, group.describePartitions(t.totalPartitions)+verb+at(group))
	}
	return strings.Join(parts, ", ")
}
