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

// A Reader builds a Snapshot from the files and stores of one capture. Its methods return no
// errors: whatever cannot be read is recorded in Snapshot.Gaps.
type Reader struct {
	snapshot *Snapshot
	live     *LiveState // becomes snapshot.Live once a table has been read
	scanner  text.Scanner
}

// NewReader returns a Reader for an empty snapshot with the given name.
func NewReader(name string) *Reader {
	r := new(Reader)
	r.reset(name)
	return r
}

// reset discards everything read so far and starts an empty snapshot.
func (r *Reader) reset(name string) {
	r.snapshot, r.live = &Snapshot{
		Name:           text.Untrusted(name),
		epochs:         make(map[cluster.PartitionID]*Epoch),
		documentsByKey: make(map[string]*documents.Document),
		inputFileNames: make(map[string]bool),
	}, newLiveState()
}

// Snapshot sorts and cross-references everything that was read, and returns the result. Call it
// once, after the last read.
func (r *Reader) Snapshot() *Snapshot {
	r.snapshot.Progress = r.live.progress.finalize()
	r.snapshot.IngressReadsFailed = r.live.hasIngressReads && len(r.snapshot.Progress.Reads()) == 0
	r.snapshot.finalize()
	r.snapshot.Logs.countMembers(r.snapshot.Nodes)
	return r.snapshot
}

