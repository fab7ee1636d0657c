package rocksdb

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"restate-lint/snapshots/stores"
)

// A familyState is the state of one column family according to the manifest.
type familyState struct {
	id         uint32
	name       string
	logNumber  uint64            // WALs with a lower number have been flushed to SST files
	tableSizes map[uint64]uint64 // SST file size in bytes by file number; 0 if unknown
}

// A manifest is the result of applying the version edits of a MANIFEST file.
type manifest struct {
	families map[uint32]*familyState
	// nextFileNumber is greater than every file number that the manifest mentions.
	nextFileNumber uint64
}

// ensureFamily returns the column family with the given id, creating an unnamed one if no version
// edit has added it.
func (m *manifest) ensureFamily(id uint32) *familyState {
	if m.families[id] == nil {
		m.families[id] = &familyState{id: id, tableSizes: make(map[uint64]uint64)}
	}
	return m.families[id]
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
	tagIgnorable          = 1 << 13 // tags with this bit are length-prefixed and safe to skip
)

// The tags of the optional fields in a new-file entry of a VersionEdit.
const (
	fileTagEnd          = 1
	fileTagNotIgnorable = 1 << 6
	fileTagPath         = 65
)

// applyEdits applies all version edits of the MANIFEST file in r. Edits that precede an error
// remain applied.
func (m *manifest) applyEdits(r io.Reader) error {
	m.ensureFamily(0).name = "default"
	records := newLogReader(r, 0)
	for empty := true; ; empty = false {
		record, err := records.next()
		switch {
		case errors.Is(err, io.EOF) && empty:
			return errors.New("is empty")
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			err = m.applyEdit(record)
		}
		if err != nil {
			return &stores.Problem{Offset: records.recordOffset, Reason: err.Error()}
		}
	}
}

// applyEdit applies one encoded VersionEdit.
func (m *manifest) applyEdit(record []byte) error {
	var (
		id        uint32
		name      string
		add, drop bool
		logNumber uint64
		deleted   []uint64
		files     [][2]uint64 // file number and size of each new SST file
	)
	r := cursor{rest: record}
	for len(r.rest) > 0 && !r.failed {
		switch tag := r.uint32(); tag {
		case tagLogNumber:
			logNumber = r.uint64()
		case tagNextFileNumber:
			m.nextFileNumber = max(m.nextFileNumber, r.uint64())
		case tagLastSequence, tagPrevLogNumber, tagMaxColumnFamily, tagMinLogNumberToKeep, tagInAtomicGroup:
			r.uint64()
		case tagCompactCursor:
			r.uint32()
			r.bytes()
		case tagDeletedFile:
			r.uint32()
			deleted = append(deleted, r.uint64())
		case tagNewFile:
			file, err := parseNewFile(&r)
			if err != nil {
				return err
			}
			files = append(files, file)
		case tagColumnFamily:
			id = r.uint32()
		case tagColumnFamilyAdd:
			add, name = true, string(r.bytes())
		case tagColumnFamilyDrop:
			drop = true
		default:
			if tag != tagComparator && tag&tagIgnorable == 0 {
				return fmt.Errorf("a change of unknown kind %d: a newer RocksDB may have written it", tag)
			}
			r.bytes()
		}
	}
	if r.failed {
		return errors.New("a truncated change")
	}
	if add || drop {
		delete(m.families, id)
	}
	if drop {
		return nil
	}
	f := m.ensureFamily(id)
	f.name = cmp.Or(name, f.name)
	f.logNumber = max(f.logNumber, logNumber)
	for _, number := range deleted {
		delete(f.tableSizes, number)
	}
	for _, file := range files {
		f.tableSizes[file[0]] = file[1]
		m.nextFileNumber = max(m.nextFileNumber, file[0]+1)
	}
	return nil
}

// parseNewFile parses a new-file entry of a VersionEdit, and returns the file number and size of
// the SST file.
func parseNewFile(r *cursor) (f [2]uint64, err error) {
	r.uint32() // level; unused, because sequence numbers order the writes
	f[0], f[1] = r.uint64(), r.uint64()
	r.bytes() // smallest and largest key
	r.bytes()
	r.uint64() // smallest and largest sequence number
	r.uint64()
	for !r.failed {
		kind := r.uint32()
		if kind == fileTagEnd {
			break
		}
		field := r.bytes()
		switch {
		case r.failed:
		case kind == fileTagPath && (len(field) != 1 || field[0] != 0):
			return f, errors.New("a table outside the directory")
		case kind&fileTagNotIgnorable != 0 && kind != fileTagPath:
			return f, fmt.Errorf("a table with a field of unknown kind %d: a newer RocksDB may have written it", kind)
		}
	}
	return f, nil
}
