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
	"restate-lint/snapshots/evidence/serverlog"
)

// summarizeLogs returns the summary of server logs that show no incident.
func (t *Timeline) summarizeLogs() (s Summary) {
	isFailedServerStart := func(e Event) bool { return e.Kind == kindStartFailed && len(e.Partitions) == 0 }
	failedStart := slices.IndexFunc(t.Events, isFailedServerStart)
	mayHideOutage := slices.ContainsFunc(t.seenLater, func(i *Incident) bool { return i.logged != nil })
	isCovered := len(t.Caveats) == 0 && len(t.Partitions) > 0 && !mayHideOutage
	switch {
	case t.To < t.From:
		return Summary{Statement: "Unknown: the logs do not cover that time. They run from " +
			t.FormatTime(t.logSpan.From) + " to " + t.FormatTime(t.logSpan.To) + "."}
	case t.To == 0:
		s.Statement = "To see whether partitions were available, add the server logs."
	case t.totalPartitions == 0 && failedStart >= 0:
		s.Statement = t.Events[failedStart].Title + "."
	case t.totalPartitions == 0 && len(t.unjoinedServers) > 0:
		s.Statement = wording.ListWithVerb(t.unjoinedServers, "has", "have") + " not joined a cluster."
		s.Remarks = "If the cluster already runs elsewhere, set metadata-client.addresses to its metadata servers, " +
			"and do not run restatectl provision: that would create a second cluster. " +
			"Only if the cluster has never existed, run: restatectl provision"
	case isCovered && t.wouldShowOutagesSince(t.From):
		s.Statement = t.describeCalmLogs()
	default:
		s.Statement = unknownAvailability
		s.Remarks = wording.If(isCovered && t.isTimeSelected, "They may lack an election outside the selected time.")
	}
	if len(t.Incidents) == 0 && !t.hasOtherErrors {
		return t.withServiceOutage(s)
	}
	return s
}

const unknownAvailability = "Unknown: these logs do not show whether all partitions were available."

// describeCalmLogs returns the headline for complete logs without an outage. If they begin with a
// restart, they show a partition as available only from its first leader on.
func (t *Timeline) describeCalmLogs() string {
	ledSince := slices.Max(lists.Map(t.Partitions, func(p Partition) Time { return cmp.Or(p.Since, endOfTime) }))
	switch {
	case !t.beginsWithRestart || ledSince <= t.From:
		return wording.Capitalize(t.describeSelection()) + " were available" + t.describeLimitOfLogs()
	case ledSince <= t.To:
		return t.describeAvailableSince(ledSince)
	}
	return unknownAvailability
}

// describeLimitOfLogs returns the end of a sentence that calls partitions available.
func (t *Timeline) describeLimitOfLogs() string {
	return " as far as the logs show" + wording.If(t.isTimeSelected, ", within the selected time") +
		". The logs end at " + t.FormatTime(t.logSpan.To) + "."
}

// describeUnloggedRestart returns a sentence if the selected time has a restart whose downtime the
// logs lack, or else "".
func (t *Timeline) describeUnloggedRestart() string {
	at := t.unloggedRestart
	return wording.If(at != 0 && at <= t.To && t.From <= min(t.To, at+maxRecoveryTime),
		"The logs begin with a restart, and do not show the downtime before it: "+
			"add the earlier logs, such as from kubectl logs --previous.")
}

// MarkClusterFaulty records that a check found errors in the cluster, so that the headline does not
// blame a service.
func (t *Timeline) MarkClusterFaulty() {
	t.hasOtherErrors = true
	t.summarize()
}

// quorumSentence returns why the nodes that started again have no metadata quorum, or "" if
// no node waits for one.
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
	started := "After the restart, " + wording.ListWithVerb(waiting, "waits", "wait") + " for "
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

