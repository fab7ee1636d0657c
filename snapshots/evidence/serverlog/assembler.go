package serverlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A fileOutput collects the results that the assemblers of one file share.
type fileOutput struct {
	source           *text.Source
	logs             []*Log     // in the order of their first lines
	messageCount     int        // total number of messages added to logs
	onLine           func(Line) // called for each message; may be nil
	firstMessageOnly bool       // stop after the first message
}

// A Line is an undecoded log message, as passed to the callback of [ReadFrom].
type Line struct {
	// Labels are the names that a log collector attached to the server. It may be empty.
	Labels    string
	Time      Time
	IsWarning bool // the level is WARN or ERROR
	// Text is the message with its fields, such as "Trim log command received log_id=3". It is
	// empty if the message is not a known one.
	Text string
}

// An assembler combines the lines of one server into messages, and collects them in a Log.
type assembler struct {
	*fileOutput
	labels string
	log    *Log // nil before the first line

	logCount  int  // number of logs started; earlier ones may belong to other servers
	timeTrend int  // number of timestamps that increased, minus those that decreased
	lastTime  Time // timestamp of the previous message

	// In the "pretty" format, a message consists of a header line, a text line, and a line for each
	// field. Some log collectors reverse their order.
	header header
	lines  []string // continuation lines after header
	// collector's timestamp for each line with a known text; otherwise 0
	collectorTimes [maxContinuationLines]Time
	size           int      // total bytes in lines
	previousLines  []string // continuation lines before header
	reordered      bool     // a log collector changed the order of lines

	lastPanic           Message // the latest panic not yet attributed to a processor failure
	lastSnapshotRequest Message // the zero value if there was none
}

const (
	// maxBackwardJump is how far timestamps may go back within one log. A larger jump starts a new
	// log, as in the output of "cat n1.log n2.log".
	maxBackwardJump      = 5 * Second
	maxLogsPerAssembler  = 32
	maxContinuationLines = 128 // between two header lines
)

// beginMessage processes the header line of a message.
func (a *assembler) beginMessage(h header) {
	if h.multiline {
		h.text = ""
		a.flushContinuations(h)
	} else {
		a.flushContinuations(header{})
	}
	if a.log == nil || h.time < a.lastTime-maxBackwardJump && a.timeTrend > 0 && a.logCount < maxLogsPerAssembler {
		a.log = &Log{Source: a.source, Labels: a.labels, FirstTime: h.time, lastRepeatable: make(map[repetitionKey]int)}
		a.logs = append(a.logs, a.log)
		a.logCount++
		a.timeTrend, a.lastTime = 0, 0
	}
	log := a.log
	log.Lines++
	if h.isWarning() {
		log.Warnings++
	}
	log.FirstTime, log.LastTime = min(log.FirstTime, h.time), max(log.LastTime, h.time)
	log.HasSubsecondTimes = log.HasSubsecondTimes || h.time%Second != 0
	a.timeTrend, a.lastTime = a.timeTrend+cmp.Compare(h.time, a.lastTime), h.time
	if !h.multiline {
		a.handleMessage(h)
	}
}

// addContinuation buffers a line without a header until its message is complete. parent is the
// entry that contained the line, or nil.
func (a *assembler) addContinuation(line string, parent *entry) {
	line = strings.TrimSpace(line)
	if line == "" || a.size+len(line) > maxMessageBytes || len(a.lines) == maxContinuationLines {
		return
	}
	a.collectorTimes[len(a.lines)] = 0
	if parent != nil && matchPattern(line) != nil {
		a.collectorTimes[len(a.lines)] = parent.time()
	}
	a.lines, a.size = append(a.lines, strings.Clone(line)), a.size+len(line)
}

// flushContinuations assigns the buffered continuation lines of a multi-line log message to a
// header line: normally the previous header, or next if a log collector exported the lines in
// reverse order.
func (a *assembler) flushContinuations(next header) {
	// a field, thread or span appears where the message text belongs
	if a.header.time != 0 && len(a.lines) > 0 && a.lines[0][0] >= 'a' {
		word := cutAtAny(a.lines[0], " ")
		a.reordered = a.reordered || strings.Contains(word, ":") || word == "on" || word == "in"
	}
	unknown := a.header
	for above, line := range a.lines {
		below := len(a.lines) - 1 - above
		// a known text in the middle is part of a longer message
		if matchPattern(line) == nil || above > 0 && below > 0 && !a.reordered {
			continue
		}
		h, own := a.header, slices.Clone(a.lines[:above])
		after, ago := (next.time - a.collectorTimes[above]).Abs(), (h.time - a.collectorTimes[above]).Abs()
		if timed := min(after, ago) <= 2*Second; next.time != 0 &&
			(h.time == 0 || timed && a.reordered && after < ago || !timed && below < above) {
			h = next
		}
		if a.reordered && (a.collectorTimes[above]-h.time).Abs() < 24*Hour {
			h.time = max(h.time, a.collectorTimes[above]) // the line's own header may be elsewhere
		}
		slices.Reverse(own)
		if above > 0 || a.reordered {
			own = append(own, a.previousLines...)
		}
		h.text, unknown = strings.Join(slices.Concat(a.lines[above:], own), "\n"), header{}
		a.handleMessage(h)
	}
	a.addCausesToFatalError()
	a.handleMessage(unknown)
	a.previousLines, a.lines = a.lines, a.previousLines[:0]
	a.header, a.size = next, 0
}

