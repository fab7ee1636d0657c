package evidence

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/evidence/repository"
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
	// DocumentFile identifies a capture. It has a metadata document, even one that is refused, a
	// table that is derived from one, or the results of the capture script's requests.
	DocumentFile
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
	if isCut && hasConfigExtension(name) { // a part of a configuration cannot be parsed
		head = source.Head(maxAuxiliaryFileSize)
	} else if isCut && !named {
		head = repository.ListingHead(source.Head)
	}
	if head == nil { // the file cannot be opened
		head = []byte{}
	}
	r.reset("")
	file := newInputFile(text.FromBytes(name, head), "", named)
	r.read(file)
	capture := r.capture
	keys = capture.uniqueKeys(name)
	isFailedExport := func(gap documents.Gap) bool { return gap.KeyNotFound || gap.Kind.IsStored() }
	isSkipped := slices.ContainsFunc(capture.Gaps, func(gap documents.Gap) bool {
		return gap.Cause == documents.Skipped
	})
	hasOutput := len(capture.Documents)+len(capture.Observations) > 0 || capture.Record != nil || capture.Pasted != nil
	switch {
	case slices.ContainsFunc(capture.Documents, identifiesCapture), file.isRefusedDocument:
		return DocumentFile, keys
	case isSkipped && hasConfigExtension(name):
		return ConfigFile, nil
	case capture.Repository != nil, isSkipped:
		return ListingFile, keys
	case hasOutput, slices.ContainsFunc(capture.Gaps, isFailedExport):
		return OutputFile, keys
	case named && isCut && searchText(newInputFile(source, "", true), 0).hasEvidence():
		return OutputFile, keys // a long text, or a wrapper's long string
	case len(capture.Configs) > 0 && hasConfigExtension(name),
		named && len(capture.Configs)+len(capture.DeploymentFiles) > 0:
		return ConfigFile, nil
	case len(capture.ServerLogs) > 0:
		return LogFile, nil
	case documents.KindOf(documents.KeyFromFileName(name)) != "", strings.HasPrefix(name, "sql-"):
		return OutputFile, nil // a failed export leaves an empty file, and a table may have no rows
	}
	return UnrelatedFile, nil
}

// HasTable reports whether head, the start of a file, has a table that restatectl printed, a
// progress sample or ingress reads. Unlike with Identify, the name of the file has no effect.
func HasTable(head []byte) bool {
	r := NewReader("")
	r.ReadFile(text.FromBytes("output", head), "", true)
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

// identifiesCapture reports whether d is a metadata document, or a table that is derived from one.
func identifiesCapture(d *documents.Document) bool {
	switch d.Kind {
	case documents.LiveNodes, documents.LiveLogs, documents.LivePartitions:
		return true
	}
	return d.Kind.IsStored()
}

// hasConfigExtension reports whether name has the extension of a TOML or YAML file, and so may be a
// server configuration.
func hasConfigExtension(name string) bool {
	return slices.Contains([]string{".toml", ".yml", ".yaml"}, path.Ext(name))
}
