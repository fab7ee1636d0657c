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

func (c *cursor) blockHandle() blockHandle { return blockHandle{c.uint64(), c.uint64()} }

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
func readTable(
	name string, file stores.RandomAccessFile, size int64, budget *readBudget, buffers *blockBuffers,
) (*table, error) {
	opened := &table{name: name, file: file, size: uint64(size), budget: budget, blockBuffers: buffers}
	metaIndex, err := opened.readFooter()
	if err != nil {
		return nil, err
	}
	properties := blockHandle{}
	err = opened.visitBlock(metaIndex, 0, func(entry *blockEntry) {
		input := cursor{rest: entry.value}
		switch string(entry.key) {
		case "rocksdb.index":
			opened.indexHandle = input.blockHandle()
		case "rocksdb.properties":
			properties = input.blockHandle()
		case "rocksdb.range_del":
			opened.rangeDelHandle = input.blockHandle()
		}
	})
	if err != nil || properties == (blockHandle{}) {
		return opened, err
	}
	return opened, opened.visitBlock(properties, 0, opened.setProperty)
}

// setProperty applies an entry of the properties block.
func (t *table) setProperty(entry *blockEntry) {
	input := cursor{rest: entry.value}
	switch string(entry.key) {
	case "rocksdb.column.family.id":
		t.familyID = input.uint32()
		t.hasFamilyID = true
	case "rocksdb.column.family.name":
		t.familyName = string(entry.value)
	case "rocksdb.index.key.is.user.key":
		t.indexHasUserKeys = input.uint32() != 0
	}
}

