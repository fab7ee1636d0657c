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
		if l.IsStderrOnly() {
			return 1 << 62
		}
		return l.FirstTime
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
			servers[key] = &Log{Source: log.Source, Folder: log.Folder, Labels: log.Labels, FirstTime: log.FirstTime}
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
	return path.Join(l.Folder, dir, strings.TrimRight(stem, "-_")) + "\x00" + l.Labels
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
	l.FirstTime, l.LastTime = min(l.FirstTime, other.FirstTime), max(l.LastTime, other.LastTime)
	l.HasSubsecondTimes, l.ownNodeID = l.HasSubsecondTimes || other.HasSubsecondTimes, cmp.Or(other.ownNodeID, l.ownNodeID)
	l.DroppedBefore, l.Fingerprint = max(l.DroppedBefore, other.DroppedBefore), cmp.Or(l.Fingerprint, other.Fingerprint)
	l.Messages = append(l.Messages, other.Messages...)
}

// findProcesses sorts the messages by time, splits the log into processes at each start, and
// assigns each message to its process.
func (l *Log) findProcesses() {
	slices.SortStableFunc(l.Messages, func(a, b Message) int { return cmp.Compare(a.Time, b.Time) })
	process := &Process{FirstTime: l.FirstTime}
	l.Processes = []*Process{process}
	attempts := make(map[uint32]Time) // when the reconfiguration of each log began
	ending, memberIDs := false, make(map[*Process]cluster.NodeID)
	begin := func(at Time) {
		process.LastTime = min(max(process.FirstTime, process.LastTime), at)
		process = &Process{FirstTime: at}
		l.Processes = append(l.Processes, process)
	}
	for i := range l.Messages {
		m := &l.Messages[i]
		switch m.Kind {
		case ServerStarting:
			l.Interleaved = l.Interleaved || !ending && process.Name != "" && m.Process.Name != "" && process.Name != m.Process.Name
			if process.HasStart || ending || m.Time > l.FirstTime+2*Second {
				begin(m.Time)
			}
			*process = *m.Process
			process.FirstTime, process.HasStart = m.Time, true
			ending = false
			clear(attempts)
		case JoinedCluster:
			// the log lacks the start of this process
			if process.Node.ID != 0 && process.Node != m.Process.Node {
				begin(m.Time)
			}
			process.Node, process.Cluster = m.Process.Node, m.Process.Cluster
			process.AdvertisedAddress, l.ownNodeID = m.Subject, m.Process.Node.ID
			process.Name, process.joining = cmp.Or(m.Process.Name, process.Name), false
		case RolesStarted:
			process.rolesStarted, process.joining = true, false
		case JoinFailed:
			process.joining = true
		case listening:
			process.ListenAddress = m.Subject
		case MetadataMembersChanged:
			process.members, memberIDs[process] = m.Nodes, cluster.NodeID(m.Number)
		case MetadataLeaderElected:
			process.members = nil
		case FatalError: // the process had another problem than its quorum
			ending, process.members = true, nil
		case ShuttingDown:
			ending = true
		case ReconfigurationStarted:
			attempts[m.ID] = m.Time - m.Duration
		case LogReconfigured, ReconfigurationFailed:
			m.Duration = m.Time - cmp.Or(attempts[m.ID], m.Time)
			if m.Kind == LogReconfigured {
				delete(attempts, m.ID)
			}
		}
		process.LastTime, m.Process = max(process.LastTime, m.LastTime), process
	}
	process.LastTime = l.LastTime
	l.Messages = slices.DeleteFunc(l.Messages, func(m Message) bool {
		// a starting node logs itself as dead
		return m.Kind == listening || m.Kind == PeerDead && m.Peer == m.Process.Node
	})
	for _, p := range l.Processes { // a metadata server knows its node id before it joins
		if p.Node.ID == 0 && !p.rolesStarted && memberIDs[p] != 0 {
			p.Node.ID, l.ownNodeID = memberIDs[p], cmp.Or(l.ownNodeID, memberIDs[p])
		}
	}
	l.assignNodeID(l.ownNodeID)
}

// assignNodeID gives each process without a node id that of the following process, and id to those
// at the end. A server keeps its node id across restarts unless it loses its disk.
func (l *Log) assignNodeID(id cluster.NodeID) {
	for _, p := range slices.Backward(l.Processes) {
		id = cmp.Or(p.Node.ID, id)
		p.Node.ID = id
		if l.Interleaved {
			*p = Process{FirstTime: p.FirstTime, LastTime: p.LastTime, Cluster: p.Cluster}
		}
	}
}

// NodeID returns the node of the log's first process, or 0 if it is not known. The log must have
// been merged.
func (l *Log) NodeID() cluster.NodeID { return l.Processes[0].Node.ID }

