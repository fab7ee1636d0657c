package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/text"
)

// A CaptureSummary describes the captures of one cluster.
type CaptureSummary struct {
	// Count is the number of captures, and Checked is how many of them could be checked.
	Count   int `json:"count"`
	Checked int `json:"checked"`
	// Window is the time from the first to the last checked capture, as far as they are dated.
	Window Window `json:"window"`
	// Newest is the name of the last checked capture. EndsInGap is true if others follow it.
	Newest    string `json:"newest,omitempty"`
	EndsInGap bool   `json:"ends_in_gap,omitempty"`
	// Misdated is the name of a capture, if that name gives a time without a time zone and the
	// metadata contradicts this time. If it is set, all such names are used only to order the
	// captures, and not to date them.
	Misdated string `json:"misdated,omitempty"`
	// YearLast is the name of the first capture that is undated because that name has the year last.
	YearLast string `json:"year_last,omitempty"`
	// MayBeLocal is the first capture name that gives a time without a time zone, and that could
	// explain why the metadata seems to go back if this is a local time.
	MayBeLocal string `json:"may_be_local,omitempty"`
	// MayBeCopy lists the first two captures between which the metadata goes back as after a restore,
	// but whose names do not follow the same pattern. One of them may be from a copy of the cluster.
	MayBeCopy []string `json:"may_be_copy,omitempty"`
	// ClockConflict is the name of the first capture whose modified_at does not lie between the
	// previous capture and this one. That timestamp was ignored.
	ClockConflict string `json:"clock_conflict,omitempty"`
	// Unordered is the name of the first capture that differs from the previous one, although only the
	// alphabetical order of their names puts it later.
	Unordered string `json:"unordered,omitempty"`
}

// A SeriesGap is a run of consecutive captures that could not be checked, because they are
// unreadable or incomplete. They cannot show that an error has ended. (A documents.Gap, in
// contrast, is something that a single capture lacks.)
type SeriesGap struct {
	// Capture is the name of the first of Count captures, and Reason says what is wrong with it.
	Capture string `json:"capture"`
	Reason  string `json:"reason"`
	Count   int    `json:"count"`
	// Window is when the captures were taken.
	Window Window `json:"window"`
}

// A history is the result of readHistory: the events, errors and gaps in the captures of one
// cluster.
type history struct {
	summary CaptureSummary
	events  []Event
	errors  []*ErrorPeriod
	gaps    []SeriesGap
	span    Window // covers the captures and the events
	rosters rosterList
	// removedBy maps each permanently removed node to the time of the first capture that shows it as
	// removed. It contains only nodes that the server logs mention.
	removedBy map[cluster.NodeID]Time
	captured  captureFacts
}

// captureFacts holds the facts from the captures that a Timeline needs in addition to its exported
// fields.
type captureFacts struct {
	newestPath string // the result of Series.PathOf for CaptureSummary.Newest
	// served lists, in order, the times of the captures that observed the cluster serving requests.
	// intact is the subset that also shows no risk to data.
	served, intact []Window
	// outages contains one entry for each capture that shows an outage, in order. risks are the risks
	// to data that the health of a capture shows, but no error reports.
	outages, risks []*Incident
	// discontinuities are the restores and the replacements of the cluster.
	discontinuities []*discontinuity
	// names lists the names that each node had in the captures, the latest last.
	names              map[cluster.NodeID][]text.Untrusted
	partitions         int  // the number of partitions, or 0 without captures
	reliesOnModifiedAt bool // see pair.reliesOnModifiedAt
	hasUndated         bool // several captures have their order only from their metadata
	newest             Time // when the last capture began, or 0
	lastChecked        checkOutcome
}

// A checkOutcome summarizes whether the rules found errors in one capture.
type checkOutcome struct {
	isExport      bool // the capture has no live state
	hasErrors     bool // it shows current errors, without any comparison
	reportsErrors bool // the command check reports errors, perhaps outdated
}

