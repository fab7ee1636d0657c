package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/wording"
)

// event is something that happened once to a node, or to none.
func (n *node) event(at Time, kind, format string, arguments ...any) Event {
	what := fmt.Sprintf(format, arguments...)
	return Event{Time: at, Last: at, Count: 1, Node: cluster.OptionalNodeID(n.ID), Name: n.called, Kind: kind, What: what, Title: strings.TrimSpace(n.called + " " + what)}
}

// events tells what happened.
func (v *view) events() []Event {
	list := []Event{}
	for _, n := range v.all {
		list = append(list, v.eventsOf(n)...)
	}
	list = append(append(list, v.episodes()...), v.links()...)
	waited := slices.DeleteFunc(silencesOf(v.Partitions), func(s unavailability) bool { return s.Why != waits || !s.AtLeast })
	for _, group := range groups(waited, Interval.end, sameMoment) {
		logs := idsOf(group)
		e := new(node).event(group[0].To, written, "%s %s written again", wording.Numbered("log", logs), wording.Agree(len(logs), "is", "are"))
		e.Partitions = logs
		list = append(list, e)
	}
	for _, e := range v.Changes {
		if id := cluster.NodeID(e.Node); e.Kind == removed && e.Time != 0 && v.From != 0 { // no log tells of removals
			list = append(list, cmp.Or(v.nodes[id], &node{Node: Node{ID: id}, called: e.Name}).event(e.Time, removed, "%s", e.What))
		}
	}
	changed := v.kinds[serverlog.MembersChanged]
	for i := 1; i < len(changed); i++ {
		for _, id := range changed[i-1].Nodes {
			if !slices.Contains(changed[i].Nodes, id) {
				list = append(list, v.node(id).event(changed[i].At, left, "left the metadata store"))
			}
		}
	}
	return list
}

// eventsOf tells how a node came and went.
func (v *view) eventsOf(n *node) (list []Event) {
	for _, away := range n.Away {
		what, why := verbs[away.Cause], because(away.Reason)
		switch {
		case away.Starts > 0:
			e := n.event(away.Failed, notStarting, "ended at %s start%s", wording.Agree(away.Starts, "its", "each"), why)
			e.Last, e.Count = max(away.To, away.Failed), away.Starts
			list, why = append(list, e), ""
		case away.Cause.Paused() && away.To != 0:
			what += " for " + wording.Length(away.length())
		case away.AtLeast:
			what = "started after a crash that nobody saw"
		case away.To == 0 && v.To-away.From > minute:
			what += ", and did not come back"
		case away.length() <= briefly:
			what += ", back after " + wording.Length(away.length()) + n.changed(away.To)
		}
		list = append(list, n.event(away.From, string(away.Cause), "%s%s", what, why))
		if away.To-away.From > briefly && !away.Cause.Paused() {
			list = append(list, n.event(away.To, started, "started%s", n.changed(away.To)))
		}
	}
	if side := map[bool]string{true: "ahead of", false: "behind"}[n.ahead > 0]; n.Log && n.ahead != 0 {
		list = append(list, n.event(n.processes[0].First, "clock", "had a clock %s %s the others: its times are corrected", wording.Length(n.ahead.Abs()), side))
	}
	if n.speaks() == 0 && n.processes[0].First > v.From+minute {
		list = append(list, n.event(n.processes[0].First, joined, "joined as a new node"))
	}
	return list
}

// changed is what is new about a node that started.
func (n *node) changed(at Time) string {
	i := before(n.processes, at)
	if i > 0 && i < len(n.processes) && n.processes[i].First == at {
		if was, is := n.processes[i-1].Release, n.processes[i].Release; was != is && !was.IsZero() && !is.IsZero() {
			return fmt.Sprintf(" with Restate %v instead of %v", is, was)
		}
	}
	return ""
}

// A eventTemplate says what messages mean for logs or partitions or, without a noun, for a node. The reason follows.
type eventTemplate struct{ kind, noun, one, several string }

