package rocksdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

const (
	footerSize             = 53
	blockBasedMagic        = 0x88e241b785f4cff7
	checksumXXH3           = 4
	blockTrailerSize       = 5 // compression type and checksum that follow each block
	internalKeyTrailerSize = 8 // sequence number and value type that follow the user key
)

// A blockHandle is the offset and size of a block in an SST file. The size excludes the block
// trailer.
type blockHandle struct{ offset, size uint64 }

func (h blockHandle) end() uint64 { return h.offset + h.size + blockTrailerSize }

func (r *cursor) blockHandle() blockHandle { return blockHandle{r.uint64(), r.uint64()} }

// A table is an SST file in RocksDB's block-based table format, opened for reading.
type table struct {
	name string // path in the file system
	file stores.RandomAccessFile
	size uint64

	formatVersion       uint32
	baseContextChecksum uint32
	indexHandle         blockHandle
	rangeDelHandle      blockHandle // zero if the file has no range tombstones
	indexHasUserKeys    bool        // index keys are user keys, without the internal key trailer

	hasFamilyID bool // the table properties include the column family id
	familyID    uint32
	familyName  string

	budget *readBudget
	*blockBuffers
}

// blockBuffers hold the most recently read block. The tables of one pass share them.
type blockBuffers struct{ rawBlock, decompressedBlock []byte }

// readTable reads the footer, metaindex and properties of an SST file, but not its index or data
// blocks.
func readTable(name string, file stores.RandomAccessFile, size int64, budget *readBudget, buffers *blockBuffers) (*table, error) {
	t := &table{name: name, file: file, size: uint64(size), budget: budget, blockBuffers: buffers}
	metaIndex, err := t.readFooter()
	if err != nil {
		return nil, err
	}
	properties := blockHandle{}
	err = t.visitBlock(metaIndex, 0, func(e *blockEntry) {
		r := cursor{rest: e.value}
		switch string(e.key) {
		case "rocksdb.index":
			t.indexHandle = r.blockHandle()
		case "rocksdb.properties":
			properties = r.blockHandle()
		case "rocksdb.range_del":
			t.rangeDelHandle = r.blockHandle()
		}
	})
	if err != nil || properties == (blockHandle{}) {
		return t, err
	}
	return t, t.visitBlock(properties, 0, func(e *blockEntry) {
		r := cursor{rest: e.value}
		switch string(e.key) {
		case "rocksdb.column.family.id":
			t.familyID, t.hasFamilyID = r.uint32(), true
		case "rocksdb.column.family.name":
			t.familyName = string(e.value)
		case "rocksdb.index.key.is.user.key":
			t.indexHasUserKeys = r.uint32() != 0
		}
	})
}

// readFooter parses and verifies the footer, and returns the handle of the metaindex block.
func (t *table) readFooter() (metaIndex blockHandle, err error) {
	footer := make([]byte, footerSize)
	if t.size < footerSize {
		return blockHandle{}, fmt.Errorf("is not a table: has %d bytes", t.size)
	}
	footerOffset := t.size - footerSize
	if _, err := t.file.ReadAt(footer, int64(footerOffset)); err != nil && !errors.Is(err, io.EOF) {
		return blockHandle{}, err
	}
	fail := func(err error) (blockHandle, error) {
		return blockHandle{}, stores.NewReadError(int64(footerOffset), err)
	}
	t.formatVersion = binary.LittleEndian.Uint32(footer[41:])
	switch magic := binary.LittleEndian.Uint64(footer[45:]); {
	case magic != blockBasedMagic:
		return fail(fmt.Errorf("is not a block-based table, or is truncated (magic number 0x%016x)", magic))
	case footer[0] != checksumXXH3:
		return fail(text.Unsupportedf("its checksums are of an unknown kind (%d)", footer[0]))
	case t.formatVersion < 6:
		r := cursor{rest: footer[1:41]}
		metaIndex, t.indexHandle = r.blockHandle(), r.blockHandle()
	default: // the checksum tells a newer format version from a damaged one
		sum := binary.LittleEndian.Uint32(footer[5:])
		t.baseContextChecksum = binary.LittleEndian.Uint32(footer[9:])
		clear(footer[5:9])
		size := uint64(binary.LittleEndian.Uint32(footer[13:])) + blockTrailerSize
		if t.checksum(footer, footerOffset) != sum || size > footerOffset {
			return fail(errors.New("the checksum of the footer is wrong"))
		}
		metaIndex = blockHandle{footerOffset - size, size - blockTrailerSize}
	}
	if t.formatVersion != 5 && t.formatVersion != 6 {
		return fail(text.Unsupportedf("a table of format version %d, but only versions 5 and 6 are supported", t.formatVersion))
	}
	return metaIndex, nil
}

