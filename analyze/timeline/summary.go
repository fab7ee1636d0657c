package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// A story is a candidate for the headline.
type story struct {
	*Period           // by which it is ranked
	headline, details string
	incident          *Incident // if the story is that of one
	isFromLogs        bool
	errors            int // the number of Timeline.Errors that it tells
}

// summarize sets Headline and Cause, from the worst period that the captures or the server logs show.
func (t *Timeline) summarize() {
	outages, worst := t.loggedOutages()
	t.summarizeLogs(outages, worst)
	if t.Captures.Count == 0 {
		return
	}
	logs := story{headline: t.Headline, details: t.Cause, isFromLogs: true}
	stories := t.withLogs(t.capturedStories(), logs, worst)
	slices.SortStableFunc(stories, func(a, b story) int { return worstFirst(a.Period, b.Period) })
	hasFault := len(stories) > 0 && !stories[0].Suppressed
	if t.To != 0 && !hasFault {
		stories = slices.Insert(stories, 0, logs)
	}
	allClear, limits := t.describeAbsenceOfErrors()
	if len(stories) == 0 {
		t.Headline, t.Cause = allClear, wording.JoinNonEmpty(" ", limits, logs.headline)
		return
	}
	lead := stories[0]
	others := wording.JoinNonEmpty(" ", t.describeOthers(lead, stories[1:]), allClear, limits)
	t.Headline = lead.headline
	if lead.isFromLogs {
		t.Cause = wording.JoinNonEmpty(" ", lead.details, t.describeLogCoverage(), others)
		return
	}
	scope := wording.If(t.From < t.To, "Server logs, "+t.FormatWindow(Window{t.From, t.To})+":")
	t.Cause = wording.JoinNonEmpty(" ", lead.details, others, scope, logs.headline, logs.details)
}

// maxIncidentsTold limits the incidents that a summary can mention.
const maxIncidentsTold = 3

// capturedStories returns the stories of the worst incidents, of the worst error outside of them, and
// of the last restore and replacement.
func (t *Timeline) capturedStories() (stories []story) {
	for _, incident := range t.Incidents[:min(len(t.Incidents), maxIncidentsTold)] {
		stories = append(stories, story{
			Period:   &incident.Period,
			headline: t.Describe(&incident.Period),
			details:  describeCourse(&incident.Period, incident.members),
			incident: incident,
			errors:   len(lists.Filter(t.Errors, func(p *ErrorPeriod) bool { return p.incident == incident })),
		})
	}
	if p := lists.FindFirst(t.Errors, func(p *ErrorPeriod) bool { return !p.isPartOfIncident() }); p != nil {
		period := p.rankedAs()
		details := describeCourse(period, []*ErrorPeriod{p})
		stories = append(stories, story{Period: period, headline: t.Describe(period), details: details, errors: 1})
	}
	for _, group := range lists.GroupBy(t.discontinuities, (*discontinuity).IsOtherCluster) {
		stories = append(stories, t.storyOf(group[len(group)-1]))
	}
	return stories
}

// storyOf returns the story of a restore or a replacement. A restore is over once it is done, but the
// data of a replaced cluster is not served until that cluster returns.
func (t *Timeline) storyOf(d *discontinuity) story {
	s := story{Period: &Period{Impact: ImpactOther, Ending: Resolved}, details: d.sentences()}
	when := t.describeWindow(d.when)
	switch {
	case d.undoes != nil:
		s.headline = "ANOTHER CLUSTER from " + t.describeWindow(d.undoes.when) + " until " + when + "."
		s.details = d.undoes.sentences() + " " + s.details
	case d.IsOtherCluster():
		s.headline = "ANOTHER CLUSTER from " + when + "."
		s.Ending = Ongoing
	default:
		s.headline = "OLDER METADATA from " + when + "."
	}
	return s
}

// withLogs adds logs, the story of the server logs, if they show an outage. worst is as for
// summarizeLogs. That story replaces the one of the same outage in the captures, which is less exact,
// unless the captures show that the outage went on.
func (t *Timeline) withLogs(stories []story, logs story, worst outage) []story {
	if worst == nil {
		isServedLater := slices.ContainsFunc(t.served, func(w Window) bool { return w.Latest > t.To })
		if t.totalPartitions > 0 || t.membersWithoutQuorum == nil || isServedLater {
			return stories
		}
		logs.Period = &Period{Impact: ImpactOutage, Ending: Ongoing}
		return append(stories, logs)
	}
	logs.Period = t.periodOf(worst)
	span := worst.span()
	if end, isOver := t.capturedEndOf(worst); isOver {
		span.To = end.Latest
		logs.Title = wording.Capitalize(worst.describePartitions(t.totalPartitions)) +
			wording.Plural(len(worst), " was", " were") + " unavailable"
		logs.headline, logs.details = t.Describe(logs.Period), t.describeCause(worst)
	}
	for i, captured := range stories {
		if captured.incident != nil && captured.incident.isOutageOf(span) {
			logs.errors = captured.errors
			logs.Period = slices.MinFunc([]*Period{logs.Period, captured.Period}, worstFirst)
			stories[i] = logs
			return stories
		}
	}
	return append(stories, logs)
}

// isOutageOf reports whether the incident is an outage that the captures show only during logged.
func (i *Incident) isOutageOf(logged Interval) bool {
	return i.Impact == ImpactOutage && i.seen().isBounded() && i.HasEnded() == (logged.To != 0) &&
		logged.overlaps(i.firstCapture.interval()) && logged.overlaps(i.lastCapture.interval())
}

