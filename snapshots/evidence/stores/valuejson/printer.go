package valuejson

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/internal/sorted"
	"restate-lint/snapshots/text"
)

// A Value is a metadata value rendered as JSON.
type Value struct {
	Text []byte
	// Err is the reason why Text is truncated; nil if Text is complete.
	Err error
}

// maxOutputSize returns the limit, in bytes, on the JSON rendering of a payload of n bytes. Real
// values grow by a factor of 3 to 15, but a FlexBuffers value with shared children can grow
// exponentially.
func maxOutputSize(n int) int { return 64*n + 64<<10 }

// maxDepth is the maximum nesting depth that is rendered. Real values stay below 20.
const maxDepth = 128

var (
	errOutputTooLarge = errors.New(
		"the value expands to more than 64 times its stored size, which no value of Restate does")
	errTooDeep = errors.New("the value is nested deeper than " + strconv.Itoa(maxDepth) + " levels")
)

// versionKey is the top-level field that restatectl prints first.
const versionKey = "version"

// A printer writes indented JSON to a buffer, up to a size limit.
type printer struct {
	out      []byte
	maxBytes int
}

// writeContainer writes a JSON object or array with count elements, one per line. brackets is "{}"
// or "[]", and element writes the element at index i.
func (p *printer) writeContainer(brackets string, count, depth int, element func(i int) error) error {
	if depth == maxDepth {
		return errTooDeep
	}
	p.out = append(p.out, brackets[0])
	for i := range count {
		if i > 0 {
			p.out = append(p.out, ',')
		}
		p.writeNewline(depth + 1)
		if len(p.out) > p.maxBytes {
			return errOutputTooLarge
		}
		if err := element(i); err != nil {
			return err
		}
	}
	if count > 0 {
		p.writeNewline(depth)
	}
	p.out = append(p.out, brackets[1])
	return nil
}

func (p *printer) writeNewline(depth int) {
	p.out = append(p.out, '\n')
	for range depth {
		p.out = append(p.out, "  "...)
	}
}

// appendFloat formats number as Rust's serde_json does: in the shortest form that round-trips,
// always with a fraction or an exponent. NaN and infinities become null.
func appendFloat(out []byte, number float64) []byte {
	if math.IsNaN(number) || math.IsInf(number, 0) {
		return append(out, "null"...)
	}
	mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(number, 'e', -1, 64), "e")
	scale, _ := strconv.Atoi(exponent)
	if scale < -5 || scale > 15 {
		return fmt.Appendf(out, "%se%d", mantissa, scale)
	}
	text := strconv.FormatFloat(number, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return append(out, text...)
}

// appendString appends text as a quoted JSON string, escaped as serde_json does.
func appendString[T string | []byte](out []byte, text T) []byte {
	out = append(out, '"')
	for i := range len(text) {
		switch c := text[i]; {
		case c == '"' || c == '\\':
			out = append(out, '\\', c)
		case c >= ' ':
			out = append(out, c)
		case c >= '\b' && c <= '\r' && c != '\v':
			const escapeLetters = "btn.fr" // of the consecutive bytes \b to \r; JSON has no \v
			out = append(out, '\\', escapeLetters[c-'\b'])
		default:
			out = fmt.Appendf(out, `\u%04x`, c)
		}
	}
	return append(out, '"')
}

// FromJSON reformats a JSON object as restatectl would print it. For a duplicate key, it keeps the
// first value. It returns an error if document is not a JSON object, or exceeds the depth or size
// limit.
func FromJSON(document []byte) (*Value, error) {
	if !json.Valid(document) { // gjson's validator recurses without a depth limit
		return nil, text.ErrNotJSON
	}
	root := gjson.ParseBytes(document)
	p := printer{maxBytes: maxOutputSize(len(document))}
	if !root.IsObject() {
		return nil, errors.New("the value is not a JSON object")
	}
	if err := p.writeJSON(root, 0); err != nil {
		return nil, err
	}
	return &Value{Text: append(p.out, '\n')}, nil
}

func (p *printer) writeJSON(value gjson.Result, depth int) error {
	switch {
	case value.IsObject():
		fields := make([]jsonField, 0, 8)
		for name, field := range value.ForEach {
			fields = append(fields, jsonField{name.Str, field})
		}
		fields = sortFields(fields, depth == 0)
		return p.writeContainer("{}", len(fields), depth, func(i int) error {
			p.out = append(appendString(p.out, fields[i].name), ": "...)
			return p.writeJSON(fields[i].value, depth+1)
		})
	case value.IsArray():
		elements := value.Array()
		return p.writeContainer("[]", len(elements), depth, func(i int) error {
			return p.writeJSON(elements[i], depth+1)
		})
	case value.Type == gjson.String:
		p.out = appendString(p.out, value.Str)
	case value.Type == gjson.Number:
		p.out = appendNumber(p.out, value.Raw)
	default:
		p.out = append(p.out, value.Raw...)
	}
	return nil
}

type jsonField struct {
	name  string
	value gjson.Result
}

// sortFields sorts fields in place as restatectl does, and keeps the first field of each name.
func sortFields(fields []jsonField, isRoot bool) []jsonField {
	fields = sorted.Unique(fields, func(a, b jsonField) int { return cmp.Compare(a.name, b.name) })
	if i := slices.IndexFunc(fields, func(f jsonField) bool { return f.name == versionKey }); i > 0 && isRoot {
		version := fields[i]
		copy(fields[1:], fields[:i])
		fields[0] = version
	}
	return fields
}

// appendNumber normalizes the JSON number raw: an integer that fits in 64 bits is kept exactly, and
// any other number is formatted as a float64.
func appendNumber(out []byte, raw string) []byte {
	_, intErr := strconv.ParseInt(raw, 10, 64)
	_, uintErr := strconv.ParseUint(raw, 10, 64)
	isInteger := intErr == nil || uintErr == nil
	if isInteger && raw != "-0" {
		return append(out, raw...)
	}
	f, err := strconv.ParseFloat(raw, 64)
	if err != nil {
		return append(out, raw...) // out of range for float64, so keep the original text
	}
	return appendFloat(out, f)
}
