package rocksdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
)

// A cursor decodes varints and byte strings from the front of a buffer. A read of missing or
// malformed data sets failed, so callers check once after several reads.
type cursor struct {
	rest   []byte
	failed bool
}

func (r *cursor) uint64() uint64 {
	v, n := binary.Uvarint(r.rest)
	r.take(uint64(max(n, 0)))
	r.failed = r.failed || n <= 0
	return v
}

func (r *cursor) uint32() uint32 {
	v := r.uint64()
	r.failed = r.failed || v > 1<<32-1
	return uint32(v)
}

func (r *cursor) take(n uint64) []byte {
	if r.failed || n > uint64(len(r.rest)) {
		r.failed, r.rest = true, nil
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

// bytes reads a byte string that is prefixed by its length as a varint.
func (r *cursor) bytes() []byte { return r.take(r.uint64()) }

// crc32cTable returns the CRC-32C table, which package crc32 builds on first use.
func crc32cTable() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// maskCRC applies the mask with which RocksDB stores a CRC next to the data that it covers.
func maskCRC(sum uint32) uint32 { return (sum>>15 | sum<<17) + 0xa282ead8 }

// The supported values of RocksDB's CompressionType, as stored in block trailers and WALs.
const (
	compressionNone = 0
	compressionLZ4  = 4
	compressionZstd = 7
)

// maxDecompressedSize returns the limit on the decompressed size of size compressed bytes. LZ4
// cannot exceed a ratio of 255, and Restate's metadata stays far below it.
func maxDecompressedSize(size int) int { return 255*size + 4<<10 }

var errCompressionRatio = errors.New("expands more than 255 times")

// zstdDecoder returns the shared zstd decoder, so that its buffers are allocated only once.
var zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		// the options are constant and valid
		zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderMaxMemory(1<<30))
	return decoder
})

// decompressBlock returns the contents of an SST block, reusing dst if it is large enough. A
// compressed block starts with its decompressed size as a varint.
func decompressBlock(dst, block []byte, compression byte) ([]byte, error) {
	if compression == compressionNone {
		return block, nil
	}
	r := cursor{rest: block}
	size := int(r.uint32())
	switch {
	case r.failed || size == 0:
		return nil, errors.New("has no size")
	case size > maxDecompressedSize(len(r.rest)):
		return nil, errCompressionRatio
	case size > cap(dst):
		dst = make([]byte, size)
	}
	dst = dst[:size:size]
	var n int
	var err error
	switch compression {
	case compressionLZ4:
		// The compress module cannot decode LZ4, but it can convert LZ4 to S2 and decode that. A
		// separate LZ4 module would double the download size of a first build.
		block := binary.AppendUvarint(make([]byte, 0, 2*len(r.rest)+64), uint64(size))
		if block, n, err = new(s2.LZ4Converter).ConvertBlock(block, r.rest); err == nil && n == size {
			_, err = s2.Decode(dst, block)
		}
	case compressionZstd:
		var plain []byte
		plain, err = zstdDecoder().DecodeAll(r.rest, dst[:0])
		n = len(plain)
	default:
		return nil, fmt.Errorf("is compressed in a way that Restate does not use (type %d)", compression)
	}
	if err == nil && n != size {
		err = fmt.Errorf("has %d bytes instead of the declared %d", n, size)
	}
	return dst, err
}
