package text

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// slowScanner returns a scanner of content that must refill its buffer after each byte.
func slowScanner(content string) *Scanner {
	scanner := &Scanner{ownBuf: make([]byte, 4)}
	scanner.Reset(iotest.OneByteReader(strings.NewReader(content)))
	return scanner
}

func TestScanner_LocatesSyntaxErrors(t *testing.T) {
	for document, offset := range map[string]int64{
		`{1:2}`: 1, `{"\x":2}`: 1, `{"a" 1}`: 5, `{"a":1 "b":2}`: 7, `{"a":[}}`: 6, `{"a":}`: 5, `{"a":,1}`: 5,
	} {
		_, err := scanFields(t, document)
		if syntax, ok := errors.AsType[*SyntaxError](err); !ok || syntax.Offset != offset {
			t.Errorf("%s: got %v, want an error at byte %d", document, err, offset)
		}
	}
}

func TestScanner_DistinguishesTruncationFromReadError(t *testing.T) {
	for cause, want := range map[error]struct{ skip, sticky error }{
		io.EOF:              {ErrTruncated, nil},
		io.ErrUnexpectedEOF: {ErrTruncated, io.ErrUnexpectedEOF},
		io.ErrClosedPipe:    {io.ErrClosedPipe, io.ErrClosedPipe},
		nil:                 {io.ErrNoProgress, io.ErrNoProgress},
	} {
		var scanner Scanner
		scanner.Reset(io.MultiReader(strings.NewReader("[1"), iotest.ErrReader(cause)))
		if err := scanner.Skip(); !errors.Is(err, want.skip) || !errors.Is(scanner.Err(), want.sticky) {
			t.Errorf("%v: got %v and %v", cause, err, scanner.Err())
		}
	}
}

func TestScannerSkip_LimitsDepthAndDoesNotBuffer(t *testing.T) {
	for depth, want := range map[int]error{maxDepth: nil, maxDepth + 1: errTooDeep} {
		scanner := slowScanner(strings.Repeat("[", depth) + strings.Repeat("]", depth))
		if err := scanner.Skip(); !errors.Is(err, want) || len(scanner.buf) >= depth {
			t.Errorf("depth %d: got %v, with a buffer of %d bytes", depth, err, len(scanner.buf))
		}
	}
}

func TestScannerCompactOffset_OmitsSpaceBetweenTokens(t *testing.T) {
	for content, compact := range map[string]string{
		" \t\r\n[ 1, {\"a b\" :\n2} ] 3": `[1,{"a b":2}]`,
		` {"a": 1} 3`:                    `{"a":1}`, // not an array, so it is skipped
	} {
		scanner := slowScanner(content)
		err := scanner.EachElement('[', 2, func(int) error { return scanner.Skip() })
		if got := scanner.CompactOffset(); err != nil || got != int64(len(compact)) {
			t.Errorf("%q: got %d, %v", content, got, err)
		}
	}
}

func TestScannerReadLine_KeepsLineEndings(t *testing.T) {
	scanner := slowScanner("first\r\n\nlast")
	for _, want := range []string{"first\r\n", "\n", "last", ""} {
		if got := scanner.ReadLine(); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
