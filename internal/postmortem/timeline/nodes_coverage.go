package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A coverage describes how completely the server logs in the input cover the running nodes.
type coverage struct {
	unlogged       []Interval // when a node may have run without a log, in order
	allLogsSince   Time       // from this time on, every running node has a log
	logsCoverStart bool       // the logs of all nodes cover the timeline from its start
	lateLogsSince  Time       // when the last log to begin has begun
	hasOnlyJoiners bool       // the logs mention only nodes that joined an existing cluster
	// goneBy maps each node without a log to the time by which it had left the cluster permanently, or
	// to 0 if it may still be running.
	goneBy map[cluster.NodeID]Time
	// beginsMidRun is true if some log begins while its node is already running. The logs may then
	// never mention the partitions to which nothing happened.
	beginsMidRun bool
	// beginsWithRestart is true if some log begins with a start that is not the first start of its
	// node.
	beginsWithRestart bool
	// unloggedRestart is the time of the earliest such restart for which no peer has logged the
	// preceding downtime either, or 0.
	unloggedRestart Time
}

// findCoverage determines for which times the input contains the logs of all running nodes.
func (ns *nodeStates) findCoverage() coverage {
	c := coverage{goneBy: make(map[cluster.NodeID]Time)}
	for _, node := range ns.sortedNodes {
		if node.HasLog {
			c.beginsMidRun = c.beginsMidRun || !node.processes[0].HasStart
			c.lateLogsSince = max(c.lateLogsSince, node.logCoverageStart())
			continue
		}
		c.goneBy[node.ID] = ns.departureOf(node)
		span := Interval{From: node.earliestStart(), To: max(0, c.goneBy[node.ID]-1)}
		c.unlogged = append(c.unlogged, span)
		c.allLogsSince = max(c.allLogsSince, span.end())
	}
	// An unidentified log may belong to a node that has left the cluster. Otherwise its writer may
	// still be running, so the logs never count as complete.
	mayBeWriter := func(n *nodeHistory) bool {
		return c.goneBy[n.ID] != 0 && ns.logs.unidentified.until <= c.goneBy[n.ID]+episodeGap
	}
	// lateLogsSince is 0 if each log begins with generation 1. The node that provisions a cluster is
	// usually N1, and else begins with generation 2. So some node that no log mentions has provisioned it.
	c.hasOnlyJoiners = c.lateLogsSince == 0 && len(c.goneBy) == 0 && len(ns.nodes) > 0 && ns.nodes[1] == nil
	if c.hasOnlyJoiners || ns.logs.unidentified.count > 0 && !slices.ContainsFunc(ns.sortedNodes, mayBeWriter) {
		c.lateLogsSince = endOfTime
	}
	if c.lateLogsSince != 0 {
		c.unlogged = append(c.unlogged, Interval{To: c.lateLogsSince + timeTolerance - 1})
	}
	c.unlogged = sortAndMerge(c.unlogged)
	c.allLogsSince = max(c.allLogsSince, c.lateLogsSince)
	c.beginsWithRestart, c.unloggedRestart = ns.findInitialRestarts()
	c.logsCoverStart = c.allLogsSince <= ns.logs.from+timeTolerance
	return c
}

// findInitialRestarts examines the logs that begin with a restart, and returns the values for
// coverage.beginsWithRestart and coverage.unloggedRestart.
func (ns *nodeStates) findInitialRestarts() (beginsWithRestart bool, unloggedRestart Time) {
	for _, n := range ns.sortedNodes {
		if !n.HasLog || !n.processes[0].HasStart || !n.processes[0].isRestart() {
			continue
		}
		beginsWithRestart = true
		if at := n.processes[0].FirstTime; n.lastDowntime(at) == nil {
			unloggedRestart = min(cmp.Or(unloggedRestart, at), at)
		}
	}
	return beginsWithRestart, unloggedRestart
}

// hasAllLogs reports whether the input has the log of each node that may have run during span.
func (c *coverage) hasAllLogs(span Interval) bool {
	return c.logsCoverStart || firstOverlap(c.unlogged, span) == nil
}

