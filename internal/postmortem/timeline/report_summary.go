package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Summary is the beginning of a report. Verdict, Statement, Why and Meanwhile form the headline.
type Summary struct {
	// Verdict is the beginning of the headline if that states a harm, such as "DATA WAS AT RISK", and
	// is otherwise empty. Statement is the rest of the sentence, including any space after Verdict.
	Verdict, Statement string
	// Lead is a shorter Statement, for a report that also prints Stages. It is empty if Stages do not
	// repeat anything from Statement.
	Lead string
	// Why states the cause of an outage, in whole sentences. It may be empty.
	Why string
	// Meanwhile is a sentence about a second kind of harm: the risk to data if the worst incident is
	// an outage, and otherwise the outages. It may be empty.
	Meanwhile string
	// Stages list what happened during the worst incident, in order.
	Stages []Stage
	// Remarks are sentences on what else the input shows.
	Remarks string
	// Restore states that the cluster was restored, and what that means. A report prints it last,
	// so that it stays on the screen. It is empty if the input shows no restore.
	Restore string

	// course states in sentences what Stages add to the headline, for output without Stages.
	course string
	// briefWhy replaces Why in a summary that is too long. It omits the later stages of the outage.
	briefWhy string
}

// A Stage is one line in the summary of an incident, such as "began at 03:12:40: N4 was removed".
// Verb, When and What are its three parts. What may be empty.
type Stage struct {
	Verb, When, What string

	at Time // by when the stage had begun
	// outageRank is 1 for the worst outage during a risk, 2 for the next, and 0 for any other
	// stage.
	outageRank int
}

func (s *Summary) addRemarks(sentences ...string) {
	s.Remarks = wording.JoinNonEmpty(" ", append([]string{s.Remarks}, sentences...)...)
}

func (s *Summary) headline() string {
	return wording.JoinNonEmpty(" ", s.Verdict+s.Statement, s.Why, s.Meanwhile)
}

// Details returns the text that follows the headline in output without Stages: the content of the
// stages as sentences, followed by Remarks and Restore.
func (s *Summary) Details() string { return wording.JoinNonEmpty(" ", s.course, s.Remarks, s.Restore) }

// summarize returns the summary of t. It describes the worst incident or, if there is none, what
// the input does and does not prove. caveats is the result of findCaveats.
func (t *Timeline) summarize(caveats []string) Summary {
	s, doubt := t.summarizeLogs(caveats), t.describeWorstDoubt()
	logs := wording.JoinNonEmpty(" ", s.Statement, s.Remarks)
	hasFault := len(t.Incidents) > 0 && !t.Incidents[0].Suppressed
	isOutsideInput := t.To < t.From && t.Captures.Count == 0
	closing := wording.JoinNonEmpty(" ", t.describeFinalPanics(), wording.If(t.SharesName, namesakeRemark),
		t.describeUnloggedRestart())
	areLogsCalm := !hasFault && t.To != 0
	switch allClear, limits := t.describeAbsenceOfErrors(); {
	case doubt != "" && (!hasFault || t.Incidents[0].isBrief()):
		s = Summary{Statement: "Unknown: " + doubt}
		s.addRemarks(t.describeLogCoverage(), wording.If(hasFault, t.describeNewest()))
		if t.Captures.Count > 0 && !hasFault {
			s.addRemarks(allClear, limits)
		}
	case isOutsideInput, !hasFault && t.Captures.Count == 0: // keep the result of summarizeLogs
	case areLogsCalm:
		s.addRemarks(t.describeLogCoverage(), allClear, limits)
	case len(t.Incidents) == 0:
		s = Summary{Statement: allClear, Remarks: wording.JoinNonEmpty(" ", limits, logs)}
	default:
		s = t.summarizeWorst(t.Incidents[0])
		if doubt != "" {
			s.Meanwhile, logs = wording.JoinNonEmpty(" ", s.Meanwhile, wording.Capitalize(doubt)), ""
		}
		hasSealedEmpty := t.Incidents[0].SealedEmpty > 0 ||
			slices.ContainsFunc(t.MetadataChanges, func(e Event) bool { return e.Kind == kindSealedEmpty })
		s.addRemarks(wording.If(hasSealedEmpty, statediff.SealedEmptyCaveat), t.describeEarlierRisk(),
			t.describeLastingOutage())
		room := maxSummaryWords - countWords(closing, t.describeBriefOutages())
		s.fit(room, t.describeNewest(), t.describeAvailability(logs))
	}
	s.Restore = t.describeRestores()
	s.addRemarks(closing)
	if count := len(t.seenLater); count > 0 && !hasFault && !isOutsideInput {
		s.addRemarks("The input does not show the start of " + wording.Count(count, "incident") +
			" seen after the selected time.")
	}
	return s
}

