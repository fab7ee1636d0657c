package durability

import (
	"cmp"
	"slices"
	"sync"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// LogStores lists the log servers that lack older records without being marked as data-loss. The
// maps give the affected loglets of each server in ascending order.
type LogStores struct {
	// Damaged are the servers that lack records which were written while they ran. Their log stores
	// were emptied or restored from an older copy, unless they only fell behind (see MayHaveLagged).
	Damaged map[cluster.NodeID][]cluster.LogletID
	// Restored marks those of the damaged servers that may run on an older copy of their log store.
	Restored map[cluster.NodeID]bool
	// PossiblyEmptied are the servers that may merely have been down while the segments were
	// written, which is legal and which the capture cannot distinguish from a lost disk or from
	// another server under the same id.
	PossiblyEmptied map[cluster.NodeID][]cluster.LogletID
	// Short are the servers that lack the last record of a sealed segment, if too few members have
	// that record and no damaged server explains why. At least one of these servers has lost records,
	// unless a change of location is the cause (see LocationMayExplain). The others may merely have
	// been down.
	Short map[cluster.NodeID][]cluster.LogletID
	// Disputed are the segments whose members agree with each other on the sequencer, but not with the
	// log metadata, in ascending order. The metadata may be what is wrong, so these segments do not
	// count as evidence that a server has foreign data.
	Disputed []Dispute

	// foreign is the same map as ForeignData.Nodes. Its servers are in none of the other maps.
	foreign map[cluster.NodeID]*ForeignProof
	// onTooFewNodes are those loglets of Short whose last record is on too few nodes, and not merely
	// in too few locations. The list is in ascending order.
	onTooFewNodes []cluster.LogletID
}

// A Dispute is a segment on whose sequencer the log servers and the log metadata disagree. All
// members that report a sequencer name the same one, but the log metadata names another.
type Dispute struct {
	Log *snapshots.Log
	// Index is the position of the segment in Log.Segments.
	Index int
	// Sequencer is the one that Members name.
	Sequencer cluster.GenerationalNodeID
	// Members are at least two nodes, in ascending order.
	Members []cluster.NodeID
}

// isEmpty reports whether no log server is known to lack records.
func (stores *LogStores) isEmpty() bool {
	return len(stores.Damaged)+len(stores.PossiblyEmptied)+len(stores.foreign)+len(stores.Short) == 0
}

// MayHaveLagged reports whether the given log server is listed in Damaged, but may never have stored
// the records that it lacks, because its disk was full or stalled. That is ruled out only if the
// server has nothing of the first segment of some log, and shows no other sign of its old disk.
func (stores *LogStores) MayHaveLagged(id cluster.NodeID) bool {
	isFirst := func(loglet cluster.LogletID) bool { return loglet.Index() == 0 }
	return stores.Restored[id] || stores.Damaged[id] != nil && !slices.ContainsFunc(stores.Damaged[id], isFirst)
}

// defectOf returns the defect of a log server for one loglet, or 0.
func (stores *LogStores) defectOf(id cluster.NodeID, loglet cluster.LogletID) cluster.Defect {
	switch {
	case stores.foreign[id] != nil:
		return cluster.ForeignDisk
	case lists.HasSorted(stores.Damaged[id], loglet) && !stores.MayHaveLagged(id):
		return cluster.EmptiedDisk
	case lists.HasSorted(stores.Damaged[id], loglet), lists.HasSorted(stores.Short[id], loglet):
		return cluster.ShortTail
	case lists.HasSorted(stores.PossiblyEmptied[id], loglet):
		return cluster.NoRecords
	}
	return 0
}

// emptyTail is the tail of a loglet without records. Offsets start at 1, and a tail is the offset
// after the last record.
const emptyTail = 1

// maxSequencerLag is the number of records that a healthy log server may lack although its own node
// sequenced them: the other servers can form the write quorum for the last records.
const maxSequencerLag = 16

// A storeHistory collects the evidence on whether one log server still has its older records. The
// evidence comes from the server's rows in the SQL table loglet_workers.
type storeHistory struct {
	// empty are the sealed segments that had records, of which the server has none.
	empty []cluster.LogletID
	// truncated are the segments of which the server lacks records that its own node sequenced.
	truncated []cluster.LogletID
	// mayBeNeeded is true if the other members may have too few copies of a segment in empty, and
	// the server is known to lack the older segments of that log too.
	mayBeNeeded    bool
	sequencedEmpty bool // the node sequenced one of the segments in empty
	knowsStart     bool // the server still knows the start of a segment in truncated
	hasOlder       bool // in some log, the server has records from before a segment in truncated
	// lacksUnprovenCopies is true if the server is behind in some segment, and the capture does not
	// prove that the other members have all required copies of that segment.
	lacksUnprovenCopies bool
	// oldestRecords classifies the oldest records that the server has of any sealed segment.
	oldestRecords recordAge
	// emptyAtStart counts the segments in empty for which the server is known to have no record of any
	// earlier segment of the same log.
	emptyAtStart int
	// foreign is a row whose sequencer is not that of the segment, which never changes.
	foreign *evidence.LogletWorker
}

// A recordAge describes whether the records that a log server has are older than those that it
// lacks. Only older records prove that the server has kept its disk, because newer ones may have
// been written to an empty disk. Segments carry no time, so only their positions in a chain can
// date them.
type recordAge int

const (
	// newerRecords means that the records come after a segment of the same log that the server lacks.
	// This is also the value for a server without records.
	newerRecords recordAge = iota
	// undatedRecords means that the records may have been written after a loss of the disk. The
	// earlier segments of their log were not reported, are trimmed, or have other members.
	undatedRecords
	// olderRecords means that the records are the first that their log ever had, or come before all
	// segments of that log which the server lacks.
	olderRecords
)

// looksEmptied reports whether the server lacks several sealed segments, and has only newer
// records.
func (h *storeHistory) looksEmptied() bool {
	return h.oldestRecords == newerRecords && len(h.empty) > 1
}

// mayBeEmptied reports whether the server may have lost its disk. That is true if looksEmptied is,
// and also if the server has undated records and lacks several segments at the start of their logs.
func (h *storeHistory) mayBeEmptied() bool {
	if h.oldestRecords == undatedRecords {
		return h.emptyAtStart > 1
	}
	return h.looksEmptied()
}

// inspectLogStores finds the log servers that have lost records, by comparing what each server
// reports with what it must have stored.
//
// A server that lacks records which its own node sequenced in an earlier generation was running
// when they were written. It has lost them, or its disk was full or stalled: the node then goes on
// sequencing, while its peers form the write quorum. A server that has kept its disk is therefore
// cleared if the other members provably have all copies of each segment in which it is behind.
//
// Sealing copies the end of a segment to all of its log servers. A server that has no record of any
// sealed segment was therefore either emptied or down, and it cannot have been down if it sequenced
// one of these segments. A single missing segment proves nothing, because sealing does not wait for
// the last server. Neither do segments with a replication factor of 1. Only older records prove
// that a server has kept its disk, because it may have received all others after the loss. A server
// that may have been down is suspected only if the other members may lack the required copies.
//
// The function also adds to the map foreign each server that reports another sequencer for a
// segment than the log metadata does.
func inspectLogStores(capture *evidence.Capture, foreign map[cluster.NodeID]*ForeignProof) LogStores {
	stores := LogStores{
		Damaged:         make(map[cluster.NodeID][]cluster.LogletID),
		Restored:        make(map[cluster.NodeID]bool),
		PossiblyEmptied: make(map[cluster.NodeID][]cluster.LogletID),
		foreign:         foreign,
		Short:           make(map[cluster.NodeID][]cluster.LogletID),
	}
	if capture.Live == nil || len(capture.Live.Loglets) == 0 {
		return stores
	}
	histories := make(map[cluster.NodeID]*storeHistory)
	neverRestarted := make(map[cluster.NodeID]bool)
	hasAllRows := capture.IsFullyCaptured(documents.LiveLoglets)
	for i := range capture.Live.Loglets {
		row := &capture.Live.Loglets[i]
		if histories[row.Node.ID] == nil {
			histories[row.Node.ID] = new(storeHistory)
		}
		neverRestarted[row.Node.ID] = row.Node.Generation == 1 && hasAllRows
	}
	for log := range capture.Logs.All() {
		stores.inspectLog(capture, log, histories, neverRestarted)
	}
	for id, history := range histories {
		stores.classify(id, history)
	}
	stores.Disputed = slices.DeleteFunc(stores.Disputed, func(dispute Dispute) bool {
		return lists.All(dispute.Members, func(id cluster.NodeID) bool { return stores.foreign[id] != nil })
	})
	if len(stores.foreign) == 0 { // otherwise, segments may have been sealed at foreign tails
		stores.addShortfalls(findShortfalls(capture), histories)
	}
	return stores
}

// classify lists log server id under the most severe defect that its history shows, if any.
func (stores *LogStores) classify(id cluster.NodeID, history *storeHistory) {
	lossWouldMatter := history.mayBeNeeded || history.sequencedEmpty
	if keptDisk := history.knowsStart || history.hasOlder; keptDisk && !history.lacksUnprovenCopies {
		history.truncated = nil
	}
	switch {
	case history.foreign != nil:
		stores.foreign[id] = &ForeignProof{Row: history.foreign, Pos: history.foreign.Pos()}
	case stores.foreign[id] != nil: // already known from its data directory
	case len(history.truncated) > 0 && history.knowsStart:
		stores.Damaged[id] = lists.SortedUnion(history.truncated)
		stores.Restored[id] = true
	case len(history.truncated) > 0, history.looksEmptied() && history.sequencedEmpty:
		stores.Damaged[id] = lists.SortedUnion(history.truncated, history.empty)
	case history.mayBeEmptied() && lossWouldMatter:
		stores.PossiblyEmptied[id] = lists.SortedUnion(history.empty)
	}
}

// findDispute returns the dispute about the sequencer of segment i of log, or nil if there is none.
// rows are those of the segment.
func findDispute(log *snapshots.Log, i int, rows []*evidence.LogletWorker) *Dispute {
	segment := &log.Segments[i]
	var sequencer cluster.GenerationalNodeID
	var members []cluster.NodeID
	for _, row := range rows {
		if row.Sequencer.Generation == 0 || !slices.Contains(segment.Placement.Nodeset, row.Node.ID) {
			continue
		}
		sequencer = cmp.Or(sequencer, row.Sequencer)
		if row.Sequencer != sequencer || !namesOtherSequencer(row, segment) {
			return nil
		}
		members = append(members, row.Node.ID)
	}
	if len(members) < 2 {
		return nil
	}
	return &Dispute{Log: log, Index: i, Sequencer: sequencer, Members: members}
}

// namesOtherSequencer reports whether a log server's row and the log metadata name different
// sequencers for segment. It returns false if either names none.
func namesOtherSequencer(row *evidence.LogletWorker, segment *snapshots.Segment) bool {
	return row.Sequencer.Generation > 0 && segment.Sequencer.Generation > 0 && row.Sequencer != segment.Sequencer
}

// inspectLog compares the segments of one log with what the log servers report about them in the
// SQL table loglet_workers. It adds the evidence to the servers' histories, and appends each
// Dispute to stores.Disputed. See logInspection for the two maps.
func (stores *LogStores) inspectLog(
	capture *evidence.Capture, log *snapshots.Log,
	histories map[cluster.NodeID]*storeHistory, neverRestarted map[cluster.NodeID]bool,
) {
	inspection := logInspection{
		capture:        capture,
		log:            log,
		trimPoint:      TrimPoint(log),
		histories:      histories,
		neverRestarted: neverRestarted,
		hasOlder:       make(map[cluster.NodeID]bool),
		hasOldest:      make(map[cluster.NodeID]bool),
		lacksOlder:     make(map[cluster.NodeID]bool),
		mayHaveOlder:   make(map[cluster.NodeID]bool),
		sequencers:     make(map[cluster.GenerationalNodeID]bool),
	}
	for i := range log.Segments {
		rows := capture.Live.LogletWorkers(&log.Segments[i])
		if dispute := findDispute(log, i, rows); dispute != nil {
			stores.Disputed = append(stores.Disputed, *dispute)
		} else {
			inspection.addSegment(i, rows)
		}
	}
}

// A logInspection is a walk through the segments of one log, from the oldest to the newest.
type logInspection struct {
	capture   *evidence.Capture
	log       *snapshots.Log
	trimPoint cluster.LSN
	// histories has an entry for each log server that reported any row. All logs share it.
	histories map[cluster.NodeID]*storeHistory
	// neverRestarted marks the only servers for which a missing row means that they have no
	// records: a server has a row for each loglet that it has been asked about since its start.
	neverRestarted map[cluster.NodeID]bool

	// The remaining fields describe the segments so far.
	hasOlder     map[cluster.NodeID]bool // the members with records before any segment that they lack
	hasOldest    map[cluster.NodeID]bool // the members with records of their oldest segment
	lacksOlder   map[cluster.NodeID]bool // the members without records of some segment
	mayHaveOlder map[cluster.NodeID]bool // the restarted members without a row for some segment
	sequencers   map[cluster.GenerationalNodeID]bool
}

// addSegment updates the histories of the log servers with the rows that they reported for the
// segment at index i of the log.
func (in *logInspection) addSegment(i int, rows []*evidence.LogletWorker) {
	segment := &in.log.Segments[i]
	in.sequencers[segment.Sequencer] = true
	if segment.Placement == nil {
		return
	}
	for _, row := range rows {
		if history := in.histories[row.Node.ID]; history.foreign == nil && namesOtherSequencer(row, segment) {
			history.foreign = row
		}
	}
	switch records, isNeeded := sealedRange(in.log, i, in.trimPoint); {
	case in.log.IsOpen(i): // an open segment shows nothing about older records
		in.noteTruncatedMembers(segment, records, rows)
	case isNeeded:
		rows = appendImpliedRows(rows, segment, in.neverRestarted)
		in.noteUnreportedMembers(segment, rows)
		in.noteTruncatedMembers(segment, records, rows)
		in.noteRecords(segment, rows)
		in.noteEmptyMembers(segment, records, rows)
	default: // the segment is trimmed or empty, so no member has to have its records
		in.noteRecords(segment, rows)
	}
}

// noteUnreportedMembers sets in.mayHaveOlder for the members that reported no row for segment, but
// may still have records of it because they may have restarted.
func (in *logInspection) noteUnreportedMembers(segment *snapshots.Segment, rows []*evidence.LogletWorker) {
	for _, id := range segment.Placement.Nodeset {
		if !in.neverRestarted[id] && rowOf(rows, id) == nil {
			in.mayHaveOlder[id] = true
		}
	}
}

// noteTruncatedMembers updates the histories of the members that lack the last records of segment.
// If such a member was the segment's sequencer before a restart, it cannot have been down, so the
// segment is added to its storeHistory.truncated.
//
// sealed is the segment's range of LSNs, or zero if the segment is open. rows are the log servers'
// reports on the segment.
func (in *logInspection) noteTruncatedMembers(segment *snapshots.Segment, sealed Range, rows []*evidence.LogletWorker) {
	for _, row := range rows {
		id := row.Node.ID
		if !isBehind(row, segment, sealed) || !slices.Contains(segment.Placement.Nodeset, id) {
			continue
		}
		history, isOpen := in.histories[id], sealed.Last == 0
		sequencedEarlier := segment.Sequencer.ID == id && segment.Sequencer.Generation < row.Node.Generation
		if sequencedEarlier && !row.RejectsWrites {
			history.truncated = append(history.truncated, segment.Loglet)
			// An emptied store does not know the sequencer of a segment that it never wrote.
			history.knowsStart = history.knowsStart || row.Sequencer.ID == id
			history.hasOlder = history.hasOlder || in.hasOlder[id]
		} else if isOpen {
			continue // any member may have a backlog
		}
		history.lacksUnprovenCopies = history.lacksUnprovenCopies || isOpen ||
			!isFullyReplicated(in.capture, segment, sealed, in.sequencers)
	}
}

// noteRecords updates storeHistory.oldestRecords for each log server whose row shows records of the
// given sealed segment. It skips a server that lacks an earlier segment of the log.
func (in *logInspection) noteRecords(segment *snapshots.Segment, rows []*evidence.LogletWorker) {
	for _, row := range rows {
		id := row.Node.ID
		if row.LocalTail <= emptyTail || in.lacksOlder[id] {
			continue
		}
		in.hasOlder[id] = true
		if !in.mayHaveOlder[id] {
			in.hasOldest[id] = true
		}
		age := undatedRecords
		if segment.BaseLSN == cluster.OldestLSN {
			age = olderRecords
		}
		history := in.histories[id]
		history.oldestRecords = max(history.oldestRecords, age)
	}
}

// noteEmptyMembers adds a sealed segment to storeHistory.empty of each member that has none of its
// records. It skips segments with a replication factor of 1, for which an empty member proves
// nothing.
func (in *logInspection) noteEmptyMembers(segment *snapshots.Segment, records Range, rows []*evidence.LogletWorker) {
	if segment.Placement.Replication.Copies() <= 1 {
		return
	}
	emptyMembers := lists.Filter(rows, func(row *evidence.LogletWorker) bool {
		return row.LocalTail <= emptyTail && slices.Contains(segment.Placement.Nodeset, row.Node.ID)
	})
	if len(emptyMembers) == 0 {
		return
	}
	isReplicated := sync.OnceValue(func() bool {
		return isFullyReplicated(in.capture, segment, records, in.sequencers)
	})
	for _, row := range emptyMembers {
		id := row.Node.ID
		in.lacksOlder[id] = true
		history := in.histories[id]
		history.empty = append(history.empty, segment.Loglet)
		switch {
		case in.hasOldest[id]:
			history.oldestRecords = olderRecords
		case !in.mayHaveOlder[id]:
			history.emptyAtStart++
			history.mayBeNeeded = history.mayBeNeeded || !isReplicated()
		}
		if segment.Sequencer.ID == id {
			history.sequencedEmpty = true
		}
	}
}

// appendImpliedRows completes the given rows, in which log servers report what they store of one
// sealed segment, and returns the longer list.
//
// A log server reports no row for a segment that it has not used since its last start. So if a
// member has never restarted and has no row, it has none of the segment's records. The function
// appends an empty row for each such member, except for the sequencer's node.
//
// It does so only if some row shows the segment as sealed. Otherwise the rows may have been read
// before the segment was written.
func appendImpliedRows(
	rows []*evidence.LogletWorker, segment *snapshots.Segment, neverRestarted map[cluster.NodeID]bool,
) []*evidence.LogletWorker {
	// a sealed row shows that the tables were not read before the segment was written
	if !slices.ContainsFunc(rows, func(row *evidence.LogletWorker) bool { return row.Sealed }) {
		return rows
	}
	for _, id := range segment.Placement.Nodeset {
		// an absent row alone never proves a loss, so leave out the sequencer
		if neverRestarted[id] && id != segment.Sequencer.ID && rowOf(rows, id) == nil {
			node := cluster.GenerationalNodeID{ID: id, Generation: 1}
			rows = append(rows, &evidence.LogletWorker{Node: node, LocalTail: emptyTail})
		}
	}
	return rows
}

// isFullyReplicated reports whether the log servers that hold all records of a sealed segment
// satisfy its replication. sequencers are the processes that sequenced it or an earlier segment.
//
// The tail of a server shows only that it has the last records, which sealing copies: with Restate
// 1.8.1, one that had been down lacked 63 of 70 records below its tail. Unless the segment has
// only a few records, a server therefore counts only if it cannot have been stopped meanwhile.
func isFullyReplicated(
	capture *evidence.Capture, segment *snapshots.Segment, records Range,
	sequencers map[cluster.GenerationalNodeID]bool,
) bool {
	count := uint64(records.Last-segment.BaseLSN) + 1
	holdsAll := make(map[cluster.NodeID]bool)
	for _, row := range capture.Live.LogletWorkers(segment) {
		wasUp := row.Node.Generation == 1 || row.Node.ID == segment.Sequencer.ID || sequencers[row.Node]
		hasLastRecord := uint64(row.LocalTail) > count
		hasNoGaps := wasUp || count <= maxSequencerLag
		holdsAll[row.Node.ID] = hasLastRecord && hasNoGaps
	}
	checker := cluster.NewChecker(capture.Nodes.Members(segment.Placement.Nodeset), segment.Placement.Replication)
	return checker.WriteQuorum(func(member cluster.Member) bool { return holdsAll[member.Node] })
}

// isBehind reports whether the log server of row lacks more than the last maxSequencerLag records of
// segment. sealed is the range of a sealed segment, and otherwise zero.
func isBehind(row *evidence.LogletWorker, segment *snapshots.Segment, sealed Range) bool {
	end := uint64(row.GlobalTail)
	if sealed.Last > 0 {
		count := uint64(sealed.Last-segment.BaseLSN) + 1
		end = emptyTail + count
	}
	return row.LocalTail > 0 && end > uint64(row.LocalTail)+maxSequencerLag
}

// rowOf returns the row of a node among rows, or nil.
func rowOf(rows []*evidence.LogletWorker, id cluster.NodeID) *evidence.LogletWorker {
	for _, row := range rows {
		if row.Node.ID == id {
			return row
		}
	}
	return nil
}
