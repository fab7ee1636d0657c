package reading

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/stored"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/restatectl"
	"restate-lint/snapshots/text"
)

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

	alone bool                   // it is a file that was named by itself
	gaps  func() []snapshots.Gap // what could not be read of archives, once the rest was read; nil if it lies in none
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
		room -= source.Hold(min(room, 1<<20))
		source = unpacked(source, c.FS)
		if head := source.Head(stored.HeadSize); stored.IsStore(name, head, source.Size) {
			inStores = append(inStores, name)
		} else if databases := described(source); databases != nil {
			left = append(left, databases...)
		} else {
			r.File(source, "", alone)
		}
	}
	beside := c.FS
	if file, ok := c.FS.(oneFile); ok && file.beside != nil {
		beside = file.beside
	}
	for _, name := range r.Mounted() {
		if info, err := fs.Stat(beside, name); err == nil && info.Mode().IsRegular() {
			r.File(text.NewSource(beside, name), "", false)
		}
	}
	found := stored.Read(c.FS, inStores...)
	for _, name := range found.Others {
		r.File(text.NewSource(c.FS, name), "", alone)
	}
	readStores(r, found, left)
	if c.gaps != nil {
		for _, gap := range c.gaps() {
			r.Gap(gap)
		}
	}
	s := r.Snapshot()
	// A restate.toml can be checked before there is a cluster, and of one that does not answer there is only why.
	if len(s.Documents) == 0 && !s.OnlySettings() && s.Unanswered() == "" {
		return s, s.Nothing(alone, "")
	}
	return s, nil
}

// unpacked returns a file as a source: what is in it, if it is a compressed file that is not called so.
func unpacked(source *text.Source, fsys fs.FS) *text.Source {
	if !archives.IsPacked(source.Head(4)) {
		return source
	}
	inside, _, err := archives.NewTree(fsys, new(archives.Memory)).Enter(string(source.Name))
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

// readStores reads the values of stores as documents, as if somebody had exported them while the cluster still ran. What is wrong with a store
// becomes gaps. Of some stores, the documents lie beside their description.
func readStores(r *snapshots.Reader, found stored.Found, described []*stores.Store) {
	r.Stores(append(found.Stores, described...))
	for _, problem := range found.Unread {
		r.Gap(snapshots.Gap{Source: snapshots.Untrusted(problem.Source), Reason: problem.Reason})
	}
	var loglets []*text.Source
	for _, store := range append(found.Stores, described...) {
		gap := func(key string, source snapshots.Untrusted, reason string) {
			r.Gap(snapshots.Gap{Key: key, Kind: documents.KindOf(key), Source: source, Reason: reason})
		}
		name := string(r.SourceOf(store, stores.Problem{})) + snapshots.StoreSeparator
		for _, value := range store.Values {
			if slices.Contains(described, store) {
				break
			}
			source := cmp.Or(value.File, name+value.Key)
			printed, err := restatectl.New(value.Key, value.Payload)
			if err == nil {
				r.Value(text.Held(source, printed.Text), value.Key, cluster.Version(value.Version))
				err = printed.Err
			}
			if err != nil {
				gap(value.Key, snapshots.Untrusted(source), err.Error())
			}
		}
		if l := store.LogServer; l != nil && l.NodeID != 0 && len(l.Loglets) > 0 {
			loglets = append(loglets, text.Held(name+"loglet_workers", logletWorkers(l)))
		}
		for _, problem := range store.Problems {
			reason := problem.Reason
			if problem.Offset > 0 {
				reason = fmt.Sprintf("byte %d: %s", problem.Offset, reason)
			}
			gap(problem.Key, r.SourceOf(store, problem), reason)
		}
	}
	r.Loglets(loglets...)
}

// logletWorkers prints what a log server has on its disk as if the server had said it itself.
func logletWorkers(l *stores.LogServerState) []byte {
	rows := make([]string, len(l.Loglets))
	for i, loglet := range l.Loglets {
		sequencer := cluster.GenerationalNodeID{ID: cluster.NodeID(loglet.Sequencer.Node), Generation: loglet.Sequencer.Generation}
		rows[i] = fmt.Sprintf(`{"plain_node_id":"%v","loglet_id":"%v","local_tail":%d,"known_global_tail":%d,"is_sealed":%t,"trim_point":%d,"sequencer":"%v"}`,
			cluster.NodeID(l.NodeID), cluster.LogletID(loglet.ID), min(loglet.LocalTail, math.MaxUint32), loglet.KnownGlobalTail, loglet.Sealed, loglet.TrimPoint, sequencer)
	}
	return []byte("[" + strings.Join(rows, ",\n") + "]\n")
}

// Read reads the named files of a file system as one snapshot; see Capture.Read.
func Read(name string, fsys fs.FS, files ...string) (*snapshots.Snapshot, error) {
	return Capture{Name: name, FS: fsys, Files: files}.Read()
}

// Print writes a document as `restatectl metadata get` prints it, byte for byte, however it was laid out.
func Print(w io.Writer, d *snapshots.Document) error {
	raw, err := d.Text()
	if err != nil {
		return err
	}
	printed, err := restatectl.FromJSON(raw)
	if err == nil {
		_, err = w.Write(printed.Text)
	}
	return err
}
