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

// An OddityKind is a way in which a value is not what Restate writes.
type OddityKind uint8

// The kinds of oddities.
const (
	// DuplicateKey: an object has the same key twice; the first value is used.
	DuplicateKey OddityKind = iota + 1
	// ControlCharacter: a string has a raw control character, which JSON forbids and restatectl never prints.
	ControlCharacter
	// InvalidUTF8: the text is not UTF-8.
	InvalidUTF8
	// ForeignText: something that is not JSON stands before a document, such as log lines.
	ForeignText
	// RoundedNumber: an integer was rewritten by a tool that computes in 64-bit floats (jq up to 1.6, JavaScript).
	RoundedNumber
	// UnknownValue: an enumeration has a spelling that is not known; perhaps a newer Restate wrote it.
	UnknownValue
	// InvalidValue: a value is missing, of the wrong type, out of range or otherwise impossible.
	InvalidValue
)

// An Anomaly is a value that is not as Restate writes it. Reading goes on behind it.
type Anomaly struct {
	Kind OddityKind
	At   Position
	// What names the value in Restate's words, such as "storage state of N3".
	What string
	// Value is what stands there, shortened.
	Value string
	// Want is what belongs there.
	Want string
}

// MaxOddities bounds a list of oddities.
const MaxOddities = 10_000

// ErrNotJSON is what is wrong with a value that cannot be parsed.
var ErrNotJSON = errors.New("not valid JSON")

// A Value is one JSON value of a source, with its place and its name. What is odd about it is added to a list. Its Index counts from the start of the source.
type Value struct {
	gjson.Result

	what, of     string // its name in Restate's words: "name" and " of N1"
	parent, step string // its JSON pointer, relative to its document
	optional     bool   // nothing is odd if it is missing or null
	source       *Source
	oddities     *[]Anomaly
	row          *Row // that it is in; nil in a document
}

// Parse validates the text of a value at an offset. Raw control characters in strings are tolerated, as an oddity.
func Parse(raw []byte, source *Source, offset int64, pointer, what string, oddities *[]Anomaly) (Value, error) {
	v := Value{parent: pointer, what: what, source: source, oddities: oddities}
	if !utf8.Valid(raw) {
		at := 0
		for r, size := utf8.DecodeRune(raw); r != utf8.RuneError || size > 1; r, size = utf8.DecodeRune(raw[at:]) {
			at += size
		}
		v.Add(Anomaly{Kind: InvalidUTF8, At: source.At(offset+int64(at), pointer), Value: strconv.QuoteToASCII(string(raw[at : at+1])), Want: "UTF-8"})
	}
	if !gjson.ValidBytes(raw) {
		clean, at := blankControls(raw)
		if at < 0 || !gjson.ValidBytes(clean) {
			return v, ErrNotJSON
		}
		raw = clean
		v.Add(Anomaly{Kind: ControlCharacter, At: source.At(offset+int64(at), pointer), Want: "an escape such as \\u001b"})
	}
	v.Result = gjson.ParseBytes(raw)
	v.Index += int(offset)
	return v, nil
}