// UnreadMounts returns the paths of the configuration files that compose files refer to and that
// have not been read yet.
func (r *Reader) UnreadMounts() (names []string) {
	for _, config := range r.snapshot.Configs {
		for _, name := range config.MountedFiles() {
			read := slices.ContainsFunc(r.snapshot.Configs, func(c *serverconfig.Server) bool { return string(c.Source.Name) == name })
			if fs.ValidPath(name) && !read && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// AddGap records a gap. It marks the gap as Damaged unless it is for a nonexistent key, a schema
// registry in the compact encoding, the rule book, or input that was skipped or is not supported.
func (r *Reader) AddGap(gap documents.Gap) {
	gap.Damaged = !gap.KeyNotFound && !gap.CompactEncoding && gap.Kind != documents.RuleBook && gap.Cause != documents.Skipped &&
		!gap.Cause.PreventsReading()
	r.snapshot.Gaps = append(r.snapshot.Gaps, gap)
}

// ReadFile detects the type of source and adds its contents to the snapshot. key is the metadata
// key if source is a value from a metadata store, and otherwise "". explicit is set if the user
// named this file, which makes unrecognized content a gap.
func (r *Reader) ReadFile(source *text.Source, key string, explicit bool) {
	f := newInputFile(source, key, explicit)
	r.AddInputFile(string(source.Name))
	defer func() {
		if crash := recover(); crash != nil {
			r.addFileGap(f, fmt.Sprintf("internal error while reading: %v", crash))
		}
	}()
	content, err := source.OpenRegular()
	if err != nil {
		r.addFileGap(f, text.UnwrapPathError(err).Error())
		return
	}
	defer content.Close()
	r.snapshot.recordEmptyTable(f)
	scanner := &r.scanner
	scanner.Reset(content)
	if isManifest(scanner.Lookahead(manifestSniffSize)) && source.Size <= maxAuxiliaryFileSize {
		if m, observations := parseManifest(source, scanner.Lookahead(int(source.Size))); m != nil {
			r.snapshot.Manifest = m
			r.snapshot.Observations = append(r.snapshot.Observations, observations...)
			r.snapshot.Gaps = append(r.snapshot.Gaps, m.gaps(source.Name)...)
			return
		} else if path.Base(string(source.Name)) == "capture.json" && !gjson.ValidBytes(scanner.Lookahead(int(source.Size))) {
			r.addFileGap(f, reasonNotJSON)
			return
		}
	}
	if key == "" && !f.isCapturedOutput() && (serverlog.IsLog(scanner.Lookahead(manifestSniffSize)) ||
		path.Ext(string(source.Name)) == ".log" && serverlog.HasLog(source)) {
		logs, err := serverlog.Read(source)
		r.snapshot.ServerLogs = append(r.snapshot.ServerLogs, logs...)
		if err != nil {
			r.addFileGap(f, text.UnwrapPathError(err).Error())
		}
		return
	}
	if key == "" && r.readJSONListing(f) {
		return
	}
	if key == "" && (path.Ext(string(source.Name)) != ".json" && r.readAuxiliaryFile(f) || r.readDeploymentFile(f, explicit)) {
		if f.isTruncatedText() {
			r.addFileGap(f, "truncated in its last line")
		}
		return
	}
	r.readJSONValues(f)
	switch found := f.documentCount + f.nullCount; {
	case scanner.Err() != nil:
		r.addFileGap(f, text.UnwrapPathError(scanner.Err()).Error())
	case found > 0 || f.hasGap:
	case !explicit && key == "" && (!f.expected || f.unrecognizedCount > 0) && Resemblance(source) != "":
		r.AddGap(documents.SkippedInput(f.Name, Resemblance(source)))
	case !f.expected:
	case source.Size == 0 && path.Ext(string(source.Name)) == ".toml":
	case source.Size == 0:
		gap := f.newGap("empty")
		gap.Empty = true
		r.AddGap(gap)
	case f.unrecognizedCount == 0:
		r.addFileGap(f, explainUnrecognizedFile(f))
	case explicit || documents.IsDocumentFileName(string(source.Name)) || key != "":
		r.addFileGap(f, `not a Restate metadata document: it has no field such as "nodes" or "logs"`)
	case f.shouldHaveRows():
		r.addFileGap(f, "not restatectl output")
	}
}

func (r *Reader) addFileGap(f *inputFile, reason string) { r.AddGap(f.newGap(reason)) }

// readJSONListing reads the file if it is a listing of the snapshot repository in JSON, and reports
// whether it is.
func (r *Reader) readJSONListing(f *inputFile) bool {
	if !repository.IsJSONListing(repository.ListingHead(r.scanner.Lookahead)) || nextIsDump(&r.scanner) {
		return false
	}
	d, err := r.snapshot.ensureRepository().ReadJSONListing(&r.scanner, f.Source)
	r.snapshot.Documents = append(r.snapshot.Documents, d)
	if err != nil {
		r.AddGap(documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: err.Error()})
	}
	return true
}

// AddRepositoryCopies records the files in full copies of the snapshot repository. listing is the
// result of repository.ListCopies, and may be nil. Call it after all files have been read.
func (r *Reader) AddRepositoryCopies(listing []byte) {
	if listing != nil {
		r.snapshot.ensureRepository().AddCopies(listing)
	}
}

// readJSONValues reads all documents, table rows and status dumps in the file.
func (r *Reader) readJSONValues(f *inputFile) {
	scanner, s := &r.scanner, r.snapshot
	results := &resultReader{scanner: scanner, source: f.Source, live: r.live}
	defer func() { r.addResults(f, results) }()
	nonJSONOffset := int64(-1) // offset of non-JSON text before the next document, or -1
	for {
		c, ok := scanner.Peek()
		if !ok {
			return
		}
		if f.documentCount+f.unrecognizedCount == text.MaxElements {
			r.addFileGap(f, fmt.Sprintf("more than %d documents in one file", text.MaxElements))
			return
		}
		if nextIsRow(scanner) {
			if kept, ok := results.readLine(); ok {
				if !kept {
					f.unrecognizedCount++
				}
				continue
			}
		}
		switch {
		case nextIsDump(scanner):
			if r.addDump(f, results) != nil {
				return
			}
		case c == '{':
			d := readPendingDocument(scanner, f.Source)
			d.StoreKey = f.key
			if !r.addIfDocument(f, d) && d.ReadErr != nil && f.expected {
				reason := d.ReadErr.Error()
				if _, isSyntax := d.ReadErr.(*text.SyntaxError); isSyntax && len(d.SeenFields) == 0 { //nolint:errorlint // it is never wrapped
					reason = explainUnrecognizedFile(f) // not JSON, despite the opening brace
				}
				r.addFileGap(f, reason)
			}
			if d.ReadErr != nil {
				f.unrecognizedCount++
				return
			}
			if nonJSONOffset >= 0 && f.documentCount > 0 {
				s.Anomalies = append(s.Anomalies, Anomaly{text.Anomaly{
					Kind:    text.ForeignText,
					Pos:     d.Pos(nonJSONOffset, ""),
					Subject: "the text before " + d.Key(),
				}, d.Document})
				nonJSONOffset = -1
			}
		case c == '[':
			ok, err := results.readArray()
			if !ok {
				f.unrecognizedCount++
			}
			if err != nil {
				if f.expected && !ok {
					r.addFileGap(f, err.Error())
				}
				return
			}
		case isNull(scanner.Lookahead(5)):
			scanner.Advance(4)
			f.nullCount++
			if f.nullCount == 1 {
				gap := f.newGap(reasonKeyNotFound)
				gap.KeyNotFound = true
				r.AddGap(gap)
			}
		case bytes.HasPrefix(scanner.Lookahead(3), byteOrderMark):
			scanner.Advance(len(byteOrderMark))
		case !f.expected:
			return
		default:
			if nonJSONOffset < 0 {
				nonJSONOffset = scanner.Offset()
			}
			skipNonJSONLines(scanner)
		}
	}
}

// addDump reads the next status dump into the snapshot. A second dump is skipped, with a gap. After
// an error, the rest of the file cannot be read.
func (r *Reader) addDump(f *inputFile, results *resultReader) error {
	s := r.snapshot
	if s.hasDump {
		r.addFileGap(f, "a second status dump, from another time: check it separately")
		f.unrecognizedCount++
		return r.scanner.Skip()
	}
	s.hasDump = true
	d, err := readDump(results)
	for _, document := range d.documents {
		r.addIfDocument(f, document)
	}
	if len(d.documents) == 0 {
		f.unrecognizedCount++
	}
	s.Manifest = cmp.Or(s.Manifest, &d.manifest)
	s.Observations = append(s.Observations, d.observations...)
	s.Gaps = append(s.Gaps, d.gaps...)
	if err != nil {
		r.AddGap(documents.Gap{Key: string(kindStatus), Kind: kindStatus, Source: f.Name, Reason: err.Error()})
	}
	return err
}

// addIfDocument adds d to the snapshot if it is a Restate document, and reports whether it is.
func (r *Reader) addIfDocument(f *inputFile, d *pendingDocument) bool {
	d.Kind = d.detectKind()
	if d.Kind == "" {
		f.unrecognizedCount++
		return false
	}
	if reason := d.wrongShapeReason(); reason != "" {
		f.hasGap = true
		f.unrecognizedCount++
		r.AddGap(documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: reason})
		return false
	}
	f.documentCount++
	r.snapshot.addDocument(d)
	return true
}

// addResults adds the query results that were read from f, and their gaps, to the snapshot.
func (r *Reader) addResults(f *inputFile, results *resultReader) {
	for _, res := range results.results {
		if res.Kind.IsLive() {
			r.snapshot.Live = results.live
		}
		f.documentCount++
		r.snapshot.Documents = append(r.snapshot.Documents, res.Document)
		res.Source.HasSecrets = res.Source.HasSecrets || res.Kind == documents.LiveConfig
		if more := res.errorCount - maxRowErrors; more > 0 {
			res.gaps = append(res.gaps, fmt.Sprintf("%d more errors in its rows", more))
		}
		for _, reason := range res.gaps {
			r.AddGap(documents.Gap{Key: res.Key(), Kind: res.Kind, Source: f.Name, Reason: reason})
		}
	}
	if f.expected {
		for _, reason := range results.unattributedErrors {
			r.AddGap(documents.Gap{Source: f.Name, Reason: reason})
		}
	}
}

var byteOrderMark = []byte("\xef\xbb\xbf")

func isNull(next []byte) bool {
	rest, ok := bytes.CutPrefix(next, []byte("null"))
	return ok && (len(rest) == 0 || bytes.IndexByte([]byte(" \t\r\n,"), rest[0]) >= 0)
}

// skipNonJSONLines advances the scanner past the current line, to the next line that starts with
// "{".
func skipNonJSONLines(scanner *text.Scanner) {
	for {
		if scanner.ReadLine(); len(scanner.Lookahead(1)) == 0 || scanner.Lookahead(1)[0] == '{' {
			return
		}
	}
}

// documentSniffSize is the number of bytes that ContainsDocument inspects.
const documentSniffSize = 64 << 10

// ContainsDocument reports whether the start of source has content that identifies a capture: a
// manifest with command results, a metadata document, or a table derived from one. Cluster markers
// and snapshot repository files do not count. It discards everything that r has read.
func (r *Reader) ContainsDocument(source *text.Source) bool {
	r.reset("")
	r.scanner.Reset(bytes.NewReader(source.Head(documentSniffSize)))
	if head := r.scanner.Lookahead(manifestSniffSize); isManifest(head) && bytes.Contains(head, []byte(`"asked"`)) {
		return true
	}
	r.readJSONValues(newInputFile(source, "", false))
	return slices.ContainsFunc(r.snapshot.Documents, func(d *documents.Document) bool {
		return d.Kind.IsStored() || d.Kind == documents.LiveNodes || d.Kind == documents.LiveLogs || d.Kind == documents.LivePartitions
	})
}

// LooseDocuments reports whether source holds a part of a capture, such as a metadata document, a
// SQL table or other restatectl output, or is named like one. Status dumps, server configurations
// and server logs are not such parts. keys identifies the documents at the start of source that a
// capture can contain only once. It discards everything that r has read.
func (r *Reader) LooseDocuments(source *text.Source) (keys []string, isLoose bool) {
	if r.IsDump(source) {
		return nil, false
	}
	r.reset("")
	name, s := path.Base(string(source.Name)), r.snapshot
	r.ReadFile(text.FromBytes(name, source.Head(documentSniffSize)), "", true)
	for _, d := range s.Documents {
		if d.Kind.IsStored() {
			keys = append(keys, d.Key())
		} else if d.Kind.IsLive() { // different queries may return rows of the same table
			keys = append(keys, string(d.Kind)+" as "+name)
		}
	}
	hasContent := len(s.Documents)+len(s.Observations) > 0 || s.Manifest != nil || s.Pasted != nil ||
		slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.KeyNotFound || gap.Kind.IsStored() })
	// A failed export leaves an empty file, and a table may have no rows.
	hasExportName := documents.KindOf(documents.KeyFromFileName(name)) != "" || strings.HasPrefix(name, "sql-")
	return keys, hasContent || hasExportName && len(s.Configs)+len(s.DeploymentFiles)+len(s.ServerLogs) == 0
}

