package snapshots

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/disks"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/schema"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/text"
)

// A Snapshot is the parsed capture of one cluster at one point in time. It may be incomplete: a
// field is nil if its data was not captured, which implies nothing about the cluster.
type Snapshot struct {
	Name text.Untrusted
	// Documents lists the documents in use, sorted by kind, then by partition.
	Documents []*documents.Document
	// Inputs lists the files in which something was recognized, in the order in which they were read.
	// It is nil unless the capture consists of loose files.
	Inputs []Input
	// Size is the total size in bytes of the sources of Documents.
	Size int64
	// Gaps lists the data that is missing or unreadable.
	Gaps []documents.Gap
	// Anomalies lists the values that Restate would not have written, except those in
	// Log.Anomalies.
	Anomalies []Anomaly
	// Duplicates lists the documents that were captured more than once.
	Duplicates []DuplicateDocument

	Nodes      *NodesConfiguration
	Logs       *Logs
	Partitions *Partitions
	// MetadataStore is the store that the cluster uses. It is meaningful only if Nodes is set, or its
	// Type is known.
	MetadataStore MetadataStore
	// Epochs is the epoch metadata of the partitions, sorted by partition id.
	Epochs []*Epoch
	Schema *documents.Document
	// CompactSchema is set if the schema registry is stored in the compact encoding of Restate 1.8,
	// which older releases cannot read.
	CompactSchema bool
	// Markers lists the cluster markers of data directories, sorted by source name.
	Markers []*disks.Marker
	// Configs lists the server configurations, and Listings the listings of data directories, both
	// in the order in which they were read. Neither appears in Documents.
	Configs  []*serverconfig.Server
	Listings []*disks.Listing
	// EnvOverrides lists the settings that are known to be overridden by environment variables.
	EnvOverrides []string
	// DeploymentFiles lists the compose files and Kubernetes manifests that were read, including
	// those that start no Restate server.
	DeploymentFiles []*text.Source
	// Stores lists the copied stores in the capture, including those that could not be read.
	Stores []*stores.Store
	// Registry is the decoded schema registry, whose document is Schema.
	Registry *schema.Registry
	// Repository is the captured part of the partition snapshot repository.
	Repository *repository.Repository
	// Live holds the results of `restatectl sql` queries, or is nil if none was captured.
	Live *LiveState
	// Progress holds the progress samples and the ingress reads, or is nil if there are none.
	Progress *Progress
	// IngressReadsFailed is true if the capture tried ingress reads, and none of them got a response
	// from a leader or timed out.
	IngressReadsFailed bool
	// Observations combines the liveness observations from all files of the capture.
	Observations Observations
	// Manifest records how the capture was taken, or is nil if the capture has no manifest.
	Manifest *Manifest
	// Pasted holds the facts from restatectl's human-readable output. It is nil if there are none,
	// or if both Nodes and Logs are set, which supersede them.
	Pasted *pasted.Output
	// ServerLogs holds the recognized messages from the servers' log files.
	ServerLogs []*serverlog.Log
	// UnresolvedErrors lists the logged errors that are still in effect at the end of ServerLogs.
	UnresolvedErrors []serverlog.Message

	epochs         map[cluster.PartitionID]*Epoch
	documentsByKey map[string]*documents.Document // by metadata key
	storeBySource  map[*text.Source]*stores.Store // the store behind each in-memory source
	inputFileNames map[string]bool                // lower-case base names; see OutputFileName
	// cachedDocuments holds the documents that were not captured and were reconstructed from a
	// node's cached metadata.
	cachedDocuments map[documents.Kind]*documents.Document
	// completeStore is the name of a store that was read completely, or "". A key that such a store
	// lacks does not exist.
	completeStore text.Untrusted
	release       cluster.Release
	hasDump       bool // a status dump was read

	emptyTables    []documents.Kind // tables whose file has no rows
	failedRequests []FailedRequest
	lostRows       map[lostRows]bool // see LacksRows
}

// A DuplicateDocument is a pair of documents with the same key, of which only Kept is used.
type DuplicateDocument struct {
	Kept, Discarded *documents.Document
	// ClusterNames holds the cluster names in Kept and Discarded, for nodes configurations only.
	ClusterNames [2]text.Untrusted
}