// earliestStart returns a time before which n, a node without a log, cannot have run. It returns 0
// if no such time is known. It is known if the first message about n comes from a peer that was
// already running, and reports generation 1 of n as alive.
func (n *nodeHistory) earliestStart() Time {
	alive := n.peerMessages[serverlog.PeerAlive]
	if len(alive) == 0 || alive[0].Peer.Generation != 1 {
		return 0
	}
	since := alive[0].Time - alive[0].Duration - briefDowntime
	for _, messages := range n.peerMessages {
		if messages[0].Time < alive[0].Time-alive[0].Duration {
			return 0
		}
	}
	if !alive[0].Process.HasStart || since < alive[0].Process.FirstTime {
		return 0
	}
	return since
}

// departureOf returns the time by which a node without a log had left the cluster permanently, or 0
// if it may still be running.
//
// A downtime without an end counts as a departure only if a capture shows the node as removed, or
// if the input contains the logs of a majority of the nodes. A minority may merely be cut off from
// the node. A node whose gossip is only late is still running.
func (ns *nodeStates) departureOf(node *nodeHistory) Time {
	last := node.lastDowntime(endOfTime)
	if last == nil || last.To != 0 {
		return node.RemovedBy
	}
	if node.RemovedBy != 0 || last.Cause != Slow && ns.hasLogsOfMajority() {
		return last.From
	}
	return 0
}

// hasLogsOfMajority reports whether the input contains the logs of a majority of the latest members
// of the metadata cluster. If the logs list no members, as with an external store, it counts all
// nodes that did not shut down permanently.
func (ns *nodeStates) hasLogsOfMajority() bool {
	members := lists.Filter(ns.sortedNodes, func(n *nodeHistory) bool {
		return !n.isDown(ns.logs.to, 0) || n.lastDowntime(ns.logs.to).Cause != Stopped
	})
	if changed := ns.logs.byKind[serverlog.MetadataMembersChanged]; len(changed) > 0 {
		members = lists.Map(changed[len(changed)-1].Nodes, ns.node)
	}
	return len(lists.Filter(members, func(n *nodeHistory) bool { return n.HasLog })) >= cluster.Majority(len(members))
}

// findLogGaps finds the periods in which the log of a node lacks lines, in its middle or at its
// end. It records them in each node's logGaps, and returns the gaps of all nodes, merged.
//
// It relies on two facts. A process reports a peer as alive and as dead in strict alternation, and
// it reports every downtime that the other nodes report.
func (ns *nodeStates) findLogGaps(downtimes []Downtime) []Interval {
	ns.findSkippedTransitions()
	ns.findUnansweredReturns()
	for i := range downtimes {
		ns.requireDowntimeInLogs(&downtimes[i])
	}
	var all []Interval
	for _, n := range ns.sortedNodes {
		n.logGaps = sortAndMerge(slices.Concat(n.logGaps, n.lostFiles, n.gapsBetweenProcesses()))
		all = append(all, n.logGaps...)
	}
	return sortAndMerge(all)
}

// gapsBetweenProcesses returns the gaps that are evident from the log files of n alone: a new
// generation appears without a logged start, or a file begins in the middle of a run after the
// earlier files have ended.
func (n *nodeHistory) gapsBetweenProcesses() (gaps []Interval) {
	var coveredUntil Time
	for i := 1; i < len(n.processes); i++ {
		previous, p := n.processes[i-1], n.processes[i]
		coveredUntil = max(coveredUntil, previous.LastTime)
		switch {
		case p.HasStart:
		case p.FirstTime > coveredUntil+timeTolerance, previous.HasExited && p.FirstTime > coveredUntil:
			gaps = append(gaps, Interval{From: coveredUntil, To: p.FirstTime})
		case previous.Node.Generation != 0 && p.Node.Generation > previous.Node.Generation:
			// The lines that p wrote before it logged its node id were attributed to previous, so the gap
			// may begin before the last line of previous.
			from := max(previous.FirstTime, n.lastWorkBefore(p.FirstTime))
			gaps = append(gaps, Interval{From: from, To: p.FirstTime})
		}
	}
	return gaps
}