// withServiceOutage puts the longest outage of a user service, if any, before the summary s.
// When all partitions were available, that outage is what clients noticed.
func (t *Timeline) withServiceOutage(s Summary) Summary {
	down := lists.Filter(startingBetween(t.Events, 0, t.To+1), func(e Event) bool {
		return e.Kind == kindServiceDown && e.LastTime >= t.From
	})
	if len(down) == 0 {
		return s
	}
	worst := slices.MaxFunc(down, func(a, b Event) int { return cmp.Compare(a.LastTime-a.Time, b.LastTime-b.Time) })
	s.Remarks = "The fault is outside the cluster: start the service, or correct its address. " + s.Statement
	s.Statement = fmt.Sprintf("The %s from %s. The last error was at %s.", worst.Description,
		t.FormatTime(worst.Time), t.FormatTime(worst.LastTime))
	isRecurrence := func(e Event) bool { return e.Description == worst.Description && e.Time > worst.LastTime }
	if i := slices.IndexFunc(down, isRecurrence); i >= 0 {
		s.Statement = fmt.Sprintf("The %s from %s to about %s, and again from %s.", worst.Description,
			t.FormatTime(worst.Time), t.FormatTime(worst.LastTime), t.FormatTime(down[i].Time))
	}
	return s
}

// recoverySentence returns a sentence that states since when all partitions are available again, or
// "" if some are still unavailable or the logs are incomplete.
func (t *Timeline) recoverySentence() string {
	all := outage(unavailabilitiesOf(t.Partitions))
	if len(all) == 0 {
		return ""
	}
	since := all.end()
	for _, p := range t.Partitions {
		if count := len(p.Unknown); count > 0 {
			since = max(since, p.Unknown[count-1].end())
		}
	}
	if since > t.To || !t.wouldShowOutagesSince(since+1) || t.Captures.EndsInGap {
		return ""
	}
	return t.describeAvailableSince(since)
}

func (t *Timeline) describeSelection() string {
	if t.hasSelectedPartitions() {
		return "the selected partitions"
	}
	return "all partitions"
}

func (t *Timeline) describeAvailableSince(since Time) string {
	return "Since " + t.FormatTime(since) + ", " + t.describeSelection() + " have been available" +
		t.describeLimitOfLogs()
}

// summarizeLoggedOutage states which partitions were unavailable, from when and for how long. Of
// several intervals of one partition, it takes the longest. The server logs must date i.
func (t *Timeline) summarizeLoggedOutage(i *Incident) Summary {
	all := i.logged.parts
	worst := outage(lists.Map(lists.GroupBy(all, unavailability.partition), func(same []unavailability) unavailability {
		return slices.MaxFunc(same, func(a, b unavailability) int { return cmp.Compare(a.length(), b.length()) })
	}))
	lasting := lists.Filter(worst, func(u unavailability) bool { return u.To == 0 })
	start := i.logged.From
	if len(lasting) > 0 { // a failover does not belong in the sentence about what lasts
		worst = slices.DeleteFunc(worst, func(u unavailability) bool { return u.length() < minNotableOutage })
		start = slices.MinFunc(worst, compareStartTimes).From
	}
	at, unlogged := t.FormatTime(start), i.unloggedPartitions()
	subject, count := t.describeSubject(lists.SortedUnion(partitionIDs(worst), unlogged), i)
	s := Summary{Verdict: subject + wording.Plural(count, " was", " were") + " unavailable"}
	switch len(lasting) {
	case len(worst):
		s.Verdict = subject + wording.Plural(count, " has", " have") + " been unavailable"
		s.Statement = " since " + at + "."
	case 0:
		s.Statement = worst.describeLength(len(unlogged) > 0) + ", starting at " + at + "."
	default:
		s.Statement = " starting at " + at + ", and " + t.describeGroup(lasting) +
			" remained so until the end of the logs."
	}
	return s
}

// describeLength returns a phrase to follow "unavailable", with the longest duration in an outage
// that has ended. hasOthers is true if further partitions were unavailable for an unknown time.
func (o outage) describeLength(hasOthers bool) string {
	shortest, longest := o.durationRange(0)
	areSimilar := longest-shortest < 2*second || wording.Duration(shortest) == wording.Duration(longest)
	mayBeLonger := slices.ContainsFunc(o, func(u unavailability) bool {
		return u.hasOpenStart() || u.endsBy-u.From > longest
	})
	switch {
	case areSimilar && !hasOthers && mayBeLonger:
		return " for at least " + wording.LowerBound(shortest)
	case areSimilar && !hasOthers:
		return " for " + wording.DurationRange(shortest, longest)
	case mayBeLonger, hasOthers:
		return ", some for at least " + wording.LowerBound(longest)
	}
	return " for up to " + wording.Duration(longest)
}

