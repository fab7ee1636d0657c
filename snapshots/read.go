package snapshots

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/disks"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/text"
)

// A Reader puts the documents of files together to one snapshot. What cannot be read is a gap of it.
type Reader struct {
	snapshot *Snapshot
	live     *Live // is that of the snapshot once it has a row
	window   text.Scanner
}

// NewReader begins a snapshot.
func NewReader(name string) *Reader {
	r := new(Reader)
	r.begin(name)
	return r
}

// begin forgets what was read before.
func (r *Reader) begin(name string) {
	r.snapshot, r.live = &Snapshot{Name: text.Untrusted(name), epochs: make(map[cluster.PartitionID]*Epoch), kept: make(map[string]*documents.Document)}, newLive()
}

// Snapshot returns what was read, complete and in order. Nothing may be read after it.
func (r *Reader) Snapshot() *Snapshot {
	r.snapshot.settle()
	r.snapshot.Logs.count(r.snapshot.Nodes)
	return r.snapshot
}

// Mounted are the paths of configuration files that compose files name, and that were not read yet.
func (r *Reader) Mounted() (names []string) {
	for _, config := range r.snapshot.Configs {
		for _, name := range config.Mounts() {
			read := slices.ContainsFunc(r.snapshot.Configs, func(c *serverconfig.Server) bool { return string(c.Source.Name) == name })
			if fs.ValidPath(name) && !read && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// Gap adds something that cannot be read. It is damaged, unless the file says why restatectl did not get it.
func (r *Reader) Gap(gap documents.Gap) {
	gap.Damaged = !gap.Null && !gap.Compact && gap.Kind != documents.RuleBook
	r.snapshot.Gaps = append(r.snapshot.Gaps, gap)
}

// File reads every document of a file. The key is the one that a store of metadata keeps it under, if it comes from one; alone says
// that somebody asked for this very file.
func (r *Reader) File(source *text.Source, key string, alone bool) {
	f := newFile(source, key, alone)
	defer func() {
		if crash := recover(); crash != nil {
			r.fileGap(f, fmt.Sprintf("reading crashed: %v", crash))
		}
	}()
	content, err := source.OpenRegular()
	if err != nil {
		r.fileGap(f, text.Underlying(err).Error())
		return
	}
	defer content.Close()
	w := &r.window
	w.Reset(content)
	if isManifest(w.Ahead(manifestHead)) && source.Size <= maxCompanion {
		if m, sights := parseManifest(source, w.Ahead(int(source.Size))); m != nil {
			r.snapshot.Manifest = m
			r.snapshot.Observations = append(r.snapshot.Observations, sights...)
			r.snapshot.Gaps = append(r.snapshot.Gaps, m.gaps(source.Name)...)
			return
		} else if path.Base(string(source.Name)) == "capture.json" && !gjson.ValidBytes(w.Ahead(int(source.Size))) {
			r.fileGap(f, notJSON)
			return
		}
	}
	if key == "" && (serverlog.IsLog(w.Ahead(manifestHead)) || path.Ext(string(source.Name)) == ".log" && serverlog.HasLog(source)) {
		logs, err := serverlog.Read(source)
		r.snapshot.ServerLogs = append(r.snapshot.ServerLogs, logs...)
		if err != nil {
			r.fileGap(f, text.Underlying(err).Error())
		}
		return
	}
	if key == "" && (path.Ext(string(source.Name)) != ".json" && r.other(f) || r.containers(f, alone)) {
		if f.cutOff() {
			r.fileGap(f, "cut off in its last line")
		}
		return
	}
	r.documents(f)
	switch found := f.documents + f.nulls; {
	case w.Err() != nil:
		r.fileGap(f, text.Underlying(w.Err()).Error())
	case found > 0 || f.told || !f.expected:
	case source.Size == 0 && path.Ext(string(source.Name)) == ".toml":
	case source.Size == 0:
		gap := f.gap("empty")
		gap.Empty = true
		r.Gap(gap)
	case f.others == 0:
		r.fileGap(f, notADocument(f))
	case alone || documents.NamesDocument(string(source.Name)) || key != "":
		r.fileGap(f, "not a document of Restate's metadata")
	case f.lacksRows():
		r.fileGap(f, "not what restatectl prints")
	}
}

func (r *Reader) fileGap(f *file, reason string) { r.Gap(f.gap(reason)) }

// documents reads one document after another.
func (r *Reader) documents(f *file) {
	w, s := &r.window, r.snapshot
	results := &resultReader{w: w, source: f.Source, live: r.live}
	defer func() { r.results(f, results) }()
	foreign := int64(-1) // where something that is no JSON stands before the next document
	for {
		c, ok := w.Peek()
		if !ok {
			return
		}
		if f.documents+f.others == text.MaxElements {
			r.fileGap(f, fmt.Sprintf("more than %d documents in one file", text.MaxElements))
			return
		}
		if startsRow(w) {
			if kept, ok := results.line(); ok {
				if !kept {
					f.others++
				}
				continue
			}
		}
		switch {
		case startsDump(w):
			if r.dump(f, results) != nil {
				return
			}
		case c == '{':
			d := readDraft(w, f.Source)
			d.StoreKey = f.key
			if !r.add(f, d) && d.Broken != nil && f.expected {
				reason := d.Broken.Error()
				if _, isSyntax := d.Broken.(*text.SyntaxError); isSyntax && len(d.Seen) == 0 { //nolint:errorlint // it is never wrapped
					reason = notADocument(f) // it only begins with a brace
				}
				r.fileGap(f, reason)
			}
			if d.Broken != nil {
				f.others++
				return
			}
			if foreign >= 0 && f.documents > 0 {
				s.Oddities = append(s.Oddities, Anomaly{text.Anomaly{Kind: text.ForeignText, At: d.At(foreign, ""), What: "the text before " + d.Key()}, d.Document})
				foreign = -1
			}
		case c == '[':
			ok, err := results.array()
			if !ok {
				f.others++
			}
			if err != nil {
				if f.expected && !ok {
					r.fileGap(f, err.Error())
				}
				return
			}
		case isNull(w.Ahead(5)):
			w.Advance(4)
			f.nulls++
			if f.nulls == 1 {
				gap := f.gap(nullReason)
				gap.Null = true
				r.Gap(gap)
			}
		case bytes.HasPrefix(w.Ahead(3), byteOrderMark):
			w.Advance(len(byteOrderMark))
		case !f.expected:
			return
		default:
			if foreign < 0 {
				foreign = w.Offset()
			}
			skipForeign(w)
		}
	}
}

// dump reads the dump that comes next. Nothing behind it can be read after an error.
func (r *Reader) dump(f *file, results *resultReader) error {
	s := r.snapshot
	if s.dumped {
		r.fileGap(f, "a second dump, of another moment: check it by itself")
		f.others++
		return r.window.Skip()
	}
	s.dumped = true
	d, err := readDump(results)
	for _, document := range d.documents {
		r.add(f, document)
	}
	if len(d.documents) == 0 {
		f.others++
	}
	s.Manifest = cmp.Or(s.Manifest, &d.manifest)
	s.Observations = append(s.Observations, d.sights...)
	s.Gaps = append(s.Gaps, d.gaps...)
	if err != nil {
		r.Gap(documents.Gap{Key: string(nodeTables), Kind: nodeTables, Source: f.Name, Reason: err.Error()})
	}
	return err
}

// add takes over a draft if it is a document.
func (r *Reader) add(f *file, d *draft) bool {
	d.Kind = d.kind()
	if d.Kind == "" {
		f.others++
		return false
	}
	f.documents++
	r.snapshot.add(d)
	return true
}

// results takes over the rows of tables.
func (r *Reader) results(f *file, results *resultReader) {
	for _, of := range results.results {
		r.snapshot.Live = results.live
		f.documents++
		r.snapshot.Documents = append(r.snapshot.Documents, of.Document)
		of.Source.Secret = of.Source.Secret || of.Kind == documents.LiveConfig
		if more := of.damaged - damagedShown; more > 0 {
			of.gaps = append(of.gaps, fmt.Sprintf("%d more places of its rows cannot be used", more))
		}
		for _, reason := range of.gaps {
			r.Gap(documents.Gap{Key: of.Key(), Kind: of.Kind, Source: f.Name, Reason: reason})
		}
	}
	if f.expected {
		for _, reason := range results.unknown {
			r.Gap(documents.Gap{Source: f.Name, Reason: reason})
		}
	}
}

var byteOrderMark = []byte("\xef\xbb\xbf")

func isNull(next []byte) bool {
	rest, ok := bytes.CutPrefix(next, []byte("null"))
	return ok && (len(rest) == 0 || bytes.IndexByte([]byte(" \t\r\n,"), rest[0]) >= 0)
}

// skipForeign moves behind the line that comes next and all that follow it until one starts with a brace.
func skipForeign(w *text.Scanner) {
	for {
		if w.Line(); len(w.Ahead(1)) == 0 || w.Ahead(1)[0] == '{' {
			return
		}
	}
}

// sniffSize is how much of a file is looked at to tell whether it holds a document.
const sniffSize = 64 << 10

// HoldsDocument reports whether the head of a file has a document that makes a snapshot, or a table that repeats one. A cluster marker, or
// a file of the repository of partition snapshots, makes none. What was read before is forgotten.
func (r *Reader) HoldsDocument(source *text.Source) bool {
	r.begin("")
	r.window.Reset(bytes.NewReader(source.Head(sniffSize)))
	if head := r.window.Ahead(manifestHead); isManifest(head) && bytes.Contains(head, []byte(`"asked"`)) {
		return true
	}
	r.documents(newFile(source, "", false))
	return slices.ContainsFunc(r.snapshot.Documents, func(d *documents.Document) bool {
		return d.Kind.Stored() || d.Kind == documents.LiveNodes || d.Kind == documents.LiveLogs || d.Kind == documents.LivePartitions
	})
}

// HoldsDump reports whether a file is what `restatectl status --dump` saves: a capture of its own. What was read before is forgotten.
func (r *Reader) HoldsDump(source *text.Source) bool {
	r.window.Reset(bytes.NewReader(source.Head(rowHead)))
	return startsDump(&r.window)
}

// NamesConfiguration reports whether a file may be the configuration of a server by its name.
func NamesConfiguration(name string) bool {
	return slices.Contains([]string{".toml", ".yml", ".yaml"}, path.Ext(name))
}

// HoldsConfiguration reports whether a file has settings of a server. What was read before is forgotten.
func (r *Reader) HoldsConfiguration(source *text.Source) bool {
	r.begin("")
	r.File(source, "", false)
	return len(r.snapshot.Configs) > 0
}

// other reads a file that is no document of the metadata and says something about the servers, and reports whether it is one: their
// configuration, what is in their data directories, or what is in the repository of snapshots. All are told from their content.
func (r *Reader) other(f *file) bool {
	w, s := &r.window, r.snapshot
	c, _ := w.Peek()
	if c == '{' || f.Size == 0 {
		return false
	}
	whole := w.Ahead(int(min(f.Size, maxCompanion)))
	if f.Size <= manifestHead && bytes.Contains(whole, []byte(compactProblem)) { // what restatectl complained of was captured, too
		r.Gap(documents.Gap{Key: string(documents.SchemaRegistry), Kind: documents.SchemaRegistry, Source: f.Name, Reason: compactReason, Compact: true})
		return true
	}
	found := false
	if f.Size <= maxCompanion {
		if config := serverconfig.ReadFile(f.Source, whole); config != nil {
			f.Secret = documents.SeemsSecret(string(whole)) || bytes.Contains(whole, []byte("@")) // a URL may have a password
			s.Configs = append(s.Configs, config)
			return true
		}
		if names := serverconfig.ReadNames(whole); names != nil {
			s.Overridden = append(s.Overridden, names...)
			return true
		}
		if sights := decodeStatus(f.Source, whole); len(sights) > 0 || sights != nil && printedKind(string(f.Name)) == nodeTables {
			s.Observations = append(s.Observations, sights...)
			return true
		}
		if listing := disks.ReadListing(f.Source, whole); listing != nil {
			s.Listings = append(s.Listings, listing)
			found = true // a listing may tell of data directories and of a repository
		}
	}
	if c != '[' {
		if d, ok := repository.ReadListing(w, f.Source, s.repository); ok {
			s.Documents = append(s.Documents, d)
			found = true
			if !d.Complete {
				r.Gap(documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: "a part of the listing cannot be read"})
			}
		}
	}
	return found
}

// containers reads a compose file or manifests, and reports whether a file is one. Of a file that somebody asked for, or that a compose file names, any
// variables of a server count.
func (r *Reader) containers(f *file, alone bool) bool {
	w, s := &r.window, r.snapshot
	c, _ := w.Peek()
	mounted := slices.Contains(r.Mounted(), string(f.Name))
	if f.Size > maxCompanion || !alone && !mounted && !NamesConfiguration(string(f.Name)) {
		return false
	}
	whole := w.Ahead(int(f.Size))
	configs, err := serverconfig.ReadManifest(f.Source, whole)
	isManifest := err == nil && (len(configs) > 0 || c != '{')
	switch {
	case isManifest:
		s.DeploymentFiles = append(s.DeploymentFiles, f.Source)
	case alone && c != '{' && err != serverconfig.ErrOther: //nolint:errorlint // it is never wrapped
		r.fileGap(f, err.Error())
		return true
	case (alone || mounted) && c != '{':
		configs = serverconfig.ReadVariables(f.Source, whole, mounted)
		f.Secret = f.Secret || len(configs) > 0
	}
	s.Configs = append(s.Configs, configs...)
	return isManifest || len(configs) > 0
}

// Stores reads the values of stores as documents, as if somebody had exported them while the cluster still ran. What is wrong with a store becomes gaps.
// Of the described ones, only documents are left, which are files.
func (r *Reader) Stores(found, described []*stores.Store) {
	s := r.snapshot
	s.Stores, s.values = slices.Concat(found, described), make(map[*text.Source]*stores.Store)
	for i, store := range s.Stores {
		if s.wholeStore == "" && store.Whole() {
			s.wholeStore = s.StoreName(store)
		}
		if i < len(found) {
			r.values(store)
		}
		for _, problem := range store.Problems {
			if problem.Offset > 0 {
				problem.Reason = fmt.Sprintf("byte %d: %s", problem.Offset, problem.Reason)
			}
			r.keyGap(problem.Key, s.SourceOf(store, problem), problem.Reason)
		}
	}
	if s.Document(documents.LiveLoglets) == nil { // running log servers know better
		r.loglets()
	}
}

func (r *Reader) keyGap(key string, source text.Untrusted, reason string) {
	r.Gap(documents.Gap{Key: key, Kind: documents.KindOf(key), Source: source, Reason: reason})
}

// values reads those of a store.
func (r *Reader) values(store *stores.Store) {
	for _, value := range store.Values {
		name := cmp.Or(value.File, r.snapshot.nameIn(store, value.Key))
		printed, err := valuejson.New(value.Key, value.Payload)
		if err == nil {
			source := text.FromBytes(name, printed.Text)
			r.snapshot.values[source] = store
			r.Value(source, value.Key, cluster.Version(value.Version))
			err = printed.Err
		}
		if err != nil {
			r.keyGap(value.Key, text.Untrusted(name), err.Error())
		}
	}
}

// loglets reads what log servers have on their disks, as if the servers had said it themselves.
func (r *Reader) loglets() {
	s := r.snapshot
	for _, store := range s.Stores {
		if l := store.LogServer; l != nil && l.NodeID != 0 && len(l.Loglets) > 0 {
			source := text.FromBytes(s.nameIn(store, "loglet_workers"), logletWorkers(l))
			s.values[source] = store
			r.File(source, "", true)
		}
	}
	for _, d := range s.Documents {
		if d.Kind == documents.LiveLoglets {
			d.Kind = documents.LogStore
		}
	}
}

// logletWorkers prints what a log server has on its disk as rows of the table loglet_workers.
func logletWorkers(l *stores.LogServerState) []byte {
	rows := make([]string, len(l.Loglets))
	for i, loglet := range l.Loglets {
		sequencer := cluster.GenerationalNodeID{ID: cluster.NodeID(loglet.Sequencer.Node), Generation: loglet.Sequencer.Generation}
		rows[i] = fmt.Sprintf(`{"plain_node_id":"%v","loglet_id":"%v","local_tail":%d,"known_global_tail":%d,"is_sealed":%t,"trim_point":%d,"sequencer":"%v"}`,
			cluster.NodeID(l.NodeID), cluster.LogletID(loglet.ID), min(loglet.LocalTail, math.MaxUint32), loglet.KnownGlobalTail, loglet.Sealed, loglet.TrimPoint, sequencer)
	}
	return []byte("[" + strings.Join(rows, ",\n") + "]\n")
}

// Value reads a value of a store as the document that restatectl prints. The store may keep a version beside it: 0 stands for none.
func (r *Reader) Value(source *text.Source, key string, kept cluster.Version) {
	s := r.snapshot
	r.File(source, key, false)
	d := s.first(func(d *documents.Document) bool { return d.Source == source })
	if d == nil {
		return // it is a gap, or another document is newer
	}
	if key != "" && d.Key() != key {
		r.keyGap(key, source.Name, "the value is a "+d.Key())
	}
	if stated := d.Version; kept != 0 && kept != stated && len(s.Oddities) < text.MaxOddities {
		s.Oddities = append(s.Oddities, Anomaly{text.Anomaly{
			Kind: text.InvalidValue, At: d.At(d.Offset, "").Inside("version", ""), What: "version that the store keeps beside the value",
			Value: strconv.FormatUint(uint64(kept), 10), Want: fmt.Sprintf("%d, which is the version in the value", stated),
		}, d})
	}
}
