package serverlog

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/text"
)

const (
	longestLine = 16 << 20 // also of an entry that goes over several lines
	mostWriters = 1 << 10  // of one file
	fullPart    = 64 << 10 // how many bytes go to the writers at once
)

// Read reads a log, whatever a tool put before its lines or around them. There is one Log for each writer. Its memory grows with what the log
// tells, not with its size. The error says why it could not be read to its end.
func Read(source *text.Source) ([]*Log, error) { return readFile(source, nil) }

// Each hands out all messages of a log, in order. Their fields follow them, whatever the format of the log.
func Each(source *text.Source, do func(Line)) error {
	_, err := readFile(source, do)
	return err
}

func readFile(source *text.Source, each func(Line)) ([]*Log, error) {
	f, err := source.OpenRegular()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return newReader(source, each).readAll(f)
}

// ReadFrom reads a log as it comes. The source is where it comes from.
func ReadFrom(log io.Reader, source *text.Source) ([]*Log, error) {
	return newReader(source, nil).readAll(log)
}

// IsLog reports whether a file that starts like this is a log of a server.
func IsLog(head []byte) bool {
	const asNumbers = "114,101,115,116,97,116,101,95" // journalctl writes lines with colours so, older ones with spaces
	head = head[:min(len(head), 64<<10)]
	numbers := bytes.Contains(head, []byte("114,")) && bytes.Contains(bytes.ReplaceAll(head, []byte(", "), []byte(",")), []byte(asNumbers))
	if !numbers && !bytes.Contains(head, []byte("restate_")) {
		return false
	}
	r := newReader(nil, nil)
	_ = r.find(bytes.NewReader(head)) // it cannot fail
	return len(r.writers) > 0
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
	output
	parser
	clock   clock
	writers map[string]*writer
	current *writer
	offset  int64 // of the line

	part       *part // what was found last; nil if only the writers matter
	full, free chan *part

	heading []byte // names the writer of the lines below it
	words   int    // how many stand before each line of a message
	quote   string // what stands before each line of a message in quotes, as with logfmt: msg="
	found   bool   // a message stood in a line that is no entry

	held    []byte          // the lines of an entry that goes on
	ends    string          // the line that ends it, in indented JSON
	quotes  int             // how many it has, in a table
	columns []string        // of a table in CSV
	comma   rune            // between them
	lined   [deepest][]byte // the name of the field that has the lines, in the entries of each depth
	entries [deepest]entry  // to be used again
}

func newReader(source *text.Source, each func(Line)) *reader {
	return &reader{
		output: output{source: source, each: each}, parser: parser{origins: make(map[string]origin)},
		writers: make(map[string]*writer), heading: make([]byte, 0, 5*longestName),
	}
}

// A part of a log is some lines, each with who wrote it.
type part struct {
	text  []byte
	lines []lineOf
}

func newPart() *part { return &part{make([]byte, 0, fullPart*5/4), make([]lineOf, 0, 1<<10)} }

type lineOf struct {
	writer *writer
	end    int // in the text
	offset int64
	seen   Time // by a tool; 0 if it does not say when
}

// readAll finds the lines, and puts them together to messages at the same time.
func (r *reader) readAll(log io.Reader) (_ []*Log, err error) {
	r.source.Secret = true
	r.full, r.free = make(chan *part, 1), make(chan *part, 2)
	r.part = newPart()
	r.free <- newPart()
	var crash any
	go func() {
		defer close(r.full)
		defer func() { crash = recover() }()
		err = r.find(log)
		r.full <- r.part
	}()
	for found := range r.full {
		begin := 0
		for _, line := range found.lines {
			line.writer.line(found.text[begin:line.end], line.offset, line.seen)
			begin = line.end
		}
		Forget(r.logs)
		found.text, found.lines = found.text[:0], found.lines[:0]
		r.free <- found
	}
	if crash != nil {
		panic(crash) // whoever asked for the log knows what to do
	}
	for _, log := range r.logs {
		r.writers[log.Writer].settle(head{})
		r.writers[log.Writer].tell()
	}
	return r.logs, err
}

// find finds all lines.
func (r *reader) find(log io.Reader) error {
	lines := bufio.NewScanner(withoutNULs{log})
	lines.Buffer(make([]byte, 64<<10), longestLine)
	next := int64(0)
	lines.Split(func(data []byte, ends bool) (int, []byte, error) {
		length, line, err := bufio.ScanLines(data, ends)
		r.offset, next = next, next+int64(length)
		return length, line, err
	})
	for lines.Scan() {
		r.line(plain(bytes.TrimPrefix(lines.Bytes(), []byte("\ufeff")))) // some editors and shells begin a file with it
	}
	r.release()
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return errors.New("a line is longer than 16 MB: the rest was not read")
	}
	return lines.Err()
}