// DifferingCopies returns the discarded documents that have the key of kept, but other content.
func (s *Snapshot) DifferingCopies(kept *documents.Document) []*documents.Document {
	var copies []*documents.Document
	for _, duplicate := range s.Duplicates {
		if duplicate.Discarded.Kind == kept.Kind && duplicate.Discarded.Key() == kept.Key() {
			copies = append(copies, duplicate.Discarded)
		}
	}
	if len(copies) == 0 {
		return nil // without reading kept again
	}
	return kept.FindDifferent(copies...)
}

func (s *Snapshot) ensureRepository() *repository.Repository {
	if s.Repository == nil {
		s.Repository = repository.New()
	}
	return s.Repository
}

// finalize sorts and cross-references everything that was read, and adds gaps for missing
// documents.
func (s *Snapshot) finalize() {
	slices.SortFunc(s.Documents, func(a, b *documents.Document) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Partition, b.Partition),
			// a table may be captured twice
			cmp.Compare(a.Source.Name, b.Source.Name), cmp.Compare(a.Offset, b.Offset))
	})
	sources := make(map[*text.Source]bool)
	for _, d := range s.Documents {
		if !sources[d.Source] {
			s.Size, sources[d.Source] = s.Size+d.Source.Size, true
		}
	}
	s.Epochs = slices.SortedFunc(maps.Values(s.epochs), func(a, b *Epoch) int { return cmp.Compare(a.Partition, b.Partition) })
	slices.SortFunc(s.Markers, func(a, b *disks.Marker) int {
		return cmp.Or(cmp.Compare(a.Document.Source.Name, b.Document.Source.Name), cmp.Compare(a.Document.Offset, b.Document.Offset))
	})
	s.Configs = serverconfig.MergeMountedFiles(s.Configs)
	s.ServerLogs = serverlog.Merge(s.ServerLogs)
	s.UnresolvedErrors = serverlog.UnresolvedErrors(s.ServerLogs)
	var queriedNode cluster.NodeID
	if s.Manifest != nil {
		queriedNode = s.Manifest.Node
	}
	if s.Live != nil {
		s.Observations = append(s.Observations, s.Live.collectObservations()...)
		s.Live.finalize()
	}
	s.excuseOlderReleases()
	s.dropTransientFailures()
	s.Observations.finalize(queriedNode)
	if s.Manifest != nil && s.Manifest.NoSnapshots {
		s.ensureRepository() // creates an empty repository
	}
	if s.Repository != nil {
		s.Repository.Finalize(s.ClusterName())
	}
	s.pruneGaps()
	s.collectFailedRequests()
	if s.HasOnlySettings() || s.NoResponseReason() != "" {
		return
	}
	s.addMissingDocumentGaps()
	if s.Live != nil {
		s.fillFromCachedMetadata()
	}
	s.addUndecodableLogsGap()
	if s.Nodes != nil {
		s.release = s.Nodes.OldestRelease()
	}
	if s.Nodes != nil && s.Logs != nil {
		s.Pasted = nil
	}
	s.setMetadataStore()
}

// pruneGaps removes the gaps that are consequences of another gap, and sets CompactSchema.
func (s *Snapshot) pruneGaps() {
	s.CompactSchema = slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.CompactEncoding })
	if s.CompactSchema { // report the encoding once, and only if no store provided the document
		s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool {
			return gap.Kind == documents.SchemaRegistry && (gap.Empty || s.Schema != nil)
		})
	}
	for _, store := range s.Stores {
		s.CompactSchema = s.CompactSchema || slices.ContainsFunc(store.Values, func(v stores.Value) bool {
			// only the schema registry uses this codec
			return bytes.HasPrefix(v.Payload, []byte{valuejson.CodecCompactSchema})
		})
	}
	s.excuseEmptyFiles()
	s.excuseUnsupportedFiles()
	if s.NoResponseReason() != "" { // one cause explains all missing documents
		s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind != "" })
	}
}

