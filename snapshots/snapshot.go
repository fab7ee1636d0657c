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

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/disks"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/schema"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// A Snapshot is the captured state of one cluster at one moment: some documents, possibly incomplete. Whatever was
// not captured is nil: its absence from the capture says nothing about the cluster.
type Snapshot struct {
	Name text.Untrusted
	// Documents are sorted by key.
	Documents []*documents.Document
	// Size is how many bytes the sources of the documents have.
	Size int64
	// Gaps are what is missing or could not be read.
	Gaps []documents.Gap
	// Oddities are the values that are not as Restate writes them; those of logs are in Log.Oddities.
	Oddities []Anomaly
	// Rivals are documents that were captured twice; only the newer one is used.
	Rivals []DuplicateDocument

	Nodes      *NodesConfiguration
	Logs       *Logs
	Partitions *Partitions
	// Epochs are in ascending order of partitions.
	Epochs []*Epoch
	Schema *documents.Document
	// CompactSchema is true when the schema registry is kept in the compact encoding that Restate 1.8 introduced. Older releases cannot read it.
	CompactSchema bool
	// Markers are the cluster markers, by the names of their sources.
	Markers []*disks.Marker
	// Configs are the servers' configuration files, and Listings those of data directories; neither are documents of the
	// metadata. Both are in the order in which the sources were read.
	Configs  []*serverconfig.Server
	Listings []*disks.Listing
	// Overridden are settings that variables set besides the files, as far as the capture tells.
	Overridden []string
	// DeploymentFiles are the compose files and Kubernetes manifests that were read. One may start no Restate server.
	DeploymentFiles []*text.Source
	// Stores are the stores of metadata that documents were read from, or should have been.
	Stores []*stores.Store
	// Registry is what the schema registry says of deployments and services.
	Registry *schema.Registry
	// Repository is what was captured of the repository of partition snapshots.
	Repository *repository.Repository
	// Live is what running servers said; nil when no result of `restatectl sql` was captured.
	Live *Live
	// Observations say who sees whom, from all evidence.
	Observations Observations
	// Manifest says how the capture was taken; nil where nothing does.
	Manifest *Manifest
	// ServerLogs are what servers wrote into their logs, as far as it tells something.
	ServerLogs []*serverlog.Log
	// UnresolvedErrors say why something does not work when these logs end.
	UnresolvedErrors []serverlog.Message

	epochs map[cluster.PartitionID]*Epoch
	kept   map[string]*documents.Document // by their metadata keys
	values map[*text.Source]*stores.Store // the stores of sources that are no files
	// remembered are the documents that were not captured, as a node remembered them.
	remembered map[documents.Kind]*documents.Document
	// wholeStore is the name of a store that was read as a whole: what it does not have does not exist.
	wholeStore text.Untrusted
	release    cluster.Release
	dumped     bool // a dump was read
}

// A DuplicateDocument is a second document of the same key.
type DuplicateDocument struct {
	Kept, Other *documents.Document
	// ClusterNames are those of the two documents, where they state one.
	ClusterNames [2]text.Untrusted
}

func (s *Snapshot) repository() *repository.Repository {
	if s.Repository == nil {
		s.Repository = repository.New()
	}
	return s.Repository
}

// settle orders what was read and finds what is missing.
func (s *Snapshot) settle() {
	slices.SortFunc(s.Documents, func(a, b *documents.Document) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Partition, b.Partition),
			cmp.Compare(a.Source.Name, b.Source.Name), cmp.Compare(a.Offset, b.Offset)) // the same table may be there twice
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
	s.Configs = serverconfig.Mount(s.Configs)
	s.ServerLogs = serverlog.Merge(s.ServerLogs)
	s.UnresolvedErrors = serverlog.Troubles(s.ServerLogs)
	var answering cluster.NodeID
	if s.Manifest != nil {
		answering = s.Manifest.Node
	}
	if s.Live != nil {
		s.Observations = append(s.Observations, s.Live.see()...)
		s.Live.settle()
	}
	s.Observations.settle(answering)
	if s.Manifest != nil && s.Manifest.NoSnapshots {
		s.repository() // an empty one
	}
	if s.Repository != nil {
		s.Repository.Settle(s.ClusterName())
	}
	s.explainGaps()
	if s.OnlySettings() || s.Unanswered() != "" {
		return
	}
	s.findMissing()
	if s.Live != nil {
		s.remember()
	}
	if s.Nodes != nil {
		s.release = s.Nodes.Release()
	}
}

