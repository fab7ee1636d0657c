package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/tidwall/gjson"
)

// MaxValue bounds one value that has to be held as a whole, in bytes. Tests make it small, to reach it soon.
var MaxValue = 64 << 20

const (
	// maxDepth is the deepest nesting that is followed; Restate's own documents stay below 20.
	maxDepth = 256
	// MaxElements bounds lists and objects. Restate has at most 65,536 partitions, which is the longest of its lists.
	MaxElements = 1 << 17
)

// What can be wrong with a text.
var (
	ErrTruncated = errors.New("the text ends in the middle of a value")
	ErrTooDeep   = errors.New("nested deeper than " + strconv.Itoa(maxDepth) + " levels")
	ErrTooLarge  = errors.New("a single value is larger than 64 MiB")
	ErrTooMany   = errors.New("a list or an object has more than " + strconv.Itoa(MaxElements) + " elements")
)

// A SyntaxError is a place at which the bytes stop being JSON.
type SyntaxError struct {
	Offset int64
	What   string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("byte %d: %s", e.Offset, e.What) }

// A Scanner slides over a source and cuts it into JSON values without ever holding more than one of them. It checks only what
// cutting needs (strings, brackets, depth); whoever keeps a value validates it.
type Scanner struct {
	r    io.Reader
	buf  []byte
	pos  int    // the next unread byte in buf
	end  int    // the bytes of buf that are filled
	base int64  // the offset of buf[0] in the source
	err  error  // sticky: io.EOF at the end of the source, or what went wrong
	room []byte // what buf is where the source is not in memory
}

// Reset begins with another source, whose first byte r reads next. The zero Window may be reset.
func (w *Scanner) Reset(r io.Reader) {
	if held, ok := r.(inMemory); ok {
		*w = Scanner{buf: held.text, end: len(held.text), err: io.EOF, room: w.room}
		return
	}
	if w.room == nil {
		w.room = make([]byte, 64<<10)
	}
	*w = Scanner{r: r, buf: w.room, room: w.room}
}

// Offset is the place of the next unread byte in the source.
func (w *Scanner) Offset() int64 { return w.base + int64(w.pos) }

// Err is what kept the source from being read to its end, or nil.
func (w *Scanner) Err() error {
	if w.err == nil || errors.Is(w.err, io.EOF) {
		return nil
	}
	return w.err
}

// fill reads at least one more byte, after it has moved what is unread to the front. It reports by how much, and whether there
// is more to look at.
func (w *Scanner) fill() (shift int, more bool) {
	if w.err != nil {
		return 0, false
	}
	shift = w.pos
	w.end = copy(w.buf, w.buf[w.pos:w.end])
	w.base, w.pos = w.base+int64(shift), 0
	if w.end > len(w.buf)/2 && len(w.buf) < MaxValue {
		grown := make([]byte, min(2*len(w.buf), MaxValue))
		copy(grown, w.buf[:w.end])
		w.buf, w.room = grown, grown
	}
	if w.end == len(w.buf) {
		w.err = ErrTooLarge
		return shift, false
	}
	for tries := 0; ; tries++ {
		n, err := w.r.Read(w.buf[w.end:])
		w.end += n
		if err != nil {
			w.err = err
		} else if n == 0 && tries > 100 {
			w.err = io.ErrNoProgress
		}
		if n > 0 || w.err != nil {
			return shift, n > 0
		}
	}
}

// Ahead returns what comes next without consuming it: n bytes or more, unless the source ends before.
func (w *Scanner) Ahead(n int) []byte {
	for w.end-w.pos < n {
		if _, more := w.fill(); !more {
			break
		}
	}
	return w.buf[w.pos:w.end]
}

// Advance consumes bytes that Ahead returned, or gives back what Value did.
func (w *Scanner) Advance(n int) { w.pos += n }

// Line consumes the next line, with its end. It is valid until the window moves; of one that is longer than a value may be, the
// beginning.
func (w *Scanner) Line() []byte {
	for from := 0; ; {
		if i := bytes.IndexByte(w.buf[w.pos+from:w.end], '\n'); i >= 0 {
			line := w.buf[w.pos : w.pos+from+i+1]
			w.pos += len(line)
			return line
		}
		from = w.end - w.pos
		if _, more := w.fill(); !more {
			line := w.buf[w.pos:w.end]
			w.pos = w.end
			return line
		}
	}
}

// failure turns the end of the input into the error that a reader in the middle of a value must give.
func (w *Scanner) failure() error {
	if w.err == nil || errors.Is(w.err, io.EOF) || errors.Is(w.err, io.ErrUnexpectedEOF) {
		return ErrTruncated
	}
	return w.err
}

