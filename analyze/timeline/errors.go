package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// An ErrorPeriod is the life of one error in a series of captures. An error that returns after its
// end has another period.
type ErrorPeriod struct {
	Rule        string `json:"rule"`
	Fingerprint string `json:"fingerprint"`
	// Node is the node that the error is about, if any. Name is its label when the error began.
	Node cluster.OptionalNodeID `json:"node"`
	Name string                 `json:"name,omitempty"`
	// Title states the error as the first capture showed it, without a final period.
	Title  string `json:"title"`
	Impact Impact `json:"impact"`
	// Suppressed is true if the configuration suppresses the error in every capture.
	Suppressed bool `json:"suppressed,omitempty"`
	// Began has no lower bound unless an earlier capture was checked for the error.
	Began Window `json:"began"`
	// Changes are the titles of the changes that came with the error. They need not be its cause.
	Changes []string `json:"changes,omitempty"`
	// CausedBy has the fingerprints of the findings that explain the error.
	CausedBy []string `json:"caused_by,omitempty"`
	// LastSeen is the latest time at which the error is known to have existed, or 0.
	LastSeen Time `json:"last_seen"`
	// Ended is zero while Ending is Ongoing or Undecided.
	Ended  Window `json:"ended,omitzero"`
	Ending Ending `json:"ending"`
	// Resolution explains Ending in a clause. It is empty for Ongoing.
	Resolution string `json:"resolution,omitempty"`
	// SealedEmpty counts the segments that were sealed as empty while the member was absent.
	SealedEmpty int `json:"sealed_empty,omitempty"`
	// RecordsLost is true if a capture with this error shows that records were lost.
	RecordsLost bool `json:"records_lost,omitempty"`

	predecessor   *ErrorPeriod // of the same error, if that was undecided when this one began
	rank          int          // the index in Timeline.Errors, or 0 for a cause of the first
	last          *observation // the last one with the error
	baseline      *observation // the last one before an error that only a comparison shows
	isAboutMember bool         // the error is about an absent member of nodesets
	segments      lint.Set     // all that the error has affected
	sealed        lint.Set     // those of segments that SealedEmpty counts
}

// An Impact is the harm that an error stands for.
type Impact string

// The values of Impact.
const (
	ImpactOutage Impact = "outage"
	ImpactData   Impact = "data-at-risk"
	ImpactOther  Impact = "other"
)

// An Ending says whether and how an error ended.
type Ending string

// The values of Ending.
const (
	Ongoing     Ending = "ongoing"   // no checked capture is later than the error
	Undecided   Ending = "undecided" // no longer reported, but without evidence of a repair
	Trimmed     Ending = "trimmed"
	SealedEmpty Ending = "sealed-empty" // some segments were replaced, so records may be lost
	Downgraded  Ending = "downgraded"   // still reported, as a warning or a note
	Resolved    Ending = "resolved"     // in any other way
)

// HasEnded reports whether a capture shows the end of the error.
func (p *ErrorPeriod) HasEnded() bool { return p.Ending != Ongoing && p.Ending != Undecided }

// worstFirst orders errors by harm, and then prefers those that last, and causes to their effects.
func worstFirst(a, b *ErrorPeriod) int {
	criteria := func(p *ErrorPeriod) []bool {
		return []bool{
			!p.Suppressed, p.RecordsLost, p.SealedEmpty > 0, p.Impact == ImpactOutage, p.Impact == ImpactData,
			p.Ending == Ongoing, len(p.CausedBy) == 0, p.isAboutMember,
		}
	}
	return slices.CompareFunc(criteria(a), criteria(b), func(first, second bool) int {
		switch {
		case first == second:
			return 0
		case first:
			return -1
		}
		return 1
	})
}

// explains reports whether p is a cause of effect, at the time when effect began.
func (p *ErrorPeriod) explains(effect *ErrorPeriod) bool {
	lasted := Interval{From: p.Began.Earliest, To: p.Ended.Latest}
	return slices.Contains(effect.CausedBy, p.Fingerprint) && lasted.overlaps(effect.Began.interval())
}

// release frees the captures that the period refers to.
func (p *ErrorPeriod) release() {
	p.LastSeen = p.last.taken.Earliest
	p.last = nil
	p.baseline = nil
}