// A historian builds a history from the captures of one cluster, oldest first. To save memory, it
// retains only a few recent observations, and those that the open errors and incidents refer to.
type historian struct {
	history
	logs    *logIndex
	series  Series
	lineage statediff.Lineage
	// lastSample is the capture that was added last, or nil.
	lastSample *Sample
	// lastStored is the last capture whose versions were read from the metadata store and not from a
	// cache, or nil. storedByNaming holds the last such capture for each naming.
	lastStored     *Sample
	storedByNaming map[naming]*Sample
	// lastRestore is the number of the first capture after the last restore, or 0. Captures are
	// numbered from 1.
	lastRestore int
	// checkpoints has an element for each capture that no restore is known to have undone, in
	// order.
	checkpoints []checkpoint
	// latest is the last observation. If the next capture has the same content as repeatable, it is
	// not processed again, and only updates the time of latest.
	latest     *observation
	repeatable *content
	// previous is the observation with which the next one is compared. previousLogs is the same for
	// changes of the log metadata. The two differ only if previous.lagsInLogs is true.
	previous, previousLogs *observation
	// witnesses holds the last checked observation for each kind of evidence, oldest first. See
	// keepAsWitness.
	witnesses []*observation
	// steps caches the comparisons of earlier observations with the one that is being added.
	steps map[pair]*step
	// trimmed is the set of segments that some capture showed below the trim point of their log.
	trimmed lint.Set

	open               map[string]*ErrorPeriod // by fingerprint
	hasEnded           map[string]bool         // by fingerprint
	endedOutages       int                     // how many of captured.outages have ended
	openLoss, openRisk *Incident               // see followRisks
	storedVersions     map[string]versionRange // by metadata key
	restartedIn        map[cluster.NodeID]int  // see recordRestarts
	isRestoreTold      map[Time]bool           // the logged restores that dateByLogs has matched
	position           Time                    // the highest Event.position so far
}

// A checkpoint is the part of a capture that is kept to decide whether a later restore erased its
// state.
type checkpoint struct {
	state   *statediff.State // see statediff.State.Checkpoint
	takenBy Time             // 0 if the capture has no date
}

// readHistory checks the captures of series in order, compares each with the earlier ones, and
// returns what they show. replacements are the times at which the cluster replaced another or was
// replaced. logs supplies the names of nodes, the exact times of changes, and the logged restores.
func readHistory(series Series, replacements []*discontinuity, logs *logIndex) history {
	h := &historian{
		logs:           logs,
		series:         series,
		steps:          make(map[pair]*step),
		open:           make(map[string]*ErrorPeriod),
		hasEnded:       make(map[string]bool),
		storedVersions: make(map[string]versionRange),
		restartedIn:    make(map[cluster.NodeID]int),
		isRestoreTold:  make(map[Time]bool),
		storedByNaming: make(map[naming]*Sample),
	}
	h.removedBy = make(map[cluster.NodeID]Time)
	h.captured.names = make(map[cluster.NodeID][]text.Untrusted)
	samples := inOrder(series.Samples)
	if i := slices.IndexFunc(samples, func(s *Sample) bool { return !s.isDated() && dated.HasYearLast(s.name) }); i >= 0 {
		h.summary.YearLast = samples[i].name
	}
	h.captured.hasUndated = len(lists.Filter(samples, func(s *Sample) bool { return !s.isDated() && s.hasVersions() })) > 1
	if misdated := findMisdated(samples); misdated != nil {
		h.summary.Misdated = misdated.name
		samples = withoutLocalTimes(samples)
	}
	h.addStoreHistory(samples)
	h.addSamples(samples)
	for _, replacement := range replacements {
		h.addDiscontinuity(replacement)
	}
	for _, r := range logs.restores {
		if !h.isRestoreTold[r.at] {
			h.addDiscontinuity(&discontinuity{when: exactly(r.at), logged: &r, undoneAt: r.undoneAt})
		}
	}
	h.finish()
	return h.history
}

// finish adds the events that are known only after the last capture: the gaps, and the errors whose
// end is undecided. It then releases all captures, and sorts the events.
func (h *historian) finish() {
	for _, gap := range h.gaps {
		more := wording.If(gap.Count > 1, " and the next "+wording.GroupDigits(gap.Count-1))
		e := h.newChange(gap.Window, 0, kindGap, "gap: could not check "+gap.Capture+more+": "+gap.Reason)
		e.gapReason = gap.Reason
		h.addEvents(e)
	}
	for _, period := range lists.SortedEntries(h.open) {
		isHiddenFromStart := period.baseline != nil && period.doubt.HidesAbsence()
		if period.Ending == Undecided && !isHiddenFromStart {
			e := period.newEvent(period.vanished, kindErrorUndecided, "undecided: "+period.Resolution)
			e.IsDetail = len(period.CausedBy) > 0
			h.addEvents(e)
		}
		period.release()
	}
	for _, incident := range slices.Concat(h.captured.outages, h.captured.risks) {
		incident.releaseCapture()
	}
	slices.SortStableFunc(h.events, comparePositions)
}

