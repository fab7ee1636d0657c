// Package format turns reports and answers into what people and machines read: one format in a file.
//
// Every text that comes from a capture passes through Clean or EscapeJSON before it is printed. Both are in this file.
package format

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// longest bounds a text from a capture, in bytes. What a person can use is much shorter.
const longest = 8 << 10

// Clean makes a text from a capture safe for a terminal, a web page and one line. What could move the cursor, break the line,
// change the direction of writing or hide itself becomes an escape such as \n, \x1b or \u202e, and so do bytes that are not
// UTF-8. The hard spaces of untrusted texts stay. What the log of a GitHub workflow takes for a command ("::name::" at the start of a line, "##[name]" anywhere) is
// broken up by an escape. A text of unreasonable length is cut in the middle.
func Clean(text string) string {
	if len(text) > longest {
		text = text[:longest/2] + "…" + text[len(text)-longest/2:]
	}
	if isCommand(text) {
		text = workflowCommand().ReplaceAllString(text, `${1}\x3a:${2}`)
		text = strings.ReplaceAll(text, legacyCommand, `#\x23[`)
	}
	if utf8.ValidString(text) && !strings.ContainsFunc(text, harmful) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], string(r)):
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case harmful(r):
			escape := strconv.QuoteRuneToASCII(r)
			b.WriteString(escape[1 : len(escape)-1])
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// legacyCommand starts a command in the log of a GitHub workflow, wherever it stands.
const legacyCommand = "##["

// workflowCommand finds "::name" where a line may start: a long text is broken at its spaces.
var workflowCommand = text.LazyRegexp(`(^|\s)::([A-Za-z])`)

func isCommand(text string) bool {
	return strings.Count(text, "::") > 1 && workflowCommand().MatchString(text) || strings.Contains(text, legacyCommand)
}

// harmful reports whether a character does anything but show itself. Private use areas do, and all spaces but the common and the hard one.
func harmful(r rune) bool {
	return r < ' ' || r > '~' && string(r) != text.HardSpace && (!strconv.IsPrint(r) || text.Invisible(r))
}

// EscapeJSON escapes in a JSON text what Clean would, in the way of JSON: readers get the same values.
func EscapeJSON(text []byte) []byte {
	text = bytes.ReplaceAll(text, []byte(legacyCommand), []byte(`\u0023#[`))
	escape := func(r rune) bool { return r != '\n' && harmful(r) }
	if !bytes.ContainsFunc(text, escape) {
		return text
	}
	var b bytes.Buffer
	for _, r := range string(text) {
		if !escape(r) {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.Encode([]rune{r}) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.Bytes()
}

// MarshalJSON is json.MarshalIndent with the characters of EscapeJSON escaped, and those of HTML as they are.
func MarshalJSON(value any, prefix, indent string) ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent(prefix, indent)
	err := encoder.Encode(value)
	return EscapeJSON(bytes.TrimSuffix(b.Bytes(), []byte("\n"))), err
}

// EncodeJSON writes a value as every JSON report is written: indented by two spaces, with a newline at the end.
func EncodeJSON(w io.Writer, value any) error {
	text, err := MarshalJSON(value, "", "  ")
	if err != nil {
		return err
	}
	_, err = w.Write(append(text, '\n'))
	return err
}

// cleaned is a copy of a value in which Clean was applied to every text. Unexported fields stay as they are.
func cleaned[T any](value *T) *T {
	result := *value
	cleanIn(reflect.ValueOf(&result).Elem())
	return &result
}

func cleanIn(v reflect.Value) {
	switch v.Type() {
	case reflect.TypeFor[*text.Source](), reflect.TypeFor[*snapshots.Snapshot](), reflect.TypeFor[text.Untrusted](): // nothing of them is printed as it is
		return
	case reflect.TypeFor[[]cluster.NodeID](): // no text, and a large difference has a million
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(Clean(v.String()))
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanSet() {
				cleanIn(field)
			}
		}
	case reflect.Slice:
		list := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(list, v)
		for i := range list.Len() {
			cleanIn(list.Index(i))
		}
		if !v.IsNil() {
			v.Set(list)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			target := reflect.New(v.Type().Elem())
			target.Elem().Set(v.Elem())
			cleanIn(target.Elem())
			v.Set(target)
		}
	}
}
