package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// Printable returns the report on the given timelines, as a page and as JSON. The page shows the
// headline of each timeline, followed by its incidents and its events. version is the version of
// restate-lint, for the JSON header.
func Printable(version string, timelines []*Timeline) page.Answer {
	answer := page.Answer{BuildPage: func(p *page.Page) {
		for i, tl := range timelines {
			if i > 0 {
				p.AddBlankLine()
			}
			addTimeline(p, page.SanitizedCopy(tl))
		}
		for _, tl := range timelines {
			if tl.Summary.Restore != "" {
				p.AddBlankLine()
				closing := wording.If(len(timelines) > 1 && tl.Cluster != "", tl.Cluster+": ") + tl.Summary.Restore
				p.AddLine(page.Red.Span(*page.SanitizedCopy(&closing)))
			}
		}
	}}
	for _, tl := range timelines {
		answer.JSONValues = append(answer.JSONValues, func() any { return NewReport(version, tl) })
	}
	return answer
}

func addTimeline(p *page.Page, tl *Timeline) {
	nodes := wording.If(len(tl.Nodes) > 0, wording.Count(len(tl.Nodes), "node"))
	coversSelection := tl.From != 0 && tl.From <= tl.To
	span := wording.If(coversSelection, tl.FormatTime(tl.From)+" to "+tl.FormatTime(tl.To)+" UTC")
	if tl.Captures.Count > 0 {
		span = wording.JoinWithDots(wording.Count(tl.Captures.Count, "capture"), tl.FormatSpan())
	}
	p.AddLine(wording.JoinWithDots(tl.Cluster, nodes, span))
	p.AddBlankLine()
	addSummary(p, tl)
	rows := addIncidents(p, tl)
	// The event of a restore or a replacement only repeats its row. That of an error adds the rule.
	all := slices.DeleteFunc(tl.ListedEvents(), func(e Event) bool {
		isItsRow := func(i *Incident) bool { return i.discontinuity == e.discontinuity }
		return e.discontinuity != nil && slices.ContainsFunc(rows, isItsRow)
	})
	events := lists.Filter(all, func(e Event) bool { return e.IsKey || p.ShowAll })
	for i, e := range events {
		if e.Brief != "" && !p.ShowAll {
			events[i].Title, events[i].Description = e.Brief, e.Brief
		}
	}
	if len(all) > 0 {
		p.AddBlankLine()
	}
	p.AddBlock(page.Block{Kind: page.EventsBlock, Events: eventList{Timeline: tl, Shown: events}})
	if omitted := len(all) - len(events); omitted > 0 {
		hint := page.ShowAllHint + wording.If(omitted > maxKeyEvents, ", and --since and --until select a time")
		p.AddIndented(2, "… and ", wording.Count(omitted, "more event"), ": ", p.ReferToAll(hint, page.FullReportHint))
	}
	if tl.captured.reliesOnModifiedAt && len(events) > 0 {
		p.AddParagraph("Changes of nodes are dated by modified_at, the clock of the machine that made the change.")
	}
	caveats := slices.Concat(tl.Caveats, tl.captureCaveats())
	if at := tl.logged.periodicDroppedBefore; at > tl.From {
		caveats = append(caveats,
			"There are too many snapshots and trims. Those before "+tl.FormatTime(at)+" are omitted.")
	}
	if len(caveats) > 0 {
		p.AddBlankLine()
	}
	for _, caveat := range caveats {
		p.AddLabelled(0, "Incomplete:", caveat)
	}
}

// addSummary adds the headline, a line for each stage of the worst incident, and the remarks.
func addSummary(p *page.Page, tl *Timeline) {
	s := tl.Summary
	style := page.Bold
	isAlarm := s.Verdict != "" && tl.Incidents[0].rank() < rankBrief
	if isAlarm {
		style = page.Red
	}
	rest := wording.JoinNonEmpty(" ", s.Why, s.Meanwhile)
	p.AddLine(style.Span(s.Verdict+cmp.Or(s.Lead, s.Statement)), wording.If(rest != "", " "+rest)).MarkHeadline(isAlarm)
	width := 0
	for _, stage := range s.Stages {
		width = max(width, len(stage.Verb)+1)
	}
	for _, stage := range s.Stages {
		p.AddItem(2, width, stage.Verb, wording.JoinNonEmpty(": ", stage.When, page.BindLabels(stage.What)))
	}
	if s.Remarks != "" {
		p.AddLine(s.Remarks)
	}
}

// maxIncidentRows limits the rows in the table of incidents, unless the page shows all details.
const maxIncidentRows = 12

