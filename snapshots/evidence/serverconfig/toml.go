package serverconfig

import (
	"bytes"
	"errors"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// maxKeyTokens bounds the number of keys and the nesting depth of a TOML file, counted as the
// characters = . [ and {. The TOML decoder takes quadratic time, because it compares each key with
// all earlier ones.
const maxKeyTokens = 1 << 13

// decodeTOML decodes content as Restate does: as TOML 1.0. It returns ErrTemplate for a template that
// is not TOML, a *SyntaxError for any other mistake, and an error that matches errors.ErrUnsupported
// if content exceeds a limit.
func decodeTOML(content []byte) (table map[string]any, err error) {
	if len(content) > maxFileSize {
		return nil, text.Unsupportedf("larger than the limit of 4 MiB for a server configuration")
	}
	tokens := 0
	for _, symbol := range []string{"=", ".", "[", "{"} {
		tokens += bytes.Count(content, []byte(symbol))
	}
	if tokens > maxKeyTokens {
		return nil, text.Unsupportedf("exceeds the limit of %s keys, tables and dots for a server configuration",
			wording.GroupDigits(maxKeyTokens))
	}
	err = toml.Unmarshal(content, &table)
	if err == nil {
		return table, rejectTOML11(content)
	}
	problem, ok := errors.AsType[*toml.DecodeError](err)
	if !ok {
		return table, err
	}
	line, column := problem.Position()
	syntax := newSyntaxError(content, line, strings.TrimPrefix(problem.Error(), "toml: "))
	if isBrokenByMarkup(content, syntax.Offset) {
		return table, ErrTemplate
	}
	if hasPlaceholderAt(content[syntax.Offset:], column-1) {
		syntax.Problem, syntax.IsAtPlaceholder = "Restate does not expand placeholders", true
	} else if match := bareWordPattern().FindSubmatch(content[syntax.Offset:]); match != nil && len(match[1]) == 0 {
		syntax.Problem = "a string needs quotes" // the decoder would ask for nan, inf or true
	}
	return table, syntax
}

// bareWordPattern matches a line whose value begins with a letter, and captures a keyword of TOML.
var bareWordPattern = text.LazyRegexp(`\A[\w. \t-]+=[ \t]*(?:((?:true|false|nan|inf)\b)|[A-Za-z/])`)

// hasPlaceholderAt reports whether the given byte of the first line of content belongs to a
// placeholder. An inline table is not a placeholder.
func hasPlaceholderAt(content []byte, offset int) bool {
	line, _, _ := bytes.Cut(content, []byte("\n"))
	for _, bounds := range PlaceholderPattern().FindAllIndex(line, -1) {
		isTable := line[bounds[0]] == '{' && bytes.ContainsAny(line[bounds[0]:bounds[1]], `=:"'`)
		if !isTable && bounds[0] <= offset && offset < bounds[1] {
			return true
		}
	}
	return false
}

var (
	// tomlTokenPattern matches strings, comments, times, a comma before a brace, brackets and line
	// breaks. A time includes its offset from UTC, which would look like another time.
	tomlTokenPattern = text.LazyRegexp(`"""(?:"?"?(?:[^"\\]|\\(?s:.)))*"{3,5}|` + `'{3}(?:'?'?[^'])*'{3,5}|` +
		`"(?:[^"\\]|\\.)*"|'[^']*'|#.*|:[\d:.+-]*|,[ \t]*\}|[][{}\n]`)
	// newEscapePattern matches a basic string up to its first \e or \x.
	newEscapePattern = text.LazyRegexp(`\A"(?:[^\\]|\\[^ex])*\\[ex]`)
	secondsPattern   = text.LazyRegexp(`\A:\d\d:`)
)

// rejectTOML11 returns a *SyntaxError if content, which must be valid TOML 1.1, is not valid TOML
// 1.0. Restate 1.5.3 to 1.8.1 exit on each of these additions, which the current releases of Go's
// TOML libraries cannot be told to refuse.
func rejectTOML11(content []byte) error {
	var open []byte // the brackets and braces that are open
	for offset := 0; ; {
		bounds := tomlTokenPattern().FindIndex(content[offset:])
		if bounds == nil {
			return nil
		}
		start, addition := offset+bounds[0], ""
		offset += bounds[1]
		switch token := content[start:offset]; {
		case token[0] == '[' || token[0] == '{':
			open = append(open, token[0])
		case token[0] == ']' || token[0] == '}':
			open = open[:max(len(open)-1, 0)]
		case token[0] == '\n' && bytes.HasSuffix(open, []byte("{")):
			addition = "a line break between { and }"
		case token[0] == ',':
			addition = "a comma before }"
		case token[0] == ':' && !secondsPattern().Match(token):
			addition = "a time without seconds"
		case newEscapePattern().Match(token):
			addition = "the escape sequences e and x"
		}
		if addition != "" {
			line := 1 + bytes.Count(content[:start], []byte("\n"))
			return newSyntaxError(content, line, "Restate reads TOML 1.0, which does not allow "+addition)
		}
	}
}
