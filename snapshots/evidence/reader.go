package evidence

import (
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/text"
)

// A Reader builds a Capture from the files and stores of one capture. Its methods return no
// errors: whatever cannot be read is recorded in Snapshot.Gaps.
type Reader struct {
	capture     *Capture
	metadata    *snapshots.Builder // builds capture.Snapshot
	live        *LiveState         // becomes capture.Live once a table has been read
	scanner     text.Scanner
	listsInputs bool
	hasDump     bool // a status dump was read
	// nearbyTables holds the tables that ReadNearbyNodeList has read.
	nearbyTables []*pasted.Output
	openTables   []*pasted.Table // see recordCutTables
}

// NewReader returns a Reader for an empty snapshot with the given name.
func NewReader(name string) *Reader {
	r := new(Reader)
	r.reset(name)
	return r
}

// reset discards everything read so far and starts an empty snapshot.
func (r *Reader) reset(name string) {
	r.metadata = snapshots.NewBuilder(name)
	r.capture = FromMetadata(r.metadata.Snapshot())
	r.live = newLiveState()
	r.hasDump, r.nearbyTables, r.openTables = false, nil, nil
}

// ListInputs makes r record in Snapshot.Inputs what it finds in each file. It is meant for files
// that the user passed one by one, instead of a directory. Call it before the first read.
func (r *Reader) ListInputs() { r.listsInputs = true }

