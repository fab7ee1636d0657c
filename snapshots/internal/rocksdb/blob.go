package rocksdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"slices"

	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// With log-server.rocksdb-enable-blob-separation (since Restate 1.7), RocksDB moves large values
// into blob files, and an SST file holds only a reference to each. A blob file is a header, a
// sequence of records and a footer. A record is a header, the key and the value. Source:
// db/blob/blob_log_format.h and blob_index.h of RocksDB.
const (
	blobFileOverhead     = 30 + 32 // header and footer, in bytes
	blobRecordHeaderSize = 32      // ends with the checksum of key and value
	blobReferencePlain   = 1       // the kind of reference that has no expiry time
)

// A blobFile is the state of one blob file according to the MANIFEST.
type blobFile struct {
	size        uint64 // in bytes
	liveRecords int64  // records that have not been declared garbage
}

func (f blobFile) plus(change blobFile) blobFile {
	return blobFile{f.size + change.size, f.liveRecords + change.liveRecords}
}

// checkBlobFiles reports the blob files that are in use, and are missing or have the wrong size.
// The MANIFEST does not record the deletion of a blob file: RocksDB drops one if all its records
// are garbage, or if no SST file refers to it or to an older one.
func (db *DB) checkBlobFiles() {
	for _, id := range slices.Sorted(maps.Keys(db.families)) {
		f, oldest := db.families[id], uint64(math.MaxUint64)
		for _, t := range f.tables {
			if t.oldestBlobFile > 0 {
				oldest = min(oldest, t.oldestBlobFile)
			}
		}
		db.checkBlobReferences(f)
		for _, number := range slices.Sorted(maps.Keys(f.blobFiles)) {
			if blob := f.blobFiles[number]; number >= oldest && blob.liveRecords > 0 {
				if file, _ := db.openListedFile(numberedFile(db.dir, number, "blob"), blob.size); file != nil {
					_ = file.Close() // opened read-only
				}
			}
		}
	}
}

// checkBlobReferences reports the blob files that the tables of f refer to, and that the MANIFEST
// does not list. `ldb repair` writes such a MANIFEST, and the next start deletes the files
// (RocksDB 11.8.1).
func (db *DB) checkBlobReferences(f *familyState) {
	for _, table := range slices.Sorted(maps.Keys(f.tables)) {
		number := f.tables[table].oldestBlobFile
		if _, isListed := f.blobFiles[number]; number > 0 && !isListed {
			db.addReadError(numberedFile(db.dir, number, "blob"),
				errors.New("a table refers to this blob file, which is missing from the manifest: its values cannot be read"))
		}
	}
}

// readBlob returns the value that the blob reference in v.value points to. If it cannot be read, it
// records a read error and returns nil.
func (l *valueLoader) readBlob(v keyVersion) []byte {
	r := cursor{rest: v.value}
	kind, number, offset, size, compression := r.uint64(), r.uint64(), r.uint64(), r.uint64(), r.take(1)
	if kind != blobReferencePlain {
		l.db.addReadError(l.db.dir, text.Unsupportedf("a blob reference of unknown kind %d", kind))
		return nil
	} else if r.failed {
		l.db.addReadError(l.db.dir, errors.New("a blob reference is malformed"))
		return nil
	}
	name := numberedFile(l.db.dir, number, "blob")
	file, fileSize := l.open(name)
	if file == nil {
		return nil
	}
	value, err := readBlobRecord(file, uint64(fileSize), v.key, blockHandle{offset, size})
	if err == nil {
		value, err = l.db.budget.decompressBlock(nil, value, compression[0])
	}
	if err != nil {
		l.db.addReadError(name, stores.NewReadError(int64(min(offset, uint64(fileSize))), fmt.Errorf("a blob %w", err)))
		return nil
	}
	return value
}

// readBlobRecord returns the stored form of the value at h, after verifying that its record is
// intact and belongs to key.
func readBlobRecord(file stores.RandomAccessFile, fileSize uint64, key []byte, h blockHandle) ([]byte, error) {
	prefix := blobRecordHeaderSize + uint64(len(key))
	if h.offset < prefix || h.offset > fileSize || h.size > fileSize-h.offset {
		return nil, errors.New("lies outside the file")
	}
	if h.size > maxBlockBytes {
		return nil, errBlockTooLarge
	}
	record := make([]byte, prefix+h.size)
	if n, err := file.ReadAt(record, int64(h.offset-prefix)); n < len(record) {
		return nil, fmt.Errorf("cannot be read: %w", text.UnwrapPathError(err))
	}
	sum := binary.LittleEndian.Uint32(record[blobRecordHeaderSize-4:])
	if maskCRC(crc32.Checksum(record[blobRecordHeaderSize:], crc32cTable())) != sum {
		return nil, errors.New("has a wrong checksum")
	}
	if !bytes.Equal(record[blobRecordHeaderSize:prefix], key) {
		return nil, errors.New("belongs to another key")
	}
	return record[prefix:], nil
}
