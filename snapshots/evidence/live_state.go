package evidence

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/sorted"
)

// LiveState holds the results of the SQL queries in a capture: what the running nodes reported at
// capture time. A slice is empty if its table was not captured or had no rows. Unresponsive nodes
// contribute no rows, and duplicate rows are merged.
//
// Each query is served by one node, the queried node. The metadata and the liveness of peers in the
// results are that node's own view.
type LiveState struct {
	// Nodes is sorted by node id.
	Nodes []NodeStatus
	// Processors is sorted by partition, then by node.
	Processors []ProcessorStatus
	// Loglets is sorted by loglet, then by node.
	Loglets []LogletWorker
	// Settings is sorted by key, then by node.
	Settings []Setting
	// Time approximates when the queries ran: it is the latest report time of any partition
	// processor, or the zero time if there is none.
	Time time.Time

	observations    []Observation           // from rows that name their observer
	lastRequestTime time.Time               // the latest request time that any log server reports
	rejectingWrites map[cluster.NodeID]bool // log servers that reject writes
	versions        map[documents.Kind]*ReportedVersion
	cachedResults   map[*documents.Document]*snapshots.CachedTable
	isSelected      map[resultColumn]bool    // for each required column, whether any row has it
	otherRowCount   int                      // rows of cached metadata and settings
	settingGroups   map[string]*settingGroup // by setting name; shared by all nodes
	progress        Progress                 // becomes Capture.Progress
	hasIngressReads bool                     // including those that progress does not keep
	unknownRead     IngressRead              // a read whose result is none of knownReadResults, or zero
}

// emptyLiveState substitutes for a nil *LiveState in methods that accept a nil receiver.
var emptyLiveState = new(LiveState)

func newLiveState() *LiveState {
	return &LiveState{
		versions:      make(map[documents.Kind]*ReportedVersion),
		isSelected:    make(map[resultColumn]bool),
		cachedResults: make(map[*documents.Document]*snapshots.CachedTable),
	}
}

// recordReport takes the time at which a partition processor reported its status, and the time at
// which it last applied a record. It advances l.Time to the first if that is later, and returns the
// difference: how long the processor had been idle. It returns 0 if either time is unknown.
func (l *LiveState) recordReport(reported, applied time.Time) time.Duration {
	if reported.After(l.Time) {
		l.Time = reported
	}
	if reported.IsZero() || applied.IsZero() {
		return 0
	}
	return max(reported.Sub(applied), time.Nanosecond)
}

// A NodeStatus is a row of the table nodes: the queried node's view of one node (since Restate
// 1.3).
type NodeStatus struct {
	rowRef
	ID cluster.NodeID
	// Generation is the generation that State refers to, according to the queried node's nodes
	// configuration. It is 0 if it was not reported.
	Generation uint32
	State      NodeState

	configVersion cluster.Version
}

