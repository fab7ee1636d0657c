package rocksdb

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
)

// An operation is what was done to a key.
type operation byte

// The operations, by the numbers that tables and write batches give them. In a batch, numbers of their own say that the
// family is named.
const (
	opDelete       operation = 0x0
	opPut          operation = 0x1
	opMerge        operation = 0x2
	opLogData      operation = 0x3
	opSingleDelete operation = 0x7
	opNothing      operation = 0xd
	opDeleteRange  operation = 0xf
)

var familyOperations = map[operation]operation{
	0x4: opDelete, 0x5: opPut, 0x6: opMerge, 0x8: opSingleDelete, 0xe: opDeleteRange,
}

// A version is what was done to a key at one time. The value of a range deletion is the end of the range.
type version struct {
	key, value []byte
	sequence   uint64
	op         operation
}

// compareVersions orders by key, and the versions of a key from the newest to the oldest.
func compareVersions(a, b version) int {
	return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(b.sequence, a.sequence), cmp.Compare(b.op, a.op))
}

var errBatch = errors.New("a write batch that ends early")

// batch calls each for the writes of a batch in their order, with the family that they are of. It calls each for none of
// them where the batch is malformed.
func batch(record []byte, each func(family uint32, v version)) error {
	err := walkBatch(record, func(uint32, version) {})
	if err == nil {
		err = walkBatch(record, each)
	}
	return err
}

func walkBatch(record []byte, each func(family uint32, v version)) error {
	if len(record) < 12 {
		return errBatch
	}
	first, count := binary.LittleEndian.Uint64(record), binary.LittleEndian.Uint32(record[8:])
	sequence := first
	r := cursor{rest: record[12:]}
	for len(r.rest) > 0 && !r.failed {
		v, family := version{op: operation(r.take(1)[0]), sequence: sequence}, uint32(0)
		if plain, ok := familyOperations[v.op]; ok {
			v.op, family = plain, r.uint32()
		}
		switch v.op {
		case opPut, opMerge, opDeleteRange:
			v.key, v.value = r.bytes(), r.bytes()
		case opDelete, opSingleDelete:
			v.key = r.bytes()
		case opLogData:
			r.bytes()
			continue
		case opNothing:
			continue
		default:
			return fmt.Errorf("a write batch has an operation of unknown kind 0x%x", byte(v.op))
		}
		if !r.failed {
			each(family, v)
			sequence++
		}
	}
	if r.failed || sequence-first != uint64(count) {
		return errBatch
	}
	return nil
}
