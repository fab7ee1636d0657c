package safefile_test

import (
	"strings"
	"testing"

	"restate-lint/snapshots/base/safefile"
)

func TestTokenizeYAML(t *testing.T) {
	indented := func(levels int) (text string) {
		for i := range levels {
			text += strings.Repeat(" ", i) + "a:\n"
		}
		return text
	}
	longKey := strings.Repeat("k", 3000)
	for name, test := range map[string]struct{ text, want string }{
		"keys at the limit":         {strings.Repeat("a: b\n", 10_000), ""},
		"keys around nested ones":   {strings.Repeat("a:\n  b: [c]\n", 10_001), "10,000 keys"},
		"keys with anchors":         {strings.Repeat("a: b\n&x c: d\n", 5001), "10,000 keys"},
		"keys in braces":            {"{" + strings.Repeat("a: b, ", 10_001) + "}", "10,000 keys"},
		"many small mappings":       {"list:\n" + strings.Repeat("- a: b\n  c: d\n", 10_001), ""},
		"JSON on one line":          {"[" + strings.Repeat(`{"a": "b", "c": "d"}, `, 10_001) + "]", ""},
		"items in brackets":         {"[" + strings.Repeat("a,", 100_001) + "]", "100,000 keys"},
		"empty items":               {strings.Repeat("-\n", 100_001), "100,000 keys"},
		"indentation at the limit":  {indented(100), ""},
		"indentation":               {indented(101), "100 levels"},
		"brackets of another kind":  {strings.Repeat("[}", 101), "100 levels"},
		"brackets in text":          {"a: |\n" + strings.Repeat("  [{- b: \n", 200), ""},
		"long keys side by side":    {longKey + ": a\n" + longKey + ": b\n", ""},
		"long keys one in the next": {longKey + ":\n- " + longKey + ": b\n", "4 KiB"},
	} {
		_, got, _ := safefile.TokenizeYAML(test.text)
		if !strings.HasPrefix(got, test.want) || test.want == "" && got != "" {
			t.Errorf("TokenizeYAML(%s) = %q, want %q", name, got, test.want)
		}
	}
}