// A ProcessorStatus is a row of the table partition_state: the status of one partition processor,
// as reported by the node that runs it.
type ProcessorStatus struct {
	rowRef
	Partition     cluster.PartitionID
	Node          cluster.GenerationalNodeID
	EffectiveMode cluster.ProcessorMode
	ReplayStatus  cluster.ReplayStatus
	// BrokenReason is why the processor was parked, such as "ahead_of_log", or "" if it was not
	// (since Restate 1.7.3).
	BrokenReason string
	// Features lists the features that the partition was migrated to, such as "vqueues" (since
	// Restate 1.7).
	Features []string
	// StorageFeatures lists the migrations of the partition's local store, such as
	// "scoped-state-table". Early patches of Restate 1.7 report a storage version instead, which is
	// listed as "storage-version-N" unless it is 0.
	StorageFeatures []string
	// ReportsFeatures and ReportsStorageFeatures are set if the row has the respective column,
	// which tells an empty list from one that was not captured.
	ReportsFeatures, ReportsStorageFeatures bool
	// LeaderEpoch is the latest leader epoch that the processor has observed, or 0 if none.
	LeaderEpoch cluster.LeaderEpoch
	// LastAppliedLSN is the last record applied. DurableLSN is the last record whose effects are on
	// the node's disk. ArchivedLSN is the last record in the oldest retained snapshot; only the
	// leader knows it, and after a restart only once it has taken another snapshot. Each is
	// cluster.InvalidLSN if it was not reported.
	LastAppliedLSN, DurableLSN, ArchivedLSN cluster.LSN
	// ReportsDurableLSN is set if the row has the column for DurableLSN. It distinguishes a replica
	// that has flushed nothing from a row that lacks the column.
	ReportsDurableLSN bool
	// SampledLSN is the highest applied LSN in the progress samples, which are newer than this row.
	// It is cluster.InvalidLSN unless the processor was sampled as the leader.
	SampledLSN cluster.LSN
	// SampledDurableLSN is the highest LSN that those samples show as flushed, or cluster.InvalidLSN.
	// A row can have the archived LSN of a new snapshot beside the durable LSN from before it.
	SampledDurableLSN cluster.LSN
	// EarlierArchivedLSN is the highest archived LSN that was read before the status with
	// SampledLSN was produced, or cluster.InvalidLSN. Only this archived LSN is comparable with an
	// applied LSN: within one row, the applied LSN is up to 2 s older (Restate 1.8.1).
	EarlierArchivedLSN cluster.LSN
	// ArchivedAfter is a time after which a snapshot is known to have succeeded, or the zero time. It
	// is the last time, by the clock of the node, at which the processor still reported an archived
	// LSN below ArchivedLSN.
	ArchivedAfter time.Time
	// ReportTime is when the processor reported this status, by the clock of its node.
	ReportTime time.Time
	// IdleDuration is the time since the processor last applied a record, or 0 if unknown.
	IdleDuration time.Duration
	// RuleBookVersion and SchemaVersion are the versions of the rule book and of the schema
	// registry that the processor has applied, or 0 if none (since Restate 1.7).
	RuleBookVersion, SchemaVersion cluster.Version

	sampledMode cluster.ProcessorMode // mode in the newest sample, if newer than this row
}

// VqueuesFeature is the entry of ProcessorStatus.Features for a replica that has migrated to vqueues.
const VqueuesFeature = "vqueues"

// UsesVqueues reports whether the replica has migrated to vqueues.
func (p ProcessorStatus) UsesVqueues() bool { return slices.Contains(p.Features, VqueuesFeature) }

// NewestMode returns the mode of the processor in the newest progress sample, or EffectiveMode if no
// sample is newer than this row. The two differ after an election during the capture.
func (p *ProcessorStatus) NewestMode() cluster.ProcessorMode {
	return cmp.Or(p.sampledMode, p.EffectiveMode)
}

// IsAheadOfLog reports whether the processor is parked because it has applied records that its log
// does not contain.
func (p *ProcessorStatus) IsAheadOfLog() bool { return p.BrokenReason == "ahead_of_log" }

// A partition processor counts as having just flushed its database if it has applied fewer than
// maxRecordsSinceFlush records since the flush, and has been idle for less than maxIdleSinceFlush.
const (
	maxRecordsSinceFlush = 100
	maxIdleSinceFlush    = 3 * time.Second
)

// MayBeUploadingSnapshot reports whether the processor is a leader that has just flushed its store.
// A snapshot advances DurableLSN when it begins, and ArchivedLSN only when it ends: 6 of 100
// captures of a busy cluster fell in between (Restate 1.8.1).
func (p *ProcessorStatus) MayBeUploadingSnapshot() bool {
	isApplying := p.IdleDuration > 0 && p.IdleDuration < maxIdleSinceFlush
	recordsSinceFlush := p.LastAppliedLSN - min(p.DurableLSN, p.LastAppliedLSN)
	hasJustFlushed := isApplying && recordsSinceFlush < maxRecordsSinceFlush
	return p.EffectiveMode == cluster.Leader && p.DurableLSN > p.ArchivedLSN && hasJustFlushed
}

// A LogletWorker is a row of the table loglet_workers: the state of one loglet on one log server
// (since Restate 1.7). Log servers also report loglets that are no longer in any chain.
type LogletWorker struct {
	rowRef
	Loglet cluster.LogletID
	Node   cluster.GenerationalNodeID
	// LocalTail is the first offset that this log server does not hold. GlobalTail is the first
	// offset that no log server holds, as far as this one knows.
	LocalTail, GlobalTail LogletOffset
	// TrimPoint is the last trimmed offset, or 0 if nothing was trimmed.
	TrimPoint LogletOffset
	Sealed    bool
	// RejectsWrites is set if the node's log store has stopped accepting writes because its disk
	// was full or failed. The condition lasts until the server restarts (since Restate 1.8).
	RejectsWrites bool
	// Sequencer is the node that orders the loglet's records, or the zero value if unknown.
	Sequencer cluster.GenerationalNodeID
	// LastRequestTime is when the log server last received a request for this loglet, or the zero
	// time if unknown (since Restate 1.8).
	LastRequestTime time.Time
}