// addCausesToFatalError completes the last message if it is a fatal error in the "compact" format,
// whose causes follow on lines of their own after the message was decoded.
func (a *assembler) addCausesToFatalError() {
	if a.header.time != 0 || len(a.lines) < 2 || a.lines[0] != "Caused by:" || a.log == nil || len(a.log.Messages) == 0 {
		return
	}
	if m := &a.log.Messages[len(a.log.Messages)-1]; m.Kind == FatalError && m.Time == a.lastTime {
		causes := strings.Join(a.lines, "\n")
		m.Reason, m.Quote = cmp.Or(lookupReason(causes), m.Reason), cmp.Or(quoteError(causes, ""), m.Quote)
	}
}

// fieldNamePattern matches a field name and its punctuation in the "json" and "pretty" formats.
var fieldNamePattern = text.LazyRegexp(`["{},]*[{,]"([\w.]+)":"?|\n([\w.]+): `)

// handleMessage passes a complete message to the callback, and decodes it if it is known. A message
// without a timestamp is ignored.
func (a *assembler) handleMessage(h header) {
	f := matchPattern(h.text)
	if a.onLine != nil && h.time != 0 {
		line := Line{Labels: a.labels, Time: h.time, IsWarning: h.isWarning()}
		if f != nil {
			line.Text = fieldNamePattern().ReplaceAllString(strings.ToValidUTF8(h.text, ""), " $1$2=")
		}
		a.onLine(line)
	}
	if f != nil && h.time != 0 {
		record(h.text).decode(f, Message{Time: h.time, LastTime: h.time, Count: 1, Source: a.source, Offset: h.offset}, a.addMessage)
	}
}

// repetitionWindows is, for each kind, the longest pause between messages that are collapsed into
// one. Kinds that are not listed are never collapsed.
var repetitionWindows = [Panicked + 1]Time{
	PeerDisconnected: Second, PeerClockAhead: Hour, LeaderElectionFailed: Minute, ProcessorFailed: 2 * Minute, SnapshotRequested: Minute,
	AppendWaveFailed: 3 * Second, AppendFailed: Minute, ReconfigurationFailed: Minute,
	ServiceUnreachable: Minute, NoSpareLogServer: Hour, JoinFailed: Minute,
	SnapshotFailed: Minute, SnapshotRequestFailed: Minute, RepositoryUnreadable: Minute,
}

// addMessage appends m to the log, or collapses it into an earlier message that it repeats.
func (a *assembler) addMessage(m Message) {
	log := a.log
	switch m.Kind {
	case JoinedCluster:
		log.Fingerprint = cmp.Or(cluster.Fingerprint(m.Number), log.Fingerprint)
		log.ownNodeID, m.Number = m.Process.Node.ID, 0
	case SnapshotRequested:
		a.lastSnapshotRequest = m
	case SnapshotRequestFailed: // the message has no field for the partition
		if a.lastSnapshotRequest.Time == 0 {
			return
		}
		m.ID = a.lastSnapshotRequest.ID
	case Panicked:
		a.lastPanic = m
		return
	// the error or the preceding panic names the invocation that crashed the partition
	case ProcessorFailed:
		if (m.Time - a.lastPanic.Time).Abs() < 2*Second {
			m.Subject = cmp.Or(m.Subject, a.lastPanic.Subject)
		}
		if m.Subject != "" {
			m.Reason = cmp.Or(m.Reason, Reason("invocation "+m.Subject+" ends it"))
		}
		a.lastPanic = Message{}
	}
	if window := repetitionWindows[m.Kind]; window > 0 {
		key := repetitionKey{m.Kind, m.ID, m.Peer.ID, m.Reason, m.Subject, m.Segments}
		if last, known := log.lastRepeatable[key]; known && log.Messages[last].absorbRepetition(m, window) {
			return
		} else if len(log.lastRepeatable) > maxRepetitionKeys {
			clear(log.lastRepeatable)
		}
		log.lastRepeatable[key] = len(log.Messages)
	}
	// a later failure is a new one, not a repetition
	if resolved := resolvedKinds[m.Kind]; resolved != nil {
		maps.DeleteFunc(log.lastRepeatable, func(key repetitionKey, _ int) bool {
			return key.id == m.ID && slices.Contains(resolved, key.kind)
		})
	}
	log.Messages = append(log.Messages, m)
	a.messageCount++
	if a.messageCount%(maxMessages/2) == 0 {
		DropOldMessages(a.logs)
	}
}

// maxRepetitionKeys limits how many repeating messages are tracked per log.
const maxRepetitionKeys = 1 << 10

// absorbRepetition collapses other into m if they are at most window apart, and reports whether it
// did. The result has the fields of the newer message.
func (m *Message) absorbRepetition(other Message, window Time) bool {
	if max(other.Time-m.LastTime-m.Duration, m.Time-other.LastTime-other.Duration) > window {
		return false
	}
	at, count := min(m.Time, other.Time), m.Count+other.Count
	if other.Time >= m.LastTime {
		*m = other
	}
	m.Time, m.Count = at, count
	return true
}

// resolvedKinds lists, for each kind, the failures of the same partition or log that a message of
// that kind resolves.
var resolvedKinds = [Panicked + 1][]Kind{
	ProcessorStarted: {ProcessorFailed}, ProcessorCaughtUp: {ProcessorFailed}, LogReconfigured: {ReconfigurationFailed, AppendWaveFailed},
	ServerStarting: {ProcessorFailed, ReconfigurationFailed, AppendWaveFailed, JoinFailed}, RolesStarted: {FatalError},
	SnapshotAvailable: {SnapshotFailed, RepositoryUnreadable},
}
