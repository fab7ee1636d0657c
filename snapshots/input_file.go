package snapshots

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"path"
	"strings"
	"unicode/utf8"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
)

// maxAuxiliaryFileSize is the size limit, in bytes, for files that are parsed as a whole:
// configurations, listings, manifests and status output. A configuration has a few hundred lines.
const maxAuxiliaryFileSize = 4 << 20

// explainUnrecognizedFile returns the gap reason for a file in which no document was found.
func explainUnrecognizedFile(f *inputFile) string {
	if f.key != "" {
		return reasonNotJSON
	}
	start := f.Head(512)
	kind := GapForFile(string(f.Name), "").Kind
	switch base := path.Base(string(f.Name)); {
	case isUTF16(start):
		return reasonUTF16
	case base == "CURRENT" || strings.HasPrefix(base, "MANIFEST-"):
		return "a single file of a RocksDB database: pass the database directory instead"
	case bytes.Contains(start, []byte("EFF-NODESET")):
		return "the output of `restatectl logs describe` omits removed nodes, so its nodesets cannot be checked"
	case restatectlHeadingPattern().Match(text.StripColors(start)):
		return reasonPartialOutput
	case path.Ext(base) == ".toml" && f.Size <= maxAuxiliaryFileSize:
		return serverconfig.RejectionReason(f.Source.Head(maxAuxiliaryFileSize))
	case kind != "" && path.Ext(base) == "" && !utf8.Valid(start):
		return fmt.Sprintf("neither JSON nor a stored Restate value: the file starts with % x", start[:min(len(start), 8)])
	case kind == "" && path.Ext(base) != ".json":
		return cmp.Or(Resemblance(f.Source), "not Restate metadata, restatectl output or a server configuration")
	}
	return reasonNotJSON
}

// reasonUTF16 is the reason of a gap for a file in UTF-16.
const reasonUTF16 = "encoded as UTF-16, as PowerShell writes by default: save the file as UTF-8"

// isUTF16 reports whether head, the start of a file, is a byte order mark of UTF-16.
func isUTF16(head []byte) bool {
	return bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
}

// Resemblance returns the reason of a gap if source, an unrecognized file, looks like evidence in
// an unsupported format, and otherwise "".
func Resemblance(source *text.Source) string {
	head := repository.ListingHead(source.Head)
	if !isUTF16(head) {
		return textResemblance(head)
	}
	// without its zero bytes, ASCII text in UTF-16 is ASCII
	if textResemblance(bytes.ReplaceAll(head, []byte{0}, nil)) != "" {
		return reasonUTF16
	}
	return ""
}

// textResemblance is Resemblance for the start of a file in UTF-8.
func textResemblance(head []byte) string {
	switch {
	case repository.MentionsSnapshotFiles(head):
		return "it seems to list the snapshot repository in an unsupported format. Create the list with `aws s3 ls --recursive` or `rclone lsjson -R`"
	case bytes.Contains(head, []byte("_config::version")):
		return "it seems to list the keys of etcd in an unsupported format. Export them with `etcdctl get --prefix \"\" -w json`"
	}
	return ""
}

// ExportHint tells the user how to obtain usable input. It ends the error for any input that is not
// understood.
const ExportHint = "check the output of `restatectl metadata get -k nodes_config` and `restatectl metadata get -k bifrost_config`, " +
	"or take a full capture with `restate-lint capture`"

// restatectlHeadingPattern matches the headings of restatectl's human-readable tables. It is
// unanchored because a shell prompt or color codes may precede a heading.
var restatectlHeadingPattern = text.LazyRegexp(
	`Node [Cc]onfiguration \(?v|Logs v\d|Log Id: \d|Alive partition processors|Cluster Configuration|Metadata service\n`)

// reasonNotJSON is the reason of a gap for a file that does not start like a JSON document.
const reasonNotJSON = "not JSON"

// An inputFile is a source that is being read, with counts of what was found in it.
type inputFile struct {
	*text.Source
	// key is the metadata key if the source is a value from a metadata store, and "" for a file.
	key string
	// expected is set if the source should contain a document, because the user named it or its
	// name suggests one. Other unrecognized files are skipped silently, since exports contain many.
	expected bool

	documentCount, unrecognizedCount, nullCount int
	// hasGap is set once a gap was created for the file.
	hasGap bool
	// isRepositoryListing is set once the file was read as a text listing of the snapshot
	// repository.
	isRepositoryListing bool
}

