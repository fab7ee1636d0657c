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

// A StoreDefectKind is a reason why a node cannot start correctly from the contents of the metadata
// store. The values appear in JSON reports.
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
	// StoreInconsistent means that the store lacked a document in one read and returned it in a later
	// one, although the document existed before both. One of several etcd addresses may lead to
	// another etcd cluster, for example.
	StoreInconsistent StoreDefectKind = "inconsistent"
	// StoreDocumentTooLarge means that a document exceeds what the nodes can read from the store.
	StoreDocumentTooLarge StoreDefectKind = "too-large"
	// StoreDocumentUndecodable means that no server can decode a document. See
	// Snapshot.IsUndecodable.
	StoreDocumentUndecodable StoreDefectKind = "undecodable"
	// StoreFull means that etcd has raised the alarm NOSPACE and rejects writes. The defect's
	// document is the nodes configuration, which every node writes when it starts.
	StoreFull StoreDefectKind = "full"
	// StoreRejectsWrite means that the log metadata has reached a size limit, according to its size or
	// to a server log. Partitions then get no new leaders, because that takes a write of this
	// document.
	StoreRejectsWrite StoreDefectKind = "rejects-write"
	// StoreReadOnly means that an external store answers reads and refuses writes, according to a
	// server log. As for StoreFull, the defect's document is the nodes configuration.
	StoreReadOnly StoreDefectKind = "read-only"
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
	// Limit is the size limit that the document has reached. It is set for StoreRejectsWrite only.
	Limit SizeLimit `json:"-"`
	// Reason is the logged reason of the refusal. It is set for StoreReadOnly only.
	Reason serverlog.Reason `json:"-"`
	// Pos is the position of the stored document or, if it was not captured, of the best evidence.
	// UsedPos is the row in which a node contradicts the store, or zero.
	Pos     text.Position `json:"-"`
	UsedPos text.Position `json:"-"`
}

// requiredDocuments are the documents that every provisioned cluster has in its metadata store.
var requiredDocuments = []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}

// StoreDefects returns the defects of the metadata store that the capture proves, at most one for
// each kind of document.
func StoreDefects(capture *evidence.Capture) (defects []StoreDefect) {
	if len(capture.Documents) == 0 {
		return nil
	}
	if mismatch := ClusterMismatch(capture); mismatch != nil {
		// Only one run of the capture script rules out that the operator mixed the files.
		readByScript := successfulRequest(capture.Record, string(documents.NodesConfig)) != nil
		if !readByScript || !matchesFinalVersion(capture, capture.Nodes.Document) {
			return nil
		}
		return []StoreDefect{{Kind: StoreForeign, Document: documents.NodesConfig, Key: string(documents.NodesConfig),
			Pos: mismatch.StoredPos, UsedPos: mismatch.ReportedPos}}
	}
	leads := versionLeads(capture)
	rejected := capture.RejectedWrite()
	optionalDocuments := []documents.Kind{documents.SchemaRegistry, documents.EpochMetadata}
	for _, kind := range slices.Concat(requiredDocuments, optionalDocuments) {
		defect, found := findDocumentDefect(capture, kind, leads, rejected)
		if !found && kind == documents.BifrostConfig {
			defect, found = findFullLogMetadata(capture)
		}
		if found {
			defect.Pos = cmp.Or(defect.Pos, documentPos(capture, kind))
			defects = append(defects, defect)
		}
	}
	return defects
}

