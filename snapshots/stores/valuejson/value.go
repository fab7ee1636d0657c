// Package restatectl prints the values of the metadata store as `restatectl metadata get` prints them, byte for byte: the
// version first, all other keys sorted by their bytes, two spaces for each level, numbers and texts as Rust writes them.
package valuejson

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"restate-lint/snapshots/internal/flexbuffers"
)

// The codecs of Restate's storage that metadata is in. The codec is the first byte of a value.
const (
	codecFlexBuffers = 2
	codecJSON        = 5
	codecBilrost     = 6
)

// RuleBookKey is the metadata key of the rule book, the only value in Bilrost. `restatectl metadata get` fails on it; it
// is printed here in a form of our own.
const RuleBookKey = "rule_book"

// New prints the value of a metadata key, given its payload as the store holds it: the codec, then what it encoded. It fails
// only if nothing of it can be printed.
func New(key string, payload []byte) (*Value, error) {
	if len(payload) == 0 {
		return nil, errors.New("the value is empty")
	}
	body := payload[1:]
	switch codec := payload[0]; {
	case codec == codecFlexBuffers:
		return newFlex(body)
	case codec == codecJSON:
		return FromJSON(body)
	case codec == CodecSchema:
		return newSchema(body)
	case codec == codecBilrost && key == RuleBookKey:
		return newRuleBook(body)
	case codec == codecBilrost:
		return nil, fmt.Errorf("the value is in bilrost, in which Restate keeps nothing but %s", RuleBookKey)
	default:
		return nil, fmt.Errorf("the value is in codec %d, which this program cannot read: a newer Restate may have written it", codec)
	}
}

// newFlex prints the map behind the length of a FlexBuffers payload.
func newFlex(body []byte) (*Value, error) {
	if len(body) < 4 {
		return nil, errors.New("the value ends within its length")
	}
	length, body := binary.LittleEndian.Uint32(body), body[4:]
	switch {
	case uint64(length) > uint64(len(body)):
		return nil, fmt.Errorf("the value is cut off: %d of %d bytes are there", len(body), length)
	case uint64(length) < uint64(len(body)):
		return nil, fmt.Errorf("%d bytes follow behind the value", uint64(len(body))-uint64(length))
	}
	root, err := flexbuffers.Root(body)
	if err != nil {
		return nil, err
	}
	if root.Kind() != flexbuffers.Map {
		return nil, errors.New("the value is no map of fields")
	}
	p := printer{most: budget(len(body))}
	err = p.value(root, 0)
	return &Value{Version: uint32(min(root.Field(versionKey).Uint(), math.MaxUint32)), Text: append(p.out, '\n'), Err: err}, nil
}

func (p *printer) value(v flexbuffers.Value, depth int) error {
	switch v.Kind() {
	case flexbuffers.Null:
		p.out = append(p.out, "null"...)
	case flexbuffers.Int:
		p.out = strconv.AppendInt(p.out, v.Int(), 10)
	case flexbuffers.Uint:
		p.out = strconv.AppendUint(p.out, v.Uint(), 10)
	case flexbuffers.Float:
		p.out = appendFloat(p.out, v.Float())
	case flexbuffers.Bool:
		p.out = strconv.AppendBool(p.out, v.Bool())
	case flexbuffers.String:
		return p.text(v.Bytes())
	case flexbuffers.Map, flexbuffers.Vector:
		return p.elements(v, depth)
	default:
		return errors.New("the value holds bare bytes, which have no form in JSON")
	}
	return nil
}

func (p *printer) text(text []byte) error {
	if !utf8.Valid(text) {
		return errors.New("the value has a text that is not UTF-8")
	}
	if len(p.out)+len(text) > p.most {
		return errBudget
	}
	p.out = appendString(p.out, text)
	return nil
}

// elements prints a map or a vector. Whoever wrote a map has sorted it; the version comes first in the outermost one.
func (p *printer) elements(v flexbuffers.Value, depth int) error {
	brackets, first := "[]", -1
	if v.Kind() == flexbuffers.Map {
		brackets = "{}"
	}
	if depth == 0 {
		first = v.Find(versionKey)
	}
	return p.list(brackets, v.Len(), depth, func(i int) error {
		if i == 0 {
			i = max(first, 0)
		} else if i <= first {
			i--
		}
		if v.Kind() == flexbuffers.Map {
			key, err := v.Key(i)
			if err == nil {
				err = p.text(key)
			}
			if err != nil {
				return err
			}
			p.out = append(p.out, ": "...)
		}
		element, err := v.Element(i)
		if err != nil {
			return err
		}
		return p.value(element, depth+1)
	})
}
