package serverlog

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/text"
)

// Read reads a log, whatever a tool put before its lines or around them. There is one Log for each writer. Its memory grows with what the log
// tells, not with its size. The error says why it could not be read to its end.
func Read(source *text.Source) ([]*Log, error) {
	f, err := source.OpenRegular()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadFrom(f, source)
}

// ReadFrom reads a log as it comes. The source is where it comes from.
func ReadFrom(log io.Reader, source *text.Source) (logs []*Log, err error) {
	r := newReader(source)
	err = r.readAll(log)
	for _, w := range r.all {
		for _, log := range append(w.before, w.log) {
			if log.Lines > 0 {
				logs = append(logs, log)
			}
		}
	}
	return logs, err
}

// Each hands out all messages of a log, in order. Their fields follow them, whatever the format of the log.
func Each(source *text.Source, do func(Line)) error {
	f, err := source.OpenRegular()
	if err != nil {
		return err
	}
	defer f.Close()
	r := newReader(source)
	r.each = do
	return r.readAll(f)
}

// IsLog reports whether a file that starts like this is a log of a server.
func IsLog(head []byte) bool {
	const asNumbers = "114,101,115,116,97,116,101,95" // journalctl writes lines with colours so, older ones with spaces
	head = head[:min(len(head), 64<<10)]
	numbers := bytes.Contains(head, []byte("114,")) && bytes.Contains(bytes.ReplaceAll(head, []byte(", "), []byte(",")), []byte(asNumbers))
	if !numbers && !bytes.Contains(head, []byte("restate_")) {
		return false
	}
	r := newReader(nil)
	_ = r.find(bytes.NewReader(head), len(head)+1) // it cannot fail
	r.part.write()
	return slices.ContainsFunc(r.all, func(w *writer) bool { return w.log.Lines > 0 })
}

// HasLog reports whether a file is a log of a server. Up to 1 MiB of other lines, and 1 GiB of NULs, may stand before the first message.
func HasLog(source *text.Source) bool {
	f, err := source.OpenRegular()
	if err != nil {
		return false
	}
	defer f.Close()
	part := make([]byte, 64<<10)
	for lines, nuls := 0, 0; lines < 1<<20 && nuls < 1<<30; {
		n, err := io.ReadFull(f, part)
		if IsLog(part[:n]) {
			return true
		}
		text := bytes.TrimLeft(part[:n], "\x00")
		if err != nil || bytes.IndexByte(text, 0) >= 0 { // it ends, or is no text
			return false
		}
		lines, nuls = lines+len(text), nuls+n-len(text)
	}
	return false
}

// A reader finds the lines of servers in a file, and who wrote them.
type reader struct {
	source  *text.Source
	writers map[string]*writer
	all     []*writer // in the order of their first lines
	current *writer
	offset  int64      // of the line
	each    func(Line) // nil if nobody wants the messages as they stand there

	part       *part // what was found last
	full, free chan *part

	heading string // names the writer of the lines below it; empty if there is none
	table   table
	words   int    // how many stand before each line of a message
	field   string // the one that has the lines, in JSON
	around  *entry // the object that has the line; nil if there is none
	frames  []*frame
	learned int    // from so many lines
	found   bool   // a message stood in a line that is no JSON
	held    []byte // JSON over several lines, or an entry of a journal
	ends    string // the line that ends it
	names   []byte
	clock   clock
}

func newReader(source *text.Source) *reader {
	return &reader{source: source, writers: make(map[string]*writer), part: new(part)}
}

// A part of a log is some lines, each with who wrote it.
type part struct {
	text  []byte
	lines []lineOf
}

type lineOf struct {
	writer *writer
	end    int // in the text
	offset int64
	seen   time.Duration // by a tool; 0 if it does not say when
}

// fullPart is how many bytes go to the writers at once.
const fullPart = 256 << 10

// write hands the lines to their writers.
func (p *part) write() {
	begin := 0
	for _, line := range p.lines {
		line.writer.line(p.text[begin:line.end], line.offset, line.seen)
		begin = line.end
	}
	p.text, p.lines = p.text[:0], p.lines[:0]
}