const namesakeRemark = "The input also has a different cluster of this name, with another fingerprint. One may " +
	"have replaced the other, as after a start on empty volumes, or the two may be unrelated."

// setSummary sets Summary, and Headline and Cause, which repeat it as plain sentences.
func (t *Timeline) setSummary(s Summary) {
	t.Summary, t.Headline, t.Cause = s, s.headline(), wording.JoinNonEmpty(" ", s.Why, s.Details())
}

// summarizeWorst returns the summary for a report whose worst incident is the given one.
func (t *Timeline) summarizeWorst(worst *Incident) (s Summary) {
	switch {
	case worst.isDatedByLogs():
		s = t.summarizeLoggedOutage(worst)
	case worst.Impact == ImpactData:
		s = t.summarizeRisk(worst)
		s.Meanwhile = t.describeOtherOutages()
		return s
	default:
		period := worst.Period
		period.Title = cmp.Or(worst.symptom, worst.Title)
		s = t.summarizePeriod(&period)
	}
	s.Why, s.briefWhy, s.Meanwhile = worst.why, worst.briefWhy, t.describeOtherOutages()
	switch {
	case worst.Impact == ImpactOutage:
		s.Meanwhile, s.Remarks = t.describeRiskDuring(worst), worst.details
	case worst.Impact == ImpactOther && worst.HasEnded():
		t.tellInOrder(&s, &worst.Period, worst, nil, worst.resolution)
	case worst.Impact == ImpactOtherCluster && !worst.HasEnded() && t.describeRestores() != "":
		// Summary.Restore already warns of lost writes.
	default:
		s.Remarks = worst.details
	}
	s.addRemarks(wording.If(worst.SeenAt != nil, "The input does not show whether it lasted all the time in between."))
	if worst.isDatedByLogs() && worst.HasEnded() {
		s.addRemarks(t.recoverySentence())
	} else if worst.logged != nil && !worst.HasEnded() {
		s.addRemarks(t.quorumSentence())
	}
	return s
}

// describeLastingOutage returns a remark if the server logs end during an outage that is not the
// worst incident, and so is missing from the headline. It ignores outages that may be only a
// failover, and returns "" if there is no other.
func (t *Timeline) describeLastingOutage() string {
	for _, i := range t.Incidents[1:] {
		if i.isFinalShutdown() && i.logged.isTotal() {
			return "The server logs end with the cluster down since " + t.FormatTime(i.logged.From) +
				", after a shutdown on request."
		}
		if i.Ending != Ongoing || i.logged == nil || i.Suppressed || i.Certain().length() < minNotableOutage {
			continue
		}
		if lasting := lists.Filter(i.logged.parts, func(u unavailability) bool { return u.To == 0 }); len(lasting) > 0 {
			return "The server logs end with " + t.describeGroup(lasting) + " unavailable since " +
				t.FormatTime(lasting[0].From) + "."
		}
	}
	return ""
}

// describeFinalPanics returns a remark on the nodes that are down after a panic when the server logs
// end, or "". It quotes each panic once, and omits a node that the headline names as its only cause.
func (t *Timeline) describeFinalPanics() string {
	final := func(d Downtime) exitReason { return cmp.Or(d.lastStart, d.exit) }
	down := lists.Filter(t.logged.downtimes, func(d Downtime) bool { return d.To == 0 && final(d).isPanic })
	if len(down) == 0 || t.To < t.logged.span.To || t.To < t.From {
		return ""
	}
	if len(t.Incidents) > 0 && len(down) == 1 && down[0].FailedStarts == 0 {
		if o := t.Incidents[0].logged; o != nil && slices.Equal(o.causes, down) {
			return ""
		}
	}
	var clauses []string
	for _, same := range lists.GroupBy(down, func(d Downtime) serverlog.Reason { return final(d).reason }) {
		clauses = append(clauses, wording.JoinAnd(nodeFailures(same).names())+" down after the "+
			string(final(same[0]).reason)+wording.Parenthesize(final(same[0]).quotedFrom))
	}
	lacksQuorum := len(t.Nodes) > 1 && slices.ContainsFunc(t.MetadataQuorumLosses, func(i Interval) bool { return i.To == 0 })
	return "The server logs end " + wording.If(lacksQuorum, "without a metadata quorum, and ") + "with " +
		strings.Join(clauses, ", and with ") + "."
}

