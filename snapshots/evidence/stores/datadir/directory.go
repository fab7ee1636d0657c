package datadir

import (
	"encoding/json"
	"io/fs"
	"path"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/internal/rocksdb"
)

// A dbDir is an open RocksDB database and the path of its directory.
type dbDir struct {
	name string
	db   *rocksdb.DB
}

const (
	// maxReadErrors is the maximum number of read errors recorded for one directory.
	maxReadErrors = 1000
	// maxFamilyListBytes limits the list of column family names in a message.
	maxFamilyListBytes = 64
)

func openDBDir(fsys fs.FS, name string) (dbDir, error) {
	name = path.Clean(name)
	db, err := rocksdb.Open(fsys, name,
		rocksdb.ColumnFamily{ID: 1, Name: "data"}, rocksdb.ColumnFamily{ID: 2, Name: "metadata"})
	return dbDir{name, db}, err
}

// describeFormat returns the text for stores.Store.Format.
func (d dbDir) describeFormat() string {
	if versions := d.db.FormatVersions(); len(versions) > 0 {
		return "RocksDB, format version " + wording.Join(versions, " and ")
	}
	return "RocksDB"
}

// parseStorageMarker parses the JSON marker that identifies the node that owns a database. Metadata
// servers store the node name, and log servers the node id; the other result is zero.
func parseStorageMarker(value []byte) (name string, id uint32, err error) {
	var marker struct {
		ID json.RawMessage `json:"id"`
	}
	err = json.Unmarshal(value, &marker)
	if err == nil && json.Unmarshal(marker.ID, &id) != nil {
		err = json.Unmarshal(marker.ID, &name)
	}
	return name, id, err
}