// blankControls returns a copy in which raw control characters inside strings are spaces, so that all offsets stay, and the
// place of the first one, or -1.
func blankControls(raw []byte) (clean []byte, first int) {
	clean, first = bytes.Clone(raw), -1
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

// Pointer is the JSON pointer of the value, relative to its document.
func (v Value) Pointer() string { return v.parent + EscapePointer(v.step) }

// At is the position of the value, or of the row that it is in.
func (v Value) At() Position {
	if v.InRow() {
		return v.source.At(int64(v.row.Index), "/"+strconv.Itoa(v.row.number))
	}
	return v.source.At(int64(v.Index), v.Pointer())
}

// Name is what the value is in Restate's words, such as "storage state of N3".
func (v Value) Name() string { return v.what + v.of }

// Called is the value under another name.
func (v Value) Called(what string) Value {
	v.what, v.of = what, ""
	return v
}

// InRow reports whether the value is from a table. Tables print ids, lists and properties as texts.
func (v Value) InRow() bool { return v.row != nil }

// IsNull reports whether the value is missing or null.
func (v Value) IsNull() bool { return v.Type == gjson.Null }

// LeftOut reports whether the value is missing or null, and may be. Whatever is read of it is then the zero value.
func (v Value) LeftOut() bool { return v.optional && v.IsNull() }

// Add notes an oddity: at the value and with its name where it states neither.
func (v Value) Add(oddity Anomaly) {
	if v.InRow() {
		v.row.Problems = append(v.row.Problems, v.what+" is "+oddity.Value)
		return
	}
	if len(*v.oddities) == MaxOddities {
		return
	}
	if oddity.At.Source == nil {
		oddity.At = v.At()
	}
	if oddity.What == "" {
		oddity.What = v.Name()
	}
	*v.oddities = append(*v.oddities, oddity)
}

// Invalid notes that something else belongs here, unless the value was left out.
func (v Value) Invalid(want string) {
	if !v.LeftOut() {
		v.Add(Anomaly{Kind: InvalidValue, Value: Shown(v.Result), Want: want})
	}
}

// Shown is a value as it stands in the text, shortened. No line is broken within it.
func Shown(result gjson.Result) string {
	const most = 80
	raw := result.Raw
	switch {
	case raw == "":
		return "nothing"
	case result.Type == gjson.JSON:
		raw = result.Get("@ugly").Raw // the same however it is printed
	}
	return hold.Replace(Shorten(raw, most))
}

// child is a value within v, whose pointer begins with parent.
func (v Value) child(result gjson.Result, parent, step string) Value {
	v.Result, v.optional = result, false
	v.parent, v.step = parent, step
	return v
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// EscapePointer makes a name a step of a JSON pointer.
func EscapePointer(step string) string { return pointerEscapes.Replace(step) }

// Find returns what is at a path of names, such as "metadata.id". Nothing odd about the way there is noted.
func (v Value) Find(path string) Value {
	return v.child(v.Get(path), v.Pointer()+"/"+strings.ReplaceAll(path, ".", "/"), "")
}

// Kept is a string that outlives its document, shortened.
func Kept(s string) Untrusted { return Untrusted(strings.Clone(Shorten(s, longest))) }

// An Object is the fields of a JSON object, the first one of each name.
type Object struct {
	Value
	// Found is false where the value is no object. All its fields are left out then.
	Found bool
	// Of ends the names of its fields: " of N1".
	Of string

	inside string // begins their pointers
	fields []field
}

type field struct {
	name  string
	value gjson.Result
}

// Object returns the fields of v. There are none, with an oddity, when v is not an object. A row is flat: its columns are the fields of every object in it.
func (v Value) Object() *Object {
	o := &Object{Value: v} // small enough to be inlined, so that most objects need no memory of their own
	o.read()
	return o
}

func (o *Object) read() {
	o.Found, o.Of = o.IsObject() || o.InRow() && !o.IsNull(), o.of
	if o.InRow() || o.LeftOut() {
		return
	}
	o.inside = o.Pointer() + "/"
	if !o.Found {
		o.Invalid("an object")
		return
	}
	fields, seen := make([]field, 0, 16), make(map[string]bool)
	for key, result := range o.ForEach {
		if len(fields) == MaxElements {
			o.Invalid(fmt.Sprintf("an object of at most %d fields", MaxElements))
			break
		}
		if seen[key.Str] {
			o.child(key, o.inside, key.Str).Add(Anomaly{Kind: DuplicateKey, Value: strconv.Quote(key.Str)})
		} else {
			seen[key.Str], fields = true, append(fields, field{key.Str, result})
		}
	}
	o.fields = append([]field(nil), fields...)
}

// NewObject returns an object whose fields are added one by one.
func NewObject(source *Source, offset int64, pointer, what string, oddities *[]Anomaly) *Object {
	v := Value{Result: gjson.Result{Index: int(offset)}, parent: pointer, what: what, source: source, oddities: oddities}
	return &Object{Value: v, Found: true, inside: pointer + "/"}
}

// Set adds a field.
func (o *Object) Set(name string, value gjson.Result) {
	if o.fields == nil {
		o.fields = make([]field, 0, 8)
	}
	o.fields = append(o.fields, field{name, value})
}

// All yields the fields by their names.
func (o *Object) All() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		for _, f := range o.fields {
			if !yield(f.name, o.child(f.value, o.inside, f.name)) {
				return
			}
		}
	}
}

// find returns a field. One that is missing is a null at the place of the object.
func (o *Object) find(name string) gjson.Result {
	for i := range o.fields {
		if o.fields[i].name == name {
			return o.fields[i].value
		}
	}
	return gjson.Result{Index: o.Index}
}