// newStage returns a stage with the given verb and title that states when the incident i began.
func (t *Timeline) newStage(verb string, i *Incident, title string) Stage {
	return Stage{Verb: verb, When: t.describeWindow(i.Began), What: title, at: i.Certain().Earliest}
}

// tellInOrder rewrites s, the result of summarizePeriod for p, as a list of stages. The start and
// the cause move from the first line to the stage "began". first is the incident with which p
// began.
//
// The stages in the parameter between come next, together with a stage for any change of the error
// of that first incident, sorted by time. The last stage states when p was last seen, or when it
// ended. resolution is the clause that describes how it ended.
func (t *Timeline) tellInOrder(s *Summary, p *Period, first *Incident, between []Stage, resolution string) {
	cause := first.Title
	if first.laterTitle != "" {
		cause = first.firstTitle
		between = append(between, Stage{
			Verb: "then", When: t.describeWindow(first.changed), What: first.laterTitle, at: first.changed.Latest,
		})
	}
	length := wording.If(p.HasEnded() || p.Certain().length() > sameMoment, p.describeLength())
	s.Lead = wording.If(p.Suppressed, " (suppressed)") + wording.If(p.Ending == Ongoing, ", ongoing") +
		wording.If(length != "", " for "+length) + t.describeSightings(p) +
		wording.If(p.Ending == Undecided, ", with no known end") + "."
	slices.SortStableFunc(between, func(a, b Stage) int { return cmp.Compare(a.at, b.at) })
	s.Stages = append([]Stage{{Verb: "began", When: t.describeWindow(p.Began), What: cause}}, between...)
	for _, stage := range between {
		sentence := wording.Capitalize(stage.Verb) + ", " + stage.When + ": " + stage.What + "."
		s.course = wording.JoinNonEmpty(" ", s.course, sentence)
	}
	switch {
	case p.HasEnded():
		s.Stages = append(s.Stages, Stage{Verb: "ended", When: t.describeWindow(p.Ended), What: resolution})
		s.course = wording.JoinNonEmpty(" ", s.course, wording.If(resolution != "", wording.Capitalize(resolution)+"."))
	case p.Ending == Undecided && p.LastSeen != 0:
		s.Stages = append(s.Stages, Stage{Verb: "last seen", When: t.describeWindow(exactly(p.LastSeen))})
	}
}

// describeAvailability returns a remark on how well the input shows the availability of the
// cluster, for a report with incidents, or "". logs is the text of summarizeLogs, which is the
// remark if the server logs show no incident.
func (t *Timeline) describeAvailability(logs string) string {
	isLogged := func(i *Incident) bool { return i.logged != nil }
	isOutage := func(i *Incident) bool { return i.Impact == ImpactOutage }
	switch {
	case t.To == 0 && slices.ContainsFunc(t.Incidents, isOutage):
		return "Captures do not show exactly when an outage began or ended: add the server logs."
	case isOutage(t.Incidents[0]), slices.ContainsFunc(t.Incidents, isLogged):
		return t.describeLogCoverage()
	}
	needsLabel := logs != "" && t.From < t.To && t.Captures.Count > 0
	return wording.If(needsLabel, "Server logs, "+t.FormatWindow(Window{t.From, t.To})+": ") + logs
}

// describeLogCoverage returns a sentence if the captures cover more time than the logs, or else "".
func (t *Timeline) describeLogCoverage() string {
	logs := Window{t.From, t.To}
	return wording.If(t.Captures.Count > 0 && t.From < t.To && t.Span().length() > logs.length()+sameMoment,
		"The server logs cover only "+t.FormatWindow(logs)+".")
}

// describeAbsenceOfErrors returns the headline for captures that show no incident, or only
// suppressed ones. limits is a sentence on what the captures cannot rule out, or "".
func (t *Timeline) describeAbsenceOfErrors() (headline, limits string) {
	switch {
	case len(t.Incidents) > 0:
		return t.Describe(&t.Incidents[0].Period), ""
	case slices.ContainsFunc(t.Errors, t.isShownInSelection):
		return "The captures show errors, but no incident in the selection.", ""
	case t.Captures.Checked == 0:
		return "Unknown: no capture could be checked for errors.", ""
	case t.isTimeSelected && !t.hasCheckedSelectedTime():
		return "Unknown: the checked captures do not cover that time.", ""
	case t.isTimeSelected:
		return "The checked captures show no error at that time.", ""
	case t.Captures.Checked < t.Captures.Count:
		return fmt.Sprintf("No error was found, but only %s of %s could be checked.",
			wording.GroupDigits(t.Captures.Checked), wording.Count(t.Captures.Count, "capture")), t.describeNewest()
	}
	return "No error was found in " + wording.Count(t.Captures.Count, "capture") + ".",
		wording.If(t.Captures.Count > 1, "An error that began and ended between two of them would not show."+
			wording.If(t.captured.hasUndated && t.Captures.YearLast == "", " "+undatedCaveat))
}

