package timeline

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// findFullStops returns an outage for each time that all nodes were down while logs are missing, in
// order. It does not matter then who led a partition. The length is open, because nodes without a
// log may have returned unobserved. Call it after the partitions are analyzed.
func (b *builder) findFullStops() (stops []*Incident) {
	for _, lost := range b.MetadataQuorumLosses {
		for _, last := range startingBetween(b.downtimes, lost.From, lost.end()) {
			if !b.hasAllLogs(Interval{From: last.From, To: last.From}) && b.areAllDown(last.From) {
				stops = append(stops, b.fullStop(last.From))
				break
			}
		}
	}
	return stops
}

// areAllDown reports whether no node can have run at the given time. Only a process that is logged
// from its start has named all its peers.
func (b *builder) areAllDown(at Time) bool {
	knowsAllPeers := func(n *nodeHistory) bool {
		p := n.processAt(at - second)
		return p != nil && p.HasStart && len(n.logGaps) == 0
	}
	mayRun := func(n *nodeHistory) bool { return n.mayRun(at) }
	return !slices.ContainsFunc(b.sortedNodes, mayRun) && slices.ContainsFunc(b.sortedNodes, knowsAllPeers)
}

// mayRun reports whether n may have run at the given time. A node without a log counts as down only
// if it has just announced its shutdown, or has left permanently.
func (n *nodeHistory) mayRun(at Time) bool {
	if !n.isDown(at, 0) {
		if n.HasLog {
			return n.logCoverageStart() != 0 || n.Since <= at
		}
		return n.earliestStart() <= at
	}
	downtime := n.lastDowntime(at)
	if n.logCoverageStart() <= at {
		return downtime.Cause.ProcessSurvives()
	}
	hasLeft := n.goneBy != 0 && n.goneBy <= at
	hasJustStopped := downtime.Cause == Stopped && at-downtime.From <= briefDowntime
	return !hasLeft && !hasJustStopped
}

// fullStop returns the outage in which the last node went down at the given time.
func (b *builder) fullStop(at Time) *Incident {
	downtimes := lists.Filter(startingBetween(b.downtimes, at-briefDowntime, at+1), func(d Downtime) bool {
		return d.end() >= at
	})
	began := Window{downtimes[0].From, at}
	if lost := firstOverlap(b.MetadataQuorumLosses, Interval{From: at, To: at}); lost != nil {
		began = began.including(lost.From)
	}
	if began.length() < second {
		began = exactly(at)
	}
	stop := &Incident{
		Period:    Period{Impact: ImpactOutage, Ending: Undecided, Began: began, LastSeen: at, seen: exactly(at)},
		Nodes:     lists.SortedUnion(lists.Map(downtimes, func(d Downtime) cluster.NodeID { return d.node })),
		stopCause: b.describeNodeFailures(downtimes, at),
	}
	stop.endBy(b.served, at)
	if led := b.allLedAgainBy(at); led < stop.Ended.interval().end() {
		stop.Ending, stop.Ended = Resolved, Window{at, led}
	}
	return stop
}

// allLedAgainBy returns by when each known partition had logged a new leader after the given time,
// or else endOfTime.
func (b *builder) allLedAgainBy(after Time) (by Time) {
	if len(b.byPartition) < max(1, b.capturedPartitions) {
		return endOfTime
	}
	for _, messages := range b.byPartition {
		later := startingBetween(messages, after+minOutage, endOfTime)
		i := slices.IndexFunc(later, func(m message) bool { return m.Kind == serverlog.BecameLeader })
		if i < 0 {
			return endOfTime
		}
		by = max(by, later[i].Time)
	}
	return by
}
