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
			t.Errorf("Render(first %d bytes) = %s, want an error", n, v.Text)
		}
	}
	if _, err := Render("schema_registry", append(payload, '\n')); err != nil {
		t.Errorf("Render() with a trailing newline failed: %v", err)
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
	if err == nil {
		t.Error("Render() succeeded, want an error")
	}
	if got := after.TotalAlloc - before.TotalAlloc; got > 1<<20 {
		t.Errorf("Render() allocated %d bytes for a payload of %d, want at most 1 MiB", got, len(bomb))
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
		if err != nil {
			return
		}
		if !gjson.ValidBytes(v.Text) {
			t.Errorf("Render() = %.1000s, want valid JSON", v.Text)
		}
		if limit := 100 * maxOutputSize(len(message)); len(v.Text) > limit {
			t.Errorf("Render() returned %d bytes for a message of %d, want at most %d", len(v.Text), len(message), limit)
		}
	})
}
