package timeline

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// waits is why a partition is silent whose leader lives: its records have too few copies.
const waits = "its log waited for its next attempt"

const (
	// shortest is the shortest silence that logs can show: in a shorter one, most requests only wait.
	shortest = 1100 * millisecond
	// firstWave is how long records have waited for their copies when a server first says so.
	firstWave = 4300 * millisecond
	// slowExtension is how long a new segment may take without being noticed.
	slowExtension = 500 * millisecond
)

// A leadership is the time in which one node leads a partition. It begins at From at the latest, unless the node says it itself.
type leadership struct {
	Interval
	*node
	epoch uint64 // 0 where servers do not name leaders
	heard bool   // only from the leader before, or from what it did later
}

// follows reports whether nobody led between two reigns.
func (r leadership) follows(before leadership) bool {
	return before.epoch != 0 && r.epoch == before.epoch+1
}

// partition finds out when a partition did not answer.
func (v *view) partition(id uint32) Partition {
	p := Partition{ID: cluster.PartitionID(id)}
	about := v.about[id]
	reigns := v.namedReigns(about)
	failed := slices.IndexFunc(about, func(m message) bool { return m.Kind == serverlog.ProcessorFailed && m.Reason != serverlog.Continues })
	switch {
	case len(reigns) > 0 && v.whole && before(v.away, reigns[0].From) > 0 && reigns[0].epoch > 2: // a node left before any is known to lead
		p.Unknown = []Interval{{From: v.From, To: reigns[0].From}}
	case len(reigns) > 0:
	case failed >= 0 && v.whole && len(v.gaps) == 0 && !v.nameless:
		p.Silent = []Interval{{From: about[failed].At, Why: "it does not start" + because(about[failed].Reason)}}
		return p
	default: // as with releases up to 1.7.2
		if !v.whole {
			p.Unknown = []Interval{{From: v.From, To: v.complete % never}}
		}
		reigns = v.shownReigns(within(about, v.complete, never))
	}
	withEnd := append(slices.Clone(reigns), leadership{})
	for i, r := range reigns {
		next := withEnd[i+1]
		r.To, p.Since = next.From, reigns[0].From
		known := v.certain(r, next, about)
		add := func(s Interval, sure bool) {
			if sure {
				p.Silent = append(p.Silent, s)
			} else if s.length() >= shortest {
				p.Unknown = append(p.Unknown, Interval{From: s.From, To: s.To})
			}
		}
		add(Interval{From: known, To: r.To}, false) // it has no length if there is no doubt
		for _, s := range v.leaderless(r, about) {
			add(s, !(s.To == r.To && next.heard) && (next.follows(r) || s.From < known && !v.mayHide(s, r.node) && v.explains(s, r, next, about)))
		}
		for _, m := range within(about, r.From, r.end()) {
			switch {
			case r.ID == 0 || r.ID != m.By.Node.ID || r.isAway(m.At, 0): // others replace a node that is cut off
			case m.Kind == serverlog.WriteFailed:
				s := v.unwritten(m, reigns)
				add(s, (s.To != 0 || s.From >= v.complete) && !v.mayHide(s, r.node) && (!v.whole || next.epoch <= r.epoch+2))
			case (m.Kind == serverlog.Extended || m.Kind == serverlog.NotExtended) && m.Wait > slowExtension:
				add(Interval{From: m.Last - m.Wait, To: m.Last, Why: "its log got no new segment"}, true)
			}
		}
	}
	p.Silent = slices.DeleteFunc(merged(p.Silent), func(s Interval) bool { return s.length() < shortest })
	p.Unknown = merged(p.Unknown)
	return p
}

// certain is until when a node is known to lead; never if there is no doubt.
func (v *view) certain(r, next leadership, about []message) Time {
	during := within(about, r.From+sameMoment, r.end())
	ofOther := func(m message) bool {
		return m.Kind == serverlog.Improving && (m.By.Node.ID != r.ID || m.By.First > r.From)
	}
	// An election that fails uses up an epoch. Else somebody led unseen, and may have been the one that left.
	skips := next.epoch > r.epoch+2 || next.epoch != 0 && len(within(r.Away, r.From, r.end())) == 0 && len(within(v.away, r.From, r.end())) > 0
	leads := func(m message) bool { return m.fails() || m.Kind == serverlog.WriteFailed && m.By.Node.ID == r.ID }
	switch gap := firstOverlap(v.gaps, r.Interval); {
	case next.follows(r):
	case r.From < v.complete || skips && !slices.ContainsFunc(during, leads) || slices.ContainsFunc(during, ofOther):
		return r.From
	case gap != nil:
		return max(r.From, gap.From)
	}
	return never
}

