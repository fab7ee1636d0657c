package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// summarizeLogs returns the summary of the server logs for the case that they show no incident:
// either that all partitions were available, or why that is unknown. caveats is the result of
// findCaveats.
func (t *Timeline) summarizeLogs(caveats []string) (s Summary) {
	isFailedServerStart := func(e Event) bool { return e.Kind == kindStartFailed && len(e.Partitions) == 0 }
	failedStart := slices.IndexFunc(t.Events, isFailedServerStart)
	mayHideOutage := slices.ContainsFunc(t.seenLater, func(i *Incident) bool { return i.logged != nil })
	isCovered := len(caveats) == 0 && len(t.Partitions) > 0 && !mayHideOutage
	switch {
	case t.To < t.From:
		return Summary{Statement: "Unknown: the server logs do not cover that time. They run from " +
			t.FormatTime(t.logged.span.From) + " to " + t.FormatTime(t.logged.span.To) + "."}
	case t.To == 0:
		s.Statement = "To see whether partitions were available, add the server logs."
	case t.logged.totalPartitions == 0 && failedStart >= 0:
		s.Statement = t.Events[failedStart].Title + "."
	case t.logged.totalPartitions == 0 && len(t.logged.unjoinedServers) > 0:
		s.Statement = wording.ListWithVerb(t.logged.unjoinedServers, "has", "have") + " not joined a cluster."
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

const unknownAvailability = "Unknown: these server logs do not show whether all partitions were available."

// describeCalmLogs returns the headline for complete logs without an outage. If the logs begin with
// a restart, the headline calls the partitions available only from the time at which each had a
// leader.
func (t *Timeline) describeCalmLogs() string {
	ledSince := slices.Max(lists.Map(t.Partitions, func(p Partition) Time { return cmp.Or(p.Since, endOfTime) }))
	switch {
	case !t.logged.beginsWithRestart || ledSince <= t.From:
		return wording.Capitalize(t.describeSelection()) + " were available" + t.describeLimitOfLogs()
	case ledSince <= t.To:
		return t.describeAvailableSince(ledSince)
	}
	return unknownAvailability
}

// describeLimitOfLogs returns the text that follows "available" in a headline: " as far as the server
// logs show", and when the logs end.
func (t *Timeline) describeLimitOfLogs() string {
	return " as far as the server logs show" + wording.If(t.isTimeSelected, ", within the selected time") +
		". The server logs end at " + t.FormatTime(t.logged.span.To) + "."
}

// describeUnloggedRestart returns the advice to add earlier logs, if the logs begin with a restart
// that affects the selected time, and do not show the downtime before it. Otherwise it returns "".
func (t *Timeline) describeUnloggedRestart() string {
	at := t.logged.unloggedRestart
	return wording.If(at != 0 && at <= t.To && t.From <= min(t.To, at+maxRecoveryTime),
		"The server logs begin with a restart, and do not show the downtime before it: "+
			"add the earlier server logs, such as from kubectl logs --previous.")
}

// MarkClusterFaulty records that a check found errors in the cluster, so that the headline does not
// blame a service.
func (t *Timeline) MarkClusterFaulty() {
	t.hasOtherErrors = true
	t.setSummary(t.summarize(t.Caveats))
}

// quorumSentence returns a sentence that explains why the restarted nodes have no metadata quorum
// at the end of the logs. It returns "" if no node is waiting for a quorum.
func (t *Timeline) quorumSentence() string {
	var waiting, absent, moved []string
	for _, member := range t.logged.membersWithoutQuorum {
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

// withServiceOutage returns s with a new headline if a user's service was unreachable in the
// selected time. The headline describes the longest such outage, and the old statement moves to the
// remarks. If all partitions were available, that outage is what clients noticed.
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

// summarizeLoggedOutage returns the headline for the outage i, for which isDatedByLogs must be
// true. It states which partitions were unavailable, from when and for how long. If a partition has
// several intervals, it uses the longest. Partitions to which the outage spread later are left to
// Summary.Why.
func (t *Timeline) summarizeLoggedOutage(i *Incident) Summary {
	worst := outage(lists.Without(i.logged.parts.longestOfEach(), i.logged.followers()))
	lasting := lists.Filter(worst, func(u unavailability) bool { return u.To == 0 })
	start := i.logged.From
	// If some partitions stay unavailable, leave out those that only had a brief failover.
	if len(lasting) > 0 {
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
			" remained so until the end of the server logs."
	}
	return s
}

// describeLength returns the phrase that follows "unavailable" for an outage that has ended, such
// as " for up to 12 s". hasOthers is true if further partitions were unavailable for an unknown
// time.
func (o outage) describeLength(hasOthers bool) string {
	shortest, longest := o.durationRange(0)
	areSimilar := longest-shortest < 2*second || wording.Duration(shortest) == wording.Duration(longest)
	mayBeLonger := slices.ContainsFunc(o, func(u unavailability) bool {
		return u.hasOpenStart() || u.endsBy-u.From > longest
	})
	switch {
	case longest < second && mayBeLonger:
		return " for an unknown time"
	case areSimilar && !hasOthers && mayBeLonger:
		return " for at least " + wording.LowerBound(shortest)
	case areSimilar && !hasOthers:
		return " for " + wording.DurationRange(shortest, longest)
	case mayBeLonger, hasOthers:
		return ", some for at least " + wording.LowerBound(longest)
	}
	return " for up to " + wording.Duration(longest)
}

// describeSubject returns the subject of a sentence about the given partitions of the outage i,
// such as "All partitions" or "At least partitions 1-3". count is 1 if the verb must be singular.
// The subject omits the partitions to which the outage spread later.
func (t *Timeline) describeSubject(ids []cluster.PartitionID, i *Incident) (subject string, count int) {
	const several = 2
	total := t.partitionCount(i.seen.Earliest)
	if followers := i.logged.followers(); len(followers) > 0 {
		ids = lists.Without(ids, partitionIDs(followers))
		return "At least " + describePartitions(ids, total), len(ids)
	}
	isWholeStop := i.logged.isTotal() && (len(ids) == 0 || len(ids) >= t.logged.totalPartitions)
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
	hasLateLogs := t.logged.lateLogsSince > t.logged.span.From+timeTolerance
	hasWholeLogs := t.logged.logsCoverStart || !hasLateLogs && t.logged.hasAllLogs(Interval{From: at, To: at})
	if t.captured.partitions > 0 || hasWholeLogs && !t.logged.beginsMidRun {
		return max(t.captured.partitions, t.logged.totalPartitions)
	}
	return 0
}

// wouldShowOutagesSince reports whether the server logs would reveal any outage between the given
// time and t.To. They must show the leaders of all partitions, and contain neither a caveat nor an
// unknown state in that time.
func (t *Timeline) wouldShowOutagesSince(since Time) bool {
	span := Interval{From: since, To: max(since, t.To)}
	applies := func(d caveat) bool {
		return slices.ContainsFunc(d.instances, func(i caveatInstance) bool { return i.span.overlaps(span) })
	}
	return t.logged.logsCoverStart && !t.logged.beginsMidRun && !slices.ContainsFunc(t.logged.caveats, applies) &&
		lists.All(t.Partitions, func(p Partition) bool { return firstOverlap(p.Unknown, span) == nil })
}

// maxStagesPerKind limits how many further risks, and how many outages, the summary of a risk lists
// as stages. The others appear in the table of incidents.
const maxStagesPerKind = 2

// summarizeRisk returns the summary for the case that the worst incident is a risk to data. The
// data was not safe until the last of the connected risks had ended (see risksConnectedTo), so the
// reported period includes them. A loss of records is reported with its own period only.
func (t *Timeline) summarizeRisk(worst *Incident) Summary {
	risks := t.risksConnectedTo(worst)
	period, first, last := joinRisks(risks), risks[0], lastToEnd(risks)
	later := withWorst(risks[1:], worst)
	if worst != first && !worst.HasEnded() {
		period.Title += wording.If(worst.follows(first), ". Another risk followed: ") +
			wording.If(!worst.follows(first), ". There was another risk: ") + worst.Title
	}
	s := t.summarizePeriod(&period)
	var between []Stage
	for i, risk := range later {
		verb := "also"
		if risk.follows(first) && lists.All(later[:i], risk.follows) {
			verb = "then"
		}
		between = append(between, t.newStage(verb, risk, risk.Title))
	}
	outages := lists.Filter(t.incidentsDuring(&period, ImpactOutage), func(i *Incident) bool {
		return !i.HasEnded() || max(i.LastSeen, i.Ended.Latest) >= period.selectable().Earliest || i.LastSeen == 0
	})
	for i, outage := range outages[:min(len(outages), maxStagesPerKind)] {
		stage := t.newStage("outage", outage, outage.describeBeside(append(later, first)))
		stage.outageRank = i + 1
		between = append(between, stage)
	}
	if period.HasEnded() || len(between) > 0 || first.laterTitle != "" {
		t.tellInOrder(&s, &period, first, between, wording.If(len(risks) == 1, last.resolution))
	}
	var sealed lint.Set
	for _, risk := range risks {
		for _, p := range risk.errors {
			sealed = lint.Union(sealed, p.sealed)
		}
	}
	omitted := len(risks) - 1 - len(later)
	s.addRemarks(
		wording.If(worst.RecordsLost, "Records were lost."),
		wording.If(!sealed.IsZero(), "Records may be lost: "+
			wording.CountWithVerb(sealed.Len(), "segment", "was", "were")+
			" sealed as empty while a member was absent."),
		wording.If(!period.HasEnded(), last.details),
		wording.If(omitted > 0, "That period includes "+wording.Count(omitted, "more risk")+"."),
		wording.If(len(certainTimes(risks)) > 1, "No capture shows a break between these risks."))
	return s
}

// follows reports whether the input proves that the incident i began after the incident earlier: the
// earliest possible start of i is not before the time by which earlier had certainly begun.
func (i *Incident) follows(earlier *Incident) bool {
	begunBy := earlierKnown(earlier.seen.Earliest, earlier.Began.Latest)
	return begunBy != 0 && begunBy <= i.Began.Earliest && i.Began != earlier.Began
}

// describeBeside returns a short title of the outage i, for a summary that also tells the given
// risks. It omits the causes that are among these, and the later stages of the outage.
func (i *Incident) describeBeside(risks []*Incident) string {
	var causes []string
	for _, cause := range i.namedCauses() {
		if !slices.ContainsFunc(risks, func(risk *Incident) bool { return slices.Contains(risk.errors, cause) }) {
			causes = append(causes, cause.Title)
		}
	}
	if i.logged != nil { // the order is that of Title
		causes = slices.Insert(causes, 0, i.trigger)
	} else {
		causes = append(causes, i.trigger)
	}
	if cause := wording.JoinNonEmpty(". ", causes...); cause != "" {
		return wording.JoinNonEmpty(": ", i.subject, cause)
	}
	return cmp.Or(i.symptom, i.Title)
}

// withWorst returns a copy of the first maxStagesPerKind risks. If worst comes later in risks, it
// replaces the last element of the copy.
func withWorst(risks []*Incident, worst *Incident) []*Incident {
	shown := slices.Clone(risks[:min(len(risks), maxStagesPerKind)])
	if slices.Index(risks, worst) >= len(shown) {
		shown[len(shown)-1] = worst
	}
	return shown
}

// risksConnectedTo returns the unbroken chain of risks to data that contains worst, sorted by their
// start. Each risk in the chain overlaps or directly follows an earlier one (see continuesRisk).
// Losses of records are not part of any chain.
func (t *Timeline) risksConnectedTo(worst *Incident) []*Incident {
	risks := lists.Filter(t.Incidents, func(i *Incident) bool {
		return i.Impact == ImpactData && !i.isLoss && !i.RecordsLost && i.Suppressed == worst.Suppressed
	})
	if !slices.Contains(risks, worst) {
		return []*Incident{worst}
	}
	slices.SortStableFunc(risks, func(a, b *Incident) int { return compareStartTimes(a.Certain(), b.Certain()) })
	var connected []*Incident
	for _, next := range risks {
		if !slices.ContainsFunc(connected, next.continuesRisk) {
			if slices.Contains(connected, worst) {
				break
			}
			connected = nil
		}
		connected = append(connected, next)
	}
	return connected
}

// continuesRisk reports whether the receiver, a risk to data, follows the given earlier risk
// without a proven break. The receiver must not be the first of the two to begin.
//
// There is no break if the receiver had certainly begun by the latest time at which the earlier
// risk may have ended, or by its last sighting if it has not ended. A delay of up to maxBridgedGap
// after that end is allowed if the two risks may have overlapped. For example, the capture that
// proves the end may be an export, which cannot reveal every kind of risk.
//
// A risk without a known end also continues in a later one of the same node, or in one that appears
// as it disappears. The removal of a node hides the loss of its disk, but does not repair it.
func (i *Incident) continuesRisk(earlier *Incident) bool {
	begunBy := i.Certain().Earliest
	if begunBy <= max(earlier.Certain().Latest, earlier.Ended.Latest) {
		return true
	}
	mayHaveOverlapped := i.Began.Earliest <= earlier.seen.Latest
	if !earlier.HasEnded() {
		return intersects(i.Nodes, earlier.Nodes) || mayHaveOverlapped && i.Began.Earliest != 0
	}
	return mayHaveOverlapped && begunBy <= earlier.Ended.Latest+maxBridgedGap
}

// joinRisks returns one period from the beginning of the first of the given risks to the end of the
// last. It has the title of the first. risks must be sorted by their start.
func joinRisks(risks []*Incident) Period {
	period, last := risks[0].Period, lastToEnd(risks)
	period.Ending, period.LastSeen, period.seen.Latest = last.Ending, last.LastSeen, last.seen.Latest
	for _, risk := range risks {
		period.Began.Earliest = min(period.Began.Earliest, risk.Began.Earliest)
		period.Ended.Earliest = max(period.Ended.Earliest, risk.Ended.Earliest)
		period.Ended.Latest = max(period.Ended.Latest, risk.Ended.Latest)
	}
	if !period.HasEnded() {
		period.Ended = Window{}
	}
	certain := certainTimes(risks)
	period.unproven = max(0, period.Certain().Latest-certain[len(certain)-1].To)
	for i := 1; i < len(certain); i++ {
		if gap := certain[i].From - certain[i-1].To; gap > maxBridgedGap {
			period.unproven += gap
		}
	}
	return period
}

// certainTimes returns the disjoint times in which one of risks certainly existed, in order.
func certainTimes(risks []*Incident) []Interval {
	return sortAndMerge(lists.Map(risks, func(i *Incident) Interval {
		shown := i.Certain()
		return Interval{From: shown.Earliest, To: max(shown.Earliest, shown.Latest-i.unproven)}
	}))
}

// lastToEnd returns the risk that ends last: one that is ongoing, or else one with an unknown end,
// or else the one that ended last.
func lastToEnd(risks []*Incident) *Incident {
	return slices.MinFunc(risks, func(a, b *Incident) int {
		return cmp.Or(
			trueFirst(a.Ending == Ongoing, b.Ending == Ongoing),
			trueFirst(!a.HasEnded(), !b.HasEnded()),
			cmp.Compare(b.Ended.Latest, a.Ended.Latest),
			cmp.Compare(b.LastSeen, a.LastSeen))
	})
}

// incidentsDuring returns the incidents with the given impact that may overlap period, the worst
// first. A period without a known end counts until it was last seen. The result omits suppressed
// incidents, and outages that are no longer than a failover.
func (t *Timeline) incidentsDuring(period *Period, impact Impact) []*Incident {
	during := period.selectable().interval()
	if period.Ending == Undecided {
		during.To = max(period.Certain().Latest, period.seen.Latest)
	}
	return lists.Filter(t.Incidents, func(i *Incident) bool {
		return i.Impact == impact && i.rank() < rankBrief && i.selectable().interval().overlaps(during)
	})
}

// describeOtherOutages returns a sentence such as "The cluster also had 2 outages.", for the
// headline of an incident that is not an outage. The headline needs it because it is repeated at
// the end of a long report, when the table of incidents has scrolled away.
//
// The result is "" if the worst incident is an outage, or if no outage was longer than a failover.
func (t *Timeline) describeOtherOutages() string {
	outages := lists.Filter(t.Incidents, func(i *Incident) bool {
		return i.Impact == ImpactOutage && i.rank() < rankBrief
	})
	if len(outages) == 0 || t.Incidents[0].Impact == ImpactOutage {
		return ""
	}
	worst := outages[0]
	length := wording.If(worst.HasEnded(), describeLongest(outages))
	if len(outages) > 1 {
		return "The cluster also had " + wording.Count(len(outages), "outage") +
			wording.If(length != "", ", the longest of "+length) + "."
	}
	if worst.Ending == Ongoing {
		return "The cluster also has an outage."
	}
	return "The cluster also had an outage" + wording.If(length != "", " of "+length) + "."
}

// describeEarlierRisk returns sentences on the worst risk to data, with its cause and its times, if
// the headline is about a mere error. That happens if the error is still open, and the risk is not.
// Otherwise the result is "".
func (t *Timeline) describeEarlierRisk() string {
	risk := lists.FindFirst(t.Incidents, func(i *Incident) bool { return i.Impact == ImpactData && !i.Suppressed })
	if risk == nil || t.Incidents[0].Impact != ImpactOther {
		return ""
	}
	s := t.summarizeRisk(risk)
	return wording.JoinNonEmpty(" ", s.headline(), s.Details())
}

// describeLongest returns the bounds of the length of the longest incident. If the lengths are
// known only roughly, the two bounds may come from different incidents.
func describeLongest(incidents []*Incident) string {
	var lower, upper []Time
	for _, i := range incidents {
		shortest, longest := i.wholeLengthBounds()
		lower, upper = append(lower, shortest), append(upper, longest)
	}
	if slices.Contains(upper, 0) {
		return describeBounds(slices.Max(lower), 0)
	}
	return describeBounds(slices.Max(lower), slices.Max(upper))
}

// describeRiskDuring returns a sentence for the headline of the given outage, which states the
// worst risk to data that existed at the same time. It returns "" if there was none.
func (t *Timeline) describeRiskDuring(outage *Incident) string {
	risk := lists.FindFirst(t.incidentsDuring(&outage.Period, ImpactData), func(risk *Incident) bool {
		// Use the certain end of the risk, because an end that is known only roughly may lie long before
		// the outage.
		return risk.Ending == Ongoing || risk.Certain().Latest >= outage.selectable().Earliest
	})
	if risk == nil {
		// Server logs mention a lost disk only when its node starts, and never show the repair.
		lost := lists.FindFirst(t.Incidents, func(i *Incident) bool {
			return i.isLostDisk && !i.HasEnded() && i.Began.Latest <= outage.Began.Latest
		})
		if lost == nil {
			return ""
		}
		return "Data may also be at risk: " + lost.Title + " " + t.describeWindow(lost.Began) + "."
	}
	isNamed := len(risk.errors) > 0 && slices.Contains(outage.namedCauses(), risk.errors[0])
	start := "Data was also at risk"
	if risk.Ending == Ongoing {
		start = "Data is also at risk"
	}
	return start + wording.If(!isNamed, ": "+risk.Title) + "."
}