// pass takes over a line of a writer.
func (r *reader) pass(w *writer, line []byte, seen time.Duration) {
	r.part.text = append(r.part.text, line...)
	r.part.lines = append(r.part.lines, lineOf{w, len(r.part.text), r.offset, seen})
	if r.full != nil && len(r.part.text) > fullPart {
		r.full <- r.part
		r.part = <-r.free
	}
}

// readAll finds the lines, and puts them together to messages at the same time.
func (r *reader) readAll(log io.Reader) (err error) {
	r.source.Secret = true
	r.full, r.free = make(chan *part, 1), make(chan *part, 2)
	r.free <- new(part)
	var crash any
	go func() {
		defer close(r.full)
		defer func() { crash = recover() }()
		err = r.find(log, longestLine)
		r.full <- r.part
	}()
	for found := range r.full {
		found.write()
		r.free <- found
	}
	if crash != nil {
		panic(crash) // whoever asked for the log knows what to do
	}
	for _, w := range r.all {
		w.settle(head{})
		w.tell()
	}
	return err
}

// find finds all lines. Of one that is longer than so many bytes, the beginning counts.
func (r *reader) find(log io.Reader, longest int) error {
	lines := bufio.NewReaderSize(withoutNULs{log}, longest)
	for offset := int64(0); ; {
		line, err := lines.ReadSlice('\n')
		r.offset = offset
		offset += int64(len(line))
		if errors.Is(err, bufio.ErrBufferFull) {
			whole := slices.Clone(line)
			for errors.Is(err, bufio.ErrBufferFull) {
				line, err = lines.ReadSlice('\n')
				offset += int64(len(line))
				if (whole[0] == '{' || whole[0] == '[') && len(whole) < longestJSON {
					whole = append(whole, line...)
				}
			}
			line = whole
		}
		r.line(line)
		if errors.Is(err, io.EOF) {
			r.release()
			return nil
		} else if err != nil {
			return err
		}
	}
}

// withoutNULs ends a line where a log has NULs. They stand behind the last line before a crash, and before the first one where logrotate
// emptied a file that was still written. In the export format of journals, they end the length of a text.
type withoutNULs struct{ io.Reader }

func (r withoutNULs) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	for rest := p[:n]; ; {
		begin := bytes.IndexByte(rest, 0)
		if begin < 0 {
			return n, err
		}
		end := begin
		for ; end < len(rest) && rest[end] == 0; end++ {
			rest[end] = ' '
		}
		rest[end-1] = '\n'
		rest = rest[end:]
	}
}

// line takes a line of the file. It may be a part of something that goes over several lines: indented JSON, or an entry of a journal.
func (r *reader) line(line []byte) {
	const byteOrderMark = "\xef\xbb\xbf" // as some editors and shells begin a file
	line = plain(bytes.TrimRight(bytes.TrimPrefix(line, []byte(byteOrderMark)), "\r\n"))
	switch {
	case r.ends != "" || r.held != nil:
		if string(bytes.TrimRight(line, ",")) == r.ends || len(r.held) > longestJSON {
			r.held = append(r.held, line...)
			r.release()
		} else {
			r.held = append(append(r.held, line...), '\n')
		}
	case !r.found && string(bytes.TrimLeft(line, " \t")) == "{":
		r.held, r.ends = slices.Concat(line, []byte("\n")), string(line[:len(line)-1])+"}"
	case bytes.HasPrefix(line, []byte("__CURSOR=")):
		r.held = slices.Concat(line, []byte("\n"))
	case r.offset == 0 && r.table.begins(line):
	case isHeading(line):
		names, _ := addNames(nil, bytes.Trim(line, signs))
		r.heading = string(names)
	case r.row(line):
	case !r.framed(line):
		r.text(line, r.heading, 0)
	}
}

// signs are around the names that stand above the lines of a server: tail writes "==> n1.log <==", and people write "=== n1".
const signs = "=-#*<> "

func isHeading(line []byte) bool {
	if len(line) < 4 || len(line) > longestName || line[0] != line[1] || line[0] == ' ' || strings.IndexByte(signs, line[0]) < 0 {
		return false
	}
	return line[2] != ' ' || line[0] != '-' // journalctl writes "-- Boot … --"
}

