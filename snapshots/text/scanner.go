package text

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/wording"
)

// MaxValueSize limits the size in bytes of a single JSON value that must be buffered whole.
const MaxValueSize = 64 << 20

const (
	// maxDepth limits the nesting of JSON values. Restate's own documents have fewer than 20
	// levels.
	maxDepth = 256
	// MaxElements limits the length of arrays and objects. Restate's longest list is that of its
	// partitions, of which there are at most 65,536.
	MaxElements = 1 << 17
)

// Errors for JSON that is truncated or exceeds a limit.
var (
	ErrTruncated = errors.New("truncated in the middle of a value")
	errTooDeep   = errors.New("nested deeper than " + strconv.Itoa(maxDepth) + " levels")
	errTooLarge  = Unsupportedf("a single value is larger than 64 MiB")
	ErrTooMany   = Unsupportedf("a list or an object has more than %s", wording.Count(MaxElements, "element"))
)

// A SyntaxError reports invalid JSON at a byte offset of the source.
type SyntaxError struct {
	Offset int64
	Msg    string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("byte %d: %s", e.Offset, e.Msg) }

// syntaxPhrases rewrites the errors of encoding/json, which describe the state of its parser, so
// that they say what was expected, as the errors of Scanner do.
var syntaxPhrases = strings.NewReplacer(
	"invalid character", "found",
	"unexpected end of JSON input", "expected a closing bracket or quote",
	" after object key:value pair", ", expected ',' or '}'",
	" after object key", ", expected ':'",
	" after array element", ", expected ',' or ']'",
	" looking for beginning of object key string", ", expected "+wantFieldName,
	" looking for beginning of value", ", expected a value",
)

const wantFieldName = "a field name in double quotes"

// FindSyntaxError returns the first syntax error in raw, a JSON value that Parse has rejected.
// offset is the byte offset of raw in its source. The result is a *SyntaxError, or ErrNotJSON if
// the position of the error cannot be determined.
func FindSyntaxError(raw []byte, offset int64) error {
	// Without the space, a misspelled word at the end, such as nul, would count as truncated.
	err := json.Unmarshal(append(slices.Clip(raw), ' '), new(json.RawMessage))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return &SyntaxError{offset + OffendingOffset(raw, syntax), syntaxPhrases.Replace(syntax.Error())}
	}
	return ErrNotJSON
}

// OffendingOffset returns the byte offset in raw of the character that encoding/json has rejected
// with err, or of the last character of a rejected escape sequence. err.Offset is the end of either.
func OffendingOffset(raw []byte, err *json.SyntaxError) int64 {
	end := min(err.Offset, int64(len(raw)))
	_, size := utf8.DecodeLastRune(raw[:end])
	return end - int64(size)
}

// A Scanner splits a stream into JSON values, buffering at most one value at a time. It checks only
// strings, brackets and depth; the caller must validate the values that it keeps. Call Reset before
// the first use.
type Scanner struct {
	r      io.Reader
	buf    []byte
	pos    int    // index of the next unread byte in buf
	end    int    // number of valid bytes in buf
	base   int64  // source offset of buf[0]
	err    error  // sticky read error, or io.EOF
	ownBuf []byte // reusable buffer for sources that are not in memory
	spaces int64  // see CompactOffset
}

// Reset makes the scanner read from r, counting offsets from 0. It may be called on the zero
// Scanner.
func (s *Scanner) Reset(r io.Reader) {
	if memory, ok := r.(memoryReader); ok {
		s.ResetToBytes(memory.text, 0)
		return
	}
	if s.ownBuf == nil {
		s.ownBuf = make([]byte, 64<<10)
	}
	*s = Scanner{r: r, buf: s.ownBuf, ownBuf: s.ownBuf}
}

// ResetToBytes makes the scanner read content from the byte offset start on, without copying it.
func (s *Scanner) ResetToBytes(content []byte, start int) {
	*s = Scanner{buf: content, pos: start, end: len(content), err: io.EOF, ownBuf: s.ownBuf}
}

// Offset returns the source offset of the next unread byte.
func (s *Scanner) Offset() int64 { return s.base + int64(s.pos) }

// CompactOffset is like Offset, but does not count the white space between the JSON tokens that
// were consumed. Only the difference between two results is meaningful.
func (s *Scanner) CompactOffset() int64 { return s.Offset() - s.spaces }

// Err returns the error that stopped reading, or nil if there was none or it was io.EOF.
func (s *Scanner) Err() error {
	if s.err == nil || errors.Is(s.err, io.EOF) {
		return nil
	}
	return s.err
}

