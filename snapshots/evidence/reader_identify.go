package evidence

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// A FileClass is the most significant sort of content in a text file.
type FileClass int

// The classes of text files.
const (
	// UnrelatedFile has no content that a Reader recognizes.
	UnrelatedFile FileClass = iota
	// DumpFile was written by `restatectl status --dump`, and is a capture by itself.
	DumpFile
	// DocumentFile makes its folder a capture: it passes Reader.isExport, or has the results of the
	// capture script's requests.
	DocumentFile
	// NodeListFile has a table of nodes, but no nodeset and no fault. Runbooks and CI logs quote
	// such tables, so it makes no capture. A file that was named is a DocumentFile instead.
	NodeListFile
	// ListingFile lists or describes the objects of a bucket, possibly in an unsupported format.
	ListingFile
	// OutputFile has another part of a capture, such as a SQL table or a failed export.
	OutputFile
	// ConfigFile configures or deploys a server. In a directory, it needs the extension of TOML or
	// YAML; a configuration under another name is read with the compose file that mounts it.
	ConfigFile
	// LogFile is the log of a server.
	LogFile
)

// Identify returns the class of source by reading head, its first SniffSize bytes, as ReadFile
// would with the same value of named. keys identifies the documents in head that a capture can
// contain only once. Identify discards everything that r has read.
func (r *Reader) Identify(source *text.Source, head []byte, named bool) (class FileClass, keys []string) {
	r.scanner.Reset(bytes.NewReader(head))
	if nextIsDump(&r.scanner) {
		return DumpFile, nil
	}
	if isCaptureRecord(head) && bytes.Contains(head, []byte(`"asked"`)) {
		return DocumentFile, nil
	}
	name := path.Base(string(source.Name))
	isCut := source.Size > int64(len(head))
	if isCut {
		head = extendHead(source, name, head, named)
	}
	if head == nil { // the file cannot be opened
		head = []byte{}
	}
	r.reset("")
	file := newInputFile(text.FromBytes(name, head), "", named)
	r.read(file)

	switch class = r.classify(file, source, isCut, named); class {
	case UnrelatedFile, ConfigFile, LogFile:
		return class, nil
	}
	return class, r.capture.uniqueKeys(name)
}

// extendHead returns as much of source as is needed to identify it: head, or more for the formats
// that their start does not reveal. name is the base name of source.
func extendHead(source *text.Source, name string, head []byte, named bool) []byte {
	switch {
	case hasConfigExtension(name): // a part of a configuration cannot be parsed
		return source.Head(maxAuxiliaryFileSize)
	case named:
		return head
	case mayBeLongSession(name, head):
		return source.Head(maxAuxiliaryFileSize)
	}
	return repository.ListingHead(source.Head)
}

// classify returns the class of source by what r found in file, the only one that it has read. file
// is source, or its start if isCut is set. The first case that applies is the most significant.
func (r *Reader) classify(file *inputFile, source *text.Source, isCut, named bool) FileClass {
	capture, name := r.capture, path.Base(string(source.Name))
	if r.isExport(file, isCut) {
		// The start of a long report or golden file can resemble an export without a version.
		if isCut && !slices.ContainsFunc(capture.Documents, hasVersion) && isOwnOutput(source) {
			return UnrelatedFile
		}
		return DocumentFile
	}
	if file.hasSavedTable(nodeTables) {
		if named || len(capture.ReportedDown()) > 0 {
			return DocumentFile
		}
		return NodeListFile
	}
	// The reader skips a configuration or a listing that it recognizes, but does not support.
	isSkipped := slices.ContainsFunc(capture.Gaps, func(g documents.Gap) bool { return g.Cause == documents.Skipped })
	isFailedExport := func(gap documents.Gap) bool { return gap.KeyNotFound || gap.Kind.IsStored() }
	hasOutput := len(capture.Documents)+len(capture.Observations) > 0 || capture.Record != nil || capture.Pasted != nil
	switch {
	case isSkipped && hasConfigExtension(name):
		return ConfigFile
	case capture.Repository != nil, isSkipped:
		return ListingFile
	case hasOutput, slices.ContainsFunc(capture.Gaps, isFailedExport):
		return OutputFile
	case named && isCut && searchText(newInputFile(source, "", true), 0).hasEvidence():
		return OutputFile // a long text, or a wrapper's long string
	case len(capture.Configs) > 0 && hasConfigExtension(name),
		named && len(capture.Configs)+len(capture.DeploymentFiles) > 0:
		return ConfigFile
	case len(capture.ServerLogs) > 0:
		return LogFile
	case documents.KindOf(documents.KeyFromFileName(name)) != "", strings.HasPrefix(name, "sql-"):
		return OutputFile // a failed export leaves an empty file, and a table may have no rows
	}
	return UnrelatedFile
}

