package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// With default settings, a node declares a peer dead after one second without gossip. A delay
// beyond slowDetection means that the observer itself was slow, and beyond pausedDetection that it
// was paused.
const slowDetection, pausedDetection = 1600 * millisecond, 2500 * millisecond

// findDowntimes determines when each node was down. Shutdowns and starts are taken from the node's
// own log, and crashes from the logs of its peers.
func (b *builder) findDowntimes() {
	ending := make(map[*serverlog.Process]bool)
	for _, m := range b.messages {
		by, peer := b.node(m.Process.Node.ID), b.node(m.Peer.ID)
		switch m.Kind {
		case serverlog.ShutdownSignal, serverlog.PeerStopping:
			b.node(cmp.Or(m.Peer.ID, by.ID)).beginDowntime(m.Time, Stopped)
		case serverlog.ShuttingDown, serverlog.FatalError:
			ending[m.Process] = ending[m.Process] || m.Kind == serverlog.ShuttingDown
			downtime := by.beginDowntime(m.Time, Exited)
			downtime.Reason = cmp.Or(downtime.Reason, m.Reason)
			// the replacing process is already running
			if m.Reason == serverlog.ReasonPreempted && downtime.To == 0 {
				downtime.To = min(m.Process.LastTime, m.Time+timeTolerance) + 1
				downtime.ReadyTime = downtime.To
			}
		case serverlog.ProcessPaused:
			by.recordPause(m)
		case serverlog.PeerDead:
			switch {
			// the observer was paused or is shutting down; the peer is alive
			case m.Time-by.lastResumed < timeTolerance || ending[m.Process]:
			case m.Duration > pausedDetection:
				by.recordPause(m)
			default:
				b.handlePeerDead(m, by, peer)
				by.reclassifyAsSlow(m, m.Duration > slowDetection)
				peer.reclassifyAsSlow(m, false)
			}
		case serverlog.ServerStarting:
			if b.recordStart(by, m.Time); m.Process.LacksQuorum() {
				by.prolongDowntime(m.Time)
			}
		case serverlog.RolesStarted:
			if downtime := by.lastDowntime(endOfTime); downtime != nil && downtime.To != 0 {
				downtime.ReadyTime = cmp.Or(downtime.ReadyTime, m.Time)
			}
		case serverlog.PeerAlive: // ends the downtime of a node whose own log lacks the start
			if downtime := peer.lastDowntime(endOfTime); downtime != nil && downtime.From <= m.Time-m.Duration+timeTolerance {
				downtime.To = cmp.Or(downtime.To, max(m.Time-m.Duration, downtime.From+1))
				downtime.ReadyTime = cmp.Or(downtime.ReadyTime, downtime.To)
			}
		}
	}
	for _, n := range b.sortedNodes {
		for _, downtime := range n.Downtimes {
			downtime.node, downtime.name = n.ID, n.displayName
			b.downtimes = append(b.downtimes, downtime)
		}
		b.Nodes = append(b.Nodes, n.Node)
	}
	slices.SortStableFunc(b.downtimes, compareStartTimes)
}

// beginDowntime starts a downtime of n, unless one is in progress, and returns the current
// downtime. A node that restarted but never started all its roles counts as still down.
func (n *nodeHistory) beginDowntime(at Time, cause Cause) *Downtime {
	last := n.lastDowntime(endOfTime)
	switch {
	case last == nil || last.ReadyTime != 0 && at >= last.ReadyTime || cause == Stopped && at > last.end()+briefDowntime:
		n.Downtimes = append(n.Downtimes, Downtime{Interval: Interval{From: at}, Cause: cause})
	case at >= last.end():
		last.To, last.FirstFailedStart = 0, cmp.Or(last.FirstFailedStart, at)
		last.FailedStarts++
	case last.AtLeast && at < last.From:
		last.From, last.AtLeast = at, false
	}
	return &n.Downtimes[len(n.Downtimes)-1]
}

// recordPause records a process pause that n detected itself and reported in m.
func (n *nodeHistory) recordPause(m message) {
	downtime := Downtime{Interval: Interval{From: m.Time - m.Duration, To: m.Time}, ReadyTime: m.Time, Cause: Paused}
	// peers noticed the pause first
	if last := n.lastDowntime(endOfTime); last != nil && last.end() > downtime.From {
		n.Downtimes = n.Downtimes[:len(n.Downtimes)-1]
		if last.To != 0 && last.Cause == Paused {
			downtime.From = min(downtime.From, last.From)
		}
	}
	n.Downtimes, n.lastResumed = append(n.Downtimes, downtime), m.Time
}