func (p *ErrorPeriod) newEvent(when Window, kind, description string) Event {
	e := newCapturedEvent(when, cluster.NodeID(p.Node), p.Name, kind, description+" ["+p.Rule+"]")
	e.Error = p.Fingerprint
	e.period = p
	return e
}

// errors returns the errors of the later observation, and those that only the comparison shows.
func (s *step) errors() []statediff.Record {
	records := slices.Concat(s.after.state.Findings, s.FindingsOfKind(statediff.FindingNew))
	return lists.Filter(records, func(r statediff.Record) bool {
		// A damaged export says nothing about the cluster.
		isAboutExport := !s.after.isChecked() && r.Subject.Document != ""
		return r.Severity == lint.Error && r.Finding != nil && !isAboutExport
	})
}

// errorsSinceBaselines returns the open errors that now still has in comparison with their
// baselines. Two captures that both lack a cluster feature do not show its loss.
func (h *historian) errorsSinceBaselines(now *observation) (records []statediff.Record) {
	for _, period := range lists.SortedEntries(h.open) {
		if period.baseline == nil {
			continue
		}
		if change := newStep(period.baseline, now).change(period, statediff.FindingNew); change != nil {
			records = append(records, change.Record)
		}
	}
	return records
}

// followErrors updates the errors with the next step, and returns their events. It marks those of
// changes, the events of the step, that came with an error.
func (h *historian) followErrors(diff *step, changes []Event) (events []Event) {
	current := append(diff.errors(), h.errorsSinceBaselines(diff.after)...)
	if diff.after.isChecked() {
		events = h.updateOpenErrors(diff, current, changes)
	}
	for _, record := range current {
		// The same segments are the same error, but an outage may have ended while it was hidden.
		known := h.open[record.Identity()]
		mayBeAnother := known != nil && known.Ending == Undecided && known.segments.IsZero()
		if known == nil || mayBeAnother {
			events = append(events, h.begin(diff, record, changes))
		}
		h.prolong(h.open[record.Identity()], diff.after, record)
	}
	return events
}

// updateOpenErrors records the newly sealed segments of each open error, and decides what became of
// the errors that are not among current. It returns the events. changes are as for followErrors.
func (h *historian) updateOpenErrors(diff *step, current []statediff.Record, changes []Event) (events []Event) {
	isReported := make(map[string]bool)
	for _, record := range current {
		isReported[record.Identity()] = true
	}
	// Each error is compared with the last capture that had it, which may lie several steps back.
	since := map[*observation]*step{diff.before: diff}
	for fingerprint, period := range lists.SortedEntries(h.open) {
		if since[period.last] == nil {
			since[period.last] = newStep(period.last, diff.after)
		}
		events = append(events, period.addSealedSegments(since[period.last])...)
		if !isReported[fingerprint] {
			events = append(events, period.end(since[period.last], changes)...)
		}
		if period.HasEnded() {
			period.release()
			delete(h.open, fingerprint)
		}
	}
	return events
}

// begin opens the period of an error that appeared in a step, and returns its event.
func (h *historian) begin(diff *step, record statediff.Record, changes []Event) Event {
	period := &ErrorPeriod{
		Rule:          record.Rule,
		Fingerprint:   record.Identity(),
		Title:         record.Title(),
		Impact:        ImpactOther,
		Suppressed:    record.Suppressed,
		Began:         Window{Latest: diff.after.taken.Latest},
		CausedBy:      record.Finding.CausedBy,
		isAboutMember: record.IsAboutAbsentMember() && record.Affected.Unit == lint.SegmentUnit,
	}
	if record.Rule == statediff.FeaturesLostRule {
		period.baseline = diff.before
	}
	h.addPeriod(period)
	if id := record.Subject.Node; id != nil {
		h.rememberName(*id, "")
		period.Node = cluster.OptionalNodeID(*id)
		period.Name = h.label(*id)
	}
	description := period.Title
	if period.isAboutMember {
		count := record.Affected.Filter(func(r lint.Range) bool { return r.Severity > lint.Note }).Len()
		segments := wording.Count(count, "log segment")
		period.Title = fmt.Sprintf("%s was %s while %s still needed it",
			period.Name, diff.after.absenceOf(period.nodeID()), segments)
		description = "still in the " + wording.Plural(count, "nodeset of ", "nodesets of ") + segments
	}
	beganInStep := diff.before.isChecked() && diff.change(period, statediff.FindingNewlyVisible) == nil
	if beganInStep {
		period.Began = diff.findingsWindow()
		if period.isAboutMember && diff.hasLostMember(period, record.Affected) {
			period.Began = diff.nodesWindow()
		}
		period.Changes = period.claim(changes)
	}
	label := "error" + wording.If(period.Suppressed, " (suppressed)")
	return period.newEvent(period.Began, kindErrorBegan, label+": "+description)
}

