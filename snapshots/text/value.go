package text

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
)

// ErrNotJSON is returned by Parse for text that is not valid JSON.
var ErrNotJSON = errors.New("not valid JSON")

// A Value is a JSON value with its source position and a name for messages. Its decoding methods
// append an Anomaly, for each value that Restate would not have written, to the list that was
// passed to Parse. The field Index of the embedded gjson.Result is a byte offset from the start of
// the source.
type Value struct {
	gjson.Result

	label, labelSuffix          string // name for messages, such as "name" and " of N1"
	pointerPrefix, pointerToken string // prefix and last token of the JSON pointer
	optional                    bool   // missing or null is not an anomaly
	isIncidental                bool   // see Incidental
	source                      *Source
	anomalies                   *[]Anomaly
	row                         *Row // the enclosing table row; nil in a document
}

// Parse validates the JSON in raw, and returns it as a Value. offset is the byte offset of that
// JSON in the source, pointer is its JSON pointer, and label is its name in messages. Invalid UTF-8
// and unescaped control characters in strings are tolerated, and recorded in *anomalies. Any other
// syntax error yields ErrNotJSON.
func Parse(raw []byte, source *Source, offset int64, pointer, label string, anomalies *[]Anomaly) (Value, error) {
	v := Value{pointerPrefix: pointer, label: label, source: source, anomalies: anomalies}
	if !utf8.Valid(raw) {
		at := indexInvalidUTF8(raw)
		v.AddAnomaly(Anomaly{
			Kind:     InvalidUTF8,
			Pos:      source.Pos(offset+int64(at), pointer),
			Value:    strconv.QuoteToASCII(string(raw[at : at+1])),
			Expected: "UTF-8",
		})
	}
	if !gjson.ValidBytes(raw) {
		clean, at := replaceControlChars(raw)
		if at < 0 || !gjson.ValidBytes(clean) {
			return v, ErrNotJSON
		}
		raw = clean
		v.AddAnomaly(Anomaly{
			Kind:     ControlCharacter,
			Pos:      source.Pos(offset+int64(at), pointer),
			Expected: "an escape such as \\u001b",
		})
	}
	v.Result = gjson.ParseBytes(raw)
	v.Index += int(offset)
	return v, nil
}

// indexInvalidUTF8 returns the index of the first byte of raw that is not valid UTF-8, or len(raw).
func indexInvalidUTF8(raw []byte) (index int) {
	for {
		r, size := utf8.DecodeRune(raw[index:])
		if r == utf8.RuneError && size <= 1 {
			return index
		}
		index += size
	}
}

// replaceControlChars returns a copy of raw in which control characters inside strings are replaced
// by spaces, which preserves all offsets. first is the index of the first replacement, or -1.
func replaceControlChars(raw []byte) (clean []byte, first int) {
	clean = bytes.Clone(raw)
	first = -1
	inString, escaped := false, false
	for i, c := range clean {
		switch {
		case c < ' ' && inString:
			clean[i] = ' '
			if first < 0 {
				first = i
			}
			escaped = false
		case escaped:
			escaped = false
		case c == '\\' && inString:
			escaped = true
		case c == '"':
			inString = !inString
		}
	}
	return clean, first
}

// Pointer returns the JSON pointer of the value, relative to its document.
func (v Value) Pointer() string { return v.pointerPrefix + EscapePointer(v.pointerToken) }

// Pos returns the source position of the value or, for a table cell, of its row.
func (v Value) Pos() Position {
	if v.InRow() {
		return v.source.Pos(int64(v.row.Index), "/"+strconv.Itoa(v.row.number))
	}
	return v.source.Pos(int64(v.Index), v.Pointer())
}

// Name returns the name of the value for messages, such as "storage state of N3".
func (v Value) Name() string { return v.label + v.labelSuffix }

// WithName returns a copy of v with a different name for messages. The optional suffix, such as the
// id of a node, appears in messages too. It is ignored when repetitions of a mistake are grouped
// (see Anomaly.Family).
func (v Value) WithName(label string, suffix ...string) Value {
	v.label, v.labelSuffix = label, strings.Join(suffix, "")
	return v
}

// Incidental returns a copy of v whose anomalies are marked with Anomaly.IsIncidental.
func (v Value) Incidental() Value {
	v.isIncidental = true
	return v
}

