package timeline

import (
	"cmp"
	"slices"
	"sort"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

// A capture shows only that an error existed at one moment, whereas server logs give exact times.
// This file narrows the times from the captures to those in the logs, and marks the events that
// both sources report, so that they are printed once.

// dateDeadNodes narrows the beginning and the end of each error of the rule node-dead to the
// downtimes that the server logs show for its node.
func (ns *nodeStates) dateDeadNodes(errors []*ErrorPeriod) {
	for _, p := range errors {
		if p.Rule != lint.RuleNodeDead || !p.seen.isBounded() {
			continue
		}
		node := ns.node(p.nodeID())
		if d := node.downtimeSeenIn(Window{p.seen.Earliest, p.Began.Latest}); d != nil {
			p.beginIn(d.beginning())
			if d.end() >= p.LastSeen { // one downtime includes all sightings
				p.SeenAt = nil
			}
		}
		if d := node.downtimeSeenIn(Window{p.LastSeen, p.seen.Latest}); d != nil && d.runningBy != 0 {
			p.endIn(Window{Latest: d.ReadyTime})
		} else if d != nil {
			p.endIn(Window{d.To, max(d.To, d.ReadyTime)})
		}
	}
}

// mergeSources reconciles the two sources once the incidents are known. It gives the events of
// errors their narrowed times, marks partitions as unknown where only captures show an outage, and
// marks the events that both sources report.
func (t *Timeline) mergeSources(incidents []*Incident) {
	t.redateErrorEvents()
	t.markUnobservedTimes(incidents)
	t.markRepeatedEvents(incidents)
}

// markRepeatedEvents marks the events of the captures that the server logs show too.
func (t *Timeline) markRepeatedEvents(incidents []*Incident) {
	isLogged := make(map[*ErrorPeriod]bool)
	for _, incident := range incidents {
		for _, period := range incident.errors {
			isLogged[period] = isLogged[period] || incident.logged != nil
		}
	}
	logged := t.loggedNodeEvents()
	for i := range t.MetadataChanges {
		e := &t.MetadataChanges[i]
		if e.Error != "" && e.period.isAboutService && isLogged[e.period] && !e.period.isStoreFault {
			e.IsDetail = true // a logged event already lists the outage as its effect
		} else if at := logged.last(e.nodeEvent(), e.Window); at != 0 {
			t.replaceByLogged(e, at)
		}
	}
	t.markRepeatedReturns()
}

// replaceByLogged marks an event of the captures as repeated, because the server logs contain the
// same event at the given time. It copies the effects of the captured event to the logged one.
func (t *Timeline) replaceByLogged(captured *Event, at Time) {
	captured.markRepeated()
	logged := startingBetween(t.Events, at, at+1)
	if i := slices.IndexFunc(logged, func(e Event) bool { return e.Node == captured.Node }); i >= 0 {
		logged[i].capturedEffect = joinEffects(logged[i].capturedEffect, captured.Effect)
	}
}

// loggedTransitions maps the kinds of logged event to the transitions that captures show for them.
// Downtimes are handled separately, in loggedNodeEvents.
var loggedTransitions = map[string]transition{
	kindJoined: joined, kindAddressChanged: changedAddress, kindLeftMetadataStore: leftMetadataStore,
}

type nodeEvent struct {
	node cluster.NodeID
	transition
}

func (e *Event) nodeEvent() nodeEvent { return nodeEvent{cluster.NodeID(e.Node), e.transition} }

// nodeEventTimes maps each transition of each node to the times at which it happened, in ascending
// order.
type nodeEventTimes map[nodeEvent][]Time

func (times nodeEventTimes) add(node cluster.NodeID, what transition, at Time) {
	if key := (nodeEvent{node, what}); what != noTransition && at != 0 {
		times[key] = append(times[key], at)
	}
}

// last returns the last time at which the given event happened within the window during, or 0. It
// also accepts a time slightly before the window, because captures show an event late: a node logs
// its start before it registers, and its peers take a while to notice a failure.
func (times nodeEventTimes) last(event nodeEvent, during Window) Time {
	list := times[event]
	end := sort.Search(len(list), func(i int) bool { return list[i] > during.Latest+second })
	if !during.isBounded() || end == 0 || list[end-1] < during.Earliest-timeTolerance {
		return 0
	}
	return list[end-1]
}

// loggedNodeEvents returns the times at which, according to the server logs, each node went down,
// came back, restarted or made another transition. A start is also listed at the moment when the
// node registered its new generation. Captures show only that moment, which can be many seconds
// later.
func (t *Timeline) loggedNodeEvents() nodeEventTimes {
	times := make(nodeEventTimes)
	addWithRegistration := func(node cluster.NodeID, what transition, at Time) {
		times.add(node, what, at)
		if logged := t.logged.registeredAt[nodeStart{node, at}]; logged != 0 {
			times.add(node, what, max(at, logged-timeTolerance)) // a busy node logs it late
			times.add(node, what, logged)
		}
	}
	for _, downtime := range t.logged.downtimes {
		times.add(downtime.node, wentDown, downtime.From)
		times.add(downtime.node, cameBack, downtime.To)
		if !downtime.Cause.ProcessSurvives() {
			addWithRegistration(downtime.node, restarted, cmp.Or(downtime.To, downtime.unprovenStart))
		}
	}
	for _, e := range t.Events {
		addWithRegistration(cluster.NodeID(e.Node), loggedTransitions[e.Kind], e.Time)
		addWithRegistration(cluster.NodeID(e.Node), changedRelease, e.upgradedAt)
	}
	return times
}

// markRepeatedReturns marks the event that a node is alive again as repeated, if the captures also
// show that the node restarted then. Exports and modified_at date the restart more exactly.
func (t *Timeline) markRepeatedReturns() {
	restarts := make(nodeEventTimes)
	for _, e := range t.MetadataChanges {
		if e.transition == restarted && !e.IsDetail {
			restarts.add(cluster.NodeID(e.Node), cameBack, e.Window.Latest)
		}
	}
	for i := range t.MetadataChanges {
		if e := &t.MetadataChanges[i]; restarts.last(e.nodeEvent(), e.Window) != 0 {
			e.markRepeated()
		}
	}
}

// markRepeated keeps an event out of the printed list, because another event states it.
func (e *Event) markRepeated() {
	e.IsRepeated = true
	e.IsDetail = true
}

// redateErrorEvents updates the events of errors after the server logs have narrowed the times of
// these errors. It drops the "undecided" event of an error whose end is now known.
func (t *Timeline) redateErrorEvents() {
	t.MetadataChanges = slices.DeleteFunc(t.MetadataChanges, func(e Event) bool {
		return e.Kind == kindErrorUndecided && e.period.HasEnded()
	})
	for i := range t.MetadataChanges {
		switch e := &t.MetadataChanges[i]; e.Kind {
		case kindErrorBegan:
			e.moveTo(e.period.Began)
		case kindErrorChanged:
			e.moveTo(e.Window.narrowedTo(e.period.possible()))
		case kindErrorEnded:
			e.moveTo(e.period.Ended)
		}
	}
	slices.SortStableFunc(t.MetadataChanges, comparePositions)
}

// markUnobservedTimes adds to Partition.Unknown the times in which the server logs show no outage,
// but there may have been one. These are the time before a logged outage whose start is uncertain,
// and any outage of the partition that only the captures show. It sets AtLeast in an outage that
// follows a doubt.
func (t *Timeline) markUnobservedTimes(incidents []*Incident) {
	unobserved, doubts := t.capturedOnlyOutages(incidents), make(map[cluster.PartitionID][]Interval)
	for _, i := range incidents {
		if i.logged != nil && i.Began.length() >= minOutage {
			for _, id := range partitionIDs(i.logged.parts) {
				unobserved[id] = append(unobserved[id], Interval{From: i.Began.Earliest, To: i.logged.From})
			}
			for _, doubt := range i.logged.doubts {
				doubts[doubt.id] = append(doubts[doubt.id], Interval{From: i.logged.From, To: doubt.To})
			}
		}
	}
	for i := range t.Partitions {
		p := &t.Partitions[i]
		p.Unknown = sortAndMerge(append(p.Unknown, unobserved[p.ID]...))
		for _, doubt := range doubts[p.ID] {
			if outage := firstOverlap(p.Outages, doubt); outage != nil {
				outage.AtLeast = true
			}
		}
	}
}

// capturedOnlyOutages returns, for each partition, the sorted intervals in which captures show it
// as unavailable and the server logs do not. It considers only outages that overlap the time of the
// logs.
func (t *Timeline) capturedOnlyOutages(incidents []*Incident) map[cluster.PartitionID][]Interval {
	spans := make(map[cluster.PartitionID][]Interval)
	for _, i := range incidents {
		if i.Impact == ImpactOutage && i.seen.isBounded() && i.seen.interval().overlaps(t.logged.span) {
			for _, id := range i.unloggedPartitions() {
				spans[id] = append(spans[id], Interval{From: i.seen.Earliest, To: min(i.seen.Latest, t.logged.span.To)})
			}
		}
	}
	for id := range spans {
		spans[id] = sortAndMerge(spans[id])
	}
	return spans
}