// Byte offsets in the footer, which starts with the kind of its checksums.
const (
	footerHandles       = 1 // before format version 6
	footerChecksum      = 5 // this and the next two since format version 6
	footerBaseChecksum  = 9
	footerMetaIndexSize = 13
	footerFormatVersion = 41
	footerMagic         = 45
)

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
	t.formatVersion = binary.LittleEndian.Uint32(footer[footerFormatVersion:])
	switch magic := binary.LittleEndian.Uint64(footer[footerMagic:]); {
	case magic != blockBasedMagic:
		return fail(fmt.Errorf("is not a block-based table, or is truncated (magic number 0x%016x)", magic))
	case footer[0] != checksumXXH3:
		return fail(text.Unsupportedf("its checksums are of an unknown kind (%d)", footer[0]))
	case t.formatVersion < 6:
		input := cursor{rest: footer[footerHandles:footerFormatVersion]}
		metaIndex = input.blockHandle()
		t.indexHandle = input.blockHandle()
	default: // the checksum tells a newer format version from a damaged one
		sum := binary.LittleEndian.Uint32(footer[footerChecksum:])
		t.baseContextChecksum = binary.LittleEndian.Uint32(footer[footerBaseChecksum:])
		clear(footer[footerChecksum:footerBaseChecksum]) // the checksum is computed with its own bytes as zeros
		size := uint64(binary.LittleEndian.Uint32(footer[footerMetaIndexSize:])) + blockTrailerSize
		if t.checksum(footer, footerOffset) != sum || size > footerOffset {
			return fail(errors.New("the checksum of the footer is wrong"))
		}
		metaIndex = blockHandle{footerOffset - size, size - blockTrailerSize}
	}
	if t.formatVersion != 5 && t.formatVersion != 6 {
		return fail(text.Unsupportedf("a table of format version %d, but only versions 5 and 6 are supported",
			t.formatVersion))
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
func (t *table) readBlock(handle blockHandle) ([]byte, error) {
	if handle.offset > t.size || handle.size > t.size || handle.end() > t.size {
		return nil, errors.New("a block beyond the end of the table")
	}
	if handle.size > maxBlockBytes {
		return nil, fmt.Errorf("a block %w", errBlockTooLarge)
	}
	if size := int(handle.size + blockTrailerSize); cap(t.rawBlock) < size {
		t.rawBlock = make([]byte, size)
	}
	raw := t.rawBlock[:handle.size+blockTrailerSize]
	if n, err := t.file.ReadAt(raw, int64(handle.offset)); n < len(raw) {
		return nil, err
	}
	compression := raw[handle.size]
	covered, checksum := raw[:handle.size+1], raw[handle.size+1:]
	if t.checksum(covered, handle.offset) != binary.LittleEndian.Uint32(checksum) {
		return nil, errors.New("the checksum of a block is wrong")
	}
	plain, err := t.budget.decompressBlock(t.decompressedBlock, raw[:handle.size], compression)
	if err != nil {
		return nil, fmt.Errorf("a block %w", err)
	}
	if compression != compressionNone {
		t.decompressedBlock = plain
	}
	return plain, nil
}

// visitBlock calls visit for each entry of the data or meta block at handle. A key shorter than
// minKeyLen is an error.
func (t *table) visitBlock(handle blockHandle, minKeyLen int, visit func(*blockEntry)) error {
	block, err := t.readBlock(handle)
	if err == nil {
		err = decodeBlockEntries(block, minKeyLen, false, visit)
	}
	return t.readErrorAt(handle, err)
}

// readErrorAt wraps err in a stores.ReadError with the offset of handle. It returns nil if err is
// nil.
func (t *table) readErrorAt(handle blockHandle, err error) error {
	if err == nil {
		return nil
	}
	return stores.NewReadError(int64(min(handle.offset, t.size)), err)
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
	var entry blockEntry
	restartPoints := int(binary.LittleEndian.Uint32(block[tail:]))
	input := cursor{rest: block[:tail-4*restartPoints]}
	for len(input.rest) > 0 {
		shared := input.uint64()
		unshared := input.uint64()
		size := uint64(0)
		if !isIndex {
			size = input.uint64()
		}
		suffix := input.take(unshared)
		if shared > uint64(len(entry.key)) {
			return errMalformedBlock
		}
		entry.key = append(entry.key[:shared], suffix...)
		switch {
		case !isIndex:
			entry.value = input.take(size)
		// delta-encoded handle: adjacent to the previous block, with a zigzag size difference
		case shared > 0:
			zigzag := input.uint64()
			sizeDelta := zigzag>>1 ^ -(zigzag & 1)
			entry.handle = blockHandle{entry.handle.end(), entry.handle.size + sizeDelta}
		default:
			entry.handle = input.blockHandle()
		}
		if input.failed || len(entry.key) < minKeyLen {
			return errMalformedBlock
		}
		visit(&entry)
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
		readErrors = append(readErrors, t.visitBlock(t.rangeDelHandle, internalKeyTrailerSize, func(entry *blockEntry) {
			write := entry.keyVersion()
			write.op = opDeleteRange
			visit(write)
		}))
	}
	blocks, err := t.dataBlocks(prefixLen)
	for i, indexed := range blocks {
		if prefixLen > 0 && len(indexed.prefix) == prefixLen && sharesPrefixWithNeighbors(blocks, i) {
			continue
		}
		block := &container{file: t.name, table: t, block: indexed.handle}
		position := 0
		readErrors = append(readErrors, t.visitBlock(indexed.handle, internalKeyTrailerSize, func(entry *blockEntry) {
			write := entry.keyVersion()
			write.container = block
			write.position = position
			position++
			visit(write)
		}))
	}
	readErrors = append(readErrors, t.readErrorAt(t.indexHandle, err))
	return slices.DeleteFunc(readErrors, func(err error) bool { return err == nil })
}

// An indexedBlock is the handle of a data block, with a prefix of its index key. The index key is
// an upper bound of the keys in the block.
type indexedBlock struct {
	prefix string
	handle blockHandle
}

// sharesPrefixWithNeighbors reports whether blocks[i] lies between two blocks with its prefix.
func sharesPrefixWithNeighbors(blocks []indexedBlock, i int) bool {
	hasNeighbors := 0 < i && i+1 < len(blocks)
	return hasNeighbors && blocks[i].prefix == blocks[i-1].prefix && blocks[i].prefix == blocks[i+1].prefix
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
	const invalidIndex = math.MaxUint64
	next := uint64(0) // the lowest offset that the next block may have, or invalidIndex
	err = decodeBlockEntries(index, trailer, true, func(entry *blockEntry) {
		// rejecting overlaps bounds the number of blocks by the file size
		if entry.handle.offset < next || entry.handle.end() > t.size {
			next = invalidIndex
			return
		}
		last := entry.key[:len(entry.key)-trailer]
		blocks = append(blocks, indexedBlock{string(last[:min(prefixLen, len(last))]), entry.handle})
		next = entry.handle.end()
	})
	if next == invalidIndex {
		err = errors.New("the index points backwards, or beyond the end of the table")
	}
	return blocks, err
}
