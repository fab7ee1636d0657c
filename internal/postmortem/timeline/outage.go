package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// An unavailability is an interval in which one partition did not serve requests.
type unavailability struct {
	Interval
	id cluster.PartitionID
}

func (u unavailability) partition() cluster.PartitionID { return u.id }

func unavailabilitiesOf(partitions []Partition) (all []unavailability) {
	for _, p := range partitions {
		for _, s := range p.Outages {
			all = append(all, unavailability{s, p.ID})
		}
	}
	return all
}

// An outage is a group of unavailability intervals that belong together, such as those of all
// partitions that stopped at the same time.
type outage []unavailability

// groupOutages sorts intervals by key and groups those whose key is within tolerance of the first
// in the group. A group holds at most one interval per partition, and an ongoing interval does
// not join a group that was over before it began.
func groupOutages(intervals []unavailability, key func(Interval) Time, tolerance Time) (all []outage) {
	lastGroup := make(map[cluster.PartitionID]int) // 1-based index of each partition's latest group
	startsGroup := func(next unavailability) bool {
		if len(all) == 0 || lastGroup[next.id] == len(all) {
			return true
		}
		group := all[len(all)-1]
		if key(next.Interval)-key(group[0].Interval) > tolerance {
			return true
		}
		return next.To == 0 && group.endedBefore(next.From)
	}
	byKey := func(a, b unavailability) int { return cmp.Compare(key(a.Interval), key(b.Interval)) }
	for _, next := range slices.SortedStableFunc(slices.Values(intervals), byKey) {
		if startsGroup(next) {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], next)
		lastGroup[next.id] = len(all)
	}
	return all
}

// endedBefore reports whether every interval of the outage ended before the given time.
func (o outage) endedBefore(at Time) bool {
	for _, s := range slices.Backward(o) {
		if s.end() >= at {
			return false
		}
	}
	return true
}

func partitionIDs(o outage) []cluster.PartitionID {
	return lists.SortedUnion(lists.Map(o, unavailability.partition))
}

// end returns the latest end of the intervals, which is endOfTime if one is ongoing.
func (o outage) end() Time {
	return slices.MaxFunc(o, func(a, b unavailability) int { return cmp.Compare(a.end(), b.end()) }).end()
}

// longestOfEach returns the longest interval of each partition.
func (o outage) longestOfEach() outage {
	return lists.Map(lists.GroupBy(o, unavailability.partition), func(same []unavailability) unavailability {
		return slices.MaxFunc(same, func(a, b unavailability) int { return cmp.Compare(a.length(), b.length()) })
	})
}

// durationRange returns the shortest and the longest duration in the outage. An ongoing interval is
// measured up to end.
func (o outage) durationRange(end Time) (shortest, longest Time) {
	shortest = endOfTime
	for _, s := range o {
		length := cmp.Or(s.To, end) - s.From
		shortest = min(shortest, length)
		longest = max(longest, length)
	}
	return shortest, longest
}

func (t *Timeline) describeGroup(o outage) string {
	return describePartitions(partitionIDs(o), t.partitionCount(o[0].From))
}

// describePartitions formats the sorted ids as "partitions 1-3" or, if that would be too long, as
// "41 of 128 partitions". total is the number of partitions in the cluster, or 0 if it is unknown.
func describePartitions(ids []cluster.PartitionID, total int) string {
	if len(ids) == 2 {
		return "partitions " + wording.JoinAnd(ids)
	}
	const maxRanges = 4
	if len(wording.FormatRanges(ids)) <= maxRanges {
		return wording.NounWithIDs("partition", ids)
	}
	if total < len(ids) {
		return wording.Count(len(ids), "partition")
	}
	return fmt.Sprintf("%d of %s", len(ids), wording.Count(total, "partition"))
}

// A loggedOutage is a continuous period in which, according to the server logs, no node worked or
// some partition was unavailable.
type loggedOutage struct {
	Interval
	parts     outage     // the unavailable partitions; empty if the logs mention none
	stoppages []stoppage // empty if only the leaders show the outage
	causes    []Downtime // the downtimes that began the outage, in order
	awaited   []Downtime // the result of Timeline.findAwaited
	doubts    outage     // the result of Timeline.doubtsBefore
	// isShutdown is the result of Timeline.isFinalShutdown.
	isShutdown bool
}

