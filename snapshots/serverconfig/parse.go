package serverconfig

import (
	"strconv"
	"strings"
)

// parse reads a value as a server reads those of its environment: a number, a truth value, a list in brackets, a table in braces, or a text.
// What is none of these as a whole is a text.
func parse(written string) any {
	p := valueParser{rest: written}
	if value, ok := p.value(0); ok && strings.TrimSpace(p.rest) == "" {
		return value
	}
	return written
}

// A valueParser has what is not read yet of a variable's value.
type valueParser struct{ rest string }

// deepestValue is more than any setting needs.
const deepestValue = 10

// skip passes over a sign, and reports whether it was there.
func (p *valueParser) skip(sign string) (found bool) {
	p.rest, found = strings.CutPrefix(strings.TrimSpace(p.rest), sign)
	return found
}

func (p *valueParser) value(depth int) (any, bool) {
	switch {
	case depth > deepestValue:
		return nil, false
	case p.skip("["):
		list := []any{}
		ok := p.each("]", func() bool {
			item, ok := p.value(depth + 1)
			list = append(list, item)
			return ok
		})
		return list, ok
	case p.skip("{"):
		table := make(map[string]any)
		ok := p.each("}", func() (ok bool) {
			name, _ := p.word("=")
			if p.skip("=") {
				table[name], ok = p.value(depth + 1)
			}
			return ok
		})
		return table, ok
	}
	word, quoted := p.word("")
	if quoted {
		return word, true
	}
	if word == "true" || word == "false" {
		return word == "true", true
	}
	if number, err := strconv.ParseInt(word, 10, 64); err == nil {
		return number, true
	}
	if number, err := strconv.ParseFloat(word, 64); err == nil && strings.Contains(word, ".") {
		return number, true
	}
	return word, true
}

// each reads the parts of a list or a table up to its end. A comma may stand after the last one.
func (p *valueParser) each(end string, read func() bool) bool {
	for !p.skip(end) {
		if !read() {
			return false
		}
		if !p.skip(",") {
			return p.skip(end)
		}
	}
	return true
}

// word reads a text in quotes, or up to a comma, a bracket or one of the given signs.
func (p *valueParser) word(ends string) (word string, quoted bool) {
	if literal, err := strconv.QuotedPrefix(p.rest); err == nil && literal[0] == '"' {
		p.rest = p.rest[len(literal):]
		word, err = strconv.Unquote(literal)
		return word, err == nil
	}
	end := strings.IndexAny(p.rest, ",[]{}"+ends)
	if end < 0 {
		end = len(p.rest)
	}
	word, p.rest = p.rest[:end], p.rest[end:]
	return strings.TrimSpace(word), false
}
