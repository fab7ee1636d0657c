package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/statediff"
)

// A capture shows only that an error existed at one moment. This file narrows the periods of errors
// to the times that the server logs show.

// dateDeadNodes bounds each error node-dead by the logged downtimes of its node.
func (b *builder) dateDeadNodes() {
	for _, p := range b.Errors {
		if p.Rule != statediff.NodeDeadRule || !p.seen.isBounded() {
			continue
		}
		node := b.node(p.nodeID())
		if d := node.downtimeSeenIn(Window{p.seen.Earliest, p.Began.Latest}); d != nil {
			p.beginIn(d.beginning())
		}
		if d := node.downtimeSeenIn(Window{p.LastSeen, p.seen.Latest}); d != nil && d.runningBy != 0 {
			p.endIn(Window{Latest: d.ReadyTime})
		} else if d != nil {
			p.endIn(Window{d.To, max(d.To, d.ReadyTime)})
		}
	}
}

// downtimeSeenIn returns the downtime that explains why a capture taken at the given time shows n
// as dead, or nil.
func (n *nodeHistory) downtimeSeenIn(taken Window) *Downtime {
	d := n.lastDowntime(taken.Latest + second)
	if d == nil || max(d.end(), d.ReadyTime)+suspectTime < taken.Earliest {
		return nil
	}
	return d
}

// dateOutageErrors bounds the errors about availability by their outage i, if the logs show it.
// Call it after dateDeadNodes.
func (t *Timeline) dateOutageErrors(i *Incident) {
	if i.logged == nil {
		return
	}
	// Partitions can serve for a while without a metadata quorum, or without a log that they do not
	// write to. So such an error may be as old as the last failure of a node.
	span := i.possible().interval()
	var lastFailure Window
	for _, p := range i.errors {
		if p.Rule == statediff.NodeDeadRule && p.Began.Latest > lastFailure.Latest {
			lastFailure = p.Began
		}
	}
	span.From = min(span.From, cmp.Or(lastFailure, i.Began).Earliest)
	if lost := firstOverlap(t.MetadataQuorumLosses, i.logged.Interval); lost != nil {
		span = Interval{From: min(span.From, lost.From), To: zeroIfEndless(max(span.end(), lost.end()))}
	}
	for _, p := range i.errors {
		if p.Impact != ImpactOutage || p.isStoreFault {
			continue
		}
		p.beginIn(Window{Earliest: span.From})
		if i.isEndLogged() && p.LastSeen <= i.LastSeen {
			p.endIn(Window{Latest: span.To})
		}
	}
}

// beginIn narrows the beginning of the error to the logged time.
func (p *ErrorPeriod) beginIn(logged Window) { p.Began = p.Began.narrowedTo(logged) }

// endIn ends the error at the logged time, or narrows its end, unless logged has no upper bound.
func (p *ErrorPeriod) endIn(logged Window) {
	if logged.Latest == 0 {
		return
	}
	if !p.HasEnded() {
		p.Ending, p.Ended, p.Resolution = Resolved, Window{Earliest: p.LastSeen}, "resolved, as the server logs show"
	}
	p.Ended = p.Ended.narrowedTo(Window{logged.Earliest, max(logged.Latest, p.LastSeen)})
}

// redateErrorEvents gives the events of errors the times to which the server logs narrowed them.
func (t *Timeline) redateErrorEvents() {
	t.MetadataChanges = slices.DeleteFunc(t.MetadataChanges, func(e Event) bool {
		return e.Kind == kindErrorUndecided && e.period.HasEnded()
	})
	for i := range t.MetadataChanges {
		switch e := &t.MetadataChanges[i]; e.Kind {
		case kindErrorBegan:
			e.moveTo(e.period.Began)
		case kindErrorEnded:
			e.moveTo(e.period.Ended)
		}
	}
	slices.SortStableFunc(t.MetadataChanges, comparePositions)
}

func (e *Event) moveTo(when Window) {
	e.Window, e.position = when, cmp.Or(when.Latest, e.position)
	if when.IsExact() {
		e.Time, e.LastTime = when.Latest, when.Latest
	}
}
