package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An ErrorPeriod is the life of one error in a series of captures. An error that returns after its
// end has another period.
type ErrorPeriod struct {
	Rule        string `json:"rule"`
	Fingerprint string `json:"fingerprint"`
	// Node is the node that the error is about, if any. Name is its label when the error began.
	Node cluster.OptionalNodeID `json:"node"`
	Name string                 `json:"name,omitempty"`
	Period
	// Changes are the titles of the changes that came with the error. They need not be its cause.
	Changes []string `json:"changes,omitempty"`
	// CausedBy has the fingerprints of the findings that explain the error.
	CausedBy []string `json:"caused_by,omitempty"`
	// Resolution explains Ending in a clause. It is empty for Ongoing.
	Resolution string `json:"resolution,omitempty"`

	order        int          // the index in Timeline.Errors, or 0 for a cause of the first
	firstCapture int          // the number of the first observation with the error
	last         *observation // the last one with the error
	// sightings has at most one export and one full capture that show the whole error. A capture that
	// resolves the error of either ends it.
	sightings []*observation
	baseline  *observation // the last one before an error that only a comparison shows
	lastTitle string       // the title of the finding in last
	vanished  Window       // when an Undecided error ceased to be reported

	causes           []*ErrorPeriod // those of CausedBy that were errors when this one began
	incident         *Incident      // the last one that the error was part of, or nil
	outlastsIncident bool           // a capture shows the error after the end of incident
	isAboutService   bool           // see statediff.State.IsAboutService
	isAboutMember    bool           // the error is about an absent member of nodesets
	segments         lint.Set       // all that the error has affected
	sealed           lint.Set       // those of segments that SealedEmpty counts
}

// An Impact is the harm that an error stands for.
type Impact string

// The values of Impact.
const (
	ImpactOutage Impact = "outage"
	ImpactData   Impact = "data-at-risk"
	ImpactOther  Impact = "other"
)

// release frees the captures that the period refers to.
func (p *ErrorPeriod) release() {
	p.LastSeen = p.last.taken.Earliest
	p.last = nil
	p.baseline = nil
	p.sightings = nil
}

func (p *ErrorPeriod) newEvent(when Window, kind, description string) Event {
	e := newCapturedEvent(when, cluster.NodeID(p.Node), p.Name, kind, description+" ["+p.Rule+"]")
	e.Error = p.Fingerprint
	e.period = p
	return e
}

// errorsOf returns the errors of now, including those that only a comparison shows.
func (h *historian) errorsOf(now *observation) []statediff.Record {
	records := slices.Clone(now.state.Findings)
	// Two captures that both lack a cluster feature do not show its loss.
	baseline := h.previous
	for _, period := range h.open {
		baseline = cmp.Or(period.baseline, baseline)
	}
	for _, change := range h.step(baseline, now).Findings {
		if change.IsFeatureLoss() && !now.isStale() {
			records = append(records, change.Record)
		}
	}
	return lists.Filter(records, func(r statediff.Record) bool {
		// A damaged export says nothing about the cluster.
		isAboutExport := !now.isChecked() && r.Subject.Document != ""
		isOutdated := h.open[r.Identity()] == nil && h.hasEnded[r.Identity()] &&
			!h.canReopen(now, now.state.IsAboutData(r.Rule))
		return r.Severity == lint.Error && !isAboutExport && !isOutdated
	})
}

// canReopen reports whether now can show that an error or an incident has returned after its end.
// Stale metadata cannot show that of data, and an export adds nothing to a full capture of the same
// documents.
func (h *historian) canReopen(now *observation, isAboutData bool) bool {
	if now.isStale() {
		return !isAboutData && now.state.HasLiveState()
	}
	full := h.lastFullCapture()
	if full == nil || !now.showsLessThan(full) {
		return true
	}
	return slices.ContainsFunc(now.Snapshot.Documents, func(d *documents.Document) bool {
		return d.Version == 0 || d.Version != full.versionOf(d.Key())
	})
}

// followErrors updates the errors with the next observation, and returns their events. It marks
// those of changes, the other events of the observation, that came with an error.
func (h *historian) followErrors(now *observation, changes []Event) (events []Event) {
	current := lists.GroupBy(h.errorsOf(now), statediff.Record.Identity)
	isPresent := make(map[string]bool)
	for _, records := range current {
		isPresent[records[0].Identity()] = true
	}
	if now.isChecked() {
		h.newestErrors = len(current)
		h.newestReportsErrors = slices.ContainsFunc(now.Findings, func(f lint.Finding) bool {
			return f.Severity == lint.Error
		})
	}
	if now.canEnd() {
		for fingerprint, period := range lists.SortedEntries(h.open) {
			events = append(events, period.addSealedSegments(h.step(period.last, now))...)
			if !isPresent[fingerprint] {
				events = append(events, h.end(period, now, changes)...)
			}
		}
	}
	return append(events, h.addPresent(now, current, changes)...)
}