// inferNodeIDs identifies, by elimination, the nodes of logs that begin in the middle of a process.
// A process logs its own node id only when it starts.
func inferNodeIDs(logs []*Log) {
	known := make(map[cluster.NodeID]bool) // every node that some log mentions
	for _, log := range logs {
		for _, m := range log.Messages {
			for _, id := range append([]cluster.NodeID{m.Process.Node.ID, m.Peer.ID}, m.Nodes...) {
				known[id] = true
			}
		}
	}
	delete(known, 0)
	for _, log := range slices.DeleteFunc(slices.Clone(logs), func(l *Log) bool { return l.NodeID() != 0 }) {
		// A running node never logs itself as a peer, and does not write two logs at the same time.
		candidates := maps.Clone(known)
		for _, m := range log.Messages {
			if m.Kind != PeerAlive {
				delete(candidates, m.Peer.ID)
			}
		}
		for _, other := range logs {
			if other.ownNodeID != 0 && log.overlaps(other) {
				delete(candidates, other.NodeID())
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
	return !l.IsStderrOnly() && !other.IsStderrOnly() && l.FirstTime+Second < other.LastTime && other.FirstTime+Second < l.LastTime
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
		point := syncPoint{m.Peer, m.Kind == ShutdownSignal || m.Kind == PeerStopping}
		if m.Kind == RolesStarted || m.Kind == ShutdownSignal {
			point.node = m.Process.Node
		}
		// Only a peer's first transition to alive marks its start. If the log lacks the writer's
		// own start, an earlier transition may be missing.
		died[m.Peer] = died[m.Peer] || m.Kind == PeerDead
		if (point.isShutdown || m.Kind == RolesStarted || m.Kind == PeerAlive && l.Processes[0].HasStart && !died[m.Peer]) &&
			point.node.Generation != 0 {
			first[point] = cmp.Or(first[point], m.Time-m.Duration)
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
	l.ClockLead += ahead
	l.FirstTime, l.LastTime = l.FirstTime-ahead, l.LastTime-ahead
	for _, p := range l.Processes {
		p.FirstTime, p.LastTime = p.FirstTime-ahead, p.LastTime-ahead
	}
	for i := range l.Messages {
		l.Messages[i].Time -= ahead
		l.Messages[i].LastTime -= ahead
	}
}

// maxCrashRecurrence is the longest time until an invocation that crashes its partition processor
// does so again. Restate restarts the processor after at most half a minute.
const maxCrashRecurrence = 5 * Minute

// A failure of the snapshot repository, or a write that the metadata store rejects, counts as
// persistent once it has been logged minRetriedErrors times, the last time at most
// maxRetriedErrorAge before the end of the log. Restate 1.8.1 retries both every second.
const (
	minRetriedErrors   = 3
	maxRetriedErrorAge = 30 * Second
)

// IsRejectedWrite reports whether m says that log ID gets no new segment, because the metadata
// store rejects the write.
func (m *Message) IsRejectedWrite() bool {
	return m.Kind == ReconfigurationFailed && m.Reason.IsRejectedWrite()
}

// IsRepositoryError reports whether m is a failure to read or write the snapshot repository.
func (m *Message) IsRepositoryError() bool {
	return m.Kind == SnapshotFailed || m.Kind == RepositoryUnreadable
}

// UnresolvedErrors returns the errors that persist at the end of the merged logs, sorted by kind
// and then time: a server exited, or exits at each start (FatalError), a partition does not start
// (ProcessorFailed), a log server rejects writes (LogStoreDisabled), the snapshot repository fails
// (SnapshotFailed, RepositoryUnreadable), or the metadata store rejects writes
// (ReconfigurationFailed). Each result is the latest message about its error, counts the earlier
// ones, and has a Reason or a Quote.
func UnresolvedErrors(logs []*Log) (errs []Message) {
	for _, log := range logs {
		final := log.Processes[len(log.Processes)-1]
		continuesNode := func(other *Log) bool {
			p := other.Processes[len(other.Processes)-1]
			return p.FirstTime > final.FirstTime && p.Node.ID == final.Node.ID && (p.Node.ID != 0 || p.Name == final.Name)
		}
		if !slices.ContainsFunc(logs, continuesNode) {
			errs = append(errs, log.unresolvedErrors(final)...)
		}
	}
	slices.SortStableFunc(errs, func(a, b Message) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Time, b.Time), cmp.Compare(a.ID, b.ID))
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
		persists := m.Process == final && (m.Kind == ProcessorFailed || m.Kind == LogStoreDisabled || m.Kind == FatalError ||
			(m.IsRepositoryError() || m.IsRejectedWrite()) && m.Count >= minRetriedErrors &&
				final.LastTime-m.LastTime <= maxRetriedErrorAge)
		if neverWorked := m.Kind == FatalError && !m.Process.rolesStarted && !final.rolesStarted; !neverWorked && !persists {
			continue
		}
		key := repetitionKey{kind: m.Kind, id: m.ID}
		if before, known := all[key]; known && (!resolved[key] || m.Subject != "" && m.Subject == before.Subject) {
			m.absorbRepetition(before, 1<<62)
			m.Subject = cmp.Or(m.Subject, before.Subject)
			if before.Reason != "" && before.Reason != reasonLogMissing {
				m.Reason, m.Quote = before.Reason, before.Quote
			}
		}
		all[key], resolved[key] = m, false
	}
	maps.DeleteFunc(all, func(key repetitionKey, m Message) bool {
		// a processor that failed once or twice for an unknown reason usually recovers
		return m.Reason == "" && (m.Quote == "" || m.Count < 3) || m.Reason == reasonLogMissing ||
			resolved[key] && (m.Subject == "" || m.Count < 2 || final.LastTime-m.LastTime > maxCrashRecurrence)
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
