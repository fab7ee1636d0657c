package timeline

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// This file derives outages from the state of the nodes, regardless of the leaders. At any time, a
// node is either shown to be down (an absence), or it may have worked. If all nodes are down, or
// most are down and writes fail, that is a stoppage. recovery.go applies it to the partitions.

// An absence is a time in which the input shows that a node did not work. It ends when the node
// works again, which is later than its start.
type absence struct {
	Interval
	// downtime is nil if only a start or the silence of the node's log shows the absence.
	downtime *Downtime
	// needsWitness is true if the node's own log would not show its return. The absence is then
	// certain only while a peer with a log runs.
	needsWitness bool
}

// A stoppage is a time in which too few nodes worked. From and To are the certain part of it.
type stoppage struct {
	Interval
	// isTotal is true if no node worked. Otherwise most nodes were down, and writes failed.
	isTotal bool
	// causes are the downtimes that began the stoppage, in order. It is empty if they began
	// before the logs.
	causes []Downtime
}

// isTotalBy reports whether no node worked, and all downtimes that began s have the given cause.
func (s stoppage) isTotalBy(cause Cause) bool {
	return s.isTotal && lists.All(s.causes, func(d Downtime) bool { return d.Cause == cause })
}

// findStoppages returns the stoppages in order. A total one may overlap one that is not. failures
// is the result of findAbsences.
func (b *builder) findStoppages(failures []Time) (stoppages []stoppage) {
	var totalUntil, partialUntil Time
	for _, at := range failures {
		if at <= totalUntil {
			continue
		}
		c := b.takeCensus(at)
		// Logs that merely begin with the restart of all nodes have no cause, and show no downtime.
		if until := c.downUntil(c.nodes, len(c.nodes)); until != 0 && b.areAllNodesNamed && len(c.causes) > 0 {
			stoppages, totalUntil = append(stoppages, b.newStoppage(c, until, true)), until
		} else if until := b.majorityDownUntil(c); at > partialUntil && b.haveWritesFailed(at, until) &&
			!b.mayBeOneOfThree(c) {
			stoppages, partialUntil = append(stoppages, b.newStoppage(c, until, false)), until
		}
	}
	stoppages = append(stoppages, b.findTotalIsolations()...)
	slices.SortStableFunc(stoppages, compareStartTimes)
	return stoppages
}

// findTotalIsolations returns the stoppages in which no running node reached another. An isolation
// is not an absence, because gossip can fail while requests succeed, as with a wrong clock. So this
// also takes a failed write. Call it after findAbsences.
func (b *builder) findTotalIsolations() (stoppages []stoppage) {
	var lastEnd Time
	for _, d := range b.downtimes {
		if d.Cause != Isolated || d.From <= lastEnd || !b.areAllNodesNamed {
			continue
		}
		c := b.takeIsolationCensus(d.From)
		until := c.downUntil(c.nodes, len(c.nodes))
		hasFailed := func(kind serverlog.Kind) bool { return len(startingBetween(b.byKind[kind], d.From, until)) > 0 }
		if len(c.causes) > 1 && slices.ContainsFunc(failedWriteKinds, hasFailed) {
			stoppages, lastEnd = append(stoppages, b.newStoppage(c, until, true)), until
		}
	}
	return stoppages
}

// takeIsolationCensus is like takeCensus, but also counts a node as down if it is isolated from all
// running peers. The causes of the result are only these isolations.
func (b *builder) takeIsolationCensus(at Time) census {
	c := b.takeCensus(at)
	running := len(c.nodes) - len(c.down)
	c.causes = nil
	for _, id := range c.nodes {
		if isolation := b.node(id).isolationFrom(running-1, at); isolation != nil {
			c.down[id], c.causes = isolation.end(), append(c.causes, *isolation)
		}
	}
	slices.SortStableFunc(c.causes, compareStartTimes)
	return c
}

