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

// Merge combines the logs of each server, such as rotated files or standard output and standard
// error, into one. It also splits them into processes, identifies their nodes and corrects clock
// skew. All logs must belong to one cluster. Logs that are already merged are not combined again.
func Merge(logs []*Log) (merged []*Log) {
	// a log of only standard error overlaps with nothing, so it goes last
	sortKey := func(l *Log) Time {
		if l.OnlyWarns() {
			return 1 << 62
		}
		return l.First
	}
	servers := make(map[string]*Log)
	for _, log := range slices.SortedStableFunc(slices.Values(logs), func(a, b *Log) int { return cmp.Compare(sortKey(a), sortKey(b)) }) {
		if log.Processes != nil {
			merged = append(merged, log)
			continue
		}
		key := log.serverKey()
		for s := servers[key]; s != nil && s.isDifferentServer(log); s = servers[key] {
			key += "+"
		}
		if servers[key] == nil {
			servers[key] = &Log{Source: log.Source, Folder: log.Folder, Writer: log.Writer, First: log.First}
			merged = append(merged, servers[key])
		}
		servers[key].absorb(log)
	}
	for _, log := range servers {
		log.findProcesses()
	}
	inferNodeIDs(merged)
	correctClockSkew(merged)
	return merged
}

// rotationPattern matches the parts of a file name that differ between the files of one server:
// stream names as in error.log and out.log, dates, and sequence numbers.
var rotationPattern = regexp.MustCompile(`(?i)(^|[-_.])(stdout|stderr|out|err|error|current|previous|old)\b|20\d\d-?\d\d-?\d\d[-_T:\d]*|^@[0-9a-f]+|^\d+\.log`)

// serverKey returns a key that is equal for all files of one server.
func (l *Log) serverKey() string {
	dir, file := path.Split(string(l.Source.Name))
	stem := cutAtAny(rotationPattern.ReplaceAllString(strings.TrimLeft(file, "."), "$1"), ".")
	return path.Join(l.Folder, dir, strings.TrimRight(stem, "-_")) + "\x00" + l.Writer
}

// isDifferentServer reports whether log, which has the same server key as l, was written by another
// server. A server writes one file at a time, so logs that overlap in time are from different
// servers unless they name the same node or share a source.
func (l *Log) isDifferentServer(log *Log) bool {
	named := l.ownNodeID != 0 && log.ownNodeID != 0
	return l.overlaps(log) && (named && l.ownNodeID != log.ownNodeID || !named && l.Source != log.Source)
}

// absorb adds the messages and counters of other, a log of the same server, to l.
func (l *Log) absorb(other *Log) {
	l.Lines, l.Warnings = l.Lines+other.Lines, l.Warnings+other.Warnings
	l.First, l.Last = min(l.First, other.First), max(l.Last, other.Last)
	l.Exact, l.ownNodeID = l.Exact || other.Exact, cmp.Or(other.ownNodeID, l.ownNodeID)
	l.Since, l.Fingerprint = max(l.Since, other.Since), cmp.Or(l.Fingerprint, other.Fingerprint)
	l.Messages = append(l.Messages, other.Messages...)
}

// findProcesses sorts the messages by time, splits the log into processes at each start, and
// assigns each message to its process.
func (l *Log) findProcesses() {
	slices.SortStableFunc(l.Messages, func(a, b Message) int { return cmp.Compare(a.At, b.At) })
	process := &Process{First: l.First}
	l.Processes = []*Process{process}
	attempts := make(map[uint32]Time) // when the reconfiguration of each log began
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
			// the log lacks the start of this process
			if process.Node.ID != 0 && process.Node != m.By.Node {
				begin(m.At)
			}
			process.Node, process.Cluster = m.By.Node, m.By.Cluster
			l.ownNodeID = m.By.Node.ID
			process.Name, process.joining = cmp.Or(m.By.Name, process.Name), false
		case Up:
			process.rolesStarted, process.joining = true, false
		case NotJoined:
			process.joining = true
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
	// a starting node logs itself as dead
	l.Messages = slices.DeleteFunc(l.Messages, func(m Message) bool { return m.Kind == Died && m.Peer == m.By.Node })
	l.assignNodeID(l.ownNodeID)
}

