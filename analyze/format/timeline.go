package format

import (
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/wording"
)

// eventsShown is how many events people get.
const eventsShown = 35

// Timelines says what happened to clusters, one after the other: the answer first, then each event.
func Timelines(version string, timelines []*timeline.Timeline) Answer {
	a := Answer{build: func(p *page) {
		for i, h := range timelines {
			if i > 0 {
				p.blank()
			}
			p.happened(cleaned(h))
		}
	}}
	for _, h := range timelines {
		a.values = append(a.values, analyze.NewHappened(version, h))
	}
	return a
}

func (p *page) happened(h *timeline.Timeline) {
	nodes := when(len(h.Nodes) > 0, wording.Count(len(h.Nodes), "node"))
	span := when(h.From != 0, h.Clock(h.From)+" to "+h.Clock(h.To)+" UTC")
	most := eventsShown
	if p.All {
		most = 0
	}
	p.say(dotted(h.Cluster, nodes, span))
	p.blank()
	p.say(bold.of(h.Headline)).Main = true
	if h.Cause != "" {
		p.say(h.Cause)
	}
	events := h.Told(most)
	if len(events) > 0 {
		p.blank()
	}
	p.add(block{Kind: eventsBlock, Timeline: h, Events: events})
	p.changes(h)
	if len(h.Holes) > 0 {
		p.blank()
	}
	for _, hole := range h.Holes {
		p.labelled(0, "Not known:", hole)
	}
}

// changes are what the metadata stores remember: the newest changes if there is no log, and with --all.
func (p *page) changes(h *timeline.Timeline) {
	changes := h.Changes
	if len(changes) == 0 || len(h.Events) > 0 && !p.All {
		return
	}
	p.title("What changed in the metadata")
	if more := len(changes) - eventsShown; more > 0 && !p.All {
		p.below(2, "… ", wording.Count(more, "older change"), ": --all shows them")
		changes = changes[more:]
	}
	for _, change := range changes {
		at := " " // it happened between its neighbours
		if change.Time != 0 {
			at = change.Time.UTC().Format(time.DateTime)
		}
		p.fact(len(time.DateTime)+1, at, change.Title)
	}
}
