package valuejson

import (
	"bytes"
	"os"
	"runtime"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/tidwall/gjson"
)

// loadCompactSchema returns the schema registry of a real cluster (Restate 1.8.1) in the compact
// encoding.
func loadCompactSchema(t testing.TB) []byte {
	t.Helper()
	payload, err := os.ReadFile("testdata/compact/schema_registry")
	if err != nil {
		t.Fatal(err)
	}
	return payload
}

func TestRender_RejectsTruncatedCompactSchema(t *testing.T) {
	payload := loadCompactSchema(t)
	for n := range payload {
		if v, err := Render("schema_registry", payload[:n]); err == nil {
			t.Errorf("cut off at %d: %s", n, v.Text)
		}
	}
	if _, err := Render("schema_registry", append(payload, '\n')); err != nil {
		t.Errorf("trailing newline: %v", err)
	}
}

// A small zstd frame that declares a huge content size must be rejected before memory is allocated
// for it.
func TestRender_RejectsDecompressionBomb(t *testing.T) {
	encoder, _ := zstd.NewWriter(nil)
	bomb := encoder.EncodeAll(bytes.Repeat([]byte{0}, maxSchemaBytes), []byte{CodecCompactSchema})
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Render("schema_registry", bomb)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err == nil || allocated > 1<<20 {
		t.Errorf("%v: %d bytes were allocated for %d", err, allocated, len(bomb))
	}
}

func FuzzCompactSchema(f *testing.F) {
	payload := loadCompactSchema(f)
	encoder, _ := zstd.NewWriter(nil)
	message, err := schemaDecoder().DecodeAll(payload[1:], nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(message)
	f.Add([]byte("\x05\x04\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, message []byte) { // fuzz the Bilrost message, not the compression
		v, err := Render("schema_registry", encoder.EncodeAll(message, []byte{CodecCompactSchema}))
		if err == nil && (!gjson.ValidBytes(v.Text) || len(v.Text) > 100*maxOutputSize(len(message))) {
			t.Errorf("%d bytes became %d: %.1000s", len(message), len(v.Text), v.Text)
		}
	})
}