// addSamples checks the given captures, and adds them in order. Consecutive captures with the same
// content are checked only once.
func (h *historian) addSamples(samples []*Sample) {
	readable := lists.Filter(samples, func(s *Sample) bool { return s.failure == "" })
	sources := slices.Compact(lists.Map(readable, func(s *Sample) string { return s.source }))
	if len(sources) > 0 {
		for checked := range h.series.Check(sources) {
			for len(samples) > 0 && samples[0].needsOnly(checked) {
				h.addSample(samples[0], checked)
				samples = samples[1:]
			}
		}
	}
	for _, unreadable := range samples {
		h.addSample(unreadable, Checked{})
	}
}

// needsOnly reports whether checked, a result of Series.Check, is all that is needed to add s to
// the history. That is so if checked is the result for the content of s, or if s is unreadable and
// needs no result.
func (s *Sample) needsOnly(checked Checked) bool { return s.failure != "" || s.source == checked.Name }

// addSample adds the next capture, as checked or as part of a gap.
func (h *historian) addSample(sample *Sample, checked Checked) {
	taken := sample.taken
	h.summary.Count++
	h.captured.newest = taken.Earliest
	h.span = h.span.including(taken.Earliest, taken.Latest)
	reason := h.observe(sample, checked)
	h.lastSample = sample
	if reason == "" {
		h.summary.Checked++
		h.summary.Window = h.summary.Window.including(taken.Earliest, taken.Latest)
		h.summary.Newest = sample.name
		h.summary.EndsInGap = false
		return
	}
	if !h.summary.EndsInGap {
		h.gaps = append(h.gaps, SeriesGap{Capture: sample.name, Reason: reason})
	}
	h.summary.EndsInGap = true
	gap := &h.gaps[len(h.gaps)-1]
	gap.Count++
	gap.Window = gap.Window.including(taken.Earliest, taken.Latest)
}

// observe compares a checked capture with the earlier ones, and adds its events. If the capture
// could not be checked completely, it returns the reason, and otherwise "".
func (h *historian) observe(sample *Sample, checked Checked) (gapReason string) {
	if sample.failure != "" {
		return sample.failure
	}
	lastStored, lastOfSeries := h.lastStored, h.storedByNaming[sample.naming]
	continuity := h.relate(sample)
	if sample.content == h.repeatable {
		h.latest.seenAt(sample.taken)
		h.latest.number = h.summary.Count
		return h.latest.state.Unchecked.Outcome().Reason
	}
	h.repeatable = nil
	if checked.Err != nil {
		return checked.Err.Error()
	}
	now := newObservation(checked.Result, sample.taken)
	now.number = h.summary.Count
	now.continuity = continuity
	now.lagsInLogs = len(continuity.OlderDocuments) == 1 && continuity.Has(statediff.OlderByOverlap) &&
		continuity.OlderDocuments[0].Kind == documents.BifrostConfig &&
		h.previous != nil && now.state.Versions.Nodes > h.previous.state.Versions.Nodes
	isRestore := continuity.Has(statediff.OlderInStore) || h.addRewind(now)
	if continuity.Has(statediff.OlderInStore) && h.previous != nil {
		if rewind := statediff.FindRewind(h.previous.state, now.state); !rewind.IsDeletion {
			h.lastDiscontinuity().rewind = rewind // it may prove that the export is not outdated
		}
	}
	if isRestore {
		h.dateLostWrites(now)
		h.forgetLostHistory(now)
	}
	if !now.isStale() {
		h.checkpoints = append(h.checkpoints, checkpoint{now.state.Checkpoint(), now.taken.Latest})
	}
	if isRestore || continuity.Has(statediff.OlderInCache) {
		h.summary.doubtOrder(lastStored, sample, lastOfSeries, isRestore)
	} else if !continuity.IsOlder() && h.lastSample != nil && sample.hasOlderDocumentThan(h.lastSample) {
		h.summary.doubtOrder(h.lastSample, sample, lastOfSeries, false) // a node had cached newer metadata
	}
	now.state = now.state.WithTrimmed(h.trimmed)
	h.trimmed = lint.Union(h.trimmed, now.state.TrimmedSegments())
	if h.previous != nil && (pair{h.previous, now}).isModifiedOutside() {
		h.summary.ClockConflict = cmp.Or(h.summary.ClockConflict, sample.name)
	}
	if h.previous != nil && (pair{h.previous, now}).reliesOnModifiedAt() {
		h.captured.reliesOnModifiedAt = true
	}
	eventsBefore := len(h.events)
	h.addObservation(now)
	if len(h.events) > eventsBefore && h.lastSample != nil && sample.isUnorderedWith(h.lastSample) {
		h.summary.Unordered = cmp.Or(h.summary.Unordered, sample.name)
	}
	if !continuity.IsOlder() {
		h.repeatable = sample.content
	}
	return now.state.Unchecked.Outcome().Reason
}

