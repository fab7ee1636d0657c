package rocksdb

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/pierrec/lz4/v4"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
)

// LZ4 blocks round-trip through decompressBlock, with long runs, short repetitions and
// incompressible data.
func TestDecompressBlock_LZ4RoundTrip(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var content []byte
		for _, part := range rapid.SliceOfN(rapid.SliceOfN(rapid.Byte(), 1, 40), 1, 20).Draw(t, "parts") {
			content = append(content, bytes.Repeat(part, rapid.IntRange(1, 30).Draw(t, "times"))...)
		}
		block := make([]byte, lz4.CompressBlockBound(len(content)))
		n, err := lz4.CompressBlock(content, block, nil)
		if err != nil || n == 0 {
			t.Skip("incompressible input")
		}
		stored := append(binary.AppendUvarint(nil, uint64(len(content))), block[:n]...)
		got, err := new(newReadBudget(1<<20)).decompressBlock(nil, stored, compressionLZ4)
		if err != nil {
			t.Fatalf("decompressBlock(%x) failed: %v", stored, err)
		}
		if !bytes.Equal(got, content) {
			t.Fatalf("decompressBlock() = %x, want %x", got, content)
		}
	})
}
