package wire

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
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
	if got := m.Number(1); got != math.MaxUint64 {
		t.Errorf("Number(1) = %d, want the largest uint64", got)
	}
	if got := m.Number(3); got != 0 {
		t.Errorf("Number(3) = %d, want 0 for a fixed32", got)
	}
	for tag, want := range map[uint64][]byte{2: []byte("text"), 15: {}, 9: nil} {
		if diff := cmp.Diff(want, m.Bytes(tag)); diff != "" {
			t.Errorf("Bytes(%d) mismatch (-want +got):\n%s", tag, diff)
		}
	}
	if got, want := m.Numbers(16), []uint64{5, 1, 128}; !slices.Equal(got, want) {
		t.Errorf("Numbers(16) = %v, want %v", got, want)
	}
	if got := m.Message(17).Number(1); got != 7 {
		t.Errorf("Message(17).Number(1) = %d, want 7", got)
	}
	if got := len(m.Messages(17)); got != 1 {
		t.Errorf("Messages(17) returned %d messages, want 1", got)
	}
	if got := m.Message(9).Number(1); got != 0 {
		t.Errorf("Message(9).Number(1) = %d, want 0 for a missing message", got)
	}
	if err := m.Err(); err != nil {
		t.Errorf("after all accessors, Err() = %v, want nil", err)
	}
}

func TestProtobuf_RejectsStringAsNestedMessage(t *testing.T) {
	m := Protobuf(sampleProtobuf())
	m.Message(2)
	if err := m.Err(); !errors.Is(err, errInvalidProtobuf) {
		t.Errorf("after Message(2), Err() = %v, want %v", err, errInvalidProtobuf)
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
		t.Run(name, func(t *testing.T) {
			m := Protobuf([]byte("\x10\x01" + text))
			if m.Err() == nil {
				t.Error("Err() = nil, want an error")
			}
			if got := m.Number(2); got != 1 {
				t.Errorf("Number(2) = %d, want 1", got)
			}
			if len(m.fields) != 1 {
				t.Errorf("decoded the fields %+v, want one", m.fields)
			}
		})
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
		m := Protobuf(again)
		if err := m.Err(); err != nil {
			t.Fatalf("decoding the re-encoded message %x failed: %v", again, err)
		}
		if len(again) > len(message) {
			t.Errorf("the re-encoded message has %d bytes, want at most %d", len(again), len(message))
		}
		if got, want := len(m.fields), len(Protobuf(message).fields); got != want {
			t.Errorf("the re-encoded message has %d fields, want %d", got, want)
		}
	})
}