// isolationFrom returns the downtime of n at the given time if n had lost at least the given number
// of peers in a network partition, and otherwise nil.
func (n *nodeHistory) isolationFrom(peers int, at Time) *Downtime {
	d := n.lastDowntime(at)
	if d == nil || d.Cause != Isolated || d.end() <= at {
		return nil
	}
	if countNodePairs(firstMessagesBetween(n.ownMessages[serverlog.PeerDead], d.From-briefDowntime, d.end())) < peers {
		return nil
	}
	return d
}

// findAbsences sets the absences of each node, and returns in order the times by which they had
// certainly begun. A stoppage can only begin at one of these.
func (b *builder) findAbsences() (times []Time) {
	for _, n := range b.sortedNodes {
		if span, isShown := b.absenceBeforeLog(n); isShown {
			n.absences, times = append(n.absences, absence{Interval: span}), append(times, span.From)
		}
		if silence, hasVanished := b.finalSilence(n); hasVanished {
			n.absences = append(n.absences, absence{Interval: silence})
		}
	}
	for i := range b.downtimes {
		d := &b.downtimes[i]
		n := b.node(d.node)
		if b.isShownDown(n, d) {
			// A node that crashed unobserved is down whenever a peer stops or starts after its last
			// line, because it would have logged that.
			span := Interval{From: cmp.Or(d.lastAlive, d.From), To: cmp.Or(d.ReadyTime, d.To)}
			n.absences, times = append(n.absences, absence{span, d, !n.wouldLogReturn(d)}), append(times, d.From)
		}
	}
	for _, n := range b.sortedNodes {
		slices.SortStableFunc(n.absences, compareStartTimes)
	}
	return lists.SortedUnion(times)
}

