package serverlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/text"
)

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
	maybeNames = text.Pattern(`(?i)task|stream|app|file|path|node|computer|service|job|^source`)
	sureNames  = text.Pattern(`(?i)host|pod|container|instance|machine|unit|ident`)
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
