package timeline

import (
	"cmp"
	"math"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// MaxEventsShown limits the timeline events in human-readable output.
const MaxEventsShown = 35

// Printable formats the timelines of clusters in order, each with its headline first and then its
// events. version is the version of restate-lint, for the JSON header.
func Printable(version string, timelines []*Timeline) page.Answer {
	answer := page.Answer{BuildPage: func(p *page.Page) {
		for i, tl := range timelines {
			if i > 0 {
				p.AddBlankLine()
			}
			addTimeline(p, page.SanitizedCopy(tl))
		}
	}}
	for _, tl := range timelines {
		answer.JSONValues = append(answer.JSONValues, func() any { return NewReport(version, tl) })
	}
	return answer
}

func addTimeline(p *page.Page, tl *Timeline) {
	nodes := wording.If(len(tl.Nodes) > 0, wording.Count(len(tl.Nodes), "node"))
	span := wording.If(tl.From != 0, tl.FormatTime(tl.From)+" to "+tl.FormatTime(tl.To)+" UTC")
	if tl.Captures.Count > 0 {
		span = wording.JoinWithDots(wording.Count(tl.Captures.Count, "capture"), tl.FormatSpan())
	}
	p.AddLine(wording.JoinWithDots(tl.Cluster, nodes, span))
	p.AddBlankLine()
	p.AddLine(page.Bold.Span(tl.Headline)).IsHeadline = true
	if tl.Cause != "" {
		p.AddLine(tl.Cause)
	}
	events, omitted := tl.shownEvents(p.ShowAll)
	if len(events) > 0 {
		p.AddBlankLine()
	}
	p.AddBlock(page.Block{Kind: page.EventsBlock, Events: eventList{Timeline: tl, Shown: events}})
	if omitted > 0 {
		p.AddIndented(2, "… and ", wording.Count(omitted, "more event"), ": ", page.ShowAllHint)
	}
	caveats := slices.Concat(tl.Caveats, tl.captureCaveats())
	if len(caveats) > 0 {
		p.AddBlankLine()
	}
	for _, caveat := range caveats {
		p.AddLabelled(0, "Incomplete:", caveat)
	}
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
			Name:         e.Name,
			Description:  e.Description,
			Effect:       e.Effect,
			CausedOutage: e.CausedOutage,
		}
	})
}

// maxChangesShown limits the events of the captures in human-readable output.
const maxChangesShown = 20

// shownEvents returns the events of the logs and of the captures in one list, and the number of
// metadata changes that only showAll includes.
func (t *Timeline) shownEvents(showAll bool) (events []Event, omitted int) {
	distinct := lists.Filter(t.MetadataChanges, func(e Event) bool { return !e.IsRepeated })
	changes := distinct
	limit := 0
	if !showAll {
		changes = t.notableChanges()
		limit = MaxEventsShown
	}
	events = slices.Concat(t.CondensedEvents(limit), changes)
	slices.SortStableFunc(events, comparePositions)
	return events, len(distinct) - len(changes)
}

// notableChanges returns up to maxChangesShown events of the captures, in order, without details.
// It prefers those of the worst errors, then other events of their nodes, then the newest.
func (t *Timeline) notableChanges() []Event {
	var chosen []int
	for i, e := range slices.Backward(t.MetadataChanges) {
		if !e.IsDetail {
			chosen = append(chosen, i)
		}
	}
	hasError := make(map[cluster.OptionalNodeID]bool)
	for _, period := range t.Errors {
		hasError[period.Node] = period.Node != 0
	}
	priority := func(e *Event) int {
		switch {
		case e.period != nil:
			return e.period.order
		case e.IsHarmful():
			return 0
		case hasError[e.Node]:
			return math.MaxInt - 1
		}
		return math.MaxInt
	}
	slices.SortStableFunc(chosen, func(a, b int) int {
		return cmp.Compare(priority(&t.MetadataChanges[a]), priority(&t.MetadataChanges[b]))
	})
	chosen = chosen[:min(len(chosen), maxChangesShown)]
	slices.Sort(chosen)
	return lists.Map(chosen, func(i int) Event { return t.MetadataChanges[i] })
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