// HasTable reports whether head, the start of a file, has a table that restatectl printed, a
// progress sample or ingress reads. Unlike with Identify, the name of the file has no effect.
func HasTable(head []byte) bool {
	r := NewReader("")
	r.ReadFile(text.FromBytes("output", head), true)
	hasPastedTable := r.capture.Pasted != nil || len(r.capture.Observations) > 0
	return hasPastedTable || r.live.progress.rowCount > 0 || r.live.hasIngressReads
}

// uniqueKeys identifies the documents of c that a capture can contain only once. All of them come
// from one file, which has the given base name.
func (c *Capture) uniqueKeys(name string) (keys []string) {
	for _, d := range c.Documents {
		if d.Kind.IsStored() {
			keys = append(keys, d.Key())
		} else if d.Kind.IsLive() { // different queries may return rows of the same table
			keys = append(keys, string(d.Kind)+" as "+name)
		}
	}
	if slices.ContainsFunc(c.statusOutputs, func(o *StatusOutput) bool { return o.Command == pasted.Status }) {
		keys = append(keys, "the output of `restatectl status`")
	}
	return keys
}

// The tables of restatectl that list the nodes configuration, and those that list the log metadata.
var (
	nodeTables = []pasted.Command{pasted.NodesList, pasted.SQLNodes}
	logTables  = []pasted.Command{pasted.LogsList, pasted.LogsDescribe, pasted.LogsDescribeExtra, pasted.SQLLogs}
)

// hasSavedTable reports whether f, which has been read, is saved output with one of tables.
func (f *inputFile) hasSavedTable(tables []pasted.Command) bool {
	isInFile := func(table pasted.Command) bool { return slices.Contains(f.contents, snapshots.Content(table)) }
	return slices.ContainsFunc(tables, isInFile) && f.mayBeTranscript()
}

// isExport decides whether the content of file, the only one that r has read, makes its folder a
// capture: it gave Restate's metadata, as a document or as a table that has logs or shows lost
// data, or was refused as such a document. isCut is set if file is only the start of a longer one.
func (r *Reader) isExport(file *inputFile, isCut bool) bool {
	isMetadata := func(d *documents.Document) bool {
		switch d.Kind {
		case documents.LiveNodes, documents.LiveLogs, documents.LivePartitions:
			return true
		case documents.NodesConfig, documents.BifrostConfig:
			if !isCut { // the reader has checked its shape
				return true
			}
		}
		// The kind rests on keys such as "services", which the JSON of other programs has too.
		return d.Kind.IsStored() && (file.mustBeInput() || documents.HasMetadataTerms(file.Head(file.Size)))
	}
	hasSavedTable := file.hasSavedTable(logTables) || r.capture.HasPastedEvidence() && file.mayBeTranscript()
	return hasSavedTable || file.isRefusedDocument || slices.ContainsFunc(r.capture.Documents, isMetadata)
}

// resemblesExport reports whether head, the start of content that could not be read, was meant as a
// metadata document. It may lack keys, be wrapped in other JSON, have the single quotes that Python
// prints, or be encoded as UTF-16. isRejected is set if the reader found a malformed JSON value.
func resemblesExport(head []byte, isRejected bool) bool {
	if IsUTF16(head) {
		head = head[2:]
	}
	head = bytes.ReplaceAll(head, []byte{0}, nil) // UTF-16 need not have a byte order mark
	head = bytes.ReplaceAll(head, []byte("'"), []byte(`"`))
	hasEntries := startsLikeJSON(head) && documentListPattern().Match(head)
	return (isRejected || hasEntries) && documents.HasMetadataTerms(head) && !documents.IsOwnOutput(head)
}

// documentListPattern matches the key under which a metadata document has its entries.
var documentListPattern = text.LazyRegexp(`"(?:nodes|logs|partitions)"\s*:`)

// isOwnOutput reports whether source is a report or a golden file, even with its keys sorted. It
// reads the whole file.
func isOwnOutput(source *text.Source) bool {
	return source.Size <= MaxTextSize && documents.IsOwnOutput(source.Head(source.Size))
}

func hasVersion(d *documents.Document) bool { return d.Version > 0 }

// mayBeLongSession reports whether the file name, which starts with head, may be a terminal session
// whose exports begin after head.
func mayBeLongSession(name string, head []byte) bool {
	suggestsSession := path.Ext(name) == ".txt" || bytes.Contains(head, []byte("restatectl "))
	return suggestsSession && !startsLikeJSON(head) && !serverlog.IsLog(head) && !repository.IsListing(head)
}

// hasConfigExtension reports whether name has the extension of a TOML or YAML file, and so may be a
// server configuration.
func hasConfigExtension(name string) bool {
	return slices.Contains([]string{".toml", ".yml", ".yaml"}, path.Ext(name))
}
