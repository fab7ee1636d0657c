package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// By default, nodes notice after a second that they hear nothing of another one. One that takes longer was slow itself, or stood still.
const late, overdue = 1600 * millisecond, 2500 * millisecond

// findAbsences finds out when nodes did not work. A node says best itself when it stops and starts; the others say when it died.
func (v *view) findAbsences() {
	ending := make(map[*serverlog.Process]bool)
	for _, m := range v.messages {
		by, peer := v.node(m.By.Node.ID), v.node(m.Peer.ID)
		switch m.Kind {
		case serverlog.Stopping, serverlog.PeerStopping:
			v.node(cmp.Or(m.Peer.ID, by.ID)).leaves(m.At, Stopped)
		case serverlog.Ending, serverlog.Failed:
			ending[m.By] = ending[m.By] || m.Kind == serverlog.Ending
			away := by.leaves(m.At, Ended)
			away.Reason = cmp.Or(away.Reason, m.Reason)
			if m.Reason == serverlog.Replaced && away.To == 0 { // the second process runs already
				away.To = min(m.By.Last, m.At+sameMoment) + 1
				away.Up = away.To
			}
		case serverlog.Lagged:
			by.froze(m)
		case serverlog.Died:
			switch {
			case m.At-by.woke < sameMoment || ending[m.By]: // it stood still, or stops: the others live
			case m.Wait > overdue:
				by.froze(m)
			default:
				v.died(m, by, peer)
				by.wasSlow(m, m.Wait > late)
				peer.wasSlow(m, false)
			}
		case serverlog.Starting:
			v.starts(by, m.At)
		case serverlog.Up:
			if away := by.lastAway(never); away != nil && away.To != 0 {
				away.Up = cmp.Or(away.Up, m.At)
			}
		case serverlog.Returned: // for a node without a log of its start
			if away := peer.lastAway(never); away != nil && away.From <= m.At-m.Wait+sameMoment {
				away.To = cmp.Or(away.To, max(m.At-m.Wait, away.From+1))
				away.Up = cmp.Or(away.Up, away.To)
			}
		}
	}
	for _, n := range v.all {
		for _, away := range n.Away {
			away.node, away.name = n.ID, n.called
			v.away = append(v.away, away)
		}
		v.Nodes = append(v.Nodes, n.Node)
	}
	slices.SortStableFunc(v.away, byBegin)
}

// leaves begins an absence, unless the node is away already, and returns it. One that never did its work again is still away.
func (n *node) leaves(at Time, cause Cause) *Downtime {
	last := n.lastAway(never)
	switch {
	case last == nil || last.Up != 0 && at >= last.Up || cause == Stopped && at > last.end()+briefly:
		n.Away = append(n.Away, Downtime{Interval: Interval{From: at}, Cause: cause})
	case at >= last.end():
		last.To, last.Failed = 0, cmp.Or(last.Failed, at)
		last.Starts++
	case last.AtLeast && at < last.From:
		last.From, last.AtLeast = at, false
	}
	return &n.Away[len(n.Away)-1]
}

// froze is an absence that the node noticed itself.
func (n *node) froze(m message) {
	away := Downtime{Interval: Interval{From: m.At - m.Wait, To: m.At}, Up: m.At, Cause: Frozen}
	if last := n.lastAway(never); last != nil && last.end() > away.From { // the others noticed it before
		n.Away = n.Away[:len(n.Away)-1]
		if last.To != 0 && last.Cause == Frozen {
			away.From = min(away.From, last.From)
		}
	}
	n.Away, n.woke = append(n.Away, away), m.At
}

// wasSlow finds out that a node was not cut off: it is late itself, or was heard of in between. At first that proves nothing, since others pass on
// what they heard of it last.
func (n *node) wasSlow(died message, isLate bool) {
	away := n.lastAway(died.At)
	if n.isAway(died.At, 0) && (away.Cause == CutOff || away.Cause == Unreached) && (isLate || died.Number > 0 && died.At > away.From+overdue) {
		away.Cause = Slow
	}
}

