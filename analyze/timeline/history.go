package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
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
	// Misdated is a capture whose name has a time that the metadata contradicts. If it is set,
	// names only order the captures, and date nothing.
	Misdated string `json:"misdated,omitempty"`
}

// A Gap is a run of consecutive captures that are no evidence of a repair: they are unreadable,
// incomplete, or older than their predecessor.
type Gap struct {
	// Capture is the name of the first of Count captures, and Reason says what is wrong with it.
	Capture string `json:"capture"`
	Reason  string `json:"reason"`
	Count   int    `json:"count"`
	// Window is when the captures were taken.
	Window Window `json:"window"`
}

// An observation is the checked state of a cluster, as one or more equal captures show it.
type observation struct {
	*analyze.Result
	state *statediff.State
	// taken is the time of the last of those captures that has been added.
	taken Window
}

func newObservation(result *analyze.Result, taken Window) *observation {
	o := &observation{Result: result, state: statediff.StateOf(result)}
	o.seenAt(taken)
	return o
}

// seenAt records the time of a capture, which cannot precede the last change that it shows.
func (o *observation) seenAt(taken Window) {
	o.taken.Earliest = max(o.taken.Earliest, taken.Earliest, nodesModifiedAt(o.Snapshot))
	o.taken.Latest = taken.Latest
	if taken.Latest != 0 {
		o.taken.Latest = max(taken.Latest, o.taken.Earliest)
	}
}

func (o *observation) isChecked() bool { return o != nil && o.state.Unchecked == nil }

// versionOf returns the version of the document with the given metadata key, or 0 if there is none.
func (o *observation) versionOf(key string) cluster.Version {
	for _, document := range o.Snapshot.Documents {
		if document.Key() == key {
			return document.Version
		}
	}
	return 0
}

// A historian adds the captures of one cluster to a timeline, oldest first. It retains only the
// previous observation, and the last one of each error that has not ended.
type historian struct {
	*builder
	series          Series
	previous        *observation
	previousContent *content
	// older is the previous capture if that went back to earlier versions, and otherwise nil.
	older          *Sample
	open           map[string]*ErrorPeriod // by fingerprint
	storedVersions map[string]versionRange // by metadata key
	position       Time                    // the highest Event.position so far
}

// addHistory sets all that the timeline has from captures.
func (b *builder) addHistory(series Series) {
	h := &historian{
		builder:        b,
		series:         series,
		open:           make(map[string]*ErrorPeriod),
		storedVersions: make(map[string]versionRange),
	}
	b.capturedNames = make(map[cluster.NodeID][]text.Untrusted)
	samples := inOrder(series.Samples)
	if misdated := findMisdated(samples); misdated != nil {
		b.Captures.Misdated = misdated.name
	}
	h.addStoreHistory(samples)
	for _, sample := range samples {
		h.addSample(sample)
	}
	for _, gap := range b.Gaps {
		more := wording.If(gap.Count > 1, " and the next "+wording.GroupDigits(gap.Count-1))
		h.addEvents(h.newChange(gap.Window, 0, kindGap, "gap: could not check "+gap.Capture+more+": "+gap.Reason))
	}
	for _, period := range h.open {
		period.release()
	}
	slices.SortStableFunc(b.MetadataChanges, comparePositions)
	slices.SortStableFunc(b.Errors, worstFirst)
	for i, period := range b.Errors {
		if !period.explains(b.Errors[0]) {
			period.rank = i
		}
	}
}

func comparePositions(a, b Event) int { return cmp.Compare(a.Position(), b.Position()) }

// Position returns the time at which the event is sorted and drawn. For an event without an exact
// time, that is the end of its window if it is known.
func (e *Event) Position() Time { return cmp.Or(e.Time, e.position) }

// addSample adds the next capture, as checked or as part of a gap.
func (h *historian) addSample(sample *Sample) {
	taken := sample.taken
	if h.Captures.Misdated != "" {
		taken = sample.recorded
	}
	h.Captures.Count++
	h.historySpan = h.historySpan.including(taken.Earliest, taken.Latest)
	reason := h.observe(sample, taken)
	if reason == "" {
		h.Captures.Checked++
		h.Captures.Window = h.Captures.Window.including(taken.Earliest, taken.Latest)
		h.Captures.Newest = sample.name
		h.Captures.EndsInGap = false
		return
	}
	if !h.Captures.EndsInGap {
		h.Gaps = append(h.Gaps, Gap{Capture: sample.name, Reason: reason})
	}
	h.Captures.EndsInGap = true
	gap := &h.Gaps[len(h.Gaps)-1]
	gap.Count++
	gap.Window = gap.Window.including(taken.Earliest, taken.Latest)
}

