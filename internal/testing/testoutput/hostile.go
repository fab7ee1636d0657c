package testoutput

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// HostileText contains terminal escape sequences, control and bidirectional characters, and invalid
// UTF-8. It ends with a printable character.
const HostileText = "\x1b[2J\x1b]0;owned\x07\r\n\u202eevil\u2066\u009b31m\u200b\u2028\xff\x00|"

// HostileTexts are injection attempts that an attacker could use as node, cluster or file names.
var HostileTexts = []string{
	"<script>alert(1)</script>", "]]>", "<![CDATA[", "-->", "&amp;&#64;&bogus;", "\x1b[2J", "::error::pwned",
	" ::add-mask::x", "##[error]pwned",
	"%0A::error::pwned", "a|b", "a\nb", "\r\n\r\n# heading", "`code`", "``", "\\`", "@mention", "a@b.example", "@@",
	"#123 !4 org/repo#5 GH-6", "\xff\xfe\xc3(",
	"\u202eevil\u2066", "\u200b", "[link](http://example.com)", "![image](x)",
	"http://example.com www.example.com", "<http://example.com>",
	"{0} {1}", "](1)", `\`, `"`, `'"><img src=x onerror=y>`, "~~strike~~ **bold** _under_ __dunder__", "$x$",
	"| --- |", "    code", "- item", "1. item", "12) item", "+ item", "> quote",
	"# heading", "---", "===", "[ ] task", "- [x] task",
	"\x00", "\ufffe\uffff", "../../etc/passwd", "/etc/passwd", "C:\\x", "javascript:alert(1)", "a,b:c=d", "a::b",
	strings.Repeat("long ", 1800), "", " ", "\t",
	HostileText,
}

// AssertTerminalSafe fails the test if text is not UTF-8, or has a control or format character.
func AssertTerminalSafe(t *testing.T, text []byte) {
	t.Helper()
	if !utf8.Valid(text) {
		t.Error("the text is not UTF-8")
	}
	for line := range strings.Lines(string(text)) {
		for _, r := range strings.TrimSuffix(line, "\n") {
			if !isPrintableASCII(r) && unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) {
				t.Errorf("the line %q has %U, want no control or format character", line, r)
			}
		}
	}
}

func isPrintableASCII(r rune) bool { return ' ' <= r && r <= '~' }
