package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// A Summary is the beginning of a report. Verdict, Statement and Why form the headline.
type Summary struct {
	// Verdict is the first words of the headline if they name a harm, and otherwise empty.
	// Statement is the rest of that sentence, with any space between the two.
	Verdict, Statement string
	// Why has sentences on the cause of an outage, or is empty.
	Why string
	// Bounds are the times of the worst incident that the headline omits because they are uncertain.
	Bounds []Bound
	// Remarks are sentences on what else the input shows.
	Remarks string
}

// A Bound is a line such as "began" "between 03:12:40 and 03:12:49".
type Bound struct{ Verb, When string }

func (s *Summary) addRemarks(sentences ...string) {
	s.Remarks = wording.JoinNonEmpty(" ", append([]string{s.Remarks}, sentences...)...)
}

func (s *Summary) headline() string { return wording.JoinNonEmpty(" ", s.Verdict+s.Statement, s.Why) }

// Details returns Bounds and Remarks as sentences.
func (s *Summary) Details() string {
	clauses := lists.Map(s.Bounds, func(b Bound) string { return b.Verb + " " + b.When })
	return wording.JoinNonEmpty(" ", wording.If(len(clauses) > 0, "It "+strings.Join(clauses, ", and ")+"."), s.Remarks)
}

// summarize sets Summary, Headline and Cause. They tell the worst incident.
func (t *Timeline) summarize() {
	s := t.summarizeLogs()
	logs := wording.JoinNonEmpty(" ", s.Statement, s.Remarks)
	hasFault := len(t.Incidents) > 0 && !t.Incidents[0].Suppressed
	isOutsideInput := t.To < t.From && t.Captures.Count == 0
	areLogsCalm := !hasFault && t.To != 0
	switch allClear, limits := t.describeAbsenceOfErrors(); {
	case isOutsideInput, !hasFault && t.Captures.Count == 0: // the summary of the logs stands
	case areLogsCalm:
		s.addRemarks(t.describeLogCoverage(), allClear, limits)
	case len(t.Incidents) == 0:
		s = Summary{Statement: allClear, Remarks: wording.JoinNonEmpty(" ", limits, logs)}
	default:
		s = t.summarizeWorst(t.Incidents[0])
		hasSealedEmpty := t.Incidents[0].SealedEmpty > 0 ||
			slices.ContainsFunc(t.MetadataChanges, func(e Event) bool { return e.Kind == kindSealedEmpty })
		s.addRemarks(wording.If(hasSealedEmpty, statediff.SealedEmptyCaveat),
			t.describeLastingOutage(), t.describeNewest(), t.describeAvailability(logs))
	}
	s.addRemarks(t.describeUnloggedRestart())
	if count := len(t.seenLater); count > 0 && !hasFault && !isOutsideInput {
		s.addRemarks("The input does not show the start of " + wording.Count(count, "incident") +
			" seen after the selected time.")
	}
	t.Summary, t.Headline, t.Cause = s, s.headline(), wording.JoinNonEmpty(" ", s.Why, s.Details())
}

// summarizeWorst returns the summary of an incident.
func (t *Timeline) summarizeWorst(worst *Incident) (s Summary) {
	switch {
	case worst.isDatedByLogs():
		s = t.summarizeLoggedOutage(worst)
	case worst.Impact == ImpactData:
		return t.summarizeRisk(worst)
	default:
		period := worst.Period
		period.Title = cmp.Or(worst.symptom, worst.Title)
		if worst.logged != nil && t.mayEndLater(worst.logged) {
			period.Ended.Latest = 0
		}
		s = t.summarizePeriod(&period)
	}
	s.Why, s.Remarks = worst.why, worst.details
	if worst.isDatedByLogs() && worst.HasEnded() {
		s.addRemarks(t.recoverySentence())
	} else if worst.logged != nil && !worst.HasEnded() {
		s.addRemarks(t.quorumSentence())
	}
	return s
}

// mayEndLater reports whether partitions with an unknown leader may have recovered after the end of
// o. A slow campaign is logged only when it ends, which may be after the end of the logs.
func (t *Timeline) mayEndLater(o *loggedOutage) bool {
	return o.followsUnknown && (!t.showsRecoveryOfAll(o) || o.To+briefDowntime > t.logSpan.To)
}

// describeLastingOutage returns a sentence if the server logs end in an outage that is longer than
// a failover while the headline tells another incident, or else "".
func (t *Timeline) describeLastingOutage() string {
	for _, i := range t.Incidents[1:] {
		if i.Ending != Ongoing || i.logged == nil || i.Suppressed || i.Certain().length() < minNotableOutage {
			continue
		}
		if lasting := lists.Filter(i.logged.parts, func(u unavailability) bool { return u.To == 0 }); len(lasting) > 0 {
			return "The logs end with " + t.describeGroup(lasting) + " unavailable since " +
				t.FormatTime(lasting[0].From) + "."
		}
	}
	return ""
}