// assignNodeID gives each process without a node id that of the following process, and id to those
// at the end. A server keeps its node id across restarts unless it loses its disk.
func (l *Log) assignNodeID(id cluster.NodeID) {
	for _, p := range slices.Backward(l.Processes) {
		id = cmp.Or(p.Node.ID, id)
		p.Node.ID = id
		if l.Mixed {
			*p = Process{First: p.First, Last: p.Last, Cluster: p.Cluster}
		}
	}
}

// NodeID returns the node of the log's first process, or 0 if it is not known. The log must have
// been merged.
func (l *Log) Node() cluster.NodeID { return l.Processes[0].Node.ID }

// inferNodeIDs identifies, by elimination, the nodes of logs that begin in the middle of a process.
// A process logs its own node id only when it starts.
func inferNodeIDs(logs []*Log) {
	known := make(map[cluster.NodeID]bool) // every node that some log mentions
	for _, log := range logs {
		for _, m := range log.Messages {
			for _, id := range append([]cluster.NodeID{m.By.Node.ID, m.Peer.ID}, m.Nodes...) {
				known[id] = true
			}
		}
	}
	delete(known, 0)
	for _, log := range slices.DeleteFunc(slices.Clone(logs), func(l *Log) bool { return l.Node() != 0 }) {
		// A running node never logs itself as a peer, and does not write two logs at the same time.
		candidates := maps.Clone(known)
		for _, m := range log.Messages {
			if m.Kind != Returned {
				delete(candidates, m.Peer.ID)
			}
		}
		for _, other := range logs {
			if other.ownNodeID != 0 && log.overlaps(other) {
				delete(candidates, other.Node())
			}
		}
		if len(known) > 1 && len(candidates) == 1 {
			log.assignNodeID(slices.Collect(maps.Keys(candidates))[0])
		}
	}
}

// overlaps reports whether two logs overlap in time by more than a second. A log of only standard
// error overlaps with no other.
func (l *Log) overlaps(other *Log) bool {
	return !l.OnlyWarns() && !other.OnlyWarns() && l.First+Second < other.Last && other.First+Second < l.Last
}

// clockTolerance is the largest difference between two logs' timestamps of one event that is not
// attributed to clock skew.
const clockTolerance = 700 * Millisecond

// A syncPoint is an event that appears in several logs, and so reveals their clock offsets: a node
// has finished starting, or begins to shut down.
type syncPoint struct {
	node       cluster.GenerationalNodeID
	isShutdown bool
}

// correctClockSkew estimates the clock offset of each log from the sync points that it shares with
// the preceding logs, and corrects its timestamps. The median clock is taken as the reference.
func correctClockSkew(logs []*Log) {
	agreed, ahead := make(map[syncPoint]Time), make(map[*Log]Time)
	for _, log := range logs {
		var differences []Time
		points := log.syncPoints()
		for point, at := range points {
			// a shutdown is unambiguous, so it counts twice
			if referenceTime, known := agreed[point]; known && point.isShutdown {
				differences = append(differences, at-referenceTime, at-referenceTime)
			} else if known {
				differences = append(differences, at-referenceTime)
			}
		}
		offset := median(differences)
		near := slices.DeleteFunc(slices.Clone(differences), func(d Time) bool { return (d - offset).Abs() >= clockTolerance })
		if len(points) == 0 || len(agreed) > 0 && (len(near) < 2 || 2*len(near) <= len(differences)) {
			continue
		}
		ahead[log] = offset
		for point, at := range points {
			agreed[point] = cmp.Or(agreed[point], at-offset)
		}
	}
	reference := median(slices.Collect(maps.Values(ahead)))
	for log, by := range ahead {
		if (by - reference).Abs() >= clockTolerance {
			log.subtractClockLead(by - reference)
		}
	}
}