// checksum returns the XXH3 checksum of data stored at offset. In format version 6 the checksum
// also depends on the file and the offset, which detects misplaced blocks.
func (t *table) checksum(data []byte, offset uint64) uint32 {
	last := len(data) - 1
	sum := uint32(xxh3.Hash(data[:last])) ^ uint32(data[last])*0x6b9083d9
	if t.baseContextChecksum != 0 {
		sum += t.baseContextChecksum ^ (uint32(offset) + uint32(offset>>32))
	}
	return sum
}

// readBlock reads, verifies and decompresses a block. The result is valid until the next call.
func (t *table) readBlock(h blockHandle) ([]byte, error) {
	if h.offset > t.size || h.size > t.size || h.end() > t.size {
		return nil, errors.New("a block beyond the end of the table")
	}
	if h.size > maxBlockBytes {
		return nil, fmt.Errorf("a block %w", errBlockTooLarge)
	}
	if size := int(h.size + blockTrailerSize); cap(t.rawBlock) < size {
		t.rawBlock = make([]byte, size)
	}
	raw := t.rawBlock[:h.size+blockTrailerSize]
	if n, err := t.file.ReadAt(raw, int64(h.offset)); n < len(raw) {
		return nil, err
	}
	if t.checksum(raw[:h.size+1], h.offset) != binary.LittleEndian.Uint32(raw[h.size+1:]) {
		return nil, errors.New("the checksum of a block is wrong")
	}
	plain, err := t.budget.decompressBlock(t.decompressedBlock, raw[:h.size], raw[h.size])
	if err != nil {
		return nil, fmt.Errorf("a block %w", err)
	}
	if raw[h.size] != compressionNone {
		t.decompressedBlock = plain
	}
	return plain, nil
}

// visitBlock calls visit for each entry of the data or meta block h. A key shorter than minKeyLen
// is an error.
func (t *table) visitBlock(h blockHandle, minKeyLen int, visit func(*blockEntry)) error {
	block, err := t.readBlock(h)
	if err == nil {
		err = decodeBlockEntries(block, minKeyLen, false, visit)
	}
	return t.readErrorAt(h, err)
}

// readErrorAt wraps err in a stores.ReadError with the offset of block h. It returns nil if err is
// nil.
func (t *table) readErrorAt(h blockHandle, err error) error {
	if err == nil {
		return nil
	}
	return stores.NewReadError(int64(min(h.offset, t.size)), err)
}

// A blockEntry is one key-value pair of a block. It is valid until the next entry is decoded.
type blockEntry struct {
	key, value []byte
	handle     blockHandle // in an index block, the data block that the entry points to
}

var errMalformedBlock = errors.New("a block is malformed")

