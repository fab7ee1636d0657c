package text

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// An Untrusted text was written by somebody else, such as a name or an address in a capture. However it is printed, it cannot pass for words of
// the program: what is not a plain word stands in quotes, is cut, and has no space at which a line may break.
type Untrusted string

const (
	// longest bounds a text that is kept, in bytes. A plain word of this length is printed as it is.
	longest = 1 << 10
	// mostShown is how many bytes of any other text are printed.
	mostShown = 120
)

// String is a plain word as it is, and any other text in quotes.
func (u Untrusted) String() string {
	if len(u) <= longest && !strings.ContainsFunc(string(u), unusual) && !strings.HasPrefix(string(u), "::") && !strings.Contains(string(u), "##[") {
		return string(u)
	}
	return u.Quoted()
}

// unusual reports whether a character has no place in names, addresses and paths, of any language.
func unusual(r rune) bool {
	if r < utf8.RuneSelf { // most are, and small letters
		return (r < 'a' || r > 'z') && !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-._:/@+=%~#[]", r)
	}
	return !unicode.In(r, unicode.L, unicode.M, unicode.N) || Invisible(r)
}

// Invisible reports whether a character has no shape of its own, although it may count as a letter.
func Invisible(r rune) bool {
	return unicode.In(r, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}

// HardSpace is a space at which no line is broken.
const HardSpace = "\u00a0"

// hold keeps a quoted text on its line, and from being a command: in a shell that somebody pastes it into, and in the log of a GitHub workflow.
var hold = strings.NewReplacer(" ", HardSpace, "$", `\x24`, "`", `\x60`, "##[", `#\x23[`)

// Quoted is the text in quotes, with escapes as in Go. It is cut in its middle: names and paths differ at their ends.
func (u Untrusted) Quoted() string {
	for half := mostShown / 2; ; half-- { // an escape is longer than what it stands for
		cut := string(u)
		if len(cut) > 2*half {
			cut = strings.ToValidUTF8(cut[:half], "") + "…" + strings.ToValidUTF8(cut[len(cut)-half:], "")
		}
		if quoted := strconv.Quote(cut); len(quoted) <= mostShown+len(`"…"`) {
			return hold.Replace(quoted)
		}
	}
}

// Literal is the whole text as a string of TOML, for people to type. All that has no place in a plain word is written as its number.
func (u Untrusted) Literal() string {
	var literal strings.Builder
	for _, r := range Shorten(string(u), longest) {
		switch {
		case !unusual(r) && r != '#':
			literal.WriteRune(r)
		case r <= 0xffff:
			fmt.Fprintf(&literal, `\u%04x`, r)
		default:
			fmt.Fprintf(&literal, `\U%08x`, r)
		}
	}
	return `"` + literal.String() + `"`
}

// Format prints the text for all verbs of fmt: %q always in quotes, the others as String does.
func (u Untrusted) Format(f fmt.State, verb rune) {
	if verb == 'q' {
		_, _ = io.WriteString(f, u.Quoted()) // fmt keeps no errors
		return
	}
	_, _ = fmt.Fprintf(f, fmt.FormatString(f, verb), u.String())
}

// Shorten cuts a text to a number of bytes, between characters.
func Shorten(s string, most int) string {
	if len(s) <= most {
		return s
	}
	for most > 0 && !utf8.RuneStart(s[most]) {
		most--
	}
	return s[:most] + "…"
}

// LazyRegexp is a regular expression that is compiled when it is needed, and not at every start of the program.
func LazyRegexp(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}
