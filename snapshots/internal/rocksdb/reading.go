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

// A cursor takes values from the front of some bytes. What is not there reads as zero, and is told by failed.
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

// bytes reads some bytes behind their length.
func (r *cursor) bytes() []byte { return r.take(r.uint64()) }

// castagnoli is the table of the checksums. It is made when it is asked for first.
func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// mask hides a checksum that is stored among the data that it is of.
func mask(sum uint32) uint32 { return (sum>>15 | sum<<17) + 0xa282ead8 }

// How data is compressed, by the number that blocks and logs state.
const (
	compressionNone = 0
	compressionLZ4  = 4
	compressionZstd = 7
)

// maxExpanded is how large the data may be that was compressed to the given size, both in bytes. LZ4 cannot do better;
// metadata is far from it.
func maxExpanded(size int) int { return 255*size + 4<<10 }

var errExpands = errors.New("expands more than 255 times")

// zstdDecoder is one decoder for everybody, with all that it allocates.
var zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderMaxMemory(1<<30)) // no option can be wrong
	return decoder
})

// decompress returns the content of a block, whose size stands before it, in dst if that is large enough.
func decompress(dst, block []byte, how byte) ([]byte, error) {
	if how == compressionNone {
		return block, nil
	}
	r := cursor{rest: block}
	size := int(r.uint32())
	switch {
	case r.failed || size == 0:
		return nil, errors.New("has no size")
	case size > maxExpanded(len(r.rest)):
		return nil, errExpands
	case size > cap(dst):
		dst = make([]byte, size)
	}
	dst = dst[:size:size]
	var n int
	var err error
	switch how {
	case compressionLZ4:
		// The library decodes S2 only, and makes that of LZ4. A module for LZ4 alone would double what a first run downloads.
		block := binary.AppendUvarint(make([]byte, 0, 2*len(r.rest)+64), uint64(size))
		if block, n, err = new(s2.LZ4Converter).ConvertBlock(block, r.rest); err == nil && n == size {
			_, err = s2.Decode(dst, block)
		}
	case compressionZstd:
		var plain []byte
		plain, err = zstdDecoder().DecodeAll(r.rest, dst[:0])
		n = len(plain)
	default:
		return nil, fmt.Errorf("is compressed in a way that Restate does not use (type %d)", how)
	}
	if err == nil && n != size {
		err = fmt.Errorf("has %d bytes where %d were promised", n, size)
	}
	return dst, err
}