// reclassifyAsSlow changes the cause of n's downtime from Isolated or Unreachable to Slow if n
// detected a failure late itself, or if peers received gossip from n in the meantime. Early gossip
// does not count, because peers keep forwarding n's last message for a while.
func (n *nodeHistory) reclassifyAsSlow(died message, isLate bool) {
	downtime := n.lastDowntime(died.Time)
	if n.isDown(died.Time, 0) && (downtime.Cause == Isolated || downtime.Cause == Unreachable) &&
		(isLate || died.Number > 0 && died.Time > downtime.From+pausedDetection) {
		downtime.Cause = Slow
	}
}

// recordStart ends the current downtime of n. If no downtime is in progress, it records an
// unobserved crash before this start.
func (b *builder) recordStart(n *nodeHistory, at Time) {
	if last := n.lastDowntime(endOfTime); last != nil && last.To == 0 {
		last.To = at
		return
	}
	i := countBefore(n.processes, at)
	if i == 0 || slices.ContainsFunc(startingBetween(n.messages, at, at+minute), func(m message) bool {
		return m.Reason == serverlog.ReasonPreempted
	}) {
		return // the first start, or a second process next to a running one
	}
	downtime, p := Downtime{Interval: Interval{From: at, To: at, AtLeast: true}, Cause: Crashed}, n.processes[i-1].Process
	// If all nodes crashed at nearly the same time, their last messages are about lost connections.
	for _, m := range firstMessagesBetween(b.byKind[serverlog.PeerDisconnected], p.LastTime-second, at) {
		if downtime.AtLeast && (m.Process == p || m.Peer.ID == n.ID) && m.Process.LastTime < m.Time+second && !b.hasSurvivor(m.Time) {
			downtime.From, downtime.AtLeast = m.Time, false
		}
	}
	n.Downtimes = append(n.Downtimes, downtime)
}

// hasSurvivor reports whether a process that ran at the given time kept running long enough to
// detect a crash at that time.
func (b *builder) hasSurvivor(at Time) bool {
	return slices.ContainsFunc(b.sortedNodes, func(n *nodeHistory) bool {
		p := n.processAt(at)
		return p != nil && p.LastTime > at+timeTolerance && !n.isDown(at, 0)
	})
}

// prolongDowntime keeps n down after a start at the given time that never led into the cluster.
func (n *nodeHistory) prolongDowntime(at Time) {
	if last := n.lastDowntime(endOfTime); last != nil && last.To == at {
		last.To = 0
	}
}

// maxMessagesPerQuery limits how many messages are examined as evidence for one event.
const maxMessagesPerQuery = 64

// firstMessagesBetween returns at most maxMessagesPerQuery messages from the start of the interval
// [from, to).
func firstMessagesBetween(messages []message, from, to Time) []message {
	messages = startingBetween(messages, from, to)
	return messages[:min(len(messages), maxMessagesPerQuery)]
}

// countNodePairs returns the number of distinct pairs of writer and peer in messages.
func countNodePairs(messages []message) int {
	seen := make(map[[2]cluster.NodeID]bool)
	for _, m := range messages {
		seen[[2]cluster.NodeID{m.Process.Node.ID, m.Peer.ID}] = true
	}
	return len(seen)
}

// countPeersDeclaredDead returns how many peers n declared dead around the given time. Of two nodes
// that cannot reach each other, the isolated one has the higher count.
func (n *nodeHistory) countPeersDeclaredDead(at Time) int {
	return countNodePairs(firstMessagesBetween(n.ownMessages[serverlog.PeerDead], at-timeTolerance, at+timeTolerance))
}

// hasLostMostPeers reports whether n declared a majority of the nodes dead around the given time.
func (b *builder) hasLostMostPeers(n *nodeHistory, at Time) bool {
	return 2*n.countPeersDeclaredDead(at) > len(b.sortedNodes)
}

// isCrashWitness reports whether a peer whose log has ended can be taken as crashed because observer
// declared it dead at the given time. An observer that lost most peers may be isolated itself, and
// only the silence of their logs speaks against that. That silence counts if lines from that time
// were kept at all, as the observer's broken connections show.
func (b *builder) isCrashWitness(observer *nodeHistory, at Time) bool {
	return !b.hasLostMostPeers(observer, at) ||
		len(startingBetween(observer.ownMessages[serverlog.PeerDisconnected], at-timeTolerance, at+briefDowntime)) > 0
}

// countObservers returns how many nodes would have noticed the death of node dead at the given
// time, and whether there are further nodes whose logs do not cover that time.
func (b *builder) countObservers(dead *nodeHistory, at Time) (count int, more bool) {
	for _, n := range b.sortedNodes {
		switch p := n.processAt(at); {
		case p != nil && n == dead, n.isDown(at, 0):
		case p == nil:
			more = true
		// a process that just started does not know all peers yet
		case !p.HasStart || at-p.FirstTime >= briefDowntime/2:
			count++
		}
	}
	return min(count, maxMessagesPerQuery), more
}

