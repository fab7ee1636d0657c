package serverlog

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"

	"restate-lint/snapshots/text"
)

const (
	longestLine = 16 << 20 // also of an entry that goes over several lines
	mostWriters = 1 << 10  // of one file
	buffered    = 4 << 20  // the more, the less is read of lines that tell nothing
	headLength  = 64 << 10 // how much of a file tells whether it is a log
)

// Read reads a log, whatever a tool put before its lines or around them. There is one Log for each writer. Its memory grows with what the log
// tells, not with its size. The error says why it could not be read to its end.
func Read(source *text.Source) ([]*Log, error) {
	f, err := source.OpenRegular()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadFrom(f, source, nil)
}

// ReadFrom reads a log as it comes from a source. It hands out all messages, in order, unless each is nil.
func ReadFrom(log io.Reader, source *text.Source, each func(Line)) ([]*Log, error) {
	return readAll(log, &output{source: source, each: each})
}

// IsLog reports whether a file that starts like this is a log of a server.
func IsLog(head []byte) bool {
	const asNumbers = "114,101,115,116,97,116,101,95" // journalctl writes lines with colours so, older ones with spaces
	head = head[:min(len(head), headLength)]
	numbers := bytes.Contains(head, []byte("114,")) && bytes.Contains(bytes.ReplaceAll(head, []byte(", "), []byte(",")), []byte(asNumbers))
	if !numbers && !bytes.Contains(head, []byte("restate_")) {
		return false
	}
	logs, _ := readAll(bytes.NewReader(head), &output{source: &text.Source{Size: 4 << 10}, peeks: true})
	return len(logs) > 0
}

// HasLog reports whether a file is a log of a server. Up to 1 MiB of other lines, and 1 GiB of NULs, may stand before the first message.
func HasLog(source *text.Source) bool {
	f, err := source.OpenRegular()
	if err != nil {
		return false
	}
	defer f.Close()
	part := make([]byte, headLength)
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
	*output
	parser
	prefilter
	writers map[string]*writer
	current *writer
	offset  int64    // of the line
	warned  bool     // some message was a warning
	heading string   // names the writer of the lines below it
	layers  [4]layer // the lines of the file, those in its entries, and so on

	parts   map[string][]byte // of lines that go on, by their stream
	held    []byte            // the lines of an entry that goes on
	ends    string            // the line that ends it, in indented JSON
	quotes  int               // how many all had: a row of a table ends where that is even
	columns []string          // of a table in CSV
	comma   rune              // between them
	journal bool              // each field has a line of its own
}

// A layer is how the last lines were saved. The next ones may have no time that shows it.
type layer struct {
	bare  bool   // a message with its level stood outside of any entry
	words int    // how many stood before it
	lined string // the name of the field that has the lines, where they stand in entries
}

func readAll(log io.Reader, to *output) ([]*Log, error) {
	to.source.Secret = true
	r := &reader{output: to, parser: parser{origins: make(map[string]origin)}, writers: make(map[string]*writer), parts: make(map[string][]byte)}
	lines := bufio.NewScanner(log)
	lines.Buffer(make([]byte, min(cmp.Or(to.source.Size, buffered), buffered)+1), longestLine)
	lines.Split(r.split)
	for !(r.peeks && len(r.logs) > 0) && lines.Scan() {
		if line, whole := r.joined(lines.Bytes()); whole {
			r.line(strings.TrimPrefix(plain(line), "\ufeff")) // some editors and shells begin a file with it
		}
	}
	r.release()
	for _, log := range r.logs {
		r.writers[log.Writer].settle(start{})
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return r.logs, errors.New("a line is longer than 16 MB: the rest was not read")
	}
	return r.logs, lines.Err()
}