const undatedCaveat = "Captures without a time are ordered by their metadata, which can hide a restore."

// isShownInSelection reports whether the error p counts as visible in the selected time. It does
// not if it was first seen after that time, and belongs to one of the incidents in t.seenLater.
func (t *Timeline) isShownInSelection(p *ErrorPeriod) bool {
	hasError := func(i *Incident) bool { return slices.Contains(i.errors, p) }
	return p.seen.Earliest <= t.historySpan.Latest || !slices.ContainsFunc(t.seenLater, hasError)
}

func (t *Timeline) hasCheckedSelectedTime() bool {
	checked := t.Captures.Window
	return checked != Window{} && t.historySpan != Window{} && checked.interval().overlaps(t.historySpan.interval())
}

// Describe returns sentences with the impact, the title and the times of a period.
func (t *Timeline) Describe(period *Period) string {
	s := t.summarizePeriod(period)
	return wording.JoinNonEmpty(" ", s.headline(), s.Details())
}

// summarizePeriod returns a summary whose headline states the impact, the length and the title of
// p. The headline also states the start if that is known to within a minute. Times that are not
// exact are listed in the stages.
func (t *Timeline) summarizePeriod(p *Period) Summary {
	s := Summary{Verdict: strings.ToUpper(p.impactLabel())}
	if p.Impact == ImpactData && p.HasEnded() {
		s.Verdict = "DATA WAS AT RISK"
	}
	addBound := func(verb string, w Window) {
		s.Stages = append(s.Stages, Stage{Verb: verb, When: t.describeWindow(w)})
	}
	start := t.formatRoughly(p.Began)
	if !p.Began.isOneSecond() {
		addBound("began", p.Began)
	}
	length := wording.If(p.HasEnded() || p.Certain().length() > sameMoment, p.describeLength())
	when := wording.If(start != "", " from "+start) + wording.If(length != "", " for "+length)
	switch {
	case p.SeenAt != nil:
		when = wording.If(p.Ending == Ongoing, ", ongoing") + t.describeSightings(p) +
			wording.If(p.Ending == Undecided, ", with no known end")
		if p.HasEnded() {
			addBound("ended", p.Ended)
		}
	case p.Ending == Ongoing && start != "":
		when = " since " + start
	case p.Ending == Ongoing:
		when = ", ongoing" + when
	case p.Ending == Undecided && p.isSeenOnce():
		when += ", with no known end"
		addBound("was seen", Window{p.LastSeen, p.Began.Latest})
	case p.Ending == Undecided && p.LastSeen == 0:
		when += ", with no known end"
	case p.Ending == Undecided:
		when += ", last seen at " + t.FormatTime(p.LastSeen)
	case p.Impact == ImpactOutage && p.Ending == Resolved && p.Began.isOneSecond():
		when += ", until " + cmp.Or(t.formatRoughly(p.Ended), "service resumed")
		if !p.Ended.isOneSecond() {
			addBound("ended", p.Ended)
		}
	case p.Impact != ImpactOlderMetadata:
		when += wording.If(length == "", " for an unknown time")
		addBound("ended", p.Ended)
	}
	s.Statement = wording.If(p.Suppressed, " (suppressed)") + when + ": " + p.Title + "."
	if len(s.Stages) == 0 {
		return s
	}
	clauses := lists.Map(s.Stages, func(stage Stage) string { return stage.Verb + " " + stage.When })
	s.course = "It " + strings.Join(clauses, ", and ") + "."
	// There are stages for the end only, so add the beginning before them.
	if p.Began.isOneSecond() {
		s.Stages = slices.Insert(s.Stages, 0, Stage{Verb: "began", When: t.describeWindow(p.Began)})
	}
	return s
}

