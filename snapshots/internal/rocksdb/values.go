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

// load returns the value of write, a put or blob reference. If it cannot be read, load records a
// read error and returns nil. The result is write.value, or a slice that the caller owns.
func (l *valueLoader) load(write keyVersion) []byte {
	switch {
	case write.op == opBlobReference:
		return l.readBlob(write)
	case write.value != nil:
		return write.value
	case write.container != l.decoded:
		l.decode(write.container)
	}
	if write.position >= len(l.values) {
		return nil
	}
	return bytes.Clone(l.values[write.position])
}

// decode sets l.values to the values in source. The first pass over source succeeded, so this one
// fails only if the file changes, or if a hostile database makes the scan return to source too
// often.
func (l *valueLoader) decode(source *container) {
	l.decoded = source
	l.values = l.values[:0]
	file, size := l.open(source.file)
	if file == nil {
		return
	}
	var err error
	if source.table != nil {
		t := *source.table
		t.file = file
		t.blockBuffers = &l.buffers
		err = t.visitBlock(source.block, internalKeyTrailerSize, func(e *blockEntry) {
			l.values = append(l.values, e.value)
		})
	} else {
		offset := int64(source.block.offset)
		records := newLogReader(io.NewSectionReader(file, offset, size-offset), 0, &l.db.budget)
		records.offset = offset
		records.compressed = source.compressedWAL
		var record []byte
		record, err = records.next()
		if err == nil {
			err = decodeWriteBatch(record, func(_ uint32, v keyVersion) { l.values = append(l.values, v.value) })
		}
	}
	if err != nil {
		l.db.addReadError(source.file, err)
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
