package escape

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
)

// mustMarshal returns the result of MarshalJSON, or fails the test.
func mustMarshal(t *testing.T, value any, prefix, indent string) string {
	t.Helper()
	encoded, err := MarshalJSON(value, prefix, indent)
	if err != nil {
		t.Fatalf("MarshalJSON(%q, %q, %q) failed: %v", value, prefix, indent, err)
	}
	return string(encoded)
}

func TestMarshalJSON_EscapesOnlyUnsafeCharacters(t *testing.T) {
	for value, want := range map[string]string{
		"<a> & ~ä€\u00a0": "\"<a> & ~ä€\u00a0\"",
		"a\x7fb\u202ec":   `"a\u007fb\u202ec"`,
		"\u3164":          `"\u3164"`,
		"\U000e0041":      `"\udb40\udc41"`,
		"##[a]##[b]":      `"\u0023#[a]\u0023#[b]"`,
	} {
		if got := mustMarshal(t, value, "", ""); got != want {
			t.Errorf("MarshalJSON(%q) = %s, want %s", value, got, want)
		}
	}
}

func TestMarshalJSON_IndentsLikeStandardLibrary(t *testing.T) {
	value := json.RawMessage(`{"a":[1,{},[],{"b":null}],"\",:[{\\":""}`)
	for _, style := range []struct{ prefix, indent string }{{"", "  "}, {" ", "\t"}, {" ", ""}} {
		want, _ := json.MarshalIndent(value, style.prefix, style.indent)
		if got := mustMarshal(t, value, style.prefix, style.indent); got != string(want) {
			t.Errorf("MarshalJSON(prefix %q, indent %q) = %q, want %q", style.prefix, style.indent, got, want)
		}
	}
	if got := mustMarshal(t, value, "", ""); got != string(value) {
		t.Errorf("MarshalJSON() without indentation = %s, want %s", got, value)
	}
}

func TestEncodeJSON_WritesWholeValueOrNothing(t *testing.T) {
	var output strings.Builder
	if err := EncodeJSON(&output, math.NaN()); err == nil {
		t.Error("EncodeJSON(NaN) succeeded, want an error")
	}
	if err := EncodeJSON(&output, []int{1}); err != nil {
		t.Fatalf("EncodeJSON([1]) failed: %v", err)
	}
	if got, want := output.String(), "[\n  1\n]\n"; got != want {
		t.Errorf("the two calls of EncodeJSON wrote %q, want %q", got, want)
	}
}
