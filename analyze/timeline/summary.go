package timeline

import (
	"fmt"
	"strings"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// summarize sets Headline and Cause. The worst error of a series of captures precedes what the
// server logs show.
func (t *Timeline) summarize() {
	t.summarizeLogs()
	if t.Captures.Count == 0 {
		return
	}
	headline, details := t.summarizeCaptures()
	hasError := len(t.Errors) > 0 && !t.Errors[0].Suppressed
	// A single capture has no history to set against an outage.
	isOutageBetterKnown := t.Captures.Count == 1 && len(unavailabilitiesOf(t.Partitions)) > 0
	areLogsFirst := !hasError || isOutageBetterKnown
	if t.To != 0 && areLogsFirst {
		t.Cause = wording.JoinNonEmpty(" ", t.Cause, t.describeLogCoverage(), headline, details)
		return
	}
	scope := wording.If(t.From < t.To, "Server logs, "+t.FormatWindow(Window{t.From, t.To})+":")
	t.Cause = wording.JoinNonEmpty(" ", details, scope, t.Headline, t.Cause)
	t.Headline = headline
}

// describeLogCoverage returns a sentence if the captures cover more time than the logs, or else "".
func (t *Timeline) describeLogCoverage() string {
	logs := Window{t.From, t.To}
	return wording.If(t.From < t.To && t.Span() != logs, "The server logs cover only "+t.FormatWindow(logs)+".")
}

var impactLabels = map[Impact]string{ImpactOutage: "OUTAGE", ImpactData: "DATA AT RISK", ImpactOther: "ERROR"}

// summarizeCaptures returns a sentence on the worst error, and further sentences.
func (t *Timeline) summarizeCaptures() (headline, details string) {
	switch {
	case len(t.Errors) > 0:
		worst := t.Errors[0]
		others := wording.If(len(t.Errors) > 1, "The captures show "+wording.Count(len(t.Errors)-1, "other error")+".")
		return t.DescribeError(worst), wording.JoinNonEmpty(" ", t.describeCourse(worst), others, t.describeNewest())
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

// DescribeError returns a sentence with the impact, the time and the title of an error.
func (t *Timeline) DescribeError(period *ErrorPeriod) string {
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

// describeCourse returns the sentences on the cause of an error, its harm and its end.
func (t *Timeline) describeCourse(period *ErrorPeriod) string {
	var sentences []string
	for _, cause := range t.Errors {
		if cause.explains(period) {
			label := wording.Plural(len(period.CausedBy), "Cause: ", "One cause: ")
			sentences = append(sentences, label+cause.Title+".")
			break
		}
	}
	if period.RecordsLost {
		sentences = append(sentences, "Records were lost.")
	}
	if period.SealedEmpty > 0 {
		segments := wording.CountWithVerb(period.SealedEmpty, "segment", "was", "were")
		sentences = append(sentences, "Records may be lost: "+segments+
			" sealed as empty while a member was absent. Keep the disk of that member.")
	}
	if period.Resolution != "" {
		sentences = append(sentences, wording.Capitalize(period.Resolution)+".")
	}
	return strings.Join(sentences, " ")
}

// describeNewest returns a sentence on the state at the end of the series.
func (t *Timeline) describeNewest() string {
	count := func(ending Ending) int {
		return len(lists.Filter(t.Errors, func(p *ErrorPeriod) bool { return p.Ending == ending }))
	}
	switch {
	case t.isTimeSelected: // Errors is incomplete
		return ""
	case t.Captures.EndsInGap:
		return "The newest capture could not be checked."
	case count(Ongoing) > 0:
		return "The newest capture, " + t.Captures.Newest + ", has " + wording.Count(count(Ongoing), "error") +
			": run restate-lint check on it."
	case count(Undecided) > 0:
		return "No capture shows the end of " + wording.Count(count(Undecided), "error") + "."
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
	return caveats
}
