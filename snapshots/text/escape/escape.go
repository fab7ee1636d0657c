package escape

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"restate-lint/snapshots/text"
)

// maxTextBytes is the length above which Sanitize truncates a string. Legitimate names and messages
// are much shorter.
const maxTextBytes = 8 << 10

// Sanitize makes an untrusted string safe to print on one line of a terminal or web page.
//
// Control characters, bidirectional overrides, invisible characters and invalid UTF-8 become
// escapes such as \n, \x1b or \u202e. Non-breaking spaces are kept. GitHub workflow commands
// ("::name::" at the start of a line, "##[name]" anywhere) are disarmed by an escape. A string
// longer than 8 KiB is truncated in the middle.
func Sanitize(text string) string {
	if len(text) <= maxTextBytes && isPlainASCII(text) {
		return text
	}
	if len(text) > maxTextBytes {
		text = text[:maxTextBytes/2] + "…" + text[len(text)-maxTextBytes/2:]
	}
	if HasWorkflowCommand(text) {
		text = workflowCommandPattern().ReplaceAllString(text, `${1}\x3a:${2}`)
		text = strings.ReplaceAll(text, legacyCommandPrefix, `#\x23[`)
	}
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isUnsafeRune) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], string(r)):
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case isUnsafeRune(r):
			escape := strconv.QuoteRuneToASCII(r)
			b.WriteString(escape[1 : len(escape)-1])
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// isPlainASCII reports whether text is printable ASCII without the "::" or "##" that a workflow
// command needs. Almost all text is.
func isPlainASCII(text string) bool {
	for i := range len(text) {
		c := text[i]
		if c < ' ' || c > '~' {
			return false
		}
		isMarker := c == ':' || c == '#'
		if isMarker && i > 0 && text[i-1] == c {
			return false
		}
	}
	return true
}

// legacyCommandPrefix starts a GitHub workflow command anywhere in a line of the workflow's log.
const legacyCommandPrefix = "##["

// workflowCommandPattern matches "::name" at the start of a string or after a space, because line
// wrapping can turn any space into the start of a line.
var workflowCommandPattern = text.LazyRegexp(`(^|\s)::([A-Za-z])`)

// HasWorkflowCommand reports whether GitHub Actions would execute a part of text in a log.
func HasWorkflowCommand(text string) bool {
	hasCommand := strings.Count(text, "::") > 1 && workflowCommandPattern().MatchString(text)
	return hasCommand || strings.Contains(text, legacyCommandPrefix)
}

// isUnsafeRune reports whether r must be escaped before printing: control, invisible and
// private-use characters, and all spaces except the ASCII and the non-breaking space.
func isUnsafeRune(r rune) bool {
	if r <= '~' {
		return r < ' '
	}
	isHidden := !strconv.IsPrint(r) || text.IsInvisible(r)
	return isHidden && string(r) != text.NoBreakSpace
}

// escapeJSON applies the protections of Sanitize to encoded JSON. It uses JSON escapes, so the
// decoded values do not change.
func escapeJSON(text []byte) []byte {
	if bytes.Contains(text, []byte(legacyCommandPrefix)) {
		text = bytes.ReplaceAll(text, []byte(legacyCommandPrefix), []byte(`\u0023#[`))
	}
	var escaped []byte
	copied := 0 // text[:copied] has been written to escaped
	for i, c := range text {
		isPrintableASCII := ' ' <= c && c <= '~'
		if isPrintableASCII || c == '\n' || !utf8.RuneStart(c) {
			continue
		}
		if r, size := utf8.DecodeRune(text[i:]); isUnsafeRune(r) {
			escaped = append(escaped, text[copied:i]...)
			copied = i + size
			for _, unit := range utf16.Encode([]rune{r}) {
				escaped = fmt.Appendf(escaped, `\u%04x`, unit)
			}
		}
	}
	if escaped == nil {
		return text
	}
	return append(escaped, text[copied:]...)
}

// MarshalJSON is like json.MarshalIndent, but escapes characters that are unsafe on a terminal and
// leaves <, > and & unescaped.
func MarshalJSON(value any, prefix, indent string) ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	text := escapeJSON(bytes.TrimSuffix(b.Bytes(), []byte("\n")))
	if err != nil || prefix+indent == "" {
		return text, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, text, prefix, indent)
	return indented.Bytes(), err
}

// EncodeJSON writes value to w in the style of all JSON reports: escaped as by MarshalJSON,
// indented by two spaces, and followed by a newline.
func EncodeJSON(w io.Writer, value any) error {
	text, err := MarshalJSON(value, "", "  ")
	if err != nil {
		return err
	}
	_, err = w.Write(append(text, '\n'))
	return err
}