// starts ends an absence. Where nothing tells of its begin, the node crashed after its last message.
func (v *view) starts(n *node, at Time) {
	if last := n.lastAway(never); last != nil && last.To == 0 {
		last.To = at
		return
	}
	i := before(n.processes, at)
	if i == 0 || slices.ContainsFunc(within(n.messages, at, at+minute), func(m message) bool { return m.Reason == serverlog.Replaced }) {
		return // the first start, or a second process while the first one runs
	}
	away, p := Downtime{Interval: Interval{From: at, To: at, AtLeast: true}, Cause: Crashed}, n.processes[i-1].Process
	// If all crashed at almost the same time, the last thing that they wrote is that they lost each other.
	for _, m := range some(v.kinds[serverlog.Disconnected], p.Last-second, at) {
		if away.AtLeast && (m.By == p || m.Peer.ID == n.ID) && m.By.Last < m.At+second {
			away.From, away.AtLeast = m.At, false
		}
	}
	n.Away = append(n.Away, away)
}

// mostWitnesses is how many messages are asked about one thing.
const mostWitnesses = 64

// some are the first messages within a time.
func some(messages []message, from, to Time) []message {
	messages = within(messages, from, to)
	return messages[:min(len(messages), mostWitnesses)]
}

// pairs counts how many different nodes wrote messages about one node, or the other way round.
func pairs(messages []message) int {
	seen := make(map[[2]cluster.NodeID]bool)
	for _, m := range messages {
		seen[[2]cluster.NodeID{m.By.Node.ID, m.Peer.ID}] = true
	}
	return len(seen)
}

// lost counts the nodes that one takes for dead at about the same time. Of two that do not reach each other, the one that is cut off lost more.
func (n *node) lost(at Time) int {
	return pairs(some(n.wrote[serverlog.Died], at-sameMoment, at+sameMoment))
}

// witnesses counts the nodes that would notice that one died, and reports whether there are more whose logs do not have that time.
func (v *view) witnesses(dead *node, at Time) (count int, more bool) {
	for _, n := range v.all {
		switch p := n.processAt(at); {
		case p != nil && n == dead, n.isAway(at, 0):
		case p == nil:
			more = true
		case !p.Begins || at-p.First >= briefly/2: // else it has not heard of everybody yet
			count++
		}
	}
	return min(count, mostWitnesses), more
}

// died takes over that a node is dead for another one, if most of those agree that can tell.
func (v *view) died(m message, by, peer *node) {
	if last := peer.lastAway(never); peer.ID == 0 || last != nil && last.To == 0 && last.Up == 0 && !last.AtLeast {
		return // it is away already
	}
	returns := some(peer.heard[serverlog.Returned], m.At, never)
	restarted := len(returns) > 0 && returns[0].Peer.Generation > m.Peer.Generation
	runs := peer.processAt(m.At) != nil
	complains := len(some(peer.wrote[serverlog.Died], m.At-sameMoment, m.At+minute))+len(some(peer.wrote[serverlog.Lagged], m.At-sameMoment, m.At+minute)) > 0
	witnesses, unheard := v.witnesses(peer, m.At)
	// It needs no witnesses that a node is back as another process, whether its log has that start or lacks it.
	crashed := restarted && peer.Log && (!runs || !complains && peer.processAt(m.At) == peer.processAt(returns[0].At))
	if !crashed && 2*max(pairs(some(peer.heard[serverlog.Died], m.At, m.At+sameMoment)), 1) <= witnesses {
		return
	}
	knows := func(own message) bool {
		return own.At < m.At+sameMoment || own.At-own.Wait < m.At && own.Kind <= serverlog.Lagged
	}
	cause, at := Crashed, m.At-m.Wait
	switch more := by.lost(m.At) - peer.lost(m.At); {
	case !peer.Log && !restarted:
		cause = Unreached
	case !runs || crashed:
	case !slices.ContainsFunc(some(peer.messages, m.At-sameMoment, never), knows):
		peer.lacks(m.At) // it says nothing of that time
		return
	case !complains || more > 0 || more == 0 && unheard: // the writer stood still, or was cut off itself
		return
	default: // others pass on for a while what they heard of it last
		cause, at = CutOff, at-200*millisecond
	}
	if broke := within(peer.heard[serverlog.Disconnected], at-second, at); len(broke) > 0 { // a connection that breaks tells it more exactly
		at = broke[0].At
	}
	back := slices.IndexFunc(returns, func(r message) bool { return r.By == m.By }) // when the writer heard of it again
	if 2*by.lost(m.At) <= len(v.all) || back < 0 || returns[back].Peer != m.Peer {
		peer.leaves(at, cause)
	} else if away := by.leaves(at, CutOff); away.To == 0 { // it lost most, and they had never stopped
		away.To = returns[back].At - returns[back].Wait
		away.Up = away.To
	}
}

