package rocksdb

import (
	"bytes"
	"io"

	"restate-lint/snapshots/evidence/stores"
)

// A container is the data block of an SST file, or the record of a WAL, that holds a write.
type container struct {
	file  string      // path in the database's file system
	table *table      // nil for a WAL. The table is closed, but knows how to verify its blocks.
	block blockHandle // for a WAL, only the offset is set
	// compressedWAL is set if the WAL's records are compressed.
	compressedWAL bool
}

// A valueLoader reads the values that a keyVersion only refers to: blobs, and values that a scan
// did not keep in memory. It keeps one file open, and one container decoded.
type valueLoader struct {
	db *DB

	file     stores.RandomAccessFile // nil if fileName cannot be opened
	fileName string
	fileSize int64

	decoded *container
	values  [][]byte // of all writes in decoded
	buffers blockBuffers
}

// load returns the value of the put or blob reference v. If it cannot be read, load records a
// read error and returns nil. The result is v.value, or a slice that the caller owns.
func (l *valueLoader) load(v keyVersion) []byte {
	switch {
	case v.op == opBlobReference:
		return l.readBlob(v)
	case v.value != nil:
		return v.value
	case v.container != l.decoded:
		l.decode(v.container)
	}
	if v.position >= len(l.values) {
		return nil
	}
	return bytes.Clone(l.values[v.position])
}

// decode sets l.values to the values in c. The first pass over c succeeded, so this one fails only
// if the file changes, or if a hostile database makes the scan return to c too often.
func (l *valueLoader) decode(c *container) {
	l.decoded, l.values = c, l.values[:0]
	file, size := l.open(c.file)
	if file == nil {
		return
	}
	var err error
	if c.table != nil {
		t := *c.table
		t.file, t.blockBuffers = file, &l.buffers
		err = t.visitBlock(c.block, internalKeyTrailerSize, func(e *blockEntry) { l.values = append(l.values, e.value) })
	} else {
		offset := int64(c.block.offset)
		records := newLogReader(io.NewSectionReader(file, offset, size-offset), 0, &l.db.budget)
		records.offset, records.compressed = offset, c.compressedWAL
		var record []byte
		if record, err = records.next(); err == nil {
			err = decodeWriteBatch(record, func(_ uint32, v keyVersion) { l.values = append(l.values, v.value) })
		}
	}
	if err != nil {
		l.db.addReadError(c.file, err)
	}
}

// open returns the file at the given path and its size in bytes, closing the previous file. If it
// cannot be opened, open records a read error and returns nil.
func (l *valueLoader) open(name string) (stores.RandomAccessFile, int64) {
	if name != l.fileName {
		l.close()
		l.fileName = name
		l.file, l.fileSize = l.db.openListedFile(name, 0)
	}
	return l.file, l.fileSize
}

func (l *valueLoader) close() {
	if l.file != nil {
		_ = l.file.Close() // opened read-only
	}
}