// describeOthers returns the sentences on what the captures show besides lead: the next of the
// other stories, those that last, and the number of the remaining errors.
func (t *Timeline) describeOthers(lead story, others []story) string {
	var sentences []string
	untold := len(t.Errors) - lead.errors
	for i, other := range lists.Filter(others, func(s story) bool { return !s.isFromLogs }) {
		isDiscontinuity := other.incident == nil && other.errors == 0
		if i == 0 || !other.HasEnded() || isDiscontinuity {
			sentences = append(sentences, other.headline)
			untold -= other.errors
		}
	}
	if untold > 0 {
		sentences = append(sentences, "The captures show "+wording.Count(untold, "other error")+".")
	}
	if len(t.Errors) > 0 {
		sentences = append(sentences, t.describeNewest())
	}
	return wording.JoinNonEmpty(" ", sentences...)
}

// describeLogCoverage returns a sentence if the captures cover more time than the logs, or else "".
func (t *Timeline) describeLogCoverage() string {
	logs := Window{t.From, t.To}
	return wording.If(t.From < t.To && t.Span() != logs, "The server logs cover only "+t.FormatWindow(logs)+".")
}

var impactLabels = map[Impact]string{ImpactOutage: "OUTAGE", ImpactData: "DATA AT RISK", ImpactOther: "ERROR"}

// describeAbsenceOfErrors returns a sentence if the captures show nothing wrong, and its limits.
func (t *Timeline) describeAbsenceOfErrors() (headline, limits string) {
	switch {
	case len(t.Errors) > 0 || len(t.Incidents) > 0 || len(t.discontinuities) > 0:
		return "", ""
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

func (t *Timeline) hasCheckedSelectedTime() bool {
	checked := t.Captures.Window
	return checked != Window{} && t.historySpan != Window{} && checked.interval().overlaps(t.historySpan.interval())
}

// Describe returns a sentence with the impact, the time and the title of a period.
func (t *Timeline) Describe(period *Period) string {
	when := "from " + t.describeWindow(period.Began)
	switch period.Ending {
	case Ongoing:
		when = "since " + t.describeWindow(period.Began)
	case Undecided:
		when += ", with no known end"
	default:
		when += " until " + t.describeWindow(period.Ended)
	}
	label := impactLabels[period.Impact] + wording.If(period.Suppressed, " (suppressed)")
	return label + " " + when + ": " + period.Title + "."
}

// describeCourse returns the sentences on the causes of a period, its harm and its end. errors are
// those of the period, of which the first gave it its title.
func describeCourse(period *Period, errors []*ErrorPeriod) string {
	var sentences []string
	if len(errors) > 0 && len(errors[0].causes) > 0 {
		causes := lists.Map(errors[0].causes, func(p *ErrorPeriod) string { return p.Title })
		sentences = append(sentences, wording.Plural(len(causes), "Cause: ", "Causes: ")+listTitles(causes)+".")
	}
	if period.RecordsLost {
		sentences = append(sentences, "Records were lost.")
	}
	if period.SealedEmpty > 0 {
		segments := wording.CountWithVerb(period.SealedEmpty, "segment", "was", "were")
		sentences = append(sentences, "Records may be lost: "+segments+
			" sealed as empty while a member was absent. Keep the disk of that member.")
	}
	return wording.JoinNonEmpty(" ", append(sentences, describeEnd(period, errors))...)
}

// describeEnd returns a sentence on how a period ended, or on what is left of it, or "". The
// parameters are those of describeCourse.
func describeEnd(period *Period, errors []*ErrorPeriod) string {
	// The errors that ended tell the end of the period, and the open ones why it has none.
	relevant := lists.Filter(errors, func(p *ErrorPeriod) bool { return p.HasEnded() == period.HasEnded() })
	if len(relevant) == 0 {
		return ""
	}
	last := slices.MaxFunc(relevant, func(a, b *ErrorPeriod) int { return cmp.Compare(a.LastSeen, b.LastSeen) })
	switch {
	case period.Ending == Ongoing:
		open := lists.Map(relevant, func(p *ErrorPeriod) string { return p.lastTitle })
		subject := "The risk"
		if period.Impact == ImpactOutage {
			subject = "The outage"
		}
		return wording.If(errors[0].HasEnded(), subject+" continues, now with: "+listTitles(open)+".")
	case last.Resolution == "":
		return ""
	case last != errors[0]:
		return "Then: " + last.Title + ". " + wording.Capitalize(last.Resolution) + "."
	}
	return wording.Capitalize(last.Resolution) + "."
}

// maxTitlesListed limits the errors that one sentence names.
const maxTitlesListed = 3

func listTitles(titles []string) string {
	listed := titles[:min(len(titles), maxTitlesListed)]
	rest := len(titles) - len(listed)
	return strings.Join(listed, "; ") + wording.If(rest > 0, "; and "+wording.GroupDigits(rest)+" more")
}

// describeNewest returns a sentence on the state at the end of the series.
func (t *Timeline) describeNewest() string {
	open := len(lists.Filter(t.Errors, func(p *ErrorPeriod) bool { return !p.HasEnded() }))
	switch {
	case t.isTimeSelected: // Errors is incomplete
		return ""
	case t.Captures.EndsInGap:
		return "The newest capture could not be checked."
	case t.newestErrors > 0:
		return "The newest capture, " + t.Captures.Newest + ", has " + wording.Count(t.newestErrors, "error") +
			": run restate-lint check on it."
	case open > 0:
		return "No capture shows the end of " + wording.Count(open, "error") + "."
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