// findDocumentDefect returns the first defect that applies to one kind of document. Its Pos may be
// zero. leads is the result of versionLeads, and rejected the logged rejection of a write, or nil.
func findDocumentDefect(
	capture *evidence.Capture, kind documents.Kind, leads []versionLead, rejected *serverlog.Message,
) (defect StoreDefect, found bool) {
	defect = StoreDefect{Document: kind, Key: string(kind)}
	isRequired := slices.Contains(requiredDocuments, kind)
	isFull := func(store *stores.Store) bool { return store.NoSpace }
	provenLead := slices.IndexFunc(leads, func(l versionLead) bool { return l.Document == kind && l.proven })
	switch {
	case kind == documents.NodesConfig && slices.ContainsFunc(capture.Stores, isFull):
		defect.Kind = StoreFull
	case kind == documents.NodesConfig && rejected != nil && rejected.Reason == serverlog.ReasonStoreFull:
		defect.Kind = StoreFull
		defect.Pos = rejected.Source.Pos(rejected.Offset, "")
	case capture.Record.FirstWithLostEncoding() == kind:
		defect.Kind = StoreLostEncoding
	case isRequired && isAbsentFromProvisionedStore(capture, kind):
		defect.Kind = StoreLacksDocument
	case isReadInconsistently(capture, kind):
		defect.Kind = StoreInconsistent
	case isTooLargeToRead(capture, kind):
		defect.Kind = StoreDocumentTooLarge
	case provenLead >= 0:
		defect = leads[provenLead].StoreDefect
	case isRequired && capture.IsUndecodable(kind):
		defect.Kind = StoreDocumentUndecodable
	case kind == documents.NodesConfig && capture.RefusedWrite() != nil:
		refused := capture.RefusedWrite()
		defect.Kind, defect.Reason, defect.Pos = StoreReadOnly, refused.Reason, refused.Source.Pos(refused.Offset, "")
	default:
		return StoreDefect{}, false
	}
	return defect, true
}

// documentPos returns the position of the document of the given kind or, if it was not captured,
// the start of the file that records its absence.
func documentPos(capture *evidence.Capture, kind documents.Kind) text.Position {
	if d := capture.Document(kind); d != nil {
		return d.Pos(d.Offset, "")
	}
	source := capture.Documents[0].Source.Name
	recordsAbsence := func(gap documents.Gap) bool { return gap.Kind == kind && gap.Source != "" }
	if i := slices.IndexFunc(capture.Gaps, recordsAbsence); i >= 0 {
		source = capture.Gaps[i].Source
	}
	return text.Position{File: source, Line: 1, Column: 1}
}

// SuspectedStoreDefects returns the defects that the capture suggests, but does not prove. In each,
// the nodes use a newer version of a document than the store returned, but the document may simply
// have changed between the two reads.
//
// It ignores a difference of a few versions in a document that Restate changes by itself: nodes of
// healthy clusters are often a few versions ahead of the captured bifrost_config.
func SuspectedStoreDefects(capture *evidence.Capture) (defects []StoreDefect) {
	if ClusterMismatch(capture) != nil {
		return nil
	}
	for _, lead := range versionLeads(capture) {
		if lead.proven {
			continue
		}
		if lead.Kind == StoreLacksDocument || lead.Used-lead.Stored > harmlessLead(capture, lead.Document) {
			defects = append(defects, lead.StoreDefect)
		}
	}
	return defects
}

