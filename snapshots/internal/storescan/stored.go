// Package stored finds the metadata stores among the files of a capture, and reads them.
package storescan

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/internal/etcd"
	"restate-lint/snapshots/internal/objectstore"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/datadir"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// HeadSize is how many of its first bytes tell whether a file is a store.
const HeadSize = max(etcd.SniffSize, objectstore.SniffSize)

// Found is what Read made of some files.
type Found struct {
	Stores []*stores.Store
	// Unread are the stores of which nothing could be read.
	Unread []stores.Problem
	// Others are the files that belong to no store.
	Others []string
}

// IsStore reports whether a file can belong to a store, by its name and its first bytes. Read decides.
func IsStore(name string, head []byte, size int64) bool {
	return rocksdb.IsFile(path.Base(name)) || etcd.IsDatabase(head) || etcd.IsRange(head) || isDynamo(head) || objectstore.FormOf(name, head, size) != objectstore.NoForm
}

// Holds reports whether a file is a store, or shows that its directory is one.
func Holds(fsys fs.FS, name string) bool {
	if rocksdb.IsFile(path.Base(name)) {
		return isDatabase(fsys, name)
	}
	source := text.NewSource(fsys, name)
	head := source.Head(HeadSize)
	return IsStore(name, head, source.Size)
}

// Read reads the stores among some files. The RocksDB databases of metadata servers are one store, and so are the objects
// in one directory.
func Read(fsys fs.FS, files ...string) Found {
	r := &reader{fsys: fsys, forms: make(map[*stores.Store][]objectstore.Form)}
	if len(files) == 1 && rocksdb.IsFile(path.Base(files[0])) && path.Ext(files[0]) != ".log" && isDatabase(fsys, files[0]) {
		r.Unread = []stores.Problem{{Source: files[0], Reason: "one file of a RocksDB database: name the directory that all of its files are in"}}
		return r.Found
	}
	databases := make(map[string]bool) // their directories
	for _, file := range files {
		if rocksdb.IsFile(path.Base(file)) && isDatabase(fsys, file) {
			databases[path.Dir(file)] = true
		}
	}
	var dirs []string
	for _, file := range files {
		switch dir := path.Dir(file); {
		case !databases[dir] || !rocksdb.IsFile(path.Base(file)):
			r.guard(file, func() { r.file(file) })
		case !slices.Contains(dirs, dir):
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) > 0 {
		slices.Sort(dirs)
		r.guard(dirs[0], func() {
			found, unread := datadir.Read(fsys, dirs...)
			r.Stores, r.Unread = append(found, r.Stores...), append(r.Unread, unread...)
		})
	}
	for _, s := range r.Stores {
		slices.SortFunc(s.Values, func(a, b stores.Value) int { return cmp.Compare(a.Key, b.Key) })
	}
	return r.Found
}

type reader struct {
	Found
	fsys  fs.FS
	forms map[*stores.Store][]objectstore.Form // of the objects in each
}

// guard makes a problem of a crash.
func (r *reader) guard(name string, read func()) {
	defer func() {
		if crash := recover(); crash != nil {
			r.Unread = append(r.Unread, stores.Problem{Source: name, Reason: fmt.Sprintf("reading crashed: %v", crash)})
		}
	}()
	read()
}

// How the write-ahead logs of Restate's databases start, behind a checksum: with a record of 4 bytes which says that the
// others are packed with Zstandard. All that a young server has may be in there.
const logHead = "\x04\x00\x09\x07\x00\x00\x00"

// isDatabase reports whether a file with a name of RocksDB's shows that its directory is a database. The tables beside a
// metadata.json are a snapshot of a partition.
func isDatabase(fsys fs.FS, file string) bool {
	name := path.Base(file)
	if path.Ext(name) == ".sst" {
		_, err := fs.Stat(fsys, path.Join(path.Dir(file), "metadata.json"))
		return err != nil
	}
	head := text.NewSource(fsys, file).Head(128)
	return name == "CURRENT" && bytes.HasPrefix(head, []byte("MANIFEST-")) ||
		strings.HasPrefix(name, "MANIFEST-") && bytes.Contains(head, []byte("leveldb.BytewiseComparator")) ||
		path.Ext(name) == ".log" && len(head) > 4 && bytes.HasPrefix(head[4:], []byte(logHead))
}

// dynamoHead is how items of a DynamoDB table start, as an export to S3 and `aws dynamodb scan` have them.
var dynamoHead = text.LazyRegexp(`\A\s*\{\s*"Items?"\s*:[\s\[]*\{\s*"(?:pk|version|data)"\s*:\s*\{\s*"[SNB]"\s*:`)

func isDynamo(head []byte) bool {
	return bytes.Contains(head[:min(len(head), 64)], []byte(`"Item`)) && dynamoHead().Match(head)
}

// file reads a file that is a store, or an object of one.
func (r *reader) file(name string) {
	f, size, err := stores.Open(r.fsys, name)
	if err != nil { // whoever reads it says why
		r.Others = append(r.Others, name)
		return
	}
	defer f.Close()
	var store *stores.Store
	head, _ := io.ReadAll(io.LimitReader(f, HeadSize)) // what is wrong comes up again
	whole := io.MultiReader(bytes.NewReader(head), f)
	switch form := objectstore.FormOf(name, head, size); {
	case etcd.IsDatabase(head):
		var database stores.File
		if database, size, err = stores.OpenAt(r.fsys, name); err == nil {
			defer database.Close()
			store, err = etcd.ReadDatabase(name, database, size)
		}
	case etcd.IsRange(head):
		store, err = etcd.ReadRange(name, whole, size)
	case isDynamo(head):
		err = errors.New("items of a DynamoDB table, which are not read: take what `restatectl metadata get` prints while a server runs")
	case form != objectstore.NoForm:
		r.object(name, form, whole, size)
	default:
		r.Others = append(r.Others, name)
	}
	if err != nil {
		r.Unread = append(r.Unread, stores.Problem{Source: name, Reason: err.Error()})
	} else if store != nil {
		r.Stores = append(r.Stores, store)
	}
}

// object reads a file that holds one value. All of one directory are one store.
func (r *reader) object(name string, form objectstore.Form, body io.Reader, size int64) {
	i := slices.IndexFunc(r.Stores, func(s *stores.Store) bool {
		return s.Kind == stores.ObjectStore && s.Name == path.Dir(name) && slices.Contains(r.forms[s], objectstore.Bare) == (form == objectstore.Bare)
	})
	if i < 0 {
		i = len(r.Stores)
		r.Stores = append(r.Stores, &stores.Store{Kind: stores.ObjectStore, Name: path.Dir(name)})
	}
	s := r.Stores[i]
	if !slices.Contains(r.forms[s], form) {
		r.forms[s] = append(r.forms[s], form)
		s.Format = wording.Joined(r.forms[s], " and ")
	}
	s.Size += size
	value, err := objectstore.Read(form, body)
	value.Key = objectstore.Key(name)
	if value.Key == "" { // its content tells
		value.File = name
	}
	switch {
	case err != nil:
		s.Problems = append(s.Problems, stores.Problem{Key: value.Key, Source: name, Reason: err.Error()})
	case form == objectstore.Deleted:
		s.Deleted = append(s.Deleted, value)
	default:
		s.Values = append(s.Values, value)
	}
}
