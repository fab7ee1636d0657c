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
		if got, rest, err := BilrostVarint(appendVarint(nil, n)); err != nil || got != n || len(rest) > 0 {
			t.Fatalf("%d, %v, rest %x", got, err, rest)
		}
	})
	for text, want := range map[string]uint64{
		"00":                 0,
		"7f":                 127,
		"8000":               128,
		"fa00":               250,
		"84d2dcaf9f33":       1795398527364,
		"fffefefefefefefefe": math.MaxUint64,
	} {
		b, _ := hex.DecodeString(text)
		if got, _, err := BilrostVarint(b); err != nil || got != want || !bytes.Equal(appendVarint(nil, want), b) {
			t.Errorf("%s: %d, %v, want %d, which is %x", text, got, err, want, appendVarint(nil, want))
		}
	}
	for _, text := range []string{"", "80", "ffffffffffffffff", "ffffffffffffffffff", "fffffefefefefefefe"} {
		b, _ := hex.DecodeString(text)
		if got, _, err := BilrostVarint(b); err == nil {
			t.Errorf("%s was read as %d", text, got)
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
		if m := Bilrost(message); m.Err() != nil || !slices.EqualFunc(m.fields, fields, same) {
			t.Fatalf("%+v, %v, want %+v", m.fields, m.Err(), fields)
		}
		for n := range message { // a truncated message yields only a prefix of its fields
			if got := Bilrost(message[:n]).fields; !slices.EqualFunc(got, fields[:len(got)], same) {
				t.Fatalf("cut at %d: %+v", n, got)
			}
		}
	})
}

func TestBilrost_LimitsFieldCount(t *testing.T) {
	if m := Bilrost(make([]byte, 2*maxFields+2)); m.Err() == nil || len(m.fields) > maxFields {
		t.Errorf("%d fields, %v", len(m.fields), m.Err())
	}
}

// ruleBookHex is the rule book of a real cluster (Restate 1.7.12), without the codec byte.
const ruleBookHex = "04010517012a14040109" + "02040a050568656c6c6f0884d2dcaf9f33"

func TestBilrost_RealRuleBook(t *testing.T) {
	message, err := hex.DecodeString(ruleBookHex)
	if err != nil {
		t.Fatal(err)
	}
	book, rules := Bilrost(message), 0
	for pattern, rule := range book.MapEntries(2) {
		rules++
		if string(pattern) != "*" || string(book.ParseNested(rule).Bytes(4)) != "hello" {
			t.Errorf("%q is %q", pattern, rule)
		}
	}
	if book.Number(1) != 1 || rules != 1 || book.Err() != nil {
		t.Errorf("version %d, %d rules, %v", book.Number(1), rules, book.Err())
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
			t.Fatalf("%d bytes hold %d", len(message), size)
		}
	})
}
