package rocksdb

import (
	"bytes"
	"encoding/binary"
	"testing"

	"restate-lint/internal/testing/draw"

	"github.com/pierrec/lz4/v4"
	"pgregory.net/rapid"
)

// LZ4 blocks round-trip through decompressBlock, with long runs, short repetitions and
// incompressible data.
func TestDecompressBlock_LZ4RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var content []byte
		for range draw.Int(t, 1, 20, "parts") {
			part := draw.Bytes(t, 1, 40, "part")
			content = append(content, bytes.Repeat(part, draw.Int(t, 1, 30, "times"))...)
		}
		block := make([]byte, lz4.CompressBlockBound(len(content)))
		n, err := lz4.CompressBlock(content, block, nil)
		if err != nil || n == 0 {
			t.Skip("incompressible input")
		}
		stored := append(binary.AppendUvarint(nil, uint64(len(content))), block[:n]...)
		if got, err := decompressBlock(nil, stored, compressionLZ4); err != nil || !bytes.Equal(got, content) {
			t.Fatalf("%v: %x became %x", err, content, got)
		}
	})
}
