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
		if !strings.HasPrefix(document[nameOffset:], `"`+name) || !strings.HasPrefix(document[offset:], string(raw)) {
			t.Errorf("%s is not at the offsets %d and %d", name, nameOffset, offset)
		}
		fields = append(fields, name+"="+string(raw))
		return nil
	})
	return fields, err
}

func TestScanner_FindsTheEndOfEachValue(t *testing.T) {
	const document = ByteOrderMark + ` {"a": 12 , "b":"}\"\\", "c": [{"d": "]"}, []],"e":null}`
	want := []string{"a=12", `b="}\"\\"`, `c=[{"d": "]"}, []]`, "e=null"}
	if got, err := scanFields(t, document); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for end := strings.Index(document, "{") + 1; end < len(document); end++ {
		if _, err := scanFields(t, document[:end]); !errors.Is(err, ErrTruncated) {
			t.Errorf("%s: got %v", document[:end], err)
		}
	}
}

func TestScanner_EachElementStopsAtTheLimit(t *testing.T) {
	for limit, want := range map[int]error{2: ErrTooMany, 3: nil} {
		var scanner Scanner
		scanner.ResetToBytes([]byte(`x[1, [2], "3"]`), 1)
		if err := scanner.EachElement('[', limit, func(int) error { return scanner.Skip() }); !errors.Is(err, want) {
			t.Errorf("limit %d: got %v", limit, err)
		}
	}
}
