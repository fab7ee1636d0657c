package text

import (
	"slices"
	"testing"

	"github.com/tidwall/gjson"
)

// If scanFlatRow accepts a row, it must produce the same columns as gjson.
func FuzzScanFlatRow(f *testing.F) {
	const row = `{"a":"N1:2","b":0,"c":120,"d":true,"e":false,"":""},{}`
	if scanFlatRow([]byte(row), func(string, gjson.Result) bool { return true }) != len(row)-len(",{}") {
		f.Error("the fast path rejected a flat row")
	}
	for i := range row {
		for _, sign := range `0"\,:{}e. ` + "\n" {
			f.Add(row[:i] + string(sign) + row[i+1:])
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		var short, general []any
		length := scanFlatRow([]byte(text), func(name string, value gjson.Result) bool {
			short = append(short, name, value.Type, value.Raw, value.Str)
			return true
		})
		for name, value := range gjson.Parse(text[:length]).ForEach {
			general = append(general, name.Str, value.Type, value.Raw, value.Str)
		}
		if length > 0 && (!gjson.Valid(text[:length]) || !slices.Equal(short, general)) {
			t.Errorf("%q is read as %v, not as %v", text[:length], short, general)
		}
	})
}