// split finds the next line that is worth reading. All are if somebody wants them, or if one may say how to read those behind it.
//
// A line begins behind its NULs. They stand where a crash cut a line off, and where logrotate emptied a file that was still written. In the
// export format of journals, they end the length of a text.
func (r *reader) split(text []byte, ends bool) (int, []byte, error) {
	skipped := len(text) - len(bytes.TrimLeft(text, "\x00"))
	if skipped == 0 && r.each == nil && r.held == nil && r.heading == "" && len(r.parts) == 0 {
		skipped = r.skip(text)
		if !r.warned { // the first warning shows that none were left out
			before, _, _ := bytes.Cut(text[:skipped], []byte("WARN"))
			skipped = bytes.LastIndexByte(before, '\n') + 1
		}
	}
	length, line, err := bufio.ScanLines(text[skipped:], ends)
	r.offset, r.next = r.next+int64(skipped), r.next+int64(skipped+length)
	if bytes.IndexByte(line, 0) >= 0 {
		begin := bytes.LastIndexByte(line, 0) + 1
		line, r.offset = line[begin:], r.offset+int64(begin)
	}
	return skipped + length, line, err
}

// joined puts a line together that a container runtime cut: "TIME stdout P begin", "TIME stdout F end".
func (r *reader) joined(line []byte) (_ []byte, whole bool) {
	mark := line[bytes.IndexByte(line, ' ')+1:]
	if len(mark) < len("stdout P ") || !bytes.HasPrefix(mark, []byte("std")) || mark[6] != ' ' {
		return line, true
	}
	stream, goesOn := string(mark[:4]), string(mark[7:9]) == "P "
	if len(r.parts[stream]) > 0 {
		line = r.parts[stream]
		line, r.parts[stream] = append(line, mark[len("stdout P "):]...), nil
	} else if goesOn {
		line = bytes.Clone(line)
	}
	if goesOn && len(line) < longestLine && len(r.parts) <= 2 {
		r.parts[stream] = line
		return nil, false
	}
	return line, true
}

// line takes a line of the file. It may be a part of an entry that goes over several lines: of a journal, a table or indented JSON.
func (r *reader) line(line string) {
	switch bare := r.layers[0].bare; {
	case strings.HasPrefix(line, "__CURSOR=") || !bare && strings.HasSuffix(line, "]") && strings.Contains(line, " [s="):
		r.release()
		r.journal = true
		return
	case r.journal || r.columns != nil || r.ends != "":
	case !bare && strings.TrimLeft(line, " \t") == "{":
		r.ends = line[:len(line)-1] + "}"
	case r.offset == 0 && r.beginsTable(line):
		return
	case isHeading(line):
		r.heading, _, _ = addNames("", strings.Trim(line, signs), mostWords)
		return
	default:
		r.text(line, r.heading, 0, nil)
		return
	}
	r.held = append(append(r.held, line...), '\n')
	r.quotes += strings.Count(line, `"`)
	if r.columns != nil && r.quotes%2 == 0 || r.ends != "" && strings.TrimRight(line, ",") == r.ends || len(r.held) > longestLine {
		r.release()
	}
}

// signs are around the names that stand above the lines of a server: tail writes "==> n1.log <==", and people write "=== n1".
const signs = "=-#*<> "

// isHeading reports whether a line is such a name. That of journalctl is none: "-- Boot … --".
func isHeading(line string) bool {
	return len(line) >= 4 && len(line) <= longestName && line[0] == line[1] && line[0] != ' ' && only(line[:1], signs) && line[:3] != "-- "
}

// beginsTable reports whether a line has the names of columns.
func (r *reader) beginsTable(line string) bool {
	if separator := strings.IndexAny(line, ",;\t"); separator >= 0 && !strings.ContainsAny(line, "{}:=") {
		r.comma = rune(line[separator])
		if names := r.cells(line); len(names) > 1 && !slices.ContainsFunc(names, func(name string) bool { return only(name, digits+"- ") }) {
			r.columns = names
		}
	}
	return r.columns != nil
}