// A ReportedVersion is the version of a metadata document that the queried node was using.
type ReportedVersion struct {
	rowRef
	Version cluster.Version
}

// Node returns the status of node id, or nil if the table nodes has no row for it. The receiver may
// be nil.
func (l *LiveState) Node(id cluster.NodeID) *NodeStatus {
	byID := func(n *NodeStatus) int { return cmp.Compare(n.ID, id) }
	if rows := sorted.EqualRange(cmp.Or(l, emptyLiveState).Nodes, byID); len(rows) > 0 {
		return &rows[0]
	}
	return nil
}

// ProcessorsOf returns the statuses of the processors of partition id, sorted by node. The receiver
// may be nil.
func (l *LiveState) ProcessorsOf(id cluster.PartitionID) []ProcessorStatus {
	byPartition := func(p *ProcessorStatus) int { return cmp.Compare(p.Partition, id) }
	return sorted.EqualRange(cmp.Or(l, emptyLiveState).Processors, byPartition)
}

// LatestArchived returns the processor of partition id with the highest ArchivedLSN, or nil if none
// reports a snapshot. The receiver may be nil.
func (l *LiveState) LatestArchived(id cluster.PartitionID) (newest *ProcessorStatus) {
	for _, p := range elementPointers(l.ProcessorsOf(id)) {
		isNewest := newest == nil || p.ArchivedLSN > newest.ArchivedLSN
		if p.ArchivedLSN > 0 && isNewest {
			newest = p
		}
	}
	return newest
}

// lastRecordLSN returns the LSN of the last record that any log server reports for the tail segment
// of log, or 0 if none does. The receiver may be nil.
func (l *LiveState) lastRecordLSN(log *snapshots.Log) (last cluster.LSN) {
	for _, worker := range l.LogletWorkers(log.Tail()) {
		if worker.GlobalTail > 1 {
			last = max(last, worker.GlobalTail.LSN(log.Tail().BaseLSN)-1)
		}
	}
	return last
}

// StalledLeader returns the leader of the given partition and its backlog in records, if the leader
// has stopped applying records. Otherwise it returns nil and 0. log is the partition's log, or nil
// if unknown. The receiver may be nil.
//
// StalledLeader looks at a single reading, in which even a working leader can lag by a few hundred
// records. It therefore misses a stall with a short backlog, which Progress.OfLeader can detect.
func (l *LiveState) StalledLeader(
	id cluster.PartitionID, log *snapshots.Log,
) (leader *ProcessorStatus, backlog cluster.LSN) {
	leader = newestLeader(l.ProcessorsOf(id))
	if leader == nil || leader.LastAppliedLSN == cluster.InvalidLSN {
		return nil, 0
	}
	backlog, hasWork := l.Backlog(leader, log)
	idlesDespiteWork := hasWork && leader.IdleDuration >= time.Minute
	if backlog >= stalledBacklog || idlesDespiteWork {
		return leader, backlog
	}
	return nil, 0
}

// Backlog returns the number of records that the given processor has yet to apply, judging by the
// other replicas of its partition and by the log servers. log is the partition's log, or nil if
// unknown. hasWork is false if the backlog is so short that it may only reflect the delay between
// the queries.
func (l *LiveState) Backlog(processor *ProcessorStatus, log *snapshots.Log) (backlog cluster.LSN, hasWork bool) {
	last := processor.LastAppliedLSN
	for _, replica := range l.ProcessorsOf(processor.Partition) {
		last = max(last, replica.LastAppliedLSN)
	}
	behindReplicas := last - processor.LastAppliedLSN
	if log != nil {
		last = max(last, l.lastRecordLSN(log))
	}
	backlog = last - processor.LastAppliedLSN
	return backlog, backlog >= minBacklogInLog || behindReplicas >= minLagBehindReplicas
}