// summarizeRisk is summarizeWorst for a risk to data. The data was not safe until the last of the
// overlapping risks had ended, so the period includes them. A loss keeps its own period.
func (t *Timeline) summarizeRisk(worst *Incident) Summary {
	period := worst.Period
	var sealed lint.Set
	risks := t.risksOverlapping(worst)
	for _, risk := range risks {
		if worst.rank() == rankEndedHarm && risk.Began.Latest < period.Began.Latest {
			period.Title = risk.Title
		}
		period.Began.Earliest = min(period.Began.Earliest, risk.Began.Earliest)
		period.Began.Latest = min(period.Began.Latest, risk.Began.Latest)
		if period.HasEnded() && !risk.HasEnded() {
			period.Ending, period.LastSeen = risk.Ending, risk.LastSeen
		}
		period.Ended.Earliest = max(period.Ended.Earliest, risk.Ended.Earliest)
		period.Ended.Latest = max(period.Ended.Latest, risk.Ended.Latest)
		for _, p := range risk.errors {
			sealed = lint.Union(sealed, p.sealed)
		}
	}
	s := t.summarizePeriod(&period)
	s.addRemarks(
		wording.If(worst.RecordsLost, "Records were lost."),
		wording.If(!sealed.IsZero(), "Records may be lost: "+
			wording.CountWithVerb(sealed.Len(), "segment", "was", "were")+
			" sealed as empty while a member was absent."),
		wording.If(len(risks) == 1 || !worst.HasEnded(), worst.details),
		wording.If(len(risks) > 1, "That period includes "+wording.Count(len(risks)-1, "overlapping risk")+"."))
	return s
}

// risksOverlapping returns worst with the risks that captures show at the same time as it, or as
// another of them.
func (t *Timeline) risksOverlapping(worst *Incident) []*Incident {
	risks := lists.Filter(t.Incidents, func(i *Incident) bool {
		return i.Impact == ImpactData && !i.isLoss && !i.RecordsLost && i.Suppressed == worst.Suppressed
	})
	if !slices.Contains(risks, worst) {
		return []*Incident{worst}
	}
	spanOf := func(i *Incident) Interval { return i.Certain().interval() }
	whole := firstOverlap(mergeOverlapping(lists.Map(risks, spanOf)), spanOf(worst))
	return lists.Filter(risks, func(i *Incident) bool { return whole.overlaps(spanOf(i)) })
}

// describeAvailability returns what the input shows about availability besides the incidents, or
// "". logs is the summary of server logs without an incident.
func (t *Timeline) describeAvailability(logs string) string {
	isLogged := func(i *Incident) bool { return i.logged != nil }
	isOutage := func(i *Incident) bool { return i.Impact == ImpactOutage }
	switch {
	case t.To == 0 && slices.ContainsFunc(t.Incidents, isOutage):
		return "Captures do not show exactly when an outage began or ended: add the server logs."
	case isOutage(t.Incidents[0]), slices.ContainsFunc(t.Incidents, isLogged):
		return t.describeLogCoverage()
	}
	needsLabel := t.From < t.To && t.Captures.Count > 0
	return wording.If(needsLabel, "Server logs, "+t.FormatWindow(Window{t.From, t.To})+": ") + logs
}

// describeLogCoverage returns a sentence if the captures cover more time than the logs, or else "".
func (t *Timeline) describeLogCoverage() string {
	logs := Window{t.From, t.To}
	return wording.If(t.From < t.To && t.Span().length() > logs.length()+sameMoment,
		"The server logs cover only "+t.FormatWindow(logs)+".")
}

// describeAbsenceOfErrors returns a sentence on captures that show no incident, or only suppressed
// ones, and its limits.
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
		wording.If(t.Captures.Count > 1, "An error that began and ended between two of them would not show.")
}

// isShownInSelection reports whether a capture had shown p by the end of the selected time, or no
// later incident accounts for it.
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

// summarizePeriod returns a headline with the impact, the length and the title of a period, and
// with its start if that is known to a minute. Uncertain times are in the bounds.
func (t *Timeline) summarizePeriod(p *Period) Summary {
	s := Summary{Verdict: strings.ToUpper(impacts[p.Impact].label)}
	if p.Impact == ImpactData && p.HasEnded() {
		s.Verdict = "DATA WAS AT RISK"
	}
	addBound := func(verb string, w Window) { s.Bounds = append(s.Bounds, Bound{verb, t.describeWindow(w)}) }
	start := t.formatRoughly(p.Began)
	if !p.Began.isOneSecond() {
		addBound("began", p.Began)
	}
	length := wording.If(p.HasEnded() || p.Certain().length() > sameMoment, p.describeLength())
	when := wording.If(start != "", " from "+start) + wording.If(length != "", " for "+length)
	switch {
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
	return s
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
	shortest, longest := p.Certain().length(), p.possible().length()
	switch {
	case p.Impact == ImpactOlderMetadata:
		return ""
	case !p.HasEnded() || longest == 0:
		return wording.If(shortest > 0, "at least "+wording.Duration(shortest))
	case shortest > 0:
		return wording.DurationRange(shortest, longest)
	}
	return "at most " + wording.Duration(longest)
}

// describeNewest returns a sentence on the state at the end of the series, or "".
func (t *Timeline) describeNewest() string {
	switch {
	case t.isTimeSelected || t.Captures.Count == 0:
		return ""
	case t.Captures.EndsInGap:
		return "The newest capture could not be checked."
	case t.newestHasErrors:
		return "Run restate-lint check on the newest capture, " + t.Captures.Newest + "."
	case !lists.All(t.Incidents, (*Incident).HasEnded): // that capture cannot tell
		return ""
	case t.newestReportsErrors:
		return "The newest capture has only errors whose end a fuller capture has shown."
	case t.isNewestExport && len(t.Incidents) > 0 && t.Incidents[0].Impact == ImpactOutage:
		return ""
	}
	return "The newest capture has no error."
}

// captureCaveats returns a sentence for each way in which the times of the captures conflict.
func (t *Timeline) captureCaveats() (caveats []string) {
	if name := t.Captures.Misdated; name != "" {
		caveats = append(caveats, "The time in the name "+name+
			" contradicts the metadata, and may not be in UTC. Names were used only to order the captures.")
	}
	if name := t.Captures.ClockConflict; name != "" {
		caveats = append(caveats, "modified_at in "+name+" lies outside the time since the capture before it, "+
			"and was ignored. The machine that made the change may have a wrong clock, or the export was delayed.")
	}
	return caveats
}