// explainGaps leaves out the gaps that follow from another one.
func (s *Snapshot) explainGaps() {
	s.CompactSchema = slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Compact })
	if s.CompactSchema { // say it once, and only if no store has the document
		s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool {
			return gap.Kind == documents.SchemaRegistry && (gap.Empty || s.Schema != nil)
		})
	}
	for _, store := range s.Stores {
		s.CompactSchema = s.CompactSchema || slices.ContainsFunc(store.Values, func(v stores.Value) bool {
			return bytes.HasPrefix(v.Payload, []byte{valuejson.CodecSchema}) // nothing else is kept in it
		})
	}
	s.forgiveSilence()
	if s.Unanswered() != "" { // that says it all
		s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind != "" })
	}
}

// findMissing adds a gap for each document that a complete capture has, and of which nothing was said.
func (s *Snapshot) findMissing() {
	noted := make(map[string]bool) // by a source that failed to give it
	for _, gap := range s.Gaps {
		noted[gap.Key] = true
	}
	missing := func(key string, kind documents.Kind) {
		switch {
		case noted[key]:
		case s.wholeStore != "":
			s.Gaps = append(s.Gaps, documents.Gap{Key: key, Kind: kind, Source: s.wholeStore, Reason: nullReason, Null: true})
		default:
			s.Gaps = append(s.Gaps, documents.Gap{Key: key, Kind: kind, Reason: "not captured"})
		}
	}
	for _, kind := range documents.Expected {
		if kind == documents.EpochMetadata && s.Partitions != nil && len(s.Epochs) > 0 {
			absent := slices.DeleteFunc(s.withoutEpoch(), func(id cluster.PartitionID) bool { return noted[fmt.Sprintf("pp_epoch_%d", id)] })
			if len(absent) > 0 { // one gap for all: a short table can promise 65,536 partitions
				missing("pp_epoch_"+wording.Numbers(absent), kind)
			}
		} else if s.Document(kind) == nil {
			missing(string(kind), kind)
		}
	}
}

// forgiveSilence tells questions without an answer from files that were emptied. Asked by hand, a metadata store that does not answer leaves empty
// files, and so does a bucket that has none.
func (s *Snapshot) forgiveSilence() {
	empty := func(kind documents.Kind) bool {
		return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Empty })
	}
	silent := empty(documents.NodesConfig) && empty(documents.BifrostConfig) && empty(documents.PartitionTable)
	byHand := s.Manifest == nil || len(s.Manifest.Requests) == 0
	s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool {
		printed := printedKind(string(gap.Source))
		return gap.Empty && printed != "" && (byHand && printed == documents.SnapshotRepository || !byHand && s.Manifest.empty)
	})
	for i := range s.Gaps {
		gap := &s.Gaps[i]
		gap.Damaged = gap.Damaged && !(silent && gap.Kind.Stored() && gap.Empty)
	}
}

// remember fills in for documents that were not captured what the answering node remembered of them.
func (s *Snapshot) remember() {
	known := &s.Live.Memory
	s.remembered = make(map[documents.Kind]*documents.Document)
	if s.Logs == nil && known.Logs != nil {
		s.Logs, s.remembered[documents.BifrostConfig] = known.Logs, known.Logs.Document
	}
	if s.Partitions == nil && known.Partitions != nil {
		s.Partitions, s.remembered[documents.PartitionTable] = known.Partitions, known.Partitions.Document
	}
	if len(s.Epochs) == 0 && len(known.Epochs) > 0 {
		s.Epochs, s.remembered[documents.EpochMetadata] = known.Epochs, known.Epochs[0].Document
	}
	if known.Nodes == nil {
		return
	}
	known.Nodes.addRemoved(known.Logs, s.Logs)
	if s.Nodes == nil {
		s.Nodes, s.remembered[documents.NodesConfig] = known.Nodes, known.Nodes.Document
	} else if known.Nodes.Document.Version > s.Nodes.Document.Version {
		s.Nodes.join(known.Nodes)
	}
}

// EffectiveMetadata returns the metadata that the nodes worked with. That is what they remembered, where it is of another version than the
// documents of the store: these were captured at another time, or no node can read them.
func (s *Snapshot) EffectiveMetadata() (used CachedMetadata) {
	if s.Live != nil {
		used = s.Live.Memory
	}
	outdated := func(stored, remembered *documents.Document) bool {
		return remembered.Complete && remembered.Version > 0 && remembered.Version != stored.Version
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

// Unreadable reports whether the metadata store holds a document that no server can decode. All of them work with an older one from memory.
func (s *Snapshot) Unreadable(kind documents.Kind) bool {
	d, view := s.Document(kind), s.Live.View(kind)
	if d == nil || view != nil && view.Version >= d.Version {
		return false
	}
	odd := func(o Anomaly) bool { // a newer release may write what only looks odd: that is a fault where the nodes did not take it over
		return view != nil && o.Document == d && (o.Kind == text.InvalidValue || o.Kind == text.UnknownValue)
	}
	found := slices.ContainsFunc(s.Oddities, odd)
	switch kind {
	case documents.PartitionTable:
		partitions := slices.SortedFunc(s.Partitions.All(), func(a, b *Partition) int { return cmp.Compare(a.Start, b.Start) })
		for i := 1; i < len(partitions); i++ {
			found = found || partitions[i].Start <= partitions[i-1].End
		}
	case documents.BifrostConfig:
		for log := range s.Logs.All() {
			found = found || len(log.Defects) > 0 || slices.ContainsFunc(log.Oddities, odd)
		}
	}
	// Rounded numbers are the fault of the capture, and make neighbours overlap.
	return found && !slices.ContainsFunc(s.Oddities, func(o Anomaly) bool { return o.Document == d && o.Kind == text.RoundedNumber })
}

// Damaged reports whether something was captured and cannot be read as a whole.
func (s *Snapshot) Damaged() bool {
	return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Damaged })
}