// Peek skips white space and returns the next byte without consuming it; ok is false at the end of the source.
func (w *Scanner) Peek() (c byte, ok bool) {
	for {
		for ; w.pos < w.end; w.pos++ {
			if c := w.buf[w.pos]; c != ' ' && c != '\n' && c != '\t' && c != '\r' {
				return c, true
			}
		}
		if _, more := w.fill(); !more {
			return 0, false
		}
	}
}

// Fields calls read for each field of the object that comes next, with its name and where that stands. Read must consume the value.
func (w *Scanner) Fields(read func(name string, at int64) error) error {
	return w.Each('{', MaxElements, func(int) error {
		raw, at, err := w.Value()
		if err != nil {
			return err
		}
		if raw[0] != '"' || !gjson.ValidBytes(raw) {
			return &SyntaxError{at, "not a field name"}
		}
		name := gjson.ParseBytes(raw).Str
		if c, ok := w.Peek(); !ok {
			return w.failure()
		} else if c != ':' {
			return &SyntaxError{w.Offset(), fmt.Sprintf("%q where ':' belongs", c)}
		}
		w.pos++
		if _, ok := w.Peek(); !ok {
			return w.failure()
		}
		return read(name, at)
	})
}

// Each calls read for each element of the array that comes next, or for each field of the object: what opens it says which. Read must consume the
// element. Any other value has none. It is an error if there are more than most.
func (w *Scanner) Each(opener byte, most int, read func(n int) error) error {
	if c, _ := w.Peek(); c != opener {
		return w.Skip()
	}
	closer := opener + 2 // '[' and ']', '{' and '}' are two apart
	w.pos++
	c, ok := w.Peek()
	for n := 0; ok && c != closer; n++ {
		if n == most {
			return ErrTooMany
		}
		if err := read(n); err != nil {
			return err
		}
		c, ok = w.Peek()
		if c == ',' {
			w.pos++
		} else if ok && c != closer {
			return &SyntaxError{w.Offset(), fmt.Sprintf("%q where ',' or %q belongs", c, closer)}
		}
	}
	if !ok {
		return w.failure()
	}
	w.pos++
	return nil
}

// Value cuts the next value and returns its bytes, valid until the window moves, and its offset.
func (w *Scanner) Value() (raw []byte, at int64, err error) {
	length, err := w.span(true)
	raw, at = w.buf[w.pos:w.pos+length], w.Offset()
	w.pos += length
	return raw, at, err
}

// Skip passes over the next value without holding it.
func (w *Scanner) Skip() error {
	length, err := w.span(false)
	w.pos += length
	return err
}

// classes say what a byte means to span.
var classes = [256]uint8{
	' ': between, '\t': between, '\r': between, '\n': between, ',': between, ':': between,
	'"': quote, '{': opening, '[': opening, '}': closing, ']': closing,
}

const (
	scalar = iota
	between
	quote
	opening
	closing
)

// restOfString measures a string that has begun, with its closing quote if the text has it. Escaped says that a backslash stands before the text,
// and escapes that one ends it.
func restOfString(text []byte, escaped bool) (length int, escapes, closed bool) {
	for i, c := range text {
		switch {
		case escaped:
			escaped = false
		case c == '"':
			return i + 1, false, true
		case c == '\\':
			escaped = true
		}
	}
	return len(text), escaped, false
}

// span measures the next value, and moves to its start. With keep the whole value is in buf afterwards and the length is its size;
// without, pos has moved and the length is what is left of it.
func (w *Scanner) span(keep bool) (length int, err error) {
	w.Peek()
	var closers [maxDepth]byte
	depth, i := 0, w.pos
	more := func() bool {
		if !keep {
			w.pos = i
		}
		shift, ok := w.fill()
		i -= shift
		return ok
	}
	for {
		if i == w.end && !more() {
			return 0, w.failure()
		}
		c := w.buf[i]
		switch classes[c] {
		case opening:
			if depth == maxDepth {
				return 0, ErrTooDeep
			}
			closers[depth] = c + 2 // '[' and ']', '{' and '}' are two apart
			depth++
			i++
			continue
		case closing:
			if depth == 0 || closers[depth-1] != c {
				return 0, &SyntaxError{w.base + int64(i), fmt.Sprintf("%q closes nothing", c)}
			}
			depth--
			i++
		case quote:
			i++
			for escaped, closed := false, false; !closed; {
				if i == w.end && !more() {
					return 0, w.failure()
				}
				var length int
				length, escaped, closed = restOfString(w.buf[i:w.end], escaped)
				i += length
			}
		case between:
			if depth == 0 {
				return 0, &SyntaxError{w.base + int64(i), fmt.Sprintf("%q where a value belongs", c)}
			}
			i++
			continue
		default:
			for classes[w.buf[i]] == scalar {
				i++
				if i == w.end && !more() {
					break
				}
			}
		}
		if depth == 0 {
			return i - w.pos, nil
		}
	}
}