// decodeBlockEntries calls visit for each entry of a block, undoing the prefix compression of the
// keys. isIndex selects the encoding of index blocks. A key shorter than minKeyLen is an error.
func decodeBlockEntries(block []byte, minKeyLen int, isIndex bool, visit func(*blockEntry)) error {
	tail := len(block) - 4 // a block ends with its restart point offsets and their count
	if tail < 0 || int64(tail) < 4*int64(binary.LittleEndian.Uint32(block[tail:])) {
		return errMalformedBlock
	}
	var e blockEntry
	for r := (cursor{rest: block[:tail-4*int(binary.LittleEndian.Uint32(block[tail:]))]}); len(r.rest) > 0; {
		shared := r.uint64()
		unshared := r.uint64()
		size := uint64(0)
		if !isIndex {
			size = r.uint64()
		}
		suffix := r.take(unshared)
		if shared > uint64(len(e.key)) {
			return errMalformedBlock
		}
		e.key = append(e.key[:shared], suffix...)
		switch {
		case !isIndex:
			e.value = r.take(size)
		// delta-encoded handle: adjacent to the previous block, with a zigzag size difference
		case shared > 0:
			sizeDelta := r.uint64()
			e.handle = blockHandle{e.handle.end(), e.handle.size + (sizeDelta>>1 ^ -(sizeDelta & 1))}
		default:
			e.handle = r.blockHandle()
		}
		if r.failed || len(e.key) < minKeyLen {
			return errMalformedBlock
		}
		visit(&e)
	}
	return nil
}

// keyVersion splits the internal key of e into user key, sequence number and value type.
func (e *blockEntry) keyVersion() keyVersion {
	userKeyLen := len(e.key) - internalKeyTrailerSize
	packed := binary.LittleEndian.Uint64(e.key[userKeyLen:])
	return keyVersion{key: e.key[:userKeyLen], value: e.value, sequence: packed >> 8, op: valueType(packed)}
}

// visitVersions calls visit for the range tombstones of the table, and then for its point writes in
// key order. It returns an error for each unreadable block, and continues with the next.
//
// If prefixLen is positive, it skips blocks whose index key has the same first prefixLen bytes as
// those of both neighbors.
func (t *table) visitVersions(prefixLen int, visit func(keyVersion)) (readErrors []error) {
	if t.rangeDelHandle != (blockHandle{}) {
		readErrors = append(readErrors, t.visitBlock(t.rangeDelHandle, internalKeyTrailerSize, func(e *blockEntry) {
			v := e.keyVersion()
			v.op = opDeleteRange
			visit(v)
		}))
	}
	blocks, err := t.dataBlocks(prefixLen)
	for i, b := range blocks {
		if 0 < i && i+1 < len(blocks) && 0 < prefixLen && len(b.prefix) == prefixLen &&
			b.prefix == blocks[i-1].prefix && b.prefix == blocks[i+1].prefix {
			continue
		}
		block, position := &container{file: t.name, table: t, block: b.handle}, 0
		readErrors = append(readErrors, t.visitBlock(b.handle, internalKeyTrailerSize, func(e *blockEntry) {
			v := e.keyVersion()
			v.container, v.position = block, position
			position++
			visit(v)
		}))
	}
	return slices.DeleteFunc(append(readErrors, t.readErrorAt(t.indexHandle, err)), func(err error) bool { return err == nil })
}

// An indexedBlock is the handle of a data block, with a prefix of its index key. The index key is
// an upper bound of the keys in the block.
type indexedBlock struct {
	prefix string
	handle blockHandle
}

// dataBlocks reads the index block and returns the data blocks.
func (t *table) dataBlocks(prefixLen int) (blocks []indexedBlock, err error) {
	index, err := t.readBlock(t.indexHandle)
	if err != nil {
		return nil, err
	}
	trailer := internalKeyTrailerSize
	if t.indexHasUserKeys {
		trailer = 0
	}
	next := uint64(0)
	err = decodeBlockEntries(index, trailer, true, func(e *blockEntry) {
		// rejecting overlaps bounds the number of blocks by the file size
		if e.handle.offset < next || e.handle.end() > t.size {
			next = math.MaxUint64
			return
		}
		last := e.key[:len(e.key)-trailer]
		blocks = append(blocks, indexedBlock{string(last[:min(prefixLen, len(last))]), e.handle})
		next = e.handle.end()
	})
	if next == math.MaxUint64 {
		err = errors.New("the index points backwards, or beyond the end of the table")
	}
	return blocks, err
}