var tellings = map[serverlog.Kind]eventTemplate{
	serverlog.TrimAsked:       {"trimmed", "log", "trimmed by hand beyond the newest snapshot", ""},
	serverlog.Sealed:          {reconfigured, "log", "reconfigured by hand", ""},
	serverlog.SealAsked:       {"sealed", "log", "sealed by hand", ""},
	serverlog.SnapshotAsked:   {savedByHand, "snapshot of partition", "made by hand", ""},
	serverlog.NotExtended:     {"not extended", "log", "gets no new segment", "get no new segment"},
	serverlog.ProcessorFailed: {notStarting, "partition", "does not start", "do not start"},
	serverlog.FewServers:      {fewServers, "log", "has no log server in reserve", "have no log server in reserve"},
	serverlog.WriteFailed:     {"not written", "log", "cannot be written: too few log servers answer", ""},
	serverlog.NotLed:          {"no leader", "partition", "gets no new leader: the metadata store does not answer", "get no new leader: the metadata store does not answer"},
	serverlog.ClockAhead:      {"clock", "", "had a clock ahead of the others", ""},
	serverlog.DiskReplaced:    {"disk lost", "", "came back without its disk", ""},
	serverlog.StoreClosed:     {"takes no records", "", "takes no records until somebody restarts it", ""},
	serverlog.MemoryExceeded:  {"memory", "", "may use more memory than it has", ""},
	serverlog.Failed:          {notStarting, "", "ended at its start", "ended at each start"},
	serverlog.ServiceFailed:   {serviceDown, "", "did not answer", ""},
}

// apart is how much time lies between episodes.
const apart = 30 * second

// A subject is what messages have in common that say the same.
type subject struct {
	serverlog.Kind
	reason serverlog.Reason
	node   cluster.NodeID
	name   string // of what is no node
}

func subjectOf(m message) (subject, Interval) {
	s := subject{Kind: m.Kind, reason: m.Reason}
	switch node := cmp.Or(m.Peer.ID, m.By.Node.ID); {
	case m.Kind == serverlog.ServiceFailed:
		s.name = "service at " + m.About
	case tellings[m.Kind].noun != "":
	case node == 0:
		s.name = cmp.Or(m.By.Name, "The server")
	default:
		s.node = node
	}
	return s, Interval{From: m.At, To: m.Last}
}

// episodes tells what happened to logs and partitions, and what somebody did to them. Messages that say the same at one time are one event.
func (v *view) episodes() (list []Event) {
	saved, sealed := make(map[uint32]uint64), make(map[uint32]uint64)
	for _, run := range runs(slices.DeleteFunc(slices.Clone(v.messages), func(m message) bool { return !v.tells(m, saved, sealed) }), apart, subjectOf) {
		var ids []cluster.PartitionID
		s, span := subjectOf(run[0])
		how, count := tellings[s.Kind], 0
		for _, m := range run {
			span.To, count = max(span.To, m.Last), count+int(m.Count)
			if i, found := slices.BinarySearch(ids, cluster.PartitionID(m.ID)); !found && how.noun != "" {
				ids = slices.Insert(ids, i, cluster.PartitionID(m.ID))
			}
		}
		what := s.name + wording.Numbered(how.noun, ids) + " " + wording.Agree(cmp.Or(len(ids), count), how.one, cmp.Or(how.several, how.one))
		e := v.node(s.node).event(span.From, how.kind, "%s%s", strings.TrimSpace(what), because(s.reason))
		e.Last, e.Count = span.To, count
		e.Partitions = ids
		list = append(list, e)
	}
	return slices.DeleteFunc(list, func(e Event) bool { return e.Kind == serviceDown && e.Last-e.Time <= sameMoment })
}

