package serverlog

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// findProcesses sorts the messages by time, splits the log into processes, and assigns each message
// to its process. A process begins with its ServerStarting message. If the log lacks that message,
// the process begins with the first line that the previous process cannot have written.
func (l *Log) findProcesses() {
	slices.SortStableFunc(l.Messages, func(a, b Message) int { return cmp.Compare(a.Time, b.Time) })
	slices.Sort(l.lineTimes)
	blocked := l.findBlockedStarts()
	firstLine, lastLine := l.dropLinesOf(blocked)
	tracker := processTracker{
		log:       l,
		current:   &Process{FirstTime: firstLine},
		memberIDs: make(map[*Process]cluster.NodeID),
	}
	if lastLine != 0 || len(blocked) == 0 {
		l.Processes = []*Process{tracker.current}
	}
	for i := range l.Messages {
		if message := &l.Messages[i]; !message.isOfBlockedStart() {
			tracker.apply(message)
		}
	}
	tracker.splitAfterExit(lastLine)
	tracker.current.LastTime = lastLine
	l.Processes = append(l.Processes, blocked...)
	slices.SortStableFunc(l.Processes, func(a, b *Process) int { return cmp.Compare(a.FirstTime, b.FirstTime) })
	l.lineTimes = nil // no longer needed, because each process has its LastTime
	l.measureReconfigurations()
	l.dropShutdownFailures()
	l.explainExitsByPanics()
	l.Messages = slices.DeleteFunc(l.Messages, func(message Message) bool {
		// a starting node logs itself as dead
		isOwnDeath := message.Kind == PeerDead && message.Peer == message.Process.Node
		return message.Kind == listening || isOwnDeath
	})
	for _, p := range l.Processes { // a metadata server knows its node id before it joins
		if id := tracker.memberIDs[p]; p.Node.ID == 0 && !p.rolesStarted && id != 0 {
			p.Node.ID = id
			l.ownNodeID = cmp.Or(l.ownNodeID, id)
		}
	}
	l.assignNodeID(l.ownNodeID)
}

// FirstRun returns the first process of a merged log that was not blocked by another process (see
// Process.IsBlocked), or nil if all were.
func (l *Log) FirstRun() *Process {
	return lists.FindFirst(l.Processes, func(p *Process) bool { return !p.IsBlocked })
}

// lastWriter returns the process that wrote the last line of a merged log.
func (l *Log) lastWriter() *Process {
	last := l.Processes[0]
	for _, p := range l.Processes {
		if p.LastTime >= last.LastTime {
			last = p
		}
	}
	return last
}

const (
	// maxPreamble is the longest time from the first line of a process to its ServerStarting message.
	maxPreamble = 2 * Second
	// maxEpilogue is the longest time from the message that announces the exit of a process to its
	// last line.
	maxEpilogue = 3 * Second
	// maxBindDelay is how long after joining the cluster a process may still open a port.
	maxBindDelay = 5 * Second
	// MaxWindDown is how long after the beginning of its shutdown a process may still log messages for
	// which Kind.IsPartitionWork is true.
	MaxWindDown = 15 * Second
)

// findBlockedStarts returns, in order of time, the processes that failed to start because another
// process held their port or data directory, and assigns their messages to them. Such a process may
// consist only of its fatal error, because Restate 1.7.12 does not log the start of a process whose
// port is in use.
func (l *Log) findBlockedStarts() (blocked []*Process) {
	var startup []*Message // messages of a process that has started, but not yet joined or failed
	var joinedAt Time
	for i := range l.Messages {
		switch message := &l.Messages[i]; message.Kind {
		case ServerStarting:
			startup, joinedAt = []*Message{message}, 0
		case listening, MemoryOvercommitted:
			if startup != nil {
				startup = append(startup, message)
			}
		case JoinedCluster, RolesStarted:
			startup, joinedAt = nil, message.Time
		case FatalError:
			if message.Reason.IsContention() && message.Time > joinedAt+maxBindDelay {
				blocked = append(blocked, newBlockedProcess(append(startup, message)))
			}
			startup = nil
		}
	}
	return blocked
}

// newBlockedProcess creates a Process with IsBlocked set, and makes it the writer of the given
// messages.
func newBlockedProcess(messages []*Message) *Process {
	first, last := messages[0], messages[len(messages)-1]
	p := new(Process)
	if first.Kind == ServerStarting {
		*p = *first.Process
		p.HasStart = true
	}
	p.FirstTime, p.LastTime, p.HasExited, p.IsBlocked = first.Time, last.Time, true, true
	for _, message := range messages {
		message.Process = p
	}
	return p
}

func (m *Message) isOfBlockedStart() bool { return m.Process != nil && m.Process.IsBlocked }

// dropLinesOf removes from l.lineTimes the lines that the given blocked processes may have written.
// The processes must be sorted by time. It returns the times of the first and the last remaining
// line, or zeros if none remains.
func (l *Log) dropLinesOf(blocked []*Process) (first, last Time) {
	if len(blocked) == 0 {
		return l.FirstTime, l.LastTime
	}
	lines := slices.DeleteFunc(append(l.lineTimes, l.FirstTime, l.LastTime), func(at Time) bool {
		i, _ := slices.BinarySearchFunc(blocked, at, func(p *Process, at Time) int {
			return cmp.Compare(p.LastTime+maxEpilogue, at)
		})
		return i < len(blocked) && blocked[i].FirstTime-maxPreamble <= at
	})
	for i := range l.Messages {
		if message := &l.Messages[i]; !message.isOfBlockedStart() {
			lines = append(lines, message.Time)
		}
	}
	slices.Sort(lines)
	if l.lineTimes = lines; len(lines) == 0 {
		return 0, 0
	}
	return lines[0], lines[len(lines)-1]
}

