package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// An absence is an interval in which the input proves that a node did not work. It ends when the
// node is ready again, which is later than the start of its process. Outside its absences, a node
// may have worked.
type absence struct {
	Interval
	// downtime is the downtime that the absence comes from. It is nil if the only evidence is that the
	// node's log begins with a restart, or falls silent.
	downtime *Downtime
	// needsWitness is true if the node's own log would not show its return. The absence is then
	// certain only while a peer with a log runs.
	needsWitness bool
}

// absences holds the absences of all nodes.
type absences struct {
	byNode map[cluster.NodeID][]absence // in order
	// begunBy lists, in order, the time by which each absence had certainly begun. findStoppages
	// examines only these times.
	begunBy []Time
}

// at returns the absence of the node id that includes the given time, or nil.
func (a absences) at(id cluster.NodeID, at Time) *absence {
	ofNode := a.byNode[id]
	if i := countBefore(ofNode, at+1); i > 0 && at <= ofNode[i-1].end() {
		return &ofNode[i-1]
	}
	return nil
}

// findAbsences returns the absences of all nodes: the times in which they provably did not work.
// These are the downtimes that are beyond doubt (see isShownDown), and the times before and after a
// node's log in which the node cannot have run. goneBy, from the coverage, maps nodes to the time
// by which they had left the cluster permanently.
func (ns *nodeStates) findAbsences(goneBy map[cluster.NodeID]Time) absences {
	byNode := make(map[cluster.NodeID][]absence)
	var begunBy []Time
	for _, n := range ns.sortedNodes {
		if span, isShown := ns.absenceBeforeLog(n); isShown {
			byNode[n.ID], begunBy = append(byNode[n.ID], absence{Interval: span}), append(begunBy, span.From)
		}
		if silence, hasVanished := ns.finalSilence(n); hasVanished {
			byNode[n.ID] = append(byNode[n.ID], absence{Interval: silence})
		}
	}
	for i := range ns.downtimes {
		d := &ns.downtimes[i]
		n := ns.node(d.node)
		if ns.isShownDown(n, d, goneBy[n.ID]) {
			// For a crash without a witness, the absence counts from the node's last line. If a peer stops
			// or starts after that line, the node was down by then, because it would have logged that.
			span := Interval{From: cmp.Or(d.lastAlive, d.From), To: cmp.Or(d.ReadyTime, d.To)}
			byNode[n.ID] = append(byNode[n.ID], absence{span, d, !n.wouldLogReturn(d)})
			begunBy = append(begunBy, d.From)
		}
	}
	for _, ofNode := range byNode {
		slices.SortStableFunc(ofNode, compareStartTimes)
	}
	return absences{byNode: byNode, begunBy: lists.SortedUnion(begunBy)}
}

// absenceBeforeLog returns the time in which n did not work at the beginning of its log. isShown is
// true only if that log begins with a restart, and no peer has logged the downtime before it.
//
// The absence ends when n has started its roles. A peer that was already running would have logged
// the stop of n. So the absence extends back to the first line of such a peer, provided that the
// logs neither mention n nor have a gap in that time.
func (ns *nodeStates) absenceBeforeLog(n *nodeHistory) (span Interval, isShown bool) {
	ready := n.ownMessages[serverlog.RolesStarted]
	if !n.HasLog || len(ready) == 0 {
		return Interval{}, false
	}
	first := n.processes[0]
	if !first.HasStart || !first.isRestart() || ready[0].Process != first.Process ||
		n.lastDowntime(first.FirstTime) != nil {
		return Interval{}, false
	}
	span = Interval{From: first.FirstTime, To: ready[0].Time}
	for _, seen := range firstMessagesBetween(n.peerMessages[serverlog.PeerAlive], span.From, span.To+briefDowntime) {
		watched := Interval{From: seen.Process.FirstTime, To: first.FirstTime}
		if !n.isMentionedBetween(watched.From, span.To) && firstOverlap(ns.logGaps, watched) == nil {
			span.From = min(span.From, watched.From)
		}
	}
	return span, true
}