// relate compares the metadata versions of sample with those of the earlier captures, and returns
// the result. It also adds a discontinuity in two cases: if the metadata store went back to older
// versions, or if sample contains an outdated document from the cache of a node, and the previous
// observation was not outdated in the same way.
func (h *historian) relate(sample *Sample) statediff.Continuity {
	stamp := sample.ownStamp()
	continuity := h.lineage.Add(stamp)
	older := &discontinuity{Continuity: continuity, capture: sample.name, when: sample.taken}
	wasStale := h.latest != nil && slices.Equal(h.latest.continuity.OlderDocuments, continuity.OlderDocuments)
	switch {
	case continuity.Has(statediff.OlderInStore):
		h.lastRestore = h.summary.Count
		older.when = between(cmp.Or(h.lastStored, &Sample{}).taken, sample.taken)
		h.addDiscontinuity(h.dateByLogs(older))
	case continuity.Has(statediff.OlderInCache) && !wasStale:
		h.addDiscontinuity(older)
	}
	isStored := stamp.Versions.Nodes > 0 && stamp.Versions.Logs > 0 && !stamp.AreNodesCached && !stamp.AreLogsCached
	if isStored && !continuity.Has(statediff.OlderByOverlap) {
		h.lastStored, h.storedByNaming[sample.naming] = sample, sample
	}
	return continuity
}

// maxZoneOffset is the largest difference between a local time and UTC.
const maxZoneOffset = 14 * hour

// doubtOrder looks for a harmless explanation when a later capture (after) contains older metadata
// than an earlier one (before). Judging by their names, a time may be local instead of UTC, or one
// capture may be of a copy of the cluster. doubtOrder records that in c.MayBeLocal and c.MayBeCopy.
// It does not reorder the captures, because the restore may be real.
//
// own is the last earlier capture whose name has the same form as the name of the later capture.
// The parameters before and own may be nil. isRestore is true if the report presents the older
// metadata as a restore.
func (c *CaptureSummary) doubtOrder(before, after, own *Sample, isRestore bool) {
	isFallInOwnSeries := own != nil && (own == before || after.hasOlderDocumentThan(own))
	if before == nil || after.pattern != "" && isFallInOwnSeries {
		return // one recurring job uses one clock and one cluster
	}
	isClose := before.isDated() && after.isDated() && after.taken.Earliest-before.taken.Latest <= maxZoneOffset
	for _, s := range []*Sample{after, before} {
		if s.mayBeLocal && isClose {
			c.MayBeLocal = cmp.Or(c.MayBeLocal, s.name)
		}
	}
	if isRestore && c.MayBeCopy == nil && (before.pattern != after.pattern || after.pattern == "") {
		c.MayBeCopy = []string{before.name, after.name}
	}
}

func (h *historian) lastDiscontinuity() *discontinuity {
	return h.captured.discontinuities[len(h.captured.discontinuities)-1]
}

// dateLostWrites finds the first capture that the latest restore has undone, and records its time
// in the discontinuity of that restore. restored is the first capture after the restore.
func (h *historian) dateLostWrites(restored *observation) {
	d := h.lastDiscontinuity()
	for i, c := range h.checkpoints {
		if isUndone, appliedBy := statediff.IsUndone(c.state, restored.state); isUndone {
			// A name that gives only the day may be too rough to precede the restore.
			if at := earlierKnown(timeOf(appliedBy), c.takenBy); at < d.when.Latest {
				d.undoneAt = earlierKnown(d.undoneAt, at)
			}
			h.checkpoints = h.checkpoints[:i]
			return
		}
	}
}

