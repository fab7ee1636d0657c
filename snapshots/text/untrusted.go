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

// Untrusted is a string from the input, such as a node name or an address. Formatting it with any
// verb is safe and cannot be mistaken for the program's own text: anything but a plain word is
// quoted, escaped and truncated, and its spaces become non-breaking.
type Untrusted string

const (
	// maxStringLength is the length in bytes to which stored strings are truncated. Plain words up
	// to this length are printed in full.
	maxStringLength = 1 << 10
	// maxQuotedLength is the number of bytes printed of a string that needs quoting.
	maxQuotedLength = 120
)

// String returns u unchanged if it is a plain word, such as an ordinary name, address or path.
// Otherwise it returns u.Quoted().
func (u Untrusted) String() string {
	isCICommand := strings.HasPrefix(string(u), "::") || strings.Contains(string(u), "##[")
	if len(u) > maxStringLength || isCICommand {
		return u.Quoted()
	}
	for _, r := range u {
		isLowerCase := 'a' <= r && r <= 'z'
		isCommon := isLowerCase || r == '-' || r == '.' // faster to test than needsQuoting
		if !isCommon && needsQuoting(r) {
			return u.Quoted()
		}
	}
	return string(u)
}

// needsQuoting reports whether r is a character that does not occur in ordinary names, addresses
// and paths, in any script.
func needsQuoting(r rune) bool {
	if r < utf8.RuneSelf {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-._:/@+=%~#[]", r)
	}
	return !unicode.In(r, unicode.L, unicode.M, unicode.N) || IsInvisible(r)
}

// IsInvisible reports whether r has no glyph of its own. Some such characters count as letters in
// Unicode.
func IsInvisible(r rune) bool {
	return unicode.In(r, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}

// NoBreakSpace is U+00A0, a space at which lines are not wrapped.
const NoBreakSpace = "\u00a0"

// outputEscaper makes spaces non-breaking, and escapes the sequences that a shell or a GitHub
// Actions log would interpret as commands.
var outputEscaper = strings.NewReplacer(" ", NoBreakSpace, "$", `\x24`, "`", `\x60`, "##[", `#\x23[`)

// Quoted returns the string in double quotes, with Go escapes. A long string is shortened in the
// middle, because names and paths tend to differ at their ends.
func (u Untrusted) Quoted() string {
	for half := maxQuotedLength / 2; ; half-- { // shrink until the escaped form fits
		cut := string(u)
		if len(cut) > 2*half {
			cut = strings.ToValidUTF8(cut[:half], "") + "…" + strings.ToValidUTF8(cut[len(cut)-half:], "")
		}
		if quoted := strconv.Quote(cut); len(quoted) <= maxQuotedLength+len(`"…"`) {
			return outputEscaper.Replace(quoted)
		}
	}
}

// TOMLString returns the string, truncated to 1 KiB, as a TOML string for the operator to copy.
// Characters that do not belong in a plain word are written as Unicode escapes.
func (u Untrusted) TOMLString() string {
	var literal strings.Builder
	for _, r := range Truncate(string(u), maxStringLength) {
		switch {
		case !needsQuoting(r) && r != '#':
			literal.WriteRune(r)
		case r <= 0xffff:
			fmt.Fprintf(&literal, `\u%04x`, r)
		default:
			fmt.Fprintf(&literal, `\U%08x`, r)
		}
	}
	return `"` + literal.String() + `"`
}

// Format implements fmt.Formatter. The verb %q prints Quoted, and all other verbs print String.
func (u Untrusted) Format(f fmt.State, verb rune) {
	if verb == 'q' {
		_, _ = io.WriteString(f, u.Quoted()) // a Formatter cannot return errors
		return
	}
	_, _ = fmt.Fprintf(f, fmt.FormatString(f, verb), u.String())
}

// Truncate shortens s to at most limit bytes, at a character boundary, and appends "…" if it
// removed anything.
func Truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	for limit > 0 && !utf8.RuneStart(s[limit]) {
		limit--
	}
	return s[:limit] + "…"
}

// LazyRegexp returns a function that compiles the regular expression on its first call, which keeps
// program startup fast. That function panics if the expression is invalid.
func LazyRegexp(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}
