package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverlog"
)

// A step is the difference between two observations. For the first capture, before is nil and the
// difference is empty.
type step struct {
	*statediff.Difference
	pair
	findings map[string][]statediff.FindingChange // by identity
}

func newStep(before, after *observation) *step {
	s := &step{&statediff.Difference{}, pair{before, after}, make(map[string][]statediff.FindingChange)}
	if before != nil {
		s.Difference = statediff.Compare(before.state, after.state)
	}
	for _, change := range s.Findings {
		s.findings[change.Identity()] = append(s.findings[change.Identity()], change)
	}
	return s
}

// A pair consists of two observations of one cluster, the earlier one first.
type pair struct{ before, after *observation }

// window returns the time between the two observations.
func (p pair) window() Window { return between(p.before.taken, p.after.taken) }

// nodesModified returns the modified_at timestamp of the later observation, if the nodes
// configuration changed between the two and the timestamp was updated. Otherwise it returns 0. Both
// are checked because `restatectl metadata patch` raises the version without updating modified_at.
func (p pair) nodesModified() Time {
	modified := nodesModifiedAt(p.after.Snapshot)
	hasRisen := p.after.state.Versions.Nodes > p.before.state.Versions.Nodes
	isUpdated := hasRisen && modified != nodesModifiedAt(p.before.Snapshot)
	if !isUpdated || p.before.Snapshot.Nodes == nil || p.before.Snapshot.IsFromCache(documents.NodesConfig) {
		return 0
	}
	return modified
}

// isModifiedOutside reports whether the nodes configuration changed between the two captures, but
// its modified_at timestamp lies outside the time between them.
func (p pair) isModifiedOutside() bool {
	modified := p.nodesModified()
	return modified != 0 && p.after.taken.Latest != 0 && !p.window().contains(modified)
}

// nodesWindow returns the bounds of the time at which the nodes configuration changed between the
// two observations.
//
// modified_at comes from the clock of the last writer, often an operator's machine, so it is used
// only if it lies between the observations. It is the exact time if the version rose by one. After
// several changes it dates only the last, and is an upper bound for the others.
func (p pair) nodesWindow() Window {
	w := p.window()
	modified := p.nodesModified()
	switch {
	case modified == 0 || !w.contains(modified):
		return w
	case p.after.state.Versions.Nodes == p.before.state.Versions.Nodes+1:
		return exactly(modified)
	}
	return w.narrowedTo(Window{Latest: max(modified, w.Earliest+second)})
}

// reliesOnModifiedAt reports whether modified_at narrows the time of a change by more than ten
// minutes. A wrong clock could then mislead the reader, so the report mentions the source of the
// time.
func (p pair) reliesOnModifiedAt() bool {
	return p.window().length()-p.nodesWindow().length() > 10*minute
}

// findingsWindow returns the bounds of the time at which a finding changed between the two
// observations. Normally that is the time between them. If both contain only metadata, and only the
// version of the nodes configuration differs, it is the time at which that configuration changed
// (see nodesWindow).
func (p pair) findingsWindow() Window {
	hasOtherEvidence := func(o *observation) bool {
		origin := &o.Snapshot.Origin
		return origin.HasLiveState || origin.HasServerLogs || origin.HasStore || origin.HasCaptureRecord
	}
	before := versionsOf(p.before.Snapshot)
	after := versionsOf(p.after.Snapshot)
	hasOtherChanges := before.logs != after.logs || before.others != after.others
	if hasOtherEvidence(p.before) || hasOtherEvidence(p.after) || hasOtherChanges {
		return p.window()
	}
	return p.nodesWindow()
}

// A fact identifies what a statediff.Event is about.
type fact struct {
	entity analyze.EntityKind
	name   string
}

