package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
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
		by, peer := b.node(m.By.Node.ID), b.node(m.Peer.ID)
		switch m.Kind {
		case serverlog.Stopping, serverlog.PeerStopping:
			b.node(cmp.Or(m.Peer.ID, by.ID)).beginDowntime(m.At, Stopped)
		case serverlog.Ending, serverlog.Failed:
			ending[m.By] = ending[m.By] || m.Kind == serverlog.Ending
			downtime := by.beginDowntime(m.At, Ended)
			downtime.Reason = cmp.Or(downtime.Reason, m.Reason)
			// the replacing process is already running
			if m.Reason == serverlog.Replaced && downtime.To == 0 {
				downtime.To = min(m.By.Last, m.At+timeTolerance) + 1
				downtime.Up = downtime.To
			}
		case serverlog.Lagged:
			by.recordPause(m)
		case serverlog.Died:
			switch {
			// the observer was paused or is shutting down; the peer is alive
			case m.At-by.lastResumed < timeTolerance || ending[m.By]:
			case m.Wait > pausedDetection:
				by.recordPause(m)
			default:
				b.handlePeerDead(m, by, peer)
				by.reclassifyAsSlow(m, m.Wait > slowDetection)
				peer.reclassifyAsSlow(m, false)
			}
		case serverlog.Starting:
			b.recordStart(by, m.At)
		case serverlog.Up:
			if downtime := by.lastDowntime(endOfTime); downtime != nil && downtime.To != 0 {
				downtime.Up = cmp.Or(downtime.Up, m.At)
			}
		case serverlog.Returned: // ends the downtime of a node whose own log lacks the start
			if downtime := peer.lastDowntime(endOfTime); downtime != nil && downtime.From <= m.At-m.Wait+timeTolerance {
				downtime.To = cmp.Or(downtime.To, max(m.At-m.Wait, downtime.From+1))
				downtime.Up = cmp.Or(downtime.Up, downtime.To)
			}
		}
	}
	for _, n := range b.sortedNodes {
		for _, downtime := range n.Away {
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
	case last == nil || last.Up != 0 && at >= last.Up || cause == Stopped && at > last.end()+briefDowntime:
		n.Away = append(n.Away, Downtime{Interval: Interval{From: at}, Cause: cause})
	case at >= last.end():
		last.To, last.Failed = 0, cmp.Or(last.Failed, at)
		last.Starts++
	case last.AtLeast && at < last.From:
		last.From, last.AtLeast = at, false
	}
	return &n.Away[len(n.Away)-1]
}

// recordPause records a process pause that n detected itself and reported in m.
func (n *nodeHistory) recordPause(m message) {
	downtime := Downtime{Interval: Interval{From: m.At - m.Wait, To: m.At}, Up: m.At, Cause: Frozen}
	// peers noticed the pause first
	if last := n.lastDowntime(endOfTime); last != nil && last.end() > downtime.From {
		n.Away = n.Away[:len(n.Away)-1]
		if last.To != 0 && last.Cause == Frozen {
			downtime.From = min(downtime.From, last.From)
		}
	}
	n.Away, n.lastResumed = append(n.Away, downtime), m.At
}

// reclassifyAsSlow changes the cause of n's downtime from Isolated or Unreachable to Slow if n
// detected a failure late itself, or if peers received gossip from n in the meantime. Early gossip
// does not count, because peers keep forwarding n's last message for a while.
func (n *nodeHistory) reclassifyAsSlow(died message, isLate bool) {
	downtime := n.lastDowntime(died.At)
	if n.isDown(died.At, 0) && (downtime.Cause == CutOff || downtime.Cause == Unreached) &&
		(isLate || died.Number > 0 && died.At > downtime.From+pausedDetection) {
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
		return m.Reason == serverlog.Replaced
	}) {
		return // the first start, or a second process next to a running one
	}
	downtime, p := Downtime{Interval: Interval{From: at, To: at, AtLeast: true}, Cause: Crashed}, n.processes[i-1].Process
	// If all nodes crashed at nearly the same time, their last messages are about lost connections.
	for _, m := range firstMessagesBetween(b.byKind[serverlog.Disconnected], p.Last-second, at) {
		if downtime.AtLeast && (m.By == p || m.Peer.ID == n.ID) && m.By.Last < m.At+second {
			downtime.From, downtime.AtLeast = m.At, false
		}
	}
	n.Away = append(n.Away, downtime)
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
		seen[[2]cluster.NodeID{m.By.Node.ID, m.Peer.ID}] = true
	}
	return len(seen)
}

