package rocksdb

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"restate-lint/snapshots/stores"
)

// A family is a column family.
type family struct {
	id        uint32
	name      string
	logNumber uint64            // writes of logs with a lower number are in tables
	tables    map[uint64]uint64 // the sizes by file number; 0 where nobody states one
}

// A manifest is what the edits of a MANIFEST file come to.
type manifest struct {
	families map[uint32]*family
	// nextFile is higher than the numbers of all files that the manifest knows of.
	nextFile uint64
}

// family returns that of a number. One that nobody added has no name, and can still be read.
func (m *manifest) family(id uint32) *family {
	if m.families[id] == nil {
		m.families[id] = &family{id: id, tables: make(map[uint64]uint64)}
	}
	return m.families[id]
}

// The tags of a version edit.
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
	tagIgnorable          = 1 << 13 // tags with this bit carry a length, and may be passed over
)

// The tags of what a new file may have besides.
const (
	fileTagEnd          = 1
	fileTagNotIgnorable = 1 << 6
	fileTagPath         = 65
)

// read applies all edits of a manifest. What was read before the error counts.
func (m *manifest) read(r io.Reader) error {
	m.family(0).name = "default"
	records := newLogReader(r, 0)
	for empty := true; ; empty = false {
		record, err := records.next()
		switch {
		case errors.Is(err, io.EOF) && empty:
			return errors.New("is empty")
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			err = m.edit(record)
		}
		if err != nil {
			return &stores.Problem{Offset: records.start, Reason: err.Error()}
		}
	}
}

// edit applies one record.
func (m *manifest) edit(record []byte) error {
	var (
		id        uint32
		name      string
		add, drop bool
		logNumber uint64
		deleted   []uint64
		files     [][2]uint64 // numbers and sizes
	)
	r := cursor{rest: record}
	for len(r.rest) > 0 && !r.failed {
		switch tag := r.uint32(); tag {
		case tagLogNumber:
			logNumber = r.uint64()
		case tagNextFileNumber:
			m.nextFile = max(m.nextFile, r.uint64())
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
		return errors.New("a change that ends early")
	}
	if add || drop {
		delete(m.families, id)
	}
	if drop {
		return nil
	}
	f := m.family(id)
	f.name = cmp.Or(name, f.name)
	f.logNumber = max(f.logNumber, logNumber)
	for _, number := range deleted {
		delete(f.tables, number)
	}
	for _, file := range files {
		f.tables[file[0]] = file[1]
		m.nextFile = max(m.nextFile, file[0]+1)
	}
	return nil
}

// parseNewFile reads the number and the size of a table.
func parseNewFile(r *cursor) (f [2]uint64, err error) {
	r.uint32() // the level: sequence numbers tell more
	f[0], f[1] = r.uint64(), r.uint64()
	r.bytes() // the smallest and the largest key
	r.bytes()
	r.uint64() // and so for sequence numbers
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
			return f, fmt.Errorf("a table with something of unknown kind %d: a newer RocksDB may have written it", kind)
		}
	}
	return f, nil
}
