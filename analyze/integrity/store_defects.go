package integrity

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// A StoreDefectKind is a reason why the metadata store cannot start a node. The values appear in
// JSON reports.
type StoreDefectKind string

// The values of StoreDefectKind.
const (
	// StoreOutdated means that the store holds an older version of a document than the nodes use.
	// Versions never decrease, so the store was restored from a backup or replaced.
	StoreOutdated StoreDefectKind = "outdated"
	// StoreForeign means that the stored nodes configuration belongs to another cluster than the
	// running nodes.
	StoreForeign StoreDefectKind = "foreign"
	// StoreLacksDocument means that a document that the cluster needs does not exist in the store.
	StoreLacksDocument StoreDefectKind = "absent"
	// StoreDocumentTooLarge means that a document exceeds what the nodes can read from the store.
	StoreDocumentTooLarge StoreDefectKind = "too-large"
	// StoreDocumentUndecodable means that no server can decode a document. See
	// Snapshot.IsUndecodable.
	StoreDocumentUndecodable StoreDefectKind = "undecodable"
	// StoreFull means that etcd has raised the alarm NOSPACE and rejects writes. The defect's
	// document is the nodes configuration, which every node writes when it starts.
	StoreFull StoreDefectKind = "full"
	// StoreRejectsWrite means that a server log shows that the store rejects a document as too
	// large. A partition gets no new leader without a write of the log metadata.
	StoreRejectsWrite StoreDefectKind = "rejects-write"
	// StoreLostEncoding means that a document's object in a bucket has lost its Content-Encoding
	// header, without which Restate decodes it in the wrong format.
	StoreLostEncoding StoreDefectKind = "lost-encoding"
)

// EtcdReadLimit is the size in bytes of the largest document that Restate reads from etcd. It can
// write a larger one if etcd accepts it. Measured with Restate 1.7.12 and 1.8.1: after a restart,
// a node with a schema registry of 5.0 MB had no services.
const EtcdReadLimit = 4 << 20

// A StoreDefect is a document of the metadata store from which a node cannot start correctly.
// Running nodes keep using their cached copies, so the defect does most of its harm at a restart.
type StoreDefect struct {
	Kind     StoreDefectKind `json:"kind"`
	Document documents.Kind  `json:"document"`
	// Stored and Used are the versions in the store and on the nodes. They are set for
	// StoreOutdated only. For epoch metadata they are leader epochs.
	Stored uint64 `json:"stored_version,omitempty"`
	Used   uint64 `json:"used_version,omitempty"`
	// Key is the metadata key, which differs from Document for epoch metadata.
	Key string `json:"-"`
	// Pos is the position of the stored document or, if it was not captured, of the best evidence.
	// UsedPos is the row in which a node contradicts the store, or zero.
	Pos     text.Position `json:"-"`
	UsedPos text.Position `json:"-"`
}

// requiredDocuments are the documents that every provisioned cluster has in its metadata store.
var requiredDocuments = []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}

// StoreDefects returns the defects of the metadata store that the capture proves, at most one for
// each kind of document.
func StoreDefects(s *evidence.Capture) (defects []StoreDefect) {
	if len(s.Documents) == 0 {
		return nil
	}
	if mismatch := ClusterMismatch(s); mismatch != nil {
		// Only one run of the capture script rules out that the operator mixed the files.
		if successfulRequest(s.Record, string(documents.NodesConfig)) == nil || !matchesFinalVersion(s, s.Nodes.Document) {
			return nil
		}
		return []StoreDefect{{Kind: StoreForeign, Document: documents.NodesConfig, Key: string(documents.NodesConfig),
			Pos: mismatch.StoredPos, UsedPos: mismatch.ReportedPos}}
	}
	leads, rejected := versionLeads(s), s.RejectedWrite()
	for _, kind := range slices.Concat(requiredDocuments, []documents.Kind{documents.SchemaRegistry, documents.EpochMetadata}) {
		defect := StoreDefect{Document: kind, Key: string(kind)}
		lead := slices.IndexFunc(leads, func(l versionLead) bool { return l.Document == kind && l.proven })
		switch required := slices.Contains(requiredDocuments, kind); {
		case kind == documents.NodesConfig && slices.ContainsFunc(s.Stores, func(store *stores.Store) bool { return store.NoSpace }):
			defect.Kind = StoreFull
		case kind == documents.NodesConfig && rejected != nil && rejected.Reason == serverlog.ReasonStoreFull:
			defect.Kind, defect.Pos = StoreFull, rejected.Source.Pos(rejected.Offset, "")
		case kind == documents.BifrostConfig && rejected != nil && rejected.Reason == serverlog.ReasonWriteTooLarge:
			defect.Kind, defect.Pos = StoreRejectsWrite, rejected.Source.Pos(rejected.Offset, "")
		case s.Record.FirstWithLostEncoding() == kind:
			defect.Kind = StoreLostEncoding
		case required && isAbsentFromProvisionedStore(s, kind):
			defect.Kind = StoreLacksDocument
		case isTooLargeToRead(s, kind):
			defect.Kind = StoreDocumentTooLarge
		case lead >= 0:
			defect = leads[lead].StoreDefect
		case required && s.IsUndecodable(kind):
			defect.Kind = StoreDocumentUndecodable
		default:
			continue
		}
		defect.Pos = cmp.Or(defect.Pos, documentPos(s, kind))
		defects = append(defects, defect)
	}
	return defects
}

