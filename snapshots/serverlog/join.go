package serverlog

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
)

// Merge puts together what each server wrote: into rotated files, standard output and standard error, or what a tool split up. All logs are of
// one cluster. Logs that were joined before stay as they are.
func Merge(logs []*Log) (joined []*Log) {
	turn := func(l *Log) Time { // standard error comes last: it fits anywhere
		if l.OnlyWarns() {
			return 1 << 62
		}
		return l.First
	}
	servers := make(map[string]*Log)
	for _, log := range slices.SortedStableFunc(slices.Values(logs), func(a, b *Log) int { return cmp.Compare(turn(a), turn(b)) }) {
		if log.Processes != nil {
			joined = append(joined, log)
			continue
		}
		key := log.server()
		for s := servers[key]; s != nil && s.isOther(log); s = servers[key] {
			key += "+"
		}
		if servers[key] == nil {
			servers[key] = &Log{Source: log.Source, Folder: log.Folder, Writer: log.Writer, First: log.First}
			joined = append(joined, servers[key])
		}
		servers[key].take(log)
	}
	for _, log := range servers {
		log.findProcesses()
	}
	identify(joined)
	compareClocks(joined)
	return joined
}

// rotation matches the parts of names that do not tell servers apart: error.log and out.log, dates, and files that are only counted.
var rotation = regexp.MustCompile(`(?i)(^|[-_.])(stdout|stderr|out|err|error|current|previous|old)\b|20\d\d-?\d\d-?\d\d[-_T:\d]*|^@[0-9a-f]+|^\d+\.log`)

// server is what all files of one server have in common.
func (l *Log) server() string {
	dir, file := path.Split(string(l.Source.Name))
	stem := upTo(rotation.ReplaceAllString(strings.TrimLeft(file, "."), "$1"), ".")
	return path.Join(l.Folder, dir, strings.TrimRight(stem, "-_")) + "\x00" + l.Writer
}

// isOther reports whether another server wrote a log that has the same names. A server writes one file at a time, but may have a copy.
func (l *Log) isOther(log *Log) bool {
	named := l.node != 0 && log.node != 0
	return l.overlaps(log) && (named && l.node != log.node || !named && l.Source != log.Source)
}

// take adds what the same server wrote elsewhere.
func (l *Log) take(other *Log) {
	l.Lines, l.Warnings = l.Lines+other.Lines, l.Warnings+other.Warnings
	l.First, l.Last = min(l.First, other.First), max(l.Last, other.Last)
	l.Exact, l.node = l.Exact || other.Exact, cmp.Or(other.node, l.node)
	l.Since, l.Fingerprint = max(l.Since, other.Since), cmp.Or(l.Fingerprint, other.Fingerprint)
	l.Messages = append(l.Messages, other.Messages...)
}

// findProcesses puts the messages into their order, and says which process wrote them.
func (l *Log) findProcesses() {
	slices.SortStableFunc(l.Messages, func(a, b Message) int { return cmp.Compare(a.At, b.At) })
	process := &Process{First: l.First}
	l.Processes = []*Process{process}
	attempts := make(map[uint32]Time) // since when a log needs a new segment
	ending := false
	begin := func(at Time) {
		process.Last = min(max(process.First, process.Last), at)
		process = &Process{First: at}
		l.Processes = append(l.Processes, process)
	}
	for i := range l.Messages {
		m := &l.Messages[i]
		switch m.Kind {
		case Starting:
			l.Mixed = l.Mixed || !ending && process.Name != "" && m.By.Name != "" && process.Name != m.By.Name
			if process.Begins || ending || m.At > l.First+2*Second {
				begin(m.At)
			}
			*process = *m.By
			process.First, process.Begins = m.At, true
			ending = false
			clear(attempts)
		case Joined:
			if process.Node.ID != 0 && process.Node != m.By.Node { // the log does not have its start
				begin(m.At)
			}
			process.Node, process.Cluster = m.By.Node, m.By.Cluster
			l.node = m.By.Node.ID
			process.Name, process.looks = cmp.Or(m.By.Name, process.Name), false
		case Up:
			process.works, process.looks = true, false
		case NotJoined:
			process.looks = true
		case Ending, Failed:
			ending = true
		case Extending:
			attempts[m.ID] = m.At - m.Wait
		case Extended, NotExtended:
			m.Wait = m.At - cmp.Or(attempts[m.ID], m.At)
			if m.Kind == Extended {
				delete(attempts, m.ID)
			}
		}
		process.Last, m.By = max(process.Last, m.Last), process
	}
	process.Last = l.Last
	l.Messages = slices.DeleteFunc(l.Messages, func(m Message) bool { return m.Kind == Died && m.Peer == m.By.Node }) // it says so when it starts
	l.name(l.node)
}

