package serverlog

import (
	"cmp"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
)

// Join puts together what each server wrote: into rotated files, standard output and standard error, or what a tool split up. All logs are of
// one cluster. Logs that were joined before stay as they are.
func Join(logs []*Log) []*Log {
	var joined, fresh []*Log
	for _, log := range logs {
		if log.Processes != nil {
			joined = append(joined, log)
		} else {
			fresh = append(fresh, log)
		}
	}
	slices.SortStableFunc(fresh, func(a, b *Log) int { return cmp.Compare(a.turn(), b.turn()) })
	servers := make(map[string]*Log)
	for _, log := range fresh {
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
	if len(servers) > 1 {
		compareClocks(joined)
	}
	return joined
}

// turn puts the files of a server into their order. Standard error comes last: it fits anywhere.
func (l *Log) turn() Time {
	if l.OnlyWarns() {
		return math.MaxInt64
	}
	return l.First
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
	a, b := l.joinedAs(), log.joinedAs()
	if a != 0 && b != 0 {
		return a != b && l.overlaps(log)
	}
	return l.Source != log.Source && l.overlaps(log)
}

// joinedAs is the node that a log names last as its own, before Join; 0 if it names none.
func (l *Log) joinedAs() cluster.NodeID {
	for i := len(l.Messages) - 1; i >= 0; i-- {
		if l.Messages[i].Kind == Joined {
			return l.Messages[i].By.Node.ID
		}
	}
	return 0
}

// take adds what the same server wrote elsewhere.
func (l *Log) take(other *Log) {
	l.Lines, l.Warnings = l.Lines+other.Lines, l.Warnings+other.Warnings
	l.First, l.Last = min(l.First, other.First), max(l.Last, other.Last)
	l.Exact = l.Exact || other.Exact
	l.Since, l.Fingerprint = max(l.Since, other.Since), cmp.Or(l.Fingerprint, other.Fingerprint)
	l.Messages = append(l.Messages, other.Messages...)
}

// findProcesses puts the messages into their order, and says which process wrote them.
func (l *Log) findProcesses() {
	slices.SortStableFunc(l.Messages, func(a, b Message) int { return cmp.Compare(a.At, b.At) })
	process := &Process{First: l.First}
	l.Processes = []*Process{process}
	attempts := make(map[uint32]Time) // since when a log needs a new segment
	last, ending := Time(0), false
	begin := func(at, ended Time) {
		process.Last = ended
		process = &Process{First: at}
		l.Processes = append(l.Processes, process)
	}
	for i := range l.Messages {
		m := &l.Messages[i]
		switch m.Kind {
		case Starting:
			l.Mixed = l.Mixed || !ending && process.Name != "" && m.By.Name != "" && process.Name != m.By.Name
			if m.Last < m.At {
				last = max(last, m.Last)
			}
			if last != 0 {
				begin(m.At, min(last, m.At))
			}
			*process = *m.By
			process.First, process.Begins = m.At, true
			m.Last, ending = m.At, false
			clear(attempts)
		case Joined:
			if process.Node.ID != 0 && process.Node != m.By.Node { // the log does not have its start
				begin(m.At, last)
			}
			process.Node, process.Cluster = m.By.Node, m.By.Cluster
			process.Name, process.looks = cmp.Or(m.By.Name, process.Name), false
		case Up:
			process.works, process.looks = true, false
		case NotJoined, Unprovisioned:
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
		last, m.By = max(last, m.At), process
	}
	process.Last = l.Last
	l.Messages = slices.DeleteFunc(l.Messages, func(m Message) bool { return m.Kind == Died && m.Peer == m.By.Node }) // it says so when it starts
	for _, p := range l.Processes {
		if l.Mixed {
			*p = Process{First: p.First, Last: p.Last, Cluster: p.Cluster}
		}
	}
}

// identify finds out which nodes wrote logs that begin in the middle of a process. Only the first lines of a process name its node.
func identify(logs []*Log) {
	known := make(map[cluster.NodeID]bool) // all that any log mentions
	written := make(map[cluster.NodeID][]*Log)
	for _, log := range logs {
		log.identify()
		for _, p := range log.Processes {
			known[p.Node.ID] = true
		}
		for i := range log.Messages {
			known[log.Messages[i].Peer.ID] = true
			for _, id := range log.Messages[i].Nodes {
				known[id] = true
			}
		}
		written[log.Processes[0].Node.ID] = append(written[log.Processes[0].Node.ID], log)
	}
	delete(known, 0)
	delete(written, 0)
	for _, log := range logs {
		if log.Processes[0].Node.ID != 0 || log.Mixed {
			continue
		}
		// It speaks of others, but never of itself once it runs, and a server writes one log at a time.
		others := maps.Clone(known)
		for i := range log.Messages {
			if m := &log.Messages[i]; m.Kind != Returned {
				delete(others, m.Peer.ID)
			}
		}
		for id, own := range written {
			if slices.ContainsFunc(own, log.overlaps) {
				delete(others, id)
			}
		}
		if len(known) > 1 && len(others) == 1 {
			log.Processes[0].Node.ID = slices.Collect(maps.Keys(others))[0]
			log.identify()
		}
	}
}

// overlaps reports whether two logs have lines of the same time. Standard error alone overlaps with nothing.
func (l *Log) overlaps(other *Log) bool {
	return !l.OnlyWarns() && !other.OnlyWarns() && l.First+Second < other.Last && other.First+Second < l.Last
}

// identify gives processes the node of their neighbours: a server keeps its node, but for a lost disk.
func (l *Log) identify() {
	id := cluster.NodeID(0)
	for _, p := range slices.Backward(l.Processes) {
		id = cmp.Or(p.Node.ID, id)
		p.Node.ID = id
	}
	for _, p := range l.Processes {
		id = cmp.Or(p.Node.ID, id)
		p.Node.ID = id
	}
}
