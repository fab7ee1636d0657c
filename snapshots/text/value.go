package text

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// An AnomalyKind classifies how a value differs from what Restate writes.
type AnomalyKind uint8

// The kinds of anomalies.
const (
	// DuplicateKey means that an object repeats a key. The first value is used.
	DuplicateKey AnomalyKind = iota + 1
	// ControlCharacter means that a string contains a raw control character, which JSON forbids and
	// restatectl never prints.
	ControlCharacter
	// InvalidUTF8 means that the text is not valid UTF-8.
	InvalidUTF8
	// RoundedNumber means that an integer was rewritten by a tool that uses 64-bit floats, such as
	// JavaScript or jq up to 1.6.
	RoundedNumber
	// UnknownValue means that an enum has an unrecognized value, perhaps from a newer Restate.
	UnknownValue
	// InvalidValue means that a value is missing, of the wrong type, out of range or otherwise
	// impossible.
	InvalidValue
)

// An Anomaly is a value that Restate would not have written. It does not stop parsing.
type Anomaly struct {
	Kind AnomalyKind
	Pos  Position
	// Subject names the value in Restate's terms, such as "storage state of N3".
	Subject string
	// Value is the offending text, truncated.
	Value string
	// Expected describes a valid value, such as "an array".
	Expected string
}

// MaxAnomalies limits the length of a list of anomalies. Further anomalies are dropped.
const MaxAnomalies = 10_000

// ErrNotJSON is returned by Parse for text that is not valid JSON.
var ErrNotJSON = errors.New("not valid JSON")

// A Value is a JSON value with its source position and a name for messages. Its decoding methods
// append anomalies to the list that was passed to Parse. The embedded Index is a byte offset from
// the start of the source.
type Value struct {
	gjson.Result

	label, labelSuffix          string // name for messages, such as "name" and " of N1"
	pointerPrefix, pointerToken string // prefix and last token of the JSON pointer
	optional                    bool   // missing or null is not an anomaly
	source                      *Source
	anomalies                   *[]Anomaly
	row                         *Row // the enclosing table row; nil in a document
}

// Parse validates raw, which starts at offset in source, and returns it as a Value with the given
// JSON pointer and name. Invalid UTF-8 and raw control characters in strings are tolerated and
// appended to anomalies. Any other syntax error yields ErrNotJSON.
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

