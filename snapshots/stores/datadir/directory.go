package datadir

import (
	"encoding/json"
	"io/fs"
	"path"

	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/wording"
)

// A directory is one with a RocksDB database.
type directory struct {
	name string
	db   *rocksdb.DB
}

const (
	// maxProblems bounds what is said about one directory.
	maxProblems = 1000
	// maxText bounds what is kept of a text that only people read, in bytes.
	maxText = 64
)

func openDirectory(fsys fs.FS, name string) (directory, error) {
	name = path.Clean(name)
	db, err := rocksdb.Open(fsys, name, rocksdb.Family{ID: 1, Name: "data"}, rocksdb.Family{ID: 2, Name: "metadata"})
	return directory{name, db}, err
}

// format says how the database is stored.
func (d directory) format() string {
	if versions := d.db.Formats(); len(versions) > 0 {
		return "RocksDB, format version " + wording.Joined(versions, " and ")
	}
	return "RocksDB"
}

// readMarker reads which node a directory is of: metadata servers write its name, log servers its id.
func readMarker(value []byte) (name string, id uint32, err error) {
	var marker struct {
		ID json.RawMessage `json:"id"`
	}
	err = json.Unmarshal(value, &marker)
	if err == nil && json.Unmarshal(marker.ID, &id) != nil {
		err = json.Unmarshal(marker.ID, &name)
	}
	return name, id, err
}

// IsIntact reports whether a directory holds a RocksDB database that opens without problems.
func IsIntact(fsys fs.FS, name string) bool {
	db, err := rocksdb.Open(fsys, name)
	return err == nil && len(db.Problems()) == 0
}

// ErrNoDatabase is returned for a directory without a RocksDB database.
var ErrNoDatabase = rocksdb.ErrNone