// addPresent begins or prolongs each error of now, and returns the events of the new ones. current has
// the records of each error, and changes are as for followErrors.
func (h *historian) addPresent(now *observation, current [][]statediff.Record, changes []Event) (events []Event) {
	for _, records := range current {
		fingerprint := records[0].Identity()
		if h.open[fingerprint] == nil {
			events = append(events, h.begin(now, records[0], changes))
		}
		h.addSighting(h.open[fingerprint], now)
		for _, record := range records {
			h.open[fingerprint].prolong(now, record)
		}
	}
	for _, e := range events {
		for _, fingerprint := range e.period.CausedBy {
			if cause := h.open[fingerprint]; cause != nil {
				e.period.causes = append(e.period.causes, cause)
			}
		}
	}
	return events
}

// begin opens the period of an error that now is the first to show, and returns its event.
func (h *historian) begin(now *observation, record statediff.Record, changes []Event) Event {
	period := &ErrorPeriod{
		Rule:           record.Rule,
		Fingerprint:    record.Identity(),
		Period:         Period{Title: record.Title(), Impact: ImpactOther, Suppressed: record.Suppressed},
		CausedBy:       record.Finding.CausedBy,
		firstCapture:   now.number,
		isAboutService: now.state.IsAboutService(record.Rule),
		isAboutMember:  record.IsAboutAbsentMember() && record.Affected.Unit == lint.SegmentUnit,
	}
	if record.Rule == statediff.FeaturesLostRule {
		period.baseline = h.previous
	}
	h.open[period.Fingerprint] = period
	h.Errors = append(h.Errors, period)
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
			period.Name, now.absenceOf(period.nodeID()), segments)
		description = "still in the " + wording.Plural(count, "nodeset of ", "nodesets of ") + segments
	}
	h.dateBeginning(period, now, record, changes)
	label := "error" + wording.If(period.Suppressed, " (suppressed)")
	return period.newEvent(period.Began, kindErrorBegan, label+": "+description)
}

// dateBeginning sets Began and Changes of a new error, from the last capture that would have shown it.
func (h *historian) dateBeginning(period *ErrorPeriod, now *observation, record statediff.Record, changes []Event) {
	before := h.lastWitness(func(o *observation) bool { return o.state.WouldShow(record, now.state) })
	isFromThePast := now.isStale() && now.state.IsAboutData(record.Rule)
	if before == nil || isFromThePast {
		period.Began = Window{Latest: now.taken.Latest}
		return
	}
	captures := pair{before, now}
	period.Began = captures.findingsWindow()
	if period.isAboutMember && before.hasRegularMember(period, record.Affected) {
		period.Began = captures.nodesWindow()
	}
	period.Changes = period.claim(changes)
}

// addSighting updates the sightings of an error that now shows. If now cannot tell about a part of
// the error, it replaces no sighting, so that the end of the rest does not end the error.
func (h *historian) addSighting(period *ErrorPeriod, now *observation) {
	isPartial := func(earlier *observation) bool {
		doubt := statediff.DoubtAboutError(h.step(earlier, now).findings[period.Fingerprint])
		return doubt != statediff.NoDoubt && doubt != statediff.DoubtContinuity
	}
	showsLess := !now.isChecked() || now.isStale() || lists.All(period.sightings, isPartial)
	if len(period.sightings) > 0 && showsLess {
		return
	}
	period.sightings = slices.DeleteFunc(period.sightings, func(earlier *observation) bool {
		return !earlier.showsLessThan(now) || h.step(earlier, now).hasGrown(period)
	})
	period.sightings = append(period.sightings, now)
}

// hasGrown reports whether the error of p affects further segments, logs or partitions.
func (s *step) hasGrown(p *ErrorPeriod) bool {
	return s.change(p, statediff.FindingNew) != nil || s.change(p, statediff.FindingNewlyVisible) != nil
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

// hasRegularMember reports whether the node of period is a regular member of one of segments. The
// reference then began to dangle with a later change of the nodes, whatever the logs did.
func (o *observation) hasRegularMember(period *ErrorPeriod, segments lint.Set) bool {
	if o.findingOf(period) != nil {
		return false
	}
	for _, log := range o.state.Chains {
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

// prolong records that the observation now has the error, as record.
func (p *ErrorPeriod) prolong(now *observation, record statediff.Record) {
	p.last = now
	p.lastTitle = record.Title()
	p.Ending = Ongoing
	p.Resolution = ""
	p.Suppressed = p.Suppressed && record.Suppressed
	if record.Affected.Unit == lint.SegmentUnit {
		p.segments = lint.Union(p.segments, record.Affected)
	}
	hasOutage, _ := now.shows(ImpactOutage)
	isDataAtRisk, _ := now.shows(ImpactData)
	switch {
	case hasOutage && p.isAboutService && p.Rule != statediff.NodeDeadRule:
		p.Impact = ImpactOutage
	case isDataAtRisk && now.state.IsAboutData(p.Rule):
		p.Impact = ImpactData
		p.RecordsLost = p.RecordsLost || now.hasLostRecords()
	}
}

// findingOf returns the finding with the fingerprint of period, whatever its severity, or nil.
func (o *observation) findingOf(period *ErrorPeriod) *statediff.Record {
	for i := range o.state.Findings {
		if f := &o.state.Findings[i]; f.Identity() == period.Fingerprint {
			return f
		}
	}
	return nil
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