// addPeriod makes period the open period of its error, in place of an undecided predecessor.
func (h *historian) addPeriod(period *ErrorPeriod) {
	period.predecessor = h.open[period.Fingerprint]
	if period.predecessor != nil {
		period.baseline = cmp.Or(period.predecessor.baseline, period.baseline)
		period.predecessor.release()
	}
	h.open[period.Fingerprint] = period
	h.Errors = append(h.Errors, period)
}

func (p *ErrorPeriod) nodeID() cluster.NodeID { return cluster.NodeID(p.Node) }

// absenceOf describes in which way a member of nodesets is absent.
func (o *observation) absenceOf(id cluster.NodeID) string {
	switch node := o.Snapshot.Nodes.Get(id); {
	case node == nil:
		return "not in the nodes configuration"
	case node.Removed:
		return "removed"
	}
	return "disabled"
}

// hasLostMember reports whether the node of period was a regular member of one of segments before
// the step. The reference then began to dangle with a change of the nodes, whatever the logs did.
func (s *step) hasLostMember(period *ErrorPeriod, segments lint.Set) bool {
	wasReported := func(r statediff.Record) bool { return r.Identity() == period.Fingerprint }
	if slices.ContainsFunc(s.before.state.Findings, wasReported) {
		return false
	}
	for _, log := range s.before.state.Chains {
		for i := range log.Segments {
			segment := &log.Segments[i]
			if segment.Placement == nil || !slices.Contains(segment.Placement.Nodeset, period.nodeID()) {
				continue
			}
			if hasSegment(segments, cluster.NewLogletID(log.ID, segment.Index)) {
				return true
			}
		}
	}
	return false
}

func hasSegment(set lint.Set, id cluster.LogletID) bool {
	return !set.Intersect(lint.NewSet(lint.SegmentUnit, lint.SegmentRange(id, 0))).IsZero()
}

// maxChangesPerError limits the changes that are named with the beginning or the end of an error.
const maxChangesPerError = 4

// claim marks the changes that are closest to the error, and returns their titles: those of its
// node, or else those that are not routine, or else any.
func (p *ErrorPeriod) claim(changes []Event) (titles []string) {
	for _, matches := range []func(*Event) bool{
		func(e *Event) bool { return p.Node != 0 && e.Node == p.Node },
		func(e *Event) bool { return !e.IsDetail },
		func(e *Event) bool { return !e.isConclusion },
	} {
		for i := 0; i < len(changes) && len(titles) < maxChangesPerError; i++ {
			if e := &changes[i]; matches(e) {
				e.IsDetail = false
				e.period = cmp.Or(e.period, p)
				titles = append(titles, e.Title)
			}
		}
		if len(titles) > 0 {
			break
		}
	}
	return titles
}

// prolong records that the observation now has the error of period, as record.
func (h *historian) prolong(period *ErrorPeriod, now *observation, record statediff.Record) {
	period.last = now
	period.Ending = Ongoing
	period.Resolution = ""
	period.Suppressed = period.Suppressed && record.Suppressed
	if record.Affected.Unit == lint.SegmentUnit {
		period.segments = lint.Union(period.segments, record.Affected)
	}
	rule := analyze.FindRule(h.series.Rules, period.Rule)
	if rule == nil {
		return
	}
	data := statediff.HealthValue(now.state.Facts[statediff.Health][statediff.DataFact].Text)
	isDataEndangered := data == statediff.DataAtRisk || data == statediff.DataLost
	hasOutage := slices.ContainsFunc(now.Problems, func(problem *analyze.Problem) bool { return problem.Outage })
	switch {
	case rule.Urgency.Topic == lint.TopicOutage && hasOutage:
		period.Impact = ImpactOutage
	case rule.Urgency.Topic == lint.TopicData && isDataEndangered:
		period.Impact = ImpactData
		period.RecordsLost = period.RecordsLost || data == statediff.DataLost
	}
}