// describeSubject names the partitions ids of the outage i, to begin a sentence. count selects the
// form of the verb.
func (t *Timeline) describeSubject(ids []cluster.PartitionID, i *Incident) (subject string, count int) {
	const several = 2
	total := t.partitionCount(i.seen.Earliest)
	isWholeStop := i.logged.isTotal() && (len(ids) == 0 || len(ids) >= t.totalPartitions)
	hasAll := len(ids) == total && total > 1
	if isWholeStop || hasAll {
		return "All partitions", several
	}
	isComplete := i.logged == nil || i.logged.isTotal() || len(i.Partitions) == total || t.hasSelectedPartitions()
	mayBeMore := !isComplete && !t.showsExtent(i.logged, i.Partitions)
	return wording.Capitalize(wording.If(mayBeMore, "at least ") + describePartitions(ids, total)), len(ids)
}

// partitionCount returns the number of partitions, or 0 if neither the captures nor the logs up to
// the given time show it.
func (t *Timeline) partitionCount(at Time) int {
	hasWholeLogs := t.logsCoverStart || !t.hasLateLogs && t.hasAllLogs(Interval{From: at, To: at})
	if t.capturedPartitions > 0 || hasWholeLogs && !t.beginsMidRun {
		return max(t.capturedPartitions, t.totalPartitions)
	}
	return 0
}

// mayCauseOutage reports whether describeCause may name the event.
func (e Event) mayCauseOutage() bool {
	kinds := []string{kindStartFailed, kindBrokenLink, kindNoSpareLogServer, kindMigration}
	return e.reason.IsRejectedWrite() || slices.Contains(kinds, e.Kind) && !e.reason.IsContention()
}

// describeCause returns a sentence without a full stop that states the cause of an outage.
func (t *Timeline) describeCause(worst *loggedOutage) string {
	span, downtimes := worst.Interval, worst.causes
	wereNodesBackSoon := lists.All(downtimes, func(d Downtime) bool { return d.length() <= briefDowntime })
	for _, e := range t.causeEvents {
		failsPermanently := e.reason == serverlog.ReasonAheadOfLog && span.end() > e.Time+briefDowntime
		keepsFailing := e.Kind == kindStartFailed && e.LastTime-e.Time >= briefDowntime && wereNodesBackSoon
		switch {
		case e.Node != 0 || !span.overlaps(e.span()) || !worst.isConcernedBy(&e):
		// Whatever began the outage, such an error keeps it going.
		case keepsFailing && len(e.Partitions) == 0:
			return e.Description // it begins with the name of a server
		case keepsFailing && len(downtimes) > 0, failsPermanently && len(downtimes) > 0:
			return t.describeNodeFailures(downtimes, span.From) + ", and " + e.Description
		case failsPermanently, keepsFailing, e.reason.IsRejectedWrite():
			return wording.Capitalize(e.Description)
		}
	}
	cause := t.describeTrigger(worst)
	failed := slices.IndexFunc(downtimes, func(d Downtime) bool {
		return d.FailedStarts > 0 && d.FirstFailedStart < span.end()
	})
	switch migration := t.findCause(worst, kindMigration, span); {
	case migration != nil:
		hasOtherTrigger := len(downtimes) > 0 || migration.Time > span.From
		cause += wording.If(hasOtherTrigger, ", and the migration to Restate 1.8 followed")
	case failed >= 0 && worst.isTotal():
		cause += ", and " + wording.If(len(downtimes) > 1, downtimes[failed].name+" ") + "then failed to start"
	case len(t.Nodes) == 1, worst.beginsWithAllNodes(): // neither a quorum nor a spare would have helped
	case len(startingNear(t.MetadataQuorumLosses, span.From)) > 0:
		cause += ", and the metadata store lost its quorum"
	case t.findCause(worst, kindNoSpareLogServer, Interval{From: span.From - 5*minute, To: span.From}) != nil:
		cause += ", and there was no spare log server"
	}
	return cause
}

// describeTrigger returns a clause on what began an outage.
func (t *Timeline) describeTrigger(worst *loggedOutage) string {
	span, downtimes := worst.Interval, worst.causes
	brokenLink := t.findCause(worst, kindBrokenLink, Interval{From: span.From, To: span.From + timeTolerance})
	switch {
	case len(downtimes) > 0:
		return t.describeNodeFailures(downtimes, span.From)
	case len(startingNear(worst.stoppages, span.From)) > 0:
		return "Most nodes were already down when the logs began"
	case brokenLink != nil:
		return brokenLink.Description
	case len(worst.parts) > 1 && span.Explanation == whyNoNewSegment:
		return "Their logs could not get a new segment"
	case len(worst.parts) > 1 && span.Explanation == whyAppendBackoff:
		return "One log after another was waiting to retry a failed append"
	case span.beginsWithLeader && span.Explanation != whySlowCampaign: // the name of a node must not be capitalized
		return span.Explanation
	}
	return wording.Capitalize(span.Explanation)
}