// lacks notes a gap in the log of a node, around a time at which it must have written something.
func (n *node) lacks(at Time) {
	if !n.Log || at < n.processes[0].First+sameMoment {
		return
	}
	gap, last := Interval{From: n.processes[0].First}, n.processes[len(n.processes)-1].Last
	if i := before(n.messages, at-sameMoment); i > 0 {
		gap.From = n.messages[i-1].At
	}
	if next := within(n.messages, at+sameMoment, never); len(next) > 0 {
		gap.To = next[0].At
	} else if last > at+2*sameMoment {
		gap.To = last
	} else {
		gap.From = last
	}
	// It wrote nothing if it had crashed unseen.
	if away := n.lastAway(gap.To); away == nil || !away.AtLeast || away.From != gap.To {
		n.gaps = append(n.gaps, gap)
	}
}

// findGaps finds out where logs lack lines, in the middle or at their end. For each process, another node is alive, dead, and alive again:
// it skips no step, and it sees those that others see.
func (v *view) findGaps() {
	last := make(map[[2]any]serverlog.Message)
	for _, m := range v.messages {
		if m.Kind < serverlog.Died || m.Kind > serverlog.Disconnected {
			continue
		}
		was, dies := last[[2]any{m.By, m.Peer.ID}], m.Kind == serverlog.Died && m.Number == 0
		if p := v.node(m.Peer.ID).processAt(m.By.First + second); was.Kind == 0 && m.By.Begins && p != nil && p.Node.Generation != 0 && p.Node.Generation < m.Peer.Generation {
			was = serverlog.Message{Kind: serverlog.Returned, At: m.By.First, Peer: p.Node} // it ran beside an earlier process
		}
		twice := was.Kind == m.Kind && (dies || m.Kind == serverlog.Returned) || dies && was.Kind == serverlog.Left
		if by := v.node(m.By.Node.ID); (twice || dies && was.Kind == serverlog.Returned && was.Peer != m.Peer) && m.At > was.At+sameMoment {
			by.gaps = append(by.gaps, Interval{From: was.At, To: m.At})
		}
		last[[2]any{m.By, m.Peer.ID}] = *m.Message
	}
	for _, a := range v.away {
		n := v.node(a.node)
		if a.To != 0 && !a.Cause.Paused() && a.Reason != serverlog.Replaced && len(within(n.wrote[serverlog.Starting], a.From, a.To+sameMoment)) == 0 {
			n.lacks(a.To) // only others tell of its start
		}
		gone, back := a.From+2*sameMoment, max(a.end(), a.Up)+briefly
		for kind, until := range map[serverlog.Kind]Time{serverlog.Died: gone, serverlog.Left: gone, serverlog.Returned: back} {
			if heard := within(n.heard[kind], a.From, until); len(heard) > 0 && a.Cause != Slow && a.Cause != CutOff {
				v.expect(heard[0])
			}
		}
	}
	for _, n := range v.all {
		n.gaps = merged(n.gaps)
		v.gaps = append(v.gaps, n.gaps...)
	}
	v.gaps = merged(v.gaps)
}

// expect looks for what one node says of another in the logs of all that ran.
func (v *view) expect(said message) {
	same := func(m message) bool { return m.Peer.ID == said.Peer.ID && m.Kind != serverlog.Disconnected }
	for _, n := range v.all {
		runs := n.Log && n.ID != said.Peer.ID && !n.isAway(said.At+2*sameMoment, briefly) && said.At+sameMoment < v.To
		if runs && !slices.ContainsFunc(within(n.messages, said.At-sameMoment, said.At+2*sameMoment), same) {
			n.lacks(said.At)
		}
	}
}

// lostMajority finds out when too few metadata servers ran to change anything.
func (v *view) lostMajority() []Interval {
	var lost []Interval
	changed := v.kinds[serverlog.MembersChanged]
	for _, a := range v.away {
		i := before(changed, a.From+1)
		if i == 0 || len(changed[i-1].Nodes) == 0 {
			continue
		}
		members := changed[i-1].Nodes
		var returns []Time // of those that are away
		for _, id := range members {
			if n := v.node(id); n.isAway(a.From, 0) {
				returns = append(returns, n.lastAway(a.From).end())
			}
		}
		slices.Sort(returns)
		if lacking := cluster.Majority(len(members)) - (len(members) - len(returns)); lacking > 0 {
			back := returns[lacking-1]
			if won := within(v.kinds[serverlog.MajorityWon], back, back+briefly); len(won) > 0 {
				back = won[0].At
			}
			lost = append(lost, Interval{From: a.From, To: back % never})
		}
	}
	return merged(lost)
}