// addMissingDocumentGaps adds a gap for each expected document that is absent and has no gap yet.
func (s *Snapshot) addMissingDocumentGaps() {
	noted := make(map[string]bool) // keys that already have a gap
	for _, gap := range s.Gaps {
		noted[gap.Key] = true
	}
	missing := func(key string, kind documents.Kind) {
		switch {
		case noted[key]:
		case s.completeStore != "":
			s.Gaps = append(s.Gaps, documents.Gap{
				Key:         key,
				Kind:        kind,
				Source:      s.completeStore,
				Reason:      reasonKeyNotFound,
				KeyNotFound: true,
			})
		default:
			s.Gaps = append(s.Gaps, documents.Gap{Key: key, Kind: kind, Reason: "not captured"})
		}
	}
	for _, kind := range documents.ExpectedKinds {
		if kind == documents.EpochMetadata && s.Partitions != nil && len(s.Epochs) > 0 {
			absent := slices.DeleteFunc(s.partitionsWithoutEpoch(), func(id cluster.PartitionID) bool {
				return noted[fmt.Sprintf("pp_epoch_%d", id)]
			})
			if len(absent) > 0 { // a single gap: a tiny table can declare 65,536 partitions
				missing("pp_epoch_"+wording.IDRanges(absent), kind)
			}
		} else if s.Document(kind) == nil {
			missing(string(kind), kind)
		}
	}
}

// addUndecodableLogsGap adds a gap if some logs have segments that cannot be decoded.
func (s *Snapshot) addUndecodableLogsGap() {
	var ids []cluster.LogID
	for log := range s.Logs.All() {
		if !log.isDecoded() {
			ids = append(ids, log.ID)
		}
	}
	if len(ids) > 0 {
		d := s.Logs.Document
		s.Gaps = append(s.Gaps, documents.Gap{
			Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Cause: documents.Undecodable,
			Reason: "segments of " + wording.NounWithIDs("log", slices.Compact(ids)) + " are malformed, or come from a later Restate release",
		})
	}
}

// excuseEmptyFiles keeps files that are empty because a command had no output from counting as
// damaged. In a manual capture, an unresponsive metadata store leaves empty files, and so does
// listing an empty bucket.
func (s *Snapshot) excuseEmptyFiles() {
	empty := func(kind documents.Kind) bool {
		return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Empty })
	}
	unresponsive := empty(documents.NodesConfig) && empty(documents.BifrostConfig) && empty(documents.PartitionTable)
	manual := s.Manifest == nil || len(s.Manifest.Requests) == 0
	s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool {
		textKind := textFileKind(string(gap.Source))
		return gap.Empty && textKind != "" && (manual && textKind == documents.SnapshotRepository || !manual && s.Manifest.hasEmptyOutput)
	})
	for i := range s.Gaps {
		gap := &s.Gaps[i]
		gap.Damaged = gap.Damaged && !(unresponsive && gap.Kind.IsStored() && gap.Empty)
	}
}

// excuseUnsupportedFiles removes the gaps that report damage in a file that was cut off by a limit
// of restate-lint, such as the extraction limit of its archive.
func (s *Snapshot) excuseUnsupportedFiles() {
	unsupported := make(map[text.Untrusted]bool)
	for _, gap := range s.Gaps {
		if gap.Cause == documents.Unsupported {
			unsupported[gap.Source] = true
		}
	}
	s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Damaged && unsupported[gap.Source] })
}

// fillFromCachedMetadata substitutes the queried node's cached metadata for documents that were not
// captured. It also adds nodes that joined after the nodes configuration was captured.
func (s *Snapshot) fillFromCachedMetadata() {
	cached := &s.Live.CachedMetadata
	s.cachedDocuments = make(map[documents.Kind]*documents.Document)
	if s.Logs == nil && cached.Logs != nil {
		s.Logs, s.cachedDocuments[documents.BifrostConfig] = cached.Logs, cached.Logs.Document
	}
	if s.Partitions == nil && cached.Partitions != nil {
		s.Partitions, s.cachedDocuments[documents.PartitionTable] = cached.Partitions, cached.Partitions.Document
	}
	if len(s.Epochs) == 0 && len(cached.Epochs) > 0 {
		s.Epochs, s.cachedDocuments[documents.EpochMetadata] = cached.Epochs, cached.Epochs[0].Document
	}
	if cached.Nodes == nil {
		return
	}
	cached.Nodes.addTombstones(cached.Logs, s.Logs)
	if s.Nodes == nil {
		s.Nodes, s.cachedDocuments[documents.NodesConfig] = cached.Nodes, cached.Nodes.Document
	} else if cached.Nodes.Document.Version > s.Nodes.Document.Version {
		s.Nodes.addJoinedNodes(cached.Nodes)
	}
}