// isTotal reports whether no node worked at some time of the outage. o may be nil.
func (o *loggedOutage) isTotal() bool {
	return o != nil && slices.ContainsFunc(o.stoppages, func(s stoppage) bool { return s.isTotal })
}

// isConcernedBy reports whether the event e may be relevant to the outage: e is about one of its
// partitions or about no particular partition, or no node worked.
func (o *loggedOutage) isConcernedBy(e *Event) bool {
	return len(e.Partitions) == 0 || o.isTotal() || intersects(e.Partitions, partitionIDs(o.parts))
}

// beginsWithAllNodes reports whether no node worked at the start of the outage.
func (o *loggedOutage) beginsWithAllNodes() bool {
	return slices.ContainsFunc(startingNear(o.stoppages, o.From), func(s stoppage) bool { return s.isTotal })
}

// isHandover reports whether the outage looks like a change of a partition's leader, or of a log's
// open segment, while enough nodes were working. The caller then trusts the start time in the
// server logs, even if these are incomplete.
//
// An outage qualifies if it begins with a logged event of a leader or candidate, and cannot have
// begun earlier. It also qualifies if it is shorter than minNotableOutage, and either its length is
// certain or the partitions were waiting for a new segment (see isSegmentWait). A longer wait of
// that kind is not enough, because it may be only the last part of an outage.
func (o *loggedOutage) isHandover() bool {
	isShort := o.length() < minNotableOutage && (!o.AtLeast || o.isSegmentWait())
	return len(o.stoppages) == 0 && (isShort || o.beginsWithLeader && !o.hasOpenStart())
}

// isSegmentWait reports whether each interval of the outage either has a certain length, or is a
// wait for a new segment whose start alone is in doubt. Such a wait has a known end, but may have
// followed a failure that was not logged.
func (o *loggedOutage) isSegmentWait() bool {
	return lists.All(o.parts, func(u unavailability) bool { return !u.AtLeast || u.followsUnknown && u.endsBy == 0 })
}

// followedBy returns one outage that extends from the start of o to the end of next. If either is
// nil, it returns the other.
func (o *loggedOutage) followedBy(next *loggedOutage) *loggedOutage {
	if o == nil || next == nil {
		return cmp.Or(o, next)
	}
	joined := *o
	joined.To, joined.endsBy, joined.awaited = next.To, next.endsBy, next.awaited
	joined.parts, joined.stoppages = slices.Concat(o.parts, next.parts), slices.Concat(o.stoppages, next.stoppages)
	return &joined
}

// loggedOutages returns an incident for each outage that the server logs show, in the order of
// time. Overlapping outages of different partitions form one incident.
func (t *Timeline) loggedOutages() (incidents []*Incident) {
	parts := unavailabilitiesOf(t.Partitions)
	slices.SortStableFunc(parts, compareStartTimes)
	spans := lists.Map(parts, func(u unavailability) Interval { return u.Interval })
	for _, s := range t.logged.stoppages {
		if s.isTotal && (s.length() >= minOutage || s.AtLeast || s.hasOpenEnd()) {
			spans = append(spans, s.Interval)
		}
	}
	for _, span := range sortAndMerge(spans) {
		incidents = append(incidents, t.incidentOf(t.newLoggedOutage(span, parts)))
	}
	if len(incidents) == 0 && t.logged.totalPartitions == 0 && t.logged.membersWithoutQuorum != nil {
		incident := &Incident{details: t.quorumSentence(), Period: Period{
			Title: "The metadata store has no quorum", Impact: ImpactOutage, Ending: Ongoing,
			Began: Window{Latest: t.To}, LastSeen: t.To, seen: exactly(t.To),
		}}
		incident.endBy(t.captured.served, t.To)
		return []*Incident{incident}
	}
	return incidents
}

