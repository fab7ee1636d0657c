package load

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io/fs"
	"path"
	"strings"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/text"
)

// A fileRole is what a file contributes to a capture. Each file is classified at most once: by the
// search, if the file's path does not decide where it belongs, and otherwise by CaptureRef.open.
type fileRole uint8

// The roles of files. roleStore and the roles after it make the file's directory a capture. If the
// files of a directory have several of these roles, the one that is declared last decides the kind
// of the capture; see search.kindOf.
const (
	unclassified       fileRole = iota
	roleOther                   // any other file; the reader decides whether to use it
	roleOutput                  // other output of restatectl, such as a SQL table or a failed export
	roleNodeList                // see evidence.NodeListFile
	roleNearbyNodeList          // a node list in a subfolder; see evidence.Reader.ReadNearbyNodeList
	roleConfig                  // configures or deploys a server
	roleInvalidConfig           // would have roleConfig if it could be parsed
	roleLog                     // the log of a server
	roleListing                 // lists the objects of a bucket
	roleRepository              // a description of a partition snapshot
	roleSnapshotData            // an SST file of a partition snapshot, of which only the size counts
	roleMinIO                   // an object in MinIO's on-disk format, which cannot be read
	roleLFSPointer              // stands in for a file that Git LFS has not fetched
	roleEncrypted               // see needsDecryption
	roleAlteredArchive          // see archives.IsAltered
	roleStoreSummary            // describes the stores that a redacted capture came from
	roleDatabasePart            // named like a file of RocksDB, but no proof of a database
	roleStore                   // an etcd database, output of etcdctl, or an object of a metadata bucket
	roleDatabase                // identifies its directory as a RocksDB database
	roleDocument                // contains a metadata document, or a table with the same content
	roleDump                    // a status dump, which is a capture by itself
)

// definesCapture reports whether a file with the role makes its directory a capture.
func (r fileRole) definesCapture() bool { return r >= roleStore }

// isStored reports whether files with the role are part of a store, that is, of a copy of a node's
// database, of etcd's data or of a metadata bucket.
func (r fileRole) isStored() bool {
	return r == roleStore || r == roleDatabase || r == roleDatabasePart
}

// isSnapshot reports whether files with the role belong to a repository of partition snapshots.
func (r fileRole) isSnapshot() bool { return r == roleRepository || r == roleSnapshotData }

// isAttachment reports whether files with the role belong to the nearest capture above them,
// whatever their directory is called.
func (r fileRole) isAttachment() bool {
	return r == roleLog || r == roleListing || r == roleMinIO || r.isSnapshot()
}

// minIOFileName is the file in which MinIO keeps an object on its own disk, inside a directory that
// has the object's name. Observed with MinIO 2025-01-20.
const minIOFileName = "xl.meta"

// lfsPointerPrefix begins every pointer file of Git LFS (docs/spec.md in its repository).
const lfsPointerPrefix = "version https://git-lfs.github.com/spec/"

// dumpFilePrefix begins the default name of the file that `restatectl status --dump` writes.
const dumpFilePrefix = "restate-status"

// rotatedLogPattern matches the names that logrotate gives to log files. Such a file never contains
// a capture, so a search for captures ignores it if it is empty or in an unsupported format.
var rotatedLogPattern = text.LazyRegexp(`\.log[-.\d]*(?:\.(?:gz|xz|bz2|zst|lz4))?$`)

var (
	errMinIOFormat = errors.New("contains MinIO's on-disk files (xl.meta) instead of the objects of a bucket: " +
		"copy the bucket through a running MinIO, with `mc mirror` or `rclone copy`")
	errLFSPointer    = errors.New("a Git LFS pointer instead of the file: run `git lfs pull`")
	errFailedExport  = errors.New("looks like a failed export: its JSON files are empty, null or error messages")
	errLacksMetadata = errors.New("looks like a failed export: it has no metadata, " +
		"unlike the file of that name in a neighboring folder. If it is no export, rename it")
	errFailedDump = errors.New("named like a status dump, but empty or not JSON")
)

// roleByPath returns the role of a file if its path alone determines that role. Otherwise it
// returns unclassified, and the file must be opened.
func roleByPath(name string) fileRole {
	switch {
	case path.Base(name) == minIOFileName:
		return roleMinIO
	case documents.IsSnapshotDataPath(name):
		return roleSnapshotData
	case path.Base(name) == "metadata.json" && documents.IsRepositoryPath(name):
		return roleRepository
	}
	return unclassified
}

// unreadableRoles lists the roles of files that may represent useful input but cannot be read, such
// as an encrypted export. It maps each role to the error to report.
var unreadableRoles = map[fileRole]error{
	roleLFSPointer: errLFSPointer, roleEncrypted: errEncrypted, roleAlteredArchive: archives.ErrAltered,
}