// ReadMounts reads the configuration files that the compose files refer to and that have not been
// read yet, as far as fsys has them. Call it after all other files have been read.
func (r *Reader) ReadMounts(fsys fs.FS) {
	var names []string
	for _, config := range r.capture.Configs {
		for _, name := range config.MountedFiles() {
			isSource := func(server *serverconfig.Server) bool { return string(server.Source.Name) == name }
			read := slices.ContainsFunc(r.capture.Configs, isSource)
			if fs.ValidPath(name) && !read && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	for _, name := range names {
		if info, err := fs.Stat(fsys, name); err == nil && info.Mode().IsRegular() {
			r.capture.Gaps = slices.DeleteFunc(r.capture.Gaps, func(gap documents.Gap) bool {
				return string(gap.Source) == name && gap.Reason == errResemblesConfig.Error()
			})
			f := newInputFile(text.NewSource(fsys, name), "", false)
			r.capture.unrelatedFiles = slices.DeleteFunc(r.capture.unrelatedFiles, func(other text.Untrusted) bool {
				return other == f.Name
			})
			f.mounted = true
			r.read(f)
		}
	}
}

// Metadata returns the builder of the capture's metadata, to which the caller may add gaps and the
// names of input files.
func (r *Reader) Metadata() *snapshots.Builder { return r.metadata }

// ReadFile detects the format of source and adds its contents to the capture. The parameter named
// is true if the user passed this file explicitly, as opposed to its directory. Unrecognized
// content is then recorded as a gap.
func (r *Reader) ReadFile(source *text.Source, named bool) {
	file := newInputFile(source, "", named)
	gapsBefore := len(r.capture.Gaps)
	r.read(file)
	if gaps := r.capture.Gaps[gapsBefore:]; len(gaps) == 0 {
		r.accountFor(file)
	} else {
		nameTextFault(file, &gaps[0])
	}
}

func (r *Reader) read(file *inputFile) {
	r.metadata.AddInputFile(string(file.Name))
	defer func() {
		if crash := recover(); crash != nil {
			r.addFileGap(file, fmt.Sprintf("internal error while reading: %v", crash))
		}
		if r.listsInputs && file.key == "" && len(file.contents) > 0 {
			r.capture.Inputs = append(r.capture.Inputs, snapshots.Input{Source: file.Name, Contents: file.contents})
		}
	}()
	content, err := file.OpenRegular()
	if err != nil {
		r.addFileGap(file, safefile.StripPath(err).Error())
		return
	}
	defer content.Close()
	r.capture.recordEmptyTable(file)
	r.scanner.Reset(content)
	file.scanner = &r.scanner
	decode := detectFormat(file)
	decode(r)
}

func (r *Reader) addFileGap(file *inputFile, reason string) { r.metadata.AddGap(file.newGap(reason)) }

func (r *Reader) addDocumentGap(document *documents.Document, file *inputFile, reason string) {
	r.metadata.AddGap(documents.Gap{Key: document.Key(), Kind: document.Kind, Source: file.Name, Reason: reason})
}

// AddRepositoryCopies records the files in full copies of the snapshot repository. listing is the
// result of repository.ListCopies, and may be nil. Call it after all files have been read.
func (r *Reader) AddRepositoryCopies(listing []byte) {
	if listing != nil {
		r.capture.ensureRepository().AddCopies(listing)
	}
}

// ReadStores adds stores (copied databases or buckets) to the capture. For each store in the first
// list, it reads the values as documents, as if they had been exported from the running cluster. It
// does not read the values of the stores in the second list, because their documents exist as
// separate files. The read errors of all stores become gaps.
func (r *Reader) ReadStores(found, described []*stores.Store) {
	capture := r.capture
	capture.Stores = slices.Concat(found, described)
	capture.storeBySource = make(map[*text.Source]*stores.Store)
	for i, store := range capture.Stores {
		if i < len(found) {
			r.readStoreValues(store)
		}
		for _, prefix := range store.SkippedPrefixes {
			const reason = "the keys with the prefix %.80q belong to another cluster: " +
				"export them with `etcdctl get --prefix`"
			r.metadata.AddGap(documents.SkippedInput(capture.StoreName(store), fmt.Sprintf(reason, prefix)))
		}
		for _, readErr := range store.ReadErrors {
			if readErr.Offset > 0 {
				readErr.Reason = fmt.Sprintf("byte %d: %s", readErr.Offset, readErr.Reason)
			}
			r.addKeyGap(readErr.Key, capture.ReadErrorFile(store, readErr), readErr.Cause, readErr.Reason)
		}
	}
	if capture.Document(documents.LiveLoglets) == nil { // prefer the reports of running log servers
		r.readLogStores()
	}
}

func (r *Reader) addKeyGap(key string, source text.Untrusted, cause documents.GapCause, reason string) {
	gap := documents.Gap{Key: key, Kind: documents.KindOf(key), Source: source, Cause: cause, Reason: reason}
	r.metadata.AddGap(gap)
}

// readStoreValues converts each value in a copy of the metadata store to JSON, and reads it as a
// document. It records a gap for a value that cannot be converted.
func (r *Reader) readStoreValues(store *stores.Store) {
	for _, value := range store.Values {
		name := cmp.Or(value.File, r.capture.StoreValueName(store, value.Key))
		printed, err := valuejson.Render(value.Key, value.Payload)
		if err == nil {
			source := text.FromBytes(name, printed.Text)
			r.capture.storeBySource[source] = store
			r.ReadStoreValue(source, value.Key, cluster.Version(value.Version))
			err = printed.Err
		}
		if err != nil {
			r.addKeyGap(value.Key, text.Untrusted(name), documents.CauseOf(err), err.Error())
		}
	}
}

// readLogStores reads the loglets in the copied databases of log servers, as if they were rows of
// the SQL table loglet_workers. It gives the resulting documents the kind LogStore, which
// distinguishes them from the reports of running servers.
func (r *Reader) readLogStores() {
	capture := r.capture
	for _, store := range capture.Stores {
		if server := store.LogServer; server != nil && server.NodeID != 0 && len(server.Loglets) > 0 {
			source := text.FromBytes(capture.StoreValueName(store, "loglet_workers"), formatLogletWorkers(server))
			capture.storeBySource[source] = store
			r.ReadFile(source, true)
		}
	}
	for _, d := range capture.Documents {
		if d.Kind == documents.LiveLoglets {
			d.Kind = documents.LogStore
		}
	}
}

// formatLogletWorkers formats the loglets of a log store as JSON rows of the table loglet_workers.
func formatLogletWorkers(server *stores.LogServerState) []byte {
	rows := make([]string, len(server.Loglets))
	for i, loglet := range server.Loglets {
		sequencer := cluster.GenerationalNodeID{
			ID:         cluster.NodeID(loglet.Sequencer.Node),
			Generation: loglet.Sequencer.Generation,
		}
		rows[i] = fmt.Sprintf(`{"plain_node_id":"%v","loglet_id":"%v","local_tail":%d,"known_global_tail":%d,`+
			`"is_sealed":%t,"trim_point":%d,"sequencer":"%v"}`,
			cluster.NodeID(server.NodeID), cluster.LogletID(loglet.ID), min(loglet.LocalTail, math.MaxUint32),
			loglet.KnownGlobalTail, loglet.Sealed, loglet.TrimPoint, sequencer)
	}
	return []byte("[" + strings.Join(rows, ",\n") + "]\n")
}

// ReadStoreValue reads source, the JSON form of the metadata store's value for key. storedVersion
// is the version that the store keeps next to the value, or 0 if it keeps none. A different version
// inside the value is recorded as an anomaly.
func (r *Reader) ReadStoreValue(source *text.Source, key string, storedVersion cluster.Version) {
	capture := r.capture
	r.read(newInputFile(source, key, false))
	i := slices.IndexFunc(capture.Documents, func(d *documents.Document) bool { return d.Source == source })
	if i < 0 {
		return // unreadable, or superseded by a newer document
	}
	document := capture.Documents[i]
	if key != "" && document.Key() != key {
		r.addKeyGap(key, source.Name, "", "the value is a "+document.Key())
	}
	isMismatch := storedVersion != 0 && storedVersion != document.Version
	if isMismatch && len(capture.Anomalies) < text.MaxAnomalies {
		capture.Anomalies = append(capture.Anomalies, snapshots.Anomaly{Document: document, Anomaly: text.Anomaly{
			Kind:     text.InvalidValue,
			Pos:      document.Pos(document.Offset, "").WithinField("version", ""),
			Subject:  "version stored alongside the value",
			Value:    strconv.FormatUint(uint64(storedVersion), 10),
			Expected: fmt.Sprintf("%d, which is the version in the value", document.Version),
		}})
	}
}