// newLoggedOutage returns the outage for the given span, with the unavailable partitions, the
// stoppages and the downtimes that belong to it. all lists the unavailability intervals of all
// partitions, sorted by their start.
func (t *Timeline) newLoggedOutage(span Interval, all []unavailability) *loggedOutage {
	o := &loggedOutage{
		Interval:  span,
		parts:     startingBetween(all, span.From, span.end()+1),
		stoppages: startingBetween(t.logged.stoppages, span.From-timeTolerance, span.end()+1),
		causes:    slices.Clone(startingNear(t.logged.downtimes, span.From)),
	}
	o.stoppages = lists.Filter(o.stoppages, func(s stoppage) bool { return s.end() >= span.From })
	for _, s := range startingNear(o.stoppages, span.From) {
		o.causes = append(o.causes, lists.Without(s.causes, o.causes)...)
	}
	o.endsBy = t.latestEnd(o)
	// Do not present late gossip as the cause if a node really failed, or if the outage may have begun
	// earlier.
	failures := lists.Filter(o.causes, func(d Downtime) bool { return !d.mayBeLateGossip() })
	if len(failures) > 0 || o.hasOpenStart() {
		o.causes = failures
	}
	slices.SortStableFunc(o.causes, compareStartTimes)
	o.awaited, o.doubts, o.isShutdown = t.findAwaited(o), t.doubtsBefore(o), t.isFinalShutdown(o)
	return o
}

// findAwaited returns the downtimes of the last nodes that returned before the outage o ended, if it
// ended soon after. Such a node may have failed long before, and done no harm until a seal or a
// quorum needed it. The result is empty if one of these nodes began the outage, or if the outage is
// so short that a change of leader explains its end.
func (t *Timeline) findAwaited(o *loggedOutage) []Downtime {
	if o.To == 0 || o.length() < minNotableOutage {
		return nil
	}
	var last Time
	returned := lists.Filter(t.logged.downtimes[:countBefore(t.logged.downtimes, o.To)], func(d Downtime) bool {
		isSoonAfter := d.To <= o.To+second && o.To <= max(d.To, d.ReadyTime)+maxRecoveryTime
		return d.To > o.From+timeTolerance && isSoonAfter && !d.mayBeLateGossip()
	})
	for _, d := range returned {
		last = max(last, d.To)
	}
	returned = lists.Filter(returned, func(d Downtime) bool { return d.To >= last-timeTolerance })
	if slices.ContainsFunc(returned, func(d Downtime) bool { return nodeFailures(o.causes).hasNode(d.name) }) {
		return nil
	}
	return returned
}

// awaits reports whether e, a result of mergeSimultaneous, is the beginning or the end of one of
// o.awaited. o may be nil.
func (o *loggedOutage) awaits(e *Event) bool {
	return o != nil && slices.ContainsFunc(o.awaited, func(d Downtime) bool {
		return slices.Contains(e.nodes, d.node) && min((e.Time-d.From).Abs(), (e.Time-d.To).Abs()) <= timeTolerance
	})
}

// incidentOf converts a logged outage to an Incident. Where the logs do not show its beginning or
// its end, captures that observed a working cluster supply the bounds.
func (t *Timeline) incidentOf(o *loggedOutage) *Incident {
	end := cmp.Or(o.To, t.To)
	incident := &Incident{logged: o, Partitions: partitionIDs(o.parts), Period: Period{
		Impact: ImpactOutage, Ending: Ongoing, Began: t.beginningOf(o), LastSeen: end, seen: Window{o.From, end},
	}}
	for _, downtime := range o.causes {
		incident.Nodes = append(incident.Nodes, downtime.node)
		if downtime.end() > end {
			incident.down = append(incident.down, downtime.node)
		}
	}
	incident.Nodes, incident.down = lists.SortedUnion(incident.Nodes), lists.SortedUnion(incident.down)
	switch {
	case o.To == 0:
		t.endByCaptures(incident)
	case o.hasOpenEnd():
		incident.Ending = Undecided
		if incident.endBy(t.captured.served, end); o.endsBy < incident.Ended.interval().end() {
			incident.Ending, incident.Ended = Resolved, Window{end, o.endsBy}
		}
	default:
		incident.Ending, incident.Ended = Resolved, Window{end, max(end, o.endsBy)}
	}
	// If the logs show only a recovery, partitions with an unknown leader may have recovered later.
	// A slow campaign is logged only when it ends, which may be after the end of the logs.
	if o.To != 0 && incident.HasEnded() && o.followsUnknown && !incident.Began.IsExact() &&
		(!t.showsRecoveryOfAll(o) || o.To+briefDowntime > t.logged.span.To) {
		incident.Ended.Latest = 0
		incident.endBy(t.captured.served, end)
	}
	return incident
}

