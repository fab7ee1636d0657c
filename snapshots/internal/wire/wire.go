package wire

import (
	"cmp"
	"encoding/binary"
	"errors"
	"iter"
	"math"
	"math/bits"

	"google.golang.org/protobuf/encoding/protowire"
)

// maxFields is the maximum number of fields in one message.
const maxFields = 1 << 20

var (
	errInvalidProtobuf = errors.New("not a protobuf message")
	errTruncated       = errors.New("bilrost: the message ends in the middle of a field")
	errOverflow        = errors.New("bilrost: a number has too many bits")
	errTooManyFields   = errors.New("a message has more than 1,048,576 fields")
)

// A Message is the decoded fields of a protobuf or Bilrost message. A message and its nested
// messages share one sticky error, so callers check Err once after all reads.
type Message struct {
	fields      []field
	decodeField fieldDecoder
	err         *error
}

type field struct {
	tag, number uint64
	content     []byte // nil unless the field is length-delimited
}

// A fieldDecoder decodes the first field of message. prevTag is the tag of the preceding field, or
// 0.
type fieldDecoder func(message []byte, prevTag uint64) (decoded field, rest []byte, err error)

// Protobuf decodes a protobuf message. If the message is malformed, the result has the fields
// before the error, and Err is set.
func Protobuf(message []byte) Message {
	return Message{decodeField: decodeProtobufField, err: new(error)}.ParseNested(message)
}

// Bilrost decodes a Bilrost message. If the message is malformed, the result has the fields before
// the error, and Err is set.
func Bilrost(message []byte) Message {
	return Message{decodeField: decodeBilrostField, err: new(error)}.ParseNested(message)
}

// ParseNested decodes message, which is nested in m, with m's encoding and shared error.
func (m Message) ParseNested(message []byte) Message {
	const minFieldSize, usualFields = 2, 6
	m.fields = make([]field, 0, min(len(message)/minFieldSize, usualFields))
	var prevTag uint64
	for len(message) > 0 {
		decoded, rest, err := m.decodeField(message, prevTag)
		if err == nil && len(m.fields) == maxFields {
			err = errTooManyFields
		}
		if err != nil {
			m.setErr(err)
			break
		}
		m.fields = append(m.fields, decoded)
		prevTag = decoded.tag
		message = rest
	}
	return m
}

// decodeProtobufField is the fieldDecoder for protobuf. It decodes fixed-width numbers as 0,
// because no caller needs them.
func decodeProtobufField(message []byte, _ uint64) (decoded field, rest []byte, err error) {
	tag, kind, size := protowire.ConsumeField(message)
	if size < 0 || kind == protowire.StartGroupType { // proto3 has no groups
		return decoded, nil, errInvalidProtobuf
	}
	_, _, start := protowire.ConsumeTag(message)
	decoded.tag = uint64(tag)
	switch kind {
	case protowire.VarintType:
		decoded.number, _ = protowire.ConsumeVarint(message[start:])
	case protowire.BytesType:
		decoded.content, _ = protowire.ConsumeBytes(message[start:])
	}
	return decoded, message[size:], nil
}

// decodeBilrostField is the fieldDecoder for Bilrost. A field's key holds the difference from the
// previous tag, and the wire type: varint, length-delimited, 4 bytes or 8 bytes.
func decodeBilrostField(message []byte, prevTag uint64) (decoded field, rest []byte, err error) {
	const varint, lengthDelimited, fixed32, fixed64 = 0, 1, 2, 3
	key, rest, err := BilrostVarint(message)
	if err != nil {
		return field{}, nil, err
	}
	tagDelta, wireType := key>>2, key&3
	decoded.tag = prevTag + tagDelta
	if decoded.tag > math.MaxUint32 {
		return field{}, nil, errOverflow
	}
	switch wireType {
	case varint:
		decoded.number, rest, err = BilrostVarint(rest)
	case lengthDelimited:
		decoded.content, rest, err = cutLengthDelimited(rest)
	case fixed32:
		decoded.number, rest, err = cutFixedWidth(rest, 4)
	case fixed64:
		decoded.number, rest, err = cutFixedWidth(rest, 8)
	}
	return decoded, rest, err
}