// Inexact reports whether numbers of a document were rounded or cannot be read: they are no evidence.
func (s *Snapshot) Inexact(document *documents.Document) bool {
	return slices.ContainsFunc(s.Oddities, func(o Anomaly) bool {
		return o.Document == document && (o.Kind == text.RoundedNumber || o.Kind == text.InvalidValue)
	})
}

// whys are the reasons why nothing answered, from the one that says most.
var whys = []FailureReason{Unprovisioned, Joining, NotReady, TLS, OtherPort, TimedOut, Closed, Refused, ShutDown, Unreachable, Unconnected, UnknownHost, OtherReason}

// Unanswered is why no node told anything of its cluster; empty if one did, or if none was asked.
func (s *Snapshot) Unanswered() FailureReason {
	if s.Nodes != nil || slices.ContainsFunc(s.Documents, func(d *documents.Document) bool { return d.Kind.Stored() || d.Kind.Live() }) {
		return ""
	}
	said := make(map[FailureReason]bool)
	for i := range s.Observations {
		said[s.Observations[i].Reason] = s.Observations[i].Target.ID == 0 // it has no id yet
	}
	if s.Manifest != nil && !s.Manifest.answered {
		maps.Copy(said, s.Manifest.failures)
	}
	for _, reason := range whys {
		if said[reason] {
			return reason
		}
	}
	if s.Manifest.MetadataStoreUnresponsive() && !slices.ContainsFunc(s.Manifest.Requests, func(r Request) bool { return !r.Failed }) {
		return NoControlPlane
	}
	return ""
}

// OnlySettings reports whether there is nothing but configurations of servers: these can be checked before there is a cluster.
func (s *Snapshot) OnlySettings() bool {
	return len(s.Documents)+len(s.ServerLogs)+len(s.Observations)+len(s.Gaps) == 0 && len(s.Configs)+len(s.DeploymentFiles) > 0
}

// OnlyRepository reports whether there is nothing but snapshots of partitions.
func (s *Snapshot) OnlyRepository() bool {
	return s.Repository != nil && !slices.ContainsFunc(s.Documents, func(d *documents.Document) bool { return d.Kind != documents.SnapshotRepository })
}

// Remembered reports whether a document was not captured, and the model has what a node remembered of it.
func (s *Snapshot) Remembered(kind documents.Kind) bool { return s.remembered[kind] != nil }

// Epoch returns the epoch metadata of a partition, or nil when it was not captured.
func (s *Snapshot) Epoch(id cluster.PartitionID) *Epoch {
	return lookup(s.Epochs, func(e *Epoch) int { return cmp.Compare(e.Partition, id) })
}

// Document returns the document of a kind, or nil; for EpochMetadata, the first one.
func (s *Snapshot) Document(kind documents.Kind) *documents.Document {
	return s.first(func(d *documents.Document) bool { return d.Kind == kind })
}

// first returns the first wanted document, or nil.
func (s *Snapshot) first(wanted func(*documents.Document) bool) *documents.Document {
	if i := slices.IndexFunc(s.Documents, wanted); i >= 0 {
		return s.Documents[i]
	}
	return nil
}

// Captured reports whether a kind of document is there as a whole: only then does the absence of something from it
// mean anything. For EpochMetadata every partition's document must be there. What a node remembered of a document counts as the document.
func (s *Snapshot) Captured(kind documents.Kind) bool {
	if remembered := s.remembered[kind]; remembered != nil {
		return remembered.Complete
	}
	switch {
	case s.first(func(d *documents.Document) bool { return d.Kind == kind && !d.Complete }) != nil, kind == documents.EpochMetadata && len(s.withoutEpoch()) > 0:
		return false
	case kind == documents.SnapshotRepository && slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool { return g.Kind == documents.SnapshotRepository }):
		return false
	}
	return s.Document(kind) != nil || kind == documents.ServerConfigs && len(s.Configs) > 0 || kind == documents.SnapshotRepository && s.Manifest != nil && s.Manifest.NoSnapshots
}