// forgetLostHistory discards what a restore has invalidated. restored is the first capture after
// the restore.
//
// The restored cluster can reuse the index of a trimmed segment. So h.trimmed keeps only the
// segments that have an absent member in that capture.
//
// The versions of the restored cluster may never catch up with the old ones. So that a later
// capture can still end an error about availability, forgetLostHistory clears the versions in the
// full captures that showed the error (ErrorPeriod.sightings).
func (h *historian) forgetLostHistory(restored *observation) {
	h.trimmed = h.trimmed.Intersect(restored.state.AbsentMemberSegments())
	for _, period := range h.open {
		for i, sighting := range period.sightings {
			if period.isAboutService && sighting.state.HasLiveState() {
				unversioned := *sighting
				unversioned.state = new(*sighting.state)
				unversioned.state.Versions = statediff.Versions{}
				period.sightings[i] = &unversioned
			}
		}
	}
}

// addObservation adds the changes, the errors and the health of the next capture. It compares now
// with the earlier observations, and only then keeps it for the comparisons with later ones.
func (h *historian) addObservation(now *observation) {
	// The cached steps all end at now. Keeping them would keep every observation in memory.
	defer clear(h.steps)
	if !now.isStale() {
		h.rememberMembership(now)
	}
	isBaseline := h.canBeBaseline(now)
	var changes []Event
	if isBaseline {
		changes = h.changesUpTo(now)
	}
	h.recordRestarts(now, changes)
	current, errorEvents := h.followErrors(now, changes)
	h.followOutage(now, current)
	h.followRisks(now, current)
	foldEffects(errorEvents, changes)
	h.addEvents(changes...)
	h.addEvents(errorEvents...)

	h.latest = now
	if isBaseline {
		h.previous = now
	}
	if isBaseline && !now.lagsInLogs {
		h.previousLogs = now
	}
	h.keepAsWitness(now)
	h.recordHealthyTime(now)
}

// recordRestarts updates h.restartedIn, which maps each node to the number of the last capture that
// showed a restart of that node. The key anyNode is updated for every restart. Capture numbers are
// used instead of times, because a capture may be undated.
func (h *historian) recordRestarts(now *observation, changes []Event) {
	for i := range changes {
		if e := &changes[i]; e.transition == restarted {
			h.restartedIn[cluster.NodeID(e.Node)], h.restartedIn[anyNode] = now.number, now.number
		}
	}
}

// canBeBaseline reports whether the observation now should be compared with h.previous, and then
// replace it. That is not so for a stale capture (see isStale), or for an incomplete capture after
// a complete one. Such a capture is skipped, and the captures on either side of it are compared
// instead.
func (h *historian) canBeBaseline(now *observation) bool {
	isLessComplete := h.previous.isChecked() && !now.isChecked()
	return !now.isStale() && !isLessComplete
}

// keepAsWitness adds now to h.witnesses if it was checked completely and is not stale. A witness
// proves that an error which appears later had not begun yet. now replaces any witness with the
// same kind of evidence.
func (h *historian) keepAsWitness(now *observation) {
	if now.isChecked() && !now.isStale() {
		h.witnesses = append(slices.DeleteFunc(h.witnesses, now.hasSameEvidenceAs), now)
		h.witnesses = slices.Delete(h.witnesses, 0, max(0, len(h.witnesses)-maxWitnesses))
	}
}

// recordHealthyTime appends the time of now to h.captured.served if the cluster was available, and
// also to h.captured.intact if no data was at risk. Later stages use these times to end the
// incidents that only server logs show.
func (h *historian) recordHealthyTime(now *observation) {
	wasAvailable := now.canEnd() && now.state.IsServing()
	if !wasAvailable || !now.taken.isBounded() {
		return
	}
	h.captured.served = append(h.captured.served, now.taken)
	if now.state.HealthOf(statediff.DataFact).ShowsNoRisk() {
		h.captured.intact = append(h.captured.intact, now.taken)
	}
}