// observe checks a capture and adds its events. It returns why the capture is a gap, or "".
func (h *historian) observe(sample *Sample, taken Window) (gapReason string) {
	if sample.failure != "" {
		return sample.failure
	}
	if sample.content == h.previousContent {
		h.older = nil
		h.previous.seenAt(taken)
		return h.previous.state.Unchecked.Outcome().Reason
	}
	result, err := h.series.Check(sample.source)
	if err != nil {
		return err.Error()
	}
	now := newObservation(result, taken)
	diff := newStep(h.previous, now)
	if diff.IsDiscontinuous() && !h.isRestored(sample, now) {
		h.older = sample
		const reason = "its metadata does not continue that of the capture before it"
		return cmp.Or(now.state.Unchecked.Outcome().Reason, reason)
	}
	h.older = nil
	h.rememberNames(result.Snapshot)
	// The changes around an incomplete capture are found by comparing its complete neighbours.
	if h.previous.isChecked() && !now.isChecked() {
		h.addEvents(h.followErrors(diff, nil)...)
		h.previousContent = nil
		return now.state.Unchecked.Reason
	}
	changes := h.changesOf(diff)
	errorEvents := h.followErrors(diff, changes)
	h.addEvents(changes...)
	h.addEvents(errorEvents...)
	h.previous = now
	h.previousContent = sample.content
	return now.state.Unchecked.Outcome().Reason
}

// isRestored reports whether the cluster goes on from older metadata. One such capture may be a
// stale export, so that takes a second one with higher versions.
func (h *historian) isRestored(sample *Sample, now *observation) bool {
	return now.isChecked() && h.older != nil && compareVersions(sample, h.older) > 0
}

func (h *historian) addEvents(events ...Event) {
	for _, e := range events {
		e.position = cmp.Or(e.Window.Latest, max(h.position, e.Window.Earliest))
		h.position = max(h.position, e.position)
		h.historySpan = h.historySpan.including(e.Window.Earliest, e.Window.Latest)
		h.MetadataChanges = append(h.MetadataChanges, e)
	}
}

// rememberNames records the nodes of a snapshot, so that they keep their names after a removal.
func (h *historian) rememberNames(s *snapshots.Snapshot) {
	nodes := s.EffectiveMetadata().Nodes
	if nodes == nil {
		return
	}
	for node := range nodes.All() {
		h.rememberName(node.ID, node.Name)
	}
}

// rememberName records that a capture mentions a node. name may be empty.
func (h *historian) rememberName(id cluster.NodeID, name text.Untrusted) {
	names := h.capturedNames[id]
	if name != "" && name != h.capturedName(id) {
		names = append(names, name)
	}
	h.capturedNames[id] = names
}

// capturedName returns the latest name of a node in the captures, or "".
func (t *Timeline) capturedName(id cluster.NodeID) text.Untrusted {
	if names := t.capturedNames[id]; len(names) > 0 {
		return names[len(names)-1]
	}
	return ""
}

// label returns a node as "restate-3 (N4)", and "" for the id 0.
func (h *historian) label(id cluster.NodeID) string {
	name := cmp.Or(h.capturedName(id), text.Untrusted(h.node(id).Name))
	return wording.If(id != 0, statediff.NodeLabel(id, name))
}

// selectHistory removes the events of the captures that are outside selection, and the errors and
// the gaps that are outside its time.
func (t *Timeline) selectHistory(selection Selection) {
	selected := Interval{From: selection.Since, To: selection.Until}
	isOutside := func(w Window) bool { return !w.interval().overlaps(selected) }
	nodes := slices.Concat(lists.Map(selection.Nodes, t.LookupNodes)...)
	t.MetadataChanges = slices.DeleteFunc(t.MetadataChanges, func(e Event) bool {
		isOtherNode := len(selection.Nodes) > 0 && e.Kind != kindGap && !slices.Contains(nodes, cluster.NodeID(e.Node))
		return isOutside(e.Window) || isOtherNode || selection.excludesPartitionsOf(e)
	})
	t.Errors = slices.DeleteFunc(t.Errors, func(p *ErrorPeriod) bool {
		return isOutside(Window{p.Began.Earliest, p.Ended.Latest})
	})
	t.Gaps = slices.DeleteFunc(t.Gaps, func(gap Gap) bool { return isOutside(gap.Window) })
	t.isTimeSelected = selected != Interval{}
	if t.historySpan == (Window{}) || isOutside(t.historySpan) {
		t.historySpan = Window{}
		return
	}
	t.historySpan = Window{max(t.historySpan.Earliest, selection.Since), min(t.historySpan.Latest, selected.end())}
}