// documentPos returns the position of the document of the given kind or, if it was not captured,
// the start of the file that records its absence.
func documentPos(s *evidence.Capture, kind documents.Kind) text.Position {
	if d := s.Document(kind); d != nil {
		return d.Pos(d.Offset, "")
	}
	source := s.Documents[0].Source.Name
	if i := slices.IndexFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Source != "" }); i >= 0 {
		source = s.Gaps[i].Source
	}
	return text.Position{File: source, Line: 1, Column: 1}
}

// SuspectedStoreDefects returns the documents of which the nodes use a newer version than the
// captured one, if the capture cannot show which was read first. Small leads in documents that
// Restate changes by itself are left out: nodes of healthy clusters are often a few versions ahead
// of the captured bifrost_config.
func SuspectedStoreDefects(s *evidence.Capture) (defects []StoreDefect) {
	if ClusterMismatch(s) != nil {
		return nil
	}
	for _, lead := range versionLeads(s) {
		if !lead.proven && (lead.Kind == StoreLacksDocument || lead.Used-lead.Stored > harmlessLead(s, lead.Document)) {
			defects = append(defects, lead.StoreDefect)
		}
	}
	return defects
}

// FailedRereads returns a failed request for each document of which the nodes use a newer version
// than the captured one, if the second read, which would have told a race from a restore, failed.
func FailedRereads(s *evidence.Capture) (failed []evidence.FailedRequest) {
	for _, lead := range versionLeads(s) {
		if !lead.proven && s.Record.IsFinalVersionLost(lead.Key) {
			failed = append(failed, evidence.FailedRequest{Kind: evidence.FinalVersionRequest, Key: lead.Key})
		}
	}
	return failed
}

// fewVersions is how often Restate is assumed to change a document during a capture, apart from the
// changes for each log or node. Real captures of healthy clusters show leads of up to 3 versions.
const fewVersions = 10

// harmlessLead returns by how many versions, or leader epochs, the nodes may be ahead of the
// captured document without raising suspicion. It allows for sealing and extending every log, and
// for a restart of every node.
func harmlessLead(s *evidence.Capture, kind documents.Kind) uint64 {
	switch {
	case isChangedByOperators(kind):
		return 0
	case kind == documents.BifrostConfig:
		return fewVersions + 2*uint64(s.Logs.Len())
	case kind == documents.NodesConfig:
		return fewVersions + uint64(len(s.Live.Nodes))
	}
	return fewVersions
}

func isChangedByOperators(kind documents.Kind) bool {
	return kind == documents.SchemaRegistry || kind == documents.PartitionTable
}

// matchesFinalVersion reports whether d is compatible with the version that the store returned at
// the end of the capture. It returns true if the capture did not read the version again.
func matchesFinalVersion(s *evidence.Capture, d *documents.Document) bool {
	final, reread := s.Record.FinalVersion(d.Key())
	return !reread || final >= d.Version
}

// isKeyAbsent reports whether the store is known not to have the document of the given kind.
func isKeyAbsent(s *evidence.Capture, kind documents.Kind) bool {
	final, _ := s.Record.FinalVersion(string(kind))
	return final == 0 && s.Document(kind) == nil &&
		slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.KeyNotFound })
}