// IsDump reports whether source was written by `restatectl status --dump`, and so is a capture by
// itself.
func (r *Reader) IsDump(source *text.Source) bool {
	r.scanner.Reset(bytes.NewReader(source.Head(rowSniffSize)))
	return nextIsDump(&r.scanner)
}

// HasConfigExtension reports whether name has the extension of a TOML or YAML file, and so may be a
// server configuration.
func HasConfigExtension(name string) bool {
	return slices.Contains([]string{".toml", ".yml", ".yaml"}, path.Ext(name))
}

// ContainsServerConfig reports whether source contains Restate server settings. It discards
// everything that r has read.
func (r *Reader) ContainsServerConfig(source *text.Source) bool {
	r.reset("")
	r.ReadFile(source, "", false)
	return len(r.snapshot.Configs) > 0
}

// readAuxiliaryFile reads a non-JSON file and reports whether it recognized the content: a server
// configuration, names of environment variables, restatectl output, or a listing of data
// directories or of the snapshot repository.
func (r *Reader) readAuxiliaryFile(f *inputFile) bool {
	scanner, s := &r.scanner, r.snapshot
	c, _ := scanner.Peek()
	if c == '{' || f.Size == 0 {
		return false
	}
	whole := scanner.Lookahead(int(min(f.Size, maxAuxiliaryFileSize)))
	// the file holds restatectl's error message
	if f.Size <= manifestSniffSize && bytes.Contains(whole, []byte(compactEncodingError)) {
		r.AddGap(documents.Gap{
			Key:             string(documents.SchemaRegistry),
			Kind:            documents.SchemaRegistry,
			Source:          f.Name,
			Reason:          reasonCompactEncoding,
			CompactEncoding: true,
		})
		return true
	}
	found := false
	if f.Size <= maxAuxiliaryFileSize {
		if config := serverconfig.ParseFile(f.Source, whole); config != nil {
			// a URL may contain a password
			f.HasSecrets = documents.IsSecretName(string(whole)) || bytes.Contains(whole, []byte("@"))
			s.Configs = append(s.Configs, config)
			return true
		}
		if names := serverconfig.ParseVariableNames(whole); names != nil {
			s.EnvOverrides = append(s.EnvOverrides, names...)
			return true
		}
		found = r.readPasted(f, whole)
		if observations := parseStatusOutput(f.Source, whole); len(observations) > 0 ||
			observations != nil && textFileKind(string(f.Name)) == kindStatus {
			s.Observations = append(s.Observations, observations...)
			return true
		}
		if listing := disks.ReadListing(f.Source, whole); listing != nil {
			s.Listings = append(s.Listings, listing)
			found = true // the same listing may also cover a snapshot repository
		}
	}
	if d, ok := repository.ReadListing(scanner, f.Source, s.ensureRepository); ok {
		s.Documents = append(s.Documents, d)
		found, f.isRepositoryListing = true, true
		if !d.Complete {
			r.AddGap(documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: "a part of the listing cannot be read"})
		}
	}
	return found
}

