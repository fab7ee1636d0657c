// Package wire takes binary messages apart without a description of them: those in protobuf, which databases of metadata hold, and those in Bilrost, in
// which Restate keeps the rule book, the compact schema registry and the envelopes of objects in a bucket.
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

// maxFields bounds the fields of one message.
const maxFields = 1 << 20

var (
	errProtobuf  = errors.New("not a protobuf message")
	errTruncated = errors.New("bilrost: the message ends in the middle of a field")
	errOverflow  = errors.New("bilrost: a number has too many bits")
	errFields    = errors.New("a message has too many fields")
)

// A Message has the fields of a message. It and those taken out of it share what is wrong with any of them.
type Message struct {
	fields []field
	next   encoding
	err    *error
}

type field struct {
	tag, number uint64
	content     []byte // nil for a number
}

// An encoding reads the field that a message begins with, given the tag of the one before.
type encoding func(message []byte, before uint64) (f field, rest []byte, err error)

// Protobuf takes a message apart. Of a broken one it has the fields before the break.
func Protobuf(message []byte) Message {
	return Message{next: nextProtobuf, err: new(error)}.Parse(message)
}

// Bilrost takes a message apart, as Protobuf does.
func Bilrost(message []byte) Message {
	return Message{next: nextBilrost, err: new(error)}.Parse(message)
}

// Parse takes a message apart that was within m.
func (m Message) Parse(message []byte) Message {
	m.fields = nil
	for f := (field{}); len(message) > 0; {
		var err error
		if f, message, err = m.next(message, f.tag); err == nil && len(m.fields) == maxFields {
			err = errFields
		}
		if err != nil {
			m.fail(err)
			break
		}
		m.fields = append(m.fields, f)
	}
	return m
}

// nextProtobuf leaves numbers of a fixed size at 0: nobody needs them.
func nextProtobuf(message []byte, _ uint64) (f field, rest []byte, err error) {
	tag, kind, size := protowire.ConsumeField(message)
	if size < 0 || kind == protowire.StartGroupType { // proto3 has no groups
		return f, nil, errProtobuf
	}
	_, _, start := protowire.ConsumeTag(message)
	f.tag = uint64(tag)
	switch kind {
	case protowire.VarintType:
		f.number, _ = protowire.ConsumeVarint(message[start:])
	case protowire.BytesType:
		f.content, _ = protowire.ConsumeBytes(message[start:])
	}
	return f, message[size:], nil
}

// nextBilrost reads a key and a value. The key has the distance from the tag before, and says how the value is stored:
// as a varint, behind its length, in 4 bytes or in 8.
func nextBilrost(message []byte, before uint64) (f field, rest []byte, err error) {
	key, rest, err := Varint(message)
	f.tag = before + key>>2
	switch size := 4 << (key & 1); {
	case err != nil:
	case f.tag > math.MaxUint32:
		err = errOverflow
	case key&3 == 0:
		f.number, rest, err = Varint(rest)
	case key&3 == 1:
		f.content, rest, err = delimited(rest)
	case len(rest) < size:
		err = errTruncated
	default:
		var number [8]byte
		copy(number[:], rest[:size])
		f.number, rest = binary.LittleEndian.Uint64(number[:]), rest[size:]
	}
	return f, rest, err
}

// Varint reads a bare number of Bilrost. Its bytes are digits of base 128 that keep their continuation bits, so that every number has exactly one
// form; the ninth byte, if there is one, is the last.
func Varint(b []byte) (n uint64, rest []byte, err error) {
	for i, digit := range b {
		sum, carry := bits.Add64(n, uint64(digit)<<(7*i), 0)
		n = sum
		if carry > 0 {
			return 0, nil, errOverflow
		}
		if digit < 0x80 || i == 8 {
			return n, b[i+1:], nil
		}
	}
	return 0, nil, errTruncated
}

// delimited reads a bare length of Bilrost, and as many bytes.
func delimited(b []byte) (content, rest []byte, err error) {
	n, rest, err := Varint(b)
	if err != nil || n > uint64(len(rest)) {
		return nil, nil, cmp.Or(err, errTruncated)
	}
	return rest[:n:n], rest[n:], nil
}

func (m Message) fail(err error) { *m.err = cmp.Or(*m.err, err) }

// Err is the first thing that was wrong with the message, or with one that was taken out of it.
func (m Message) Err() error { return *m.err }

// last returns the last field with a tag that has content, or that has none.
func (m Message) last(tag uint64, content bool) (last field) {
	for _, f := range m.fields {
		if f.tag == tag && (f.content != nil) == content {
			last = f
		}
	}
	return last
}

// Number is the last number of a field; 0 where there is none.
func (m Message) Number(tag uint64) uint64 { return m.last(tag, false).number }

// Content is the last content of a field; nil where there is none. It is part of the message.
func (m Message) Content(tag uint64) []byte { return m.last(tag, true).content }

// Message is the last message in a field; one without fields where there is none.
func (m Message) Message(tag uint64) Message { return m.Parse(m.Content(tag)) }

// Messages are all messages in a repeated field.
func (m Message) Messages(tag uint64) (all []Message) {
	for _, f := range m.fields {
		if f.tag == tag {
			all = append(all, m.Parse(f.content))
		}
	}
	return all
}

// Numbers are all numbers of a repeated field of protobuf, packed or not; up to those that are packed wrongly.
func (m Message) Numbers(tag uint64) (all []uint64) {
	for _, f := range m.fields {
		if f.tag == tag && f.content == nil {
			all = append(all, f.number)
		}
		before := all
		for rest := f.content; f.tag == tag && len(rest) > 0; {
			n, size := protowire.ConsumeVarint(rest)
			if size < 0 {
				m.fail(errProtobuf)
				return before
			}
			all, rest = append(all, n), rest[size:]
		}
	}
	return all
}

// Pairs yields the keys and values of a map of Bilrost, until something is wrong.
func (m Message) Pairs(tag uint64) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for pairs := m.Content(tag); len(pairs) > 0; {
			key, rest, keyErr := delimited(pairs)
			value, rest, err := delimited(rest)
			pairs = rest
			m.fail(cmp.Or(keyErr, err))
			if m.Err() != nil || !yield(key, value) {
				return
			}
		}
	}
}
