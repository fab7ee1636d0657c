package gather

import (
	"io/fs"
	"path"
	"sync"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/internal/objectstore"
	"restate-lint/snapshots/evidence/internal/rocksdb"
	"restate-lint/snapshots/evidence/internal/storescan"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// Formats recognizes every kind of evidence. Use it in a load.Loader whose captures are passed to
// Read.
type Formats struct{}

// IdentifyStore implements load.Formats.
func (Formats) IdentifyStore(fsys fs.FS, source *text.Source, head []byte) load.Role {
	name := string(source.Name)
	switch {
	case storescan.IndicatesRocksDB(fsys, name):
		return load.RoleDatabase
	case rocksdb.IsDBFileName(path.Base(name)):
		return load.RoleDatabasePart
	case storescan.IsStore(name, head[:min(len(head), storescan.SniffSize)], source.Size):
		return load.RoleStore
	case isStoreSummary(head):
		return load.RoleStoreSummary
	}
	return load.RoleOther
}

var roleOfClass = map[evidence.FileClass]load.Role{
	evidence.UnrelatedFile: load.RoleOther,
	evidence.OutputFile:    load.RoleOutput,
	evidence.ConfigFile:    load.RoleConfig,
	evidence.LogFile:       load.RoleLog,
	evidence.ListingFile:   load.RoleListing,
	evidence.DocumentFile:  load.RoleDocument,
	evidence.DumpFile:      load.RoleDump,
}

// identifyingReaders lets a search of many files reuse the buffer of one evidence.Reader.
var identifyingReaders = sync.Pool{New: func() any { return evidence.NewReader("") }}

// IdentifyText implements load.Formats.
func (Formats) IdentifyText(source *text.Source, head []byte, isNamed bool) (load.Role, []string) {
	reader := identifyingReaders.Get().(*evidence.Reader)
	defer identifyingReaders.Put(reader)
	class, keys := reader.Identify(source, head, isNamed)
	return roleOfClass[class], keys
}

// IsStoreFileName implements load.Formats.
func (Formats) IsStoreFileName(name string) bool {
	return rocksdb.IsDBFileName(path.Base(name)) || objectstore.KeyFromFileName(name) != ""
}

// WALDir implements load.Formats.
func (Formats) WALDir(fsys fs.FS, dir string) string { return rocksdb.WALDir(fsys, dir) }

// SingleValue implements load.Formats.
func (Formats) SingleValue(fsys fs.FS, source *text.Source, head []byte) (key string, ok bool) {
	return storescan.SingleValue(fsys, string(source.Name), head, source.Size)
}