// maxWitnesses is the maximum length of historian.witnesses. These earlier captures are kept in
// memory so that, when an error appears, they can prove at what time it had not begun yet.
const maxWitnesses = 8

// lastWitness returns the latest of the witnesses for which matches is true, or nil.
func (h *historian) lastWitness(matches func(*observation) bool) *observation {
	for _, witness := range slices.Backward(h.witnesses) {
		if matches(witness) {
			return witness
		}
	}
	return nil
}

// lastFullCapture returns the last checked observation with live state, or nil.
func (h *historian) lastFullCapture() *observation {
	return h.lastWitness(func(o *observation) bool { return o.state.HasLiveState() })
}

// step returns the difference between two observations. The result is cached until the later
// observation has been added to the history.
func (h *historian) step(before, after *observation) *step {
	key := pair{before, after}
	if h.steps[key] == nil {
		h.steps[key] = newStep(before, after)
	}
	return h.steps[key]
}

func (h *historian) addEvents(events ...Event) {
	for _, e := range events {
		e.position = cmp.Or(e.Window.Latest, max(h.position, e.Window.Earliest))
		h.position = max(h.position, e.position)
		h.span = h.span.including(e.Window.Earliest, e.Window.Latest)
		h.events = append(h.events, e)
	}
}

// A discontinuity is a point at which the input does not continue the earlier history: the metadata
// is older than before, the replicated logs were rewound, or the cluster is a different one.
type discontinuity struct {
	statediff.Continuity
	capture string // the name of the first capture after it; empty if server logs show it first
	when    Window
	// rewind is the proof, other than a lower version, that the cluster went back.
	rewind statediff.Rewind
	// undoneAt is the time of the earliest known event that a restore erased, or 0. The backup was
	// made before that time.
	undoneAt Time
	// logged is what the server logs show of the restore, or nil.
	logged *restore
	// replaced is the earlier of the two clusters if the input goes on with another one, or else nil.
	replaced *clusterInputs
	// undoes is set if the series returns to an earlier cluster. It points to the discontinuity at
	// which that cluster was replaced.
	undoes *discontinuity
}

// describe returns the text of the event for d, without a final period.
func (d *discontinuity) describe() string {
	switch {
	case d.undoes != nil:
		return wording.JoinNonEmpty(": ", d.capture,
			"This is the earlier cluster again. It lacks anything that was written to the other one")
	case d.Has(statediff.OlderInStore):
		falls := lists.Map(d.OlderDocuments, statediff.OlderDocument.String)
		return strings.Join(falls, " and ") + ", as after a restore"
	case d.rewind.IsDeletion:
		return d.rewind.String() + ", which no trim does"
	case d.isRewind():
		evidence := d.rewind.String()
		if evidence == "" {
			evidence = d.logged.evidence
		}
		return "the cluster went back to an earlier state" +
			wording.If(d.showsOlderMetadata(), ", as after a restore") + " (" + evidence + ")"
	case d.capture == "":
		return "a node started in a different cluster, as on an empty volume (the cluster fingerprint differs)"
	}
	return d.capture + ": " + strings.TrimSuffix(strings.Join(d.Warnings(), " "), ".")
}

func (h *historian) addDiscontinuity(d *discontinuity) {
	kind := kindOlderMetadata
	if d.IsOtherCluster() {
		kind = kindOtherCluster
	}
	event := h.newChange(d.when, 0, kind, d.describe())
	event.discontinuity = d
	h.addEvents(event)
	if d.IsOtherCluster() || d.Has(statediff.OlderInStore) || d.isRewind() {
		h.captured.discontinuities = append(h.captured.discontinuities, d)
	}
}

// isRewind reports whether the captures or the server logs prove that the cluster itself went back
// to an earlier state. A lower metadata version alone does not prove that, because an export may be
// outdated.
func (d *discontinuity) isRewind() bool { return !d.rewind.IsZero() || d.logged != nil }

// showsOlderMetadata reports whether the metadata store is known to have gone back. Otherwise only
// the logs are known to have.
func (d *discontinuity) showsOlderMetadata() bool {
	return statediff.ShowsOlderMetadata(d.Continuity, d.rewind) || d.logged != nil && d.logged.isOfMetadata
}

