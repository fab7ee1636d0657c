package text

import (
	"errors"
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
	if err != nil || scanner.Offset() != int64(len(content)) {
		t.Fatalf("%.80s: stopped at byte %d: %v", content, scanner.Offset(), err)
	}
	return same
}

func TestRowRead_ComparesColumnsWithPreviousRow(t *testing.T) {
	for next, want := range map[string]bool{
		`{"a":3,"b":4}`:       true,
		`{"a":3, "b":4}`:      true, // the fast path gives up after the first column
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
		if readRow(t, &row, next) != want {
			t.Errorf("%s: want %t", next, want)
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
			t.Errorf("%s: want %t", content, want)
		}
	}
}

func TestRowRead_ReportsTruncation(t *testing.T) {
	var scanner Scanner
	scanner.ResetToBytes([]byte(`{"a":1`), 0)
	if _, err := new(Row).Read(&scanner, nil, 0); !errors.Is(err, ErrTruncated) {
		t.Errorf("got %v", err)
	}
}

func TestRowRead_LimitsColumns(t *testing.T) {
	var row Row
	readRow(t, &row, "{"+strings.Repeat(`"a":1,`, maxColumns-1)+`"last":1,"excess":1}`)
	if row.Cell("last").IsNull() || !row.Cell("excess").IsNull() {
		t.Errorf("%d columns were read", len(row.fields))
	}
}

func TestRow_DecodesLikeNestedDocument(t *testing.T) {
	row := Row{Columns: ColumnMap{{"", "current"}: "v_current", {"current", "version"}: "v_current"}}
	readRow(t, &row, `  {"version":1,"v_current":2,"state":"PAUSED"}`)
	current := row.Get("current", "").Object()
	checkFacts(t, facts{
		"unmapped field": {Uint[uint64](row.Get("version", "")), uint64(1)},
		"mapped field":   {current.Get("version", "").Raw, "2"},
		"filled cell":    {current.Found, true},
		"missing cell":   {row.Get("next", "").Object().Found, false},
		"unknown state":  {Enum(row.Cell("state"), []string{"up"}, "up"), "paused"},
		"offset":         {current.Pos().Offset, int64(2)},
		"pointer":        {current.Pos().Pointer, "/3"},
		"errors":         {len(row.Errors), 0},
	})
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
		if n := Uint[uint64](row.Cell("n")); n != 0 || !slices.Equal(row.Errors, test.want) {
			t.Errorf("%s: got %d, %q", test.content, n, row.Errors)
		}
	}
}