// countPeersDeclaredDead returns how many peers n declared dead around the given time. Of two nodes
// that cannot reach each other, the isolated one has the higher count.
func (n *nodeHistory) countPeersDeclaredDead(at Time) int {
	return countNodePairs(firstMessagesBetween(n.ownMessages[serverlog.Died], at-timeTolerance, at+timeTolerance))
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
		case !p.Begins || at-p.First >= briefDowntime/2:
			count++
		}
	}
	return min(count, maxMessagesPerQuery), more
}

// handlePeerDead processes the message m in which observer declares peer dead. It records a
// downtime if a majority of the possible observers agree, or if peer came back with a new
// generation.
func (b *builder) handlePeerDead(m message, observer, peer *nodeHistory) {
	if last := peer.lastDowntime(endOfTime); peer.ID == 0 || last != nil && last.To == 0 && last.Up == 0 && !last.AtLeast {
		return // the peer is already down
	}
	returns := firstMessagesBetween(peer.peerMessages[serverlog.Returned], m.At, endOfTime)
	restarted := len(returns) > 0 && returns[0].Peer.Generation > m.Peer.Generation
	runs := peer.processAt(m.At) != nil
	peerSawFailures := len(firstMessagesBetween(peer.ownMessages[serverlog.Died], m.At-timeTolerance, m.At+minute))+
		len(firstMessagesBetween(peer.ownMessages[serverlog.Lagged], m.At-timeTolerance, m.At+minute)) > 0
	observers, hasUnloggedObservers := b.countObservers(peer, m.At)
	// A new generation proves a crash without other observers, even if the peer's log lacks the
	// start.
	crashed := restarted && peer.Log && (!runs || !peerSawFailures && peer.processAt(m.At) == peer.processAt(returns[0].At))
	agreeing := max(countNodePairs(firstMessagesBetween(peer.peerMessages[serverlog.Died], m.At, m.At+timeTolerance)), 1)
	if !crashed && 2*agreeing <= observers {
		return
	}
	coversTime := func(own message) bool {
		return own.At < m.At+timeTolerance || own.At-own.Wait < m.At && own.Kind <= serverlog.Lagged
	}
	cause, at := Crashed, m.At-m.Wait
	switch more := observer.countPeersDeclaredDead(m.At) - peer.countPeersDeclaredDead(m.At); {
	case !peer.Log && !restarted:
		cause = Unreached
	case !runs || crashed:
	case !slices.ContainsFunc(firstMessagesBetween(peer.messages, m.At-timeTolerance, endOfTime), coversTime):
		peer.recordLogGap(m.At) // the peer's log has nothing from that time
		return
	// the observer itself was paused or isolated
	case !peerSawFailures || more > 0 || more == 0 && hasUnloggedObservers:
		return
	default: // peers keep forwarding its last gossip for a while
		cause, at = CutOff, at-200*millisecond
	}
	// a broken connection gives a more precise time
	if broke := startingBetween(peer.peerMessages[serverlog.Disconnected], at-second, at); len(broke) > 0 {
		at = broke[0].At
	}
	// when the observer saw the peer alive again
	back := slices.IndexFunc(returns, func(r message) bool { return r.By == m.By })
	if 2*observer.countPeersDeclaredDead(m.At) <= len(b.sortedNodes) || back < 0 || returns[back].Peer != m.Peer {
		peer.beginDowntime(at, cause)
		// the observer lost most peers, which never restarted: it was the isolated one
	} else if downtime := observer.beginDowntime(at, CutOff); downtime.To == 0 {
		downtime.To = returns[back].At - returns[back].Wait
		downtime.Up = downtime.To
	}
}

