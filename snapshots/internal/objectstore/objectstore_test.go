package objectstore

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
)

// loadBucketFixture returns the objects that Restate 1.7.12 wrote to a bucket, by metadata key.
func loadBucketFixture(t testing.TB) map[string][]byte {
	t.Helper()
	files, err := filepath.Glob("testdata/bucket/*")
	if err != nil || len(files) != 8 {
		t.Fatal(files, err)
	}
	objects := make(map[string][]byte)
	for _, file := range files {
		if objects[filepath.Base(file)], err = os.ReadFile(file); err != nil {
			t.Fatal(err)
		}
	}
	return objects
}

func sniffPrefix(body []byte) []byte { return body[:min(len(body), SniffSize)] }

// The CBOR major types that occur in an envelope.
const (
	cborUint  = 0
	cborBytes = 2
	cborText  = 3
	cborArray = 4
	cborMap   = 5
)

// appendCBORHead appends the head of a CBOR data item with the given major type and argument.
func appendCBORHead(out []byte, major byte, n uint64) []byte {
	switch {
	case n < 24:
		return append(out, major<<5|byte(n))
	case n < 1<<8:
		return append(out, major<<5|24, byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(out, major<<5|25), uint16(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(out, major<<5|26), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(out, major<<5|27), n)
}

func appendCBORText(out []byte, s string) []byte {
	return append(appendCBORHead(out, cborText, uint64(len(s))), s...)
}

// encodeCBORObject returns an object in the format of Restate 1.5 and earlier.
func encodeCBORObject(envelope string, version uint64, payload []byte, salt uint64) []byte {
	b := appendCBORText(appendCBORText(appendCBORHead([]byte{existsMarker}, cborMap, 2), "version"), envelope)
	b = appendCBORHead(appendCBORText(b, "value"), cborArray, 2)
	b = appendCBORHead(appendCBORText(appendCBORHead(b, cborMap, 2), "version"), cborUint, version)
	b = appendCBORHead(appendCBORText(b, "value"), cborBytes, uint64(len(payload)))
	return appendCBORHead(append(b, payload...), cborUint, salt)
}

func TestRead_RealObjects(t *testing.T) {
	for key, body := range loadBucketFixture(t) {
		if encoding := DetectEncoding("meta/cluster1/"+key, sniffPrefix(body), int64(len(body))); encoding != Bilrost {
			t.Fatalf("%s was detected as %v, want %v", key, encoding, Bilrost)
		}
		v, err := Read(Bilrost, bytes.NewReader(body))
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		value, err := valuejson.Render(key, v.Payload)
		if err != nil || value.Err != nil || uint32(gjson.GetBytes(value.Text, "version").Uint()) != v.Version || v.Version == 0 {
			t.Errorf("%s: %v, %+v, version %d", key, err, value, v.Version)
		}
		older := encodeCBORObject("V1", uint64(v.Version), v.Payload, 1<<63)
		if encoding := DetectEncoding("x", sniffPrefix(older), int64(len(older))); encoding != CBOR {
			t.Fatalf("%s in CBOR was detected as %v, want %v", key, encoding, CBOR)
		}
		if again, err := Read(CBOR, bytes.NewReader(older)); err != nil || again.Version != v.Version ||
			!bytes.Equal(again.Payload, v.Payload) {
			t.Errorf("%s in CBOR: %v, %v", key, again, err)
		}
		for name, bare := range map[string][]byte{"bare": v.Payload, "line": append(bytes.Clone(v.Payload), '\n')} {
			if encoding := DetectEncoding("x", sniffPrefix(bare), int64(len(bare))); encoding != RawValue {
				t.Fatalf("%s, %s, was detected as %v, want %v", key, name, encoding, RawValue)
			}
			if again, err := Read(RawValue, bytes.NewReader(bare)); err != nil || !bytes.Equal(again.Payload, v.Payload) {
				t.Errorf("%s, %s: %v, %v", key, name, again, err)
			}
		}
		for n := 1; n < len(body); n++ { // every truncated object must be rejected
			if got, err := Read(Bilrost, bytes.NewReader(body[:n])); err == nil {
				t.Fatalf("%s cut at %d: %v", key, n, got)
			}
		}
		for n := 1; n < len(older); n++ {
			if got, err := Read(CBOR, bytes.NewReader(older[:n])); err == nil {
				t.Fatalf("%s in CBOR cut at %d: %v", key, n, got)
			}
		}
	}
}

func TestRead_CBORRoundTrip(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		version := rapid.Uint32().Draw(t, "version")
		payload := rapid.SliceOf(rapid.Byte()).Draw(t, "payload")
		v, err := Read(CBOR, bytes.NewReader(encodeCBORObject("V1", uint64(version), payload, rapid.Uint64().Draw(t, "salt"))))
		if err != nil || v.Version != version || !bytes.Equal(v.Payload, payload) {
			t.Fatalf("%+v, %v", v, err)
		}
	})
	if _, err := Read(CBOR, bytes.NewReader(encodeCBORObject("V2", 1, []byte("x"), 1))); err == nil ||
		!strings.Contains(err.Error(), `has version "V2"`) {
		t.Errorf("a newer envelope: %v", err)
	}
	if _, err := Read(CBOR, bytes.NewReader(encodeCBORObject("V1", 1<<32, []byte("x"), 1))); err == nil {
		t.Error("a version of 33 bits was read")
	}
	deep := append(appendCBORText(appendCBORHead([]byte{existsMarker}, cborMap, 1), "version"), bytes.Repeat([]byte{0x81}, 1000)...)
	if _, err := Read(CBOR, bytes.NewReader(deep)); err == nil {
		t.Error("deeply nested CBOR was accepted")
	}
}