// EffectiveMetadata returns the metadata that the nodes were using. For each document this is the
// cached copy if its version differs from the stored one, and otherwise the stored document.
// Versions differ if the store was read at another time, or if no node can decode the stored
// document.
func (s *Snapshot) EffectiveMetadata() (used CachedMetadata) {
	if s.Live != nil {
		used = s.Live.CachedMetadata
	}
	outdated := func(stored, cached *documents.Document) bool {
		return cached.Complete && cached.Version > 0 && cached.Version != stored.Version
	}
	if used.Nodes == nil || !outdated(s.Nodes.Document, used.Nodes.Document) {
		used.Nodes = s.Nodes
	}
	if used.Logs == nil || !outdated(s.Logs.Document, used.Logs.Document) {
		used.Logs = s.Logs
	}
	if used.Partitions == nil || !outdated(s.Partitions.Document, used.Partitions.Document) {
		used.Partitions = s.Partitions
	}
	return used
}

// IsUndecodable reports whether the stored document of the given kind is one that Restate cannot
// decode, so that the nodes keep using an older cached copy.
func (s *Snapshot) IsUndecodable(kind documents.Kind) bool {
	d, view := s.Document(kind), s.Live.ReportedVersion(kind)
	if d == nil || view != nil && view.Version >= d.Version {
		return false
	}
	// a newer release may write unfamiliar values, so they count only if the nodes did not adopt
	// the document
	isRejected := func(o Anomaly) bool {
		return view != nil && o.Document == d && (o.Kind == text.InvalidValue || o.Kind == text.UnknownValue)
	}
	found := slices.ContainsFunc(s.Anomalies, isRejected)
	switch kind {
	case documents.PartitionTable:
		partitions := slices.SortedFunc(s.Partitions.All(), func(a, b *Partition) int { return cmp.Compare(a.Start, b.Start) })
		for i := 1; i < len(partitions); i++ {
			found = found || partitions[i].Start <= partitions[i-1].End
		}
	case documents.BifrostConfig:
		for log := range s.Logs.All() {
			found = found || len(log.Defects) > 0 || slices.ContainsFunc(log.Anomalies, isRejected)
		}
	}
	// Rounded numbers are an artifact of the capture, and make adjacent key ranges overlap.
	return found && !slices.ContainsFunc(s.Anomalies, func(o Anomaly) bool { return o.Document == d && o.Kind == text.RoundedNumber })
}

// HasDamagedFiles reports whether any captured file is partly or wholly unreadable. See
// documents.Gap.IsUnreadable. Undecodable segments do not count, because the model has each of them.
func (s *Snapshot) HasDamagedFiles() bool {
	return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.IsUnreadable() && gap.Cause != documents.Undecodable })
}

// HasInexactNumbers reports whether document has rounded or invalid values, so that its numbers
// cannot serve as evidence.
func (s *Snapshot) HasInexactNumbers(document *documents.Document) bool {
	return slices.ContainsFunc(s.Anomalies, func(o Anomaly) bool {
		return o.Document == document && (o.Kind == text.RoundedNumber || o.Kind == text.InvalidValue)
	})
}

// reasonsBySpecificity orders the reasons for which no node responded, most informative first.
var reasonsBySpecificity = []FailureReason{Unprovisioned, Joining, NotReady, TLSMismatch, WrongPort, TimedOut,
	ConnectionClosed, ConnectionRefused,
	ShutDown, Unreachable, ConnectFailed, UnknownHost, UnknownReason}

// NoResponseReason returns why the capture got no metadata and no table from any node. It returns
// "" if the capture got some, or if no node was queried.
func (s *Snapshot) NoResponseReason() FailureReason {
	if s.Nodes != nil || slices.ContainsFunc(s.Documents, func(d *documents.Document) bool {
		return d.Kind.IsStored() || d.Kind.IsLive()
	}) {
		return ""
	}
	seen := make(map[FailureReason]bool)
	for i := range s.Observations {
		// only a node that has no id yet counts
		seen[s.Observations[i].Reason] = s.Observations[i].Target.ID == 0
	}
	if s.Manifest != nil && !s.Manifest.anySucceeded {
		maps.Copy(seen, s.Manifest.failureReasons)
	}
	for _, reason := range reasonsBySpecificity {
		if seen[reason] {
			return reason
		}
	}
	if s.Manifest.MetadataStoreUnresponsive() && !slices.ContainsFunc(s.Manifest.Requests, func(r Request) bool { return !r.Failed }) {
		return NoControlPlane
	}
	return ""
}

