package pasted

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"

	"restate-lint/snapshots/text"
)

// maxLineLength is the length in bytes above which a line is neither a prompt nor part of a table.
// A row with the largest nodeset, 128 members, has about 1,500.
const maxLineLength = 4 << 10

var (
	// marginPattern matches what other programs put before each line: quote markers, the timestamps
	// of CI, container and system logs, and the prefixes of `kubectl logs` and `docker compose`.
	marginPattern = text.LazyRegexp(`^(?:> ?|\d{4}-\d\d-\d\dT[\d:.]+Z (?:std(?:out|err) F )?|` +
		`[A-Z][a-z]{2} [ \d]\d [\d:]{8} \S+ \S+: |\[pod/[^\] ]+\] |[\w.-]+ +\| )+`)
	// promptPattern matches a shell prompt, but not a comment.
	promptPattern = text.LazyRegexp(`^(?:[$%❯➜] |\S*[\w~/][$#] |\[\S+@[^\]]+\][$#] )`)
)

// marginLength returns the length in bytes of the margin at the start of line.
func marginLength(line []byte) int {
	line = line[:min(len(line), 200)]
	if len(line) == 0 || line[0] == ' ' || !mayHaveMargin(line) {
		return 0
	}
	return len(marginPattern().Find(line))
}

// mayHaveMargin is a fast prefilter for marginPattern. line must not be empty.
func mayHaveMargin(line []byte) bool {
	return line[0] == '>' || line[0] == '[' ||
		bytes.Contains(line, []byte("Z ")) || bytes.Contains(line, []byte(": ")) || bytes.Contains(line, []byte("| "))
}

// HasPrompt reports whether a line of content starts with a shell prompt.
func HasPrompt(content []byte) bool {
	for line := range bytes.Lines(content) {
		if len(line) > maxLineLength {
			continue
		}
		plain := text.StripColors(line[marginLength(line):])
		if promptPattern().Match(bytes.TrimLeft(plain, " ")) {
			return true
		}
	}
	return false
}

// CutPrompt returns line without the shell prompt at its start, and whether there is one.
func CutPrompt(line string) (rest string, found bool) {
	prompt := promptPattern().FindString(line)
	return line[len(prompt):], prompt != ""
}

// Mask returns a copy of content in which margins, color codes and the summaries of queries are
// replaced by spaces, so that the JSON in it can be parsed at its original offsets. It returns nil
// if content has none of them.
func Mask(content []byte) (masked []byte) {
	offset := 0
	blank := func(start, end int) {
		if masked == nil && start < end {
			masked = bytes.Clone(content)
		}
		for i := start; i < end; i++ {
			masked[offset+i] = ' '
		}
	}
	for line := range bytes.Lines(content) {
		blank(0, marginLength(line))
		for start, end := range text.Colors(line[:min(len(line), maxLineLength)]) {
			blank(start, end)
		}
		if start, rest, ok := findQuerySummary(line, content[offset+len(line):]); ok {
			blank(start, len(line)+len(rest))
			copy(masked[offset+start:], rest) // rejoins the row that the summary interrupted
		}
		offset += len(line)
	}
	return masked
}

// QuerySummary is the constant part of the line that `restatectl sql` prints to standard error.
const QuerySummary = " rows. Query took "

// findQuerySummary detects a summary line of `restatectl sql --json` that interrupts the JSON rows.
// On a terminal, restatectl 1.7.12 prints the summary before it flushes the last rows.
//
// The second argument is the text after line. If ok is true, the summary begins at line[start], and
// rest is the remainder of the interrupted row, taken from the next line.
func findQuerySummary(line, following []byte) (start int, rest []byte, ok bool) {
	const rowStart = `{"`
	rows, _, found := bytes.Cut(line, []byte(QuerySummary))
	if !found || !bytes.Contains(rows, []byte("["+rowStart)) {
		return 0, nil, false
	}
	next, _, _ := bytes.Cut(following[:min(len(following), maxLineLength)], []byte("\n"))
	if marginLength(next) > 0 {
		return 0, nil, false
	}
	// The summary may follow a number, so only the count of the rows shows where it starts.
	count := strconv.Itoa(bytes.Count(rows, []byte(rowStart)) + bytes.Count(next, []byte(rowStart)))
	rest, _, _ = bytes.Cut(next, []byte(rowStart))
	ok = bytes.HasSuffix(rows, []byte(count)) && bytes.HasSuffix(bytes.TrimSpace(next), []byte("]"))
	return len(rows) - len(count), rest, ok
}

