package rocksdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"restate-lint/snapshots/stores"
)

const (
	footerSize       = 53
	blockBasedMagic  = 0x88e241b785f4cff7
	checksumXXH3     = 4
	blockTrailerSize = 5 // the type of compression and the checksum behind each block
	trailerSize      = 8 // what a key has behind the user's key: sequence number and operation
)

// A handle is where a block lies, without its trailer.
type handle struct{ offset, size uint64 }

func (h handle) end() uint64 { return h.offset + h.size + blockTrailerSize }

func (r *cursor) handle() handle { return handle{r.uint64(), r.uint64()} }

// A table is a sorted file of keys, open for reading.
type table struct {
	name string
	file stores.File
	size uint64

	format      uint32
	contextBase uint32
	index       handle
	deletions   handle // of ranges; the zero handle where there are none
	userKeys    bool   // keys of the index lack their trailers

	stated     bool // which family the table is of
	family     uint32
	familyName string

	raw, plain []byte // the block that was read last
}

// openTable reads all of a table but its index and data.
func openTable(name string, file stores.File, size int64) (*table, error) {
	t := &table{name: name, file: file, size: uint64(size)}
	metaIndex, err := t.readFooter()
	if err != nil {
		return nil, err
	}
	properties := handle{}
	err = t.each(metaIndex, 0, func(e *entry) {
		r := cursor{rest: e.value}
		switch string(e.key) {
		case "rocksdb.index":
			t.index = r.handle()
		case "rocksdb.properties":
			properties = r.handle()
		case "rocksdb.range_del":
			t.deletions = r.handle()
		}
	})
	if err != nil || properties == (handle{}) {
		return t, err
	}
	return t, t.each(properties, 0, func(e *entry) {
		r := cursor{rest: e.value}
		switch string(e.key) {
		case "rocksdb.column.family.id":
			t.family, t.stated = r.uint32(), true
		case "rocksdb.column.family.name":
			t.familyName = string(e.value)
		case "rocksdb.index.key.is.user.key":
			t.userKeys = r.uint32() != 0
		}
	})
}

// readFooter reads the end of the file, and returns where the metaindex is.
func (t *table) readFooter() (metaIndex handle, err error) {
	footer := make([]byte, footerSize)
	if t.size < footerSize {
		return handle{}, fmt.Errorf("is no table: has %d bytes", t.size)
	}
	at := t.size - footerSize
	if _, err := t.file.ReadAt(footer, int64(at)); err != nil && !errors.Is(err, io.EOF) {
		return handle{}, err
	}
	fail := func(format string, arguments ...any) (handle, error) {
		return handle{}, &stores.Problem{Offset: int64(at), Reason: fmt.Sprintf(format, arguments...)}
	}
	t.format = binary.LittleEndian.Uint32(footer[41:])
	magic := binary.LittleEndian.Uint64(footer[45:])
	switch {
	case magic != blockBasedMagic:
		return fail("is no block-based table, or is truncated (magic number 0x%016x)", magic)
	case t.format != 5 && t.format != 6:
		return fail("a table of format version %d, where versions 5 and 6 are known", t.format)
	case footer[0] != checksumXXH3:
		return fail("its checksums are of an unknown kind (%d)", footer[0])
	case t.format == 5:
		r := cursor{rest: footer[1:41]}
		metaIndex, t.index = r.handle(), r.handle()
		return metaIndex, nil
	}
	sum := binary.LittleEndian.Uint32(footer[5:])
	t.contextBase = binary.LittleEndian.Uint32(footer[9:])
	clear(footer[5:9])
	size := uint64(binary.LittleEndian.Uint32(footer[13:])) + blockTrailerSize
	if t.checksum(footer, at) != sum || size > at {
		return fail("the checksum of the footer is wrong")
	}
	return handle{at - size, size - blockTrailerSize}, nil
}

// checksum is that of what lies at an offset. In format version 6 it also depends on the file and the place, so that no
// block passes for another.
func (t *table) checksum(data []byte, offset uint64) uint32 {
	last := len(data) - 1
	sum := uint32(xxh3.Hash(data[:last])) ^ uint32(data[last])*0x6b9083d9
	if t.contextBase != 0 {
		sum += t.contextBase ^ (uint32(offset) + uint32(offset>>32))
	}
	return sum
}

// read reads and decompresses a block. It is valid until the next call.
func (t *table) read(h handle) ([]byte, error) {
	if h.offset > t.size || h.size > t.size || h.end() > t.size {
		return nil, errors.New("a block beyond the end of the table")
	}
	if size := int(h.size + blockTrailerSize); cap(t.raw) < size {
		t.raw = make([]byte, size)
	}
	raw := t.raw[:h.size+blockTrailerSize]
	if n, err := t.file.ReadAt(raw, int64(h.offset)); n < len(raw) {
		return nil, err
	}
	if t.checksum(raw[:h.size+1], h.offset) != binary.LittleEndian.Uint32(raw[h.size+1:]) {
		return nil, errors.New("the checksum of a block is wrong")
	}
	plain, err := decompress(t.plain, raw[:h.size], raw[h.size])
	if err != nil {
		return nil, fmt.Errorf("a block %w", err)
	}
	if raw[h.size] != compressionNone {
		t.plain = plain
	}
	return plain, nil
}

