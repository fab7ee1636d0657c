package serverlog

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"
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

// escapes are how tools write the character that begins a colour.
var escapes = []string{"\x1b[", `\u001b[`, "#033[", "^[[", `\u001B[`, `\x1b[`, `\033[`}

// plain takes the colours out of a line. It writes over the line.
func plain(line []byte) string {
	kept := line[:0]
	for at := bytes.IndexByte(line, '['); at >= 0; at = bytes.IndexByte(line, '[') {
		kept, line = append(kept, line[:at+1]...), line[at+1:]
		if i := slices.IndexFunc(escapes, func(escape string) bool { return bytes.HasSuffix(kept, []byte(escape)) }); i >= 0 {
			kept = bytes.TrimRight(kept[:len(kept)-len(escapes[i])], `\`) // JSON in JSON has more of them
			line = bytes.TrimLeft(line, "0123456789;")
			line = line[min(1, len(line)):]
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