// FailedRereads returns the failed second reads that leave a defect unproven. If the nodes use a
// newer version of a document than the captured one, either the document changed during the
// capture, or the store was restored from a backup. Reading the version again at the end of the
// capture would have shown which.
func FailedRereads(capture *evidence.Capture) (failed []evidence.FailedRequest) {
	for _, lead := range versionLeads(capture) {
		if !lead.proven && capture.Record.IsFinalVersionLost(lead.Key) {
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
func harmlessLead(capture *evidence.Capture, kind documents.Kind) uint64 {
	switch {
	case isChangedByOperators(kind):
		return 0
	case kind == documents.BifrostConfig:
		return fewVersions + 2*uint64(capture.Logs.Len())
	case kind == documents.NodesConfig:
		return fewVersions + uint64(len(capture.Live.Nodes))
	}
	return fewVersions
}

func isChangedByOperators(kind documents.Kind) bool {
	return kind == documents.SchemaRegistry || kind == documents.PartitionTable
}

// matchesFinalVersion reports whether d is compatible with the version that the store returned at
// the end of the capture. It returns true if the capture did not read the version again.
func matchesFinalVersion(capture *evidence.Capture, d *documents.Document) bool {
	final, reread := capture.Record.FinalVersion(d.Key())
	return !reread || final >= d.Version
}

// isKeyAbsent reports whether the store is known not to have the document of the given kind.
func isKeyAbsent(capture *evidence.Capture, kind documents.Kind) bool {
	final, _ := capture.Record.FinalVersion(string(kind))
	return final == 0 && wasKeyNotFound(capture, kind)
}

// wasKeyNotFound reports whether the store answered the request for the document of the given kind
// by saying that the key does not exist.
func wasKeyNotFound(capture *evidence.Capture, kind documents.Kind) bool {
	showsAbsence := func(gap documents.Gap) bool { return gap.Kind == kind && gap.KeyNotFound && !gap.MayBeMistyped }
	return capture.Document(kind) == nil && slices.ContainsFunc(capture.Gaps, showsAbsence)
}

// isReadInconsistently reports whether the metadata store first answered that the document of the
// given kind does not exist, but returned it at the end of the capture.
//
// The capture must also prove that the document already existed at the first read. Otherwise, the
// provisioning of the cluster or its first deployment may have created it between the two reads.
func isReadInconsistently(capture *evidence.Capture, kind documents.Kind) bool {
	final, _ := capture.Record.FinalVersion(string(kind))
	if final == 0 || !wasKeyNotFound(capture, kind) || capture.Live == nil {
		return false
	}
	// The capture script chooses Record.Node by its response to a query, before it reads any document.
	// Only a node of a provisioned cluster responds, but that cluster need not have a schema registry.
	isRequired := slices.Contains(requiredDocuments, kind)
	if isRequired && capture.Record.Node != 0 && len(capture.Live.Processors) > 0 {
		return true
	}
	// Otherwise a replica must have applied its last record before the read, or use more versions of
	// the schema registry than an operator creates during a capture. Either also proves that the
	// cluster had been provisioned.
	return slices.ContainsFunc(capture.Live.Processors, func(processor evidence.ProcessorStatus) bool {
		view := processorView(&processor, uint64(processor.SchemaVersion))
		defect := StoreDefect{Document: documents.SchemaRegistry, Key: string(kind), Used: view.version}
		return (isRequired || view.version > 0) && rulesOutRace(capture, &defect, view)
	})
}

// isAbsentFromProvisionedStore reports whether the store lacks a document although the cluster has
// been in use. Provisioning writes the required documents one after the other, so the presence of
// another one is not enough: a node must use the document, or a partition must have had a leader.
func isAbsentFromProvisionedStore(capture *evidence.Capture, kind documents.Kind) bool {
	if !isKeyAbsent(capture, kind) {
		return false
	}
	return capture.Live.ReportedVersion(kind) != nil || len(capture.Epochs) > 0 ||
		capture.Schema != nil || capture.Logs.Len() > 0
}

// isTooLargeToRead reports whether a node failed to read the document because of its size, or a
// copy of etcd shows that it would.
func isTooLargeToRead(capture *evidence.Capture, kind documents.Kind) bool {
	failedBySize := func(r evidence.Request) bool { return r.Kind == kind && r.TooLarge }
	if capture.Record != nil && slices.ContainsFunc(capture.Record.Requests, failedBySize) {
		return true
	}
	exceedsLimit := func(v stores.Value) bool { return v.Key == string(kind) && v.PayloadSize() > EtcdReadLimit }
	return slices.ContainsFunc(capture.Stores, func(store *stores.Store) bool {
		return store.IsEtcd() && slices.ContainsFunc(store.Values, exceedsLimit)
	})
}

// A versionLead records that a node uses a newer version of a document than the metadata store
// returned. The node is then said to lead the store.
type versionLead struct {
	StoreDefect
	// proven is false if the document may have changed between the two reads.
	proven bool
}

// A nodeView is the version of a document that one node uses, according to a row of one of
// Restate's SQL tables.
type nodeView struct {
	version uint64
	table   documents.Kind
	pos     func() text.Position
	// age is how long the node had been using the version at least.
	age time.Duration
}

// processorView returns the nodeView for a partition processor that uses the given version, which
// is a schema version or a leader epoch. A processor learns both from log records, so it has used
// the version for at least as long as it has been idle.
func processorView(processor *evidence.ProcessorStatus, version uint64) nodeView {
	return nodeView{version: version, table: documents.LiveProcessors, pos: processor.Pos, age: processor.IdleDuration}
}

// tableByDocument maps each of requiredDocuments to the SQL table that shows its version in use.
var tableByDocument = map[documents.Kind]documents.Kind{
	documents.NodesConfig:    documents.LiveNodes,
	documents.BifrostConfig:  documents.LiveLogs,
	documents.PartitionTable: documents.LivePartitions,
}

// versionLeads compares the stored documents with the versions that the nodes use.
func versionLeads(capture *evidence.Capture) (leads []versionLead) {
	if capture.Live == nil {
		return nil
	}
	for _, kind := range requiredDocuments {
		if used := capture.Live.ReportedVersion(kind); used != nil {
			view := nodeView{version: uint64(used.Version), table: tableByDocument[kind], pos: used.Pos}
			leads = appendDocumentLead(capture, leads, kind, view)
		}
	}
	leads = appendOutdatedEpoch(capture, leads)
	leads = appendDocumentLead(capture, leads, documents.SchemaRegistry, newestSchemaView(capture))
	return appendAbsentEpoch(capture, leads)
}

// appendDocumentLead appends a versionLead to leads if the node in view uses a newer version of the
// document of the given kind than the metadata store returned. It also appends one if the node uses
// a schema registry that the store lacks.
func appendDocumentLead(
	capture *evidence.Capture, leads []versionLead, kind documents.Kind, view nodeView,
) []versionLead {
	stored := capture.Document(kind)
	hasExactVersion := stored != nil && stored.Version > 0 && !capture.HasInexactNumbers(stored)
	switch {
	case hasExactVersion:
		defect := StoreDefect{Kind: StoreOutdated, Document: kind, Key: stored.Key(), Stored: uint64(stored.Version)}
		return appendLead(capture, leads, defect, stored, view)
	case kind == documents.SchemaRegistry && isKeyAbsent(capture, kind):
		defect := StoreDefect{Kind: StoreLacksDocument, Document: kind, Key: string(kind)}
		return appendLead(capture, leads, defect, nil, view)
	}
	return leads
}

// newestSchemaView returns the view of the processor that has used the highest schema version for
// the longest time, or the zero value if there are no processors.
func newestSchemaView(capture *evidence.Capture) (newest nodeView) {
	for i := range capture.Live.Processors {
		processor := &capture.Live.Processors[i]
		view := processorView(processor, uint64(processor.SchemaVersion))
		hasUsedItLonger := view.version == newest.version && view.age > newest.age
		if view.version > newest.version || hasUsedItLonger {
			newest = view
		}
	}
	return newest
}

// appendOutdatedEpoch looks for the first partition processor whose leader epoch is above the epoch
// in the metadata store. If there is one, it passes the difference to appendLead.
func appendOutdatedEpoch(capture *evidence.Capture, leads []versionLead) []versionLead {
	for i := range capture.Live.Processors {
		processor := &capture.Live.Processors[i]
		stored := storedEpoch(capture, processor.Partition)
		if stored != nil && stored.Epoch > 0 && processor.LeaderEpoch > stored.Epoch {
			defect := StoreDefect{
				Kind:     StoreOutdated,
				Document: documents.EpochMetadata,
				Key:      stored.Document.Key(),
				Stored:   uint64(stored.Epoch),
			}
			view := processorView(processor, uint64(processor.LeaderEpoch))
			return appendLead(capture, leads, defect, stored.Document, view)
		}
	}
	return leads
}

// storedEpoch returns the epoch metadata of partition id as read from the store, or nil. A node's
// cached copy does not count.
func storedEpoch(capture *evidence.Capture, id cluster.PartitionID) *snapshots.Epoch {
	if capture.IsFromCache(documents.EpochMetadata) {
		return nil
	}
	return capture.Epoch(id)
}

// appendAbsentEpoch appends a versionLead to leads if the metadata store lacks the epoch metadata
// of a partition that has had a leader. If there are several such partitions, it selects the one
// that has been idle longest. That partition is the least likely to have elected its first leader
// during the capture.
func appendAbsentEpoch(capture *evidence.Capture, leads []versionLead) []versionLead {
	absent := make(map[string]bool)
	for _, gap := range capture.Gaps {
		if gap.Kind == documents.EpochMetadata && gap.KeyNotFound {
			absent[gap.Key] = true
		}
	}
	defect := StoreDefect{Kind: StoreLacksDocument, Document: documents.EpochMetadata}
	view := nodeView{}
	var partition cluster.PartitionID
	for i := range capture.Live.Processors {
		processor := &capture.Live.Processors[i]
		hasBetterEvidence := view.version > 0 && processor.IdleDuration <= view.age
		if processor.LeaderEpoch == 0 || storedEpoch(capture, processor.Partition) != nil || hasBetterEvidence {
			continue
		}
		if key := fmt.Sprintf("pp_epoch_%d", processor.Partition); absent[key] {
			defect.Key = key
			partition = processor.Partition
			view = processorView(processor, uint64(processor.LeaderEpoch))
		}
	}
	for _, lead := range appendLead(capture, nil, defect, nil, view) {
		// A partition whose log has been trimmed had its first leader long before the capture.
		lead.proven = lead.proven || hasDroppedSegments(capture, partition)
		leads = append(leads, lead)
	}
	return leads
}

// hasDroppedSegments reports whether a trim has removed segments with records from the log of
// partition id.
func hasDroppedSegments(capture *evidence.Capture, id cluster.PartitionID) bool {
	partition := capture.Partitions.Get(id)
	if partition == nil {
		return false
	}
	log := capture.Logs.Get(partition.Log)
	return log != nil && len(log.Segments) > 0 && log.Segments[0].BaseLSN > cluster.OldestLSN
}

// appendLead appends a versionLead for defect to leads if view.version is above the version in the
// metadata store. That version is defect.Stored, unless the capture read it again at its end. The
// lead is marked as proven if there was such a second read, or if rulesOutRace is true. The
// parameter stored is the captured document, or nil if the store lacks it.
func appendLead(
	capture *evidence.Capture, leads []versionLead, defect StoreDefect, stored *documents.Document, view nodeView,
) []versionLead {
	final, reread := capture.Record.FinalVersion(defect.Key)
	if reread {
		defect.Stored = uint64(final)
	}
	if view.version <= defect.Stored {
		return leads
	}
	defect.Used = view.version
	defect.UsedPos = view.pos()
	defect.Pos = view.pos()
	if stored != nil {
		defect.Pos = stored.Pos(stored.Offset, "")
	}
	proven := reread || rulesOutRace(capture, &defect, view)
	return append(leads, versionLead{StoreDefect: defect, proven: proven})
}

// maxOperatorRace is the longest time between two reads in which an operator is assumed to change
// a document at most once.
const maxOperatorRace = 10 * time.Second

// rulesOutRace reports whether defect is proven although the capture did not read the document's
// version a second time. A node can appear to be ahead of the metadata store merely because the
// document changed after the store was read, and before the node was queried. The result is true if
// the capture, mainly by the times of these two requests, rules that out.
func rulesOutRace(capture *evidence.Capture, defect *StoreDefect, view nodeView) bool {
	read := answeredRequest(capture.Record, defect.Key)
	query := successfulRequest(capture.Record, string(view.table))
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
		return hasProbedNewerGeneration(capture)
	}
	hasSeveralChanges := defect.Used-defect.Stored > 1
	return isChangedByOperators(defect.Document) && window <= maxOperatorRace && hasSeveralChanges
}

// hasProbedNewerGeneration reports whether a probe showed a node at a higher generation than the
// stored nodes configuration has. The capture script probes all nodes before it reads the store.
func hasProbedNewerGeneration(capture *evidence.Capture) bool {
	return slices.ContainsFunc(capture.Live.NodeObservations(), func(o evidence.Observation) bool {
		node := capture.Nodes.Get(o.Target.ID)
		isRegistered := node != nil && node.Generation.Generation > 0
		return o.Observer != 0 && isRegistered && o.Target.Generation > node.Generation.Generation
	})
}

// answeredRequest returns the request for key if it succeeded or found that the key does not exist,
// and otherwise nil. record may be nil.
func answeredRequest(record *evidence.CaptureRecord, key string) *evidence.Request {
	if record == nil {
		return nil
	}
	for i := range record.Requests {
		request := &record.Requests[i]
		isAnswered := !request.Failed || request.NotFound
		if request.Key == key && isAnswered {
			return request
		}
	}
	return nil
}

// successfulRequest returns the request for key if it succeeded, and otherwise nil. record
// may be nil.
func successfulRequest(record *evidence.CaptureRecord, key string) *evidence.Request {
	if request := answeredRequest(record, key); request != nil && !request.Failed {
		return request
	}
	return nil
}