var (
	nodeExistence     = fact{analyze.NodeEntity, ""}
	nodeGeneration    = fact{analyze.NodeEntity, statediff.GenerationFact}
	nodeLiveness      = fact{analyze.NodeEntity, statediff.LivenessFact}
	nodeWorker        = fact{analyze.NodeEntity, "worker"}
	nodeMetadata      = fact{analyze.NodeEntity, "metadata"}
	logTrimPoint      = fact{analyze.LogEntity, "trim point"}
	partitionLeader   = fact{analyze.PartitionEntity, "leader"}
	partitionReplicas = fact{analyze.PartitionEntity, "replicas"}
)

func factOf(e *statediff.Event) fact { return fact{e.Kind, e.Fact} }

// changeKinds maps a fact, such as the leader of a partition, to the Event.Kind that reports its
// change. Facts that are not listed get kindChanged.
var changeKinds = map[fact]string{
	nodeExistence:  kindJoined,
	nodeGeneration: kindStarted,
	{analyze.NodeEntity, statediff.StorageFact}:     "storage-state-changed",
	{analyze.LogEntity, "segment"}:                  "new-segment",
	{analyze.LogEntity, statediff.EmptySegmentFact}: kindSealedEmpty,
	partitionLeader:   "leader-changed",
	partitionReplicas: "replicas-changed",
}

// documentOf returns the metadata key of the document in which the given change happened, such as
// "nodes_config". It returns "" if the change does not belong to exactly one document.
func documentOf(change *statediff.Event) string {
	changed := factOf(change)
	isInEpoch := changed == partitionLeader || changed == partitionReplicas
	switch {
	case change.Kind == analyze.NodeEntity && changed != nodeLiveness:
		return string(documents.NodesConfig)
	case change.Kind == analyze.LogEntity && changed != logTrimPoint:
		return string(documents.BifrostConfig)
	case isInEpoch && len(change.Entities) == 1:
		return fmt.Sprint("pp_epoch_", change.Entities[0].ID)
	}
	return ""
}

// windowOf returns the bounds of the time at which change happened between two consecutive
// captures. If the changed document advanced by exactly one version, the server logs may contain
// the exact time of that version.
func (h *historian) windowOf(captures *step, change *statediff.Event) Window {
	key := documentOf(change)
	if key == string(documents.NodesConfig) {
		return captures.nodesWindow()
	}
	version := captures.after.versionOf(key)
	if key == "" || version != captures.before.versionOf(key)+1 {
		return captures.window()
	}
	var logged Window
	seenAt := captures.after.taken.interval().end()
	switch {
	case key == string(documents.BifrostConfig):
		const noPartition = 0 // all logs share the versions of one document
		logged = exactly(h.logs.timeOfVersion(serverlog.LogReconfigured, noPartition, uint64(version), seenAt))
	case factOf(change) == partitionLeader: // key is that of the epoch metadata of one partition
		partition := cluster.PartitionID(change.Entities[0].ID)
		if epoch := captures.after.Snapshot.Epoch(partition); epoch != nil {
			logged = exactly(h.logs.timeOfVersion(serverlog.BecameLeader, partition, uint64(epoch.Epoch), seenAt))
		}
	}
	return cmp.Or(logged, captures.window())
}

// changesUpTo returns an event for each change between the previous observation and now. If now is
// a full capture that follows an export, it is also compared with the last full capture, for the
// facts that exports do not contain.
func (h *historian) changesUpTo(now *observation) []Event {
	isInLogMetadata := func(e *statediff.Event) bool { return documentOf(e) == string(documents.BifrostConfig) }
	events := h.changesOf(h.step(h.previous, now).keeping(func(e *statediff.Event) bool {
		return h.previous == h.previousLogs || !isInLogMetadata(e)
	}))
	if h.previous != h.previousLogs {
		events = append(events, h.changesOf(h.step(h.previousLogs, now).keeping(isInLogMetadata))...)
	}
	if h.previous == nil || h.previous.state.HasLiveState() == now.state.HasLiveState() {
		return events
	}
	// Only one of the two captures has live state. The health of an export rests on assumptions, so it
	// can differ although nothing has changed.
	events = slices.DeleteFunc(events, func(e Event) bool { return e.isConclusion })
	if !now.state.HasLiveState() {
		return events
	}
	isExported := make(map[fact]bool)
	for entity, facts := range h.previous.state.Facts {
		isExported[fact{entity.Kind, ""}] = true
		for name := range facts {
			isExported[fact{entity.Kind, name}] = true
		}
	}
	for _, name := range []string{statediff.NewNodeReleaseFact, statediff.NewNodeLocationFact} {
		isExported[fact{analyze.NodeEntity, name}] = isExported[nodeExistence]
	}
	isLive := func(e *statediff.Event) bool { return !isExported[factOf(e)] && !isInLogMetadata(e) }
	return append(events, h.changesOf(h.step(h.lastFullCapture(), now).keeping(isLive))...)
}

