package serverconfig

import (
	"strconv"
	"strings"
)

// parseEnvValue parses the value of an environment variable as restate-server does: as a number, a
// boolean, a list in brackets, a table in braces or a quoted string. Any other input is returned
// unchanged, as a string.
func parseEnvValue(written string) any {
	p := valueParser{rest: written}
	if value, ok := p.parseValue(0); ok && strings.TrimSpace(p.rest) == "" {
		return value
	}
	return written
}

// A valueParser holds the unparsed remainder of an environment variable's value.
type valueParser struct{ rest string }

// maxValueDepth bounds the nesting of lists and tables in a variable. No setting nests that deeply.
const maxValueDepth = 10

// consume skips white space and symbol, and reports whether symbol was present.
func (p *valueParser) consume(symbol string) (found bool) {
	p.rest, found = strings.CutPrefix(strings.TrimSpace(p.rest), symbol)
	return found
}

func (p *valueParser) parseValue(depth int) (any, bool) {
	switch {
	case depth > maxValueDepth:
		return nil, false
	case p.consume("["):
		return p.parseList(depth)
	case p.consume("{"):
		return p.parseTable(depth)
	}
	return p.parseScalar(), true
}

// parseList parses the rest of a list after its opening bracket.
func (p *valueParser) parseList(depth int) ([]any, bool) {
	list := []any{}
	ok := p.parseElements("]", func() bool {
		item, ok := p.parseValue(depth + 1)
		list = append(list, item)
		return ok
	})
	return list, ok
}

// parseTable parses the rest of a table after its opening brace.
func (p *valueParser) parseTable(depth int) (map[string]any, bool) {
	table := make(map[string]any)
	ok := p.parseElements("}", func() (ok bool) {
		name, _ := p.parseWord("=")
		if p.consume("=") {
			table[name], ok = p.parseValue(depth + 1)
		}
		return ok
	})
	return table, ok
}

// parseScalar parses a word as a bool, an int64 or a float64, or else as a string.
func (p *valueParser) parseScalar() any {
	word, quoted := p.parseWord("")
	if quoted {
		return word
	}
	if word == "true" || word == "false" {
		return word == "true"
	}
	if number, err := strconv.ParseInt(word, 10, 64); err == nil {
		return number
	}
	if number, err := strconv.ParseFloat(word, 64); err == nil && strings.Contains(word, ".") {
		return number
	}
	return word
}

// parseElements calls parseOne for each comma-separated element up to the closing token end, and
// reports whether all were valid. A trailing comma is allowed.
func (p *valueParser) parseElements(end string, parseOne func() bool) bool {
	for !p.consume(end) {
		if !parseOne() {
			return false
		}
		if !p.consume(",") {
			return p.consume(end)
		}
	}
	return true
}

// parseWord consumes a quoted string, or else the text up to the next comma, bracket, brace or
// character in delimiters.
func (p *valueParser) parseWord(delimiters string) (word string, quoted bool) {
	if literal, err := strconv.QuotedPrefix(p.rest); err == nil && literal[0] == '"' {
		p.rest = p.rest[len(literal):]
		word, err = strconv.Unquote(literal)
		return word, err == nil
	}
	end := strings.IndexAny(p.rest, ",[]{}"+delimiters)
	if end < 0 {
		end = len(p.rest)
	}
	word, p.rest = p.rest[:end], p.rest[end:]
	return strings.TrimSpace(word), false
}
