package wire

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
)

// appendVarint appends n in Bilrost's varint encoding.
func appendVarint(out []byte, n uint64) []byte {
	for range 8 {
		if n < 0x80 {
			return append(out, byte(n))
		}
		out = append(out, byte(n)|0x80)
		n = n>>7 - 1
	}
	return append(out, byte(n))
}

func TestBilrostVarint_RoundTrip(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		n := rapid.Uint64().Draw(t, "n")
		encoded := appendVarint(nil, n)
		got, rest, err := BilrostVarint(encoded)
		if err != nil {
			t.Fatalf("BilrostVarint(%x) failed: %v", encoded, err)
		}
		if got != n {
			t.Fatalf("BilrostVarint(%x) = %d, want %d", encoded, got, n)
		}
		if len(rest) > 0 {
			t.Fatalf("BilrostVarint(%x) leaves %x, want nothing", encoded, rest)
		}
	})
}

func TestBilrostVarint_KnownEncodings(t *testing.T) {
	for text, want := range map[string]uint64{
		"00":                 0,
		"7f":                 127,
		"8000":               128,
		"fa00":               250,
		"84d2dcaf9f33":       1795398527364,
		"fffefefefefefefefe": math.MaxUint64,
	} {
		t.Run(text, func(t *testing.T) {
			b, _ := hex.DecodeString(text)
			got, _, err := BilrostVarint(b)
			if err != nil {
				t.Fatalf("BilrostVarint(%s) failed: %v", text, err)
			}
			if got != want {
				t.Errorf("BilrostVarint(%s) = %d, want %d", text, got, want)
			}
			if encoded := appendVarint(nil, want); !bytes.Equal(encoded, b) {
				t.Errorf("appendVarint(%d) = %x, want %s", want, encoded, text)
			}
		})
	}
}

func TestBilrostVarint_RejectsTruncationAndOverflow(t *testing.T) {
	for _, text := range []string{"", "80", "ffffffffffffffff", "ffffffffffffffffff", "fffffefefefefefefe"} {
		b, _ := hex.DecodeString(text)
		if got, _, err := BilrostVarint(b); err == nil {
			t.Errorf("BilrostVarint(%s) = %d, want an error", text, got)
		}
	}
}

func TestBilrost_RoundTrip(t *testing.T) {
	same := func(a, b field) bool {
		return a.tag == b.tag && a.number == b.number && bytes.Equal(a.content, b.content)
	}
	property.Check(t, func(t *rapid.T) {
		var message []byte
		var fields []field
		tag := uint64(0)
		for range rapid.IntRange(0, 6).Draw(t, "fields") {
			delta, wireType := rapid.Uint64Range(0, 1<<28).Draw(t, "delta"), rapid.Uint64Range(0, 3).Draw(t, "stored")
			tag += delta
			f := field{tag: tag}
			message = appendVarint(message, delta<<2|wireType)
			switch wireType {
			case 0:
				f.number = rapid.Uint64().Draw(t, "number")
				message = appendVarint(message, f.number)
			case 1:
				f.content = rapid.SliceOf(rapid.Byte()).Draw(t, "bytes")
				message = append(appendVarint(message, uint64(len(f.content))), f.content...)
			case 2:
				f.number = uint64(rapid.Uint32().Draw(t, "number"))
				message = binary.LittleEndian.AppendUint32(message, uint32(f.number))
			case 3:
				f.number = rapid.Uint64().Draw(t, "number")
				message = binary.LittleEndian.AppendUint64(message, f.number)
			}
			fields = append(fields, f)
		}
		m := Bilrost(message)
		if err := m.Err(); err != nil {
			t.Fatalf("Bilrost(%x) failed: %v", message, err)
		}
		if !slices.EqualFunc(m.fields, fields, same) {
			t.Fatalf("Bilrost(%x) = %+v, want %+v", message, m.fields, fields)
		}
		for n := range message { // a truncated message yields only a prefix of its fields
			if got := Bilrost(message[:n]).fields; !slices.EqualFunc(got, fields[:len(got)], same) {
				t.Fatalf("Bilrost(first %d bytes) = %+v, want a prefix of %+v", n, got, fields)
			}
		}
	})
}

func TestBilrost_LimitsFieldCount(t *testing.T) {
	m := Bilrost(make([]byte, 2*maxFields+2))
	if m.Err() == nil {
		t.Error("Err() = nil, want an error")
	}
	if len(m.fields) > maxFields {
		t.Errorf("decoded %d fields, want at most %d", len(m.fields), maxFields)
	}
}

// ruleBookHex is the rule book of a real cluster (Restate 1.7.12), without the codec byte.
const ruleBookHex = "04010517012a14040109" + "02040a050568656c6c6f0884d2dcaf9f33"

func TestBilrost_RealRuleBook(t *testing.T) {
	message, err := hex.DecodeString(ruleBookHex)
	if err != nil {
		t.Fatal(err)
	}
	book := Bilrost(message)
	version := book.Number(1)
	type rule struct{ pattern, description string }
	var rules []rule
	for pattern, encoded := range book.MapEntries(2) {
		rules = append(rules, rule{string(pattern), string(book.ParseNested(encoded).Bytes(4))})
	}
	if err := book.Err(); err != nil {
		t.Fatalf("decoding failed: %v", err)
	}
	if version != 1 {
		t.Errorf("the version is %d, want 1", version)
	}
	if want := []rule{{"*", "hello"}}; !slices.Equal(rules, want) {
		t.Errorf("the rules are %+v, want %+v", rules, want)
	}
}

func FuzzBilrost(f *testing.F) {
	message, err := hex.DecodeString(ruleBookHex)
	if err != nil {
		f.Fatal(err)
	}
	for n := range message {
		f.Add(message[:n+1])
		flipped := slices.Clone(message)
		flipped[n] ^= 1 << (n % 8)
		f.Add(flipped)
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		m := Bilrost(message)
		size := len(m.fields)
		for key, value := range m.MapEntries(2) {
			size += len(key) + len(value)
		}
		if size > len(message) {
			t.Fatalf("decoded %d bytes, want at most the %d of the message", size, len(message))
		}
	})
}