// addIncidents adds the worst incidents as a table in the order of time, if there are several.
// It returns the incidents that have a row.
func addIncidents(p *page.Page, tl *Timeline) []*Incident {
	listed := tl.notableIncidents()
	if p.ShowAll {
		listed = slices.Clone(tl.Incidents)
	}
	if len(listed) < 2 {
		if brief := tl.describeBriefOutages(); brief != "" {
			p.AddLine(brief)
		}
		return nil
	}
	shown := listed
	if !p.ShowAll {
		shown = listed[:min(len(listed), maxIncidentRows)]
	}
	slices.SortStableFunc(shown, func(a, b *Incident) int {
		return compareStartTimes(a.Certain(), b.Certain())
	})
	previous := ""
	rows := lists.Map(shown, func(i *Incident) []string {
		title := page.BindLabels(i.Title) + wording.If(i.Suppressed, " (suppressed)")
		isRepeat := i.impactLabel()+title == previous
		previous = i.impactLabel() + title
		if isRepeat {
			title = "The same again"
		}
		return []string{tl.FormatWindow(i.Began), tl.formatLength(i), i.impactLabel(), title}
	})
	p.AddBlankLine()
	header := []string{"Start", "Length", "Impact", "Cause"}
	p.AddBlock(page.Block{Kind: page.TableBlock, Header: header, Rows: rows, IsProse: true})
	more := len(listed) - len(shown)
	rest := wording.JoinNonEmpty(" and ",
		wording.If(more > 0, wording.Count(more, "more incident")),
		wording.If(len(listed) < len(tl.Incidents), tl.countBriefOutages()))
	if rest != "" {
		p.AddIndented(2, "… and ", rest)
	}
	return shown
}

// describeBriefOutages returns the sentence that ends the first paragraph if there are several
// brief outages and no table of incidents. Otherwise it returns "".
func (t *Timeline) describeBriefOutages() string {
	notable := len(t.notableIncidents())
	return wording.If(notable < 2 && len(t.Incidents)-notable > 1, "There were "+t.countBriefOutages()+".")
}

// countBriefOutages returns a phrase such as "2 outages of under 5 s".
func (t *Timeline) countBriefOutages() string {
	brief := lists.Filter(t.Incidents, (*Incident).isBrief)
	return wording.Count(len(brief), "outage") + " of " +
		wording.If(slices.ContainsFunc(brief, (*Incident).mayBePart), "which the server logs show ") +
		"under " + wording.Duration(minNotableOutage)
}

// formatLength returns how long an incident lasted, as far as the input shows that.
func (t *Timeline) formatLength(i *Incident) string {
	switch length := describeBounds(i.wholeLengthBounds()); {
	case i.Impact == ImpactOlderMetadata:
		return ""
	case i.Ending == Ongoing:
		return "ongoing"
	case i.Ending == Undecided && i.isSeenOnce():
		return "seen " + t.FormatWindow(Window{i.LastSeen, i.Began.Latest})
	case i.Ending == Undecided && i.LastSeen != 0:
		return "last seen " + t.FormatTime(i.LastSeen)
	case length != "":
		return length
	case i.Ended.Latest != 0:
		return "over by " + t.FormatTime(i.Ended.Latest)
	}
	return "unknown"
}

// wholeLengthBounds is like Period.lengthBounds, but gives only a lower bound if the logs may show
// just the end of a longer outage.
func (i *Incident) wholeLengthBounds() (shortest, longest Time) {
	if i.mayBePart() && i.Began.IsExact() {
		return i.Certain().length(), 0
	}
	return i.lengthBounds()
}

// mayBePart reports whether i is an outage whose times are those in the server logs, but that may
// be only the end of a longer outage.
func (i *Incident) mayBePart() bool {
	if i.isDatedByLogs() {
		return i.logged.followsUnknown
	}
	return i.isEndLogged() && len(i.logged.doubts) > 0 && i.logged.isHandover() && i.Began.Latest == i.logged.From
}

// An eventList is the page.EventList of a timeline. The HTML template draws its chart from the
// fields.
type eventList struct {
	Timeline *Timeline
	Shown    []Event
}

func (l eventList) Day() string {
	start := l.Timeline.Span().Earliest
	return wording.If(start != 0, start.UTC().Format("2 January 2006, UTC"))
}

func (l eventList) Rows() []page.EventRow {
	return lists.Map(l.Shown, func(e Event) page.EventRow {
		return page.EventRow{
			Time:         l.Timeline.FormatWindow(e.When()),
			Title:        e.Title,
			Names:        e.nodeNames,
			Description:  e.Description,
			Effect:       e.Effect,
			CausedOutage: e.CausedOutage,
		}
	})
}

// A Report is the JSON output of the timeline command.
type Report struct {
	SchemaVersion int          `json:"schema_version"`
	Tool          analyze.Tool `json:"tool"`
	*Timeline
}

// NewReport wraps the timeline t for JSON output. version is that of restate-lint.
func NewReport(version string, t *Timeline) *Report {
	return &Report{analyze.SchemaVersion, analyze.Tool{Name: "restate-lint", Version: version}, t}
}