// The thresholds of StalledLeader and Backlog, in records.
const (
	// A leader has records to apply if it lags at least minLagBehindReplicas records behind another
	// replica, or at least minBacklogInLog behind the log servers. The second limit is higher, because
	// log servers are queried a few seconds after processors, and so have newer records.
	minLagBehindReplicas = 10
	minBacklogInLog      = 1_000
	// stalledBacklog is the backlog, in records, from which a leader counts as stalled even if it is
	// not idle.
	stalledBacklog = 100_000
)

// newestLeader returns the leader with the highest epoch among the processors that are not parked,
// or nil.
func newestLeader(processors []ProcessorStatus) (leader *ProcessorStatus) {
	for i := range processors {
		processor := &processors[i]
		isLeading := processor.EffectiveMode == cluster.Leader && processor.BrokenReason == ""
		hasNewestEpoch := leader == nil || processor.LeaderEpoch >= leader.LeaderEpoch
		if isLeading && hasNewestEpoch {
			leader = processor
		}
	}
	return leader
}

// ReportedVersion returns the highest version of a metadata document that a queried node was using,
// or nil if no table reports it. kind is documents.NodesConfig, BifrostConfig or PartitionTable.
// The receiver may be nil.
func (l *LiveState) ReportedVersion(kind documents.Kind) *ReportedVersion {
	return cmp.Or(l, emptyLiveState).versions[kind]
}

// trimPoint returns the highest trim point of log that any log server reported, or the zero value
// if none reported on the log. The receiver may be nil.
//
// One log server is sufficient evidence. Restate (1.2 to 1.7) uses the highest trim point of all
// servers, and trims segments in order, so a trim point in one segment implies that all earlier
// segments were trimmed.
func (l *LiveState) trimPoint(log *snapshots.Log) (point snapshots.TrimPoint) {
	if l == nil || len(l.Loglets) == 0 {
		return point
	}
	var reporter *LogletWorker
	for i := len(log.Segments) - 1; i >= 0 && point.LSN == 0; i-- {
		segment := &log.Segments[i]
		for _, worker := range l.LogletWorkers(segment) {
			lsn := worker.TrimPoint.LSN(segment.BaseLSN)
			if i+1 < len(log.Segments) && log.Segments[i+1].BaseLSN >= segment.BaseLSN {
				// a loglet may hold records past the end of its segment
				lsn = min(lsn, log.Segments[i+1].BaseLSN-1)
			}
			isFirstOfLoglet := reporter == nil || reporter.Loglet != worker.Loglet
			switch {
			case worker.TrimPoint > 0 && lsn > point.LSN:
				point.LSN = lsn
				reporter = worker
			case point.LSN == 0 && isFirstOfLoglet: // nothing is trimmed so far: cite the oldest loglet
				reporter = worker
			}
		}
	}
	if reporter != nil {
		point.Report = &snapshots.TrimReport{
			Server: reporter.SourceLabel(),
			Loglet: reporter.Loglet,
			Pos:    reporter.Pos(),
		}
	}
	return point
}

// LogletWorkers returns the log servers' rows for the loglet of segment, sorted by node. It returns
// nil if the receiver or segment is nil, or if the segment has no nodeset.
func (l *LiveState) LogletWorkers(segment *snapshots.Segment) []*LogletWorker {
	if l == nil || segment == nil || segment.Placement == nil {
		return nil
	}
	byLoglet := func(w *LogletWorker) int { return cmp.Compare(w.Loglet, segment.Loglet) }
	return elementPointers(sorted.EqualRange(l.Loglets, byLoglet))
}

func elementPointers[T any](rows []T) (list []*T) {
	list = slices.Grow(list, len(rows))
	for i := range rows {
		list = append(list, &rows[i])
	}
	return list
}

// NodeObservations returns the liveness observations in all results of the table nodes. The caller
// must not modify them.
func (l *LiveState) NodeObservations() []Observation { return l.observations }