// fill moves the unread bytes to the front of the buffer and reads more. It returns the distance by
// which the bytes moved, and whether any new byte was read.
func (s *Scanner) fill() (shift int, more bool) {
	if s.err != nil {
		return 0, false
	}
	shift = s.pos
	s.end = copy(s.buf, s.buf[s.pos:s.end])
	s.base += int64(shift)
	s.pos = 0
	if s.end > len(s.buf)/2 && len(s.buf) < MaxValueSize {
		grown := make([]byte, min(2*len(s.buf), MaxValueSize))
		copy(grown, s.buf[:s.end])
		s.buf, s.ownBuf = grown, grown
	}
	if s.end == len(s.buf) {
		s.err = errTooLarge
		return shift, false
	}
	for tries := 0; ; tries++ {
		n, err := s.r.Read(s.buf[s.end:])
		s.end += n
		if err != nil {
			s.err = err
		} else if n == 0 && tries > 100 {
			s.err = io.ErrNoProgress
		}
		if n > 0 || s.err != nil {
			return shift, n > 0
		}
	}
}

// Lookahead returns the upcoming bytes without consuming them: at least n, unless the source ends
// first.
func (s *Scanner) Lookahead(n int) []byte {
	for s.end-s.pos < n {
		if _, more := s.fill(); !more {
			break
		}
	}
	return s.buf[s.pos:s.end]
}

// Advance consumes n bytes that Lookahead returned. A negative n unreads bytes that ReadValue has
// just returned.
func (s *Scanner) Advance(n int) { s.pos += n }

// AdvanceJSON consumes n bytes of JSON, as Advance does. The argument spaces says how many of these
// bytes are white space between tokens, which CompactOffset does not count.
func (s *Scanner) AdvanceJSON(n, spaces int) {
	s.pos += n
	s.spaces += int64(spaces)
}

// ReadLine consumes and returns the next line, including its line ending. The result is valid until
// the next read. Of a line longer than MaxValueSize, only the start is returned.
func (s *Scanner) ReadLine() []byte {
	for from := 0; ; {
		if i := bytes.IndexByte(s.buf[s.pos+from:s.end], '\n'); i >= 0 {
			line := s.buf[s.pos : s.pos+from+i+1]
			s.pos += len(line)
			return line
		}
		from = s.end - s.pos
		if _, more := s.fill(); !more {
			line := s.buf[s.pos:s.end]
			s.pos = s.end
			return line
		}
	}
}

// unexpectedEndError returns the error for input that ends inside a value: the read error if there
// is one, and otherwise ErrTruncated.
func (s *Scanner) unexpectedEndError() error {
	if s.err == nil || errors.Is(s.err, io.EOF) || errors.Is(s.err, io.ErrUnexpectedEOF) {
		return ErrTruncated
	}
	return s.err
}

// Peek skips white space and returns the next byte without consuming it; ok is false at the end of
// the source.
func (s *Scanner) Peek() (c byte, ok bool) {
	for {
		for i, c := range s.buf[s.pos:s.end] {
			if c != ' ' && c != '\n' && c != '\t' && c != '\r' {
				s.AdvanceJSON(i, i)
				return c, true
			}
		}
		s.AdvanceJSON(s.end-s.pos, s.end-s.pos)
		if _, more := s.fill(); !more {
			return 0, false
		}
	}
}

// EachField calls read for each field of the next object, with the field's name and the offset of
// that name. read must consume the field's value.
func (s *Scanner) EachField(read func(name string, offset int64) error) error {
	return s.EachElement('{', MaxElements, func(int) error {
		raw, offset, err := s.ReadValue()
		if err != nil {
			return err
		}
		if raw[0] != '"' || !gjson.ValidBytes(raw) {
			return &SyntaxError{offset, "expected " + wantFieldName}
		}
		name := gjson.ParseBytes(raw).Str
		c, ok := s.Peek()
		if !ok {
			return s.unexpectedEndError()
		}
		if c != ':' {
			return &SyntaxError{s.Offset(), fmt.Sprintf("found %q, expected ':'", c)}
		}
		s.pos++
		if _, ok := s.Peek(); !ok {
			return s.unexpectedEndError()
		}
		return read(name, offset)
	})
}

// EachElement calls the function read for each element of the next array (if opener is '[') or each
// field of the next object ('{'). That function must consume the element. If the next value does
// not begin with opener, EachElement skips it. It returns ErrTooMany if there are more than limit
// elements.
func (s *Scanner) EachElement(opener byte, limit int, read func(n int) error) error {
	if c, _ := s.Peek(); c != opener {
		return s.Skip()
	}
	closer := opener + 2 // in ASCII, each closing bracket is two after its opening bracket
	s.pos++
	c, ok := s.Peek()
	for n := 0; ok && c != closer; n++ {
		if n == limit {
			return ErrTooMany
		}
		if err := read(n); err != nil {
			return err
		}
		c, ok = s.Peek()
		if c == ',' {
			s.pos++
		} else if ok && c != closer {
			return &SyntaxError{s.Offset(), fmt.Sprintf("found %q, expected ',' or %q", c, closer)}
		}
	}
	if !ok {
		return s.unexpectedEndError()
	}
	s.pos++
	return nil
}

