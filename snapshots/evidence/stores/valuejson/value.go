package valuejson

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"

	"restate-lint/snapshots/internal/flexbuffers"
	"restate-lint/snapshots/text"
)

// The ids of Restate's storage codecs that are used for metadata. The id is the first byte of a
// payload.
const (
	codecFlexBuffers = 2
	codecJSON        = 5
	codecBilrost     = 6
)

// ruleBookKey is the metadata key of the rule book, the only value in the plain Bilrost codec.
// `restatectl metadata get` fails on it, so this package defines its own JSON layout.
const ruleBookKey = "rule_book"

// Render converts the stored payload of a metadata key, a codec byte followed by the encoded data,
// to JSON. It returns an error only if nothing can be rendered; a partial rendering has Value.Err
// set.
func Render(key string, payload []byte) (*Value, error) {
	if len(payload) == 0 {
		return nil, errors.New("the value is empty")
	}
	body := payload[1:]
	switch codec := payload[0]; {
	case codec == codecFlexBuffers:
		return renderFlexBuffers(body)
	case codec == codecJSON:
		return FromJSON(body)
	case codec == CodecCompactSchema:
		return renderCompactSchema(body)
	case codec == codecBilrost && key == ruleBookKey:
		return renderRuleBook(body)
	case codec == codecBilrost:
		return nil, fmt.Errorf("the value is encoded in bilrost, which Restate uses only for %s", ruleBookKey)
	default:
		return nil, text.Unsupportedf(
			"the value is in codec %d, which restate-lint cannot decode: a newer Restate may have written it", codec)
	}
}

// renderFlexBuffers renders a FlexBuffers map that is prefixed by its length as a little-endian
// uint32.
func renderFlexBuffers(body []byte) (*Value, error) {
	if len(body) < 4 {
		return nil, errors.New("the value is truncated within its length prefix")
	}
	length := binary.LittleEndian.Uint32(body)
	body = body[4:]
	switch {
	case uint64(length) > uint64(len(body)):
		return nil, fmt.Errorf("the value is truncated: %d of %d bytes are present", len(body), length)
	case uint64(length) < uint64(len(body)):
		return nil, fmt.Errorf("%d unexpected bytes follow the value", uint64(len(body))-uint64(length))
	}
	root, err := flexbuffers.Root(body)
	if err != nil {
		return nil, err
	}
	if root.Kind() != flexbuffers.Map {
		return nil, errors.New("the value is not a map of fields")
	}
	p := printer{maxBytes: maxOutputSize(len(body))}
	err = p.writeFlexValue(root, 0)
	return &Value{Text: append(p.out, '\n'), Err: err}, nil
}

func (p *printer) writeFlexValue(value flexbuffers.Value, depth int) error {
	switch value.Kind() {
	case flexbuffers.Null:
		p.out = append(p.out, "null"...)
	case flexbuffers.Int:
		p.out = strconv.AppendInt(p.out, value.Int(), 10)
	case flexbuffers.Uint:
		p.out = strconv.AppendUint(p.out, value.Uint(), 10)
	case flexbuffers.Float:
		p.out = appendFloat(p.out, value.Float())
	case flexbuffers.Bool:
		p.out = strconv.AppendBool(p.out, value.Bool())
	case flexbuffers.String:
		return p.writeString(value.Bytes())
	case flexbuffers.Map, flexbuffers.Vector:
		return p.writeFlexContainer(value, depth)
	default:
		return errors.New("the value contains raw bytes, which JSON cannot represent")
	}
	return nil
}

func (p *printer) writeString(text []byte) error {
	if !utf8.Valid(text) {
		return errors.New("the value contains a string that is not UTF-8")
	}
	if len(p.out)+len(text) > p.maxBytes {
		return errOutputTooLarge
	}
	p.out = appendString(p.out, text)
	return nil
}

// writeFlexContainer writes a FlexBuffers map or vector. Map keys keep their stored order, which
// encoders sort, except that "version" comes first at the top level.
func (p *printer) writeFlexContainer(value flexbuffers.Value, depth int) error {
	brackets := "[]"
	versionIndex := -1
	if value.Kind() == flexbuffers.Map {
		brackets = "{}"
	}
	if depth == 0 {
		versionIndex = value.IndexOf(versionKey)
	}
	return p.writeContainer(brackets, value.Len(), depth, func(position int) error {
		i := storedIndex(position, versionIndex)
		if value.Kind() == flexbuffers.Map {
			key, err := value.Key(i)
			if err != nil {
				return err
			}
			if err := p.writeString(key); err != nil {
				return err
			}
			p.out = append(p.out, ": "...)
		}
		element, err := value.Element(i)
		if err != nil {
			return err
		}
		return p.writeFlexValue(element, depth+1)
	})
}

// storedIndex returns the index of the element to print at position, if the element at the index
// first is moved to the front. first is -1 if no element is moved.
func storedIndex(position, first int) int {
	switch {
	case position > first:
		return position
	case position == 0:
		return first
	}
	return position - 1
}
