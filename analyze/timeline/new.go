package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// New reconstructs the timeline of one cluster from its server logs.
func New(logs []*serverlog.Log) *Timeline { return newTimeline(logs, Series{}) }

// newTimeline is like New, and adds the history of series, which must be of the same cluster.
func newTimeline(logs []*serverlog.Log, series Series) *Timeline {
	logs = serverlog.Merge(logs)
	t := &Timeline{Nodes: []Node{}, Partitions: []Partition{}, unjoinedServers: serverlog.UnjoinedServers(logs)}
	t.membersWithoutQuorum = serverlog.MembersWithoutQuorum(logs)
	b := newBuilder(t, logs)
	b.addHistory(series)
	b.completeNodes()
	b.findDowntimes()
	b.findLogGaps()
	t.MetadataQuorumLosses = b.findMetadataQuorumLosses()
	for _, id := range slices.Sorted(maps.Keys(b.byPartition)) {
		t.Partitions = append(t.Partitions, b.analyzePartition(id))
	}
	t.totalPartitions, t.Caveats = len(t.Partitions), b.collectCaveats(logs)
	t.Events = b.collectEvents()
	slices.SortStableFunc(t.Events, compareStartTimes)
	t.annotateEffects()
	t.summarize()
	return t
}

// collectCaveats returns a sentence for each way in which the logs are incomplete.
func (b *builder) collectCaveats(logs []*serverlog.Log) []string {
	caveats, clock := []string{}, b.FormatTime
	addIf := func(applies bool, parts ...string) {
		if applies {
			caveats = append(caveats, strings.Join(parts, ""))
		}
	}
	var missing, late, gaps, early, withoutWarnings, wholeSeconds []string
	for _, n := range b.sortedNodes {
		if !n.HasLog {
			missing = append(missing, n.displayName)
		} else if !n.processes[0].HasStart || n.logCoverageStart() > b.From+timeTolerance {
			late = append(late, clock(n.logCoverageStart())+" ("+n.displayName+")")
		}
		for _, gap := range n.logGaps {
			if gap.To == 0 {
				early = append(early, clock(gap.From)+" ("+n.displayName+")")
			} else {
				gaps = append(gaps, clock(gap.From)+" and "+clock(gap.To)+" ("+n.displayName+")")
			}
		}
		if n.warnings == 0 && n.lines >= minLinesToExpectWarning {
			withoutWarnings = append(withoutWarnings, n.displayName)
		}
		if !n.hasSubsecondTimes && n.lines >= minLinesToExpectWarning {
			wholeSeconds = append(wholeSeconds, n.displayName)
		}
	}
	const mayMiss = ": outages may be missing."
	mixed := slices.ContainsFunc(logs, func(log *serverlog.Log) bool { return log.Interleaved })
	addIf(len(gaps) > 0, "Log lines are missing between ", wording.JoinAnd(gaps), mayMiss)
	addIf(len(early) > 0, wording.Plural(len(early), "A log ends", "Logs end"), " early, at ", wording.JoinAnd(early), mayMiss)
	addIf(len(late) > 0, wording.Plural(len(late), "A log begins", "Logs begin"), " late, at ", wording.JoinAnd(late), mayMiss)
	addIf(mixed, "Several servers wrote to one log, and their lines cannot be told apart", mayMiss, " Save a separate file for "+
		"each server.")
	addIf(b.unidentifiedLogs > 0 && !mixed,
		wording.CountWithVerb(b.unidentifiedLogs, "log", "does not identify its node",
			"do not identify their nodes"), mayMiss, " A longer excerpt may include the node id.")
	addIf(b.unidentifiedLogs == 0 && len(missing) > 0,
		wording.ListWithVerb(missing, "has no log in the input: the state of the partitions that it "+
			"led is unknown.", "have no logs in the input: the state of the "+
			"partitions that they led is unknown."))
	addIf(b.droppedBefore != 0, "There are too many events. Events before ",
		b.droppedBefore.UTC().Format(time.DateTime), " are omitted; pass a shorter excerpt of the logs to see them.")
	addIf(len(b.sortedNodes) == maxNodes, "The logs mention ", wording.Count(maxNodes, "node"), " or more: further nodes are omitted.")
	addIf(len(wholeSeconds) > 0, "The ", wording.Plural(len(wholeSeconds), "log of ", "logs of "),
		wording.ListWithVerb(wholeSeconds, "has", "have"), " timestamps in whole seconds: outages under 3 s may be missing.")
	// without downtimes, a server may have had nothing to warn about
	calm := len(b.downtimes) == 0 && slices.ContainsFunc(logs, func(log *serverlog.Log) bool { return log.Warnings > 0 })
	addIf(!calm && len(withoutWarnings) > 0, "The ", wording.Plural(len(withoutWarnings), "log", "logs"), " of ",
		wording.ListWithVerb(withoutWarnings, "has", "have"),
		" no warnings. The log levels were stripped, or standard error was not saved", mayMiss)
	if i := slices.IndexFunc(b.Partitions, func(p Partition) bool { return len(p.Unknown) > 0 }); i >= 0 {
		addIf(len(caveats) == 0, "The logs do not show which node led partition ", fmt.Sprint(b.Partitions[i].ID), " after ",
			clock(b.Partitions[i].Unknown[0].From), mayMiss)
	}
	return caveats
}