func (m message) fails() bool {
	return m.Kind == serverlog.ProcessorFailed || m.Kind == serverlog.NotExtended
}

// explains reports whether the logs show why all of a silence took so long. Else the line that ends it may be missing.
func (v *view) explains(s Interval, r, next leadership, about []message) bool {
	end := cmp.Or(s.To, v.To)
	soon := briefly      // replacing a leader takes no longer
	if next.epoch != 0 { // but an epoch is missing
		soon = shortest
	}
	why := []Interval{{From: s.From, To: s.From + soon}}
	for _, n := range v.all {
		if away := n.lastAway(end); away != nil && away.end() > s.From && (away.To != 0 || away.Cause != CutOff) && (n != r.node || len(v.all) < 3) {
			why = append(why, Interval{From: away.From, To: away.end() + soon})
		}
	}
	for _, m := range within(about, s.From, end+1) {
		if m.fails() {
			why = append(why, Interval{From: m.At - briefly, To: m.Last + 2*briefly})
		} else if m.Kind == serverlog.NotLed || m.Kind == serverlog.Extended || m.Kind == serverlog.CaughtUp && m.At == end {
			why = append(why, Interval{From: m.At - max(m.Wait, briefly), To: m.Last + soon})
		}
	}
	return merged(why)[0].To >= end && (v.whole || s.From >= v.complete+sameMoment)
}

// namedReigns are the leaders that logs name, each epoch once.
func (v *view) namedReigns(about []message) (reigns []leadership) {
	for _, m := range about {
		if m.Kind == serverlog.Led {
			reigns = append(reigns, leadership{Interval{From: m.At}, v.node(m.By.Node.ID), m.Number, false})
		} else if m.Kind == serverlog.Conceded && m.Number != 0 && m.Peer.ID != 0 {
			reigns = append(reigns, leadership{Interval{From: m.At}, v.node(m.Peer.ID), m.Number, true})
		}
	}
	slices.SortStableFunc(reigns, func(a, b leadership) int { return cmp.Compare(a.epoch, b.epoch) })
	reigns = slices.CompactFunc(reigns, func(a, b leadership) bool { return a.epoch == b.epoch })
	for i := len(reigns) - 2; i >= 0; i-- { // a node that stood still hears late of the one behind it
		reigns[i].From = min(reigns[i].From, reigns[i+1].From)
	}
	return reigns
}

// shownReigns are the leaders that the log of a partition shows: only a leader writes about it. Whoever gives the log a new segment leads from
// then on.
func (v *view) shownReigns(about []message) (reigns []leadership) {
	add := func(from Time, n *node) {
		reigns = append(reigns, leadership{Interval: Interval{From: max(from, v.complete)}, node: n})
	}
	replicas := slices.Collect(maps.Keys(v.nodes)) // those that may have run the partition before any log says that it moved
	if i := slices.IndexFunc(about, func(m message) bool { return m.Kind == serverlog.Moved }); i >= 0 {
		replicas = about[i].Nodes
	}
	since := v.From // it runs on these replicas
	for _, m := range about {
		if m.Kind == serverlog.Moved {
			leader := v.node(preferred(m))
			if away := leader.lastAway(m.At); reigns == nil && leader.isAway(m.At, briefly) && away.From >= max(v.complete, since) { // it moved because its leader left
				add(since, leader)
			}
			since = m.At
		}
		by := v.node(m.By.Node.ID)
		if by.isAway(m.At, 0) {
			continue // it is cut off, and knows nothing of the others
		}
		var leader *node
		for i := len(reigns) - 1; i >= 0 && leader == nil; i-- {
			if reigns[i].From <= m.At {
				leader = reigns[i].node
			}
		}
		replaces := m.Kind == serverlog.AppendFailed || m.Kind == serverlog.NotLed
		if m.Kind == serverlog.Extended && leader == nil {
			if away := v.lastToLeave(replicas, m.At-m.Wait); away != nil {
				add(away.From, v.node(away.node))
			} else {
				replaces = m.Wait > 0
			}
		}
		for _, away := range within(v.away, m.At-briefly, m.At+1) { // the writer replaces the one that just left; behind a cut, that takes longer
			n := v.node(away.node)
			if just := m.At-away.From <= sameMoment || leader == nil && away.Cause == CutOff; replaces && just && (leader == nil || !leader.isAway(m.At, 0)) && n != by && n != leader {
				add(away.From, n)
			}
		}
		switch {
		case m.Kind == serverlog.Extended:
			add(caughtUp(about, m), by)
		case m.Kind != serverlog.WriteFailed && m.Kind != serverlog.Improving:
		case leader == nil && by.lastAway(m.At) != nil: // it may have led since it is there
			add(max(m.By.First, by.lastAway(m.At).To), by)
		case leader == nil:
			add(max(m.By.First, v.From), by)
		case leader.ID != by.ID && !leader.isAway(m.At, 0):
			reigns = append(reigns, leadership{Interval: Interval{From: m.At}, node: by, heard: true})
		}
	}
	if away := v.lastToLeave(replicas, v.To); away != nil && reigns == nil {
		add(away.From, v.node(away.node))
	}
	return reigns
}