// describeSightings returns a clause such as ", seen at 23:34:50 and at 23:39:19", or "" if SeenAt
// is nil.
func (t *Timeline) describeSightings(p *Period) string {
	const maxListed = 3
	if count := len(p.SeenAt); count > maxListed {
		all := Window{p.SeenAt[0].Earliest, p.SeenAt[count-1].Latest}
		return ", seen " + wording.Count(count, "time") + " " + t.describeWindow(all)
	}
	return wording.If(p.SeenAt != nil, ", seen "+wording.JoinAnd(lists.Map(p.SeenAt, func(w Window) string {
		switch {
		case !w.isBounded():
			return t.describeWindow(w)
		case w.length() <= minute:
			return "at " + t.FormatTime(w.Earliest)
		}
		return "from " + t.FormatWindow(w)
	})))
}

// formatRoughly formats an exact time, or a window of up to a minute as "about 23:58". It returns
// "" for any other window.
func (t *Timeline) formatRoughly(w Window) string {
	switch {
	case w.isOneSecond():
		return t.FormatTime(w.Latest)
	case w.isBounded() && w.length() <= minute:
		middle := t.FormatTime(w.Earliest + w.length()/2)
		return "about " + middle[:len(middle)-len(":00")]
	}
	return ""
}

// describeLength returns the bounds of the length of the period, or "" if the input shows none.
func (p *Period) describeLength() string {
	if p.Impact == ImpactOlderMetadata {
		return ""
	}
	return describeBounds(p.lengthBounds())
}

// lengthBounds returns the shortest and the longest possible length of the period. Each is 0 if it
// is unknown.
func (p *Period) lengthBounds() (shortest, longest Time) {
	if !p.HasEnded() {
		return p.ProvenLength(), 0
	}
	return p.ProvenLength(), p.possible().length()
}

// describeBounds returns the result of lengthBounds as a phrase, or "" if both bounds are unknown.
func describeBounds(shortest, longest Time) string {
	switch {
	case longest == 0:
		return wording.If(shortest > 0, "at least "+wording.LowerBound(shortest))
	case shortest > 0:
		return wording.Bounds(shortest, longest)
	}
	return "at most " + wording.UpperBound(longest)
}

// describeNewest returns a remark on whether the newest capture still shows errors, or could not be
// checked. It returns "" if there is nothing to say, or if a time is selected.
func (t *Timeline) describeNewest() string {
	switch {
	case t.isTimeSelected || t.Captures.Count == 0:
		return ""
	case t.Captures.EndsInGap:
		return "The newest capture could not be checked."
	case t.captured.lastChecked.hasErrors:
		path := t.captured.newestPath
		return "Run restate-lint check on the newest capture" +
			wording.If(path != "", ", "+wording.ShellQuotePath(path)) + "."
	case !lists.All(t.Incidents, (*Incident).HasEnded): // the capture cannot show whether they ended
		isOngoing := slices.ContainsFunc(t.Incidents, func(i *Incident) bool { return i.Ending == Ongoing })
		return wording.If(t.captured.lastChecked.reportsErrors && !isOngoing,
			"On the newest capture, check reports an error that an earlier, fuller capture shows to have ended.")
	case t.captured.lastChecked.reportsErrors:
		return "The newest capture has only errors whose end a fuller capture has shown."
	case t.captured.lastChecked.isExport && len(t.Incidents) > 0 && t.Incidents[0].Impact == ImpactOutage:
		return ""
	}
	return "The newest capture has no error."
}

// describeRestores returns Summary.Restore: how often the cluster went back, since when writes may
// be lost, and each reason why the input may only look like that.
func (t *Timeline) describeRestores() string {
	restores := lists.Filter(t.Incidents, func(i *Incident) bool { return i.Impact == ImpactOlderMetadata })
	if len(restores) == 0 {
		return ""
	}
	var since Time
	var doubted []string
	for _, i := range restores {
		since = earlierKnown(since, i.UndoneAt)
		if !i.discontinuity.isRewind() {
			doubted = append(doubted, i.discontinuity.capture)
		}
	}
	restore := statediff.Restore{
		Count:        len(restores),
		IsOfMetadata: lists.All(restores, func(i *Incident) bool { return !i.isOnlyRewound }),
		Unless: wording.If(len(doubted) > 0, cmp.Or(doubted...)+
			wording.Plural(len(doubted), " is an outdated export", " and others are outdated exports")),
		Since: wording.If(since != 0, t.FormatTime(since)),
	}
	return wording.JoinNonEmpty(" ", restore.String(), t.describeLocalName(), t.describePossibleCopy())
}

