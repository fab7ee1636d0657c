package text

import (
	"errors"
	"fmt"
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
		t.Run(document, func(t *testing.T) {
			_, err := scanFields(t, document)
			syntax, ok := errors.AsType[*SyntaxError](err)
			if !ok {
				t.Fatalf("EachField() error = %v, want a SyntaxError", err)
			}
			if syntax.Offset != offset {
				t.Errorf("the syntax error is at byte %d, want %d", syntax.Offset, offset)
			}
		})
	}
}

func TestScanner_DistinguishesTruncationFromReadError(t *testing.T) {
	for cause, want := range map[error]struct{ skip, sticky error }{
		io.EOF:              {ErrTruncated, nil},
		io.ErrUnexpectedEOF: {ErrTruncated, io.ErrUnexpectedEOF},
		io.ErrClosedPipe:    {io.ErrClosedPipe, io.ErrClosedPipe},
		nil:                 {io.ErrNoProgress, io.ErrNoProgress},
	} {
		t.Run(fmt.Sprint(cause), func(t *testing.T) {
			var scanner Scanner
			scanner.Reset(io.MultiReader(strings.NewReader("[1"), iotest.ErrReader(cause)))
			if err := scanner.Skip(); !errors.Is(err, want.skip) {
				t.Errorf("Skip() = %v, want %v", err, want.skip)
			}
			if err := scanner.Err(); !errors.Is(err, want.sticky) {
				t.Errorf("Err() = %v, want %v", err, want.sticky)
			}
		})
	}
}

func TestScannerSkip_LimitsDepthAndDoesNotBuffer(t *testing.T) {
	for depth, want := range map[int]error{maxDepth: nil, maxDepth + 1: errTooDeep} {
		scanner := slowScanner(strings.Repeat("[", depth) + strings.Repeat("]", depth))
		if err := scanner.Skip(); !errors.Is(err, want) {
			t.Errorf("at depth %d, Skip() = %v, want %v", depth, err, want)
		}
		if len(scanner.buf) >= depth {
			t.Errorf("the buffer has %d bytes, want less than the depth of %d", len(scanner.buf), depth)
		}
	}
}

func TestScannerCompactOffset_OmitsSpaceBetweenTokens(t *testing.T) {
	for content, compact := range map[string]string{
		" \t\r\n[ 1, {\"a b\" :\n2} ] 3": `[1,{"a b":2}]`,
		` {"a": 1} 3`:                    `{"a":1}`, // not an array, so it is skipped
	} {
		scanner := slowScanner(content)
		if err := scanner.EachElement('[', 2, func(int) error { return scanner.Skip() }); err != nil {
			t.Fatalf("EachElement() of %q failed: %v", content, err)
		}
		if got := scanner.CompactOffset(); got != int64(len(compact)) {
			t.Errorf("in %q, CompactOffset() = %d, want %d", content, got, len(compact))
		}
	}
}

func TestScannerReadLine_KeepsLineEndings(t *testing.T) {
	scanner := slowScanner("first\r\n\nlast")
	for _, want := range []string{"first\r\n", "\n", "last", ""} {
		if got := scanner.ReadLine(); string(got) != want {
			t.Errorf("ReadLine() = %q, want %q", got, want)
		}
	}
}