// Get returns the named field under a name in Restate's words. Of a row, it is the column that stands for the field.
func (o *Object) Get(name, what string) Value {
	if o.InRow() {
		v := o.row.Cell(cmp.Or(o.row.Columns[[2]string{o.step, name}], name))
		v.step = name
		return v
	}
	v := o.child(o.find(name), o.inside, name)
	v.what, v.of = what, o.Of
	v.optional = !o.Found
	return v
}

// Optional returns a field that may be left out. If it is there, it sets where, unless at is nil.
func (o *Object) Optional(name, what string, at *Position) Value {
	v := o.Get(name, what)
	v.optional = true
	if at != nil && !v.IsNull() {
		*at = v.At()
	}
	return v
}

// Columns has the columns of a table for fields of a document.
type Columns map[[2]string]string

// A Row of a table is read like the entry of a document that it repeats. Every column may be left out, and a wrong value is no oddity but a problem.
type Row struct {
	Object
	// Columns are those that are not called like their fields, by the object and the field. The row itself has no name.
	Columns  Columns
	Problems []string

	number int
}

// maxColumns bounds those of a row.
const maxColumns = 1000

// Read consumes the value that comes next as the row of this number. Found is false if it is no valid object. It reports whether the row before had
// the same columns, as most have.
func (r *Row) Read(w *Scanner, source *Source, number int) (same bool, err error) {
	w.Peek()
	before := r.fields
	r.Object = Object{Value: Value{Result: gjson.Result{Index: int(w.Offset())}, source: source, row: r}, Found: true, fields: before[:0]}
	r.number, r.Problems = number, nil
	same = true
	add := func(name string, value gjson.Result) bool {
		same = same && len(r.fields) < len(before) && before[len(r.fields)].name == name
		r.Set(name, value)
		return len(r.fields) < maxColumns
	}
	if length := plainRow(w.Ahead(1), add); length > 0 {
		w.Advance(length)
	} else {
		var raw []byte
		raw, _, err = w.Value()
		row := gjson.ParseBytes(raw)
		r.fields, r.Found = r.fields[:0], row.IsObject() && gjson.Valid(row.Raw)
		row.ForEach(func(name, value gjson.Result) bool { return add(name.Str, value) })
	}
	return same && len(r.fields) == len(before), err
}

// Cell returns the value of a column.
func (r *Row) Cell(column string) Value {
	return Value{Result: r.find(column), what: column, optional: true, source: r.source, row: r}
}

// Elements yields the elements of v; none, with an oddity, when v is not an array.
func (v Value) Elements(most int) iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if !v.IsArray() {
			v.Invalid("an array")
			return
		}
		inside, i := v.Pointer()+"/", 0
		v.ForEach(func(_, result gjson.Result) bool {
			if i == most {
				v.Invalid(fmt.Sprintf("an array of at most %d elements", most))
				return false
			}
			i++
			return yield(v.child(result, inside, strconv.Itoa(i-1)))
		})
	}
}

// Two returns the elements of an array that has exactly two.
func (v Value) Two() (two [2]gjson.Result, ok bool) {
	n := 0
	v.ForEach(func(_, result gjson.Result) bool {
		two[n%2] = result
		n++
		return n < 3
	})
	return two, n == 2 && v.IsArray()
}

// Pair returns the two elements of v, which is how Restate prints an entry of a map.
func (v Value) Pair() (first, second Value, ok bool) {
	two, ok := v.Two()
	if !ok {
		v.Invalid("a pair [key, value]")
		return v, v, false
	}
	inside := v.Pointer() + "/"
	return v.child(two[0], inside, "0"), v.child(two[1], inside, "1"), true
}

// Quoted returns the fields of the JSON object that v holds as a string. What is odd about them is noted at its place in the string.
func (v Value) Quoted() (*Object, error) {
	if strings.Count(v.Str, "[")+strings.Count(v.Str, "{") > maxDepth { // gjson validates recursively
		return nil, ErrTooDeep
	}
	var oddities []Anomaly
	inner, err := Parse([]byte(v.Str), v.source, 0, v.Pointer(), v.Name(), &oddities)
	if err != nil {
		return nil, fmt.Errorf("%q is not JSON", Shorten(v.Str, 80))
	}
	if !inner.IsObject() {
		return nil, fmt.Errorf("%s is not an object", Shown(inner.Result))
	}
	o := inner.Object()
	for _, oddity := range oddities {
		oddity.At = v.source.At(int64(v.Index+EscapedOffset(v.Raw, int(oddity.At.Offset))), v.Pointer())
		v.Add(oddity)
	}
	return o, nil
}