// keeping returns a copy of s whose difference contains only the events for which isWanted is true.
func (s step) keeping(isWanted func(*statediff.Event) bool) *step {
	events := lists.Filter(s.Events, func(e statediff.Event) bool { return isWanted(&e) })
	s.Difference = &statediff.Difference{Events: events}
	return &s
}

// changesOf returns the events for the changes between the two observations of diff. It omits
// continuous progress, and the changes that addStoreHistory or addRewind reports.
func (h *historian) changesOf(diff *step) (events []Event) {
	for i := range diff.Events {
		change := &diff.Events[i]
		switch {
		case change.Significance == statediff.SignificanceGrowth, h.isInStoreHistory(diff, change):
		case change.Fact == statediff.HistoryFact: // addRewind reports this change
		case change.Kind == analyze.NodeEntity:
			events = append(events, h.nodeChanges(h.windowOf(diff, change), change)...)
		default:
			events = append(events, h.otherChange(h.windowOf(diff, change), change))
		}
	}
	return events
}

// nodeChanges returns an event for each node of e.
func (h *historian) nodeChanges(when Window, e *statediff.Event) []Event {
	return lists.Map(e.Entities, func(change *statediff.FactChange) Event {
		id := cluster.NodeID(change.ID)
		event := h.newChange(when, id, cmp.Or(changeKinds[factOf(e)], kindChanged), e.Description)
		if factOf(e) == nodeExistence && change.After.Text == "" {
			event.Kind = kindRemoved
		}
		event.transition = transitionOf(factOf(e), change)
		event.IsDetail = e.Significance == statediff.SignificanceRoutine && factOf(e) != nodeGeneration
		event.isRoutineChange = event.IsDetail || factOf(e) == nodeWorker || factOf(e) == nodeMetadata
		return event
	})
}

// maxSettingDescription is the length, in bytes, beyond which the description of a changed setting
// is replaced by Event.Brief.
const maxSettingDescription = 80

// otherChange returns the event for a change of anything but nodes.
func (h *historian) otherChange(when Window, e *statediff.Event) Event {
	subject, description := e.Columns()
	event := h.newChange(when, 0, cmp.Or(changeKinds[factOf(e)], kindChanged), subject+" "+description)
	event.isConclusion = e.Kind == analyze.HealthEntity
	event.IsDetail = e.Significance == statediff.SignificanceRoutine || event.isConclusion
	event.isRoutineChange = event.IsDetail
	if e.Kind == analyze.SettingEntity && len(description) > maxSettingDescription {
		names := lists.Map(e.Entities, func(change *statediff.FactChange) string { return change.Entity })
		event.Brief = subject + " " + wording.JoinAnd(names) + " changed"
	}
	if e.Kind == analyze.LogEntity || e.Kind == analyze.PartitionEntity {
		for _, change := range e.Entities {
			event.Partitions = append(event.Partitions, cluster.PartitionID(change.ID))
		}
	}
	return event
}

// newChange returns an event of the captures. node is 0 unless the event is about one node.
func (h *historian) newChange(when Window, node cluster.NodeID, kind, description string) Event {
	return newCapturedEvent(when, node, h.label(node, when), kind, description)
}