// lastWorkBefore returns the time of the last message of n before the given time that proves that n
// was working (see workKinds), or 0.
func (n *nodeHistory) lastWorkBefore(at Time) (last Time) {
	for _, kind := range workKinds {
		if count := countBefore(n.ownMessages[kind], at); count > 0 {
			last = max(last, n.ownMessages[kind][count-1].Time)
		}
	}
	return last
}

// findSkippedTransitions records a gap between two messages of a process about one peer if another
// transition of that peer must lie between them.
func (ns *nodeStates) findSkippedTransitions() {
	type view struct {
		writer *serverlog.Process
		peer   cluster.NodeID
	}
	last := make(map[view]serverlog.Message)
	for _, entry := range ns.logs.messages {
		isPeerTransition := serverlog.PeerDead <= entry.Kind && entry.Kind <= serverlog.PeerDisconnected
		if !isPeerTransition {
			continue
		}
		key := view{entry.Process, entry.Peer.ID}
		previous := last[key]
		if previous.Kind == 0 && entry.Process.HasStart {
			// the writer may have run at the same time as an earlier generation of the peer
			peer := ns.node(entry.Peer.ID).processAt(entry.Process.FirstTime + second)
			if peer != nil && peer.Node.Generation != 0 && peer.Node.Generation < entry.Peer.Generation {
				previous = serverlog.Message{Kind: serverlog.PeerAlive, Time: entry.Process.FirstTime, Peer: peer.Node}
			}
		}
		if entry.skipsTransitionAfter(&previous) && entry.Time > previous.Time+timeTolerance {
			writer := ns.node(entry.Process.Node.ID)
			writer.logGaps = append(writer.logGaps, Interval{From: previous.Time, To: entry.Time})
		}
		last[key] = *entry.Message
	}
}

// findUnansweredReturns detects server logs that were cut, and records a gap at their end. In such a
// log, the node still considers a peer dead, although the peer has since logged that the node is alive.
// Gossip flows both ways, so a complete log would show the return of the peer.
func (ns *nodeStates) findUnansweredReturns() {
	for _, n := range lists.Filter(ns.sortedNodes, func(n *nodeHistory) bool { return n.HasLog }) {
		last := n.processes[len(n.processes)-1]
		isDead := make(map[cluster.NodeID]bool)
		for _, m := range startingBetween(n.messages, last.FirstTime, endOfTime) {
			if m.Kind == serverlog.PeerDead || m.Kind == serverlog.PeerAlive {
				isDead[m.Peer.ID] = m.Kind == serverlog.PeerDead
			}
		}
		later := startingBetween(n.peerMessages[serverlog.PeerAlive], last.LastTime+suspectTime, ns.logs.to-timeTolerance)
		if !last.HasExited && slices.ContainsFunc(later, func(m message) bool { return isDead[m.Process.Node.ID] }) {
			n.logGaps = append(n.logGaps, Interval{From: last.LastTime})
		}
	}
}

// skipsTransitionAfter reports whether m cannot directly follow previous: the peer returns twice,
// dies twice, or dies with another generation than the one that was alive.
func (m message) skipsTransitionAfter(previous *serverlog.Message) bool {
	dies := m.Kind == serverlog.PeerDead && m.Number == 0
	switch previous.Kind {
	case serverlog.PeerDead, serverlog.PeerLeft:
		return dies
	case serverlog.PeerAlive:
		otherGenerationDies := dies && previous.Peer != m.Peer
		return m.Kind == serverlog.PeerAlive || otherGenerationDies
	}
	return false
}

// requireDowntimeInLogs records a gap in each log that lacks the beginning or the end of downtime.
func (ns *nodeStates) requireDowntimeInLogs(downtime *Downtime) {
	node := ns.node(downtime.node)
	hasRestarted := downtime.To != 0 && !downtime.Cause.ProcessSurvives() &&
		downtime.Reason != serverlog.ReasonPreempted
	starts := node.ownMessages[serverlog.ServerStarting]
	isKnownGap := downtime.runningBy != 0 && node.lastExitBefore(downtime.To) != 0 && // see gapsBetweenProcesses
		len(startingBetween(node.processes, downtime.To, downtime.To+1)) > 0
	if hasRestarted && !isKnownGap && len(startingBetween(starts, downtime.From, downtime.To+timeTolerance)) == 0 {
		node.recordLogGap(downtime.To) // only peers logged the node's start
	}
	if downtime.Cause == Slow || downtime.Cause == Isolated {
		return
	}
	require := func(kind serverlog.Kind, until Time) {
		if reported := startingBetween(node.peerMessages[kind], downtime.From, until); len(reported) > 0 {
			ns.requireInAllLogs(reported[0])
		}
	}
	require(serverlog.PeerDead, downtime.From+2*timeTolerance)
	require(serverlog.PeerLeft, downtime.From+2*timeTolerance)
	require(serverlog.PeerAlive, max(downtime.end(), downtime.ReadyTime)+briefDowntime)
}