// UpTo returns an integer of 0 to most; ok is false, with an oddity, when v is none.
func (v Value) UpTo(most uint64) (n uint64, ok bool) {
	n, rounded, ok := ParseUint(v.Result)
	switch {
	case v.LeftOut():
	case !ok || n > most || rounded && v.InRow():
		v.Invalid("an integer of 0 to " + strconv.FormatUint(most, 10))
		return 0, false
	case rounded:
		v.Add(Anomaly{Kind: RoundedNumber, Value: Shown(v.Result)})
	}
	return n, ok
}

// Uint returns an integer that fits its type; 0, with an oddity, when v is none.
func Uint[T ~uint16 | ~uint32 | ~uint64](v Value) T {
	n, _ := v.UpTo(uint64(^T(0)))
	return T(n)
}

// Exact reads an integer of 0 to most that nobody has rounded.
func Exact(result gjson.Result, most uint64) (n uint64, ok bool) {
	n, rounded, ok := ParseUint(result)
	return n, ok && !rounded && n <= most
}

// ParseUint reads an exact integer. A number that only a float could have become, such as 1.8446744073709552e19, is taken at its
// value, saturated, and marked as rounded.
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

// LooksRounded reports whether an integer beyond 2^53 is what a 64-bit float of its size would be, printed in full or in its
// shortest form. One number may look so by chance (1 in 1,000); all numbers of a document do not.
func LooksRounded(n uint64) bool {
	f := float64(n)
	return n > 1<<53 && (f < 1<<64 && uint64(f) == n || strconv.FormatFloat(f, 'f', -1, 64) == strconv.FormatUint(n, 10))
}

// ReportRounded marks the large integers of a document as rounded when every one of them looks so.
func ReportRounded(numbers ...Value) {
	var large []Value
	for _, v := range numbers {
		n, rounded, ok := ParseUint(v.Result)
		switch {
		case !ok || rounded || n <= 1<<53: // rounded ones are reported already
		case !LooksRounded(n):
			return
		default:
			large = append(large, v)
		}
	}
	for _, v := range large {
		v.Add(Anomaly{Kind: RoundedNumber, Value: Shown(v.Result)})
	}
}

// Flag returns true or false; with an oddity when v is neither.
func (v Value) Flag() bool {
	if !v.IsBool() {
		v.Invalid("true or false")
	}
	return v.Bool()
}

// isString reports whether v is one, with an oddity if not.
func (v Value) isString() bool {
	if v.Type != gjson.String {
		v.Invalid("a string")
	}
	return v.Type == gjson.String
}

// Text returns a string, shortened; empty, with an oddity, when v is none.
func (v Value) Text() Untrusted {
	if !v.isString() {
		return ""
	}
	return Kept(v.Str)
}

// Word returns a short text in lower case, such as a state, as it may be printed.
func (v Value) Word() string {
	return Untrusted(strings.ToLower(Shorten(string(v.Text()), 64))).String()
}

// Parsed returns what a string stands for; the zero value, with an oddity, when it is not what is wanted.
func Parsed[T any](v Value, parse func(string) (T, error), want string) (parsed T) {
	if !v.isString() {
		return parsed
	}
	parsed, err := parse(Shorten(v.Str, longest))
	if err != nil {
		v.Invalid(want)
	}
	return parsed
}

// Enum returns a string, with an oddity when it is not one of the known ones. Tables spell them in any case, and say what the node knows.
func Enum[T ~string](v Value, known []T, leftOut T) T {
	switch {
	case v.InRow() || v.LeftOut():
		return cmp.Or(T(v.Word()), leftOut)
	case !v.isString():
		return ""
	}
	list := make([]string, len(known))
	for i, word := range known {
		if T(v.Str) == word {
			return word
		}
		list[i] = string(word)
	}
	v.Add(Anomaly{Kind: UnknownValue, Value: v.Text().Quoted(), Want: "one of " + strings.Join(list, ", ")})
	return T(v.Text().String())
}
