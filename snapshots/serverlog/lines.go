package serverlog

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"
)

// recordStart begins each message of the format json.
const recordStart = `{"timestamp":"`

// level returns how grave a message is, if a text starts with that; else it is empty.
func level(text []byte) string {
	for _, level := range [...]string{"INFO", "WARN", "ERROR", "DEBUG", "TRACE"} {
		if len(text) > 0 && text[0] == level[0] && hasPrefix(text, level) && (len(text) == len(level) || separators[text[len(level)]]) {
			return level
		}
	}
	return ""
}

// header takes apart how a message starts with the formats pretty and compact. The rest begins with spans or the module. Where no message
// starts, grave is empty.
func header(text []byte) (grave string, rest []byte) {
	length := timeLength(text)
	if length == 0 {
		return "", nil
	}
	rest = bytes.TrimLeft(text[length:], " ")
	grave = level(rest)
	if len(rest) > len(grave) && rest[len(grave)] != ' ' {
		return "", nil
	}
	return grave, rest[min(len(grave)+1, len(rest)):]
}

// messageAt is where a message begins in a line; -1 if there is none. A tool may have put a time and a level of its own before it.
func messageAt(line []byte) int {
	for from := 0; ; {
		i := bytes.IndexByte(line[from:], ':')
		if i < 0 {
			return -1
		}
		from += i + 1
		if at := from - len(`{"timestamp":`); at >= 0 && hasPrefix(line[at:], recordStart) {
			return at
		}
		if at := from - len("2026-12-22T07:"); at >= 0 {
			grave, rest := header(line[at:])
			if again, _ := header(rest); grave != "" && again == "" && !hasPrefix(rest, recordStart) {
				return at
			}
		}
	}
}

// behindModule is the message behind spans and the module; nil if there is only a module, as with the format pretty.
func behindModule(rest []byte) []byte {
	for first := true; ; first = false {
		end := bytes.IndexByte(rest, ' ')
		switch {
		case end < 0 && first:
			return nil
		case end < 1 || rest[end-1] != ':':
			return rest
		}
		rest = rest[end+1:]
	}
}

// escapeBefore is how long the escape character is that a text ends with, however a tool wrote it; 0 if there is none.
func escapeBefore(text []byte) int {
	if len(text) > 0 && text[len(text)-1] == '\x1b' {
		return 1
	}
	for _, escape := range [...]string{`\u001b`, "#033", "^[", `\u001B`, `\x1b`, `\033`} {
		if at := len(text) - len(escape); at >= 0 && text[at] == escape[0] && string(text[at:]) == escape {
			return len(text) - len(bytes.TrimRight(text[:at], `\`)) // JSON in JSON has more of them
		}
	}
	return 0
}

// plain takes the colours out of a line, in place.
func plain(line []byte) []byte {
	kept, begin := line[:0], 0
	for at := 0; ; {
		next := bytes.IndexByte(line[at:], '[')
		if next < 0 && begin == 0 {
			return line
		} else if next < 0 {
			return append(kept, line[begin:]...)
		}
		at += next + 1
		if escape := escapeBefore(line[begin : at-1]); escape > 0 {
			kept = append(kept, line[begin:at-1-escape]...)
			at = min(at+ofColour.span(line[at:])+1, len(line))
			begin = at
		}
	}
}

// word returns the first word of a text, and what follows it.
func word(text []byte) (word, rest []byte) {
	text = text[separators.span(text):]
	end := 0
	for end < len(text) && !separators[text[end]] {
		end++
	}
	return text[:end], text[end:]
}

// fillers are words before a message that do not say who wrote it.
var fillers = func() map[string]bool {
	words := make(map[string]bool)
	for word := range strings.FieldsSeq(`mon tue wed thu fri sat sun jan feb mar apr may jun jul aug sep oct nov dec utc gmt cet cest est edt cst cdt pst pdt
		stdout stderr out err f p i w e info warn warning error debug trace notice crit emerg alert unknown`) {
		words[word] = true
		words[strings.ToUpper(word)] = true
		words[strings.ToUpper(word[:1])+word[1:]] = true
	}
	return words
}()

// addNames adds the words of a text that may say who wrote a message: no times, no numbers, no fillers. It also counts all words.
func addNames(names, text []byte) (_ []byte, words int) {
	for name, rest := word(text); len(name) > 0; name, rest = word(rest) {
		words++
		isNumber := ofStamp.span(name) == len(name) && bytes.Count(name, []byte(".")) != 3 // else it is an address
		if isTime := name[0] == '@' && len(name) == 25; !isTime && !isNumber && !fillers[string(name)] && len(names)+len(name) < 5*longestName {
			names = append(append(names, name...), ' ')
		}
	}
	return names, words
}

// escaped has what JSON means with a character behind a backslash.
var escaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', 'f': '\f'}

// unquoted takes a text out of the quotes that it stands in, as JSON or CSV have them, and returns what follows. It writes over the text.
func unquoted(text []byte) (inner, rest []byte) {
	n := max(bytes.IndexByte(text, '"'), 0) // up to there, all stays as it is
	if escape := bytes.IndexByte(text[:n], '\\'); escape >= 0 {
		n = escape
	}
	for at := n; at < len(text); at++ {
		c := text[at]
		switch {
		case !special[c]:
		case at+1 == len(text) || c == '"' && text[at+1] != '"':
			return text[:n], text[at+1:]
		case text[at+1] == 'u' && at+5 < len(text):
			r, _ := strconv.ParseUint(string(text[at+2:at+6]), 16, 32)
			n, at = n+utf8.EncodeRune(text[n:], rune(r)), at+5
			continue
		default:
			at++
			c = escaped[text[at]]
		}
		text[n] = c
		n++
	}
	return text[:n], nil
}