// endByCaptures marks a logged outage that lasts to the end of the logs as Resolved, if a later
// capture observed a working cluster.
func (t *Timeline) endByCaptures(incident *Incident) {
	end, since := t.To, incident.logged.From
	for _, part := range incident.logged.parts {
		since = max(since, part.From)
	}
	// If a capture observed a working cluster before the logs end, the logs lack the recovery. The
	// outage is then certain only until the time at which the last of its partitions became
	// unavailable.
	served := startingBetween(t.captured.served, since+timeTolerance, end)
	if len(served) > 0 && served[0].Latest < end {
		incident.LastSeen, incident.seen.Latest = since, since
	}
	if incident.endBy(t.captured.served, min(end, since+timeTolerance)); incident.HasEnded() {
		incident.Ended.Earliest = incident.LastSeen
	}
}

// beginningOf returns the bounds of the time at which a logged outage began. The window is exact
// unless the logs may have missed an earlier failure.
func (t *Timeline) beginningOf(o *loggedOutage) Window {
	began := exactly(o.From)
	switch {
	case slices.ContainsFunc(o.causes, func(d Downtime) bool { return d.AtLeast }),
		slices.ContainsFunc(startingNear(o.stoppages, o.From), func(s stoppage) bool { return s.AtLeast }):
		began.Earliest = min(earliestBeginning(o.causes), o.From)
	case o.isHandover(): // the logs show its start, even if they are incomplete
	case len(o.causes) == 0:
		mayBeRecovery := (t.logged.beginsWithRestart || t.logged.beginsMidRun) &&
			o.From < t.logged.lateLogsSince+maxRecoveryTime
		if mayBeRecovery || o.hasOpenStart() || !t.showsAllPartitions(o.From) {
			began.Earliest = 0 // the logs may show only its end
		}
	// Partitions whose leaders are unknown may have stopped as soon as the first node failed.
	case len(o.stoppages) > 0 && (t.logged.beginsMidRun || !t.showsAllPartitions(o.From)):
		first := o.causes[0].From
		if lost := firstOverlap(t.MetadataQuorumLosses, began.interval()); lost != nil {
			first = min(first, lost.From)
		}
		if first < o.From-second {
			began.Earliest = first
		}
	}
	if len(o.doubts) > 0 {
		began.Earliest = min(began.Earliest, o.doubts[0].From)
	}
	for _, served := range slices.Backward(t.captured.served[:countBefore(t.captured.served, o.From)]) {
		if served.Latest <= o.From { // otherwise it may have observed the recovery
			began.Earliest = max(began.Earliest, served.Earliest)
			break
		}
	}
	return began
}

// earliestBeginning returns the earliest time at which the given downtimes can have begun, if some
// of them are crashes that no peer logged. Otherwise it returns 0. That time is the last line that
// any of the crashed nodes wrote, because its writer would have logged an earlier crash of the
// others.
func earliestBeginning(downtimes []Downtime) (lastLine Time) {
	for _, d := range downtimes {
		lastLine = max(lastLine, d.lastAlive)
	}
	return lastLine
}

// unloggedPartitions returns the partitions of the outage i that the captures show as unavailable,
// but the server logs do not.
func (i *Incident) unloggedPartitions() []cluster.PartitionID {
	if i.logged == nil {
		return i.Partitions
	}
	logged := partitionIDs(i.logged.parts)
	return lists.Filter(i.Partitions, func(id cluster.PartitionID) bool { return !lists.HasSorted(logged, id) })
}

// showsExtent reports whether the server logs show the state of every partition other than the
// given ones at the beginning of the outage o. If they do not, the outage may have affected further
// partitions. ids must be sorted.
func (t *Timeline) showsExtent(o *loggedOutage, ids []cluster.PartitionID) bool {
	start := Interval{From: o.From, To: o.From + minOutage}
	return len(o.stoppages) == 0 && t.logged.hasAllLogs(start) && lists.All(t.Partitions, func(p Partition) bool {
		hasLeader := !t.logged.beginsMidRun || p.Since != 0 && p.Since <= o.From
		return lists.HasSorted(ids, p.ID) || hasLeader && firstOverlap(p.Unknown, start) == nil
	})
}

// showsAllPartitions reports whether the server logs show the state of every partition within
// timeTolerance of the given time.
func (t *Timeline) showsAllPartitions(at Time) bool {
	around := Interval{From: at - timeTolerance, To: at + timeTolerance}
	return t.logged.hasAllLogs(around) &&
		lists.All(t.Partitions, func(p Partition) bool { return firstOverlap(p.Unknown, around) == nil })
}
