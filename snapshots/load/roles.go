package load

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/text"
)

// A role is what a file contributes to a capture. Each file is classified at most once: by the
// search, if the file's path does not decide where it belongs, and otherwise by Capture.Read.
type role uint8

// The roles from roleStore on make a directory a capture, and are in ascending order of precedence.
const (
	unclassified     role = iota
	roleOther             // any other file; snapshots.Reader decides whether to use it
	roleOutput            // see snapshots.OutputFile
	roleConfig            // see snapshots.ConfigFile
	roleLog               // see snapshots.LogFile
	roleListing           // see snapshots.ListingFile
	roleRepository        // a description of a partition snapshot
	roleSnapshotData      // an SST file of a partition snapshot, of which only the size counts
	roleMinIO             // see minIOFileName
	roleLFSPointer        // stands in for a file that Git LFS has not fetched
	roleStoreSummary      // see storeSummary
	roleDatabasePart      // named like a file of RocksDB, but no proof of a database
	roleStore             // an etcd database, output of etcdctl, or an object of a metadata bucket
	roleDatabase          // identifies its directory as a RocksDB database
	roleDocument          // see snapshots.DocumentFile
	roleDump              // see snapshots.DumpFile
)

var roleOfClass = map[snapshots.FileClass]role{
	snapshots.UnrelatedFile: roleOther, snapshots.OutputFile: roleOutput, snapshots.ConfigFile: roleConfig, snapshots.LogFile: roleLog,
	snapshots.ListingFile: roleListing, snapshots.DocumentFile: roleDocument, snapshots.DumpFile: roleDump,
}

// isStored reports whether files with the role are read by package storescan.
func (r role) isStored() bool { return r == roleStore || r == roleDatabase || r == roleDatabasePart }

// isSnapshot reports whether files with the role belong to a repository of partition snapshots.
func (r role) isSnapshot() bool { return r == roleRepository || r == roleSnapshotData }

// isAttachment reports whether files with the role belong to the nearest capture above them,
// whatever their directory is called.
func (r role) isAttachment() bool {
	return r == roleLog || r == roleListing || r == roleMinIO || r.isSnapshot()
}

// minIOFileName is the file in which MinIO keeps an object on its own disk, inside a directory that
// has the object's name. Observed with MinIO 2025-01-20.
const minIOFileName = "xl.meta"

// lfsPointerPrefix begins every pointer file of Git LFS (docs/spec.md in its repository).
const lfsPointerPrefix = "version https://git-lfs.github.com/spec/"

// dumpFilePrefix begins the default name of the file that `restatectl status --dump` writes.
const dumpFilePrefix = "restate-status"

// rotatedLogPattern matches the names that logrotate gives to logs. They may be empty, or in a format
// that is not read, but hold no capture.
var rotatedLogPattern = text.LazyRegexp(`\.log[-.\d]*(?:\.(?:gz|xz|bz2|zst|lz4))?$`)

var (
	errMinIOFormat = errors.New("contains MinIO's on-disk files (xl.meta) instead of the objects of a bucket: " +
		"copy the bucket through a running MinIO, with `mc mirror` or `rclone copy`")
	errLFSPointer = errors.New("a Git LFS pointer instead of the file: run `git lfs pull`")
	errFailedDump = errors.New("named like a status dump, but empty or not JSON")
)

// roleByPath returns the role of a file that need not be opened, and otherwise unclassified.
func roleByPath(name string) role {
	switch {
	case path.Base(name) == minIOFileName:
		return roleMinIO
	case repository.IsDataFilePath(name):
		return roleSnapshotData
	case path.Base(name) == "metadata.json" && repository.IsRepositoryPath(name):
		return roleRepository
	}
	return unclassified
}

// roleBySignature returns the role of source, a file of fsys that starts with head, if it is not
// meant for snapshots.Reader, and otherwise roleOther. head has at least storescan.SniffSize bytes,
// unless the file is shorter.
func roleBySignature(fsys fs.FS, source *text.Source, head []byte) role {
	name := string(source.Name)
	switch {
	case bytes.HasPrefix(head, []byte(lfsPointerPrefix)):
		return roleLFSPointer
	case storescan.IndicatesRocksDB(fsys, name):
		return roleDatabase
	case rocksdb.IsDBFileName(path.Base(name)):
		return roleDatabasePart
	case storescan.IsStore(name, head[:min(len(head), storescan.SniffSize)], source.Size):
		return roleStore
	case isStoreSummary(head):
		return roleStoreSummary
	}
	return roleOther
}

// A classification is what the search knows about the content of a file.
type classification struct {
	role role
	keys []string // the documents in the file; see snapshots.Reader.Identify
	err  error    // why the file, which may be or contain a capture, cannot be read
}

// classify examines the start of the file name in fsys. named is set for a path argument.
func (f *finder) classify(fsys fs.FS, name string, named bool) classification {
	if r := roleByPath(name); r != unclassified {
		return classification{role: r}
	}
	source := text.NewSource(fsys, name)
	if _, err := source.Load(snapshots.SniffSize); err != nil && !errors.Is(err, text.ErrSourceTooLarge) && !named {
		return classification{role: roleOther, err: text.UnwrapPathError(err)}
	}
	source, head := sniff(fsys, source)
	c := classification{role: roleBySignature(fsys, source, head)}
	// the write-ahead log of an etcd member contains its keys, but is not an export
	if c.role == roleOther && path.Ext(name) != ".wal" || named && (c.role == roleOther || c.role == roleDatabasePart) {
		class, keys := f.reader.Identify(source, head, named)
		c.role, c.keys = roleOfClass[class], keys
	}
	switch base := path.Base(name); {
	case c.role == roleLFSPointer:
		c.err = errLFSPointer
	case c.role < roleStore && repository.IsRepositoryPath(name):
		c.role = roleRepository
	case c.role == roleOther && !rotatedLogPattern().MatchString(base):
		hasDumpName := strings.HasPrefix(base, dumpFilePrefix) && path.Ext(base) == ".json"
		// other JSON under such a name may be a report on the dump
		if c.err = archiveError(fsys, name); c.err == nil && hasDumpName && !bytes.HasPrefix(head, []byte("{")) {
			c.err = errFailedDump
		}
	}
	return c
}

// sniff returns source, a file of fsys, and its first snapshots.SniffSize bytes. If the file is
// compressed although its name does not say so, both results have the decompressed content.
func sniff(fsys fs.FS, source *text.Source) (_ *text.Source, head []byte) {
	if head = source.Head(snapshots.SniffSize); !archives.IsCompressed(head) {
		return source, head
	}
	contents, _, err := archives.NewFS(fsys, new(archives.Cache)).OpenArchive(string(source.Name))
	if err != nil {
		return source, head
	}
	entries, err := contents.ReadDir(".")
	if err != nil || len(entries) != 1 {
		return source, head
	}
	decompressed := text.NewSource(contents, entries[0].Name())
	decompressed.Name = source.Name
	return decompressed, decompressed.Head(snapshots.SniffSize)
}

// hasDocumentName reports whether the name of a file makes its directory a capture, even if the file
// is empty or damaged.
func hasDocumentName(name string) bool {
	return documents.IsDocumentFileName(name) && (path.Ext(name) == ".json" || path.Ext(name) == "") ||
		snapshots.TableForFile(name) == documents.LiveNodes
}

// archiveError returns the reason why the archive or compressed file name in fsys cannot be read
// completely, or nil if it is intact or an ordinary file.
func archiveError(fsys fs.FS, name string) error {
	if tree, ok := fsys.(*archives.FS); ok {
		return tree.Err(name)
	}
	return nil
}
