package timeline

import (
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// MaxEventsShown limits the timeline events in human-readable output.
const MaxEventsShown = 35

// Printable formats the timelines of clusters in order, each with its headline first and then its
// events. version is the version of restate-lint, for the JSON header.
func Printable(version string, timelines []*Timeline) page.Answer {
	a := page.Answer{BuildPage: func(p *page.Page) {
		for i, tl := range timelines {
			if i > 0 {
				p.AddBlankLine()
			}
			addTimeline(p, page.SanitizedCopy(tl))
		}
	}}
	for _, tl := range timelines {
		a.JSONValues = append(a.JSONValues, func() any { return NewReport(version, tl) })
	}
	return a
}

func addTimeline(p *page.Page, tl *Timeline) {
	nodes := wording.If(len(tl.Nodes) > 0, wording.Count(len(tl.Nodes), "node"))
	span := wording.If(tl.From != 0, tl.FormatTime(tl.From)+" to "+tl.FormatTime(tl.To)+" UTC")
	limit := MaxEventsShown
	if p.ShowAll {
		limit = 0
	}
	p.AddLine(wording.JoinWithDots(tl.Cluster, nodes, span))
	p.AddBlankLine()
	p.AddLine(page.Bold.Span(tl.Headline)).IsHeadline = true
	if tl.Cause != "" {
		p.AddLine(tl.Cause)
	}
	events := tl.CondensedEvents(limit)
	if len(events) > 0 {
		p.AddBlankLine()
	}
	p.AddBlock(page.Block{Kind: page.EventsBlock, Events: eventList{Timeline: tl, Shown: events}})
	addMetadataChanges(p, tl)
	if len(tl.Caveats) > 0 {
		p.AddBlankLine()
	}
	for _, hole := range tl.Caveats {
		p.AddLabelled(0, "Incomplete:", hole)
	}
}

// An eventList is the page.EventList of a timeline. The HTML template draws its chart from the
// fields.
type eventList struct {
	Timeline *Timeline
	Shown    []Event
}

func (l eventList) Day() string { return l.Timeline.From.UTC().Format("2 January 2006, UTC") }

func (l eventList) Rows() []page.EventRow {
	return lists.Map(l.Shown, func(e Event) page.EventRow {
		return page.EventRow{
			Time:         l.Timeline.FormatTime(e.Time),
			Title:        e.Title,
			Name:         e.Name,
			Description:  e.Description,
			Effect:       e.Effect,
			CausedOutage: e.CausedOutage,
		}
	})
}

// addMetadataChanges lists the changes in the history of the metadata store. Without ShowAll it
// lists only the newest, and only if there are no events from server logs.
func addMetadataChanges(p *page.Page, tl *Timeline) {
	changes := tl.MetadataChanges
	if len(changes) == 0 || len(tl.Events) > 0 && !p.ShowAll {
		return
	}
	p.AddSection("Metadata changes")
	if more := len(changes) - MaxEventsShown; more > 0 && !p.ShowAll {
		p.AddIndented(2, "… ", wording.Count(more, "older change"), ": --all shows them")
		changes = changes[more:]
	}
	for _, change := range changes {
		at := " " // the time is unknown; only the order of the changes is known
		if change.Time != 0 {
			at = change.Time.UTC().Format(time.DateTime)
		}
		p.AddField(len(time.DateTime)+1, at, change.Title)
	}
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