// syncPoints returns the time at which each sync point first appears in the log.
func (l *Log) syncPoints() map[syncPoint]Time {
	first, died := make(map[syncPoint]Time), make(map[cluster.GenerationalNodeID]bool)
	for _, m := range l.Messages {
		point := syncPoint{m.Peer, m.Kind == Stopping || m.Kind == PeerStopping}
		if m.Kind == Up || m.Kind == Stopping {
			point.node = m.By.Node
		}
		// Only a peer's first transition to alive marks its start. If the log lacks the writer's
		// own start, an earlier transition may be missing.
		died[m.Peer] = died[m.Peer] || m.Kind == Died
		if (point.isShutdown || m.Kind == Up || m.Kind == Returned && l.Processes[0].Begins && !died[m.Peer]) &&
			point.node.Generation != 0 {
			first[point] = cmp.Or(first[point], m.At-m.Wait)
		}
	}
	return first
}

// median sorts values and returns their median. Of two middle values it returns the one closer to
// zero, and for an empty slice 0.
func median(values []Time) Time {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return slices.MinFunc(values[(len(values)-1)/2:len(values)/2+1], func(a, b Time) int { return cmp.Compare(a.Abs(), b.Abs()) })
}

func (l *Log) subtractClockLead(ahead Time) {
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

// maxCrashRecurrence is the longest time until an invocation that crashes its partition processor
// does so again. Restate restarts the processor after at most half a minute.
const maxCrashRecurrence = 5 * Minute

// UnresolvedErrors returns the errors that persist at the end of the merged logs, sorted by kind
// and then time: a server exits at each start (FatalError), a partition does not start
// (ProcessorFailed), or a log server rejects writes (LogStoreDisabled). Each result is the latest
// message about its error, counts the earlier ones, and has a Reason.
func Troubles(logs []*Log) (errs []Message) {
	for _, log := range logs {
		final := log.Processes[len(log.Processes)-1]
		continuesNode := func(other *Log) bool {
			p := other.Processes[len(other.Processes)-1]
			return p.First > final.First && p.Node.ID == final.Node.ID && (p.Node.ID != 0 || p.Name == final.Name)
		}
		if !slices.ContainsFunc(logs, continuesNode) {
			errs = append(errs, log.unresolvedErrors(final)...)
		}
	}
	slices.SortStableFunc(errs, func(a, b Message) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID))
	})
	return errs
}

// unresolvedErrors returns, in no particular order, the errors that persist in final, the last
// process of the log.
func (l *Log) unresolvedErrors(final *Process) []Message {
	all, resolved := make(map[repetitionKey]Message), make(map[repetitionKey]bool)
	for _, m := range l.Messages {
		for _, kind := range resolvedKinds[m.Kind] {
			resolved[repetitionKey{kind: kind, id: m.ID}] = true
		}
		persists := (m.Kind == ProcessorFailed || m.Kind == StoreClosed) && m.By == final
		if neverWorked := m.Kind == Failed && !m.By.rolesStarted && !final.rolesStarted; !neverWorked && !persists {
			continue
		}
		key := repetitionKey{kind: m.Kind, id: m.ID}
		if before, known := all[key]; known && (!resolved[key] || m.About != "" && m.About == before.About) {
			m.absorbRepetition(before, 1<<62)
			m.About = cmp.Or(m.About, before.About)
			if before.Reason != "" && before.Reason != reasonLogMissing {
				m.Reason = before.Reason
			}
		}
		all[key], resolved[key] = m, false
	}
	maps.DeleteFunc(all, func(key repetitionKey, m Message) bool {
		return m.Reason == "" || m.Reason == reasonLogMissing ||
			resolved[key] && (m.About == "" || m.Count < 2 || final.Last-m.Last > maxCrashRecurrence)
	})
	return slices.Collect(maps.Values(all))
}

// UnjoinedServers returns the sorted names of the servers that tried to join a cluster and did not
// succeed. A server without a name is listed as "The server".
func UnjoinedServers(logs []*Log) (names []string) {
	for _, log := range logs {
		for _, p := range log.Processes {
			if p.joining {
				names = append(names, cmp.Or(p.Name, "The server"))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
