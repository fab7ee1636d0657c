package snapshots

import (
	"bytes"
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

// maxCompanion bounds what is read of a file that tells about servers, in bytes. Configurations have some hundred lines.
const maxCompanion = 4 << 20

// notADocument says what is wrong with a file that has no document.
func notADocument(f *file) string {
	if f.key != "" {
		return notJSON
	}
	start := f.Head(512)
	kind := GapIn(string(f.Name), "").Kind
	switch base := path.Base(string(f.Name)); {
	case bytes.HasPrefix(start, []byte("\xff\xfe")) || bytes.HasPrefix(start, []byte("\xfe\xff")):
		return "UTF-16, as PowerShell writes it: save it as UTF-8"
	case base == "CURRENT" || strings.HasPrefix(base, "MANIFEST-"):
		return "one file of a RocksDB database: name the directory that all of its files are in"
	case printed().Match(terminalColours().ReplaceAll(start, nil)):
		return partOfPrinted + captureInstead
	case path.Ext(base) == ".toml" && f.Size <= maxCompanion:
		return serverconfig.Problem(f.Source.Head(maxCompanion))
	case kind != "" && path.Ext(base) == "" && !utf8.Valid(start):
		return fmt.Sprintf("neither JSON nor a value as Restate keeps it: it starts with % x", start[:min(len(start), 8)])
	case kind == "" && path.Ext(base) != ".json":
		return "neither a capture nor the configuration of a server"
	}
	return notJSON
}

// captureInstead ends what is said of a text that people have at hand and that is too little for an answer.
const captureInstead = ". A capture has the rest: restate-lint capture | sh > capture.tar"

// printed begins the tables that restatectl prints for people; a prompt and colours may stand before it.
var printed = text.LazyRegexp(`Node [Cc]onfiguration \(?v|Logs v\d|Log Id: \d|Alive partition processors|Cluster Configuration|Metadata service\n`)

// notJSON is what is wrong with a file that does not even begin like a document.
const notJSON = "not JSON"

// A file is what is known of a source while it is read.
type file struct {
	*text.Source
	// key is the metadata key that a store keeps it under; empty for a file.
	key string
	// expected says that it should hold a document: somebody asked for it, or its name says so. Exports hold much that is not
	// metadata, and is passed over.
	expected bool

	documents, others, nulls int
	// told says that there is a gap already.
	told bool
}

func newFile(source *text.Source, key string, alone bool) *file {
	name := string(source.Name)
	return &file{Source: source, key: key, expected: alone || key != "" || documents.NamesDocument(name) || path.Ext(name) == ".json" || printedKind(name) != ""}
}

// printedKind is what a text tells of, by the place where `restate-lint capture` puts it; empty for any other file. An empty configuration tells nothing.
func printedKind(name string) documents.Kind {
	dir, base := path.Split(name)
	dir = path.Base(dir)
	switch {
	case dir == "snapshots" && path.Ext(base) == ".txt":
		return documents.SnapshotRepository
	case dir == "restatectl" && (base == "status.txt" || base == "metadata-servers.txt"):
		return nodeTables
	case dir == "config" && path.Ext(base) == ".toml":
		return documents.ServerConfigs
	}
	return ""
}

// TableIn is the table that a file is called after, as `restate-lint capture` calls them; empty for any other file.
func TableIn(name string) documents.Kind {
	for i := range tables {
		if table, _ := tables[i].kind.Table(); path.Base(name) == "sql-"+table+".json" {
			return tables[i].kind
		}
	}
	return ""
}

// lacksRows reports whether a file in which nothing was found should have rows. A table may be empty, but a node that answers knows itself.
func (f *file) lacksRows() bool {
	kind := TableIn(string(f.Name))
	empty := string(bytes.Join(bytes.Fields(f.Head(64)), nil)) == "[]"
	return kind == documents.LiveNodes || kind != "" && !empty || printedKind(string(f.Name)) == nodeTables
}

// cutOff reports whether a text that was printed ends within a line.
func (f *file) cutOff() bool {
	if printedKind(string(f.Name)) == "" || f.Size == 0 {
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

// gap says what is wrong with the file.
func (f *file) gap(reason string) documents.Gap {
	f.told = true
	if f.key != "" {
		return documents.Gap{Key: f.key, Kind: documents.KindOf(f.key), Source: f.Name, Reason: reason}
	}
	return GapIn(string(f.Name), reason)
}

// GapIn is that of a file which cannot be read. It is about the document that the name of the file promises.
func GapIn(name, reason string) documents.Gap {
	key, kind := documents.KeyOf(name), printedKind(name)
	switch {
	case documents.KindOf(key) != "":
		return documents.Gap{Key: key, Kind: documents.KindOf(key), Source: text.Untrusted(name), Reason: reason}
	case path.Base(name) == documents.MarkerFile:
		kind = documents.ClusterMarker
	case repository.HasPath(name):
		kind = documents.SnapshotRepository
	}
	return documents.Gap{Key: string(kind), Kind: kind, Source: text.Untrusted(name), Reason: reason}
}