// withoutEpoch are the partitions whose epoch metadata is not there.
func (s *Snapshot) withoutEpoch() []cluster.PartitionID {
	if s.Partitions == nil {
		return nil
	}
	return slices.DeleteFunc(s.Partitions.ids(), func(id cluster.PartitionID) bool { return s.Epoch(id) != nil })
}

// ClusterName is the name that the nodes configuration states, or the settings of all servers or partition snapshots where there is nothing else; empty
// without one.
func (s *Snapshot) ClusterName() (name text.Untrusted) {
	if s.OnlyRepository() && len(s.Repository.Latest) > 0 {
		return s.Repository.Latest[0].ClusterName
	}
	if s.Nodes == nil {
		for i, config := range s.Configs {
			name = config.ClusterName
			if !s.OnlySettings() || i > 0 && name != s.Configs[0].ClusterName {
				return ""
			}
		}
		return name
	}
	if said := s.Live.SettingsOf("cluster-name"); s.Nodes.ClusterName == "" && len(said) > 0 { // the tables of the metadata do not have it
		return text.Untrusted(said[0].Value)
	}
	return s.Nodes.ClusterName
}

// Fingerprint tells clusters of the same name apart; 0 where the nodes configuration has none, or was not captured.
func (s *Snapshot) Fingerprint() cluster.Fingerprint {
	if s.Nodes == nil {
		return 0
	}
	return s.Nodes.Fingerprint
}

// Release is the oldest release that a registered node runs; the zero Release when it cannot be told.
func (s *Snapshot) Release() cluster.Release { return s.release }

// HasNoSchema reports whether the metadata store was asked for the schema registry and has none, as before the first deployment.
func (s *Snapshot) HasNoSchema() bool {
	return s.Schema == nil && slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool { return g.Kind == documents.SchemaRegistry && g.Null })
}

// ReadsSchema reports whether servers of a release can read the schema registry as it is stored, as far as the capture shows.
func (s *Snapshot) ReadsSchema(release cluster.Release) bool {
	return !s.CompactSchema || release.IsZero() || release.AtLeast(1, 8, 0)
}

// NoDocumentsError says why a snapshot has no document, with every reason once. It repeats neither the name of the snapshot nor that of its only file.
// Glimpse is what somebody concluded from its sights, if anything.
func (s *Snapshot) NoDocumentsError(oneFile bool, glimpse string) error {
	var reasons []string
	said := make(map[string]bool)
	for _, gap := range s.Gaps {
		key := string(gap.Source) + gap.Reason
		switch {
		case gap.Source == "" || said[key]:
		case string(gap.Source) == path.Base(string(s.Name)) && (oneFile || gap.Key == ""):
			reasons = append(reasons, gap.Reason)
		default:
			reasons = append(reasons, gap.String())
		}
		said[key] = true
	}
	if len(s.Observations) > 0 {
		reasons = append(reasons, cmp.Or(glimpse, partOfPrinted)+captureInstead)
	}
	if len(reasons) == 0 && len(s.ServerLogs) > 0 {
		return errors.New("holds server logs and no capture: try restate-lint timeline")
	}
	return errors.New(cmp.Or(strings.Join(reasons, "; "), "no document of Restate's metadata found"))
}

// StoreName is how a store is called: like its file or directory, relative to the snapshot. The snapshot's own directory is called like the
// snapshot.
func (s *Snapshot) StoreName(store *stores.Store) text.Untrusted {
	if store.Name == "." {
		return text.Untrusted(path.Base(string(s.Name)))
	}
	return text.Untrusted(store.Name)
}

// nameIn is that of the source which is the value of a key.
func (s *Snapshot) nameIn(store *stores.Store, key string) string {
	return string(s.StoreName(store)) + "#" + key
}

// StoreOf returns the store that a source is a value of; nil for a file.
func (s *Snapshot) StoreOf(source *text.Source) *stores.Store {
	for _, store := range s.Stores {
		if s.values[source] == store || store.Kind == stores.ObjectStore && path.Dir(string(source.Name)) == store.Name {
			return store
		}
	}
	return nil
}

// ProblemAt is where a problem of a store is: at the document of its key, or at a file of the store, which has no text to be shown.
func (s *Snapshot) ProblemAt(store *stores.Store, problem stores.Problem) text.Position {
	if d := s.kept[problem.Key]; d != nil && d.Kind.Stored() {
		return d.At(d.Offset, "")
	}
	return text.Position{File: s.SourceOf(store, problem), Line: 1, Column: 1}
}

// SourceOf is the name of the file in which a store has a problem, or of the store.
func (s *Snapshot) SourceOf(store *stores.Store, problem stores.Problem) text.Untrusted {
	if problem.Source == "" || problem.Source == store.Name {
		return s.StoreName(store)
	}
	return text.Untrusted(problem.Source)
}
