package serverlog

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Trouble is something that was wrong when the logs end. Its kind is one of
//
//   - Failed: the server ends at each start;
//   - NotJoined: it does not find its cluster;
//   - ProcessorFailed: it does not start partition ID;
//   - StoreClosed: its log server takes no records;
//   - NotExtended: log ID takes no records, and gets no new segment.
type Trouble struct {
	Kind Kind
	Node cluster.NodeID // 0 if it is not known
	Name string         // of the node
	ID   uint32
	// Since and Last are when the logs have it first and last, and Count how often.
	Since, Last Time
	Count       int
	Reason      Reason
	// Invocation is what ends partition ID again and again; empty if the logs do not name one.
	Invocation string
	// At is the last message about it.
	At text.Position

	over  bool // unless it comes back
	until Time // the end of the log of its server
}

// comesBack is how soon an invocation ends its partition again, at most: Restate starts the partition anew after up to half a minute.
const comesBack = 5 * Minute

// Troubles lists what was wrong when the logs end, causes before their effects and then by time.
func Troubles(logs []*Log) (troubles []Trouble) {
	type key struct {
		node cluster.NodeID
		name string
		kind Kind
		id   uint32
	}
	keyOf := func(p *Process, kind Kind, id uint32) key {
		if p.Node.ID != 0 {
			return key{p.Node.ID, "", kind, id}
		}
		return key{0, p.Name, kind, id}
	}
	last := make(map[key]*Process)
	for _, log := range logs {
		for _, p := range log.Processes {
			if known := last[keyOf(p, 0, 0)]; known == nil || known.First < p.First {
				last[keyOf(p, 0, 0)] = p
			}
		}
	}
	places := make(map[key]int)
	for _, log := range logs {
		for _, m := range log.Messages {
			for _, over := range solves[m.Kind] {
				if i, known := places[keyOf(m.By, over, m.ID)]; known {
					troubles[i].over = true
				}
			}
			final := last[keyOf(m.By, 0, 0)]
			if !m.troubles(final) {
				continue
			}
			i, known := places[keyOf(m.By, m.Kind, m.ID)]
			if !known {
				i, troubles = len(troubles), append(troubles, Trouble{over: true})
				places[keyOf(m.By, m.Kind, m.ID)] = i
			}
			t := &troubles[i]
			if t.over && (m.About == "" || m.About != t.Invocation) {
				*t = Trouble{Kind: m.Kind, Node: m.By.Node.ID, Name: m.By.Name, ID: m.ID, Since: m.At, until: final.Last}
			}
			t.Since, t.Last = min(t.Since, m.At), max(t.Last, m.Last)
			t.At, t.Count = m.Source.At(m.Offset, ""), t.Count+int(m.Count)
			t.Invocation, t.over = cmp.Or(m.About, t.Invocation), false
			if t.Reason == "" || t.Reason == NoLog {
				t.Reason = m.Reason
			}
		}
	}
	troubles = slices.DeleteFunc(troubles, func(t Trouble) bool {
		return t.over && (t.Invocation == "" || t.Count < 2 || t.until-t.Last > comesBack)
	})
	isEffect := map[Reason]int{NoLog: 1}
	slices.SortStableFunc(troubles, func(a, b Trouble) int {
		return cmp.Or(isEffect[a.Reason]-isEffect[b.Reason], cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Since, b.Since))
	})
	return troubles
}

// troubles reports whether a message tells of something that may still be wrong with the last process of its server.
func (m *Message) troubles(final *Process) bool {
	switch m.Kind {
	case Failed:
		return !m.By.works && !final.works
	case NotJoined:
		return m.By == final && final.Node.ID == 0
	}
	return m.By == final && (m.Kind == ProcessorFailed || m.Kind == NotExtended || m.Kind == StoreClosed)
}

// Alone are the names of the servers that look for a cluster and have not joined one; "The server" for one without a name.
func Alone(logs []*Log) (names []string) {
	for _, log := range logs {
		for _, p := range log.Processes {
			if p.looks {
				names = append(names, cmp.Or(p.Name, "The server"))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
