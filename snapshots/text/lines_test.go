package text

import (
	"bytes"
	"fmt"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/property"
)

// naiveLine is the reference implementation of Source.Lines for a single offset.
func naiveLine(text []byte, offset int64) (number, column int64, line []byte) {
	start := bytes.LastIndexByte(text[:offset], '\n') + 1
	line = text[start:]
	if end := bytes.IndexByte(text[offset:], '\n'); end >= 0 {
		line = text[start : int(offset)+end]
	}
	return int64(bytes.Count(text[:offset], []byte{'\n'})) + 1, offset - int64(start) + 1, line
}

func checkLines(t *testing.T, text []byte, offsets []int64) {
	t.Helper()
	source := NewSource(fstest.MapFS{"x": {Data: text}}, "x")
	source.Size = int64(len(text))
	positions := make([]Position, len(offsets))
	for i, offset := range offsets {
		positions[i] = source.Pos(offset, "")
	}
	lines, err := source.Lines(positions)
	if err != nil {
		t.Fatal(err)
	}
	for i, got := range lines {
		if offsets[i] >= int64(len(text)) {
			if got.Pos.Line != 0 {
				t.Fatalf("offset %d beyond the end is on line %d, want 0", offsets[i], got.Pos.Line)
			}
			continue
		}
		number, column, line := naiveLine(text, offsets[i])
		if at, want := (lineColumn{got.Pos.Line, got.Pos.Column}), (lineColumn{number, column}); at != want {
			t.Fatalf("offset %d is at %+v, want %+v", offsets[i], at, want)
		}
		from := max(column-1-lineContext, 0)
		to := min(column-1+lineContext, int64(len(line)))
		want := bytes.TrimSuffix(line[from:to], []byte("\r"))
		if got.StartColumn != from+1 {
			t.Fatalf("the text at offset %d starts in column %d, want %d", offsets[i], got.StartColumn, from+1)
		}
		if !bytes.Equal(got.Text, want) {
			t.Fatalf("the text at offset %d is %q, want %q", offsets[i], got.Text, want)
		}
	}
}

// Source.Lines must agree with naiveLine on random texts.
func TestSourceLines_MatchesNaiveImplementation(t *testing.T) {
	random := property.Rand(5)
	for range 300 {
		text := make([]byte, random.IntN(200_000))
		for i := range text {
			text[i] = "abc\n\r"[random.IntN(5)]
			if random.IntN(300) > 0 {
				text[i] = 'x'
			}
		}
		var offsets []int64
		for range random.IntN(20) {
			offsets = append(offsets, random.Int64N(int64(len(text))+10))
		}
		checkLines(t, text, offsets)
	}
}

// FuzzLines compares Source.Lines with naiveLine.
func FuzzLines(f *testing.F) {
	f.Add([]byte("one\ntwo\r\n\nthree"), uint32(3), uint32(9))
	f.Add(bytes.Repeat([]byte("long line, "), 200), uint32(2000), uint32(0))
	f.Add([]byte{}, uint32(0), uint32(1))
	f.Fuzz(func(t *testing.T, text []byte, a, b uint32) {
		checkLines(t, text, []int64{int64(a), int64(b), int64(len(text)), int64(len(text) / 2), 0})
	})
}

// A Scanner must return the same values, offsets and errors regardless of its buffer size.
func FuzzScanner(f *testing.F) {
	for _, text := range []string{`{"a":[1,"]}",null]} "x\"y" 12`, `[`, `{"a":"\\"}`, `]`, "\xef\xbb\xbf{}", `"`, ` `, `[[[]],{}]x`} {
		f.Add([]byte(text), uint8(3))
	}
	f.Fuzz(func(t *testing.T, text []byte, size uint8) {
		small := &Scanner{ownBuf: make([]byte, 1+int(size))}
		var large Scanner
		small.Reset(bytes.NewReader(text))
		large.Reset(bytes.NewReader(text))
		for {
			got, at, err := small.ReadValue()
			want, wantAt, wantErr := large.ReadValue()
			if fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Fatalf("with a small buffer, ReadValue() error = %v, want %v", err, wantErr)
			}
			if !bytes.Equal(got, want) {
				t.Fatalf("with a small buffer, ReadValue() = %q, want %q", got, want)
			}
			if at != wantAt {
				t.Fatalf("with a small buffer, %q is at offset %d, want %d", got, at, wantAt)
			}
			if err != nil {
				return
			}
			if input := text[at : int(at)+len(got)]; !bytes.Equal(got, input) {
				t.Fatalf("ReadValue() = %q at offset %d, want %q as in the input", got, at, input)
			}
		}
	})
}