// minLinesToExpectWarning is the length from which a log normally contains a warning, unless
// warnings were filtered out.
const minLinesToExpectWarning = 50

// maxListedNames is the most node names that a merged event lists in full.
const maxListedNames = 8

// CondensedEvents returns the events for display, with simultaneous identical events of several
// nodes merged. While there are more than limit events, it also merges events of the same kind,
// routine ones first and those that caused an outage last. The result can still exceed limit. A
// limit of 0 disables this second step.
func (t *Timeline) CondensedEvents(limit int) (events []Event) {
	kinds := slices.Clone(routineKinds)
	for _, same := range groupConsecutive(t.Events, second, func(e Event) (string, Interval) {
		return e.Kind + e.Description, Interval{From: e.Time, To: e.Time}
	}) {
		e := same[0]
		e.nodeNames = []string{e.Name}
		for _, other := range same[1:] {
			e.nodeNames = append(e.nodeNames, other.Name)
			e.Effect, e.CausedOutage = joinEffects(e.Effect, other.Effect), e.CausedOutage || other.CausedOutage
		}
		e.nodeNames = slices.Compact(slices.Sorted(slices.Values(e.nodeNames)))
		events = append(events, e)
		if !slices.Contains(kinds, e.Kind) {
			kinds = append(kinds, e.Kind)
		}
	}
	for _, causedOutage := range []bool{false, true} {
		for _, kind := range kinds {
			for _, window := range []Time{minute, 5 * minute, hour, endOfTime} {
				if limit > 0 && len(events) > limit {
					events = mergeEvents(events, kind, causedOutage, window)
				}
			}
		}
	}
	for i := range events {
		e := &events[i]
		if e.LastTime > e.Time+briefDowntime && e.Count > 1 {
			e.Description += fmt.Sprintf(", %s until %s", wording.Count(e.Count, "time"), t.FormatTime(e.LastTime))
		}
		isPassive := Cause(e.Kind) == Isolated || Cause(e.Kind) == Slow
		if isPassive && len(e.nodeNames) > 1 {
			e.Description = pluralizePhrase(e.Description)
		}
		e.Name, e.Title = strings.Join(e.nodeNames, ", "), strings.TrimSpace(wording.JoinAnd(e.nodeNames)+" "+e.Description)
		if len(e.nodeNames) > maxListedNames {
			e.Name = wording.JoinAnd(e.nodeNames)
		}
	}
	return events
}