// each calls visit for the entries of a block that is no index, whose keys have at least the given size.
func (t *table) each(h handle, least int, visit func(*entry)) error {
	block, err := t.read(h)
	if err == nil {
		err = eachEntry(block, least, false, visit)
	}
	return t.problemAt(h, err)
}

// problemAt says where in the file something is wrong, if it is.
func (t *table) problemAt(h handle, err error) error {
	if err == nil {
		return nil
	}
	return &stores.Problem{Offset: int64(min(h.offset, t.size)), Reason: err.Error()}
}

// An entry of a block. It is valid until the next one is read.
type entry struct {
	key, value []byte
	at         handle // of another block, in an index
}

var errBlock = errors.New("a block is malformed")

// eachEntry calls visit for the entries of a block, whose keys share prefixes with the ones before, and have at least the
// given size.
func eachEntry(block []byte, least int, index bool, visit func(*entry)) error {
	tail := len(block) - 4 // the entries are followed by the offsets of some of them, and by how many these are
	if tail < 0 || int64(tail) < 4*int64(binary.LittleEndian.Uint32(block[tail:])) {
		return errBlock
	}
	var e entry
	for r := (cursor{rest: block[:tail-4*int(binary.LittleEndian.Uint32(block[tail:]))]}); len(r.rest) > 0; {
		shared := r.uint64()
		rest := r.uint64()
		size := uint64(0)
		if !index {
			size = r.uint64()
		}
		suffix := r.take(rest)
		if shared > uint64(len(e.key)) {
			return errBlock
		}
		e.key = append(e.key[:shared], suffix...)
		switch {
		case !index:
			e.value = r.take(size)
		case shared > 0: // the block lies behind the one before, and the change in size is stated, with its sign as the lowest bit
			change := r.uint64()
			e.at = handle{e.at.end(), e.at.size + (change>>1 ^ -(change & 1))}
		default:
			e.at = r.handle()
		}
		if r.failed || len(e.key) < least {
			return errBlock
		}
		visit(&e)
	}
	return nil
}

// version takes the key of an entry apart, which has a trailer.
func (e *entry) version() version {
	at := len(e.key) - trailerSize
	packed := binary.LittleEndian.Uint64(e.key[at:])
	return version{key: e.key[:at], value: e.value, sequence: packed >> 8, op: operation(packed)}
}

// versions calls visit for what the table holds: the deletions of ranges, and then all else in the order of keys. Blocks that cannot be read are problems,
// and passed over. With a prefix of some bytes, so are those in whose midst no prefix of a key ends; and so are those that are not wanted.
func (t *table) versions(prefix int, wanted func(after, last []byte) bool, visit func(version)) (problems []error) {
	if t.deletions != (handle{}) {
		problems = append(problems, t.each(t.deletions, trailerSize, func(e *entry) {
			v := e.version()
			v.op = opDeleteRange
			visit(v)
		}))
	}
	blocks, err := t.blocks(prefix, wanted)
	for i, b := range blocks {
		if 0 < i && i+1 < len(blocks) && 0 < prefix && len(b.prefix) == prefix && b.prefix == blocks[i-1].prefix && b.prefix == blocks[i+1].prefix {
			continue
		}
		problems = append(problems, t.each(b.at, trailerSize, func(e *entry) { visit(e.version()) }))
	}
	return slices.DeleteFunc(append(problems, t.problemAt(t.index, err)), func(err error) bool { return err == nil })
}

// A place is that of a block, with the prefix of a key that none in the block is higher than.
type place struct {
	prefix string
	at     handle
}

// blocks are those that the index names, and that are wanted.
func (t *table) blocks(prefix int, wanted func(after, last []byte) bool) (blocks []place, err error) {
	index, err := t.read(t.index)
	if err != nil {
		return nil, err
	}
	trailer := trailerSize
	if t.userKeys {
		trailer = 0
	}
	next := uint64(0)
	var after []byte
	err = eachEntry(index, trailer, true, func(e *entry) {
		if e.at.offset < next || e.at.end() > t.size { // so that there are no more blocks than the file has room for
			next = math.MaxUint64
			return
		}
		last := e.key[:len(e.key)-trailer]
		if wanted(after, last) {
			blocks = append(blocks, place{string(last[:min(prefix, len(last))]), e.at})
		}
		after, next = append(after[:0], last...), e.at.end()
	})
	if next == math.MaxUint64 {
		err = errors.New("the index leads back, or beyond the end of the table")
	}
	return blocks, err
}
