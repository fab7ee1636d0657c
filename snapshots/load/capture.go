package load

import (
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/text"
)

// metadataFolder is the sub-folder whose documents make a directory a snapshot; exportFolders are all those that
// belong to one. logsFolder has server logs. Without a metadata majority there are no documents: the tables of tableFolders make a snapshot, too.
const (
	metadataFolder   = "metadata"
	logsFolder       = "logs"
	repositoryFolder = "snapshots"
)

var (
	exportFolders = []string{metadataFolder, "config", logsFolder, "restatectl", repositoryFolder, "sql"}
	tableFolders  = []string{"restatectl", "sql"}
)

// nodeFolders are the databases in the data directory of a node that are read.
var nodeFolders = []string{"replicated-metadata-server", "log-store"}

// storeFolders are the folders of a snapshot that copies of stores are put into, beside the folders of exports.
var storeFolders = []string{"etcd", "bucket", "object-store"}

// idleFolders are the databases in the data directory of a node that are not read.
var idleFolders = []string{"db", "db-snapshots", "local-loglet", "local-metadata-store"}

// etcdFile is where a member of etcd keeps its database, below its data directory.
const etcdFile = "member/snap/db"

// A Capture is a place that holds one snapshot, which has not been read yet.
type Capture struct {
	// Name tells the capture from the others that were found with it. It never is an absolute path.
	Name string
	// Files make up the snapshot, in the order in which they are read. Their names, relative to FS and with forward
	// slashes, become those of the sources.
	Files []string
	FS    fs.FS
	// Path is the absolute path of the file or directory that was found, or of the archive that it lies in. It is empty for
	// what has no place of its own, as standard input. It is no part of any report.
	Path string

	alone bool   // it is a file that was named by itself
	at    folder // in which it was found, if it was
}

// IsFile reports whether the snapshot is a file that was named by itself.
func (c Capture) IsFile() bool { return c.alone }

// Read reads the snapshot. Names that cannot be read, or hold nothing that is known, become gaps. The error is non-nil only when no document
// was found at all; it then carries every reason. It does not repeat the name of the snapshot, nor that of its only file if both are the same.
func (c Capture) Read() (*snapshots.Snapshot, error) {
	r := snapshots.NewReader(c.Name)
	alone := len(c.Files) == 1
	var inStores []string
	var left []*stores.Store // those of which only documents are left
	room := int64(16 << 20)  // for small files; a capture has some 500 KB
	for _, name := range c.Files {
		source := text.NewSource(c.FS, name)
		held, _ := source.Hold(min(room, 1<<20)) // whoever reads it says what is wrong
		room -= int64(len(held))
		source = unpacked(source, c.FS)
		if head := source.Head(storescan.HeadSize); storescan.IsStore(name, head, source.Size) {
			inStores = append(inStores, name)
		} else if databases := described(source); databases != nil {
			left = append(left, databases...)
		} else {
			r.File(source, "", alone)
		}
	}
	beside := c.FS
	if file, ok := c.FS.(oneFile); ok {
		beside = inside(filepath.Dir(string(file)))
	}
	for _, name := range r.Mounted() {
		if info, err := fs.Stat(beside, name); err == nil && info.Mode().IsRegular() {
			r.File(text.NewSource(beside, name), "", false)
		}
	}
	found := storescan.Read(c.FS, inStores...)
	for _, name := range found.Others {
		r.File(text.NewSource(c.FS, name), "", alone)
	}
	for _, problem := range found.Unread {
		r.Gap(documents.Gap{Source: text.Untrusted(problem.Source), Reason: problem.Reason})
	}
	r.Stores(found.Stores, left)
	for _, gap := range archiveGaps(c.at, c.Files) {
		r.Gap(gap)
	}
	s := r.Snapshot()
	// A restate.toml can be checked before there is a cluster, and of one that does not answer there is only why.
	if len(s.Documents) == 0 && !s.OnlySettings() && s.Unanswered() == "" {
		return s, s.NoDocumentsError(alone, "")
	}
	return s, nil
}

// unpacked returns a file as a source: what is in it, if it is a compressed file that is not called so.
func unpacked(source *text.Source, fsys fs.FS) *text.Source {
	if !archives.IsPacked(source.Head(4)) {
		return source
	}
	inside, _, err := archives.NewTree(fsys, new(archives.Cache)).Enter(string(source.Name))
	if err != nil {
		return source
	}
	if entries, err := inside.ReadDir("."); err == nil && len(entries) == 1 {
		name := source.Name
		source = text.NewSource(inside, entries[0].Name())
		source.Name = name
	}
	return source
}

// Read reads the named files of a file system as one snapshot; see Capture.Read.
func Read(name string, fsys fs.FS, files ...string) (*snapshots.Snapshot, error) {
	return Capture{Name: name, FS: fsys, Files: files}.Read()
}

// Print writes a document as `restatectl metadata get` prints it, byte for byte, however it was laid out.
func Print(w io.Writer, d *documents.Document) error {
	raw, err := d.Text()
	if err != nil {
		return err
	}
	printed, err := valuejson.FromJSON(raw)
	if err == nil {
		_, err = w.Write(printed.Text)
	}
	return err
}

// archiveGaps are what is wrong with the archives that the files of a folder come from, as far as they were read.
func archiveGaps(at folder, files []string) (gaps []documents.Gap) {
	tree, ok := at.fsys.(*archives.FS)
	if !ok {
		return nil
	}
	for _, problem := range tree.Problems() {
		source, within := problem.Path, true
		switch {
		case source == ".":
			source = path.Base(at.file)
		case source == at.dir || strings.HasPrefix(at.dir, source+"/"): // all of it is in there
			source = path.Base(source)
		default:
			if at.dir != "." {
				source, within = strings.CutPrefix(source, at.dir+"/")
			}
			within = within && belongs(files, source)
		}
		if within {
			gaps = append(gaps, snapshots.GapIn(source, problem.Reason))
		}
	}
	return gaps
}

// belongs reports whether a file is one of a snapshot's, or lies where all are.
func belongs(files []string, name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return slices.Contains(files, name) || searched(files, first) || first != name && searched(files, archives.Stem(first))
}

// searched reports whether a folder of a snapshot is not searched for others: it belongs to the snapshot, or to a server.
func searched(files []string, name string) bool {
	return slices.Contains(exportFolders, name) || slices.Contains(idleFolders, name) ||
		slices.ContainsFunc(files, func(file string) bool { return strings.HasPrefix(file, name+"/") })
}