// withoutNULs ends lines where a log has NULs. They stand behind the last line before a crash, and before the first one where logrotate
// emptied a file that was still written. In the export format of journals, they end the length of a text.
type withoutNULs struct{ io.Reader }

func (r withoutNULs) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	for at := bytes.IndexByte(p[:n], 0); at >= 0 && at < n; at++ {
		if p[at] == 0 && at+1 < n && p[at+1] == 0 {
			p[at] = ' '
		} else if p[at] == 0 {
			p[at] = '\n'
		}
	}
	return n, err
}

// line takes a line of the file. It may be a part of an entry that goes over several lines: of indented JSON, a journal or a table.
func (r *reader) line(line []byte) {
	switch {
	case len(r.held) > 0 || r.columns != nil || hasPrefix(line, "__CURSOR="):
	case !r.found && string(bytes.TrimLeft(line, " \t")) == "{":
		r.ends = string(line[:len(line)-1]) + "}"
	case r.offset == 0 && r.beginsTable(line):
		return
	case isHeading(line):
		r.heading, _ = addNames(r.heading[:0], bytes.Trim(line, signs))
		return
	default:
		r.text(line, r.heading, 0, nil)
		return
	}
	r.held = append(append(r.held, line...), '\n')
	r.quotes += bytes.Count(line, []byte(`"`))
	if r.columns != nil && r.quotes%2 == 0 || r.columns == nil && string(bytes.TrimRight(line, ",")) == r.ends || len(r.held) > longestLine {
		r.release()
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

// beginsTable reports whether a line has the names of columns.
func (r *reader) beginsTable(line []byte) bool {
	if separator := bytes.IndexAny(line, ",;\t"); separator >= 0 && !bytes.ContainsAny(line, "{}:=") {
		r.comma = rune(line[separator])
		if names := r.cells(line); len(names) > 1 && !slices.ContainsFunc(names, func(name string) bool { return strings.Trim(name, "0123456789-. ") == "" }) {
			r.columns = names
		}
	}
	return r.columns != nil
}

func (r *reader) cells(row []byte) []string {
	table := csv.NewReader(bytes.NewReader(row))
	table.Comma, table.LazyQuotes = r.comma, true
	cells, _ := table.Read()
	return cells
}

// release reads the entry that was held.
func (r *reader) release() {
	var e entry
	add := func(name string, value []byte) {
		e.leaves = append(e.leaves, leaf{[]byte(name), value, r.field([]byte(name), noOrigin).origin})
	}
	switch {
	case r.ends != "":
		r.object(r.held, nil, 0)
	case r.columns == nil: // a journal: a text with colours or several lines stands below its name, behind its length
		for line := range bytes.Lines(r.held[:min(len(r.held), 4*mostFields)]) {
			if name := ofJournal.span(line); name > 0 && hasPrefix(line[name:], "=") {
				add(string(line[:name]), bytes.TrimSpace(line[name+1:]))
			} else if len(line) > len("MESSAGE\n") {
				add("MESSAGE", line)
			}
		}
	case len(r.cells(r.held)) != len(r.columns):
		r.lines(r.held, nil, 0, nil)
	default:
		for i, cell := range r.cells(r.held) {
			add(r.columns[i], []byte(cell))
		}
	}
	r.entry(&e, nil, 0)
	r.held = r.held[:0]
	r.ends = ""
	r.quotes = 0
}

// text takes a line of text. A message begins with its time and level, wherever that is; what stands before says who wrote it, besides the names
// that are known already. The line may stand in an entry.
func (r *reader) text(line, names []byte, depth int, around *entry) {
	at := 0
	if grave, rest := header(line); grave == "" && !hasPrefix(line, recordStart) || len(rest) > 0 && (isDigit(rest[0]) || rest[0] == '{') {
		if object := objectAt(line); object >= 0 && depth < deepest {
			names, _ = addNames(names, line[:object])
			r.object(line[object:], names, depth)
			return
		}
		at = messageAt(line)
	}
	if at < 0 {
		at = r.quotedAt(line)
	}
	if at < 0 {
		r.goOn(line, names, around)
		return
	}
	r.found = r.found || depth == 0
	names, r.words = addNames(names, line[:at])
	if at == 0 || line[at-1] != '"' || depth >= deepest {
		r.pass(r.writer(names), line[at:], 0)
		return
	}
	if key := bytes.LastIndexByte(line[:at], ' ') + 1; at > 1 && line[at-2] == '=' {
		r.quote = string(line[key:at])
	}
	inner, rest := unquoted(line[at:])
	names, _ = addNames(names, rest)
	r.words = 0
	r.lines(inner, names, depth+1, nil)
}

// objectAt is where JSON begins that a tool made of a line; -1 if there is none.
func objectAt(line []byte) int {
	at := bytes.Index(line, []byte(`{"`))
	switch {
	case at < 0 || hasPrefix(line[at:], recordStart) || messageAt(line[:at]) >= 0:
		return -1
	case at == 0 || line[0] == '[' && gjson.ValidBytes(line): // it may be cut off, or have all entries
		return 0
	case gjson.ValidBytes(bytes.TrimRight(line[at:], " ,]")) || bytes.Contains(line[at:], []byte(`"=>`)):
		return at
	}
	return -1
}

// quotedAt is where a line of a server begins that stands in quotes, and has no time to be seen; -1 if there is none.
func (r *reader) quotedAt(line []byte) int {
	if at := bytes.Index(line, []byte(r.quote)); r.quote != "" && at >= 0 {
		return at + len(r.quote)
	}
	if at := bytes.Index(line, []byte(`"{`)); at >= 0 && (hasPrefix(line[at:], `"{\"`) || hasPrefix(line[at:], `"{""`)) {
		return at + 1
	}
	return -1
}

// lines takes a text that may have several lines.
func (r *reader) lines(text, names []byte, depth int, around *entry) {
	for line := range bytes.Lines(text) {
		r.text(bytes.TrimRight(line, "\r\n"), names, depth, around)
	}
}

// goOn takes a line without a time. It belongs to a message of its writer.
func (r *reader) goOn(line, names []byte, around *entry) {
	w, rest := r.current, line
	if len(names) > 0 {
		w = r.writers[string(names)]
	}
	if r.words > 0 {
		for range r.words {
			_, rest = word(rest)
		}
		names, _ = addNames(names, line[:len(line)-len(rest)])
		if known := r.writers[string(names)]; known != nil {
			w, line = known, bytes.TrimLeft(rest, " \t]:|\",;)>}=")
		}
	}
	seen := Time(0)
	if around != nil && formOf(bytes.TrimSpace(line)) != nil {
		seen = around.time(&r.clock)
	}
	r.pass(w, line, seen)
}

// object takes an object or a list of JSON.
func (r *reader) object(text, names []byte, depth int) {
	text = bytes.TrimLeft(text, " \t")
	e := &r.entries[depth]
	e.leaves = e.leaves[:0]
	e.inner = nil
	r.values = 0
	r.read(e, text[1:], leaf{}, text[0] == '[', 0)
	r.entry(e, names, depth)
}

// entry looks for lines of a server in all fields. If there are none, the fields may be those of a message.
func (r *reader) entry(e *entry, names []byte, depth int) {
	all, found := e.addNames(names, maybeFrom), false
	isApart := slices.ContainsFunc(e.leaves, func(l leaf) bool { return string(l.name) == "target" && hasPrefix(l.value, "restate_") })
	for _, leaf := range e.leaves {
		if speaks(leaf.value) {
			r.lined[depth] = append(r.lined[depth][:0], leaf.name...)
		} else if isApart || r.lined[depth] == nil || !bytes.Equal(leaf.name, r.lined[depth]) || digits.span(leaf.value) == len(leaf.value) {
			continue
		}
		found = true
		r.lines(leaf.value, all, depth+1, e)
	}
	if !found {
		sure := e.addNames(slices.Clip(names), surelyFrom)
		if line := e.message(&r.clock, r.writers[string(sure)] != nil); line != nil {
			r.pass(r.writer(sure), line, 0)
			return
		}
	}
	for _, inner := range e.inner {
		r.entry(inner, all, depth)
	}
}

// writer returns the writer with these names; nil if there are too many.
func (r *reader) writer(names []byte) *writer {
	if r.current != nil && string(names) == r.current.names {
		return r.current
	}
	if r.writers[string(names)] == nil && len(r.writers) < mostWriters {
		r.writers[string(names)] = &writer{output: &r.output, names: string(names)}
	}
	return r.writers[string(names)]
}

// pass takes over a line of a writer, if there is one.
func (r *reader) pass(w *writer, line []byte, seen Time) {
	if w == nil || r.part == nil {
		return
	}
	r.current = w
	r.part.text = append(r.part.text, line...)
	r.part.lines = append(r.part.lines, lineOf{w, len(r.part.text), r.offset, seen})
	if len(r.part.text) > fullPart || len(r.part.lines) == cap(r.part.lines) {
		r.full <- r.part
		r.part = <-r.free
	}
}