// readDeploymentFile reads a compose file or Kubernetes manifests, and reports whether it
// recognized the file. If the user or a compose file named the file, a plain list of the server's
// environment variables is accepted too.
func (r *Reader) readDeploymentFile(f *inputFile, explicit bool) bool {
	scanner, s := &r.scanner, r.snapshot
	c, _ := scanner.Peek()
	mounted := slices.Contains(r.UnreadMounts(), string(f.Name))
	if f.Size > maxAuxiliaryFileSize || !explicit && !mounted && !HasConfigExtension(string(f.Name)) {
		return false
	}
	whole := scanner.Lookahead(int(f.Size))
	configs, err := serverconfig.ParseManifest(f.Source, whole)
	isManifest := err == nil && (len(configs) > 0 || c != '{')
	switch {
	case isManifest:
		s.DeploymentFiles = append(s.DeploymentFiles, f.Source)
	case explicit && c != '{' && err != serverconfig.ErrNotManifest: //nolint:errorlint // it is never wrapped
		r.addFileGap(f, err.Error())
		return true
	case (explicit || mounted) && c != '{':
		configs = serverconfig.ParseEnvironment(f.Source, whole, mounted)
		f.HasSecrets = f.HasSecrets || len(configs) > 0
	}
	s.Configs = append(s.Configs, configs...)
	return isManifest || len(configs) > 0
}