// handlePeerDead processes the message m in which observer declares peer dead. It records a
// downtime if a majority of the possible observers agree, or if peer came back with a new
// generation.
func (b *builder) handlePeerDead(m message, observer, peer *nodeHistory) {
	if last := peer.lastDowntime(endOfTime); peer.ID == 0 || last != nil && last.To == 0 && last.ReadyTime == 0 && !last.AtLeast {
		return // the peer is already down
	}
	returns := firstMessagesBetween(peer.peerMessages[serverlog.PeerAlive], m.Time, endOfTime)
	restarted := len(returns) > 0 && returns[0].Peer.Generation > m.Peer.Generation
	runs := peer.processAt(m.Time) != nil
	peerSawFailures := len(firstMessagesBetween(peer.ownMessages[serverlog.PeerDead], m.Time-timeTolerance, m.Time+minute))+
		len(firstMessagesBetween(peer.ownMessages[serverlog.ProcessPaused], m.Time-timeTolerance, m.Time+minute)) > 0
	observers, hasUnloggedObservers := b.countObservers(peer, m.Time)
	// A new generation proves a crash without other observers, even if the peer's log lacks the
	// start.
	crashed := restarted && peer.HasLog && (!runs || !peerSawFailures && peer.processAt(m.Time) == peer.processAt(returns[0].Time))
	agreeing := max(countNodePairs(firstMessagesBetween(peer.peerMessages[serverlog.PeerDead], m.Time, m.Time+timeTolerance)), 1)
	if !crashed && 2*agreeing <= observers {
		return
	}
	coversTime := func(own message) bool {
		return own.Time < m.Time+timeTolerance || own.Time-own.Duration < m.Time && own.Kind <= serverlog.ProcessPaused
	}
	cause, at := Crashed, m.Time-m.Duration
	switch more := observer.countPeersDeclaredDead(m.Time) - peer.countPeersDeclaredDead(m.Time); {
	case !peer.HasLog && !restarted:
		cause = Unreachable
	case crashed, !runs && (restarted || b.isCrashWitness(observer, m.Time)):
	case !slices.ContainsFunc(firstMessagesBetween(peer.messages, m.Time-timeTolerance, endOfTime), coversTime):
		peer.recordLogGap(m.Time) // the peer's log has nothing from that time
		return
	// the observer itself was paused or isolated
	case !peerSawFailures || more > 0 || more == 0 && hasUnloggedObservers:
		return
	default: // peers keep forwarding its last gossip for a while
		cause, at = Isolated, at-200*millisecond
	}
	// a broken connection gives a more precise time
	if broke := startingBetween(peer.peerMessages[serverlog.PeerDisconnected], at-second, at); len(broke) > 0 {
		at = broke[0].Time
	}
	// A server sends no gossip while it opens its stores, which took 17 s after a crash. Its peers
	// may only now notice that its predecessor is gone.
	if last := peer.lastDowntime(endOfTime); last != nil && last.To != 0 && last.ReadyTime == 0 && at >= last.To &&
		peer.startedOtherGeneration(last.To, m.Peer.Generation) {
		broke := startingBetween(peer.peerMessages[serverlog.PeerDisconnected], last.To-timeTolerance, last.To)
		if last.AtLeast && len(broke) > 0 {
			peer.beginDowntime(broke[0].Time, cause)
		}
		return
	}
	// when the observer saw the peer alive again
	back := slices.IndexFunc(returns, func(r message) bool { return r.Process == m.Process })
	if !b.hasLostMostPeers(observer, m.Time) || back < 0 || returns[back].Peer != m.Peer {
		peer.beginDowntime(at, cause)
		// the observer lost most peers, which never restarted: it was the isolated one
	} else if downtime := observer.beginDowntime(at, Isolated); downtime.To == 0 {
		downtime.To = returns[back].Time - returns[back].Duration
		downtime.ReadyTime = downtime.To
	}
}

// recordLogGap records a gap in the log of n around a time at which n must have logged something.
func (n *nodeHistory) recordLogGap(at Time) {
	if !n.HasLog || at < n.processes[0].FirstTime+timeTolerance {
		return
	}
	gap, last := Interval{From: n.processes[0].FirstTime}, n.processes[len(n.processes)-1].LastTime
	if i := countBefore(n.messages, at-timeTolerance); i > 0 {
		gap.From = n.messages[i-1].Time
	}
	if next := startingBetween(n.messages, at+timeTolerance, endOfTime); len(next) > 0 {
		gap.To = next[0].Time
	} else if last > at+2*timeTolerance {
		gap.To = last
	} else {
		gap.From = last
	}
	// An unobserved crash explains the missing lines.
	if downtime := n.lastDowntime(gap.To); downtime == nil || !downtime.AtLeast || downtime.From != gap.To {
		n.logGaps = append(n.logGaps, gap)
	}
}

