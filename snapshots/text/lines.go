package text

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// A Line is what surrounds a position, for people.
type Line struct {
	// At is the position that was asked for, with its line and its exact offset.
	At Position
	// Text is what surrounds the position on its line, at most some hundred bytes, without the line's end.
	Text []byte
	// Start is the column of Text's first byte; more than 1 where the line's beginning was left out.
	Start int64
}

const (
	// lineContext is how much of a line is kept on each side of a position.
	lineContext = 240
	// fieldContext is how far a field may be from the beginning of its value.
	fieldContext = 64 << 10
)

// Lines finds the lines of positions in the source. The answers come in the order of the positions; one beyond the end of the source gets
// the zero Line. The lines of a Secret source have no text.
func (s *Source) Lines(positions []Position) ([]Line, error) {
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
	var w Scanner
	w.Reset(f)
	number, start := 1, int64(0) // of the line that the window is at
	for _, i := range order {
		at := positions[i]
		for w.Offset() < at.Offset-lineContext {
			ahead := w.Ahead(1)
			if len(ahead) == 0 {
				break
			}
			passed := ahead[:min(int64(len(ahead)), at.Offset-lineContext-w.Offset())]
			number, start = ends(passed, w.Offset(), number, start)
			w.Advance(len(passed))
		}
		ahead := w.Ahead(2*lineContext + fieldContext)
		if at.Offset-w.Offset() >= int64(len(ahead)) {
			if w.Err() != nil {
				return lines, fmt.Errorf("%s: %w", s.Name, Underlying(w.Err()))
			}
			break
		}
		field := ahead[at.Offset-w.Offset():]
		at.follow(field[:min(fieldContext, len(field))])
		place := int(at.Offset - w.Offset())
		line, start := ends(ahead[:place], w.Offset(), number, start)
		at.Line, at.Column = int64(line), at.Offset-start+1
		lines[i].At = at
		if !s.Secret {
			lines[i].cut(ahead, place)
		}
	}
	return lines, nil
}

// ends counts the ends of lines in a text at an offset. It returns the number and the start of the line behind it.
func ends(text []byte, offset int64, number int, start int64) (int, int64) {
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 {
		start = offset + int64(end) + 1
	}
	return number + bytes.Count(text, []byte{'\n'}), start
}

// cut takes over the text around the position, which is at a place of the given text.
func (l *Line) cut(text []byte, place int) {
	first, last := max(place-lineContext, 0, place-int(l.At.Column)+1), min(place+lineContext, len(text))
	l.Start = l.At.Column - int64(place-first)
	if end := bytes.IndexByte(text[place:last], '\n'); end >= 0 {
		last = place + end
	}
	l.Text = bytes.Clone(bytes.TrimSuffix(text[first:last], []byte{'\r'}))
}

// follow makes the offset that of the field which the position names, given the text from the offset on. Where there is no such
// field it is that of the value.
func (p *Position) follow(text []byte) {
	if p.field == "" {
		return
	}
	var field gjson.Result
	if text[0] == '[' || text[0] == '{' { // gjson would look for them behind any other value
		field = gjson.GetBytes(text, p.field)
	}
	if !field.Exists() || field.Index == 0 {
		p.Pointer = strings.TrimSuffix(p.Pointer, "/"+strings.ReplaceAll(p.field, ".", "/"))
	} else {
		p.Offset += int64(field.Index)
		if inner := gjson.Get(field.Str, p.inner); p.inner != "" && inner.Index > 0 {
			p.Offset += int64(EscapedOffset(field.Raw, inner.Index))
		}
	}
	p.field, p.inner = "", ""
}

// EscapedOffset finds in a quoted JSON string the place of the given byte of its unescaped text.
func EscapedOffset(quoted string, index int) int {
	i := 1 // behind the quote
	for index > 0 && i < len(quoted) {
		size, width := 1, 1
		if quoted[i] == '\\' && i+1 < len(quoted) {
			size = 2
			if quoted[i+1] == 'u' && i+6 <= len(quoted) {
				size = 6
				if half := quoted[i+2] | 0x20; half == 'd' && quoted[i+3] >= '8' && strings.HasPrefix(quoted[i+6:], `\u`) {
					size = min(12, len(quoted)-i) // two halves of one character
				}
				width = len(gjson.Parse(`"` + quoted[i:i+size] + `"`).Str)
			}
		}
		i += size
		index -= width
	}
	return i
}
