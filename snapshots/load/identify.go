package load

import (
	"path"
	"sync"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/internal/objectstore"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/text"
)

var roleOfClass = map[evidence.FileClass]fileRole{
	evidence.UnrelatedFile: roleOther,
	evidence.OutputFile:    roleOutput,
	evidence.ConfigFile:    roleConfig,
	evidence.LogFile:       roleLog,
	evidence.ListingFile:   roleListing,
	evidence.DocumentFile:  roleDocument,
	evidence.DumpFile:      roleDump,
}

// identifyingReaders lets a search of many files reuse the buffer of one evidence.Reader.
var identifyingReaders = sync.Pool{New: func() any { return evidence.NewReader("") }}

// identifyText returns the role of a file that is no part of a store, and a key for each document
// in it that a capture can contain only once. isNamed is set if the file is a path argument.
func identifyText(source *text.Source, head []byte, isNamed bool) (fileRole, []string) {
	reader := identifyingReaders.Get().(*evidence.Reader)
	defer identifyingReaders.Put(reader)
	class, keys := reader.Identify(source, head, isNamed)
	return roleOfClass[class], keys
}

// isStoreFileName reports whether the file at a path is named like a part of a copied store.
func isStoreFileName(name string) bool {
	return rocksdb.IsDBFileName(path.Base(name)) || objectstore.KeyFromFileName(name) != ""
}
