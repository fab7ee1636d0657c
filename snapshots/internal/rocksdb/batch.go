package rocksdb

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"

	"restate-lint/snapshots/text"
)

// A valueType is the kind of a write (put, delete, merge, ...), numbered as RocksDB's ValueType.
type valueType byte

// The value types that SST files and write batches share. A write batch uses separate numbers for
// writes to a column family other than the default; see columnFamilyValueTypes.
const (
	opDelete       valueType = 0x0
	opPut          valueType = 0x1
	opMerge        valueType = 0x2
	opLogData      valueType = 0x3
	opSingleDelete valueType = 0x7
	opNoop         valueType = 0xd
	opDeleteRange  valueType = 0xf
	// opBlobReference is a put whose value is in a blob file. It occurs only in SST files.
	opBlobReference valueType = 0x11
)

// knownValueTypes are the types that a write to a key can have.
var knownValueTypes = []valueType{opPut, opDelete, opMerge, opSingleDelete, opDeleteRange, opBlobReference}

// columnFamilyValueTypes maps the write batch tags that are followed by a column family id to the
// equivalent value type.
var columnFamilyValueTypes = map[valueType]valueType{
	0x4: opDelete, 0x5: opPut, 0x6: opMerge, 0x8: opSingleDelete, 0xe: opDeleteRange,
}

// A keyVersion is one write to a user key, with its sequence number. For a range tombstone, key is
// the start of the range and value its exclusive end.
type keyVersion struct {
	key, value []byte
	sequence   uint64
	op         valueType
	// container holds the write, as its entry with the given position. A valueLoader uses both to
	// read the value of a put again if it is nil.
	container *container
	position  int
}

func (v keyVersion) isPut() bool { return v.op == opPut || v.op == opBlobReference }

// compareKeyVersions orders writes as RocksDB orders internal keys: by ascending user key, then
// from the newest to the oldest.
func compareKeyVersions(a, b keyVersion) int {
	return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(b.sequence, a.sequence), cmp.Compare(b.op, a.op))
}

var errTruncatedBatch = errors.New("a truncated write batch")

// decodeWriteBatch calls visit for each write of the WriteBatch in record, in order, with the id of
// its column family. If the batch is malformed, it returns an error without calling visit.
func decodeWriteBatch(record []byte, visit func(family uint32, write keyVersion)) error {
	err := walkWriteBatch(record, func(uint32, keyVersion) {})
	if err == nil {
		err = walkWriteBatch(record, visit)
	}
	return err
}

// walkWriteBatch is like decodeWriteBatch, but visits the writes that precede an error.
func walkWriteBatch(record []byte, visit func(family uint32, write keyVersion)) error {
	const headerSize = 8 + 4 // the first sequence number, and the number of writes
	if len(record) < headerSize {
		return errTruncatedBatch
	}
	first := binary.LittleEndian.Uint64(record)
	count := binary.LittleEndian.Uint32(record[8:])
	sequence := first
	input := cursor{rest: record[headerSize:]}
	for len(input.rest) > 0 && !input.failed {
		write := keyVersion{op: valueType(input.take(1)[0]), sequence: sequence, position: int(sequence - first)}
		family := uint32(0)
		if baseType, ok := columnFamilyValueTypes[write.op]; ok {
			write.op = baseType
			family = input.uint32()
		}
		switch write.op {
		case opPut, opMerge, opDeleteRange:
			write.key = input.bytes()
			write.value = input.bytes()
		case opDelete, opSingleDelete:
			write.key = input.bytes()
		case opLogData:
			input.bytes()
			continue
		case opNoop:
			continue
		default:
			return text.Unsupportedf("a write batch has an operation of unknown kind 0x%x", byte(write.op))
		}
		if !input.failed {
			visit(family, write)
			sequence++
		}
	}
	if input.failed || sequence-first != uint64(count) {
		return errTruncatedBatch
	}
	return nil
}
