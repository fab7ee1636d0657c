package objectstore

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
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
	if err != nil {
		t.Fatal(err)
	}
	if len(files) != 8 {
		t.Fatalf("testdata has the objects %q, want 8", files)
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

// readObject reads body. It fails the test unless the file is detected as having that encoding, and
// is valid.
func readObject(t *testing.T, file string, encoding Encoding, body []byte) stores.Value {
	t.Helper()
	if got := DetectEncoding(file, sniffPrefix(body), int64(len(body))); got != encoding {
		t.Fatalf("DetectEncoding(%s) = %v, want %v", file, got, encoding)
	}
	v, err := readBytes(encoding, body)
	if err != nil {
		t.Fatalf("Read(%v) failed: %v", encoding, err)
	}
	return v
}

func TestRead_RealObjects(t *testing.T) {
	for key, body := range loadBucketFixture(t) {
		t.Run(key, func(t *testing.T) {
			v := readObject(t, "meta/cluster1/"+key, Bilrost, body)
			value, err := valuejson.Render(key, v.Payload)
			if err != nil {
				t.Fatalf("Render() failed: %v", err)
			}
			if value.Err != nil {
				t.Fatalf("Render() is partial: %v", value.Err)
			}
			if v.Version == 0 {
				t.Error("Version = 0, want at least 1")
			}
			if want := uint32(gjson.GetBytes(value.Text, "version").Uint()); v.Version != want {
				t.Errorf("Version = %d, want %d as in the payload", v.Version, want)
			}
		})
	}
}

func TestDecodeBilrostEnvelope_PayloadDoesNotRetainTheObject(t *testing.T) {
	object := bytes.Clone(loadBucketFixture(t)["nodes_config"])
	_, payload, err := decodeBilrostEnvelope(object[1:])
	if err != nil {
		t.Fatal(err)
	}
	want := bytes.Clone(payload)
	clear(object)
	if !bytes.Equal(payload, want) {
		t.Error("the payload changed with the object, want a copy")
	}
}

func TestRead_SameValueInEveryEncoding(t *testing.T) {
	for key, body := range loadBucketFixture(t) {
		t.Run(key, func(t *testing.T) {
			want := readObject(t, key, Bilrost, body)
			older := encodeCBORObject("V1", uint64(want.Version), want.Payload, 1<<63)
			if diff := cmp.Diff(want, readObject(t, "x", CBOR, older)); diff != "" {
				t.Errorf("Read() mismatch (-Bilrost +CBOR):\n%s", diff)
			}
			for _, suffix := range []string{"", "\n"} {
				got := readObject(t, "x", RawValue, append(bytes.Clone(want.Payload), suffix...))
				if !bytes.Equal(got.Payload, want.Payload) {
					t.Errorf("Read(raw value + %q) = %x, want %x", suffix, got.Payload, want.Payload)
				}
			}
		})
	}
}

func TestRead_RejectsTruncatedObjects(t *testing.T) {
	for key, body := range loadBucketFixture(t) {
		t.Run(key, func(t *testing.T) {
			v := readObject(t, key, Bilrost, body)
			older := encodeCBORObject("V1", uint64(v.Version), v.Payload, 1<<63)
			for encoding, object := range map[Encoding][]byte{Bilrost: body, CBOR: older} {
				for n := 1; n < len(object); n++ {
					if got, err := readBytes(encoding, object[:n]); err == nil {
						t.Fatalf("Read(%v, first %d bytes) = %v, want an error", encoding, n, got)
					}
				}
			}
		})
	}
}

func TestRead_CBORRoundTrip(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		version := rapid.Uint32().Draw(t, "version")
		payload := rapid.SliceOf(rapid.Byte()).Draw(t, "payload")
		v, err := readBytes(CBOR, encodeCBORObject("V1", uint64(version), payload, rapid.Uint64().Draw(t, "salt")))
		if err != nil {
			t.Fatalf("Read() failed: %v", err)
		}
		if v.Version != version {
			t.Fatalf("Read().Version = %d, want %d", v.Version, version)
		}
		if !bytes.Equal(v.Payload, payload) {
			t.Fatalf("Read().Payload = %x, want %x", v.Payload, payload)
		}
	})
}

func TestRead_RejectsUnsupportedCBOR(t *testing.T) {
	head := appendCBORText(appendCBORHead([]byte{existsMarker}, cborMap, 1), "version")
	for name, test := range map[string]struct {
		object []byte
		want   string // a part of the error, if its text matters
	}{
		"newer envelope":     {object: encodeCBORObject("V2", 1, []byte("x"), 1), want: `has version "V2"`},
		"version of 33 bits": {object: encodeCBORObject("V1", 1<<32, []byte("x"), 1)},
		"deeply nested":      {object: slices.Concat(head, bytes.Repeat([]byte{0x81}, 1000))},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := readBytes(CBOR, test.object)
			if err == nil {
				t.Fatal("Read() succeeded, want an error")
			}
			if !strings.Contains(err.Error(), test.want) {
				t.Errorf("Read() error = %v, want it to contain %q", err, test.want)
			}
		})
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
		t.Run(name, func(t *testing.T) {
			if got := DetectEncoding(c.file, sniffPrefix([]byte(c.body)), int64(len(c.body))); got != c.want {
				t.Errorf("DetectEncoding(%q, %q) = %v, want %v", c.file, c.body, got, c.want)
			}
		})
	}
}

func TestKeyFromFileName(t *testing.T) {
	for file, want := range map[string]string{
		"a/nodes_config":        "nodes_config",
		"pp_epoch_12":           "pp_epoch_12",
		"pp_epoch_12.bin":       "pp_epoch_12",
		"pp_epoch_x":            "",
		"etcd_nodes_config.bin": "",
	} {
		if got := KeyFromFileName(file); got != want {
			t.Errorf("KeyFromFileName(%q) = %q, want %q", file, got, want)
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
		v, err := readBytes(Bilrost, body)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(key, v.Payload)
		f.Add(key, encodeCBORObject("V1", 1, v.Payload, 77))
	}
	f.Fuzz(func(t *testing.T, file string, body []byte) {
		for _, encoding := range []Encoding{DetectEncoding(file, sniffPrefix(body), int64(len(body))), CBOR, Bilrost, RawValue} {
			v, err := readBytes(encoding, body)
			if err != nil {
				continue
			}
			if len(v.Payload) > len(body) {
				t.Errorf("Read(%v) returned %d bytes, want at most the %d of the object", encoding, len(v.Payload), len(body))
			}
			if v.Payload == nil && encoding != UnknownEncoding && encoding != Tombstone {
				t.Errorf("Read(%v) = %+v, want a payload or an error", encoding, v)
			}
		}
	})
}

func readBytes(encoding Encoding, object []byte) (stores.Value, error) {
	return Read(encoding, bytes.NewReader(object), int64(len(object)))
}