// A word is a run of visible characters in a line, or several such runs and the spaces between.
type word struct {
	text string
	// start and end are the terminal columns of the first character and after the last.
	start, end int
	// offset is the byte offset of the first character in the text.
	offset int
}

// terminalWidths measures character widths as restatectl does, independently of the current locale.
var terminalWidths = &runewidth.Condition{StrictEmojiNeutral: true}

// The characters of restatectl's table style "borders" that enclose and separate cells.
const (
	outerBorder = "│"
	innerBorder = "┆"
)

// A wordSplitter splits lines into words, and reuses its buffers. The zero value is ready to use.
type wordSplitter struct {
	line       []byte
	lineOffset int
	column     int // the terminal column of the next character
	words      []word
	current    word
	letters    []byte // of current; empty between words
}

// split returns the words of line, which starts at the given byte offset, as a terminal shows them.
// A border is a word of its own. width is the width of the whole line. The next call overwrites
// the result.
func (s *wordSplitter) split(line []byte, offset int) (words []word, width int) {
	*s = wordSplitter{line: line, lineOffset: offset, words: s.words[:0], letters: s.letters[:0]}
	start := 0
	for colorStart, colorEnd := range text.Colors(line) {
		s.scan(start, colorStart)
		start = colorEnd
	}
	s.scan(start, len(line))
	s.endWord()
	return s.words, s.column
}

// scan adds the characters of line[start:end], which has no color code.
func (s *wordSplitter) scan(start, end int) {
	const tabWidth = 8
	for i := start; i < end; {
		char, size := utf8.DecodeRune(s.line[i:])
		switch char {
		case '\r', '\n', '\ufeff': // invisible
		case '\t':
			s.endWord()
			s.column += tabWidth - s.column%tabWidth
		case ' ', '\u00a0':
			s.endWord()
			s.column++
		case '│', '┆':
			s.endWord()
			s.addLetter(char, i, size)
			s.endWord()
		default:
			s.addLetter(char, i, size)
		}
		i += size
	}
}

// addLetter extends the current word, or starts one, with char: the size bytes at line[index].
func (s *wordSplitter) addLetter(char rune, index, size int) {
	if len(s.letters) == 0 {
		s.current = word{start: s.column, offset: s.lineOffset + index}
	}
	s.letters = append(s.letters, s.line[index:index+size]...)
	if char < utf8.RuneSelf {
		s.column++
	} else if char != '\ufe0e' { // a variation selector follows the marker of the tail segment
		s.column += terminalWidths.RuneWidth(char)
	}
}

func (s *wordSplitter) endWord() {
	if len(s.letters) > 0 {
		s.current.text = string(s.letters)
		s.current.end = s.column
		s.words = append(s.words, s.current)
		s.letters = s.letters[:0]
	}
}

// joinWords returns words as one word, with the spaces between them. words may be empty.
func joinWords(words []word) word {
	if len(words) == 0 {
		return word{}
	}
	if len(words) == 1 {
		return words[0]
	}
	var joined strings.Builder
	for i, w := range words {
		if i > 0 {
			joined.WriteString(strings.Repeat(" ", w.start-words[i-1].end))
		}
		joined.WriteString(w.text)
	}
	return word{joined.String(), words[0].start, words[len(words)-1].end, words[0].offset}
}

// groupWords joins consecutive words. belongs reports whether next continues group, the words that
// were joined so far.
func groupWords(words []word, belongs func(group []word, next word) bool) (groups []word) {
	start := 0
	for i := 1; i <= len(words); i++ {
		if i == len(words) || !belongs(words[start:i], words[i]) {
			groups = append(groups, joinWords(words[start:i]))
			start = i
		}
	}
	return groups
}

// trimMarkers returns words without the leading ones that have no letter and no digit, such as the
// marker of a log's tail segment.
func trimMarkers(words []word) []word {
	isAlphanumeric := func(char rune) bool { return unicode.IsLetter(char) || unicode.IsDigit(char) }
	first := slices.IndexFunc(words, func(w word) bool { return strings.ContainsFunc(w.text, isAlphanumeric) })
	if first < 0 {
		return nil
	}
	return words[first:]
}
