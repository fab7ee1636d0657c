package timeline

import (
	"maps"
	"slices"
	"strings"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// New reconstructs the timeline of one cluster from its server logs. If the files may contain
// copies of one log, collect them with serverlog.Append.
func New(logs []*serverlog.Log) *Timeline { return newTimeline(logs, Series{}, nil) }

// newTimeline is like New, and adds the history of series, which must be of the same cluster.
func newTimeline(logs []*serverlog.Log, series Series, replacements []*discontinuity) *Timeline {
	logs = serverlog.Merge(logs)
	serverlog.AssignOnlyNode(logs, series.onlyNode())
	timeline := &Timeline{Nodes: []Node{}, Partitions: []Partition{}, unjoinedServers: serverlog.UnjoinedServers(logs)}
	timeline.membersWithoutQuorum = serverlog.MembersWithoutQuorum(logs)
	b := newBuilder(timeline, logs)
	timeline.logSpan = Interval{From: timeline.From, To: timeline.To}
	b.addHistory(series, replacements)
	b.analyzeNodes()
	for _, id := range slices.Sorted(maps.Keys(b.byPartition)) {
		timeline.Partitions = append(timeline.Partitions, b.analyzePartition(id))
	}
	timeline.totalPartitions = len(timeline.Partitions)
	timeline.defects, timeline.unexplained = b.collectDefects(logs), b.unexplainedUnknowns()
	timeline.Events = b.collectEvents()
	slices.SortStableFunc(timeline.Events, compareStartTimes)
	timeline.lostDisks = b.findLostDisks()
	b.dateDeadNodes()
	timeline.findIncidents(Selection{})
	timeline.redateErrorEvents()
	timeline.markUnobservedTimes()
	timeline.markRepeatedEvents()
	timeline.annotateEffects()
	timeline.selectCaveats(Selection{})
	timeline.summarize()
	return timeline
}

// analyzeNodes determines when each node was down or has no log, and when too few nodes worked.
func (b *builder) analyzeNodes() {
	b.findJointPauses()
	b.completeNodes()
	b.areAllNodesNamed = b.namesAllNodes()
	b.findDowntimes()
	b.findLogCoverage()
	b.findLogGaps()
	b.narrowUnobservedCrashes()
	b.MetadataQuorumLosses = b.findMetadataQuorumLosses()
	failures := b.findAbsences()
	b.stoppages = b.findStoppages(failures)
	b.quorumDoubts = b.findQuorumDoubts(failures)
}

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

// excludesAll reports whether there are partitions, and none of them is selected.
func (s Selection) excludesAll(partitions []cluster.PartitionID) bool {
	return len(partitions) > 0 && !slices.ContainsFunc(partitions, s.includesPartition)
}

// Select removes everything outside selection from the timeline, and recomputes the headline and
// the effects of events.
func (t *Timeline) Select(selection Selection) {
	window := selection.span()
	isOutside := func(i Interval) bool { return !i.overlaps(window) }
	t.Partitions = slices.DeleteFunc(t.Partitions, func(p Partition) bool { return !selection.includesPartition(p.ID) })
	if len(selection.Partitions) > 0 { // their outages may be shorter than those of the cluster
		t.findIncidents(selection)
	}
	for i := range t.Partitions {
		t.Partitions[i].Outages = slices.DeleteFunc(t.Partitions[i].Outages, isOutside)
		t.Partitions[i].Unknown = slices.DeleteFunc(t.Partitions[i].Unknown, isOutside)
	}
	t.MetadataQuorumLosses = slices.DeleteFunc(t.MetadataQuorumLosses, isOutside)
	t.selectHistory(selection)
	if t.To == 0 {
		t.summarize()
		return
	}
	t.From = max(t.From, selection.Since)
	t.To = min(t.To, window.end())
	t.selectCaveats(selection)
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool { return selection.excludesAll(e.Partitions) })
	t.annotateEffects()
	t.summarize()
	// Events of other times and nodes are removed last, because they may explain a selected outage.
	nodes := slices.Concat(lists.Map(selection.Nodes, t.LookupNodes)...)
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool {
		isOtherNode := len(selection.Nodes) > 0 && !slices.Contains(nodes, cluster.NodeID(e.Node))
		return isOutside(e.span()) || isOtherNode
	})
}

// LookupNodes returns the ids of the nodes that have name as their name or as their id, such as
// "N3", in the server logs or in any capture.
func (t *Timeline) LookupNodes(name string) (ids []cluster.NodeID) {
	for _, n := range t.Nodes {
		if strings.EqualFold(n.ID.String(), name) || n.Name == name || slices.Contains(n.loggedNames, name) {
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