func (r *reader) cells(row string) []string {
	table := csv.NewReader(strings.NewReader(row))
	table.Comma, table.LazyQuotes = r.comma, true
	cells, _ := table.Read()
	return cells
}

// release reads the entry that was held.
func (r *reader) release() {
	held, e := string(r.held), new(entry)
	add := func(name, value string) {
		e.fields = append(e.fields, field{name, value, r.named(name, noOrigin).origin})
	}
	if r.journal { // a text with colours or several lines stands below its name, behind its length
		for line := range strings.Lines(held[:min(len(held), 4*mostFields)]) {
			if name, value, found := strings.Cut(strings.TrimSpace(line), "="); found && only(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"+digits) {
				add(name, value)
			} else if len(line) > len("MESSAGE\n") {
				add("MESSAGE", line)
			}
		}
	} else if r.ends != "" {
		e = r.parse(held)
	} else if cells := r.cells(held); len(cells) == len(r.columns) {
		for i, cell := range cells {
			add(r.columns[i], cell)
		}
	} else {
		e.fields = []field{{value: held}}
	}
	r.entry(e, "", 0)
	r.held, r.ends = r.held[:0], ""
}

// text takes a line of text, of the file or in an entry. A message may begin anywhere in it. What stands before says who wrote it, besides the
// names that are known already.
func (r *reader) text(line, names string, depth int, in *entry) {
	l := &r.layers[depth]
	s, prefix := findStart(line)
	quotes := strings.Count(prefix, `"`)
	mayBeEntry := strings.Contains(prefix, `{"`) || s.at != 0 && quotes%2 == 1 || s.at == 0 && quotes > 0 && !l.bare
	if mayBeEntry && depth+1 < len(r.layers) && r.entry(r.parse(line), names, depth) {
		return
	}
	ofTool := s.level == "" && l.bare || !s.ours && prefix == "" && l.words > 0 // a line without a time may have one of a tool
	if s.at != 0 && !ofTool {
		l.bare = l.bare || s.level != ""
		names, l.words, _ = addNames(names, prefix, mostWords)
		r.begin(s, names)
		return
	}
	// The line has no time, and belongs to a message of its writer.
	all, _, rest := addNames(names, line, l.words)
	if w := r.writers[all]; w != nil && (all != "" || l.words > 0) {
		w.goOn(strings.TrimLeft(rest, " \t]:|\",;)>}="), in)
	} else if names == "" && r.current != nil {
		r.current.goOn(line, in)
	}
}

// entry looks for lines of a server in all fields. If there are none, the fields may be those of a message. It reports whether it found either.
func (r *reader) entry(e *entry, names string, depth int) (found bool) {
	l, all := &r.layers[depth], e.addNames(names, maybeFrom)
	isApart := slices.ContainsFunc(e.fields, func(f field) bool { return f.name == "target" && strings.HasPrefix(f.value, "restate_") })
	for _, f := range e.fields {
		if f.name == l.lined && f.name != "" && !isApart && !only(f.value, digits) || speaks(f.value) {
			l.lined, found = f.name, true
			for line := range strings.Lines(f.value) {
				r.text(strings.TrimRight(line, "\r\n"), all, depth+1, e)
			}
		}
	}
	if !found { // one that does not name a part of Restate counts only if a server is known to write there
		if s, sure := e.message(), e.addNames(names, surelyFrom); s.at != 0 && (s.ours || s.level != "" && r.writers[sure] != nil) {
			r.begin(s, sure)
			return true
		}
	}
	for _, inner := range e.inner {
		found = r.entry(inner, all, depth) || found
	}
	return found
}

// begin hands the start of a message to the writer with these names, unless there are too many writers.
func (r *reader) begin(s start, names string) {
	if r.writers[names] == nil && len(r.writers) < mostWriters {
		r.writers[names] = &writer{output: r.output, names: names}
	}
	s.offset, r.current = r.offset, r.writers[names]
	r.warned = r.warned || s.warns()
	if r.current != nil {
		r.current.begin(s)
	}
}
