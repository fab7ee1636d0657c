package timeline

import (
	"cmp"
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

// A reign is the time in which one node leads a partition. It begins at From at the latest, unless the node says it itself.
type reign struct {
	Interval
	*node
	epoch uint64 // 0 where servers do not name leaders
	heard bool   // only from the leader before
}

// partition finds out when a partition did not answer.
func (v *view) partition(id uint32) Partition {
	p := Partition{ID: cluster.PartitionID(id)}
	about := v.about[id]
	reigns := v.namedReigns(about)
	failed := slices.IndexFunc(about, func(m message) bool { return m.Kind == serverlog.ProcessorFailed && m.Reason != serverlog.Continues })
	switch {
	case len(reigns) > 0:
	case failed >= 0 && v.whole() && len(v.gaps) == 0 && v.namesLeaders():
		p.Silent = []Interval{{From: about[failed].At, Why: "it does not start" + because(about[failed].Reason)}}
		return p
	default: // as with releases up to 1.7.2
		if !v.whole() {
			p.Unknown = []Interval{{From: v.From, To: v.complete % never}}
		}
		reigns = v.shownReigns(within(about, v.complete, never))
	}
	var silences []Interval
	for i, r := range reigns {
		var next reign
		if i+1 < len(reigns) {
			next = reigns[i+1]
		}
		r.To = next.From
		p.Since = reigns[0].From
		follows := r.epoch != 0 && next.epoch == r.epoch+1 // nobody led in between
		known := never
		if gap := firstOverlap(v.gaps, r.Interval); !follows && r.From < v.complete {
			known = r.From
		} else if !follows && gap != nil {
			known = max(r.From, gap.From)
		}
		if known != never {
			p.Unknown = append(p.Unknown, Interval{From: known, To: r.To})
		}
		for _, s := range v.leaderless(r, about) {
			replaced := s.To == r.To && r.To != 0
			exact := follows && replaced // by the word of the next leader
			if replaced && next.heard || !exact && (!v.whole() && s.From < v.complete+sameMoment || v.mayHide(s, r.node)) {
				p.Unknown = append(p.Unknown, Interval{From: s.From, To: r.To})
			} else if s.From < known {
				silences = append(silences, s)
			}
		}
		for _, m := range within(about, r.From, r.end()) {
			switch {
			case r.id == 0 || r.id != m.By.Node.ID || r.isAway(m.At, 0): // others replace a node that is cut off
			case m.Kind == serverlog.WriteFailed:
				if s := v.unwritten(m, reigns); s.To == 0 && s.From < v.complete || v.mayHide(s, r.node) {
					p.Unknown = append(p.Unknown, Interval{From: s.From, To: s.To})
				} else {
					silences = append(silences, s)
				}
			case (m.Kind == serverlog.Extended || m.Kind == serverlog.NotExtended) && m.Wait > slowExtension:
				silences = append(silences, Interval{From: m.Last - m.Wait, To: m.Last, Why: "its log got no new segment"})
			}
		}
	}
	p.Silent = slices.DeleteFunc(merged(silences), func(s Interval) bool { return s.length() < shortest })
	p.Unknown = merged(p.Unknown)
	return p
}

// namesLeaders reports whether the servers write who leads a partition.
func (v *view) namesLeaders() bool {
	return !slices.ContainsFunc(v.all, func(n *node) bool {
		return slices.ContainsFunc(n.processes, func(p process) bool { return !p.Release.AtLeast(1, 7, 4) })
	})
}

// namedReigns are the leaders that logs name, each epoch once.
func (v *view) namedReigns(about []message) (reigns []reign) {
	for _, m := range about {
		if m.Kind == serverlog.Led {
			reigns = append(reigns, reign{Interval{From: m.At}, v.node(m.By.Node.ID), m.Number, false})
		} else if m.Kind == serverlog.Conceded && m.Number != 0 && m.Peer.ID != 0 {
			reigns = append(reigns, reign{Interval{From: m.At}, v.node(m.Peer.ID), m.Number, true})
		}
	}
	slices.SortStableFunc(reigns, func(a, b reign) int { return cmp.Compare(a.epoch, b.epoch) })
	reigns = slices.CompactFunc(reigns, func(a, b reign) bool { return a.epoch == b.epoch })
	for i := len(reigns) - 2; i >= 0; i-- { // a node that stood still hears late of the one behind it
		reigns[i].From = min(reigns[i].From, reigns[i+1].From)
	}
	return reigns
}

// shownReigns are the leaders that the log of a partition shows: only a leader writes about it. Whoever gives the log a new segment leads from
// then on.
func (v *view) shownReigns(about []message) (reigns []reign) {
	add := func(from Time, n *node) {
		reigns = append(reigns, reign{Interval: Interval{From: max(from, v.complete)}, node: n})
	}
	var replicas []cluster.NodeID // those that ran the partition before any log says that it moved
	if i := slices.IndexFunc(about, func(m message) bool { return m.Kind == serverlog.Moved }); i >= 0 {
		replicas = about[i].Nodes
		leader := v.node(preferred(about[i]))
		if away := leader.lastAway(about[i].At); away != nil && away.From >= v.complete { // it moved because its leader left
			add(v.From, leader)
		}
	}
	for _, m := range about {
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
			if n := v.lastToLeave(replicas, m.At); n != nil {
				add(n.lastAway(m.At).From, n)
			} else {
				replaces = m.Wait > 0
			}
		}
		for _, n := range v.all { // the writer replaces the one that just left
			if !replaces || leader != nil && leader.isAway(m.At, 0) {
				break
			}
			if away := n.lastAway(m.At); away != nil && n != by && n != leader && m.At-away.From < sameMoment {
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
		case leader.id != by.id && !leader.isAway(m.At, 0):
			add(m.At, by)
		}
	}
	return reigns
}

// caughtUp is when a node serves that just gave a log a new segment: it may still have to read the log.
func caughtUp(about []message, extended message) Time {
	for _, m := range some(about, extended.At, extended.At+minute) {
		if m.Kind == serverlog.CaughtUp && m.By == extended.By && m.At-m.Wait <= extended.At {
			return m.At
		}
	}
	return extended.At
}

// preferred is the replica that leads a partition while all of them run: up to Restate 1.6 the first one, then the last one. It is 0 if the
// message does not tell it: servers newer than 1.7.2 write replicas in the order of their ids.
func preferred(moved message) cluster.NodeID {
	switch release, replicas := moved.By.Release, moved.Nodes; {
	case len(replicas) == 0, release.IsZero(), release.AtLeast(1, 7, 3):
		return 0
	case release.AtLeast(1, 7, 0):
		return replicas[len(replicas)-1]
	default:
		return replicas[0]
	}
}

// lastToLeave returns which of some nodes left last before all of them were away, up to shortly before a time; nil if one of them ran.
func (v *view) lastToLeave(nodes []cluster.NodeID, at Time) (last *node) {
	from, until := Time(0), at
	for _, id := range nodes {
		away := v.node(id).lastAway(at)
		if away == nil {
			return nil
		}
		if away.From >= from {
			last, from = v.node(id), away.From
		}
		until = min(until, away.end())
	}
	if from >= until || until < at-briefly {
		return nil
	}
	return last
}

// leaderless finds the silences of a reign. It ends with one if its node went away, or does not run the partition any more. A node that only
// stood still goes on leading, unless it was replaced. One that stops leads until it ends its processor.
func (v *view) leaderless(r reign, about []message) (silences []Interval) {
	stopped := func(messages []message) int {
		return slices.IndexFunc(messages, func(m message) bool { return m.Kind == serverlog.ProcessorStopped && m.By.Node.ID == r.id })
	}
	for _, away := range within(r.Away, r.From, r.end()) {
		if away.To == r.From {
			continue
		}
		s := Interval{From: away.From, To: r.To, Why: r.called + " " + verbs[away.Cause], AtLeast: away.AtLeast}
		if soon := within(about, s.From, s.From+briefly); away.Cause == Stopped && stopped(soon) >= 0 {
			s.From = soon[stopped(soon)].At
		}
		if away.Cause.Paused() && r.has(away.end()+sameMoment) {
			s.To = away.To
		}
		silences = append(silences, s)
		if s.To == r.To {
			break
		}
	}
	// Where servers do not name leaders, it may have followed by then.
	if during := within(about, r.From+1, cmp.Or(r.To, v.To-briefly)); r.id != 0 && r.epoch != 0 && stopped(during) >= 0 {
		silences = append(silences, Interval{From: during[stopped(during)].At, To: r.To, Why: r.called + " gave it up"})
	}
	return silences
}

// unwritten is the silence of a log whose records have too few copies. It ends with a new leader or the next attempt, which no message tells of.
func (v *view) unwritten(m message, reigns []reign) Interval {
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
	hides := firstOverlap(v.gaps, s) != nil || slices.ContainsFunc(v.all, func(n *node) bool {
		return n != leader && n.Log && n.processes[len(n.processes)-1].Last < s.To-sameMoment && !n.isAway(s.To, 0)
	})
	v.hides = v.hides || hides
	return hides
}
