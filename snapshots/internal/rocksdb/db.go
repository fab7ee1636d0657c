// Package rocksdb reads RocksDB directories as a stopped or killed process left them, or as somebody copied them: the
// manifest, tables and write-ahead logs. It never writes, takes no lock, and needs no file that tells how the database is
// configured.
//
// Every checksum is verified. What is damaged, torn off, missing or of an unknown form is a problem, and everything else
// is read all the same. All bytes are hostile: nothing is allocated on the word of a length, and data that expands more
// than 255 times is refused. Blocks are read one at a time; of a write-ahead log, only what was asked for is held.
//
// It knows what Restate makes RocksDB write: tables of format versions 5 and 6 with XXH3 checksums and one level of index,
// in which blocks are plain, LZ4 or ZSTD.
package rocksdb

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/text"
)

// A Family names a column family.
type Family struct {
	ID   uint32
	Name string
}

// A DB is a directory with a database. It holds no file open between calls, and is not for concurrent use.
type DB struct {
	fsys fs.FS
	dir  string
	manifest

	size     int64           // of all files
	logs     []uint64        // the numbers of the write-ahead logs that count, ascending
	tables   []uint64        // and of the tables that are there
	formats  map[uint32]bool // of those that were read
	problems []stores.Problem
	told     map[stores.Problem]bool
}

// fileName matches what RocksDB calls the files of a database. Those with a number are tables and logs.
var fileName = text.LazyRegexp(`^(?:(?:[0-9]{6}|[1-9][0-9]{6,18})\.(?:sst|log)|MANIFEST-[0-9]+|CURRENT|IDENTITY|LOCK|LOG|LOG\.old\.[0-9]+|OPTIONS-[0-9]+(?:\.dbtmp)?|[0-9]+\.dbtmp)$`)

// IsFile reports whether RocksDB calls a file of a database like that. No such name begins with a small letter.
func IsFile(name string) bool { return name < "a" && fileName().MatchString(name) }

func isManifest(name string) bool { return strings.HasPrefix(name, "MANIFEST-") && IsFile(name) }

// ErrNone says that a directory has none of the files of a database.
var ErrNone = errors.New("no RocksDB database: neither a manifest, nor a table, nor a write-ahead log")

// Open reads CURRENT and the manifest of a directory. What is wrong with them is among the problems; without a manifest,
// every table and write-ahead log of the directory counts. Assumed are the families that the database is known to have,
// for where neither the manifest nor a table says so.
func Open(fsys fs.FS, dir string, assumed ...Family) (*DB, error) {
	entries, err := fs.ReadDir(fsys, dir)
	if err != nil && len(entries) == 0 {
		return nil, text.Underlying(err)
	}
	db := &DB{fsys: fsys, dir: dir, formats: make(map[uint32]bool), told: make(map[stores.Problem]bool)}
	db.families = make(map[uint32]*family)
	newest := ""
	for _, entry := range entries { // sorted
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			db.size += info.Size()
		}
		number, ending, _ := strings.Cut(entry.Name(), ".")
		n, _ := strconv.ParseUint(number, 10, 64) // as many digits as IsFile allows always fit
		switch {
		case !IsFile(entry.Name()):
		case isManifest(entry.Name()):
			newest = entry.Name()
		case ending == "log":
			db.logs = append(db.logs, n)
		case ending == "sst":
			db.tables = append(db.tables, n)
		}
	}
	if newest == "" && len(db.tables)+len(db.logs) == 0 {
		return nil, ErrNone
	}
	slices.Sort(db.logs)
	whole := db.readManifest(db.current(newest))
	for _, a := range assumed {
		if f := db.families[a.ID]; db.find(a.Name) == nil && (f == nil || f.name == "") {
			db.family(a.ID).name = a.Name
		}
	}
	db.checkLogs(whole)
	return db, nil
}

// readManifest reads the manifest that counts, and makes do without one. It reports whether it was read as a whole.
func (db *DB) readManifest(name string) bool {
	if name == "" {
		db.problem("", &stores.Problem{Reason: "no manifest: every table that is there is read, and what was deleted may seem to be back"})
	} else {
		f, _, err := db.open(name)
		if err == nil {
			defer f.Close()
			err = db.read(f)
		}
		if err != nil {
			db.problem(name, err)
			name, db.nextFile = "", 0 // any table may be one that the manifest does not name any more
		}
	}
	// The manifest of a partial copy may end earlier than the tables do.
	for _, table := range db.addUnlisted(db.nextFile) {
		if name != "" {
			db.problem(table, errors.New("is newer than the manifest, which does not name it: it is read all the same"))
		}
	}
	return name != ""
}

// current returns the name of the manifest that counts: the one that CURRENT names, or else the newest.
func (db *DB) current(newest string) string {
	f, _, err := db.open("CURRENT")
	if err != nil {
		if newest != "" {
			db.problem("CURRENT", err)
		}
		return newest
	}
	defer f.Close()
	content, _ := io.ReadAll(io.LimitReader(f, 256))
	name := strings.TrimSuffix(string(content), "\n")
	if !isManifest(name) {
		db.problem("CURRENT", errors.New("does not name a manifest"))
		return newest
	}
	if _, err := fs.Stat(db.fsys, path.Join(db.dir, name)); err != nil && newest != "" {
		db.problem(name, errors.New("is missing: "+newest+" is taken as the manifest"))
		return newest
	}
	return name
}