// collectObservations returns the liveness observations in the SQL table "nodes". It must run
// before finalize, which keeps only one row per node.
//
// `restate-lint capture` first asks every node for this table, and labels those rows with their
// observer. At the end it asks one node again, without a label. So if labeled rows exist, the
// unlabeled ones are marked AtCaptureEnd.
func (l *LiveState) collectObservations() Observations {
	probedEarlier := len(l.observations) > 0
	for _, n := range l.Nodes {
		l.observations = append(l.observations, Observation{
			rowRef:       n.rowRef,
			Target:       cluster.GenerationalNodeID{ID: n.ID, Generation: n.Generation},
			State:        n.State,
			AtCaptureEnd: probedEarlier,
		})
	}
	return l.observations
}

// finalize sorts the rows and keeps the newest one for each node, processor, loglet worker and
// setting. Most counters only grow, so the row with the highest counters is taken as the newest.
func (l *LiveState) finalize() {
	l.mergeNodes()
	l.mergeProcessors()
	l.adoptProgressSamples()
	l.mergeLoglets()
	l.mergeSettings()
	l.summarizeLogServers()
}

func (l *LiveState) mergeNodes() {
	byID := func(a, b NodeStatus) int { return cmp.Compare(a.ID, b.ID) }
	byRecency := func(a, b NodeStatus) int {
		return cmp.Or(cmp.Compare(boolToInt(a.State != ""), boolToInt(b.State != "")),
			cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.configVersion, b.configVersion),
			cmp.Compare(a.State, b.State), b.comparePos(&a.rowRef))
	}
	l.Nodes = sorted.MergeDuplicates(l.Nodes, byID, byRecency, func(kept *NodeStatus, other NodeStatus) {
		kept.Generation = max(kept.Generation, other.Generation)
	})
}

func (l *LiveState) mergeProcessors() {
	byID := func(a, b ProcessorStatus) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Node.ID, b.Node.ID))
	}
	byRecency := func(a, b ProcessorStatus) int {
		return cmp.Or(cmp.Compare(a.Node.Generation, b.Node.Generation), cmp.Compare(a.LeaderEpoch, b.LeaderEpoch),
			cmp.Compare(a.LastAppliedLSN, b.LastAppliedLSN), b.comparePos(&a.rowRef))
	}
	l.Processors = sorted.MergeDuplicates(l.Processors, byID, byRecency, nil)
}

func (l *LiveState) mergeLoglets() {
	byID := func(a, b LogletWorker) int {
		return cmp.Or(cmp.Compare(a.Loglet, b.Loglet), cmp.Compare(a.Node.ID, b.Node.ID))
	}
	byRecency := func(a, b LogletWorker) int {
		return cmp.Or(cmp.Compare(a.TrimPoint, b.TrimPoint), cmp.Compare(a.Node.Generation, b.Node.Generation),
			b.comparePos(&a.rowRef))
	}
	l.Loglets = sorted.MergeDuplicates(l.Loglets, byID, byRecency, func(kept *LogletWorker, other LogletWorker) {
		kept.LocalTail = max(kept.LocalTail, other.LocalTail)
		kept.GlobalTail = max(kept.GlobalTail, other.GlobalTail)
		kept.Sealed = kept.Sealed || other.Sealed
		kept.RejectsWrites = kept.RejectsWrites || other.RejectsWrites
		kept.Node.Generation = max(kept.Node.Generation, other.Node.Generation)
	})
}

// mergeSettings moves the rows of settingGroups to Settings.
func (l *LiveState) mergeSettings() {
	count := 0
	for _, group := range l.settingGroups {
		count += len(group.settings)
	}
	l.Settings = make([]Setting, 0, count)
	byNode := func(a, b Setting) int { return cmp.Compare(a.Node, b.Node) }
	preferFirst := func(a, b Setting) int { return b.comparePos(&a.rowRef) }
	for _, group := range lists.SortedEntries(l.settingGroups) {
		l.Settings = append(l.Settings, sorted.MergeDuplicates(group.settings, byNode, preferFirst, nil)...)
	}
	l.settingGroups = nil
}

// summarizeLogServers sets lastRequestTime and rejectingWrites from Loglets.
func (l *LiveState) summarizeLogServers() {
	l.rejectingWrites = make(map[cluster.NodeID]bool)
	generations := make(map[cluster.NodeID]uint32)
	for i := range l.Loglets {
		worker := &l.Loglets[i]
		if worker.LastRequestTime.After(l.lastRequestTime) {
			l.lastRequestTime = worker.LastRequestTime
		}
		// ignore reports from an earlier generation
		if node := worker.Node; node.Generation >= generations[node.ID] {
			alreadyRejects := l.rejectingWrites[node.ID] && node.Generation == generations[node.ID]
			l.rejectingWrites[node.ID] = worker.RejectsWrites || alreadyRejects
			generations[node.ID] = node.Generation
		}
	}
}