// A processTracker builds the Processes of a log from its messages, in order of time.
type processTracker struct {
	log     *Log
	current *Process
	// exitingSince is when the current process first logged a shutdown or a fatal error, or 0.
	// exitedAt is the time of the message that set current.HasExited.
	exitingSince, exitedAt Time
	// memberIDs holds the node id that the metadata server of each process logged.
	memberIDs map[*Process]cluster.NodeID
}

// apply updates the current process from message, or begins the next, and assigns message to it.
func (t *processTracker) apply(message *Message) {
	t.splitBefore(message)
	switch message.Kind {
	case ServerStarting:
		t.applyStart(message)
	case JoinedCluster:
		t.applyJoin(message)
	case RolesStarted:
		t.current.rolesStarted = true
		t.current.joining = false
	case JoinFailed:
		t.current.joining = true
	case listening:
		t.current.ListenAddress = message.Subject
	case MetadataMembersChanged:
		t.current.members = message.Nodes
		t.memberIDs[t.current] = cluster.NodeID(message.Number)
	case MetadataLeaderElected:
		t.current.members = nil
	case FatalError: // the process had another problem than its quorum
		t.exitingSince = cmp.Or(t.exitingSince, message.Time)
		t.current.members = nil
		if t.current.HasStart && t.current.Node.ID == 0 { // it has no roles to shut down
			t.current.HasExited, t.exitedAt = true, message.Time
		}
	case ShuttingDown:
		t.exitingSince = cmp.Or(t.exitingSince, message.Time)
		t.current.HasExited = false
	case ShutdownComplete:
		t.current.HasExited, t.exitedAt = true, message.Time
	}
	t.current.LastTime = max(t.current.LastTime, message.LastTime)
	message.Process = t.current
}

// splitBefore detects a restart whose ServerStarting message is missing from the log. It begins a
// new process if the current one cannot have written the given message, or a line before it.
//
// That is so for a line at least maxEpilogue after the exit of the current process. It is also so
// for a message about work on a partition (see Kind.IsPartitionWork) that follows the exit, or
// comes more than MaxWindDown after the process began to exit.
func (t *processTracker) splitBefore(message *Message) {
	if message.Kind == ServerStarting {
		t.splitAfterExit(message.Time - maxPreamble)
		return
	}
	t.splitAfterExit(message.Time)
	hasWoundDown := t.current.HasExited && message.Time > t.exitedAt ||
		t.exitingSince != 0 && message.Time > t.exitingSince+MaxWindDown
	if hasWoundDown && message.Kind.IsPartitionWork() {
		t.beginProcess(message.Time)
	}
}

// splitAfterExit begins a new process if the current process has exited, and the log has a line at
// least maxEpilogue after the exit, but not later than the given time. The new process begins with
// the first such line.
func (t *processTracker) splitAfterExit(until Time) {
	if !t.current.HasExited {
		return
	}
	lines := t.log.lineTimes
	if i, _ := slices.BinarySearch(lines, t.exitedAt+maxEpilogue); i < len(lines) && lines[i] <= until {
		t.beginProcess(lines[i])
	}
}

func (t *processTracker) applyStart(message *Message) {
	started := message.Process
	isOtherServer := t.current.Name != "" && started.Name != "" && t.current.Name != started.Name
	if isOtherServer && t.exitingSince == 0 {
		t.log.Interleaved = true
	}
	followsOtherProcess := t.current.HasStart || t.exitingSince != 0 ||
		message.Time > t.log.Processes[0].FirstTime+maxPreamble
	if followsOtherProcess {
		if lines := t.log.linesBetween(t.current.LastTime, message.Time-maxPreamble); len(lines) > 0 {
			t.current.LastTime = lines[len(lines)-1]
		}
		t.beginProcess(message.Time)
	}
	*t.current = *started
	t.current.FirstTime = message.Time
	t.current.HasStart = true
}

func (t *processTracker) applyJoin(message *Message) {
	joined := message.Process
	if t.current.Node.ID != 0 && t.current.Node != joined.Node { // the log lacks the start of this process
		t.beginProcess(message.Time)
	}
	t.current.Node = joined.Node
	t.current.Name = cmp.Or(joined.Name, t.current.Name)
	t.current.Cluster = joined.Cluster
	t.current.AdvertisedAddress = message.Subject
	t.current.joining = false
	t.log.ownNodeID = joined.Node.ID
}

// beginProcess ends the current process no later than start, and adds a new one.
func (t *processTracker) beginProcess(start Time) {
	t.current.LastTime = min(max(t.current.FirstTime, t.current.LastTime), start)
	t.current, t.exitingSince = &Process{FirstTime: start}, 0
	t.log.Processes = append(t.log.Processes, t.current)
}