// addUnlisted adds the tables from a number on that the manifest does not list, to the families that they state. It
// returns their names.
func (db *DB) addUnlisted(from uint64) (added []string) {
	listed := make(map[uint64]bool)
	for _, f := range db.families {
		for n := range f.tables {
			listed[n] = true
		}
	}
	for _, n := range db.tables {
		if n < from || listed[n] {
			continue
		}
		// Restate 1.8.1 may leave an empty one when it is stopped in order: it was about to write the table.
		if info, err := fs.Stat(db.fsys, path.Join(db.dir, fmt.Sprintf("%06d.sst", n))); err == nil && info.Size() == 0 {
			continue
		}
		if t := db.table(n, 0); t != nil {
			_ = t.file.Close()         // nothing was written
			f := db.find(t.familyName) // an imported table states the number that its family had elsewhere
			if f == nil || t.familyName == "" {
				f = db.family(t.family)
			}
			f.tables[n] = 0
			f.name = cmp.Or(f.name, t.familyName)
			added = append(added, t.name)
		}
	}
	return added
}

// checkLogs leaves the write-ahead logs that still count.
func (db *DB) checkLogs(whole bool) {
	if !whole {
		if len(db.logs) == 0 {
			db.problem("", errors.New("no write-ahead log: the newest writes may be missing"))
		}
		return
	}
	first, current := ^uint64(0), uint64(0)
	for _, f := range db.families {
		first, current = min(first, f.logNumber), max(current, f.logNumber)
	}
	db.logs = slices.DeleteFunc(db.logs, func(n uint64) bool { return n < first })
	if n := len(db.logs); n == 0 || db.logs[n-1] < current {
		db.problem("", fmt.Errorf("no write-ahead log from number %d on: the newest writes are missing", current))
	}
}

// Families returns the names of the column families, sorted. Those that have none are left out.
func (db *DB) Families() (names []string) {
	for _, f := range db.families {
		if f.name != "" {
			names = append(names, f.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Size is that of all files in the directory, in bytes.
func (db *DB) Size() int64 { return db.size }

// Formats are the format versions of the tables that were read so far, ascending.
func (db *DB) Formats() []uint32 { return slices.Sorted(maps.Keys(db.formats)) }

// Problems are what came to light so far, each once.
func (db *DB) Problems() []stores.Problem { return db.problems }

// maxProblems bounds what is said about one database.
const maxProblems = 1000

// problem adds what is wrong with a file, or with the database if the name is empty.
func (db *DB) problem(file string, err error) {
	p := stores.Problem{Reason: text.Underlying(err).Error()}
	if of := (*stores.Problem)(nil); errors.As(err, &of) {
		p = *of
	}
	p.Source = path.Join(db.dir, file)
	if !db.told[p] && len(db.problems) < maxProblems {
		db.told[p] = true
		db.problems = append(db.problems, p)
	}
}

func (db *DB) open(name string) (fs.File, int64, error) {
	return stores.Open(db.fsys, path.Join(db.dir, name))
}

// table opens a table, or returns nil where it cannot be read; the size is what the manifest says, or 0.
func (db *DB) table(number, listed uint64) *table {
	name := fmt.Sprintf("%06d.sst", number)
	f, size, err := stores.OpenAt(db.fsys, path.Join(db.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.New("is missing, though the manifest names it: what it holds is not known")
	}
	if err != nil {
		db.problem(name, err)
		return nil
	}
	if listed != 0 && listed != uint64(size) {
		db.problem(name, fmt.Errorf("has %d bytes, and the manifest says %d", size, listed))
	}
	t, err := openTable(name, f, size)
	if err != nil {
		_ = f.Close() // nothing was written
		db.problem(name, err)
		return nil
	}
	db.formats[t.format] = true
	return t
}

// eachStored calls visit for what the tables of a family hold; see table.versions. One that was imported states the number that the family had where it
// was written.
func (db *DB) eachStored(f *family, prefix int, wanted func(after, last []byte) bool, visit func(version)) {
	for _, n := range slices.Sorted(maps.Keys(f.tables)) {
		t := db.table(n, f.tables[n])
		if t == nil {
			continue
		}
		if t.family == f.id || !t.stated || t.familyName != "" && t.familyName == f.name {
			for _, err := range t.versions(prefix, wanted, visit) {
				db.problem(t.name, err)
			}
		} else {
			db.problem(t.name, fmt.Errorf("is of column family %d, and the manifest says %d", t.family, f.id))
		}
		_ = t.file.Close() // nothing was written
	}
}

// find returns the family of a name, or nil.
func (db *DB) find(name string) *family {
	for _, id := range slices.Sorted(maps.Keys(db.families)) {
		if db.families[id].name == name {
			return db.families[id]
		}
	}
	return nil
}

// eachWrite calls each for what the write-ahead logs hold of a family, oldest first, until it returns false. It stops where a
// log is damaged: what follows there may build upon what is missing.
func (db *DB) eachWrite(family *family, each func(version) bool) {
	more := true
	for i, number := range db.logs {
		name := fmt.Sprintf("%06d.log", number)
		f, _, err := db.open(name)
		if err == nil {
			records := newLogReader(f, number)
			var record []byte
			for more && err == nil {
				if record, err = records.next(); err == nil {
					err = batch(record, func(of uint32, v version) { more = more && (of != family.id || number < family.logNumber || each(v)) })
				}
				if err != nil && !errors.Is(err, io.EOF) {
					err = &stores.Problem{Offset: records.start, Torn: errors.Is(err, errTorn) && i == len(db.logs)-1, Reason: err.Error() + ": nothing is read from here on"}
				}
			}
			_ = f.Close() // nothing was written
		}
		if err != nil && !errors.Is(err, io.EOF) {
			db.problem(name, err)
			return
		}
	}
}