// HasOnlySettings reports whether the capture consists solely of server configurations and
// deployment files, which can be checked before a cluster exists.
func (s *Snapshot) HasOnlySettings() bool {
	return len(s.Documents)+len(s.ServerLogs)+len(s.Observations)+len(s.Gaps) == 0 && len(s.Configs)+len(s.DeploymentFiles) > 0 &&
		!s.HasPastedEvidence()
}

// HasOnlyRepository reports whether all documents of the capture come from the partition snapshot
// repository.
func (s *Snapshot) HasOnlyRepository() bool {
	return s.Repository != nil && !slices.ContainsFunc(s.Documents, func(d *documents.Document) bool {
		return d.Kind != documents.SnapshotRepository
	})
}

// IsFromCache reports whether the document of the given kind was not captured, and was
// reconstructed from a node's cached metadata instead.
func (s *Snapshot) IsFromCache(kind documents.Kind) bool { return s.cachedDocuments[kind] != nil }

// Epoch returns the epoch metadata of partition id, or nil if it was not captured.
func (s *Snapshot) Epoch(id cluster.PartitionID) *Epoch {
	return findSorted(s.Epochs, func(e *Epoch) int { return cmp.Compare(e.Partition, id) })
}

// Document returns the first document of the given kind, or nil.
func (s *Snapshot) Document(kind documents.Kind) *documents.Document {
	return s.findDocument(func(d *documents.Document) bool { return d.Kind == kind })
}

// findDocument returns the first document that satisfies match, or nil.
func (s *Snapshot) findDocument(match func(*documents.Document) bool) *documents.Document {
	if i := slices.IndexFunc(s.Documents, match); i >= 0 {
		return s.Documents[i]
	}
	return nil
}

// IsFullyCaptured reports whether the document of the given kind is present and complete. Only then
// does the absence of an entry from it prove anything. EpochMetadata requires a document for every
// partition. A document reconstructed from cached metadata counts as present.
func (s *Snapshot) IsFullyCaptured(kind documents.Kind) bool {
	if cached := s.cachedDocuments[kind]; cached != nil {
		return cached.Complete
	}
	switch {
	case s.findDocument(func(d *documents.Document) bool { return d.Kind == kind && !d.Complete }) != nil,
		kind == documents.EpochMetadata && len(s.partitionsWithoutEpoch()) > 0:
		return false
	case kind == documents.SnapshotRepository &&
		slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool { return g.Kind == documents.SnapshotRepository }):
		return false
	}
	return s.Document(kind) != nil || kind == documents.ServerConfigs && len(s.Configs) > 0 ||
		kind == documents.SnapshotRepository && s.Manifest != nil && s.Manifest.NoSnapshots
}

// partitionsWithoutEpoch returns the partitions whose epoch metadata was not captured.
func (s *Snapshot) partitionsWithoutEpoch() []cluster.PartitionID {
	if s.Partitions == nil {
		return nil
	}
	return slices.DeleteFunc(s.Partitions.ids(), func(id cluster.PartitionID) bool { return s.Epoch(id) != nil })
}

// ClusterName returns the name of the cluster, or "" if unknown. The name comes from the nodes
// configuration or the nodes' settings. For a capture of only server configurations it is the name
// that all of them agree on, and for a capture of only a snapshot repository the name in
// latest.json.
func (s *Snapshot) ClusterName() (name text.Untrusted) {
	if s.HasOnlyRepository() && len(s.Repository.Latest) > 0 {
		return s.Repository.Latest[0].ClusterName
	}
	if s.Nodes == nil {
		for i, config := range s.Configs {
			name = config.ClusterName
			if !s.HasOnlySettings() || i > 0 && name != s.Configs[0].ClusterName {
				return ""
			}
		}
		return name
	}
	// cached metadata lacks the cluster name
	if settings := s.Live.SettingsOf("cluster-name"); s.Nodes.ClusterName == "" && len(settings) > 0 {
		return text.Untrusted(settings[0].Value)
	}
	return s.Nodes.ClusterName
}

// Fingerprint returns the value that distinguishes clusters of the same name. It is 0 if the nodes
// configuration has none or was not captured.
func (s *Snapshot) Fingerprint() cluster.Fingerprint {
	if s.Nodes == nil {
		return 0
	}
	return s.Nodes.Fingerprint
}

// Release returns the oldest Restate version that a registered node runs, or the zero Release if
// unknown.
func (s *Snapshot) Release() cluster.Release { return s.release }