// tells reports whether a message belongs to an episode. It keeps track of the newest snapshot and the newest sealed segment of each log.
func (v *view) tells(m message, saved, sealed map[uint32]uint64) bool {
	switch m.Kind {
	case serverlog.SnapshotMade:
		saved[m.ID] = max(saved[m.ID], m.Number)
	case serverlog.TrimAsked:
		newest, known := saved[m.ID]
		return known && m.Number > newest && m.At >= v.complete
	case serverlog.Sealed:
		isNew := m.Number >= sealed[m.ID] // else a node makes up for what it missed
		sealed[m.ID] = max(sealed[m.ID], m.Number+1)
		return isNew && v.byHand(m)
	case serverlog.NotExtended:
		return m.Last-m.At+m.Wait >= briefly/3
	case serverlog.ProcessorFailed:
		return m.Reason != serverlog.Continues
	case serverlog.ClockAhead: // unless the writer stood still, and the others did not
		by := v.node(m.By.Node.ID)
		return !by.isAway(m.At, sameMoment) || by.lastAway(m.At).Cause != Frozen
	case serverlog.Failed: // else it is away
		return m.By.Node.ID == 0
	case serverlog.WriteFailed, serverlog.NotLed: // else the partitions tell it
		return v.strangers > 0
	}
	return tellings[m.Kind].kind != ""
}

// byHand reports whether somebody sealed a log. Servers do so by themselves where anything else happens, and say why some milliseconds before or
// after it. Without all logs, nobody knows.
func (v *view) byHand(sealed message) bool {
	at := sealed.At
	if at-briefly < v.complete || firstOverlap(v.gaps, Interval{From: at - apart, To: at + sameMoment}) != nil {
		return false
	}
	for _, kind := range []serverlog.Kind{serverlog.WriteFailed, serverlog.AppendFailed, serverlog.Died, serverlog.Lagged, serverlog.Ending, serverlog.PeerStopping} {
		if len(within(v.kinds[kind], at-2*second, at+second)) > 0 {
			return false
		}
	}
	// Nodes look after what somebody missed.
	returned := slices.ContainsFunc(v.all, func(n *node) bool { return n.isAway(at, briefly) && n.lastAway(at).To != 0 })
	return !returned && !slices.ContainsFunc(slices.Concat(some(v.about[sealed.ID], at-apart, at+2*second), some(v.kinds[serverlog.Sealed], at-2*second, at)), func(m message) bool {
		just := m.At > at-2*second && m.ID == sealed.ID
		switch m.Kind {
		case serverlog.Improving, serverlog.Led:
			return just
		case serverlog.Extended, serverlog.Sealed:
			return just && m.At < at
		}
		return m.Kind == serverlog.WriteFailed
	})
}

// links tells which nodes did not reach each other, though both ran: each says that the other one takes no records, or lost the connection.
func (v *view) links() (list []Event) {
	type blame struct {
		Interval
		by, of cluster.NodeID
		harms  bool
	}
	var blames []blame
	for _, m := range v.messages {
		blamed, from := m.Nodes, m.At-firstWave
		if m.Kind == serverlog.Disconnected {
			blamed, from = []cluster.NodeID{m.Peer.ID}, m.At
		} else if m.Kind != serverlog.WriteFailed {
			continue
		}
		for _, id := range blamed {
			by, of := v.node(m.By.Node.ID), v.node(id)
			if by.ID != 0 && of.ID != 0 && !by.isAway(m.At, 0) && !of.isAway(m.At+sameMoment, sameMoment+briefly) {
				blames = append(blames, blame{Interval{From: from, To: m.Last}, by.ID, id, m.Kind == serverlog.WriteFailed})
			}
		}
	}
	ends := func(b blame) ([2]cluster.NodeID, Interval) {
		return [2]cluster.NodeID{min(b.by, b.of), max(b.by, b.of)}, b.Interval
	}
	for _, cut := range runs(blames, 2*apart, ends) {
		nodes, span := ends(cut[0])
		both, harms := false, false
		for _, b := range cut {
			span.From, span.To = min(span.From, b.From), max(span.To, b.To)
			both, harms = both || b.by != cut[0].by, harms || b.harms
		}
		if both && harms {
			e := new(node).event(span.From, cutLink, "%s and %s did not reach each other for %s", v.node(nodes[0]).called, v.node(nodes[1]).called, wording.Length(span.length()))
			e.Last = span.To
			list = append(list, e)
		}
	}
	return list
}