// change returns the change of the given kind that the error of p has in the step, or nil.
func (s *step) change(p *ErrorPeriod, kind statediff.ChangeKind) *statediff.FindingChange {
	for _, change := range s.findings[p.Fingerprint] {
		if change.Kind == kind {
			return &change
		}
	}
	return nil
}

// addSealedSegments returns an event if further segments of the error were sealed as empty.
func (p *ErrorPeriod) addSealedSegments(diff *step) []Event {
	change := diff.change(p, statediff.FindingSealedEmpty)
	if change == nil {
		return nil
	}
	added := change.Affected.Without(p.sealed)
	if added.IsZero() {
		return nil
	}
	p.sealed = lint.Union(p.sealed, added)
	p.SealedEmpty = p.sealed.Len()
	e := p.newEvent(diff.window(), kindSealedEmpty, added.String()+" sealed as empty, not trimmed: records may be lost")
	return []Event{e}
}

// end decides what became of an error that the step no longer reports, and returns an event if that
// is news. changes are as for followErrors.
func (p *ErrorPeriod) end(diff *step, changes []Event) []Event {
	if doubt := p.doubtAboutEnd(diff); doubt != "" {
		if p.Ending == Undecided {
			return nil
		}
		p.Ending = Undecided
		p.Resolution = doubt
		e := p.newEvent(diff.window(), kindErrorUndecided, "undecided: "+doubt)
		e.IsDetail = len(p.CausedBy) > 0
		return []Event{e}
	}
	if p.Ending == Undecided {
		changes = nil // the repair may lie in an earlier step
	}
	p.Ended = diff.findingsWindow()
	for earlier := p.predecessor; earlier != nil; earlier = earlier.predecessor {
		earlier.Ended = Window{earlier.LastSeen, p.Ended.Latest}
		earlier.Ending = Resolved
		earlier.Resolution = "resolved, after it had been reported again"
	}
	p.setEnding(diff, changes)
	return []Event{p.newEvent(p.Ended, kindErrorEnded, "error ended: "+p.Resolution)}
}

// setEnding sets Ending and Resolution of an error that has ended in the step.
func (p *ErrorPeriod) setEnding(diff *step, changes []Event) {
	downgraded := diff.change(p, statediff.FindingDowngraded)
	switch {
	case p.SealedEmpty > 0:
		p.Ending = SealedEmpty
		p.Resolution = "no segment is affected any more, but not all were trimmed"
	case diff.after.hasTrimmed(p.segments):
		count := p.segments.Len()
		p.Ending = Trimmed
		last := wording.Plural(count, "the segment", "the last of "+wording.Count(count, "segment"))
		p.Resolution = last + " was trimmed" +
			wording.If(diff.before.hasOpen(p.segments),
				", unless an open one was sealed as empty, which can lose records")
	case downgraded != nil:
		p.Ending = Downgraded
		p.Resolution = fmt.Sprintf("now a %v (%s)", downgraded.Severity, downgraded.Title())
	default:
		p.Ending = Resolved
		p.Resolution = "resolved" + wording.Parenthesize(strings.Join(p.claim(changes), "; "))
	}
}

// doubtAboutEnd returns why the step is no evidence that the error has ended, or "" if it is.
func (p *ErrorPeriod) doubtAboutEnd(diff *step) string {
	undecided := diff.change(p, statediff.FindingUndecided)
	switch {
	case undecided != nil && undecided.Doubt.ConcealsAbsence():
		return undecided.Doubt.Clause()
	case undecided != nil, len(diff.findings[p.Fingerprint]) == 0:
		return "no longer reported, but later captures are no evidence of a repair"
	case diff.change(p, statediff.FindingSuperseded) != nil:
		return "no longer reported, but possibly hidden by a worse problem"
	}
	return ""
}

// hasTrimmed reports whether there are segments, and all of them precede the start of their chains.
func (o *observation) hasTrimmed(segments lint.Set) bool {
	return !segments.IsZero() && lists.All(segments.Ranges, func(r lint.Range) bool {
		log := o.state.Chains[r.Log]
		return log != nil && log.Head() != nil && uint32(log.Head().Index) > r.Last
	})
}

// hasOpen reports whether one of segments is open and has an absent member.
func (o *observation) hasOpen(segments lint.Set) bool {
	for id := range o.state.OpenSegments {
		if hasSegment(segments, id) {
			return true
		}
	}
	return false
}
