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

	"restate-lint/snapshots/text"
)

// A Value is one value of the metadata store, printed.
type Value struct {
	// Version is that within the value; 0 if there is none to be read.
	Version uint32
	Text    []byte
	// Err says why the text breaks off; nil when it is whole.
	Err error
}

// budget bounds the text of a payload of n bytes. Restate's own values become three to fifteen times larger; but parts of
// a value may be shared, and a text that is printed by them can grow beyond all bounds.
func budget(n int) int { return 64*n + 64<<10 }

// maxDepth is the deepest nesting that is printed; Restate's own values stay below 20.
const maxDepth = 128

var (
	errBudget  = errors.New("the value is more than 64 times larger than it is stored: Restate writes no such thing")
	errTooDeep = errors.New("the value is nested deeper than " + strconv.Itoa(maxDepth) + " levels")
)

// versionKey is the field that is printed first.
const versionKey = "version"

// A printer prints a value, up to some bytes.
type printer struct {
	out  []byte
	most int
}

// list prints an object or an array of n elements, each on a line of its own.
func (p *printer) list(brackets string, n, depth int, element func(i int) error) error {
	if depth == maxDepth {
		return errTooDeep
	}
	p.out = append(p.out, brackets[0])
	for i := range n {
		if i > 0 {
			p.out = append(p.out, ',')
		}
		p.line(depth + 1)
		if len(p.out) > p.most {
			return errBudget
		}
		if err := element(i); err != nil {
			return err
		}
	}
	if n > 0 {
		p.line(depth)
	}
	p.out = append(p.out, brackets[1])
	return nil
}

func (p *printer) line(depth int) {
	p.out = append(p.out, '\n')
	for range depth {
		p.out = append(p.out, "  "...)
	}
}

// appendFloat prints a number as Rust's serde_json does: in the shortest form that reads back the same, always with a
// fraction or an exponent; what is not finite is null.
func appendFloat(out []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(out, "null"...)
	}
	mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(f, 'e', -1, 64), "e")
	scale, _ := strconv.Atoi(exponent)
	if scale < -5 || scale > 15 {
		return fmt.Appendf(out, "%se%d", mantissa, scale)
	}
	text := strconv.FormatFloat(f, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return append(out, text...)
}

// appendString prints a string with its quotes.
func appendString[T string | []byte](out []byte, text T) []byte {
	out = append(out, '"')
	for i := range len(text) {
		switch c := text[i]; {
		case c == '"' || c == '\\':
			out = append(out, '\\', c)
		case c >= ' ':
			out = append(out, c)
		case c >= '\b' && c <= '\r' && c != '\v':
			out = append(out, '\\', "btn.fr"[c-'\b'])
		default:
			out = fmt.Appendf(out, `\u%04x`, c)
		}
	}
	return append(out, '"')
}

// FromJSON prints a document, however it is laid out. Of a key that stands twice the first value is printed.
func FromJSON(document []byte) (*Value, error) {
	if !json.Valid(document) { // which gjson would find out recursively
		return nil, text.ErrNotJSON
	}
	root, p := gjson.ParseBytes(document), printer{most: budget(len(document))}
	if !root.IsObject() {
		return nil, errors.New("the value is no JSON object")
	}
	if err := p.json(root, 0); err != nil {
		return nil, err
	}
	return &Value{Version: uint32(min(root.Get(versionKey).Uint(), math.MaxUint32)), Text: append(p.out, '\n')}, nil
}

func (p *printer) json(value gjson.Result, depth int) error {
	switch {
	case value.IsObject():
		fields := make([][2]gjson.Result, 0, 8)
		for name, field := range value.ForEach {
			fields = append(fields, [2]gjson.Result{name, field})
		}
		slices.SortStableFunc(fields, func(a, b [2]gjson.Result) int { return cmp.Compare(a[0].Str, b[0].Str) })
		fields = slices.CompactFunc(fields, func(a, b [2]gjson.Result) bool { return a[0].Str == b[0].Str })
		if i := slices.IndexFunc(fields, func(f [2]gjson.Result) bool { return f[0].Str == versionKey }); i > 0 && depth == 0 {
			version := fields[i]
			copy(fields[1:], fields[:i])
			fields[0] = version
		}
		return p.list("{}", len(fields), depth, func(i int) error {
			p.out = append(appendString(p.out, fields[i][0].Str), ": "...)
			return p.json(fields[i][1], depth+1)
		})
	case value.IsArray():
		elements := value.Array()
		return p.list("[]", len(elements), depth, func(i int) error { return p.json(elements[i], depth+1) })
	case value.Type == gjson.String:
		p.out = appendString(p.out, value.Str)
	case value.Type == gjson.Number:
		p.out = appendNumber(p.out, value.Raw)
	default:
		p.out = append(p.out, value.Raw...)
	}
	return nil
}

// appendNumber prints a number as one that was read into 64 bits: an integer exactly, everything else as a float.
func appendNumber(out []byte, raw string) []byte {
	_, signed := strconv.ParseInt(raw, 10, 64)
	_, unsigned := strconv.ParseUint(raw, 10, 64)
	if (signed == nil || unsigned == nil) && raw != "-0" {
		return append(out, raw...)
	}
	f, err := strconv.ParseFloat(raw, 64)
	if err != nil {
		return append(out, raw...) // beyond all numbers: there is no other way to write it
	}
	return appendFloat(out, f)
}