func newInputFile(source *text.Source, key string, explicit bool) *inputFile {
	name := string(source.Name)
	return &inputFile{
		Source:   source,
		key:      key,
		expected: explicit || key != "" || documents.IsDocumentFileName(name) || path.Ext(name) == ".json" || textFileKind(name) != "",
	}
}

// isCapturedOutput reports whether the file is a JSON file in one of the directories in which
// `restate-lint capture` stores the output of restatectl. Such a file is not a server log.
func (f *inputFile) isCapturedOutput() bool {
	dir := path.Base(path.Dir(string(f.Name)))
	return (dir == "metadata" || dir == "restatectl") && path.Ext(string(f.Name)) == ".json"
}

// textFileKind returns the kind of a non-JSON file, based on the path at which `restate-lint
// capture` stores it, or "" for any other path.
func textFileKind(name string) documents.Kind {
	dir, base := path.Split(name)
	dir = path.Base(dir)
	switch {
	case dir == "snapshots" && path.Ext(base) == ".txt":
		return documents.SnapshotRepository
	case dir == "restatectl" && (base == statusFile || base == metadataServersFile):
		return kindStatus
	case dir == "config" && path.Ext(base) == ".toml":
		return documents.ServerConfigs
	}
	return ""
}

// TableForFile returns the kind of SQL table that `restate-lint capture` stores under the given
// file name (sql-TABLE.json), or "" for any other name.
func TableForFile(name string) documents.Kind {
	for i := range tableSpecs {
		if table, ok := tableSpecs[i].kind.Table(); ok && path.Base(name) == "sql-"+table+".json" {
			return tableSpecs[i].kind
		}
	}
	return ""
}

// shouldHaveRows reports whether it is an error that no rows were found in the file. Most tables
// may be empty, but a responding node always lists itself.
func (f *inputFile) shouldHaveRows() bool {
	kind := TableForFile(string(f.Name))
	empty := string(bytes.Join(bytes.Fields(f.Head(64)), nil)) == "[]"
	return kind == documents.LiveNodes || kind != "" && !empty || textFileKind(string(f.Name)) == kindStatus
}

// isTruncatedText reports whether a listing of the snapshot repository, or a text file written by
// the capture script, ends in the middle of a line.
func (f *inputFile) isTruncatedText() bool {
	if textFileKind(string(f.Name)) == "" && !f.isRepositoryListing || f.Size == 0 {
		return false
	}
	end, err := f.Open(f.Size - 1)
	if err != nil {
		return false
	}
	defer end.Close()
	last, err := io.ReadAll(end)
	return err == nil && string(last) != "\n"
}

// newGap returns a gap for the file with the given reason, and marks the file as having one.
func (f *inputFile) newGap(reason string) documents.Gap {
	f.hasGap = true
	if f.key != "" {
		return documents.Gap{Key: f.key, Kind: documents.KindOf(f.key), Source: f.Name, Reason: reason}
	}
	if kind := documents.SnapshotRepository; f.isRepositoryListing {
		return documents.Gap{Key: string(kind), Kind: kind, Source: f.Name, Reason: reason}
	}
	return GapForFile(string(f.Name), reason)
}

// GapForFile returns a gap for an unreadable file. The key and kind of the gap are inferred from
// the file name.
func GapForFile(name, reason string) documents.Gap {
	key, kind := documents.KeyFromFileName(name), textFileKind(name)
	switch {
	case documents.KindOf(key) != "":
		return documents.Gap{Key: key, Kind: documents.KindOf(key), Source: text.Untrusted(name), Reason: reason}
	case path.Base(name) == documents.MarkerFile:
		kind = documents.ClusterMarker
	case repository.IsRepositoryPath(name):
		kind = documents.SnapshotRepository
	}
	return documents.Gap{Key: string(kind), Kind: kind, Source: text.Untrusted(name), Reason: reason}
}