// release reads what was held.
func (r *reader) release() {
	held := r.held
	r.held, r.ends = nil, ""
	if len(held) == 0 {
		return
	}
	if held[0] != '_' {
		r.object(gjson.ParseBytes(held), "", 0)
		return
	}
	var e entry
	for line := range bytes.Lines(held) {
		line = bytes.TrimRight(line, "\n")
		name, value, _ := bytes.Cut(line, []byte("="))
		switch last := len(e.leaves) - 1; {
		case isFieldOfJournal(name):
			e.leaves = append(e.leaves, leaf{name: string(name), value: slices.Clip(value)})
		case last < 0:
		case len(e.leaves[last].value) <= 8: // the length of the text
			e.leaves[last].value = slices.Clip(line)
		default:
			e.leaves[last].value = append(append(e.leaves[last].value, '\n'), line...)
		}
	}
	r.entry(&e, "", 0)
}

func isFieldOfJournal(name []byte) bool {
	return len(name) > 0 && !slices.ContainsFunc(name, func(c byte) bool { return c != '_' && (c < 'A' || c > 'Z') && !isDigit(c) })
}

// writer returns the writer with these names; nil if there are too many.
func (r *reader) writer(names []byte) *writer {
	if r.current != nil && string(names) == r.current.log.Writer {
		return r.current
	}
	w := r.writers[string(names)]
	if w == nil {
		if len(r.all) == mostWriters {
			return nil
		}
		w = newWriter(r.source, string(names))
		w.each = r.each
		r.writers[w.log.Writer] = w
		r.all = append(r.all, w)
	}
	r.current = w
	return w
}

// text takes a line of text. A message begins with its time and level, wherever that is; what stands before says who wrote it, besides the names
// that are known already.
func (r *reader) text(line []byte, names string, depth int) {
	at := 0
	if head, rest, _ := header(line); head == nil && !bytes.HasPrefix(line, []byte(recordStart)) || len(rest) > 0 && isDigit(rest[0]) {
		object := bytes.Index(line, []byte(`{"`))
		at = bytes.Index(line[max(object, 0):], []byte(recordStart))
		if object < 0 || at < 0 {
			at = messageAt(line)
		} else {
			at += object
		}
		if object >= 0 && (object < at || at < 0) && depth < deepest {
			value := bytes.TrimRight(line[object:], " ,]")
			if bytes.Contains(value[:min(len(value), longestName)], []byte(`"=>`)) { // in Ruby
				value = bytes.ReplaceAll(value, []byte(`"=>`), []byte(`":`))
			}
			if line[0] == '[' && gjson.ValidBytes(line) { // all entries are on one line
				object, value = 0, line
			}
			if object == 0 || gjson.ValidBytes(value) { // it may be cut off
				found, _ := addNames([]byte(names), line[:object])
				r.object(gjson.ParseBytes(value), string(found), depth+1)
				return
			}
		}
		quoted := max(bytes.Index(line, []byte(`"{\"`)), bytes.Index(line, []byte(`"{""`)))
		if quoted >= 0 && at < 0 && depth < deepest {
			at = quoted + 1
		}
	}
	if at < 0 {
		r.goOn(line, names)
		return
	}
	r.found = r.found || depth == 0
	r.names = append(r.names[:0], names...)
	if at > 0 {
		r.names, r.words = addNames(r.names, line[:at])
	}
	if text := line[at:]; at > 0 && line[at-1] == '"' {
		inner, rest := unquoted(text)
		r.names, _ = addNames(r.names, rest)
		r.lines(inner, string(r.names), depth+1)
	} else if w := r.writer(r.names); w != nil {
		r.pass(w, text, 0)
	}
}

// lines takes a text that may have several lines.
func (r *reader) lines(text []byte, names string, depth int) {
	for line := range bytes.Lines(text) {
		r.text(bytes.TrimRight(line, "\r\n"), names, depth)
	}
}

