package serverlog

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/text"
)

const (
	longestName = 200 // also of the lines that hold little more than one
	digits      = "0123456789."
	separators  = "\t \"',;:|()[]{}<>=" // end a word in what stands before a message
	recordStart = `{"timestamp":"`      // begins each message of the format json
)

// only reports whether a text has nothing but some characters.
func only(text, characters string) bool { return strings.TrimLeft(text, characters) == "" }

// upTo is a text up to the first of some characters.
func upTo(text, ends string) string {
	if end := strings.IndexAny(text, ends); end >= 0 {
		return text[:end]
	}
	return text
}

// number reads the digits at the start of a text, behind a letter such as that of "v12".
func number(text string) uint64 {
	text = strings.TrimLeft(text, " vepP")
	n, _ := strconv.ParseUint("0"+text[:len(text)-len(strings.TrimLeft(text, "0123456789"))], 10, 64)
	return n
}

// escapes are how tools write the character that begins a colour.
var escapes = []string{"\x1b[", `\u001b[`, "#033[", "^[[", `\u001B[`, `\x1b[`, `\033[`}

// plain takes the colours out of a line. It writes over the line.
func plain(line []byte) string {
	kept := line[:0]
	for at := bytes.IndexByte(line, '['); at >= 0; at = bytes.IndexByte(line, '[') {
		kept, line = append(kept, line[:at+1]...), line[at+1:]
		if i := slices.IndexFunc(escapes, func(escape string) bool { return bytes.HasSuffix(kept, []byte(escape)) }); i >= 0 {
			kept = bytes.TrimRight(kept[:len(kept)-len(escapes[i])], `\`) // JSON in JSON has more of them
			line = bytes.TrimPrefix(bytes.TrimLeft(line, "0123456789;"), []byte("m"))
		}
	}
	return string(append(kept, line...))
}

// fillers are words before a message that do not say who wrote it.
var fillers = strings.Fields(`stdout stderr out err f p i w e info warn warning error debug trace notice crit emerg alert unknown
	mon tue wed thu fri sat sun jan feb mar apr may jun jul aug sep oct nov dec utc gmt cet cest est edt cst cdt pst pdt`)

// addNames adds those of the first words of a text that may say who wrote a message: no times, no numbers, no fillers. It returns how many words
// there were, and what follows them.
func addNames(names, text string, most int) (_ string, words int, rest string) {
	for ; words < most && !only(text, separators); words++ {
		text = strings.TrimLeft(text, separators)
		word := upTo(text, separators)
		isNumber := only(word, "0123456789.+-_/TZ") && strings.Count(word, ".") != 3 || word[0] == '@' && len(word) == 25 // and no address
		if !isNumber && len(names)+len(word) < 5*longestName && !slices.Contains(fillers, strings.ToLower(word)) {
			names += word + " "
		}
		text = text[len(word):]
	}
	return names, words, text
}

// mostWords is how many words may say who wrote a line.
const mostWords = 256

// timeIn reads the time that a text starts with, such as 2026-12-22T07:19:37.307692Z, and returns what follows; 0 if there is none. A time
// without a zone is in UTC.
func timeIn(text string) (at Time, rest string) {
	if len(text) < 20 || text[4] != '-' || text[7] != '-' || text[13] != ':' || text[16] != ':' {
		return 0, ""
	}
	rest = strings.TrimLeft(text[19:], "0123456789.,:+-Z")
	stamp := strings.Replace(strings.TrimRight(text[:len(text)-len(rest)], ",:"), " ", "T", 1)
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"} {
		if t, err := time.Parse(layout, stamp); err == nil && t.Unix() > 1e8 && t.Unix() < 4e9 {
			return Time(t.UnixNano()), rest
		}
	}
	return 0, ""
}

var levels = []string{"INFO", "WARN", "ERROR", "DEBUG", "TRACE", "WARNING"}

// A start is how a message begins, in any of the three formats of Restate.
type start struct {
	at     Time   // 0 where no message begins
	level  string // empty if a tool dropped it
	text   string // with its fields
	goesOn bool   // the text follows in lines of its own, as with the format pretty
	ours   bool   // its module is one of Restate
	offset int64
}

func (s start) warns() bool { return s.level == "ERROR" || strings.HasPrefix(s.level, "WARN") }

// findStart looks for the first message in a line, and returns what stands before it: the whole line if there is none, or if it is an object.
func findStart(line string) (_ start, prefix string) {
	for at, next := 0, 0; next >= 0 && at < 4<<10; at += 1 + next {
		if s := startOf(line[at:]); s.at != 0 {
			return s, line[:at]
		} else if len(line) == 0 || strings.HasPrefix(line, `{"`) {
			break
		}
		next = strings.IndexAny(line[at+1:], "2{")
	}
	return start{}, line
}

// startOf reads the start of a line: a time, a level, spans and a module. Without a level, the module has to be one of Restate.
func startOf(line string) (s start) {
	if record, found := strings.CutPrefix(line, recordStart); found {
		return recordOf(record)
	}
	s.at, line = timeIn(line)
	if !strings.HasPrefix(line, " ") && !strings.HasPrefix(line, "\t") {
		return start{}
	}
	s.text = strings.TrimLeft(line, " \t")
	if i := slices.Index(levels, upTo(s.text, " \t")); i >= 0 {
		s.level, s.text = levels[i], strings.TrimLeft(s.text[len(levels[i]):], " \t")
	}
	word, rest, more := strings.Cut(s.text, " ")
	s.goesOn = !more
	s.ours = s.goesOn && strings.HasPrefix(word, "restate_")
	for spans := 0; more && strings.HasSuffix(word, ":") && spans < 8; spans++ {
		s.ours, s.text = s.ours || strings.HasPrefix(word, "restate_"), rest
		word, rest, more = strings.Cut(rest, " ")
	}
	if again, _ := timeIn(s.text); !s.ours && s.level == "" || again != 0 || s.text == "" || strings.HasPrefix(s.text, `{"`) { // all this was of a tool
		return start{}
	}
	return s
}

// recordOf reads a message of the format json from its time on, if it is as the server wrote it. It ends with its module or its spans then.
func recordOf(record string) start {
	at, record := timeIn(record)
	level, fields, _ := strings.Cut(strings.TrimPrefix(record, `","level":"`), `","fields":{"`)
	body := strings.TrimSuffix(fields, `"}`)
	if !slices.Contains(levels, level) || !strings.HasSuffix(body, "]}") && !strings.HasSuffix(body[:strings.LastIndexByte(body, '"')+1], `"target":"`) {
		return start{}
	}
	_, text, _ := strings.Cut(fields, `message":"`)
	return start{at: at, level: level, text: cmp.Or(text, fields), ours: true}
}

const (
	deepest    = 16       // how far objects may lie in each other
	mostValues = 1 << 20  // of one object; the rest is left out
	mostFields = 16 << 10 // how many bytes count of a message that has to be put together
)

// An entry is an object, a row or a record in which a tool keeps one line of a log, a piece with several, or a message that it took apart.
type entry struct {
	fields []field
	inner  []*entry // those in its lists
}

// A field is a value in an entry, however deep. The words before an object are fields without a name.
type field struct {
	name, value string
	origin      origin
}

// An origin is how sure a field says where a line comes from.
type origin uint8

const (
	noOrigin  origin = iota
	maybeFrom        // unless the field is one of a message that was taken apart
	surelyFrom
)

// What the names of such fields contain.
var (
	maybeNames = text.LazyRegexp(`(?i)task|stream|app|file|path|node|computer|service|job|^source`)
	sureNames  = text.LazyRegexp(`(?i)host|pod|container|instance|machine|unit|ident`)
)

// A parser reads names and values: JSON, also cut off or as Ruby prints it, and pairs such as pod=n1.
type parser struct {
	origins map[string]origin // of the names that it has seen
	values  int               // in the last line
}

// named is a field without its value. The object that it is in may say where a line comes from: host.name.
func (p *parser) named(name string, outer origin) field {
	if strings.EqualFold(name[max(len(name)-2, 0):], "id") && !strings.HasPrefix(name, "container") {
		return field{name: name} // ids change with each line or start
	}
	from, known := p.origins[name]
	if !known && len(name) < longestName && len(p.origins) < 1<<12 {
		if sureNames().MatchString(name) {
			from = surelyFrom
		} else if maybeNames().MatchString(name) {
			from = maybeFrom
		}
		p.origins[strings.Clone(name)] = from
	}
	return field{name: name, origin: max(from, outer)}
}

// parse takes a line or an object apart.
func (p *parser) parse(text string) *entry {
	e := &entry{fields: make([]field, 0, 8)}
	p.values = 0
	p.read(e, text, field{}, false, 0)
	return e
}

// read adds the values of a line, an object or a list to an entry, and returns what follows its end.
func (p *parser) read(e *entry, text string, outer field, isList bool, depth int) string {
	var spelled []byte // journalctl writes a line with colours as a list, with a number for each byte
	for f := outer; text != "" && p.values < mostValues && depth < deepest; {
		first, rest := text[0], text[1:]
		switch first {
		case ' ', '\t', '\r', '\n', ',', '=', ':', '>':
			text = rest
			continue
		case '}', ']':
			if spelled != nil {
				e.fields = append(e.fields, field{name: f.name, value: plain(spelled)})
			}
			return rest
		case '{', '[':
			if isList {
				inner := new(entry)
				text = p.read(inner, rest, field{name: f.name}, first == '[', depth+1)
				p.adopt(e, inner)
			} else {
				text, f = p.read(e, rest, f, first == '[', depth+1), outer
			}
			continue
		case '"':
			quoted := gjson.Parse(text)
			f.value, text = quoted.Str, text[len(quoted.Raw):]
		default:
			f.value = upTo(text, " \t\r\n,=\"[]{}")
			text = text[len(f.value):]
		}
		switch next := strings.TrimLeft(text, " "); {
		case next != "" && (next[0] == ':' || next[0] == '='):
			f = p.named(f.value, outer.origin)
		case isList && f.name != "" && len(f.value) <= 3 && first-'0' <= 9:
			spelled = append(spelled, byte(number(f.value)))
		default:
			e.fields, f = append(e.fields, f), outer
			p.values++
		}
	}
	return ""
}

// adopt adds an element of a list. Some tools write each field as one: {"key": "host", "value": "n1"}.
func (p *parser) adopt(e, inner *entry) {
	p.values++
	if len(inner.fields) < 2 || inner.fields[0].name != "key" && inner.fields[0].name != "field" {
		e.inner = append(e.inner, inner)
		return
	}
	if len(inner.fields) == 2 { // else its value has fields with names of their own
		pair := p.named(inner.fields[0].value, noOrigin)
		inner.fields[1].name, inner.fields[1].origin = pair.name, pair.origin
	}
	e.fields, e.inner = append(e.fields, inner.fields[1:]...), append(e.inner, inner.inner...)
}

// addNames adds what the fields say of the writer, in whatever order they stand. Sentences say nothing.
func (e *entry) addNames(names string, least origin) string {
	var found []string
	for _, f := range e.fields {
		if (f.origin >= least || f.name == "") && len(f.value) < 2*longestName && strings.Count(f.value, " ") < 11 && !speaks(f.value) {
			found = append(found, f.value)
		}
	}
	slices.Sort(found)
	names, _, _ = addNames(names, strings.Join(slices.Compact(found), " "), mostWords)
	return names
}

// speaks reports whether a value holds lines of a server.
func speaks(value string) bool {
	s, _ := findStart(value)
	return s.at != 0 || strings.HasPrefix(value, `{"`) && strings.Contains(value, "restate_")
}

// time is when the entry was written; 0 if it does not say so. Of several times, the later ones are when a tool received it. One may be written
// as a number: the seconds since 1970, or thousands, millions or billions of it.
func (e *entry) time() Time {
	var first [3]Time // with fractions of a second, without them, and as a number
	for _, f := range e.fields[:min(len(e.fields), mostWords)] {
		at, rest := timeIn(f.value)
		how := 1
		if at%Second != 0 {
			how = 0
		} else if len(f.value) >= 10 && len(f.value) <= 20 && only(f.value, digits) && (f.value[0] == '1' || f.value[0] == '2') {
			at, how = Time(number((strings.Replace(f.value, ".", "", 1) + "0000000000")[:19])), 2
		}
		if at != 0 && rest == "" {
			first[how] = min(cmp.Or(first[how], at), at)
		}
	}
	return cmp.Or(first[:]...)
}

// message puts a message together whose fields stand beside those of a tool.
func (e *entry) message() (s start) {
	for _, f := range e.fields {
		if i := slices.IndexFunc(levels, func(level string) bool { return strings.EqualFold(level, f.value) }); i >= 0 {
			s.level = cmp.Or(s.level, levels[i])
		} else if s.text == "" && formOf(f.value) != nil {
			s.text = f.value
		}
		s.ours = s.ours || s.text != "" || f.name != "" && strings.HasPrefix(f.value, "restate_")
	}
	for _, part := range append([]*entry{e}, e.inner...) { // with its spans
		for _, f := range part.fields[:min(len(part.fields), mostWords)] {
			if s.text != "" && len(s.text) < mostFields {
				s.text += " " + f.name + "=" + f.value
			}
		}
	}
	s.at = e.time()
	return s
}
