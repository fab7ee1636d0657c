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
	lagged, ending := make(map[cluster.NodeID]Time), make(map[*serverlog.Process]bool)
	for _, m := range v.messages {
		by, peer := v.node(m.By.Node.ID), v.node(m.Peer.ID)
		switch m.Kind {
		case serverlog.Stopping:
			by.leaves(m.At, Stopped)
		case serverlog.PeerStopping:
			if peer != by {
				peer.leaves(m.At, Stopped)
			}
		case serverlog.Ending, serverlog.Failed:
			ending[m.By] = ending[m.By] || m.Kind == serverlog.Ending
			away := by.leaves(m.At, Ended)
			away.Reason = cmp.Or(away.Reason, m.Reason)
			if m.Reason == serverlog.Replaced && away.To == 0 { // the second process runs already
				away.To = min(m.By.Last, m.At+sameMoment) + 1
				away.Up = away.To
			}
		case serverlog.Lagged, serverlog.Died:
			if m.Kind == serverlog.Died && (m.At-lagged[m.By.Node.ID] < sameMoment || ending[m.By]) {
				continue // it stood still, or stops: the others live
			}
			if m.Kind == serverlog.Lagged || m.Wait > overdue {
				lagged[m.By.Node.ID] = m.At
				by.froze(m)
				continue
			}
			v.died(m, by, peer)
			by.wasSlow(m, m.Wait > late)
			peer.wasSlow(m, false)
		case serverlog.Starting:
			v.starts(by, m.At)
		case serverlog.Up:
			if away := by.lastAway(never); away != nil && away.To != 0 {
				away.Up = cmp.Or(away.Up, m.At)
			}
		case serverlog.Returned: // for a node without a log of its start
			if away := peer.lastAway(never); away != nil && away.To == 0 && away.From <= m.At-m.Wait+sameMoment {
				away.To = max(m.At-m.Wait, away.From+1)
				away.Up = away.To
			}
		}
	}
}