func TestDetectEncoding_AmbiguousFiles(t *testing.T) {
	for name, c := range map[string]struct {
		file, body string
		want       Encoding
	}{
		"deleted":                       {"meta/nodes_config", "d", Tombstone},
		"a letter":                      {"meta/readme", "d", UnknownEncoding},
		"text":                          {"readme", "everything is fine", UnknownEncoding},
		"text after the key":            {"nodes_config", "elsewhere", UnknownEncoding},
		"JSON":                          {"nodes_config", `{"version":1}`, UnknownEncoding},
		"empty":                         {"nodes_config", "", UnknownEncoding},
		"truncated value":               {"nodes_config", "\x02\x00\x01\x00\x00abcdef", RawValue},
		"codec byte without a key name": {"x", "\x02\x00\x01\x00\x00abcdef", UnknownEncoding},
		"Bilrost with invalid codec":    {"x", "e\x04\x01\x05\x10\x04\x01\x05\x0a\x00", UnknownEncoding},
		"truncated Bilrost":             {"x", "e\x04\x01\x05", UnknownEncoding},
		"unrelated CBOR":                {"x", "e\xa1\x61x", UnknownEncoding},
	} {
		if encoding := DetectEncoding(c.file, sniffPrefix([]byte(c.body)), int64(len(c.body))); encoding != c.want {
			t.Errorf("%s was detected as %v, want %v", name, encoding, c.want)
		}
	}
	for file, want := range map[string]string{
		"a/nodes_config":        "nodes_config",
		"pp_epoch_12":           "pp_epoch_12",
		"pp_epoch_12.bin":       "pp_epoch_12",
		"pp_epoch_x":            "",
		"etcd_nodes_config.bin": "",
	} {
		if got := KeyFromFileName(file); got != want {
			t.Errorf("the key of %s is %q, want %q", file, got, want)
		}
	}
}

// flipMiddleBit returns a copy of b with one bit of the middle byte flipped.
func flipMiddleBit(b []byte) []byte {
	b = bytes.Clone(b)
	b[len(b)/2] ^= 4
	return b
}

func FuzzRead(f *testing.F) {
	for key, body := range loadBucketFixture(f) {
		f.Add(key, body)
		f.Add(key, body[:len(body)/2])
		f.Add(key, flipMiddleBit(body))
		v, err := Read(Bilrost, bytes.NewReader(body))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(key, v.Payload)
		f.Add(key, encodeCBORObject("V1", 1, v.Payload, 77))
	}
	f.Fuzz(func(t *testing.T, file string, body []byte) {
		for _, encoding := range []Encoding{DetectEncoding(file, sniffPrefix(body), int64(len(body))), CBOR, Bilrost, RawValue} {
			v, err := Read(encoding, bytes.NewReader(body))
			if err == nil && len(v.Payload) > len(body) {
				t.Error("a value is larger than its object")
			}
			if err == nil && v.Payload == nil && encoding != UnknownEncoding && encoding != Tombstone {
				t.Errorf("%v: %+v", encoding, stores.Value{})
			}
		}
	})
}