// goOn takes a line without a time. It belongs to a message of its writer.
func (r *reader) goOn(line []byte, names string) {
	w := r.current
	if names != "" {
		w = r.writers[names]
	}
	if rest := skipWords(line, r.words); rest != nil && r.words > 0 {
		r.names, _ = addNames(append(r.names[:0], names...), line[:len(line)-len(rest)])
		if known := r.writers[string(r.names)]; known != nil {
			w, line = known, bytes.TrimLeft(rest, " \t]:|\",;)>}=")
		}
	}
	if w != nil {
		r.current = w
		seen := time.Duration(0)
		if r.around != nil && formOf(bytes.TrimSpace(line)) != nil {
			seen = r.around.time(&r.clock)
		}
		r.pass(w, line, seen)
	}
}

// object takes an object of JSON that belongs to somebody.
func (r *reader) object(v gjson.Result, names string, depth int) {
	var e entry
	e.add("", v, depth)
	if depth == 1 && names == "" && r.learned < mostFrames {
		r.learned++
		if f := newFrame([]byte(v.Raw), e); f != nil {
			r.frames = append(r.frames, f)
		}
	}
	r.entry(&e, names, depth)
}

// entry looks for lines of a server in all fields. If there are none, the fields may be those of a message.
func (r *reader) entry(e *entry, names string, depth int) {
	found, inner := false, ""
	r.around = e
	for _, leaf := range e.leaves {
		if speaks(leaf.value) {
			r.field = leaf.name
		}
		if leaf.name == r.field {
			if !found {
				found, inner = true, e.namesIn(names, origins)
			}
			r.lines(leaf.value, inner, depth+1)
		}
	}
	r.around = nil
	if !found {
		if r.apart(e, e.namesIn(names, origins[:7])) {
			return
		}
		inner = e.namesIn(names, origins)
	}
	for _, list := range e.lists {
		list.ForEach(func(_, v gjson.Result) bool {
			if depth < deepest {
				r.object(v, inner, depth+1)
			}
			return true
		})
	}
}

// apart takes a message whose fields stand beside those of a tool, and puts it together. It reports whether there is one.
func (r *reader) apart(e *entry, names string) bool {
	grave := ""
	text := []byte(nil)
	ours := false
	for _, leaf := range e.leaves {
		if word := string(bytes.ToUpper(leaf.value[:min(len(leaf.value), 8)])); word != "" && level([]byte(word)) == word {
			grave = cmp.Or(grave, word)
		} else if text == nil && formOf(leaf.value) != nil {
			text = leaf.value
		}
		ours = ours || text != nil || bytes.HasPrefix(leaf.value, []byte("restate_"))
	}
	at := e.time(&r.clock)
	if at == 0 || !ours && (grave == "" || r.writers[names] == nil) {
		return false
	}
	w := r.writer([]byte(names))
	if w == nil {
		return true
	}
	line := fmt.Appendf(nil, "%s %s restate: %s", time.Unix(0, int64(at)).UTC().Format(time.RFC3339Nano), cmp.Or(grave, "INFO"), text)
	if text != nil {
		for _, spans := range e.lists {
			spans.ForEach(func(_, span gjson.Result) bool {
				e.add("", span, 1)
				return true
			})
		}
		for _, leaf := range e.leaves {
			name := leaf.name[max(len(leaf.name)-longestName, 0):]
			for name != "" && len(line) < longestJSON {
				line = append(append(append(append(line, ' '), name...), '='), leaf.value...)
				_, name, _ = strings.Cut(name, ".")
			}
		}
	}
	r.pass(w, line, 0)
	return true
}

// mostFrames bounds how many lines are tried to find the frames of a file.
const mostFrames = 100

// framed takes a line like one before. It reports whether there was one.
func (r *reader) framed(line []byte) bool {
	if len(line) == 0 || line[0] != '{' || r.heading != "" {
		return false
	}
	line = bytes.TrimRight(line, " ,]")
	for _, f := range r.frames {
		if !f.fits(line) {
			continue
		}
		names, ok := f.writer()
		if ok {
			r.around = &f.entry
			r.lines(unescaped(telling(f.leaves[f.lines].value)), names, 1)
			r.around = nil
		}
		return ok
	}
	return false
}

// row takes a line of a table. It reports whether it is one.
func (r *reader) row(line []byte) bool {
	if r.table.columns == nil {
		return false
	}
	e, whole := r.table.row(line)
	if whole && e != nil {
		r.entry(e, "", 0)
	}
	return !whole || e != nil
}
