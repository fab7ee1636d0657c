package escape

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestSanitize_EscapesUnsafeCharacters(t *testing.T) {
	tests := map[string]string{
		"":                        "",
		"n1.example.com:5122":     "n1.example.com:5122",
		"größe 大きさ ✓ e\u0301":     "größe 大きさ ✓ e\u0301",
		"\x1b[2J\x1b]0;title\x07": `\x1b[2J\x1b]0;title\a`,
		"a\nb\r\nc\td":            `a\nb\r\nc\td`,
		"\x00\x7f":                `\x00\x7f`,
		// the single-character control sequence introducer
		"\u009b31m":                 `\u009b31m`,
		"admin\u202enimda\u2066":    `admin\u202enimda\u2066`, // bidirectional override
		"zero\u200bwidth\ufeff":     `zero\u200bwidth\ufeff`,
		"line\u2028paragraph\u2029": `line\u2028paragraph\u2029`,
		"bad \xff\xc3(":             `bad \xff\xc3(`,
		"no\u00a0break":             "no\u00a0break",
		"private \ue000":            `private \ue000`,
		"tag \U000e0041":            `tag \U000e0041`,
		"::error::x":                `\x3a:error::x`,
		"x ::set-env name=a::b":     `x \x3a:set-env name=a::b`,
		"http://[::1]:5122":         "http://[::1]:5122",
		"::1 or fe80::1":            "::1 or fe80::1",
		"x##[error]y":               `x#\x23[error]y`,
	}
	for text, want := range tests {
		if got := Sanitize(text); got != want {
			t.Errorf("Clean(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestSanitize_LimitsLength(t *testing.T) {
	for _, text := range []string{strings.Repeat("a", 1<<20), strings.Repeat("\x1b", 1<<20), strings.Repeat("ä", 1<<20)} {
		if got := Sanitize(text); len(got) > 4*maxTextBytes+16 || !strings.Contains(got, "…") {
			t.Errorf("Clean of %d bytes has %d", len(text), len(got))
		}
	}
}

func FuzzSanitize(f *testing.F) {
	for _, seed := range []string{"n1", "\x1b[2J", "a\nb", "\u202e", "\xff", "\u2028"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := Sanitize(text)
		if !utf8.ValidString(got) {
			t.Errorf("%q is not UTF-8", got)
		}
		for _, r := range got {
			if r != ' ' && !unicode.IsGraphic(r) || unicode.Is(unicode.Cf, r) || unicode.Is(unicode.Zl, r) || unicode.Is(unicode.Zp, r) {
				t.Errorf("%q has %U", got, r)
			}
		}
		if again := Sanitize(got); again != got && len(got) <= maxTextBytes {
			t.Errorf("cleaned twice, %q becomes %q", got, again)
		}
	})
}

func TestHasWorkflowCommand(t *testing.T) {
	for line, want := range map[string]bool{
		"::error::x": true, "a ::error::": true, "a##[b]": true, "::error": false, "a::b::c": false, "## a": false,
	} {
		if HasWorkflowCommand(line) != want {
			t.Errorf("%q: want %t", line, want)
		}
	}
}

func TestSanitize_KeepsTextAtLengthLimit(t *testing.T) {
	if longest := strings.Repeat("ä", maxTextBytes/2); Sanitize(longest) != longest {
		t.Error("the text was changed")
	}
}