// isAbsentFromProvisionedStore reports whether the store lacks a document although the cluster has
// been in use. Provisioning writes the required documents one after the other, so the presence of
// another one is not enough: a node must use the document, or a partition must have had a leader.
func isAbsentFromProvisionedStore(s *evidence.Capture, kind documents.Kind) bool {
	return isKeyAbsent(s, kind) && (s.Live.ReportedVersion(kind) != nil || len(s.Epochs) > 0 || s.Schema != nil || s.Logs.Len() > 0)
}

// isTooLargeToRead reports whether a node failed to read the document because of its size, or a
// copy of etcd shows that it would.
func isTooLargeToRead(s *evidence.Capture, kind documents.Kind) bool {
	if s.Record != nil && slices.ContainsFunc(s.Record.Requests, func(r evidence.Request) bool { return r.Kind == kind && r.TooLarge }) {
		return true
	}
	return slices.ContainsFunc(s.Stores, func(store *stores.Store) bool {
		return store.IsEtcd() &&
			slices.ContainsFunc(store.Values, func(v stores.Value) bool { return v.Key == string(kind) && v.PayloadSize() > EtcdReadLimit })
	})
}

// A versionLead is a document of which a node uses a newer version than the store returned.
type versionLead struct {
	StoreDefect
	// proven is false if the document may have changed between the two reads.
	proven bool
}

// A nodeView is the version of a document that a row of a SQL table shows in use.
type nodeView struct {
	version uint64
	table   documents.Kind
	pos     func() text.Position
	// age is how long the node had been using the version at least.
	age time.Duration
}

// versionLeads compares the stored documents with the versions that the nodes use.
func versionLeads(s *evidence.Capture) (leads []versionLead) {
	if s.Live == nil {
		return nil
	}
	compare := func(kind documents.Kind, view nodeView) {
		if d := s.Document(kind); d != nil && d.Version > 0 && !s.HasInexactNumbers(d) {
			leads = appendLead(s, leads, StoreDefect{Kind: StoreOutdated, Document: kind, Key: d.Key(), Stored: uint64(d.Version)}, d, view)
		} else if kind == documents.SchemaRegistry && isKeyAbsent(s, kind) {
			leads = appendLead(s, leads, StoreDefect{Kind: StoreLacksDocument, Document: kind, Key: string(kind)}, nil, view)
		}
	}
	for i, table := range []documents.Kind{documents.LiveNodes, documents.LiveLogs, documents.LivePartitions} {
		if used := s.Live.ReportedVersion(requiredDocuments[i]); used != nil {
			compare(requiredDocuments[i], nodeView{version: uint64(used.Version), table: table, pos: used.Pos})
		}
	}
	// A processor learns schema versions and leader epochs from records, so it has known them for
	// as long as it has been idle.
	schema, epochLead := nodeView{}, false
	for i := range s.Live.Processors {
		p := &s.Live.Processors[i]
		view := nodeView{version: uint64(p.SchemaVersion), table: documents.LiveProcessors, pos: p.Pos, age: p.IdleDuration}
		if cmp.Or(cmp.Compare(view.version, schema.version), cmp.Compare(view.age, schema.age)) > 0 {
			schema = view
		}
		epoch := storedEpoch(s, p.Partition)
		if !epochLead && epoch != nil && epoch.Epoch > 0 && p.LeaderEpoch > epoch.Epoch {
			view.version = uint64(p.LeaderEpoch)
			defect := StoreDefect{
				Kind:     StoreOutdated,
				Document: documents.EpochMetadata,
				Key:      epoch.Document.Key(),
				Stored:   uint64(epoch.Epoch),
			}
			leads, epochLead = appendLead(s, leads, defect, epoch.Document, view), true
		}
	}
	compare(documents.SchemaRegistry, schema)
	return appendAbsentEpoch(s, leads)
}

// storedEpoch returns the epoch metadata of partition id as read from the store, or nil. A node's
// cached copy does not count.
func storedEpoch(s *evidence.Capture, id cluster.PartitionID) *snapshots.Epoch {
	if s.IsFromCache(documents.EpochMetadata) {
		return nil
	}
	return s.Epoch(id)
}