// InRow reports whether the value is a cell of a table row. Tables print ids, lists and replication
// properties as strings.
func (v Value) InRow() bool { return v.row != nil }

// IsNull reports whether the value is missing or null.
func (v Value) IsNull() bool { return v.Type == gjson.Null }

// IsOmitted reports whether the value is optional and is missing or null. Decoding it yields the
// zero value and no anomaly.
func (v Value) IsOmitted() bool { return v.optional && v.IsNull() }

// AddAnomaly appends an anomaly to the list that was passed to Parse. If the anomaly lacks a
// position or a subject, it gets the position or the name of v. If v is a table cell, AddAnomaly
// appends a message to Row.Errors instead.
func (v Value) AddAnomaly(anomaly Anomaly) {
	if v.InRow() {
		v.row.Errors = append(v.row.Errors, v.label+" is "+anomaly.Value)
		return
	}
	anomaly.field, anomaly.IsIncidental = cmp.Or(anomaly.field, v.label), v.isIncidental
	if !lists.HasRoomFor(*v.anomalies, anomaly, MaxAnomalies, Anomaly.Family) {
		return
	}
	if anomaly.Pos.Source == nil {
		anomaly.Pos = v.Pos()
	}
	if anomaly.Subject == "" {
		anomaly.Subject = v.Name()
	}
	*v.anomalies = append(*v.anomalies, anomaly)
}

// ReportInvalid records an InvalidValue anomaly, unless v is omitted. want describes a valid value,
// such as "an array".
func (v Value) ReportInvalid(want string) {
	if v.IsOmitted() {
		return
	}
	anomaly := Anomaly{Kind: InvalidValue, Value: Excerpt(v.Result), Expected: want, valueType: TypeOf(v.Result)}
	if !v.Exists() {
		anomaly.MissingKey = v.pointerToken
	}
	v.AddAnomaly(anomaly)
}

// Excerpt formats a JSON value for messages: compacted, truncated to 80 bytes and with non-breaking
// spaces. A missing value yields "nothing".
func Excerpt(result gjson.Result) string {
	const limit = 80
	raw := result.Raw
	switch {
	case raw == "":
		return "nothing"
	case result.Type == gjson.JSON:
		raw = result.Get("@ugly").Raw // independent of indentation
	case result.Type == gjson.String && len(raw) > limit:
		return outputEscaper.Replace(Truncate(raw, limit-1)) + `"`
	}
	return outputEscaper.Replace(Truncate(raw, limit))
}

// child returns the Value for an element or field of v. Its JSON pointer is parent followed by
// token.
func (v Value) child(result gjson.Result, parent, token string) Value {
	v.Result = result
	v.optional = false
	v.pointerPrefix, v.pointerToken = parent, token
	return v
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// EscapePointer escapes a field name for use as a token of a JSON pointer (RFC 6901).
func EscapePointer(token string) string { return pointerEscapes.Replace(token) }

// Find returns the value at a dotted path such as "metadata.id", or a null value. It records no
// anomalies along the path.
func (v Value) Find(path string) Value {
	return v.child(v.Get(path), v.Pointer()+"/"+strings.ReplaceAll(path, ".", "/"), "")
}

// CloneUntrusted truncates s to 1 KiB and copies it, so that the result does not keep the
// document's buffer alive.
func CloneUntrusted(s string) Untrusted {
	return Untrusted(strings.Clone(Truncate(s, maxStringLength)))
}

// Elements iterates over up to limit elements of the array v. It records an anomaly if v is not an
// array or is longer.
func (v Value) Elements(limit int) iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if !v.IsArray() {
			v.ReportInvalid("an array")
			return
		}
		inside := v.Pointer() + "/"
		i := 0
		v.ForEach(func(_, result gjson.Result) bool {
			if i == limit {
				v.ReportInvalid(fmt.Sprintf("an array of at most %d elements", limit))
				return false
			}
			i++
			return yield(v.child(result, inside, strconv.Itoa(i-1)))
		})
	}
}

// TwoElements returns the elements of v if it is an array of exactly two. Unlike Pair, it records
// no anomaly.
func (v Value) TwoElements() (two [2]gjson.Result, ok bool) {
	n := 0
	v.ForEach(func(_, result gjson.Result) bool {
		two[n%2] = result
		n++
		return n < 3
	})
	return two, n == 2 && v.IsArray()
}

