package timeline

import (
	"fmt"
	"maps"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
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
	// NodeState is what was wrong with Node, such as "down" or "removed". It may be empty.
	NodeState string `json:"-"`

	// sightings are the captures with which later captures are compared to detect the end of the
	// error: at most one export and one full capture, each of which shows the whole error. The error
	// ends once a capture resolves it in comparison with either of them.
	sightings []*observation
	baseline  *observation    // the last one before an error that only a comparison shows
	vanished  Window          // when an Undecided error ceased to be reported
	doubt     statediff.Doubt // why the error is Undecided
	// harmfulIn is the last capture in which the error stood for a risk to data, and harmlessIn the
	// last that showed the error without such a risk. At most one is set. See followRiskOf.
	harmfulIn, harmlessIn *observation
	// untrimmedAt is the time of the last capture that proved that one of the affected segments was
	// not trimmed yet. firstTrimAfter is the time of the last capture in which some log still listed
	// all of its affected segments. Each is 0 if there is no such capture.
	untrimmedAt, firstTrimAfter Time

	// first records what the findings of the error stated in its first capture, and told what they
	// have stated in any capture so far.
	first, told claims
	// lastTitle is the title of the error, with all its findings, in the last capture.
	lastTitle string

	effects        []*ErrorPeriod        // the errors that this error has caused
	standsAlone    bool                  // it is an Incident of its own; see assignToIncidents
	partitions     []cluster.PartitionID // the partitions affected in the last capture
	logCount       int                   // the number of logs affected in the last capture
	lastSegments   lint.Set              // the untrimmed segments affected in the last capture
	isAboutService bool                  // see statediff.State.IsAboutService
	isStoreFault   bool                  // see markStoreFault
	lacksCause     bool                  // lint.Finding.LacksCause holds in every capture
	isAboutMember  bool                  // the error is about an absent member of nodesets
	segments       lint.Set              // all that the error has affected
	sealed         lint.Set              // those of segments that SealedEmpty counts
}

// An Impact classifies the harm that an error or an incident does.
type Impact string

// The values of Impact.
const (
	ImpactOutage Impact = "outage"
	ImpactData   Impact = "data-at-risk"
	ImpactOther  Impact = "other"
	// Only incidents have the remaining impacts.
	ImpactOlderMetadata Impact = "older-metadata"
	ImpactOtherCluster  Impact = "other-cluster"
)

// impacts maps each impact to its label in reports, and to its sort order among incidents of the
// same rank.
var impacts = map[Impact]struct {
	label string
	order int
}{
	ImpactOutage:        {"outage", 0},
	ImpactData:          {"data at risk", 1},
	ImpactOtherCluster:  {"another cluster", 2},
	ImpactOlderMetadata: {"older metadata", 3},
	ImpactOther:         {"error", 4},
}

// release frees the captures that the period refers to.
func (p *ErrorPeriod) release() {
	p.releaseCapture()
	p.baseline, p.harmfulIn, p.harmlessIn = nil, nil, nil
	p.sightings = nil
	p.first, p.told = nil, nil
}

func (p *ErrorPeriod) newEvent(when Window, kind, description string) Event {
	e := newCapturedEvent(when, cluster.NodeID(p.Node), p.Name, kind, description+" ["+p.Rule+"]")
	e.Error = p.Fingerprint
	e.period, e.errorState = p, &errorState{p.Title, p.CausedBy}
	return e
}

// A shownError is a finding with the severity error. It comes either from the rules on one capture,
// or from the comparison of that capture with an earlier one.
type shownError = statediff.FindingChange

// errorsOf returns the findings with the severity error in the observation now, including those
// that result from a comparison with an earlier capture. It omits errors about a damaged export. It
// also omits an error that has ended, unless the observation is good evidence of its return (see
// canReopen).
func (h *historian) errorsOf(now *observation) []shownError {
	shown := lists.Map(now.state.Findings, func(r statediff.Record) shownError { return shownError{Record: r} })
	return lists.Filter(append(shown, h.comparedFindings(now)...), func(r shownError) bool {
		// A damaged export says nothing about the cluster.
		isAboutExport := !now.isChecked() && r.Subject.Document != ""
		isOutdated := h.open[r.Identity()] == nil && h.hasEnded[r.Identity()] &&
			!h.canReopen(now, now.state.IsAboutData(r.Rule))
		return r.Severity == lint.Error && !isAboutExport && !isOutdated
	})
}