// ReadValue consumes the next JSON value and returns its bytes and source offset. The bytes are
// valid until the next read.
func (s *Scanner) ReadValue() (raw []byte, offset int64, err error) {
	length, err := s.scanValue(true)
	raw = s.buf[s.pos : s.pos+length]
	offset = s.Offset()
	s.pos += length
	return raw, offset, err
}

// readShortObject consumes and returns the next value if it is a short, valid object that ends at
// the first closing brace, as most table rows do. That saves the pass in which ReadValue looks for the
// end. For any other value, it returns nil. Unlike after ReadValue, CompactOffset then includes the
// white space in the object.
func (s *Scanner) readShortObject() []byte {
	raw := s.buf[s.pos:min(s.end, s.pos+2*maxDepth)] // too short to exceed maxDepth
	raw = raw[:bytes.IndexByte(raw, '}')+1]
	if len(raw) == 0 || raw[0] != '{' || !gjson.ValidBytes(raw) {
		return nil
	}
	s.pos += len(raw)
	return raw
}

// Skip consumes the next JSON value without buffering all of it.
func (s *Scanner) Skip() error {
	length, err := s.scanValue(false)
	s.pos += length
	return err
}

// byteClasses maps each byte to its role in JSON syntax, for scanValue.
var byteClasses = [256]uint8{
	' ': classSeparator, '\t': classSeparator, '\r': classSeparator, '\n': classSeparator,
	',': classSeparator, ':': classSeparator,
	'"': classQuote, '{': classOpenBracket, '[': classOpenBracket, '}': classCloseBracket, ']': classCloseBracket,
}

const (
	classScalar = iota
	classSeparator
	classQuote
	classOpenBracket
	classCloseBracket
)

// scanStringRest scans text, which starts inside a JSON string, up to and including the closing
// quote. escaped is set if a backslash precedes text. It returns the number of bytes scanned,
// whether text ends in a pending escape, and whether the string was closed.
func scanStringRest(text []byte, escaped bool) (length int, escapes, closed bool) {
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

// scanValue finds the end of the next JSON value, and returns its distance from s.pos in bytes. If
// keep is true, the whole value stays in s.buf, starting at s.pos. Otherwise s.pos may advance into
// the value as the buffer is refilled.
func (s *Scanner) scanValue(keep bool) (length int, err error) {
	s.Peek()
	var closers [maxDepth]byte
	depth := 0
	i := s.pos
	// refill reads more input when i has reached the end of the buffer, and adjusts i.
	refill := func() bool {
		if !keep {
			s.pos = i
		}
		shift, ok := s.fill()
		i -= shift
		return ok
	}
	for {
		if i == s.end && !refill() {
			return 0, s.unexpectedEndError()
		}
		c := s.buf[i]
		switch byteClasses[c] {
		case classOpenBracket:
			if depth == maxDepth {
				return 0, errTooDeep
			}
			// in ASCII, each closing bracket is two after its opening bracket
			closers[depth] = c + 2
			depth++
			i++
			continue
		case classCloseBracket:
			if depth == 0 { // as after a trailing comma
				return 0, &SyntaxError{s.base + int64(i), fmt.Sprintf("found %q, expected a value", c)}
			}
			if closers[depth-1] != c {
				return 0, &SyntaxError{s.base + int64(i), fmt.Sprintf("found %q, expected %q", c, closers[depth-1])}
			}
			depth--
			i++
		case classQuote:
			i++
			for escaped, closed := false, false; !closed; {
				if i == s.end && !refill() {
					return 0, s.unexpectedEndError()
				}
				var length int
				length, escaped, closed = scanStringRest(s.buf[i:s.end], escaped)
				i += length
			}
		case classSeparator:
			if depth == 0 {
				return 0, &SyntaxError{s.base + int64(i), fmt.Sprintf("found %q, expected a value", c)}
			}
			if c <= ' ' {
				s.spaces++
			}
			i++
			continue
		default:
			for byteClasses[s.buf[i]] == classScalar {
				i++
				if i == s.end && !refill() {
					break
				}
			}
		}
		if depth == 0 {
			return i - s.pos, nil
		}
	}
}

// ByteOrderMark is what some Windows programs write at the start of a file in UTF-8.
const ByteOrderMark = "\xef\xbb\xbf"

// SkipByteOrderMarks consumes white space and byte order marks. Concatenated files have a mark
// before each document.
func (s *Scanner) SkipByteOrderMarks() {
	for {
		_, hasMore := s.Peek()
		if !hasMore || !bytes.HasPrefix(s.Lookahead(len(ByteOrderMark)), []byte(ByteOrderMark)) {
			return
		}
		s.Advance(len(ByteOrderMark))
	}
}