// requireInAllLogs checks that every running node logged the same news about a peer as the given
// message does. If a node logged nothing about that peer at about that time, apart from a broken
// connection, it records a gap in the log of that node.
func (ns *nodeStates) requireInAllLogs(reported message) {
	isAboutPeer := func(m message) bool { return m.Peer.ID == reported.Peer.ID && m.Kind != serverlog.PeerDisconnected }
	from := reported.Time - timeTolerance
	until := reported.Time + 2*timeTolerance
	for _, n := range ns.sortedNodes {
		runs := n.HasLog && n.ID != reported.Peer.ID && !n.isDown(until, briefDowntime) && !n.isWaitingAt(from) &&
			reported.Time+timeTolerance < ns.logs.to
		if runs && !slices.ContainsFunc(startingBetween(n.messages, from, until), isAboutPeer) {
			n.recordLogGap(reported.Time)
		}
	}
}

// recordLogGap records a gap in the log of n around a time at which n must have logged something.
func (n *nodeHistory) recordLogGap(at Time) {
	if !n.HasLog || at < n.processes[0].FirstTime+timeTolerance {
		return
	}
	gap := Interval{From: n.processes[0].FirstTime}
	logEnd := n.processes[len(n.processes)-1].LastTime
	if i := countBefore(n.messages, at-timeTolerance); i > 0 {
		gap.From = n.messages[i-1].Time
	}
	if next := startingBetween(n.messages, at+timeTolerance, endOfTime); len(next) > 0 {
		gap.To = next[0].Time
	} else if logEnd > at+2*timeTolerance {
		gap.To = logEnd
	} else {
		// If another server took the id after the node's exit, only the log of that server is
		// missing.
		gap.From = max(logEnd, min(at, n.holderAt(endOfTime).since))
	}
	// An unobserved crash explains the missing lines.
	downtime := n.lastDowntime(gap.To)
	endsWithUnobservedCrash := downtime != nil && downtime.AtLeast && downtime.From == gap.To
	if !endsWithUnobservedCrash {
		n.logGaps = append(n.logGaps, gap)
	}
}

// narrowUnobservedCrashes narrows the time of each crash in downtimes that no peer logged. If a
// running peer with a complete log would have noticed a longer downtime, the crash must have
// happened shortly before the restart, and Downtime.lastAlive is moved there.
func (ns *nodeStates) narrowUnobservedCrashes(downtimes []Downtime) {
	for i := range downtimes {
		d := &downtimes[i]
		wouldNotice := func(n *nodeHistory) bool {
			p := n.processAt(d.From)
			return p != nil && p.FirstTime < d.lastAlive && !n.isWaitingAt(d.lastAlive) &&
				!n.isDown(d.From, d.From-d.lastAlive) &&
				firstOverlap(n.logGaps, Interval{From: d.lastAlive, To: d.From}) == nil &&
				len(startingBetween(n.ownMessages[serverlog.PeerDead], d.lastAlive, d.From)) == 0
		}
		// With a higher gossip-failure-threshold, only the broken connections show an earlier
		// crash.
		disconnects := ns.node(d.node).peerMessages[serverlog.PeerDisconnected]
		mayBeEarlier := len(startingBetween(disconnects, d.lastAlive, d.From-timeTolerance)) > 0
		if d.lastAlive != 0 && !mayBeEarlier && slices.ContainsFunc(ns.sortedNodes, wouldNotice) {
			d.lastAlive = max(d.lastAlive, d.From-maxDetectionDelay)
		}
	}
}