// recordLogGap records a gap in the log of n around a time at which n must have logged something.
func (n *nodeHistory) recordLogGap(at Time) {
	if !n.Log || at < n.processes[0].First+timeTolerance {
		return
	}
	gap, last := Interval{From: n.processes[0].First}, n.processes[len(n.processes)-1].Last
	if i := countBefore(n.messages, at-timeTolerance); i > 0 {
		gap.From = n.messages[i-1].At
	}
	if next := startingBetween(n.messages, at+timeTolerance, endOfTime); len(next) > 0 {
		gap.To = next[0].At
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
		if m.Kind < serverlog.Died || m.Kind > serverlog.Disconnected {
			continue
		}
		was, dies := last[[2]any{m.By, m.Peer.ID}], m.Kind == serverlog.Died && m.Number == 0
		if p := b.node(m.Peer.ID).processAt(m.By.First + second); was.Kind == 0 && m.By.Begins && p != nil &&
			p.Node.Generation != 0 && p.Node.Generation < m.Peer.Generation {
			// the writer ran at the same time as an earlier generation of the peer
			was = serverlog.Message{Kind: serverlog.Returned, At: m.By.First, Peer: p.Node}
		}
		twice := was.Kind == m.Kind && (dies || m.Kind == serverlog.Returned) || dies && was.Kind == serverlog.Left
		if by := b.node(m.By.Node.ID); (twice || dies && was.Kind == serverlog.Returned && was.Peer != m.Peer) &&
			m.At > was.At+timeTolerance {
			by.logGaps = append(by.logGaps, Interval{From: was.At, To: m.At})
		}
		last[[2]any{m.By, m.Peer.ID}] = *m.Message
	}
	for _, a := range b.downtimes {
		n := b.node(a.node)
		if a.To != 0 && !a.Cause.Paused() && a.Reason != serverlog.Replaced &&
			len(startingBetween(n.ownMessages[serverlog.Starting], a.From, a.To+timeTolerance)) == 0 {
			n.recordLogGap(a.To) // only peers logged the node's start
		}
		gone, back := a.From+2*timeTolerance, max(a.end(), a.Up)+briefDowntime
		for kind, until := range map[serverlog.Kind]Time{serverlog.Died: gone, serverlog.Left: gone, serverlog.Returned: back} {
			if heard := startingBetween(n.peerMessages[kind], a.From, until); len(heard) > 0 && a.Cause != Slow && a.Cause != CutOff {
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
	same := func(m message) bool { return m.Peer.ID == reported.Peer.ID && m.Kind != serverlog.Disconnected }
	for _, n := range b.sortedNodes {
		runs := n.Log && n.ID != reported.Peer.ID && !n.isDown(reported.At+2*timeTolerance, briefDowntime) &&
			reported.At+timeTolerance < b.To
		if runs && !slices.ContainsFunc(startingBetween(n.messages, reported.At-timeTolerance, reported.At+2*timeTolerance), same) {
			n.recordLogGap(reported.At)
		}
	}
}

// findMetadataQuorumLosses returns the intervals in which fewer than a majority of the metadata
// servers were running.
func (b *builder) findMetadataQuorumLosses() []Interval {
	var lost []Interval
	changed := b.byKind[serverlog.MembersChanged]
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
			if won := startingBetween(b.byKind[serverlog.MajorityWon], back, back+briefDowntime); len(won) > 0 {
				back = won[0].At
			}
			lost = append(lost, Interval{From: a.From, To: back % endOfTime})
		}
	}
	return mergeOverlapping(lost)
}
