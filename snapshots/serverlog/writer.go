package serverlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// An output is what the writers of a file have in common.
type output struct {
	source *text.Source
	logs   []*Log     // in the order of their first lines
	kept   int        // how many messages they got
	each   func(Line) // nil if nobody wants the messages as they stand there
	peeks  bool       // the first message is enough
}

// A Line is a message as it stands in a log.
type Line struct {
	// Writer are the names that a tool gave the server; it may be empty.
	Writer string
	At     Time
	Grave  bool // a warning or an error
	// Text has a known message with its fields, such as "Trim log command received log_id=3". It is empty for others.
	Text string
}

// A writer puts the lines of one server together to messages.
type writer struct {
	*output
	names string
	log   *Log // nil before the first line

	parts  int  // how many logs it began: those before may be of other servers
	rising int  // how many more times a message was newer than the one before than it was older
	last   Time // of the last message

	// With the format pretty, a message has a line with its time, one with its text, and one for each field. Some tools turn them round.
	head  start
	lines []string        // behind head
	seen  [mostLines]Time // when a tool saw each, if it is known and the tool says so
	size  int             // of them
	past  []string        // before head
	torn  bool            // a tool changed their order

	panicked Message // the last panic that no message followed yet of what ended with it
}

const (
	// backwards is how far times go back where another log begins, as after "cat n1.log n2.log".
	backwards = 5 * Second
	mostParts = 32
	mostLines = 128 // between two heads
)

// begin takes the first line of a message.
func (w *writer) begin(s start) {
	if s.goesOn {
		s.text = ""
		w.settle(s)
	} else {
		w.settle(start{})
	}
	if w.log == nil || s.at < w.last-backwards && w.rising > 0 && w.parts < mostParts {
		w.log = &Log{Source: w.source, Writer: w.names, First: s.at, repeated: make(map[repetition]int)}
		w.logs = append(w.logs, w.log)
		w.parts++
		w.rising, w.last = 0, 0
	}
	log := w.log
	log.Lines++
	if s.warns() {
		log.Warnings++
	}
	log.First, log.Last = min(log.First, s.at), max(log.Last, s.at)
	log.Exact = log.Exact || s.at%Second != 0
	w.rising, w.last = w.rising+cmp.Compare(s.at, w.last), s.at
	if !s.goesOn {
		w.message(s)
	}
}

// goOn keeps a line without a time until all lines of its message are there. It may stand in an entry.
func (w *writer) goOn(line string, in *entry) {
	line = strings.TrimSpace(line)
	if line == "" || w.size+len(line) > mostFields || len(w.lines) == mostLines {
		return
	}
	w.seen[len(w.lines)] = 0
	if in != nil && formOf(line) != nil {
		w.seen[len(w.lines)] = in.time()
	}
	w.lines, w.size = append(w.lines, strings.Clone(line)), w.size+len(line)
}

// settle finds out to which messages the lines between two heads belong: to the one before or, where a tool turned the lines round, to the next.
func (w *writer) settle(next start) {
	if w.head.at != 0 && len(w.lines) > 0 && w.lines[0][0] >= 'a' { // a field, a thread or a span stands where the text belongs
		word := upTo(w.lines[0], " ")
		w.torn = w.torn || strings.Contains(word, ":") || word == "on" || word == "in"
	}
	unknown := w.head
	for above, line := range w.lines {
		below := len(w.lines) - 1 - above
		if formOf(line) == nil || above > 0 && below > 0 && !w.torn { // the latter is a part of something longer
			continue
		}
		s, own := w.head, slices.Clone(w.lines[:above])
		after, ago := (next.at - w.seen[above]).Abs(), (s.at - w.seen[above]).Abs()
		if timed := min(after, ago) <= 2*Second; next.at != 0 && (s.at == 0 || timed && w.torn && after < ago || !timed && below < above) {
			s = next
		}
		if w.torn && (w.seen[above]-s.at).Abs() < 24*Hour {
			s.at = max(s.at, w.seen[above]) // its own time may be elsewhere
		}
		slices.Reverse(own)
		if above > 0 || w.torn {
			own = append(own, w.past...)
		}
		s.text, unknown = strings.Join(slices.Concat(w.lines[above:], own), "\n"), start{}
		w.message(s)
	}
	w.message(unknown)
	w.past, w.lines = w.lines, w.past[:0]
	w.head, w.size = next, 0
}

