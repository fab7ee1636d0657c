package storescan

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/datadir"
	"restate-lint/snapshots/internal/etcd"
	"restate-lint/snapshots/internal/objectstore"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/text"
)

// SniffSize is the number of leading bytes of a file that IsStore needs.
const SniffSize = max(etcd.SniffSize, objectstore.SniffSize)

// A Result is the classification of the files passed to Read, with the stores read from them.
type Result struct {
	Stores []*stores.Store
	// Unreadable has the reasons why other stores could not be read at all.
	Unreadable []stores.ReadError
	// OtherFiles are the names of the files that belong to no store.
	OtherFiles []string
}

// IsStore reports whether a file is a store other than RocksDB, or an object of one, judging by its
// name, its first SniffSize bytes and its size in bytes. Read can still reject the file.
func IsStore(name string, head []byte, size int64) bool {
	return etcd.IsDatabase(head) || etcd.IsRangeResponse(head) || isDynamoDBExport(head) ||
		objectstore.DetectEncoding(name, head, size) != objectstore.UnknownEncoding
}

// SingleValue reports whether the file name of fsys, for which IsStore is true, holds the value of
// one key instead of a whole store. key is "" if only the decoded value shows it.
func SingleValue(fsys fs.FS, name string, head []byte, size int64) (key string, ok bool) {
	if !etcd.IsRangeResponse(head) {
		encoding := objectstore.DetectEncoding(name, head, size)
		return objectstore.KeyFromFileName(name), encoding != objectstore.UnknownEncoding
	}
	found := Read(fsys, name).Stores
	if len(found) != 1 || len(found[0].Values) != 1 {
		return "", false
	}
	return found[0].Values[0].Key, true
}

// Read reads the stores among the named files. The RocksDB databases of all metadata servers are
// combined into one store, and so are the objects in one directory.
func Read(fsys fs.FS, files ...string) Result {
	scan := &reader{fsys: fsys, encodings: make(map[*stores.Store][]objectstore.Encoding)}
	if len(files) == 1 && path.Ext(files[0]) != ".log" && IndicatesRocksDB(fsys, files[0]) {
		scan.Unreadable = []stores.ReadError{{
			Source: files[0],
			Reason: "a single file of a RocksDB database: pass the database directory instead",
		}}
		return scan.Result
	}
	databaseDirs, others := separateDatabases(fsys, files)
	for _, file := range others {
		scan.catchPanic(file, func() { scan.readFile(file) })
	}
	if len(databaseDirs) > 0 {
		scan.catchPanic(databaseDirs[0], func() { scan.readDatabases(databaseDirs) })
	}
	scan.dropUnsupportedStores()
	for _, store := range scan.Stores {
		slices.SortFunc(store.Values, func(a, b stores.Value) int { return cmp.Compare(a.Key, b.Key) })
	}
	return scan.Result
}

// separateDatabases returns the sorted directories of the RocksDB databases among files, and the
// files that belong to none.
func separateDatabases(fsys fs.FS, files []string) (databaseDirs, others []string) {
	isDatabase := make(map[string]bool) // by directory
	for _, file := range files {
		if !isDatabase[path.Dir(file)] && IndicatesRocksDB(fsys, file) {
			isDatabase[path.Dir(file)] = true
		}
	}
	isWALDir := make(map[string]bool)
	for dir := range isDatabase {
		isWALDir[rocksdb.WALDir(fsys, dir)] = true
	}
	for _, file := range files {
		switch dir := path.Dir(file); {
		case isWALDir[dir] && rocksdb.IsDBFileName(path.Base(file)): // read with their database
		case isLeftOfRepair(fsys, file):
		case !isDatabase[dir] || !rocksdb.IsDBFileName(path.Base(file)):
			others = append(others, file)
		case !slices.Contains(databaseDirs, dir):
			databaseDirs = append(databaseDirs, dir)
		}
	}
	slices.Sort(databaseDirs)
	return databaseDirs, others
}

// maxObstacles is how many reasons are reported for a store that is not supported.
const maxObstacles = 3

type reader struct {
	Result
	fsys      fs.FS
	encodings map[*stores.Store][]objectstore.Encoding // encodings of the objects in each store
}

// catchPanic calls read, and records a panic as an unreadable store with the given name.
func (r *reader) catchPanic(name string, read func()) {
	defer func() {
		if crash := recover(); crash != nil {
			r.Unreadable = append(r.Unreadable, stores.ReadError{
				Source: name,
				Reason: fmt.Sprintf("internal error while reading: %v", crash),
			})
		}
	}()
	read()
}

// readDatabases reads the RocksDB databases in dirs, and puts their stores first.
func (r *reader) readDatabases(dirs []string) {
	found, unreadable := datadir.Read(r.fsys, dirs...)
	r.Stores = append(found, r.Stores...)
	r.Unreadable = append(r.Unreadable, unreadable...)
}

// dropUnsupportedStores reports the stores that have an unsupported part as unreadable. What
// precedes that part is an outdated state, which must not pass for the current one. A damaged store
// is different: no better reader will get more out of it.
func (r *reader) dropUnsupportedStores() {
	supported := r.Stores[:0]
	for _, store := range r.Stores {
		if obstacles := stores.Obstacles(store.ReadErrors); len(obstacles) > 0 {
			r.Unreadable = append(r.Unreadable, obstacles[:min(len(obstacles), maxObstacles)]...)
		} else {
			supported = append(supported, store)
		}
	}
	r.Stores = supported
}