func newCapturedEvent(when Window, node cluster.NodeID, name, kind, description string) Event {
	event := Event{
		Node:        cluster.OptionalNodeID(node),
		Name:        name,
		Kind:        kind,
		Title:       wording.JoinNonEmpty(" ", name, description),
		Description: description,
		Count:       1,
	}
	event.moveTo(when)
	return event
}

// A transition is a kind of change of a node that both server logs and captures can show. It is
// used to recognize the same event in the two sources.
type transition int

const (
	noTransition transition = iota
	wentDown
	cameBack
	restarted
	joined
	changedAddress
	changedRelease
	leftMetadataStore
)

// transitionOf classifies the change of a fact about a node. It returns noTransition for a change
// that server logs do not show.
func transitionOf(changed fact, change *statediff.FactChange) transition {
	switch {
	case changed == nodeLiveness && change.After.Text == "dead":
		return wentDown
	case changed == nodeLiveness:
		return cameBack
	case changed == nodeGeneration && change.After.Number > change.Before.Number:
		return restarted
	case changed == nodeExistence && change.After.Text != "":
		return joined
	case changed == fact{analyze.NodeEntity, "address"}:
		return changedAddress
	case changed == fact{analyze.NodeEntity, "release"}:
		return changedRelease
	case changed == nodeMetadata && change.Before.Text == "member":
		return leftMetadataStore
	}
	return noTransition
}

// The rest of this file detects that an error has changed. An error can consist of several
// findings, and these can change while it lasts: it spreads to further partitions, or the same
// partitions get a worse problem.

// An errorState is the title of an error at one time, and the fingerprints of its causes then.
type errorState struct {
	title    string
	causedBy []string
}

// claims records what the findings of one error have stated. Each key is a predicate, the statement
// of a finding without its subjects (see analyze.Result.PredicateOf). The value is the set of
// segments, logs or partitions to which it applied. The set is empty for an error that is only
// about its subject, such as a node.
type claims map[string]lint.Set

// predicateOf returns the key under which the given finding is stored in a claims map. All findings
// about an absent nodeset member share the key "". So if a disabled member is later removed, its
// error does not count as changed. The removal is reported as an event of its own.
func (o *observation) predicateOf(record shownError) string {
	if record.IsAboutAbsentMember() {
		return ""
	}
	return o.PredicateOf(record.Finding)
}

// add records the statements of the given findings, which must come from the observation now.
func (c claims) add(now *observation, records []shownError) {
	for _, record := range records {
		predicate := now.predicateOf(record)
		c[predicate] = lint.Union(c[predicate], record.Affected)
	}
}

// lacking returns those of records that state something which c does not contain yet: a new
// predicate, or a known predicate for further segments, logs or partitions. records must be
// findings of the observation now. A finding that results from comparing two captures is never
// returned.
func (c claims) lacking(now *observation, records []shownError) []shownError {
	return lists.Filter(records, func(record shownError) bool {
		known, isKnown := c[now.predicateOf(record)]
		return !record.IsFromComparison && (!isKnown || !record.Affected.Without(known).IsZero())
	})
}

// titleOf returns one title for all the given findings, which belong to one error. It can consist
// of several sentences, and has no final period.
func (o *observation) titleOf(records []shownError) string {
	if len(records) == 1 || records[0].IsFromComparison {
		return records[0].Title()
	}
	return o.FullTitleOf(lists.Map(records, func(r shownError) *lint.Finding { return r.Finding }))
}

// addChange returns an "error changed" event if the error p has grown or worsened, and records the
// change in p. records are the findings of that error in the current observation, now. The result
// is nil if they state nothing new, so an error that only shrinks produces no event.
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
	// If now has less evidence than the last capture, the findings can change although the cluster is
	// the same. Such an event is only a detail.
	e.IsDetail = now.showsLessThan(p.last) || now.isStale() && now.state.IsAboutData(p.Rule)
	if !e.IsDetail && !p.isAboutMember {
		// An error can extend to further segments without a change of its title.
		if later := now.titleOf(p.first.lacking(now, records)); later != p.Title {
			p.laterTitle, p.changed = later, when
		}
	}
	return []Event{e}
}
