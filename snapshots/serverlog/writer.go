package serverlog

import (
	"bytes"
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// An output is what the writers of a file have in common.
type output struct {
	source *text.Source
	logs   []*Log     // in the order of their first lines
	each   func(Line) // nil if nobody wants the messages as they stand there
}

// A writer puts the lines of one server together to messages.
type writer struct {
	*output
	names string
	log   *Log // nil before the first line
	clock clock

	parts  int // how many logs it began: those before may be of other servers
	rising int // how many more times a message was newer than the one before than it was older

	last, previous Time  // of the last two messages
	offset         int64 // of the last one

	// With the format pretty, a message has a line with its time, one with its text, and one for each field. Some tools turn them round.
	head  head
	texts []known // the known ones behind head
	lines []byte  // all lines behind head
	past  []byte  // the lines before head
	torn  bool    // a tool changed their order

	panicked Message // the last panic that no message followed yet of what ended with it
	next     Line    // the last message; without a time if it was handed out
}

// A Line is a message as it stands in a log.
type Line struct {
	// Writer are the names that a tool gave the server; it may be empty.
	Writer string
	// At is 0 where there is no time.
	At    Time
	Grave bool // a warning or an error
	// Text has a known message with its fields, such as "Trim log command received log_id=3". It is empty for others.
	Text string
}

// fieldName matches what stands around the name of a field in the formats json and pretty.
var fieldName = regexp.MustCompile(`["{},]*[{,]"([\w.]+)":"?|\n([\w.]+): `)

// tell hands out the last message.
func (w *writer) tell() {
	if w.each != nil && w.next.At != 0 {
		w.each(w.next)
	}
	w.next = Line{}
}

// A head is the line with the time of a message in the format pretty.
type head struct {
	at     Time // 0 if there is none
	offset int64
}

// A known text of a message stands in one of the lines behind a head. A tool may say when it saw the line.
type known struct {
	*form
	at   int // in the lines
	seen Time
}

// line takes the next line of the server, without what stood before it.
func (w *writer) line(line []byte, offset int64, seen Time) {
	if w.log == nil {
		w.newLog()
	}
	if rest, ok := bytes.CutPrefix(line, []byte(recordStart)); ok {
		w.settle(head{})
		at := timeLength(rest)
		w.begin(w.clock.read(rest), level(valueOf(rest[at:], `","level":"`, `"level":"`)), offset)
		text := valueOf(rest[at:], `","level":"INFO","fields":{"message":"`, `"message":"`)
		if text == nil {
			text = valueOf(rest[at:], `","level":"WARN","fields":{"`, `"fields":{"`)
		}
		w.message(formOf(text), text)
		return
	}
	grave, rest := header(line)
	if grave == "" { // it is kept until all lines of its message are there
		line = bytes.TrimSpace(line)
		if len(line) > 0 && len(w.lines)+len(line) <= mostFields {
			if form := formOf(line); form != nil && len(w.texts) < mostTexts {
				w.texts = append(w.texts, known{form, len(w.lines), seen})
			}
			w.lines = append(append(w.lines, line...), '\n')
		}
		return
	}
	at, text := w.clock.read(line), behindModule(rest)
	if text != nil {
		w.settle(head{})
	} else {
		w.settle(head{at, offset})
	}
	w.begin(at, grave, offset)
	w.message(formOf(text), text)
}

// valueOf is what follows a name in a message of the format json. Most messages start with the usual text up to there.
func valueOf(fields []byte, usual, name string) []byte {
	if hasPrefix(fields, usual) {
		return fields[len(usual):]
	}
	_, value, _ := bytes.Cut(fields, []byte(name))
	return value
}

const (
	// backwards is how far times go back where another log begins, as after "cat n1.log n2.log".
	backwards = 5 * Second
	mostParts = 32
	mostTexts = 16 // between two heads
)

func (w *writer) newLog() {
	w.log = &Log{Source: w.source, Writer: w.names, repeated: make(map[repetition]int)}
	w.logs = append(w.logs, w.log)
	w.parts++
	w.rising, w.last = 0, 0
}

// begin counts a message.
func (w *writer) begin(at Time, grave string, offset int64) {
	if at != 0 && at < w.last-backwards && w.rising > 0 && w.parts < mostParts {
		w.newLog()
	}
	log, warns := w.log, grave == "WARN" || grave == "ERROR"
	log.Lines++
	if warns {
		log.Warnings++
	}
	if at == 0 {
		return
	}
	w.tell()
	w.next = Line{Writer: w.names, At: at, Grave: warns}
	log.First, log.Last = min(cmp.Or(log.First, at), at), max(log.Last, at)
	log.Exact = log.Exact || at%Second != 0
	w.rising += cmp.Compare(at, w.last)
	w.previous, w.last = w.last, at
	w.offset = offset
	if log.start < len(log.Messages) && !w.torn { // the newest lines may come first
		if start := &log.Messages[log.start]; start.Kind == Starting && at < start.At && (at > start.Last || start.Last >= start.At) {
			start.Last = at
		}
	}
}

// settle finds out to which messages the lines between two heads belong: to the one before or, where a tool turned the lines round, to the next.
func (w *writer) settle(next head) {
	w.torn = w.torn || w.head.at != 0 && isField(w.lines)
	for _, t := range w.texts {
		before, own := w.lines[:t.at], w.lines[t.at:]
		above, below := slices.Collect(bytes.Lines(before)), bytes.Count(own, []byte("\n"))-1
		if len(above) > 0 && below > 0 && !(w.torn && isField(above[len(above)-1])) {
			continue // a part of something longer
		}
		after, ago := (next.at - t.seen).Abs(), (w.head.at - t.seen).Abs()
		closer := after < ago // to the next head
		if min(after, ago) > 2*Second {
			closer = below < len(above)
		}
		of := w.head
		if next.at != 0 && (of.at == 0 || (len(above) > 0 || w.torn) && closer) {
			of = next
		}
		if len(above) > 0 {
			slices.Reverse(above)
			own = slices.Concat(own, bytes.Join(above, nil), w.past)
		}
		w.last, w.offset = of.at, of.offset
		if w.torn && (t.seen-of.at).Abs() < 24*Hour {
			w.last = max(of.at, t.seen) // its own time may be elsewhere
		}
		w.message(t.form, own)
	}
	w.past, w.lines = w.lines, w.past[:0]
	w.head, w.texts = next, w.texts[:0]
}

// isField reports whether a text starts with a field, a thread or a span, and not with the text of a message.
func isField(text []byte) bool {
	end := bytes.IndexAny(text, ": \n")
	return end > 0 && text[0] >= 'a' && (text[end] == ':' || hasPrefix(text, "on ") || hasPrefix(text, "in "))
}

// message takes over a message, if its form is known.
func (w *writer) message(f *form, text []byte) {
	if f == nil || w.last == 0 {
		return
	}
	if w.each != nil {
		if w.next.Text != "" || w.next.At != w.last { // a tool tore it from its time
			w.tell()
			w.next = Line{Writer: w.names, At: w.last}
		}
		w.next.Text = fieldName.ReplaceAllString(strings.ToValidUTF8(string(text), ""), " $1$2=")
	}
	record(text).read(f, Message{At: w.last, Last: w.last, Count: 1, Source: w.source, Offset: w.offset}, w.keep)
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
	case Starting: // until Join, Last is when the process before ended
		log.start, m.Last = len(log.Messages), w.previous
		if w.torn {
			m.Last = 0
		}
	case Joined:
		log.Fingerprint = cmp.Or(cluster.Fingerprint(m.Number), log.Fingerprint)
		m.Number = 0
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
		}
		log.repeated[key] = len(log.Messages)
	}
	if over := solves[m.Kind]; over != nil { // what follows is another trouble
		maps.DeleteFunc(log.repeated, func(key repetition, _ int) bool { return key.id == m.ID && slices.Contains(over, key.kind) })
	}
	if len(log.repeated) > mostRepeated {
		clear(log.repeated)
	}
	log.Messages = append(log.Messages, m)
}

// mostRepeated bounds how many troubles of a server are followed at once.
const mostRepeated = 1 << 10

// absorbs makes a message stand for another one as well, if they are close enough.
func (m *Message) absorbs(other Message, within Time) bool {
	first, second := *m, other
	if second.At < first.At {
		first, second = second, first
	}
	if second.At-first.Last > within+first.Wait {
		return false
	}
	*m = other
	m.At, m.Last = first.At, max(first.Last, second.Last)
	m.Wait, m.Count = second.Wait, first.Count+second.Count
	return true
}

// solves says which troubles of the same partition or log are over with a message.
var solves = [Panicked + 1][]Kind{
	ProcessorStarted: {ProcessorFailed}, CaughtUp: {ProcessorFailed}, Extended: {NotExtended, WriteFailed},
	Starting: {ProcessorFailed, NotExtended, WriteFailed, NotJoined}, Up: {Failed},
}