// leaves begins an absence, unless the node is away already, and returns it. One that never did its work again is still away.
func (n *node) leaves(at Time, cause Cause) *Absence {
	last := n.lastAway(never)
	switch {
	case last == nil || last.Up != 0 && at >= last.Up || cause == Stopped && at > last.end()+briefly:
		n.Away = append(n.Away, Absence{Interval: Interval{From: at}, Cause: cause})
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
	away := Absence{Interval: Interval{From: m.At - m.Wait, To: m.At}, Up: m.At, Cause: Frozen}
	if last := n.lastAway(never); last != nil && last.end() > away.From { // the others noticed it before
		n.Away = n.Away[:len(n.Away)-1]
		if last.To != 0 && last.Cause == Frozen {
			away.From = min(away.From, last.From)
		}
	}
	n.Away = append(n.Away, away)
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
	isReplaced := func(m message) bool { return m.Reason == serverlog.Replaced }
	if i == 0 || slices.ContainsFunc(some(n.wrote[serverlog.Ending], at, at+minute), isReplaced) || slices.ContainsFunc(some(n.wrote[serverlog.Failed], at, at+minute), isReplaced) {
		return // the first start, or a second process while the first one runs
	}
	away, p := Absence{Interval: Interval{From: at, To: at, AtLeast: true}, Cause: Crashed}, n.processes[i-1].Process
	// If all crashed at almost the same time, the last thing that they wrote is that they lost each other.
	for _, m := range some(v.kinds[serverlog.Disconnected], p.Last-second, at) {
		if away.AtLeast && (m.By == p || m.Peer.ID == n.id) && m.By.Last < m.At+second {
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
	var seen [][2]cluster.NodeID
	for _, m := range messages {
		if pair := [2]cluster.NodeID{m.By.Node.ID, m.Peer.ID}; !slices.Contains(seen, pair) {
			seen = append(seen, pair)
		}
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
	if last := peer.lastAway(never); peer.id == 0 || last != nil && last.To == 0 && last.Up == 0 && !last.AtLeast {
		return // it is away already
	}
	var back message // when the writer heard of it again
	restarted, returns := false, some(peer.heard[serverlog.Returned], m.At, never)
	if i := slices.IndexFunc(returns, func(r message) bool { return r.By == m.By }); i >= 0 {
		back = returns[i]
	}
	if len(returns) > 0 {
		restarted = returns[0].Peer.Generation > m.Peer.Generation
	}
	runs := peer.processAt(m.At) != nil
	complains := len(some(peer.wrote[serverlog.Died], m.At-sameMoment, m.At+minute))+len(some(peer.wrote[serverlog.Lagged], m.At-sameMoment, m.At+minute)) > 0
	witnesses, unheard := v.witnesses(peer, m.At)
	// It needs no witnesses that a node is back as another process, whether its log has that start or lacks it.
	crashed := restarted && peer.Log && (!runs || !complains && peer.processAt(m.At) == peer.processAt(returns[0].At))
	if !crashed && 2*max(pairs(some(peer.heard[serverlog.Died], m.At, m.At+sameMoment)), 1) <= witnesses {
		return
	}
	cause, at := Crashed, m.At-m.Wait
	switch more := by.lost(m.At) - peer.lost(m.At); {
	case !peer.Log && !restarted:
		cause = Unreached
	case !runs || crashed:
	case !complains: // the others stood still, or its log has a gap
		peer.expect(Interval{From: m.At - sameMoment, To: m.At + minute})
		return
	case more > 0 || more == 0 && unheard:
		return
	default: // others pass on for a while what they heard of it last
		cause, at = CutOff, at-200*millisecond
	}
	if broke := within(peer.heard[serverlog.Disconnected], at-second, at); len(broke) > 0 { // a connection that breaks tells it more exactly
		at = broke[0].At
	}
	if 2*by.lost(m.At) <= len(v.all) || back.Message == nil || back.Peer != m.Peer {
		peer.leaves(at, cause)
	} else if away := by.leaves(at, CutOff); away.To == 0 { // it lost most, and they had never stopped
		away.To, away.Up = back.At-back.Wait, back.At-back.Wait
	}
}

// expect notes a gap in the log of a node if it has no message in a time in which the node must have written one.
func (n *node) expect(in Interval) {
	i := before(n.messages, in.From)
	if !n.Log || in.From < n.processes[0].First || i < len(n.messages) && (n.messages[i].At < in.To || n.messages[i].Kind == serverlog.Starting) {
		return
	}
	gap := Interval{From: n.processes[0].First}
	if i > 0 {
		gap.From = n.messages[i-1].At
	}
	if last := n.processes[len(n.processes)-1].Last; i < len(n.messages) {
		gap.To = n.messages[i].At
	} else if last > in.To {
		gap.To = last
	} else {
		gap.From = last
	}
	if len(n.gaps) == 0 || n.gaps[len(n.gaps)-1] != gap {
		n.gaps = append(n.gaps, gap)
	}
}

// findGaps finds out where logs lack lines, in the middle or at their end: a node that runs writes when one leaves, and when it is back.
func (v *view) findGaps() {
	var noticed []Interval
	for _, n := range v.all {
		for _, a := range n.Away {
			if a.Cause == Frozen && len(within(n.heard[serverlog.Died], a.From, a.To)) == 0 {
				continue // nobody noticed
			}
			if !a.AtLeast {
				noticed = append(noticed, Interval{From: a.From - sameMoment, To: a.From + 2*sameMoment})
			}
			if a.Up != 0 {
				noticed = append(noticed, Interval{From: a.To - sameMoment, To: a.Up + briefly})
			}
			starts := within(n.wrote[serverlog.Starting], a.From, a.To+sameMoment)
			if a.To != 0 && !a.Cause.Paused() && a.Reason != serverlog.Replaced && len(starts) == 0 { // only others tell of its start
				n.expect(Interval{From: a.To, To: a.To})
			}
		}
	}
	slices.SortFunc(noticed, byBegin)
	noticed = slices.CompactFunc(noticed, func(a, b Interval) bool { return a.From/second == b.From/second })
	for _, n := range v.all {
		for _, in := range noticed {
			if n.Log && in.From+2*sameMoment < v.To && !n.isAway(in.To, 0) && !n.isAway(in.From+sameMoment, 0) {
				n.expect(in)
			}
		}
		n.gaps = merged(n.gaps)
		v.gaps = append(v.gaps, n.gaps...)
	}
	v.gaps = merged(v.gaps)
}

// noMajority finds out when too few metadata servers ran to change anything.
func (v *view) noMajority(away []Absence) []Interval {
	var lost []Interval
	changed := v.kinds[serverlog.MembersChanged]
	for _, a := range away {
		i := before(changed, a.From+1)
		if i == 0 {
			continue
		}
		var returns []Time // of the members that are away
		for _, id := range changed[i-1].Nodes {
			if n := v.node(id); n.isAway(a.From, 0) {
				returns = append(returns, n.lastAway(a.From).end())
			}
		}
		slices.Sort(returns)
		if tooMany := len(returns) - (len(changed[i-1].Nodes)-1)/2; tooMany > 0 {
			lost = append(lost, Interval{From: a.From, To: returns[tooMany-1] % never})
		}
	}
	lost = merged(lost)
	for i, l := range lost {
		if won := within(v.kinds[serverlog.MajorityWon], l.end(), l.end()+briefly); len(won) > 0 {
			lost[i].To = won[0].At
		}
	}
	return lost
}