// isMentionedBetween reports whether a peer logged anything about n in [from, to).
func (n *nodeHistory) isMentionedBetween(from, to Time) bool {
	for _, mentions := range n.peerMessages {
		if len(startingBetween(mentions, from, to)) > 0 {
			return true
		}
	}
	return false
}

// isShownDown reports whether it is certain that n did not work during its downtime d. A downtime
// with the cause Unreachable needs further evidence, because the node that reported it may have
// been the isolated one. goneBy is when n had left the cluster permanently, or 0.
func (ns *nodeStates) isShownDown(n *nodeHistory, d *Downtime, goneBy Time) bool {
	switch d.Cause {
	case Crashed: // the node's own log outranks the view of a peer
		return !n.hasLoggedWork(d.From+timeTolerance, d.end()-timeTolerance)
	case Unreachable:
		return goneBy == d.From || ns.isCapturedDead(n, d.Interval) || ns.haveLogsFallenSilent(n, d.From)
	}
	return d.Cause == Paused || !d.Cause.ProcessSurvives()
}

// haveLogsFallenSilent reports whether the server logs whose node is unknown confirm that n went
// down at the given time. They do if the number of these logs that have ended by then is at least
// the number of nodes that became unreachable at that time. A node that was still running would
// have logged that it lost a peer.
func (ns *nodeStates) haveLogsFallenSilent(n *nodeHistory, at Time) bool {
	disconnects := startingNear(n.peerMessages[serverlog.PeerDisconnected], at)
	if len(disconnects) == 0 {
		return false
	}
	silent := lists.Filter(ns.logs.unidentified.spans, func(log Interval) bool {
		return disconnects[0].Process.FirstTime < log.To && log.To < at+second
	})
	unreachable := lists.Filter(startingNear(ns.downtimes, at), func(d Downtime) bool { return d.Cause == Unreachable })
	return len(silent) >= len(unreachable)
}

// finalSilence returns the interval after the last line in the log of n. hasVanished is true if n
// must have been down in that interval, although no peer logged its failure: a peer that started
// later did not find n.
func (ns *nodeStates) finalSilence(n *nodeHistory) (silence Interval, hasVanished bool) {
	if !n.HasLog || n.isDown(ns.logs.to, 0) {
		return Interval{}, false
	}
	silence.From = n.processes[len(n.processes)-1].LastTime
	if n.isMentionedBetween(silence.From+1, endOfTime) {
		return Interval{}, false
	}
	since := func(kind serverlog.Kind) []message {
		return firstMessagesBetween(ns.logs.byKind[kind], silence.From, ns.logs.to)
	}
	hasSearched := func(m message) bool { return m.Process.LastTime > m.Time+peerDiscovery }
	hasWaited := func(m message) bool { return m.Process.LacksQuorum() }
	return silence, slices.ContainsFunc(since(serverlog.RolesStarted), hasSearched) ||
		slices.ContainsFunc(since(serverlog.ServerStarting), hasWaited)
}

// wouldLogReturn reports whether the log of n would show it if n had worked during the downtime d,
// because the input contains the log of every process of n in that time.
func (n *nodeHistory) wouldLogReturn(d *Downtime) bool {
	if d.Cause == Paused { // one message gives both ends of a pause
		return true
	}
	isLogged := n.logCoverageStart() <= d.From ||
		len(startingBetween(n.ownMessages[serverlog.ShutdownComplete], d.From, d.end())) > 0
	if !isLogged || d.runningBy != 0 || firstOverlap(n.logGaps, Interval{From: d.end(), To: d.To}) != nil {
		return false
	}
	before, after := countBefore(n.processes, d.From)-1, countBefore(n.processes, d.end())
	if before < 0 || after == len(n.processes) || n.processes[before].Node.Generation == 0 {
		return true
	}
	generations := int64(n.processes[after].Node.Generation) - int64(n.processes[before].Node.Generation)
	return generations <= int64(after-before)
}
