package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/text"
)

// A CaptureSummary describes the captures of one cluster.
type CaptureSummary struct {
	// Count is the number of captures, and Checked that of those that are in no gap.
	Count   int `json:"count"`
	Checked int `json:"checked"`
	// Window is the time from the first to the last checked capture, as far as they are dated.
	Window Window `json:"window"`
	// Newest is the name of the last checked capture. EndsInGap is true if others follow it.
	Newest    string `json:"newest,omitempty"`
	EndsInGap bool   `json:"ends_in_gap,omitempty"`
	// Misdated is a capture whose name has no time zone, and a time that the metadata contradicts.
	// If it is set, such names only order the captures, and date nothing.
	Misdated string `json:"misdated,omitempty"`
	// MayBeLocal is the first capture whose name has no time zone, and would explain why the
	// metadata goes back if it were in local time.
	MayBeLocal string `json:"may_be_local,omitempty"`
	// MayBeCopy has the first two captures between which the metadata goes back as after a restore,
	// but whose names are not of one series. One of them may be from a copy of the cluster.
	MayBeCopy []string `json:"may_be_copy,omitempty"`
	// ClockConflict is the first capture whose modified_at lies outside the time since the capture
	// before it, and thus dates nothing.
	ClockConflict string `json:"clock_conflict,omitempty"`
	// Unordered is the first capture that differs from the one before it, but follows it only by name.
	Unordered string `json:"unordered,omitempty"`
}

// A SeriesGap is a run of consecutive captures that are no evidence of a repair: they are
// unreadable or incomplete. What a single capture lacks is a documents.Gap.
type SeriesGap struct {
	// Capture is the name of the first of Count captures, and Reason says what is wrong with it.
	Capture string `json:"capture"`
	Reason  string `json:"reason"`
	Count   int    `json:"count"`
	// Window is when the captures were taken.
	Window Window `json:"window"`
}

// A history is what the captures of one cluster show.
type history struct {
	summary CaptureSummary
	events  []Event
	errors  []*ErrorPeriod
	gaps    []SeriesGap
	span    Window // of the captures and of events
	rosters rosterList
	// removedBy has, for the nodes that the server logs mention, the time of the first capture that
	// shows the node as removed permanently.
	removedBy map[cluster.NodeID]Time
	captured  captureFacts
}

// captureFacts is what a timeline keeps of its captures, apart from its exported fields.
type captureFacts struct {
	// served has the times of the captures that observed the cluster without an outage, in order.
	// intact has those of them that show no risk to data either.
	served, intact []Window
	// outages has an entry for each capture that shows an outage, in order. risks are the risks to
	// data that no error reports.
	outages, risks []*Incident
	// discontinuities are the restores and the replacements of the cluster.
	discontinuities []*discontinuity
	// names has the names that each node had in the captures, the latest last.
	names              map[cluster.NodeID][]text.Untrusted
	partitions         int  // the number of partitions, or 0 without captures
	reliesOnModifiedAt bool // see pair.reliesOnModifiedAt
	newest             Time // when the last capture began, or 0
	lastChecked        checkOutcome
}

// A checkOutcome is what the rules found in one capture.
type checkOutcome struct {
	isExport      bool // the capture has no live state
	hasErrors     bool // the capture shows errors by itself
	reportsErrors bool // check reports errors in it, even outdated ones
}

// A historian adds the captures of one cluster to a history, oldest first. It retains only a few
// recent observations, and those that the open errors and incidents refer to.
type historian struct {
	history
	logs    *logIndex
	series  Series
	lineage statediff.Lineage
	// lastSample is the capture that was added last, or nil.
	lastSample *Sample
	// lastStored is the last capture that showed the versions of the metadata store, or nil.
	// storedByNaming has the same for each form of names.
	lastStored     *Sample
	storedByNaming map[naming]*Sample
	// lastRestore is the number of the last capture in which one of those versions fell, or 0.
	lastRestore int
	// latest is the last observation. Another capture with the content repeatable only prolongs it.
	latest     *observation
	repeatable *content
	// previous is the observation from which the next changes count. For the changes of the log
	// metadata, that is previousLogs, which differs only if previous.lagsInLogs.
	previous, previousLogs *observation
	// witnesses has the last checked observation for each kind of evidence, oldest first.
	witnesses []*observation
	// steps caches the steps to the observation that is being added.
	steps map[pair]*step
	// trimmed has the segments that a capture showed below their trim points.
	trimmed lint.Set

	open               map[string]*ErrorPeriod // by fingerprint
	hasEnded           map[string]bool         // by fingerprint
	endedOutages       int                     // how many of captured.outages have ended
	openLoss, openRisk *Incident               // see followRisks
	storedVersions     map[string]versionRange // by metadata key
	restartedIn        map[cluster.NodeID]int  // see recordRestarts
	isRestoreTold      map[Time]bool           // by the time of a restore in logs; see dateByLogs
	position           Time                    // the highest Event.position so far
}

// readHistory checks the captures of series in order, and compares each with the earlier ones. logs
// names nodes, and dates changes.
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
			h.addDiscontinuity(&discontinuity{when: exactly(r.at), logged: r.evidence})
		}
	}
	h.finish()
	return h.history
}

// finish adds the events that only the whole series decides, and frees all captures.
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

// addSamples adds the captures in order. Equal neighbors share one check.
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

// needsOnly reports whether s can be added without a check other than checked.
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