// describeLocalName returns a caveat if the time in the name of a capture may be local time instead
// of UTC, so that the captures may be out of order. Otherwise it returns "".
func (t *Timeline) describeLocalName() string {
	return wording.If(t.Captures.MayBeLocal != "", "The name "+t.Captures.MayBeLocal+" has no time zone, and was "+
		"taken as UTC. If it is in local time, the captures are out of order, and the metadata may not have gone back.")
}

// describePossibleCopy returns a caveat if the input may mix a cluster with its copy, which has the
// same fingerprint. Otherwise it returns "".
func (t *Timeline) describePossibleCopy() string {
	const caveat = " If one is from a copy of the cluster, the cluster may not have gone back: run timeline on the "
	if names := t.Captures.MayBeCopy; names != nil {
		return wording.JoinAnd(names) + " are not named as one series." + caveat + "captures of each separately."
	}
	id := t.logged.duplicatedNode
	return wording.If(id != 0, "Two server logs show "+id.String()+" running at the same time."+caveat+
		"server logs of each separately.")
}

// findCaveats returns the sentences for t.Caveats. There is one for each caveat on the server logs
// within selection. Another lists times in which the state of partitions is unknown, unless the
// given incidents explain them. If the selected time begins before the server logs do, a last
// sentence warns that earlier events are missing.
func (t *Timeline) findCaveats(incidents []*Incident, selection Selection) []string {
	caveats := []string{}
	for _, d := range t.logged.caveats {
		selected := lists.Filter(d.instances, func(i caveatInstance) bool { return i.span.overlaps(selection.span()) })
		if len(selected) > 0 {
			labels := lists.Map(selected, func(i caveatInstance) string { return i.label })
			caveats = append(caveats, d.describe(labels))
		}
	}
	told := t.capturedOnlyOutages(incidents)
	unknowns := lists.Filter(t.logged.unexplained, func(u unavailability) bool {
		isWorthTelling := u.length() >= minNotableOutage || len(incidents) == 0
		isTold := len(u.without(told[u.id])) == 0
		return isWorthTelling && !isTold && u.overlaps(selection.span()) && selection.includesPartition(u.id)
	})
	if len(unknowns) > 0 && t.From <= t.To {
		caveats = append(caveats, t.describeUnknowns(unknowns))
	}
	if selection.Since != 0 && selection.Since < t.From && t.From <= t.To {
		caveats = append(caveats, "The server logs begin at "+t.FormatTime(t.From)+": earlier events are missing.")
	}
	return caveats
}

// describeUnknowns returns a caveat on the longest of the unknown intervals, with all partitions
// that are unknown at that time. unknowns must not be empty.
func (t *Timeline) describeUnknowns(unknowns []unavailability) string {
	longest := slices.MaxFunc(unknowns, func(a, b unavailability) int { return cmp.Compare(a.length(), b.length()) })
	same := lists.Filter(unknowns, func(u unavailability) bool { return u.overlaps(longest.Interval) })
	return "The server logs do not show whether " + t.describeGroup(same) + " served " +
		t.describeWindow(Window{max(longest.From, t.From), min(longest.To, t.To)}) +
		wording.If(len(same) < len(unknowns), ", among other times") + mayMiss
}

// captureCaveats returns a sentence for each way in which the times of the captures are in doubt.
func (t *Timeline) captureCaveats() (caveats []string) {
	if name := t.Captures.YearLast; name != "" {
		caveats = append(caveats, "The name "+name+" gives no time, because its date is ambiguous. "+
			wording.If(t.Captures.Count > 1, undatedCaveat+" ")+"Write the year first, as in prod-20261230T101504Z.")
	}
	if name := t.Captures.Misdated; name != "" {
		caveats = append(caveats, "The time in the name "+name+
			" contradicts the metadata, and may not be in UTC. Names were used only to order the captures.")
	}
	if caveat := t.describeLocalName(); caveat != "" && t.Summary.Restore == "" {
		caveats = append(caveats, caveat)
	}
	if name := t.Captures.ClockConflict; name != "" {
		caveats = append(caveats, "modified_at in "+name+" lies outside the time since the capture before it, "+
			"and was ignored. The machine that made the change may have a wrong clock, or the export was delayed.")
	}
	if name := t.Captures.Unordered; name != "" {
		caveats = append(caveats, "The order of "+name+" and the previous capture is unknown, so their changes "+
			"may be reversed. Pass each as an argument, the older one first.")
	}
	return caveats
}
