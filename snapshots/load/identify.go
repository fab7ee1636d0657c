package load

import (
	"os"
	"path"
	"sync"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/internal/objectstore"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/text"
)

var roleOfClass = map[evidence.FileClass]fileRole{
	evidence.UnrelatedFile:     roleOther,
	evidence.OutputFile:        roleOutput,
	evidence.NodeListFile:      roleNodeList,
	evidence.ConfigFile:        roleConfig,
	evidence.InvalidConfigFile: roleInvalidConfig,
	evidence.LogFile:           roleLog,
	evidence.ListingFile:       roleListing,
	evidence.DocumentFile:      roleDocument,
	evidence.DumpFile:          roleDump,
}

// identifyingReaders lets a search of many files reuse the buffer of one evidence.Reader.
var identifyingReaders = sync.Pool{New: func() any { return evidence.NewReader("") }}

// identifyText classifies a file that is not part of a copied database or bucket. It judges by
// head, the beginning of the file's content. It returns the file's role, and the metadata keys of
// the documents in the file, limited to documents that must not occur twice in a capture. isNamed
// is set if the user passed the file as a path argument.
func identifyText(source *text.Source, head []byte, isNamed bool) (fileRole, []string) {
	reader := identifyingReaders.Get().(*evidence.Reader)
	defer identifyingReaders.Put(reader)
	class, keys := reader.Identify(source, head, isNamed)
	return roleOfClass[class], keys
}

// IsEvidence reports whether the file at path is an archive, or has content that belongs in a
// capture: a document, a table, a store, a server configuration or a server log. Commands use it to
// avoid overwriting such a file with their output. It returns false for a report, and for a path
// that is missing or is not a regular file.
func IsEvidence(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	loc, isArchive, err := Loader{}.newFinder().locate(path)
	if err != nil {
		return true // an archive that is damaged, or in an unsupported format
	}
	defer releaseArchives(loc.fsys)
	if isArchive {
		return true
	}
	source := text.NewSource(loc.fsys, loc.dir)
	head := source.Head(documents.SniffSize)
	if len(head) == 0 {
		return false
	}
	if rotatedLogPattern().MatchString(loc.dir) && serverlog.HasLog(source) {
		return true // its first message may lie beyond head
	}
	class := classify(loc.fsys, loc.dir, false)
	return class.role.definesCapture() || len(class.keys) > 0 || class.role == roleLog ||
		class.role == roleConfig || class.role == roleInvalidConfig || evidence.HasTable(head)
}

// isStoreFileName reports whether the file at a path is named like a part of a copied store.
func isStoreFileName(name string) bool {
	return rocksdb.IsDBFileName(path.Base(name)) || objectstore.KeyFromFileName(name) != ""
}
