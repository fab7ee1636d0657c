package text

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// readRow reads content into row, as the row with index 3.
func readRow(t *testing.T, row *Row, content string) (same bool) {
	t.Helper()
	var scanner Scanner
	scanner.ResetToBytes([]byte(content), 0)
	same, err := row.Read(&scanner, FromBytes("table", []byte(content)), 3)
	if err != nil {
		t.Fatalf("Read(%.80s) failed: %v", content, err)
	}
	if got := scanner.Offset(); got != int64(len(content)) {
		t.Fatalf("Read(%.80s) stopped at byte %d, want %d", content, got, len(content))
	}
	return same
}

func TestRowRead_ComparesColumnsWithPreviousRow(t *testing.T) {
	for next, want := range map[string]bool{
		`{"a":3,"b":4}`:       true,
		`{"a":3, "b":4}`:      true,
		`{"a":3}`:             false,
		`{"a":3,"b":4,"c":5}`: false,
		`{"b":3,"a":4}`:       false,
		`{"c":3,"b":4}`:       false,
		`{"c":3, "b":4}`:      false,
		`{"a":3,"c":4}`:       false,
	} {
		var row Row
		if readRow(t, &row, `{"a":1,"b":2}`) {
			t.Error("the first row has the columns of a previous row")
		}
		if got := readRow(t, &row, next); got != want {
			t.Errorf("Read(%s) found the same columns: %t, want %t", next, got, want)
		}
	}
}

func TestRowRead_FindsOnlyValidObjects(t *testing.T) {
	for content, want := range map[string]bool{
		`{"a":1}`: true, `{"a":[1]}`: true, `{}`: true, `{"a":nul}`: false, `{1:1}`: false, `[1]`: false, `7`: false,
	} {
		var row Row
		readRow(t, &row, content)
		if row.Found != want {
			t.Errorf("after Read(%s), Found = %t, want %t", content, row.Found, want)
		}
	}
}

// Each prefix of each value is read, so that a row is also cut off at every byte.
func TestRowRead_AgreesWithReadValue(t *testing.T) {
	nested := func(depth int) string {
		return `{"":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + "}"
	}
	for _, content := range []string{
		`{"a":1},{"a":2}`, `{ "a" : "x\"" }]`, `{"a":"{node: 2}","b":2}`, `{"a":{"b":1}}`, `{"a":[1}]}`, `{"a":1,}`,
		`{"a":nul}`, `[{"a":1}]`, `"}"`, `7}`, `{}}`, nested(maxDepth - 3), nested(maxDepth - 1), nested(maxDepth),
	} {
		for length := range len(content) + 1 {
			var scanner, plain Scanner
			scanner.ResetToBytes([]byte(content[:length]), 0)
			plain.ResetToBytes([]byte(content[:length]), 0)
			var row Row
			_, err := row.Read(&scanner, nil, 0)
			raw, _, wantErr := plain.ReadValue()
			got := fmt.Sprint(row.Found, scanner.Offset(), err)
			want := fmt.Sprint(json.Valid(raw) && raw[0] == '{', plain.Offset(), wantErr)
			if got != want {
				t.Errorf("after Read(%.80s), Found, the offset and the error are %s, want %s", content[:length], got, want)
			}
		}
	}
}

func TestRowRead_ReportsTruncation(t *testing.T) {
	var scanner Scanner
	scanner.ResetToBytes([]byte(`{"a":1`), 0)
	if _, err := new(Row).Read(&scanner, nil, 0); !errors.Is(err, ErrTruncated) {
		t.Errorf("Read() error = %v, want %v", err, ErrTruncated)
	}
}

func TestRowRead_LimitsColumns(t *testing.T) {
	var row Row
	readRow(t, &row, "{"+strings.Repeat(`"a":1,`, maxColumns-1)+`"last":1,"excess":1}`)
	if row.Cell("last").IsNull() {
		t.Error("the last cell within the limit is null, want 1")
	}
	if got := row.Cell("excess"); !got.IsNull() {
		t.Errorf("the cell beyond the limit is %s, want null", got.Raw)
	}
}

func TestRow_DecodesLikeNestedDocument(t *testing.T) {
	row := Row{Columns: ColumnMap{"": {"current": "v_current"}, "current": {"version": "v_current"}}}
	readRow(t, &row, `  {"version":1,"v_current":2,"state":"PAUSED"}`)
	current := row.Get("current", "").Object()
	if !current.Found {
		t.Error("Object().Found = false for a filled cell, want true")
	}
	if row.Get("next", "").Object().Found {
		t.Error("Object().Found = true for a missing cell, want false")
	}
	if got := Uint[uint64](row.Get("version", "")); got != 1 {
		t.Errorf("the unmapped field version is %d, want 1", got)
	}
	if got := current.Get("version", "").Raw; got != "2" {
		t.Errorf("the mapped field current.version is %s, want 2", got)
	}
	if got := Enum(row.Cell("state"), []string{"up"}, "up"); got != "paused" {
		t.Errorf("Enum(unknown state) = %q, want paused", got)
	}
	if got := current.Pos().Offset; got != 2 {
		t.Errorf("Pos().Offset = %d, want 2 like the row", got)
	}
	if got := current.Pos().Pointer; got != "/3" {
		t.Errorf("Pos().Pointer = %q, want /3 like the row", got)
	}
	if len(row.Errors) > 0 {
		t.Errorf("Errors = %q, want none", row.Errors)
	}
}

func TestRow_CollectsErrorsOfCurrentRow(t *testing.T) {
	var row Row
	for _, test := range []struct {
		content string
		want    []string
	}{
		{`{"n":-1}`, []string{"n is -1"}},
		{`{"n":1e18}`, []string{"n is 1e18"}},
		{`{}`, nil},
		{`{"n":null}`, nil},
	} {
		readRow(t, &row, test.content)
		if got := Uint[uint64](row.Cell("n")); got != 0 {
			t.Errorf("in %s, Uint(n) = %d, want 0", test.content, got)
		}
		if !slices.Equal(row.Errors, test.want) {
			t.Errorf("in %s, Errors = %q, want %q", test.content, row.Errors, test.want)
		}
	}
}