// HasNoSchema reports whether the metadata store is known to have no schema registry, as before the
// first deployment is registered.
func (s *Snapshot) HasNoSchema() bool {
	return s.Schema == nil && slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool {
		return g.Kind == documents.SchemaRegistry && g.KeyNotFound
	})
}

// HasNoPartitions reports whether the cluster was provisioned with 0 partitions, and the number has
// not been set since.
func (s *Snapshot) HasNoPartitions() bool {
	table := s.EffectiveMetadata().Partitions
	return table != nil && table.Document.Complete && table.Document.Version > 0 && table.Count == 0 && len(table.partitions) == 0 &&
		len(s.Epochs) == 0 && !s.HasInexactNumbers(table.Document)
}

// CanReadSchema reports whether servers of the given release can decode the stored schema registry.
// It returns true unless the capture shows otherwise.
func (s *Snapshot) CanReadSchema(release cluster.Release) bool {
	return !s.CompactSchema || release.MayHave(cluster.ReadsCompactSchema)
}

// NoDocumentsError returns an error that explains why the snapshot has no documents, listing each
// reason once. The message omits the name of the snapshot and, if oneFile is set, that of its only
// file. livenessSummary is the caller's summary of Observations, or "".
func (s *Snapshot) NoDocumentsError(oneFile bool, livenessSummary string) error {
	var reasons []string
	seen := make(map[string]bool)
	needsHint := len(s.Stores) == 0 // the hint is no help with a store or a server configuration
	for _, gap := range s.Gaps {
		needsHint = needsHint && !hasConfigExtension(string(gap.Source))
		key := string(gap.Source) + gap.Reason
		switch {
		case gap.Source == "" || seen[key]:
		case string(gap.Source) == path.Base(string(s.Name)) && (oneFile || gap.Key == ""):
			reasons = append(reasons, gap.Reason)
		default:
			reasons = append(reasons, gap.String())
		}
		seen[key] = true
	}
	if s.Pasted != nil && s.Pasted.HasEffectiveNodesets {
		reasons = append(reasons, reasonEffectiveNodesets)
	}
	if len(s.Observations) > 0 || s.Pasted != nil && !s.Pasted.HasEffectiveNodesets {
		reasons = append(reasons, cmp.Or(livenessSummary, reasonPartialOutput))
	}
	if len(reasons) == 0 && len(s.ServerLogs) > 0 {
		return errors.New("contains server logs but no capture: try restate-lint timeline")
	}
	message := cmp.Or(strings.Join(reasons, "; "), "contains no Restate metadata")
	if needsHint && s.Pasted.HasAllNodes() {
		message += ". " + wording.Capitalize(missingLogsHint)
	} else if needsHint {
		message += ". " + wording.Capitalize(ExportHint)
	}
	return errors.New(message)
}

// StoreName returns the display name of store: its path relative to the capture, or the capture's
// base name if the store is the capture's root directory.
func (s *Snapshot) StoreName(store *stores.Store) text.Untrusted {
	if store.Name == "." {
		return text.Untrusted(path.Base(string(s.Name)))
	}
	return text.Untrusted(store.Name)
}

// storeValueName returns the source name for the value of key in store: "STORE#KEY".
func (s *Snapshot) storeValueName(store *stores.Store, key string) string {
	return string(s.StoreName(store)) + "#" + key
}

// StoreOf returns the store that source was read from, or nil if source is an ordinary file.
func (s *Snapshot) StoreOf(source *text.Source) *stores.Store {
	for _, store := range s.Stores {
		if s.storeBySource[source] == store || store.Kind == stores.ObjectStore && path.Dir(string(source.Name)) == store.Name {
			return store
		}
	}
	return nil
}

// ProblemPos returns the position at which to report a problem of store: the document with the
// problem's key if there is one, and otherwise the affected file, without an excerpt.
func (s *Snapshot) ProblemPos(store *stores.Store, problem stores.Problem) text.Position {
	if d := s.documentsByKey[problem.Key]; d != nil && d.Kind.IsStored() {
		return d.Pos(d.Offset, "")
	}
	return text.Position{File: s.ProblemFile(store, problem), Line: 1, Column: 1}
}

// ProblemFile returns the name of the file that a problem of store concerns, or the store's name if
// the problem names no file.
func (s *Snapshot) ProblemFile(store *stores.Store, problem stores.Problem) text.Untrusted {
	if problem.Source == "" || problem.Source == store.Name {
		return s.StoreName(store)
	}
	return text.Untrusted(problem.Source)
}