// cutFixedWidth splits data after a little-endian number of size bytes, at most 8.
func cutFixedWidth(data []byte, size int) (number uint64, rest []byte, err error) {
	if len(data) < size {
		return 0, nil, errTruncated
	}
	var padded [8]byte
	copy(padded[:], data[:size])
	return binary.LittleEndian.Uint64(padded[:]), data[size:], nil
}

// BilrostVarint decodes the varint at the start of data, and returns the remaining bytes. The bytes
// are base-128 digits whose continuation bits count towards the value, so every number has exactly
// one encoding. A varint has at most nine bytes.
func BilrostVarint(data []byte) (number uint64, rest []byte, err error) {
	for i, digit := range data {
		sum, carry := bits.Add64(number, uint64(digit)<<(7*i), 0)
		number = sum
		if carry > 0 {
			return 0, nil, errOverflow
		}
		if digit < 0x80 || i == 8 {
			return number, data[i+1:], nil
		}
	}
	return 0, nil, errTruncated
}

// cutLengthDelimited splits data after a Bilrost length prefix and that many bytes of content.
func cutLengthDelimited(data []byte) (content, rest []byte, err error) {
	n, rest, err := BilrostVarint(data)
	if err != nil || n > uint64(len(rest)) {
		return nil, nil, cmp.Or(err, errTruncated)
	}
	return rest[:n:n], rest[n:], nil
}

func (m Message) setErr(err error) { *m.err = cmp.Or(*m.err, err) }

// Err returns the first decoding error in the root message or any nested message decoded so far.
func (m Message) Err() error { return *m.err }

// lastField returns the last field with tag that is length-delimited if delimited is set, and
// numeric otherwise. It returns the zero field if there is none.
func (m Message) lastField(tag uint64, delimited bool) (last field) {
	for _, f := range m.fields {
		if f.tag == tag && (f.content != nil) == delimited {
			last = f
		}
	}
	return last
}

// Number returns the last numeric value of the field with tag, or 0 if there is none.
func (m Message) Number(tag uint64) uint64 { return m.lastField(tag, false).number }

// Bytes returns the last length-delimited value of the field with tag, or nil if there is none. The
// result aliases the input.
func (m Message) Bytes(tag uint64) []byte { return m.lastField(tag, true).content }

// Message returns the last nested message in the field with tag, or an empty message if there is
// none.
func (m Message) Message(tag uint64) Message { return m.ParseNested(m.Bytes(tag)) }

// Messages returns all nested messages in the repeated field with tag.
func (m Message) Messages(tag uint64) (all []Message) {
	for _, f := range m.fields {
		if f.tag == tag {
			all = append(all, m.ParseNested(f.content))
		}
	}
	return all
}

// Numbers returns all values of a repeated protobuf varint field, packed or unpacked. At a
// malformed packed field it sets Err and returns the values of the preceding fields.
func (m Message) Numbers(tag uint64) (all []uint64) {
	for _, field := range m.fields {
		if field.tag != tag {
			continue
		}
		if field.content == nil {
			all = append(all, field.number)
		}
		before := all
		for rest := field.content; len(rest) > 0; {
			n, size := protowire.ConsumeVarint(rest)
			if size < 0 {
				m.setErr(errInvalidProtobuf)
				return before
			}
			all = append(all, n)
			rest = rest[size:]
		}
	}
	return all
}

// MapEntries yields the keys and values of the Bilrost map in the field with tag. It stops once Err
// is set.
func (m Message) MapEntries(tag uint64) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for pairs := m.Bytes(tag); len(pairs) > 0; {
			key, rest, keyErr := cutLengthDelimited(pairs)
			value, rest, err := cutLengthDelimited(rest)
			pairs = rest
			m.setErr(cmp.Or(keyErr, err))
			if m.Err() != nil || !yield(key, value) {
				return
			}
		}
	}
}
