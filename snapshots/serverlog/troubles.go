package serverlog

import (
	"cmp"
	"maps"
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
	ID   uint32
	// Since and Last are when the logs have it first and last, and Count how often.
	Since, Last Time
	Count       int
	Reason      Reason
	// Invocation is what ends partition ID again and again; empty if the logs do not name one.
	Invocation string
	// At is the last message about it.
	At text.Position

	over bool // unless it comes back
}

// comesBack is how soon an invocation ends its partition again, at most: Restate starts the partition anew after up to half a minute.
const comesBack = 5 * Minute

// Troubles lists what was wrong when the logs end, causes before their effects and then by time.
func Troubles(logs []*Log) (troubles []Trouble) {
	for _, log := range logs {
		final := log.Processes[len(log.Processes)-1]
		goesOn := func(other *Log) bool {
			p := other.Processes[len(other.Processes)-1]
			return p.First > final.First && p.Node.ID == final.Node.ID && (p.Node.ID != 0 || p.Name == final.Name)
		}
		if !slices.ContainsFunc(logs, goesOn) {
			troubles = append(troubles, log.troubles(final)...)
		}
	}
	isEffect := map[Reason]int{NoLog: 1}
	slices.SortStableFunc(troubles, func(a, b Trouble) int {
		return cmp.Or(isEffect[a.Reason]-isEffect[b.Reason], cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Since, b.Since), cmp.Compare(a.ID, b.ID))
	})
	return troubles
}

// troubles lists what is wrong with the last process of a server, in any order.
func (l *Log) troubles(final *Process) []Trouble {
	all := make(map[repetition]Trouble)
	for _, m := range l.Messages {
		for _, kind := range solves[m.Kind] {
			t := all[repetition{kind: kind, id: m.ID}]
			t.over = true
			all[repetition{kind: kind, id: m.ID}] = t
		}
		lasts := m.Kind == ProcessorFailed || m.Kind == NotExtended || m.Kind == StoreClosed || m.Kind == NotJoined && final.Node.ID == 0
		if neverWorked := m.Kind == Failed && !m.By.works && !final.works; !neverWorked && !(lasts && m.By == final) {
			continue
		}
		t := all[repetition{kind: m.Kind, id: m.ID}]
		if t.Kind == 0 || t.over && (m.About == "" || m.About != t.Invocation) {
			t = Trouble{Kind: m.Kind, Node: m.By.Node.ID, ID: m.ID, Since: m.At}
		}
		t.Last, t.Count = max(t.Last, m.Last), t.Count+int(m.Count)
		t.At, t.over = m.Source.At(m.Offset, ""), false
		t.Invocation = cmp.Or(m.About, t.Invocation)
		if t.Reason == "" || t.Reason == NoLog {
			t.Reason = m.Reason
		}
		all[repetition{kind: m.Kind, id: m.ID}] = t
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(all)), func(t Trouble) bool {
		return t.over && (t.Invocation == "" || t.Count < 2 || final.Last-t.Last > comesBack)
	})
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