// name gives processes without a node that of the next one, and the last ones this one: a server keeps its node, but for a lost disk.
func (l *Log) name(id cluster.NodeID) {
	for _, p := range slices.Backward(l.Processes) {
		id = cmp.Or(p.Node.ID, id)
		p.Node.ID = id
		if l.Mixed {
			*p = Process{First: p.First, Last: p.Last, Cluster: p.Cluster}
		}
	}
}

// Node is the one that a log begins with, after Join; 0 if it is not known.
func (l *Log) Node() cluster.NodeID { return l.Processes[0].Node.ID }

// identify finds out which nodes wrote logs that begin in the middle of a process. Only the first lines of a process name its node.
func identify(logs []*Log) {
	known := make(map[cluster.NodeID]bool) // all that any log mentions
	for _, log := range logs {
		for _, m := range log.Messages {
			for _, id := range append([]cluster.NodeID{m.By.Node.ID, m.Peer.ID}, m.Nodes...) {
				known[id] = true
			}
		}
	}
	delete(known, 0)
	for _, log := range slices.DeleteFunc(slices.Clone(logs), func(l *Log) bool { return l.Node() != 0 }) {
		// It speaks of others, but never of itself once it runs, and a server writes one log at a time.
		others := maps.Clone(known)
		for _, m := range log.Messages {
			if m.Kind != Returned {
				delete(others, m.Peer.ID)
			}
		}
		for _, other := range logs {
			if other.node != 0 && log.overlaps(other) {
				delete(others, other.Node())
			}
		}
		if len(known) > 1 && len(others) == 1 {
			log.name(slices.Collect(maps.Keys(others))[0])
		}
	}
}

// overlaps reports whether two logs have lines of the same time. Standard error alone overlaps with nothing.
func (l *Log) overlaps(other *Log) bool {
	return !l.OnlyWarns() && !other.OnlyWarns() && l.First+Second < other.Last && other.First+Second < l.Last
}

// sameClock is how far apart two logs may say the same thing although their clocks agree.
const sameClock = 700 * Millisecond

// A syncPoint stands in several logs: a node says that it works or stops, and others that they heard of it.
type syncPoint struct {
	node  cluster.GenerationalNodeID
	stops bool
}

// compareClocks finds out how far the clock of each log is ahead of the others, and corrects its times. Each is compared with all before it.
// The one in the middle is taken to be right.
func compareClocks(logs []*Log) {
	agreed, ahead := make(map[syncPoint]Time), make(map[*Log]Time)
	for _, log := range logs {
		var differences []Time
		said := log.landmarks()
		for mark, at := range said {
			if there, known := agreed[mark]; known && mark.stops { // nothing else can be taken for it
				differences = append(differences, at-there, at-there)
			} else if known {
				differences = append(differences, at-there)
			}
		}
		most := middle(differences)
		near := slices.DeleteFunc(slices.Clone(differences), func(d Time) bool { return (d - most).Abs() >= sameClock })
		if len(said) == 0 || len(agreed) > 0 && (len(near) < 2 || 2*len(near) <= len(differences)) {
			continue
		}
		ahead[log] = most
		for mark, at := range said {
			agreed[mark] = cmp.Or(agreed[mark], at-most)
		}
	}
	right := middle(slices.Collect(maps.Values(ahead)))
	for log, by := range ahead {
		if (by - right).Abs() >= sameClock {
			log.correct(by - right)
		}
	}
}