// IsRoutine reports whether the event is of a kind that occurs in normal operation and caused no
// outage.
func (e *Event) IsRoutine() bool { return !e.CausedOutage && slices.Contains(routineKinds, e.Kind) }

// mergeEvents merges the events of the given kind whose CausedOutage equals causedOutage and that
// follow each other within window.
func mergeEvents(events []Event, kind string, causedOutage bool, window Time) (list []Event) {
	last := -1
	for _, e := range events {
		switch {
		case e.Kind != kind || e.CausedOutage != causedOutage:
			list = append(list, e)
		case last < 0 || e.Time-list[last].LastTime > window:
			last, list = len(list), append(list, e)
		default:
			first := &list[last]
			first.Count, first.LastTime = first.Count+e.Count, e.LastTime
			first.Effect = map[bool]string{true: "partitions were unavailable each time"}[causedOutage]
			first.nodeNames = append(first.nodeNames,
				slices.DeleteFunc(e.nodeNames, func(name string) bool { return slices.Contains(first.nodeNames, name) })...)
			// the texts differ in the length of the downtime
			if e.Description != first.Description {
				first.Description = cmp.Or(causePhrases[Cause(kind)], first.Description)
			}
		}
	}
	return list
}

// A Selection restricts a timeline to a time window, partitions and nodes. The zero value selects
// everything.
type Selection struct {
	Since, Until Time
	Partitions   []cluster.PartitionID
	Nodes        []string // node ids such as "N3", or node names
}

// Select removes everything outside s from the timeline, and recomputes the headline and the
// effects of events.
func (t *Timeline) Select(s Selection) {
	window := Interval{From: s.Since, To: s.Until}
	isOutside := func(i Interval) bool { return !i.overlaps(window) }
	chosen := func(id cluster.PartitionID) bool { return len(s.Partitions) == 0 || slices.Contains(s.Partitions, id) }
	t.Partitions = slices.DeleteFunc(t.Partitions, func(p Partition) bool { return !chosen(p.ID) })
	for i := range t.Partitions {
		t.Partitions[i].Outages = slices.DeleteFunc(t.Partitions[i].Outages, isOutside)
		t.Partitions[i].Unknown = slices.DeleteFunc(t.Partitions[i].Unknown, isOutside)
	}
	t.MetadataQuorumLosses = slices.DeleteFunc(t.MetadataQuorumLosses, isOutside)
	t.selectHistory(s)
	if t.To == 0 {
		t.summarize()
		return
	}
	covered := Interval{From: t.From, To: t.To}
	if !isOutside(covered) && s.Since != 0 && s.Since < t.From {
		t.Caveats = append(t.Caveats, "The logs begin at "+t.FormatTime(t.From)+": earlier events are missing.")
	}
	if isOutside(covered) {
		t.unselectedLogs = covered
	}
	t.From, t.To = max(t.From, s.Since), min(t.To, window.end())
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool {
		return len(e.Partitions) > 0 && !slices.ContainsFunc(e.Partitions, chosen)
	})
	t.annotateEffects()
	t.summarize()
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool {
		matchesNode := func(given string) bool { return slices.Contains(t.LookupNodes(given), cluster.NodeID(e.Node)) }
		return isOutside(Interval{From: e.Time, To: e.LastTime}) || len(s.Nodes) > 0 && !slices.ContainsFunc(s.Nodes, matchesNode)
	})
}

// LookupNodes returns the ids of the nodes that have name as their name or as their id, such as
// "N3", in the server logs or in any capture.
func (t *Timeline) LookupNodes(name string) (ids []cluster.NodeID) {
	for _, n := range t.Nodes {
		if strings.EqualFold(n.ID.String(), name) || n.Name == name {
			ids = append(ids, n.ID)
		}
	}
	for id, names := range t.capturedNames {
		if strings.EqualFold(id.String(), name) || slices.Contains(names, text.Untrusted(name)) {
			ids = append(ids, id)
		}
	}
	return lists.SortedUnion(ids)
}
