package serverlog

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	deepest    = 16      // how far objects and texts may lie in each other
	mostValues = 1 << 20 // of one object; the rest is left out
)

// An entry is an object, a row or a record in which a tool keeps one line of a log, a piece with several, or a message that it took apart.
type entry struct {
	leaves []leaf
	inner  []*entry // those in its lists
}

// A leaf is a text or a number in an entry, however deep.
type leaf struct {
	name, value []byte
	origin      origin
}

// An origin is how sure a field says where a line comes from.
type origin uint8

const (
	noOrigin  origin = iota
	maybeFrom        // unless the field is one of a message that was taken apart
	surelyFrom
)

// origins are parts of the names of such fields.
var origins = [...][]string{
	maybeFrom:  {"task", "stream", "app", "file", "path", "node", "computer", "service", "job", " source"},
	surelyFrom: {"host", "pod", "container", "instance", "machine", "unit", "ident"},
}

// A parser reads JSON, and what looks like it: cut off, or as Ruby prints it.
type parser struct {
	origins map[string]origin // of the names that it has seen
	values  int               // in the last object
}

// field is a leaf without its value. The object that it is in may say where a line comes from: host.name.
func (p *parser) field(name []byte, outer origin) leaf {
	from, known := p.origins[string(name)]
	if !known {
		lower := " " + strings.ToLower(string(name))
		for o, parts := range origins {
			if slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(lower, part) }) {
				from = origin(o)
			}
		}
		if len(p.origins) < 1<<10 && len(name) < longestName {
			p.origins[string(name)] = from
		}
	}
	if isID := len(name) > 1 && bytes.EqualFold(name[len(name)-2:], []byte("id")); isID && !hasPrefix(name, "container") {
		return leaf{name: name}
	}
	return leaf{name: name, origin: max(from, outer)}
}

// read adds the values of an object or a list to an entry, and returns what follows its end. It writes over the text.
func (p *parser) read(e *entry, text []byte, outer leaf, isList bool, depth int) []byte {
	field, named := outer, isList
	var spelled []byte // journalctl writes a line with colours as a list, with a number for each byte
	for len(text) > 0 && p.values < mostValues {
		c, rest := text[0], text[1:]
		field.value = nil
		switch {
		case c == '"' && !named:
			var name []byte
			name, rest = unquoted(rest)
			field, named = p.field(name, outer.origin), true
		case c == '"':
			field.value, rest = unquoted(rest)
		case c == ',':
			named = isList
		case isDigit(c) && isList:
			rest = text[digits.span(text):]
			spelled = append(spelled, byte(number(string(text[:len(text)-len(rest)]))))
		case isDigit(c):
			field.value, rest = text[:digits.span(text)], text[digits.span(text):]
		case (c == '{' || c == '[') && depth == deepest:
			return nil
		case (c == '{' || c == '[') && isList:
			inner := new(entry)
			rest = p.read(inner, rest, leaf{name: field.name}, c == '[', depth+1)
			p.adopt(e, inner)
		case c == '{' || c == '[':
			rest = p.read(e, rest, field, c == '[', depth+1)
		case (c == '}' || c == ']') && spelled != nil:
			field.value = plain(spelled)
			rest = text
			spelled = nil
		case c == '}' || c == ']':
			return rest
		}
		text = rest
		if field.value != nil {
			e.leaves = append(e.leaves, field)
			p.values++
		}
	}
	return nil
}

// adopt adds an element of a list. Some tools write each field as one: {"key": "host", "value": "n1"}.
func (p *parser) adopt(e, inner *entry) {
	p.values++
	if len(inner.leaves) < 2 || string(inner.leaves[0].name) != "key" {
		e.inner = append(e.inner, inner)
		return
	}
	if len(inner.leaves) == 2 { // else its value has fields with names of their own
		pair := p.field(inner.leaves[0].value, noOrigin)
		inner.leaves[1].name, inner.leaves[1].origin = pair.name, pair.origin
	}
	e.leaves, e.inner = append(e.leaves, inner.leaves[1:]...), append(e.inner, inner.inner...)
}

// addNames adds what the fields say of the writer, in whatever order they stand.
func (e *entry) addNames(names []byte, least origin) []byte {
	found := make([][]byte, 0, 16)
	for _, leaf := range e.leaves {
		if leaf.origin >= least && len(leaf.value) < 2*longestName && !speaks(leaf.value) {
			found = append(found, leaf.value)
		}
	}
	slices.SortFunc(found, bytes.Compare)
	for _, value := range slices.CompactFunc(found, bytes.Equal) {
		if more, words := addNames(names, value); words < 12 { // else it is a sentence
			names = more
		}
	}
	return names
}

// speaks reports whether a field holds lines of a server.
func speaks(text []byte) bool {
	return len(text) >= 20 && (hasPrefix(text, `{"`) || messageAt(text) >= 0)
}

// time is when the entry was written; 0 if it does not say so. Of several times, the later ones are when a tool received it. One may be written
// as a number: the seconds since 1970, or thousands, millions or billions of it.
func (e *entry) time(c *clock) Time {
	var first [3]Time                                         // with fractions of a second, without them, and as a number
	for _, leaf := range e.leaves[:min(len(e.leaves), 256)] { // it may be asked for each line in the entry
		value := leaf.value
		at := Time(0)
		how := 2
		if len(value) >= 10 && len(value) <= 20 && digits.span(value) == len(value) && (value[0] == '1' || value[0] == '2') {
			at = Time(number((strings.Replace(string(value), ".", "", 1) + "0000000000")[:19]))
		} else if len(value) > 19 && timeLength(value) == len(value) {
			at, how = c.read(value), 1
			if value[19] == '.' {
				how = 0
			}
		}
		if at != 0 && (first[how] == 0 || at < first[how]) {
			first[how] = at
		}
	}
	return cmp.Or(first[:]...)
}

// message puts a message together whose fields stand beside those of a tool; nil if there is none. One that does not name a part of Restate
// counts only if a server is known to write there.
func (e *entry) message(c *clock, ofServer bool) []byte {
	var text []byte
	grave, ours := "", false
	for _, leaf := range e.leaves {
		if word := bytes.ToUpper(leaf.value[:min(len(leaf.value), 8)]); len(word) > 0 && level(word) == string(word) {
			grave = cmp.Or(grave, string(word))
		} else if text == nil && formOf(leaf.value) != nil {
			text = leaf.value
		}
		ours = ours || text != nil || hasPrefix(leaf.value, "restate_")
	}
	at := e.time(c)
	if at == 0 || !ours && (grave == "" || !ofServer) {
		return nil
	}
	line := fmt.Appendf(nil, "%s %s restate: %s", at.UTC().Format(time.RFC3339Nano), cmp.Or(grave, "INFO"), text)
	for _, part := range append([]*entry{e}, e.inner...) { // with its spans
		for _, leaf := range part.leaves {
			if text != nil && len(line) < mostFields {
				line = fmt.Appendf(line, " %s=%s", leaf.name, leaf.value)
			}
		}
	}
	return line
}

// mostFields is how many bytes count of a message that has to be put together.
const mostFields = 16 << 10
