package timeline

import (
	"cmp"
	"slices"
	"sort"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// markRepeatedEvents marks the events of the captures that the server logs show too.
func (t *Timeline) markRepeatedEvents() {
	isLogged := make(map[*ErrorPeriod]bool)
	for _, incident := range t.Incidents {
		for _, period := range incident.errors {
			isLogged[period] = isLogged[period] || incident.logged != nil
		}
	}
	logged := t.loggedNodeEvents()
	for i := range t.MetadataChanges {
		e := &t.MetadataChanges[i]
		if e.Error != "" && e.period.isAboutService && isLogged[e.period] && !e.period.isStoreFault {
			e.IsDetail = true // an event of the logs has the outage as its effect
		} else if at := logged.last(e.nodeEvent(), e.Window); at != 0 {
			t.replaceByLogged(e, at)
		}
	}
	t.markRepeatedReturns()
}

// replaceByLogged marks an event of the captures as repeated, and moves its effects to the event
// that the server logs have for its node at the given time.
func (t *Timeline) replaceByLogged(captured *Event, at Time) {
	captured.markRepeated()
	logged := startingBetween(t.Events, at, at+1)
	if i := slices.IndexFunc(logged, func(e Event) bool { return e.Node == captured.Node }); i >= 0 {
		logged[i].capturedEffect = joinEffects(logged[i].capturedEffect, captured.Effect)
	}
}

// showsAllPartitions reports whether the server logs have the state of each partition around a time.
func (t *Timeline) showsAllPartitions(at Time) bool {
	around := Interval{From: at - timeTolerance, To: at + timeTolerance}
	return t.hasAllLogs(around) &&
		lists.All(t.Partitions, func(p Partition) bool { return firstOverlap(p.Unknown, around) == nil })
}

// A transition is a change of a node that server logs and captures can both show.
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

// transitionOf returns the transition that a change of a node stands for.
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
	case changed == fact{"node", "address"}:
		return changedAddress
	case changed == fact{"node", "release"}:
		return changedRelease
	case changed == nodeMetadata && change.Before.Text == "member":
		return leftMetadataStore
	}
	return noTransition
}

// loggedTransitions has the transitions of the events of the server logs, apart from downtimes.
var loggedTransitions = map[string]transition{
	kindJoined: joined, kindAddressChanged: changedAddress, kindLeftMetadataStore: leftMetadataStore,
}

type nodeEvent struct {
	node cluster.NodeID
	transition
}

func (e *Event) nodeEvent() nodeEvent { return nodeEvent{cluster.NodeID(e.Node), e.transition} }

// nodeEventTimes has the times at which each event happened, in ascending order.
type nodeEventTimes map[nodeEvent][]Time

func (times nodeEventTimes) add(node cluster.NodeID, what transition, at Time) {
	if key := (nodeEvent{node, what}); what != noTransition && at != 0 {
		times[key] = append(times[key], at)
	}
}

// last returns the last time at which the event happened in the window, or 0. A node logs its start
// before it registers, and its peers notice a failure later, so the time may be slightly earlier.
func (times nodeEventTimes) last(event nodeEvent, during Window) Time {
	list := times[event]
	end := sort.Search(len(list), func(i int) bool { return list[i] > during.Latest+second })
	if !during.isBounded() || end == 0 || list[end-1] < during.Earliest-timeTolerance {
		return 0
	}
	return list[end-1]
}

// A nodeStart identifies a process by its node and the time of its first line.
type nodeStart struct {
	node cluster.NodeID
	at   Time
}

// loggedNodeEvents returns the transitions that the server logs show. A start is also listed at the
// time of its registration, which is what captures show, and which can be many seconds later.
func (t *Timeline) loggedNodeEvents() nodeEventTimes {
	times := make(nodeEventTimes)
	addWithRegistration := func(node cluster.NodeID, what transition, at Time) {
		times.add(node, what, at)
		if logged := t.registeredAt[nodeStart{node, at}]; logged != 0 {
			times.add(node, what, max(at, logged-timeTolerance)) // a busy node logs it late
			times.add(node, what, logged)
		}
	}
	for _, downtime := range t.downtimes {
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

// anyNode stands for all nodes in the result of restartTimes.
const anyNode cluster.NodeID = 0

// restartTimes returns when nodes restarted or, if only captures show it, by when they had.
func (t *Timeline) restartTimes() nodeEventTimes {
	logged, times := t.loggedNodeEvents(), make(nodeEventTimes)
	add := func(node cluster.NodeID, at Time) {
		times.add(node, restarted, at)
		times.add(anyNode, restarted, at)
	}
	for _, downtime := range t.downtimes {
		add(downtime.node, downtime.To)
	}
	for _, e := range t.MetadataChanges {
		if e.transition == restarted && logged.last(e.nodeEvent(), e.Window) == 0 {
			add(cluster.NodeID(e.Node), e.Window.Latest)
		}
	}
	for _, list := range times {
		slices.Sort(list)
	}
	return times
}

// markRepeatedReturns marks the return of a node as repeated if the captures show its restart, which
// exports and modified_at date more exactly.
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

// foldEffects puts the errors that began or ended in one step under their causes. changes are the
// other events of the step: the error node-dead already says that its node went down.
func foldEffects(errorEvents, changes []Event) {
	type key struct{ kind, fingerprint string }
	byError := make(map[key]*Event)
	isReportedDown := make(map[cluster.OptionalNodeID]bool)
	for i := range errorEvents {
		e := &errorEvents[i]
		if e.Kind == kindErrorBegan || e.Kind == kindErrorEnded {
			byError[key{e.Kind, e.Error}] = e
		}
		if e.Kind == kindErrorBegan && e.period.Rule == statediff.NodeDeadRule {
			isReportedDown[e.Node] = true
			e.transition = wentDown
		}
	}
	causesOf := func(e *Event) []*Event {
		causes := lists.Map(e.period.CausedBy, func(cause string) *Event { return byError[key{e.Kind, cause}] })
		return lists.Filter(causes, func(cause *Event) bool { return cause != nil && cause.Window.isWithin(e.Window) })
	}
	for i := range errorEvents {
		e := &errorEvents[i]
		for _, cause := range slices.Backward(causesOf(e)) {
			if len(causesOf(cause)) == 0 {
				cause.addEffect(e)
				break
			}
		}
	}
	for i := range changes {
		if e := &changes[i]; e.transition == wentDown && isReportedDown[e.Node] {
			e.markRepeated()
		}
	}
}

// addEffect states the event of another error under e, in place of its own row.
func (e *Event) addEffect(effect *Event) {
	isEnd := effect.Kind == kindErrorEnded
	words := wording.If(isEnd && e.Effect == "", "ended too: ") + effect.period.Title + " [" + effect.period.Rule + "]"
	e.Effect = joinEffects(e.Effect, words)
	if !isEnd && effect.period.Impact == ImpactOutage {
		e.CausedOutage = true
	}
	effect.markRepeated()
}
