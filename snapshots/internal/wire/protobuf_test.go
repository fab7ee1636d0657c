package wire

import (
	"errors"
	"math"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

func sampleProtobuf() []byte {
	b := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), math.MaxUint64)
	b = protowire.AppendString(protowire.AppendTag(b, 2, protowire.BytesType), "text")
	b = protowire.AppendFixed32(protowire.AppendTag(b, 3, protowire.Fixed32Type), 1)
	b = protowire.AppendFixed64(protowire.AppendTag(b, 4, protowire.Fixed64Type), 1)
	b = protowire.AppendString(protowire.AppendTag(b, 15, protowire.BytesType), "")
	b = protowire.AppendVarint(protowire.AppendTag(b, 16, protowire.VarintType), 5)
	b = protowire.AppendString(protowire.AppendTag(b, 16, protowire.BytesType), "\x01\x80\x01")
	return protowire.AppendString(protowire.AppendTag(b, 17, protowire.BytesType), "\x08\x07")
}

func TestProtobuf_Accessors(t *testing.T) {
	m := Protobuf(sampleProtobuf())
	if m.Number(1) != math.MaxUint64 || string(m.Bytes(2)) != "text" || m.Number(3) != 0 || m.Bytes(15) == nil || m.Bytes(9) != nil {
		t.Errorf("%+v", m)
	}
	if got := m.Numbers(16); !slices.Equal(got, []uint64{5, 1, 128}) {
		t.Error(got)
	}
	if m.Message(17).Number(1) != 7 || len(m.Messages(17)) != 1 || m.Message(9).Number(1) != 0 || m.Err() != nil {
		t.Errorf("%+v", m)
	}
	if m.Message(2); !errors.Is(m.Err(), errInvalidProtobuf) {
		t.Error("a string was accepted as a nested message")
	}
}

// A malformed field is an error, but the fields before it are still decoded.
func TestProtobuf_MalformedFields(t *testing.T) {
	for name, text := range map[string]string{
		"no tag":                "\xff",
		"no varint":             "\x08",
		"truncated varint":      "\x08\x80",
		"a varint of 65 bits":   "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02",
		"a length without text": "\x0a\x05",
		"a huge length":         "\x0a\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01text",
		"truncated fixed32":     "\x0d\x00\x00\x00",
		"field 0":               "\x00\x01",
		"a group":               "\x0b\x0c",
		"the end of a group":    "\x0c",
		"wire type 7":           "\x0f",
	} {
		if m := Protobuf([]byte("\x10\x01" + text)); m.Err() == nil || m.Number(2) != 1 || len(m.fields) != 1 {
			t.Errorf("%s: %+v", name, m)
		}
	}
}

// FuzzProtobuf checks that re-encoding the decoded fields gives a valid message that has as many
// fields and is no larger.
func FuzzProtobuf(f *testing.F) {
	whole := sampleProtobuf()
	for i := range len(whole) + 1 {
		f.Add(whole[:i])
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		var again []byte
		for _, field := range Protobuf(message).fields {
			if field.content == nil {
				again = protowire.AppendVarint(protowire.AppendTag(again, protowire.Number(field.tag), protowire.VarintType), field.number)
			} else {
				again = protowire.AppendBytes(protowire.AppendTag(again, protowire.Number(field.tag), protowire.BytesType), field.content)
			}
			m := Protobuf(message)
			m.Numbers(field.tag)
			m.Messages(field.tag)
		}
		if m := Protobuf(again); len(again) > len(message) || m.Err() != nil || len(m.fields) != len(Protobuf(message).fields) {
			t.Errorf("%x became %x", message, again)
		}
	})
}