// dateByLogs matches d, a restore that the captures show, with a restore in the server logs, and
// returns d. It picks the first logged restore that has not been matched yet and falls within
// d.when, or at any time if the captures have no dates. If there is one, it copies its exact time
// and its evidence to d, and marks it as matched so that it is not reported twice.
func (h *historian) dateByLogs(d *discontinuity) *discontinuity {
	restores := h.logs.restores
	if d.when.Latest != 0 { // captures without dates are ordered by their versions, which a restore confuses
		restores = startingBetween(restores, d.when.Earliest, d.when.Latest+second)
	}
	for _, r := range restores {
		if !h.isRestoreTold[r.at] {
			h.isRestoreTold[r.at], d.when, d.logged, d.undoneAt = true, exactly(r.at), &r, r.undoneAt
			break
		}
	}
	return d
}

// addRewind adds a discontinuity if the cluster went back to an earlier state (see
// statediff.FindRewind), and reports whether it found a restore. It compares now with the previous
// observation, and then with the witnesses, because exports may lie between two full captures. It
// skips those that precede a restore or a deletion which is already known.
func (h *historian) addRewind(now *observation) bool {
	if h.previous == nil || !h.canBeBaseline(now) {
		return false
	}
	for _, before := range slices.Backward(append(slices.Clip(h.witnesses), h.previous)) {
		if rewind := statediff.FindRewind(before.state, now.state); !rewind.IsZero() && before.number >= h.lastRestore {
			h.lastRestore = now.number
			d := &discontinuity{when: pair{before, now}.window(), rewind: rewind}
			if !rewind.IsDeletion {
				d = h.dateByLogs(d)
			}
			h.addDiscontinuity(d)
			return !rewind.IsDeletion
		}
	}
	return false
}

// A versionRange is the oldest and the newest version of one document that addStoreHistory has
// found.
type versionRange struct{ first, last cluster.Version }

// addStoreHistory adds events for past changes of the metadata. It finds them in captured databases
// of the metadata store, which retain old versions of the documents. Rules do not run on those
// versions, because a database retains each document for a different time.
func (h *historian) addStoreHistory(samples []*Sample) {
	var parts [][]stores.Value
	for _, sample := range samples {
		parts = append(parts, sample.storeValues...)
	}
	values := slices.Concat(parts...)
	// All members of a metadata cluster use the same revision numbers. Object stores have none.
	slices.SortStableFunc(values, func(a, b stores.Value) int { return cmp.Compare(a.Revision, b.Revision) })
	latest := make(map[string]*observation)
	for _, value := range values {
		snapshot := decodeStoreValue(value)
		if snapshot == nil {
			continue
		}
		version := snapshot.Documents[0].Version
		known := h.storedVersions[value.Key]
		if version <= known.last {
			continue
		}
		now := newObservation(&analyze.Result{Snapshot: snapshot}, Window{})
		h.rememberNames(snapshot)
		if before := latest[value.Key]; before != nil {
			h.addEvents(h.changesOf(newStep(before, now))...)
		}
		latest[value.Key] = now
		h.storedVersions[value.Key] = versionRange{cmp.Or(known.first, version), version}
	}
}

// isInStoreHistory reports whether addStoreHistory has already reported the given change, which is
// one of the changes between the two captures of diff.
func (h *historian) isInStoreHistory(diff *step, change *statediff.Event) bool {
	key := documentOf(change)
	stored, isStored := h.storedVersions[key]
	before := diff.before.versionOf(key)
	after := diff.after.versionOf(key)
	return isStored && stored.first <= before && before < after && after <= stored.last
}

// decodeStoreValue returns a snapshot whose only document is a value of a metadata store, or nil if
// the value is undecodable or of a kind whose changes are not reported.
func decodeStoreValue(value stores.Value) *snapshots.Snapshot {
	if value.Payload == nil || documents.KindOf(value.Key) == documents.SchemaRegistry {
		return nil
	}
	printed, err := valuejson.Render(value.Key, value.Payload)
	if err != nil {
		return nil
	}
	reader := evidence.NewReader(value.Key)
	reader.ReadStoreValue(text.FromBytes(value.Key, printed.Text), value.Key, 0)
	snapshot := reader.Capture().Snapshot
	if len(snapshot.Documents) != 1 || !snapshot.Documents[0].Complete {
		return nil
	}
	return snapshot
}