// findLogGaps finds periods in which a log lacks lines, in its middle or at its end. Each process
// must log the transitions of a peer between alive and dead in alternation, and must log the
// transitions that other nodes log.
func (b *builder) findLogGaps() {
	last := make(map[[2]any]serverlog.Message)
	for _, m := range b.messages {
		if m.Kind < serverlog.PeerDead || m.Kind > serverlog.PeerDisconnected {
			continue
		}
		was, dies := last[[2]any{m.Process, m.Peer.ID}], m.Kind == serverlog.PeerDead && m.Number == 0
		if p := b.node(m.Peer.ID).processAt(m.Process.FirstTime + second); was.Kind == 0 && m.Process.HasStart && p != nil &&
			p.Node.Generation != 0 && p.Node.Generation < m.Peer.Generation {
			// the writer ran at the same time as an earlier generation of the peer
			was = serverlog.Message{Kind: serverlog.PeerAlive, Time: m.Process.FirstTime, Peer: p.Node}
		}
		twice := was.Kind == m.Kind && (dies || m.Kind == serverlog.PeerAlive) || dies && was.Kind == serverlog.PeerLeft
		if by := b.node(m.Process.Node.ID); (twice || dies && was.Kind == serverlog.PeerAlive && was.Peer != m.Peer) &&
			m.Time > was.Time+timeTolerance {
			by.logGaps = append(by.logGaps, Interval{From: was.Time, To: m.Time})
		}
		last[[2]any{m.Process, m.Peer.ID}] = *m.Message
	}
	for _, a := range b.downtimes {
		n := b.node(a.node)
		if a.To != 0 && !a.Cause.ProcessSurvives() && a.Reason != serverlog.ReasonPreempted &&
			len(startingBetween(n.ownMessages[serverlog.ServerStarting], a.From, a.To+timeTolerance)) == 0 {
			n.recordLogGap(a.To) // only peers logged the node's start
		}
		gone, back := a.From+2*timeTolerance, max(a.end(), a.ReadyTime)+briefDowntime
		for kind, until := range map[serverlog.Kind]Time{serverlog.PeerDead: gone, serverlog.PeerLeft: gone, serverlog.PeerAlive: back} {
			if heard := startingBetween(n.peerMessages[kind], a.From, until); len(heard) > 0 && a.Cause != Slow && a.Cause != Isolated {
				b.requireInAllLogs(heard[0])
			}
		}
	}
	for _, n := range b.sortedNodes {
		n.logGaps = mergeOverlapping(n.logGaps)
		b.logGaps = append(b.logGaps, n.logGaps...)
	}
	b.logGaps = mergeOverlapping(b.logGaps)
}

// requireInAllLogs records a gap in the log of each running node that lacks a message about the
// same peer near the time of reported.
func (b *builder) requireInAllLogs(reported message) {
	same := func(m message) bool { return m.Peer.ID == reported.Peer.ID && m.Kind != serverlog.PeerDisconnected }
	for _, n := range b.sortedNodes {
		runs := n.HasLog && n.ID != reported.Peer.ID && !n.isDown(reported.Time+2*timeTolerance, briefDowntime) &&
			reported.Time+timeTolerance < b.To
		if runs && !slices.ContainsFunc(startingBetween(n.messages, reported.Time-timeTolerance, reported.Time+2*timeTolerance), same) {
			n.recordLogGap(reported.Time)
		}
	}
}

// findMetadataQuorumLosses returns the intervals in which fewer than a majority of the metadata
// servers were running.
func (b *builder) findMetadataQuorumLosses() []Interval {
	var lost []Interval
	changed := b.byKind[serverlog.MetadataMembersChanged]
	for _, a := range b.downtimes {
		i := countBefore(changed, a.From+1)
		if i == 0 || len(changed[i-1].Nodes) == 0 {
			continue
		}
		members := changed[i-1].Nodes
		var returns []Time // when each member that is down returns
		for _, id := range members {
			if n := b.node(id); n.isDown(a.From, 0) {
				returns = append(returns, n.lastDowntime(a.From).end())
			}
		}
		slices.Sort(returns)
		if lacking := cluster.Majority(len(members)) - (len(members) - len(returns)); lacking > 0 {
			back := returns[lacking-1]
			if won := startingBetween(b.byKind[serverlog.MetadataLeaderElected], back, back+briefDowntime); len(won) > 0 {
				back = won[0].Time
			}
			lost = append(lost, Interval{From: a.From, To: back % endOfTime})
		}
	}
	return mergeOverlapping(lost)
}