// ReadStores adds the values of the stores in found as documents, as if they had been exported from
// the running cluster. The stores in described are only recorded, because their documents exist as
// separate files. The problems of all stores become gaps.
func (r *Reader) ReadStores(found, described []*stores.Store) {
	s := r.snapshot
	s.Stores, s.storeBySource = slices.Concat(found, described), make(map[*text.Source]*stores.Store)
	for i, store := range s.Stores {
		if s.completeStore == "" && store.IsComplete() {
			s.completeStore = s.StoreName(store)
		}
		if i < len(found) {
			r.readStoreValues(store)
		}
		for _, prefix := range store.SkippedPrefixes {
			r.AddGap(documents.SkippedInput(s.StoreName(store),
				fmt.Sprintf("the keys with the prefix %.80q belong to another cluster: export them with `etcdctl get --prefix`", prefix)))
		}
		for _, problem := range store.Problems {
			if problem.Offset > 0 {
				problem.Reason = fmt.Sprintf("byte %d: %s", problem.Offset, problem.Reason)
			}
			r.addKeyGap(problem.Key, s.ProblemFile(store, problem), problem.Cause, problem.Reason)
		}
	}
	if s.Document(documents.LiveLoglets) == nil { // prefer the reports of running log servers
		r.readLogStores()
	}
}

