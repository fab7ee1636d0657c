package format

import (
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/timeline"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// maxEventsShown limits the timeline events in human-readable output.
const maxEventsShown = 35

// Timelines formats the timelines of clusters in order, each with its headline first and then its
// events. version is the version of restate-lint, for the JSON header.
func Timelines(version string, timelines []*timeline.Timeline) PrintableAnswer {
	a := PrintableAnswer{buildPage: func(p *page) {
		for i, tl := range timelines {
			if i > 0 {
				p.addBlankLine()
			}
			p.addTimeline(sanitizedCopy(tl))
		}
	}}
	for _, tl := range timelines {
		a.jsonValues = append(a.jsonValues, func() any { return NewTimelineReport(version, tl) })
	}
	return a
}

func (p *page) addTimeline(tl *timeline.Timeline) {
	nodes := textIf(len(tl.Nodes) > 0, wording.Count(len(tl.Nodes), "node"))
	span := textIf(tl.From != 0, tl.FormatTime(tl.From)+" to "+tl.FormatTime(tl.To)+" UTC")
	limit := maxEventsShown
	if p.ShowAll {
		limit = 0
	}
	p.addLine(joinWithDots(tl.Cluster, nodes, span))
	p.addBlankLine()
	p.addLine(boldStyle.span(tl.Headline)).IsHeadline = true
	if tl.Cause != "" {
		p.addLine(tl.Cause)
	}
	events := tl.CondensedEvents(limit)
	if len(events) > 0 {
		p.addBlankLine()
	}
	p.addBlock(block{Kind: eventsBlock, Events: eventList{Timeline: tl, Shown: events}})
	p.addMetadataChanges(tl)
	if len(tl.Caveats) > 0 {
		p.addBlankLine()
	}
	for _, hole := range tl.Caveats {
		p.addLabelled(0, "Incomplete:", hole)
	}
}

// An eventList is the page.EventList of a timeline. The HTML template draws its chart from the
// fields.
type eventList struct {
	Timeline *timeline.Timeline
	Shown    []timeline.Event
}

func (l eventList) Day() string { return l.Timeline.From.UTC().Format("2 January 2006, UTC") }

func (l eventList) Rows() []EventRow {
	return lists.Map(l.Shown, func(e timeline.Event) EventRow {
		return EventRow{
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
func (p *page) addMetadataChanges(tl *timeline.Timeline) {
	changes := tl.MetadataChanges
	if len(changes) == 0 || len(tl.Events) > 0 && !p.ShowAll {
		return
	}
	p.addSection("Metadata changes")
	if more := len(changes) - maxEventsShown; more > 0 && !p.ShowAll {
		p.addIndented(2, "… ", wording.Count(more, "older change"), ": --all shows them")
		changes = changes[more:]
	}
	for _, change := range changes {
		at := " " // the time is unknown; only the order of the changes is known
		if change.Time != 0 {
			at = change.Time.UTC().Format(time.DateTime)
		}
		p.addField(len(time.DateTime)+1, at, change.Title)
	}
}

// A TimelineReport is the JSON output of the timeline command.
type TimelineReport struct {
	SchemaVersion int          `json:"schema_version"`
	Tool          analyze.Tool `json:"tool"`
	*timeline.Timeline
}

// NewTimelineReport wraps the timeline t for JSON output. version is that of restate-lint.
func NewTimelineReport(version string, t *timeline.Timeline) *TimelineReport {
	return &TimelineReport{analyze.SchemaVersion, analyze.Tool{Name: "restate-lint", Version: version}, t}
}