// landmarks are when a log has each first.
func (l *Log) landmarks() map[syncPoint]Time {
	first, died := make(map[syncPoint]Time), make(map[cluster.GenerationalNodeID]bool)
	for _, m := range l.Messages {
		mark := syncPoint{m.Peer, m.Kind == Stopping || m.Kind == PeerStopping}
		if m.Kind == Up || m.Kind == Stopping {
			mark.node = m.By.Node
		}
		// Only its first return is when a node began to work. Without the start of the writer, it may have returned before.
		died[m.Peer] = died[m.Peer] || m.Kind == Died
		if (mark.stops || m.Kind == Up || m.Kind == Returned && l.Processes[0].Begins && !died[m.Peer]) && mark.node.Generation != 0 {
			first[mark] = cmp.Or(first[mark], m.At-m.Wait)
		}
	}
	return first
}

// middle is the median; of two values in the middle the smaller one, and 0 of none.
func middle(all []Time) Time {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return slices.MinFunc(all[(len(all)-1)/2:len(all)/2+1], func(a, b Time) int { return cmp.Compare(a.Abs(), b.Abs()) })
}

func (l *Log) correct(ahead Time) {
	l.Ahead += ahead
	l.First, l.Last = l.First-ahead, l.Last-ahead
	for _, p := range l.Processes {
		p.First, p.Last = p.First-ahead, p.Last-ahead
	}
	for i := range l.Messages {
		l.Messages[i].At -= ahead
		l.Messages[i].Last -= ahead
	}
}

// comesBack is how soon an invocation ends its partition again, at most: Restate starts the partition anew after up to half a minute.
const comesBack = 5 * Minute

// Troubles says why something does not work when the logs end, the oldest first: a server ends at each start (Failed), does not start a
// partition (ProcessorFailed), or takes no records (StoreClosed). Each is the last message about it, stands for all before, and has a reason.
func Troubles(logs []*Log) (troubles []Message) {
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
	slices.SortStableFunc(troubles, func(a, b Message) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID))
	})
	return troubles
}

// troubles lists what is wrong with the last process of a server, in any order.
func (l *Log) troubles(final *Process) []Message {
	all, over := make(map[repetition]Message), make(map[repetition]bool)
	for _, m := range l.Messages {
		for _, kind := range solves[m.Kind] {
			over[repetition{kind: kind, id: m.ID}] = true
		}
		lasts := (m.Kind == ProcessorFailed || m.Kind == StoreClosed) && m.By == final
		if neverWorked := m.Kind == Failed && !m.By.works && !final.works; !neverWorked && !lasts {
			continue
		}
		key := repetition{kind: m.Kind, id: m.ID}
		if before, known := all[key]; known && (!over[key] || m.About != "" && m.About == before.About) {
			m.absorbs(before, 1<<62)
			m.About = cmp.Or(m.About, before.About)
			if before.Reason != "" && before.Reason != noLog {
				m.Reason = before.Reason
			}
		}
		all[key], over[key] = m, false
	}
	maps.DeleteFunc(all, func(key repetition, m Message) bool {
		return m.Reason == "" || m.Reason == noLog || over[key] && (m.About == "" || m.Count < 2 || final.Last-m.Last > comesBack)
	})
	return slices.Collect(maps.Values(all))
}

// UnjoinedServers are the names of the servers that look for a cluster and have not joined one; "The server" for one without a name.
func UnjoinedServers(logs []*Log) (names []string) {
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