// absenceBeforeLog returns the time until n had started its roles, if its log begins with a restart
// whose downtime no peer has logged. A peer that was already running would have logged the stop, so
// n has been down since before the log of that peer.
func (b *builder) absenceBeforeLog(n *nodeHistory) (span Interval, isShown bool) {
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
		if !n.isMentionedBetween(watched.From, span.To) && firstOverlap(b.logGaps, watched) == nil {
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

// isShownDown reports whether n did not work during its downtime d. That is in doubt for an
// unreachable node, because its observer may have been the isolated one.
func (b *builder) isShownDown(n *nodeHistory, d *Downtime) bool {
	switch d.Cause {
	case Crashed: // the node's own log outranks the view of a peer
		return !n.hasLoggedWork(d.From+timeTolerance, d.end()-timeTolerance)
	case Unreachable:
		return n.goneBy == d.From || b.isCapturedDead(n, d.Interval) || b.haveLogsFallenSilent(n, d.From)
	}
	return d.Cause == Paused || !d.Cause.ProcessSurvives()
}

// haveLogsFallenSilent reports whether, for each node that became unreachable together with n at
// the given time, a log without a node id ends. A running node would have logged that it lost a
// peer.
func (b *builder) haveLogsFallenSilent(n *nodeHistory, at Time) bool {
	disconnects := startingNear(n.peerMessages[serverlog.PeerDisconnected], at)
	if len(disconnects) == 0 {
		return false
	}
	silent := lists.Filter(b.unidentified, func(log Interval) bool {
		return disconnects[0].Process.FirstTime < log.To && log.To < at+second
	})
	unreachable := lists.Filter(startingNear(b.downtimes, at), func(d Downtime) bool { return d.Cause == Unreachable })
	return len(silent) >= len(unreachable)
}

// finalSilence returns the time after the last line of n. hasVanished is true if n went down then
// without a witness and never returned: a peer that started later has not found it.
func (b *builder) finalSilence(n *nodeHistory) (silence Interval, hasVanished bool) {
	if !n.HasLog || n.isDown(b.To, 0) {
		return Interval{}, false
	}
	silence.From = n.processes[len(n.processes)-1].LastTime
	if n.isMentionedBetween(silence.From+1, endOfTime) {
		return Interval{}, false
	}
	since := func(kind serverlog.Kind) []message { return firstMessagesBetween(b.byKind[kind], silence.From, b.To) }
	hasSearched := func(m message) bool { return m.Process.LastTime > m.Time+peerDiscovery }
	hasWaited := func(m message) bool { return m.Process.LacksQuorum() }
	return silence, slices.ContainsFunc(since(serverlog.RolesStarted), hasSearched) ||
		slices.ContainsFunc(since(serverlog.ServerStarting), hasWaited)
}

// wouldLogReturn reports whether the input has the log of each process of n during downtime d.
func (n *nodeHistory) wouldLogReturn(d *Downtime) bool {
	if d.Cause == Paused { // one message has both ends of the pause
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

// shuttingDownUntil returns the time of the last message about the shutdown with which the downtime
// d of n began, or 0. No other process of n can have worked before it.
func (n *nodeHistory) shuttingDownUntil(d *Downtime) (until Time) {
	p := n.processAt(d.From)
	if p == nil || d.Cause != Stopped && d.Cause != Exited {
		return 0
	}
	if p.HasExited {
		return p.LastTime
	}
	for _, m := range startingBetween(n.ownMessages[serverlog.ProcessorStopped], d.From, d.From+briefDowntime) {
		if m.Process == p {
			until = m.Time
		}
	}
	return until
}

// absenceAt returns the absence of n that includes the given time, or nil.
func (n *nodeHistory) absenceAt(at Time) *absence {
	if i := countBefore(n.absences, at+1); i > 0 && at <= n.absences[i-1].end() {
		return &n.absences[i-1]
	}
	return nil
}

// A census is the state of all nodes at one time.
type census struct {
	at    Time
	nodes []cluster.NodeID // all that may have been a part of the cluster; 0 for one without an id
	// down has the nodes that are shown to be down, and until when each of them certainly was.
	down   map[cluster.NodeID]Time
	causes []Downtime // the downtimes that have just begun, or may have, in order
	// hasOpenStart is true if the input does not show when the last nodes went down.
	hasOpenStart bool
}

func (b *builder) takeCensus(at Time) census {
	c := census{at: at, nodes: b.unmentionedNodes(at), down: make(map[cluster.NodeID]Time)}
	witnessedUntil := b.witnessedUntil(at)
	for _, n := range b.sortedNodes {
		if !n.isMemberAt(at) {
			continue
		}
		c.nodes = append(c.nodes, n.ID)
		a := n.absenceAt(at)
		if a == nil {
			continue
		}
		c.down[n.ID] = a.end()
		c.hasOpenStart = c.hasOpenStart || a.downtime == nil && at-a.From <= briefDowntime
		isRecent := a.downtime != nil && (a.downtime.AtLeast || at-a.From <= briefDowntime)
		if hasLeft := n.goneBy != 0 && a.To == 0 && !isRecent; a.needsWitness && !hasLeft {
			c.down[n.ID] = min(a.end(), max(witnessedUntil, n.shuttingDownUntil(a.downtime)))
		}
		if isRecent {
			c.causes = append(c.causes, *a.downtime)
			c.hasOpenStart = c.hasOpenStart || a.downtime.AtLeast
		}
	}
	// A log without a node id is that of a further node, unless a known one lacks a log.
	unlogged := lists.Filter(c.nodes, func(id cluster.NodeID) bool { return c.down[id] == 0 && !b.node(id).HasLog })
	c.nodes = append(c.nodes, make([]cluster.NodeID, max(0, len(b.unidentifiedSurvivors(at))-len(unlogged)))...)
	slices.SortStableFunc(c.causes, compareStartTimes)
	return c
}

// witnessedUntil returns until when a node that works at the given time would have logged the
// return of a peer. Without such a node, it returns that time.
func (b *builder) witnessedUntil(at Time) Time {
	until := at
	for _, n := range b.sortedNodes {
		// A calm node logs nothing before the failure of a peer.
		if n.logCoverageStart() > at+timeTolerance || n.absenceAt(at) != nil || n.isDown(at, 0) {
			continue
		}
		end := endOfTime
		if next := startingBetween(n.absences, at, endOfTime); len(next) > 0 {
			end = next[0].From
		}
		if gap := firstOverlap(n.logGaps, Interval{From: at}); gap != nil {
			end = min(end, gap.From)
		}
		until = max(until, end)
	}
	for _, log := range b.unidentifiedSurvivors(at) {
		if log.To == b.To {
			return endOfTime
		}
		until = max(until, log.To)
	}
	return until
}

// unidentifiedSurvivors returns the logs without a node id that go on after the given time.
func (b *builder) unidentifiedSurvivors(at Time) []Interval {
	return lists.Filter(b.unidentified, func(log Interval) bool {
		return log.From <= at+timeTolerance && at+timeTolerance < log.To
	})
}

// downUntil returns until when at least count of nodes were down, or 0 if fewer were down.
func (c census) downUntil(nodes []cluster.NodeID, count int) Time {
	if count < 1 {
		return 0
	}
	ends := lists.Map(nodes, func(id cluster.NodeID) Time { return c.down[id] })
	slices.Sort(ends)
	return ends[len(ends)-count]
}

// majorityDownUntil returns until when no majority worked, or 0 if one may have. It counts the
// metadata servers or, if the logs do not name them, the nodes that were not shut down long ago.
func (b *builder) majorityDownUntil(c census) Time {
	voters := b.metadataMembersAt(c.at)
	if voters == nil {
		voters = lists.Filter(c.nodes, func(id cluster.NodeID) bool {
			last := b.node(id).lastDowntime(c.at - minute)
			return last == nil || last.To != 0 || last.Cause != Stopped
		})
	}
	return c.downUntil(voters, len(voters)-cluster.Majority(len(voters))+1)
}

// mayBeOneOfThree reports whether only one node is down in c, and the input may omit a node that
// forms a majority with the other. An excerpt of a log names only the peers that failed.
func (b *builder) mayBeOneOfThree(c census) bool {
	return len(c.down) == 1 && !b.areAllNodesNamed && b.metadataMembersAt(c.at) == nil
}

// failedWriteKinds are the messages that show that a partition cannot write.
var failedWriteKinds = []serverlog.Kind{
	serverlog.AppendWaveFailed, serverlog.ReconfigurationFailed, serverlog.LeaderElectionFailed,
}

// isFailedWrite reports whether a working node logged in m that a partition cannot write.
func (b *builder) isFailedWrite(m message) bool {
	return slices.Contains(failedWriteKinds, m.Kind) && !b.node(m.Process.Node.ID).isOutOfService(m.Time)
}

// haveWritesFailed reports whether a write began to fail in [from, to).
func (b *builder) haveWritesFailed(from, to Time) bool {
	return slices.ContainsFunc(failedWriteKinds, func(kind serverlog.Kind) bool {
		return slices.ContainsFunc(startingBetween(b.byKind[kind], from, to), b.isFailedWrite)
	})
}

// newStoppage returns the stoppage that c shows, and that certainly lasted until the given time.
func (b *builder) newStoppage(c census, until Time, isTotal bool) stoppage {
	s := stoppage{Interval: Interval{From: c.at, To: zeroIfEndless(until)}, isTotal: isTotal, causes: c.causes}
	s.AtLeast = c.hasOpenStart
	s.Explanation = "most nodes were down"
	if !isTotal {
		return s
	}
	s.Explanation = "no node was working"
	if s.isTotalBy(Isolated) {
		s.Explanation = "no node could reach another"
	}
	// Partitions that the logs do not name were unavailable too, and nothing shows their recovery.
	namesAll := b.capturedPartitions > 0 || b.wouldLogElections(Interval{From: until, To: s.To})
	if s.To != 0 && !s.isTotalBy(Paused) && (!namesAll || len(b.byPartition) < max(1, b.capturedPartitions)) {
		s.endsBy = endOfTime
	}
	return s
}
