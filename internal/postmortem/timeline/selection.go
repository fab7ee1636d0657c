package timeline

import (
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Selection restricts a timeline to a time window, partitions and nodes. The zero value selects
// everything.
type Selection struct {
	Since, Until Time
	Partitions   []cluster.PartitionID
	Nodes        []string // node ids such as "N3", or node names
}

func (s Selection) span() Interval { return Interval{From: s.Since, To: s.Until} }

func (s Selection) includesPartition(id cluster.PartitionID) bool {
	return len(s.Partitions) == 0 || slices.Contains(s.Partitions, id)
}

// excludesAll reports whether the given list is not empty, and s selects none of its partitions.
func (s Selection) excludesAll(partitions []cluster.PartitionID) bool {
	return len(partitions) > 0 && !slices.ContainsFunc(partitions, s.includesPartition)
}

// Select removes everything outside selection from the timeline, and recomputes the headline and
// the effects of events.
func (t *Timeline) Select(selection Selection) {
	window := selection.span()
	isOutside := func(i Interval) bool { return !i.overlaps(window) }
	t.Partitions = slices.DeleteFunc(t.Partitions, func(p Partition) bool { return !selection.includesPartition(p.ID) })
	incidents := t.Incidents
	// List the incidents again, because the outages of the selected partitions may be shorter than
	// those of the whole cluster.
	if len(selection.Partitions) > 0 {
		// The captured outages and the errors keep the times that the logs of all partitions gave.
		incidents = t.narrowAndListIncidents(selection)
		sortErrors(t.Errors, incidents)
	}
	incidents, t.seenLater = pruneIncidents(incidents, window)
	for i := range t.Partitions {
		t.Partitions[i].Outages = slices.DeleteFunc(t.Partitions[i].Outages, isOutside)
		t.Partitions[i].Unknown = slices.DeleteFunc(t.Partitions[i].Unknown, isOutside)
	}
	t.MetadataQuorumLosses = slices.DeleteFunc(t.MetadataQuorumLosses, isOutside)
	t.selectHistory(selection)
	if t.To == 0 { // there are no server logs to select from
		t.conclude(incidents, Selection{})
		return
	}
	t.From = max(t.From, selection.Since)
	t.To = min(t.To, window.end())
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool { return selection.excludesAll(e.Partitions) })
	t.conclude(incidents, selection)
	// Events of other times and nodes are removed last, because they may explain a selected outage.
	nodes := slices.Concat(lists.Map(selection.Nodes, t.LookupNodes)...)
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool {
		isOtherNode := len(selection.Nodes) > 0 && !slices.Contains(nodes, cluster.NodeID(e.Node))
		return isOutside(e.span()) || isOtherNode
	})
}

// pruneIncidents deletes the incidents that do not overlap span, and returns the rest, the worst
// first, with precedesSelection set. seenLater are the deleted, unsuppressed incidents that were
// first seen after span, but may have begun within it because their start is unknown.
func pruneIncidents(incidents []*Incident, span Interval) (selected, seenLater []*Incident) {
	isOutside := func(w Window) bool { return !w.interval().overlaps(span) }
	seenLater = lists.Filter(incidents, func(i *Incident) bool {
		return isOutside(i.selectable()) && !isOutside(i.possible()) && !i.Suppressed
	})
	selected = slices.DeleteFunc(incidents, func(i *Incident) bool { return isOutside(i.selectable()) })
	for _, incident := range selected {
		incident.precedesSelection = incident.LastSeen != 0 && incident.LastSeen < span.From
	}
	sortWorstFirst(selected)
	return selected, seenLater
}

// selectHistory applies selection to what the captures show. It removes the events that selection
// does not match from t.MetadataChanges, and the errors and gaps outside the selected time from
// t.Errors and t.Gaps.
func (t *Timeline) selectHistory(selection Selection) {
	selected := selection.span()
	isOutside := func(w Window) bool { return !w.interval().overlaps(selected) }
	nodes := slices.Concat(lists.Map(selection.Nodes, t.LookupNodes)...)
	t.MetadataChanges = slices.DeleteFunc(t.MetadataChanges, func(e Event) bool {
		isAboutSeries := e.Kind == kindGap || e.isDiscontinuity()
		isOtherNode := len(selection.Nodes) > 0 && !isAboutSeries && !slices.Contains(nodes, cluster.NodeID(e.Node))
		return isOutside(e.Window) || isOtherNode || selection.excludesAll(e.Partitions)
	})
	t.Errors = slices.DeleteFunc(t.Errors, func(p *ErrorPeriod) bool { return isOutside(p.selectable()) })
	t.Gaps = slices.DeleteFunc(t.Gaps, func(gap SeriesGap) bool { return isOutside(gap.Window) })
	t.isTimeSelected = selected != Interval{}
	if t.historySpan == (Window{}) || isOutside(t.historySpan) {
		t.historySpan = Window{}
		return
	}
	t.historySpan = Window{max(t.historySpan.Earliest, selection.Since), min(t.historySpan.Latest, selected.end())}
}

// LookupNodes returns the nodes of the server logs and the captures that word means. See
// cluster.SelectTypedNode.
func (t *Timeline) LookupNodes(word string) []cluster.NodeID {
	names := t.namesByNode()
	return lists.Filter(cluster.SelectTypedNode(word, names), func(id cluster.NodeID) bool {
		_, isKnown := names[id]
		return isKnown
	})
}

// KnownNodeNames returns the names that LookupNodes accepts, in the order of the nodes' ids.
func (t *Timeline) KnownNodeNames() (all []string) {
	for _, names := range lists.SortedEntries(t.namesByNode()) {
		all = append(all, names...)
	}
	return all
}

func (t *Timeline) namesByNode() map[cluster.NodeID][]string {
	names := make(map[cluster.NodeID][]string)
	for _, n := range t.Nodes {
		names[n.ID] = append([]string{n.Name}, n.loggedNames...)
	}
	for id, captured := range t.captured.names {
		names[id] = append(names[id], lists.Map(captured, func(name text.Untrusted) string { return string(name) })...)
	}
	return names
}
