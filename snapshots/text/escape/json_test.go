package escape

import (
	"bytes"
	"encoding/json"
	"math"
	"strings"
	"testing"
)

func TestMarshalJSON_EscapesOnlyUnsafeCharacters(t *testing.T) {
	for value, want := range map[string]string{
		"<a> & ~ä€\u00a0": "\"<a> & ~ä€\u00a0\"",
		"a\x7fb\u202ec":   `"a\u007fb\u202ec"`,
		"\u3164":          `"\u3164"`,
		"\U000e0041":      `"\udb40\udc41"`,
		"##[a]##[b]":      `"\u0023#[a]\u0023#[b]"`,
	} {
		if got, err := MarshalJSON(value, "", ""); err != nil || string(got) != want {
			t.Errorf("%q: got %s, %v", value, got, err)
		}
	}
}

func TestMarshalJSON_IndentsLikeStandardLibrary(t *testing.T) {
	value := json.RawMessage(`{"a":[1,{},[],{"b":null}],"\",:[{\\":""}`)
	for _, style := range []struct{ prefix, indent string }{{"", "  "}, {" ", "\t"}, {" ", ""}} {
		want, _ := json.MarshalIndent(value, style.prefix, style.indent)
		if got, err := MarshalJSON(value, style.prefix, style.indent); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%q: got %s, %v", style, got, err)
		}
	}
	if got, err := MarshalJSON(value, "", ""); err != nil || !bytes.Equal(got, value) {
		t.Errorf("without indentation: got %s, %v", got, err)
	}
}

func TestEncodeJSON_WritesWholeValueOrNothing(t *testing.T) {
	var output strings.Builder
	if err := EncodeJSON(&output, math.NaN()); err == nil {
		t.Error("NaN was encoded")
	}
	if err := EncodeJSON(&output, []int{1}); err != nil || output.String() != "[\n  1\n]\n" {
		t.Errorf("got %q, %v", output.String(), err)
	}
}