// isAlteredArchive reports whether source is an archive that was corrupted by preceding output or
// by a text conversion (see archives.IsAltered). Software packages do not count. head is the
// beginning of the file.
//
// The preceding output can be longer than head. So if the file is named like an archive, and does
// not exceed evidence.MaxTextSize, isAlteredArchive examines the whole file. Other files, and
// software packages, are examined in full only later, when they are read as text.
func isAlteredArchive(source *text.Source, head []byte) bool {
	name := string(source.Name)
	hasArchiveName := archives.TrimExtensions(name) != name
	if hasArchiveName && source.Size > int64(len(head)) && source.Size <= evidence.MaxTextSize {
		head = source.Head(source.Size)
	}
	return archives.IsAltered(name, head) && !archives.IsSoftwarePackage(name, head)
}

// roleBySignature recognizes, by its name and its first bytes (head), a file of fsys that needs
// special handling: a part of a store, a store summary, or a file with one of unreadableRoles. It
// returns roleOther for any other file, which must be read as text.
func roleBySignature(fsys fs.FS, source *text.Source, head []byte) fileRole {
	name := string(source.Name)
	switch {
	case bytes.HasPrefix(head, []byte(lfsPointerPrefix)):
		return roleLFSPointer
	case needsDecryption(fsys, name):
		return roleEncrypted
	case storescan.IndicatesRocksDB(fsys, name):
		return roleDatabase
	case rocksdb.IsDBFileName(path.Base(name)):
		return roleDatabasePart
	case storescan.IsStore(name, head[:min(len(head), storescan.SniffSize)], source.Size):
		return roleStore
	case isStoreSummary(head):
		return roleStoreSummary
	case isAlteredArchive(source, head):
		return roleAlteredArchive
	}
	return roleOther
}

// A classification is what the search knows about the content of a file.
type classification struct {
	role fileRole
	keys []string // the documents in the file; see identifyText
	err  error    // why the file, which may be or contain a capture, cannot be read
	// isSingleValue is set for a path argument that holds one value of a store.
	isSingleValue bool
	// isFailedOutput is set for a JSON file that is empty, null or an error message.
	isFailedOutput bool
}

// classify determines the role of the file name in fsys from its path and the beginning of its
// content. named is set if the user passed the file as a path argument.
func classify(fsys fs.FS, name string, named bool) classification {
	if r := roleByPath(name); r != unclassified {
		return classification{role: r}
	}
	source := text.NewSource(fsys, name)
	_, err := source.Load(documents.SniffSize)
	if err != nil && !errors.Is(err, text.ErrSourceTooLarge) && !named {
		return classification{role: roleOther, err: safefile.StripPath(err)}
	}
	source, head := sniff(fsys, source)
	class := classification{role: roleBySignature(fsys, source, head)}
	if mayBeText(class.role, name, named) {
		class.role, class.keys = identifyText(source, head, named)
	}
	class.isFailedOutput = class.role != roleLog && isFailedOutput(name, head)
	switch {
	case class.role == roleStore && named:
		key, ok := storescan.SingleValue(fsys, string(source.Name), head, source.Size)
		class.isSingleValue = ok
		if ok && key != "" {
			class.keys = []string{key}
		}
	case unreadableRoles[class.role] != nil:
		class.err = unreadableRoles[class.role]
	case !class.role.definesCapture() && documents.IsRepositoryPath(name):
		class.role = roleRepository
	case class.role == roleOther && !rotatedLogPattern().MatchString(path.Base(name)):
		class.err = damagedCaptureError(fsys, name, head)
	}
	return class
}

// damagedCaptureError returns an error if a file whose content was not recognized is an unreadable
// archive, or the output of a failed `restatectl status --dump`. name is the file's path in fsys,
// and head is the beginning of its content.
func damagedCaptureError(fsys fs.FS, name string, head []byte) error {
	if err := archiveError(fsys, name); err != nil {
		return err
	}
	// Other JSON under such a name is no error, because it may be a report on the dump.
	if hasDumpName(name) && !bytes.HasPrefix(head, []byte("{")) {
		return errFailedDump
	}
	return nil
}

// hasDumpName reports whether a file has the name that restatectl gives to a status dump.
func hasDumpName(name string) bool {
	return strings.HasPrefix(path.Base(name), dumpFilePrefix) && path.Ext(name) == ".json"
}