// Pair decodes [key, value], the form in which Restate prints a map entry. For any other value it
// records an anomaly and returns false.
func (v Value) Pair() (first, second Value, ok bool) {
	two, ok := v.TwoElements()
	if !ok {
		v.ReportInvalid("a pair [key, value]")
		return v, v, false
	}
	inside := v.Pointer() + "/"
	return v.child(two[0], inside, "0"), v.child(two[1], inside, "1"), true
}

// EmbeddedObject parses the string v as a JSON object, or returns nil if it is not one. Anomalies
// found while parsing are recorded at their position inside the string.
func (v Value) EmbeddedObject() *Object {
	// gjson validates recursively, so deep nesting would exhaust the stack.
	if strings.Count(v.Str, "[")+strings.Count(v.Str, "{") > maxDepth {
		return nil
	}
	var anomalies []Anomaly
	inner, err := Parse([]byte(v.Str), v.source, 0, v.Pointer(), v.Name(), &anomalies)
	if err != nil || !inner.IsObject() {
		return nil
	}
	o := inner.Object()
	for _, anomaly := range anomalies {
		anomaly.Pos = v.source.Pos(int64(v.Index+escapedOffset(v.Raw, int(anomaly.Pos.Offset))), v.Pointer())
		v.AddAnomaly(anomaly)
	}
	return o
}

// EmbeddedSyntaxError returns the source position and a description of the first syntax error in
// the JSON object that the string v contains. problem is "" if the string is valid JSON, or does
// not begin with "{".
func (v Value) EmbeddedSyntaxError() (pos Position, problem string) {
	syntax, ok := errors.AsType[*SyntaxError](FindSyntaxError([]byte(v.Str), 0))
	if !ok || !strings.HasPrefix(v.Str, "{") {
		return pos, ""
	}
	pos = v.source.Pos(int64(v.Index+escapedOffset(v.Raw, int(syntax.Offset))), v.Pointer())
	return pos, syntax.Describe(FromBytes("", []byte(v.Str)))
}

// CheckedBool decodes a boolean, and records an anomaly if v has another type.
func (v Value) CheckedBool() bool {
	if !v.IsBool() {
		v.ReportInvalid("true or false")
	}
	return v.Bool()
}

// checkString reports whether v is a string, and records an anomaly if it is not.
func (v Value) checkString() bool {
	if v.Type != gjson.String {
		v.ReportInvalid("a string")
	}
	return v.Type == gjson.String
}

// Text decodes a string, truncated to 1 KiB. For any other type it records an anomaly and returns
// "".
func (v Value) Text() Untrusted {
	if !v.checkString() {
		return ""
	}
	return CloneUntrusted(v.Str)
}

// LowerWord decodes a short string, such as a state, in lower case and sanitized for printing.
func (v Value) LowerWord() string {
	return Untrusted(strings.ToLower(Truncate(string(v.Text()), 64))).String()
}

// ParseString decodes the string v with parse. If v is not a string or parse fails, it records an
// anomaly; want describes a valid value.
func ParseString[T any](v Value, parse func(string) (T, error), want string) (parsed T) {
	if !v.checkString() {
		return parsed
	}
	parsed, err := parse(Truncate(v.Str, maxStringLength))
	if err != nil {
		v.ReportInvalid(want)
	}
	return parsed
}

// Enum decodes a string that should be one of the known values, and returns fallback if v is
// omitted. An unknown value is returned sanitized, with an UnknownValue anomaly. Table cells are
// converted to lower case and not validated, since a running node printed them.
func Enum[T ~string](v Value, known []T, fallback T) T {
	switch {
	case v.InRow() || v.IsOmitted():
		return cmp.Or(T(v.LowerWord()), fallback)
	case !v.checkString():
		return ""
	}
	list := make([]string, len(known))
	for i, word := range known {
		if T(v.Str) == word {
			return word
		}
		list[i] = string(word)
	}
	v.AddAnomaly(Anomaly{Kind: UnknownValue, Value: v.Text().Quoted(), Expected: "one of " + strings.Join(list, ", ")})
	return T(v.Text().String())
}
