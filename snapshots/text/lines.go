package text

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/safefile"
)

// A Line is an excerpt of the source line that contains a position.
type Line struct {
	// Pos is the requested position, with its line, column and exact offset resolved.
	Pos Position
	// Text is the part of the line around Pos, a few hundred bytes at most, without the line
	// ending.
	Text []byte
	// StartColumn is the column of the first byte of Text. It exceeds 1 if the start of the line
	// was cut.
	StartColumn int64
}

const (
	// lineContext is the number of bytes of an excerpt on each side of the position.
	lineContext = 240
	// fieldContext is the number of bytes, from the start of a value, that are searched for a
	// nested field.
	fieldContext = 64 << 10
)

// Lines resolves positions to lines and columns in one pass over the source, and returns one Line
// per position, in the same order. A position beyond the end yields the zero Line. If s.HasSecrets
// is set, the lines have no Text. If s was created by Masked or Unquoted, the lines are those of
// s.Original().
func (s *Source) Lines(positions []Position) ([]Line, error) {
	lines, err := s.ownLines(positions)
	if err != nil || s.derived == nil {
		return lines, err
	}
	return s.derived.parentLines(lines)
}

// ownLines is Lines for the content of s itself.
func (s *Source) ownLines(positions []Position) ([]Line, error) {
	lines := make([]Line, len(positions))
	if len(positions) == 0 {
		return lines, nil
	}
	f, err := s.Open(0)
	if err != nil {
		return lines, err
	}
	defer f.Close()
	order := make([]int, len(positions))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(positions[a].Offset, positions[b].Offset) })
	var scanner Scanner
	scanner.Reset(f)
	current := lineStart{number: 1}    // the line that the scanner is in
	resolved := make(map[Position]int) // indexes lines, because the search for a field is slow in a long value
	for _, i := range order {
		at := positions[i]
		if same, ok := resolved[at]; ok {
			lines[i] = lines[same]
			continue
		} else if at.field != "" {
			resolved[at] = i
		}
		current = skipTo(&scanner, at.Offset-lineContext, current)
		ahead := scanner.Lookahead(2*lineContext + fieldContext)
		if at.Offset-scanner.Offset() >= int64(len(ahead)) {
			if scanner.Err() != nil {
				return lines, fmt.Errorf("%s: %w", s.Name, safefile.StripPath(scanner.Err()))
			}
			break
		}
		field := ahead[at.Offset-scanner.Offset():]
		at.resolveField(field[:min(fieldContext, len(field))])
		index := int(at.Offset - scanner.Offset())
		line := current.after(ahead[:index], scanner.Offset())
		at.Line = int64(line.number)
		at.Column = at.Offset - line.offset + 1
		lines[i].Pos = at
		if !s.HasSecrets {
			lines[i].setExcerpt(ahead, index)
		}
	}
	return lines, nil
}

// A lineStart is the number of a line, counted from 1, and the source offset of its first byte.
type lineStart struct {
	number int
	offset int64
}

// after returns the line in which the given text ends. The text must begin in line l, at the given
// byte offset of the source.
func (l lineStart) after(text []byte, offset int64) lineStart {
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 {
		l.offset = offset + int64(end) + 1
	}
	l.number += bytes.Count(text, []byte{'\n'})
	return l
}

// skipTo advances the scanner to the given offset, or to the end of the source if that comes first.
// It takes the line in which the scanner starts, and returns the line in which it stops.
func skipTo(scanner *Scanner, offset int64, line lineStart) lineStart {
	for scanner.Offset() < offset {
		ahead := scanner.Lookahead(1)
		if len(ahead) == 0 {
			break
		}
		passed := ahead[:min(int64(len(ahead)), offset-scanner.Offset())]
		line = line.after(passed, scanner.Offset())
		scanner.Advance(len(passed))
	}
	return line
}

// setExcerpt sets l.Text and l.StartColumn to an excerpt of the line around l.Pos. text is a part
// of the source, and index is the index of l.Pos within it.
func (l *Line) setExcerpt(text []byte, index int) {
	first := max(index-lineContext, 0, index-int(l.Pos.Column)+1)
	last := min(index+lineContext, len(text))
	l.StartColumn = l.Pos.Column - int64(index-first)
	if end := bytes.IndexByte(text[index:last], '\n'); end >= 0 {
		last = index + end
	}
	l.Text = bytes.Clone(bytes.TrimSuffix(text[first:last], []byte{'\r'}))
}

// resolveField advances p.Offset to the nested field that WithinField recorded. text is the source
// from p.Offset on. If the field does not exist, p falls back to the enclosing value.
func (p *Position) resolveField(text []byte) {
	if p.field == "" {
		return
	}
	var field gjson.Result
	// for a scalar, gjson would search the text that follows it
	if text[0] == '[' || text[0] == '{' {
		field = gjson.GetBytes(text, p.field)
	}
	if !field.Exists() || field.Index == 0 {
		p.Pointer = strings.TrimSuffix(p.Pointer, "/"+strings.ReplaceAll(p.field, ".", "/"))
	} else {
		p.Offset += int64(field.Index)
		if inner := gjson.Get(field.Str, p.inner); p.inner != "" && inner.Index > 0 {
			p.Offset += int64(escapedOffset(field.Raw, inner.Index))
		}
	}
	p.field, p.inner = "", ""
}

// escapedOffset converts index, a byte index into the decoded content of a JSON string, to the
// corresponding index into its quoted form.
func escapedOffset(quoted string, index int) int {
	i := 1 // skip the opening quote
	for index > 0 && i < len(quoted) {
		size, width := nextEscapeSize(quoted[i:])
		i += size
		index -= width
	}
	return i
}

// nextEscapeSize returns the size in bytes of the escape sequence at the start of rest, a part of a
// JSON string, and the size of what it decodes to. Both are 1 if rest starts with no escape.
func nextEscapeSize(rest string) (escaped, decoded int) {
	const unicodeEscapeSize = len(`\u0000`)
	if rest[0] != '\\' || len(rest) == 1 {
		return 1, 1
	}
	if rest[1] != 'u' || len(rest) < unicodeEscapeSize {
		return 2, 1
	}
	escaped = unicodeEscapeSize
	isSurrogate := strings.EqualFold(rest[2:3], "d") && rest[3] >= '8'
	if isSurrogate && strings.HasPrefix(rest[unicodeEscapeSize:], `\u`) {
		escaped = min(2*unicodeEscapeSize, len(rest))
	}
	return escaped, len(gjson.Parse(`"` + rest[:escaped] + `"`).Str)
}