func (r *Reader) addKeyGap(key string, source text.Untrusted, cause documents.GapCause, reason string) {
	r.AddGap(documents.Gap{Key: key, Kind: documents.KindOf(key), Source: source, Cause: cause, Reason: reason})
}

// readStoreValues converts each value of store to JSON and reads it as a document.
func (r *Reader) readStoreValues(store *stores.Store) {
	for _, value := range store.Values {
		name := cmp.Or(value.File, r.snapshot.storeValueName(store, value.Key))
		printed, err := valuejson.Render(value.Key, value.Payload)
		if err == nil {
			source := text.FromBytes(name, printed.Text)
			r.snapshot.storeBySource[source] = store
			r.ReadStoreValue(source, value.Key, cluster.Version(value.Version))
			err = printed.Err
		}
		if err != nil {
			r.addKeyGap(value.Key, text.Untrusted(name), documents.CauseOf(err), err.Error())
		}
	}
}

// readLogStores reads the loglets in copied log stores as if they were rows of the table
// loglet_workers, and gives the resulting documents the kind LogStore.
func (r *Reader) readLogStores() {
	s := r.snapshot
	for _, store := range s.Stores {
		if l := store.LogServer; l != nil && l.NodeID != 0 && len(l.Loglets) > 0 {
			source := text.FromBytes(s.storeValueName(store, "loglet_workers"), formatLogletWorkers(l))
			s.storeBySource[source] = store
			r.ReadFile(source, "", true)
		}
	}
	for _, d := range s.Documents {
		if d.Kind == documents.LiveLoglets {
			d.Kind = documents.LogStore
		}
	}
}

// formatLogletWorkers formats the loglets of a log store as JSON rows of the table loglet_workers.
func formatLogletWorkers(l *stores.LogServerState) []byte {
	rows := make([]string, len(l.Loglets))
	for i, loglet := range l.Loglets {
		sequencer := cluster.GenerationalNodeID{ID: cluster.NodeID(loglet.Sequencer.Node), Generation: loglet.Sequencer.Generation}
		rows[i] = fmt.Sprintf(`{"plain_node_id":"%v","loglet_id":"%v","local_tail":%d,"known_global_tail":%d,"is_sealed":%t,"trim_point":%d,"sequencer":"%v"}`,
			cluster.NodeID(l.NodeID), cluster.LogletID(loglet.ID), min(loglet.LocalTail, math.MaxUint32),
			loglet.KnownGlobalTail, loglet.Sealed, loglet.TrimPoint, sequencer)
	}
	return []byte("[" + strings.Join(rows, ",\n") + "]\n")
}

// ReadStoreValue reads source, the JSON form of the metadata store's value for key. storedVersion
// is the version that the store keeps next to the value, or 0 if it keeps none. A different version
// inside the value is recorded as an anomaly.
func (r *Reader) ReadStoreValue(source *text.Source, key string, storedVersion cluster.Version) {
	s := r.snapshot
	r.ReadFile(source, key, false)
	d := s.findDocument(func(d *documents.Document) bool { return d.Source == source })
	if d == nil {
		return // unreadable, or superseded by a newer document
	}
	if key != "" && d.Key() != key {
		r.addKeyGap(key, source.Name, "", "the value is a "+d.Key())
	}
	if stated := d.Version; storedVersion != 0 && storedVersion != stated && len(s.Anomalies) < text.MaxAnomalies {
		s.Anomalies = append(s.Anomalies, Anomaly{text.Anomaly{
			Kind: text.InvalidValue, Pos: d.Pos(d.Offset, "").WithinField("version", ""),
			Subject: "version stored alongside the value",
			Value:   strconv.FormatUint(uint64(storedVersion), 10), Expected: fmt.Sprintf("%d, which is the version in the value", stated),
		}, d})
	}
}
