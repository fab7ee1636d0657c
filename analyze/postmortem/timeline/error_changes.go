package timeline

import (
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
)

// An error can consist of several findings, and these can change while it lasts: it spreads to
// further partitions, or the same partitions get a worse problem.

// An errorState is the title of an error at one time, and the fingerprints of its causes then.
type errorState struct {
	title    string
	causedBy []string
}

// claims maps each predicate of an error to the segments, logs or partitions that it was said of.
// The set is empty for an error that is only about its subject, such as a node.
type claims map[string]lint.Set

// predicateOf returns the key of record in claims. The removal of an absent member that was
// disabled does not change its error, and is an event of its own.
func (o *observation) predicateOf(record shownError) string {
	if record.IsAboutAbsentMember() {
		return ""
	}
	return o.PredicateOf(record.Finding)
}

// add adds records, which now shows.
func (c claims) add(now *observation, records []shownError) {
	for _, record := range records {
		predicate := now.predicateOf(record)
		c[predicate] = lint.Union(c[predicate], record.Affected)
	}
}

// lacking returns those of records, which now shows, that say something which c does not have. A
// finding that only a comparison shows never does.
func (c claims) lacking(now *observation, records []shownError) []shownError {
	return lists.Filter(records, func(record shownError) bool {
		known, isKnown := c[now.predicateOf(record)]
		return !record.IsFromComparison && (!isKnown || !record.Affected.Without(known).IsZero())
	})
}

// titleOf returns sentences without a final full stop that state all of records, the findings of
// one error.
func (o *observation) titleOf(records []shownError) string {
	if len(records) == 1 || records[0].IsFromComparison {
		return records[0].Title()
	}
	return o.FullTitleOf(lists.Map(records, func(r shownError) *lint.Finding { return r.Finding }))
}

// addChange returns an event if records, the findings of the open error p in now, say something
// that no earlier capture has said. An error that only shrinks has no such event.
func (h *historian) addChange(p *ErrorPeriod, now *observation, records []shownError) []Event {
	news := p.told.lacking(now, records)
	if len(news) == 0 {
		return nil
	}
	p.told.add(now, news)
	when := Window{Latest: now.taken.Latest}
	before := h.lastWitness(func(o *observation) bool { return o.state.WouldShow(news[0].Record, now.state) })
	if before != nil && !now.isStale() {
		when = pair{before, now}.findingsWindow()
	}
	title := now.titleOf(news)
	e := p.newEvent(when, kindErrorChanged, "error changed: "+title)
	e.errorState = &errorState{title, news[0].Finding.CausedBy}
	// Less evidence can change the findings although the cluster is the same.
	e.IsDetail = now.showsLessThan(p.last) || now.isStale() && now.state.IsAboutData(p.Rule)
	if !e.IsDetail && !p.isAboutMember {
		p.laterTitle, p.changed = now.titleOf(p.first.lacking(now, records)), when
	}
	return []Event{e}
}
