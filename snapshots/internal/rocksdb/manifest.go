package rocksdb

import (
	"cmp"
	"errors"
	"io"

	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// A familyState is the state of one column family according to the MANIFEST.
type familyState struct {
	id        uint32
	name      string
	logNumber uint64               // WALs with a lower number have been flushed to SST files
	tables    map[uint64]tableFile // by file number
	blobFiles map[uint64]blobFile  // by file number, including files that are no longer in use
}

// isUnflushed reports whether a write in a WAL belongs to the column family f, and has not been
// flushed to an SST file. familyID is the column family of the write, and walNumber is the file
// number of the WAL. It returns false if f is nil.
func (f *familyState) isUnflushed(familyID uint32, walNumber uint64) bool {
	return f != nil && f.id == familyID && walNumber >= f.logNumber
}

// A tableFile is the state of one SST file according to the MANIFEST.
type tableFile struct {
	size           uint64 // in bytes; 0 if unknown
	oldestBlobFile uint64 // lowest number of a blob file that the table refers to; 0 if none
}

// A fileInventory is the result of applying the version edits of a MANIFEST file.
type fileInventory struct {
	families map[uint32]*familyState
	// nextFileNumber is greater than every file number that the MANIFEST mentions.
	nextFileNumber uint64
}

// ensureFamily returns the column family with the given id, creating an unnamed one if no version
// edit has added it.
func (inv *fileInventory) ensureFamily(id uint32) *familyState {
	if inv.families[id] == nil {
		inv.families[id] = &familyState{
			id: id, tables: make(map[uint64]tableFile), blobFiles: make(map[uint64]blobFile),
		}
	}
	return inv.families[id]
}

// The field tags of a RocksDB VersionEdit.
const (
	tagComparator         = 1
	tagLogNumber          = 2
	tagNextFileNumber     = 3
	tagLastSequence       = 4
	tagCompactCursor      = 5
	tagDeletedFile        = 6
	tagPrevLogNumber      = 9
	tagMinLogNumberToKeep = 10
	tagNewFile            = 103
	tagColumnFamily       = 200
	tagColumnFamilyAdd    = 201
	tagColumnFamilyDrop   = 202
	tagMaxColumnFamily    = 203
	tagInAtomicGroup      = 300
	tagBlobFileAddition   = 400
	tagBlobFileGarbage    = 401
	tagIgnorable          = 1 << 13 // tags with this bit are length-prefixed and safe to skip
)

// The tags of the optional fields in a new-file entry of a VersionEdit.
const (
	fileTagEnd            = 1
	fileTagOldestBlobFile = 4
	fileTagNotIgnorable   = 1 << 6
	fileTagPath           = 65
)

// applyEdits applies all version edits of the MANIFEST file in input. Edits that precede an error
// remain applied.
func (inv *fileInventory) applyEdits(input io.Reader, budget *readBudget) error {
	inv.ensureFamily(0).name = "default"
	records := newLogReader(input, 0, budget)
	for empty := true; ; empty = false {
		record, err := records.next()
		switch {
		case errors.Is(err, io.EOF) && empty:
			return errors.New("is empty")
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			err = inv.applyEdit(record)
		}
		if err != nil {
			return stores.NewReadError(records.recordOffset, err)
		}
	}
}

// A versionEdit is one record of a MANIFEST: the changes to one column family.
type versionEdit struct {
	familyID                uint32
	familyName              string // empty unless addsFamily is set
	addsFamily, dropsFamily bool
	logNumber               uint64
	nextFileNumber          uint64
	deletedTables           []uint64
	newTables               map[uint64]tableFile
	blobChanges             map[uint64]blobFile // what to add to the state of each blob file
}

// applyEdit applies one encoded VersionEdit. After an error, inv is unchanged.
func (inv *fileInventory) applyEdit(record []byte) error {
	edit := versionEdit{newTables: make(map[uint64]tableFile), blobChanges: make(map[uint64]blobFile)}
	if err := edit.parse(record); err != nil {
		return err
	}
	inv.nextFileNumber = max(inv.nextFileNumber, edit.nextFileNumber)
	if edit.addsFamily || edit.dropsFamily {
		delete(inv.families, edit.familyID)
	}
	if edit.dropsFamily {
		return nil
	}
	family := inv.ensureFamily(edit.familyID)
	family.name = cmp.Or(edit.familyName, family.name)
	family.logNumber = max(family.logNumber, edit.logNumber)
	for _, number := range edit.deletedTables {
		delete(family.tables, number)
	}
	for number, table := range edit.newTables {
		family.tables[number] = table
		inv.nextFileNumber = max(inv.nextFileNumber, number+1)
	}
	for number, change := range edit.blobChanges {
		family.blobFiles[number] = family.blobFiles[number].plus(change)
	}
	return nil
}

// parse fills e, whose maps must exist, from the tagged fields in record.
func (e *versionEdit) parse(record []byte) error {
	input := cursor{rest: record}
	for len(input.rest) > 0 && !input.failed {
		if err := e.parseField(&input); err != nil {
			return err
		}
	}
	if input.failed {
		return errors.New("a truncated change")
	}
	return nil
}

// parseField consumes one tag and its value, and discards the values that e has no field for.
func (e *versionEdit) parseField(input *cursor) error {
	switch tag := input.uint32(); tag {
	case tagLogNumber:
		e.logNumber = input.uint64()
	case tagNextFileNumber:
		e.nextFileNumber = max(e.nextFileNumber, input.uint64())
	case tagLastSequence, tagPrevLogNumber, tagMaxColumnFamily, tagMinLogNumberToKeep, tagInAtomicGroup:
		input.uint64()
	case tagCompactCursor:
		input.uint32() // level
		input.bytes()  // key
	case tagDeletedFile:
		input.uint32() // level
		e.deletedTables = append(e.deletedTables, input.uint64())
	case tagNewFile:
		number, table, err := parseNewFile(input)
		if err != nil {
			return err
		}
		e.newTables[number] = table
	case tagBlobFileAddition, tagBlobFileGarbage:
		number, change, err := parseBlobFileChange(input, tag)
		if err != nil {
			return err
		}
		e.blobChanges[number] = e.blobChanges[number].plus(change)
	case tagColumnFamily:
		e.familyID = input.uint32()
	case tagColumnFamilyAdd:
		e.addsFamily = true
		e.familyName = string(input.bytes())
	case tagColumnFamilyDrop:
		e.dropsFamily = true
	default:
		if tag != tagComparator && tag&tagIgnorable == 0 {
			return text.Unsupportedf("a change of unknown kind %d: a newer RocksDB may have written it", tag)
		}
		input.bytes()
	}
	return nil
}

// parseNewFile parses a new-file entry of a VersionEdit, and returns the number and state of the
// SST file.
func parseNewFile(input *cursor) (number uint64, table tableFile, err error) {
	input.uint32() // level; unused, because sequence numbers order the writes
	number = input.uint64()
	table.size = input.uint64()
	input.bytes() // smallest and largest key
	input.bytes()
	input.uint64() // smallest and largest sequence number
	input.uint64()
	for !input.failed {
		kind := input.uint32()
		if kind == fileTagEnd {
			break
		}
		field := input.bytes()
		switch {
		case input.failed:
		case kind == fileTagOldestBlobFile:
			table.oldestBlobFile = (&cursor{rest: field}).uint64()
		case kind == fileTagPath && string(field) != "\x00": // path 0 is the database directory
			return 0, table, text.Unsupportedf("a table outside the directory")
		case kind&fileTagNotIgnorable != 0 && kind != fileTagPath:
			return 0, table, text.Unsupportedf(
				"a table with a field of unknown kind %d: a newer RocksDB may have written it", kind)
		}
	}
	return number, table, nil
}

// parseBlobFileChange parses the entry of a VersionEdit that adds a blob file or declares some of
// its records garbage. It returns the file number, and what to add to the file's state.
func parseBlobFileChange(input *cursor, tag uint32) (number uint64, change blobFile, err error) {
	number = input.uint64()
	records := int64(input.uint64())
	size := input.uint64()
	change = blobFile{liveRecords: -records}
	if tag == tagBlobFileAddition {
		change = blobFile{size: size + blobFileOverhead, liveRecords: records}
		input.bytes() // method and value of the file checksum
		input.bytes()
	}
	for kind := input.uint32(); kind != 0 && !input.failed; kind = input.uint32() {
		if kind&fileTagNotIgnorable != 0 {
			return 0, change, text.Unsupportedf(
				"a blob file with a field of unknown kind %d: a newer RocksDB may have written it", kind)
		}
		input.bytes()
	}
	return number, change, nil
}