// objectStoreFor returns the store for a file in dir that has the given encoding, creating it if
// needed. Raw values and enveloped objects form separate stores.
func (r *reader) objectStoreFor(dir string, encoding objectstore.Encoding) *stores.Store {
	isRaw := encoding == objectstore.RawValue
	for _, store := range r.Stores {
		isInDir := store.Kind == stores.ObjectStore && store.Name == dir
		if isInDir && slices.Contains(r.encodings[store], objectstore.RawValue) == isRaw {
			return store
		}
	}
	store := &stores.Store{Kind: stores.ObjectStore, Name: dir}
	r.Stores = append(r.Stores, store)
	return store
}

// compressedWALPrefix follows the checksum at the start of Restate's WALs. It is a 4-byte record
// that selects Zstandard compression. Recognizing WALs matters because a new server may have no SST
// files yet.
const compressedWALPrefix = "\x04\x00\x09\x07\x00\x00\x00"

// IndicatesRocksDB reports whether file identifies its directory as a RocksDB database. SST files
// next to a metadata.json, or in a snapshot repository, are a partition snapshot instead.
func IndicatesRocksDB(fsys fs.FS, file string) bool {
	name := path.Base(file)
	if !rocksdb.IsDBFileName(name) || isLeftOfRepair(fsys, file) {
		return false
	}
	if path.Ext(name) == ".sst" {
		_, err := fs.Stat(fsys, path.Join(path.Dir(file), "metadata.json"))
		return err != nil && !documents.IsSnapshotDataPath(file)
	}
	source := text.NewSource(fsys, file)
	if path.Ext(name) == ".log" {
		head := source.Head(128)
		return len(head) > 4 && bytes.HasPrefix(head[4:], []byte(compressedWALPrefix))
	}
	if name == "CURRENT" {
		return bytes.HasPrefix(source.Head(128), []byte("MANIFEST-"))
	}
	return strings.HasPrefix(name, "MANIFEST-") &&
		bytes.Contains(source.Head(128), []byte("leveldb.BytewiseComparator"))
}

// isLeftOfRepair reports whether file lies in the folder "lost" of a RocksDB database. A repair
// moves the files that it has replaced there, and RocksDB never reads them again.
func isLeftOfRepair(fsys fs.FS, file string) bool {
	dir := path.Dir(file)
	if path.Base(dir) != "lost" || !rocksdb.IsDBFileName(path.Base(file)) {
		return false
	}
	_, err := fs.Stat(fsys, path.Join(path.Dir(dir), "CURRENT"))
	return err == nil
}

// dynamoDBItemsPattern matches the start of DynamoDB items in an S3 export or in the output of `aws
// dynamodb scan`.
var dynamoDBItemsPattern = text.LazyRegexp(
	`\A\s*\{\s*"Items?"\s*:[\s\[]*\{\s*"(?:pk|version|data)"\s*:\s*\{\s*"[SNB]"\s*:`)

func isDynamoDBExport(head []byte) bool {
	return bytes.Contains(head[:min(len(head), 64)], []byte(`"Item`)) && dynamoDBItemsPattern().Match(head)
}

// readFile reads the named file as an etcd store or as one object of an object store. Any other
// file is added to OtherFiles.
func (r *reader) readFile(name string) {
	file, size, err := stores.Open(r.fsys, name)
	if err != nil { // the next reader of the file reports the error
		r.OtherFiles = append(r.OtherFiles, name)
		return
	}
	defer file.Close()
	var store *stores.Store
	content := safefile.TextReader(file)
	head, _ := io.ReadAll(io.LimitReader(content, SniffSize)) // a read error recurs when the rest is read
	whole := io.MultiReader(bytes.NewReader(head), content)
	switch encoding := objectstore.DetectEncoding(name, head, size); {
	case etcd.IsDatabase(head):
		var database stores.RandomAccessFile
		database, size, err = stores.OpenRandomAccess(r.fsys, name)
		if err == nil {
			defer database.Close()
			store, err = etcd.ReadDatabase(name, database, size)
		}
	case etcd.IsRangeResponse(head):
		store, err = etcd.ReadRangeResponse(name, whole, size)
	case isDynamoDBExport(head):
		err = text.Unsupportedf("items of a DynamoDB table, which are not supported: " +
			"use the output of `restatectl metadata get` from a running cluster")
	case encoding != objectstore.UnknownEncoding:
		r.readObject(name, encoding, whole, size)
	default:
		r.OtherFiles = append(r.OtherFiles, name)
	}
	if err != nil {
		readErr := stores.NewReadError(0, err)
		readErr.Source = name
		r.Unreadable = append(r.Unreadable, *readErr)
	} else if store != nil {
		r.Stores = append(r.Stores, store)
	}
}

// readObject adds the value in a single-value file to the store of its directory.
func (r *reader) readObject(name string, encoding objectstore.Encoding, body io.Reader, size int64) {
	store := r.objectStoreFor(path.Dir(name), encoding)
	if !slices.Contains(r.encodings[store], encoding) {
		r.encodings[store] = append(r.encodings[store], encoding)
		store.Format = wording.Join(r.encodings[store], " and ")
	}
	store.Size += size
	value, err := objectstore.Read(encoding, body, size)
	value.Key = objectstore.KeyFromFileName(name)
	if value.Key == "" { // the key is inferred from the content later
		value.File = name
	}
	switch {
	case err != nil:
		readErr := stores.NewReadError(0, err)
		readErr.Key, readErr.Source = value.Key, name
		store.ReadErrors = append(store.ReadErrors, *readErr)
	case encoding == objectstore.Tombstone:
		store.Deleted = append(store.Deleted, value)
	default:
		store.Values = append(store.Values, value)
	}
}