// WithName returns a copy of v with a different name for messages.
func (v Value) WithName(label string) Value {
	v.label, v.labelSuffix = label, ""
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

// AddAnomaly records an anomaly, using the position and name of v if the anomaly has none. For a
// table cell it adds to Row.Problems instead.
func (v Value) AddAnomaly(anomaly Anomaly) {
	if v.InRow() {
		v.row.Problems = append(v.row.Problems, v.label+" is "+anomaly.Value)
		return
	}
	if len(*v.anomalies) == MaxAnomalies {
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
	if !v.IsOmitted() {
		v.AddAnomaly(Anomaly{Kind: InvalidValue, Value: Excerpt(v.Result), Expected: want})
	}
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

// An Object gives access to the fields of a JSON object. Of duplicate keys, the first is used.
type Object struct {
	Value
	// Found is false if the value is not an object. All fields then count as omitted.
	Found bool
	// NameSuffix is appended to the names of the fields in messages, such as " of N1".
	NameSuffix string

	fieldPointerPrefix string // prefix of the fields' JSON pointers
	fields             []field
}

type field struct {
	name  string
	value gjson.Result
}

// Object returns the fields of v. If v is not an object, it records an anomaly and returns an
// Object without fields. Table rows are flat, so every object nested in a row has the row's columns
// as its fields.
func (v Value) Object() *Object {
	o := &Object{Value: v} // keep this function inlinable, so that most objects stay on the stack
	o.parseFields()
	return o
}

func (o *Object) parseFields() {
	isFilledCell := o.InRow() && !o.IsNull()
	o.Found = o.IsObject() || isFilledCell
	o.NameSuffix = o.labelSuffix
	if o.InRow() || o.IsOmitted() {
		return
	}
	o.fieldPointerPrefix = o.Pointer() + "/"
	if !o.Found {
		o.ReportInvalid("an object")
		return
	}
	fields := make([]field, 0, 16)
	seen := make(map[string]bool)
	for key, result := range o.ForEach {
		if len(fields) == MaxElements {
			o.ReportInvalid(fmt.Sprintf("an object of at most %d fields", MaxElements))
			break
		}
		if seen[key.Str] {
			duplicate := o.child(key, o.fieldPointerPrefix, key.Str)
			duplicate.AddAnomaly(Anomaly{Kind: DuplicateKey, Value: strconv.Quote(key.Str)})
		} else {
			seen[key.Str] = true
			fields = append(fields, field{key.Str, result})
		}
	}
	o.fields = append([]field(nil), fields...)
}

// NewObject returns an empty Object, to be filled with Set. The parameters are as for Parse.
func NewObject(source *Source, offset int64, pointer, label string, anomalies *[]Anomaly) *Object {
	v := Value{pointerPrefix: pointer, label: label, source: source, anomalies: anomalies}
	v.Index = int(offset)
	return &Object{Value: v, Found: true, fieldPointerPrefix: pointer + "/"}
}

// Set appends a field. It does not check for duplicates.
func (o *Object) Set(name string, value gjson.Result) {
	if o.fields == nil {
		o.fields = make([]field, 0, 8)
	}
	o.fields = append(o.fields, field{name, value})
}

// All iterates over the names and values of the fields, in document order.
func (o *Object) All() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		for _, f := range o.fields {
			if !yield(f.name, o.child(f.value, o.fieldPointerPrefix, f.name)) {
				return
			}
		}
	}
}

// find returns the named field, or a null at the object's offset if it is missing.
func (o *Object) find(name string) gjson.Result {
	for i := range o.fields {
		if o.fields[i].name == name {
			return o.fields[i].value
		}
	}
	return gjson.Result{Index: o.Index}
}

// Get returns the required field name, which messages will call label. In a table row it returns
// the column that corresponds to the field.
func (o *Object) Get(name, label string) Value {
	if o.InRow() {
		v := o.row.Cell(cmp.Or(o.row.Columns[[2]string{o.pointerToken, name}], name))
		v.pointerToken = name
		return v
	}
	v := o.child(o.find(name), o.fieldPointerPrefix, name)
	v.label, v.labelSuffix = label, o.NameSuffix
	v.optional = !o.Found
	return v
}

// Optional is like Get for a field that may be omitted. If the field is present and pos is not nil,
// it stores the field's position in *pos.
func (o *Object) Optional(name, label string, pos *Position) Value {
	v := o.Get(name, label)
	v.optional = true
	if pos != nil && !v.IsNull() {
		*pos = v.Pos()
	}
	return v
}

// A ColumnMap maps a document field, given as {parent field, field}, to the table column that holds
// the same value.
type ColumnMap map[[2]string]string

// A Row is a row of an SQL table that can be decoded like the document entry from which it derives.
// Every column is optional, and invalid values are recorded in Problems instead of as anomalies.
type Row struct {
	Object
	// Columns lists the columns whose names differ from those of their fields. The parent of a
	// top-level field is "".
	Columns  ColumnMap
	Problems []string

	number int
}

// maxColumns limits the number of columns read from one row.
const maxColumns = 1000

// Read consumes the next JSON value as the row with index number, and sets Found to whether it is a
// valid object. same reports whether the row has the same columns as the previous one, as most do.
func (r *Row) Read(scanner *Scanner, source *Source, number int) (same bool, err error) {
	scanner.Peek()
	before := r.fields
	r.Object = Object{
		Value:  Value{Result: gjson.Result{Index: int(scanner.Offset())}, source: source, row: r},
		Found:  true,
		fields: before[:0],
	}
	r.number = number
	r.Problems = nil
	same = true
	add := func(name string, value gjson.Result) bool {
		same = same && len(r.fields) < len(before) && before[len(r.fields)].name == name
		r.Set(name, value)
		return len(r.fields) < maxColumns
	}
	if length := scanFlatRow(scanner.Lookahead(1), add); length > 0 {
		scanner.Advance(length)
	} else {
		var raw []byte
		raw, _, err = scanner.ReadValue()
		row := gjson.ParseBytes(raw)
		r.fields = r.fields[:0]
		r.Found = row.IsObject() && gjson.Valid(row.Raw)
		row.ForEach(func(name, value gjson.Result) bool { return add(name.Str, value) })
	}
	return same && len(r.fields) == len(before), err
}

// Cell returns the value of column, which is null if the row lacks it.
func (r *Row) Cell(column string) Value {
	return Value{Result: r.find(column), label: column, optional: true, source: r.source, row: r}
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

// EmbeddedObject parses the string v as a JSON object, and fails if it is not one. Anomalies found
// while parsing are recorded at their position inside the string.
func (v Value) EmbeddedObject() (*Object, error) {
	// gjson validates recursively, so deep nesting would exhaust the stack.
	if strings.Count(v.Str, "[")+strings.Count(v.Str, "{") > maxDepth {
		return nil, errTooDeep
	}
	var anomalies []Anomaly
	inner, err := Parse([]byte(v.Str), v.source, 0, v.Pointer(), v.Name(), &anomalies)
	if err != nil {
		return nil, fmt.Errorf("expected JSON, but found the text %q", Truncate(v.Str, 80))
	}
	if !inner.IsObject() {
		return nil, fmt.Errorf("%s is not an object", Excerpt(inner.Result))
	}
	o := inner.Object()
	for _, anomaly := range anomalies {
		anomaly.Pos = v.source.Pos(int64(v.Index+escapedOffset(v.Raw, int(anomaly.Pos.Offset))), v.Pointer())
		v.AddAnomaly(anomaly)
	}
	return o, nil
}

// UintUpTo decodes an integer from 0 to limit. For any other value ok is false, and an anomaly is
// recorded unless v is omitted.
func (v Value) UintUpTo(limit uint64) (n uint64, ok bool) {
	if v.IsOmitted() {
		return 0, false
	}
	n, rounded, ok := ParseUint(v.Result)
	isRoundedCell := rounded && v.InRow() // a row has no list of anomalies
	switch {
	case !ok || n > limit || isRoundedCell:
		v.ReportInvalid("an integer from 0 to " + strconv.FormatUint(limit, 10))
		return 0, false
	case rounded:
		v.AddAnomaly(Anomaly{Kind: RoundedNumber, Value: Excerpt(v.Result)})
	}
	return n, ok
}

// Uint decodes an integer in the range of T. For any other value it returns 0, and records an
// anomaly unless v is omitted.
func Uint[T ~uint16 | ~uint32 | ~uint64](v Value) T {
	n, _ := v.UintUpTo(uint64(^T(0)))
	return T(n)
}

// ExactUint parses an integer from 0 to limit, and rejects one in floating-point notation. It
// records no anomaly.
func ExactUint(result gjson.Result, limit uint64) (n uint64, ok bool) {
	n, rounded, ok := ParseUint(result)
	return n, ok && !rounded && n <= limit
}

// ParseUint parses a JSON number as an unsigned integer. A large number in floating-point notation,
// such as 1.8446744073709552e19, is accepted with rounded set; 2^64 saturates to the largest
// uint64.
func ParseUint(result gjson.Result) (n uint64, rounded, ok bool) {
	if result.Type != gjson.Number {
		return 0, false, false
	}
	n, err := strconv.ParseUint(result.Raw, 10, 64)
	if err == nil {
		return n, false, true
	}
	f, err := strconv.ParseFloat(result.Raw, 64)
	switch {
	case err != nil || f < 1<<53 || f > 1<<64 || f != math.Trunc(f):
		return 0, false, false
	case f == 1<<64:
		return math.MaxUint64, true, true
	}
	return uint64(f), true, true
}

// LooksRounded reports whether n exceeds 2^53 and equals a 64-bit float, printed in full or in its
// shortest form. A single number does so by chance about once in 1,000, but not all numbers of a
// document.
func LooksRounded(n uint64) bool {
	if n <= 1<<53 {
		return false
	}
	f := float64(n)
	isExactFloat := f < 1<<64 && uint64(f) == n
	return isExactFloat || strconv.FormatFloat(f, 'f', -1, 64) == strconv.FormatUint(n, 10)
}

// ReportRounded records a RoundedNumber anomaly for each of the numbers above 2^53, provided that
// all of those look rounded.
func ReportRounded(numbers ...Value) {
	var large []Value
	for _, v := range numbers {
		n, rounded, ok := ParseUint(v.Result)
		if !ok || rounded || n <= 1<<53 {
			continue // UintUpTo reports invalid numbers and floating-point notation
		}
		if !LooksRounded(n) {
			return
		}
		large = append(large, v)
	}
	for _, v := range large {
		v.AddAnomaly(Anomaly{Kind: RoundedNumber, Value: Excerpt(v.Result)})
	}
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

// Enum decodes a string that should be one of known, and returns fallback if v is omitted. An
// unknown value is returned sanitized, with an UnknownValue anomaly. Table cells are converted to
// lower case and not validated, since a running node printed them.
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
