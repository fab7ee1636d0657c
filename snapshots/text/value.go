package text

import (
	"bytes"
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

// An Oddity is a value that is not as Restate writes it. Reading goes on behind it.
type Oddity struct {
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

// A Value is one JSON value of a source, with its place and its name. What is odd about it is added to a list.
type Value struct {
	gjson.Result
	// Pointer is the JSON pointer of the value, relative to its document.
	Pointer string
	// What is its name in Restate's words.
	What string

	source   *Source
	offset   int64 // where the parsed text starts in the source
	oddities *[]Oddity
}

// Parse validates the text of a value at an offset. Raw control characters in strings are tolerated, as an oddity.
func Parse(raw []byte, source *Source, offset int64, pointer, what string, oddities *[]Oddity) (Value, error) {
	v := Value{Pointer: pointer, What: what, source: source, offset: offset, oddities: oddities}
	if !utf8.Valid(raw) {
		at := 0
		for r, size := utf8.DecodeRune(raw); r != utf8.RuneError || size > 1; r, size = utf8.DecodeRune(raw[at:]) {
			at += size
		}
		v.Add(Oddity{Kind: InvalidUTF8, At: source.At(offset+int64(at), pointer), Value: strconv.QuoteToASCII(string(raw[at : at+1])), Want: "UTF-8"})
	}
	if !gjson.ValidBytes(raw) {
		clean, at := blankControls(raw)
		if at < 0 || !gjson.ValidBytes(clean) {
			return v, ErrNotJSON
		}
		raw = clean
		v.Add(Oddity{Kind: ControlCharacter, At: source.At(offset+int64(at), pointer), Want: "an escape such as \\u001b"})
	}
	v.Result = gjson.ParseBytes(raw)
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

// At is the position of the value.
func (v Value) At() Position { return v.source.At(v.offset+int64(v.Index), v.Pointer) }

// IsNull reports whether the value is missing or null.
func (v Value) IsNull() bool { return !v.Exists() || v.Type == gjson.Null }

// Add notes an oddity: at the value and with its name where it states neither.
func (v Value) Add(oddity Oddity) {
	if len(*v.oddities) == MaxOddities {
		return
	}
	if oddity.At.Source == nil {
		oddity.At = v.At()
	}
	if oddity.What == "" {
		oddity.What = v.What
	}
	*v.oddities = append(*v.oddities, oddity)
}

// Invalid notes that something else belongs here.
func (v Value) Invalid(want string) {
	v.Add(Oddity{Kind: InvalidValue, Value: Shown(v.Result), Want: want})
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

// child is a value within v.
func (v Value) child(result gjson.Result, step, what string) Value {
	v.Result = result
	v.Pointer = v.Pointer + "/" + EscapePointer(step)
	v.What = what
	return v
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// EscapePointer makes a name a step of a JSON pointer.
func EscapePointer(step string) string { return pointerEscapes.Replace(step) }

// Find returns what is at a path of names, such as "metadata.id". Nothing odd about the way there is noted.
func (v Value) Find(path string) Value {
	v.Result, v.Pointer = v.Get(path), v.Pointer+"/"+strings.ReplaceAll(path, ".", "/")
	return v
}

// Kept is a string that is kept, shortened; empty where the value is none.
func (v Value) Kept() Untrusted {
	if v.Type != gjson.String {
		return ""
	}
	return Untrusted(strings.Clone(Shorten(v.Str, longest)))
}

// An Object is the fields of a JSON object, the first one of each name.
type Object struct {
	Value
	fields []field
}

type field struct {
	name  string
	value gjson.Result
}

// Object returns the fields of v; ok is false, with an oddity, when v is not an object.
func (v Value) Object() (o Object, ok bool) {
	o.Value = v
	if !v.IsObject() {
		v.Invalid("an object")
		return o, false
	}
	seen := make(map[string]bool)
	v.ForEach(func(key, result gjson.Result) bool {
		switch name := key.Str; {
		case len(o.fields) == MaxElements:
			v.Invalid(fmt.Sprintf("an object of at most %d fields", MaxElements))
			return false
		case seen[name]:
			at := v.source.At(v.offset+int64(key.Index), v.Pointer+"/"+EscapePointer(name))
			v.Add(Oddity{Kind: DuplicateKey, At: at, Value: strconv.Quote(name)})
		default:
			seen[name] = true
			o.fields = append(o.fields, field{name, result})
		}
		return true
	})
	return o, true
}

// Fields returns those of an object that may be left out: ok is false, without an oddity, where it is missing or null.
func (v Value) Fields() (o Object, ok bool) {
	if v.IsNull() {
		return o, false
	}
	return v.Object()
}

// NewObject returns an object whose fields are added one by one.
func NewObject(source *Source, offset int64, pointer, what string, oddities *[]Oddity) Object {
	return Object{Value: Value{Pointer: pointer, What: what, source: source, offset: offset, oddities: oddities}}
}

// Set adds a field. Its value was parsed by itself.
func (o *Object) Set(name string, v Value) {
	v.Index = int(v.offset - o.offset)
	o.fields = append(o.fields, field{name, v.Result})
}

// All yields the fields by their names.
func (o Object) All() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		for _, f := range o.fields {
			if !yield(f.name, o.child(f.value, f.name, o.What)) {
				return
			}
		}
	}
}

// Get returns the named field under a name in Restate's words; a field that is missing is a null at the place of the object.
func (o Object) Get(name, what string) Value {
	for _, f := range o.fields {
		if f.name == name {
			return o.child(f.value, name, what)
		}
	}
	return o.child(gjson.Result{Index: o.Index}, name, what)
}

// Optional returns a field that may be left out, and sets where it is. ok is false where it is missing or null.
func (o Object) Optional(name, what string, at *Position) (v Value, ok bool) {
	v = o.Get(name, what)
	if v.IsNull() {
		return v, false
	}
	*at = v.At()
	return v, true
}

// Elements yields the elements of v; none, with an oddity, when v is not an array.
func (v Value) Elements(most int) iter.Seq2[int, Value] {
	return func(yield func(int, Value) bool) {
		if !v.IsArray() {
			v.Invalid("an array")
			return
		}
		i := 0
		v.ForEach(func(_, result gjson.Result) bool {
			if i == most {
				v.Invalid(fmt.Sprintf("an array of at most %d elements", most))
				return false
			}
			more := yield(i, v.child(result, strconv.Itoa(i), v.What))
			i++
			return more
		})
	}
}

// Pair returns the two elements of v, which is how Restate prints an entry of a map.
func (v Value) Pair() (first, second Value, ok bool) {
	n := 0
	if v.IsArray() {
		v.ForEach(func(_, result gjson.Result) bool {
			n++
			switch n {
			case 1:
				first = v.child(result, "0", v.What)
			case 2:
				second = v.child(result, "1", v.What)
			}
			return n < 3
		})
	}
	if n != 2 {
		v.Invalid("a pair [key, value]")
		return v, v, false
	}
	return first, second, true
}

// Quoted returns the fields of the JSON object that v holds as a string. What is odd about them is noted at its place in the string.
func (v Value) Quoted() (o Object, err error) {
	if strings.Count(v.Str, "[")+strings.Count(v.Str, "{") > maxDepth { // gjson validates recursively
		return o, ErrTooDeep
	}
	var oddities []Oddity
	inner, err := Parse([]byte(v.Str), v.source, 0, v.Pointer, v.What, &oddities)
	if err != nil {
		return o, fmt.Errorf("%q is not JSON", Shorten(v.Str, 80))
	}
	if !inner.IsObject() {
		return o, fmt.Errorf("%s is not an object", Shown(inner.Result))
	}
	o, _ = inner.Object()
	for _, oddity := range oddities {
		place := EscapedOffset(v.Raw, int(oddity.At.Offset))
		oddity.At = v.At()
		oddity.At.Offset += int64(place)
		v.Add(oddity)
	}
	return o, nil
}

// Uint returns an integer of 0 to most; ok is false, with an oddity, when v is none.
func (v Value) Uint(most uint64) (n uint64, ok bool) {
	n, rounded, ok := ParseUint(v.Result)
	switch {
	case !ok || n > most:
		v.Invalid("an integer of 0 to " + strconv.FormatUint(most, 10))
		return 0, false
	case rounded:
		v.Add(Oddity{Kind: RoundedNumber, Value: Shown(v.Result)})
	}
	return n, true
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
func ReportRounded(numbers []Value) {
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
		v.Add(Oddity{Kind: RoundedNumber, Value: Shown(v.Result)})
	}
}

// Text returns a string, shortened; ok is false, with an oddity, when v is none.
func (v Value) Text() (s Untrusted, ok bool) {
	if v.Type != gjson.String {
		v.Invalid("a string")
		return "", false
	}
	return v.Kept(), true
}

// Enum returns a string, with an oddity when it is not one of the known ones.
func Enum[T ~string](v Value, known []T) T {
	s, ok := v.Text()
	if !ok {
		return ""
	}
	list := make([]string, len(known))
	for i, word := range known {
		if T(s) == word {
			return word
		}
		list[i] = string(word)
	}
	v.Add(Oddity{Kind: UnknownValue, Value: s.Quoted(), Want: "one of " + strings.Join(list, ", ")})
	return T(s.String())
}