// findCause returns the first of causeEvents that has the given kind, overlaps during and concerns
// the outage o, or nil.
func (t *Timeline) findCause(o *loggedOutage, kind string, during Interval) *Event {
	for i := range t.causeEvents {
		if e := &t.causeEvents[i]; e.Kind == kind && during.overlaps(e.span()) && o.isConcernedBy(e) {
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
	verb := causePhrases[cause].many
	if len(failures) > 1 && !failures.areSequential() {
		const maxNamed = 3 // the events have all names
		if len(failures) > maxNamed {
			return wording.Count(len(failures), "node") + " " + verb + failures.describeSpread()
		}
		return wording.JoinAnd(lists.SortedUnion(failures.names())) + " " + verb + failures.describeSpread()
	}
	failures, meanwhile := t.withPrecedingRestarts(failures)
	last := failures[len(failures)-1]
	if len(failures) == 1 {
		// After failed starts, the reason belongs to them and not to the first failure.
		reason := wording.If(last.FailedStarts == 0, reasonSuffix(last.Reason))
		return last.name + " " + causePhrases[cause].one + meanwhile + reason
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

// describeSpread returns a phrase, with a leading space, on how far apart the nodes failed.
func (f nodeFailures) describeSpread() string {
	spread := f[len(f)-1].From - f[0].From
	if spread > timeTolerance && !slices.ContainsFunc(f, func(d Downtime) bool { return d.AtLeast }) {
		return " within " + wording.Duration(spread)
	}
	return " at the same time"
}

// areSequential reports whether a node failed more than a second after the first, when the first or
// the previous node had already returned.
func (f nodeFailures) areSequential() bool {
	for i := 1; i < len(f); i++ {
		first, previous, current := f[0], f[i-1], f[i]
		if !current.AtLeast && current.From-first.From > second && min(first.end(), previous.end()) <= current.From {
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
		if first.From-downtime.From > briefDowntime {
			break
		}
		if downtime.Cause != Stopped || downtime.To == 0 || failures.hasNode(downtime.name) {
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
	id cluster.PartitionID
}

func (u unavailability) partition() cluster.PartitionID { return u.id }

func unavailabilitiesOf(partitions []Partition) (all []unavailability) {
	for _, p := range partitions {
		for _, s := range p.Outages {
			all = append(all, unavailability{s, p.ID})
		}
	}
	return all
}

// An outage is a group of related unavailability intervals.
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

// endedBefore reports whether every interval of the outage ended before the given time.
func (o outage) endedBefore(at Time) bool {
	for _, s := range slices.Backward(o) {
		if s.end() >= at {
			return false
		}
	}
	return true
}

func partitionIDs(o outage) []cluster.PartitionID {
	return lists.SortedUnion(lists.Map(o, unavailability.partition))
}

// end returns the latest end of the intervals, which is endOfTime if one is ongoing.
func (o outage) end() Time {
	return slices.MaxFunc(o, func(a, b unavailability) int { return cmp.Compare(a.end(), b.end()) }).end()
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

func (t *Timeline) describeGroup(o outage) string {
	return describePartitions(partitionIDs(o), t.partitionCount(o[0].From))
}

// describePartitions names sorted partitions, as in "partitions 1-3" or "41 of 128 partitions".
// total is 0 if it is unknown.
func describePartitions(ids []cluster.PartitionID, total int) string {
	if len(ids) == 2 {
		return "partitions " + wording.JoinAnd(ids)
	}
	const maxRanges = 4
	if len(wording.FormatRanges(ids)) <= maxRanges {
		return wording.NounWithIDs("partition", ids)
	}
	if total < len(ids) {
		return wording.Count(len(ids), "partition")
	}
	return fmt.Sprintf("%d of %s", len(ids), wording.Count(total, "partition"))
}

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
		case t.logsCoverStart && len(group) == t.partitionCount(group[0].From):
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
