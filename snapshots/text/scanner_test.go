package text

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// scanFields returns "name=value" for each field of the object in document, which it reads one byte
// at a time. It fails the test if an offset is wrong.
func scanFields(t *testing.T, document string) (fields []string, err error) {
	var scanner Scanner
	scanner.Reset(iotest.OneByteReader(strings.NewReader(document)))
	scanner.SkipByteOrderMarks()
	err = scanner.EachField(func(name string, nameOffset int64) error {
		raw, offset, err := scanner.ReadValue()
		if err != nil {
			return err
		}
		if rest := document[nameOffset:]; !strings.HasPrefix(rest, `"`+name) {
			t.Errorf("EachField() points to %q, want the name %q", rest, name)
		}
		if rest := document[offset:]; !strings.HasPrefix(rest, string(raw)) {
			t.Errorf("ReadValue() points to %q, want the value %q", rest, raw)
		}
		fields = append(fields, name+"="+string(raw))
		return nil
	})
	return fields, err
}

func TestScanner_FindsTheEndOfEachValue(t *testing.T) {
	const document = ByteOrderMark + ` {"a": 12 , "b":"}\"\\", "c": [{"d": "]"}, []],"e":null}`
	want := []string{"a=12", `b="}\"\\"`, `c=[{"d": "]"}, []]`, "e=null"}
	got, err := scanFields(t, document)
	if err != nil {
		t.Fatalf("EachField() failed: %v", err)
	}
	if !slices.Equal(got, want) {
		t.Errorf("EachField() yields %q, want %q", got, want)
	}
	for end := strings.Index(document, "{") + 1; end < len(document); end++ {
		if _, err := scanFields(t, document[:end]); !errors.Is(err, ErrTruncated) {
			t.Errorf("EachField() of %q = %v, want %v", document[:end], err, ErrTruncated)
		}
	}
}

func TestScanner_EachElementStopsAtTheLimit(t *testing.T) {
	for limit, want := range map[int]error{2: ErrTooMany, 3: nil} {
		var scanner Scanner
		scanner.ResetToBytes([]byte(`x[1, [2], "3"]`), 1)
		if err := scanner.EachElement('[', limit, func(int) error { return scanner.Skip() }); !errors.Is(err, want) {
			t.Errorf("EachElement(limit %d) = %v, want %v", limit, err, want)
		}
	}
}
