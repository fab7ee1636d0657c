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
			t.Errorf("Sanitize(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestSanitize_LimitsLength(t *testing.T) {
	for name, character := range map[string]string{"ASCII": "a", "escaped": "\x1b", "two bytes": "ä"} {
		t.Run(name, func(t *testing.T) {
			got := Sanitize(strings.Repeat(character, 1<<20))
			if limit := 4*maxTextBytes + 16; len(got) > limit {
				t.Fatalf("Sanitize() returned %d bytes, want at most %d", len(got), limit)
			}
			if !strings.Contains(got, "…") {
				t.Errorf("Sanitize() = %q, want an ellipsis in it", got)
			}
		})
	}
}

func FuzzSanitize(f *testing.F) {
	for _, seed := range []string{"n1", "\x1b[2J", "a\nb", "\u202e", "\xff", "\u2028"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := Sanitize(text)
		if !utf8.ValidString(got) {
			t.Errorf("Sanitize(%q) = %q, want valid UTF-8", text, got)
		}
		for _, r := range got {
			if r != ' ' && !unicode.IsGraphic(r) {
				t.Errorf("Sanitize(%q) contains %U, want only graphic characters", text, r)
			}
			if unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp) {
				t.Errorf("Sanitize(%q) contains %U, want no format character or line break", text, r)
			}
		}
		if again := Sanitize(got); again != got && len(got) <= maxTextBytes {
			t.Errorf("Sanitize(%q) = %q, want sanitized text unchanged", got, again)
		}
	})
}

func TestHasWorkflowCommand(t *testing.T) {
	for line, want := range map[string]bool{
		"::error::x": true, "a ::error::": true, "a##[b]": true, "::error": false, "a::b::c": false, "## a": false,
	} {
		if got := HasWorkflowCommand(line); got != want {
			t.Errorf("HasWorkflowCommand(%q) = %t, want %t", line, got, want)
		}
	}
}

func TestSanitize_KeepsTextAtLengthLimit(t *testing.T) {
	longest := strings.Repeat("ä", maxTextBytes/2)
	if got := Sanitize(longest); got != longest {
		t.Errorf("Sanitize(%d bytes) = %q, want the text unchanged", len(longest), got)
	}
}