// comparedFindings returns the findings that result from comparing the observation now with an
// earlier capture, and that no single capture shows.
//
// Such a finding appears only if one capture was taken before the fault and one after it. So, in
// addition to the previous observation, the comparison uses the baseline of each open error of this
// kind, which is the last capture before that error.
func (h *historian) comparedFindings(now *observation) []shownError {
	if now.isStale() {
		return nil
	}
	candidates := slices.Clip(h.step(h.previous, now).Findings)
	for identity, period := range lists.SortedEntries(h.open) {
		candidates = append(candidates, h.step(period.baseline, now).findings[identity]...)
	}
	compared := statediff.Difference{Findings: lists.Filter(candidates, func(c shownError) bool {
		isTrimmed := c.HiddenBy != statediff.NoDoubt && c.Affected.Without(h.trimmed).IsZero()
		return c.IsFromComparison && !isTrimmed
	})}
	if h.series.Reconfigure != nil {
		compared.Reconfigure(func(f *lint.Finding) { h.series.Reconfigure(string(now.Name), f) })
	}
	return compared.Findings
}

// canReopen reports whether the observation now is good evidence that an error or an incident has
// returned after its end. isAboutData is true for an error about the safety of data.
//
// A capture with outdated metadata is good evidence only if it has live state, and the error is not
// about data. An export is no evidence if its documents have the same versions as those of the last
// full capture.
func (h *historian) canReopen(now *observation, isAboutData bool) bool {
	if now.isStale() || now.lagsInLogs {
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

// currentErrors are the errors that one observation shows.
type currentErrors struct {
	byIdentity map[string]*ErrorPeriod
	// ofOutage are the errors that are a symptom or a cause of the outage in the observation, the most
	// relevant first.
	ofOutage []*ErrorPeriod
}

// followErrors begins, prolongs and ends the error periods according to the next observation, now.
// It returns the errors in that observation, and the events of the errors that began, changed or
// ended.
//
// changes are the events of the other changes in the observation. followErrors clears IsDetail in
// those that it associates with the beginning or the end of an error.
func (h *historian) followErrors(now *observation, changes []Event) (current currentErrors, events []Event) {
	shown := lists.GroupBy(h.errorsOf(now), shownError.Identity)
	isPresent := make(map[string]bool)
	for _, records := range shown {
		isPresent[records[0].Identity()] = true
	}
	if now.isChecked() {
		h.captured.lastChecked = checkOutcome{
			isExport:  !now.state.HasLiveState(),
			hasErrors: slices.ContainsFunc(shown, func(same []shownError) bool { return !same[0].IsFromComparison }),
			reportsErrors: slices.ContainsFunc(now.Findings, func(f lint.Finding) bool {
				return f.Severity == lint.Error
			}),
		}
	}
	if now.canEnd() {
		for fingerprint, period := range lists.SortedEntries(h.open) {
			events = append(events, period.addSealedSegments(h.step(period.last, now))...)
			mayPersist := period.isAboutService && now.isExportDuring(period.last)
			if !isPresent[fingerprint] && !mayPersist {
				events = append(events, h.end(period, now, changes)...)
			}
		}
	}
	events = append(events, h.addPresent(now, shown, changes)...)
	return h.assignToIncidents(now, slices.Concat(shown...)), events
}

// addPresent begins or prolongs the period of each error in the observation now, and returns the
// events of the new and the changed errors. Each element of shown lists the findings of one error.
// changes is as for followErrors.
func (h *historian) addPresent(now *observation, shown [][]shownError, changes []Event) (events []Event) {
	for _, records := range shown {
		fingerprint := records[0].Identity()
		if h.open[fingerprint] == nil {
			events = append(events, h.begin(now, records, changes))
		} else {
			events = append(events, h.addChange(h.open[fingerprint], now, records)...)
		}
		period := h.open[fingerprint]
		period.lastTitle = now.titleOf(records)
		// An error about availability that only live state shows may have ended and returned since the
		// last capture, so record the separate sightings.
		last := period.last
		if last != nil && period.isAboutService && last.state.HasLiveState() && now.state.HasLiveState() {
			hasRestarted := h.restartedIn[period.nodeID()] > last.number
			period.seeAgain(Window{period.seen.Earliest, last.taken.Latest}, now.taken, hasRestarted)
		}
		h.addSighting(period, now)
		for _, record := range records {
			period.prolong(now, record)
		}
		h.followRiskOf(period, now, records)
	}
	return events
}

// assignToIncidents decides where each of the given errors of the observation now is reported: as a
// part of the outage, as the effect of another error, or as an incident of its own
// (ErrorPeriod.standsAlone). It returns the periods of these errors.
func (h *historian) assignToIncidents(now *observation, errors []shownError) currentErrors {
	current := currentErrors{byIdentity: make(map[string]*ErrorPeriod)}
	periods := make(map[string]*ErrorPeriod) // by fingerprint
	for _, shown := range errors {
		periods[shown.Fingerprint] = h.open[shown.Identity()]
	}
	causesUnavailability := now.causesOfUnavailability(errors)
	for _, shown := range errors {
		period := h.open[shown.Identity()]
		current.byIdentity[shown.Identity()] = period
		affectsAvailability := period.isAboutService || causesUnavailability[shown.Fingerprint]
		// A risk to data outlasts the outage that it causes, so it never counts as a mere part of that
		// outage.
		isPartOfOutage := now.showsOutage() && affectsAvailability && period.Impact != ImpactData
		causes := period.accountableCauses(shown.Finding.CausedBy, periods)
		switch {
		case isPartOfOutage:
			current.ofOutage = appendOnce(current.ofOutage, period)
		case len(causes) > 0:
			for _, cause := range causes {
				cause.effects = appendOnce(cause.effects, period)
			}
		default:
			period.standsAlone = true
		}
	}
	slices.SortStableFunc(current.ofOutage, compareErrors)
	return current
}

// causesOfUnavailability finds the errors about availability among the given errors, and returns
// the set of the fingerprints of their direct causes.
func (o *observation) causesOfUnavailability(errors []shownError) map[string]bool {
	causes := make(map[string]bool)
	for _, shown := range errors {
		if o.state.IsAboutService(shown.Rule) {
			for _, fingerprint := range shown.Finding.CausedBy {
				causes[fingerprint] = true
			}
		}
	}
	return causes
}

// accountableCauses returns the errors that cause p, and in whose incidents p may be reported as an
// effect (see accountsFor). causedBy lists the fingerprints of all causes of p, and periods maps
// fingerprints to the current errors.
func (p *ErrorPeriod) accountableCauses(causedBy []string, periods map[string]*ErrorPeriod) (causes []*ErrorPeriod) {
	for _, fingerprint := range causedBy {
		if cause := periods[fingerprint]; cause != nil && cause != p && cause.accountsFor(p) {
			causes = append(causes, cause)
		}
	}
	return causes
}

// accountsFor reports whether effect, an error that p causes, may be reported as a part of the
// incident of p. It may not if that would hide a risk to data, or would hide an unsuppressed error
// behind a suppressed one.
func (p *ErrorPeriod) accountsFor(effect *ErrorPeriod) bool {
	hidesRisk := effect.Impact == ImpactData && p.Impact != ImpactData
	hidesError := p.Suppressed && !effect.Suppressed
	return !hidesRisk && !hidesError
}

func appendOnce(list []*ErrorPeriod, period *ErrorPeriod) []*ErrorPeriod {
	if slices.Contains(list, period) {
		return list
	}
	return append(list, period)
}

// begin opens the period of an error that first appears in now, and returns its "error began"
// event. records are all findings of the error, such as logs that are not writable for different
// reasons. changes is as for followErrors.
func (h *historian) begin(now *observation, records []shownError, changes []Event) Event {
	record := records[0]
	period := &ErrorPeriod{
		Rule:           record.Rule,
		Fingerprint:    record.Identity(),
		Period:         Period{Title: now.titleOf(records), Impact: ImpactOther, Suppressed: record.Suppressed},
		CausedBy:       record.Finding.CausedBy,
		lacksCause:     true,
		isAboutService: now.state.IsAboutService(record.Rule),
		isAboutMember:  record.IsAboutAbsentMember() && record.Affected.Unit == lint.SegmentUnit,
	}
	if record.IsFromComparison {
		period.baseline = h.previous
		// The nodes configuration neither describes nor dates such an error.
		period.isAboutMember = false
	}
	period.told = make(claims)
	period.told.add(now, records)
	period.first = maps.Clone(period.told)
	h.open[period.Fingerprint] = period
	h.errors = append(h.errors, period)
	if id := record.Subject.Node; id != nil {
		h.rememberName(*id, "")
		period.Node = cluster.OptionalNodeID(*id)
		period.Name = h.label(*id, now.taken)
	}
	period.NodeState = wording.If(record.Rule == lint.RuleNodeDead, "down")
	description := period.Title
	before := h.lastWitness(func(o *observation) bool { return o.state.WouldShow(record.Record, now.state) })
	if period.isAboutMember {
		period.NodeState = now.absenceOf(period.nodeID())
		needed := now.state.Tally(record.Affected.Untrimmed())
		segments := needed.String()
		period.Title = fmt.Sprintf("%s was %s while %s still needed it",
			period.Name, period.NodeState, segments)
		description = "still in the " + wording.Plural(needed.Total(), "nodeset of ", "nodesets of ") + segments
		if before != nil && (pair{before, now}).hadLeftEarlier(period.nodeID()) {
			period.Title = fmt.Sprintf("%s, %s earlier, was needed again by %s",
				period.Name, period.NodeState, segments)
		}
	}
	period.dateBeginning(pair{before, now}, record.Record, changes)
	label := "error" + wording.If(period.Suppressed, " (suppressed)")
	return period.newEvent(period.Began, kindErrorBegan, label+": "+description)
}

// dateBeginning sets p.Began and p.Changes for a new error. captures.after is the first capture
// that shows the error. captures.before is the last earlier capture that would have shown it, or
// nil.
func (p *ErrorPeriod) dateBeginning(captures pair, record statediff.Record, changes []Event) {
	before, now := captures.before, captures.after
	isFromThePast := now.isStale() && now.state.IsAboutData(record.Rule)
	if before == nil || isFromThePast {
		p.Began = Window{Latest: now.taken.Latest}
		return
	}
	p.Began = captures.findingsWindow()
	if p.isAboutMember && before.hasRegularMember(p, record.Affected) {
		p.Began = captures.nodesWindow()
	}
	for _, isClose := range []func(*Event) bool{
		p.isOfSameNode,
		func(e *Event) bool { return !e.IsDetail },
		func(e *Event) bool { return !e.isConclusion },
	} {
		if len(p.Changes) == 0 {
			p.Changes = markKeyChanges(changes, isClose)
		}
	}
}

// addSighting adds the observation now, which shows the error, to period.sightings: the captures
// with which later ones are compared to detect the end of the error. It drops the sightings that
// the new one supersedes.
//
// If the observation lacks the evidence for a part of the error, existing sightings stay as they
// are. Otherwise the end of the visible part would count as the end of the whole error.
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

// hasGrown reports whether the error p affects segments, logs or partitions in the later
// observation of s that it did not affect in the earlier one.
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

// hadLeftEarlier reports whether the given node, which is absent in the later observation, was
// already removed or disabled in the earlier one. A new error about the node then means that its
// segments have returned, as after a restore.
func (p pair) hadLeftEarlier(id cluster.NodeID) bool {
	was, is := p.before.Snapshot.Nodes.Get(id), p.after.Snapshot.Nodes.Get(id)
	if was == nil || is == nil {
		return false
	}
	stayedDisabled := !is.Removed && was.StorageState == is.StorageState
	return was.Removed || stayedDisabled
}

// hasRegularMember reports whether o shows no finding for the error period, although the node that
// the error is about is in the nodeset of one of the given segments. If so, the error began or
// ended with a change of the nodes configuration, and not with a change of the log metadata.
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

func (p *ErrorPeriod) isOfSameNode(e *Event) bool { return p.Node != 0 && e.Node == p.Node }

// markKeyChanges returns the titles of the first maxChangesPerError events in changes for which
// matches is true. It clears their IsDetail, so that the report does not omit them.
func markKeyChanges(changes []Event, matches func(*Event) bool) (titles []string) {
	for i := 0; i < len(changes) && len(titles) < maxChangesPerError; i++ {
		if e := &changes[i]; matches(e) {
			e.IsDetail = false
			titles = append(titles, e.Title)
		}
	}
	return titles
}

// prolong extends the period p to the current observation, now. record is one of the findings of
// the error in that observation. prolong updates the affected segments, logs and partitions of p,
// and its Impact, apart from what followRiskOf decides.
func (p *ErrorPeriod) prolong(now *observation, record shownError) {
	if p.last != now {
		p.dateTrim()
		p.partitions, p.logCount, p.lastSegments = nil, 0, lint.Set{}
	}
	p.seeIn(now)
	p.Resolution, p.doubt = "", record.HiddenBy
	p.Suppressed = p.Suppressed && record.Suppressed
	p.lacksCause = p.lacksCause && record.Finding.LacksCause()
	errors := record.Affected.Untrimmed().Filter(func(r lint.Range) bool { return r.Severity > lint.Note })
	switch record.Affected.Unit {
	case lint.SegmentUnit:
		p.segments = lint.Union(p.segments, record.Affected)
		p.lastSegments = lint.Union(p.lastSegments, errors)
	case lint.LogUnit:
		p.logCount += errors.Len()
	case lint.PartitionUnit:
		for element := range errors.Elements {
			p.partitions = append(p.partitions, cluster.PartitionID(element.First))
		}
		p.partitions = lists.SortedUnion(p.partitions)
	}
	switch {
	case p.doubt != statediff.NoDoubt:
		p.Impact, p.Ending, p.Resolution = ImpactData, Undecided, p.doubt.Clause()
	case now.showsOutage() && p.isAboutService && p.Rule != lint.RuleNodeDead:
		p.Impact = ImpactOutage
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

// change returns how the finding of the error p changed between the two observations of s, if it
// had a change of the given kind. Otherwise it returns nil.
func (s *step) change(p *ErrorPeriod, kind statediff.ChangeKind) *statediff.FindingChange {
	for _, change := range s.findings[p.Fingerprint] {
		if change.Kind == kind {
			return &change
		}
	}
	return nil
}

// foldEffects merges the event of each error into the event of the error that caused it, if both
// happened between the same two captures.
//
// changes are the other events between these captures. If one of them reports that a node went
// down, and a new node-dead error reports the same, foldEffects marks the change as repeated so
// that it is not printed.
func foldEffects(errorEvents, changes []Event) {
	type key struct {
		isEnd       bool
		fingerprint string
	}
	byError := make(map[key]*Event)
	isReportedDown := make(map[cluster.OptionalNodeID]bool)
	for i := range errorEvents {
		e := &errorEvents[i]
		if e.isNewErrorState() && !e.IsDetail || e.Kind == kindErrorEnded {
			byError[key{e.Kind == kindErrorEnded, e.Error}] = e
		}
		if e.Kind == kindErrorBegan && e.period.Rule == lint.RuleNodeDead {
			isReportedDown[e.Node] = true
			e.transition = wentDown
		}
	}
	causesOf := func(e *Event) []*Event {
		isEnd := e.Kind == kindErrorEnded
		if byError[key{isEnd, e.Error}] != e {
			return nil
		}
		causes := lists.Map(e.errorState.causedBy, func(cause string) *Event { return byError[key{isEnd, cause}] })
		return lists.Filter(causes, func(cause *Event) bool { return cause != nil && cause.Window.isWithin(e.Window) })
	}
	for i := range errorEvents {
		e := &errorEvents[i]
		for _, cause := range slices.Backward(causesOf(e)) {
			if len(causesOf(cause)) == 0 {
				cause.addEffect(e)
				break
			}
		}
	}
	for i := range changes {
		if e := &changes[i]; e.transition == wentDown && isReportedDown[e.Node] {
			e.markRepeated()
		}
	}
}

// addEffect appends the title of the error in effect to e.Effect, and marks effect as repeated, so
// that it gets no row of its own.
func (e *Event) addEffect(effect *Event) {
	isEnd := effect.Kind == kindErrorEnded
	words := wording.If(isEnd && e.Effect == "", "ended too: ") + effect.errorState.title +
		" [" + effect.period.Rule + "]"
	e.Effect = joinEffects(e.Effect, words)
	if !isEnd && effect.period.Impact == ImpactOutage {
		e.CausedOutage = true
	}
	effect.markRepeated()
}

// beginIn narrows p.Began to the given window, which comes from the server logs.
func (p *ErrorPeriod) beginIn(logged Window) { p.Began = p.Began.narrowedTo(logged) }

// endIn narrows p.Ended to the given window, which comes from the server logs. If the captures do
// not show an end, it marks the error as Resolved. It does nothing if the window has no upper
// bound.
func (p *ErrorPeriod) endIn(logged Window) {
	if logged.Latest == 0 {
		return
	}
	if !p.HasEnded() {
		p.Ending, p.Ended, p.Resolution = Resolved, Window{Earliest: p.LastSeen}, "resolved, as the server logs show"
	}
	p.Ended = p.Ended.narrowedTo(Window{logged.Earliest, max(logged.Latest, p.LastSeen)})
}