// observe adds the events of a capture. It returns why the capture is a gap, or "".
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
	if isRestore {
		h.forgetLostHistory(now)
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

// relate returns how sample continues the series, and adds an event if its metadata is older.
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

// doubtOrder records how the names of two captures can explain that after seems to go back behind
// before. own is the previous capture that is named like after. Either may be nil. isRestore is
// true if the report speaks of a restore. The order stays as it is, because that restore may be
// real.
func (c *CaptureSummary) doubtOrder(before, after, own *Sample, isRestore bool) {
	isFallInOwnSeries := own != nil && (own == before || after.hasOlderDocumentThan(own))
	if before == nil || after.pattern != "" && isFallInOwnSeries {
		return // the captures of one job have one clock and one cluster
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

// forgetLostHistory prepares for restored, the first capture after a restore, and those that
// follow. They can reuse the index of a trimmed segment, but not for one with an absent member.
// They can also observe service, even if their versions never catch up.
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

// recordRestarts keeps in restartedIn, for each node and for anyNode, the number of the last
// capture whose changes include a restart. Unlike a time, that also places the restart of an
// undated capture.
func (h *historian) recordRestarts(now *observation, changes []Event) {
	for i := range changes {
		if e := &changes[i]; e.transition == restarted {
			h.restartedIn[cluster.NodeID(e.Node)], h.restartedIn[anyNode] = now.number, now.number
		}
	}
}

// canBeBaseline reports whether changes are counted up to now, and then from it. A stale capture is
// skipped, and so is an incomplete one after a complete one: their neighbours are compared instead.
func (h *historian) canBeBaseline(now *observation) bool {
	isLessComplete := h.previous.isChecked() && !now.isChecked()
	return !now.isStale() && !isLessComplete
}

// keepAsWitness keeps now, if it is complete and current, to show that later errors had not begun
// yet. It replaces the witness that has the same kind of evidence.
func (h *historian) keepAsWitness(now *observation) {
	if now.isChecked() && !now.isStale() {
		h.witnesses = append(slices.DeleteFunc(h.witnesses, now.hasSameEvidenceAs), now)
		h.witnesses = slices.Delete(h.witnesses, 0, max(0, len(h.witnesses)-maxWitnesses))
	}
}

// recordHealthyTime adds the time of now to served if the cluster was available, and also to intact
// if no data was at risk. These times end the incidents that only server logs show.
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

// maxWitnesses limits the captures that stay in memory to date the beginning of later errors.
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

// step is newStep with a cache.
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

// A discontinuity is a place where the input goes on with older metadata, with rewound logs, or with
// another cluster.
type discontinuity struct {
	statediff.Continuity
	capture string // the name of the first capture after it; empty if server logs show it first
	when    Window
	// rewound has the logs that went back although no version fell. Continuity is then zero.
	rewound []cluster.LogID
	// logged is restore.evidence if the server logs show a restore, and otherwise empty.
	logged string
	// replaced is the earlier of the two clusters if the input goes on with another one, or else nil.
	replaced *clusterInputs
	// undoes is set if the series returns to an earlier cluster. It is where that was replaced.
	undoes *discontinuity
}

// describe returns the discontinuity without a final full stop.
func (d *discontinuity) describe() string {
	switch {
	case d.undoes != nil:
		return wording.JoinNonEmpty(": ", d.capture,
			"This is the earlier cluster again. It lacks anything that was written to the other one")
	case len(d.rewound) > 0:
		return wording.NounWithIDs("log", d.rewound) + wording.Plural(len(d.rewound), " was", " were") +
			" rewound, as after a restore"
	case d.Has(statediff.OlderInStore):
		falls := lists.Map(d.OlderDocuments, statediff.OlderDocument.String)
		return strings.Join(falls, " and ") + ", as after a restore"
	case d.logged != "":
		return "the cluster went back to an earlier state, as after a restore (" + d.logged + ")"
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
	h.addEvents(h.newChange(d.when, 0, kind, d.describe()))
	if d.IsOtherCluster() || d.Has(statediff.OlderInStore) || d.isRewind() {
		h.captured.discontinuities = append(h.captured.discontinuities, d)
	}
}

// isRewind reports whether the cluster itself went back. A fallen version alone does not prove that,
// because an export may be outdated.
func (d *discontinuity) isRewind() bool { return len(d.rewound) > 0 || d.logged != "" }

// dateByLogs gives d, a restore that captures show, the time and the evidence of the same restore in
// the server logs, if they show it. That makes the two one incident. It returns d.
func (h *historian) dateByLogs(d *discontinuity) *discontinuity {
	restores := h.logs.restores
	if d.when.Latest != 0 { // captures without dates are ordered by their versions, which a restore confuses
		restores = startingBetween(restores, d.when.Earliest, d.when.Latest+second)
	}
	for _, r := range restores {
		if !h.isRestoreTold[r.at] {
			h.isRestoreTold[r.at], d.when, d.logged = true, exactly(r.at), r.evidence
			break
		}
	}
	return d
}

// addRewind adds a discontinuity, and returns true, if now has rewound logs that no fallen version
// has revealed since the previous observation.
func (h *historian) addRewind(now *observation) bool {
	if h.previous == nil || h.lastRestore > h.previous.number || !h.canBeBaseline(now) {
		return false
	}
	logs := statediff.RewoundLogs(h.previous.state, now.state)
	if len(logs) > 0 {
		h.addDiscontinuity(h.dateByLogs(&discontinuity{when: pair{h.previous, now}.window(), rewound: logs}))
	}
	return len(logs) > 0
}

// A versionRange is the first and the last version of a document in the history of the stores.
type versionRange struct{ first, last cluster.Version }

// addStoreHistory adds the changes between the old values that copies of a metadata store retain.
// Rules do not run on those values, because a store retains each document for a different time.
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

// isInStoreHistory reports whether addStoreHistory has added the change of a step between
// two captures.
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