// isFailedOutput reports whether a file looks like the result of a failed export: its name ends in
// ".json", and head, the beginning of its content, is empty, null or an error message. That message
// may also come from the shell, kubectl or a proxy.
func isFailedOutput(name string, head []byte) bool {
	if path.Ext(name) != ".json" {
		return false
	}
	content := bytes.TrimSpace(head)
	return len(content) == 0 || string(content) == "null" || prosePattern().Match(content) && !json.Valid(content)
}

// isDataInJSON reports whether content is one JSON value that cannot be an error message: it is too
// long for a plain one, and has no field that reports a failure. JSON lines do not count, because
// etcdctl logs its retries in that form.
func isDataInJSON(content []byte) bool {
	const maxErrorSize = 2 << 10
	if len(content) <= maxErrorSize || !json.Valid(content) {
		return false
	}
	decoder := jsontext.NewDecoder(bytes.NewReader(content), json.DefaultOptionsV1())
	key, depth := "", 0 // of the field whose value is the next token
	for token, err := decoder.ReadToken(); err == nil; token, err = decoder.ReadToken() {
		if key != "" && reportsFailure(key, token, depth == 1) {
			return false
		}
		key, depth = "", decoder.StackDepth()
		if kind, count := decoder.StackIndex(depth); kind == '{' && count%2 == 1 {
			key = token.String()
		}
	}
	return true
}

// reportsFailure reports whether the JSON field key, whose value begins with the given token, shows that a
// command failed. At the top level, any field for an error or a message does. A nested field must be an
// error with content, or Ansible's "failed" or "unreachable" set to true. A nested message is not enough,
// because logs and Kubernetes objects have messages too.
func reportsFailure(key string, value jsontext.Token, isTopLevel bool) bool {
	switch kind := value.Kind(); {
	case isTopLevel:
		return isErrorField(key) || strings.EqualFold(key, "message") || strings.EqualFold(key, "msg")
	case kind == 't':
		return key == "failed" || key == "unreachable"
	default:
		return isErrorField(key) && (kind == '{' || kind == '"' && value.String() != "")
	}
}

// isErrorField reports whether a JSON key names an error. It is called for most keys of a large file,
// so it uses no regular expression.
func isErrorField(key string) bool {
	key = strings.ToLower(key)
	return strings.Contains(key, "error") || strings.Contains(key, "stderr") || strings.Contains(key, "exception") ||
		strings.HasSuffix(key, "trace")
}

// prosePattern matches the beginning of prose, colored text or HTML. Neither a comment in JSON nor the
// markup of a template begins in this way.
var prosePattern = text.LazyRegexp(`^(?:\x1b|<[!?A-Za-z]|[-/[]?\w[\w/.@-]*]?[: ]|[A-Z][a-z]+[.!]?(?:[\r\n]|$))`)

// mayBeText reports whether a file should also be classified by its text, after roleBySignature has
// given it the role r. The argument named is true if the user passed the file as a path argument.
// In that case, the text is examined even if the file name suggests a part of a database.
func mayBeText(r fileRole, name string, named bool) bool {
	if named {
		return r == roleOther || r == roleDatabasePart
	}
	// The write-ahead log of an etcd member contains its keys, but is not an export.
	return r == roleOther && path.Ext(name) != ".wal"
}

// sniff returns source, a file of fsys, together with its first documents.SniffSize bytes. If the
// file is compressed although its name has no such extension, sniff returns the decompressed file
// and its first bytes instead.
func sniff(fsys fs.FS, source *text.Source) (_ *text.Source, head []byte) {
	head = source.Head(documents.SniffSize)
	if !archives.IsCompressed(head) {
		return source, head
	}
	contents, _, err := archives.NewFS(fsys).OpenArchive(string(source.Name))
	if err != nil {
		return source, head
	}
	name := onlyEntry(contents)
	if name == "" {
		return source, head
	}
	decompressed := text.NewSource(contents, name)
	decompressed.Name = source.Name
	return decompressed, decompressed.Head(documents.SniffSize)
}

// hasDocumentName reports whether a file is named like a metadata document, such as
// nodes_config.json, or like the saved table of live nodes. Such a name makes the file's directory
// a capture, even if the file is empty or damaged.
func hasDocumentName(name string) bool {
	isExportOrObject := path.Ext(name) == ".json" || path.Ext(name) == ""
	isDocument := isExportOrObject && documents.IsDocumentFileName(name)
	return isDocument || documents.TableForFile(name) == documents.LiveNodes
}

// archiveError returns the reason why the archive or compressed file name in fsys cannot be read
// completely, or nil if it is intact or an ordinary file.
func archiveError(fsys fs.FS, name string) error {
	if tree, ok := fsys.(*archives.FS); ok {
		return tree.Err(name)
	}
	return nil
}
