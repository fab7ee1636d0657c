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

// summarize sets Headline and Cause. They tell the worst incident. The period of a risk includes
// the risks that overlap it: see describeRisk.
func (t *Timeline) summarize() {
	t.summarizeLogs()
	logs := wording.JoinNonEmpty(" ", t.Headline, t.Cause)
	hasFault := len(t.Incidents) > 0 && !t.Incidents[0].Suppressed
	isOutsideInput := t.unselectedLogs.To != 0 && t.Captures.Count == 0
	areLogsCalm := !hasFault && t.To != 0
	switch allClear, limits := t.describeAbsenceOfErrors(); {
	case isOutsideInput, !hasFault && t.Captures.Count == 0: // the summary of the logs stands
	case areLogsCalm:
		t.Cause = wording.JoinNonEmpty(" ", t.Cause, t.describeLogCoverage(), allClear, limits)
	case len(t.Incidents) == 0:
		t.Headline, t.Cause = allClear, wording.JoinNonEmpty(" ", limits, logs)
	default:
		headline, details := t.describeWorst(t.Incidents[0])
		hasSealedEmpty := t.Incidents[0].SealedEmpty > 0 ||
			slices.ContainsFunc(t.MetadataChanges, func(e Event) bool { return e.Kind == kindSealedEmpty })
		t.Headline = headline
		t.Cause = wording.JoinNonEmpty(" ", details, wording.If(hasSealedEmpty, statediff.SealedEmptyCaveat),
			t.describeNewest(), t.describeAvailability(logs))
	}
	if count := len(t.seenLater); count > 0 && !hasFault && !isOutsideInput {
		t.Cause = wording.JoinNonEmpty(" ", t.Cause,
			"The input does not show the start of "+wording.Count(count, "incident")+" seen after the selected time.")
	}
}

// describeWorst returns the headline for an incident, and the sentences below it.
func (t *Timeline) describeWorst(worst *Incident) (headline, details string) {
	switch {
	case worst.isDatedByLogs() && worst.HasEnded():
		return t.describeOutage(worst), worst.details + t.recoverySentence()
	case worst.isDatedByLogs():
		return t.describeOutage(worst), worst.details + t.quorumSentence()
	case worst.Impact == ImpactData:
		return t.describeRisk(worst)
	}
	period := worst.Period
	period.Title = cmp.Or(worst.symptom, worst.Title)
	isWaiting := worst.logged != nil && !worst.HasEnded()
	return t.Describe(&period), worst.details + wording.If(isWaiting, t.quorumSentence())
}

// describeRisk is describeWorst for a risk to data. The data was not safe until the last of the
// overlapping risks had ended, so the period includes them. A loss keeps its own period.
func (t *Timeline) describeRisk(worst *Incident) (headline, details string) {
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
	return t.Describe(&period), wording.JoinNonEmpty(" ",
		wording.If(worst.RecordsLost, "Records were lost."),
		wording.If(!sealed.IsZero(), "Records may be lost: "+
			wording.CountWithVerb(sealed.Len(), "segment", "was", "were")+
			" sealed as empty while a member was absent."),
		wording.If(len(risks) == 1 || !worst.HasEnded(), worst.details),
		wording.If(len(risks) > 1, "That period includes "+wording.Count(len(risks)-1, "overlapping risk")+"."))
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
	return wording.If(t.From < t.To, "Server logs, "+t.FormatWindow(Window{t.From, t.To})+": ") + logs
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

// Describe returns a sentence with the impact, the time and the title of a period.
func (t *Timeline) Describe(period *Period) string {
	when := " from " + t.describeWindow(period.Began)
	switch {
	case period.Ending == Ongoing:
		when = " since " + t.describeWindow(period.Began)
	case period.Ending == Undecided && period.LastSeen == 0:
		when += ", with no known end"
	case period.Ending == Undecided:
		isStartKnown := period.Began.Earliest != 0 || period.Began.Latest < period.LastSeen
		seen := exactly(period.LastSeen)
		if period.isSeenOnce() {
			seen.Latest = period.Began.Latest
		}
		when = wording.If(isStartKnown, when) + ", last seen at " + t.describeWindow(seen)
	case period.Impact != ImpactOlderMetadata:
		when += " until " + t.describeWindow(period.Ended)
	}
	label := strings.ToUpper(impacts[period.Impact].label) + wording.If(period.Suppressed, " (suppressed)")
	return label + when + ": " + period.Title + "."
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
	}
	return "The newest " + wording.If(len(t.Gaps) > 0, "checked ") + "capture has no error."
}

// captureCaveats returns a sentence for each way in which the series of captures is incomplete.
func (t *Timeline) captureCaveats() (caveats []string) {
	unchecked := 0
	for _, gap := range t.Gaps {
		unchecked += gap.Count
	}
	if unchecked > 0 {
		caveats = append(caveats, wording.Count(unchecked, "capture")+" could not be checked: errors may be missing.")
	}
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
