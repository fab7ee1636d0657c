package format

import (
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/wording"
)

// maxEventsShown limits the timeline events in human-readable output.
const maxEventsShown = 35

// Timelines formats the timelines of clusters in order, each with its headline first and then its
// events. version is the version of restate-lint, for the JSON header.
func Timelines(version string, timelines []*timeline.Timeline) Answer {
	a := Answer{buildPage: func(p *page) {
		for i, h := range timelines {
			if i > 0 {
				p.addBlankLine()
			}
			p.addTimeline(sanitizedCopy(h))
		}
	}}
	for _, h := range timelines {
		a.jsonValues = append(a.jsonValues, analyze.NewHappened(version, h))
	}
	return a
}

func (p *page) addTimeline(h *timeline.Timeline) {
	nodes := textIf(len(h.Nodes) > 0, wording.Count(len(h.Nodes), "node"))
	span := textIf(h.From != 0, h.Clock(h.From)+" to "+h.Clock(h.To)+" UTC")
	limit := maxEventsShown
	if p.All {
		limit = 0
	}
	p.addLine(joinWithDots(h.Cluster, nodes, span))
	p.addBlankLine()
	p.addLine(boldStyle.span(h.Headline)).IsHeadline = true
	if h.Cause != "" {
		p.addLine(h.Cause)
	}
	events := h.Told(limit)
	if len(events) > 0 {
		p.addBlankLine()
	}
	p.addBlock(block{Kind: eventsBlock, Timeline: h, Events: events})
	p.addMetadataChanges(h)
	if len(h.Holes) > 0 {
		p.addBlankLine()
	}
	for _, hole := range h.Holes {
		p.addLabelled(0, "Not known:", hole)
	}
}

// addMetadataChanges lists the changes in the history of the metadata store. Without ShowAll it
// lists only the newest, and only if there are no events from server logs.
func (p *page) addMetadataChanges(h *timeline.Timeline) {
	changes := h.Changes
	if len(changes) == 0 || len(h.Events) > 0 && !p.All {
		return
	}
	p.addSection("What changed in the metadata")
	if more := len(changes) - maxEventsShown; more > 0 && !p.All {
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
