package text

import (
	"cmp"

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
	// MissingKey is the name of the missing field if the anomaly is an InvalidValue for a field that
	// is absent from its object. Otherwise it is "".
	MissingKey string
	// IsIncidental is set if no analysis depends on the value. It then matters only that the known
	// releases of Restate cannot decode it. See Value.Incidental.
	IsIncidental bool

	field     string // Subject without the node or the log that the value belongs to
	valueType string // of an InvalidValue; see TypeOf
}

// Family returns a key that is equal for the anomalies that one repeated edit causes. They have the
// same field and the same expected form, and their values have the same JSON type or, for an
// UnknownValue, are the same word.
func (a Anomaly) Family() [3]string {
	return [3]string{a.field, cmp.Or(a.valueType, a.Value), a.Expected}
}

// TypeOf returns a word for the JSON type of a value, which tells different edits of a field apart.
func TypeOf(value gjson.Result) string {
	switch {
	case !value.Exists():
		return "missing"
	case value.IsArray():
		return "array"
	}
	return value.Type.String()
}

// MaxAnomalies limits the length of a list of anomalies. Further anomalies are dropped, except
// for the first of each family (see lists.HasRoomFor).
const MaxAnomalies = 10_000
