package text

import (
	"slices"
	"testing"

	"github.com/tidwall/gjson"
)

// If scanFlatRow accepts a row, it must produce the same columns as gjson.
func FuzzScanFlatRow(f *testing.F) {
	const row = `{"a":"N1:2","b":0,"c":120,"d":true,"e":false,"f":["x",1],"":""},{}`
	if scanFlatRow([]byte(row), func(string, gjson.Result) bool { return true }) != len(row)-len(",{}") {
		f.Error("the fast path rejected a flat row")
	}
	for i := range row {
		for _, sign := range `0"\,:{}[]e. ` + "\n" {
			f.Add(row[:i] + string(sign) + row[i+1:])
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		type column struct {
			name     string
			kind     gjson.Type
			raw, str string
		}
		var got, want []column
		length := scanFlatRow([]byte(text), func(name string, value gjson.Result) bool {
			got = append(got, column{name, value.Type, value.Raw, value.Str})
			return true
		})
		if length == 0 {
			return
		}
		accepted := text[:length]
		if !gjson.Valid(accepted) {
			t.Fatalf("scanFlatRow() accepted %q, want only valid JSON", accepted)
		}
		for name, value := range gjson.Parse(accepted).ForEach {
			want = append(want, column{name.Str, value.Type, value.Raw, value.Str})
		}
		if !slices.Equal(got, want) {
			t.Errorf("scanFlatRow(%q) yields %+v, want %+v", accepted, got, want)
		}
	})
}