// fieldName matches what stands around the name of a field in the formats json and pretty.
var fieldName = text.LazyRegexp(`["{},]*[{,]"([\w.]+)":"?|\n([\w.]+): `)

// message takes over a whole message, if it has a time.
func (w *writer) message(s start) {
	f := formOf(s.text)
	if w.each != nil && s.at != 0 {
		line := Line{Writer: w.names, At: s.at, Grave: s.warns()}
		if f != nil {
			line.Text = fieldName().ReplaceAllString(strings.ToValidUTF8(s.text, ""), " $1$2=")
		}
		w.each(line)
	}
	if f != nil && s.at != 0 {
		record(s.text).read(f, Message{At: s.at, Last: s.at, Count: 1, Source: w.source, Offset: s.offset}, w.keep)
	}
}

// together says how far apart messages may be that repeat each other. All others stand for themselves.
var together = [Panicked + 1]Time{
	Disconnected: Second, ClockAhead: Hour, NotLed: Minute, ProcessorFailed: 2 * Minute, SnapshotAsked: Minute,
	WriteFailed: 3 * Second, AppendFailed: Minute, NotExtended: Minute,
	ServiceFailed: Minute, FewServers: Hour, NotJoined: Minute,
}

// keep keeps a message, or counts it as a repetition.
func (w *writer) keep(m Message) {
	log := w.log
	switch m.Kind {
	case Joined:
		log.Fingerprint = cmp.Or(cluster.Fingerprint(m.Number), log.Fingerprint)
		log.node, m.Number = m.By.Node.ID, 0
	case Panicked:
		w.panicked = m
		return
	case ProcessorFailed: // the error names the invocation that ended the partition, or the panic just before does
		if (m.At - w.panicked.At).Abs() < 2*Second {
			m.About = cmp.Or(m.About, w.panicked.About)
		}
		if m.About != "" {
			m.Reason = cmp.Or(m.Reason, Reason("invocation "+m.About+" ends it"))
		}
		w.panicked = Message{}
	}
	if within := together[m.Kind]; within > 0 {
		key := repetition{m.Kind, m.ID, m.Peer.ID, m.Reason, m.About}
		if last, known := log.repeated[key]; known && log.Messages[last].absorbs(m, within) {
			return
		} else if len(log.repeated) > mostRepeated {
			clear(log.repeated)
		}
		log.repeated[key] = len(log.Messages)
	}
	if over := solves[m.Kind]; over != nil { // what follows is another trouble
		maps.DeleteFunc(log.repeated, func(key repetition, _ int) bool { return key.id == m.ID && slices.Contains(over, key.kind) })
	}
	log.Messages = append(log.Messages, m)
	w.kept++
	if w.kept%(mostMessages/2) == 0 {
		Forget(w.logs)
	}
}

// mostRepeated bounds how many troubles of a server are followed at once.
const mostRepeated = 1 << 10

// absorbs makes a message stand for another one as well, if they are close enough. It tells what the newer one does.
func (m *Message) absorbs(other Message, within Time) bool {
	if max(other.At-m.Last-m.Wait, m.At-other.Last-other.Wait) > within {
		return false
	}
	at, count := min(m.At, other.At), m.Count+other.Count
	if other.At >= m.Last {
		*m = other
	}
	m.At, m.Count = at, count
	return true
}

// solves says which troubles of the same partition or log are over with a message.
var solves = [Panicked + 1][]Kind{
	ProcessorStarted: {ProcessorFailed}, CaughtUp: {ProcessorFailed}, Extended: {NotExtended, WriteFailed},
	Starting: {ProcessorFailed, NotExtended, WriteFailed, NotJoined}, Up: {Failed},
}