// appendAbsentEpoch appends a lead if the store lacks the epoch metadata of a partition that has
// had a leader. Of several such partitions it selects the one that has been idle longest, which is
// the best evidence against a first election during the capture.
func appendAbsentEpoch(s *evidence.Capture, leads []versionLead) []versionLead {
	absent := make(map[string]bool)
	for _, gap := range s.Gaps {
		if gap.Kind == documents.EpochMetadata && gap.KeyNotFound {
			absent[gap.Key] = true
		}
	}
	defect, view := StoreDefect{Kind: StoreLacksDocument, Document: documents.EpochMetadata}, nodeView{}
	var partition cluster.PartitionID
	for i := range s.Live.Processors {
		p := &s.Live.Processors[i]
		if p.LeaderEpoch == 0 || storedEpoch(s, p.Partition) != nil || view.version > 0 && p.IdleDuration <= view.age {
			continue
		}
		if key := fmt.Sprintf("pp_epoch_%d", p.Partition); absent[key] {
			defect.Key, partition = key, p.Partition
			view = nodeView{version: uint64(p.LeaderEpoch), table: documents.LiveProcessors, pos: p.Pos, age: p.IdleDuration}
		}
	}
	for _, lead := range appendLead(s, nil, defect, nil, view) {
		// A partition whose log has been trimmed had its first leader long before the capture.
		lead.proven = lead.proven || hasDroppedSegments(s, partition)
		leads = append(leads, lead)
	}
	return leads
}

// hasDroppedSegments reports whether a trim has removed segments with records from the log of
// partition id.
func hasDroppedSegments(s *evidence.Capture, id cluster.PartitionID) bool {
	partition := s.Partitions.Get(id)
	if partition == nil {
		return false
	}
	log := s.Logs.Get(partition.Log)
	return log != nil && len(log.Segments) > 0 && log.Segments[0].BaseLSN > 1
}

// appendLead appends defect to leads if view is ahead of defect.Stored, and decides whether that
// proves the defect. stored is the captured document, or nil if the store lacks it.
func appendLead(s *evidence.Capture, leads []versionLead, defect StoreDefect, stored *documents.Document, view nodeView) []versionLead {
	final, reread := s.Record.FinalVersion(defect.Key)
	if reread {
		defect.Stored = uint64(final)
	}
	if view.version <= defect.Stored {
		return leads
	}
	defect.Used, defect.UsedPos, defect.Pos = view.version, view.pos(), view.pos()
	if stored != nil {
		defect.Pos = stored.Pos(stored.Offset, "")
	}
	return append(leads, versionLead{defect, reread || rulesOutRace(s, &defect, view)})
}

// maxOperatorRace is the longest time between two reads in which an operator is assumed to change
// a document at most once.
const maxOperatorRace = 10 * time.Second

// rulesOutRace reports whether a capture that did not read the versions again still shows that the
// nodes' lead is not a change between the two reads.
func rulesOutRace(s *evidence.Capture, defect *StoreDefect, view nodeView) bool {
	read, query := answeredRequest(s.Record, defect.Key), successfulRequest(s.Record, string(view.table))
	if read == nil || query == nil || read.Start.IsZero() || query.LatestEnd.IsZero() {
		return false
	}
	// the longest time after the read at which the node may have adopted its version
	window := query.LatestEnd.Add(-view.age).Sub(read.Start)
	switch {
	case window <= 0:
		return true
	case defect.Document == documents.EpochMetadata:
		// A partition that did not exist cannot have had many leaders within seconds.
		return defect.Kind == StoreLacksDocument && window <= maxOperatorRace && defect.Used > fewVersions
	case defect.Document == documents.NodesConfig:
		// The script probes all nodes before it reads the nodes configuration.
		return slices.ContainsFunc(s.Live.NodeObservations(), func(o evidence.Observation) bool {
			node := s.Nodes.Get(o.Target.ID)
			return o.Observer != 0 && node != nil && node.Generation.Generation > 0 && o.Target.Generation > node.Generation.Generation
		})
	}
	return isChangedByOperators(defect.Document) && window <= maxOperatorRace && defect.Used-defect.Stored > 1
}

// answeredRequest returns the request for key if it succeeded or found that the key does not exist,
// and otherwise nil. m may be nil.
func answeredRequest(m *evidence.CaptureRecord, key string) *evidence.Request {
	if m == nil {
		return nil
	}
	if i := slices.IndexFunc(m.Requests, func(r evidence.Request) bool { return r.Key == key && (!r.Failed || r.NotFound) }); i >= 0 {
		return &m.Requests[i]
	}
	return nil
}

// successfulRequest returns the request for key if it succeeded, and otherwise nil. m
// may be nil.
func successfulRequest(m *evidence.CaptureRecord, key string) *evidence.Request {
	if request := answeredRequest(m, key); request != nil && !request.Failed {
		return request
	}
	return nil
}