// caughtUp is when a node serves that just gave a log a new segment: it may still have to read the log.
func caughtUp(about []message, extended message) Time {
	for _, m := range some(about, extended.At, never) {
		if m.Kind == serverlog.CaughtUp && m.By == extended.By && m.At-m.Wait <= extended.At {
			return m.At
		}
	}
	return extended.At
}

// preferred is the replica that leads a partition while all of them run: up to Restate 1.6 the first one, then the last one. It is 0 if the
// message does not tell it: servers newer than 1.7.2 write replicas in the order of their ids.
func preferred(moved message) cluster.NodeID {
	if release := moved.By.Release; len(moved.Nodes) == 0 || release.IsZero() || release.AtLeast(1, 7, 3) {
		return 0
	} else if release.AtLeast(1, 7, 0) {
		return moved.Nodes[len(moved.Nodes)-1]
	}
	return moved.Nodes[0]
}

// lastToLeave returns which of some nodes left last before all of them were away, up to shortly before a time; nil if one of them ran.
func (v *view) lastToLeave(nodes []cluster.NodeID, at Time) *Downtime {
	for _, away := range slices.Backward(v.away[:before(v.away, at+1)]) {
		ran := func(id cluster.NodeID) bool {
			return !v.node(id).isAway(away.From, 0) || !v.node(id).isAway(at, briefly)
		}
		if slices.Contains(nodes, away.node) && slices.ContainsFunc(nodes, ran) {
			break
		} else if slices.Contains(nodes, away.node) {
			return &away
		}
	}
	return nil
}

// leaderless finds the silences of a reign. It ends with one if its node went away, or does not run the partition any more. A node that only
// stood still goes on leading, unless it was replaced. One that stops leads until it ends its processor.
func (v *view) leaderless(r leadership, about []message) (silences []Interval) {
	stopped := func(messages []message) int {
		return slices.IndexFunc(messages, func(m message) bool { return m.Kind == serverlog.ProcessorStopped && m.By.Node.ID == r.ID })
	}
	for _, away := range within(r.Away, r.From, r.end()) {
		if away.To == r.From {
			continue
		}
		s := Interval{From: away.From, To: r.To, Why: r.called + " " + verbs[away.Cause], AtLeast: away.AtLeast}
		if soon := within(about, s.From, s.From+briefly); away.Cause == Stopped && stopped(soon) >= 0 {
			s.From = soon[stopped(soon)].At
		}
		if away.Cause.Paused() && away.end()+sameMoment < r.end() {
			s.To = away.To
		}
		silences = append(silences, s)
		if s.To == r.To {
			break
		}
	}
	// Where servers do not name leaders, it may have followed by then.
	if during := within(about, r.From+1, cmp.Or(r.To, v.To-briefly)); r.ID != 0 && r.epoch != 0 && stopped(during) >= 0 {
		silences = append(silences, Interval{From: during[stopped(during)].At, To: r.To, Why: r.called + " gave it up"})
	}
	return silences
}

// unwritten is the silence of a log whose records have too few copies. It ends with a new leader or the next attempt, which no message tells of.
func (v *view) unwritten(m message, reigns []leadership) Interval {
	s := Interval{To: m.Last + m.Wait, Why: waits, AtLeast: true}
	if s.To > v.To {
		s.To, s.AtLeast = 0, false // it may fail again
	}
	for _, id := range m.Nodes {
		if n := v.node(id); n.isAway(m.At, 0) {
			s.From = max(s.From, n.lastAway(m.At).From)
		}
	}
	s.From = cmp.Or(s.From, m.At-firstWave)
	if others := within(reigns, s.From+1, s.end()); len(others) > 0 {
		s.To, s.AtLeast = others[0].From, false
	}
	return s
}

// mayHide reports whether another node could have led a partition unseen in a silence: it ran, and its log has a gap or ends before.
func (v *view) mayHide(s Interval, leader *node) bool {
	s.To = cmp.Or(s.To, s.From+2*sameMoment) // if it lasts, the others noticed its beginning
	return firstOverlap(v.gaps, s) != nil || slices.ContainsFunc(v.all, func(n *node) bool {
		return n != leader && n.Log && n.processes[len(n.processes)-1].Last < s.To-sameMoment && !n.isAway(s.To, 0)
	})
}
