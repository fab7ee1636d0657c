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

	"restate-lint/snapshots/base/safefile"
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
		family := db.families[id]
		oldest := uint64(math.MaxUint64)
		for _, table := range family.tables {
			if table.oldestBlobFile > 0 {
				oldest = min(oldest, table.oldestBlobFile)
			}
		}
		db.checkBlobReferences(family)
		for _, number := range slices.Sorted(maps.Keys(family.blobFiles)) {
			if blob := family.blobFiles[number]; number >= oldest && blob.liveRecords > 0 {
				if file, _ := db.openListedFile(numberedFile(db.dir, number, "blob"), blob.size); file != nil {
					_ = file.Close() // opened read-only
				}
			}
		}
	}
}

// checkBlobReferences reports the blob files that the tables of family refer to, and that the
// MANIFEST does not list. `ldb repair` writes such a MANIFEST, and the next start deletes the files
// (RocksDB 11.8.1).
func (db *DB) checkBlobReferences(family *familyState) {
	for _, table := range slices.Sorted(maps.Keys(family.tables)) {
		number := family.tables[table].oldestBlobFile
		if _, isListed := family.blobFiles[number]; number > 0 && !isListed {
			db.addReadError(numberedFile(db.dir, number, "blob"),
				errors.New(
					"a table refers to this blob file, which is missing from the manifest: its values cannot be read"))
		}
	}
}

// readBlob returns the value that the blob reference in write.value points to. If it cannot be
// read, it records a read error and returns nil.
func (l *valueLoader) readBlob(write keyVersion) []byte {
	input := cursor{rest: write.value}
	kind := input.uint64()
	number := input.uint64()
	offset := input.uint64()
	size := input.uint64()
	compression := input.take(1)
	if kind != blobReferencePlain {
		l.db.addReadError(l.db.dir, text.Unsupportedf("a blob reference of unknown kind %d", kind))
		return nil
	}
	if input.failed {
		l.db.addReadError(l.db.dir, errors.New("a blob reference is malformed"))
		return nil
	}
	name := numberedFile(l.db.dir, number, "blob")
	file, fileSize := l.open(name)
	if file == nil {
		return nil
	}
	value, err := readBlobRecord(file, uint64(fileSize), write.key, blockHandle{offset, size})
	if err == nil {
		value, err = l.db.budget.decompressBlock(nil, value, compression[0])
	}
	if err != nil {
		l.db.addReadError(name, stores.NewReadError(int64(min(offset, uint64(fileSize))), fmt.Errorf("a blob %w", err)))
		return nil
	}
	return value
}

// readBlobRecord returns the stored form of the value at handle, after verifying that its record is
// intact and belongs to key.
func readBlobRecord(file stores.RandomAccessFile, fileSize uint64, key []byte, handle blockHandle) ([]byte, error) {
	prefix := blobRecordHeaderSize + uint64(len(key))
	if handle.offset < prefix || handle.offset > fileSize || handle.size > fileSize-handle.offset {
		return nil, errors.New("lies outside the file")
	}
	if handle.size > maxBlockBytes {
		return nil, errBlockTooLarge
	}
	record := make([]byte, prefix+handle.size)
	if n, err := file.ReadAt(record, int64(handle.offset-prefix)); n < len(record) {
		return nil, fmt.Errorf("cannot be read: %w", safefile.StripPath(err))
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