// SourceLabel names the origin of the row for messages: "N1" for a running log server, or "the disk
// of N1" for a copy of its log store.
func (w *LogletWorker) SourceLabel() string {
	if w.document.Kind == documents.LogStore {
		return "the disk of " + w.Node.ID.String()
	}
	return w.Node.ID.String()
}

// minBackoffSilence is how long a sequencer must have sent no request to count as backing off. Its
// first retries are only milliseconds apart.
const minBackoffSilence = 3 * time.Second

// SequencerInBackoff reports whether the log's sequencer (the node that orders its appends) is
// waiting to retry a record that too few log servers have stored. After an outage this wait lasts a
// minute, and blocks all other appends to the log.
//
// The caller sets standalone if the sequencer's node runs no log server. isWriteQuorum must report
// whether the nodes for which its argument returns true form a write quorum. The receiver may be
// nil.
func (l *LiveState) SequencerInBackoff(
	log *snapshots.Log, standalone bool, isWriteQuorum func(has func(cluster.NodeID) bool) bool,
) bool {
	tail := log.Tail()
	workers := l.LogletWorkers(tail)
	if len(workers) == 0 {
		return false
	}
	if copies := tail.Placement.Replication.Copies(); copies == 0 || len(workers) < copies {
		return false
	}
	var ahead *LogletWorker    // the log server that has the pending record
	lastAttempt := time.Time{} // when the sequencer last tried to store the record
	if i := slices.IndexFunc(workers, func(w *LogletWorker) bool { return w.Node == tail.Sequencer }); i >= 0 {
		ahead = workers[i]
		lastAttempt = ahead.LastRequestTime
	} else if standalone {
		ahead = slices.MaxFunc(workers, func(a, b *LogletWorker) int { return cmp.Compare(a.LocalTail, b.LocalTail) })
		lastAttempt = lastRequestToOthers(workers, ahead)
	}
	if lastAttempt.IsZero() || l.lastRequestTime.Sub(lastAttempt) < minBackoffSilence {
		return false
	}
	tails := make(map[cluster.NodeID]LogletOffset)
	for _, worker := range workers {
		if worker.GlobalTail >= ahead.LocalTail {
			return false // every record was acknowledged, wherever its log servers are located now
		}
		tails[worker.Node.ID] = worker.LocalTail
	}
	return !isWriteQuorum(func(id cluster.NodeID) bool { return tails[id] >= ahead.LocalTail })
}

// lastRequestToOthers returns when any of workers other than except last received a request, or the
// zero time.
func lastRequestToOthers(workers []*LogletWorker, except *LogletWorker) (last time.Time) {
	for _, worker := range workers {
		if worker != except && worker.LastRequestTime.After(last) {
			last = worker.LastRequestTime
		}
	}
	return last
}

// NodesWithSealedTail returns the log servers that have sealed the tail segment of log, which shows
// that a reconfiguration has begun. The receiver may be nil.
func (l *LiveState) NodesWithSealedTail(log *snapshots.Log) (nodes []cluster.NodeID) {
	for _, worker := range l.LogletWorkers(log.Tail()) {
		if worker.Sealed {
			nodes = append(nodes, worker.Node.ID)
		}
	}
	return nodes
}

// HasLogletAfter reports whether a log server knows a later loglet of the same log than id. The
// receiver may be nil.
func (l *LiveState) HasLogletAfter(id cluster.LogletID) bool {
	if l == nil {
		return false
	}
	next := sort.Search(len(l.Loglets), func(i int) bool { return l.Loglets[i].Loglet > id })
	return next < len(l.Loglets) && l.Loglets[next].Loglet.Log() == id.Log()
}

// RejectsWrites reports whether the log store of node id rejects writes until the server restarts.
// The receiver may be nil.
func (l *LiveState) RejectsWrites(id cluster.NodeID) bool { return l != nil && l.rejectingWrites[id] }
